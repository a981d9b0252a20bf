# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read from Ansible's variables which hosts use DNS, and which hosts serve it."""

from __future__ import annotations

import contextlib
import typing as t

from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean

from ....module_utils._core.address import is_loopback, parse_ip
from ....module_utils._core.model import ObservedHost, decode
from ....module_utils._discovery.dns.usage import Usage
from ..._ansible.dns_group import choose_group
from ..._ansible.hosts import OBSERVED
from ..._ansible.injected_facts import read_trusted_variables
from ..._desired.host_addresses import connection_address
from ..._desired.parse import to_list
from .usage import InventoryHost, describe_clusters

# The registered result of resolv_conf_info in the playbook site.
_RESOLVER = "__site_resolver"

Variables = t.Mapping[str, t.Any]


def describe_usage(variables: Variables, state: str, *, dns_hosts: t.Sequence[str] | None, can_defer: bool) -> Usage:
    """Return what the run knows about the members' use of DNS, for the host with these task variables.

    :param state: the evaluated ``dnsmasq_state`` of that host.
    :param dns_hosts: the DNS hosts of the playbook ``site``, or ``None`` in any other playbook.
    :raises Refused: a host has facts that replace variables of the roles.
    """
    groups, hostvars = variables["groups"], variables["hostvars"]
    hosts = [_read_host(name, hostvars, is_member=True) for name in groups.get("etcd", ())]
    others = groups.get("etcd_discovery", ()) if "etcd" in groups else groups.get("all", ())
    observed = [_read_host(name, hostvars, is_member=False) for name in others if name not in groups.get("etcd", ())]
    hosts += [host for host in observed if host.observed is not None]
    own_name = str(variables["inventory_hostname"])
    return Usage(
        host=own_name,
        clusters=describe_clusters(hosts),
        other_nameservers=_find_other_nameservers(variables, dns_hosts, hosts) if state == "absent" else (),
        is_site=dns_hosts is not None,
        can_defer=can_defer,
        address=_connection_address(own_name, hostvars[own_name]),
        can_probe=all(_verifies_ports(hostvars[name]) for name in (own_name, *groups.get("etcd", ()))),
    )


def _verifies_ports(variables: Variables) -> bool:
    """Return whether a host allows network probes. The role ``etcd`` reports a value that is not a boolean."""
    value = _evaluate(variables, "etcd_verify_ports")
    return value in (None, "") or bool(boolean(value, strict=False))


def _read_host(name: str, hostvars: t.Any, *, is_member: bool) -> InventoryHost:
    """Describe a host by its observation and spec, or by its inventory variables if the run has not observed it.

    :param is_member: whether the host is in the group ``etcd``. A discovery service may have the name of a cluster.
    """
    registered = read_trusted_variables(hostvars, name)
    result = registered.get(OBSERVED) or {}
    if not is_member and not result.get("server"):
        return InventoryHost(name)
    spec, variables = result.get("spec") or {}, hostvars[name]
    cluster = spec.get("cluster") or _evaluate(variables, "etcd_cluster_name") or "etcd"
    port = str(spec.get("peer_port") or _evaluate(variables, "etcd_peer_port"))
    addresses = [_connection_address(name, variables)]
    with contextlib.suppress(ValueError):
        addresses += map(str, to_list(spec.get("dns_addresses") or _evaluate(variables, "etcd_dns_addresses") or []))
    nameservers = (registered.get(_RESOLVER) or {}).get("effective_nameservers")
    return InventoryHost(
        name=str(name),
        cluster=f"{'etcd' if is_member else 'other'}/{cluster}",
        addresses=tuple(address for address in addresses if parse_ip(address)),
        peer_port=int(port) if port.isdecimal() else InventoryHost.peer_port,
        observed=decode(ObservedHost, result["server"]) if result.get("server") else None,
        nameservers=None if nameservers is None else tuple(map(str, nameservers)),
    )


def _find_other_nameservers(
    variables: Variables, dns_hosts: t.Sequence[str] | None, members: t.Sequence[InventoryHost]
) -> tuple[str, ...]:
    """Return the addresses of the hosts that may go on serving the records after this host has stopped."""
    hostvars = variables["hostvars"]
    # A variable of the play is not in hostvars, and applies to all hosts of the play.
    is_for_play = _evaluate(hostvars[variables["inventory_hostname"]], "dnsmasq_state") != "absent"
    if dns_hosts is not None:
        candidates = [] if is_for_play else list(dns_hosts)
    else:
        known = (*choose_group(variables["groups"], None).hosts, *(host.name for host in members))
        candidates = [name for name in known if not is_for_play or name not in variables["ansible_play_hosts_all"]]
    addresses = [
        _connection_address(name, hostvars[name])
        for name in candidates
        if _evaluate(hostvars[name], "dnsmasq_state") != "absent"
    ]
    return tuple(address for address in dict.fromkeys(addresses) if parse_ip(address) and not is_loopback(address))


def _connection_address(host: str, variables: Variables) -> str:
    """Return the address at which Ansible reaches a host, or the host's name if that address needs missing facts."""
    with contextlib.suppress(AnsibleError):
        return connection_address(host, variables)
    return host


def _evaluate(variables: Variables, name: str) -> t.Any:
    """Return the value of a host's variable, or ``None`` if it is unset or needs facts that were not gathered."""
    with contextlib.suppress(AnsibleError):
        return variables.get(name)
    return None
