# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the status names each kind of dead machine, starting from the results that a play has registered."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.links import (
    NO_ANSWER,
    UNREACHABLE,
    UNRESOLVED,
    ObservedLink,
    ObservedNameserver,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    InternalObservations,
    ObservedFiles,
    ObservedHost,
    ObservedProxy,
    encode,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.protection import describe_failure
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.collect import build_cluster_statuses
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import ClusterStatus
from ansible_collections.quorum.etcd.tests.unit.plugins.action.counted_play import HostVars
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import (
    MEMBERS,
    host,
    stopped,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

DNS_ADDRESS = "192.0.2.53"
WITHOUT_DNSMASQ = dataclasses.replace(stopped(5, data="absent"), internal=InternalObservations(runs_dnsmasq=False))
# ``None`` stands for an unreachable host.
Hosts = t.Mapping[str, ObservedHost | None]


def proxy(*, running: bool) -> ObservedHost:
    observed = ObservedProxy("digest", {"address": "127.0.0.1:2379"}, running, enabled=True, outdated=False)
    return dataclasses.replace(stopped(4, data="absent"), files=ObservedFiles(proxy=True), proxy=observed)


def member(number: int, *, dead_nameserver: str = "", fault: str = "") -> ObservedHost:
    """Return a member whose link to etcd3 has this fault."""
    nameservers = (ObservedNameserver(dead_nameserver or DNS_ADDRESS, dead_nameserver and "timed out"),)
    link = ObservedLink("3a", "http://etcd3.test:2380", fault, NO_ANSWER if fault == UNRESOLVED else fault)
    return dataclasses.replace(host(number), links=(link,), internal=InternalObservations(nameservers))


def status_with(bootstrap: str, changes: Hosts, excluded: str = "") -> ClusterStatus:
    own = {"etcd1": member(1), "etcd2": member(2), "etcd3": host(3), "etcd4": proxy(running=True)}
    hosts = {**own, "dns1": stopped(5, data="absent"), "registry1": host(6), **changes}
    spec = {"cluster": "etcd", "bootstrap": bootstrap, "dns_hosts": ["dns1", "etcd1"], "discovery_hosts": ["registry1"]}
    hostvars = HostVars()
    for name, observed in hosts.items():
        result = {"server": encode(observed), "spec": {**spec, "name": name}} if observed else {"unreachable": True}
        hostvars[name] = {"ansible_host": DNS_ADDRESS if name == "dns1" else "192.0.2.1", "__etcd_observed": result}
    in_play = [name for name in hosts if name != excluded]
    variables = {
        "hostvars": hostvars,
        "ansible_play_hosts_all": in_play,
        "ansible_play_hosts": [name for name in in_play if hosts[name]],
    }
    return build_cluster_statuses(list(own), variables)[0]


@pytest.mark.parametrize(
    ("bootstrap", "changes", "code", "subject"),
    [
        ("static", {"etcd3": None}, "host-unreachable", "etcd3"),
        ("discovery", {"etcd4": None}, "host-unreachable", "etcd4"),
        ("discovery", {"etcd4": proxy(running=False)}, "proxy-down", "etcd4"),
        ("discovery", {"registry1": None}, "discovery-service-down", "registry1"),
        ("discovery", {"registry1": stopped(6)}, "discovery-service-down", "registry1"),
        ("dns", {"dns1": WITHOUT_DNSMASQ, "etcd1": host(1), "etcd2": host(2)}, "dns-host-down", "dns1"),
        ("dns", {"dns1": None}, "host-unreachable", "dns1"),
        ("dns", {"dns1": None, "etcd1": host(1), "etcd2": host(2)}, "dns-host-down", "dns1"),
        ("dns", {"etcd2": member(2, dead_nameserver=DNS_ADDRESS)}, "dns-host-down", "dns1"),
        ("dns", {"dns1": None, "etcd2": member(2, dead_nameserver=DNS_ADDRESS)}, "dns-host-down", "dns1"),
        ("dns", {"etcd1": member(1, dead_nameserver="127.0.0.1")}, "dns-host-down", "etcd1"),
        ("dns", {"etcd2": member(2, dead_nameserver="192.0.2.99")}, "nameserver-down", "etcd"),
        ("dns", {"etcd2": member(2, fault=UNRESOLVED)}, "peer-name-unresolved", "etcd2"),
    ],
)
def test_a_dead_machine_fails_the_status_until_it_is_repaired(
    bootstrap: str, changes: Hosts, code: str, subject: str
) -> None:
    def check(present_changes: Hosts) -> None:
        for finding in status_with(bootstrap, present_changes).findings:
            raise QuorumError(finding.reason, remedy=finding.remedy)

    status = status_with(bootstrap, changes)
    assert [(finding.code, finding.subject) for finding in status.findings] == [(code, subject)]
    assert code in describe_failure([status])
    tried(lambda: check(changes), lambda: check({}))


def test_unused_excluded_and_destroyed_services_are_no_findings() -> None:
    assert not status_with("static", {"dns1": None, "registry1": None}).findings
    assert not status_with("dns", {"dns1": None}, excluded="dns1").findings
    assert not status_with("discovery", {"registry1": None}, excluded="registry1").findings
    assert not status_with("discovery", {"registry1": stopped(6, data="absent")}).findings


@pytest.mark.parametrize("fault", ["", UNREACHABLE])
def test_an_unreachable_host_only_costs_a_vote_if_its_peers_miss_it_too(fault: str) -> None:
    changes = {"etcd1": member(1, fault=fault), "etcd2": member(2, fault=fault), "etcd3": None}
    (finding,) = status_with("static", changes).findings
    assert ("2 of 3" in finding.reason) is bool(fault)


@pytest.mark.parametrize("fault", ["", UNRESOLVED])
def test_a_dead_dns_host_only_threatens_a_restart_if_names_do_not_resolve(fault: str) -> None:
    finding = status_with("dns", {"etcd2": member(2, dead_nameserver=DNS_ADDRESS, fault=fault)}).findings[0]
    assert ("restart" in finding.reason) is bool(fault)


def test_an_unreachable_host_may_have_a_member_with_another_name() -> None:
    members = (*MEMBERS[:2], dataclasses.replace(MEMBERS[2], name="renamed"))
    changes = {"etcd1": host(1, members=members), "etcd2": host(2, members=members), "etcd3": None}
    (finding,) = status_with("static", changes).findings
    assert "2 of 3" in finding.reason


@pytest.mark.parametrize(("second", "has_quorum"), [(member(2, fault=UNREACHABLE), True), (stopped(2), False)])
def test_a_further_failure_is_only_a_risk_while_a_quorum_runs(second: ObservedHost, has_quorum: bool) -> None:
    status = status_with("static", {"etcd1": member(1, fault=UNREACHABLE), "etcd2": second, "etcd3": None})
    (reason,) = (found.reason for found in status.findings if found.code == "host-unreachable")
    assert ("one more failure" in reason) is has_quorum


@pytest.mark.parametrize(
    ("changes", "may_be_replaced"),
    [
        ({"etcd1": member(1, fault=UNREACHABLE), "etcd2": member(2, fault=UNREACHABLE)}, True),
        ({}, False),
        ({"etcd1": stopped(1), "etcd2": stopped(2)}, False),
    ],
    ids=["down", "still running", "no quorum"],
)
def test_the_options_to_replace_a_host_are_named_if_they_can_work(changes: Hosts, may_be_replaced: bool) -> None:
    status = status_with("static", {**changes, "etcd3": None})
    (remedy,) = (found.remedy for found in status.findings if found.code == "host-unreachable")
    assert ("-e etcd_remove_members=etcd3" in remedy) is may_be_replaced
    assert ("-e etcd_replace_members=etcd3" in remedy) is may_be_replaced
