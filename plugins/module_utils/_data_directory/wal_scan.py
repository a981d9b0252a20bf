# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the intact raft entries in a WAL that may be damaged. See ``wal_record`` for the format.

etcd stops at the first damaged record. A scan continues behind it, because the entries that a database lacks are at
the end of the WAL.
"""

from __future__ import annotations

import array
import dataclasses
import itertools
import os
import re
import typing as t

from .._machine.owner_files import read_file
from .wal import SECTOR_BYTES, segments_after
from .wal_record import (
    CHECKSUM,
    ENTRY,
    METADATA,
    SNAPSHOT,
    STATE,
    Fields,
    as_integer,
    bytes_field,
    decode_fields,
    decode_frame_length,
    encode_message,
    fast_crc32c,
    iter_fields,
)

_LENGTH_BYTES = 8
_RECORD_FIELDS = 3  # type, checksum and data
_FULL_FILE_BYTES = 64_000_000  # etcd starts the next file once the records of a file have this size
_FILE_NAME = re.compile(r"([0-9a-f]{16})-([0-9a-f]{16})\.wal\Z")
# The upper half of a length field, followed by the type of a record and the tag of its checksum.
_FRAME_START = re.compile(rb"\x00\x00\x00[\x00\x81-\x87]\x08[\x01-\x05]\x10")
_FRAME_START_OFFSET = 4
_FILE_SHIFT = 40  # the location of an entry is the number of its file, followed by this many bits for the offset


@dataclasses.dataclass
class Stretch:
    """Intact entries with consecutive raft indexes, starting at ``first``.

    :ivar term: the term of the last entry.
    :ivar locations: where each entry is stored, for ``read_entries``.
    """

    first: int
    term: int = 0
    locations: array.array[int] = dataclasses.field(default_factory=lambda: array.array("Q"))

    @property
    def last(self) -> int:
        """The raft index of the last entry, or the index before ``first`` if the stretch is empty."""
        return self.first + len(self.locations) - 1


@dataclasses.dataclass(frozen=True)
class Scan:
    """The intact parts of a WAL.

    :ivar damage: a description of the first damage, or an empty string.
    :ivar has_intact_end: whether the last stretch reaches the end of the WAL, so that no later entry is lost.
    :ivar is_restored: whether a restore has created the WAL, which then lacks the keys of the restored snapshot.
    :ivar index_before_damage: the raft index of the last entry before the first damage.
    """

    files: tuple[str, ...] = ()
    stretches: tuple[Stretch, ...] = ()
    damage: str = ""
    has_intact_end: bool = False
    is_restored: bool = False
    index_before_damage: int = 0

    def stretch_after(self, index: int) -> Stretch | None:
        """Return the last stretch that continues a database with this raft index without a gap, if there is any."""
        return next((each for each in reversed(self.stretches) if each.first - 1 <= index <= each.last), None)


def scan_wal(wal: str, index: int, *, verifies_all: bool = False) -> Scan:
    """Scan the files in the directory ``wal`` that can hold the entries after the raft index ``index``.

    :param verifies_all: also verify the checksums of the entries up to ``index``, which takes time.
    :raises OSError: a file cannot be read.
    """
    files = [path for path in segments_after(wal, index) if _FILE_NAME.match(os.path.basename(path))]
    scanner = _Scanner(0 if verifies_all else index)
    for file_number, path in enumerate(files):
        scanner.read(file_number, path, is_last=path == files[-1])
    return Scan(
        tuple(files),
        tuple(scanner.stretches),
        scanner.damage,
        has_intact_end=scanner.current is not None,
        is_restored=scanner.is_restored,
        index_before_damage=scanner.index_before_damage,
    )


def read_entries(scan: Scan, stretch: Stretch, index: int) -> t.Iterator[Fields]:
    """Yield the decoded raft entries of a stretch that follow the raft index ``index``."""
    loaded, content = -1, b""
    for location in stretch.locations[index + 1 - stretch.first :]:
        file_number, start = divmod(location, 1 << _FILE_SHIFT)
        if file_number != loaded:
            loaded, content = file_number, read_file(scan.files[file_number])
        yield decode_fields(bytes_field(_decode_frame(content, start)[0], 3))


class _Scanner:
    """The state of a scan, which is given the files of a WAL in order.

    ``current`` is the stretch that the next entry continues, or ``None`` after damage.
    """

    def __init__(self, applied_index: int) -> None:
        """Prepare a scan that does not verify the checksums of the entries up to ``applied_index``."""
        self.stretches: list[Stretch] = []
        self.current: Stretch | None = None
        self.damage = ""
        self.index_before_damage = 0
        self.is_restored = False
        self._applied_index = applied_index
        self._committed_index = 0
        self._checksum: int | None = None
        self._is_resumed = False

    def read(self, file_number: int, path: str, *, is_last: bool) -> None:
        """Add the entries of a WAL file to the stretches."""
        content = read_file(path)
        written_bytes = len(content.rstrip(b"\0"))
        if not written_bytes:
            self._note_damage(f"{path} is empty")
            return
        start = self._begin_file(path, content)
        while start < written_bytes:
            record, end = _decode_frame(content, start)
            if self._accept(record, file_number << _FILE_SHIFT | start):
                start = end
                continue
            following = _find_frame(content, start + _LENGTH_BYTES, written_bytes)
            if is_last and following is None and _is_torn_write(content, start, end):
                return
            self._note_damage(f"{path} is {'truncated' if end > len(content) and not following else 'damaged'}")
            if following is None:
                return
            # The record that was found cannot be verified, but its checksum is the base for the records after it.
            record, start = _decode_frame(content, following)
            self._checksum, self._is_resumed = as_integer(record.get(2)), True
        if is_last and start == len(content) >= _FULL_FILE_BYTES:
            self._note_damage(f"the WAL file after {path} is missing")

    def _begin_file(self, path: str, content: bytes) -> int:
        """Check that a file continues the previous file, and return the offset after its checksum record, if any."""
        record, end = _decode_frame(content, 0)
        if record.get(1) != CHECKSUM:
            return 0
        checksum = as_integer(record.get(2))
        if self.current is not None and self._checksum != checksum:
            self._is_resumed = False
            self._note_damage(f"{path} does not continue the previous WAL file")
        if self.current is None:
            first_index = int(os.path.basename(path)[17:33], 16)
            self._begin_stretch(max(first_index, 1))
        self._checksum, self._is_resumed = checksum, False
        return end

    def _accept(self, record: Fields, location: int) -> bool:
        """Add a record to the current stretch if the record is intact, and return whether it is."""
        kind, data, checksum = as_integer(record.get(1)), bytes_field(record, 3), as_integer(record.get(2))
        if self._checksum is None or not METADATA <= kind <= SNAPSHOT:
            return False
        content = decode_fields(data) if kind in (ENTRY, STATE, SNAPSHOT) else {}
        index = as_integer(content.get(3 if kind == ENTRY else 1))
        is_applied = kind == ENTRY and self.current is not None and self.current.last + 1 == index < self._applied_index
        if not is_applied and fast_crc32c(data, self._checksum) != checksum:
            return False
        self._checksum = checksum
        if kind == ENTRY:
            self._add_entry(index, as_integer(content.get(2)), location)
        elif kind == SNAPSHOT and index:
            self._add_snapshot(index, as_integer(content.get(2)))
        elif kind == STATE:
            self._committed_index = as_integer(content.get(3))
        return True

    def _add_entry(self, index: int, term: int, location: int) -> None:
        """Add an entry, which replaces all entries from its index on, as after a change of the leader."""
        stretch = self.current
        if stretch is None or index > stretch.last + 1:
            stretch = self._begin_stretch(index)
        stretch.first = min(stretch.first, index)
        del stretch.locations[index - stretch.first :]
        stretch.locations.append(location)
        stretch.term = term

    def _add_snapshot(self, index: int, term: int) -> None:
        """Note a raft snapshot. A snapshot from the leader takes the place of the member's whole log."""
        self.is_restored = self.is_restored or term == 1  # the first leader begins the second term
        stretch = self.current
        if stretch is None:
            return
        if index > stretch.last:
            self._begin_stretch(index + 1).term = term
        elif 0 < stretch.term < term:
            # A later leader has other entries at these indexes, so only the committed entries are certainly valid.
            del stretch.locations[max(self._committed_index + 1 - stretch.first, 0) :]
            self._begin_stretch(index + 1).term = term

    def _begin_stretch(self, first: int) -> Stretch:
        """Make a new, empty stretch the current stretch, and return it."""
        self.current = Stretch(first)
        self.stretches.append(self.current)
        return self.current

    def _note_damage(self, description: str) -> None:
        """End the current stretch."""
        if self._is_resumed and self.current is not None:
            # Records between two damaged places may be part of a value that a client has written.
            self.stretches.pop()
        if not self.damage:
            self.damage = description
            self.index_before_damage = self.current.last if self.current else 0
        self.current, self._checksum, self._is_resumed = None, None, False


def _decode_frame(content: bytes, start: int) -> tuple[Fields, int]:
    """Return the record of the frame at ``start``, and the frame's end offset.

    The record is empty if the frame is incomplete, or if its length field differs from the size of the record. No
    checksum covers that field, so the end offset is then derived from the record, and skips no later frame.
    """
    record_start = start + _LENGTH_BYTES
    size, padding = decode_frame_length(int.from_bytes(content[start:record_start], "little"))
    end = record_start + size + padding
    if end > len(content):
        return {}, end
    record = dict(itertools.islice(iter_fields(content[record_start : record_start + size]), _RECORD_FIELDS))
    record_size = len(encode_message(record))
    return (record, end) if record_size == size else ({}, record_start + record_size)


def _find_frame(content: bytes, start: int, end: int) -> int | None:
    """Return the offset of the first complete frame between two offsets, or ``None`` if there is none."""
    for match in _FRAME_START.finditer(content, start + _FRAME_START_OFFSET, end):
        offset = match.start() - _FRAME_START_OFFSET
        if offset % _LENGTH_BYTES == 0 and _decode_frame(content, offset)[0]:
            return offset
    return None


def _is_torn_write(content: bytes, start: int, end: int) -> bool:
    """Return whether a frame has a sector that was never written. etcd has not acknowledged such a record."""
    if end > len(content):
        return False
    borders = [
        start + _LENGTH_BYTES,
        *range(start // SECTOR_BYTES * SECTOR_BYTES + SECTOR_BYTES, end, SECTOR_BYTES),
    ]
    return any(first < last and not any(content[first:last]) for first, last in zip(borders, [*borders[1:], end]))
