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
from ...module_utils._discovery.dns.usage import advertised_urls, names_in_urls
from .tls import server_environment
from .variables import normalize_host_name

Variables = t.Mapping[str, t.Any]

# The host variable in which the role stores the observed state.
_OBSERVED = "__etcd_observed"


def connection_address(host: str, variables: Variables) -> str:
    """Return the IP address or name at which Ansible reaches a host, which may belong to a NAT gateway."""
    return str(variables.get("ansible_host") or variables.get("ansible_ssh_host") or host)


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
    observed = read_observation(variables)
    return default_dns_name(
        str(variables.get("etcd_name") or host),
        str(variables.get("etcd_dns_domain") or ""),
        names_in_use if observed is None else own_dns_names(observed),
    )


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
