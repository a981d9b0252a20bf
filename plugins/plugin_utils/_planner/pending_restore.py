# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize a restore that has not taken effect, and the left-behind members that it would displace.

A restore is pending from the moment at which a host has the restored data until the restored cluster first has a
quorum. The previous cluster may serve again in the meantime, so each run that would complete the restore has to ask.
This module does no I/O.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.errors import Problem
from ...module_utils._core.left_behind_members import LeftBehindMember, select_left_behind
from ...module_utils._core.lineage import continues_any_cluster
from ...module_utils._core.model import ObservedHost
from ...module_utils._core.settings.data_directories import is_staging_path
from ...module_utils._core.text import escape_unprintable, format_extra_vars_option
from .left_behind_members import merge_records
from .messages import Message, PlanWarning
from .refusals import make_refusal
from .restore_state import RestoreState, collect_servers, judge_restores
from .view import ClusterView


@dataclasses.dataclass(frozen=True)
class UnusedRestore:
    """A restored cluster that has never had a quorum, as far as the observed hosts show.

    :ivar hosts: the hosts on which the restored data is in place.
    :ivar time: when the first of these hosts got the data, in seconds since the epoch.
    :ivar left_behind: the previous members that the restore has recorded.
    """

    cluster_id: str
    state: RestoreState
    hosts: tuple[str, ...]
    time: int
    left_behind: tuple[LeftBehindMember, ...]


def find_unused_restores(
    observed: t.Mapping[str, ObservedHost], other_hosts: t.Iterable[ObservedHost] = ()
) -> list[UnusedRestore]:
    """Return the pending and the replaced restores on the hosts. Interrupted attempts can leave several.

    :param other_hosts: hosts that only help to judge the restores.
    """
    placed = {host: each for host, each in observed.items() if not is_staging_path(each.data.path)}
    servers = collect_servers(observed.values())
    restores = []
    for cluster_id, state in sorted(judge_restores([*placed.values(), *other_hosts]).items()):
        own = {host: each for host, each in placed.items() if each.data.cluster_id == cluster_id}
        if state is RestoreState.SERVED or not own:
            continue
        own_addresses = {address for address, server in servers.items() if server.cluster_id == cluster_id}
        left_behind = select_left_behind(merge_records(own.values(), cluster_id), (), own_addresses)
        time = min((each.data.restored for each in own.values() if each.data.restored), default=0)
        restores.append(UnusedRestore(cluster_id, state, tuple(own), time, tuple(left_behind)))
    return restores


def find_serving_members(
    left_behind: t.Iterable[LeftBehindMember], observed: t.Collection[ObservedHost], replaced_ids: t.Iterable[str] = ()
) -> dict[LeftBehindMember, str]:
    """Return the cluster ID of each left-behind member that may accept writes under an ID of this cluster.

    :param replaced_ids: further IDs of the cluster, which the hosts no longer have in their data.
    """
    known_ids = set(replaced_ids) | {
        cluster_id
        for host in observed
        for cluster_id in (
            *host.data.ids,
            *host.fence_record.former_ids,
            *(host.fence.related_ids if host.fence else ()),
        )
    }
    # A host that has only received restored data has no fencing yet that would report the ID of a later restore.
    serving_ids = {
        address: server.cluster_id
        for address, server in collect_servers(observed).items()
        if server.cluster_id and server.has_quorum is not False and continues_any_cluster(known_ids, server.cluster_id)
    }
    return {member: serving_ids[member.address] for member in left_behind if member.address in serving_ids}


def describe_members(cluster_ids: t.Mapping[LeftBehindMember, str]) -> str:
    """Format members with the cluster IDs that they have answered."""
    distinct_ids = ", ".join(sorted(set(cluster_ids.values())))
    return escape_unprintable(f"{', '.join(map(str, cluster_ids))}, with the cluster ID {distinct_ids}")


def warn_of_unidentified_servers(view: ClusterView, left_behind: t.Iterable[LeftBehindMember]) -> t.Iterator[Message]:
    """Warn of each server at a left-behind member's address that may or may not be that member."""
    servers = collect_servers(view.observed.values())
    for member in left_behind:
        server = servers.get(member.address)
        if server is None:
            continue
        if not server.cluster_id:
            yield PlanWarning(
                f"the server at the address of {member} cannot be identified ({escape_unprintable(server.rejection)}). "
                "If that server is the member and serves clients, their writes are lost"
            )
        elif server.has_quorum is not False and not find_serving_members([member], view.observed.values()):
            yield PlanWarning(
                f"the server at the address of {member} serves the unknown cluster "
                f"{escape_unprintable(server.cluster_id)}. If that cluster is another restore, its writes are lost"
            )


def refuse_displacement(view: ClusterView, serving: t.Mapping[LeftBehindMember, str]) -> Problem:
    """Return the refusal to displace a cluster that serves, which etcd_allow_data_loss overrides."""
    restores = find_unused_restores(view.observed)
    names = [desired.name for desired in view.desired if any(desired.host in restore.hosts for restore in restores)]
    if any(restore.state is RestoreState.REPLACED for restore in restores):
        code = "data-would-be-lost/replaced"
    else:
        code = "data-would-be-lost/pending" if restores else "data-would-be-lost/left-behind"
    option = format_extra_vars_option("etcd_replace_members", names)
    return make_refusal(code, view.options.cluster, members=describe_members(serving), option=option)


def check_completion(view: ClusterView) -> t.Iterator[Message]:
    """Check a start of the cluster ``view.cluster_id``, which completes that cluster's restore if it is unused."""
    for restore in find_unused_restores(view.observed):
        if restore.cluster_id != view.cluster_id:
            continue
        yield PlanWarning(f"as far as the observed hosts show, this start completes a {restore.state.value} restore")
        yield from warn_of_unidentified_servers(view, restore.left_behind)
        serving = find_serving_members(restore.left_behind, view.observed.values())
        if serving:
            refusal = refuse_displacement(view, serving)
            yield PlanWarning(refusal.reason) if view.options.allow_data_loss else refusal
