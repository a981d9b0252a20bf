# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the records and frames of a WAL file."""

from __future__ import annotations

import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import wal_record

Record = t.Tuple[int, bytes]


def varint(number: int) -> bytes:
    return (bytes((number & 0x7F | 0x80,)) + varint(number >> 7)) if number > 0x7F else bytes((number,))


def message(*numbers: int) -> bytes:
    return b"".join(varint(position << 3) + varint(number) for position, number in enumerate(numbers, 1))


def entry(term: int, index: int, payload: bytes = b"") -> Record:
    return wal_record.ENTRY, message(0, term, index) + b"\x22" + varint(len(payload)) + payload


def snapshot(term: int, index: int) -> Record:
    return wal_record.SNAPSHOT, message(index, term)


def frame(kind: int, data: bytes, checksum: int) -> bytes:
    body = b"\x08" + varint(kind) + b"\x10" + varint(checksum) + b"\x1a" + varint(len(data)) + data
    padding = -len(body) % 8
    length = len(body) | ((0x80 | padding) << 56 if padding else 0)
    return length.to_bytes(8, "little") + body + bytes(padding)


def write(directory: str, files: t.Sequence[t.Sequence[Record]]) -> str:
    """Write a WAL in etcd's format, and return the path of its last file."""
    checksum, path = 0, ""
    for number, records in enumerate(files):
        frames = [frame(wal_record.CHECKSUM, b"", checksum)]
        for kind, data in ((wal_record.METADATA, message(0x1F, 0xF1)), *records):
            checksum = wal_record.crc32c(data, checksum)
            frames.append(frame(kind, data, checksum))
        path = f"{directory}/{number:016x}-{number:016x}.wal"
        Path(path).write_bytes(b"".join(frames) + bytes(64))
    return path
