# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a directory has of one cluster, though others have its name, and how much a member had at a moment."""

from __future__ import annotations

import contextlib
import dataclasses
import math
import typing as t

from ..._core.identity import Identity, known_ids, peer_addresses
from ..._data_directory.wal_tail import entries
from ..snapshot.files import Snapshot, SnapshotError, of_cluster, plain_name, snapshots
from ..snapshot.order import Age, read_state, sort_newest_first
from .pieces import Chain, Piece, chains_by_name, reached_at, read_piece, revisions_at
from .timeline import read_end

# --- What a directory has of each cluster with a name. Its ID tells a cluster from others, whatever they are called ---

_RENAMING = 3600.0  # seconds in which all members get the new name


class Kept(t.NamedTuple):
    """The archived log of a cluster, the newest chain last, and its snapshots, the newest first.

    Both are ordered by the cluster's state and not by their timestamps, see ``_snapshot.order``.
    """

    chains: tuple[Chain, ...]
    snapshots: tuple[Snapshot, ...]

    @property
    def ids(self) -> tuple[str, ...]:
        """All IDs that the cluster had, the last one first."""
        ids = [cluster_id for snapshot in self.snapshots for cluster_id in snapshot.ids]
        return tuple(dict.fromkeys([*ids, *(chain.cluster_id for chain in reversed(self.chains))]))

    @property
    def identity(self) -> Identity:
        """What the snapshots say of the cluster. Those of released versions only name the member that took them."""
        urls = [url for snapshot in self.snapshots for listed in snapshot.members.values() for url in listed]
        names = [name for snapshot in self.snapshots for name in (*snapshot.members, snapshot.member)]
        return Identity(known_ids(self.ids), peer_addresses(urls), tuple(dict.fromkeys(names)))


def kept_of(backups: str, cluster: str, ids: t.Collection[str]) -> Kept:
    """What there is of the cluster that had one of these IDs, or of the only one with this name.

    :raises SnapshotError: several have this name, and the IDs are unknown.
    """
    clusters = [kept for kept in kept_clusters(backups, cluster) if not ids or not set(ids).isdisjoint(kept.ids)]
    if len(clusters) > 1 and not ids:
        listed = ", ".join(kept.ids[0] for kept in clusters if kept.ids)
        raise SnapshotError(f"{backups} has backups of several clusters that are called {cluster}: {listed}.")
    return _sorted(
        [chain for kept in clusters for chain in kept.chains],
        [snapshot for kept in clusters for snapshot in kept.snapshots],
    )


def kept_clusters(backups: str, cluster: str) -> tuple[Kept, ...]:
    """The clusters that have, or had, this name. Each has what is from before it was renamed or restored, too.

    A name that is still in use is not a former one, but that of a cluster that was copied with its IDs.
    """
    rest, chains = list(snapshots(backups)), chains_by_name(backups)
    clusters = []
    while rest:
        own = list(of_cluster(rest[0].ids, rest)) or rest[:1]
        clusters.append(({cluster_id for snapshot in own for cluster_id in snapshot.ids}, own))
        rest = [snapshot for snapshot in rest if snapshot not in own]
    of_snapshots = {cluster_id for ids, _own in clusters for cluster_id in ids}
    others = {chain.cluster_id for of_name in chains.values() for chain in of_name} - of_snapshots
    clusters += [({cluster_id}, []) for cluster_id in sorted(others)]
    all_kept = [_under_any_name(plain_name(cluster), ids, own, chains) for ids, own in clusters]
    return tuple(kept for kept in all_kept if kept.chains or kept.snapshots)


def _under_any_name(
    name: str, ids: t.Container[str], taken: t.Sequence[Snapshot], chains: t.Mapping[str, t.Sequence[Chain]]
) -> Kept:
    """What a cluster has under a name and its former ones; nothing if it has never had it."""
    own = [(other, chain) for other, of_name in chains.items() for chain in of_name if chain.cluster_id in ids]
    spans = [(other, chain.pieces[0].until, chain.pieces[-1].until) for other, chain in own]
    # A snapshot that was made from the log has no ID. Its time is from before it was made.
    spans += [(plain_name(each.cluster), each.time if each.cluster_id else math.inf, each.time) for each in taken]
    begun = min((since for other, since, _until in spans if other == name), default=-math.inf)
    in_use = {other for other, _since, until in spans if other != name and until > begun + _RENAMING}
    return _sorted(
        [chain for other, chain in own if other not in in_use],
        [snapshot for snapshot in taken if plain_name(snapshot.cluster) not in in_use],
    )


def _sorted(chains: t.Sequence[Chain], taken: t.Iterable[Snapshot]) -> Kept:
    newest_first = sort_newest_first(taken, lambda snapshot: Age(snapshot.ids, read_state(snapshot), snapshot.time))
    if len(chains) > 1:
        ids = {snapshot.cluster_id: snapshot.ids for snapshot in newest_first}

        def age_of(chain: Chain) -> Age:
            return Age(ids.get(chain.cluster_id, (chain.cluster_id,)), read_end(chain), chain.pieces[-1].until)

        chains = sort_newest_first(chains, age_of)[::-1]
    return Kept(tuple(chains), tuple(newest_first))


# --- How much a member had at a moment, from its archived log. That of all members is compared before a restore ---


@dataclasses.dataclass(frozen=True)
class State:
    """The last entry in a member's log. ``revisions`` are those that it can have, see ``revisions_at``.

    The log with the highest term, and then index, has everything that was acknowledged. Without the term, a leader that
    was cut off could count as further than the others, with entries that no other member has.
    """

    term: int = 0
    index: int = 0
    revisions: tuple[int, int] = (0, 0)


def state_by(all_chains: t.Sequence[Chain], moment: float) -> State:
    """What a member had at a moment; zeros if that is not known.

    Only the chain of that time counts: in a restored cluster, indexes begin anew.
    """
    begun = [chain.pieces for chain in all_chains if chain.pieces[0].until <= moment]
    with contextlib.suppress(SnapshotError):
        if begun:
            pieces = next((each for each in reversed(begun) if moment <= each[-1].until), begun[-1])
            index = reached_at(pieces, moment)
            lowest, highest = revisions_at(pieces, index)
            highest = highest if moment <= pieces[-1].until else 0  # more may not be archived yet
            archived = sum(piece.until < moment for piece in pieces) + 1
            return State(_term_of(pieces[:archived], index), index, (lowest, highest))
    return State()


def _term_of(pieces: t.Sequence[Piece], index: int) -> int:
    """The term of an entry; 0 if these pieces do not have it. The last one with this index counts.

    :raises SnapshotError: a piece is damaged.
    """
    for piece in reversed(pieces):
        content, records = read_piece(piece.path)
        if content.first and content.first <= index:
            return max((term for number, term in entries(records) if number == index), default=0)
    return 0
