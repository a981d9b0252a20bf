# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the action ``plan`` with the role's own variables."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.template import Templar

from ansible_collections.quorum.etcd.tests.unit.support.roles import variables

ROLE = Path(__file__).parents[5] / "roles" / "etcd"
HOSTS = ["etcd1", "etcd2", "etcd3"]
OBSERVE = {"spec": "__etcd_spec"}


class HostVars(dict[str, dict[str, t.Any]]):
    raw_get = dict.__getitem__


def role(host: str, hostvars: HostVars, **given: t.Any) -> dict[str, t.Any]:
    """Return the variables that a task of the role sees on ``host``."""
    known = {
        "hostvars": hostvars,
        "inventory_hostname": host,
        "ansible_play_hosts": HOSTS,
        "ansible_play_hosts_all": HOSTS,
        "ansible_search_path": [str(ROLE)],
    }
    return variables("etcd", **{**known, **given})


def act(module: t.Any, options: dict[str, t.Any], variables: dict[str, t.Any], shown: t.Any = None) -> t.Any:
    loader, task = DataLoader(), Task()
    task.args = options
    connection = mock.Mock(**{"get_option_and_origin.return_value": (True, "ansible.cfg")})
    plugin = module.ActionModule(task, connection, mock.Mock(), loader, Templar(loader, variables), mock.Mock())
    plugin._is_pipelining_enabled = lambda _style: False
    with mock.patch.object(plugin, "_execute_module", return_value=shown):
        return plugin.run(task_vars=variables)
