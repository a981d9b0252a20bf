# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a run fails if its last plan leaves work undone, and only then."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.hosts.roster import IS_EXCLUDED, IS_UNREACHABLE
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import AbsentHost, Plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_work import (
    HEALTHY,
    STOPPED,
    PlanRecord,
    Work,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_cluster import plan_cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.rounds import find_members_left_down, plan_final_failures
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.tasks import list_task_files
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import (
    HOSTS,
    gather,
    hostvars,
    observe,
    run_in_check_mode,
    variables,
    world,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.host_plans import with_plan

STARTS = tuple(Work("start {}", host, 0, HEALTHY) for host in HOSTS)
NOTHING = Plan("etcd", "nothing")


def observe_with_stopped(*stopped: str) -> dict[str, ObservedHost]:
    made = world(formed=True)
    for host in stopped:
        made.stop(made.host(host))
    return observe(made)


def plan_again(stopped: t.Sequence[str], rounds: int) -> dict[str, dict[str, t.Any]]:
    run = run_in_check_mode(observe_with_stopped(*stopped), {})
    return plan_cluster("etcd", run._replace(records={"etcd": PlanRecord("cold-start", STARTS)}), rounds).parts


def test_a_run_that_stops_planning_fails_after_its_last_turn() -> None:
    parts = plan_again(HOSTS, rounds=2)
    assert ["report_undone_work" in part["tasks"] for part in parts.values()] == [True] * len(HOSTS)
    *_earlier, turn, last = list_task_files(list(parts.values()))
    assert ("turn" in turn, last) == (True, {"tasks": "report_undone_work"})


@pytest.mark.parametrize(
    ("stopped", "rounds"),
    [(HOSTS, 0), (HOSTS, 1), (["etcd1"], 2), ([], 2)],
    ids=["first plan", "another plan follows", "the last plan starts the member", "all serve"],
)
def test_a_run_that_can_finish_does_not_fail(stopped: list[str], rounds: int) -> None:
    assert not any("report_undone_work" in part["tasks"] for part in plan_again(stopped, rounds).values())


@pytest.mark.parametrize(("absence", "fails"), [(IS_UNREACHABLE, True), (IS_EXCLUDED, False)])
def test_a_started_member_that_is_down_fails_an_unlimited_run(absence: str, fails: bool) -> None:
    cluster = gather("etcd1", HOSTS, variables(hostvars(observe_with_stopped("etcd1"))), rounds=1)
    cluster = cluster._replace(earlier_work=STARTS, absent=(AbsentHost("etcd4", "etcd4", absence),))
    tasks = plan_final_failures(with_plan(cluster, NOTHING))
    assert ["etcd1" in task.options["message"] for task in tasks] == [True] * len(HOSTS) * fails


def test_a_member_that_is_meant_to_be_down_is_no_undone_work() -> None:
    observed = observe_with_stopped("etcd1")
    assert find_members_left_down(STARTS, NOTHING, observed) == ["etcd1"]
    assert find_members_left_down(STARTS[1:], NOTHING, observed) == []
    assert find_members_left_down([*STARTS, Work("stop {}", "etcd1", 1, STOPPED)], NOTHING, observed) == []
    drained = dataclasses.replace(observed["etcd1"], service=dataclasses.replace(observed["etcd1"].service, away=1.0))
    assert find_members_left_down(STARTS, NOTHING, {**observed, "etcd1": drained}) == []


@pytest.mark.parametrize("is_discovery_service", [False, True])
def test_a_missing_voter_of_the_discovery_service_does_not_end_the_playbook(*, is_discovery_service: bool) -> None:
    cluster = gather("etcd1", HOSTS, variables(hostvars(observe_with_stopped())))
    service_hosts = tuple(HOSTS) if is_discovery_service else ()
    specs = tuple(dataclasses.replace(spec, discovery_hosts=service_hosts) for spec in cluster.specs)
    plan = dataclasses.replace(NOTHING, final_failures=(("a voter is down", "Remove it."),))
    tasks = list(plan_final_failures(with_plan(cluster._replace(specs=specs), plan)))
    assert len(tasks) == (1 if is_discovery_service else len(HOSTS))
