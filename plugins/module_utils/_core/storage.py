# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Judge whether the file systems of a member can hold and keep its files. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from .backup_schedule import BackupUsage
from .errors import Problem
from .finding import finding
from .model import ObservedDisk, ObservedHost, format_size
from .settings.named_files import list_needed_directories

_WAL_FILE_BYTES = 64_000_000  # etcd allocates each WAL file in full
_DEFAULT_MAX_WALS = 5
# Beyond max-wals, there is the file that etcd allocates in advance, and an old file that awaits the next purge.
_EXTRA_WAL_FILES = 2
_DATABASE_GROWTH_BYTES = 16 << 20  # the step by which bbolt enlarges its file
_CLEARED_AT_BOOT = "/tmp/"  # noqa: S108 - only compared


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


class _Demand(t.NamedTuple):
    """The free space that ``content``, which is the database or the WAL, needs on a disk."""

    content: str
    disk: ObservedDisk
    needed_bytes: int


def locate_named_files(
    host: ObservedHost, environment: t.Mapping[str, str], unit: str
) -> dict[ObservedDisk, list[str]]:
    """Return ``Storage.named_files`` for a server with these settings and this unit."""
    directories = list_needed_directories(environment, unit)
    located = ((host.find_disk(directory), settings) for directory, settings in directories.items())
    return {disk: settings for disk, settings in located if disk is not None}


def diagnose_storage(subject: str, storage: Storage) -> t.Iterator[Problem]:
    """Yield a finding for each of the member's file systems that a reboot erases, or that has too little free space."""
    for demands in _group_demands_by_device(storage):
        disk = demands[0].disk
        needed_bytes = count_needed_bytes(storage, disk.device)
        contents = " and ".join(demand.content for demand in demands)
        erased = [demand for demand in demands if _is_erased(demand.disk, storage)]
        if erased:
            yield _report_erased(subject, erased[0].disk, " and ".join(demand.content for demand in erased))
        if disk.free is not None and disk.free < needed_bytes:
            supply = f"the file system of {disk.path} has {format_size(disk.free)} free"
            found = finding(
                "disk-space-low", subject, f"{supply}, and needs {format_size(needed_bytes)} for {contents}"
            )
            yield _with_backups(found, disk, storage, needed_bytes - disk.free)
    if storage.is_service:
        yield from _diagnose_installation(subject, storage)


def count_needed_bytes(storage: Storage, device: str) -> int:
    """Return the free space that the member needs on a file system, which is 0 without its data or its WAL."""
    demands = (demand for on_device in _group_demands_by_device(storage) for demand in on_device)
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


def _with_backups(found: Problem, disk: ObservedDisk, storage: Storage, missing_bytes: int) -> Problem:
    """Add the space that backups take to a finding about a disk, if the backups are on that disk."""
    backups, usage = storage.backups, storage.backup_usage
    if backups is None or backups.device != disk.device or not usage.total_bytes:
        return found
    deletion = usage.advise_deletion(backups.path, missing_bytes)
    return dataclasses.replace(
        found,
        reason=f"{found.reason}; the backups in {backups.path} hold {format_size(usage.total_bytes)} of it",
        remedy=f"{found.remedy} With a shorter etcd_backup_keep, the backups take less space.{deletion}",
    )


def _diagnose_installation(subject: str, storage: Storage) -> t.Iterator[Problem]:
    """Yield a finding for each directory besides the data that a restart needs, and that a reboot erases."""
    if storage.binaries is not None and _is_erased(storage.binaries, storage):
        yield dataclasses.replace(
            _report_erased(subject, storage.binaries, "etcd's binaries"),
            remedy="Set etcd_release_dir, or etcd_release_path, to a permanent directory, and run quorum.etcd.site.",
        )
    if storage.configuration is not None and _is_erased(storage.configuration, storage):
        yield dataclasses.replace(
            _report_erased(subject, storage.configuration, "the configuration"),
            remedy="A run cannot move etcd_config_dir. Copy its files to a disk, and mount that disk in its place.",
        )
    erased = [disk for disk in (storage.data, storage.configuration) if disk is not None and _is_erased(disk, storage)]
    reported_paths = tuple(f"{disk.path}/" for disk in erased)
    for disk, settings in storage.named_files.items():
        if _is_erased(disk, storage) and not f"{disk.path}/".startswith(reported_paths):
            yield dataclasses.replace(
                _report_erased(subject, disk, f"the files for {', '.join(settings)}"),
                remedy="Move these files to a permanent directory, correct etcd_settings or etcd_container_mounts, and "
                "run quorum.etcd.site. If another service provides the files at each boot, add data-in-memory to "
                "etcd_accepted_findings.",
            )


def _is_erased(disk: ObservedDisk, storage: Storage) -> bool:
    """Return whether a reboot usually erases a directory. The cleanup of ``/tmp`` skips the mounts below it."""
    is_cleared = f"{disk.path}/".startswith(_CLEARED_AT_BOOT) and not disk.mount_point.startswith(_CLEARED_AT_BOOT)
    return disk.in_memory or (is_cleared and storage.is_service)


def _report_erased(subject: str, disk: ObservedDisk, contents: str) -> Problem:
    """Return the finding for a directory that a reboot erases."""
    if disk.in_memory:
        place = f"{disk.path} is on a file system in memory ({disk.file_system} at {disk.mount_point})"
        return finding("data-in-memory", subject, f"{place}, so a reboot erases {contents}")
    return finding("data-in-memory", subject, f"{disk.path} is in /tmp, so a reboot usually erases {contents}")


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
    """Return the free space that the WAL needs until etcd deletes old files, and at least that of the next file."""
    return max(_count_max_wal_bytes(storage) - storage.wal_bytes, _WAL_FILE_BYTES)


def _count_max_wal_bytes(storage: Storage) -> int:
    """Return the size of the WAL just before etcd deletes an old file.

    With ``max-wals`` of 0, etcd deletes no file and no disk is large enough, so etcd's default stands in.
    """
    configured = storage.environment.get("ETCD_MAX_WALS", "")
    kept_files = (int(configured) if configured.isdecimal() else 0) or _DEFAULT_MAX_WALS
    return (kept_files + _EXTRA_WAL_FILES) * _WAL_FILE_BYTES
