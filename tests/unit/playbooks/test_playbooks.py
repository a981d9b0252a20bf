# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest
import yaml
from ansible import context
from ansible.errors import AnsibleError
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.task_variables import TaskVariables
from ansible_collections.quorum.etcd.plugins.plugin_utils._dns.plan import RESOLVERS, DnsPlan, plan_dns
from ansible_collections.quorum.etcd.plugins.plugin_utils._dns.view import read_view
from ansible_collections.quorum.etcd.tests.unit.support.compat import load_templates

ROOT = Path(__file__).parents[3]
PLAYBOOKS = sorted((ROOT / "playbooks").glob("*.yml"))
ROLES = ("ansible.builtin.include_role", "ansible.builtin.import_role")


# The hosts for adopt may be in any group, and a discovery service is optional.
WITH_PLAYS = [
    playbook
    for playbook in PLAYBOOKS
    if playbook.stem not in ("adopt", "_discovery") and "hosts" in yaml.safe_load(playbook.read_text())[0]
]
EMPTY: dict[str, list[str]] = {"all": [], "ungrouped": []}


def evaluated(template: t.Any, groups: t.Mapping[str, t.Sequence[str]]) -> t.Any:
    return Templar(DataLoader(), {"groups": groups}).template(template)


def hosts_of_the_first_play(playbook: Path, groups: t.Mapping[str, t.Sequence[str]]) -> t.Any:
    return evaluated(load_templates(playbook)[0]["hosts"], groups)


@pytest.mark.parametrize("playbook", WITH_PLAYS, ids=lambda path: path.stem)
def test_an_inventory_without_members_is_an_error(playbook: Path) -> None:
    """Ansible itself would skip all plays and succeed."""
    others = {"all": ["etcd1", "ns1"], "etcd_cluster": ["etcd1"], "dns": ["ns1"]}
    hosts = ["etcd1", "ns1"] if playbook.stem in ("reboot", "_dns_cleanup") else ["etcd1"]
    pattern = "etcd,ns1" if playbook.stem == "status" else "etcd"
    assert hosts_of_the_first_play(playbook, {**others, "etcd": ["etcd1"]}) in (pattern, hosts)
    for groups in (others, {**others, "etcd": []}, EMPTY):
        with pytest.raises(AnsibleError, match="Nothing was done"):
            hosts_of_the_first_play(playbook, groups)


@pytest.mark.parametrize("name", ["status", "stop", "destroy"])
def test_a_registry_can_be_operated(name: str) -> None:
    """The registry is not in the group ``etcd``, and may have the same name as a cluster in that group."""
    (play,) = load_templates(ROOT / "playbooks" / f"{name}.yml")
    (task,) = play["tasks"]
    groups = {"all": ["etcd1", "registry1"], "etcd": ["etcd1"], "etcd_discovery": ["registry1"]}
    for given, hosts in (({}, ["etcd1"]), ({"etcd_inventory_group": "etcd_discovery"}, ["registry1"])):
        templar = Templar(DataLoader(), {"groups": groups, **given})
        group, *service_hosts = str(templar.template(play["hosts"])).split(",")
        assert groups[group] == hosts
        assert service_hosts == (["registry1"] if name == "status" and group == "etcd" else [])
        assert templar.template(task["vars"]["__etcd_hosts"]) == hosts


@pytest.mark.parametrize(
    ("groups", "hosts"),
    [
        ({"all": ["a", "b"], "ungrouped": ["a", "b"]}, "all"),
        ({"all": ["a", "b"], "etcd": ["a"]}, "etcd"),
        ({"all": ["a", "b"], "etcd": []}, "all"),
    ],
)
def test_a_cluster_is_adopted_from_any_inventory(groups: dict[str, list[str]], hosts: str) -> None:
    playbook = ROOT / "playbooks/adopt.yml"
    assert hosts_of_the_first_play(playbook, groups) in (hosts, [hosts])
    with pytest.raises(AnsibleError, match="Nothing was done"):
        hosts_of_the_first_play(playbook, EMPTY)


@pytest.mark.parametrize("playbook", WITH_PLAYS, ids=lambda path: path.stem)
def test_syntax_is_checked_without_an_inventory(playbook: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(context, "CLIARGS", {"syntax": True})
    assert hosts_of_the_first_play(playbook, EMPTY) in ("etcd", [])


@pytest.mark.parametrize(
    ("groups", "playbook"),
    [
        ({"etcd": ["etcd1"]}, "_clusters.yml"),
        ({"etcd": ["etcd1"], "dns": ["ns1"]}, "_clusters_with_dns.yml"),
        ({"etcd": ["etcd1"], "etcd_discovery": []}, "_clusters_with_discovery.yml"),
        ({"etcd": ["etcd1"], "etcd_dnsmasq": [], "etcd_discovery": []}, "_all.yml"),
        (EMPTY, "_all.yml"),  # an earlier play may add the hosts
    ],
)
def test_plays_for_services_are_left_out_where_there_are_none(
    groups: dict[str, list[str]], playbook: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(context, "CLIARGS", {"args": ("quorum.etcd.site",)})
    (chosen,) = load_templates(ROOT / "playbooks/site.yml")
    assert evaluated(chosen["ansible.builtin.import_playbook"], groups) == playbook


@pytest.mark.parametrize("started", [("site.yml",), ("machines.yml", "quorum.etcd.site")])
@pytest.mark.parametrize("group", ["dns", "etcd_discovery"])
def test_an_earlier_play_can_add_the_other_service(
    started: tuple[str, ...], group: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(context, "CLIARGS", {"args": started})
    (chosen,) = load_templates(ROOT / "playbooks/site.yml")
    assert evaluated(chosen["ansible.builtin.import_playbook"], {"etcd": ["etcd1"], group: ["other"]}) == "_all.yml"


@pytest.mark.parametrize("name", ["restore", "failover"])
@pytest.mark.parametrize(("group", "suffix"), [("etcd_discovery", ""), ("dns", "_with_dns")])
def test_a_recovery_has_plays_for_dns_only_with_a_group_for_dns(name: str, group: str, suffix: str) -> None:
    (chosen,) = load_templates(ROOT / f"playbooks/{name}.yml")
    groups = {"etcd": ["etcd1"], group: ["other"]}
    assert evaluated(chosen["ansible.builtin.import_playbook"], groups) == f"_{name}{suffix}.yml"


def plan_resolvers(
    directory: Path, member: dict[str, t.Any], *, is_lost: bool = False, records: str = "", is_first_stage: bool = False
) -> DnsPlan:
    """Plan the resolvers for an inventory with a DNS host, and with a member that has these variables."""
    server = {"ansible_host": "192.0.2.53", "second_address": "192.0.2.54", "dnsmasq_records": records}
    hosts = {"etcd1": member, "ns1": server}
    (directory / "hosts.yml").write_text(yaml.safe_dump({"all": {"hosts": hosts}}))
    loader = DataLoader()
    inventory = InventoryManager(loader, [str(directory / "hosts.yml")])
    manager = VariableManager(loader, inventory)
    hostvars = HostVars(inventory, manager, loader)

    def variables_of(host: str) -> TaskVariables:
        return TaskVariables(Templar(loader), manager.get_vars(host=inventory.get_host(host)))

    variables = {
        "hostvars": hostvars,
        "groups": {"etcd": ["etcd1"]},
        "ansible_play_hosts": ["ns1"] if is_lost else list(hosts),
    }
    view = read_view(
        variables, variables_of, ["ns1"], is_recovery=is_lost, check_mode=False, is_first_stage=is_first_stage
    )
    return plan_dns(RESOLVERS, view)


def test_the_first_stage_needs_no_facts_of_a_dns_host(tmp_path: Path) -> None:
    records = "host-record=gateway.test,{{ hostvars[inventory_hostname].ansible_eth0.ipv4.address }}"
    plan = plan_resolvers(tmp_path, {"dnsmasq_manage_resolv_conf": True}, records=records, is_first_stage=True)
    assert list(plan.clients) == ["etcd1"]


def test_a_recovery_needs_no_facts_of_a_lost_host(tmp_path: Path) -> None:
    member = {"etcd_bootstrap": "dns", "etcd_dns_domain": "etcd.test", "etcd_address": "{{ ansible_facts.fqdn }}"}
    assert plan_resolvers(tmp_path, member, is_lost=True).intent.absent_names == ()


def test_the_records_can_use_a_variable_that_reads_hostvars(tmp_path: Path) -> None:
    member = {
        "etcd_bootstrap": "dns",
        "etcd_dns_domain": "etcd.test",
        "etcd_dns_addresses": ["{{ hostvars[inventory_hostname]['ansible_' + 'eth0'].ipv4.address }}"],
        "ansible_eth0": {"ipv4": {"address": "192.0.2.7"}},
    }
    assert "etcd1.etcd.test" in plan_resolvers(tmp_path, member, is_lost=True).intent.absent_names


def test_an_invalid_dns_variable_is_named(tmp_path: Path) -> None:
    member = {"etcd_bootstrap": "dns", "etcd_dns_domain": "etcd.test", "etcd_dns_service_name": "_etcd-server._tcp"}
    with pytest.raises(InvalidInput, match="etcd_dns_service_name"):
        plan_resolvers(tmp_path, member)


@pytest.mark.parametrize(
    ("own", "nameserver"),
    [({}, "192.0.2.53"), ({"dnsmasq_nameservers": ["{{ hostvars.ns1.second_address }}"]}, "192.0.2.54")],
    ids=["default", "from hostvars"],
)
def test_a_member_gets_the_dns_hosts_or_its_own_nameservers(
    tmp_path: Path, own: dict[str, list[str]], nameserver: str
) -> None:
    plan = plan_resolvers(tmp_path, {**own, "dnsmasq_manage_resolv_conf": True})
    assert plan.clients["etcd1"].nameservers == (nameserver,)


def roles_used() -> t.Iterator[tuple[str, str, set[str]]]:
    """Yield the play name, the role and the variable names for each use of a role in the collection's playbooks."""
    for playbook in PLAYBOOKS:
        for play in yaml.safe_load(playbook.read_text()):
            for task in play.get("tasks", ()):
                role = next((task[action]["name"] for action in ROLES if action in task), None)
                if role:
                    yield play["name"], role.rpartition(".")[2], {*task.get("vars", {}), *play.get("vars", {})}


@pytest.mark.parametrize(("play", "role", "given"), list(roles_used()))
def test_what_playbooks_decide_for_a_group_is_not_overridden_by_extra_variables(
    play: str, role: str, given: set[str]
) -> None:
    """``-e etcd_bootstrap=discovery`` is for the clusters, and would apply to their registry, too."""
    public = yaml.safe_load((ROOT / "roles" / role / "defaults" / "main.yml").read_text())
    assert not given & set(public), play
