# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, moved, order, step_of
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name, peer_url


def test_a_member_moves_in_its_own_turn() -> None:
    step = step_of(moved(Scene()).plan(), "etcd2")
    assert (step.action, step.move, step.wait_for_quorum) == ("restart", True, True)


def test_a_member_that_runs_at_its_new_address_only_gets_new_peer_urls() -> None:
    made = Scene().relist(2, peer_urls=("http://10.0.0.7:2380",)).plan()
    step = step_of(made, "etcd2")
    assert (step.action, step.move, step.wait_for_quorum) == ("sync_files", True, False)


def test_a_stopped_member_moves_before_it_starts() -> None:
    step = step_of(moved(Scene().down(2)).plan(), "etcd2")
    assert (step.action, step.move) == ("start", True)


def test_an_interrupted_move_is_finished_by_a_restart() -> None:
    """A run was killed after it had updated the member list."""
    step = step_of(moved(Scene()).relist(2, peer_urls=("http://10.0.0.7:2380",)).plan(), "etcd2")
    assert (step.action, step.move) == ("restart", False)


def move_to(scene: Scene, places: t.Mapping[int, int]) -> Scene:
    """Move members to the addresses of other hosts, both by number."""
    for number, place in places.items():
        url = peer_url(place)
        scene.set_desired(number, peer_urls=(url,), settings={"ETCD_LISTEN_PEER_URLS": url})
    return scene


def test_a_member_moves_to_an_address_after_its_holder_has_left_it() -> None:
    scene = Scene()
    first, second = (number for number in (1, 2, 3) if number != scene.leader)
    made = move_to(scene, {first: second, second: 7}).plan()
    assert order(made) == [host_name(second), host_name(first)]


def test_a_leader_whose_address_is_needed_does_not_come_last() -> None:
    scene = Scene()
    other = 1 + scene.leader % 3
    made = move_to(scene, {scene.leader: 7, other: scene.leader}).plan()
    assert order(made) == [host_name(scene.leader), host_name(other)]
    assert not [step for turn in made.turns for step in turn.steps if "leader" in step.reason]


@pytest.mark.parametrize("down", [(), (3,)])
def test_swapped_addresses_are_refused(down: tuple[int, ...]) -> None:
    assert move_to(Scene().down(*down), {1: 2, 2: 1}).refusal() == {"peer-url-taken": ["etcd2"]}


def test_swapped_addresses_are_refused_without_restarts() -> None:
    scene = Scene().relist(1, peer_urls=(peer_url(2),)).relist(2, peer_urls=(peer_url(1),))
    assert scene.refusal() == {"peer-url-taken": ["etcd1"]}


def test_a_move_to_the_address_of_a_member_outside_the_inventory_is_refused() -> None:
    scene = Scene()
    scene.members(*scene.listed, Member("ff", "old", (peer_url(9),), ("http://10.0.0.9:2379",)))
    assert move_to(scene, {1: 9}).refusal() == {"peer-url-taken": ["etcd1"]}


def test_no_host_joins_at_an_address_in_use() -> None:
    assert move_to(Scene().more(4), {3: 7, 4: 3}).refusal() == {"peer-url-taken": ["etcd4"]}
