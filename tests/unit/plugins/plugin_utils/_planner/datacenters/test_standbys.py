# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test standby members, which stay learners while the primary data center serves."""

from __future__ import annotations

import copy
import dataclasses
import itertools
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Desired, Member
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import (
    BACKUP,
    RESTORE,
    SWITCHOVER,
    AbsentHost,
    Source,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import SwitchoverOptions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    OLD,
    OPTIONS,
    UNHEALTHY,
    Scene,
    actions,
    at_version,
    hosts_in,
    step_of,
    steps_of,
    with_standby,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import World, make_desired, peer_url, run

FRA, AMS = (1, 2, 3), (4, 5, 6)
LEARNERS = {"ETCD_MAX_LEARNERS": "64"}


def desired(stands_by: tuple[int, ...], **changes: str) -> list[Desired]:
    return [
        make_desired(number, settings={**LEARNERS, **changes}, stands_by=number in stands_by) for number in (*FRA, *AMS)
    ]


def roles(world: World) -> tuple[set[int], set[int]]:
    """Return the host numbers of the voters and of the learners."""
    config = world.config()
    assert config is not None
    homes = {host.data.member: host.number for host in world.hosts if host.data}
    return {homes[one] for one in config.voters}, {homes[one] for one in config.learners}


def serving_alone(world: World) -> list[tuple[int, ...]]:
    """Return the data centers that would still accept writes if the link between them broke now."""
    found: list[tuple[int, ...]] = []
    for side, others in ((FRA, AMS), (AMS, FRA)):
        alone = copy.deepcopy(world)
        for number in others:
            alone.stop(alone.hosts[number - 1])
        found += [side] if alone.write() else []
    return found


def settled(world: World, hosts: list[Desired]) -> bool:
    return run(world, hosts, OPTIONS) == "nothing"


@pytest.fixture
def scene() -> Scene:
    """Return a scene with three members and three new hosts."""
    return Scene(3).more(*AMS)


def test_only_the_primary_data_center_takes_part_in_the_bootstrap() -> None:
    scene = Scene(6, formed=False)
    assert run(scene.world, desired(AMS), OPTIONS) == "bootstrap"
    assert roles(scene.world) == (set(FRA), set())
    assert run(scene.world, desired(AMS), OPTIONS) == "converge"
    assert roles(scene.world) == (set(FRA), set(AMS))
    assert settled(scene.world, desired(AMS))


def test_a_running_cluster_gets_a_second_data_center(scene: Scene) -> None:
    """All members list several learners before the second one joins."""
    scene.desired = desired(AMS)
    made = scene.plan()
    assert [next(iter(turn.values())) for turn in actions(made)] == ["restart"] * 3 + ["join"] * 3
    assert run(scene.world, desired(AMS), OPTIONS) == "converge"
    assert roles(scene.world) == (set(FRA), set(AMS))
    assert settled(scene.world, desired(AMS))


def test_learners_restart_first_and_never_lead(scene: Scene) -> None:
    assert run(scene.world, desired(AMS), OPTIONS) == "converge"
    scene.observe()
    scene.desired = desired(AMS, ETCD_SNAPSHOT_COUNT="20000")
    steps = steps_of(scene.plan())
    assert {step.host for step in steps[:3]} == {"etcd4", "etcd5", "etcd6"}
    assert not {"etcd4", "etcd5", "etcd6"} & {name for step in steps for name in step.transfer_to}


def test_a_cold_start_does_not_need_the_standbys(scene: Scene) -> None:
    assert run(scene.world, desired(AMS), OPTIONS) == "converge"
    scene.down(*FRA, *AMS)
    assert run(scene.world, desired(AMS), OPTIONS) == "cold-start"
    assert run(scene.world, desired(AMS), OPTIONS) == "converge"
    assert roles(scene.world) == (set(FRA), set(AMS))


def test_a_switchover_interrupted_anywhere_can_be_continued(scene: Scene) -> None:
    """The same command goes on. So does the way back, until the first member has left."""
    assert run(scene.world, desired(AMS), OPTIONS) == "converge"
    there = dataclasses.replace(OPTIONS, operation=SWITCHOVER, switchover_to="ams")
    back = dataclasses.replace(there, switchover_to="fra")
    results, serving_alone_then = [], []
    for budget in itertools.count():
        world = copy.deepcopy(scene.world)
        ended = run(world, desired(FRA), there, budget) == "switchover"
        assert world.write()
        serving_alone_then.append(serving_alone(world))
        results.append(run(world, desired(AMS), back) if budget % 2 else "refused")
        serving, standing_by = (AMS, FRA) if results[-1] == "refused" else (FRA, AMS)
        if serving == AMS:
            assert run(world, desired(FRA), there) in ("switchover", "nothing")
        assert roles(world)[0] == set(serving), budget
        run(world, desired(standing_by), OPTIONS)
        assert roles(world) == (set(serving), set(standing_by)), budget
        assert world.write()
        if ended:
            break
    assert results[1::2].count("refused") in range(1, budget // 2)
    assert [sides for sides, _same in itertools.groupby(serving_alone_then)] == [[FRA], [], [AMS]]
    assert serving_alone_then.count([]) == 1


@pytest.mark.parametrize("former", [False, True])
def test_a_join_of_standbys_interrupted_anywhere_can_be_continued(scene: Scene, former: bool) -> None:
    """New ones, and those that have served."""
    serving, standing_by = (AMS, FRA) if former else (FRA, AMS)
    if former:
        there = dataclasses.replace(OPTIONS, operation=SWITCHOVER, switchover_to="ams")
        assert [run(scene.world, desired(AMS), OPTIONS), run(scene.world, desired(FRA), there)] == [
            "converge",
            there.operation,
        ]
    for budget in itertools.count():
        world = copy.deepcopy(scene.world)
        ended = run(world, desired(standing_by), OPTIONS, budget) == "converge"
        assert serving_alone(world) == [serving]
        run(world, desired(standing_by), OPTIONS)
        assert settled(world, desired(standing_by)), budget
        assert roles(world) == (set(serving), set(standing_by)), budget
        if ended:
            break


def test_learners_of_a_cluster_with_users_take_over(scene: Scene) -> None:
    """They refuse to log in, so they do not say who they are, and serve at an address that no member has."""
    assert run(scene.world, desired(AMS), OPTIONS) == "converge"
    scene.observe()
    scene.desired = desired(FRA)
    for number in AMS:
        scene.change(number, "local", endpoint="http://127.0.0.1:2379", status=None, members=None)
    assert scene.plan(operation=SWITCHOVER, switchover_to="ams").kind == SWITCHOVER


def test_a_restore_leaves_out_the_standbys(scene: Scene) -> None:
    assert run(scene.world, desired(AMS), OPTIONS) == "converge"
    scene.observe()
    scene.desired = desired(AMS)
    source = Source("file", "a snapshot", "/tmp/x", "etcd2", "/srv/x.db", time=1000.0, revision=5, version="3.6.16")
    made = scene.plan(operation=RESTORE, source=source, allow_data_loss=True)
    assert {step.host for turn in made.turns for step in turn.steps} == {"etcd1", "etcd2", "etcd3"}


TO_AMS: dict[str, t.Any] = {"operation": SWITCHOVER, "switchover_to": "ams"}


def taking_over() -> Scene:
    """Return a cluster in which the learner etcd4 is to take over from three voters."""
    return with_standby().set_desired(0, stands_by=True).set_desired(4)


def test_a_switchover_moves_only_the_votes_of_voters() -> None:
    scene = taking_over()
    scene.members(*scene.listed, dataclasses.replace(OLD, is_learner=True))
    (step,) = steps_of(scene.plan(**TO_AMS))
    assert isinstance(step.options, SwitchoverOptions)
    assert step.options.coming == (scene.ids[4],)
    assert set(step.options.leaving) == {scene.ids[number] for number in FRA}
    assert sorted(hosts_in(step.reason)) == ["etcd1", "etcd2", "etcd3", "etcd4"]


def test_a_switchover_promotes_the_last_learner_after_the_old_voters_have_left() -> None:
    scene = with_standby().set_desired(4)
    (step,) = steps_of(scene.plan(**TO_AMS))
    assert isinstance(step.options, SwitchoverOptions)
    assert (scene.ids[4] in step.options.coming, step.options.leaving) == (True, ())
    assert Scene(4).plan(**TO_AMS).kind == "nothing"


def test_a_switchover_needs_only_the_hosts_of_the_data_center_that_takes_over() -> None:
    scene = taking_over()
    scene.absent = [AbsentHost("other", "other", "is unreachable", datacenter="fra")]
    assert scene.plan(**TO_AMS).kind == SWITCHOVER
    scene.absent = [AbsentHost("other", "other", "is unreachable", datacenter="ams")]
    assert scene.refusal_cases(**TO_AMS) == {"datacenter-not-ready/members"}


@pytest.mark.parametrize(
    ("version", "is_refused"), [("3.5.35", False), ("3.6.0", True), ("3.6.3", True), ("3.6.4", False)]
)
def test_a_switchover_is_refused_with_a_release_that_fails_after_a_removal(version: str, is_refused: bool) -> None:
    scene = at_version(taking_over(), 2, version)
    if is_refused:
        assert scene.refusal_cases(**TO_AMS) == {"datacenter-not-ready/version"}
    else:
        assert scene.plan(**TO_AMS).kind == SWITCHOVER


@pytest.mark.parametrize("version", ["3.6.16", "3.5.18"])
def test_a_standby_stays_a_learner_without_a_warning(version: str) -> None:
    made = with_standby(version=version).plan()
    assert (made.turns, made.warnings) == ((), ())


def test_a_standby_that_has_never_started_is_not_promoted() -> None:
    scene = Scene().more(4).set_desired(4, stands_by=True)
    scene.members(*scene.listed, Member("44", "", (peer_url(4),), is_learner=True))
    step = step_of(scene.plan(), "etcd4")
    assert (step.action, step.promote) == ("bootstrap", False)


def test_a_standby_takes_no_snapshot() -> None:
    scene = with_standby().change(1, local=UNHEALTHY).change(2, local=UNHEALTHY).change(3, local=UNHEALTHY)
    assert scene.refusal(operation=BACKUP) == {"no-healthy-member": ["etcd"]}
