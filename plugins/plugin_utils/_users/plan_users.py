# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find what a run knows about a cluster's users, and limit the task that manages them to the planned changes."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.accounts import ObservedAccounts
from .._desired.spec_fields import cluster_values
from .._desired.users import build_auth_request
from .._desired.variables import observed_cluster_id
from .._inputs.cluster import Cluster
from .._planner.plan import RESTORE, HostPlan, Plan
from .._planner.planned_changes import PlannedChange
from .._planner.users import AccessReduction, UsersPlan, empty_accounts, plan_users


def with_planned_users(hosts: t.Sequence[HostPlan], cluster: Cluster, cluster_plan: Plan) -> list[HostPlan]:
    """Return the hosts' plans, in which a host only manages users if something may change, and only those users."""
    if not any(host.users for host in hosts):
        return list(hosts)
    planned = _plan_cluster_users(cluster, cluster_plan)
    return [
        dataclasses.replace(host, users=bool(planned.changes), user_names=planned.names) if host.users else host
        for host in hosts
    ]


def list_user_changes(cluster: Cluster, cluster_plan: Plan, hosts: t.Sequence[HostPlan]) -> tuple[PlannedChange, ...]:
    """Return the changes of authentication and users that follow the turns of this plan.

    A restore brings back the users of its backup, and corrects them in a round that check mode never reaches.
    """
    follows_later = cluster.operation == RESTORE and any(host.again for host in hosts)
    if follows_later or any(host.users for host in hosts):
        return _plan_cluster_users(cluster, cluster_plan).changes
    return ()


def find_access_reduction(cluster: Cluster, cluster_plan: Plan, hosts: t.Sequence[HostPlan]) -> AccessReduction | None:
    """Return the loss of read access that the hosts' task for users may cause, if there is any."""
    return _plan_cluster_users(cluster, cluster_plan).reduction if any(host.users for host in hosts) else None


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
