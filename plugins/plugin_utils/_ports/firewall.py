# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan which ports the firewalls open. The discovery service has no TLS, so only the hosts that need it get access."""

from __future__ import annotations

import typing as t

from ...module_utils._core.address import is_loopback, parse_ip
from ...module_utils._core.model import ObservedHost
from .._ansible.hosts import VariablesOf
from .._ansible.inventory_addresses import list_inventory_addresses
from .._desired.variables import MemberSpec, Specs, listen_address
from .._inputs.cluster import Cluster, DiscoverySources
from .._inputs.planned_cluster import HostTask, PlannedCluster
from .._inputs.site_hosts import DISCOVERY_GROUP, MEMBERS_GROUP
from .._planner.plan import Plan
from .._planner.planned_changes import PlannedChange


def find_discovery_sources(
    specs: Specs, observed: t.Mapping[str, ObservedHost], variables: t.Mapping[str, t.Any], variables_of: VariablesOf
) -> DiscoverySources | None:
    """Return who may connect to the cluster, or ``None`` unless it is a discovery service with a firewall."""
    if not any(host.firewall for host in observed.values()):
        return None
    groups = variables["groups"]
    service_hosts = list(map(str, groups.get(DISCOVERY_GROUP, ())))
    if not set(observed) <= set(service_hosts):
        return None
    service = list_inventory_addresses(service_hosts, variables_of)
    for spec in specs:
        service[spec.host] += [spec.address] if parse_ip(spec.address) else []
    return DiscoverySources(service, list_inventory_addresses(map(str, groups.get(MEMBERS_GROUP, ())), variables_of))


def plan_opening_ports(planned: PlannedCluster) -> t.Iterator[HostTask]:
    """Yield a task for each host whose firewall blocks a port of etcd."""
    for spec in planned.cluster.specs:
        closed = _find_closed_ports(spec, planned.cluster, planned.plan)
        if closed:
            change = PlannedChange("firewall-open", "firewall", (spec.host,), _describe_opening(closed))
            yield HostTask(spec.host, closed, (change,), ("open the ports on {}",))


def _find_closed_ports(spec: MemberSpec, cluster: Cluster, cluster_plan: Plan) -> dict[str, t.Any]:
    """Return the etcd ports that the firewall blocks, such as ``{"firewall": "ufw", "ports": [2380]}``.

    A discovery service has ``rules`` instead of ``ports``, each with a ``port`` and a ``source``.
    """
    firewall = cluster.observed[spec.host].firewall
    if firewall is None:
        return {}
    addresses = {spec.address, listen_address(spec), *spec.dns_record_addresses}
    if spec.bootstrap == "dns" and not addresses.intersection(cluster.observed[spec.host].system.addresses):
        addresses.add(cluster.observed[spec.host].system.default_address)  # behind a NAT gateway
    zone = next((zone for zone in firewall.zones if addresses.intersection(zone.addresses)), None)
    place = {"firewall": firewall.name, **({"zone": zone.name} if zone else {})}
    if cluster.discovery_sources is not None:
        rules = list_missing_rules(spec, cluster.observed[spec.host], place.get("zone", ""), cluster.discovery_sources)
        return {**place, "rules": rules} if rules else {}
    needed = (spec.client_port,) if spec.host in cluster_plan.proxies else (spec.client_port, spec.peer_port)
    ports = [port for port in needed if port in (zone or firewall).closed]
    return {**place, "ports": ports} if ports else {}


def _describe_opening(closed: t.Mapping[str, t.Any]) -> str:
    sources: dict[int, list[str]] = {port: [] for port in closed.get("ports", ())}
    for rule in closed.get("rules", ()):
        sources.setdefault(rule["port"], []).append(rule["source"])
    ports = " and ".join(
        f"{port}/tcp" + (f" to {', '.join(addresses)}" if addresses else "") for port, addresses in sources.items()
    )
    zone = f" in the zone {closed['zone']}" if closed.get("zone") else ""
    return f"{closed['firewall']} opens {ports}{zone}"


def list_missing_rules(
    spec: MemberSpec, observed: ObservedHost, zone: str, sources: DiscoverySources
) -> list[dict[str, t.Any]]:
    """Return the ``port`` and the ``source`` of each rule that the firewall of one of the service's hosts lacks."""
    peers = [address for host, addresses in sources.service.items() if host != spec.host for address in addresses]
    members = [address for addresses in sources.members.values() for address in addresses]
    is_ipv6 = ":" in (spec.address if parse_ip(spec.address) else listen_address(spec))
    rules = [rule for rule in observed.internal.firewall_rules if rule.zone == zone]
    return [
        {"port": port, "source": address}
        for port, addresses in ((spec.client_port, [*peers, *members]), (spec.peer_port, peers))
        for address in dict.fromkeys(addresses)
        if (":" in address) == is_ipv6 and not is_loopback(address) and address not in observed.system.addresses
        if not any(rule.port == port and rule.admits(address) for rule in rules)
    ]


def note_hosts_without_address(sources: DiscoverySources | None) -> t.Iterator[str]:
    """Yield a note for the hosts that the firewall of the discovery service cannot admit."""
    hosts = {**sources.members, **sources.service} if sources else {}
    unknown = ", ".join(host for host, addresses in hosts.items() if not addresses)
    if unknown:
        yield f"the firewall is not opened for {unknown}: set etcd_address to an IP address, or add a rule yourself"
