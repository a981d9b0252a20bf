# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure the disk space that the backups in a backup directory take."""

from __future__ import annotations

import collections
import contextlib
import os
import time
import typing as t

from .._core.backup_schedule import ArchiveUsage, BackupUsage
from .._core.duration import HOUR_SECONDS
from .._machine.files import list_directory
from .snapshot.files import PARTIAL, list_local_snapshots
from .wal_archive.pieces import archive_directory

_BLOCK_BYTES = 512  # the unit of st_blocks
_MIN_MEASURED_HOURS = 3
_MAX_MEASURED_HOURS = 24


def measure_backups(directory: str, cluster: str, ids: t.Collection[str]) -> BackupUsage:
    """Return the space that the backups take, given the cluster's name and the IDs that the cluster has had."""
    snapshots = list_local_snapshots(directory)
    own = [snapshot for snapshot in snapshots if snapshot.trace.cluster_id in ids]
    partial = (os.path.join(directory, name) for name in list_directory(directory) if name.startswith(PARTIAL))
    own_bytes = sum(measure_file(snapshot.path) for snapshot in own)
    return BackupUsage(
        snapshot_bytes=own_bytes + sum(_allocated_bytes(file) for path in partial for file in _stat_files(path)),
        other_snapshot_bytes=sum(measure_file(each.path) for each in snapshots if each.trace.cluster_id not in ids),
        members=tuple(sorted({snapshot.member for snapshot in own})),
        archive=measure_archive(directory, cluster),
    )


def measure_archive(directory: str, cluster: str) -> ArchiveUsage:
    """Return the size of a cluster's WAL archive, and its usual growth.

    The growth is the median of the last whole hours, so that a single import of keys does not count.
    """
    files = list(_stat_files(archive_directory(directory, cluster)))
    if not files:
        return ArchiveUsage()
    bytes_by_hour: t.Counter[int] = collections.Counter()
    for file in files:
        bytes_by_hour[int(file.st_mtime // HOUR_SECONDS)] += _allocated_bytes(file)
    now, begun = time.time(), min(file.st_mtime for file in files)
    hours = range(min(bytes_by_hour) + 1, int(now // HOUR_SECONDS))[-_MAX_MEASURED_HOURS:]
    growth = sorted(bytes_by_hour[hour] for hour in hours)
    return ArchiveUsage(
        size_bytes=sum(bytes_by_hour.values()),
        age_seconds=max(now - begun, 0.0),
        hourly_bytes=growth[(len(growth) - 1) // 2] if len(growth) >= _MIN_MEASURED_HOURS else 0,
    )


def measure_file(path: str) -> int:
    """Return the space that the removal of a file would free, or 0 if the file is missing."""
    with contextlib.suppress(OSError):
        return _allocated_bytes(os.lstat(path))
    return 0


def _allocated_bytes(file: os.stat_result) -> int:
    """Return the space of a file, which a compressing file system makes smaller, or 0 if the file has another name."""
    return file.st_blocks * _BLOCK_BYTES if file.st_nlink == 1 else 0


def _stat_files(directory: str) -> t.Iterator[os.stat_result]:
    """Yield the status of each file below a directory, whose content a running backup may change."""
    for folder, _folders, names in os.walk(directory):
        for name in names:
            with contextlib.suppress(OSError):
                yield os.lstat(os.path.join(folder, name))
