# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide at which addresses a dedicated dnsmasq must go on listening. This module does no I/O."""

from __future__ import annotations

import dataclasses
import re
import typing as t

from ..._core.address import parse_ip
from ..names.usage import Usage

DNS_PORT = 53
_RETAINED_HEADER = "# These addresses stay until no member uses them as a nameserver."


@dataclasses.dataclass(frozen=True)
class Listeners:
    """Where dnsmasq listens. Empty ``addresses`` mean all addresses of the host."""

    port: int = DNS_PORT
    addresses: tuple[str, ...] = ()

    def includes(self, address: str) -> bool:
        """Return whether dnsmasq listens at an address of its host."""
        return not self.addresses or parse_ip(address) in map(parse_ip, self.addresses)


@dataclasses.dataclass(frozen=True)
class Askers:
    """The hosts that may ask a nameserver.

    :param known: each host that has the nameserver, with the nameserver's address in parentheses.
    :param unknown: the hosts whose nameservers the run has not read.
    """

    known: tuple[str, ...] = ()
    unknown: tuple[str, ...] = ()


def parse_listeners(config: str) -> Listeners:
    """Return the port and the listen addresses in a dnsmasq configuration."""
    ports = re.findall(r"(?m)^port=(\d+)$", config)
    lists = re.findall(r"(?m)^listen-address=(.+)$", config)
    addresses = tuple(address.strip() for listed in lists for address in listed.split(","))
    return Listeners(int(ports[-1]) if ports else DNS_PORT, addresses)


def find_dropped_addresses(before: Listeners, after: Listeners, host_addresses: t.Iterable[str]) -> tuple[str, ...]:
    """Return the addresses of the host at which dnsmasq would stop listening."""
    return tuple(address for address in host_addresses if before.includes(address) and not after.includes(address))


def find_askers(
    addresses: t.Iterable[str], names: t.Collection[str], usage: Usage, own_nameservers: t.Sequence[str]
) -> Askers:
    """Return the hosts that may ask for the names at any of the addresses of this host."""
    nameservers_by_host: dict[str, t.Sequence[str] | None] = {"this host": own_nameservers}
    for cluster in usage.clusters:
        if not cluster.is_complete or set(cluster.names).intersection(names):
            nameservers_by_host.update(
                (host.name, host.nameservers) for host in cluster.hosts if host.name != usage.host or host.nameservers
            )
    ips = set(map(parse_ip, addresses))
    known = [
        f"{host} (uses {address})"
        for host, nameservers in nameservers_by_host.items()
        for address in nameservers or ()
        if parse_ip(address) in ips
    ]
    unknown = [host for host, nameservers in nameservers_by_host.items() if nameservers is None]
    return Askers(tuple(known), tuple(unknown))


def render_retained_addresses(addresses: t.Sequence[str]) -> str:
    """Render the configuration lines that make dnsmasq go on listening at the addresses."""
    return f"\n{_RETAINED_HEADER}\nlisten-address={','.join(addresses)}\n" if addresses else ""
