# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the actions of a play, and counts their calls."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import random
import sys
import types
import typing as t
from unittest import mock

from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.action import observe
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import ObservedSchedule
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import decode, encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.compat import raw_variables
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.task_variables import evaluate_variable
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.parse import parse_member_spec
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import PlanOptions
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import World, run
from ansible_collections.quorum.etcd.tests.unit.support import roles

SIZE = 3
_DEFAULT_SCHEDULE = ObservedSchedule(default=True, differences=())
SETTINGS = {"etcd_version": "3.6.16", "etcd_tls": False}


class Calls:
    """How often each of the expensive functions was called."""

    def __init__(self) -> None:
        self.evaluated: collections.Counter[str] = collections.Counter()  # by the name of the variable
        self.decoded: collections.Counter[str] = collections.Counter()  # by the name of the class
        self.others: collections.Counter[str] = collections.Counter()  # by the name of the function

    @contextlib.contextmanager
    def counting(self) -> t.Iterator[None]:
        """Count with a profiler, which sees a call whichever module has imported the function."""
        previous = sys.getprofile()
        sys.setprofile(self._count)
        try:
            yield
        finally:
            sys.setprofile(previous)

    def _count(self, frame: types.FrameType, event: str, _argument: object) -> None:
        if event != "call":
            return
        code = frame.f_code
        if code is evaluate_variable.__code__:
            self.evaluated[frame.f_locals["name"]] += 1
        elif code is decode.__code__:
            self.decoded[frame.f_locals["kind"].__name__] += 1
        elif code is desired_member.__code__ or code is parse_member_spec.__code__ or code is raw_variables.__code__:
            self.others[code.co_name] += 1


class HostVars(dict[str, dict[str, t.Any]]):
    raw_get = dict.__getitem__


class Play:
    """The role's actions on a simulated cluster that runs with ``SETTINGS``."""

    def __init__(self, size: int = SIZE, **variables: t.Any) -> None:
        world = World(size, random.Random(3))
        self._addresses = {host.name: f"10.0.0.{host.number}" for host in world.hosts}
        specs = [
            dataclasses.replace(
                roles.member_spec(inventory_hostname=host, etcd_address=address, **SETTINGS), host=host, machine=host
            )
            for host, address in self._addresses.items()
        ]
        assert run(world, list(map(desired_member, specs)), PlanOptions("etcd")) == "bootstrap"
        observed = {
            host.name: dataclasses.replace(world.observe(host), schedule=_DEFAULT_SCHEDULE) for host in world.hosts
        }
        self.answers = {name: {"server": encode(each)} for name, each in observed.items()}
        self.hosts = list(self._addresses)
        self._hostvars = HostVars({host: {} for host in self.hosts})
        self._variables = variables
        self.module = mock.Mock()

    def observe(self, host: str, **options: t.Any) -> tuple[dict[str, t.Any], Calls]:
        """Run the action ``observe``, and register its result."""
        result, calls = self._act(observe, host, {"spec": "__etcd_spec", **options})
        self._hostvars[host]["__etcd_observed"] = result
        return result, calls

    def observe_all(self, **options: t.Any) -> Play:
        """Run the action ``observe`` on all hosts, and return this play."""
        for host in self.hosts:
            assert not self.observe(host, **options)[0].get("failed")
        return self

    def run_once(self, action: types.ModuleType) -> tuple[dict[str, t.Any], Calls]:
        """Run an action that reads the registered observations of all hosts."""
        with mock.patch.object(action, "make_variables_getter", return_value=self._hostvars.__getitem__):
            return self._act(action, self.hosts[0], {"hosts": self.hosts})

    def _act(self, action: types.ModuleType, host: str, options: dict[str, t.Any]) -> tuple[dict[str, t.Any], Calls]:
        play = dict.fromkeys(("ansible_play_hosts", "ansible_play_hosts_all", "ansible_play_batch"), self.hosts)
        own = {"inventory_hostname": host, "etcd_address": self._addresses[host], **SETTINGS, **self._variables}
        variables = roles.variables("etcd", **play, **own, hostvars=self._hostvars, groups={}, playbook_dir="/")
        variables.update(self._hostvars[host])
        loader, task, calls = DataLoader(), Task(), Calls()
        task.args, task.check_mode = options, True
        connection = mock.Mock(**{"get_option_and_origin.return_value": (True, "ansible.cfg")})
        plugin = action.ActionModule(task, connection, mock.Mock(), loader, Templar(loader, variables), mock.Mock())
        self.module.return_value = self.answers[host]
        with mock.patch.object(plugin, "_execute_module", self.module), calls.counting():
            return plugin.run(task_vars=variables), calls
