# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Protect connected clients from a run that turns authentication on. This module does no I/O."""

from __future__ import annotations

import typing as t

from ...module_utils._core.accounts import ObservedAccounts
from ...module_utils._core.errors import Problem
from .._desired.spec_fields import cluster_values
from .._desired.users import build_auth_request
from .._inputs.cluster import Cluster, is_recovery
from .._planner.clients.connected import NameAddresses, describe_all_clients
from .._planner.plan import Plan
from .._planner.refusals import make_refusal
from .plan_users import find_accounts, has_marked_members


def check_client_logins(cluster: Cluster, cluster_plan: Plan, name_addresses: NameAddresses) -> t.Iterator[Problem]:
    """Yield a refusal if connected clients would need a password that only this run creates."""
    if is_recovery(cluster, cluster_plan) or cluster_values(cluster.specs).allow_downtime:
        return
    accounts = _find_accounts_before_authentication(cluster, cluster_plan)
    if accounts is not None and not accounts.problem and _creates_first_password(cluster, accounts):
        clients = describe_all_clients(cluster.observed, name_addresses)
        if clients:
            yield make_refusal("clients-would-be-cut-off/login", cluster.name, clients=clients)


def note_client_logins(cluster: Cluster, cluster_plan: Plan, name_addresses: NameAddresses) -> t.Iterator[str]:
    """Yield a note that names the connected clients if the run may turn authentication on."""
    accounts = _find_accounts_before_authentication(cluster, cluster_plan)
    if accounts is None:
        return
    clients = describe_all_clients(cluster.observed, name_addresses)
    condition = " if it is off" if accounts.problem else ""
    if clients:
        yield f"authentication is turned on{condition}. Connected clients: {clients}. They need a user with permissions"


def _find_accounts_before_authentication(cluster: Cluster, cluster_plan: Plan) -> ObservedAccounts | None:
    """Return the reading of the users if the run may still turn authentication on."""
    if not cluster_values(cluster.specs).auth or has_marked_members(cluster):
        return None
    accounts = find_accounts(cluster, cluster_plan)
    return None if accounts is None or accounts.enabled else accounts


def _creates_first_password(cluster: Cluster, accounts: ObservedAccounts) -> bool:
    """Return whether the inventory has a user with a password, and none of its users exists.

    An existing user shows that the clients may have been prepared, and a certificate logs in without any change.
    """
    missing_names = {user.name for user in accounts.users if user.roles is None}
    users = [user for user in build_auth_request(cluster_values(cluster.specs)).users if user.state == "present"]
    return all(user.name in missing_names for user in users) and any(not user.certificate for user in users)
