# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Wait for etcd's HTTP gateway to connect to its own server again, after the server's certificate was replaced.

The gateway is a gRPC client that presents the server's certificate. While that certificate is expired or unusable, the
gateway retries at growing intervals, and answers every request with the last error until its next attempt.
"""

from __future__ import annotations

import time
import typing as t

from ..._client.gateway_failures import is_reconnecting
from ..._core.model import Clock, ObservedEndpoint, ObservedProcess
from ..._machine.files import modification_time
from ..._machine.waiting import poll_until

# gRPC waits for at most 120 s between two attempts, and varies that time by 20 %.
_MAX_RETRY_INTERVAL_SECONDS = 150.0
_POLL_INTERVAL_SECONDS = 1.0


def check_after_reconnect(
    check: t.Callable[[], ObservedEndpoint], process: ObservedProcess, *, clock: Clock | None = None
) -> ObservedEndpoint:
    """Check a server, and repeat the check while its gateway may not have tried a replaced certificate yet."""
    clock = clock or time
    replaced = modification_time(process.environment.get("ETCD_CERT_FILE", ""))
    age_seconds = clock.time() - replaced
    is_recent = replaced > process.started and age_seconds >= 0
    seconds = _MAX_RETRY_INTERVAL_SECONDS - age_seconds if is_recent else 0.0
    return poll_until(
        check, lambda local: not is_reconnecting(local.problem), seconds, _POLL_INTERVAL_SECONDS, clock=clock
    )
