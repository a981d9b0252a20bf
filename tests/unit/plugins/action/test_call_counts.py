# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts how often the actions of a run evaluate, decode and compute the same value."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import json
import random
import sys
import types
import typing as t
from unittest import mock

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.action import observe, plan, status
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import decode, encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.compat import raw_variables
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.task_variables import evaluate_variable
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.parse import parse_member_spec
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import PlanOptions
from ansible_collections.quorum.etcd.tests.unit import roles
from ansible_collections.quorum.etcd.tests.unit.compat import trust_as_template
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.simulation import World, run

SIZE = 3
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


class HostVars(t.Dict[str, t.Dict[str, t.Any]]):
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
        self.answers = {host.name: {"server": encode(world.observe(host))} for host in world.hosts}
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
        loader, task, calls = DataLoader(), Task(), Calls()
        task.args, task.check_mode = options, True
        connection = mock.Mock(**{"get_option_and_origin.return_value": (True, "ansible.cfg")})
        plugin = action.ActionModule(task, connection, mock.Mock(), loader, Templar(loader, variables), mock.Mock())
        self.module.return_value = self.answers[host]
        with mock.patch.object(plugin, "_execute_module", self.module), calls.counting():
            return plugin.run(task_vars=variables), calls


@pytest.mark.long
def test_each_variable_is_evaluated_once_before_and_once_after_the_observation() -> None:
    template = trust_as_template("{{ __etcd_observed.version | default('unknown') }}")
    result, calls = Play(1, etcd_dns_service_name=template).observe("etcd1")
    assert result["spec"]["dns_service_name"] == "3.6.16"
    assert max(calls.evaluated.values()) == 2


@pytest.mark.long
def test_the_users_are_evaluated_once() -> None:
    play = Play(1, etcd_users={"app": {"password": trust_as_template("{{ 'secret' }}")}})
    _result, calls = play.observe("etcd1", reads_users=True)
    assert calls.evaluated["etcd_users"] == 1
    assert play.module.call_args.args[1]["users"] == [{"name": "app", "password": "secret"}]


@pytest.mark.long
def test_an_earlier_observation_is_decoded_once() -> None:
    play = Play(1)
    _result, calls = play.observe("etcd1", earlier=play.answers["etcd1"])
    assert not play.module.called
    assert calls.decoded["ObservedHost"] == 1


@pytest.mark.long
@pytest.mark.parametrize("settings", [{}, {"snapshot-count": 54321}], ids=["idempotent", "changed"])
def test_a_plan_computes_each_value_once_for_a_host(settings: dict[str, int]) -> None:
    result, calls = Play(etcd_settings=settings).observe_all().run_once(plan)
    assert [part["length"] for part in result["hosts"].values()] == ([SIZE] * SIZE if settings else [])
    assert calls.others == {"desired_member": SIZE, "parse_member_spec": SIZE, "raw_variables": SIZE}
    assert [calls.decoded[kind] for kind in ("ObservedHost", "ObservedSystem", "ObservedEndpoint")] == [SIZE] * 3
    assert not calls.evaluated
    for part in result["hosts"].values():
        assert json.dumps(part).count("54321") == 1
        assert part["desired"]["environment"]["ETCD_SNAPSHOT_COUNT"] == "54321"


@pytest.mark.long
def test_a_status_reads_each_observation_once() -> None:
    result, calls = Play().observe_all(for_status=True).run_once(status)
    assert result["msg"] == Play().observe_all().run_once(status)[0]["msg"]
    assert calls.others == {"raw_variables": SIZE}
    assert [calls.decoded[kind] for kind in ("ObservedHost", "ObservedSystem", "ObservedEndpoint")] == [SIZE] * 3


@pytest.mark.long
def test_a_status_needs_neither_other_variables_nor_their_facts() -> None:
    address = trust_as_template("{{ ansible_default_ipv4.address }}")
    play = Play(1, etcd_gate_timeout="soon", etcd_listen_address=address)
    result, calls = play.observe("etcd1", for_status=True)
    assert (result["spec"]["cluster"], result["spec"]["name"]) == ("etcd", "etcd1")
    assert calls.evaluated.keys().isdisjoint({"etcd_gate_timeout", "etcd_listen_address", "etcd_tls_dir", "etcd_users"})
    ((module, options),) = (call.args for call in play.module.call_args_list)
    assert (module, options["verify_backup"], options["performance"]) == ("quorum.etcd.server_info", True, True)
    assert options["check_start"]


@pytest.mark.long
@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("etcd_client_port", "x"),
        ("etcd_deployment", "x"),
        ("etcd_settings", "x"),
        ("etcd_backup_restic", "x"),
        ("etcd_hosts", {"a": 1}),
    ],
)
def test_a_status_validates_the_variables_that_it_needs(name: str, value: t.Any) -> None:
    play = Play(1, **{name: value})
    result, _calls = play.observe("etcd1", for_status=True)
    assert result["failed"]
    assert name in result["msg"]
    assert result == play.observe("etcd1")[0]
    assert not play.module.called


@pytest.mark.long
def test_a_plan_does_not_use_the_partial_spec_of_an_earlier_status() -> None:
    """The role may be included on a condition that is false for a host, which then keeps its earlier result."""
    play = Play()
    for host in play.hosts:
        play.observe(host, for_status=host == "etcd3")
    result, _calls = play.run_once(plan)
    assert mentions(result["msg"], "etcd3", "excluded")
    assert not any(part.get("failed") for part in result["hosts"].values())
