# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find what a run knows about a cluster's users, and limit the task that manages them to the planned changes."""

from __future__ import annotations

import typing as t

from ...module_utils._core.accounts import ObservedAccounts
from .._desired.spec_fields import cluster_values
from .._desired.users import build_auth_request
from .._desired.variables import observed_cluster_id
from .._inputs.cluster import Cluster
from .._inputs.planned_cluster import HostTask, PlannedCluster
from .._planner.plan import RESTORE, Plan, PlanKind
from .._planner.planned_changes import PlannedChange
from .._planner.users import AccessReduction, UsersPlan, empty_accounts, plan_users

MARK_MEMBERS = "mark_members"
_NEW_CLUSTER_KINDS: tuple[PlanKind, ...] = ("bootstrap", "resume")


def plan_user_changes(planned: PlannedCluster) -> t.Iterator[HostTask]:
    """Yield a task for the cluster's first member if its authentication or users may change."""
    users = _plan_managed_users(planned)
    if users is not None and users.changes:
        options = {"names": list(users.names)}
        # If a step fails, no next round marks the members, and no later run would end the open watches.
        acting = tuple(host.desired.host for host in planned.hosts if any(host.steps))
        required_hosts = acting if leaves_markers_to_next_round(planned) else ()
        phrases = ("update authentication and users",)
        yield HostTask(planned.staying[0].host, options, users.changes, phrases, required_hosts)


def is_new_cluster(planned: PlannedCluster) -> bool:
    """Return whether this run has created the cluster, or will create it."""
    return (planned.cluster.first_kind or planned.plan.kind) in _NEW_CLUSTER_KINDS


def leaves_markers_to_next_round(planned: PlannedCluster) -> bool:
    """Return whether only the next plan can read the users of an existing cluster, as after a cold start."""
    is_unread = find_accounts(planned.cluster, planned.plan) is None
    return planned.has_remaining_steps and is_unread and not is_new_cluster(planned)


def forecast_user_changes(planned: PlannedCluster) -> tuple[PlannedChange, ...]:
    """Return the corrections of the users that a restore brings back from its backup."""
    if planned.cluster.operation == RESTORE and planned.has_remaining_steps:
        return _plan_cluster_users(planned.cluster, planned.plan).changes
    return ()


def find_access_reduction(planned: PlannedCluster) -> AccessReduction | None:
    """Return the loss of read access that the task for users may cause, if there is any."""
    users = _plan_managed_users(planned)
    return users.reduction if users is not None and users.changes else None


def has_marked_members(cluster: Cluster) -> bool:
    """Return whether an earlier round has marked the members, and so has already changed the users."""
    return any(work.task == MARK_MEMBERS for work in cluster.earlier_work)


def _plan_managed_users(planned: PlannedCluster) -> UsersPlan | None:
    if has_marked_members(planned.cluster) or not any(spec.manages_users for spec in planned.staying[:1]):
        return None
    return _plan_cluster_users(planned.cluster, planned.plan)


def note_unread_users(cluster: Cluster, cluster_plan: Plan) -> list[str]:
    """Return a note with the reason if a host has tried to read the users, and has failed."""
    accounts = find_accounts(cluster, cluster_plan)
    return [f"the users could not be read: {accounts.problem}"] if accounts is not None and accounts.problem else []


def note_restored_password(cluster: Cluster, cluster_plan: Plan) -> list[str]:
    """Return a note if a restore may bring back a previous password of the run's own user."""
    common = cluster_values(cluster.specs)
    if cluster_plan.kind != RESTORE or cluster.source.kind == "data" or not common.auth_user:
        return []
    note = (
        f"the backup brings back its own password of {common.auth_user}, which the run needs to verify the cluster "
        "and to set the users. The test of the snapshot compares the passwords, also with --check"
    )
    return [note]


def _plan_cluster_users(cluster: Cluster, cluster_plan: Plan) -> UsersPlan:
    request = build_auth_request(cluster_values(cluster.specs))
    is_new = cluster_plan.kind == "bootstrap"
    return plan_users(request, empty_accounts(request) if is_new else find_accounts(cluster, cluster_plan))


def find_accounts(cluster: Cluster, cluster_plan: Plan) -> ObservedAccounts | None:
    """Return a successful reading of the cluster's users, or else a failed reading, or ``None`` if no host tried."""
    readings = [
        observed.accounts
        for observed in cluster.observed.values()
        if observed.accounts is not None and observed_cluster_id(observed) == cluster_plan.cluster_id != ""
    ]
    return next((accounts for accounts in readings if not accounts.problem), readings[0] if readings else None)
