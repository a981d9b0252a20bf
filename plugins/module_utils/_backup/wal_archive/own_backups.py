# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find and fetch the backups of one cluster in a restic repository that clusters with the same name may share."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import re
import tempfile
import time
import typing as t

from ..._core.identity import Identity, known_ids
from ..._machine.files import verify_free
from ..._machine.owner_files import UnsafePathError, require_plain_tree
from ..snapshot.files import Snapshot, SnapshotError, filter_by_cluster, required_space, snapshots
from ..snapshot.order import Age, RaftState, is_in_future, sort_newest_first
from ..snapshot.restic import Entry, Restic, parse_json_output, stored_numbers
from .candidates import Candidate, belongs_to, candidates, clusters_text, find_replaced_clusters, owner_among
from .pieces import archive_directory
from .stored import ClusterBackups
from .stored_logs import StoredLog, logs_to_read, parse_log

_MEMBER = re.compile(r"-\d{8}T\d{6}Z-(.+)\.db$")
# how many descriptions are read for entries without a raft state; entries dated in the future do not count
_MAX_DESCRIPTIONS = 3


class Listed(t.NamedTuple):
    """A snapshot in the repository, with its raft state as far as that is known.

    ``snapshot.path`` is the entry's ID.
    """

    snapshot: Snapshot
    state: RaftState


class Compared(t.NamedTuple):
    """A snapshot or a WAL archive that was considered for the latest state."""

    time: float
    revision: int
    entry_id: str
    is_log: bool = False


class OwnBackups(Restic):
    """The backups in a restic repository that belong to the cluster with a given identity.

    ``option`` is shown in remedies, and tells the user how to choose another cluster by its ID. ``compared`` collects
    the backups with the cluster's last ID that were considered for the latest state.
    """

    def __init__(
        self,
        identity: Identity,
        cluster: str,
        environment: t.Mapping[str, t.Any],
        program: str = "restic",
        *,
        option: str = "-e etcd_restore=restic@ID",
        **limits: float,
    ) -> None:
        """Configure restic for the cluster name ``cluster``, and store the identity that selects its backups.

        :param option: the option for choosing a cluster by its ID, which remedies show.
        :param limits: ``patience`` and ``silence`` in seconds, see ``Restic``.
        """
        super().__init__(cluster, environment, program, **limits)
        self._identity = identity
        self._option = option
        self._archive_name = archive_directory("", cluster)
        self.compared: list[Compared] = []

    def others(self) -> list[Candidate]:
        """Return the other clusters with this name that have snapshots in the repository.

        If it is not certain which cluster is this cluster, all clusters with this name are returned.
        """
        return self._own_and_others()[1]

    def verified_others(self) -> list[Candidate]:
        """Return the other clusters with this name in the repository, unless this cluster has probably replaced one.

        That check (``find_replaced_clusters``) only runs if this cluster has backups of its own, and its identity has
        both IDs and member names or addresses. An identity with nothing but IDs means that the user has chosen the
        cluster by its ID.

        :raises SnapshotError: this cluster has probably replaced another cluster, whose backups the user may mean.
        """
        own, others = self._own_and_others()
        exists = self._identity.ids and self._identity != Identity(self._identity.ids)
        if own and exists and find_replaced_clusters(own[0], others):
            raise SnapshotError(
                "This cluster is new, and has probably replaced another cluster. The repository has backups of "
                f"{clusters_text([*own, *others], time.time())}.",
                remedy=self.remedy,
            )
        return others

    def like(self) -> list[Candidate]:
        """Return the clusters in the repository that have this cluster's name, or that match it under another name.

        A cluster with another name is only included if an entry under that name is from a member with one of this
        cluster's member names, and ``Identity.is_same`` matches the two clusters.

        The cluster with the latest backup comes first, and clusters with backups dated in the future come last.
        """
        entries_by_name: dict[str, list[Entry]] = {}
        for entry in self._latest_first(of_all=True):
            entries_by_name.setdefault(entry["hostname"], []).append(entry)
        found = []
        for name, entries in entries_by_name.items():
            if name == self._cluster:
                found += self._candidates(entries)
            elif any(_member_name(entry) in self._identity.members for entry in entries):
                found += [other for other in self._candidates(entries) if self._identity.is_same(other.identity)]
        now = time.time()
        return sorted(found, key=lambda each: (not is_in_future(each.last, now), each.last), reverse=True)

    @property
    def remedy(self) -> str:
        """The remedy that tells the user how to choose one of several clusters."""
        return f"Choose a cluster by its ID: {self._option}"

    def _own_and_others(self) -> tuple[list[Candidate], list[Candidate]]:
        """Split the clusters with this name into a list with this cluster, if it is found, and a list of the others.

        This cluster is the only cluster that matches its identity or, if none matches, the only cluster with this name.
        """
        found = self._candidates(self._latest_first())
        owner = owner_among(self._identity, [candidate.identity for candidate in found])
        own = [candidate for candidate in found if owner is not None and belongs_to(candidate.identity, owner)]
        return own, [candidate for candidate in found if candidate not in own]

    def _own_snapshots(self, newest_first: t.Sequence[Entry]) -> t.Iterator[Snapshot]:
        """Yield the snapshots among these entries that belong to the cluster.

        Each snapshot's ``path`` is its entry's ID. A cluster with IDs is matched by these IDs alone, including the IDs
        from before a restore. A cluster that has lost its data has no ID, so it is matched by the names and addresses
        of its members. If nothing matches in that way but all entries are from one cluster, they count as this
        cluster's snapshots.

        :raises SnapshotError: the cluster has no ID, and there are snapshots of several clusters, of which none or more
            than one match.
        """
        if self._identity.ids:
            yield from filter_by_cluster(self._identity.ids, map(self._snapshot_with_ids, newest_first))
            return
        taken = [
            (ClusterBackups((), (snapshot,)).identity, snapshot)
            for snapshot in self._snapshots_with_members(newest_first)
        ]
        owner = owner_among(self._identity, [identity for identity, _snapshot in taken])
        if taken and owner is None:
            found = clusters_text(self._candidates(newest_first), time.time())
            text = f"It is not certain which backups belong to this cluster. The repository has backups of {found}."
            raise SnapshotError(text, remedy=self.remedy)
        yield from (snapshot for identity, snapshot in taken if owner is not None and belongs_to(identity, owner))

    def _candidates(self, newest_first: t.Sequence[Entry]) -> list[Candidate]:
        """Return one candidate for each cluster that these entries belong to, the cluster with the latest backup first.

        All entries with cluster ID tags count. Entries of earlier releases have no such tags, and only the first and
        the last such entry of each member count, because their descriptions have to be read.
        """
        ends: dict[str, list[Entry]] = {}
        for entry in newest_first:
            if not self._snapshot_from_tags(entry).ids:
                ends.setdefault(_member_name(entry), [entry, entry])[1] = entry
        read = [entry["id"] for pair in ends.values() for entry in pair]
        chosen = [entry for entry in newest_first if entry["id"] in read or self._snapshot_from_tags(entry).ids]
        return candidates(
            [
                Candidate(one.cluster, ClusterBackups((), (one,)).identity, one.time, one.time, one.revision)
                for one in self._snapshots_with_members(chosen)
            ]
        )

    def _snapshots_with_members(self, newest_first: t.Iterable[Entry]) -> t.Iterator[Snapshot]:
        """Yield a snapshot for each entry, including the members of its cluster.

        Only the description file lists the members. An entry's description is read if no description read so far shares
        a cluster ID with the entry's tags. It is also read if the entry has no revision in its ``stored_numbers`` and
        all those descriptions are dated in the future. Any other entry is built from its tags, with the cluster name,
        member name and members of the first matching description.
        """
        read: list[Snapshot] = []
        now = time.time()
        for entry in newest_first:
            tagged = self._snapshot_from_tags(entry)
            ids = set(known_ids(tagged.ids))
            of_same = [snapshot for snapshot in read if not ids.isdisjoint(snapshot.ids)]
            same = next(iter(of_same), None)
            # A snapshot dated in the future must not represent its cluster, so read the next description for its
            # revision.
            if same is None or not any(tagged.revision or not is_in_future(each.time, now) for each in of_same):
                read.append(self._read_description(entry))
                yield read[-1]
            else:
                yield dataclasses.replace(tagged, cluster=same.cluster, member=same.member, members=same.members)

    def list_snapshots(self, before: float | None = None) -> t.Iterator[Listed]:
        """List the cluster's snapshots that may have the newest state, the newest raft state first.

        Older entries without a raft state in their ``stored_numbers`` are left out, see ``_comparable``. If ``before``
        is set, list all the cluster's snapshots up to that time (seconds since the epoch) instead, the latest timestamp
        first.

        :raises SnapshotError: it is not certain which snapshots belong to the cluster, or restic failed.
        """
        entries = {entry["id"]: entry for entry in self._latest_first()}
        own = (_listed(snapshot, entries[snapshot.path]) for snapshot in self._own_snapshots(list(entries.values())))
        if before is not None:
            return (each for each in own if each.snapshot.time <= before)
        return iter(sort_newest_first(self._comparable(own, entries), _snapshot_age))

    def _comparable(self, own: t.Iterable[Listed], entries: t.Mapping[str, Entry]) -> list[Listed]:
        """Return the snapshots that may have the newest state, unsorted and without duplicates.

        These are the first ``_MAX_DESCRIPTIONS`` snapshots of ``own``, not counting those dated in the future, and all
        ``entries`` of the same cluster that have a raft state in their ``stored_numbers``.

        Entries of earlier releases only have a revision in their description, and reading a description takes a call of
        restic. Descriptions are therefore only read for the snapshots taken from ``own``. If a description cannot be
        read, the snapshot is returned as it was listed.

        :param own: the cluster's snapshots, the latest first.
        :param entries: the repository's entries by ID.
        """
        found: dict[str, Listed] = {}
        now, compared = time.time(), 0
        for each in own:
            entry = entries[each.snapshot.path]
            found[entry["id"]] = each
            if not stored_numbers(entry) and not each.snapshot.size:  # only a description has the size
                with contextlib.suppress(SnapshotError, ValueError, TypeError):  # other entries may be intact
                    found[entry["id"]] = _listed(self._read_description(entry), entry)
            compared += not is_in_future(each.snapshot.time, now)
            if compared == _MAX_DESCRIPTIONS:
                break
        ids = {cluster_id for each in found.values() for cluster_id in each.snapshot.ids}
        with_state = (self._snapshot_from_tags(entry) for entry in entries.values() if stored_numbers(entry))
        for snapshot in filter_by_cluster(ids, with_state):
            found.setdefault(snapshot.path, _listed(snapshot, entries[snapshot.path]))
        return list(found.values())

    def fetch(self, directory: str, before: float | None = None) -> Snapshot:
        """Restore the newest snapshot of the cluster into ``directory``, or the last snapshot ``before`` a time.

        Return the snapshot with its local path. ``before`` is in seconds since the epoch. Without ``before``, the other
        snapshots with the same cluster ID are added to ``compared``.

        :raises SnapshotError: there is no snapshot, it is not certain which belong to the cluster, or restic failed.
        :raises Refused: there is too little disk space.
        """
        listed = self.list_snapshots(before)
        newest = next(listed, None)
        if newest is None:
            when = " from before that time" if before else ""
            found = self._candidates(self._latest_first())
            others = [other for other in found if before is None or other.first <= before]
            text = f"The restic repository has no snapshot of the cluster {self._cluster}{when}."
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
        self._restore(listed.snapshot.path, directory)
        for folder, _folders, _files in os.walk(directory):
            for snapshot in snapshots(folder):
                return snapshot
        raise SnapshotError(f"The entry {listed.snapshot.path[:8]} of the restic repository has no snapshot of etcd.")

    def fetch_logs(self, directory: str, ids: t.Sequence[str], moment: float | None = None) -> t.Iterator[str]:
        """Fetch the WAL archives that may cover the time ``moment``, by default the latest state, one at a time.

        Yield the local backup directory of each archive, in the order of ``logs_to_read``. Each archive has its own
        directory below ``directory``, because the pieces of two timelines have the same numbers. Archives that are
        tagged with cluster IDs, but with none of ``ids``, are skipped.

        The chosen archives with the cluster's most recent ID, ``ids[0]``, are added to ``compared`` if their entries
        record where they end.

        :raises SnapshotError: restic failed.
        :raises Refused: there is too little disk space.
        """
        logs = [log for log in map(parse_log, self.list_logs()) if not log.ids or not set(log.ids).isdisjoint(ids)]
        chosen = logs_to_read(logs, moment, time.time())
        same = (log for log in chosen if log.ids[:1] == tuple(ids[:1]))
        self.compared += [Compared(log.until, log.end.revision, log.id, is_log=True) for log in same if log.end]
        os.makedirs(directory, exist_ok=True)
        for log in chosen:
            yield self._fetch_log(log, tempfile.mkdtemp(prefix="wal-", dir=directory))

    def _fetch_log(self, log: StoredLog, directory: str) -> str:
        """Restore a stored WAL archive into ``directory``, and return the backup directory that contains it.

        If the entry has no archive with this cluster's name, return ``directory``.
        """
        self._restore(log.id, directory)
        archives = (folder for folder, folders, _files in os.walk(directory) if self._archive_name in folders)
        return next(archives, directory)

    def _restore(self, entry: str, directory: str) -> None:
        """Restore the repository entry with the ID ``entry`` into ``directory``.

        :raises Refused: too little space would be left for a member on the same disk.
        :raises SnapshotError: restic failed, or the entry contains something other than plain files and directories.
        """
        size = parse_json_output(self._call("stats", "--json", "--no-lock", entry))["total_size"]
        os.makedirs(directory, exist_ok=True)
        verify_free(directory, required_space(size), "a restore from the restic repository")
        self._call("restore", entry, "--target", directory, "--no-lock")
        try:
            require_plain_tree(directory)  # any host that shares the repository can have stored links
        except UnsafePathError as error:
            raise SnapshotError(f"The entry {entry[:8]} of the restic repository is not a backup: {error}.") from None


def _listed(snapshot: Snapshot, entry: Entry) -> Listed:
    """Combine a snapshot with the raft state in its entry's ``stored_numbers``, or else with only its revision."""
    numbers = stored_numbers(entry)[: len(RaftState._fields)]
    return Listed(snapshot, RaftState(*numbers) if numbers else RaftState(snapshot.revision))


def _snapshot_age(listed: Listed) -> Age:
    """Return the cluster IDs, raft state and time by which a listed snapshot is ordered."""
    return Age(listed.snapshot.ids, listed.state, listed.snapshot.time)


def _member_name(entry: Entry) -> str:
    """Return the member name in the snapshot file name of an entry, or an empty string if there is none."""
    return next((match[1] for match in map(_MEMBER.search, entry["paths"]) if match), "")
