# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A database in memory, with the entries that etcd writes for keys."""

from __future__ import annotations

import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.bolt import Database, Entry


def _varint(number: int) -> bytes:
    encoded = bytearray()
    while number > 0x7F:
        encoded.append(number & 0x7F | 0x80)
        number >>= 7
    return bytes([*encoded, number])


class StoredKeys(Database):
    """An in-memory database with one bucket, to which tests write keys as they would to etcd."""

    def __init__(self) -> None:
        self._content = b""
        self._entries: list[Entry] = []
        self._versions: dict[bytes, int] = {}
        self.empty = 0

    @property
    def size(self) -> int:
        return len(self._content) + self.empty

    def count_free_bytes(self) -> int:
        return self.empty

    def put(self, key: bytes, value: bytes, lease: int = 0) -> None:
        version = self._versions[key] = self._versions.get(key, 0) + 1
        numbers = b"\x10\x02\x18\x02\x20" + _varint(version)
        end = b"\x30" + _varint(lease) if lease else b""
        self._add(b"", b"\x0a" + _varint(len(key)) + key + numbers + b"\x2a" + _varint(len(value)) + value + end)

    def delete(self, key: bytes) -> None:
        self._versions.pop(key)
        self._add(b"t", b"\x0a" + _varint(len(key)) + key)

    def raise_revision(self) -> None:
        """Raise the revision with an entry that has no key, as a restore does."""
        self._add(b"", b"")

    def _add(self, mark: bytes, data: bytes) -> None:
        revision = (len(self._entries) + 2).to_bytes(8, "big") + b"_" + bytes(8) + mark
        self._entries.append(Entry(revision, data, len(self._content)))
        self._content += data

    def entries(self, bucket: bytes, since: bytes = b"") -> t.Iterator[Entry]:
        return (entry for entry in self._entries if bucket == b"key" and entry.key >= since)

    def read(self, position: int, size: int) -> bytes:
        return self._content[position : position + size]
