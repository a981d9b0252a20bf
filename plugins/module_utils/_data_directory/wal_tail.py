# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the new records of a member's WAL while etcd is writing to it.

This needs no request to etcd. etcd only appends to the last WAL file, and starts the next file when that file is large.

The host tool imports this module.
"""

from __future__ import annotations

import dataclasses
import os
import re
import struct
import typing as t

from .._machine.owner_files import open_file
from .wal_record import (
    CHECKSUM,
    ENTRY,
    METADATA,
    SNAPSHOT,
    V2_REQUEST,
    Fields,
    as_integer,
    bytes_field,
    crc32c,
    decode_fields,
    decode_frame_length,
    encode_message,
    fast_crc32c,
    filler_frame,
)
from .wal_record import encode_frame as record

_READ_BLOCK_BYTES = 1 << 18  # how much is read at once, unless a single record is longer
_MAX_RECORD_BYTES = 1 << 30  # a length field with a higher value is not valid
_RECORD_HEAD_BYTES = 512  # enough for all fields of a record except an entry's data
_LENGTH = struct.Struct("<Q")
_SEGMENT = re.compile(r"[0-9a-f]{16}-([0-9a-f]{16})\.wal\Z")
_RAFT_SNAPSHOT_NAME = re.compile(r"[0-9a-f]{16}-([0-9a-f]{16})\.snap\Z")


class Gap(Exception):
    """The WAL does not have the records that follow a position."""


class Position(t.NamedTuple):
    """The last record that was read from a WAL: its file name, start and end offsets, and checksum.

    If ``end`` is 0, the position is before the first record of the file.
    """

    segment: str
    start: int
    end: int
    checksum: int


@dataclasses.dataclass(frozen=True)
class NewRecords:
    """Newly read WAL records, which end at ``position``.

    Raft snapshot records are replaced with fillers, because etcd would look for the snapshot files during a replay.
    ``first`` is the lowest raft index among the entries. ``last`` and ``term`` belong to the last entry. All three are
    0 if there are no entries.
    """

    records: bytes
    position: Position
    first: int = 0
    last: int = 0
    term: int = 0


class _Frame(t.NamedTuple):
    """A record's offsets in a block of bytes, its type and checksum, and the beginning of its data."""

    start: int
    end: int
    kind: int
    checksum: int
    data: bytes


def segment_names(log: str) -> list[str]:
    """Return the names of the WAL files in the directory ``log``, in order.

    :raises OSError: the directory is missing or unreadable.
    """
    return sorted(name for name in os.listdir(log) if _SEGMENT.match(name))


def newest_raft_snapshot(directory: str) -> tuple[str, int]:
    """Return the file name and index of the newest raft snapshot in a directory, or ``("", 0)`` if there is none.

    Only the indexes in the file names are compared, so the file may be incomplete.

    :raises OSError: the directory is missing or unreadable.
    """
    matches = filter(None, map(_RAFT_SNAPSHOT_NAME.match, os.listdir(directory)))
    return max(
        ((match.group(), int(match.group(1), 16)) for match in matches), key=lambda file: file[1], default=("", 0)
    )


def is_raft_snapshot_name(name: str) -> bool:
    """Return whether ``name`` has the form of a raft snapshot's file name."""
    return _RAFT_SNAPSHOT_NAME.match(name) is not None


def find_start_position(log: str, index: int) -> tuple[Position, bytes]:
    """Return the position at the start of the WAL file that holds the entry after ``index``, and the WAL's metadata.

    ``log`` is the WAL directory. The metadata is the encoded message with the member ID and the cluster ID.

    :raises Gap: the WAL does not reach back to that entry, or the file does not begin like a WAL file.
    """
    starts = ((name, _SEGMENT.match(name)) for name in segment_names(log))
    names = [name for name, start in starts if start and int(start.group(1), 16) <= index + 1]
    if not names:
        raise Gap(f"{log} does not reach back to index {index}")
    with open_file(os.path.join(log, names[-1])) as stream:
        first = _frames(stream.read(_RECORD_HEAD_BYTES))[:2]
    if [frame.kind for frame in first] != [CHECKSUM, METADATA]:
        raise Gap(f"{names[-1]} is not a WAL file")
    return Position(names[-1], 0, 0, first[0].checksum), first[1].data


def is_valid_position(log: str, position: Position) -> bool:
    """Return whether the WAL in the directory ``log`` still has the record at ``position``, with the same checksum.

    A crash of the machine can shorten the WAL. Only the record's head is read, because an idle archiver asks about the
    same record many times a second.
    """
    try:
        with open_file(os.path.join(log, position.segment), buffering=0) as stream:
            head = os.pread(stream.fileno(), _LENGTH.size + _RECORD_HEAD_BYTES, position.start)
            file_bytes = os.fstat(stream.fileno()).st_size
    except FileNotFoundError:
        return False
    if not position.end:
        return True
    size, padding = decode_frame_length(int.from_bytes(head[: _LENGTH.size], "little"))
    is_whole = position.start + _LENGTH.size + size + padding == position.end <= file_bytes
    return is_whole and as_integer(decode_fields(head[_LENGTH.size :][:size]).get(2)) == position.checksum


def read_new_records(
    log: str, position: Position, reached: int, raft: int, limit: Position | None = None
) -> NewRecords:
    """Read the next block of complete records after ``position`` from the WAL directory ``log``.

    The result has no records if there are no new ones.

    :param reached: the raft index of the last entry before ``position``.
    :param raft: the index of a raft snapshot. Entries up to this index may be missing.
    :param limit: a later position in the WAL, beyond which nothing is read.
    :raises Gap: a record is damaged, or other records are missing. Either etcd deleted them before they were read, or
        the member received a snapshot from its leader.
    """
    # List the later files before reading: a WAL file is complete once the next file exists.
    following = [name for name in segment_names(log) if name > position.segment]
    try:
        with open_file(os.path.join(log, position.segment), buffering=0) as stream:
            block = _read_until_stable(stream, position.end)
    except FileNotFoundError:
        raise Gap(f"{position.segment} was deleted") from None
    if limit is not None and limit.segment == position.segment:
        block = block[: limit.end - position.end]
    frames = _written_frames(block, position.checksum)
    if frames:
        if not position.end and (frames[0].kind, frames[0].checksum) != (CHECKSUM, position.checksum):
            raise Gap(f"{position.segment} does not continue the WAL")
        return _build_new_records(block, frames, position, reached, raft)
    if not following:
        return NewRecords(b"", position)
    if any(block[:8]):
        raise Gap(f"{position.segment} ends with a damaged record")
    return read_new_records(log, Position(following[0], 0, 0, position.checksum), reached, raft, limit)


def _read_until_stable(stream: t.BinaryIO, start: int) -> bytes:
    """Repeat ``_read_block`` until two reads return the same bytes, and return those bytes.

    A read during a write could otherwise return newer bytes after a part that is still missing.
    """
    block, before = _read_block(stream, start), None
    while block != before:
        block, before = _read_block(stream, start), block
    return block


def _read_block(stream: t.BinaryIO, start: int) -> bytes:
    """Read about ``_READ_BLOCK_BYTES`` at the offset ``start``, or more if the first record there is larger.

    At the end of the records, only the length field is read, which avoids reading the preallocated zeros.
    """
    stream.seek(start)
    head = stream.read(_LENGTH.size)
    size, padding = decode_frame_length(_LENGTH.unpack(head)[0]) if len(head) == _LENGTH.size else (0, 0)
    return (
        head + stream.read(max(size + padding + _LENGTH.size, _READ_BLOCK_BYTES))
        if 0 < size < _MAX_RECORD_BYTES
        else head
    )


def _frames(block: bytes) -> list[_Frame]:
    """Parse the records that fit completely into a block of bytes.

    Checksums are not verified, and the data of long records is truncated.
    """
    frames = []
    start = 0
    while start + 8 <= len(block):
        size, padding = decode_frame_length(_LENGTH.unpack_from(block, start)[0])
        end = start + 8 + size + padding
        if not size or end > len(block):
            break
        record = decode_fields(block[start + 8 : start + 8 + min(size, _RECORD_HEAD_BYTES)])
        frames.append(_Frame(start, end, as_integer(record.get(1)), as_integer(record.get(2)), bytes_field(record, 3)))
        start = end
    return frames


def entry_indexes_and_terms(records: bytes) -> t.Iterator[tuple[int, int]]:
    """Yield the raft index and term of each entry in a block of WAL records.

    Fillers count as entries with the index 0 and the term 0.
    """
    for frame in _frames(records):
        if frame.kind == ENTRY:
            entry = decode_fields(frame.data)
            yield as_integer(entry.get(3)), as_integer(entry.get(2))


def adapt_for_replay(
    records: bytes, before: int, metadata: bytes, keeps: t.Callable[[Fields], bool] | None = None
) -> bytes:
    """Rewrite WAL records so that any etcd version can apply them, under any member ID.

    Metadata records and v2 requests are replaced with empty entries, and the checksums stay valid. etcd 3.7 exits at a
    v2 request, and such requests do not affect v3 keys.

    :param before: the checksum of the record before ``records``.
    :param metadata: the data of the WAL's metadata record.
    :param keeps: called with the fields of every entry. If it returns false, that entry is emptied too.
    """
    parts, begin = [], 0
    has_former = V2_REQUEST.search(records) is not None
    for frame in _frames(records) if keeps or metadata in records or has_former else ():
        entry = decode_fields(frame.data) if frame.kind == ENTRY else {}
        if entry and keeps and frame.end - frame.start > _RECORD_HEAD_BYTES:
            entry = decode_fields(bytes_field(decode_fields(records[frame.start + 8 : frame.end]), 3))
        is_former = has_former and not entry.get(1) and 2 in decode_fields(bytes_field(entry, 4))
        if is_former or frame.kind == METADATA or (entry and keeps and not keeps(entry)):
            empty = encode_message(
                {1: 0, 2: as_integer(entry.get(2)), 3: as_integer(entry.get(3))}
            )  # etcd skips it if the index is 0
            parts += [records[begin : frame.start], record(ENTRY, empty, before)]
            parts.append(filler_frame(crc32c(empty, before), frame.checksum))
            begin = frame.end
        before = frame.checksum
    return b"".join([*parts, records[begin:]])


def _written_frames(block: bytes, before: int) -> list[_Frame]:
    """Parse the completely written records in a block, which follows a record with the checksum ``before``.

    etcd may still be writing the last record, so that record is dropped if its checksum is wrong. Earlier records are
    never verified.
    """
    frames = _frames(block)
    if not frames or frames[-1].kind == CHECKSUM:
        return frames
    last = frames[-1]
    if any(block[last.end : last.end + _LENGTH.size]):
        return frames
    data = bytes_field(decode_fields(block[last.start + 8 : last.end]), 3)
    previous = frames[-2].checksum if len(frames) > 1 else before
    return frames if fast_crc32c(data, previous) == last.checksum else frames[:-1]


def _build_new_records(
    block: bytes, frames: t.Sequence[_Frame], position: Position, reached: int, raft: int
) -> NewRecords:
    """Build the ``NewRecords`` for the frames in a block that was read at ``position``.

    :param reached: the raft index of the last entry before ``position``.
    :param raft: the index of a raft snapshot. If there are entries, the result's ``last`` is at least this index.
    :raises Gap: entries are missing, or the member received a snapshot from its leader.
    """
    parts = []
    begin, before = 0, position.checksum
    first, last, term = 0, reached, 0
    for frame in frames:
        if frame.kind == SNAPSHOT:
            index = as_integer(decode_fields(frame.data).get(1))
            if index > last:
                raise Gap(f"the member received a snapshot with the index {index} from its leader")
            parts += [block[begin : frame.start], filler_frame(before, frame.checksum)]
            begin = frame.end
        elif frame.kind == ENTRY:
            entry = decode_fields(frame.data)
            index, term = as_integer(entry.get(3)), as_integer(entry.get(2))
            if index > last + 1:
                raise Gap(f"the entries between {last} and {index} are missing")
            first, last = min(first or index, index), max(index, raft)
        before = frame.checksum
    end = frames[-1]
    parts.append(block[begin : end.end])
    reached_position = Position(position.segment, position.end + end.start, position.end + end.end, end.checksum)
    return NewRecords(b"".join(parts), reached_position, first, last if first else 0, term)
