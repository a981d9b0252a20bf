# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Examine the signs that a running member or its backups will soon fail."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import re
import typing as t

from .._client.client import Client
from .._client.transport import Connection
from .._core.duration import DAY_SECONDS
from .._core.errors import QuorumError
from .._core.model import REPEATED_CRASHES, ObservedHistory, ObservedHost, RunCommand

Connect = t.Callable[[Connection, str], Client]

_HISTORY_SERIES = re.compile(
    r"^etcd_debugging_mvcc_(keys_total|current_revision|compact_revision|db_compaction_last) (\S+)$", re.MULTILINE
)


def with_warning_signs(
    observed: ObservedHost, config_dir: str, connection: Connection, connect: Connect, run: RunCommand
) -> ObservedHost:
    """Return the observation with the recent crashes, obstacles to backups and their metrics, and the history."""
    internal = dataclasses.replace(
        observed.internal,
        recent_crashes=_count_crashes(observed, run),
        backup_login_rejection=_test_backup_login(observed, config_dir, connection, connect),
        has_metrics_directory=_find_metrics_directory(observed),
        history=_observe_history(observed, connection, connect),
    )
    return dataclasses.replace(observed, internal=internal)


def _count_crashes(observed: ObservedHost, run: RunCommand) -> int | None:
    process, service = observed.process, observed.service
    is_stable = process is not None and observed.clock - process.started > DAY_SECONDS
    is_stopped = service.state in ("inactive", "failed")
    if service.restarts < REPEATED_CRASHES or is_stable or is_stopped:
        return 0
    from .crashes import count_recent_crashes  # imported late: few hosts need it

    return count_recent_crashes(service, observed.clock, run)


def _test_backup_login(observed: ObservedHost, config_dir: str, connection: Connection, connect: Connect) -> str:
    local = observed.local
    if observed.schedule is None or local is None or not local.healthy or observed.auth_enabled is False:
        return ""
    from .backup_login import find_login_rejection  # imported late: only hosts with a schedule need it

    return find_login_rejection(config_dir, local, connection, lambda scheduled: connect(scheduled, local.endpoint))


def _find_metrics_directory(observed: ObservedHost) -> bool | None:
    path = observed.schedule.metrics_dir if observed.schedule is not None else ""
    return os.path.isdir(path) if path else None


def _observe_history(observed: ObservedHost, connection: Connection, connect: Connect) -> ObservedHistory | None:
    """Read from the metrics how much history a nearly full database has."""
    if observed.local is None or observed.space is None or not observed.space.is_nearly_full:
        return None
    with contextlib.suppress(KeyError, QuorumError, ValueError):
        with contextlib.closing(connect(connection, observed.local.endpoint)) as client:
            values = {name: float(value) for name, value in _HISTORY_SERIES.findall(client.metrics())}
        return ObservedHistory(
            keys=int(values["keys_total"]),
            revision=int(values["current_revision"]),
            compacted_revision=max(int(values["compact_revision"]), 0),
            compacted_at=values.get("db_compaction_last"),
        )
    return None
