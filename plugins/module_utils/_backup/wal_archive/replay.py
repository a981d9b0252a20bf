# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replay a member's archived WAL on an earlier database, using a temporary etcd server.

etcd reads a whole WAL into memory, so the WAL is passed to it in portions. etcd takes a raft snapshot after each
portion, and replays the next portion from there. The server runs with a member ID that the cluster does not have, so it
never becomes the leader. A leader would expire leases and add entries.
"""

from __future__ import annotations

import contextlib
import itertools
import math
import os
import shutil
import time
import typing as t

from ..._core.restore_space import REPLAY_RESERVE_BYTES, count_replay_bytes, count_restore_bytes
from ..._core.settings.data_directories import DataDirectories
from ..._data_directory import wal
from ..._data_directory.wal_record import (
    CHECKSUM,
    ENTRY,
    METADATA,
    SNAPSHOT,
    STATE,
    as_integer,
    bytes_field,
    crc32c,
    decode_fields,
    encode_frame,
    encode_frames,
    encode_message,
    filler_frame,
    is_whole_raft_snapshot,
)
from ..._data_directory.wal_tail import adapt_for_replay, is_raft_snapshot_name, newest_raft_snapshot
from ..._machine.owner_files import copy_stream, open_file, read_file
from ..._machine.progress import IDLE_SERVER_WORK_PER_SECOND, STALL_TIMEOUT_SECONDS, Progress
from ..._machine.waiting import attempts
from ..disk_usage import measure_file
from ..restore_room import require_restore_room
from ..snapshot.binaries import Binaries
from ..snapshot.files import CHECKSUM_SIZE, SnapshotError
from ..snapshot.memory import require_server_memory
from ..snapshot.server import Hash, TemporaryServer, run_temporary_server
from .pieces import Content, Piece, committed_index, read_content, read_piece

PORTION_BYTES = 32 << 20  # a portion ends after this many bytes of records; etcd needs several times as much memory
_FILE = f"{0:016x}-{0:016x}.wal"
_UNKNOWN_MEMBER_ID = 1  # a member ID that no cluster has
_FIRST_LEADER_TERM = 2  # restored data has the raft term 1
_REQUEST_ENTRY, _MEMBERSHIP_ENTRY = 0, 1  # the types of raft entries
_MAX_BACKLOG_ENTRIES = 5000  # etcd rejects requests while more committed entries wait to be applied
_BATCH_BYTES = 1 << 20  # etcd commits entries in batches of this size
_MAX_ELECTION_SECONDS = 50
# etcd may need these settings to start with a member's data. They have no other effect on the replay.
_TOLERANT_SETTINGS: dict[str, t.Any] = {
    "ETCD_MAX_LEARNERS": str(1 << 20),
    "ETCD_NEXT_CLUSTER_VERSION_COMPATIBLE": "true",
}
_SKIP_V2_CHECK = "write-only-skip-check"  # lets etcd 3.6 start with data that still has v2 keys
_POLL_SECONDS = 0.05
_STEP = "replaying the WAL"


def replay_archive(
    programs: Binaries,
    base: str,
    raft: Piece,
    pieces: t.Sequence[Piece],
    index: int,
    data_dir: str,
    *,
    budgeted: bool = False,
) -> Hash:
    """Create ``data_dir`` by replaying archived pieces on a snapshot up to ``index``. Return the hash of the result.

    :param base: the path of a snapshot, or an empty string for a WAL that starts at the cluster's bootstrap.
    :param raft: the piece with the raft snapshot from which etcd replays the WAL.
    :param index: the raft index of the last entry to apply.
    :param data_dir: may exist, but must not contain ``member/snap``. It is not removed after a failure.
    :param budgeted: see ``apply_wal``.
    :raises SnapshotError: a file is damaged, or etcd does not start or does not apply the WAL.
    :raises Refused: disk space or memory runs out.
    """
    create_data_dir(base, raft, data_dir)
    while True:
        reached = write_next_portion(data_dir, pieces, index)
        with apply_wal(programs, data_dir, reached, budgeted=budgeted) as server:
            if reached == index:
                return server.hash()


def create_data_dir(base: str, raft: Piece, data_dir: str) -> None:
    """Create a data directory with the base snapshot's database and a raft snapshot, but without a WAL.

    The database is copied without the snapshot's trailing checksum, which is not verified here.

    :param base: the path of a snapshot, or an empty string for a WAL that starts at the cluster's bootstrap.
    :param raft: the piece with the raft snapshot from which etcd replays the WAL.
    :param data_dir: may exist, but must not contain ``member/snap``.
    :raises SnapshotError: the piece is damaged or has an invalid raft snapshot name.
    :raises Refused: there is not enough disk space.
    """
    database = DataDirectories.of(data_dir).snap
    os.makedirs(database, mode=0o700)
    base_bytes = os.path.getsize(base) if base else 0
    require_restore_room(data_dir, count_replay_bytes(base_bytes), count_restore_bytes(base_bytes), _STEP)
    if base:
        copy = os.path.join(database, "db")
        with open_file(base) as source:
            copy_stream(source, copy)
        os.truncate(copy, os.path.getsize(copy) - CHECKSUM_SIZE)
    content = read_content(raft.path)
    if content.raft_name:
        if not is_raft_snapshot_name(content.raft_name):  # any host that shares the repository can have written it
            raise SnapshotError(f"{raft.path} is damaged: {content.raft_name!r} is not the name of a raft snapshot.")
        with open(os.path.join(database, content.raft_name), "wb") as stream:
            stream.write(bytes.fromhex(content.raft_data))


def _adapt_piece(_piece: Piece, content: Content, records: bytes) -> bytes:
    """Return a piece's records without metadata records and v2 requests, see ``adapt_for_replay``."""
    return adapt_for_replay(records, content.checksum, bytes.fromhex(content.metadata))


def write_next_portion(
    data_dir: str,
    pieces: t.Sequence[Piece],
    index: int,
    adapt: t.Callable[[Piece, Content, bytes], bytes] = _adapt_piece,
    end: Piece | None = None,
) -> int:
    """Replace the WAL in ``data_dir`` with the next portion of the pieces, committed up to ``index`` at most.

    Return the index that etcd's next raft snapshot will reach, which is ``index`` for the last portion. etcd only takes
    a raft snapshot two entries after the previous raft snapshot, so the last portion ends with an additional empty
    entry.

    :param adapt: a function that converts the records of a piece to records that etcd can apply.
    :param end: a piece after which the portion ends even if it is small.
    """
    database, log = DataDirectories.of(data_dir).directories
    shutil.rmtree(log, ignore_errors=True)
    os.makedirs(log, mode=0o700)
    mark = _snapshot_record(os.path.join(database, newest_raft_snapshot(database)[0]))
    begun = as_integer(mark[1])
    covered = [position for position, piece in enumerate(pieces) if piece.last <= begun]
    rest = pieces[covered[-1] + 1 if covered else 0 :] or pieces[-1:]
    term, checksum, size, last = as_integer(mark[2]), 0, 0, 0
    with open(os.path.join(log, _FILE), "wb") as stream:
        for following, piece in enumerate(rest, 1):
            content, records = read_piece(piece.path)
            if piece is rest[0]:
                stream.write(_wal_header(content, mark))
            stream.write(adapt(piece, content, records))
            term, checksum, size = max(term, content.term), content.position[3], size + len(records)
            if (size >= PORTION_BYTES or piece is end) and rest[following:]:
                last = committed_index(piece, rest[following:])
                if begun + 2 < last < index:
                    break
        else:
            last = index + 1
            empty = encode_frame(ENTRY, encode_message({1: 0, 2: term, 3: last}), checksum)
            stream.write(empty)
            checksum = as_integer(decode_fields(empty[8:]).get(2))
        stream.write(
            encode_frame(STATE, encode_message({1: term, 2: 0, 3: last}), checksum) + bytes(8)
        )  # zeros mark the end
    return last - 1


@contextlib.contextmanager
def apply_wal(
    programs: Binaries, data_dir: str, index: int, *, budgeted: bool = False, **settings: t.Any
) -> t.Iterator[TemporaryServer]:
    """Start a temporary server on ``data_dir``, and yield it once it has applied and stored the WAL up to ``index``.

    Without peers, etcd does not write its most recently applied entries to the database when it exits. It does write
    them before it takes a raft snapshot, so this function waits for that raft snapshot.

    :param budgeted: run the server only if the members on this host keep their memory. A restore never sets this.
    :param settings: additional ``ETCD_*`` variables.
    :raises SnapshotError: etcd does not start with this data, or does not apply the WAL.
    :raises Refused: the disk fills up, or memory is short.
    """
    if budgeted:
        places = DataDirectories.of(data_dir)
        require_server_memory(places.database, os.path.getsize(os.path.join(places.log, _FILE)))
    database = DataDirectories.of(data_dir).snap
    skips: dict[str, t.Any] = {"ETCD_V2_DEPRECATION": _SKIP_V2_CHECK} if programs.help_mentions(_SKIP_V2_CHECK) else {}
    with run_temporary_server(
        programs,
        data_dir,
        budgeted=budgeted,
        ETCD_SNAPSHOT_COUNT="1",
        **_TOLERANT_SETTINGS,
        **skips,
        **settings,
    ) as server:
        progress = Progress(time.monotonic(), STALL_TIMEOUT_SECONDS, IDLE_SERVER_WORK_PER_SECOND)
        for _attempt in attempts(math.inf, _POLL_SECONDS):
            if _has_snapshot(database, index):
                break
            server.verify_running(progress)
            database_bytes = measure_file(DataDirectories.of(data_dir).database)
            require_restore_room(data_dir, REPLAY_RESERVE_BYTES, count_restore_bytes(database_bytes), _STEP)
        yield server


def apply_requests(programs: Binaries, data_dir: str, requests: t.Iterable[bytes]) -> None:
    """Apply encoded ``InternalRaftRequest`` messages to a data directory that etcdutl has just restored.

    :raises SnapshotError: etcd does not start with this data, or does not apply the requests.
    :raises Refused: the disk fills up, or the server is killed.
    """
    _apply_entries(programs, data_dir, ((_REQUEST_ENTRY, request) for request in requests))


def apply_revocations(programs: Binaries, data_dir: str, requests: t.Sequence[bytes]) -> None:
    """Run ``apply_requests`` for requests that grant no lease, in less CPU time if there are many requests.

    A starting server asks to publish its URLs. With a large backlog, etcd rejects that request, and the server repeats
    it in a busy loop. After a short first batch, the request instead waits for a leader, for two election timeouts.
    Such a timeout would prolong the leases that the server grants.
    """
    entries = [(_REQUEST_ENTRY, request) for request in requests]
    if len(entries) <= _MAX_BACKLOG_ENTRIES:
        _apply_entries(programs, data_dir, entries)
        return
    # etcd applies a batch with a membership change before it commits the next batch. Neither entry has an effect.
    update_unknown_member = encode_message({2: 2, 3: _UNKNOWN_MEMBER_ID, 4: b"{}"})
    read_long_key = encode_message({1: 1, 3: encode_message({1: bytes(_BATCH_BYTES)})})
    first_batch = _MAX_BACKLOG_ENTRIES // 2
    entries[first_batch:first_batch] = [(_MEMBERSHIP_ENTRY, update_unknown_member), (_REQUEST_ENTRY, read_long_key)]
    _apply_entries(programs, data_dir, entries, leaderless=_MAX_ELECTION_SECONDS)


def _apply_entries(
    programs: Binaries, data_dir: str, entries: t.Iterable[tuple[int, bytes]], **settings: t.Any
) -> None:
    index = _replace_wal(DataDirectories.of(data_dir).log, entries)
    with apply_wal(programs, data_dir, index, **settings):
        pass


def _replace_wal(directory: str, entries: t.Iterable[tuple[int, bytes]]) -> int:
    """Replace the WAL of restored data with committed entries, given by type and data. Return the last raft index.

    The entries get new raft indexes, which follow the raft snapshot of the restored data.
    """
    (path,) = wal.segments(directory)
    snapshot = bytes_field(list(wal.read_records(path, SNAPSHOT))[-1], 3)
    index = as_integer(decode_fields(snapshot).get(1))

    def generate_records() -> t.Iterator[tuple[int, bytes]]:
        nonlocal index
        yield CHECKSUM, b""
        yield METADATA, encode_message({1: _UNKNOWN_MEMBER_ID, 2: _UNKNOWN_MEMBER_ID})
        yield SNAPSHOT, snapshot
        # etcd takes a raft snapshot only every second entry, so an empty entry follows the last entry.
        for entry_type, data in itertools.chain(entries, [(_REQUEST_ENTRY, b"")]):
            index += 1
            yield ENTRY, encode_message({1: entry_type, 2: _FIRST_LEADER_TERM, 3: index, 4: data})
        yield STATE, encode_message({1: _FIRST_LEADER_TERM, 2: 0, 3: index})

    with open(path, "wb") as stream:
        stream.writelines(encode_frames(generate_records()))
        stream.write(bytes(8))  # zeros mark the end of the WAL
    return index - 1


def _has_snapshot(database: str, index: int) -> bool:
    """Return whether the directory ``database`` has a complete raft snapshot at or after ``index``. 0 needs none."""
    name, reached = newest_raft_snapshot(database)
    if reached < index or not name:
        return not index
    return is_whole_raft_snapshot(read_file(os.path.join(database, name)))


def _snapshot_record(raft: str) -> dict[int, int | bytes]:
    """Return the fields of the WAL record for the raft snapshot file ``raft``: index, term and member IDs.

    Their field numbers are 1, 2 and 3. If there is no such file, index and term are 0, and field 3 is missing.
    """
    data = read_file(raft) if os.path.isfile(raft) else b""
    metadata = decode_fields(bytes_field(decode_fields(bytes_field(decode_fields(data), 2)), 2))
    mark: dict[int, int | bytes] = {1: as_integer(metadata.get(2)), 2: as_integer(metadata.get(3))}
    return {**mark, 3: bytes_field(metadata, 1)} if data else mark


def _wal_header(content: Content, mark: t.Mapping[int, int | bytes]) -> bytes:
    """Build the checksum, metadata and snapshot records that start a WAL file, so that a piece's records can follow.

    ``content`` is the header of that piece, and ``mark`` is the result of ``_snapshot_record``. A final filler leads
    back to the piece's checksum.
    """
    cluster_id = as_integer(decode_fields(bytes.fromhex(content.metadata)).get(2))
    metadata, raft = encode_message({1: _UNKNOWN_MEMBER_ID, 2: cluster_id}), encode_message(mark)
    first = crc32c(metadata, content.checksum)
    return b"".join(
        (
            encode_frame(CHECKSUM, b"", content.checksum),
            encode_frame(METADATA, metadata, content.checksum),
            encode_frame(SNAPSHOT, raft, first),
            filler_frame(crc32c(raft, first), content.checksum),
        )
    )
