# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out from the observations of a run which DNS names and nameservers the members use. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.model import ObservedHost
from ...module_utils._core.settings.unit import in_container
from ...module_utils._dns.names.usage import ClusterHost, ClusterUsage, advertised_urls, names_in_urls
from .._desired.nameservers import read_container_nameservers
from .._desired.tls import server_environment
from .._inputs.cluster_history import build_history, find_current_id
from .._planner.hosts.matching import find_named_members


@dataclasses.dataclass(frozen=True)
class DnsClient:
    """A host of the inventory, with the latest observation that the run has of it.

    :param addresses: the IP addresses that the inventory gives the host.
    :param nameservers: the nameservers that the host asks, or ``None`` if the run has not read them.
    :param query_sources: the IP addresses from which the host may ask the DNS hosts. Empty if it has no need to.
    :param container_network: the default subnet of the bridge that the member's container uses, if it uses a bridge.
    :param remove: the names and IDs in ``etcd_remove_members``.
    :param replace: the names in ``etcd_replace_members``.
    :param removes_missing_members: whether the host has ``etcd_remove_missing_members``, and no data center.
    """

    name: str
    cluster: str = "etcd"
    addresses: tuple[str, ...] = ()
    peer_port: int = 2380
    observed: ObservedHost | None = None
    nameservers: tuple[str, ...] | None = None
    query_sources: tuple[str, ...] = ()
    container_network: str = ""
    remove: tuple[str, ...] = ()
    replace: tuple[str, ...] = ()
    removes_missing_members: bool = False


def describe_clusters(hosts: t.Iterable[DnsClient]) -> tuple[ClusterUsage, ...]:
    """Return the names that each cluster uses, and whether its members may use further names."""
    return tuple(map(_describe_cluster, group_by_cluster(hosts)))


def find_leaving_names(hosts: t.Iterable[DnsClient], missing_ids: t.Collection[str] = ()) -> set[str]:
    """Return the names that only a replaced cluster uses, or members that are down and that the run removes.

    A running member counts for the quorum until it is removed, so its peers must go on resolving its name.

    :param missing_ids: the members that ``etcd_remove_missing_members`` removes.
    """
    leaving: set[str] = set()
    staying: set[str] = set()
    for cluster in group_by_cluster(hosts):
        observations = list(select_current_observations(cluster).values())
        current_names = names_in_urls(url for observed in observations for url in _known_urls(observed))
        leaving.update(set(_describe_cluster(cluster).names) - current_names)
        members = listed_members(observations, with_quorum=True)
        removed = find_named_members(members, find_agreed_labels(cluster, lambda host: host.remove))
        silent_ids = {peer for observed in observations if observed.local for peer in observed.local.silent_peers}
        for member in members:
            is_leaving = member in removed and (member.id in silent_ids or not member.started)
            is_leaving = is_leaving or member.id in missing_ids
            (leaving if is_leaving else staying).update(names_in_urls((*member.peer_urls, *member.client_urls)))
    return leaving - staying


def find_agreed_labels(hosts: t.Iterable[DnsClient], labels_of: t.Callable[[DnsClient], t.Iterable[str]]) -> set[str]:
    """Return the names and IDs that all observed hosts give, because one host cannot consent for the others."""
    labels = [set(labels_of(host)) for host in hosts if host.observed is not None]
    return set.intersection(*labels) if labels else set()


def select_current_observations(hosts: t.Iterable[DnsClient]) -> dict[str, ObservedHost]:
    """Return the observations of a cluster by host, without the hosts that have missed a restore."""
    observed = {host.name: host.observed for host in hosts if host.observed is not None and not host.observed.unused}
    cluster_ids = {each.data.cluster_id for each in observed.values()} - {""}
    if len(cluster_ids) <= 1:
        return observed
    history = build_history(observed)
    replaced_ids = {each for each in cluster_ids if find_current_id(observed, history, each) != each}
    return {host: each for host, each in observed.items() if each.data.cluster_id not in replaced_ids}


def group_by_cluster(hosts: t.Iterable[DnsClient]) -> list[list[DnsClient]]:
    """Return the hosts of each cluster."""
    clusters: dict[str, list[DnsClient]] = {}
    for host in hosts:
        clusters.setdefault(host.cluster, []).append(host)
    return list(clusters.values())


def _describe_cluster(hosts: t.Sequence[DnsClient]) -> ClusterUsage:
    """Return the usage of the cluster that consists of these hosts."""
    urls = [url for host in hosts if host.observed is not None for url in _known_urls(host.observed)]
    return ClusterUsage(tuple(map(_describe_host, hosts)), tuple(sorted(names_in_urls(urls))), _is_complete(hosts))


def _describe_host(host: DnsClient) -> ClusterHost:
    """Return a host with its observed addresses, and with the nameservers of its container."""
    described = ClusterHost(
        host.name,
        host.addresses,
        host.peer_port,
        host.nameservers,
        query_sources=host.query_sources,
        container_network=host.container_network,
    )
    if host.observed is None:
        return described
    addresses = tuple(dict.fromkeys((*host.addresses, *host.observed.system.addresses)))
    in_unit = read_container_nameservers(host.observed)
    copy = host.observed.internal.container_resolver
    container_nameservers = tuple(dict.fromkeys((*in_unit, *(copy.nameservers if copy else ()))))
    runs_container = host.observed.process is not None and in_container(host.observed.files.unit or "")
    is_unknown = not in_unit and (host.nameservers is None or (runs_container and copy is None))
    names = () if host.observed.unused else names_in_urls(advertised_urls(server_environment(host.observed)))
    return dataclasses.replace(
        described,
        addresses=addresses,
        nameservers=None if is_unknown else (*(host.nameservers or ()), *container_nameservers),
        container_nameservers=container_nameservers,
        observed_addresses=host.observed.system.addresses,
        advertised_names=tuple(sorted(names)),
    )


def _known_urls(observed: ObservedHost) -> list[str]:
    """Return the URLs that a host's server advertises, and the URLs that it has for the other members."""
    if observed.unused:
        return []
    urls = [*advertised_urls(server_environment(observed)), *advertised_urls(observed.files.environment or {})]
    urls += [url for member in listed_members([observed]) for url in (*member.peer_urls, *member.client_urls)]
    if not _has_leader(observed):
        urls += [url for peer_urls in observed.data.peer_urls.values() for url in peer_urls]
    return urls


def _is_complete(hosts: t.Sequence[DnsClient]) -> bool:
    """Return whether the run knows the member list as each member has it.

    The current member list is not enough. A member that was down while its peers got new URLs still needs their
    previous names to reconnect.
    """
    observations = [host.observed for host in hosts if host.observed is not None]
    members = listed_members(observations, with_quorum=True)
    if members:
        seen = {observed.member_id for observed in observations if _shows_member_list(observed)}
        return all(member.id in seen for member in members)
    return len(observations) == len(hosts) and all(
        _shows_member_list(observed) or not _may_have_member(observed) for observed in observations
    )


def _has_leader(observed: ObservedHost) -> bool:
    """Return whether a host's server follows a leader or leads, and so has the current member list."""
    return observed.local is not None and observed.local.status is not None and bool(observed.local.status.leader_id)


def _shows_member_list(observed: ObservedHost) -> bool:
    """Return whether the observation shows which URLs the host's server has for its peers."""
    is_learner = observed.local is not None and observed.local.status is not None and observed.local.status.is_learner
    # A learner does not answer requests for the member list.
    return bool(listed_members([observed]) or observed.data.peer_urls) or (is_learner and _has_leader(observed))


def _may_have_member(observed: ObservedHost) -> bool:
    """Return whether a host has a server, or has data that may be a member's."""
    has_data = observed.data.initialised or bool(observed.data.problem)
    return not observed.unused and (has_data or bool(server_environment(observed)))
