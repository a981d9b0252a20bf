# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the roles gather the facts that their variables use, and no other facts."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.errors import AnsibleConnectionFailure
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.action import needed_facts
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.facts import lacks_facts
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import HOSTS, in_checkout, played
from ansible_collections.quorum.etcd.tests.unit.plugins.action.validating import FACTS, validate
from ansible_collections.quorum.etcd.tests.unit.support.roles import variables

ADDRESS = "{{ hostvars[inventory_hostname]['ansible_' + interface].ipv4.address }}"


def gather(answer: object = None, **given: t.Any) -> tuple[dict[str, t.Any], mock.Mock]:
    """Run the plugin, and return its result and the mock of the module ``setup``."""
    loader = DataLoader()
    known = variables("etcd", ansible_facts={}, ansible_play_hosts_all=["etcd1"], hostvars={}, **given)
    plugin = needed_facts.ActionModule(Task(), mock.Mock(), mock.Mock(), loader, Templar(loader, known), mock.Mock())
    with mock.patch.object(plugin, "_execute_module", side_effect=[answer or {"ansible_facts": FACTS}]) as module:
        return plugin.run(task_vars=known), module


def test_no_facts_are_gathered_if_no_variable_uses_them() -> None:
    result, module = gather(etcd_address="{{ ansible_host | default(inventory_hostname) }}")
    assert result == {"changed": False, "gathered": False}
    module.assert_not_called()


@pytest.mark.parametrize(
    "address",
    [
        ADDRESS,
        "{{ ansible_default_ipv4.address }}",
        "{{ ansible_facts['default_ipv4']['address'] }}",
        "{{ ansible_facts.eth1.ipv4.address }}",
        "{{ ansible_eth1.ipv4.address | default(ansible_host) }}",
        "{{ groups.etcd | map('extract', hostvars, ['ansible_eth1', 'ipv4', 'address']) | first }}",
    ],
)
def test_facts_are_gathered_once_if_a_variable_uses_them(address: str) -> None:
    result = gather(etcd_address=address)[0]
    assert result["ansible_facts"] == FACTS
    for _later_observation in range(2):
        result, module = gather(etcd_address=address, __etcd_facts=result)
        module.assert_not_called()


def test_a_host_cannot_set_variables_through_its_facts() -> None:
    result = gather({"ansible_facts": {**FACTS, "etcd_tls_dir": "/"}}, etcd_address=ADDRESS)[0]
    assert result["ansible_facts"] == FACTS


def test_the_validation_reports_why_a_host_has_given_no_facts() -> None:
    failed = {"failed": True, "msg": "no Python"}
    result = gather(failed, etcd_address=ADDRESS)[0]
    assert result.keys() == {"changed", "failure"}
    assert validate(__etcd_facts=result, etcd_address=ADDRESS)[0] == failed


def test_an_unreachable_host_is_not_blamed_for_its_variables() -> None:
    result = gather(AnsibleConnectionFailure("No route to host"), etcd_address=ADDRESS)[0]
    with pytest.raises(AnsibleConnectionFailure, match="No route to host"):
        validate(__etcd_facts=result, etcd_address=ADDRESS)


def test_the_remedy_names_the_hosts_whose_facts_are_missing() -> None:
    hostvars = {"etcd1": {"ansible_facts": {"module_setup": True}}, "etcd2": {}}
    names = "{{ [hostvars['etcd2'].ansible_fqdn] }}"
    remedy = validate(hostvars=hostvars, groups={"all": list(hostvars)}, etcd_tls_names=names)[0]["remedy"]
    assert ("etcd1" in remedy, "etcd2" in remedy, "etcd_tls_names" in remedy) == (False, True, True)


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({"a": "{{ b }}", "b": ["{{ ansible_fqdn }}"]}, True),
        ({"a": "{{ b }}", "b": ["{{ ansible_fqdn }}"], "ansible_fqdn": "x"}, False),
        ({"a": "{{ ansible_facts['fqdn'] }}", "ansible_facts": {"fqdn": "x"}}, False),
        ({"a": "{{ b }}", "b": "{{ a }}"}, False),
        ({"a": "ansible_fqdn"}, False),
        ({"a": 1, "c": "{{ ansible_fqdn }}"}, False),
    ],
    ids=["by way of another", "injected", "gathered", "circle", "not a template", "not asked for"],
)
def test_variables_that_need_missing_facts_are_detected(given: dict[str, t.Any], expected: bool) -> None:
    assert lacks_facts(["a"], given) is expected


@in_checkout
@pytest.mark.long
def test_an_observation_has_the_facts_of_all_members_in_hostvars(tmp_path: Path) -> None:
    role = {"name": "quorum.etcd.etcd", "tasks_from": "observe", "rolespec_validate": False}
    expected = "__etcd_observed.spec.tls_names | first == 'linux-linux.test'"
    tasks = [{"ansible.builtin.import_role": role}, {"ansible.builtin.assert": {"that": expected}}]
    play = {
        "hosts": HOSTS[:2],
        "gather_facts": False,
        "vars": {
            "systems": "{{ ansible_play_hosts_all | map('extract', hostvars, 'ansible_' + 'system') | join('-') }}",
            "etcd_tls_names": ["{{ systems | lower }}.test"],
        },
        "tasks": tasks,
    }
    played(tmp_path, json.dumps([play]), {"etcd_deployment": "procfile", "etcd_procfile_dir": str(tmp_path)})
