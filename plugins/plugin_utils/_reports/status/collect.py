# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the status of each cluster from what a play has observed on its hosts."""

from __future__ import annotations

import functools
import typing as t

from ansible.errors import AnsibleError

from ..._ansible.hosts import PlayHost, VariablesOf, play_hosts
from ..._ansible.inventory_addresses import find_hosts_by_address
from ..._controller_state.identification import identify_cluster
from ..._controller_state.ownership_evidence import NamedCluster
from ..._desired.variables import MemberLocation, MemberSpec
from ..._inputs.site_hosts import DISCOVERY_GROUP
from ..._tls.directory import Directory
from ..._tls.inspection import CaState, has_managed_certificates, inspect_cas, with_requested_revocations
from ..._tls.revocation import list_hosts_revocations
from ..play_roster import read_roster_variables
from .machines import collect_machines
from .status import ClusterStatus, ControllerFacts, cluster_status
from .users import with_unlisted_users


class CaAccess(t.NamedTuple):
    """The access to CA directories. Both functions take an inventory host, whose variables they use."""

    read_path: t.Callable[[str], str]
    open_directory: t.Callable[[str, str], Directory]


def build_cluster_statuses(
    hosts: t.Sequence[str],
    variables: t.Mapping[str, t.Any],
    variables_of: VariablesOf | None = None,
    cas: CaAccess | None = None,
) -> tuple[ClusterStatus, ...]:
    """Group ``hosts`` by cluster name, and return each cluster's status, in the order of the clusters' first hosts.

    :param variables_of: returns the variables of a host. The default reads ``hostvars``.
    """
    clusters = group_selected_clusters(play_hosts(hosts, variables, variables_of, for_status=True), variables)
    statuses = [build_status(name, members, variables, cas, for_status=True) for name, members in clusters.items()]
    variables_of = variables_of or variables["hostvars"].__getitem__
    return tuple(with_unlisted_users(status, clusters[status.name], variables_of) for status in statuses)


def group_selected_clusters(hosts: t.Iterable[PlayHost], variables: t.Mapping[str, t.Any]) -> dict[str, list[PlayHost]]:
    """Group hosts by cluster name. A cluster is left out if none of its hosts is in the play."""
    selected = set(map(str, variables["ansible_play_hosts_all"]))
    clusters: dict[str, list[PlayHost]] = {}
    for host in hosts:
        clusters.setdefault(host.known.cluster, []).append(host)
    return {name: members for name, members in clusters.items() if any(host.known.host in selected for host in members)}


def build_status(
    name: str,
    members: t.Sequence[PlayHost],
    variables: t.Mapping[str, t.Any],
    cas: CaAccess | None,
    *,
    for_status: bool = False,
) -> ClusterStatus:
    """Return the status of the hosts that share a cluster name."""
    accepted = {host.known.host: host.spec.get("accepted_findings") or () for host in members if host.spec}
    backup_hosts = tuple(host.known.host for host in members if host.spec and host.spec.get("backup_every"))
    discovery_hosts = variables.get("groups", {}).get(DISCOVERY_GROUP, ())
    return cluster_status(
        name,
        {host.known.host: host.observed for host in members if host.observed is not None},
        {host.known.host: host.absent for host in members if host.observed is None},
        {host.known.host: host.known.name for host in members},
        {host.known.host: host.performance for host in members if host.performance is not None},
        functools.partial(find_hosts_by_address, variables),
        ControllerFacts(
            accepted,
            _inspect_cluster_cas(name, members, cas) if cas is not None else None,
            is_discovery_service=all(host.known.host in discovery_hosts for host in members),
            machines=collect_machines(members, variables, for_status=for_status),
            roster_variables=read_roster_variables(members),
            backup_hosts=backup_hosts if for_status else (),  # a plan lists the schedules that it installs
        ),
    )


def _identify(name: str, members: t.Sequence[PlayHost]) -> NamedCluster:
    """Identify a cluster by its observed hosts."""
    observed = {host.known.host: host.observed for host in members if host.observed is not None}
    present = [host for host in members if host.known.host in observed]
    return identify_cluster(name, list(map(_locate, present)), observed, [host.inventory_file for host in present])


def _locate(host: PlayHost) -> MemberLocation:
    spec = host.spec or {}
    return MemberLocation(
        host.known.host,
        host.known.name,
        # A status does not evaluate etcd_address, which may need facts.
        address=spec.get("address") or host.address,
        reached_at=spec.get("reached_at") or "",
        peer_port=spec.get("peer_port") or MemberSpec.peer_port,
    )


def _inspect_cluster_cas(name: str, members: t.Sequence[PlayHost], cas: CaAccess) -> CaState | None:
    """Return the state of the cluster's CA directory, or ``None`` if no member has the collection's certificates."""
    managed = {
        host.known.host: host.observed for host in members if host.observed and has_managed_certificates(host.observed)
    }
    cluster = _identify(name, members)
    state, tried = None, set()
    for host in managed:  # hosts of several inventories have different default directories
        try:
            path = cas.read_path(host)
            if path not in tried:
                tried.add(path)
                state = inspect_cas(path, cluster, managed.values(), functools.partial(cas.open_directory, host))
        except AnsibleError:  # the message could quote etcd_tls_authorities
            state = CaState("etcd_tls_dir or etcd_tls_authorities cannot be evaluated")
        if state is not None and not state.problem:
            specs = (member.spec for member in members if member.spec)
            return with_requested_revocations(state, specs, list_hosts_revocations(managed))
    return state
