# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspect etcd's data directory, move it aside, replace it with restored data, or delete it."""

from __future__ import annotations

import contextlib
import dataclasses
import errno
import fcntl
import json
import os
import re
import struct
import time
import typing as t

from .._core.errors import DataError
from .._core.left_behind_members import combine_members
from .._core.model import Member, ObservedData
from .._core.settings.data_directories import ASIDE, STAGING_SUFFIX, DataDirectories
from .._machine.files import (
    list_directory,
    list_directory_strict,
    remove_path,
    reporting_os_errors,
    sync,
    write_atomically,
)
from .._machine.pinned_paths import open_pinned, pinned_directory, read_pinned
from .._machine.service_user import refuse_non_root_link
from .bolt import Database
from .fence_record import read_record
from .other_files import list_content, list_files_that_stay
from .restore_note import RESTORE_NOTE_FILE, read_restore_note
from .wal import (
    entries,
    last_entry,
    loadable_snapshots,
    read_commit_index,
    read_member_and_cluster_id,
    segments,
    segments_after,
)
from .wal_record import V2_REQUEST, Fields, as_integer, bytes_field, decode_fields, is_whole_raft_snapshot

# --- Read the cluster's members from the data of one member ---
#
# A raft snapshot contains the v2 store as JSON. Up to etcd 3.7, that store lists all members. Later membership changes
# are in the WAL.

_ADD, _REMOVE = 0, 1
_RAFT_SNAPSHOT_NAME = re.compile(r"([0-9a-f]{16})-([0-9a-f]{16})\.snap\Z")
Node = t.Dict[str, t.Any]


def find_newest_raft_snapshot(path: str, wal: str) -> tuple[int, str]:
    """Return the raft index and path of the newest raft snapshot that etcd would load, or ``(0, "")`` if there is none.

    A server that was killed while it took a raft snapshot may have left a file that is incomplete, or that the WAL does
    not record. Such files are skipped.

    :param path: the data directory.
    :param wal: the WAL directory.
    """
    directory = DataDirectories.of(path).snap
    for name in reversed(list_directory_strict(directory)):
        match = _RAFT_SNAPSHOT_NAME.match(name)
        if match:
            term, index = (int(part, 16) for part in match.groups())
            snapshot = os.path.join(directory, name)
            if (term, index) in loadable_snapshots(wal, index) and is_whole_raft_snapshot(read_pinned(snapshot)):
                return index, snapshot
    return 0, ""


def read_v2_store(snapshot: str) -> Node:
    """Return the root node of the v2 store in a raft snapshot file.

    :raises DataError: the file is not a valid raft snapshot.
    """
    content = read_pinned(snapshot)
    try:
        inner = decode_fields(t.cast("bytes", decode_fields(content)[2]))
        root: Node = json.loads(t.cast("bytes", inner.get(1, b"{}")))["Root"]
    except (KeyError, TypeError, ValueError) as error:
        raise DataError(f"{snapshot} is not a valid snapshot.") from error
    return root


def read_membership(
    snapshot: str, wal: str, begin: int, commit_index: int
) -> tuple[dict[str, tuple[str, ...]], tuple[str, ...]]:
    """Return the peer URLs by hexadecimal member ID at the end of the WAL, and the voters' IDs at the commit index.

    An invalid change is ignored. An invalid raft snapshot leaves the URLs incomplete, and the voters unknown.

    :param snapshot: the path of the raft snapshot, or an empty string if there is none.
    :param wal: the WAL directory.
    :param begin: the raft index of the raft snapshot.
    """
    members: list[Member] = []
    if snapshot:
        with contextlib.suppress(AttributeError, DataError, KeyError, TypeError, ValueError):
            members += _v2_store_members(read_v2_store(snapshot))
    urls = {member.id: member.peer_urls for member in members}
    voter_ids = {member.id for member in members if not member.is_learner}
    for index, kind, member_id, context in _membership_changes(wal, begin):
        if kind == _REMOVE:
            urls.pop(member_id, None)
        else:
            urls.update(_read_accepted_urls(member_id, context, urls))
        if index <= commit_index and member_id not in urls:
            voter_ids.discard(member_id)
        elif index <= commit_index and kind == _ADD:
            voter_ids.add(member_id)
    return urls, tuple(sorted(voter_ids)) if members or not snapshot else ()


def _read_accepted_urls(
    member_id: str, context: bytes, listed: t.Mapping[str, tuple[str, ...]]
) -> dict[str, tuple[str, ...]]:
    """Return a change's peer URLs by member ID. The WAL also has the changes that etcd has rejected for a taken URL."""
    try:
        urls = tuple(json.loads(context).get("peerURLs") or ())  # a promotion has no URLs
    except ValueError:
        return {}
    is_taken = any(url in others for other_id, others in listed.items() if other_id != member_id for url in urls)
    return {member_id: urls} if urls and not is_taken else {}


def find_unstored_promotion_index(path: str, wal: str, begin: int) -> int:
    """Return the raft index of the last promotion in the WAL whose member the database lists as a learner, or else 0.

    ``path`` is the data directory. If the database cannot be read, all promotions count.

    etcd 3.5.1 to 3.5.19 did not write promotions to the database. etcd 3.6 reads the members from the database, and
    corrects them only from a raft snapshot.
    """
    promotions = {
        member_id: index
        for index, kind, member_id, context in _membership_changes(wal, begin)
        if kind == _ADD and b'"isPromote":true' in context.replace(b" ", b"")
    }
    if not promotions:
        return 0
    try:
        learners = {one for one, member in read_members(path).items() if member.get("isLearner")}
    except (DataError, IndexError, ValueError, struct.error):  # a running server is writing to the database
        learners = set(promotions)
    return max((index for member_id, index in promotions.items() if member_id in learners), default=0)


def read_members(path: str) -> dict[str, dict[str, t.Any]]:
    """Return etcd's JSON record of each member by hexadecimal ID, from the database in the data directory ``path``.

    :raises DataError: the database is missing, unreadable or not safe to open.
    """
    return read_database_members(DataDirectories.of(path).database)


def read_database_members(database_path: str) -> dict[str, dict[str, t.Any]]:
    """Read the members like ``read_members``, but from a database file or a snapshot."""
    with reporting_os_errors(database_path, "read", DataError):
        os.close(open_pinned(database_path, os.O_RDONLY))  # refuses a named pipe or an unsafe link
    with contextlib.closing(Database(database_path)) as database:
        return {entry.key.decode(): json.loads(entry.value) for entry in database.entries(b"members")}


def read_stored_members(path: str) -> tuple[Member, ...]:
    """Return the members in the database of the data directory ``path``, or nothing if the database is unreadable."""
    try:
        entries = read_members(path)
    except (DataError, IndexError, OSError, ValueError, struct.error):  # the database is missing or changing
        return ()
    return tuple(
        Member(
            member_id,
            entry.get("name", ""),
            tuple(entry.get("peerURLs") or ()),
            tuple(entry.get("clientURLs") or ()),
            is_learner=bool(entry.get("isLearner")),
        )
        for member_id, entry in entries.items()
    )


def known_members(path: str) -> dict[str, str]:
    """Return one peer URL by member name for the current members and for the members from before a restore.

    ``path`` is the data directory. An unreadable database is ignored.
    """
    members = list(read_record(path).members.items())
    members += [
        (member.name, url) for member in read_stored_members(path) if member.name for url in member.peer_urls[:1]
    ]
    return combine_members(members)


def _v2_store_members(root: Node) -> t.Iterator[Member]:
    """Yield the members in a v2 store, without their names. Raise ``KeyError`` if the store lacks the member list."""
    for name, node in root["Children"]["0"]["Children"]["members"]["Children"].items():
        attributes = json.loads(node["Children"]["raftAttributes"]["Value"])
        yield Member(name.lstrip("0"), "", tuple(attributes["peerURLs"]), is_learner=bool(attributes.get("isLearner")))


def _membership_changes(wal: str, begin: int) -> list[tuple[int, int, str, bytes]]:
    """Return raft index, type, member ID and JSON context of each membership change after the index ``begin``.

    The type is raft's ``ConfChangeType``, the ID is hexadecimal, and a missing context is ``b"{}"``.
    """
    changes: list[tuple[int, int, str, bytes]] = []
    for entry in map(decode_fields, entries(segments_after(wal, begin))):
        index = as_integer(entry.get(3))
        while changes and changes[-1][0] >= index:  # a new leader has overwritten an uncommitted change
            changes.pop()
        if as_integer(entry.get(1)) and index > begin:
            change = decode_fields(bytes_field(entry, 4))
            member_id = format(as_integer(change.get(3)), "x")
            changes.append((index, as_integer(change.get(2)), member_id, bytes_field(change, 4) or b"{}"))
    return changes


# --- Inspect, move and delete the data directory ---

_TIMESTAMP_FORMAT = "%Y%m%dT%H%M%SZ"
# The member ID that results from etcd's defaults for peer URL and token: http://localhost:2380 and etcd-cluster.
_DEFAULT_MEMBER_ID = "8e9e05c52164694d"


def observe(
    path: str,
    *,
    wal_path: str | None = None,
    last_index: bool = False,
    v2_requests: bool = False,
    v2_keys: bool = False,
) -> ObservedData:
    """Return the state of the data directory ``path``, whose WAL is in ``wal_path`` or by default in ``member/wal``.

    Unreadable data is reported as ``initialised`` with a ``problem``, because it must not be treated as empty.

    :param last_index: also read the term and index of the last WAL entry, the commit index, and the members.
    :param v2_requests: also search the newest raft snapshot and the WAL after it for use of the v2 API, and for a
        promotion that the database lacks.
    :param v2_keys: only search for use of the v2 API, which takes a third of the time.
    """
    wal = DataDirectories.of(path, wal_path).log
    try:
        state = _classify_directory(path, wal)
    except OSError as error:
        return ObservedData(path=path, wal_path=wal, state="initialised", problem=_unreadable_message(error))
    if state != "initialised":
        return ObservedData(path=path, wal_path=wal, state=state)
    noted = read_restore_note(path)
    former_ids = noted.former_ids or _previous_cluster_ids(path, noted.time)
    data = ObservedData(path, wal, state, restored=noted.time, former_ids=former_ids, former_end=tuple(noted.end))
    data = dataclasses.replace(data, branches=noted.branches)
    try:
        member_id, cluster_id = read_member_and_cluster_id(wal)
        data = dataclasses.replace(data, member_id=member_id, cluster_id=cluster_id)
        snapshot, snapshot_path = find_newest_raft_snapshot(path, wal)
        data = dataclasses.replace(data, snapshot_index=snapshot or None)
        if last_index:
            term, index = last_entry(wal)
            data = dataclasses.replace(data, last_term=term, last_index=index)
            commit_index = min(read_commit_index(segments(wal)), index)
            urls, voter_ids = read_membership(snapshot_path, wal, snapshot, commit_index)
            data = dataclasses.replace(data, commit_index=commit_index, peer_urls=urls, voter_ids=voter_ids)
        unused = member_id == _DEFAULT_MEMBER_ID and not snapshot and not _has_client_requests(wal)
        data = dataclasses.replace(data, unused=unused)
        if v2_requests or v2_keys:
            data = _with_v2_requests(data, snapshot_path, snapshot)
        if v2_requests:
            data = dataclasses.replace(data, promotion_index=find_unstored_promotion_index(path, wal, snapshot))
    except DataError as error:
        return dataclasses.replace(data, problem=str(error))
    except OSError as error:
        return dataclasses.replace(data, problem=_unreadable_message(error))
    return data


def choose_directories_with_data(present: DataDirectories, desired: DataDirectories) -> DataDirectories:
    """Return ``present``, unless only ``desired`` has a WAL.

    On a new machine with a kept disk, only the inventory names a separate WAL directory, and the unit of a package may
    name another data directory.
    """
    with contextlib.suppress(OSError):  # the observation of the data reports this
        if _classify_directory(*present) != "initialised" and _classify_directory(*desired) == "initialised":
            return desired
    return present


def is_database_locked(path: str) -> bool:
    """Return whether a process holds the lock on the database in a data directory, as a running etcd does.

    The result is false if the database is missing or cannot be opened.
    """
    try:
        with open(DataDirectories.of(path).database, "rb", opener=open_pinned) as database:
            fcntl.flock(database, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False


def move_aside(path: str, *, now: float) -> str | None:
    """Rename a directory to ``PATH.aside-YYYYmmddTHHMMSSZ``. Return the new path, or ``None`` if there was no data.

    The timestamp is ``now``, in seconds since the epoch, and a number is appended if the name is taken. If ``path`` is
    a mount point or a symbolic link, its content moves into ``PATH/.aside-YYYYmmddTHHMMSSZ`` instead, so that the data
    stays on the same disk. If the directory also has files that do not belong to etcd, only etcd's files move into
    that subdirectory. The move is synced to disk.

    :raises DataError: the directory cannot be moved, or root was given a link that another user owns. Nothing is ever
        deleted.
    """
    stamp = time.strftime(_TIMESTAMP_FORMAT, time.gmtime(now))
    path = path.rstrip("/") or "/"
    with reporting_os_errors(path, "moved aside", DataError):
        if not os.path.lexists(path) or (os.path.isdir(path) and not list_content(path)):
            return None
        refuse_non_root_link(path)
        if os.path.isdir(path):
            with pinned_directory(path) as directory:
                if not _list_own_content(directory):
                    return None
        parent_path, name = os.path.split(path)
        if not _must_stay(path):
            target = _unused_path(f"{path}{ASIDE}{stamp}")
            try:
                with pinned_directory(parent_path) as parent:
                    os.rename(os.path.join(parent, name), os.path.join(parent, os.path.basename(target)))
                    sync(parent)
            except OSError as error:
                if error.errno not in {errno.EBUSY, errno.EXDEV}:
                    raise
            else:
                return target
        target = _unused_path(os.path.join(path, f"{ASIDE}{stamp}"))
        with pinned_directory(path) as directory:
            names = _list_own_content(directory)
            os.mkdir(os.path.join(directory, os.path.basename(target)), 0o700)
        _move_entries(names, path, target)
    return target


def _must_stay(path: str) -> bool:
    """Return whether only the content of a directory may be moved or deleted, and not the directory itself."""
    return os.path.islink(path) or os.path.ismount(path) or bool(list_files_that_stay(path))


def _list_own_content(path: str) -> list[str]:
    """List what is moved aside or deleted with a member's data."""
    other_files = list_files_that_stay(path)
    return [name for name in list_content(path) if name not in other_files]


def _move_entries(names: t.Iterable[str], source_path: str, target_path: str) -> None:
    """Move the named files and directories from one directory to another, and sync both directories to disk."""
    with pinned_directory(source_path) as source, pinned_directory(target_path) as target:
        for name in names:
            os.rename(os.path.join(source, name), os.path.join(target, name))
        sync(target)
        sync(source)


def staging_path(path: str) -> str:
    """Return the path of the staging directory in which a restore prepares the new content of ``path``.

    The staging directory is on the same file system, so that a rename moves the data into place. It is next to
    ``path``, or inside ``path`` if that is a mount point or a symbolic link.
    """
    path = path.rstrip("/") or "/"
    if os.path.islink(path) or os.path.ismount(path):
        return os.path.join(path, STAGING_SUFFIX)
    return f"{path}{STAGING_SUFFIX}"


def staged_directories(places: DataDirectories) -> DataDirectories:
    """Return the directories in which a restore prepares the data and the WAL for ``places``.

    A WAL inside the data directory is staged and moved as a part of that directory.
    """
    data = staging_path(places.data)
    if places.is_wal_outside:
        return DataDirectories(data, staging_path(places.log))
    return DataDirectories(data, os.path.join(data, os.path.relpath(places.log, places.data)))


def move_staged_data_into_place(path: str) -> None:
    """Move the data in the staging directory of ``path`` to ``path``, which must have no data.

    The move is synced to disk.

    :raises DataError: the data cannot be moved.
    """
    prepared = staging_path(path)
    parent_path, name = os.path.split(path.rstrip("/"))
    with reporting_os_errors(prepared, f"moved to {path}", DataError), pinned_directory(parent_path) as parent:
        if os.path.dirname(prepared) != path.rstrip("/") and not list_directory_strict(path):
            os.rename(os.path.join(parent, os.path.basename(prepared)), os.path.join(parent, name))
            sync(parent)
        else:
            _move_entries(list_directory_strict(prepared), prepared, path)
            with pinned_directory(os.path.dirname(prepared)) as directory:
                os.rmdir(os.path.join(directory, os.path.basename(prepared)))
                sync(directory)


def mark_restored(path: str, former_ids: t.Iterable[str], *more: object) -> None:
    """Write the restore note, with the current time, into the data directory ``path``.

    After an interrupted restore, data with this note is preferred to the previous data of other members.

    :param former_ids: the previous IDs and the branches of the cluster, by which it still recognizes its backups.
    :param more: the values of ``RestoreNote.end`` (a term and a raft index) and ``members`` (a peer URL by name).
    """
    text = "\n".join([f"{time.time():.0f}", *former_ids, json.dumps(more)])
    with pinned_directory(path) as directory:
        write_atomically(os.path.join(directory, RESTORE_NOTE_FILE), text, 0o600)


def _previous_cluster_ids(path: str, restored_at: int, visited: tuple[str, ...] = ()) -> tuple[str, ...]:
    """Return the previous IDs of a restored cluster, newest first, read from the data that the restore moved aside.

    Early releases did not write these IDs into the restore note. ``restored_at`` is in seconds since the epoch. The
    directories in ``visited`` belong to later restores.
    """
    since = time.strftime(_TIMESTAMP_FORMAT, time.gmtime(restored_at))
    for prefix in (f"{path.rstrip('/')}{ASIDE}", os.path.join(path, ASIDE)) if restored_at else ():
        directory, beginning = os.path.split(prefix)
        stamped = [name for name in list_directory_strict(directory) if re.match(rf"{re.escape(beginning)}\d", name)]
        for former in [os.path.join(directory, name) for name in stamped if name[len(beginning) :] >= since]:
            if former in visited:
                return ()  # the data that this restore has moved aside is gone
            with contextlib.suppress(DataError, IndexError, OSError):  # IndexError: there is no WAL file
                at, ids, *_rest = read_restore_note(former)
                cluster_id = read_member_and_cluster_id(DataDirectories.of(former).log)[1]
                return (cluster_id, *(ids or _previous_cluster_ids(path, at, (*visited, former))))
    return ()


def _classify_directory(path: str, wal: str) -> str:
    """Return the state of the data directory ``path``, whose WAL directory is ``wal``. Other files do not count."""
    # etcd uses the same criterion.
    if any(name.endswith(".wal") for name in list_directory_strict(wal)):
        return "initialised"
    try:
        os.lstat(path)
    except (FileNotFoundError, NotADirectoryError):
        return "absent"
    if not os.path.isdir(path):
        return "incomplete"
    return "incomplete" if _list_own_content(path) else "empty"


def delete(path: str, *, keeps_moved: bool = False) -> None:
    """Delete a directory with its content, if the directory exists.

    If ``path`` is a mount point or a symbolic link, only the content is deleted, except for ``lost+found`` and data
    that was moved aside or staged there. Other files next to a member's data stay, too.

    :param keeps_moved: whether data that was moved aside or staged also stays in any other directory.
    :raises DataError: the directory cannot be deleted, or root was given a link that another user owns.
    """
    path = path.rstrip("/") or "/"
    if not os.path.lexists(path):
        return
    with reporting_os_errors(path, "deleted", DataError):
        refuse_non_root_link(path)
        keeps_directory = _must_stay(path) or (keeps_moved and any(ASIDE in name for name in list_directory(path)))
        if keeps_directory and not os.path.isdir(path):
            return
        with pinned_directory(path if keeps_directory else os.path.dirname(path)) as directory:
            for name in _list_own_content(directory) if keeps_directory else [os.path.basename(path)]:
                remove_path(os.path.join(directory, name))  # shutil.rmtree follows no link, even in a race


def _unused_path(path: str) -> str:
    """Return ``path`` if it does not exist, and otherwise the first free path of ``PATH-2``, ``PATH-3`` and so on."""
    number, candidate = 1, path
    while os.path.lexists(candidate):
        number += 1
        candidate = f"{path}-{number}"
    return candidate


def _unreadable_message(error: OSError) -> str:
    """Return the message for a file that cannot be read."""
    return f"{error.filename} cannot be read: {error.strerror}."


# --- Requests of the v2 API ---
#
# Up to etcd 3.5, members publish their attributes and the cluster version with v2 requests. The WAL contains these
# requests unchanged, and their first fields are ID, method and path. etcd 3.6 rejects all other v2 requests
# (v2ToV3Request), and etcd 3.7 cannot parse any (applyEntryNormal). Both read the WAL after the newest raft snapshot.

_V2_READS = frozenset({b"GET", b"QGET", b"SYNC"})
_V2_METHODS = _V2_READS | {b"PUT", b"POST", b"DELETE"}
_V2_INTERNAL_PATH = re.compile(rb"/0/members/[0-9a-fA-F]{1,16}/attributes|/0/version\Z")
# etcd does not count hidden keys, such as the keys of a discovery service (/1/_etcd/registry).
_HIDDEN = "_"
_V2_HIDDEN = re.compile(rb"/1/_")
# The fields of an InternalRaftRequest that etcd writes without a client's request: ID, v2 request, alarm (even reading
# the alarms writes an entry), header, and information about versions and members.
_INTERNAL_FIELDS = frozenset({1, 2, 10, 100, 1300, 1301, 1302})
_V2_INTERNAL_TREE, _V2_AUTH_TREE = "0", "2"


def _with_v2_requests(data: ObservedData, snapshot: str, begin: int) -> ObservedData:
    """Return ``data`` with its ``v2_*`` fields set from a raft snapshot and the WAL entries after it.

    ``snapshot`` is the path of the raft snapshot, or an empty string. ``begin`` is its raft index.
    """
    last, reads, writes = 0, False, False
    for index, request in _v2_entries(data.wal_path, begin):
        last = index
        key = bytes_field(request, 3)
        if request[2] in _V2_READS or _V2_HIDDEN.match(key):
            reads = True
        elif request[2] != b"PUT" or not _V2_INTERNAL_PATH.match(key):
            writes = True
    has_keys = bool(snapshot) and _has_v2_keys(snapshot)
    return dataclasses.replace(data, v2_index=last, v2_reads=reads, v2_writes=writes, v2_keys=has_keys)


def _has_client_requests(wal: str) -> bool:
    """Return whether the WAL has a request that etcd does not write by itself, or more than one membership change."""
    changes = 0
    for entry in map(decode_fields, entries(segments(wal))):
        if as_integer(entry.get(1)):
            changes += 1  # a membership change; the first change adds the member itself
        elif not _is_internal_request(decode_fields(bytes_field(entry, 4))):
            return True
    return changes > 1


def _is_internal_request(request: Fields) -> bool:
    """Return whether etcd writes such a request by itself, for example to publish a member or the cluster version.

    A v2 read counts as internal, because the health checks of etcd 3.4 write reads to the WAL.
    """
    inner = bytes_field(request, 2)
    if inner in _V2_READS:
        return True
    if inner in _V2_METHODS:
        return inner == b"PUT" and _V2_INTERNAL_PATH.match(bytes_field(request, 3)) is not None
    if inner and not _is_internal_request(decode_fields(inner)):
        return False
    return not request.keys() - _INTERNAL_FIELDS


def _v2_entries(wal: str, begin: int) -> t.Iterator[tuple[int, Fields]]:
    """Yield the raft index and fields of each v2 request after the index ``begin``, even if a v3 request wraps it."""
    for entry in map(decode_fields, filter(V2_REQUEST.search, entries(segments_after(wal, begin)))):
        index = as_integer(entry.get(3))
        if index > begin and not as_integer(entry.get(1)):
            request = decode_fields(bytes_field(entry, 4))
            if request.get(2) not in _V2_METHODS:
                request = decode_fields(bytes_field(request, 2))
            if request.get(2) in _V2_METHODS:
                yield index, request


def _has_v2_keys(path: str) -> bool:
    """Return whether a raft snapshot file contains v2 keys, by the same rules as etcd's ``IsMetaStoreOnly``.

    :raises DataError: the file is not a valid raft snapshot.
    """
    root = read_v2_store(path)
    try:
        for name, tree in _v2_children(root).items():
            keys = _v2_children(tree)
            if name == _V2_AUTH_TREE:
                keys = {key: node for key, node in keys.items() if _v2_children(node)}
            if name != _V2_INTERNAL_TREE and keys:
                return True
    except AttributeError as error:
        raise DataError(f"{path} is not a valid snapshot.") from error
    return False


def _v2_children(node: dict[str, t.Any]) -> dict[str, dict[str, t.Any]]:
    """Return the children of a v2 store node by name, without hidden nodes."""
    children = node.get("Children") or {}
    return {name: child for name, child in children.items() if not name.startswith(_HIDDEN)}
