# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Bring keys back from a snapshot while the cluster serves."""

from __future__ import annotations

import dataclasses
import heapq
import itertools
import operator
import typing as t

from ..._client.client import Client, KeyPage, KeyValue, Write, next_length
from ..._client.cluster import on_any
from ..._client.key_range import KeyRange
from ..._core.errors import InvalidInput, Rejected
from ..._core.text import key_text, shortened
from ..._data_directory.bolt import Database
from ..._data_directory.revisions import KeyRevision, by_key, newest, revisions

# --- Read any number of keys of a cluster in order, in bounded memory ---

# Keys in the first answer and in any, since the next ones may have larger values than those before.
_FIRST, _MOST = 100, 1000
# For each answer, etcd counts all keys of the range that was asked for. So many take it a few milliseconds.
_COUNTED = 50_000
_END = KeyRange.of_prefix(b"").end
_COMPACTED = "has been compacted"

Read = t.Callable[[KeyRange, int], KeyPage]  # the first keys of a range, and how many at most


def walk(read: Read, keys: KeyRange) -> t.Iterator[KeyValue]:
    """All keys of a range, sorted. The time grows no faster than their number.

    Where a range has too many keys to count them for each answer, its parts are read one after the other.
    """
    first, ends, length = keys.first, [keys.end], _FIRST
    while ends:
        page = read(KeyRange(first, ends[-1]), length)
        yield from page.entries
        if len(page.entries) >= page.count:
            first = ends.pop()
            continue
        last = page.entries[-1].key
        length = min(next_length(page), _MOST)
        if page.count > _COUNTED:
            ends += _ends_within(ends[-1], page.entries[0].key, last)
        first = last + b"\0"


def _ends_within(outer: bytes, first: bytes, last: bytes) -> t.Iterator[bytes]:
    """Where parts of a range end, of which each contains the next one: those of the keys that begin like ``last``, with
    one more byte each time, until ``first`` is none of them.
    """
    for size in range(1, len(last) + 1):
        end = KeyRange.of_prefix(last[:size]).end
        if end != _END and (outer == _END or end < outer):
            yield end
        if first[:size] != last[:size]:
            return


def at_one_revision(clients: t.Sequence[Client], *, serializable: bool = False) -> Read:
    """Reads all keys as they are now. If the cluster discards this revision meanwhile, the rest is as it is then.

    ``serializable`` reads a server's own copy, and so makes no other one work.
    """
    revision = 0

    def read(keys: KeyRange, length: int) -> KeyPage:
        nonlocal revision
        try:
            page = _page(keys, length)
        except Rejected as error:
            if _COMPACTED not in str(error.details.get("reason")):
                raise
            revision = 0
            page = _page(keys, length)
        revision = page.revision
        return page

    def _page(keys: KeyRange, length: int) -> KeyPage:
        return on_any(
            clients, lambda client: client.get_range(keys, limit=length, revision=revision, serializable=serializable)
        )

    return read


# --- What must be written so that a cluster has the keys of a snapshot again ---

OWN = b"/quorum.etcd/"  # the lock of runs, and others that must not come back

# etcd's defaults allow transactions of 128 operations and 1.5 MiB.
_MOST_WRITES, _MOST_BYTES = 128, 1 << 20
_WRITE_BYTES = 64  # of a write in a transaction, besides its value and twice its key


class Difference(t.NamedTuple):
    """A key that the snapshot and the cluster do not have in common. Each may be missing in one of them."""

    key: bytes
    stored: KeyRevision | None
    present: KeyValue | None


def distinct(prefixes: t.Iterable[str]) -> list[bytes]:
    """The prefixes as bytes, sorted, without those whose keys also begin with another one.

    :raises InvalidInput: one is empty, and would match every key.
    """
    kept: list[bytes] = []
    for prefix in sorted(prefix.encode() for prefix in prefixes):
        if not prefix:
            raise InvalidInput("A prefix is empty, and would match every key.", remedy="Name what the keys begin with.")
        if not kept or not prefix.startswith(kept[-1]):
            kept.append(prefix)
    return kept


def differences(
    stored: t.Iterable[KeyRevision], present: t.Iterable[KeyValue], value_of: t.Callable[[KeyRevision], bytes]
) -> t.Iterator[Difference]:
    """Compare the keys of a snapshot with those of the cluster, both sorted. Leases do not count, only values."""
    key_of = operator.attrgetter("key")
    both: t.Iterator[KeyRevision | KeyValue] = heapq.merge(stored, present, key=key_of)
    for key, entries in itertools.groupby(both, key=key_of):
        revision: KeyRevision | None = None
        key_value: KeyValue | None = None
        for entry in entries:
            if isinstance(entry, KeyValue):
                key_value = entry
            else:
                revision = entry
        if key.startswith(OWN):
            continue
        if revision is None or key_value is None or not _has_value(key_value, revision, value_of):
            yield Difference(key, revision, key_value)


def _has_value(present: KeyValue, stored: KeyRevision, value_of: t.Callable[[KeyRevision], bytes]) -> bool:
    return len(present.value) == stored.size and present.value == value_of(stored)


def write_for(difference: Difference, value_of: t.Callable[[KeyRevision], bytes]) -> Write:
    """What gives the key its value in the snapshot, unless it has changed meanwhile.

    Its lease has ended, or is about to: a key that exists keeps the one that it has now, and others get none.
    """
    key, stored, present = difference
    value = None if stored is None else value_of(stored)
    return Write(key, value, 0, 0) if present is None else Write(key, value, present.mod_revision, present.lease)


def batches(writes: t.Iterable[Write]) -> t.Iterator[list[Write]]:
    """Writes that fit into one transaction each. A value that is too large for that is alone."""
    batch: list[Write] = []
    size = 0
    for write in writes:
        own = 2 * len(write.key) + len(write.value or b"") + _WRITE_BYTES
        if batch and (len(batch) == _MOST_WRITES or size + own > _MOST_BYTES):
            yield batch
            batch, size = [], 0
        batch.append(write)
        size += own
    if batch:
        yield batch


# --- Bring keys back from a snapshot while the cluster serves ---
#
# Any number of keys takes bounded memory and small transactions. Each is only written if it is as it was when it was
# compared, so an interrupted restore is simply repeated.

NAMED = 100  # keys of each kind in the result
_SHOWN = 5  # and in the text
_TOO_MUCH = ("too many operations", "request is too large", "larger than max")


@dataclasses.dataclass
class Keys:
    """How many keys there are of a kind, and the names of the first ones."""

    count: int = 0
    names: list[str] = dataclasses.field(default_factory=list)

    def add(self, key: bytes) -> None:
        self.count += 1
        if len(self.names) < NAMED:
            self.names.append(key_text(key))

    def __str__(self) -> str:
        names = ", ".join(map(shortened, self.names[:_SHOWN]))
        return names + (", …" if self.count > _SHOWN else "")


@dataclasses.dataclass
class Restored:
    """What was done with keys, or would be.

    ``surplus`` are those that the snapshot does not have, and ``newer`` those with another value, if they were to be
    left. ``unleased`` have lost their lease. ``conflicts`` were changed by others meanwhile, and ``oversized`` are too
    large for this cluster: these were left, too.
    """

    created: Keys = dataclasses.field(default_factory=Keys)
    updated: Keys = dataclasses.field(default_factory=Keys)
    deleted: Keys = dataclasses.field(default_factory=Keys)
    surplus: Keys = dataclasses.field(default_factory=Keys)
    newer: Keys = dataclasses.field(default_factory=Keys)
    unleased: Keys = dataclasses.field(default_factory=Keys)
    conflicts: Keys = dataclasses.field(default_factory=Keys)
    oversized: Keys = dataclasses.field(default_factory=Keys)

    def add(self, write: Write) -> None:
        """Count a key that was written, or would be."""
        if write.value is None:
            self.deleted.add(write.key)
        elif write.mod_revision:
            self.updated.add(write.key)
        else:
            self.created.add(write.key)

    @property
    def changed(self) -> bool:
        return any(keys.count for keys in (self.created, self.updated, self.deleted))


_TEXTS = {
    "created": "created",
    "updated": "changed back",
    "deleted": "deleted",
    "unleased": "without the lease that they had, so they do not expire",
    "newer": "left with another value than in the snapshot",
    "surplus": "left, which the snapshot does not have",
    "conflicts": "left, as others have changed them meanwhile",
    "oversized": "left, as they are larger than this cluster's max-request-bytes",
}


def text_of(restored: Restored, *, check_mode: bool) -> str:
    """A line for each kind of keys, with the first names."""
    kinds = [(getattr(restored, name), text) for name, text in _TEXTS.items()]
    lines = [f"{keys.count:,} {text}: {keys}" for keys, text in kinds if keys.count]
    if not restored.changed:
        lines.insert(0, "no key has to be changed")
    elif check_mode:
        lines.insert(0, "nothing was changed yet. These keys would be")
    return "\n  ".join(lines)


class Restorer:
    """Writes keys below ``prefixes`` as they are in a database, and counts them in ``restored``.

    ``overwrite`` keys with another value, and ``delete`` those that the database does not have.
    """

    def __init__(self, database: Database, clients: t.Sequence[Client], *, overwrite: bool, delete: bool) -> None:
        self._database = database
        self._clients = clients
        self._overwrite = overwrite
        self._delete = delete
        self.restored = Restored()

    def run(self, prefixes: t.Sequence[bytes], *, check_mode: bool) -> Restored:
        """:raises ClientError: the cluster does not accept writes. Run again then."""
        for batch in batches(self._writes(prefixes)):
            if check_mode:
                for write in batch:
                    self.restored.add(write)
            else:
                self._write(batch)
        return self.restored

    def _value(self, revision: KeyRevision) -> bytes:
        return self._database.read(revision.position, revision.size)

    def _writes(self, prefixes: t.Sequence[bytes]) -> t.Iterator[Write]:
        stored = newest(by_key(revisions(self._database, tuple(prefixes))))
        read = at_one_revision(self._clients)
        present = itertools.chain.from_iterable(walk(read, KeyRange.of_prefix(prefix)) for prefix in prefixes)
        for difference in differences(stored, present, self._value):
            if not self._is_left(difference):
                yield write_for(difference, self._value)

    def _is_left(self, difference: Difference) -> bool:
        key, stored, present = difference
        if stored is None:
            if not self._delete:
                self.restored.surplus.add(key)
            return not self._delete
        if present is not None and not self._overwrite:
            self.restored.newer.add(key)
            return True
        if stored.lease and not (present and present.lease):
            self.restored.unleased.add(key)
        return False

    def _write(self, writes: t.Sequence[Write]) -> None:
        """Write keys at once. If that is too much, or others have changed one of them, halve them and try again."""
        kind = self.restored.conflicts
        try:
            if on_any(self._clients, lambda client: client.write_if(writes)) is not None:
                for write in writes:
                    self.restored.add(write)
                return
        except Rejected as error:
            if not any(text in str(error.details.get("reason")) for text in _TOO_MUCH):
                raise
            kind = self.restored.oversized
        if len(writes) > 1:
            middle = len(writes) // 2
            self._write(writes[:middle])
            self._write(writes[middle:])
        elif kind is self.restored.conflicts and self._is_written(writes[0]):
            self.restored.add(writes[0])
        else:
            kind.add(writes[0].key)

    def _is_written(self, write: Write) -> bool:
        """Whether the key has its value, as after a request whose answer was lost."""
        present = on_any(self._clients, lambda client: client.get(write.key))
        return write.value == (None if present is None else present.value)
