# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.quorum.etcd.tests.unit.support.compat import trust_as_template

STATIC = {"etcd": ["a", "b"], "first": ["a"], "apart": ["x"], "mixed": ["b", "x"]}
WITH_DNS = {**STATIC, "etcd_dnsmasq": ["ns1", "a"]}
WITH_DISCOVERY = {**STATIC, "etcd_discovery": ["registry"]}


def ask(question: str, groups: dict[str, list[str]], **variables: t.Any) -> list[str]:
    everyone = sorted({host for hosts in groups.values() for host in hosts})
    templar = Templar(
        DataLoader(), {"groups": {"all": everyone, **groups}, "ansible_inventory_sources": [__file__], **variables}
    )
    return list(templar.template(trust_as_template(f"{{{{ query('quorum.etcd.site', '{question}') }}}}")))


@pytest.mark.parametrize(
    ("groups", "variables", "scope"),
    [
        (STATIC, {}, "clusters"),
        (STATIC, {"etcd_inventory_group": ""}, "clusters"),
        (STATIC, {"etcd_dns_group": "apart"}, "all"),
        (WITH_DNS, {}, "all"),
        (WITH_DNS, {"etcd_inventory_group": "etcd"}, "all"),
        (WITH_DNS, {"etcd_inventory_group": "first"}, "clusters"),
        (WITH_DISCOVERY, {}, "all"),
        (WITH_DISCOVERY, {"etcd_inventory_group": "etcd_discovery"}, "discovery"),
        ({}, {}, "all"),
    ],
)
def test_the_scope_has_only_the_plays_that_may_have_hosts(
    groups: dict[str, list[str]], variables: dict[str, str], scope: str
) -> None:
    assert ask("scope", groups, **variables) == [scope]


@pytest.mark.parametrize(
    ("selected", "planned", "unplanned"),
    [
        ("etcd", ["a", "b"], ["registry"]),
        ("first", ["a", "b"], ["registry"]),
        ("mixed", ["a", "b", "x"], ["registry"]),
        ("apart", ["x"], ["registry", "a", "b"]),
    ],
)
def test_a_part_of_a_cluster_is_planned_with_all_members(
    selected: str, planned: list[str], unplanned: list[str]
) -> None:
    assert ask("clusters_group", WITH_DISCOVERY, etcd_inventory_group=selected) == [selected]
    assert ask("planned_hosts", WITH_DISCOVERY, etcd_inventory_group=selected) == planned
    assert ask("unplanned_hosts", WITH_DISCOVERY, etcd_inventory_group=selected) == unplanned


@pytest.mark.parametrize(("question", "hosts"), [("dns_hosts", ["ns1", "a"]), ("members_if_dns", ["a", "b"])])
def test_the_dns_plays_have_hosts_only_if_a_host_serves_records(question: str, hosts: list[str]) -> None:
    assert ask(question, WITH_DNS) == hosts
    assert ask(question, WITH_DISCOVERY) == []


def test_a_discovery_service_is_optional_unless_it_is_selected() -> None:
    assert ask("discovery_hosts", WITH_DISCOVERY) == ["registry"]
    assert ask("discovery_hosts", STATIC) == []
    assert ask("members_if_discovery", WITH_DISCOVERY) == WITH_DISCOVERY["etcd"]
    assert ask("members_if_discovery", WITH_DISCOVERY, etcd_inventory_group="etcd_discovery") == []
    assert ask("members_if_discovery", STATIC) == []
    with pytest.raises(AnsibleError, match="etcd_discovery"):
        ask("discovery_hosts", STATIC, etcd_inventory_group="etcd_discovery")


@pytest.mark.parametrize("question", ["clusters_group", "members_if_dns"])
def test_members_may_be_missing_only_if_all_hosts_are_services(question: str) -> None:
    assert ask(question, {"etcd_dnsmasq": ["ns1"]}) in (["etcd"], [])
    with pytest.raises(AnsibleError, match="group etcd"):
        ask(question, {"etcd_dnsmasq": ["ns1"], "etcd_cluster": ["a"]})


def test_an_unknown_question_lists_the_known_questions() -> None:
    with pytest.raises(AnsibleError, match="planned_hosts"):
        ask("hosts", STATIC)
