# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan a stop from the status, which is also available for clusters that the planner would refuse."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import evaluate_quorum_gate
from ...module_utils._core.model import Member, ObservedHost
from .._desired.variables import observed_cluster_id
from .status.status import ClusterStatus


@dataclasses.dataclass(frozen=True)
class StoppingHost:
    """A host whose server the run stops.

    :ivar members: the members of its cluster, as this host sees them. Empty if they are unknown.
    :ivar healthy_ids: the IDs of the members that have passed a health check from this host.
    :ivar is_confirmed: the host's ``etcd_stop``.
    """

    observed: ObservedHost
    members: tuple[Member, ...] = ()
    healthy_ids: frozenset[str] = frozenset()
    is_confirmed: bool = False


@dataclasses.dataclass(frozen=True)
class StopPlan:
    """What the tasks of a stop need to know. ``modules/stop_plan.yml`` describes the fields."""

    leaders: tuple[str, ...]
    consequence: str
    needs_confirmation: bool


def plan_stop(
    clusters: t.Sequence[ClusterStatus], hosts: t.Mapping[str, StoppingHost], *, has_limit: bool, check_mode: bool
) -> StopPlan:
    """Plan the stop of these hosts. A limit confirms the choice of hosts, but not the end of a quorum."""
    if has_limit:
        effects = filter(None, (_describe_lost_quorum(cluster, hosts) for cluster in clusters))
        consequence = " ".join(effects)
    else:
        consequence = f"This would stop all servers of {', '.join(map(_describe_cluster, clusters))}."
    is_confirmed = all(host.is_confirmed for host in hosts.values())
    return StopPlan(
        leaders=tuple(row.host for cluster in clusters for row in cluster.rows if row.role == "leader"),
        consequence=consequence,
        needs_confirmation=bool(consequence) and not (check_mode or is_confirmed),
    )


def _describe_cluster(cluster: ClusterStatus) -> str:
    hosts = ", ".join(row.host for row in cluster.rows if row.host)
    return f"cluster {cluster.name} ({hosts})"


def _describe_lost_quorum(cluster: ClusterStatus, hosts: t.Mapping[str, StoppingHost]) -> str:
    """Return a sentence if the stop ends the cluster's quorum or may end it, and otherwise an empty string."""
    names = [row.host for row in cluster.rows if row.host in hosts and _may_vote(hosts[row.host].observed)]
    stopping = [hosts[name] for name in names]
    subject = f"Stopping {', '.join(names)}"
    for host in stopping:
        if not host.members:
            return f"{subject} may end the quorum of cluster {cluster.name}, whose other members cannot be checked."
        # The hosts may be in several clusters, for example after a restore.
        same_cluster = [
            each for each in stopping if observed_cluster_id(each.observed) == observed_cluster_id(host.observed)
        ]
        remaining_ids = host.healthy_ids - {each.observed.member_id for each in same_cluster}
        is_serving = remaining_ids != host.healthy_ids
        gate = evaluate_quorum_gate(host.members, remaining_ids, host.observed.member_id, self_healthy=is_serving)
        if gate.downtime or not gate.passes:
            voters = [member for member in host.members if not member.is_learner]
            remaining = sum(member.id in remaining_ids for member in voters)
            count = f"healthy voters that would remain: {remaining} of {len(voters)}"
            return f"{subject} would end the quorum of cluster {cluster.name} ({count})."
    return ""


def _may_vote(observed: ObservedHost) -> bool:
    """Return whether a server runs on the host that is not known to be a learner or a proxy."""
    if observed.process is None:
        return bool(observed.service.main_pid)
    status = observed.local.status if observed.local is not None else None
    return not observed.process.proxy and not (status is not None and status.is_learner)
