# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.text import step_text
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.titles import step_phrase
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    ELSEWHERE,
    UNHEALTHY,
    UNSTARTED,
    Scene,
    actions,
    interrupted,
    mixed,
    order,
    step_of,
    steps_of,
    warned,
    warned_hosts,
    warnings_with,
    with_standby,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name, peer_url


@pytest.mark.parametrize("down", [(), (2,)], ids=["running", "stopped"])
def test_a_learner_is_promoted_once_it_serves(down: tuple[int, ...]) -> None:
    step = step_of(Scene().down(*down).relist(2, is_learner=True).plan(), "etcd2")
    assert (step.action, step.promote, step.wait_for_quorum) == ("start", True, False)
    assert "promote" in step_phrase(step)
    assert ("start" in step_phrase(step)) == ("start" in step_text(step)) == bool(down)


def test_a_learner_with_different_settings_is_restarted_first() -> None:
    scene = Scene().relist(2, is_learner=True).set_desired(2, settings=CHANGED)
    step = step_of(scene.plan(), "etcd2")
    assert (step.action, step.promote, step.wait_for_quorum) == ("restart", True, True)
    assert {"restart", "promote"} <= set(step_phrase(step).split())


def test_a_learner_is_not_promoted_while_its_promotion_would_be_forgotten() -> None:
    scene = Scene(4).set_desired(0, version="3.5.10").versions("3.5.10")
    for number in (1, 2, 3, 4):
        scene.change(number, "process", executable="/opt/etcd/3.5.10/etcd")
        scene.change(number, "files", release="/opt/etcd/3.5.10")
    made = scene.relist(2, is_learner=True).plan()
    assert made.kind == "nothing"
    assert warnings_with(made, "3.5.20", "-e etcd_replace_members=etcd2")
    # The learner does not delay the upgrade that allows its promotion.
    upgraded = scene.set_desired(0, version="3.5.35").plan()
    assert [list(turn.values()) for turn in actions(upgraded)] == [["restart"]] * 4
    step = step_of(scene.set_desired(0, version="3.5.10").plan(replace=("etcd2",)), "etcd2")
    assert (step.action, step.add, step.remove) == ("join", "voter", scene.ids[2])


def test_a_learner_without_data_joins_again() -> None:
    scene = Scene().wipe(2).change(2, "files", bootstrap={}).relist(2, is_learner=True)
    step = step_of(scene.plan(), "etcd2")
    assert (step.action, step.remove, step.decommission, step.add) == ("join", scene.ids[2], True, "learner")


def test_a_formed_learner_without_data_is_only_replaced_by_name() -> None:
    assert Scene().wipe(2).relist(2, is_learner=True).refusal() == {"member-data-lost": ["etcd2"]}


def test_a_learner_is_promoted_before_the_next_is_added() -> None:
    scene = Scene().more(4, 5)
    scene.members(*scene.listed, dataclasses.replace(UNSTARTED, peer_urls=(peer_url(4),)))
    made = scene.plan()
    assert actions(made) == [{"etcd4": "bootstrap"}, {"etcd5": "join"}]
    assert step_of(made, "etcd4").promote


def test_a_learner_is_removed_before_others_join() -> None:
    """etcd accepts one learner at a time."""
    scene = Scene(4).more(5).relist(4, is_learner=True)
    assert actions(scene.plan(remove=("etcd4",))) == [{"etcd4": "remove"}, {"etcd5": "join"}]


def test_a_leftover_learner_only_blocks_joins() -> None:
    scene = Scene()
    scene.members(*scene.listed, UNSTARTED)
    assert scene.plan().kind == "nothing"
    assert scene.more(4).refusal() == {"learner-in-the-way": ["ff"]}
    made = scene.plan(remove=("ff",))
    assert actions(made) == [{"etcd1": "remove"}, {"etcd4": "join"}]
    for number in (1, 2, 3):
        process = scene.observed[host_name(number)].process
        assert process is not None
        scene.change(number, "process", environment={**process.environment, "ETCD_MAX_LEARNERS": "2"})
        scene.set_desired(number, settings={"ETCD_MAX_LEARNERS": "2"})
    assert actions(scene.plan())[1:] == [{"etcd4": "join"}]


def test_one_old_version_is_enough_for_a_promotion_to_be_forgotten() -> None:
    scene = mixed("3.5.35", "3.5.35", "3.5.35", "3.5.10", desired="3.5.35", cluster="3.5.0").relist(2, is_learner=True)
    made = scene.plan()
    assert actions(made) == [{"etcd4": "restart"}]
    assert "-e etcd_replace_members=etcd2" in warned(made)


@pytest.mark.parametrize(("version", "promote"), [("3.6.16", True), ("3.5.18", False)])
def test_a_learner_is_only_promoted_at_its_first_start_if_the_promotion_lasts(version: str, promote: bool) -> None:
    scene = Scene(version=version).more(4)
    scene.members(*scene.listed, Member("44", "", (peer_url(4),), is_learner=True))
    assert step_of(scene.plan(), "etcd4").promote == promote


def test_a_voter_is_not_promoted_at_its_first_start() -> None:
    assert not step_of(interrupted(1, 2).plan(), "etcd3").promote


def test_only_a_learner_that_cannot_be_promoted_gets_a_warning() -> None:
    assert not Scene(version="3.5.18").plan().warnings
    assert not Scene().relist(2, is_learner=True).plan().warnings
    made = Scene(version="3.5.18").relist(2, is_learner=True).plan()
    assert (made.turns, warned_hosts(made)) == ((), [["etcd2"]])


def test_a_learner_with_data_and_bootstrap_settings_is_not_replaced() -> None:
    step = step_of(Scene().relist(2, is_learner=True).change(2, "files", bootstrap={}).plan(), "etcd2")
    assert (step.action, step.remove, step.promote) == ("start", "", True)


def test_a_learner_that_lost_its_data_is_not_replaced_because_of_a_new_address() -> None:
    scene = Scene().wipe(2).relist(2, is_learner=True).set_desired(2, peer_urls=(ELSEWHERE,))
    assert scene.refusal() == {"member-data-lost": ["etcd2"]}


def test_a_learner_can_be_removed_although_too_few_voters_are_healthy() -> None:
    """The removal of a learner does not change the quorum, so it need not wait for the unhealthy members."""
    scene = with_standby().change(2, local=UNHEALTHY).change(3, local=UNHEALTHY)
    assert actions(scene.plan(remove=("etcd4",)))[0] == {"etcd4": "remove"}


def test_learners_restart_before_voters_and_get_no_leadership() -> None:
    scene = with_standby().set_desired(0, settings=CHANGED).set_desired(4, settings=CHANGED, stands_by=True)
    made = scene.plan()
    assert (order(made)[0], order(made)[-1]) == ("etcd4", host_name(scene.leader))
    assert not any("etcd4" in step.transfer_to for step in steps_of(made))
