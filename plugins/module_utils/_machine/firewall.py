# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the ports that this machine's firewall blocks, if ufw or firewalld manages the firewall.

This module reads the configuration files of ufw, firewalld and NetworkManager, because their commands take longer than
all the rest of a host's observation.
"""

from __future__ import annotations

import contextlib
import glob
import ipaddress
import os
import re
import sys
import typing as t

from .._core.firewall_rules import FirewallRule
from .._core.model import ObservedFirewall, ObservedZone
from .files import read_text
from .system import usable_addresses

# --- firewalld zones ---

_RICH_RULE = re.compile(r"<rule\b.*?</rule>", re.DOTALL)
# NetworkManager also assigns zones: firewall-cmd stores the zone of an interface in its connection profile.
_CONNECTION_PROFILES = (
    ("etc/sysconfig/network-scripts/ifcfg-*", "DEVICE", "ZONE"),
    ("etc/NetworkManager/system-connections/*.nmconnection", "interface-name", "zone"),
    ("run/NetworkManager/system-connections/*.nmconnection", "interface-name", "zone"),
)


def default_zone(root: str) -> str:
    """Return ``DefaultZone`` from ``/etc/firewalld/firewalld.conf``, or ``public`` if it is not set."""
    match = re.search(
        r"^DefaultZone=(\S+)", read_text(os.path.join(root, "etc/firewalld/firewalld.conf")), re.MULTILINE
    )
    return match.group(1) if match else "public"


def zone_definition(zone: str, root: str) -> str:
    """Return a zone's XML from ``/etc/firewalld`` or else ``/usr/lib/firewalld``, or an empty string."""
    paths = (os.path.join(root, path, f"firewalld/zones/{zone}.xml") for path in ("etc", "usr/lib"))
    return next(filter(None, map(read_text, paths)), "")


def assigned_addresses(root: str) -> dict[str, list[str]]:
    """Return this machine's addresses by firewalld zone. Addresses in the default zone or in no zone are left out.

    An address belongs to the first zone with a source network that contains the address, because the other members are
    probably in the same network. Otherwise it belongs to the zone of its interface.
    """
    sources, interfaces = _zone_assignments(root)
    addresses_by_zone: dict[str, list[str]] = {}
    if sources or interfaces:
        for address in usable_addresses(root):
            networks = [network for network in sources if ipaddress.ip_address(address) in network]
            zone = sources[networks[0]] if networks else interfaces.get(_find_interface(address, root), "")
            if zone and zone != default_zone(root):
                addresses_by_zone.setdefault(zone, []).append(address)
    return addresses_by_zone


_Network = t.Union[ipaddress.IPv4Network, ipaddress.IPv6Network]


def _zone_assignments(root: str) -> tuple[dict[_Network, str], dict[str, str]]:
    """Return two mappings to firewalld zone names: by source network, and by interface name."""
    sources: dict[_Network, str] = {}
    interfaces: dict[str, str] = {}
    for path in sorted(glob.glob(os.path.join(root, "etc/firewalld/zones/*.xml"))):
        zone, text = os.path.basename(path)[: -len(".xml")], _RICH_RULE.sub("", read_text(path))
        interfaces.update(dict.fromkeys(re.findall(r'<interface name="([^"]+)"', text), zone))
        for source in re.findall(r'<source address="([^"]+)"', text):
            with contextlib.suppress(ValueError):  # firewalld ignores it, too
                sources[ipaddress.ip_network(source, strict=False)] = zone
    for pattern, interface_key, zone_key in _CONNECTION_PROFILES:
        for path in glob.glob(os.path.join(root, pattern)):
            values = dict(re.findall(r"^([\w-]+)=[\"']?([^\"'\s]*)", read_text(path), re.MULTILINE))
            if values.get(zone_key):
                interfaces[values.get(interface_key, "")] = values[zone_key]
    return sources, interfaces


def _find_interface(address: str, root: str) -> str:
    """Return the name of the interface that has this address, or an empty string if no interface is found.

    For IPv4, this is the interface of the most specific direct route to the address.
    """
    ip = ipaddress.ip_address(address)
    if ip.version == 6:
        lines = read_text(os.path.join(root, "proc/net/if_inet6")).splitlines()
        return next((line.split()[5] for line in lines if int(line.split()[0], 16) == int(ip)), "")
    routes = []
    for line in read_text(os.path.join(root, "proc/net/route")).splitlines()[1:]:
        interface, destination, gateway, *_flags, mask = line.split()[:8]
        network, bits = (int.from_bytes(bytes.fromhex(word), sys.byteorder) for word in (destination, mask))
        if int(gateway, 16) == 0 and int(ip) & bits == network:
            routes.append((bits, interface))
    return max(routes, default=(0, ""))[1]


# --- Blocked ports ---

_SERVICES = {"etcd-client": "2379", "etcd-server": "2380", "dns": "53"}
_ALL_PORTS = range(1 << 16)
# systemd keeps this link while the service is active.
_FIREWALLD_ACTIVE_LINK = "run/systemd/units/invocation:firewalld.service"
# ufw keeps each rule in a comment: ### tuple ### allow tcp 2379,2380 0.0.0.0/0 any 0.0.0.0/0 in
_UFW_RULE = re.compile(
    r"^### tuple ### (?:allow|limit)\S* (?:tcp|any) (\S+) \S+ \S+ (\S+)(?: .*)? in(?:_|$| comment=)", re.MULTILINE
)
_RICH_RULE_SOURCE = re.compile(r"<source\b[^>]*>")


def observe(ports: t.Sequence[int], *, root: str = "/") -> ObservedFirewall | None:
    """Return the active firewall and which of the TCP ``ports`` it blocks, or ``None`` if no firewall is active.

    A port counts as open if any rule allows it, even if only for some addresses.
    """

    def read(path: str) -> str:
        """Return the content of a file below ``root``, or an empty string if the file is unreadable."""
        return read_text(os.path.join(root, path))

    def closed_in(zone: str) -> tuple[int, ...]:
        """Return the ``ports`` that a firewalld zone does not open."""
        return _closed_ports(ports, _opened_by_firewalld(zone_definition(zone, root)))

    if re.search(r"^ENABLED=\W?yes", read("etc/ufw/ufw.conf"), re.MULTILINE | re.IGNORECASE):
        return ObservedFirewall("ufw", _closed_ports(ports, _opened_by_ufw(read("etc/ufw/user.rules"))))
    if not os.path.lexists(os.path.join(root, _FIREWALLD_ACTIVE_LINK)):
        return None
    zones = assigned_addresses(root)
    return ObservedFirewall(
        "firewalld",
        closed_in(default_zone(root)),
        tuple(ObservedZone(name, tuple(addresses), closed_in(name)) for name, addresses in zones.items()),
    )


def list_rules(firewall: ObservedFirewall, ports: t.Sequence[int], *, root: str = "/") -> tuple[FirewallRule, ...]:
    """Return the rules of the active firewall that open any of the TCP ``ports``, with their sources."""
    if firewall.name == "ufw":
        rules = "\n".join(read_text(os.path.join(root, "etc/ufw", name)) for name in ("user.rules", "user6.rules"))
        openings = [
            (_parse_port_range(part), source, "")
            for listed_ports, source in _UFW_RULE.findall(rules)
            for part in listed_ports.split(",")
        ]
    else:
        openings = [
            (opened, source, zone)
            for zone in ("", *(assigned.name for assigned in firewall.zones))
            for source, definition in _split_by_source(zone_definition(zone or default_zone(root), root))
            for opened in _opened_by_firewalld(definition)
        ]
    return tuple(
        FirewallRule(port, source, zone) for opened, source, zone in openings for port in ports if port in opened
    )


def _split_by_source(zone: str) -> t.Iterator[tuple[str, str]]:
    """Yield the parts of a zone's XML with the source that each part is limited to, which is empty for all sources."""
    yield "", _RICH_RULE.sub("", zone)
    for rule in _RICH_RULE.findall(zone):
        source = _RICH_RULE_SOURCE.search(rule)
        if source is None:
            yield "", rule
        elif "invert=" not in source.group():
            yield from ((address, rule) for address in re.findall(r'address="([^"]+)"', source.group()))


def _closed_ports(ports: t.Iterable[int], opened: t.Sequence[range]) -> tuple[int, ...]:
    """Return the ports that are in none of the ``opened`` ranges."""
    return tuple(port for port in ports if not any(port in some for some in opened))


def _opened_by_ufw(rules: str) -> list[range]:
    """Return the port ranges that the content of ufw's ``user.rules`` opens for incoming TCP connections."""
    return [_parse_port_range(part) for ports, _source in _UFW_RULE.findall(rules) for part in ports.split(",")]


def _opened_by_firewalld(zone: str) -> list[range]:
    """Return the TCP port ranges that the XML of a zone opens, by port, by known service or by accepting everything."""
    zone = _RICH_RULE.sub(lambda rule: rule.group() if "<accept" in rule.group() else "", zone)
    elements = [(tag, dict(re.findall(r'(\w+)="([^"]*)"', rest))) for tag, rest in re.findall(r"<(\w+)([^>]*)>", zone)]
    if ("zone", "ACCEPT") in [(tag, attributes.get("target")) for tag, attributes in elements]:
        return [_ALL_PORTS]
    ports = [
        attributes.get("port", "")
        for tag, attributes in elements
        if tag == "port" and attributes.get("protocol") == "tcp"
    ]
    services = [_SERVICES.get(attributes.get("name", ""), "") for tag, attributes in elements if tag == "service"]
    return [_parse_port_range(port) for port in ports + services]


def _parse_port_range(text: str) -> range:
    """Parse ``2379``, ``2379:2380``, ``2379-2380`` or ``any`` into a port range."""
    numbers = [int(number) for number in re.findall(r"\d+", text)]
    if text == "any":
        return _ALL_PORTS
    return range(numbers[0], numbers[-1] + 1) if numbers else range(0)
