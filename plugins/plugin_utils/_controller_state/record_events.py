# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make a directory's next record from its previous record and from what has happened. This module does no I/O.

An unknown fact erases nothing, and a compaction is only recorded once members have it. Three facts are recorded
beforehand, because they matter if the run fails: the owner of a CA directory, the addresses of joining hosts, and the
ID of a restore.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.identity import Identity, known_ids
from ...module_utils._core.lineage import has_successor_id
from ...module_utils._core.settings.compaction import Compaction
from .ownership_evidence import NamedCluster

AnyIdentity = t.TypeVar("AnyIdentity", bound=Identity)


@dataclasses.dataclass(frozen=True)
class Observed:
    """A run has accepted a plan for the observed cluster.

    :ivar is_complete: whether the run knows all members. If not, the record loses no member, and only gets another
        current ID from a cluster that has replaced the recorded cluster.
    """

    cluster: NamedCluster
    is_complete: bool = True


@dataclasses.dataclass(frozen=True)
class Assigned:
    """The user has said that a directory is the cluster's.

    :ivar former: the cluster's record in the directory that it has used so far.
    """

    cluster: NamedCluster
    former: NamedCluster | None = None


@dataclasses.dataclass(frozen=True)
class IdsReported:
    """The hosts of a restore have reported their IDs, which may be older than the recorded IDs."""

    cluster: NamedCluster


@dataclasses.dataclass(frozen=True)
class RestoreBegun:
    """A host is about to get restored data with this ID. The ID comes last, because the restore may still fail."""

    name: str
    cluster_id: str


@dataclasses.dataclass(frozen=True)
class StepDone:
    """A step has removed a member, or a server that it has started has become healthy.

    :ivar outdated: the names and addresses that no member has any more.
    :ivar compaction: what the members of the cluster ``cluster_id`` have now, or ``None`` if that is unknown.
    :ivar is_first_start: whether the cluster serves for the first time.
    """

    name: str
    outdated: Identity = dataclasses.field(default_factory=Identity)
    cluster_id: str = ""
    compaction: Compaction | None = None
    is_first_start: bool = False


@dataclasses.dataclass(frozen=True)
class Destroyed:
    """The cluster has no data any more. Its IDs stay, because a restore finds its backups by them."""


Event = Observed | Assigned | IdsReported | RestoreBegun | StepDone | Destroyed


def next_record(previous: NamedCluster | None, event: Event) -> NamedCluster | None:
    """Return the record after an event. ``None`` stands for a directory without a record."""
    match event:
        case Observed():
            return _apply_observation(previous, event)
        case Assigned(cluster, former) if previous is None or not cluster.claims_to_be(previous):
            # Empty hosts cannot report that the cluster has had data, so the previous record must say it.
            return _merge(cluster, (former or previous) if cluster.is_empty else None)
        case IdsReported(cluster) if previous is None:
            return _merge(cluster, None)
        case IdsReported(cluster) if previous and cluster.shares_id(previous):
            return dataclasses.replace(previous, ids=known_ids((*cluster.ids, *previous.ids)))
        case RestoreBegun(name, cluster_id) if previous and previous.cluster == name:
            successor_ids = [cluster_id for each in previous.ids if has_successor_id(each, cluster_id)]
            return dataclasses.replace(previous, ids=known_ids((*previous.ids, *successor_ids)))
        case StepDone(name) if previous and previous.cluster == name:
            return _apply_step(previous, event)
        case Destroyed() if previous and previous.has_data:
            return dataclasses.replace(previous, is_empty=True)
    return previous


def _apply_observation(previous: NamedCluster | None, observed: Observed) -> NamedCluster:
    cluster = observed.cluster
    if previous is None or observed.is_complete:
        return _merge(cluster, previous)
    if previous.ids and previous.ids[0] in cluster.ids[1:]:
        return with_members(_merge(cluster, previous), previous)
    return with_members(previous, cluster) if cluster.shares_id(previous) else previous


def _apply_step(previous: NamedCluster, step: StepDone) -> NamedCluster:
    record = without_members(previous, step.outdated)
    if step.is_first_start:
        ids = known_ids([step.cluster_id]) or record.ids
        record = _merge(dataclasses.replace(record, ids=ids, is_empty=False), record)
    if step.compaction is not None and step.cluster_id in record.ids[:1]:
        record = dataclasses.replace(record, compaction=step.compaction)
    return record


def _merge(cluster: NamedCluster, previous: NamedCluster | None) -> NamedCluster:
    """Return the cluster with the IDs and inventory files of the ``previous`` record added.

    The record of another cluster, such as a destroyed predecessor, adds nothing once the cluster has its own ID. Empty
    hosts never make a record forget that its cluster has data, or where its members may still run.
    """
    ids, inventories = cluster.ids, cluster.inventories
    if previous is not None and cluster.is_same(previous):
        ids, inventories = known_ids((*ids, *previous.ids)), tuple(sorted({*inventories, *previous.inventories}))
    elif previous is not None and not ids:
        ids = previous.ids
    if previous is not None and cluster.compaction is None and not set(ids).isdisjoint(previous.ids):
        cluster = dataclasses.replace(cluster, compaction=previous.compaction)
    is_empty = cluster.is_empty and bool(ids) and not (previous is not None and previous.has_data)
    merged = dataclasses.replace(cluster, ids=ids, inventories=inventories, is_empty=is_empty)
    return with_members(merged, previous) if cluster.is_empty and previous is not None and previous.has_data else merged


def with_members(cluster: NamedCluster, added: Identity) -> NamedCluster:
    """Return the cluster with further member names and addresses."""
    return dataclasses.replace(
        cluster,
        addresses=tuple(sorted({*cluster.addresses, *added.addresses})),
        members=tuple(sorted({*cluster.members, *added.members})),
    )


def without_members(cluster: AnyIdentity, removed: Identity) -> AnyIdentity:
    """Return the cluster without some member names and addresses."""
    return dataclasses.replace(
        cluster,
        addresses=tuple(address for address in cluster.addresses if address not in removed.addresses),
        members=tuple(name for name in cluster.members if name not in removed.members),
    )
