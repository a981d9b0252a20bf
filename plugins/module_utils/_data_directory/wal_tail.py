# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read what a member's log has grown by, while etcd writes to it.

Nothing is asked of etcd. It only ever appends to the last file of the log, and begins the next one when that is large.

The program that archives logs on hosts imports this.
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
    Fields,
    bridge,
    crc32c,
    encoded,
    fields,
    long_crc32c,
    message,
    number,
    sizes_of,
)
from .wal_record import frame as record

_MOST = 1 << 18  # bytes that are read at once, unless a record is longer
_LONGEST = 1 << 30  # bytes; no record has more
_HEAD = 512  # bytes of a record that are looked at: all fields except an entry's data
_LENGTH = struct.Struct("<Q")
_SEGMENT = re.compile(r"[0-9a-f]{16}-([0-9a-f]{16})\.wal\Z")
FORMER_API = re.compile(rb"\x12.(?:PUT|POST|GET|QGET|DELETE|SYNC)\x1a")  # method and path of a request
_RAFT = re.compile(r"[0-9a-f]{16}-([0-9a-f]{16})\.snap\Z")


class Gap(Exception):
    """The log does not have what follows on a position."""


class Position(t.NamedTuple):
    """Where a record ends in the log: in which file, where it begins and ends there, and its checksum."""

    segment: str
    start: int
    end: int
    checksum: int


@dataclasses.dataclass(frozen=True)
class Growth:
    """Records up to a position. Those of raft snapshots are replaced, since etcd would look for the snapshots.

    ``first`` and ``last`` are the lowest and the last index of their entries, 0 without any.
    """

    records: bytes
    position: Position
    first: int = 0
    last: int = 0
    term: int = 0


class _Frame(t.NamedTuple):
    """Where a record is in a block, its type and checksum, and the beginning of its data."""

    start: int
    end: int
    kind: int
    checksum: int
    data: bytes


def segment_names(log: str) -> list[str]:
    """The files of a log in order."""
    return sorted(name for name in os.listdir(log) if _SEGMENT.match(name))


def raft_snapshot(directory: str) -> tuple[str, int]:
    """The name of the newest raft snapshot of a member, and its index; an empty one and 0 if there is none."""
    matches = filter(None, map(_RAFT.match, os.listdir(directory)))
    return max(
        ((match.group(), int(match.group(1), 16)) for match in matches), key=lambda file: file[1], default=("", 0)
    )


def is_raft_snapshot_name(name: str) -> bool:
    """Return whether etcd gives this name to a raft snapshot."""
    return _RAFT.match(name) is not None


def is_whole_raft_snapshot(data: bytes) -> bool:
    """Whether etcd has written all of the file of a raft snapshot."""
    snapshot = fields(data)
    return 2 in snapshot and long_crc32c(message(snapshot, 2), 0) == number(snapshot.get(1))


def beginning(log: str, index: int) -> tuple[Position, bytes]:
    """The position before the file that has the first entry after ``index``, and the log's metadata.

    :raises Gap: there is none.
    """
    starts = ((name, _SEGMENT.match(name)) for name in segment_names(log))
    names = [name for name, start in starts if start and int(start.group(1), 16) <= index + 1]
    if not names:
        raise Gap(f"{log} does not reach back to index {index}")
    with open_file(os.path.join(log, names[-1])) as stream:
        first = _frames(stream.read(_HEAD))[:2]
    if [frame.kind for frame in first] != [CHECKSUM, METADATA]:
        raise Gap(f"{names[-1]} is not a log")
    return Position(names[-1], 0, 0, first[0].checksum), first[1].data


def is_valid(log: str, position: Position) -> bool:
    """Whether the record still ends there. A crash of the machine can shorten the log."""
    try:
        with open_file(os.path.join(log, position.segment)) as stream:
            stream.seek(position.start)
            block = stream.read(position.end - position.start)
    except FileNotFoundError:
        return False
    last = [(frame.end, frame.checksum) for frame in _frames(block)]
    return not position.end or last == [(position.end - position.start, position.checksum)]


def grown(log: str, position: Position, reached: int, raft: int) -> Growth:
    """What the log has after a position.

    :param reached: the index of the last entry before it.
    :param raft: the index of a raft snapshot. What it covers may be missing.
    :raises Gap: other records are missing. etcd has deleted them before they were read, or the member got a snapshot
        from its leader.
    """
    # A file is complete once there is a next one.
    following = [name for name in segment_names(log) if name > position.segment]
    try:
        with open_file(os.path.join(log, position.segment), buffering=0) as stream:
            block = _steady(stream, position.end)
    except FileNotFoundError:
        raise Gap(f"{position.segment} was deleted") from None
    frames = _whole(block, position.checksum)
    if frames:
        if not position.end and (frames[0].kind, frames[0].checksum) != (CHECKSUM, position.checksum):
            raise Gap(f"{position.segment} does not continue the log")
        return _growth(block, frames, position, reached, raft)
    if not following:
        return Growth(b"", position)
    if any(block[:8]):
        raise Gap(f"{position.segment} ends with a damaged record")
    return grown(log, Position(following[0], 0, 0, position.checksum), reached, raft)


def _steady(stream: t.BinaryIO, start: int) -> bytes:
    """``_read`` while nothing is written there. Otherwise a part could be missing before others that are newer."""
    block, before = _read(stream, start), None
    while block != before:
        block, before = _read(stream, start), block
    return block


def _read(stream: t.BinaryIO, start: int) -> bytes:
    """Some of the file, at least one record. Without any, the zeros after the last one are not read."""
    stream.seek(start)
    head = stream.read(_LENGTH.size)
    size, padding = sizes_of(_LENGTH.unpack(head)[0]) if len(head) == _LENGTH.size else (0, 0)
    return head + stream.read(max(size + padding + _LENGTH.size, _MOST)) if 0 < size < _LONGEST else head


def _frames(block: bytes) -> list[_Frame]:
    """The complete records in a block."""
    frames = []
    start = 0
    while start + 8 <= len(block):
        size, padding = sizes_of(_LENGTH.unpack_from(block, start)[0])
        end = start + 8 + size + padding
        if not size or end > len(block):
            break
        record = fields(block[start + 8 : start + 8 + min(size, _HEAD)])
        frames.append(_Frame(start, end, number(record.get(1)), number(record.get(2)), message(record, 3)))
        start = end
    return frames


def entries(records: bytes) -> t.Iterator[tuple[int, int]]:
    """Index and term of each entry."""
    for frame in _frames(records):
        if frame.kind == ENTRY:
            entry = fields(frame.data)
            yield number(entry.get(3)), number(entry.get(2))


def adapted(records: bytes, before: int, metadata: bytes, keeps: t.Callable[[Fields], bool] | None = None) -> bytes:
    """Records that each release can apply, as any member.

    Without the ``metadata`` of each file of the log, and the requests of the API v2, at which etcd 3.7 ends. They
    concern no keys. ``before`` is the checksum of the record before them. ``keeps`` gets every entry, and says whether
    etcd is to apply it.
    """
    parts, begin = [], 0
    has_former = FORMER_API.search(records) is not None
    for frame in _frames(records) if keeps or metadata in records or has_former else ():
        entry = fields(frame.data) if frame.kind == ENTRY else {}
        if entry and keeps and frame.end - frame.start > _HEAD:
            entry = fields(message(fields(records[frame.start + 8 : frame.end]), 3))
        is_former = has_former and not entry.get(1) and 2 in fields(message(entry, 4))
        if is_former or frame.kind == METADATA or (entry and keeps and not keeps(entry)):
            empty = encoded({1: 0, 2: number(entry.get(2)), 3: number(entry.get(3))})  # without an index, it is skipped
            parts += [records[begin : frame.start], record(ENTRY, empty, before)]
            parts.append(bridge(crc32c(empty, before), frame.checksum))
            begin = frame.end
        before = frame.checksum
    return b"".join([*parts, records[begin:]])


def _whole(block: bytes, before: int) -> list[_Frame]:
    """The records in a block that are written. etcd may be writing the last one, unless another one follows."""
    frames = _frames(block)
    if not frames or frames[-1].kind == CHECKSUM:
        return frames
    last = frames[-1]
    if any(block[last.end : last.end + _LENGTH.size]):
        return frames
    data = message(fields(block[last.start + 8 : last.end]), 3)
    previous = frames[-2].checksum if len(frames) > 1 else before
    return frames if long_crc32c(data, previous) == last.checksum else frames[:-1]


def _growth(block: bytes, frames: t.Sequence[_Frame], position: Position, reached: int, raft: int) -> Growth:
    parts = []
    begin, before = 0, position.checksum
    first, last, term = 0, reached, 0
    for frame in frames:
        if frame.kind == SNAPSHOT:
            index = number(fields(frame.data).get(1))
            if index > last:
                raise Gap(f"the member got a snapshot with the index {index} from its leader")
            parts += [block[begin : frame.start], bridge(before, frame.checksum)]
            begin = frame.end
        elif frame.kind == ENTRY:
            entry = fields(frame.data)
            index, term = number(entry.get(3)), number(entry.get(2))
            if index > last + 1:
                raise Gap(f"the entries between {last} and {index} are missing")
            first, last = min(first or index, index), max(index, raft)
        before = frame.checksum
    end = frames[-1]
    parts.append(block[begin : end.end])
    reached_position = Position(position.segment, position.end + end.start, position.end + end.end, end.checksum)
    return Growth(b"".join(parts), reached_position, first, last if first else 0, term)
