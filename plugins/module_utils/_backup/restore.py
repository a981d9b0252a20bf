# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restore a member's data from a snapshot.

The new data is prepared in a staging directory next to the current data, so that writes stop only for as long as it
takes to restart the members. Nothing is deleted: the previous data is moved aside.
"""

from __future__ import annotations

import contextlib
import dataclasses
import hashlib
import os
import shutil
import time
import typing as t

from .._client.client import Client
from .._core.errors import ClientError, DataError, Refused, Unavailable
from .._core.model import Clock, RunCommand, Space, size_text
from .._data_directory import datadir, wal
from .._data_directory.bolt import Database
from .._data_directory.restore_note import date_last_restore
from .._deployment.containers import ENGINES, Engine
from .._machine.files import list_directory, move_atomically, no_space_error, remove_path, sync, verify_free
from .._machine.owner_files import copy_stream, create_entry, create_private_directory, open_directory, open_file
from .._machine.pinned_paths import descriptor_path
from .._machine.service_user import Owner, make_directory
from .._machine.waiting import Waiting
from .schedule import read_backup_config
from .snapshot.binaries import Binaries, copy_image_binaries
from .snapshot.directory import is_safe
from .snapshot.files import RESTORED_FROM, Snapshot, keep_snapshot, plain_name, required_space
from .snapshot.server import Hash
from .snapshot.unprivileged import Ids
from .snapshot.verification import MAX_STALL_SECONDS, hash_snapshot
from .wal_archive.pieces import format_timestamp

KEY = b"/quorum.etcd/restored"
_NEW_WAL_BYTES = 160 << 20  # what etcd preallocates for the WAL of a new member
_BLOCK_BYTES = 1 << 20
_MAX_COMPARED_BYTES = 256 << 20  # the hashes of larger databases are not compared after a restore
_RETRY_SECONDS = 0.05


@dataclasses.dataclass(frozen=True)
class NewMember:
    """A member of the restored cluster.

    ``bump`` is added to the revision, so that clients which remember earlier revisions notice the restore.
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


def release_binaries(release: str, config_dir: str, run: RunCommand, owner: Ids | None = None) -> Binaries:
    """Return the etcd binaries of a release, which is either an absolute directory or a container image.

    The binaries of an image are copied into ``config_dir``, by the image ID from the first container engine that has
    the image.

    :param owner: the user ID and group ID with which etcd and etcdutl run; by default, see ``find_owner``.
    :raises SnapshotError: no container engine has the image.
    """
    if release.startswith("/"):
        return Binaries(release, owner=owner)
    ids = (Engine(name, run).image_id(release) for name in ENGINES)
    return Binaries(copy_image_binaries(next(filter(None, ids), release), config_dir), image=release, owner=owner)


def prepare(
    programs: Binaries, snapshot: str, member: NewMember, data_dir: str, wal_dir: str, owner: Owner, *, rehearse: bool
) -> Hash | None:
    """Restore a snapshot file into the staging directories of a member's data and WAL.

    The current data is not changed.

    Previously staged data is discarded. The WAL only gets its own staging directory if ``wal_dir`` is set. The new data
    belongs to ``owner``, and gets a restore note with the previous cluster IDs and the members that the current data
    knows.

    With ``rehearse``, first start etcd with the snapshot as a test, and return the hash of its content. Otherwise
    return ``None``.

    :raises SnapshotError: the snapshot is damaged, or etcd does not start with it.
    :raises Refused: there is not enough disk space for the snapshot, or for two copies with ``rehearse``.
    """
    prepared = datadir.staging_path(data_dir)
    discard(data_dir, wal_dir)
    verify_space(data_dir, os.path.getsize(snapshot), copies=2 if rehearse else 1)
    content = None
    if rehearse:
        with work_directory(data_dir) as temporary:
            content = hash_snapshot(programs, snapshot, temporary)
    with create_private_directory(prepared) as staging:
        restored = os.path.join(staging, "data")
        programs.restore(snapshot, restored, *member.options)
        if wal_dir:
            _move_wal(os.path.join(restored, "member", "wal"), datadir.staging_path(wal_dir))
        os.rename(os.path.join(restored, "member"), os.path.join(staging, "member"))
        os.rmdir(restored)
        history = (*member.former_ids, *member.branches)
        datadir.mark_restored(staging, history, member.former_end, datadir.known_members(data_dir))
    for prepared_path in filter(os.path.isdir, (prepared, datadir.staging_path(wal_dir) if wal_dir else "")):
        make_directory(prepared_path, owner)
    return content


def _move_wal(source: str, target: str) -> None:
    """Move the WAL files to the new private directory ``target``, sync them to disk, and remove ``source``."""
    os.makedirs(os.path.dirname(target), exist_ok=True)
    with create_private_directory(target) as staging:
        for name in os.listdir(source):
            sync(shutil.move(os.path.join(source, name), os.path.join(staging, name)))
        sync(staging)
    os.rmdir(source)


def verify_space(data_dir: str, size: int, copies: int = 1) -> None:
    """Check that the disk of ``data_dir`` has room for ``copies`` restores of a snapshot of ``size`` bytes.

    Each restore also needs space for a new WAL. The parent of the staging directory is created if it is missing.

    :raises Refused: there is not enough disk space.
    """
    directory = os.path.dirname(datadir.staging_path(data_dir))
    os.makedirs(directory, exist_ok=True)
    verify_free(directory, copies * (size + _NEW_WAL_BYTES), "restoring next to the current data")


def verify_quota(space: Space) -> None:
    """Check that a snapshot's size leaves room for a request of the maximum size below the database quota.

    :raises Refused: the restored cluster would accept no writes.
    """
    if not space.has_room:
        raise Refused(
            f"The snapshot's size is {size_text(space.size)}. With quota-backend-bytes of {space.limit} "
            f"({size_text(space.limit)}), the restored cluster would accept no writes.",
            remedy=f"Set quota-backend-bytes in etcd_settings to {space.least_quota} at least.",
        )


def staged_snapshot_path(data_dir: str) -> str:
    """Return the path of the snapshot that a host creates for a restore: ``staging_path(data_dir)`` plus ``.db``."""
    return f"{datadir.staging_path(data_dir)}.db"


def is_staged_snapshot(path: str) -> bool:
    """Return whether ``path`` is named like a result of ``staged_snapshot_path``."""
    stem, suffix = os.path.splitext(path)
    return suffix == ".db" and datadir.is_staging_path(stem)


@contextlib.contextmanager
def work_directory(data_dir: str) -> t.Iterator[str]:
    """Provide a private temporary directory on the disk of ``data_dir``, and remove it afterwards.

    It uses the path of the staging directory, so staged data is discarded first. If this process is killed, the next
    restore removes the directory. The service user may own the parent directory, so the path that is yielded does not
    lead through that parent.
    """
    discard(data_dir, "")
    path = datadir.staging_path(data_dir)
    os.makedirs(os.path.dirname(path), exist_ok=True)
    try:
        with create_private_directory(path) as pinned:
            work = os.path.join(pinned, "work")  # restic refuses a target that is a link, as the pinned path is
            os.mkdir(work, 0o700)
            yield work
    finally:
        discard(data_dir, "")


def discard(data_dir: str, wal_dir: str) -> None:
    """Remove the staging directories of ``data_dir`` and, unless it is empty, of ``wal_dir``, ignoring errors."""
    for path in filter(None, (data_dir, wal_dir)):
        parent, name = os.path.split(datadir.staging_path(path))
        with contextlib.suppress(OSError), open_directory(parent) as directory:
            remove_path(os.path.join(descriptor_path(directory), name))


def _pending_snapshot_location(config_dir: str, data_dir: str) -> tuple[str, str]:
    """Return the cluster name of the scheduled backups, and the directory for the pending snapshot of restored data.

    Both strings are empty if there is no schedule, or if another user can change the backup directory. The restore then
    continues without that snapshot.
    """
    config = read_backup_config(config_dir)
    if not config or not is_safe(config["directory"]):
        return "", ""
    return config["cluster"], os.path.join(config["directory"], f".restored{data_dir.replace(os.sep, '-')}")


def stage_base_snapshot(programs: Binaries, config_dir: str, data_dir: str, wal_dir: str, member: NewMember) -> None:
    """Create a pending snapshot of the staged data, as the base for point-in-time recovery after the restore.

    Nothing happens if backups are not scheduled, or if another user can change the backup directory. Otherwise, any
    earlier pending snapshot is deleted. The new snapshot and its description are written to a hidden subdirectory of
    the backup directory, where they stay until ``publish_base_snapshot`` moves them. If there is not enough space, no
    snapshot is written, and the member takes its own base snapshot later.

    :param wal_dir: the separate WAL directory, or an empty string if the WAL is in ``data_dir``.
    """
    cluster, waiting = _pending_snapshot_location(config_dir, data_dir)
    prepared = datadir.staging_path(data_dir)
    database = os.path.join(prepared, "member", "snap", "db")
    if not waiting:
        return
    shutil.rmtree(waiting, ignore_errors=True)
    os.makedirs(waiting, mode=0o700)
    if shutil.disk_usage(waiting).free < os.path.getsize(database) + _NEW_WAL_BYTES:
        return
    now = time.time()
    path = os.path.join(waiting, f"{plain_name(cluster)}-{format_timestamp(now)}-{plain_name(member.name)}.db")
    copy = os.path.join(waiting, "member", "snap")
    os.makedirs(copy)
    with open_file(database) as source:
        copy_stream(source, os.path.join(copy, "db"))
    pack_snapshot(waiting, path)
    with contextlib.closing(Database(path)) as content:
        revision = content.applied()[1]
    _member_id, cluster_id = wal.identity(
        datadir.staging_path(wal_dir) if wal_dir else os.path.join(prepared, "member", "wal")
    )
    keep_snapshot(
        Snapshot(
            path,
            cluster,
            cluster_id,
            member.name,
            programs.version,
            revision,
            now,
            os.path.getsize(path),
            problem=RESTORED_FROM,
            former_ids=member.former_ids,
            branches=member.branches,
        ),
        waiting,
    )


def publish_base_snapshot(config_dir: str, data_dir: str) -> None:
    """Move the pending snapshot from ``stage_base_snapshot`` into the backup directory, its description file first.

    The pending directory is removed afterwards. Nothing happens if there is no pending snapshot.
    """
    waiting = _pending_snapshot_location(config_dir, data_dir)[1]
    for name in sorted(filter(lambda name: ".db" in name, list_directory(waiting)), reverse=True):
        move_atomically(os.path.join(waiting, name), os.path.join(os.path.dirname(waiting), name))
    shutil.rmtree(waiting, ignore_errors=True)


def move_into_place(data_dir: str, wal_dir: str, now: float) -> list[str]:
    """Move the current data and WAL aside, and move the staged directories into place. Return the actions.

    The server must be stopped. The WAL is moved first, and is skipped if no separate WAL directory is staged.

    :param wal_dir: the separate WAL directory, or an empty string if the WAL is in ``data_dir``.
    :param now: seconds since the epoch, for the names of the directories that are moved aside.
    :raises DataError: no data was staged, or a directory cannot be moved.
    """
    if not os.path.isdir(datadir.staging_path(data_dir)):
        raise DataError(f"No data was prepared for {data_dir}.", remedy="Run again.")
    date_last_restore(datadir.staging_path(data_dir), now)
    done = []
    for path in filter(None, (wal_dir, data_dir)):  # the data last, because it marks the member as restored
        if not os.path.isdir(datadir.staging_path(path)):
            continue
        aside = datadir.move_aside(path, now=now)
        datadir.move_in(path)
        done.append(f"restore {path}" + (f", the former data is in {aside}" if aside else ""))
    return done


def pack_snapshot(data_dir: str, file: str) -> None:
    """Turn the database of a stopped server into the snapshot ``file`` by appending its SHA-256 checksum.

    The database is moved out of ``data_dir``, because there may be no space for two copies. ``file`` gets mode 0600.
    """
    digest = hashlib.sha256()
    database = os.path.join(data_dir, "member", "snap", "db")
    with open(database, "r+b") as stream:
        for block in iter(lambda: stream.read(_BLOCK_BYTES), b""):
            digest.update(block)
        stream.write(digest.digest())
    os.chmod(database, 0o600)
    shutil.move(database, file)  # the scratch directory may be on another file system


def verify_cluster(clients: t.Sequence[Client], clock: Clock, limit: float) -> list[str]:
    """Check a restored cluster, and return the actions.

    Through the first client, disarm the alarms of members that no longer exist, and write, read and delete a test key.
    Then compare the hashes of the members, which each have one client, for at most ``limit`` seconds. Members that have
    not answered by then, or that would be asked after a member that took more than ``MAX_STALL_SECONDS``, are not
    compared. A database above ``_MAX_COMPARED_BYTES`` is not compared, because hashing would block the members for up
    to minutes. All members have restored the same file, whose checksum was verified.

    :raises ClientError: the cluster does not accept writes.
    :raises DataError: the members have different data.
    """
    done = []
    first = clients[0]
    member_ids = {member.id for member in first.members()}
    for alarm in first.alarms():
        if alarm.member_id not in member_ids:
            first.disarm(alarm)
            done.append(f"disarm {alarm.kind} of the former member {alarm.member_id}")
    revision = first.put(KEY, str(int(clock.time())).encode())
    if first.get(KEY) is None:
        raise Unavailable("The restored cluster does not return what was written.", endpoint=first.endpoint)
    first.delete(KEY)
    large = first.status().db_size > _MAX_COMPARED_BYTES
    hashes = {} if large else _collect_hashes(clients, revision, clock, limit)
    if len(set(hashes.values())) > 1:
        raise DataError(f"The restored members have different data: {hashes}.", remedy="Restore again.")
    if len(hashes) < len(clients):
        return [*done, "write and read a key"]
    return [*done, f"write and read a key; {len(hashes)} members have the same data"]


def _collect_hashes(
    clients: t.Sequence[Client], revision: int, clock: Clock, limit: float
) -> dict[str, tuple[int, int]]:
    """Return the hash at ``revision`` and the compacted revision by endpoint, asking one member at a time.

    Failed requests are retried. A member accepts no writes while it computes the hash. The remaining members are
    therefore skipped once a member has taken more than ``MAX_STALL_SECONDS``, or after ``limit`` seconds in total. The
    hashes collected until then are returned.
    """
    hashes: dict[str, tuple[int, int]] = {}
    waiting = Waiting("the hashes of the members", clock.monotonic(), limit)
    for client in clients:
        while client.endpoint not in hashes:
            began = clock.monotonic()
            if waiting.is_over(began):
                return hashes
            try:
                hashes[client.endpoint] = client.hash_kv(revision, timeout=waiting.seconds_left(began) + 1)
            except ClientError:
                clock.sleep(_RETRY_SECONDS)
        if clock.monotonic() - began > MAX_STALL_SECONDS:
            return hashes
    return hashes


def copy_for_fetch(paths: t.Iterable[str], directory: str) -> list[str]:
    """Copy files to a directory of the connecting user, from which Ansible fetches them. Return the file names.

    If this process runs as root, the copies belong to the directory's owner and have mode 0600. Otherwise they have
    mode 0644.

    :raises DataError: there is not enough disk space.
    """
    owner = os.stat(directory)
    names = []
    for path in paths:
        name = os.path.basename(path)
        if shutil.disk_usage(directory).free < required_space(os.path.getsize(path)):
            raise no_space_error(path, directory)
        is_root = os.geteuid() == 0
        mode = 0o600 if is_root else 0o644
        with open_file(path) as source, open_directory(directory) as folder, create_entry(folder, name, mode) as target:
            shutil.copyfileobj(source, target, _BLOCK_BYTES)
            if is_root:
                os.fchown(target.fileno(), owner.st_uid, owner.st_gid)
        names.append(name)
    return names
