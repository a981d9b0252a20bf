# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the bbolt database file in which etcd stores all keys.

The file consists of pages of equal size. A page that needs more space overflows into the following pages. The pages
form a B+ tree: branch pages hold the numbers of their child pages, and leaf pages hold entries. The entries of the
top-level tree are buckets. Each bucket is either a tree of its own, or a single leaf that is stored inline in the
entry. The first two pages are meta pages, which point to the root. The intact meta page with the newer transaction
counts. Numbers have the byte order of the machine that wrote the file, and etcd only opens files of its own order.
"""

from __future__ import annotations

import itertools
import os
import random
import struct
import typing as t

from .._core.errors import DataError
from .._machine.owner_files import open_descriptor

_MAGIC, _VERSION = 0xED0CDAED, 2
_BRANCH, _LEAF = 1, 2
_PAGE = struct.Struct("=QHHI")  # page number, type, number of entries, overflow pages
_META = struct.Struct("=IIIIQQQQQ")  # magic, version, page size, flags, root, sequence, free list, pages, transaction
_META_CHECKSUM = struct.Struct("=Q")  # follows the fields of a meta page
_FNV_OFFSET, _FNV_PRIME = 0xCBF29CE484222325, 0x100000001B3
_PAGE_SIZES = tuple(512 << shift for shift in range(8))  # where the second meta page may be if the first is damaged
_CHILD = struct.Struct("=IIQ")  # offset of the key, size of the key, page number
_ENTRY = struct.Struct("=IIII")  # flags, offset of the key from this header, key size, value size
_BUCKET = struct.Struct("=QQ")  # root, sequence

# What reading a damaged database raises. A page can refer to itself, or claim any size.
READ_ERRORS = (DataError, IndexError, MemoryError, OverflowError, RecursionError, ValueError, struct.error)


class Entry(t.NamedTuple):
    """A key and its value in a bucket. ``position`` is the file offset of the value."""

    key: bytes
    value: bytes
    position: int


class Leaf(t.NamedTuple):
    """A leaf page. ``position`` is the file offset of ``data``."""

    data: bytes
    position: int


class Child(t.NamedTuple):
    """The page number and the first key of a branch page's child."""

    page: int
    first: bytes


class Database:
    """A reader for a database file that does not change, such as a snapshot.

    :raises DataError: the file is not a bbolt database, or cannot be read.
    """

    def __init__(self, path: str) -> None:
        """Open the file, and read the page size and the root from its meta pages, of which the newer page counts."""
        self._path = path
        try:
            self._file = open_descriptor(path)
        except OSError as error:
            raise DataError(f"{path} cannot be read: {error.strerror}.") from error
        first = self._read_meta_page(0)
        metas = [meta for meta in (first, *map(self._read_meta_page, [first[2]] if first else _PAGE_SIZES)) if meta]
        if not metas:
            self.close()
            raise DataError(f"{path} is not a database of etcd, or is incomplete.")
        newest = max(metas, key=lambda meta: meta[8])
        self._page_size, self._root, self._pages = newest[2], newest[4], newest[7]

    def close(self) -> None:
        os.close(self._file)

    @property
    def size(self) -> int:
        """The number of bytes that the database occupies on a member's disk, including free pages."""
        return self._pages * self._page_size

    def read(self, position: int, size: int) -> bytes:
        """Read ``size`` bytes at the file offset ``position``.

        :raises DataError: the file is too short.
        """
        data = os.pread(self._file, size, position)
        if len(data) < size:
            raise DataError(f"{self._path} is not a database of etcd, or is incomplete.")
        return data

    def entries(self, bucket: bytes, since: bytes = b"") -> t.Iterator[Entry]:
        """Yield the entries of a bucket in key order, starting at the key ``since``. A missing bucket is empty."""
        root, inline = self._bucket(bucket)
        found = self._entries_below(root, since) if root else _leaf_entries(inline) if inline is not None else iter(())
        yield from itertools.dropwhile(lambda entry: entry.key < since, found)

    def sample_leaves(self, bucket: bytes, share: float) -> t.Iterator[tuple[float, t.Iterator[Entry]]]:
        """Yield a random sample of a bucket's leaves, each as the number of leaves that it stands for and its entries.

        A leaf's chance is ``share`` for each of its pages, so that a few large entries are not missed. The same file
        always has the same sample, and a ``share`` of 1 selects all leaves.
        """
        root, _inline = self._bucket(bucket)
        if not root:
            yield 1, self.entries(bucket)
            return
        draw = random.Random(0).random  # noqa: S311 - nothing secret
        for page, kind, size in self._walk_tree(root):
            chance = min(size * share, 1)
            if kind == _LEAF and draw() < chance:
                yield 1 / chance, self._entries_below(page)

    def read_index_and_revision(self) -> tuple[int, int]:
        """Return the raft index of the last applied entry (etcd's consistent index) and the revision of the last write.

        :raises DataError: the database is damaged.
        """
        try:
            return self._read_index_and_revision()
        except (struct.error, IndexError) as error:
            raise DataError(f"{self._path} is damaged: {error}.") from error

    def _read_index_and_revision(self) -> tuple[int, int]:
        """Read the applied raft index and the revision of the last write, without converting parse errors."""
        meta = {entry.key: entry.value for entry in self.entries(b"meta")}
        # If the last write deleted a key, a compaction may have removed its tombstone.
        compacted = _main_revision(meta.get(b"scheduledCompactRev", b""))
        root, inline = self._bucket(b"key")
        leaf = self._last_leaf(root) if root else inline
        keys = [entry.key for entry in _leaf_entries(leaf)] if leaf is not None else []
        index = int.from_bytes(meta.get(b"consistent_index", b""), "big")
        return index, max([compacted, *map(_main_revision, keys[-1:])])

    def _bucket(self, name: bytes) -> tuple[int, Leaf | None]:
        """Return the root page number and the inline leaf of a bucket, or ``(0, None)`` if there is no such bucket.

        The inline leaf is only valid if the root page number is 0.
        """
        for entry in self._entries_below(self._root):
            if entry.key == name:
                inline = Leaf(entry.value[_BUCKET.size :], entry.position + _BUCKET.size)
                return _BUCKET.unpack_from(entry.value)[0], inline
        return 0, None

    def count_free_bytes(self) -> int:
        """Return the number of bytes in unused pages."""
        roots = [_BUCKET.unpack_from(entry.value)[0] for entry in self._entries_below(self._root)]
        used = 2 + sum(
            size for root in (self._root, *filter(None, roots)) for _number, _kind, size in self._walk_tree(root)
        )
        return (self._pages - used) * self._page_size

    def verify(self) -> None:
        """Check the header of every page in use. The content of a page has no checksum, and cannot be checked.

        :raises DataError: a page is missing, overwritten or used twice.
        """
        file_pages = os.fstat(self._file).st_size // self._page_size
        is_used = bytearray(file_pages)
        roots = [_BUCKET.unpack_from(entry.value)[0] for entry in self._entries_below(self._root)]
        for root in (self._root, *filter(None, roots)):
            for page, _kind, size in self._walk_tree(root):
                if page + size > file_pages or is_used[page]:
                    raise DataError(f"{self._path} is damaged: page {page} is not valid.")
                is_used[page] = True

    def _read_meta_page(self, position: int) -> tuple[int, ...]:
        """Return the fields of the meta page at a file offset, or an empty tuple if no intact meta page is there."""
        data = os.pread(self._file, _META.size + _META_CHECKSUM.size, position + _PAGE.size)
        if data[_META.size :] != _META_CHECKSUM.pack(meta_checksum(data[: _META.size])):
            return ()
        meta = _META.unpack_from(data)
        return meta if meta[:2] == (_MAGIC, _VERSION) else ()

    def _walk_tree(self, root: int) -> t.Iterator[tuple[int, int, int]]:
        """Yield the page number, type and size in pages of ``root`` and of all its descendants, in key order."""
        kind, size = self._kind_and_size(root)
        yield root, kind, size
        if kind == _BRANCH:
            for child in self._children(root, size):
                yield from self._walk_tree(child.page)

    def _kind_and_size(self, page: int) -> tuple[int, int]:
        """Return the type of a page (branch or leaf) and its size in pages."""
        number, kind, _length, further = _PAGE.unpack(self.read(page * self._page_size, _PAGE.size))
        if number != page or kind not in (_BRANCH, _LEAF):
            raise DataError(f"{self._path} is damaged: page {page} is not valid.")
        return kind, 1 + further

    def _children(self, branch: int, size: int) -> list[Child]:
        """Return the children of the branch page with the number ``branch``, which is ``size`` pages long."""
        data = self.read(branch * self._page_size, size * self._page_size)
        starts = range(_PAGE.size, _PAGE.size + _PAGE.unpack_from(data)[2] * _CHILD.size, _CHILD.size)
        children = ((start, *_CHILD.unpack_from(data, start)) for start in starts)
        return [Child(page, data[start + key : start + key + length]) for start, key, length, page in children]

    def _last_leaf(self, root: int) -> Leaf:
        """Return the leaf page with the highest keys in the tree below ``root``."""
        kind, size = self._kind_and_size(root)
        while kind == _BRANCH:
            root = self._children(root, size)[-1].page
            kind, size = self._kind_and_size(root)
        return Leaf(self.read(root * self._page_size, size * self._page_size), root * self._page_size)

    def _entries_below(self, root: int, since: bytes = b"") -> t.Iterator[Entry]:
        """Yield the entries of the tree at the page number ``root`` in key order.

        Subtrees whose keys are all lower than ``since`` are skipped, but the first leaf may still yield lower keys.
        """
        kind, size = self._kind_and_size(root)
        if kind == _LEAF:
            position = root * self._page_size
            yield from _leaf_entries(Leaf(self.read(position, size * self._page_size), position))
            return
        children = self._children(root, size)
        for child, following in itertools.zip_longest(children, children[1:]):
            if not since or following is None or following.first > since:
                yield from self._entries_below(child.page, since)


def meta_checksum(data: bytes) -> int:
    """Return the checksum of the fields of a meta page, which is their 64-bit FNV-1a hash."""
    value = _FNV_OFFSET
    for byte in data:
        value = (value ^ byte) * _FNV_PRIME % (1 << 64)
    return value


def _main_revision(key: bytes) -> int:
    """Return the main revision in a revision key of etcd, or 0 for an empty key."""
    return int.from_bytes(key[:8], "big")


def _leaf_entries(leaf: Leaf) -> t.Iterator[Entry]:
    """Yield the entries of a leaf page."""
    data, position = leaf
    length = _PAGE.unpack_from(data)[2]
    start = _PAGE.size
    for _flags, distance, key_size, value_size in _ENTRY.iter_unpack(data[start:][: length * _ENTRY.size]):
        key = start + distance
        value = key + key_size
        yield Entry(data[key:value], data[value : value + value_size], position + value)
        start += _ENTRY.size
