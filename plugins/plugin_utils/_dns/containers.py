# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read from Ansible's variables what a run does to the nameservers that the members' containers have copied."""

from __future__ import annotations

import typing as t

from .._ansible.hosts import VariablesOf
from .._ansible.injected_facts import read_trusted_hosts, read_trusted_variables
from .._desired.dropped_nameservers import NameserverChanges, with_dropped_nameservers
from .._desired.host_addresses import nameserver_address
from .._desired.variables import MemberSpec
from .._inputs.cluster import Cluster
from .._planner.plan import CONVERGE
from .changes import DNS_PLAN

_LOOPBACK = ("127.0.0.1", "::1")


def with_restarts_for_nameservers(
    cluster: Cluster, variables: t.Mapping[str, t.Any], variables_of: VariablesOf, *, check_mode: bool
) -> Cluster:
    """Return the cluster with the specs that restart its containers if they have a nameserver that the run removes."""
    if not any(spec.runs_in_container for spec in cluster.specs):
        return cluster
    from .view import read_report  # imported late: few runs need it

    hostvars, plan = variables["hostvars"], variables.get(DNS_PLAN) or {}
    dns_hosts = plan.get("dns_hosts", ())
    # A recovery removes no DNS host.
    absent = [
        host
        for host in dns_hosts
        if plan["operation"] == CONVERGE and str(variables_of(host).get("dnsmasq_state")) == "absent"
    ]
    leaving: list[str] = []
    staying: list[str] = []
    for host, own in read_trusted_hosts(dns_hosts, hostvars):
        address = nameserver_address(host, own)
        (leaving if host in absent else staying).extend((address.own, address.connection))
        leaving += read_report(read_trusted_variables(hostvars, host)).retained_addresses

    def update(specs: t.Iterable[MemberSpec]) -> tuple[MemberSpec, ...]:
        return tuple(with_dropped_nameservers(spec, cluster.observed[spec.host], describe(spec.host)) for spec in specs)

    def describe(host: str) -> NameserverChanges:
        resolver = read_report(read_trusted_variables(hostvars, host)).resolver
        return NameserverChanges(
            (*leaving, *(_LOOPBACK if host in absent else ())), tuple(staying), resolver, check_mode
        )

    return cluster._replace(specs=update(cluster.specs), later=tuple(map(update, cluster.later)))
