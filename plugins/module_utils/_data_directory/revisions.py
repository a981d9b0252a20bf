# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the revisions of keys from a database or a snapshot, and sort them by key.

etcd stores one entry for each write, in revision order, until a compaction removes the entry.
"""

from __future__ import annotations

import contextlib
import heapq
import itertools
import marshal
import tempfile
import typing as t

from .bolt import Database, Entry

_BUCKET = b"key"
_TOMBSTONE_KEY_BYTES = 18  # a tombstone's revision key has one more byte than other revision keys
_KEY, _VERSION, _VALUE, _LEASE = 0x0A, 0x20, 0x2A, 0x30  # protobuf tags: field number and wire type
_LENGTH_DELIMITED = 2
# How many revisions are sorted in memory at once, and how many are read back from a temporary file at once.
_REVISIONS_PER_SORT, _REVISIONS_PER_READ = 50_000, 500


class KeyRevision(t.NamedTuple):
    """One write of a key. Instances sort by key, and then by revision.

    * ``sub``: the position of the write within its transaction.
    * ``version``: how often the key was written since it was created.
    * ``position``, ``size``: the file offset and the size in bytes of the value.
    * ``stored``: the size in bytes of the whole database entry.
    """

    key: bytes
    revision: int
    sub: int
    deleted: bool
    version: int
    lease: int
    position: int
    size: int
    stored: int


def revisions(database: Database, prefixes: tuple[bytes, ...] = (b"",), since: int = 0) -> t.Iterator[KeyRevision]:
    """Yield the puts and deletions of keys that begin with one of ``prefixes``, in revision order from ``since`` on.

    Entries without a key are skipped. A restore may write such an entry to raise the revision.
    """
    return _decode_revisions(database.entries(_BUCKET, since.to_bytes(8, "big") if since else b""), prefixes)


def sample_revisions(database: Database, share: float) -> t.Iterator[tuple[float, KeyRevision]]:
    """Yield about this share of the revisions, each after the number of revisions that it stands for."""
    for weight, entries in database.sample_leaves(_BUCKET, share):
        for revision in _decode_revisions(entries, (b"",)):
            yield weight, revision


def _decode_revisions(entries: t.Iterable[Entry], prefixes: tuple[bytes, ...]) -> t.Iterator[KeyRevision]:
    for name, data, position in entries:
        key, version, lease, start, size = _decode_key_value(data)
        if key and key.startswith(prefixes):
            revision, sub = int.from_bytes(name[:8], "big"), int.from_bytes(name[9:17], "big")
            stored = len(name) + len(data)
            yield KeyRevision(
                key, revision, sub, len(name) == _TOMBSTONE_KEY_BYTES, version, lease, position + start, size, stored
            )


def has_consecutive_revisions(database: Database) -> bool:
    """Return whether the revisions ascend, and have no gap after the last compaction, as in every state of etcd."""
    meta = {entry.key: entry.value for entry in database.entries(b"meta")}
    complete_until = max(int.from_bytes(meta.get(b"scheduledCompactRev", b"")[:8], "big"), 1)
    previous_name = b""
    for name, data, _position in database.entries(_BUCKET):
        revision = int.from_bytes(name[:8], "big")
        # A restore raises the revision with an entry that has no key.
        if name <= previous_name or (revision > complete_until + 1 and _decode_key_value(data)[0]):
            return False
        previous_name, complete_until = name, max(complete_until, revision)
    return True


def _decode_key_value(data: bytes) -> tuple[bytes, int, int, int, int]:
    """Decode a ``KeyValue`` message of etcd's API into key, version, lease, offset of the value and size of the value.

    This runs once for each write in the database, so it avoids the overhead of the general protobuf decoder.
    """
    key, version, lease, start, size = b"", 0, 0, 0, 0
    at, end = 0, len(data)
    while at < end:
        tag = data[at]
        at += 1
        number = shift = 0
        while True:
            byte = data[at]
            at += 1
            number |= (byte & 0x7F) << shift
            if byte < 0x80:
                break
            shift += 7
        if tag == _KEY:
            key = data[at : at + number]
        elif tag == _VALUE:
            start, size = at, number
        elif tag == _VERSION:
            version = number
        elif tag == _LEASE:
            lease = number
        if tag & 7 == _LENGTH_DELIMITED:
            at += number
    return key, version, lease, start, size


def sort_by_key(unsorted: t.Iterable[KeyRevision]) -> t.Iterator[KeyRevision]:
    """Yield the revisions sorted by key. Temporary files keep the memory use bounded for any number of revisions."""
    remaining = map(tuple, unsorted)  # Python sorts and writes plain tuples much faster
    with contextlib.ExitStack() as stack:
        parts: list[t.Iterable[tuple[t.Any, ...]]] = []
        while True:
            part = sorted(itertools.islice(remaining, _REVISIONS_PER_SORT))
            if len(part) < _REVISIONS_PER_SORT:
                break
            file = stack.enter_context(tempfile.TemporaryFile())
            blocks = (part[first : first + _REVISIONS_PER_READ] for first in range(0, len(part), _REVISIONS_PER_READ))
            sizes = [file.write(marshal.dumps(block)) for block in blocks]
            file.seek(0)
            parts.append(_read_blocks(file, sizes))
        yield from map(KeyRevision._make, heapq.merge(*parts, part))


def _read_blocks(file: t.IO[bytes], sizes: t.Iterable[int]) -> t.Iterator[tuple[t.Any, ...]]:
    """Yield the tuples in marshalled blocks with these sizes in bytes, from the file's current position on."""
    for size in sizes:
        yield from marshal.loads(file.read(size))  # noqa: S302 - written above


def latest_revisions(sorted_revisions: t.Iterable[KeyRevision]) -> t.Iterator[KeyRevision]:
    """Yield the last revision of each key, and omit deleted keys. The input must be sorted by key."""
    for _key, of_key in itertools.groupby(sorted_revisions, key=lambda revision: revision.key):
        last = max(of_key)
        if not last.deleted:
            yield last
