# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read from Ansible's variables which hosts use DNS, and which hosts serve it."""

from __future__ import annotations

import contextlib
import typing as t

from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean

from ...module_utils._core.address import is_loopback, parse_ip
from ...module_utils._core.model import ObservedHost, decode
from ...module_utils._dns.names.usage import DerivedRecord, HostAddress, Usage, is_record_address
from .._ansible.compat import evaluated_variables
from .._ansible.dns_group import asks_for_dns, choose_group
from .._ansible.hosts import OBSERVED
from .._ansible.injected_facts import read_trusted_variables
from .._desired.host_addresses import dns_name, host_address, nameserver_address, previous_dns_name
from .._desired.parse import to_list
from .usage import DnsClient, describe_clusters

# The registered result of resolv_conf_info in the playbook site.
_RESOLVER = "__site_resolver"
# The subnets of the engines' default bridges.
_BRIDGES = {"docker": "172.17.0.0/16", "podman": "10.88.0.0/16"}

Variables = t.Mapping[str, t.Any]


def describe_usage(variables: Variables, state: str, *, dns_hosts: t.Sequence[str] | None, can_defer: bool) -> Usage:
    """Return what the run knows about the members' use of DNS, for the host with these task variables.

    :param state: the evaluated ``dnsmasq_state`` of that host.
    :param dns_hosts: the DNS hosts of the playbook ``site``, or ``None`` in any other playbook.
    :raises Refused: a host has facts that replace variables of the roles.
    """
    groups, hostvars = variables["groups"], variables["hostvars"]
    hosts = read_members(variables)
    others = groups.get("etcd_discovery", ()) if "etcd" in groups else groups.get("all", ())
    observed = [_read_host(name, hostvars, is_member=False) for name in others if name not in groups.get("etcd", ())]
    hosts += [host for host in observed if host.observed is not None]
    own_name = str(variables["inventory_hostname"])
    own_address = _read_address(host_address, own_name, evaluated_variables(hostvars, own_name))
    derives_nameservers = dns_hosts is not None and "dnsmasq_nameservers" not in hostvars[own_name]
    derived_from = dns_hosts or () if derives_nameservers else ()
    return Usage(
        host=own_name,
        clusters=describe_clusters(hosts),
        other_nameservers=_find_other_nameservers(variables, dns_hosts, hosts) if state == "absent" else (),
        is_site=dns_hosts is not None,
        can_defer=can_defer,
        address=own_address.own or own_address.connection,
        can_probe=all(
            _verifies_ports(evaluated_variables(hostvars, name)) for name in (own_name, *groups.get("etcd", ()))
        ),
        derived_records=tuple(
            filter(None, (_find_derived_record(host, evaluated_variables(hostvars, host.name)) for host in hosts))
        ),
        dns_hosts=tuple(
            _read_address(nameserver_address, name, evaluated_variables(hostvars, name)) for name in derived_from
        ),
    )


def read_members(variables: Variables) -> list[DnsClient]:
    """Describe the hosts of the group ``etcd``."""
    return [_read_host(name, variables["hostvars"], is_member=True) for name in variables["groups"].get("etcd", ())]


def _find_derived_record(host: DnsClient, variables: Variables) -> DerivedRecord | None:
    """Describe a member's record, unless the inventory determines its name and its addresses."""
    with contextlib.suppress(AnsibleError):  # the filter dns_domains reports variables that need missing facts
        if str(variables.get("etcd_bootstrap")) != "dns":
            return None
        address = None if variables.get("etcd_dns_addresses") else host_address(host.name, variables)
        previous_name = previous_dns_name(host.name, variables) if host.observed is None else ""
        if previous_name or (address is not None and address.own != address.connection):
            return DerivedRecord(dns_name(host.name, variables), previous_name, address)
    return None


def _verifies_ports(variables: Variables) -> bool:
    """Return whether a host allows network probes. The role ``etcd`` reports a value that is not a boolean."""
    value = evaluate_variable(variables, "etcd_verify_ports")
    return value in (None, "") or bool(boolean(value, strict=False))


def _read_host(name: str, hostvars: t.Any, *, is_member: bool) -> DnsClient:
    """Describe a host by its observation and spec, or by its inventory variables if the run has not observed it.

    :param is_member: whether the host is in the group ``etcd``. A discovery service may have the name of a cluster.
    """
    registered = read_trusted_variables(hostvars, name)
    result = registered.get(OBSERVED) or {}
    if not is_member and not result.get("server"):
        return DnsClient(name)
    spec, variables = result.get("spec") or {}, evaluated_variables(hostvars, name)
    cluster = spec.get("cluster") or evaluate_variable(variables, "etcd_cluster_name") or "etcd"
    port = str(spec.get("peer_port") or evaluate_variable(variables, "etcd_peer_port"))
    address, listed = _read_address(host_address, name, variables), []
    with contextlib.suppress(ValueError):
        listed = list(
            map(str, to_list(spec.get("dns_addresses") or evaluate_variable(variables, "etcd_dns_addresses") or []))
        )
    observed = decode(ObservedHost, result["server"]) if result.get("server") else None
    sources = [address.own or address.connection, *listed, *([observed.system.default_address] if observed else [])]
    nameservers = (registered.get(_RESOLVER) or {}).get("effective_nameservers")
    return DnsClient(
        name=str(name),
        cluster=f"{'etcd' if is_member else 'other'}/{cluster}",
        addresses=tuple(filter(parse_ip, (address.connection, *listed))),
        peer_port=int(port) if port.isdecimal() else DnsClient.peer_port,
        observed=observed,
        nameservers=None if nameservers is None else tuple(map(str, nameservers)),
        query_sources=tuple(dict.fromkeys(filter(is_record_address, sources))) if _asks_dns_hosts(variables) else (),
        container_network=_BRIDGES.get(str(spec.get("deployment")), "")
        if spec.get("container_network") == "bridge"
        else "",
        remove=_read_labels(spec.get("remove")),
        replace=_read_labels(spec.get("replace")),
        removes_missing_members=spec.get("remove_missing_members") is True and not spec.get("datacenter"),
    )


def _read_labels(value: object) -> tuple[str, ...]:
    """Return a list of members' names or IDs. The plan of the cluster reports a value that is not a list."""
    return tuple(map(str, value)) if isinstance(value, (list, tuple)) else ()


def _asks_dns_hosts(variables: Variables) -> bool:
    """Return whether a member's host needs answers from the DNS hosts."""
    return asks_for_dns(
        {name: evaluate_variable(variables, name) for name in ("etcd_bootstrap", "dnsmasq_manage_resolv_conf")}
    )


def _find_other_nameservers(
    variables: Variables, dns_hosts: t.Sequence[str] | None, members: t.Sequence[DnsClient]
) -> tuple[str, ...]:
    """Return the addresses of the hosts that may go on serving the records after this host has stopped."""
    hostvars = variables["hostvars"]
    # A variable of the play is not in hostvars, and applies to all hosts of the play.
    is_for_play = (
        evaluate_variable(evaluated_variables(hostvars, variables["inventory_hostname"]), "dnsmasq_state") != "absent"
    )
    if dns_hosts is not None:
        candidates = [] if is_for_play else list(dns_hosts)
    else:
        known = (*choose_group(variables["groups"], None).hosts, *(host.name for host in members))
        candidates = [name for name in known if not is_for_play or name not in variables["ansible_play_hosts_all"]]
    serving = [
        _read_address(nameserver_address, name, evaluated_variables(hostvars, name))
        for name in candidates
        if evaluate_variable(evaluated_variables(hostvars, name), "dnsmasq_state") != "absent"
    ]
    addresses = [address.own or address.connection for address in serving]
    return tuple(address for address in dict.fromkeys(addresses) if parse_ip(address) and not is_loopback(address))


def _read_address(read: t.Callable[[str, Variables], HostAddress], host: str, variables: Variables) -> HostAddress:
    """Return the addresses of a host, or only its name if its connection address needs missing facts."""
    with contextlib.suppress(AnsibleError):
        return read(host, variables)
    return HostAddress(host)


def evaluate_variable(variables: Variables, name: str) -> t.Any:
    """Return the value of a host's variable, or ``None`` if it is unset or needs facts that were not gathered."""
    with contextlib.suppress(AnsibleError):
        return variables.get(name)
    return None
