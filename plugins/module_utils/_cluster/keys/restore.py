# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restore keys from a snapshot into a running cluster."""

from __future__ import annotations

import bisect
import dataclasses
import functools
import heapq
import itertools
import operator
import typing as t

from ..._client.client import Client, KeyPage, KeyValue, Write, next_page_size
from ..._client.cluster import request_from_any
from ..._client.key_range import KeyRange
from ..._core.errors import InvalidInput, NotFound, Refused, Rejected
from ..._core.text import key_text, shortened
from ..._data_directory.bolt import Database
from ..._data_directory.key_prefixes import describe_unmatched_prefix
from ..._data_directory.revisions import KeyRevision, latest_revisions, revisions, sort_by_key
from .transactions import batches, is_lease_missing, is_too_large

# --- Read any number of keys of a cluster in order, in bounded memory ---

# The number of keys in the first page, and the maximum for any page: later keys may have larger values.
_FIRST_PAGE_KEYS, _MAX_PAGE_KEYS = 100, 1000
# For each page, etcd counts all keys in the requested range. Counting this many keys takes a few milliseconds.
_MAX_COUNTED_KEYS = 50_000
_END = KeyRange.of_prefix(b"").end
_COMPACTED = "has been compacted"

Read = t.Callable[[KeyRange, int], KeyPage]  # returns the first keys of a range, up to the given limit


def walk(read: Read, keys: KeyRange) -> t.Iterator[KeyValue]:
    """Yield all keys of a range in order, reading them page by page in linear time.

    etcd counts the whole requested range for each page. A range with many keys is therefore split into smaller ranges.
    """
    first, ends, length = keys.first, [keys.end], _FIRST_PAGE_KEYS
    while ends:
        page = read(KeyRange(first, ends[-1]), length)
        yield from page.entries
        if len(page.entries) >= page.count:
            first = ends.pop()
            continue
        last = page.entries[-1].key
        length = min(next_page_size(page), _MAX_PAGE_KEYS)
        if page.count > _MAX_COUNTED_KEYS:
            ends += _subrange_ends(ends[-1], page.entries[0].key, last)
        first = last + b"\0"


def _subrange_ends(outer: bytes, first: bytes, last: bytes) -> t.Iterator[bytes]:
    """Yield the end keys of nested ranges that split a large range, from the widest range to the narrowest.

    ``first`` and ``last`` are the first and last key of the page just read. Only ends before ``outer`` are yielded.
    """
    for size in range(1, len(last) + 1):
        end = KeyRange.of_prefix(last[:size]).end
        if end != _END and (outer == _END or end < outer):
            yield end
        if first[:size] != last[:size]:
            return


def reader_at_one_revision(clients: t.Sequence[Client], *, serializable: bool = False) -> Read:
    """Return a function that reads pages of keys, all at the revision of the first page.

    If the cluster compacts that revision meanwhile, the remaining pages are read at the revision that is current then.
    With ``serializable``, a server answers from its own copy and puts no load on the other members.
    """
    revision = 0

    def read(keys: KeyRange, length: int) -> KeyPage:
        """Read up to ``length`` keys at the pinned revision."""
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
        """Request up to ``length`` keys from any server, at the pinned revision or else the current revision."""
        return request_from_any(
            clients, lambda client: client.get_range(keys, limit=length, revision=revision, serializable=serializable)
        )

    return read


# --- Compare a snapshot with the cluster, and compute the necessary writes ---

OWN_PREFIX = (
    b"/quorum.etcd/"  # the prefix of the cluster lock and the collection's other keys, which are never restored
)


class Difference(t.NamedTuple):
    """A key that differs between the snapshot and the cluster.

    ``stored`` is the key in the snapshot, and ``present`` the key in the cluster. Either is ``None`` if the key is
    missing there.
    """

    key: bytes
    stored: KeyRevision | None
    present: KeyValue | None

    @property
    def has_lost_lease(self) -> bool:
        """Whether the key had a lease in the snapshot, and is now missing or no longer attached to that lease.

        Such a key may be a lock that was released, or that another client holds by now. Whether the lease still exists
        proves nothing, because clients keep their lease when they release a lock.
        """
        stored_lease = self.stored.lease if self.stored else 0
        return bool(stored_lease) and (self.present is None or self.present.lease != stored_lease)


def distinct_prefixes(prefixes: t.Iterable[str]) -> list[bytes]:
    """Return the prefixes as sorted bytes, without any prefix that a shorter prefix already covers.

    :raises InvalidInput: a prefix is empty, and would match every key.
    """
    kept: list[bytes] = []
    for prefix in sorted(prefix.encode() for prefix in prefixes):
        if not prefix:
            raise InvalidInput(
                "A prefix is empty, and would match every key.", remedy="Give the prefix that the keys start with."
            )
        if not kept or not prefix.startswith(kept[-1]):
            kept.append(prefix)
    return kept


def differences(
    stored: t.Iterable[KeyRevision], present: t.Iterable[KeyValue], value_of: t.Callable[[KeyRevision], bytes]
) -> t.Iterator[Difference]:
    """Yield each key that only the snapshot or only the cluster has, or whose values differ.

    ``stored`` (the snapshot) and ``present`` (the cluster) must be sorted by key. Leases are not compared, and keys
    under ``/quorum.etcd/`` are skipped.
    """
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
        if key.startswith(OWN_PREFIX):
            continue
        if revision is None or key_value is None or not _has_value(key_value, revision, value_of):
            yield Difference(key, revision, key_value)


def _has_value(present: KeyValue, stored: KeyRevision, value_of: t.Callable[[KeyRevision], bytes]) -> bool:
    """Return whether a key has the same value in the cluster as in the snapshot."""
    return len(present.value) == stored.size and present.value == value_of(stored)


def restoring_write(
    difference: Difference, value_of: t.Callable[[KeyRevision], bytes], *, is_expired: bool = False
) -> Write:
    """Build the conditional write that resets a key to its value in the snapshot, or deletes it if it was not there.

    An existing key keeps its current lease. A recreated key gets its lease from the snapshot, unless that has ended.
    """
    key, stored, present = difference
    value = None if stored is None else value_of(stored)
    if present is not None:
        return Write(key, value, present.mod_revision, present.lease)
    return Write(key, value, 0, 0 if stored is None or is_expired else stored.lease)


@dataclasses.dataclass(frozen=True)
class RestorePolicy:
    """The options of the module ``restore_keys`` that select what a restore writes besides the missing keys."""

    overwrite: bool | None = None
    delete: bool = False
    expired: bool = False

    def reason_to_skip(self, difference: Difference) -> str:
        """Return the field of ``Restored`` that lists a key which must stay as it is, or else an empty string."""
        if difference.stored is None:
            return "" if self.delete else "surplus"
        if difference.has_lost_lease and not self.expired:
            return "expired"
        return "newer" if difference.present is not None and not self.overwrite else ""


# --- Restore the keys ---
#
# A restore uses bounded memory and small transactions for any number of keys. Each key is written only if it has not
# changed since it was compared, so an interrupted restore can be repeated.

MAX_NAMED_KEYS = 100  # the maximum number of key names of each kind in the result
_MAX_SHOWN_KEYS = 5  # the same in the summary text
_MAX_CACHED_LEASES = 10_000


@dataclasses.dataclass
class Keys:
    """A count of keys, and the names of the first 100."""

    count: int = 0
    names: list[str] = dataclasses.field(default_factory=list)

    def add(self, key: bytes) -> None:
        """Count a key, and record its name unless 100 names are already recorded."""
        self.count += 1
        if len(self.names) < MAX_NAMED_KEYS:
            self.names.append(key_text(key))

    def __str__(self) -> str:
        """List the first five names, each shortened, with an ellipsis if there are more keys."""
        names = ", ".join(map(shortened, self.names[:_MAX_SHOWN_KEYS]))
        return names + (", …" if self.count > _MAX_SHOWN_KEYS else "")


@dataclasses.dataclass
class Restored:
    """The keys that a restore has changed or skipped, or would change or skip in check mode.

    :param surplus: keys that the snapshot does not have, and that were kept.
    :param newer: keys with a different value than in the snapshot, which were not overwritten.
    :param expired: keys that were left out because they are no longer attached to their lease in the snapshot.
    :param unleased: keys that had a lease in the snapshot, and were restored without a lease.
    :param conflicts: keys that were skipped because another client changed them during the restore.
    :param oversized: keys that were skipped because they are too large for this cluster.
    """

    created: Keys = dataclasses.field(default_factory=Keys)
    updated: Keys = dataclasses.field(default_factory=Keys)
    deleted: Keys = dataclasses.field(default_factory=Keys)
    surplus: Keys = dataclasses.field(default_factory=Keys)
    newer: Keys = dataclasses.field(default_factory=Keys)
    expired: Keys = dataclasses.field(default_factory=Keys)
    unleased: Keys = dataclasses.field(default_factory=Keys)
    conflicts: Keys = dataclasses.field(default_factory=Keys)
    oversized: Keys = dataclasses.field(default_factory=Keys)

    def add(self, write: Write) -> None:
        """Count a write's key as deleted if the write has no value, as updated if the key existed, or as created."""
        if write.value is None:
            self.deleted.add(write.key)
        elif write.mod_revision:
            self.updated.add(write.key)
        else:
            self.created.add(write.key)

    @property
    def changed(self) -> bool:
        """Whether any key was created, updated or deleted."""
        return any(keys.count for keys in (self.created, self.updated, self.deleted))


_TEXTS = {
    "created": "created",
    "updated": "reset to the value in the snapshot",
    "deleted": "deleted",
    "unleased": "restored without their lease, so they do not expire",
    "newer": "kept with a different value than in the snapshot",
    "expired": "left out, because they had a lease, and may be released locks",
    "surplus": "kept, although the snapshot does not have them",
    "conflicts": "skipped, because other clients changed them during the restore",
    "oversized": "skipped, because they are larger than this cluster's max-request-bytes",
}


def format_restored(restored: Restored, *, check_mode: bool) -> str:
    """Summarize a restore with one line for each kind of key, giving the count and the first names."""
    kinds = [(getattr(restored, name), text) for name, text in _TEXTS.items()]
    lines = [f"{keys.count:,} {text}: {keys}" for keys, text in kinds if keys.count]
    if not restored.changed:
        lines.insert(0, "no key has to be changed")
    elif check_mode:
        lines.insert(0, "nothing was changed yet. These keys would be")
    return "\n  ".join(lines)


def _differing_keys_error(newer: Keys) -> Refused:
    """Build the refusal that asks what to do with keys whose values differ from the snapshot."""
    subject = "1 key has" if newer.count == 1 else f"{newer.count:,} keys have"
    return Refused(
        f"No key was restored, because {subject} a different value than in the snapshot: {newer}",
        code="keys-differ",
        remedy="To keep the current values and restore only the missing keys, set overwrite to false. To replace the "
        "current values, set overwrite to true.",
        newer=dataclasses.asdict(newer),
    )


class Restorer:
    """A restore of keys from a snapshot's database into a running cluster, with its counts in ``restored``."""

    def __init__(self, database: Database, clients: t.Sequence[Client], policy: RestorePolicy) -> None:
        """Store the arguments, and start with an empty result."""
        self._database = database
        self._clients = clients
        self._policy = policy
        self._matched: set[bytes] = set()
        self._has_ended = functools.lru_cache(_MAX_CACHED_LEASES)(self._ask_whether_ended)
        self.restored = Restored()

    def run(self, prefixes: t.Sequence[bytes], *, check_mode: bool) -> Restored:
        """Restore the keys under ``prefixes``, and return what was changed and skipped.

        In check mode, even a key that is too large counts as restored.

        :param prefixes: sorted and not overlapping, as from ``distinct_prefixes``.
        :raises Refused: keys have different values, and the policy does not say whether to overwrite them.
        :raises ClientError: the cluster does not accept writes. The restore can be repeated.
        """
        is_undecided = self._policy.overwrite is None
        if check_mode or is_undecided:
            for write in self._plan_writes(prefixes):
                self.restored.add(write)
            if is_undecided and self.restored.newer.count:
                raise _differing_keys_error(self.restored.newer)
            if check_mode or not self.restored.changed:
                return self.restored
            self.restored = Restored()
        for batch in batches(self._plan_writes(prefixes)):
            self._apply_writes(batch)
        return self.restored

    def describe_unmatched(self, prefixes: t.Sequence[bytes]) -> list[str]:
        """Return a sentence for each prefix under which ``run`` has found no key in the snapshot."""
        unmatched = [prefix for prefix in prefixes if prefix not in self._matched]
        return [describe_unmatched_prefix(self._database, prefix, "in the snapshot") for prefix in unmatched]

    def _noting_prefixes(self, stored: t.Iterable[KeyRevision], prefixes: t.Sequence[bytes]) -> t.Iterator[KeyRevision]:
        """Yield the keys, and remember under which of the sorted, distinct prefixes they are."""
        for revision in stored:
            self._matched.add(prefixes[bisect.bisect(prefixes, revision.key) - 1])
            yield revision

    def _value(self, revision: KeyRevision) -> bytes:
        """Read the value of a key's revision from the snapshot."""
        return self._database.read(revision.position, revision.size)

    def _plan_writes(self, prefixes: t.Sequence[bytes]) -> t.Iterator[Write]:
        """Compare the snapshot with the cluster, and yield a write for each key under ``prefixes`` that differs.

        Skipped keys, and keys that will lose their lease, are counted in ``restored``.
        """
        stored = self._noting_prefixes(
            latest_revisions(sort_by_key(revisions(self._database, tuple(prefixes)))), prefixes
        )
        read = reader_at_one_revision(self._clients)
        present = itertools.chain.from_iterable(walk(read, KeyRange.of_prefix(prefix)) for prefix in prefixes)
        for difference in differences(stored, present, self._value):
            reason = self._policy.reason_to_skip(difference)
            if reason:
                getattr(self.restored, reason).add(difference.key)
                continue
            stored_lease = difference.stored.lease if difference.stored else 0
            is_expired = bool(stored_lease) and self._has_ended(stored_lease)
            write = restoring_write(difference, self._value, is_expired=is_expired)
            if stored_lease and not write.lease:
                self.restored.unleased.add(write.key)
            yield write

    def _ask_whether_ended(self, lease: int) -> bool:
        return not request_from_any(self._clients, lambda client: client.has_lease(lease))

    def _apply_writes(self, writes: t.Sequence[Write]) -> None:
        """Apply the writes in one transaction, and count them in ``restored``.

        A transaction that fails because of some of its keys is split in half until these keys are found.
        """
        kind = self._try_transaction(writes)
        if kind is None:
            for write in writes:
                self.restored.add(write)
        elif len(writes) > 1:
            middle = len(writes) // 2
            self._apply_writes(writes[:middle])
            self._apply_writes(writes[middle:])
        elif kind is self.restored.conflicts and self._is_written(writes[0]):
            self.restored.add(writes[0])
        elif kind is self.restored.expired and self._policy.expired:
            self.restored.unleased.add(writes[0].key)
            self._apply_writes([writes[0]._replace(lease=0)])
        else:
            kind.add(writes[0].key)

    def _try_transaction(self, writes: t.Sequence[Write]) -> Keys | None:
        """Send one transaction, and return ``None`` if it was applied, or else the list for a key that prevents it."""
        try:
            revision = request_from_any(self._clients, lambda client: client.write_if(writes))
        except Rejected as error:
            if not is_too_large(error):
                raise
            return self.restored.oversized
        except NotFound as error:
            if not is_lease_missing(error):
                raise
            return self.restored.expired
        return self.restored.conflicts if revision is None else None

    def _is_written(self, write: Write) -> bool:
        """Return whether the cluster already reflects the write, as it does if only the response was lost."""
        present = request_from_any(self._clients, lambda client: client.get(write.key))
        return write.value == (None if present is None else present.value)
