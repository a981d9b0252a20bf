# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import types
import typing as t

import pytest
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.play import Play
from ansible.template import Templar
from ansible.utils.display import Display
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.hosts import (
    KnownHost,
    known_hosts,
    play_hosts,
    read_member_name,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.task_variables import (
    TaskVariables,
    evaluate_variable,
    make_variables_getter,
)
from ansible_collections.quorum.etcd.tests.unit.support.compat import trust_as_template
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

HOSTS = ["etcd1", "etcd2"]


def test_a_host_that_was_not_observed_has_the_variables_of_the_play() -> None:
    """Otherwise it would not belong to the cluster, and the others could form a new one without it."""
    loader = DataLoader()
    inventory = InventoryManager(loader, sources=["etcd1,etcd2,"])
    manager = VariableManager(loader, inventory)
    names = {"etcd_cluster_name": "prod", "etcd_name": trust_as_template("{{ inventory_hostname }}-a")}
    play = Play.load(
        {"hosts": "all", "vars": names, "tasks": [{"action": "debug"}]}, variable_manager=manager, loader=loader
    )
    hostvars = HostVars(inventory, manager, loader)
    (task,) = (task for block in play.get_tasks() for task in block if task.action.endswith("debug"))
    found = known_hosts(["etcd2"], {"hostvars": hostvars}, make_variables_getter(task, Templar(loader), hostvars))
    assert found == (KnownHost("etcd2", "prod", "etcd2-a"),)


@pytest.mark.parametrize(
    ("condition", "is_left_out"),
    [
        ("inventory_hostname != 'web1'", True),
        ("member", True),
        ("'web1' in groups.all", False),
        ("ansible_facts.os_family | default('') == 'Debian'", False),
        ("registered | default(false)", False),
        ("{{ member }}", False),
        ("groups.nowhere[0] == 'web1'", False),
    ],
)
def test_a_host_that_has_not_run_the_role_is_no_member_if_the_inventory_makes_a_condition_false(
    condition: str, is_left_out: bool
) -> None:
    """Facts and results of tasks may only be missing because it is away."""
    loader = DataLoader()
    inventory = InventoryManager(loader, sources=["etcd1,web1,"])
    manager = VariableManager(loader, inventory)
    block = {"block": [{"action": "debug"}], "when": trust_as_template(condition)}
    play = Play.load(
        {"hosts": "all", "vars": {"member": False}, "tasks": [block]}, variable_manager=manager, loader=loader
    )
    hostvars = HostVars(inventory, manager, loader)
    (task,) = (task for outer in play.get_tasks()[0] for task in getattr(outer, "block", [outer]))
    for running in (["etcd1"], ["etcd1", "web1"]):  # unreachable, or in another batch
        known = {"hostvars": hostvars, "ansible_play_hosts": running, "ansible_play_batch": ["etcd1"]}
        found = known_hosts(["etcd1", "web1"], known, make_variables_getter(task, Templar(loader), hostvars))
        assert ("web1" in [host.host for host in found]) != is_left_out


@pytest.mark.parametrize("fact", ["etcd_cluster_name", "etcd_name", "etcd_datacenter", "__etcd_observed"])
def test_facts_do_not_replace_variables_of_an_excluded_host(monkeypatch: pytest.MonkeyPatch, fact: str) -> None:
    """With ``--limit etcd1``, etcd2 could otherwise leave the cluster, and etcd1 would form a new cluster alone."""
    loader = DataLoader()
    inventory = InventoryManager(loader, sources=["etcd1,etcd2,"])
    manager = VariableManager(loader, inventory)
    hostvars = HostVars(inventory, manager, loader)
    variables = {"hostvars": hostvars, "ansible_play_hosts": [], "ansible_play_hosts_all": ["etcd1"]}

    def read(*, is_cached: bool = True, injects: bool = True) -> object:
        monkeypatch.setenv("ANSIBLE_INJECT_FACT_VARS", str(injects))
        manager.clear_facts("etcd2")
        manager.set_host_facts("etcd2", {fact: {}} if is_cached else {"etcd_of_another_role": "x"})
        return play_hosts(HOSTS, variables)

    tried(
        read,
        lambda: read(injects=False),
        lambda: read(is_cached=False),
        mentions=["--flush-cache", "--limit", "inject_facts_as_vars"],
    )
    manager.set_host_facts("etcd2", {fact: {}})
    with pytest.raises(Refused, match=f"etcd2 has facts .*: {fact}"):
        read_member_name("etcd2", hostvars)
    manager.clear_facts("etcd2")


def test_values_from_a_vault_are_text() -> None:
    class AnsibleVaultEncryptedUnicode:
        """A fake of the type that a vault value in a dictionary has before ansible-core 2.19."""

        def __str__(self) -> str:
            return "secret"

    templar: t.Any = types.SimpleNamespace(template=lambda value: value)
    assert evaluate_variable(templar, "a", {"a": {"b": [AnsibleVaultEncryptedUnicode()]}, "omit": "omitted"}) == {
        "a": {"b": ["secret"]}
    }


def test_variables_are_evaluated_again_after_a_change() -> None:
    templates = {
        "direct": "{{ version }}",
        "indirect": "{{ direct }}",
        "by_name": "{{ lookup('vars', 'ver' ~ 'sion') }}",
        "other": "{{ name }}",
    }
    raw = {"version": "1", "name": "a", **{name: trust_as_template(text) for name, text in templates.items()}}
    before = TaskVariables(Templar(DataLoader()), raw)
    assert [before[name] for name in templates] == ["1", "1", "1", "a"]
    after = before.with_overrides({"version": "2"})
    assert [after[name] for name in templates] == ["2", "2", "2", "a"]
    assert before["indirect"] == "1"


def test_nobody_is_warned_of_what_ansible_removes(monkeypatch: pytest.MonkeyPatch) -> None:
    warnings: list[t.Any] = []
    monkeypatch.setattr(Display, "deprecated", lambda *_arguments, **options: warnings.append(options))
    variables = TaskVariables(
        Templar(DataLoader()), {"name": "a", "same": trust_as_template("{{ lookup('vars', 'name') }}")}
    )
    assert (variables["same"], warnings) == ("a", [])
