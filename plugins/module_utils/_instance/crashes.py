# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Count the recent crashes of a server. systemd's own counter of restarts says nothing about their age."""

from __future__ import annotations

import contextlib
import json
import shutil
import typing as t

from .._core.duration import DAY_SECONDS
from .._core.model import ObservedService, RunCommand

_MAX_EVENTS = 900
# The MESSAGE_ID of systemd's messages about a unit, from sd-messages.h.
STARTING = "7d4958e842da4a758f6c1cdc7b36dcc5"
STARTED = "39f53479d3a045ac8e11786248231fbf"
RESTART_SCHEDULED = "5eb03494b6584870a536b337290809b3"


def count_recent_crashes(service: ObservedService, now: float, run: RunCommand) -> int | None:
    """Return how often the server has exited by itself within a day, or ``None`` if the journal does not tell."""
    if shutil.which("journalctl") is None:
        return None
    matches = [f"UNIT={service.name}.service", "_PID=1"]
    matches += [f"MESSAGE_ID={event}" for event in (STARTING, STARTED, RESTART_SCHEDULED)]
    # Read in reverse, because --lines would otherwise count from --since.
    options = ["--output=json", "--quiet", "--reverse", f"--since=@{now - DAY_SECONDS:.0f}", f"--lines={_MAX_EVENTS}"]
    _code, output, _problem = run(["journalctl", *matches, *options])
    events = []
    for line in reversed(output.splitlines()):
        with contextlib.suppress(KeyError, ValueError):
            events.append(json.loads(line)["MESSAGE_ID"])
    return count_crashes(events, service.restarts) if events else None


def count_crashes(events: t.Sequence[str], restarts: int) -> int:
    """Count the automatic restarts among a unit's events, of which the oldest comes first.

    Failed attempts before the first successful start do not count, because they are usual while a machine boots.

    :param restarts: systemd's counter, which a start on request and ``systemctl reset-failed`` set to 0.
    """
    positions = [position for position, event in enumerate(events) if event == RESTART_SCHEDULED][-restarts:]
    if not restarts or not positions:
        return 0
    last_before_first_restart = max(positions[0] - 1, 0)
    if events[last_before_first_restart] == STARTING and STARTED in events[positions[0] :]:
        first_success = events.index(STARTED, positions[0])
        return sum(position > first_success for position in positions)
    return len(positions)
