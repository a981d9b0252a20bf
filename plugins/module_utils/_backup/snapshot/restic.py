# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Store the snapshots and WAL archives of a cluster in a restic repository, list them, and prune them."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import time
import typing as t

from ..._core.duration import DAY_SECONDS, parse_time
from ..._core.identity import Identity
from ..._core.lineage import CLOCK_SKEW_SECONDS, History, Trace, is_in_future
from ..retention import minimum_to_keep
from .files import Snapshot, SnapshotError, parse_description
from .order import read_position
from .restic_entries import (
    LOG_TAG,
    PROBE_TAG,
    SNAPSHOT_TAG,
    Entry,
    Listing,
    Unread,
    history_options,
    member_name,
    numbers_option,
    parse_file_sizes,
    parse_unread,
    snapshot_time,
    stored_numbers,
    tagged_branches,
    tagged_cluster_ids,
)
from .restic_program import ResticProgram, parse_json_output

_LOG_REVISION_FIELD = 5  # the place of the revision among the numbers of a WAL archive
_MAX_IDS_PER_CALL = 1000  # limits the length of restic's command line
# Each upload adds an index file, which every later call has to load, and only pruning merges these files.
_MAX_INDEX_FILES = 50
_MAX_INDEX_FILES_BEFORE_0_12 = 1400  # these versions read every pack file to prune


class Restic(ResticProgram):
    """The entries in a restic repository that have a cluster's name as their host.

    :ivar unread: what restic could not read in the last listing, or ``None`` before the first listing.
    """

    def __init__(
        self, cluster: str, environment: t.Mapping[str, t.Any], program: str = "restic", **limits: float
    ) -> None:
        """Configure restic for the cluster name ``cluster``.

        :param limits: ``patience`` and ``silence`` in seconds, see ``ResticProgram``.
        """
        super().__init__(environment, program, **limits)
        self._cluster = cluster
        self._descriptions: dict[str, Snapshot] = {}
        self.unread: Unread | None = None

    def store(self, snapshot: Snapshot, keep: float, least: int = 1) -> str | None:
        """Add a snapshot to the repository, and prune the cluster's snapshots that are older than ``keep`` seconds.

        The newest ``least`` snapshots always stay, and nothing is pruned if ``keep`` is 0. Pruning locks other clusters
        out, so it is only due with the first snapshot of a day.

        Return ``None`` if pruning was not due, an empty string if it succeeded, and otherwise why it failed, for
        example in an append-only repository.

        :raises SnapshotError: restic failed to add the snapshot.
        """
        history = history_options(snapshot.ids, snapshot.branches)
        numbers = numbers_option(read_position(snapshot).numbers)
        self._add_entry(SNAPSHOT_TAG, *history, *numbers, snapshot.path, f"{snapshot.path}.json")
        if not keep:
            return None
        try:
            return self.prune_snapshots(snapshot, keep, least)
        except SnapshotError as error:
            return f"Old snapshots stay in the repository: {error}"

    def holds(self, entry: Entry, snapshot: Snapshot) -> bool:
        """Return whether an entry has the file of this snapshot, and not of a namesake, with its size.

        The list of entries does not prove that: restic also creates an entry if it cannot read a file, and a repair
        shortens the files whose data is lost.
        """
        paths = [path for path in entry["paths"] if os.path.basename(path) == os.path.basename(snapshot.path)]
        if not paths or tagged_cluster_ids(entry)[:1] != snapshot.ids[:1]:
            return False
        if stored_numbers(entry) not in ((), tuple(read_position(snapshot).numbers)):
            return False
        with contextlib.suppress(SnapshotError):
            # The cache may still have the directories of a repository that has lost its data.
            sizes = parse_file_sizes(self._read("ls", "--json", "--no-cache", entry["id"]))
            return sizes.get(paths[0]) == snapshot.size
        return False

    def store_log(
        self,
        directory: str,
        member: str,
        ids: t.Iterable[str],
        *,
        branches: t.Iterable[str] = (),
        timeline: str = "",
        numbers: t.Sequence[int] = (),
        parent: str = "",
    ) -> None:
        """Add ``directory``, the whole WAL archive of a member, to the repository as a new entry.

        :param member: a member ID.
        :param numbers: stored with the entry for ``stored_numbers``.
        :param parent: the ID of the member's previous entry. Files that have not changed since are not read again.
        :raises SnapshotError: there is no repository yet, or restic failed.
        """
        tags = [word for tag in (member, timeline) if tag for word in ("--tag", tag)]
        options = (*tags, *history_options(ids, branches), *numbers_option(numbers))
        self._add_entry(LOG_TAG, *options, directory, parent=parent)

    def _add_entry(self, tag: str, *words: str, parent: str = "") -> None:
        """Run ``restic backup``. restic's own search for a parent would fail if any entry is unreadable."""
        parent_option = ("--parent", parent) if parent else ("--force",)
        self._run_with_lock_retries("backup", *parent_option, "--host", self._cluster, "--tag", tag, *words)

    def prune_snapshots(self, newest: Snapshot, keep: float, least: int, *, is_urgent: bool = False) -> str | None:
        """Remove the cluster's snapshots from more than ``keep`` seconds before ``newest``, if that is due.

        Return ``""`` if pruning was due, even if nothing was removed, and otherwise ``None``.

        :param is_urgent: whether to prune even if the snapshot is not the first of a day.
        :raises SnapshotError: restic failed, could not read all entries, or did not remove all of the old snapshots.
        """
        listing = self.list_entries()
        if listing.unread:
            raise SnapshotError(f"{listing.unread}.")
        # Entries from a clock that was ahead stay, and must not count as today's entries.
        entries = [entry for entry in listing.snapshots if snapshot_time(entry) <= newest.time + CLOCK_SKEW_SECONDS]
        until = newest.time - keep
        own_ids = {newest.cluster_id}
        if newest.former_ids or newest.branches or any(tagged_cluster_ids(entry)[1:] for entry in entries):
            traces = [newest.trace, *self.read_traces(listing.snapshots, listing.logs)]
            own_ids = History(traces, newest.time).prunable(newest.cluster_id, keep)
        # Entries of early releases have no tags. They may be the cluster's, so they count until they are read.
        own = [each for each in map(self._snapshot_from_tags, entries) if own_ids.issuperset(each.ids[:1])]
        if len({int(stored.time // DAY_SECONDS) for stored in own[:2]}) < 2 and not is_urgent:
            return None
        described = (self._snapshot_with_ids(entry, snapshot_time(entry) < until) for entry in entries)
        own = [each for each in described if not own_ids.isdisjoint(each.ids[:1])]
        least = minimum_to_keep([stored.time for stored in own], keep, newest.time, least)
        old = [stored.path for stored in own[least:] if stored.time < until]
        if old or (not is_urgent and self.has_too_many_index_files()):
            self.forget([*old, *(entry["id"] for entry in listing.probes)] or self._add_probe(newest))
            self.prune()
        return ""

    def _add_probe(self, snapshot: Snapshot) -> list[str]:
        """Add a small entry whose removal shows that the repository is not append-only, and return the probes' IDs."""
        self._add_entry(PROBE_TAG, f"{snapshot.path}.json")
        probe_ids = [entry["id"] for entry in self.list_entries().probes]
        if not probe_ids:
            raise SnapshotError("restic does not list an entry that it has just stored.")
        return probe_ids

    def forget(self, entry_ids: t.Sequence[str], *, attempts: int | None = None) -> None:
        """Remove entries, and verify that they are gone. Their data stays until the repository is pruned.

        :param attempts: how often to try while the repository is locked; by default, as long as the lock is renewed.
        :raises SnapshotError: restic failed, or an entry is still there.
        """
        for start in range(0, len(entry_ids), _MAX_IDS_PER_CALL):
            batch = entry_ids[start : start + _MAX_IDS_PER_CALL]
            self._run_with_lock_retries("forget", *batch, attempts=attempts)
            # restic 0.17 and 0.18 exit with 0 if they cannot remove an entry.
            left = self.list_ids("snapshots").intersection(batch)
            if left:
                raise SnapshotError(f"restic forget has not removed {len(left)} of {len(batch)} entries.")

    def prune(self, *, attempts: int | None = None) -> None:
        """Delete the data that no entry uses, and merge the index files.

        Call this only after ``forget`` has succeeded. An append-only repository would grow, because restic copies data
        before it deletes the originals.
        """
        self._run_with_lock_retries("prune", attempts=attempts)

    def has_too_many_index_files(self) -> bool:
        """Return whether pruning is worthwhile for the index alone. Another cluster may just have pruned."""
        limit = _MAX_INDEX_FILES_BEFORE_0_12 if () < self.version < (0, 12) else _MAX_INDEX_FILES
        return len(self.list_ids("index")) > limit

    def list_entries(self) -> Listing:
        """List the entries under this cluster name. The caller must check ``unread`` in the result.

        :raises SnapshotError: there is no repository yet, or restic failed.
        """
        tags = [word for tag in (SNAPSHOT_TAG, LOG_TAG, PROBE_TAG) for word in ("--tag", tag)]
        return self._list("--host", self._cluster, *tags)

    def _list(self, *filters: str) -> Listing:
        """Return what ``restic snapshots`` lists with these filters. restic reads all entries before it filters."""
        code, out, problem = self._run_until_unlocked("snapshots", "--json", "--no-lock", *filters)
        if code:
            raise self._failure("restic snapshots failed", problem, code)
        unread = parse_unread(problem)
        self.unread = unread._replace(reason=self._mask(unread.reason))
        return Listing.of(parse_json_output(out) or [], self.unread)

    def read_traces(
        self, latest_first: t.Sequence[Entry], logs: t.Sequence[Entry], *, with_members: bool = False
    ) -> list[Trace]:
        """Return what entries with snapshots and entries with WAL archives show about their clusters.

        Reading a description takes a call of restic. Of the entries without tags, which early releases stored, only the
        first and the last entry of each member are therefore read.

        :param with_members: whether to also read the latest description of each cluster, which lists its members.
        """
        now = time.time()
        untagged: dict[str, list[Entry]] = {}
        latest: dict[str, Entry] = {}
        for entry in sorted(latest_first, key=lambda each: is_in_future(snapshot_time(each), now)):
            ids = tagged_cluster_ids(entry)
            if ids:
                latest.setdefault(ids[0], entry)
            else:
                untagged.setdefault(member_name(entry), []).append(entry)
        by_entry = {
            entry["id"]: dataclasses.replace(self._snapshot_from_tags(entry).trace, name=entry.get("hostname", ""))
            for entry in filter(tagged_cluster_ids, latest_first)
        }
        ends = [entry for own in untagged.values() for entry in (own[0], own[-1])]
        for entry in (*ends, *(latest.values() if with_members else ())):
            with contextlib.suppress(ValueError, TypeError):  # one damaged description must not hide other backups
                by_entry[entry["id"]] = self._read_description(entry).trace
        traces = list(by_entry.values())
        for entry in filter(tagged_cluster_ids, logs):
            stored_at = parse_time(entry["time"])
            identity = Identity(tagged_cluster_ids(entry))
            revision = next(iter(stored_numbers(entry)[_LOG_REVISION_FIELD:]), 0)
            traces.append(Trace(identity, tagged_branches(entry), stored_at, stored_at, revision, self._cluster))
        return traces

    def _snapshot_from_tags(self, entry: t.Mapping[str, t.Any]) -> Snapshot:
        """Describe an entry as a ``Snapshot`` from the list of entries alone, without a call of restic.

        The result's ``path`` is the entry's ID, and ``former_ids`` are all tagged cluster IDs. ``time`` is the time in
        the file name plus one second, because file names have whole seconds.
        """
        revision = next(iter(stored_numbers(entry)), 0)
        return Snapshot(
            entry["id"],
            self._cluster,
            "",
            "",
            "",
            revision,
            snapshot_time(entry) + 1,
            0,
            former_ids=tagged_cluster_ids(entry),
            branches=tagged_branches(entry),
        )

    def _snapshot_with_ids(self, entry: t.Mapping[str, t.Any], read: bool = True) -> Snapshot:
        """Describe an entry as a ``Snapshot`` from its tags, or from its description file if it has no ID tags.

        The result's ``path`` is the entry's ID. Entries of earlier releases have no ID tags.
        """
        tagged = self._snapshot_from_tags(entry)
        return self._read_description(entry) if read and not tagged.ids else tagged

    def _read_description(self, entry: t.Mapping[str, t.Any]) -> Snapshot:
        """Read the description file in an entry, and return it as a ``Snapshot`` whose ``path`` is the entry's ID.

        A malformed description raises ``ValueError`` or ``TypeError``, and a failure of restic ``SnapshotError``.
        """
        if entry["id"] not in self._descriptions:
            path = next(path for path in entry["paths"] if path.endswith(".json"))
            text = self._read("dump", entry["id"], path)
            self._descriptions[entry["id"]] = parse_description(text, entry["id"])
        return self._descriptions[entry["id"]]

    def _read(self, command: str, *words: str) -> str:
        """Run a command that reads data without a lock, and return its stdout.

        A failed command runs once more, because a concurrent ``prune`` may have moved the data.
        """
        with contextlib.suppress(SnapshotError):
            return self._run_with_lock_retries(command, "--no-lock", *words)
        return self._run_with_lock_retries(command, "--no-lock", *words)
