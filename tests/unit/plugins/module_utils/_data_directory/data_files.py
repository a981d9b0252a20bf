# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the files of a data directory."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import wal_record

_FIRST = "0000000000000000-0000000000000000.wal"
_SECOND = "0000000000000001-0000000000000005.wal"


def varint(number: int) -> bytes:
    out = b""
    while number > 0x7F:
        out += bytes((number & 0x7F | 0x80,))
        number >>= 7
    return out + bytes((number,))


def record(kind: int, data: bytes | None = None, checksum: int = 0) -> bytes:
    body = b"\x08" + varint(kind) + b"\x10" + varint(checksum)
    if data is not None:
        body += b"\x1a" + varint(len(data)) + data
    padding = -len(body) % 8
    length = len(body) | ((0x80 | padding) << 56 if padding else 0)
    return length.to_bytes(8, "little") + body + bytes(padding)


def begin(member: int = 0x1F, cluster: int = 0xF1) -> bytes:
    metadata = b"\x08" + varint(member) + b"\x10" + varint(cluster)
    return record(4) + record(1, metadata, wal_record.crc32c(metadata, 0))


def snapshot(index: int, *, committed: int = 1 << 20) -> bytes:
    return record(5, b"\x08" + varint(index) + b"\x10\x01") + state(committed)


def state(commit_index: int) -> bytes:
    return record(3, b"\x08\x01\x10\x05\x18" + varint(commit_index))


def write(directory: Path, *segments: bytes) -> str:
    wal = directory / "member" / "wal"
    wal.mkdir(parents=True)
    for name, text in zip((_FIRST, _SECOND), segments):
        (wal / name).write_bytes(text)
    return str(directory)


def field(number: int, data: bytes) -> bytes:
    return varint(number << 3 | 2) + varint(len(data)) + data


def normal(index: int, body: bytes, *, kind: int = 0) -> bytes:
    return record(2, b"\x08" + varint(kind) + b"\x10\x02\x18" + varint(index) + field(4, body))


def tree(**children: t.Any) -> dict[str, t.Any]:
    return {"Path": "/", "Value": "", "Children": children or None}


def snap(directory: Path, index: int, root: dict[str, t.Any] | None = None, *, text: bytes = b"") -> Path:
    place = directory / "member" / "snap"
    place.mkdir(exist_ok=True)
    store = {"Root": root or tree(**{"0": tree(members=tree()), "1": tree()}), "CurrentVersion": 2}
    content = text or field(1, json.dumps(store).encode()) + field(2, b"\x10" + varint(index))
    path = place / f"{1:016x}-{index:016x}.snap"
    path.write_bytes(b"\x08" + varint(wal_record.crc32c(content, 0)) + field(2, content))
    return path
