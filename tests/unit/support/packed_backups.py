# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds small databases of etcd, and packs them as backup tools do."""

from __future__ import annotations

import hashlib
import io
import struct
import tarfile
import typing as t
import zipfile

PAGE_BYTES = 512
WAL_FILE = f"{0:016x}-{0:016x}.wal"
Pairs = t.Mapping[bytes, bytes]


def _leaf(number: int, entries: Pairs, page_bytes: int) -> bytes:
    """Return the leaf page with this page number."""
    heads, contents = b"", b""
    for position, (key, value) in enumerate(entries.items()):
        heads += struct.pack("<IIII", 0, 16 * (len(entries) - position) + len(contents), len(key), len(value))
        contents += key + value
    return (struct.pack("<QHHI", number, 2, len(entries), 0) + heads + contents).ljust(page_bytes, b"\0")


def bolt(buckets: t.Mapping[bytes, Pairs], page_bytes: int = PAGE_BYTES) -> bytes:
    """Return a bbolt file with one page for each bucket."""
    meta = struct.pack("<IIIIQQQQQ", 0xED0CDAED, 2, page_bytes, 0, 2, 0, 0, 3 + len(buckets), 1)
    checksum = 0xCBF29CE484222325  # FNV-1a
    for byte in meta:
        checksum = (checksum ^ byte) * 0x100000001B3 % (1 << 64)
    meta += struct.pack("<Q", checksum)
    pages = [(struct.pack("<QHHI", number, 4, 0, 0) + meta).ljust(page_bytes, b"\0") for number in (0, 1)]
    pages.append(_leaf(2, {name: struct.pack("<QQ", number, 0) for number, name in enumerate(buckets, 3)}, page_bytes))
    return b"".join(
        [*pages, *(_leaf(number, entries, page_bytes) for number, entries in enumerate(buckets.values(), 3))]
    )


def database(key: bytes = b"color", version: bytes = b"3.6.0") -> bytes:
    """Return a database of etcd with one key."""
    revision = (2).to_bytes(8, "big") + b"_" + bytes(8)
    return bolt(
        {
            b"cluster": {b"clusterVersion": version},
            b"key": {revision: b"\x0a" + bytes([len(key)]) + key + b"\x20\x01\x2a\x01v"},
            b"meta": {b"consistent_index": (5).to_bytes(8, "big")},
        }
    )


def with_checksum(content: bytes) -> bytes:
    """Return a database as a snapshot."""
    return content + hashlib.sha256(content).digest()


def tar_of(files: t.Mapping[str, bytes]) -> bytes:
    """Return a tar archive with these files."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    return packed.getvalue()


def zip_of(files: t.Mapping[str, bytes]) -> bytes:
    """Return a compressed zip archive with these files."""
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return packed.getvalue()
