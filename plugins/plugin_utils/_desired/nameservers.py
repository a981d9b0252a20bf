# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the nameservers of hosts and containers from the DNS hosts of the inventory. This module does no I/O."""

from __future__ import annotations

import re
import typing as t

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.address import is_loopback, parse_ip
from ...module_utils._core.model import ObservedHost
from ...module_utils._dns.names.usage import names_in_urls
from ...module_utils._dns.resolver.nameserver_addresses import keep_nameservers
from .host_addresses import Variables, list_nameservers, nameserver_address

DnsHosts = t.Sequence[tuple[str, Variables]]

_MAX_NAMESERVERS = 3  # the limit of C libraries
_DNS_OPTION = re.compile(r"--dns=([0-9A-Fa-f.:]+)")


def choose_nameservers(
    dns_hosts: DnsHosts,
    in_use: t.Sequence[str],
    *,
    keep_unobserved: bool,
    without_absent: bool = False,
    container_on: str = "",
) -> list[str]:
    """Return the addresses of the DNS hosts. The filter ``nameservers`` documents the options."""
    ordered = sorted(dns_hosts, key=lambda dns_host: dns_host[0] != container_on)
    known = [nameserver_address(host, variables) for host, variables in ordered]
    desired = list_nameservers(ordered, without_absent=without_absent)
    addresses = keep_nameservers(desired, in_use, known, lambda _address: not keep_unobserved)
    if not container_on:
        return addresses
    return [address for address in dict.fromkeys(map(str, addresses)) if parse_ip(address) and not is_loopback(address)]


def choose_container_nameservers(
    host: str, observed: ObservedHost | None, dns_hosts: DnsHosts, *, uses_dns: bool, keep_unobserved: bool
) -> list[str]:
    """Return the nameservers for a member's container in a bridge network."""
    in_use = read_container_nameservers(observed) if observed else []
    if uses_dns:
        chosen = choose_nameservers(
            dns_hosts, in_use, keep_unobserved=keep_unobserved, without_absent=True, container_on=host
        )
    elif observed and _has_named_peers(observed):
        # The cluster is leaving DNS, and the container must resolve its peers until all of them have IP addresses.
        available = choose_nameservers(dns_hosts, in_use, keep_unobserved=keep_unobserved)
        chosen = [address for address in in_use if address in available]
    else:
        chosen = []
    return chosen[:_MAX_NAMESERVERS]


def read_container_nameservers(observed: ObservedHost) -> list[str]:
    """Return the nameservers that a host's unit passes to the member's container."""
    return _DNS_OPTION.findall(observed.files.unit or "")


def _has_named_peers(observed: ObservedHost) -> bool:
    """Return whether a peer URL has a host name, according to the server or else to its data."""
    listed = [url for member in listed_members([observed], with_quorum=True) for url in member.peer_urls]
    stored = [url for urls in observed.data.peer_urls.values() for url in urls]
    return bool(names_in_urls(listed or stored))
