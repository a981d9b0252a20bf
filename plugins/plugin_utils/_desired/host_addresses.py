# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derive the addresses and the DNS name of an inventory host. This module does no I/O.

Read the variables of other hosts with ``read_trusted_hosts``, so that no fact replaces an inventory variable.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.address import is_host_name, parse_ip
from ...module_utils._core.model import ObservedHost, decode
from ...module_utils._dns.names.usage import HostAddress, advertised_urls, is_record_address, names_in_urls
from .tls import server_environment
from .variables import MemberSpec, normalize_host_name

Variables = t.Mapping[str, t.Any]

# The host variable in which the role stores the observed state.
_OBSERVED = "__etcd_observed"
# The role dnsmasq registers a second result if it had to install packages.
_DNSMASQ_RESULTS = ("__dnsmasq_result", "__dnsmasq_served")


def connection_address(host: str, variables: Variables) -> str:
    """Return the IP address or name at which Ansible reaches a host, which may belong to a NAT gateway."""
    return str(variables.get("ansible_host") or variables.get("ansible_ssh_host") or host)


def host_address(host: str, variables: Variables) -> HostAddress:
    """Return a host's connection address, and its own address as the static bootstrap chooses it."""
    connection, result = connection_address(host, variables), variables.get(_OBSERVED) or {}
    if not result.get("server"):
        return HostAddress(connection)
    if _has_address(result["server"]["system"]["addresses"], connection):
        return HostAddress(connection, connection)
    return HostAddress(connection, _valid_address(result.get("address")))


def nameserver_address(host: str, variables: Variables) -> HostAddress:
    """Return the addresses of a DNS host, which the role ``etcd`` has only observed if it is also a member."""
    address = host_address(host, variables)
    reported = (_valid_address((variables.get(name) or {}).get("address")) for name in _DNSMASQ_RESULTS)
    return HostAddress(address.connection, address.own or next(filter(None, reported), ""))


def list_nameservers(dns_hosts: t.Iterable[tuple[str, Variables]], *, without_absent: bool) -> list[str]:
    """Return the address at which members ask each DNS host, beginning with the hosts that have ``ansible_host``."""
    serving = {host: own for host, own in dns_hosts if not (without_absent and own.get("dnsmasq_state") == "absent")}
    ordered = sorted(serving, key=lambda host: not connection_address("", serving[host]))
    addresses = (nameserver_address(host, serving[host]) for host in ordered)
    return [address.own or address.connection for address in addresses]


def expected_addresses(spec: MemberSpec, observed: ObservedHost) -> tuple[str, ...]:
    """Return the addresses that a member's name must resolve to, or an empty tuple if any address may be right."""
    is_determined = spec.dns_hosts and _has_address(observed.system.addresses, spec.reached_at)
    return spec.dns_record_addresses if is_determined else spec.dns_addresses


def _has_address(addresses: t.Container[str], address: str) -> bool:
    """Return whether an IP address in any notation is among the observed addresses."""
    return is_record_address(address) and str(parse_ip(address)) in addresses


def _valid_address(reported: object) -> str:
    """Return an address that a host has reported, or an empty string if other hosts cannot use it."""
    return str(reported) if is_record_address(str(reported)) else ""


def member_address(host: str, variables: Variables) -> str:
    """Return the host in a member's URLs, or an empty string if neither the inventory nor this run determines it."""
    if str(variables.get("etcd_bootstrap")) == "dns":
        return dns_name(host, variables)
    return str(variables.get("etcd_address") or (variables.get(_OBSERVED) or {}).get("address") or "")


def dns_name(host: str, variables: Variables, names_in_use: t.Container[str] = ()) -> str:
    """Return the name of a member that bootstraps by DNS.

    :param names_in_use: the names that other members have for their peers. They only count for an unobserved host.
    """
    if variables.get("etcd_address"):
        return normalize_host_name(str(variables["etcd_address"]))
    member_name, domain = _name_and_domain(host, variables)
    # Reading the observation is slow, and most names do not depend on it.
    observed = read_observation(variables) if previous_dns_name(host, variables) else None
    return default_dns_name(member_name, domain, names_in_use if observed is None else own_dns_names(observed))


def previous_dns_name(host: str, variables: Variables) -> str:
    """Return the name that earlier releases gave a member, or an empty string if a new member gets the same name."""
    member_name, domain = _name_and_domain(host, variables)
    appended = append_domain(member_name, domain)
    return "" if variables.get("etcd_address") or appended == default_dns_name(member_name, domain) else appended


def _name_and_domain(host: str, variables: Variables) -> tuple[str, str]:
    """Return ``etcd_name``, by default the inventory name, and ``etcd_dns_domain``."""
    return str(variables.get("etcd_name") or host), str(variables.get("etcd_dns_domain") or "")


def default_dns_name(member_name: str, domain: str, names_in_use: t.Container[str] = ()) -> str:
    """Return the DNS name of a member without ``etcd_address``.

    Earlier releases appended the domain to every name. A member keeps such a name if it is in ``names_in_use``.
    """
    appended = append_domain(member_name, domain)
    if appended in names_in_use:
        return appended
    ip = parse_ip(member_name)
    if ip is not None:
        # The short form of an IPv6 address could give a label that starts or ends with a hyphen.
        return append_domain(ip.exploded.replace(".", "-").replace(":", "-"), domain)
    is_full_name = "." in member_name.rstrip(".") and is_host_name(member_name)
    return normalize_host_name(member_name) if is_full_name else appended


def append_domain(name: str, domain: str) -> str:
    """Return ``NAME.DOMAIN`` in lower case, and without a trailing dot."""
    return normalize_host_name(f"{name}.{domain}")


def own_dns_names(observed: ObservedHost) -> set[str]:
    """Return the names in the URLs of a host's own member, according to its configuration and its data."""
    listed = () if observed.unused else observed.data.peer_urls.get(observed.data.member_id, ())
    return names_in_urls(advertised_urls(server_environment(observed)) or listed)


def list_peer_names(observations: t.Iterable[ObservedHost]) -> set[str]:
    """Return the names in the peer URLs that the hosts have in their member lists."""
    urls: list[str] = []
    for observed in observations:
        urls += [url for member in listed_members([observed]) for url in member.peer_urls]
        urls += [url for peer_urls in observed.data.peer_urls.values() for url in peer_urls]
    return names_in_urls(urls)


def read_observation(variables: Variables) -> ObservedHost | None:
    """Return the latest observation of a host, or ``None`` if this run has not observed the host."""
    server = (variables.get(_OBSERVED) or {}).get("server")
    return decode(ObservedHost, server) if server else None
