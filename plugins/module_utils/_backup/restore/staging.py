# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restore a member's data from a snapshot into a staging directory, and move the new data into place.

The new data is prepared next to the current data, so that writes stop only for as long as it takes to restart the
members. Nothing is deleted: the previous data is moved aside.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import shutil
import typing as t

from ..._core.backup_space import NEW_WAL_BYTES
from ..._core.errors import DataError, Refused
from ..._core.model import FenceRecord, Space, format_size
from ..._core.restore_space import count_restore_bytes
from ..._core.settings.data_directories import DataDirectories, is_staging_path
from ..._data_directory import datadir
from ..._data_directory.fence_record import write_record
from ..._data_directory.restore_note import NEEDS_RUN, set_last_restore_time
from ..._machine.files import remove_path, sync
from ..._machine.owner_files import create_private_directory, open_directory
from ..._machine.pinned_paths import descriptor_path
from ..._machine.service_user import Owner, ensure_parent_directory, ensure_private_directory
from ..restore_room import require_restore_room
from ..snapshot.binaries import Binaries
from ..snapshot.server import Hash
from ..snapshot.verification import hash_snapshot
from .raft_index import raise_raft_index, read_highest_index


@dataclasses.dataclass(frozen=True)
class NewMember:
    """A member of the restored cluster.

    ``bump`` is added to the revision and the raft index, so that clients which remember these notice the restore.
    ``former_ids``, ``former_end`` and ``branches`` go into the restore note, see ``_data_directory.restore_note``.
    """

    name: str
    peer_urls: tuple[str, ...]
    initial_cluster: str
    token: str
    bump: int
    former_ids: tuple[str, ...] = ()
    former_end: tuple[int, ...] = (0, 0)
    branches: tuple[str, ...] = ()
    record: FenceRecord | None = None

    @property
    def options(self) -> tuple[str, ...]:
        """The ``etcdutl snapshot restore`` options for the member's identity, revision bump and compaction."""
        return (
            f"--name={self.name}",
            f"--initial-cluster={self.initial_cluster}",
            f"--initial-cluster-token={self.token}",
            f"--initial-advertise-peer-urls={','.join(self.peer_urls)}",
            f"--bump-revision={self.bump}",
            "--mark-compacted",
        )


def stage_restored_data(
    programs: Binaries, snapshot: str, member: NewMember, places: DataDirectories, owner: Owner, *, rehearse: bool
) -> Hash | None:
    """Restore a snapshot file into the staging directories of a member's data and WAL.

    The current data is not changed.

    Previously staged data is discarded.

    With ``rehearse``, first start etcd with the snapshot as a test, and return the hash of its content. Otherwise
    return ``None``.

    :raises SnapshotError: the snapshot is damaged, or etcd does not start with it.
    :raises Refused: the WAL cannot be replaced where it is, or there is not enough disk space.
    """
    data_dir, staged = places.data, datadir.staged_directories(places)
    _verify_wal_can_be_replaced(places)
    discard_staged_data(places)
    verify_space(data_dir, os.path.getsize(snapshot))
    content = None
    if rehearse:
        with work_directory(data_dir) as temporary:
            content = hash_snapshot(programs, snapshot, temporary)
    with create_private_directory(staged.data) as staging:
        restored = os.path.join(staging, "data")
        programs.restore(snapshot, restored, *member.options)
        if member.bump:
            raise_raft_index(restored, read_highest_index(snapshot) + member.bump)
        os.rename(os.path.join(restored, "member"), os.path.join(staging, "member"))
        os.rmdir(restored)
        restored_wal = DataDirectories.of(staging).log
        if places.is_wal_outside:
            _move_wal(restored_wal, staged.log, owner)
        elif not places.has_default_wal:
            os.rename(restored_wal, os.path.join(staging, os.path.relpath(places.log, data_dir)))
            sync(os.path.join(staging, "member"))
            sync(staging)
        if member.record is not None:
            write_record(staging, member.record)
        lines = (*member.former_ids, *member.branches, NEEDS_RUN)
        datadir.mark_restored(staging, lines, member.former_end, datadir.known_members(data_dir))
    ensure_private_directory(staged.data, owner)
    if places.is_wal_outside:
        ensure_private_directory(staged.log, owner)
    return content


def _verify_wal_can_be_replaced(places: DataDirectories) -> None:
    """Refuse a WAL inside the data directory that cannot be moved aside as a part of the member's data."""
    if places.is_wal_outside:
        return
    is_link = os.path.islink(places.log) and not places.has_default_wal
    if places.is_wal_nested or is_link or os.path.ismount(places.log):
        raise Refused(
            f"The WAL directory {places.log} is inside the data directory, but is a link, a mount point or below a "
            "directory that is not etcd's. A restore cannot replace it together with the data.",
            remedy=f"Set wal-dir in etcd_settings to a directory outside {places.data}, such as "
            f"{places.suggest_wal_directory()}.",
        )


def _move_wal(source: str, target: str, owner: Owner) -> None:
    """Move the WAL files to the new private directory ``target``, sync them to disk, and remove ``source``."""
    ensure_parent_directory(target, owner)
    with create_private_directory(target) as staging:
        for name in os.listdir(source):
            sync(shutil.move(os.path.join(source, name), os.path.join(staging, name)))
        sync(staging)
    os.rmdir(source)


def verify_space(data_dir: str, size: int) -> None:
    """Check that the disk of ``data_dir`` has room to restore a snapshot of ``size`` bytes.

    The parent of the staging directory is created if it is missing.

    :raises Refused: there is not enough disk space.
    """
    directory = os.path.dirname(datadir.staging_path(data_dir))
    os.makedirs(directory, exist_ok=True)
    require_restore_room(directory, size + NEW_WAL_BYTES, count_restore_bytes(size), "the restored data")


def verify_quota(space: Space) -> None:
    """Check that a snapshot's size leaves room for a request of the maximum size below the database quota.

    :raises Refused: the restored cluster would accept no writes.
    """
    if not space.has_room:
        raise Refused(
            f"The snapshot's size is {format_size(space.size)}. With quota-backend-bytes of {space.limit} "
            f"({format_size(space.limit)}), the restored cluster would accept no writes.",
            remedy=f"Set quota-backend-bytes in etcd_settings to {space.least_quota} at least.",
        )


def staged_snapshot_path(data_dir: str) -> str:
    """Return the path of the snapshot that a host creates for a restore: ``staging_path(data_dir)`` plus ``.db``."""
    return f"{datadir.staging_path(data_dir)}.db"


def is_staged_snapshot(path: str) -> bool:
    """Return whether ``path`` is named like a result of ``staged_snapshot_path``."""
    stem, suffix = os.path.splitext(path)
    return suffix == ".db" and is_staging_path(stem)


@contextlib.contextmanager
def work_directory(data_dir: str) -> t.Iterator[str]:
    """Provide a private temporary directory on the disk of ``data_dir``, and remove it afterwards.

    It uses the path of the staging directory, so staged data is discarded first. If this process is killed, the next
    restore removes the directory. The service user may own the parent directory, so the path that is yielded does not
    lead through that parent.
    """
    discard_staged_data(DataDirectories.of(data_dir))
    path = datadir.staging_path(data_dir)
    os.makedirs(os.path.dirname(path), exist_ok=True)
    try:
        with create_private_directory(path) as pinned:
            work = os.path.join(pinned, "work")  # restic refuses a target that is a link, as the pinned path is
            os.mkdir(work, 0o700)
            yield work
    finally:
        discard_staged_data(DataDirectories.of(data_dir))


def discard_staged_data(places: DataDirectories) -> None:
    """Remove the staging directories of the data and the WAL, ignoring errors."""
    for path in places.configured:
        parent, name = os.path.split(datadir.staging_path(path))
        with contextlib.suppress(OSError), open_directory(parent) as directory:
            remove_path(os.path.join(descriptor_path(directory), name))


def move_into_place(places: DataDirectories, now: float) -> list[str]:
    """Move the current data and WAL aside, and move the staged directories into place. Return the actions.

    The server must be stopped.

    :param now: seconds since the epoch, for the names of the directories that are moved aside.
    """
    if not os.path.isdir(datadir.staging_path(places.data)):
        raise DataError(f"No data was prepared for {places.data}.", remedy="Run again.")
    set_last_restore_time(datadir.staging_path(places.data), now)
    done = []
    for path in reversed(places.configured):  # the data last, because it marks the member as restored
        if not os.path.isdir(datadir.staging_path(path)):
            continue
        aside = datadir.move_aside(path, now=now)
        datadir.move_staged_data_into_place(path)
        done.append(f"restore {path}" + (f", the former data is in {aside}" if aside else ""))
    return done
