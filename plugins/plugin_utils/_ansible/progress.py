# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Show what a task is doing while it runs for a long time. Runs on the controller.

Ansible prints nothing until a module returns, and that takes minutes with a large database.
"""

from __future__ import annotations

import contextlib
import re
import threading
import time
import typing as t

from ...module_utils._core.duration import duration_text
from .output import show

_FIRST_SILENCE_SECONDS = 30.0
_MAX_SILENCE_SECONDS = 300.0  # some CI services end a job that has printed nothing for ten minutes

_PLAIN_CHOICE = re.compile("[a-z]+=[a-z_]{1,12}")
_UNKNOWN_ACTIVITY = "the task is still running"
# The keys are the name of a module, or its name and its option ``state``.
_ACTIVITIES = {
    "backup_schedule": "scheduling backups and checking the repository",
    "certificate_files": "installing certificates",
    "defragment": "defragmenting the member",
    "discovery_token": "waiting for the discovery service",
    "dnsmasq": "updating dnsmasq and checking its answers",
    "history_info": "reading the WAL archive",
    "image": "getting the container image",
    "member": "changing the membership",
    "member voter": "waiting for the member to catch up and vote",
    "peer_ports": "testing the connections between the members",
    "proxy": "updating the proxy",
    "release": "getting the etcd release",
    "resolv_conf": "checking and updating the resolver settings",
    "restore listed": "listing the backups in the repository",
    "restore provided": "getting the snapshot to restore",
    "restore prepared": "restoring the snapshot into a staging directory",
    "restore placed": "putting the restored data in place",
    "restore verified": "verifying the restored cluster",
    "restore_keys": "restoring keys",
    "server": "updating the server and waiting for it to become healthy",
    "server absent": "decommissioning the server",
    "server stopped": "stopping the server",
    "server_info": "observing the host",
    "snapshot": "taking, verifying and storing a snapshot",
    "snapshot_info": "reading the backups",
    "srv_info": "checking the DNS records",
    "switchover": "moving the votes to the standby members",
    "usage_info": "adding up the sizes of the keys",
}


def describe_module_call(module: str, options: t.Mapping[str, t.Any]) -> str:
    """Return a phrase for a progress line that says what a module does, such as "stopping the server"."""
    return _ACTIVITIES.get(f"{module} {options.get('state')}") or _ACTIVITIES.get(
        module, f"running the module {module}"
    )


def describe_module_result(
    module: str, options: t.Mapping[str, t.Any], result: t.Mapping[str, t.Any], seconds: float
) -> str:
    """Return a line such as ``member state=voter: changed after 0.4 s``. Only options with fixed choices are named."""
    choices = [f"{name}={options[name]}" for name in ("state", "action", "phase", "source") if name in options]
    words = [module, *(choice for choice in choices if _PLAIN_CHOICE.fullmatch(choice))]
    outcome = next((key for key in ("failed", "waiting", "changed") if result.get(key)), "ok")
    return f"{' '.join(words)}: {outcome} after {seconds:.1f} s"


def _choose_silence_seconds(elapsed_seconds: float) -> float:
    """Return the time until the next line of progress, which grows with the time that the task has taken."""
    return min(max(elapsed_seconds, _FIRST_SILENCE_SECONDS), _MAX_SILENCE_SECONDS)


class ProgressReporter:
    """Prints all lines of progress of one task on one host, at growing intervals."""

    def __init__(self) -> None:
        """Start with a generic activity."""
        self._describe: t.Callable[[], str] = lambda: _UNKNOWN_ACTIVITY
        self._module_report = ""

    @contextlib.contextmanager
    def watching(self, host: str) -> t.Iterator[None]:
        """Print progress lines from a background thread for the duration of the context."""
        began = time.monotonic()
        has_ended = threading.Event()

        def watch() -> None:
            while not has_ended.wait(_choose_silence_seconds(time.monotonic() - began)):
                show(f"{host}: {self._current_activity()} ({duration_text(time.monotonic() - began)})")

        thread = threading.Thread(target=watch, daemon=True)
        thread.start()
        try:
            yield
        finally:
            has_ended.set()
            thread.join()

    @contextlib.contextmanager
    def activity(self, describe: t.Callable[[], str]) -> t.Iterator[None]:
        """Use ``describe`` for the text of progress lines during the context, and then restore the previous activity.

        The background thread calls ``describe`` whenever a line is due.
        """
        previous, self._describe = self._describe, describe
        try:
            yield
        finally:
            self._describe = previous

    def note_result(self, result: t.Mapping[str, t.Any]) -> None:
        """Use the progress that an unfinished module reports in place of the activity, until the next result."""
        self._module_report = str(result.get("progress") or "") if result.get("waiting") else ""

    def _current_activity(self) -> str:
        """Return the text of the current activity, or a generic text if describing it raises ``OSError``."""
        try:
            return self._module_report or self._describe()
        except OSError:  # the file that is being copied does not exist yet, or has been renamed
            return _UNKNOWN_ACTIVITY
