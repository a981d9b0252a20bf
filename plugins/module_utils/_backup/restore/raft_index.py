# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Let restored data begin at a raft index above the indexes of the previous cluster.

A simple token contains the raft index of its login, and etcd only rejects an unknown token once it has applied that
index. etcdutl begins again at the index 1, so each request of a client with an earlier token would hang, and the client
would never log in again. etcdutl has no option for the index.
"""

from __future__ import annotations

import contextlib
import os

from ..._core.settings.data_directories import DataDirectories
from ..._data_directory import wal
from ..._data_directory.bolt import Database
from ..._data_directory.wal_record import (
    CHECKSUM,
    METADATA,
    SNAPSHOT,
    STATE,
    as_integer,
    bytes_field,
    crc32c,
    decode_fields,
    encode_frames,
    encode_message,
)
from ..._data_directory.wal_tail import newest_raft_snapshot
from ..._machine.files import write_atomically
from ..._machine.owner_files import read_file
from ..._machine.pinned_paths import open_pinned


def read_highest_index(snapshot: str) -> int:
    """Return the raft index of a snapshot, or its revision if another tool has reset the index."""
    with contextlib.closing(Database(snapshot)) as database:
        return max(database.read_index_and_revision())


def raise_raft_index(data_dir: str, index: int) -> None:
    """Move the raft snapshot of a data directory that etcdutl has just restored to ``index``, unless that is lower.

    The result is the data of a new member that has received this raft snapshot from its leader.
    """
    places = DataDirectories.of(data_dir)
    name, present_index = newest_raft_snapshot(places.snap)
    if index > present_index:
        _write_applied_index(places.database, index)
        term = _move_raft_snapshot(os.path.join(places.snap, name), index)
        _replace_wal(places.log, term, index)


def _write_applied_index(path: str, index: int) -> None:
    """Overwrite etcd's consistent index in place. No checksum covers a value in the database."""
    with contextlib.closing(Database(path)) as database:
        (position,) = (entry.position for entry in database.entries(b"meta") if entry.key == b"consistent_index")
    with open(path, "r+b", buffering=0, opener=open_pinned) as stream:
        os.pwrite(stream.fileno(), index.to_bytes(8, "big"), position)
        os.fsync(stream.fileno())


def _move_raft_snapshot(path: str, index: int) -> int:
    """Replace a raft snapshot file with a file that differs only in its index, and return the snapshot's term."""
    snapshot = decode_fields(bytes_field(decode_fields(read_file(path)), 2))
    metadata = decode_fields(bytes_field(snapshot, 2))
    term = as_integer(metadata.get(3))
    moved = encode_message({**snapshot, 2: encode_message({**metadata, 2: index})})
    os.remove(path)
    new_path = os.path.join(os.path.dirname(path), f"{term:016x}-{index:016x}.snap")
    write_atomically(new_path, encode_message({1: crc32c(moved, 0), 2: moved}), 0o600)
    return term


def _replace_wal(directory: str, term: int, index: int) -> None:
    """Replace the records of the only WAL file with the record of the moved raft snapshot."""
    (path,) = wal.segments(directory)
    (metadata,) = (bytes_field(record, 3) for record in wal.read_records(path, METADATA))
    *_earlier, snapshot = (decode_fields(bytes_field(record, 3)) for record in wal.read_records(path, SNAPSHOT))
    records = [
        (CHECKSUM, b""),
        (METADATA, metadata),
        (SNAPSHOT, encode_message({1: 0, 2: 0})),
        (SNAPSHOT, encode_message({**snapshot, 1: index})),
        (STATE, encode_message({1: term, 2: 0, 3: index})),
    ]
    allocated_bytes = os.path.getsize(path)
    with open(path, "r+b", opener=open_pinned) as stream:
        stream.truncate()
        os.posix_fallocate(stream.fileno(), 0, allocated_bytes)
        stream.writelines(encode_frames(records))
        stream.flush()
        os.fsync(stream.fileno())
