# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which release a run chooses for a new cluster and for the steps of an upgrade, given the hosts' sources."""

from __future__ import annotations

import dataclasses
import random
import typing as t
from unittest import mock

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.action import observe, plan
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.task_variables import TaskVariables
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.releases.fallback import (
    AVAILABLE,
    MISSING,
    UNKNOWN,
    choose_release,
    list_candidates,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import PlanOptions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._pipeline.role_variables import (
    OBSERVE,
    HostVars,
    act,
    role,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import World, make_desired, run
from ansible_collections.quorum.etcd.tests.unit.support.compat import trust_as_template

pytestmark = pytest.mark.long

DEFAULT, *_, PREVIOUS_DEFAULT = map(str, list_candidates("3.7"))
STEP, *_, PREVIOUS_STEP = map(str, list_candidates("3.6"))
HOST = "etcd1"


class Play:
    """A play with one host, which runs the actions ``observe`` and ``plan`` with the role's variables."""

    def __init__(self, running_version: str = "", **given: t.Any) -> None:
        world = World(1, random.Random(3))
        if running_version:
            run(world, [make_desired(1, version=running_version)], PlanOptions("etcd"))
        observed = world.observe(world.hosts[0])
        system = dataclasses.replace(observed.system, addresses=("10.0.0.1",), default_address="10.0.0.1")
        in_play = dict.fromkeys(("ansible_play_hosts", "ansible_play_hosts_all", "ansible_play_batch"), (HOST,))
        self._hostvars = HostVars({HOST: {}})
        self._variables = role(HOST, self._hostvars, etcd_tls=False, groups={}, playbook_dir="/", **in_play, **given)
        installed = tuple(release for release in observed.releases if release.version == running_version)
        answer = {"server": encode(dataclasses.replace(observed, system=system, releases=installed))}
        self._hostvars[HOST]["__etcd_observed"] = act(observe, OBSERVE, self._variables, answer)
        self.result: dict[str, t.Any] = {}

    def plan(self, operation: str = "converge") -> dict[str, t.Any]:
        """Run the action ``plan``, which continues the previous result if there is one."""
        loader, task = DataLoader(), Task()
        task.check_mode = True
        task.args = {
            "hosts": [HOST],
            "operation": operation,
            "completed_preparations": ["find_releases"] if self.result else [],
        }
        variables = {**self._variables, "__etcd_plans": self.result}
        own = TaskVariables(Templar(loader), {**self._variables, **self._hostvars[HOST]})
        plugin = plan.ActionModule(task, mock.Mock(), mock.Mock(), loader, Templar(loader, variables), mock.Mock())
        with mock.patch.object(plan, "make_variables_getter", return_value=lambda _host: own):
            self.result = plugin.act(plugin._options(), variables)
        return self.result

    def asked_versions(self) -> list[str]:
        return [question["version"] for question in self.result.get("release_questions", {}).get(HOST, ())]

    def plan_with_mirror(self, *versions: str) -> list[str]:
        """Answer the plan's questions for a mirror with these releases, and return the releases to install."""
        while "release_questions" in self.plan():
            availability = {version: AVAILABLE if version in versions else MISSING for version in self.asked_versions()}
            self._hostvars[HOST]["__etcd_found_releases"] = {"availability": availability}
        part = self.result["hosts"][HOST]
        assert not part.get("failed"), part["msg"]
        return [release["version"] for release in part["releases"]]


@pytest.mark.parametrize(
    ("mirror", "installed"),
    [((DEFAULT, PREVIOUS_DEFAULT), DEFAULT), ((PREVIOUS_DEFAULT,), PREVIOUS_DEFAULT), ((), DEFAULT)],
)
def test_a_new_cluster_falls_back_with_a_warning_only_if_that_helps(mirror: tuple[str, ...], installed: str) -> None:
    play = Play()

    assert play.plan_with_mirror(*mirror) == [installed]
    assert (PREVIOUS_DEFAULT in play.result["release_answers"][HOST]) is (DEFAULT not in mirror)
    warnings = [warning for warning in play.result.get("warnings", ()) if DEFAULT in warning]
    assert [PREVIOUS_DEFAULT in warning for warning in warnings] == ([] if installed == DEFAULT else [True])


@pytest.mark.parametrize("step", [STEP, PREVIOUS_STEP])
def test_an_upgrade_passes_through_the_release_that_the_mirror_has(step: str) -> None:
    play = Play("3.5.33", etcd_version="3.7.1")

    assert play.plan_with_mirror(step, PREVIOUS_STEP) == [step, "3.7.1"]
    assert any(STEP in warning for warning in play.result.get("warnings", ())) is (step != STEP)


def test_later_plans_of_a_run_keep_the_choice_without_asking_again() -> None:
    play = Play("3.5.33", etcd_version="3.7.1")
    play.plan_with_mirror(PREVIOUS_STEP)

    assert [release["version"] for release in play.plan()["hosts"][HOST]["releases"]] == [PREVIOUS_STEP, "3.7.1"]


def test_each_question_has_the_sources_of_its_version_and_is_asked_once_even_without_an_answer() -> None:
    play = Play(etcd_release_sources=[trust_as_template("file:///srv/{{ etcd_version }}")])

    for version in map(str, list_candidates("3.7")):
        question = {"version": version, "release": f"/opt/etcd/{version}", "sources": [f"file:///srv/{version}"]}
        assert play.plan()["release_questions"] == {HOST: [question]}
    assert "release_questions" not in play.plan()


def test_a_restore_to_new_hosts_also_looks_for_the_default() -> None:
    play = Play()
    play.plan("restore")

    assert play.asked_versions() == [DEFAULT]


@pytest.mark.parametrize(
    ("running_version", "operation", "given"),
    [
        pytest.param("3.6.14", "converge", {}, id="a running cluster"),
        pytest.param("", "converge", {"etcd_version": DEFAULT}, id="a version in the inventory"),
        pytest.param("", "converge", {"etcd_install": "existing"}, id="an existing binary"),
        pytest.param("", "backup", {}, id="an operation that installs nothing"),
        pytest.param("3.6.14", "converge", {"etcd_version": DEFAULT}, id="an upgrade without steps"),
        pytest.param("3.5.33", "converge", {"etcd_version": DEFAULT, "etcd_upgrade_through": [STEP]}, id="a set step"),
    ],
)
def test_nothing_is_asked_if_no_release_is_open(running_version: str, operation: str, given: dict[str, t.Any]) -> None:
    assert "release_questions" not in Play(running_version, **given).plan(operation)


@pytest.mark.parametrize(
    ("default", "previous_default", "chosen"),
    [
        ((AVAILABLE, AVAILABLE), (MISSING, MISSING), DEFAULT),
        ((AVAILABLE, MISSING), (AVAILABLE, AVAILABLE), PREVIOUS_DEFAULT),
        ((AVAILABLE, MISSING), (MISSING, AVAILABLE), DEFAULT),
        ((UNKNOWN, UNKNOWN), (UNKNOWN, UNKNOWN), PREVIOUS_DEFAULT),
        ((UNKNOWN, UNKNOWN), (MISSING, UNKNOWN), DEFAULT),
    ],
)
def test_all_hosts_get_the_same_release(
    default: tuple[str, str], previous_default: tuple[str, str], chosen: str
) -> None:
    answers = {
        host: {**dict.fromkeys(map(str, list_candidates("3.7")), previous), DEFAULT: newest}
        for host, newest, previous in zip(("etcd1", "etcd2"), default, previous_default)
    }

    assert str(choose_release("3.7", answers)) == chosen
