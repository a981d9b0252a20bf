# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the action ``validate``."""

from __future__ import annotations

import typing as t
from unittest import mock

from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.action.validate import ActionModule
from ansible_collections.quorum.etcd.tests.unit.support.compat import trust_as_template
from ansible_collections.quorum.etcd.tests.unit.support.roles import variables

FACTS = {"ansible_default_ipv4": {"address": "192.0.2.7"}, "ansible_eth1": {"ipv4": {"address": "198.51.100.7"}}}


def validate(
    shown: dict[str, t.Any] | None = None, *, role: str = "etcd", **given: t.Any
) -> tuple[dict[str, t.Any], mock.Mock]:
    """Run the plugin with these role variables, and return its result and the mock module that gathers facts."""
    loader = DataLoader()
    play = {"ansible_facts": {}, "ansible_play_hosts_all": ["etcd1"], "ansible_check_mode": False, "hostvars": {}}
    trusted = {name: trust_as_template(value) if isinstance(value, str) else value for name, value in given.items()}
    known = variables(role, **{**play, **trusted})
    plugin = ActionModule(Task(), mock.Mock(), mock.Mock(), loader, Templar(loader, known), mock.Mock())
    with mock.patch.object(plugin, "_execute_module", return_value=shown or {"ansible_facts": FACTS}) as module:
        return plugin.run(task_vars=known), module
