# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Judge whether the file systems of a member can hold its data. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from .finding import Finding, finding
from .model import ObservedDisk, format_size

_WAL_FILE_BYTES = 64_000_000  # etcd allocates each WAL file in full
_DEFAULT_MAX_WALS = 5
# Beyond max-wals, there is the file that etcd allocates in advance, and an old file that awaits the next purge.
_EXTRA_WAL_FILES = 2
_DATABASE_GROWTH_BYTES = 16 << 20  # the step by which bbolt enlarges its file


@dataclasses.dataclass(frozen=True)
class Storage:
    """The disks of a member's data directory and WAL directory, each of which is ``None`` if it is unknown.

    :ivar environment: the settings of the server.
    :ivar database_bytes: the size of the largest database in the cluster, which the leader may send to the member.
    :ivar has_database: whether the disk ``data`` already holds the member's database.
    :ivar wal_bytes: the space that the member's WAL already takes on the disk ``wal``.
    """

    data: ObservedDisk | None
    wal: ObservedDisk | None
    environment: t.Mapping[str, str]
    database_bytes: int
    has_database: bool
    wal_bytes: int


class _Demand(t.NamedTuple):
    """The free space that ``content``, which is the database or the WAL, needs on a disk."""

    content: str
    disk: ObservedDisk
    needed_bytes: int


def diagnose_storage(subject: str, storage: Storage) -> t.Iterator[Finding]:
    """Yield a finding for each of the member's file systems that is in memory or has too little free space."""
    for demands in _group_demands_by_device(storage):
        disk, needed_bytes = demands[0].disk, sum(demand.needed_bytes for demand in demands)
        contents = " and ".join(demand.content for demand in demands)
        if disk.in_memory:
            place = f"{disk.path} is on a file system in memory ({disk.file_system} at {disk.mount_point})"
            yield finding("data-in-memory", subject, f"{place}, so a reboot erases {contents}")
        if disk.free is not None and disk.free < needed_bytes:
            supply = f"the file system of {disk.path} has {format_size(disk.free)} free"
            yield finding("disk-space-low", subject, f"{supply}, and needs {format_size(needed_bytes)} for {contents}")


def _group_demands_by_device(storage: Storage) -> t.Iterable[list[_Demand]]:
    """Return the demands on each known file system."""
    devices: dict[str, list[_Demand]] = {}
    for content, disk, needed_bytes in (
        ("the database", storage.data, _bytes_for_database(storage)),
        ("the WAL", storage.wal, _bytes_for_wal(storage)),
    ):
        if disk is not None:
            devices.setdefault(disk.device, []).append(_Demand(content, disk, needed_bytes))
    return devices.values()


def _bytes_for_database(storage: Storage) -> int:
    """Return the free space that the database needs.

    etcd writes a received snapshot, or a defragmented database, next to the current database. The quota is left out,
    because most databases stay far below it.
    """
    copies = 1 if storage.has_database else 2
    return copies * storage.database_bytes + _DATABASE_GROWTH_BYTES


def _bytes_for_wal(storage: Storage) -> int:
    """Return the free space that the WAL needs until etcd deletes old files, and at least the space for the next file.

    With ``max-wals`` of 0, etcd deletes no file and no disk is large enough, so etcd's default stands in.
    """
    configured = storage.environment.get("ETCD_MAX_WALS", "")
    kept_files = (int(configured) if configured.isdecimal() else 0) or _DEFAULT_MAX_WALS
    return max((kept_files + _EXTRA_WAL_FILES) * _WAL_FILE_BYTES - storage.wal_bytes, _WAL_FILE_BYTES)
