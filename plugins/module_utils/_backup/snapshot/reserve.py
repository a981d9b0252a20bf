# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure the free space that automatic backups need, and that they must leave for the members on their host."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import re
import shutil
import typing as t

from ..._core.backup_config import BackupConfig
from ..._core.backup_space import Demand, count_margin_bytes, count_test_restore_bytes
from ..._core.duration import HOUR_SECONDS
from ..._core.model import ObservedDisk
from ..._core.settings.data_directories import DataDirectories
from ..._core.storage import Storage, count_needed_bytes, count_wal_surplus_bytes
from ..._data_directory.disks import observe_disks
from ..._deployment.host_tool.launcher import list_linked_instances
from ..._machine.files import require_free_space
from .binaries import read_variables
from .database import measure_database
from .files import SnapshotError
from .stored_note import LastTurn, read_last_turn
from .unprivileged import Ids, probe_scratch

_UNKNOWN_DISK = ObservedDisk("", "", "", "")


class LocalMember(t.NamedTuple):
    """The directories and the settings of a member on this host."""

    places: DataDirectories
    environment: t.Mapping[str, str]


def read_member(config: BackupConfig) -> LocalMember:
    """Return the member of an instance, or the unmanaged server in ``backup.json``, whose settings are unknown."""
    if config.server is not None:
        return LocalMember(DataDirectories.of(config.server.data_dir, config.server.wal_dir), {})
    return _read_managed_member(config.config_dir)


def _read_managed_member(config_dir: str) -> LocalMember:
    environment = read_variables(os.path.join(config_dir, "etcd.env"))
    return LocalMember(DataDirectories.from_environment(environment), environment)


def measure_demand(config: BackupConfig, turn: LastTurn) -> Demand:
    """Return what a schedule needs in its backup directory. The member's database may have grown since ``turn``."""
    own, directory = read_member(config), config.directory
    database_bytes = max(turn.database_bytes, _measure_database(own))
    storage, device = _observe_storage(own, directory, database_bytes)
    return Demand(
        database_bytes,
        measure_reserve(config, directory, database_bytes),
        holds_data=storage.data is not None and storage.data.device == device,
        archives_wal=bool(config.log_every_seconds),
        download_bytes=turn.hourly_archive_bytes * config.every_seconds // HOUR_SECONDS,
        surplus_bytes=count_wal_surplus_bytes(storage, device),
        margin_bytes=count_margin_bytes(shutil.disk_usage(directory).total) if config.is_default else 0,
    )


def measure_single_demand(config: BackupConfig, owner: Ids | None, database_bytes: int) -> Demand:
    """Return the demand of a single snapshot that leaves the members their space, but no room for a restore."""
    demand = Demand(database_bytes, measure_reserve(config, config.directory, database_bytes))
    return adapt_to_test_restore(config, demand, owner)


def adapt_to_test_restore(config: BackupConfig, demand: Demand, owner: Ids | None) -> Demand:
    """Return a demand with what the file system means for a test restore, which runs as ``owner``."""
    scratch = probe_scratch(config.directory, owner)
    if scratch.parent == config.directory:
        return dataclasses.replace(demand, is_copied=scratch.copies_snapshots)
    needed_bytes = count_test_restore_bytes(demand.database_bytes, is_copied=scratch.copies_snapshots)
    needed_bytes += measure_reserve(config, scratch.parent, demand.database_bytes)
    return dataclasses.replace(demand, can_test=shutil.disk_usage(scratch.parent).free >= needed_bytes)


def is_on_same_file_system(directory: str, location: str) -> bool:
    """Return whether the location of a repository is known to be on the file system of a directory."""
    path = _local_path(location)
    devices = [disk.device for disk in observe_disks([directory, path])] if os.path.isdir(path) else []
    return len(set(devices)) < len(devices)


def require_room_for_upload(config: BackupConfig, location: str, size_bytes: int) -> None:
    """Verify that an upload leaves the member its space, if the repository is a directory on the member's disk.

    :raises SnapshotError: there is too little free space.
    """
    directory = _local_path(location)
    reserved_bytes = measure_reserve(config, directory) if os.path.isdir(directory) else 0
    if reserved_bytes:
        purpose = "the upload, with the space that stays free for etcd,"
        remedy = "Free space there, or set etcd_backup_restic to a repository on another disk."
        require_free_space(directory, size_bytes + reserved_bytes, purpose, SnapshotError, remedy)


def _local_path(location: str) -> str:
    return re.sub(r"\Alocal:", "", location)


def measure_reserve(config: BackupConfig, directory: str, database_bytes: int = 0) -> int:
    """Return the bytes that must stay free for the host's members on the file system of ``directory``.

    :param database_bytes: the size of the largest database in the schedule's cluster. The default is the size at the
        last snapshot, or the size of the member's database if that is larger.
    """
    own = read_member(config)
    if not database_bytes:
        database_bytes = max(read_last_turn(config).database_bytes, _measure_database(own))
    managed = (_read_managed_member(other_dir) for other_dir in list_linked_instances().values())
    others = [member for member in managed if member.places.data != own.places.data and _measure_database(member)]
    other_bytes = sum(
        count_needed_bytes(*_observe_storage(member, directory, _measure_database(member))) for member in others
    )
    return count_needed_bytes(*_observe_storage(own, directory, database_bytes)) + other_bytes


def _measure_database(member: LocalMember) -> int:
    """Return the size of a member's database as etcd reports it, or 0 if there is none."""
    with contextlib.suppress(OSError):
        return measure_database(member.places.database)
    return 0


def _observe_storage(member: LocalMember, directory: str, database_bytes: int) -> tuple[Storage, str]:
    """Return the storage of a member, and the device of ``directory``. Unknown file systems count as the same."""
    places, environment = member
    disks = {disk.path: disk for disk in observe_disks([directory, *places])}
    target = disks.get(os.path.normpath(directory))
    data, wal = (disks.get(path, target) if target else None for path in places)
    storage = Storage(
        data or _UNKNOWN_DISK,
        wal or _UNKNOWN_DISK,
        environment,
        database_bytes,
        has_database=True,
        wal_bytes=disks[places.log].wal_size if places.log in disks else 0,
    )
    return storage, (target or _UNKNOWN_DISK).device
