# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe and repair the transient unit ``SERVICE-fence``, which checks a running member every ten seconds."""

from __future__ import annotations

import re

from ..._cluster.fencing_rules import FAILING, MISSING, OUTDATED, RUNNING
from ..._core.errors import ServiceError
from ..._core.model import RunCommand
from ..._machine.process import arguments
from ..._machine.systemd.properties import show_unit

_START_COMMAND = re.compile(r"-fence \|\| \\\n(.*?)'$", re.DOTALL | re.MULTILINE)
# Without this property, systemd takes SIGTERM for a clean exit, and does not restart the watcher.
_RESTART_SIGNALS = "RestartForceExitStatus"


def observe_watcher(service: str, unit: str, run: RunCommand) -> str:
    """Return the state of a running member's watcher, given the text of the member's unit file."""
    shown = show_unit(f"{service}-fence.service", ["ActiveState", "SubState", "MainPID", _RESTART_SIGNALS], run)
    if shown.get("ActiveState") not in ("active", "activating"):
        return MISSING
    if shown.get("SubState", "").startswith("auto-restart"):
        return FAILING
    if f'"{_RESTART_SIGNALS}=' in unit and not shown.get(_RESTART_SIGNALS):
        return OUTDATED
    # In releases without the host tool, the watcher was a separate script, which keeps running its old code.
    command = arguments(int(shown.get("MainPID") or 0))
    return OUTDATED if "--fence" in command and "/bin/sh" not in command else RUNNING


def repair_watcher(service: str, unit: str, state: str, run: RunCommand) -> None:
    """Start a missing watcher, or replace an outdated watcher, with the command in the text of the member's unit.

    :raises ServiceError: the command fails, and the watcher is not running afterwards.
    """
    command = ["systemctl", "try-restart", f"{service}-fence.service"]
    found = _START_COMMAND.search(unit)
    if found is not None:
        if state == OUTDATED:  # A restart would keep the properties of the transient unit.
            run(["systemctl", "stop", f"{service}-fence.service"])
        command = ["/bin/sh", "-c", found.group(1).replace("$$", "$")]
    status, _output, error = run(command)
    if status and observe_watcher(service, unit, run) != RUNNING:
        raise ServiceError(
            f"{service}-fence.service was not started: {error.strip()}.",
            remedy=f"Check `journalctl --unit={service}-fence`.",
        )
