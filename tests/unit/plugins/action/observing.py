# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the action ``observe`` without a host."""

from __future__ import annotations

import typing as t
from unittest import mock

from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.action.observe import ActionModule
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedData,
    ObservedFiles,
    ObservedHost,
    ObservedService,
    ObservedSystem,
    encode,
)
from ansible_collections.quorum.etcd.tests.unit.support.compat import OMIT


def shown(address: str) -> dict[str, t.Any]:
    system = ObservedSystem("etcd1", address, (address,), "amd64", "Debian", "debian", "12", "systemd")
    data = ObservedData("/var/lib/etcd", "/var/lib/etcd/member/wal", "absent")
    return {"server": encode(ObservedHost("0", system, ObservedService("etcd", exists=False), ObservedFiles(), data))}


OBSERVED = shown("192.0.2.11")


class Connection:
    """A fake connection with the pipelining option.

    ``origin`` is the source of the option's value. If ``origin`` is empty, the connection has no such option.
    """

    def __init__(self, origin: str = "default", value: bool = False) -> None:
        self.origin = origin
        self.value = value
        self._shell = mock.Mock()

    def get_option_and_origin(self, option: str, hostvars: dict[str, t.Any]) -> tuple[bool, str]:
        if not self.origin:
            raise KeyError(option)
        return self.value, self.origin

    def set_option(self, _option: str, value: bool) -> None:
        self.value = value


def make_plugin(options: dict[str, t.Any], variables: dict[str, t.Any], connection: Connection) -> ActionModule:
    loader, task = DataLoader(), Task()
    task.args = {"validated": True, **options}
    return ActionModule(task, t.cast("t.Any", connection), mock.Mock(), loader, Templar(loader, variables), mock.Mock())


def observe(
    shown: dict[str, t.Any], options: dict[str, t.Any], **variables: t.Any
) -> tuple[dict[str, t.Any], mock.Mock]:
    """Run the plugin with a mock module that returns ``shown``, and return the plugin's result and the mock."""
    known = {**OMIT, "inventory_hostname": "etcd1", **variables}
    plugin = make_plugin(options, known, Connection())
    with mock.patch.object(plugin, "_execute_module", return_value=dict(shown)) as module:
        return plugin.run(task_vars=known), module
