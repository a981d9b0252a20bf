# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the Prometheus scrape targets of the members from inventory variables. This module does no I/O."""

from __future__ import annotations

import collections
import typing as t

from ...module_utils._core.address import bracketed, is_loopback, parse_url
from ...module_utils._core.errors import InvalidInput
from .parse import tls_mode, to_dict
from .tls import NONE, OPTIONAL, TLS
from .variables import str_list


def build_target_groups(hosts: t.Sequence[tuple[str, t.Mapping[str, t.Any]]]) -> list[dict[str, t.Any]]:
    """Return a Prometheus target group, with ``targets`` and ``labels``, for each member.

    With a bootstrap by discovery, a cluster's hosts beyond ``etcd_discovery_size`` are skipped, because they run a
    proxy, which would show the metrics of an arbitrary member.

    :param hosts: the name and the variables of each inventory host.
    :raises InvalidInput: a variable is invalid, or a host with ``etcd_datacenter`` has no separate metrics port.
    """
    groups: list[dict[str, t.Any]] = []
    members: dict[str, int] = {}
    names = collections.Counter(_cluster_and_member_name(host, variables) for host, variables in hosts)
    for host, variables in hosts:
        cluster, name = _cluster_and_member_name(host, variables)
        members[cluster] = members.get(cluster, 0) + 1
        address = str(variables.get("etcd_address") or variables.get("ansible_host") or host)
        try:
            size = int(str(variables.get("etcd_discovery_size") or 0))
            scheme, port = _metrics_scheme_and_port(variables, address)
        except ValueError:
            read = "etcd_tls, etcd_settings, etcd_client_port or etcd_discovery_size"
            raise InvalidInput(f"{host}: {read} is not valid.", remedy="Correct it.") from None
        if str(variables.get("etcd_bootstrap")) == "discovery" and members[cluster] > size > 0:
            continue
        # Members of different clusters can have the same cluster name and member name, for example in two inventories.
        instance = name if names[cluster, name] == 1 else host
        labels = {"cluster": cluster, "instance": instance, "__scheme__": scheme}
        if variables.get("etcd_datacenter"):
            labels["datacenter"] = str(variables["etcd_datacenter"])
            if port == int(str(variables.get("etcd_client_port") or 2379)):
                raise InvalidInput(
                    f"{host}: while its data center is the standby, Prometheus cannot reach the client port.",
                    remedy="Set listen-metrics-urls in etcd_settings, for example to http://0.0.0.0:2381.",
                )
        groups.append({"targets": [f"{bracketed(address)}:{port}"], "labels": labels})
    return groups


def _cluster_and_member_name(host: str, variables: t.Mapping[str, t.Any]) -> tuple[str, str]:
    """Return ``etcd_cluster_name`` (by default ``etcd``) and ``etcd_name`` (by default the inventory name)."""
    return str(variables.get("etcd_cluster_name") or "etcd"), str(variables.get("etcd_name") or host)


def _metrics_scheme_and_port(variables: t.Mapping[str, t.Any], address: str) -> tuple[str, int]:
    """Return the scheme and the port at which other hosts can scrape a member's metrics.

    :raises ValueError: a variable is invalid.
    """
    settings = to_dict(variables.get("etcd_settings") or {})
    for setting in ("listen-metrics-urls", "advertise-client-urls", "listen-client-urls"):
        for url in str_list(settings.get(setting)):
            parts = parse_url(url.strip())
            if parts.port and not is_loopback(parts.host):
                return parts.scheme, parts.port
    local = is_loopback(address) or is_loopback(str(variables.get("etcd_listen_address") or address))
    plain = (tls_mode(variables.get("etcd_tls")) or (NONE if local else TLS)) in (NONE, OPTIONAL)
    return "http" if plain else "https", int(str(variables.get("etcd_client_port") or 2379))
