# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose how to read a cluster's users if the first observations have not read them."""

from __future__ import annotations

import typing as t

from ...module_utils._client.login_security import choose_member_urls
from ...module_utils._core.address import unreachable_reason, url_host
from ...module_utils._core.model import ObservedHost
from ...module_utils._core.settings.server_settings import ServerSettings
from .._ansible.hosts import PlayHost
from .._desired.tls import server_environment
from .._desired.variables import observed_cluster_id
from .._inputs.gather_clusters import read_spec
from .._planner.plan import CONVERGE, FAILOVER
from .read import Run, is_install_only, without_lost_datacenter


def choose_users_fallback(members: t.Sequence[PlayHost], run: Run, rounds: int) -> dict[str, dict[str, t.Any]]:
    """Return the option ``users_fallback`` of ``observe`` for the one host that is to be observed again, if any.

    Only the host that manages the users gets their passwords. That host asks the other members if its own server
    cannot answer. A host without a member's data or configuration may lack the certificates for that, so another host
    then reads the users without testing their passwords.

    :param members: the hosts of one cluster.
    :param rounds: how many plans this run has made for the cluster before.
    """
    if is_install_only(run.variables) or not (rounds or run.operation == CONVERGE):
        return {}
    if run.operation == FAILOVER:
        members = list(map(without_lost_datacenter, members))
    observed = {host.known.host: host.observed for host in members if host.observed is not None}
    specs = list(filter(None, map(read_spec, members)))
    serving = {host: state for host, state in observed.items() if _serves_users(state)}
    cluster_ids = set(map(observed_cluster_id, serving.values()))
    if len(cluster_ids) != 1 or not any(spec.manages_users for spec in specs):
        return {}  # no member can answer, or the plan refuses hosts of several clusters
    own = {host: state for host, state in observed.items() if observed_cluster_id(state) in cluster_ids}
    if any(state.accounts for state in own.values()):
        return {}
    staying = (spec.host for spec in specs if not spec.is_leaving and not observed[spec.host].files.proxy)
    manager = next(staying, "")
    if manager in serving:
        return {manager: {"endpoints": [], "with_passwords": True}}
    alone = len({spec.machine for spec in specs}) <= 1
    own_urls = ServerSettings(server_environment(own[manager])).client_urls if manager in own else ()
    urls = [
        url
        for state in serving.values()
        for url in choose_member_urls(_advertised_client_urls(state), own_urls, is_in_inventory=True)
    ]
    endpoints = [url for url in urls if not unreachable_reason(url_host(url), alone=alone)]
    if manager in own and server_environment(own[manager]) and endpoints:
        return {manager: {"endpoints": endpoints, "with_passwords": True}}
    return {next(iter(serving)): {"endpoints": [], "with_passwords": False}}


def _serves_users(observed: ObservedHost) -> bool:
    """Return whether the host's server is a healthy voter of a cluster that is in use."""
    local = observed.local
    return local is not None and local.healthy and local.members is not None and bool(observed_cluster_id(observed))


def _advertised_client_urls(observed: ObservedHost) -> list[str]:
    local = observed.local
    if local is None or local.status is None:
        return []
    return [url for member in local.members or () if member.id == local.status.member_id for url in member.client_urls]
