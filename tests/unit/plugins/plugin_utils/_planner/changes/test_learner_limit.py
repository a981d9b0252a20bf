# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that joins respect etcd's limit of learners."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    ELSEWHERE,
    UNSTARTED,
    Scene,
    actions,
    hosts_in,
    step_of,
    steps_of,
    with_standby,
)


def limit(count: int) -> dict[str, str]:
    return {"ETCD_MAX_LEARNERS": str(count)}


def with_learner(scene: Scene) -> Scene:
    """Add a learner that no host of the inventory has."""
    return scene.members(*scene.listed, UNSTARTED)


def adding_standbys(scene: Scene, *numbers: int) -> Scene:
    """Add hosts that are to be standbys, and raise the desired limit of all members."""
    scene.more(*numbers).set_desired(0, settings=limit(64))
    for number in numbers:
        scene.set_desired(number, settings=limit(64), stands_by=True)
    return scene


@pytest.mark.parametrize("name", ["ETCD_MAX_LEARNERS", "ETCD_EXPERIMENTAL_MAX_LEARNERS"])
def test_a_host_joins_next_to_a_learner_if_all_members_allow_two_learners(name: str) -> None:
    scene = with_learner(Scene().more(4).set_desired(0, settings={name: "2"})).run_with({name: "2"}, 1, 2)
    assert scene.refusal() == {"learner-in-the-way": ["ff"]}
    assert {"etcd4": "join"} in actions(scene.run_with({name: "2"}, 3).plan())


def test_a_stopped_member_counts_with_the_limit_that_it_starts_with() -> None:
    scene = with_learner(Scene().more(4).down(3).set_desired(0, settings=limit(2))).run_with(limit(2), 1, 2)
    assert {"etcd4": "join"} in actions(scene.plan())
    assert scene.set_desired(3).refusal() == {"learner-in-the-way": ["ff"]}


def test_a_learner_does_not_block_a_host_that_joins_as_a_voter() -> None:
    step = step_of(with_learner(Scene(version="3.5.18").more(4)).plan(), "etcd4")
    assert step.add == "voter"


def test_members_restart_with_a_higher_limit_before_a_standby_joins() -> None:
    made = with_learner(adding_standbys(Scene(), 4)).plan()
    assert [step.action for step in steps_of(made)] == ["restart", "restart", "restart", "join"]


@pytest.mark.parametrize("version", ["3.6.16", "3.5.18"], ids=["as a learner", "as a voter"])
def test_a_higher_limit_does_not_delay_the_join_of_a_voter(version: str) -> None:
    made = Scene(version=version).more(4).set_desired(0, settings=limit(64)).plan()
    assert [step.action for step in steps_of(made)] == ["join", "restart", "restart", "restart"]


def test_other_settings_do_not_delay_the_join_of_a_standby() -> None:
    scene = Scene().more(4).set_desired(1, settings=CHANGED).set_desired(4, stands_by=True)
    assert actions(scene.plan()) == [{"etcd4": "join"}, {"etcd1": "restart"}]


def test_a_second_learner_needs_the_limit_of_every_voter() -> None:
    assert {"etcd4": "join"} in actions(adding_standbys(Scene(), 4).leave_out(3).plan())
    (refusal,) = adding_standbys(Scene(), 4, 5).leave_out(3).refused().refusals
    assert (refusal.code, hosts_in(refusal.reason)) == ("learner-limit-unknown", ["etcd4", "etcd5", "etcd3"])


def test_the_limit_of_an_absent_learner_does_not_matter() -> None:
    scene = adding_standbys(with_standby(), 5).leave_out(4)
    assert {"etcd5": "join"} in actions(scene.plan())


def test_the_limit_of_a_voter_that_is_removed_does_not_matter() -> None:
    scene = adding_standbys(Scene(4), 5, 6).leave_out(4)
    assert {"etcd6": "join"} in actions(scene.plan(remove=("etcd4",)))


def test_two_existing_learners_show_that_an_absent_voter_allows_more() -> None:
    scene = with_learner(adding_standbys(Scene(), 4)).leave_out(3)
    scene.members(*scene.listed, Member("f2", "", (ELSEWHERE,), is_learner=True))
    assert {"etcd4": "join"} in actions(scene.plan())


def test_hosts_that_join_as_voters_do_not_need_the_limit_of_an_absent_voter() -> None:
    made = Scene(version="3.5.18").more(4, 5).leave_out(3).plan()
    assert [step.add for step in steps_of(made)] == ["voter", "voter"]
