# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe which DNS names and nameservers the members of an inventory use. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ..._core.address import is_host_name, is_loopback, parse_ip, split_http_url, url_host
from ..._core.settings.server_settings import ServerSettings


@dataclasses.dataclass(frozen=True)
class ClusterHost:
    """An inventory host of a cluster.

    :param addresses: the IP addresses that a DNS record of the host's member may have.
    :param nameservers: the nameservers that the host and its container ask, or ``None`` if they are unknown.
    :param observed_addresses: the IP addresses that the run has seen on the host's interfaces.
    :param advertised_names: the names in the URLs of the host's own server.
    :param query_sources: the IP addresses from which the host may ask the DNS hosts. Empty if it has no need to.
    :param container_network: the default subnet of the bridge that the member's container uses, if it uses a bridge.
    :param container_nameservers: the nameservers that the member's container asks now, or gets from its unit.
    """

    name: str
    addresses: t.Tuple[str, ...] = ()
    peer_port: int = 2380
    nameservers: t.Optional[t.Tuple[str, ...]] = None
    observed_addresses: t.Tuple[str, ...] = ()
    advertised_names: t.Tuple[str, ...] = ()
    query_sources: t.Tuple[str, ...] = ()
    container_network: str = ""
    container_nameservers: t.Tuple[str, ...] = ()


@dataclasses.dataclass(frozen=True)
class ResolverReport:
    """The resolver of a host after a module has set or restored it, or would have done so without check mode.

    :param original_nameservers: the nameservers that the host has without the collection's settings.
    """

    nameservers: t.Tuple[str, ...] = ()
    original_nameservers: t.Tuple[str, ...] = ()
    changed: bool = False


@dataclasses.dataclass(frozen=True)
class ClusterUsage:
    """The host names in the peer URLs and client URLs of a cluster.

    :param is_complete: whether the run has seen every member. Otherwise, members may use further names.
    """

    hosts: t.Tuple[ClusterHost, ...] = ()
    names: t.Tuple[str, ...] = ()
    is_complete: bool = False


@dataclasses.dataclass(frozen=True)
class HostAddress:
    """The addresses of an inventory host from outside and from inside, which differ behind a NAT gateway.

    :param connection: the IP address or name at which Ansible reaches the host.
    :param own: an IP address that the host itself has, or an empty string if the run has not seen the host.
    """

    connection: str
    own: str = ""


@dataclasses.dataclass(frozen=True)
class DerivedRecord:
    """A member's record whose name or address the inventory alone does not determine.

    :param previous_name: the name that earlier releases gave the member, if the run cannot see which name it has.
    :param address: the addresses of the member's host, or ``None`` if the inventory lists the record's addresses.
    """

    name: str
    previous_name: str = ""
    address: t.Optional[HostAddress] = None


@dataclasses.dataclass(frozen=True)
class RetainedName:
    """A member's name that a DNS host serves although the inventory no longer has the name.

    :param service: the name of the SRV record that has listed the member, which identifies the member's cluster.
    """

    name: str
    addresses: t.Tuple[str, ...]
    service: str
    peer_port: int


@dataclasses.dataclass(frozen=True)
class Membership:
    """Where the clusters' own member lists differ from the inventory, which may be outdated.

    :param unlisted_peers: ``NAME:PEER_PORT`` of the inventory's hosts that have been removed, or have not joined yet.
    :param extra_names: the names of the running members that have no host in the inventory.
    :param unconfirmed_names: the names of the members that are not proven to be on a host of the inventory.
    """

    unlisted_peers: t.Tuple[str, ...] = ()
    extra_names: t.Tuple[str, ...] = ()
    unconfirmed_names: t.Tuple[str, ...] = ()


@dataclasses.dataclass(frozen=True)
class RunIntent:
    """What a playbook of the collection is going to do, as far as that concerns the names.

    :param leaving_names: the names of the members that are down, and that the run removes.
    :param awaited_names: the names that the run may still copy from other DNS hosts.
    :param retained_names: the names that any DNS host retains, and that all DNS hosts should serve.
    :param is_recovery: whether the run is a restore or a failover, which never removes a name.
    :param absent_names: the names of the members whose hosts the recovery leaves out.
    :param is_copy: whether the recovery makes a copy, which never takes over a name.
    :param is_declared_replacement: whether the user has said that the recovery replaces the backup's cluster.
    :param restored_peer_urls: the peer URLs of the verified clusters that have replaced their predecessors.
    """

    leaving_names: t.Tuple[str, ...] = ()
    awaited_names: t.Tuple[str, ...] = ()
    retained_names: t.Tuple[RetainedName, ...] = ()
    is_recovery: bool = False
    absent_names: t.Tuple[str, ...] = ()
    is_copy: bool = False
    is_declared_replacement: bool = False
    restored_peer_urls: t.Tuple[str, ...] = ()
    membership: Membership = dataclasses.field(default_factory=Membership)


@dataclasses.dataclass(frozen=True)
class Usage:
    """What is known about the users of a host's DNS service and resolver settings.

    :param host: the inventory name of the host on which the module runs.
    :param other_nameservers: the addresses of other hosts that may go on serving the records.
    :param is_site: whether the playbook ``site`` runs the module. That playbook sets up ``other_nameservers``, and
        reads the nameservers of all members that it can reach.
    :param can_defer: whether the module runs again later in this run, and so may postpone a removal instead of failing.
    :param local_names: the names in the URLs of the etcd servers on this machine, or ``None`` if it has no server.
    :param address: the address at which members ask the host by default, as far as the controller knows it.
    :param can_probe: whether a failed connection to a member's new address counts as proof of a mistake.
    :param dns_hosts: the addresses of the hosts from which the playbook ``site`` has derived this host's nameservers.
    """

    host: str = ""
    clusters: t.Tuple[ClusterUsage, ...] = ()
    other_nameservers: t.Tuple[str, ...] = ()
    is_site: bool = False
    can_defer: bool = False
    local_names: t.Optional[t.Tuple[str, ...]] = None
    address: str = ""
    can_probe: bool = True
    derived_records: t.Tuple[DerivedRecord, ...] = ()
    dns_hosts: t.Tuple[HostAddress, ...] = ()
    intent: RunIntent = dataclasses.field(default_factory=RunIntent)

    @property
    def hosts(self) -> list[ClusterHost]:
        """The hosts of all clusters."""
        return [host for cluster in self.clusters for host in cluster.hosts]

    @property
    def names(self) -> frozenset[str]:
        """The names that any member is known to use."""
        return frozenset(self.local_names or ()).union(*(cluster.names for cluster in self.clusters))

    @property
    def own_names(self) -> frozenset[str]:
        """The names that this host is known to need for its cluster."""
        return frozenset(self.local_names or ()).union(*(cluster.names for cluster in self._own_clusters))

    @property
    def may_need_other_names(self) -> bool:
        """Whether this host has a server whose peers may use names that are not in ``own_names``."""
        return self.local_names is not None and not any(cluster.is_complete for cluster in self._own_clusters)

    @property
    def _own_clusters(self) -> list[ClusterUsage]:
        """The clusters that this host belongs to."""
        return [cluster for cluster in self.clusters if any(host.name == self.host for host in cluster.hosts)]


def normalize_name(name: str) -> str:
    """Return a DNS name in lower case, and without a trailing dot."""
    return name.lower().rstrip(".")


def is_record_address(address: str) -> bool:
    """Return whether a string is an IP address that other hosts can use, and so may be in a record."""
    ip = parse_ip(address)
    return ip is not None and not ip.is_loopback and not ip.is_link_local


def names_in_urls(urls: t.Iterable[str]) -> set[str]:
    """Return the hosts of the URLs that need a DNS lookup."""
    return {normalize_name(host) for host in map(url_host, urls) if is_host_name(host) and not is_loopback(host)}


def format_peer(host: str, port: int) -> str:
    """Return ``HOST:PORT`` in the notation in which SRV targets are compared with peer URLs."""
    return f"{parse_ip(host) or normalize_name(host)}:{port}"


def peers_in_urls(urls: t.Iterable[str]) -> set[str]:
    """Apply ``format_peer`` to the URLs that have a host and a port."""
    parts = filter(None, map(split_http_url, urls))
    return {format_peer(part.hostname, part.port) for part in parts if part.hostname and part.port}


def advertised_urls(environment: t.Mapping[str, str]) -> list[str]:
    """Return the peer URLs and client URLs that a server with this environment advertises."""
    settings = ServerSettings(environment)
    return [*settings.peer_urls, *settings.client_urls]
