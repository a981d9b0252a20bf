# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a restore is pending, has served, or was replaced. This module does no I/O.

Plans, the choice of a restore's source and the status all use this decision.
"""

from __future__ import annotations

import enum
import typing as t

from ...module_utils._cluster.fencing_rules import PENDING_RESTORE
from ...module_utils._core.identity import Identity
from ...module_utils._core.lineage import History, Trace, has_successor_id
from ...module_utils._core.model import ObservedHost, ServerAtLeftBehindAddress

_RESTORED_TERM = 1  # the raft term of restored data; the first leader begins the second term


class RestoreState(enum.Enum):
    """What has become of the restore that created a cluster, as far as the observed hosts show."""

    PENDING = "pending"
    """The cluster has never had a quorum, so the previous cluster may serve again."""

    SERVED = "served"
    """The cluster may have acknowledged writes. A cluster that was never restored also has this state."""

    REPLACED = "replaced"
    """The cluster has never had a quorum, and a later restore has served. Completing this restore would lose writes."""


def judge_restores(observed: t.Collection[ObservedHost]) -> dict[str, RestoreState]:
    """Return the state of each cluster that has data on the hosts, by cluster ID."""
    with_data = [host for host in observed if host.data.cluster_id]
    serving_ids = {server.cluster_id for server in collect_servers(observed).values() if server.has_quorum}
    unused_ids = {host.data.cluster_id for host in with_data if _shows_no_quorum(host)}
    unused_ids -= serving_ids | {host.data.cluster_id for host in with_data if _shows_quorum(host)}
    served = [host for host in with_data if host.data.cluster_id not in unused_ids]

    states = {host.data.cluster_id: RestoreState.SERVED for host in served}
    for cluster_id in unused_ids:
        own = [host for host in with_data if host.data.cluster_id == cluster_id]
        is_fenced = any(host.fence is not None and host.fence.stop for host in own)
        is_overtaken = any(has_successor_id(cluster_id, serving_id) for serving_id in serving_ids)
        is_replaced = is_fenced or is_overtaken or any(_is_restored_later(other, own[0]) for other in served)
        states[cluster_id] = RestoreState.REPLACED if is_replaced else RestoreState.PENDING
    return states


def find_unused_ids(observed: t.Collection[ObservedHost]) -> set[str]:
    """Return the IDs of the pending and the replaced restores, whose data has no write of its own."""
    return {cluster_id for cluster_id, state in judge_restores(observed).items() if state is not RestoreState.SERVED}


def collect_servers(observed: t.Iterable[ObservedHost]) -> dict[str, ServerAtLeftBehindAddress]:
    """Return the most informative answer from each address. A server may reject the hosts that it does not know."""
    servers = [server for host in observed for server in host.internal.servers_at_left_behind_addresses]
    servers.sort(key=lambda server: (server.has_quorum is not False, server.cluster_id))
    return {server.address: server for server in servers}


def _shows_no_quorum(host: ObservedHost) -> bool:
    """Return whether a host has restored data that has never been part of a quorum.

    If the first leader has committed nothing, the term has advanced, and only fencing sees that the restore is pending.
    """
    is_held_back = host.fence is not None and host.fence.doubt == PENDING_RESTORE
    return bool(host.data.restored) and (host.data.last_term == _RESTORED_TERM or is_held_back)


def _shows_quorum(host: ObservedHost) -> bool:
    """Return whether a host shows that its cluster has had a quorum. The WAL of a healthy server may not be read."""
    has_had_leader = host.data.last_term > _RESTORED_TERM and not _shows_no_quorum(host)
    return has_had_leader or (host.local is not None and host.local.healthy)


def _is_restored_later(host: ObservedHost, other: ObservedHost) -> bool:
    """Return whether a host's data is from a later restore of the same cluster than the other host's data."""
    history = History(map(_read_trace, (host, other)))
    cluster_id, other_id = host.data.cluster_id, other.data.cluster_id
    if cluster_id in history.ancestors(other_id):
        return False
    # Two attempts that share no host do not know of each other, so their IDs may be in any order.
    is_later_relative = cluster_id in history.family([other_id]) and host.data.restored > other.data.restored
    return is_later_relative or bool(history.is_newer(cluster_id, other_id))


def _read_trace(host: ObservedHost) -> Trace:
    """Return the past of a host's cluster. A member that has joined after a restore only has it in its fence record."""
    ids = tuple(dict.fromkeys((*host.data.ids, *host.fence_record.former_ids)))
    return Trace(Identity(ids), host.data.branches)
