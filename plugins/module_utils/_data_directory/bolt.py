# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the file of a database, in which etcd keeps all keys.

The format is that of bbolt. A file consists of pages of the same size; one that needs more continues on the pages after
it. Pages are a tree: branches have the numbers of other pages, and leaves have entries. Entries at the top are buckets,
each of which is a tree of its own, or a single leaf in the entry itself. Two pages at the beginning have the root; that
of the newer transaction is valid.
"""

from __future__ import annotations

import itertools
import os
import struct
import typing as t

from .._core.errors import DataError
from .._machine.owner_files import open_descriptor

_MAGIC, _VERSION = 0xED0CDAED, 2
_BRANCH, _LEAF = 1, 2
_PAGE = struct.Struct("<QHHI")  # number, kind, entries, further pages
_META = struct.Struct("<IIIIQQQQQ")  # magic, version, page size, flags, root, sequence, free list, pages, transaction
_CHILD = struct.Struct("<IIQ")  # position of the key, its size, page
_ENTRY = struct.Struct("<IIII")  # flags, position of the key from here, its size, size of the value
_BUCKET = struct.Struct("<QQ")  # root, sequence


class Entry(t.NamedTuple):
    """``position`` is where the value begins in the file."""

    key: bytes
    value: bytes
    position: int


class Leaf(t.NamedTuple):
    """A page with entries. ``position`` is where ``data`` begins in the file."""

    data: bytes
    position: int


class Child(t.NamedTuple):
    """A page below a branch, and its first key."""

    page: int
    first: bytes


class Database:
    """A file that does not change, such as a snapshot.

    :raises DataError: it is not a database, or cannot be read.
    """

    def __init__(self, path: str) -> None:
        self._path = path
        try:
            self._file = open_descriptor(path)
        except OSError as error:
            raise DataError(f"{path} cannot be read: {error.strerror}.") from error
        try:
            first = self._meta(0)
            self._page_size = first[2]
            newest = max(first, self._meta(self._page_size), key=lambda meta: meta[8])
        except DataError:
            self.close()
            raise
        self._root, self._pages = newest[4], newest[7]

    def close(self) -> None:
        os.close(self._file)

    @property
    def size(self) -> int:
        """How many bytes the database takes on a member's disk."""
        return self._pages * self._page_size

    def read(self, position: int, size: int) -> bytes:
        """A part of the file.

        :raises DataError: the file is shorter.
        """
        data = os.pread(self._file, size, position)
        if len(data) < size:
            raise DataError(f"{self._path} is not a database of etcd, or is incomplete.")
        return data

    def entries(self, bucket: bytes, since: bytes = b"") -> t.Iterator[Entry]:
        """The entries of a bucket, sorted by key, from a key on; none if there is no such bucket."""
        root, inline = self._bucket(bucket)
        found = self._entries_below(root, since) if root else _entries_of(inline) if inline is not None else iter(())
        yield from itertools.dropwhile(lambda entry: entry.key < since, found)

    def applied(self) -> tuple[int, int]:
        """Up to which entry of the log it has all, and the revision of the last write.

        :raises DataError: it is damaged.
        """
        try:
            return self._applied()
        except (struct.error, IndexError) as error:
            raise DataError(f"{self._path} is damaged: {error}.") from error

    def _applied(self) -> tuple[int, int]:
        meta = {entry.key: entry.value for entry in self.entries(b"meta")}
        # The last write may have deleted a key, and its mark may be compacted.
        compacted = _revision_of(meta.get(b"scheduledCompactRev", b""))
        root, inline = self._bucket(b"key")
        leaf = self._last_leaf(root) if root else inline
        keys = [entry.key for entry in _entries_of(leaf)] if leaf is not None else []
        index = int.from_bytes(meta.get(b"consistent_index", b""), "big")
        return index, max([compacted, *map(_revision_of, keys[-1:])])

    def _bucket(self, name: bytes) -> tuple[int, Leaf | None]:
        """The root of a bucket, or its only page, which is in its entry."""
        for entry in self._entries_below(self._root):
            if entry.key == name:
                inline = Leaf(entry.value[_BUCKET.size :], entry.position + _BUCKET.size)
                return _BUCKET.unpack_from(entry.value)[0], inline
        return 0, None

    def free(self) -> int:
        """How many bytes of the file are on pages without content."""
        roots = [_BUCKET.unpack_from(entry.value)[0] for entry in self._entries_below(self._root)]
        used = 2 + sum(size for root in (self._root, *filter(None, roots)) for _number, _kind, size in self._tree(root))
        return (self._pages - used) * self._page_size

    def _meta(self, position: int) -> tuple[int, ...]:
        meta = _META.unpack(self.read(position + _PAGE.size, _META.size))
        if meta[:2] != (_MAGIC, _VERSION):
            raise DataError(f"{self._path} is not a database of etcd.")
        return meta

    def _tree(self, root: int) -> t.Iterator[tuple[int, int, int]]:
        """Number, kind and size, in pages, of a page and of those below it, in the order of their keys."""
        kind, size = self._kind_and_size(root)
        yield root, kind, size
        if kind == _BRANCH:
            for child in self._children(root, size):
                yield from self._tree(child.page)

    def _kind_and_size(self, page: int) -> tuple[int, int]:
        number, kind, _length, further = _PAGE.unpack(self.read(page * self._page_size, _PAGE.size))
        if number != page or kind not in (_BRANCH, _LEAF):
            raise DataError(f"{self._path} is damaged: page {page} is not valid.")
        return kind, 1 + further

    def _children(self, branch: int, size: int) -> list[Child]:
        data = self.read(branch * self._page_size, size * self._page_size)
        starts = range(_PAGE.size, _PAGE.size + _PAGE.unpack_from(data)[2] * _CHILD.size, _CHILD.size)
        children = ((start, *_CHILD.unpack_from(data, start)) for start in starts)
        return [Child(page, data[start + key : start + key + length]) for start, key, length, page in children]

    def _last_leaf(self, root: int) -> Leaf:
        """The page with the highest keys."""
        kind, size = self._kind_and_size(root)
        while kind == _BRANCH:
            root = self._children(root, size)[-1].page
            kind, size = self._kind_and_size(root)
        return Leaf(self.read(root * self._page_size, size * self._page_size), root * self._page_size)

    def _entries_below(self, root: int, since: bytes = b"") -> t.Iterator[Entry]:
        """All entries of a tree, or those of the pages that have keys from one on."""
        kind, size = self._kind_and_size(root)
        if kind == _LEAF:
            position = root * self._page_size
            yield from _entries_of(Leaf(self.read(position, size * self._page_size), position))
            return
        children = self._children(root, size)
        for child, following in itertools.zip_longest(children, children[1:]):
            if not since or following is None or following.first > since:
                yield from self._entries_below(child.page, since)


def _revision_of(key: bytes) -> int:
    return int.from_bytes(key[:8], "big")


def _entries_of(leaf: Leaf) -> t.Iterator[Entry]:
    data, position = leaf
    length = _PAGE.unpack_from(data)[2]
    start = _PAGE.size
    for _flags, distance, key_size, value_size in _ENTRY.iter_unpack(data[start:][: length * _ENTRY.size]):
        key = start + distance
        value = key + key_size
        yield Entry(data[key:value], data[value : value + value_size], position + value)
        start += _ENTRY.size
