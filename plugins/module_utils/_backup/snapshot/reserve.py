# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure the free space that scheduled backups must leave for their member."""

from __future__ import annotations

import contextlib
import os
import re
import typing as t

from ..._core.model import ObservedDisk
from ..._core.settings.data_directories import DataDirectories
from ..._core.storage import Storage, count_needed_bytes
from ..._data_directory.disks import observe_disks
from ..._machine.files import require_free_space
from .binaries import read_variables
from .files import SnapshotError
from .metrics import Config
from .stored_note import note_path, read_largest_database

_UNKNOWN_DISK = ObservedDisk("", "", "", "")


class ScheduledMember(t.NamedTuple):
    """The directories and the settings of the member that a schedule backs up."""

    places: DataDirectories
    environment: t.Mapping[str, str]


def read_member(config_dir: str, config: Config) -> ScheduledMember:
    """Return the member of the schedule with this ``backup.json``. The settings of an unmanaged server are unknown."""
    if config.get("data_dir"):
        return ScheduledMember(DataDirectories.of(config["data_dir"], config.get("wal_dir")), {})
    environment = read_variables(os.path.join(config_dir, "etcd.env"))
    return ScheduledMember(DataDirectories.from_environment(environment), environment)


def require_room_for_upload(config_dir: str, config: Config, location: str, size_bytes: int) -> None:
    """Verify that an upload leaves the member its space, if the repository is a directory on the member's disk.

    :raises SnapshotError: there is too little free space.
    """
    directory = re.sub(r"\Alocal:", "", location)
    reserved_bytes = measure_reserve(config_dir, config, directory) if os.path.isdir(directory) else 0
    if reserved_bytes:
        purpose = "the upload, with the space that stays free for etcd,"
        remedy = "Free space there, or set etcd_backup_restic to a repository on another disk."
        require_free_space(directory, size_bytes + reserved_bytes, purpose, SnapshotError, remedy)


def measure_reserve(config_dir: str, config: Config, directory: str, database_bytes: int = 0) -> int:
    """Return the bytes that must stay free for the member on the file system of ``directory``.

    A file system that cannot be identified counts as shared with the member.

    :param database_bytes: the size of the largest database in the cluster. The default is the size at the last
        snapshot, or the size of the member's database if that is larger.
    """
    places, environment = read_member(config_dir, config)
    if not database_bytes:
        database_bytes = read_largest_database(note_path(config["directory"], config["cluster"], config_dir))
        with contextlib.suppress(OSError):
            database_bytes = max(database_bytes, os.path.getsize(places.database))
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
    return count_needed_bytes(storage, (target or _UNKNOWN_DISK).device)
