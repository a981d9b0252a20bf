# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds WAL segments with entries."""

from __future__ import annotations

import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import (
    CHECKSUM,
    ENTRY,
    METADATA,
    as_integer,
    crc32c,
    decode_fields,
    decode_frame_length,
    encode_frame,
    encode_message,
)

Record = t.Tuple[int, bytes]


def entry(index: int, term: int = 1, size: int = 0) -> Record:
    return ENTRY, encode_message({1: 0, 2: term, 3: index, 4: bytes(size)})


def segment(records: t.Iterable[Record], before: int) -> tuple[bytes, int]:
    """Return a WAL segment and its final checksum. ``before`` is the checksum of the previous segment."""
    written = [encode_frame(CHECKSUM, b"", before)]
    for kind, data in ((METADATA, encode_message({1: 0x1F, 2: 0xF1})), *records):
        written.append(encode_frame(kind, data, before))
        before = crc32c(data, before)
    return b"".join(written), before


def records_in(log: bytes, before: int) -> list[Record]:
    """Decode the records of a WAL, and verify their checksums."""
    records, start = [], 0
    while start < len(log):
        size, padding = decode_frame_length(int.from_bytes(log[start : start + 8], "little"))
        record = decode_fields(log[start + 8 : start + 8 + size])
        data = record.get(3, b"")
        assert isinstance(data, bytes)
        before = before if record[1] == CHECKSUM else crc32c(data, before)
        assert record[2] == before
        records.append((as_integer(record[1]), data))
        start += 8 + size + padding
    return records


def write(directory: Path | str, name: int, text: bytes) -> Path:
    path = Path(directory, f"{name:016x}-{name:016x}.wal")
    path.write_bytes(text + bytes(64))
    return path
