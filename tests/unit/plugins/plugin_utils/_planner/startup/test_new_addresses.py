# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test plans for clusters without quorum whose members have new addresses."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import Plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import (
    StartAfterReconnecting,
    StartWithoutWaiting,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import other_url, run


def moved(*numbers: int, size: int = 3) -> Scene:
    """Return a cluster whose members are all down, and in which the given members have new addresses."""
    scene = Scene(size).down(*range(1, size + 1))
    scene.options = dataclasses.replace(scene.options, old_machines_gone=("etcd",))
    for number in numbers:
        scene.set_desired(number, peer_urls=(other_url(number),))
    return scene


def reconnecting(plan: Plan) -> dict[str, t.Any]:
    """Return the peer URLs that the plan gives to each host that reconnects the members."""
    return {
        step.host: step.options.peer_urls
        for turn in plan.turns
        for step in turn.steps
        if isinstance(step.options, StartAfterReconnecting)
    }


@pytest.mark.parametrize("numbers", [(1, 2, 3), (1, 3)], ids=["all", "most"])
def test_the_member_with_the_newest_wal_reconnects_the_others(numbers: tuple[int, ...]) -> None:
    scene = moved(*numbers).change(1, "data", last_term=4, last_index=9).change(3, "data", last_term=3, last_index=80)
    scene.change(2, "data", last_term=4, last_index=12)
    plan = scene.plan()
    assert [[step.host for step in turn.steps] for turn in plan.turns] == [["etcd1", "etcd3"], ["etcd2"]]
    assert [step.options for step in plan.turns[0].steps] == [StartWithoutWaiting()] * 2
    urls = {scene.ids[number]: scene.desired[number - 1].peer_urls for number in (1, 2, 3)}
    assert reconnecting(plan) == {"etcd2": urls}


def test_a_quorum_at_its_listed_addresses_needs_no_reconnection() -> None:
    plan = moved(2).plan()
    assert [step.host for turn in plan.turns for step in turn.steps] == ["etcd1", "etcd3"]
    assert not reconnecting(plan)


def test_a_cluster_of_two_is_reconnected_if_one_member_has_moved() -> None:
    plan = moved(1, size=2).plan()
    assert [[step.host for step in turn.steps] for turn in plan.turns] == [["etcd2"], ["etcd1"]]


def test_a_single_member_needs_no_reconnection() -> None:
    assert not reconnecting(moved(1, size=1).plan())


def test_the_listed_addresses_are_read_from_the_newest_wal() -> None:
    """The files have the new addresses already, since a run was killed and all machines have rebooted."""
    scene = moved()
    former = {identifier: (other_url(number),) for number, identifier in scene.ids.items()}
    assert not reconnecting(scene.plan())
    assert reconnecting(scene.change(2, "data", last_term=2, last_index=20, peer_urls=former).plan())


def test_members_at_new_addresses_need_a_quorum_with_data() -> None:
    scene = moved(1, 2, 3).wipe(1, 2)
    assert "quorum-lost" in scene.refusal()


@pytest.mark.long
def test_a_reconnection_interrupted_anywhere_can_be_continued() -> None:
    """The simulation verifies that no acknowledged write is lost."""
    killed = 0
    for effects in range(40):
        scene = Scene()
        scene.options = dataclasses.replace(scene.options, old_machines_gone=("etcd",))
        assert scene.world.write()
        scene.down(1, 2, 3)
        for number in (1, 2, 3):
            scene.set_desired(number, peer_urls=(other_url(number),))
        killed += run(scene.world, scene.desired, scene.options, effects) == "killed"
        scene.down(1 + effects % 3)
        results = [run(scene.world, scene.desired, scene.options) for _run in range(5)]
        assert results[-1] == "nothing", (effects, results)
        config = scene.world.config()
        assert config is not None
        assert set(config.urls.values()) == {desired.peer_urls for desired in scene.desired}
        assert set(config.urls) == set(scene.ids.values())
    assert killed > 10
