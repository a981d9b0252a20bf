# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the source addresses of this machine's connections. etcd checks a peer's source address in its certificate."""

from __future__ import annotations

import contextlib
import ipaddress
import sys
import typing as t

from .._core.address import parse_ip

Network = t.Union[ipaddress.IPv4Network, ipaddress.IPv6Network]


def source_toward(sources: t.Mapping[str, str], destination: str) -> str:
    """Look up the source address for a destination in a result of ``find_sources``, or return ``""`` if it is unknown.

    Invalid networks are ignored, because a host reports them.
    """
    address, matches = parse_ip(destination), []
    for text, source in sources.items():
        with contextlib.suppress(ValueError):
            network = ipaddress.ip_network(text)
            if address is not None and address in network:
                matches.append((network.prefixlen, source))
    return max(matches)[1] if matches else ""


def find_sources(route_table: str, peers: t.Iterable[str], ask_kernel: t.Callable[[str], str]) -> dict[str, str]:
    """Return the source address by destination network. A network that agrees with its enclosing network is omitted.

    The main IPv4 routing table also covers members that have yet to join. Asking for each known peer adds IPv6 and
    policy routing.

    :param route_table: the content of ``/proc/net/route``.
    :param peers: the hosts of peer URLs. Host names are ignored.
    :param ask_kernel: returns the source address for a destination, or an empty string.
    """
    networks = {*_parse_routes(route_table), *(ipaddress.ip_network(ip) for ip in map(parse_ip, peers) if ip)}
    sources: dict[str, str] = {}
    for network in sorted(networks, key=lambda each: (each.prefixlen, str(each))):
        destination = _choose_destination(network, networks)
        source = ask_kernel(destination) if destination else ""
        if source and source != source_toward(sources, destination):
            sources[str(network)] = source
    return sources


def _parse_routes(route_table: str) -> t.Iterator[Network]:
    """Yield the destinations in ``/proc/net/route``, which has hexadecimal numbers in the machine's byte order."""
    for row in (line.split() for line in route_table.splitlines()[1:]):
        with contextlib.suppress(ValueError, IndexError):
            address, mask = (
                ipaddress.IPv4Address(int(row[column], 16).to_bytes(4, sys.byteorder)) for column in (1, 7)
            )
            yield ipaddress.IPv4Network(f"{address}/{mask}")


def _choose_destination(network: Network, networks: t.Container[Network]) -> str:
    """Return an address in ``network`` to which no more specific route applies, or ``""`` if none was found."""
    size = network.num_addresses
    for address in (network[size // 2], network[size // 4], network[size * 3 // 4]):
        lengths = range(network.prefixlen + 1, network.max_prefixlen + 1)
        if not any(ipaddress.ip_network((address, length), strict=False) in networks for length in lengths):
            return str(address)
    return ""
