# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the markers that surround a reduction of read access. This module does no I/O.

Users change after the turns of a plan. If the change reduces read access, the cluster is therefore planned once more,
and that plan restarts the marked members. After an interruption, the next run does the same. If the task for users
reports that it has reduced no access, the previous markers are put back, and the second plan restarts nothing.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.quorum import evaluate_quorum_gate, listed_members
from .._desired.spec_fields import cluster_values
from .._inputs.cluster import Cluster
from .._inputs.planned_cluster import HostTask, PlannedCluster
from .._planner.clients.open_watches import ENDS_WATCHES, find_missed_marker, has_old_watches
from .._planner.plan import CONVERGE
from .._planner.planned_changes import PlannedChange
from .._planner.users import AccessReduction
from .plan_users import (
    MARK_MEMBERS,
    find_access_reduction,
    has_marked_members,
    is_new_cluster,
    leaves_markers_to_next_round,
)

_NEEDS_DOWNTIME = (
    "a restart would interrupt writes, so open watches continue unless you add -e etcd_allow_downtime=true"
)


def plan_markers(planned: PlannedCluster) -> t.Iterator[HostTask]:
    """Yield a task for each member that must be marked before the users change, or that has missed a marker.

    The option ``missed`` has the marker that the host needs even if this run reduces no access.
    """
    cluster = planned.cluster
    if has_marked_members(cluster) or is_new_cluster(planned) or leaves_markers_to_next_round(planned):
        return
    staying = [spec.host for spec in planned.staying]
    missed, reduction = _find_missed_markers(cluster, staying), find_access_reduction(planned)
    markers = missed if reduction is None else dict.fromkeys(staying, _make_marker(cluster, planned.now))
    for host, marker in markers.items():
        options = {**marker, "missed": missed.get(host, {}), "users_host": staying[0]}
        phrases = ("record on {} whether read access is reduced",)
        yield HostTask(host, options, phrases=phrases, required_hosts=(staying[0],))


def plan_final_markers(planned: PlannedCluster) -> t.Iterator[HostTask]:
    """Yield a task for each marked member, which renews or puts back its marker once the users have changed."""
    markers = planned.tasks[MARK_MEMBERS]
    reduction = (find_access_reduction(planned) if markers else None) or AccessReduction(is_certain=False)
    for task in markers:
        changes = _list_marker_changes(planned.cluster, task.host, reduction, has_missed=bool(task.options["missed"]))
        yield HostTask(task.host, task.options, tuple(changes))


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


def _list_marker_changes(
    cluster: Cluster, host: str, reduction: AccessReduction, *, has_missed: bool
) -> t.Iterator[PlannedChange]:
    """Yield a host's marker, and the restart that the next plan of this run will have."""
    members = listed_members(cluster.observed.values())
    is_certain = reduction.is_certain or has_missed
    purpose = _describe_marker(cluster, reduction.replaced_logins, is_certain=is_certain)
    verdict = evaluate_quorum_gate(
        members,
        {member.id for member in members},
        cluster.observed[host].member_id,
        self_healthy=True,
        allow_downtime=cluster_values(cluster.specs).allow_downtime,
    )
    if verdict.passes:
        yield PlannedChange("server-files", "read access", (host,), purpose, is_certain)
        condition = "if the quorum allows it" if is_certain else "only if read access is reduced"
        description = f"afterwards, one at a time and {condition}, {ENDS_WATCHES}"
        if verdict.downtime:
            description += "; writes stop during the restart"
        yield PlannedChange("server-restart", "etcd", (host,), description, certain=False, verb="restart")
    else:
        yield PlannedChange("server-files", "read access", (host,), f"{purpose}; {_NEEDS_DOWNTIME}", is_certain)


def _describe_marker(cluster: Cluster, replaced_logins: t.Sequence[str], *, is_certain: bool) -> str:
    purpose = "is reduced" if is_certain else "may be reduced"
    if replaced_logins:
        purpose += f", because the password or login method of {', '.join(replaced_logins)} changes"
    if cluster.absent:
        absent = ", ".join(host.host for host in cluster.absent)
        purpose += (
            f"; open watches continue on {absent} until a run includes all members, and on each other member as long "
            "as the quorum needs that member"
        )
    return purpose
