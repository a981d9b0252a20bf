# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calculate the free space that a member needs on its file systems. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from .backup_schedule import BackupUsage
from .model import ObservedDisk

_WAL_FILE_BYTES = 64_000_000  # etcd allocates each WAL file in full
_DEFAULT_MAX_WALS = 5
# Beyond max-wals, there is the file that etcd allocates in advance, and an old file that awaits the next purge.
_EXTRA_WAL_FILES = 2
_DATABASE_GROWTH_BYTES = 16 << 20  # the step by which bbolt enlarges its file


@dataclasses.dataclass(frozen=True)
class Storage:
    """The disks of a member's directories, each of which is ``None`` if it is unknown.

    :ivar environment: the settings of the server.
    :ivar database_bytes: the size of the member's database, or of a larger database that a leader may send to it.
    :ivar has_database: whether the disk ``data`` already holds the member's database.
    :ivar wal_bytes: the space that the member's WAL already takes on the disk ``wal``.
    :ivar named_files: the known disks of the files that settings name, each with the names of these settings.
    :ivar is_service: whether the server should outlast a reboot, unlike a server that runs from a Procfile.
    :ivar backup_usage: the space that backups take on the disk ``backups``.
    """

    data: ObservedDisk | None
    wal: ObservedDisk | None
    environment: t.Mapping[str, str]
    database_bytes: int
    has_database: bool
    wal_bytes: int
    binaries: ObservedDisk | None = None
    configuration: ObservedDisk | None = None
    named_files: t.Mapping[ObservedDisk, t.Sequence[str]] = dataclasses.field(default_factory=dict)
    is_service: bool = False
    backups: ObservedDisk | None = None
    backup_usage: BackupUsage = dataclasses.field(default_factory=BackupUsage)


class ContentDemand(t.NamedTuple):
    """The free space that ``content``, which is the database or the WAL, needs on a disk."""

    content: str
    disk: ObservedDisk
    needed_bytes: int


def count_needed_bytes(storage: Storage, device: str) -> int:
    """Return the free space that the member needs on a file system, which is 0 without its data or its WAL."""
    demands = (demand for on_device in group_demands_by_device(storage) for demand in on_device)
    return sum(demand.needed_bytes for demand in demands if demand.disk.device == device)


def count_wal_growth_bytes(storage: Storage, device: str) -> int:
    """Return how much of the member's free space on a file system its WAL will take for good."""
    return _bytes_for_wal(storage) - _WAL_FILE_BYTES if storage.wal is not None and storage.wal.device == device else 0


def count_wal_surplus_bytes(storage: Storage, device: str) -> int:
    """Return the space of an old WAL file on a file system, which etcd deletes within 30 seconds."""
    if storage.wal is None or storage.wal.device != device:
        return 0
    usual_bytes = _count_max_wal_bytes(storage) - _WAL_FILE_BYTES
    return min(max(storage.wal_bytes - usual_bytes, 0), _WAL_FILE_BYTES)


def group_demands_by_device(storage: Storage) -> t.Iterable[list[ContentDemand]]:
    """Return the demands on each known file system."""
    devices: dict[str, list[ContentDemand]] = {}
    for content, disk, needed_bytes in (
        ("the database", storage.data, _bytes_for_database(storage)),
        ("the WAL", storage.wal, _bytes_for_wal(storage)),
    ):
        if disk is not None:
            devices.setdefault(disk.device, []).append(ContentDemand(content, disk, needed_bytes))
    return devices.values()


def _bytes_for_database(storage: Storage) -> int:
    """Return the free space that the database needs.

    etcd writes a received snapshot, or a defragmented database, next to the current database. The quota is left out,
    because most databases stay far below it.
    """
    copies = 1 if storage.has_database else 2
    return copies * storage.database_bytes + _DATABASE_GROWTH_BYTES


def _bytes_for_wal(storage: Storage) -> int:
    """Return the free space that the WAL needs until etcd deletes old files, and at least that of the next file."""
    return max(_count_max_wal_bytes(storage) - storage.wal_bytes, _WAL_FILE_BYTES)


def _count_max_wal_bytes(storage: Storage) -> int:
    """Return the size of the WAL just before etcd deletes an old file.

    With ``max-wals`` of 0, etcd deletes no file and no disk is large enough, so etcd's default stands in.
    """
    configured = storage.environment.get("ETCD_MAX_WALS", "")
    kept_files = (int(configured) if configured.isdecimal() else 0) or _DEFAULT_MAX_WALS
    return (kept_files + _EXTRA_WAL_FILES) * _WAL_FILE_BYTES
