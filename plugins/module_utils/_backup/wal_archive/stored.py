# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the backups of one cluster in a backup directory, and read a member's raft state at a point in time."""

from __future__ import annotations

import contextlib
import dataclasses
import math
import typing as t

from ..._core.identity import Identity
from ..._core.lineage import Age, History, Trace, sort_newest_first
from ..._data_directory.wal_tail import entry_indexes_and_terms
from ..snapshot.files import Snapshot, SnapshotError, list_local_snapshots, safe_file_name
from ..snapshot.order import read_position
from .pieces import Chain, Piece, chains_by_name, last_index_at, read_piece, revisions_at
from .timeline import read_end

# --- Group the backups in a directory by cluster. Clusters are distinguished by ID, whatever their names are ---

_RENAME_WINDOW_SECONDS = 3600.0  # the time within which all members of a renamed cluster use the new name


class ClusterBackups(t.NamedTuple):
    """The backups of a cluster: its WAL archive, the newest chain last, and its snapshots, the newest first.

    Both are ordered by the cluster's history and not by their timestamps, see ``lineage.sort_newest_first``.
    """

    chains: tuple[Chain, ...]
    snapshots: tuple[Snapshot, ...]

    @property
    def ids(self) -> tuple[str, ...]:
        """The cluster IDs in these backups, without duplicates."""
        ids = [cluster_id for snapshot in self.snapshots for cluster_id in snapshot.ids]
        return tuple(dict.fromkeys([*ids, *(chain.cluster_id for chain in reversed(self.chains))]))

    @property
    def traces(self) -> list[Trace]:
        """What each snapshot and each chain shows about its cluster."""
        chains = [
            Trace(Identity((chain.cluster_id,)), first=chain.pieces[0].until, last=chain.pieces[-1].until)
            for chain in self.chains
        ]
        return [*(snapshot.trace for snapshot in self.snapshots), *chains]

    def within(self, periods: t.Mapping[str, float]) -> ClusterBackups:
        """Return the backups of the clusters in ``periods``, each up to the time that is given for its cluster."""
        chains = []
        for chain in self.chains:
            end = periods.get(chain.cluster_id)
            if end is not None:
                # The piece that spans the end has the last writes before it.
                pieces = chain.pieces[: sum(piece.until < end for piece in chain.pieces) + 1]
                chains.append(dataclasses.replace(chain, pieces=pieces))
        taken = [each for each in self.snapshots if each.time < periods.get(each.trace.cluster_id, -math.inf)]
        return ClusterBackups(tuple(chains), tuple(taken))

    def split_by_id(self) -> list[ClusterBackups]:
        """Return the backups of each cluster ID separately."""
        cluster_ids = dict.fromkeys(trace.cluster_id for trace in self.traces)
        return [self.within({cluster_id: math.inf}) for cluster_id in cluster_ids]


def find_cluster_backups(backups: str, cluster: str, ids: t.Sequence[str]) -> ClusterBackups:
    """Return the sorted backups in a directory that belong to a cluster which has or had the name ``cluster``.

    :param ids: the cluster's current ID and its previous IDs. May be empty if only one cluster has that name.
    :raises SnapshotError: ``ids`` is empty, and several clusters have this name.
    """
    families = [kept for kept in list_cluster_backups(backups, cluster) if not ids or not set(ids).isdisjoint(kept.ids)]
    found = _sort_backups(
        [chain for kept in families for chain in kept.chains],
        [snapshot for kept in families for snapshot in kept.snapshots],
    )
    history = History([*found.traces, Trace(Identity(tuple(ids)))])
    chosen = list(ids[:1]) or history.current_clusters()
    if len(chosen) > 1:
        raise SnapshotError(
            f"{backups} has backups of several clusters that are called {cluster}: {', '.join(chosen)}."
        )
    return found.within(history.own_periods(chosen[0])) if chosen else found


def list_cluster_backups(backups: str, cluster: str) -> tuple[ClusterBackups, ...]:
    """Return the backups in a directory for each family of clusters that has or had the name ``cluster``.

    A family is all clusters that restores connect, including copies.

    A family's backups under another name are included if they end at most ``_RENAME_WINDOW_SECONDS`` after the first
    backup under ``cluster``, as after a rename. A name with later backups belongs to a cluster that was copied with its
    IDs, and is left out.
    """
    taken, chains = list_local_snapshots(backups), chains_by_name(backups)
    history = History(snapshot.trace for snapshot in taken)
    cluster_ids = [snapshot.trace.cluster_id for snapshot in taken]
    cluster_ids += sorted(chain.cluster_id for of_name in chains.values() for chain in of_name)
    families = dict.fromkeys(frozenset(history.family([cluster_id])) for cluster_id in dict.fromkeys(cluster_ids))
    clusters = [(ids, [snapshot for snapshot in taken if snapshot.trace.cluster_id in ids]) for ids in families]
    all_kept = [_collect_backups_across_renames(safe_file_name(cluster), ids, own, chains) for ids, own in clusters]
    return tuple(kept for kept in all_kept if kept.chains or kept.snapshots)


def _collect_backups_across_renames(
    name: str, ids: t.Container[str], taken: t.Sequence[Snapshot], chains: t.Mapping[str, t.Sequence[Chain]]
) -> ClusterBackups:
    """Return the sorted backups of one cluster under ``name`` and under the names that it had before a rename.

    :param taken: the cluster's snapshots. They are not filtered by ``ids``.
    :param chains: the chains of all clusters, by cluster name in the form that file names use.
    """
    own = [(other, chain) for other, of_name in chains.items() for chain in of_name if chain.cluster_id in ids]
    spans = [(other, chain.pieces[0].until, chain.pieces[-1].until) for other, chain in own]
    # A snapshot from a WAL replay has no cluster ID. Its time is the restored point in time, not when it was created.
    spans += [(safe_file_name(each.cluster), each.time if each.cluster_id else math.inf, each.time) for each in taken]
    begun = min((since for other, since, _until in spans if other == name), default=-math.inf)
    in_use = {other for other, _since, until in spans if other != name and until > begun + _RENAME_WINDOW_SECONDS}
    return _sort_backups(
        [chain for other, chain in own if other not in in_use],
        [snapshot for snapshot in taken if safe_file_name(snapshot.cluster) not in in_use],
    )


def _sort_backups(chains: t.Sequence[Chain], taken: t.Sequence[Snapshot]) -> ClusterBackups:
    """Return the backups sorted by history and position: the newest snapshot first, and the newest chain last."""
    history = History(snapshot.trace for snapshot in taken)
    newest_first = sort_newest_first(taken, lambda snapshot: Age((), read_position(snapshot), snapshot.time), history)
    return ClusterBackups(sort_chains(chains, history), tuple(newest_first))


def sort_chains(chains: t.Sequence[Chain], history: History | None = None) -> tuple[Chain, ...]:
    """Sort chains by history and position, the newest chain last. This reads the last pieces of several chains."""
    if len(chains) < 2:
        return tuple(chains)
    return tuple(
        sort_newest_first(chains, lambda chain: Age((), read_end(chain), chain.pieces[-1].until), history)[::-1]
    )


# --- A member's raft state at a point in time. A restore compares the states of all members ---


@dataclasses.dataclass(frozen=True)
class State:
    """The last entry in a member's WAL. ``revisions`` are the bounds of its revision, see ``revisions_at``.

    The WAL with the highest term, and then the highest index, has all acknowledged writes. By index alone, a leader
    that was cut off could appear to be ahead, with entries that no other member has.
    """

    term: int = 0
    index: int = 0
    revisions: tuple[int, int] = (0, 0)
    cluster_id: str = ""


def state_at(all_chains: t.Sequence[Chain], moment: float) -> State:
    """Return a member's raft term, raft index and range of possible revisions at the time ``moment``.

    Only one chain counts, because raft indexes start again in a restored cluster: the last chain that covers this time,
    or else the last chain that began before it. If that chain ends before ``moment``, the highest revision is 0
    (unknown), because later entries may not be archived yet.

    The state is all zeros if no chain had begun by then, a piece is damaged, or no archiver was reading the WAL at that
    time.
    """
    begun = [chain for chain in all_chains if chain.pieces[0].until <= moment]
    with contextlib.suppress(SnapshotError):
        if begun:
            chain = next((each for each in reversed(begun) if moment <= each.pieces[-1].until), begun[-1])
            pieces = chain.pieces
            index = last_index_at(pieces, moment)
            lowest, highest = revisions_at(pieces, index)
            highest = highest if moment <= pieces[-1].until else 0  # later entries may not be archived yet
            archived = sum(piece.until < moment for piece in pieces) + 1
            return State(_entry_term(pieces[:archived], index), index, (lowest, highest), chain.cluster_id)
    return State()


def _entry_term(pieces: t.Sequence[Piece], index: int) -> int:
    """Return the term of the last written entry with this raft index, or 0 if there is no such entry.

    Only the last piece whose entries begin at or before ``index`` is searched, because it replaces the entries of
    earlier pieces.
    """
    for piece in reversed(pieces):
        content, records = read_piece(piece.path)
        if content.first and content.first <= index:
            return max((term for number, term in entry_indexes_and_terms(records) if number == index), default=0)
    return 0
