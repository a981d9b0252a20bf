# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuse variables that would let others into a cluster, unless the user asks for that. This module does no I/O."""

from __future__ import annotations

import typing as t

from ...module_utils._core.errors import Problem
from ...module_utils._core.model import Desired
from ...module_utils._core.settings.exposure import list_open_peer_urls
from .._desired.spec_fields import cluster_values
from .._desired.users import list_present_users
from .._inputs.cluster import Cluster, is_recovery
from .._planner.plan import Plan
from .._planner.refusals import make_refusal
from .plan_users import find_accounts


def check_open_access(cluster: Cluster, cluster_plan: Plan, desired: t.Sequence[Desired]) -> t.Iterator[Problem]:
    """Yield a refusal if the plan leaves access open that the inventory does not explicitly leave open.

    A plan that recovers a cluster or a member is never refused.
    """
    if is_recovery(cluster, cluster_plan):
        return
    if _has_unenforced_permissions(cluster, cluster_plan):
        is_new = cluster_plan.kind == "bootstrap"
        yield make_refusal(
            "permissions-not-enforced/new" if is_new else "permissions-not-enforced/running", cluster.name
        )
    plain_peers = _list_unintended_plain_peers(cluster, cluster_plan, desired)
    if plain_peers:
        yield make_refusal("peer-port-open", ", ".join(plain_peers))
    sharing_proxies = _list_proxies_with_shared_cache(cluster, cluster_plan)
    if sharing_proxies:
        yield make_refusal("proxy-shares-cache", ", ".join(sharing_proxies))


def note_unenforced_permissions(cluster: Cluster, cluster_plan: Plan) -> t.Iterator[str]:
    """Yield a note for a recovery that continues although the permissions in ``etcd_users`` have no effect."""
    if _has_unenforced_permissions(cluster, cluster_plan):
        yield "the permissions in etcd_users have no effect, because authentication is off: set etcd_auth"


def _has_unenforced_permissions(cluster: Cluster, cluster_plan: Plan) -> bool:
    """Return whether the inventory has users, while ``etcd_auth`` is unset and authentication is known to be off."""
    common = cluster_values(cluster.specs)
    if common.auth is not None or not list_present_users(common.users):
        return False
    accounts = find_accounts(cluster, cluster_plan)
    return cluster_plan.kind == "bootstrap" or (accounts is not None and not accounts.problem and not accounts.enabled)


def _list_unintended_plain_peers(cluster: Cluster, cluster_plan: Plan, desired: t.Sequence[Desired]) -> list[str]:
    """Return the hosts of a new cluster that would accept peers without TLS, although ``etcd_tls`` is unset."""
    if cluster_plan.kind != "bootstrap" or cluster_values(cluster.specs).tls:
        return []
    return [
        member.host
        for member in desired
        if member.host not in cluster_plan.proxies
        and any(url.startswith("http:") for url in list_open_peer_urls(member.environment, member.unit))
    ]


def _list_proxies_with_shared_cache(cluster: Cluster, cluster_plan: Plan) -> list[str]:
    """Return the hosts whose gRPC proxies would answer one user with what another user has read, without consent."""
    common = cluster_values(cluster.specs)
    is_known_off = any(observed.auth_enabled is False for observed in cluster.observed.values())
    stays_enabled = bool(common.auth_user) and cluster_plan.kind != "bootstrap" and not is_known_off
    if not (stays_enabled if common.auth is None else common.auth):
        return []
    proxies = [spec for spec in cluster.specs if spec.host in cluster_plan.proxies]
    return [spec.host for spec in proxies if spec.proxy_kind == "grpc-proxy" and not spec.proxy_allow_shared_cache]
