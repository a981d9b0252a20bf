# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Encodes requests to etcd, and applies them to a small database as a member does."""

from __future__ import annotations

import contextlib
import json
import os
import typing as t
import zlib
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.bolt import Database
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import (
    Fields,
    as_integer,
    bytes_field,
    decode_fields,
    encode_message,
)
from ansible_collections.quorum.etcd.tests.unit.support.packed_backups import bolt

DENIED_USER = "guest"  # etcd rejects all requests of this user
_PAGE_BYTES = 2048
_BUCKETS = (b"auth", b"authUsers", b"key", b"lease", b"members", b"members_removed", b"meta")
_MEMBERSHIP, _PUT, _DELETE, _COMPACTION, _GRANT, _REVOKE, _HEADER, _ADD_USER = 0, 4, 5, 7, 8, 9, 100, 1100


class Operation(t.NamedTuple):
    """A field of etcd's ``InternalRaftRequest`` and its content. The field 0 stands for a membership change."""

    field: int
    content: t.Mapping[int, int | bytes]

    def encode(self, index: int, term: int, user: str = "", member_id: int = 0x1F) -> bytes:
        """Return the raft entry in which the member ``member_id`` proposes the operation."""
        request_id = member_id << 48 | index
        if self.field == _MEMBERSHIP:
            return encode_message({1: 1, 2: term, 3: index, 4: encode_message({1: request_id, **self.content})})
        header = encode_message({1: request_id, 2: user.encode()})
        request = encode_message({self.field: encode_message(self.content), _HEADER: header})
        return encode_message({1: 0, 2: term, 3: index, 4: request})


def put(key: str, value: str = "", lease: int = 0) -> Operation:
    return Operation(_PUT, {1: key.encode(), 2: value.encode(), 3: lease})


def delete_prefix(prefix: str) -> Operation:
    return Operation(_DELETE, {1: prefix.encode(), 2: prefix.encode() + b"\xff"})


def grant(lease: int, seconds: int) -> Operation:
    return Operation(_GRANT, {1: seconds, 2: lease})


def revoke(lease: int) -> Operation:
    return Operation(_REVOKE, {1: lease})


def compact(revision: int) -> Operation:
    return Operation(_COMPACTION, {1: revision})


def add_user(name: str) -> Operation:
    return Operation(_ADD_USER, {1: name.encode()})


def add_member(member_id: int, name: str) -> Operation:
    about = {"name": name, "peerURLs": [f"http://{name}:2380"]}
    return Operation(_MEMBERSHIP, {2: 0, 3: member_id, 4: json.dumps(about).encode()})


def remove_member(member_id: int) -> Operation:
    return Operation(_MEMBERSHIP, {2: 1, 3: member_id})


class FakeStore:
    """The database of a member. ``log_lines`` has etcd's warnings about the requests that it has rejected."""

    def __init__(self, path: str | Path = "") -> None:
        """Load the database or snapshot at ``path``, or begin with an empty database."""
        self.buckets: dict[bytes, dict[bytes, bytes]] = {name: {} for name in _BUCKETS}
        self.log_lines: list[str] = []
        self.index, self.revision = 0, 1
        if os.path.isfile(path):
            with contextlib.closing(Database(str(path))) as stored:
                self.buckets = {name: {each.key: each.value for each in stored.entries(name)} for name in _BUCKETS}
                self.index, revision = stored.read_index_and_revision()
                self.revision = max(revision, 1)

    def encode(self) -> bytes:
        """Return the content of the database file."""
        self.buckets[b"meta"][b"consistent_index"] = self.index.to_bytes(8, "big")
        return bolt(self.buckets, _PAGE_BYTES)

    @property
    def keys(self) -> dict[str, str]:
        """The current value of each key."""
        return {key.decode(): bytes_field(stored, 5).decode() for key, stored in self._current().items()}

    def hash(self, revision: int) -> int:
        """Return a hash of all writes up to a revision."""
        writes = [value for name, value in self.buckets[b"key"].items() if _revision_of(name) <= revision]
        return zlib.crc32(b"".join(writes))

    def apply(self, encoded_entry: bytes) -> None:
        """Apply a raft entry, unless the database already includes the entry."""
        entry = decode_fields(encoded_entry)
        if as_integer(entry.get(3)) <= self.index:
            return
        self.index = as_integer(entry[3])
        request = decode_fields(bytes_field(entry, 4))
        header = decode_fields(bytes_field(request, _HEADER))
        if entry.get(1):
            self._change_members(request)
        elif header.get(2) == DENIED_USER.encode():
            self.log_lines.append(rejection_line(as_integer(header[1])))
        else:
            for field in request:
                self._apply_operation(field, decode_fields(bytes_field(request, field)))

    def _apply_operation(self, field: int, content: Fields) -> None:
        key, current = bytes_field(content, 1), self._current()
        if field == _PUT:
            version = as_integer(current.get(key, {}).get(4)) + 1
            self._write([{1: key, 4: version, 5: content[2], 6: content[3]}])
        elif field == _DELETE:
            self._write([{1: name} for name in sorted(current) if key <= name < bytes_field(content, 2)])
        elif field == _GRANT:
            lease = encode_message({1: content[2], 2: content[1]})
            self.buckets[b"lease"][as_integer(content[2]).to_bytes(8, "big")] = lease
        elif field == _REVOKE:
            self.buckets[b"lease"].pop(as_integer(content[1]).to_bytes(8, "big"), None)
            self._write([{1: name} for name in sorted(current) if current[name][6] == content[1]])
        elif field == _COMPACTION:
            self.buckets[b"key"] = {
                name: value
                for name, value in self.buckets[b"key"].items()
                if _revision_of(name) >= as_integer(content[1]) or decode_fields(value) in current.values()
            }
        elif field == _ADD_USER and key not in self.buckets[b"authUsers"]:
            self.buckets[b"authUsers"][key] = encode_message({1: key})
            self.buckets[b"auth"][b"authRevision"] = (len(self.buckets[b"authUsers"]) + 1).to_bytes(8, "big")

    def _change_members(self, change: Fields) -> None:
        member_id = b"%x" % as_integer(change[3])
        if change[2]:
            del self.buckets[b"members"][member_id]
            self.buckets[b"members_removed"][member_id] = b"removed"
        else:
            self.buckets[b"members"][member_id] = bytes_field(change, 4)

    def _write(self, changes: t.Sequence[Fields]) -> None:
        """Store the changes as the next revision. A change without a value deletes its key."""
        self.revision += bool(changes)
        for number, change in enumerate(changes):
            name = self.revision.to_bytes(8, "big") + b"_" + number.to_bytes(8, "big") + (b"" if 5 in change else b"t")
            self.buckets[b"key"][name] = encode_message(change)

    def _current(self) -> dict[bytes, Fields]:
        latest = {bytes_field(change, 1): change for change in map(decode_fields, self.buckets[b"key"].values())}
        return {key: change for key, change in latest.items() if 5 in change}


def rejection_line(request_id: int, second: int = 0) -> str:
    """Return the line that etcd logs for a rejected request."""
    fields = {"ts": f"2026-12-21T14:05:{second:02}.5Z", "msg": "failed to apply request", "request": f"ID:{request_id}"}
    return json.dumps(fields, separators=(",", ":"))


def _revision_of(name: bytes) -> int:
    return int.from_bytes(name[:8], "big")
