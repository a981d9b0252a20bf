# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which hosts the playbooks connect to."""

from __future__ import annotations

import operator
import typing as t
from pathlib import Path

import pytest
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.lookup import dns_hosts
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.selected_group import selection_error
from ansible_collections.quorum.etcd.plugins.plugin_utils._dns.markers import update_markers
from ansible_collections.quorum.etcd.tests.unit.support.compat import load_templates

PLAYBOOKS = Path(__file__).parents[3] / "playbooks"
GROUPS = {"all": ["etcd1", "staging1", "ns1"], "etcd": ["etcd1"], "staging": ["staging1"], "dns": ["ns1"]}


@pytest.fixture(autouse=True)
def _plain_hostvars(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a dictionary stand for Ansible's ``hostvars``."""
    monkeypatch.setattr(dns_hosts, "raw_variables", operator.getitem)


def plays_of(name: str, variables: dict[str, t.Any]) -> t.Iterator[t.Any]:
    """Yield the plays of a playbook, including the imported plays."""
    for play in load_templates(PLAYBOOKS / name):
        imported = play.get("ansible.builtin.import_playbook")
        yield from plays_of(str(Templar(DataLoader(), variables).template(imported)), variables) if imported else [play]


def targets(
    name: str, inventory: dict[str, t.Any] | None = None, groups: dict[str, list[str]] = GROUPS, **extra: t.Any
) -> set[str]:
    """Return the hosts of a playbook's plays. ``inventory`` has the variables of all hosts."""
    hostvars = {host: inventory or {} for host in groups["all"]}
    variables = {"groups": groups, **extra}
    templar = Templar(DataLoader(), {**variables, "hostvars": hostvars})
    patterns = [templar.template(play["hosts"]) for play in plays_of(name, variables)]
    return {host for pattern in patterns for host in (groups[pattern] if isinstance(pattern, str) else pattern)}


@pytest.mark.parametrize("name", sorted(path.name for path in PLAYBOOKS.glob("[a-z]*.yml")))
def test_a_playbook_runs_only_on_the_selected_group(name: str) -> None:
    assert targets(name, etcd_inventory_group="staging") == {"staging1"}
    with pytest.raises(AnsibleError, match="Nothing was done"):
        targets(name, etcd_inventory_group="stagign")


@pytest.mark.parametrize("name", ["site.yml", "reboot.yml", "restore.yml", "failover.yml"])
def test_the_group_dns_is_used_only_on_request(name: str) -> None:
    assert targets(name) == {"etcd1"}
    assert targets(name, {"dnsmasq_port": 53, "dnsmasq_state": "started"}) == {"etcd1"}
    assert targets(name, {"etcd_bootstrap": "dns"}) == {"etcd1", "ns1"}
    assert targets(name, {"dnsmasq_etcd_domains": [{"domain": "example.com"}]}) == {"etcd1", "ns1"}
    assert targets(name, dnsmasq_state="absent") == {"etcd1", "ns1"}


@pytest.mark.parametrize(
    ("summary", "hosts"), [({"is_final": True}, set()), ({"is_final": False}, {"etcd1", "ns1"}), ({}, {"etcd1", "ns1"})]
)
def test_the_cleanup_runs_unless_the_summary_was_final(summary: dict[str, bool], hosts: set[str]) -> None:
    assert targets("_dns_cleanup.yml", {"etcd_bootstrap": "dns", "__etcd_summary": summary}) == hosts


def test_a_discovery_service_is_not_changed_if_the_members_are_missing() -> None:
    groups = {"all": ["etcd1", "registry1"], "etcd": [], "etcd_discovery": ["registry1"]}
    with pytest.raises(AnsibleError, match="Nothing was done"):
        targets("_discovery.yml", groups=groups)


def test_another_group_can_serve_the_records() -> None:
    by_dns = {"etcd_bootstrap": "dns"}
    assert targets("site.yml", by_dns, etcd_dns_group="staging") == {"etcd1", "staging1"}
    assert targets("site.yml", by_dns, etcd_dns_group="none") == {"etcd1"}
    assert targets("site.yml", by_dns, {**GROUPS, "etcd_dnsmasq": ["staging1"]}) == {"etcd1", "staging1"}
    assert targets("site.yml", by_dns, {**GROUPS, "etcd_dnsmasq": []}) == {"etcd1"}
    with pytest.raises(AnsibleError, match="nameservers"):
        targets("site.yml", by_dns, etcd_dns_group="nameservers")
    with pytest.raises(AnsibleError, match="etcd_dnsmasq"):
        targets("site.yml", {**by_dns, "etcd_dns_group": "staging"})


def test_a_dns_host_is_used_until_its_records_are_removed(tmp_path: Path) -> None:
    for name in ("production.yml", "other.yml"):
        (tmp_path / name).touch()
    sources = [str(tmp_path / "production.yml")]

    def remember(*, has_records: bool, check_mode: bool = False) -> None:
        variables = {"groups": GROUPS, "ansible_inventory_sources": sources}
        assert not update_markers({"ns1": has_records}, variables, check_mode=check_mode)

    remember(has_records=True, check_mode=True)
    assert targets("site.yml", ansible_inventory_sources=sources) == {"etcd1"}
    remember(has_records=True)
    assert targets("site.yml", ansible_inventory_sources=sources) == {"etcd1", "ns1"}
    assert targets("site.yml", ansible_inventory_sources=[str(tmp_path / "other.yml")]) == {"etcd1"}
    remember(has_records=False)
    assert targets("site.yml", ansible_inventory_sources=sources) == {"etcd1"}


@pytest.mark.parametrize(
    ("variables", "is_refused"),
    [
        ({}, False),
        ({"inventory_hostname": "etcd1"}, True),
        ({"etcd_hosts": ["staging1", "etcd1"]}, False),
        ({"etcd_hosts": ["etcd1"]}, True),
        ({"etcd_hosts": "etcd1,ns1"}, True),
        ({"etcd_hosts": "10.0.0.1:2379,10.0.0.2:2379"}, False),
        ({"etcd_hosts": ["staging1"], "inventory_hostname": "etcd1", "__etcd_selected_group": ""}, True),
        ({"etcd_bootstrap": "dns"}, False),
        ({"etcd_bootstrap": "dns", "__etcd_dns_hosts": ["ns1"]}, True),
        ({"etcd_bootstrap": "dns", "__etcd_dns_hosts": ["ns1"], "__etcd_omits_services": False}, False),
        ({"groups": {**GROUPS, "etcd_discovery": ["staging1"]}}, True),
    ],
)
def test_a_selection_that_cannot_work_is_refused(variables: dict[str, t.Any], is_refused: bool) -> None:
    site = {"__etcd_selected_group": "staging", "__etcd_omits_services": True, "inventory_hostname": "staging1"}
    assert bool(selection_error({**site, "groups": GROUPS, **variables})) == is_refused


@pytest.mark.parametrize(("other_sources", "is_kept"), [([], False), (["staging.yml"], True)])
def test_the_marker_of_a_deleted_host_is_removed(tmp_path: Path, other_sources: list[str], is_kept: bool) -> None:
    sources = [str(tmp_path), *other_sources]
    for host, hosts in (("ns1", ["ns1"]), ("ns2", ["ns1", "ns2"]), ("ns3", ["ns2", "ns3"])):
        variables = {"groups": {"all": hosts}, "ansible_inventory_sources": sources}
        update_markers({host: True}, variables, check_mode=False)
    assert {path.stem for path in tmp_path.rglob("*.served")} == ({"ns1", "ns2", "ns3"} if is_kept else {"ns2", "ns3"})
