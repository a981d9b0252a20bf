# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member with damaged data is never started, and does not keep the other members from starting."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedSalvage
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.hosts.host_states import (
    GONE,
    RECOVERABLE,
    damaged,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, actions, step_of


def test_a_cold_start_leaves_out_a_member_whose_wal_is_unreadable() -> None:
    scene = damaged(Scene().down(1, 3), RECOVERABLE, 2).change(2, "data", problem="empty", member_id="", cluster_id="")
    assert [step.host for turn in scene.plan().turns for step in turn.steps] == ["etcd1", "etcd3"]


def with_lagging_member(first_index: int = 90, *, wiped: tuple[int, ...] = ()) -> Scene:
    """Return a stopped cluster in which the database of etcd2 is at the index 90, and ahead of its WAL."""
    lagging = ObservedSalvage("the WAL is older than the database", "database", 4, 90, may_be_lagging=True)
    scene = damaged(Scene().down(1, 3).wipe(*wiped), lagging, 2).change(2, "data", last_term=4, last_index=85)
    return scene.change(1, "data", last_term=4, last_index=first_index)


def test_a_lagging_member_starts_only_if_the_quorum_needs_it() -> None:
    def started(scene: Scene) -> list[str]:
        return [step.host for turn in scene.plan().turns for step in turn.steps]

    assert started(with_lagging_member()) == ["etcd1", "etcd3"]
    assert started(with_lagging_member(wiped=(3,))) == ["etcd1", "etcd2"]


@pytest.mark.parametrize(("index", "is_started"), [(90, True), (89, False)])
def test_with_a_quorum_a_lagging_member_starts_if_every_possible_leader_has_its_entries(
    index: int, is_started: bool
) -> None:
    lagging = ObservedSalvage("the WAL is older than the database", "database", 4, 90, may_be_lagging=True)
    scene = damaged(Scene(), lagging, 2)
    for number, raft_index in ((1, 90), (3, index)):
        local = scene.observed[f"etcd{number}"].local
        assert local is not None
        assert local.status is not None
        scene.change(number, "local", status=dataclasses.replace(local.status, raft_index=raft_index))
    if is_started:
        assert [(step.host, step.action) for turn in scene.plan().turns for step in turn.steps] == [("etcd2", "start")]
    else:
        assert "member-data-damaged" in scene.refusal()
    assert [step.action for turn in scene.plan(replace=("etcd2",)).turns for step in turn.steps] == ["join"]


def test_a_lagging_member_never_helps_to_elect_a_leader_without_its_entries() -> None:
    assert "member-data-damaged" in with_lagging_member(first_index=89, wiped=(3,)).refusal()
    assert "member-data-damaged" in with_lagging_member().leave_out(3).refusal()


def test_a_damaged_majority_is_not_started_and_not_replaced() -> None:
    refused = damaged(Scene().down(1), RECOVERABLE, 2, 3).refused(replace=("etcd2", "etcd3"))
    assert {refusal.code for refusal in refused.refusals} == {"member-data-damaged", "quorum-lost"}


def test_the_only_member_is_not_told_to_rely_on_other_members() -> None:
    for salvage in (RECOVERABLE, GONE):
        assert "etcd_replace_members" not in damaged(Scene(1), salvage, 1).refused().remedy


def test_damaged_data_is_replaced_by_name() -> None:
    scene = Scene().down(2).change(2, "data", damage="tocommit(81) is out of range [")
    assert step_of(scene.plan(), "etcd2").action == "start"
    step = step_of(scene.plan(replace=("etcd2",)), "etcd2")
    assert (step.action, step.remove, step.decommission) == ("join", scene.ids[2], True)


def test_an_absent_host_may_still_have_intact_data() -> None:
    scene = damaged(Scene(), GONE, 1, 2, 3)
    assert "quorum-lost/gone" in scene.refusal_cases()
    assert "quorum-lost/cluster" in scene.leave_out(3).refusal_cases()
    assert scene.refusal_cases(operation=RESTORE) == {"snapshot-missing/nothing-left"}


def test_survivors_are_not_offered_if_no_host_has_readable_data() -> None:
    assert "quorum-lost/nothing-left" in Scene().wipe(1, 2, 3).leave_out(3).refusal_cases()
    scene = Scene().down(1, 2, 3).change_all("data", problem="broken")
    assert scene.refusal_cases(operation=RESTORE) == {"snapshot-missing/nothing-left"}


def test_a_member_that_has_not_finished_its_first_start_is_not_damaged() -> None:
    """Its database may not exist yet."""
    scene = damaged(Scene(), RECOVERABLE, 2).change(2, "files", bootstrap={})
    assert actions(scene.plan()) == [{"etcd2": "start"}]
