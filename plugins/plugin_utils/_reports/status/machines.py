# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect what a play knows about the machines that a cluster depends on."""

from __future__ import annotations

import typing as t

from ....module_utils._core.address import is_loopback
from ..._ansible.hosts import OBSERVED, PlayHost, read_observations
from ..._ansible.injected_facts import read_trusted_variables
from ..._ansible.inventory_addresses import find_hosts_by_address
from ..findings.machines import Machines


def collect_machines(members: t.Sequence[PlayHost], variables: t.Mapping[str, t.Any], *, for_status: bool) -> Machines:
    """Return the state of a cluster's hosts, its DNS hosts and its discovery service.

    :param for_status: whether to include unreachable hosts and the discovery service, which ``site`` reports elsewhere.
    """
    hostvars = variables.get("hostvars", {})
    dns_hosts = [host for host in _list_service_hosts(members, "dns") if host in hostvars]
    if not for_status:
        return Machines(dns_hosts=_find_addresses(dns_hosts, members, variables, has_lost_hosts=False))
    own = [member.known.host for member in members]
    in_play = set(map(str, variables["ansible_play_hosts_all"]))
    discovery_hosts = [
        host for host in _list_service_hosts(members, "discovery") if host in in_play and host not in own
    ]
    observed = read_observations(discovery_hosts, hostvars)
    lost = in_play.intersection([*own, *dns_hosts, *discovery_hosts]).difference(variables["ansible_play_hosts"])
    without_dnsmasq = [
        host
        for host, dns_host in read_observations(filter(in_play.__contains__, dns_hosts), hostvars).items()
        if dns_host.internal.runs_dnsmasq is False and hostvars[host].get("dnsmasq_state") != "absent"
    ]
    return Machines(
        unreachable={
            host for host in lost if (read_trusted_variables(hostvars, host).get(OBSERVED) or {}).get("unreachable")
        },
        dns_hosts=_find_addresses(dns_hosts, members, variables, has_lost_hosts=bool(lost or without_dnsmasq)),
        without_dnsmasq=without_dnsmasq,
        discovery_hosts={host: observed.get(host) for host in discovery_hosts},
    )


def _list_service_hosts(members: t.Sequence[PlayHost], bootstrap: str) -> list[str]:
    """Return the hosts that serve a bootstrap method, if the cluster uses that method."""
    specs = [member.spec for member in members if member.spec and member.spec.get("bootstrap") == bootstrap]
    return list(dict.fromkeys(str(host) for spec in specs for host in spec.get(f"{bootstrap}_hosts") or ()))


def _find_addresses(
    dns_hosts: t.Sequence[str], members: t.Sequence[PlayHost], variables: t.Mapping[str, t.Any], *, has_lost_hosts: bool
) -> dict[str, set[str]]:
    """Return which of the members' nameservers each DNS host is. That can be slow, and is skipped if all is well."""
    nameservers = [server for member in members if member.observed for server in member.observed.internal.nameservers]
    used = {server.address for server in nameservers if not is_loopback(server.address)}
    owners: dict[str, str] = {}
    if has_lost_hosts or any(server.problem for server in nameservers):
        owners = find_hosts_by_address({"groups": {"all": dns_hosts}, "hostvars": variables["hostvars"]}, used)
        for host, observed in read_observations(dns_hosts, variables["hostvars"]).items():
            owners.update(dict.fromkeys(used.intersection(observed.system.addresses), host))
    return {host: {address for address in owners if owners[address] == host} for host in dns_hosts}
