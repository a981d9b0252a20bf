# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the Prometheus scrape targets of the members from inventory variables. This module does no I/O."""

from __future__ import annotations

import collections
import typing as t

from ...module_utils._core.address import Url, bracketed, is_loopback, parse_url, unreachable_reason
from ...module_utils._core.errors import InvalidInput
from .host_addresses import Variables, connection_address
from .parse import to_mapping
from .serving_hosts import ServingHost, without_proxies
from .variables import str_list


def build_target_groups(hosts: t.Sequence[tuple[str, Variables]]) -> list[dict[str, t.Any]]:
    """Return a Prometheus target group, with ``targets`` and ``labels``, for each member.

    Proxies are skipped, because a proxy would show the metrics of an arbitrary member.

    :param hosts: the name and the variables of each inventory host.
    :raises InvalidInput: a variable is invalid, or a host with ``etcd_datacenter`` has no separate metrics port.
    """
    groups: list[dict[str, t.Any]] = []
    serving = [ServingHost.from_variables(host, variables) for host, variables in hosts]
    names = collections.Counter((host.cluster, host.member_name) for host in serving)
    members = without_proxies(serving)
    shared_urls = _find_shared_urls(members)
    for member in members:
        scheme, address, port = _choose_target(member, shared_urls)
        # Members of different clusters can have the same cluster name and member name, for example in two inventories.
        instance = member.member_name if names[member.cluster, member.member_name] == 1 else member.host
        labels = {"cluster": member.cluster, "instance": instance, "__scheme__": scheme}
        if member.variables.get("etcd_datacenter"):
            labels["datacenter"] = str(member.variables["etcd_datacenter"])
            if port == member.client_port:
                raise InvalidInput(
                    f"{member.host}: while its data center is the standby, Prometheus cannot reach the client port.",
                    remedy="Set listen-metrics-urls in etcd_settings, for example to http://0.0.0.0:2381.",
                )
        groups.append({"targets": [f"{bracketed(address)}:{port}"], "labels": labels})
    return groups


def _choose_target(member: ServingHost, shared_urls: t.Container[Url]) -> tuple[str, str, int]:
    """Return the scheme, the address and the port at which to scrape a member."""
    address = str(member.variables.get("etcd_address") or connection_address(member.host, member.variables))
    url = _find_configured_url(member, address, shared_urls)
    if url is not None:
        return url.scheme, address if unreachable_reason(url.host, alone=True) else url.host, t.cast("int", url.port)
    listed = [url for url in map(parse_url, member.listed_client_urls or ()) if url.scheme in ("http", "https")]
    if listed:
        url = min(listed, key=lambda url: (bool(unreachable_reason(url.host)), url.scheme != "http"))
        return url.scheme, address if unreachable_reason(url.host) else url.host, url.port or member.client_port
    return _client_scheme(member, address), address, member.client_port


def _find_configured_url(member: ServingHost, address: str, shared_urls: t.Container[Url]) -> Url | None:
    """Return a URL in the user's settings at which other hosts can scrape the metrics, preferably at ``address``."""
    for setting in ("listen-metrics-urls", "advertise-client-urls", "listen-client-urls"):
        urls = [
            url
            for url in _list_urls(member, setting)
            if (is_loopback(address) or not is_loopback(url.host))
            and not (setting == "advertise-client-urls" and url in shared_urls)
        ]
        if urls:
            return min(urls, key=lambda url: url.host != address)
    return None


def _find_shared_urls(members: t.Iterable[ServingHost]) -> set[Url]:
    """Return the URLs that several members advertise. Such a URL belongs to a load balancer."""
    counts = collections.Counter(url for member in members for url in set(_list_urls(member, "advertise-client-urls")))
    return {url for url, count in counts.items() if count > 1}


def _list_urls(member: ServingHost, setting: str) -> list[Url]:
    """Return the http and https URLs with a port in one of the user's settings."""

    def parse(etcd_settings: t.Any) -> list[Url]:
        urls = [parse_url(url.strip()) for url in str_list(to_mapping(etcd_settings or {}).get(setting))]
        return [url for url in urls if url.scheme in ("http", "https") and url.port]

    return member.parse("etcd_settings", parse)


def _client_scheme(member: ServingHost, address: str) -> str:
    """Return the scheme for scraping the client port. If the scheme is unknown, assume the default of a new cluster."""
    if member.schemes:
        return "http" if "http" in member.schemes else "https"
    local = is_loopback(address) or is_loopback(str(member.variables.get("etcd_listen_address") or address))
    return "http" if local else "https"
