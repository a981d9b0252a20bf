# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read etcd's write-ahead log (WAL).

A WAL file (``member/wal/SEQUENCE-INDEX.wal``) is a sequence of records, see ``wal_record``. The files are preallocated,
so they end with zeros. Every file begins with a checksum record and a metadata record, which holds the member ID and
the cluster ID.
"""

from __future__ import annotations

import array
import os
import re
import struct
import typing as t

from .._core.errors import DataError
from .._machine.files import list_directory_strict
from .._machine.pinned_paths import open_pinned
from .wal_record import (
    CHECKSUM,
    ENTRY,
    METADATA,
    SNAPSHOT,
    STATE,
    Fields,
    as_integer,
    bytes_field,
    crc32c,
    decode_fields,
    decode_frame_length,
)

_RECORD_HEAD_BYTES = 512  # enough for all fields of a record except an entry's data

SECTOR_BYTES = 512
_FIRST_BLOCK_BYTES, _BLOCK_BYTES = 1 << 12, 1 << 20
_LENGTH = struct.Struct("<Q")
_TYPE_OFFSET = 9  # the record type follows the 8 bytes of the frame length and a protobuf tag


def segments(wal: str) -> list[str]:
    """Return the sorted paths of the WAL files in the directory ``wal``. A missing directory counts as empty.

    :raises OSError: the directory is unreadable.
    """
    return [os.path.join(wal, name) for name in list_directory_strict(wal) if name.endswith(".wal")]


def segments_after(wal: str, index: int) -> list[str]:
    """Return the paths of the files in the directory ``wal`` that can hold entries after a raft index, by their names.

    If the WAL does not reach back to that index, all its files are returned.
    """
    all_segments = segments(wal)
    starts = [re.search(r"-([0-9a-f]{16})\.wal\Z", name) for name in all_segments]
    first = [position for position, start in enumerate(starts) if start and int(start.group(1), 16) <= index + 1]
    return all_segments[first[-1] if first else 0 :]


def read_member_and_cluster_id(wal: str) -> tuple[str, str]:
    """Return the hexadecimal member ID and cluster ID from the first WAL file in the directory ``wal``.

    :raises DataError: a WAL file is empty, or the first file has no metadata record with a valid checksum.
    :raises IndexError: the directory is missing or has no WAL file.
    """
    log_segments = segments(wal)
    for segment in log_segments:
        if os.path.getsize(segment) == 0:
            raise DataError(f"{segment} is empty, so etcd would not start.")
    records = read_records(log_segments[0])
    checksum, metadata = next(records, {}), next(records, {})
    if checksum.get(1, 0) != CHECKSUM or metadata.get(1, 0) != METADATA:
        raise DataError(f"{log_segments[0]} is not a write-ahead log.")
    data = bytes_field(metadata, 3)
    if not data or crc32c(data, as_integer(checksum.get(2))) != as_integer(metadata.get(2)):
        raise DataError(f"{log_segments[0]} is corrupt: the checksum of its metadata does not match.")
    ids = decode_fields(data)
    return format(as_integer(ids.get(1)), "x"), format(as_integer(ids.get(2)), "x")


def last_entry(wal: str) -> tuple[int, int]:
    """Return the term and raft index at the end of the WAL, or ``(0, 0)`` if the WAL has neither entry nor snapshot.

    The end is the last written entry, which replaces all earlier entries from its index on, or a later raft snapshot
    with a higher index.
    """
    marks: list[tuple[int, int]] = []
    for segment in reversed(segments(wal)):
        for record in _read_backwards(segment):
            if record.get(1) in (ENTRY, SNAPSHOT):
                mark = decode_fields(bytes_field(record, 3))
                marks.append((as_integer(mark.get(2)), as_integer(mark.get(3 if record[1] == ENTRY else 1))))
                if record[1] == ENTRY:
                    return max(reversed(marks), key=lambda mark: mark[1])
    return max([(0, 0), *reversed(marks)], key=lambda mark: mark[1])


class TornWriteSigns(t.NamedTuple):
    """The signs by which etcd recognizes an unfinished write. etcd then cuts off the rest of its last WAL file."""

    has_zeroed_sector: bool = False
    has_oversized_frame: bool = False


def find_torn_write_signs(path: str) -> TornWriteSigns:
    """Return the signs of an unfinished write in a WAL file. Zeros in an intact value also count as a sign."""
    starts = _frame_offsets(path)
    with open(path, "rb", opener=open_pinned) as stream:
        stream.seek(starts[-1] if starts else 0)
        size, padding = decode_frame_length(int.from_bytes(stream.read(_LENGTH.size), "little"))
        end = stream.seek(size + padding if starts else 0, os.SEEK_CUR)
        has_oversized_frame = any(stream.read(_LENGTH.size))
        stream.seek(0)
        return TornWriteSigns(bytes(SECTOR_BYTES) in stream.read(end), has_oversized_frame)


def loadable_snapshots(wal: str, index: int) -> set[tuple[int, int]]:
    """Return the term and index of the raft snapshots that etcd would load, provided that their files are complete.

    etcd loads a raft snapshot only if the WAL records it and its index is committed.
    """
    after = segments_after(wal, index)
    committed = read_commit_index(after)
    marks = (decode_fields(bytes_field(record, 3)) for segment in after for record in read_records(segment, SNAPSHOT))
    recorded = {(as_integer(mark.get(2)), as_integer(mark.get(1))) for mark in marks}
    return {(term, at) for term, at in recorded if at <= committed}


def read_commit_index(files: t.Sequence[str]) -> int:
    """Return the last commit index that these WAL files record, or 0.

    Later entries may be committed too, because etcd does not sync its WAL for a new commit index alone.
    """
    states = (record for path in reversed(files) for record in _read_backwards(path) if record.get(1) == STATE)
    return as_integer(decode_fields(bytes_field(next(states, {}), 3)).get(3))


def read_records(path: str, kind: int = 0) -> t.Iterator[Fields]:
    """Yield the decoded records of a WAL file, or only the records of the type ``kind`` unless that is 0.

    An incomplete last record is omitted. Only the first ``_RECORD_HEAD_BYTES`` bytes of each record are read.
    """
    with open(path, "rb", opener=open_pinned) as stream:
        for start in _iter_frame_offsets(path, kind):
            yield _read_record_head(stream, start)


def entries(files: t.Iterable[str]) -> t.Iterator[bytes]:
    """Yield the raft entries in these WAL files as encoded protobuf messages. Long entries are truncated."""
    return (bytes_field(record, 3) for path in files for record in read_records(path, ENTRY))


def _read_backwards(path: str) -> t.Iterator[Fields]:
    """Yield the records of a WAL file like ``read_records``, but last first."""
    starts = _frame_offsets(path)
    with open(path, "rb", opener=open_pinned) as stream:
        for start in reversed(starts):
            yield _read_record_head(stream, start)


def _read_record_head(stream: t.BinaryIO, start: int) -> Fields:
    """Decode the first ``_RECORD_HEAD_BYTES`` bytes of the record at the offset ``start``."""
    stream.seek(start)
    size, _padding = decode_frame_length(int.from_bytes(stream.read(8), "little"))
    return decode_fields(stream.read(min(size, _RECORD_HEAD_BYTES)))


def _frame_offsets(path: str, kind: int = 0) -> t.Sequence[int]:
    """Return all results of ``_iter_frame_offsets`` in a compact array."""
    return array.array("Q", _iter_frame_offsets(path, kind))


def _iter_frame_offsets(path: str, kind: int) -> t.Iterator[int]:
    """Yield the offset of each complete frame in a WAL file, or only of the frames with records of the type ``kind``.

    A ``kind`` of 0 selects all frames. A file may have a million frames, so the records are not decoded. The first
    reads are small, because the fencing watcher reads only the first two records, every few seconds.
    """
    with open(path, "rb", opener=open_pinned) as stream:
        whole = os.fstat(stream.fileno()).st_size
        at = begin = 0
        block = b""
        while at + _TYPE_OFFSET < whole:
            if at + _TYPE_OFFSET >= begin + len(block):
                stream.seek(at)
                begin, block = at, stream.read(min(_FIRST_BLOCK_BYTES + at, _BLOCK_BYTES))
                if len(block) <= _TYPE_OFFSET:
                    break  # the file was truncated in the meantime
            size, padding = decode_frame_length(_LENGTH.unpack_from(block, at - begin)[0])
            end = at + 8 + size + padding
            if not size or end > whole:
                break
            if not kind or block[at - begin + _TYPE_OFFSET] == kind:
                yield at
            at = end
