# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe the installed backup schedule of an instance.

An instance has these files::

    CONFIG/backup.pyz   a link to the host tool, which both units run
    CONFIG/backup.sum   the checksum of the host tool with which the units were last started
    CONFIG/backup.json  the configuration of the backups
    CONFIG/backup.due   an empty file that exists until the default schedule has taken its first snapshot
    CONFIG/backup.env   secrets for etcdctl and restic, 0600
    CONFIG/python       a link to a stable path of the interpreter that ran the module
    SERVICE-backup.service, SERVICE-backup.timer, SERVICE-backup-first.timer, SERVICE-backup-log.service
"""

from __future__ import annotations

import contextlib
import os
import stat
import time
import typing as t

from .._core.backup_config import FILE_NAME, BackupConfig
from .._core.backup_schedule import (
    HOST_TOOL,
    SECRETS_EXPOSED,
    STOPPED,
    ObservedSchedule,
    compare_digests,
    compute_digests,
    describe_schedule,
)
from .._core.model import RunCommand
from .._deployment.host_tool.installer import HostTool, is_stable_interpreter
from .._machine.files import modification_time, read_text
from .._machine.systemd.properties import show_unit
from .._machine.trust import find_untrusted, is_changeable_by_others

# The Python files that earlier releases installed instead of the host tool.
_LEGACY_SCRIPTS = (
    *("backup", "backup_files", "backup_progress", "backup_programs", "backup_server", "backup_proof", "backup_restic"),
    *("backup_repository", "backup_metrics", "log_record", "log_times", "log_errors", "log_database", "log_pieces"),
    *("log_growth", "log_archive"),
)
_MANAGED = "# Managed by quorum.etcd"  # the first line of units and of backup.env


def read_config(config_dir: str) -> BackupConfig:
    """Read an instance's ``backup.json``. Without that file, all settings except ``config_dir`` are empty."""
    return BackupConfig.parse(read_text(os.path.join(config_dir, FILE_NAME)), config_dir)


def is_managed_unit(unit_path: str) -> bool:
    """Return whether the unit file starts with the header that any release of this collection writes."""
    return read_text(unit_path).startswith(_MANAGED)


def _is_untrusted(path: str) -> bool:
    """Return whether this process is root, and another user can change a file that root's units rely on."""
    return os.geteuid() == 0 and is_changeable_by_others(path)


class InstalledSchedule:
    """The files of a backup schedule. ``tool`` is needed to compare or write them, and ``root`` is for tests."""

    def __init__(
        self, service: str, config_dir: str, run: RunCommand, *, tool: HostTool | None = None, root: str = "/"
    ) -> None:
        """Derive the unit names and the paths of the schedule's files from ``service`` and ``config_dir``."""
        units = os.path.join(root, "etc/systemd/system")
        self._unit = f"{service}-backup"
        self._log_unit = f"{service}-backup-log.service"
        self._run = run
        self._enabled = os.path.join(units, "timers.target.wants", f"{self._unit}.timer")
        self._log_enabled = os.path.join(units, "multi-user.target.wants", self._log_unit)
        self._python = os.path.join(config_dir, "python")
        self.config_dir = config_dir
        self._tool = tool or HostTool()
        self._tool_link = os.path.join(config_dir, "backup.pyz")
        self._started_checksum = os.path.join(config_dir, "backup.sum")
        self._first_snapshot_due = os.path.join(config_dir, "backup.due")
        self._former = [os.path.join(config_dir, f"{name}.py") for name in _LEGACY_SCRIPTS]
        self._paths = {
            "config": os.path.join(config_dir, FILE_NAME),
            "environment": os.path.join(config_dir, "backup.env"),
            "service": os.path.join(units, f"{self._unit}.service"),
            "timer": os.path.join(units, f"{self._unit}.timer"),
            "first_timer": os.path.join(units, f"{self._unit}-first.timer"),
            "log_service": os.path.join(units, self._log_unit),
        }
        self._unit_paths = [path for path in self._paths.values() if os.path.dirname(path) == units]

    @property
    def exists(self) -> bool:
        """Whether the timer unit has this collection's header, unlike another tool's, and ``backup.json`` exists."""
        return is_managed_unit(self._paths["timer"]) and os.path.exists(self._paths["config"])

    @property
    def has_files(self) -> bool:
        """Whether the schedule exists, or an interrupted installation or removal has left its secrets behind."""
        return self.exists or read_text(self._paths["environment"]).startswith(_MANAGED)

    def describe(self) -> ObservedSchedule:
        """Return the settings of the installed schedule, with its secrets masked."""
        return describe_schedule(self._read_files())

    def compare(self, desired_digests: t.Mapping[str, str]) -> tuple[str, ...]:
        """Return the differences from the desired schedule. Both the plan and ``Schedule.write`` rely on this result.

        :param desired_digests: the result of ``compute_digests`` for the desired files.
        """
        differences = compare_digests(compute_digests(self._read_files()), desired_digests)
        return (
            *dict.fromkeys((*differences, *self._list_untrusted_kinds())),
            *([] if self._is_running else [STOPPED]),
            *([HOST_TOOL] if self._is_outdated() else []),
            *([SECRETS_EXPOSED] if self._are_secrets_exposed() else []),
        )

    def _list_untrusted_kinds(self) -> list[str]:
        """Return the kinds of the files without secrets that must be written again, because others can change them."""
        return [kind for kind, path in self._paths.items() if kind != "environment" and _is_untrusted(path)]

    def _are_secrets_exposed(self) -> bool:
        """Return whether the owner or the mode of ``backup.env`` gives another user access."""
        try:
            status = os.stat(self._paths["environment"])
        except OSError:
            return False
        return status.st_uid not in (0, os.geteuid()) or bool(status.st_mode & (stat.S_IRWXG | stat.S_IRWXO))

    def _read_files(self) -> dict[str, str]:
        """Return the content of each of the schedule's files that exists, by kind."""
        return {name: read_text(path) for name, path in self._paths.items() if os.path.exists(path)}

    def foreign_units(self) -> list[str]:
        """Return the paths of unit files that have the schedule's names, but that another tool has written."""
        return [path for path in self._unit_paths if read_text(path) and not is_managed_unit(path)]

    def _is_outdated(self) -> bool:
        """Return whether any script of an earlier release still exists, or the units do not run the desired host tool.

        The result is false if this user may not read the files.
        """
        with contextlib.suppress(PermissionError):
            return any(map(os.path.exists, self._former)) or (self._tool.is_requested and not self._runs_current_tool())
        return False

    def _runs_current_tool(self) -> bool:
        """Return whether the units were started with the desired tool. Another module may have replaced the tool."""
        is_linked = os.path.islink(self._tool_link) and os.readlink(self._tool_link) == self._tool.path
        if not is_linked or find_untrusted(self._tool_link) or not self._tool.is_current():
            return False
        return read_text(self._started_checksum) == self._installed_checksum()

    def _installed_checksum(self) -> str:
        """Return the content for ``backup.sum``: the installed host tool's checksum, or ``""`` without a tool."""
        installed = self._tool.read_installed()
        return f"{installed.checksum}\n" if installed is not None else ""

    @property
    def _is_running(self) -> bool:
        """Whether the timer and the WAL service, if installed, are enabled and active, and ``_has_python`` is true."""
        logs = os.path.exists(self._paths["log_service"])
        enabled = os.path.islink(self._enabled) and os.path.islink(self._log_enabled) == logs
        if not enabled or not self._has_python:
            return False
        units = [f"{self._unit}.timer", *([self._log_unit] if logs else [])]
        states = self._run(["systemctl", "is-active", *units])[1].split()
        # An archiver that is activating has failed, and systemd restarts it.
        return bool(states) and set(states) <= {"active", "activating"}

    @property
    def _has_python(self) -> bool:
        """Whether ``CONFIG/python`` is root's link to an interpreter other than a versioned alias of ``python3``."""
        python = os.readlink(self._python) if os.path.islink(self._python) else ""
        return is_stable_interpreter(python) and not _is_untrusted(self._python)

    def has_failed(self) -> bool:
        """Return whether the last scheduled snapshot has failed, according to systemd."""
        return self._run(["systemctl", "is-failed", f"{self._unit}.service"])[0] == 0

    def read_last_start(self) -> float:
        """Return when the unit for snapshots was last started, in seconds since the epoch, or 0 if that is unknown."""
        name = "InactiveExitTimestampMonotonic"
        microseconds = show_unit(f"{self._unit}.service", [name], self._run).get(name, "")
        if not microseconds.isdigit() or not int(microseconds):
            return 0.0
        return time.time() - time.monotonic() + int(microseconds) / 1e6

    def read_change_time(self) -> float:
        """Return when the configuration or the secrets were last written, in seconds since the epoch."""
        return max(modification_time(self._paths[name]) for name in ("config", "environment"))
