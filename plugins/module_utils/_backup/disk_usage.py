# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure the disk space that the backups in a backup directory take."""

from __future__ import annotations

import collections
import contextlib
import ctypes
import os
import shutil
import typing as t

from .._core.backup_config import BackupConfig
from .._core.backup_schedule import ArchiveUsage, BackupUsage, KeptSnapshot
from .._core.duration import HOUR_SECONDS
from .._machine.files import list_directory
from .._machine.waiting import poll_until
from .clock import Clock
from .retention import is_from_default_schedule, select_protected
from .snapshot.files import PARTIAL, list_local_snapshots
from .snapshot.stored_note import read_clock
from .unrequested import observe_unrequested
from .wal_archive.pieces import archive_directory

_BLOCK_BYTES = 512  # the unit of st_blocks
_MIN_MEASURED_HOURS = 3
_MAX_MEASURED_HOURS = 24
_FREEING_SECONDS, _POLL_SECONDS = 15.0, 0.5


def measure_backups(directory: str, cluster: str, ids: t.Sequence[str], config_dir: str = "") -> BackupUsage:
    """Return the space that the backups take, given the cluster's name and its IDs, the most recent ID first."""
    snapshots = list_local_snapshots(directory)
    own = [snapshot for snapshot in snapshots if snapshot.trace.cluster_id in ids]
    config, cluster_id = BackupConfig(cluster, config_dir=config_dir, directory=directory), next(iter(ids), "")
    clock = read_clock(config)
    own.sort(key=lambda snapshot: clock.count_age_seconds(snapshot.time))
    protected = select_protected(own, cluster_id, clock)
    protected_by_default = select_protected(list(filter(is_from_default_schedule, own)), cluster_id, clock)
    kept = tuple(
        KeptSnapshot(
            os.path.basename(snapshot.path),
            round(clock.count_age_seconds(snapshot.time)),
            _measure_linked_file(snapshot.path),
            is_protected=snapshot in (*protected, *protected_by_default),
            is_default=is_from_default_schedule(snapshot),
        )
        for snapshot in own
    )
    others = (snapshot for snapshot in snapshots if snapshot.trace.cluster_id not in ids)
    return BackupUsage(
        snapshot_bytes=sum(snapshot.size_bytes for snapshot in kept) + measure_temporary_files(directory),
        other_snapshot_bytes=sum(_measure_linked_file(snapshot.path) for snapshot in others),
        members=tuple(sorted({snapshot.member for snapshot in own})),
        archive=measure_archive(config, clock),
        snapshots=kept,
        other_snapshot_count=len(snapshots) - len(own),
        unrequested=observe_unrequested(config, snapshots),
    )


def measure_temporary_files(directory: str) -> int:
    """Return the space that a running backup takes until it ends."""
    partial = (os.path.join(directory, name) for name in list_directory(directory) if name.startswith(PARTIAL))
    return sum(_allocated_bytes(file) for path in partial for file in _stat_files(path))


def measure_archive(config: BackupConfig, clock: Clock) -> ArchiveUsage:
    """Return the size of a cluster's WAL archive, and its usual growth.

    The growth is the median of the archive's last whole hours, so that neither a single import of keys nor a pause
    counts.
    """
    files = list(_stat_files(archive_directory(config.directory, config.cluster), ".gz"))
    if not files:
        return ArchiveUsage()
    bytes_by_hour: t.Counter[int] = collections.Counter()
    times = [clock.now - clock.count_age_seconds(file.st_mtime) for file in files]
    for file, written in zip(files, times):
        bytes_by_hour[int(written // HOUR_SECONDS)] += _allocated_bytes(file)
    hours = range(min(bytes_by_hour) + 1, max(bytes_by_hour))[-_MAX_MEASURED_HOURS:]
    growth = sorted(bytes_by_hour[hour] for hour in hours)
    return ArchiveUsage(
        size_bytes=sum(bytes_by_hour.values()),
        age_seconds=max(times) - min(times),
        hourly_bytes=growth[(len(growth) - 1) // 2] if len(growth) >= _MIN_MEASURED_HOURS else 0,
    )


def measure_file(path: str) -> int:
    """Return the space that the removal of a file is expected to free: 0 if it is missing or has another name."""
    with contextlib.suppress(OSError):
        file = os.lstat(path)
        return _allocated_bytes(file) if file.st_nlink == 1 else 0
    return 0


class FreedSpace:
    """Measures how much space a file system has freed since this object was created."""

    def __init__(self, directory: str) -> None:
        """Measure the file system of a directory before a deletion."""
        self._directory, self._before = directory, shutil.disk_usage(directory)

    def wait(self, expected_bytes: int) -> bool:
        """Wait until the space of the deleted files shows as free, and return whether any space is freed.

        Btrfs and XFS show that space after a sync, and ZFS some seconds later.
        """
        if not expected_bytes or 2 * self._measure_bytes() >= expected_bytes:
            return True
        descriptor = os.open(self._directory, os.O_RDONLY)
        try:
            ctypes.CDLL(None).syncfs(descriptor)
        finally:
            os.close(descriptor)
        return poll_until(lambda: self._measure_bytes() > 0, bool, _FREEING_SECONDS, _POLL_SECONDS)

    def _measure_bytes(self) -> int:
        usage = shutil.disk_usage(self._directory)
        # The free space stays 0 until root's reserved blocks are free again.
        return max(usage.free - self._before.free, self._before.used - usage.used)


def _measure_linked_file(path: str) -> int:
    """Return the space that a file takes, even if it has another name, or 0 if the file is missing."""
    with contextlib.suppress(OSError):
        return _allocated_bytes(os.lstat(path))
    return 0


def _allocated_bytes(file: os.stat_result) -> int:
    """Return the space that is reported for a file. Btrfs reports the size before compression."""
    return file.st_blocks * _BLOCK_BYTES


def _stat_files(directory: str, suffix: str = "") -> t.Iterator[os.stat_result]:
    """Yield the status of each file below a directory, whose content a running backup may change."""
    for folder, _folders, names in os.walk(directory):
        for name in (name for name in names if name.endswith(suffix)):
            with contextlib.suppress(OSError):
                yield os.lstat(os.path.join(folder, name))
