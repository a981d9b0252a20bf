# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install and remove the systemd timer that takes snapshots, and the service that archives the WAL."""

from __future__ import annotations

import os
import sys
import time
import typing as t

from .._core.backup_config import BackupConfig
from .._core.backup_schedule import (
    LOGIN_PASSWORD,
    LOGIN_USER,
    SECRETS_EXPOSED,
    compute_digests,
    describe_schedule,
    repository_location,
)
from .._core.errors import Refused, ServiceError
from .._core.settings.envfile import parse, render_quoted
from .._deployment.host_tool.installer import stable_interpreter_path
from .._machine.files import modification_time, read_text, remove_file, write_atomically
from .._machine.pinned_paths import open_pinned
from .._machine.systemd.jobs import blocking_units
from .._machine.systemd.properties import needs_reload
from .._machine.trust import reclaim_directory
from .._machine.unresponsive import require_responsive
from .installed_schedule import InstalledSchedule, is_managed_unit, read_config
from .snapshot.directory import make_directory, verify_directory
from .snapshot.files import Snapshot
from .snapshot.metrics import remove_metrics, write_metrics
from .snapshot.stored_note import schedule_note_path

_SECRET = "environment"
_DIFF_FILES = ("timer", "config")


def diff_text(files: t.Mapping[str, str]) -> str:
    """Return the text of the timer unit and the configuration in ``files`` for a diff. Secrets are left out."""
    return "".join(files.get(name, "") for name in _DIFF_FILES)


def _reporting_settings(config: BackupConfig) -> tuple[str, ...]:
    """Return the settings that determine the repository note and the metrics files."""
    return config.directory, config.cluster, config.config_dir, config.metrics_dir, config.service


def write_snapshot_metrics(snapshot: Snapshot, config_dir: str) -> None:
    """Write the metrics for an unscheduled snapshot, if the instance has a backup timer for the snapshot's cluster.

    :raises OSError: the metrics cannot be written.
    """
    config = read_config(config_dir)
    if config.cluster == snapshot.cluster:
        write_metrics(config, snapshot, strict=True)


def _secure_backup_directory(directory: str, service_user: str, *, check_mode: bool) -> list[str]:
    """Give the backup directory to root if it belongs to the service user. Return the actions.

    :raises Refused: another user can change the directory.
    """
    require_responsive([directory])
    if not directory or not verify_directory(directory, service_user):
        return []
    if not check_mode:
        make_directory(directory, service_user)
    return [f"make {directory} writable by root only"]


class Schedule(InstalledSchedule):
    """The backup schedule of one instance, with the operations that change it."""

    def read_diff_text(self) -> str:
        """Return the text of the installed timer unit and configuration for a diff. Secrets are left out."""
        return diff_text({name: read_text(self._paths[name]) for name in _DIFF_FILES})

    def _install_tool(self, service_user: str) -> None:
        """Install the host tool and point the link ``backup.pyz`` to it, unless no tool is requested.

        The link is replaced atomically, because running units can start the tool again at any time.
        """
        if not self._tool.is_requested:
            return
        reclaim_directory(self.config_dir, service_user)
        self._tool.install(service_user)
        temporary = os.path.join(self.config_dir, ".backup.pyz.new")
        remove_file(temporary)
        os.symlink(self._tool.path, temporary)
        os.replace(temporary, self._tool_link)

    def needs_repository_test(self, files: t.Mapping[str, str], *, check_mode: bool) -> bool:
        """Return whether the desired ``files`` have new variables for a repository, or outdate an earlier test.

        :raises Unresponsive: the file system of the backup directory does not answer.
        """
        if not files or read_text(self._paths[_SECRET]) == files[_SECRET]:
            return False
        config = BackupConfig.parse(files["config"], self.config_dir)
        require_responsive([config.directory])
        may_have_earlier_outcome = self.has_files or os.path.exists(schedule_note_path(config))
        # The test copies the binaries out of a container image, which a dry run must not do without need.
        return bool(repository_location(parse(files[_SECRET]))) or (may_have_earlier_outcome and not check_mode)

    def write(self, files: t.Mapping[str, str], *, check_mode: bool, service_user: str = "etcd") -> list[str]:
        """Install the host tool and the files that differ, and restart the units if needed. Return the actions.

        A backup directory of ``service_user`` is always given to root.

        :param files: the desired content by kind: ``config``, ``environment``, ``service``, ``timer``,
            ``first_timer`` and ``log_service``. A file whose kind is missing is removed.
        :raises Refused: another tool has units with the same names, or a directory belongs to a user other than root
            and ``service_user``.
        """
        foreign = self.foreign_units()
        if foreign:
            raise Refused(
                f"Another tool has written {', '.join(foreign)}.",
                remedy="Disable its timer and remove these files, or rename them.",
            )
        differences = self.compare(compute_digests(files))
        changed = [name for name in files if name in differences]
        unused = [path for name, path in self._paths.items() if name in differences and name not in files]
        config, previous = BackupConfig.parse(files.get("config", ""), self.config_dir), read_config(self.config_dir)
        actions = _secure_backup_directory(config.directory, service_user, check_mode=check_mode)
        if SECRETS_EXPOSED in differences:
            actions.append(self._protect_secrets(check_mode=check_mode))
        if not set(differences) - {SECRETS_EXPOSED}:
            return actions
        actions += self.set_repository_aside(files, check_mode=check_mode)
        if not check_mode:
            has_new_repository = self._changes_repository(files)
            self._install_tool(service_user)
            self._plan_first_snapshot(config, previous)
            # The timer is enabled last, so that the next run completes an interrupted run.
            remove_file(self._enabled)
            if not self._has_python:
                remove_file(self._python)
                os.symlink(stable_interpreter_path(sys.executable), self._python)
            self._stop_unused_units(unused)
            if _reporting_settings(config) != _reporting_settings(previous):
                self._remove_metrics("backup", "certificate", "log_archive", "repository", "repository_pruning")
            self._replace_files({name: files[name] for name in changed}, unused)
            self._start_backups(has_archiver="log_service" in files, has_new_repository=has_new_repository)
            for path in self._former:  # only now, because the previous units ran these files
                remove_file(path)
            if self._tool.is_requested:
                write_atomically(self._started_checksum, self._installed_checksum(), 0o644)
            self._restart(f"{self._unit}.timer")
            self._systemctl("enable", f"{self._unit}.timer")
        return [*actions, f"schedule {self._unit}"]

    def _stop_unused_units(self, unused_paths: t.Collection[str]) -> None:
        if self._paths["log_service"] in unused_paths:
            self._disable_archiver()
        self._end_units([path for path in unused_paths if path in self._unit_paths])

    def _end_units(self, paths: t.Sequence[str]) -> None:
        """Stop the units whose files are about to be removed, and keep systemd from listing them as failed."""
        if paths:
            for verb in ("stop", "reset-failed"):
                self._run(["systemctl", verb, *map(os.path.basename, paths)])  # fails for a unit that is not loaded

    def _replace_files(self, changed: t.Mapping[str, str], unused_paths: t.Collection[str]) -> None:
        """Write the ``changed`` files by kind, remove the unused files, and reload systemd if the units need that."""
        outdated_paths = {*unused_paths, *(self._paths[name] for name in changed)}
        replaces_unit = any(map(os.path.lexists, outdated_paths.intersection(self._unit_paths)))
        is_new = not os.path.lexists(self._paths["service"])
        for path in unused_paths:
            os.unlink(path)
        for name, text in changed.items():
            write_atomically(self._paths[name], text, 0o600 if name == _SECRET else 0o644)
        if replaces_unit or needs_reload(list(filter(os.path.exists, self._unit_paths)), self._run):
            self._systemctl("daemon-reload")
            if is_new:  # the failure of a previous unit with this name would count as a failed backup
                self._run(["systemctl", "reset-failed", f"{self._unit}.service"])

    def _plan_first_snapshot(self, config: BackupConfig, previous: BackupConfig) -> None:
        """Write the file that arms the first timer if the default schedule is new in its directory.

        The snapshot's unit removes the file. Until then, each start of the daily timer also starts the first timer,
        even after a reboot.
        """
        had_default = previous.is_default and previous.directory == config.directory
        if not config.is_default:
            remove_file(self._first_snapshot_due)
        elif not (had_default and os.path.islink(self._enabled)):  # an unfinished run has not enabled the timer
            write_atomically(self._first_snapshot_due, "", 0o644)

    def set_repository_aside(self, files: t.Mapping[str, str], *, check_mode: bool) -> list[str]:
        """Keep restic's variables in a file of their own if the desired ``files`` have no repository.

        Return the actions. The host may have the last copy of the repository's password.
        """
        installed = read_text(self._paths[_SECRET])
        variables = {
            name: value for name, value in parse(installed).items() if name not in (LOGIN_USER, LOGIN_PASSWORD)
        }
        if (
            not self.has_files
            or not repository_location(variables)
            or repository_location(describe_schedule(files).variables)
        ):
            return []
        # The name depends only on the installed file, so that a repeated run writes no second copy.
        changed_at = time.gmtime(modification_time(self._paths[_SECRET]))
        path = f"{self._paths[_SECRET]}.removed-{time.strftime('%Y%m%dT%H%M%SZ', changed_at)}"
        if not check_mode:
            write_atomically(path, render_quoted(variables), 0o600)
        return [f"keep the variables of restic in {path}"]

    def _protect_secrets(self, *, check_mode: bool) -> str:
        """Correct the owner and mode of ``backup.env``, and return the action.

        The file is not written again, because its modification time tells when the schedule has changed.
        """
        path = self._paths[_SECRET]
        if not check_mode:
            with open(path, "rb", opener=open_pinned) as file:
                os.fchown(file.fileno(), os.geteuid(), os.getegid())
                os.fchmod(file.fileno(), 0o600)
        return f"make {path} readable by root only"

    def _changes_repository(self, files: t.Mapping[str, str]) -> bool:
        """Return whether the desired files give an existing schedule a new repository."""
        location = repository_location(describe_schedule(files).variables)
        return self.exists and location not in ("", repository_location(self.describe().variables))

    def _start_backups(self, *, has_archiver: bool, has_new_repository: bool) -> None:
        """Restart the WAL archiver, which gives a new repository a snapshot, or else start that snapshot."""
        if has_archiver:
            self._restart(self._log_unit)
            self._systemctl("enable", "--no-reload", self._log_unit)  # enabling the timer reloads systemd
        elif has_new_repository:
            self._systemctl("start", "--no-block", f"{self._unit}.service")

    def remove(self, *, check_mode: bool = False) -> list[str]:
        """Stop the schedule's units, and remove its files and metrics. Return the actions.

        A running backup is stopped too, because it would fail without these files. The backups are kept, as are unit
        files that another tool has written.
        """
        units = [path for path in self._unit_paths if is_managed_unit(path)]
        own = [self._python, self._tool_link, self._started_checksum, self._first_snapshot_due, *self._former]
        files = [*(path for path in self._paths.values() if path not in self._unit_paths), *own]
        if not any(map(os.path.lexists, files)):
            return []
        if not check_mode:
            if self.exists:
                self._systemctl("disable", "--now", f"{self._unit}.timer")
            if self._paths["log_service"] in units:
                self._disable_archiver()
            self._end_units(units)
            self._remove_metrics("backup", "certificate", "repository", "repository_pruning")
            for path in (*units, *files):
                remove_file(path)
            self._systemctl("daemon-reload")
        return [f"remove the schedule {self._unit}"]

    def flush_wal_archive(self) -> None:
        """Archive the WAL up to now by restarting the running archiver, which writes its buffer when it stops.

        Nothing happens if the archiver is not installed or not running, and failures are ignored.
        """
        if not os.path.exists(self._paths["log_service"]):
            return
        if not blocking_units(self._log_unit, self._run):
            self._run(["systemctl", "try-restart", self._log_unit])
        elif self._run(["systemctl", "is-active", self._log_unit])[0] == 0:
            # The service is ordered after etcd, whose start job does not end without a quorum.
            self._run(["systemctl", "stop", self._log_unit])
            self._run(["systemctl", "start", "--no-block", self._log_unit])

    def _restart(self, unit: str) -> None:
        """Restart a unit, or only queue the restart if it is ordered after other jobs, which may never end."""
        self._systemctl("restart", *(["--no-block"] if blocking_units(unit, self._run) else []), unit)

    def _disable_archiver(self) -> None:
        """Stop and disable the WAL archiver, and remove its metrics."""
        self._systemctl("disable", "--now", self._log_unit)
        self._remove_metrics("log_archive")

    def _remove_metrics(self, *subjects: str) -> None:
        """Remove the metrics files for these subjects, such as ``backup``, according to the installed ``backup.json``.

        Stale metrics would make an alert fire forever.
        """
        remove_metrics(read_config(self.config_dir), *subjects)

    def _systemctl(self, *words: str) -> None:
        """Run ``systemctl`` with these arguments."""
        code, out, problem = self._run(["systemctl", *words])
        if code:
            raise ServiceError(
                f"systemctl {' '.join(words)} failed: {problem.strip() or out.strip()}.",
                remedy=f"Check `systemctl status '{self._unit}*'`.",
            )
