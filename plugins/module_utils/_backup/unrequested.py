# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe the snapshots that nobody has asked for, and delete them or begin their retention as a plan says."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import time
import typing as t

from .._core.backup_config import BackupConfig
from .._core.errors import DataError
from .._core.unrequested_snapshots import BEFORE, Completion, Origin, SnapshotOwner, UnrequestedSnapshot
from .._machine.files import list_directory, reporting_os_errors
from .._machine.unresponsive import require_responsive
from .retention import find_minor_version, find_retention_start, is_attempt
from .snapshot.completion import list_timestamps, read_completions, write_completion
from .snapshot.directory import lock_backup_directory, verify_directory
from .snapshot.files import PARTIAL, Snapshot, delete_snapshot, read_descriptions
from .snapshot.stored_note import is_clock_recorded_since_boot, read_clock, update_clock


@dataclasses.dataclass(frozen=True)
class UnrequestedSnapshots:
    """The snapshots of the default schedule and of version changes that one cluster has in a backup directory.

    :ivar owners: the cluster, and the clusters of its past.
    :ivar service_user: the system user of the server, who may own a directory from an earlier release.
    """

    directory: str
    owners: t.Sequence[SnapshotOwner]
    service_user: str = ""

    def find(self) -> list[Snapshot]:
        """Return the snapshots, including those that an interruption has left incomplete."""
        return [
            snapshot
            for snapshot in read_descriptions(self.directory)
            if Origin.parse(snapshot.path).kind and SnapshotOwner(snapshot.cluster_id, snapshot.cluster) in self.owners
        ]

    def verify_change_is_possible(self) -> None:
        """Verify that the directory responds, and that root can trust it if it has any of these snapshots.

        :raises QuorumError: the directory does not respond, or another user can change it.
        """
        require_responsive([self.directory])
        if self.find():
            verify_directory(self.directory, self.service_user)

    def delete_all(self, *, check_mode: bool) -> list[str]:
        """Delete the snapshots, and return the actions.

        The server must be stopped, so that no backup can begin. A backup that is still running is awaited.
        """
        # In this order, no snapshot can move out of its temporary directory unseen.
        has_temporary_files = any(name.startswith(PARTIAL) for name in list_directory(self.directory))
        if not (has_temporary_files or self.find()):
            return []
        with self._lock(check_mode=check_mode):
            return _delete(self.find(), check_mode=check_mode)

    def delete(self, names: t.Container[str], *, check_mode: bool) -> list[str]:
        """Delete the snapshots with these file names, and return the actions."""
        named = [snapshot for snapshot in self.find() if os.path.basename(snapshot.path) in names]
        if not named:
            return []
        with self._lock(check_mode=check_mode):
            return _delete(named, check_mode=check_mode)

    def record_completion(self, minor_version: str, *, check_mode: bool) -> list[str]:
        """Begin the retention of the snapshots before version changes, and return the actions.

        :param minor_version: the version that all members run now.
        """
        snapshots = [snapshot for snapshot in self.find() if Origin.parse(snapshot.path).kind == BEFORE]
        completions = read_completions(snapshots)
        pending = [snapshot for snapshot in snapshots if snapshot.path not in completions]
        if pending and not check_mode:
            with self._lock(check_mode=False):
                for snapshot in pending:
                    write_completion(snapshot, Completion(time.time(), minor_version))
        return [f"begin the retention of {snapshot.path}" for snapshot in pending]

    @contextlib.contextmanager
    def _lock(self, *, check_mode: bool) -> t.Iterator[None]:
        if check_mode:
            yield
            return
        with reporting_os_errors(self.directory, "changed", DataError), lock_backup_directory(
            self.directory, self.service_user
        ):
            yield


def observe_unrequested(config: BackupConfig, snapshots: t.Sequence[Snapshot]) -> tuple[UnrequestedSnapshot, ...]:
    """Describe the snapshots that nobody has asked for, given all snapshots in the backup directory."""
    completions = read_completions(snapshots)
    clock = read_clock(config, list_timestamps(snapshots, completions))
    is_measured = is_clock_recorded_since_boot(config)

    def describe(snapshot: Snapshot) -> UnrequestedSnapshot:
        start = find_retention_start(snapshot, completions)
        retained_seconds = clock.count_age_seconds(start) if start is not None else 0.0
        return UnrequestedSnapshot(
            os.path.basename(snapshot.path),
            SnapshotOwner(snapshot.cluster_id, snapshot.cluster),
            peer_urls=tuple(url for urls in snapshot.members.values() for url in urls),
            minor_version=find_minor_version(snapshot),
            revision=snapshot.revision,
            is_verified=snapshot.proven,
            age_seconds=round(clock.count_age_seconds(snapshot.time)),
            is_attempt=is_attempt(snapshot, completions),
            retained_seconds=None if start is None else int(retained_seconds),
            doubtful_seconds=0 if start is None or is_measured else int(clock.now - start - retained_seconds),
        )

    return tuple(describe(snapshot) for snapshot in snapshots if Origin.parse(snapshot.path).kind)


def record_clock(config: BackupConfig) -> None:
    """Continue the record of the host's clock, which otherwise only a backup does."""
    snapshots = read_descriptions(config.directory)
    if snapshots:
        update_clock(config, list_timestamps(snapshots, read_completions(snapshots)))


def _delete(snapshots: t.Sequence[Snapshot], *, check_mode: bool) -> list[str]:
    for snapshot in () if check_mode else snapshots:
        delete_snapshot(snapshot)
    return [f"delete {snapshot.path}" for snapshot in snapshots]
