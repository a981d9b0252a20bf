# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List the client URLs of a cluster's members for applications, without guessing. This module does no I/O."""

from __future__ import annotations

import typing as t

from ...module_utils._core.address import is_host, is_loopback, parse_url, url_host
from ...module_utils._core.errors import InvalidInput
from .host_addresses import Variables, append_domain, member_address, read_observation
from .parse import to_list
from .serving_hosts import ServingHost, without_proxies
from .variables import build_url, str_list

_SCHEMES = ("http", "https")
_PLAN_FIRST = "or let quorum.etcd.site manage the host earlier in the same run"


def list_endpoints(hosts: t.Sequence[tuple[str, Variables]], cluster: str = "", scheme: str = "") -> list[str]:
    """Return the client URLs of all members of one cluster, in the order of the hosts.

    :param hosts: the name and the variables of each inventory host.
    :param cluster: the name of the cluster, if the hosts belong to several clusters.
    :param scheme: the scheme of the URLs, if the members offer both schemes.
    :raises InvalidInput: a variable is invalid, or the cluster, the scheme or the URL of a member is not determined.
    """
    serving = [ServingHost.from_variables(host, variables) for host, variables in dict(hosts).items()]
    members = without_proxies([host for host in _select_cluster(serving, cluster) if not _is_removed(host)])
    members = [member for member in members if member.listed_client_urls != []]
    if not members:
        raise InvalidInput("There are no members.", remedy="Pass the hosts of a cluster, such as groups['etcd'].")
    urls_by_host = {member.host: _list_client_urls(member) for member in members}
    scheme = _choose_scheme(urls_by_host, scheme)
    endpoints = [url for urls in urls_by_host.values() for url in _prefer_remote(_with_scheme(urls, scheme))]
    return list(dict.fromkeys(endpoints))


def _select_cluster(hosts: t.Sequence[ServingHost], cluster: str) -> list[ServingHost]:
    """Return the hosts of the named cluster, or of the only cluster if the name is empty."""
    names = list(dict.fromkeys(host.cluster for host in hosts))
    remedy = "Pass the option " + " or ".join(f"cluster='{name}'" for name in names) + "."
    if names and cluster and cluster not in names:
        raise InvalidInput(f"None of the hosts belongs to the cluster {cluster}.", remedy=remedy)
    if len(names) > 1 and not cluster:
        raise InvalidInput("The hosts belong to several clusters.", remedy=remedy)
    return [host for host in hosts if cluster in ("", host.cluster)]


def _is_removed(host: ServingHost) -> bool:
    """Return whether ``etcd_remove_members`` names the host's member."""
    if host.planned:
        return host.planned.is_removed
    return host.member_name in map(str, host.parse("etcd_remove_members", to_list))


def _list_client_urls(member: ServingHost) -> list[str]:
    """Return the URLs that a member advertises to clients."""
    if member.planned:
        return [url.strip() for url in member.planned.client_urls]
    advertised = [url.strip() for url in str_list(member.settings.get("advertise-client-urls"))]
    if not all(map(_is_url, advertised)):
        raise InvalidInput(
            f"{member.host}: advertise-client-urls in etcd_settings is not a list of URLs.",
            remedy="Correct the URLs. If they use facts, gather the facts in an earlier play.",
        )
    if advertised:
        return advertised
    if member.listed_client_urls:
        return member.listed_client_urls
    address = _read_address(member)
    if not member.schemes:
        raise InvalidInput(
            f"{member.host}: it is not known whether the member uses TLS.",
            remedy=f"Set etcd_tls in the inventory to the mode that the cluster has, {_PLAN_FIRST}.",
        )
    return [build_url(address, member.client_port, scheme) for scheme in member.schemes]


def _read_address(member: ServingHost) -> str:
    """Return the address or name of a member that has no plan."""
    address = member_address(member.host, member.variables)
    if not address or _may_have_earlier_name(member, address):
        raise InvalidInput(
            f"{member.host}: the member's address is not known.",
            remedy=f"Set etcd_address in the inventory to the address or name that the member has, {_PLAN_FIRST}.",
        )
    if not is_host(address):
        raise InvalidInput(
            f"{member.host}: the member's address {address!r} is neither an IP address nor a host name.",
            remedy="Correct etcd_address. If it uses facts, gather the facts in an earlier play.",
        )
    return address


def _may_have_earlier_name(member: ServingHost, name: str) -> bool:
    """Return whether an earlier version of the collection may have given an unobserved member another DNS name."""
    variables = member.variables
    if str(variables.get("etcd_bootstrap")) != "dns" or variables.get("etcd_address"):
        return False
    domain = str(variables.get("etcd_dns_domain") or "")
    if not domain:
        raise InvalidInput(f"{member.host}: the member's domain is not known.", remedy="Set etcd_dns_domain.")
    return name != append_domain(member.member_name, domain) and read_observation(variables) is None


def _choose_scheme(urls_by_host: t.Mapping[str, t.Sequence[str]], wanted: str) -> str:
    """Return the wanted scheme, or else the only scheme that all members offer.

    A client uses one scheme for all of its endpoints.
    """
    offered = [scheme for scheme in _SCHEMES if all(_with_scheme(urls, scheme) for urls in urls_by_host.values())]
    if not offered:
        listed = "; ".join(f"{host} has {', '.join(urls)}" for host, urls in urls_by_host.items())
        raise InvalidInput(
            f"The members have neither http nor https in common: {listed}.",
            remedy="Give all members the same etcd_tls, and the same scheme in advertise-client-urls.",
        )
    remedy = "Pass the option " + " or ".join(f"scheme='{scheme}'" for scheme in offered) + "."
    if wanted and wanted not in offered:
        raise InvalidInput(f"Not all members offer the scheme {wanted}.", remedy=remedy)
    if len(offered) > 1 and not wanted:
        raise InvalidInput("The members serve clients with and without TLS.", remedy=remedy)
    return wanted or offered[0]


def _with_scheme(urls: t.Iterable[str], scheme: str) -> list[str]:
    """Return the URLs that have a scheme."""
    return [url for url in urls if url.startswith(f"{scheme}://")]


def _prefer_remote(urls: t.Sequence[str]) -> t.Sequence[str]:
    """Return a member's URLs without loopback URLs, unless the member has no other URLs."""
    return [url for url in urls if not is_loopback(url_host(url))] or urls


def _is_url(text: str) -> bool:
    """Return whether a string is a Unix socket, or a URL with a valid host and a port."""
    try:
        parts = parse_url(text)
    except ValueError:
        return False
    return parts.scheme.startswith("unix") or (is_host(parts.host) and bool(parts.port))
