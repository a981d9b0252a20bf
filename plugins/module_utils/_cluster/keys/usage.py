# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Add up the space that keys take in a database, by prefix and in bounded memory. This module does no I/O."""

from __future__ import annotations

import dataclasses
import heapq
import itertools
import operator
import typing as t

from ..._client.client import KeyValue
from ..._core.model import format_size
from ..._core.text import format_table, shortened
from ..._data_directory.revisions import KeyRevision

_MIN_PREFIX_SHARE = 0.05  # a prefix is reported if it takes at least this fraction of all space
_DOMINANT_SHARE = 0.9  # a prefix is omitted if a longer prefix takes at least this fraction of its space
_MAX_PREFIX_DEPTH = 12  # levels of prefixes
_MAX_FINISHED_PREFIXES = 1000  # above this many finished prefixes, the small ones are dropped to limit memory
_RANKED_KEYS = 10
_ENTRY_OVERHEAD_BYTES = 16  # the database's overhead for each entry, in bytes
_OTHER_FIELDS_BYTES = 50  # the typical size of an entry's fields other than key and value, in bytes


@dataclasses.dataclass
class Usage:
    """The totals for a set of keys.

    :param size: the bytes that the current values take in the database.
    :param leased: the number of keys with a lease.
    :param revisions: the number of stored revisions, including the current revisions.
    :param history: the bytes that a compaction would free.
    """

    count: int = 0
    size: int = 0
    leased: int = 0
    revisions: int = 0
    history: int = 0

    @property
    def space(self) -> int:
        """The bytes that the current values and their history take together."""
        return self.size + self.history

    def add(self, other: Usage) -> None:
        """Add each total of ``other`` to this usage, in place."""
        self.count += other.count
        self.size += other.size
        self.leased += other.leased
        self.revisions += other.revisions
        self.history += other.history


class KeyUsage(t.NamedTuple):
    """The usage of one key. ``writes`` counts its writes since its creation, and is 0 for a deleted key."""

    key: bytes
    usage: Usage
    writes: int


def usage_from_api(entries: t.Iterable[KeyValue]) -> t.Iterator[KeyUsage]:
    """Yield the estimated usage of each key that was read through etcd's API, which does not show the history."""
    for entry in entries:
        size = len(entry.key) + len(entry.value) + _OTHER_FIELDS_BYTES
        yield KeyUsage(entry.key, Usage(1, size, bool(entry.lease), 1), entry.version)


def usage_from_revisions(sorted_revisions: t.Iterable[KeyRevision]) -> t.Iterator[KeyUsage]:
    """Yield the usage of each key, including its history, from a database's revisions sorted by key."""
    for key, revisions in itertools.groupby(sorted_revisions, key=operator.attrgetter("key")):
        number = stored = 0
        for last in revisions:
            number += 1
            stored += last.stored + _ENTRY_OVERHEAD_BYTES
        size = 0 if last.deleted else last.stored + _ENTRY_OVERHEAD_BYTES
        yield KeyUsage(key, Usage(not last.deleted, size, bool(last.lease), number, stored - size), last.version)


class Top:
    """A ranking of the ten keys with the highest numbers."""

    def __init__(self) -> None:
        """Start an empty ranking of keys."""
        self._heap: list[tuple[int, bytes]] = []

    def add(self, number: int, key: bytes) -> None:
        """Add a key to the ranking if its number is among the ten highest so far."""
        if len(self._heap) < _RANKED_KEYS:
            heapq.heappush(self._heap, (number, key))
        elif number > self._heap[0][0]:
            heapq.heapreplace(self._heap, (number, key))

    def highest(self) -> list[tuple[bytes, int]]:
        """Return the ranked keys with their numbers, in descending order."""
        return [(key, number) for number, key in sorted(self._heap, key=lambda pair: (-pair[0], pair[1]))]


class Summary:
    """The totals, largest keys, most written keys and largest prefixes of a sorted sequence of keys."""

    def __init__(self, keys: t.Iterable[KeyUsage]) -> None:
        """Consume all keys, and compute the totals, the rankings and the usage of each prefix."""
        self.total = Usage()
        self.largest = Top()
        self.most_written = Top()
        self._open: list[tuple[bytes, Usage]] = []  # the prefixes of the current key, from shortest to longest
        self._closed: dict[bytes, Usage] = {}
        for key, usage, writes in keys:
            self._add(key, usage)
            self.largest.add(usage.size, key)
            self.most_written.add(writes, key)
        self._close(b"")

    def prefixes(self) -> list[tuple[bytes, Usage]]:
        """Return the prefixes that take at least 5 % of all space, with their usage, and the largest first.

        A prefix ends with a slash, and its space includes the history.
        """
        self._drop_small_prefixes()
        return sorted(
            (
                (prefix, usage)
                for prefix, usage in self._closed.items()
                if not any(
                    other != prefix and other.startswith(prefix) and part.space >= _DOMINANT_SHARE * usage.space
                    for other, part in self._closed.items()
                )
            ),
            key=lambda pair: (-pair[1].space, pair[0]),
        )

    def _add(self, key: bytes, usage: Usage) -> None:
        """Add a key's usage to the total and to its longest prefix that ends with a slash. Keys must come in order."""
        if self._open and not key.startswith(self._open[-1][0]):
            self._close(key)
        end = len(self._open[-1][0]) if self._open else 1  # most keys begin with a slash
        while len(self._open) < _MAX_PREFIX_DEPTH:
            end = key.find(b"/", end) + 1
            if not end:
                break
            self._open.append((key[:end], Usage()))
        if self._open:
            self._open[-1][1].add(usage)
        self.total.add(usage)

    def _close(self, key: bytes) -> None:
        """Finish the open prefixes that ``key`` does not start with, and add the usage of each to its parent.

        An empty key finishes all prefixes.
        """
        while self._open and not key.startswith(self._open[-1][0]):
            prefix, usage = self._open.pop()
            if self._open:
                self._open[-1][1].add(usage)
            self._closed[prefix] = usage
        if len(self._closed) > _MAX_FINISHED_PREFIXES:
            self._drop_small_prefixes()

    def _drop_small_prefixes(self) -> None:
        """Drop the finished prefixes below 5 % of the space so far. Their share can only shrink with more keys."""
        least = _MIN_PREFIX_SHARE * self.total.space
        self._closed = {prefix: usage for prefix, usage in self._closed.items() if usage.space >= least}


# --- The result of the module ``usage_info`` as text ---

_MAX_SHOWN_KEYS = 5  # rows in the tables of the largest and the most often written keys
_NAME_COLUMNS = 60  # terminal columns for a key or prefix


def format_usage(result: t.Mapping[str, t.Any]) -> str:
    """Format the result of the ``usage_info`` module as totals and tables for a terminal."""
    total, file = result["total"], result["database"]
    history = total.get("history")
    often = [(entry["key"], f"{entry['writes']:,}") for entry in result["most_written"] if entry["writes"] > 1]
    lines = [
        f"keys: {total['count']:,} with {format_size(total['size'])}"
        + (f", and {format_size(history)} of history" if history is not None else ""),
        *_prefix_table(result["prefixes"], total),
        *_key_table(
            "LARGEST KEYS", "SIZE", [(entry["key"], format_size(entry["size"])) for entry in result["largest"]]
        ),
        *_key_table("MOST OFTEN WRITTEN", "WRITES", often),
        f"  leases: {result['leases']:,}, keys with a lease: {total['leased']:,}",
        f"  file: {format_size(file['size'])}, of which a defragmentation would free {format_size(file['free'])}",
    ]
    if history is None:
        lines[-1] += f", and after a compaction up to {format_size(max(file['size'] - total['size'], 0))}"
        lines.append("  The history of keys is not shown, since etcd's API does not have it. Read a snapshot to see it")
    else:
        lines[-1] += f", and after a compaction {format_size(file['free'] + history)}"
    return "\n".join(lines)


def _prefix_table(prefixes: t.Sequence[t.Mapping[str, t.Any]], total: t.Mapping[str, t.Any]) -> list[str]:
    """Return the lines of the table of prefixes, or no lines if there are no prefixes."""
    if not prefixes:
        return []
    heads = {"PREFIX": "prefix", "KEYS": "count", "SIZE": "size", "HISTORY": "history"}
    shown = {head: name for head, name in heads.items() if name in prefixes[0]}
    whole = total["size"] + total.get("history", 0)
    rows = [
        [*(_cell(name, entry[name]) for name in shown.values()), f"{100 * _space(entry) / whole:.0f} %"]
        for entry in prefixes
    ]
    return format_table([[*shown, "SHARE"], *rows])


def _space(entry: t.Mapping[str, t.Any]) -> int:
    """Return the bytes that a prefix takes, including its history."""
    return int(entry["size"] + entry.get("history", 0))


def _cell(name: str, value: t.Any) -> str:
    """Format a cell in the table of prefixes: a shortened ``prefix``, a ``count`` with commas, or else a size."""
    if name == "prefix":
        return shortened(value, _NAME_COLUMNS)
    return f"{value:,}" if name == "count" else format_size(value)


def _key_table(title: str, unit: str, keys: t.Sequence[tuple[str, str]]) -> list[str]:
    """Return the lines of a two-column table with the first five keys, or no lines if there are no keys.

    ``title`` and ``unit`` are the column headings.
    """
    rows = [(shortened(name, _NAME_COLUMNS), number) for name, number in keys[:_MAX_SHOWN_KEYS]]
    return format_table([(title, unit), *rows]) if rows else []
