# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Summarize the backups in a host's backup directory for an observation."""

from __future__ import annotations

import dataclasses
import typing as t

from .._backup.snapshot.files import is_intact
from .._backup.spans import merge_spans, own_spans
from .._backup.wal_archive.pieces import intact_chains, restorable_spans
from .._backup.wal_archive.stored import ClusterBackups, State, list_cluster_backups, state_at
from .._core.identity import Identity
from .._core.lineage import History, Trace
from .._core.model import ObservedBackup


class Summaries(t.NamedTuple):
    """The backups of the host's cluster, the same backups for each of its IDs, and the backups of other clusters."""

    own: ObservedBackup | None = None
    parts: tuple[ObservedBackup, ...] = ()
    others: tuple[ObservedBackup, ...] = ()


def summarize_backups(directory: str, cluster: str, own: Trace, *, verifies: bool, moment: float | None) -> Summaries:
    """Summarize the backups of the clusters that have had the name ``cluster``.

    If the host's cluster has no backups there, the cluster with the latest backup takes its place.

    :param own: what the host's data shows about its cluster.
    :param verifies: whether to skip and list damaged snapshots, until an intact snapshot is found.
    :param moment: the time for which the position of each intact WAL archive is wanted, if any.
    """
    groups = [group for family in list_cluster_backups(directory, cluster) for group in family.split_by_id()]
    if not groups:
        return Summaries()
    summaries = {
        group.ids[0] if group.ids else "": _summarize(group, verifies=verifies, moment=moment) for group in groups
    }
    history = History([own, *(trace for group in groups for trace in group.traces)])
    chosen = next(
        cluster_id
        for cluster_id in (own.cluster_id, *history.current_clusters(), *summaries)
        if not summaries.keys().isdisjoint(history.own_periods(cluster_id))
    )
    periods = history.own_periods(chosen)
    parts = tuple(summaries[cluster_id] for cluster_id in periods if cluster_id in summaries)
    others = [summary for cluster_id, summary in summaries.items() if cluster_id not in periods]
    others.sort(key=lambda summary: summary.time, reverse=True)
    if len(parts) == 1:
        return Summaries(parts[0], (), tuple(others))
    whole = dataclasses.replace(
        next((part for part in parts if part.path), parts[0]),
        count=sum(part.count for part in parts),
        damaged=tuple(path for part in parts for path in part.damaged),
        moments=merge_spans(span for part in parts for span in own_spans(part, periods)),
        identity=history.summarize(chosen).identity,
    )
    return Summaries(whole, parts, tuple(others))


def _summarize(kept: ClusterBackups, *, verifies: bool, moment: float | None) -> ObservedBackup:
    """Summarize the backups of one cluster ID: its newest snapshot, and the points in time that can be restored."""
    all_chains, newest_first = kept.chains, list(kept.snapshots)
    damaged = []
    while verifies and newest_first and not is_intact(newest_first[0].path):
        damaged.append(newest_first.pop(0).path)
    newest = newest_first[0] if newest_first else None
    state = State()
    if moment:
        all_chains = intact_chains(all_chains, newest_first, moment)
        state = state_at(all_chains, moment)
    shown = ("path", "member", "time", "revision", "size", "version", "proven", "has_peer_tls", "compaction")
    merged = History(kept.traces).summarize(kept.traces[0].cluster_id)
    return ObservedBackup(
        **{name: getattr(newest, name) for name in shown if newest is not None},
        proven_at=max((snapshot.time for snapshot in newest_first if snapshot.proven), default=0.0),
        unproven=newest.problem if newest is not None else "",
        count=len(newest_first),
        damaged=tuple(damaged),
        moments=restorable_spans(all_chains, newest_first),
        term=state.term,
        reached=state.index,
        revisions=state.revisions,
        identity=Identity(kept.ids, merged.identity.addresses, merged.identity.members),
        branches=tuple(dict.fromkeys(branch for snapshot in kept.snapshots for branch in snapshot.branches)),
    )
