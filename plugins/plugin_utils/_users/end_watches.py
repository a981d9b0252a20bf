# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the markers that surround a reduction of read access. This module does no I/O.

Users change after the turns of a plan. If the change reduces read access, the cluster is therefore planned once more,
and that plan restarts the marked members. After an interruption, the next run does the same. If the task for users
reports that it has reduced no access, the previous markers are put back, and the second plan restarts nothing.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import listed_members, tolerates_restart
from .._desired.spec_fields import cluster_values
from .._inputs.cluster import Cluster
from .._planner.clients.open_watches import ENDS_WATCHES, find_missed_marker, has_old_watches
from .._planner.plan import CONVERGE, HostPlan, Plan
from .._planner.planned_changes import PlannedChange
from .._planner.planned_work import MARKER, PlanRecord
from .._planner.users import AccessReduction
from .plan_users import find_access_reduction, find_accounts, with_planned_users

_NEW_CLUSTER_KINDS = ("bootstrap", "resume")
_NEEDS_DOWNTIME = (
    "a restart would interrupt writes, so open watches continue unless you add -e etcd_allow_downtime=true"
)


def with_users_and_markers(
    hosts: t.Sequence[HostPlan],
    cluster: Cluster,
    cluster_plan: Plan,
    records: t.Mapping[str, PlanRecord],
    now: float,
    *,
    install_only: bool,
) -> list[HostPlan]:
    """Return the hosts' plans with only the users that change, and with the markers that the members need.

    :param records: by cluster name, the record of the run's previous plan.
    :param now: the controller's Unix time.
    """
    earlier = records.get(cluster.name, PlanRecord()) if cluster.round else PlanRecord()
    if any(work.stage == MARKER for work in earlier.work_before_next_plan):  # the run has changed the users already
        return [dataclasses.replace(host, users=False, user_names=()) for host in hosts]
    hosts = with_planned_users(hosts, cluster, cluster_plan)
    is_new = (earlier.kind or cluster_plan.kind) in _NEW_CLUSTER_KINDS
    if is_new or cluster.operation != CONVERGE or install_only:
        return list(hosts)
    if any(host.again for host in hosts) and find_accounts(cluster, cluster_plan) is None:
        return list(hosts)  # the next plan decides, because it can read the users
    staying = [spec.host for spec in cluster.specs if not spec.is_leaving and spec.host not in cluster_plan.proxies]
    missed = _find_missed_markers(cluster, staying)
    may_reduce = find_access_reduction(cluster, cluster_plan, hosts) is not None
    first = dict.fromkeys(staying, _make_marker(cluster, now)) if may_reduce else missed
    markers = {host: {**marker, "missed": missed.get(host, {})} for host, marker in first.items()}
    if not markers:
        return list(hosts)
    return [
        dataclasses.replace(host, access_marker=markers.get(host.desired.host, {}), ends_watches=True) for host in hosts
    ]


def _make_marker(cluster: Cluster, now: float) -> dict[str, t.Any]:
    """Return a marker that is later than all observed markers, even if the controller's clock is behind."""
    latest = max(observed.internal.access_marker.users_changed_at for observed in cluster.observed.values())
    member_ids = [member.id for member in listed_members(cluster.observed.values())]
    return {"users_changed_at": max(now, latest + 1), "member_ids": member_ids}


def _find_missed_markers(cluster: Cluster, hosts: t.Iterable[str]) -> dict[str, dict[str, t.Any]]:
    """Return the marker for each host that was absent, or had failed, when an earlier run reduced access."""
    missed = {host: find_missed_marker(cluster.observed[host], cluster.observed.values()) for host in hosts}
    return {
        host: {"users_changed_at": marker.users_changed_at, "member_ids": list(marker.member_ids)}
        for host, marker in missed.items()
        if marker is not None
    }


def note_unreached_watches(cluster: Cluster) -> t.Iterator[str]:
    """Yield a note if a reduction of access is unfinished, and the run cannot finish it on all members."""
    if cluster.operation == CONVERGE and cluster.absent and any(map(has_old_watches, cluster.observed.values())):
        absent = ", ".join(host.host for host in cluster.absent)
        yield f"clients that have lost access may still be served by {absent}, until a run includes all members"


def list_marker_changes(cluster: Cluster, cluster_plan: Plan, hosts: t.Sequence[HostPlan]) -> t.Iterator[PlannedChange]:
    """Yield the markers, and the restarts that the next plan of this run will have."""
    members = listed_members(cluster.observed.values())
    allows_downtime = cluster_values(cluster.specs).allow_downtime
    reduction = find_access_reduction(cluster, cluster_plan, hosts) or AccessReduction(is_certain=False)
    for plan in (plan for plan in hosts if plan.access_marker):
        host = plan.desired.host
        is_certain = reduction.is_certain or bool(plan.access_marker["missed"])
        purpose = _describe_marker(cluster, reduction.replaced_logins, is_certain=is_certain)
        if allows_downtime or tolerates_restart(members, cluster.observed[host].member_id):
            yield PlannedChange("server-files", "marker", (host,), purpose, is_certain)
            condition = "if the quorum allows it" if is_certain else "only if read access is reduced"
            description = f"afterwards, one at a time and {condition}, {ENDS_WATCHES}"
            yield PlannedChange("server-restart", "etcd", (host,), description, certain=False, verb="restart")
        else:
            yield PlannedChange("server-files", "marker", (host,), f"{purpose}; {_NEEDS_DOWNTIME}", is_certain)


def _describe_marker(cluster: Cluster, replaced_logins: t.Sequence[str], *, is_certain: bool) -> str:
    purpose = f"records {'that' if is_certain else 'whether'} read access is reduced"
    if replaced_logins:
        purpose += f", because the password or login method of {', '.join(replaced_logins)} changes"
    if cluster.absent:
        absent = ", ".join(host.host for host in cluster.absent)
        purpose += f"; open watches continue on {absent} until a run includes all members"
    return purpose
