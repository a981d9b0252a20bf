# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the pages of a bbolt database."""

from __future__ import annotations

import struct

from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.bolt import meta_checksum

SIZE = 512


def pack(layout: str, *values: int) -> bytes:
    """Encode numbers in the machine's byte order, as bbolt does."""
    return struct.pack(f"={layout}", *values)


def leaf(*entries: tuple[bytes, bytes]) -> bytes:
    """Encode the entries of a leaf page, without the page header."""
    heads, contents = b"", b""
    for number, (key, value) in enumerate(entries):
        distance = 16 * (len(entries) - number) + len(contents)
        heads += pack("IIII", 0, distance, len(key), len(value))
        contents += key + value
    return heads + contents


def page(number: int, kind: int, length: int, content: bytes) -> bytes:
    return pack("QHHI", number, kind, length, (16 + len(content)) // SIZE) + content


def meta(number: int, root: int, transaction: int) -> bytes:
    fields = pack("IIIIQQQQQ", 0xED0CDAED, 2, SIZE, 0, root, 0, 0, 9, transaction)
    return page(number, 4, 0, fields + pack("Q", meta_checksum(fields)))
