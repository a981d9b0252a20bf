# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provide the service of an instance whose server may still run under another supervisor."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import os
import shlex

from .._core.errors import DataError, ServiceError
from .._core.model import ObservedProcess, ObservedService, RunCommand, Supervisor
from .._core.settings.flags import with_absolute_paths
from .._core.settings.log_outputs import find_exclusive_log_file
from .._deployment.data_locations import original_directories_during_adoption
from .._deployment.files import Files
from .._deployment.log_file import read_log_file
from .._deployment.service import Service
from .._deployment.systemd import SystemdService
from .._machine import process as _process
from .server_process import read_lost_runtime_settings, with_host_paths
from .static_pods import has_active_manifest
from .supervisor_search import find_containerized_server, find_idle_supervisor, find_supervisor
from .supervisors import SupervisorControl


class AdoptableService(Service):
    """An instance's systemd unit, combined with the supervisor that runs the server until the unit replaces it.

    A server in an unmanaged container counts as the main process. It is found by its data directory, which an adoption
    may move from ``former_data_dir`` to ``data_dir``.
    """

    def __init__(
        self, systemd: SystemdService, run: RunCommand, data_dir: str, files: Files, *, former_data_dir: str = ""
    ) -> None:
        """Wrap ``systemd``. A supervised server is recognized by its use of ``data_dir`` or ``former_data_dir``."""
        self.name = systemd.name
        self.path = systemd.path
        self.dependents = systemd.dependents
        self._systemd = systemd
        self._supervisors = SupervisorControl(systemd, run)
        self._run = run
        self._data_dirs = tuple(filter(None, (data_dir, former_data_dir)))
        self._files = files
        self._supervisor_by_pid: dict[int, Supervisor | None] = {}
        self._surroundings_by_pid: dict[int, dict[str, tuple[str, ...]]] = {}

    def observed(self) -> ObservedService:
        """Return the systemd unit's state, adjusted for a container or static pod that runs or may start the server.

        After the adoption, only the previous supervisor counts, in case it has been set up again.
        """
        unit_state = self._systemd.observed()
        return (
            self._with_previous_supervisor(unit_state)
            if self._files.is_managed()
            else self._with_supervisor(unit_state)
        )

    def observe(self, pid: int) -> ObservedProcess | None:
        """Return the state of the etcd process with a PID from ``observed``, or ``None`` if it has exited.

        The result for an unmanaged server has absolute paths, and includes its ``surroundings``, the runtime settings
        that an adoption would lose. Paths and listen URLs in a container are given as this host sees them.
        """
        process, keeper = self._systemd.observe(pid), self._supervisor_by_pid.get(pid)
        if process is None:
            return None
        if not self._files.is_managed():
            if pid not in self._surroundings_by_pid:
                unit, drop_ins = self._systemd.effective_unit()
                self._surroundings_by_pid[pid] = read_lost_runtime_settings(pid, keeper, unit, drop_ins, self._run)
            settings = with_absolute_paths(process.environment, _process.working_directory(pid) or "/")
            process = dataclasses.replace(process, environment=settings, surroundings=self._surroundings_by_pid[pid])
        return process if keeper is None else with_host_paths(process, keeper)

    def write_unit(self, unit: str | None) -> bool:
        """Write the unit, or remove it if ``unit`` is ``None``. Return whether the file has changed.

        If removing an enabled unit uncovers a package's unit of the same name, that unit is enabled instead.
        """
        was_enabled = unit is None and self._systemd.unit() is not None and self._systemd.disable()
        changed = self._systemd.write_unit(unit)
        if was_enabled and self._systemd.observed().exists:
            self._systemd.enable()
        return changed

    def pause(self) -> None:
        """Stop the unit and the server, but leave the restart policy of the server's container unchanged.

        A static pod is stopped permanently.
        """
        observed = self.observed()
        self._systemd.stop()
        keeper = self._supervisor_by_pid.get(observed.main_pid) or observed.keeper
        if keeper is not None and not keeper.unit:
            self._supervisors.pause(keeper, observed.main_pid)

    def stop(self) -> None:
        """Stop the unit, and permanently stop any server that a supervisor runs or is about to start."""
        self._systemd.stop()
        observed = self.observed()
        keeper = self._supervisor_by_pid.get(observed.main_pid) or observed.keeper or self._returning_supervisor()
        if keeper is not None:
            self._supervisors.stop(keeper, observed.main_pid)

    # The following operations do not involve the supervisor.

    def unit(self) -> str | None:
        """Return the content of the systemd unit file, or ``None`` if the file is missing or unreadable."""
        return self._systemd.unit()

    def environment(self) -> dict[str, str]:
        """Return the settings that the systemd unit would start etcd with, by variable name."""
        return self._systemd.environment()

    def blocking_units(self, desired_unit: str) -> tuple[str, ...]:
        """Return the systemd units whose jobs a start would wait for, once the unit file contains ``desired_unit``."""
        return self._systemd.blocking_units(desired_unit)

    def list_dependents(self) -> tuple[str, ...]:
        """Return the running units that systemd would stop together with this unit."""
        return self._systemd.list_dependents()

    def enable(self) -> bool:
        """Enable the systemd unit at boot, and return whether anything changed."""
        return self._systemd.enable()

    def disable(self) -> bool:
        """Disable the systemd unit at boot, and return whether anything changed."""
        return self._systemd.disable()

    def start(self) -> None:
        """Queue the start of the systemd unit and its recorded dependents, without involving a supervisor."""
        self._systemd.start()

    def restart(self) -> None:
        """Queue the restart of the systemd unit and the start of its dependents, without involving a supervisor."""
        self._systemd.restart()

    @property
    def log_command(self) -> str:
        """The command with which a user reads the unit's journal, and etcd's log file if only that has etcd's log."""
        path, for_journal = self._server_log_path(), self._systemd.log_command
        return f"{for_journal}; less {shlex.quote(path)}" if os.path.exists(path) else for_journal

    def log(self, *, since: float, lines: int = 20) -> tuple[str, ...]:
        """Return the last ``lines`` lines of the journal after ``since``, and then those of etcd's own log file.

        Even if etcd logs to a file, only the journal has a panic, an invalid setting or a container engine's error.
        """
        from_journal = self._systemd.log(since=since, lines=lines)
        return (*from_journal, *read_log_file(self._server_log_path(), since=since, lines=lines))

    def _server_log_path(self) -> str:
        """Return the path of the file to which etcd logs instead of the journal, or an empty string."""
        with contextlib.suppress(ServiceError):
            return find_exclusive_log_file(self.environment(), self.unit() or "")
        return ""

    def _with_supervisor(self, observed: ObservedService) -> ObservedService:
        """Return the unit's state, adjusted for the supervisor of a server that has not been adopted yet.

        A server in a container counts as the main process, because the main process of another tool's unit may only be
        waiting for that container.
        """
        if _process.is_etcd(observed.main_pid) and not _process.in_container(observed.main_pid):
            return observed
        origin = original_directories_during_adoption(self._files)  # a rollback may have moved the data back there
        pid = find_containerized_server([*self._data_dirs, *([origin.data] if origin is not None else [])])
        if pid and pid not in self._supervisor_by_pid:
            self._supervisor_by_pid[pid] = find_supervisor(pid, self.name, self._run)
        if self._supervisor_by_pid.get(pid) is not None:
            return dataclasses.replace(observed, main_pid=pid, state="active")
        if self._returning_supervisor() is not None and observed.state != "failed":
            return dataclasses.replace(observed, main_pid=0, state="activating")
        return dataclasses.replace(observed, keeper=self._idle_supervisor)

    def _with_previous_supervisor(self, observed: ObservedService) -> ObservedService:
        """Return the unit's state, adjusted for an adopted server's previous supervisor if that has been set up again.

        For example, kubeadm rewrites the manifest, and the kubelet may then start before the unit at boot. Kubespray
        rewrites its unit.
        """
        keeper = self._previous_supervisor()
        has_manifest = keeper is not None and has_active_manifest(keeper)
        if keeper is None or (_process.is_etcd(observed.main_pid) and not has_manifest):
            return observed
        pid = find_containerized_server(self._data_dirs)
        # Ignore a server that only fails because the unit's server has the ports.
        if pid and _process.has_wal_open(pid):
            present = keeper if has_manifest else find_supervisor(pid, self.name, self._run)
            if present is not None:
                self._supervisor_by_pid[pid] = present
                return dataclasses.replace(observed, main_pid=pid, state="active")
        return dataclasses.replace(observed, keeper=keeper) if has_manifest else observed

    def _previous_supervisor(self) -> Supervisor | None:
        """Return the supervisor that ran the server before its adoption, or ``None`` without a readable record."""
        try:
            former = self._files.read_pre_adoption_files()
        except DataError:  # only root may read the record
            return None
        return former.keeper if former is not None else None

    def _returning_supervisor(self) -> Supervisor | None:
        """Return the supervisor saved in ``previous/`` if the current unit equals the saved unit, or else ``None``.

        That is the state after a rollback has asked the supervisor to restart its server, which takes a while.
        """
        previous = self._files.previous()
        return previous.keeper if previous is not None and previous.unit == self.unit() else None

    @functools.cached_property
    def _idle_supervisor(self) -> Supervisor | None:
        """The kubelet or container of a stopped server with the current or previous data directory, if any."""
        return next(
            filter(None, (find_idle_supervisor(path, self._systemd, self._run) for path in self._data_dirs)), None
        )
