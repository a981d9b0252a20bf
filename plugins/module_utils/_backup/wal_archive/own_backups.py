# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find and fetch the backups of one cluster in a restic repository that clusters with the same name may share."""

from __future__ import annotations

import contextlib
import functools
import os
import re
import tempfile
import time
import typing as t

from ..._core.branches import Position
from ..._core.identity import Identity
from ..._core.lineage import Age, History, Trace, WantedCluster, is_in_future, sort_newest_first
from ..._core.restore_space import count_restore_bytes
from ..._machine.owner_files import UnsafePathError, require_plain_tree
from ..restore_room import require_restore_room
from ..snapshot.files import Snapshot, SnapshotError, list_local_snapshots, required_space
from ..snapshot.restic import Restic
from ..snapshot.restic_entries import (
    SHORT_ID_LENGTH,
    SNAPSHOT_TAG,
    Entry,
    Listing,
    member_name,
    parse_file_sizes,
    stored_numbers,
)
from ..snapshot.restic_program import parse_json_output
from .candidates import clusters_text
from .pieces import archive_directory
from .remote_archive import RemoteArchive
from .stored_logs import StoredLog, last_entries, logs_to_read, parse_log

# how many descriptions are read for entries without a raft state; entries dated in the future do not count
_MAX_DESCRIPTIONS = 3
_GLOB_CHARACTER = re.compile(r"[*?\[\\]")

T = t.TypeVar("T")


class Listed(t.NamedTuple):
    """A snapshot in the repository, with its position as far as that is known.

    ``snapshot.path`` is the entry's ID.
    """

    snapshot: Snapshot
    position: Position


class Compared(t.NamedTuple):
    """A snapshot or a WAL archive that was considered for the latest state."""

    time: float
    revision: int
    entry_id: str
    is_log: bool = False


class OwnBackups(Restic):
    """The backups in a restic repository that belong to the wanted cluster. The repository is listed only once.

    ``option`` is shown in remedies, and tells the user how to choose another cluster by its ID. ``compared`` collects
    the backups with the cluster's last ID that were considered for the latest state.
    """

    def __init__(
        self,
        wanted: WantedCluster,
        cluster: str,
        environment: t.Mapping[str, t.Any],
        program: str = "restic",
        *,
        option: str = "-e etcd_restore=restic@ID",
        skipped_entries: t.Sequence[str] | None = (),
        **limits: float,
    ) -> None:
        """Configure restic for the cluster name ``cluster``.

        :param skipped_entries: the IDs of the entries that may be unreadable, or ``None`` if any entry may be. The
            caller must then report ``unread``.
        :param limits: ``patience`` and ``silence`` in seconds, see ``ResticProgram``.
        """
        super().__init__(cluster, environment, program, **limits)
        self._wanted = wanted
        self.option = option
        self._skipped_entries = skipped_entries
        self._archive_name = archive_directory("", cluster)
        self.compared: list[Compared] = []

    @functools.cached_property
    def _listing(self) -> Listing:
        """The entries under the cluster's name.

        :raises SnapshotError: restic failed, or cannot read an entry that may have the newest data.
        """
        listing = self.list_entries()
        if self._list_blocking_entries(listing):  # an entry may just have been forgotten
            listing = self.list_entries()
        if listing.unread.is_list_missing:
            raise SnapshotError(f"{listing.unread}.", remedy="Run again when the repository answers.")
        if self._list_blocking_entries(listing):
            raise SnapshotError(
                f"The newest backup is not known, because {listing.unread}.",
                remedy="Run again when the repository is repaired. To use the other backups, which may be older, add "
                f"-e etcd_restore_skip_entries={','.join(listing.unread.entry_ids)}.",
            )
        return listing

    def _list_blocking_entries(self, listing: Listing) -> set[str]:
        """Return the unreadable entries that may not be skipped."""
        if self._skipped_entries is None:
            return set()
        return set(listing.unread.entry_ids) - {entry_id[:SHORT_ID_LENGTH] for entry_id in self._skipped_entries}

    @property
    def _entries(self) -> list[dict[str, t.Any]]:
        return self._listing.snapshots

    @property
    def _log_entries(self) -> list[dict[str, t.Any]]:
        return self._listing.logs

    @functools.cached_property
    def _history(self) -> History:
        return self._read_history(with_members=not self._wanted.ids)

    def _read_history(self, *, with_members: bool) -> History:
        traces = self.read_traces(self._entries, self._log_entries, with_members=with_members)
        return History([*traces, *self._wanted.traces], time.time())

    def _describe(self, cluster_ids: t.Sequence[str]) -> list[Trace]:
        """Return these clusters with their members, by which a user recognizes them, the latest backup first."""
        history = self._read_history(with_members=True) if cluster_ids else self._history
        return sorted(map(history.summarize, cluster_ids), key=lambda cluster: -cluster.last)

    @property
    def remedy(self) -> str:
        """The remedy that tells the user how to choose one of several clusters."""
        return f"Choose a cluster by its ID: {self.option}"

    @property
    def is_named(self) -> bool:
        """Whether the user has chosen the cluster by its ID."""
        return self._wanted.is_named

    def find_own_cluster(self) -> Trace:
        """Return the cluster whose backups are used, with its past.

        :raises SnapshotError: several clusters can be meant, or restic failed.
        """
        chosen = self._history.choose(self._wanted)
        if len(chosen) > 1:
            found = clusters_text(self._describe(chosen), time.time())
            text = f"It is not certain which backups belong to this cluster. The repository has backups of {found}."
            raise SnapshotError(text, remedy=self.remedy)
        return self._history.summarize(chosen[0]) if chosen else Trace(Identity())

    def find_own_periods(self) -> dict[str, float]:
        """Return the IDs of the cluster and its past, each with the time until which its backups belong to the cluster.

        :raises SnapshotError: several clusters can be meant, or restic failed.
        """
        return self._history.own_periods(self.find_own_cluster().cluster_id)

    def list_other_clusters(self) -> list[Trace]:
        """Return the other clusters with this name that have backups, or all if it is uncertain which is meant."""
        chosen = self._history.choose(self._wanted)
        own_ids = self._history.own_periods(chosen[0]) if len(chosen) == 1 else {}
        return self._describe([each for each in self._history.current_clusters() if each not in own_ids])

    def list_similar_clusters(self) -> list[Trace]:
        """Return the clusters in the repository that have this cluster's name, or that match it under another name.

        The cluster with the latest backup comes first, but copies and clusters with backups dated in the future last.
        """
        entries_by_name: dict[str, list[Entry]] = {}
        for entry in self._list("--tag", SNAPSHOT_TAG).snapshots:
            entries_by_name.setdefault(entry["hostname"], []).append(entry)
        found, now = [], time.time()
        for name, entries in entries_by_name.items():
            if name == self._cluster or any(member_name(entry) in self._wanted.members for entry in entries):
                logs = self._log_entries if name == self._cluster else ()
                history = History(self.read_traces(entries, logs, with_members=True), now)
                found += [
                    (bool(history.originals(cluster.cluster_id)), cluster)
                    for cluster in map(history.summarize, history.current_clusters())
                    if name == self._cluster or self._wanted.is_same(cluster.identity)
                ]
        found.sort(key=lambda pair: (pair[0], is_in_future(pair[1].last, now), -pair[1].last))
        return [cluster for _is_copy, cluster in found]

    def list_snapshots(self, before: float | None = None) -> t.Iterator[Listed]:
        """List the cluster's snapshots that may have the newest state, the newest first.

        If ``before`` is set, list the snapshots up to that time (seconds since the epoch) instead, the latest timestamp
        first. Only the clusters that were in use at that time count then.

        :raises SnapshotError: it is not certain which snapshots belong to the cluster, or restic failed.
        """
        periods = self.find_own_periods()
        if before is None:
            return iter(sort_newest_first(self._list_comparable(periods), _snapshot_age, self._history))
        own_ids = {cluster_id for cluster_id, end in periods.items() if before < end}
        own = (_with_position(self._snapshot_with_ids(entry), entry) for entry in self._entries)
        return (each for each in own if each.position.cluster_id in own_ids and each.snapshot.time <= before)

    def _list_comparable(self, own_ids: t.Container[str]) -> t.Iterator[Listed]:
        """Yield the snapshots of these clusters that may have the newest state.

        Entries of earlier releases only have a revision in their description, and reading a description takes a call of
        restic. Such entries therefore only count among the latest ``_MAX_DESCRIPTIONS`` snapshots.
        """
        now, compared = time.time(), 0
        for entry in self._entries:
            has_position = bool(stored_numbers(entry))
            if not has_position and compared >= _MAX_DESCRIPTIONS:
                continue
            snapshot = self._snapshot_with_ids(entry)
            if snapshot.trace.cluster_id not in own_ids:
                continue
            if not has_position:
                with contextlib.suppress(SnapshotError, ValueError, TypeError):  # other entries may be intact
                    snapshot = self._read_description(entry)
            compared += not is_in_future(snapshot.time, now)
            yield _with_position(snapshot, entry)

    def fetch(self, directory: str, before: float | None = None) -> Snapshot:
        """Restore the newest snapshot of the cluster into ``directory``, or the last snapshot ``before`` a time.

        ``before`` is in seconds since the epoch. Without ``before``, the other snapshots with the same cluster ID are
        added to ``compared``.

        :raises SnapshotError: there is no snapshot, it is not certain which belong to the cluster, or restic failed.
        :raises Refused: there is too little disk space.
        """
        listed = self.list_snapshots(before)
        newest = next(listed, None)
        if newest is None:
            when = " from before that time" if before else ""
            with_snapshots = {trace.cluster_id for trace in self.read_traces(self._entries, ())}
            found = [
                cluster
                for cluster in self._describe(self._history.current_clusters())
                if not with_snapshots.isdisjoint(self._history.own_periods(cluster.cluster_id))
            ]
            others = [other for other in found if before is None or other.first <= before]
            text = f"The restic repository has no snapshot of the cluster {self._cluster}{when}."
            if self._log_entries and not self._entries:
                text += " It only has WAL archives, which cannot be restored without a snapshot."
            text += f" It has snapshots of {clusters_text(others, time.time())}." if others else ""
            raise SnapshotError(text, remedy=self.remedy if others else "")
        if before is None:
            same = (each.snapshot for each in listed if each.snapshot.ids[:1] == newest.snapshot.ids[:1])
            self.compared += [Compared(each.time, each.revision, each.path) for each in same]
        return self.fetch_snapshot(newest, directory)

    def fetch_snapshot(self, listed: Listed, directory: str) -> Snapshot:
        """Restore a listed snapshot into ``directory``, and return the snapshot with its local path.

        :raises SnapshotError: restic failed, or the entry has no snapshot.
        :raises Refused: there is too little disk space.
        """
        size = parse_json_output(self._read("stats", "--json", listed.snapshot.path))["total_size"]
        os.makedirs(directory, exist_ok=True)
        require_restore_room(directory, required_space(size), count_restore_bytes(size), "downloading the snapshot")
        self._restore(listed.snapshot.path, directory)
        for folder, _folders, _files in os.walk(directory):
            for snapshot in list_local_snapshots(folder):
                return snapshot
        raise SnapshotError(f"The entry {listed.snapshot.path[:8]} of the restic repository has no snapshot of etcd.")

    def fetch_logs(self, directory: str, cluster_id: str, moment: float | None = None) -> t.Iterator[str]:
        """Download each archive of ``open_logs`` completely, and yield its local backup directory."""
        for archive in self.open_logs(directory, cluster_id, moment):
            archive.fetch(piece for chain in archive.chains for piece in chain.pieces)
            yield archive.directory

    def open_logs(self, directory: str, cluster_id: str, moment: float | None = None) -> t.Iterator[RemoteArchive]:
        """Yield the WAL archives that may cover the time ``moment``, by default the latest state, the best first.

        Each archive has its own directory below ``directory``, because the pieces of two timelines have the same
        numbers. The archives of the cluster's later IDs count too, because each entry has all chains of its host.

        The chosen archives of the cluster ``cluster_id`` are added to ``compared`` if they record where they end.

        :raises SnapshotError: restic failed.
        """
        own_ids = set(self.find_own_cluster().identity.ids) - self._history.ancestors(cluster_id)
        logs = [log for log in map(parse_log, self._log_entries) if own_ids.issuperset(log.ids[:1])]
        chosen = logs_to_read(logs, moment, time.time(), self._history)
        same = (log for log in chosen if log.cluster_id == cluster_id)
        self.compared += [Compared(log.until, log.end.revision, log.id, is_log=True) for log in same if log.end]
        os.makedirs(directory, exist_ok=True)
        for log in chosen:
            yield self._open_log(log, tempfile.mkdtemp(prefix="wal-", dir=directory))

    def _open_log(self, log: StoredLog, directory: str) -> RemoteArchive:
        """List the files of a stored WAL archive."""

        def download(paths: t.Sequence[str], target: str) -> None:
            self._read_log(log, lambda entry: self._restore(entry, target, paths))

        sizes = parse_file_sizes(self._read_log(log, lambda entry: self._read("ls", "--json", entry)))
        return RemoteArchive(sizes, self._archive_name, directory, download)

    def _read_log(self, log: StoredLog, read: t.Callable[[str], T]) -> T:
        """Call ``read`` with the ID of an entry, or of its replacement if a running member has pruned the entry."""
        try:
            return read(log.id)
        except SnapshotError:
            logs = map(parse_log, self.list_entries().logs)
            timeline = [each for each in logs if (each.member, each.timeline) == (log.member, log.timeline)]
            if not timeline or log in timeline:
                raise
            return read(last_entries(timeline, time.time())[0].id)

    def _restore(self, entry: str, directory: str, paths: t.Iterable[str] = ()) -> None:
        """Restore the repository entry with the ID ``entry``, or only the given paths in it, into ``directory``."""
        includes = [word for path in paths for word in ("--include", _GLOB_CHARACTER.sub(r"\\\g<0>", path))]
        self._read("restore", entry, "--target", directory, *includes)
        try:
            require_plain_tree(directory)  # any host that shares the repository can have stored links
        except UnsafePathError as error:
            raise SnapshotError(f"The entry {entry[:8]} of the restic repository is not a backup: {error}.") from None


def _with_position(snapshot: Snapshot, entry: Entry) -> Listed:
    """Combine a snapshot with the position in its entry's ``stored_numbers``, or else with only its revision."""
    numbers = stored_numbers(entry)[: len(Position().numbers)] or (snapshot.revision,)
    return Listed(snapshot, Position(snapshot.trace.cluster_id, *numbers))


def _snapshot_age(listed: Listed) -> Age:
    """Return the values by which a listed snapshot is ordered."""
    return Age((), listed.position, listed.snapshot.time)
