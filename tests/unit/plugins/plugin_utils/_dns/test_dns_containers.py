# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which addresses of the DNS hosts a run takes from the members' containers."""

from __future__ import annotations

import dataclasses
import operator
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ContainerResolver, InternalObservations
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible import injected_facts
from ansible_collections.quorum.etcd.plugins.plugin_utils._dns.containers import with_restarts_for_nameservers
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import host
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

ASKED, OTHER = "192.0.2.53", "192.0.2.54"
MEMBER = spec(1, deployment="docker", release="etcd:v3.6.18")
ABSENT = {"dnsmasq_state": "absent"}


@pytest.fixture(autouse=True)
def _plain_hostvars(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a dictionary stand for Ansible's ``hostvars``."""
    monkeypatch.setattr(injected_facts, "raw_variables", operator.getitem)
    monkeypatch.setattr(injected_facts, "evaluated_variables", operator.getitem)


def reporting(**result: t.Any) -> dict[str, t.Any]:
    return {"__dnsmasq_result": {"deferred": True, **result}}


def restarts(dns_hosts: t.Mapping[str, t.Any], asked: str = ASKED, operation: str = "converge", **own: t.Any) -> bool:
    """Return whether a container restarts that asks another nameserver than its host."""
    copy = ContainerResolver((asked,), 100, (OTHER,), is_older_than_host=True)
    observed = dataclasses.replace(host(1), internal=InternalObservations(container_resolver=copy))
    hostvars = {MEMBER.host: own, **dns_hosts}
    variables = {"hostvars": hostvars, "__site_dns": {"dns_hosts": list(dns_hosts), "operation": operation}}
    cluster = Cluster("etcd", (MEMBER,), {MEMBER.host: observed}, (), (), later=((MEMBER,),))
    planned = with_restarts_for_nameservers(cluster, variables, hostvars.__getitem__, check_mode=False)
    assert planned.later == (planned.specs,), "a later step of an upgrade would restart the member again"
    return bool(planned.specs[0].dropped_nameservers)


def test_an_absent_dns_host_leaves_unless_the_run_is_a_recovery() -> None:
    dns_hosts = {"ns1": {"ansible_host": ASKED, **ABSENT}}
    assert restarts(dns_hosts)
    assert not restarts(dns_hosts, operation="restore")


def test_an_absent_dns_host_behind_nat_leaves_with_its_own_address() -> None:
    assert restarts({"ns1": {"ansible_host": "203.0.113.1", **ABSENT, **reporting(address=ASKED)}})


def test_an_address_leaves_at_which_dnsmasq_only_listens_for_the_members() -> None:
    assert restarts({"ns1": {"ansible_host": ASKED, **reporting(retained_addresses=[ASKED])}})


def test_loopback_only_leaves_on_the_absent_dns_host_itself() -> None:
    assert restarts({MEMBER.host: ABSENT}, "127.0.0.1")
    assert not restarts({"ns1": ABSENT}, "127.0.0.1")


def test_a_managed_resolver_drops_a_dns_host_that_has_left_the_inventory() -> None:
    own = reporting(resolver={"nameservers": [OTHER], "original_nameservers": [], "changed": True})
    assert restarts({"ns2": {"ansible_host": OTHER}}, **own)
    assert not restarts({"ns1": {"ansible_host": ASKED}, "ns2": {"ansible_host": OTHER}}, **own)
