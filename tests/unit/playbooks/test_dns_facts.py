# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host's facts cannot choose the DNS hosts, the records or the nameservers."""

from __future__ import annotations

import typing as t

import pytest
from ansible.errors import AnsibleError
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager

from ansible_collections.quorum.etcd.tests.unit.support.compat import trust_as_template


def evaluate(expression: str, facts: dict[str, t.Any]) -> t.Any:
    """Evaluate an expression with Ansible's own ``hostvars``, in which the only host has these facts."""
    loader = DataLoader()
    inventory = InventoryManager(loader, "etcd1,")
    manager = VariableManager(loader, inventory)
    manager.set_host_facts("etcd1", facts)
    variables = {"hostvars": HostVars(inventory, manager, loader), "groups": {"etcd": ["etcd1"], "dns": ["etcd1"]}}
    return Templar(loader, variables).template(trust_as_template(f"{{{{ {expression} | length }}}}"))


@pytest.mark.parametrize(
    "expression",
    [
        "groups['etcd'] | quorum.etcd.dns_domains(hostvars)",
        "groups['dns'] | quorum.etcd.nameservers(hostvars, container_on='etcd1')",
        "groups['dns'] | quorum.etcd.container_nameservers(hostvars, host='etcd1', bootstrap='dns')",
        "groups['etcd'] | quorum.etcd.discovery_urls(hostvars)",
        "query('quorum.etcd.dns_hosts')",
    ],
)
@pytest.mark.parametrize("name", ["etcd_bootstrap", "etcd_dns_addresses", "__dnsmasq_result"])
def test_a_fact_with_the_name_of_a_variable_is_refused(expression: str, name: str) -> None:
    assert int(evaluate(expression, {"etcd_unrelated": "dns"})) == 0
    with pytest.raises(AnsibleError, match=name):
        evaluate(expression, {name: "dns"})
