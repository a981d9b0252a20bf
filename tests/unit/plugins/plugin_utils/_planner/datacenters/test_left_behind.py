# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which hosts with data from before a switchover or a failover rejoin without being named."""

from __future__ import annotations

import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.fencing_rules import PENDING_RESTORE
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedFence
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, AbsentHost, Source
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, actions, step_of

PREVIOUS_ID = "a1"
CURRENT_ID = Scene(4).observed["etcd1"].data.cluster_id
SURVIVORS = Source("data", "the surviving data", "/tmp/x", "etcd1", "/var/lib/etcd")


def left_behind(**data: t.Any) -> Scene:
    """Return a restored cluster of three members, and the stopped host etcd4 with data of the previous cluster."""
    scene = Scene(4).down(4).unlist(4).change_all("data", former_ids=(PREVIOUS_ID,), former_end=(2, 100))
    previous = {"cluster_id": PREVIOUS_ID, "member_id": "abc", "former_ids": (), "last_term": 2, "last_index": 100}
    return scene.change(4, "data", **{**previous, **data})


def test_a_host_that_missed_a_restore_in_a_single_data_center_must_be_named() -> None:
    assert left_behind().refusal_cases() == {"data-of-another-member/unlisted"}


def test_a_host_of_the_lost_data_center_rejoins_as_a_standby() -> None:
    step = step_of(left_behind().set_desired(4, stands_by=True).plan(), "etcd4")
    assert (step.action, step.decommission, step.data_id, step.promote) == ("join", True, "abc", False)


def test_a_survivor_that_missed_the_failover_rejoins_while_the_other_data_center_is_lost() -> None:
    scene = left_behind()
    scene.absent.append(AbsentHost("fra1", "fra1", "is unreachable", datacenter="fra"))
    step = step_of(scene.plan(), "etcd4")
    assert (step.action, step.decommission, step.promote) == ("join", True, True)


def test_a_repeated_failover_adds_the_survivor_that_it_had_missed() -> None:
    made = left_behind().plan(operation=RESTORE, failover_to="ams", source=SURVIVORS)
    assert actions(made) == [{"etcd4": "join"}]


@pytest.mark.parametrize("last_term", [1, 5])
def test_data_of_an_unrelated_cluster_is_only_moved_aside_by_name(last_term: int) -> None:
    scene = left_behind(cluster_id="b2", last_term=last_term).set_desired(4, stands_by=True)
    assert scene.refusal_cases() == {"data-of-another-member/unlisted"}


def test_the_plan_says_that_the_data_of_a_stopped_member_is_moved_aside() -> None:
    made = left_behind(cluster_id="b2").plan(replace=("etcd4",))
    assert "moved aside" in step_of(made, "etcd4").reason


def test_data_of_a_newer_cluster_is_kept_once_that_cluster_has_had_a_leader() -> None:
    scene = left_behind(cluster_id="b2", former_ids=(CURRENT_ID,), last_term=2).set_desired(4, stands_by=True)
    assert scene.refusal_cases() == {"data-of-another-member/newer"}
    assert actions(scene.change(4, "data", last_term=1, restored=1).plan()) == [{"etcd4": "join"}]


def test_the_plan_says_that_it_abandons_a_failed_failover() -> None:
    scene = left_behind(cluster_id="b2", former_ids=(CURRENT_ID,), last_term=1, restored=1).set_desired(
        4, stands_by=True
    )
    made = scene.change(4, fence=ObservedFence(doubt=PENDING_RESTORE)).plan()
    reason = step_of(made, "etcd4").reason
    assert ("never served" in reason, "raft entries" in reason) == (True, False)
    assert any("unless the previous cluster serves again" in warning for warning in made.warnings)


def test_data_of_an_interrupted_restore_is_not_reported_as_having_newer_writes() -> None:
    scene = left_behind(cluster_id="b2", former_ids=(CURRENT_ID,), last_term=1, restored=1)
    assert scene.refusal_cases() == {"data-of-another-member/unlisted"}


def test_a_voter_that_a_switchover_has_removed_rejoins_as_a_standby() -> None:
    scene = Scene(4).down(4).unlist(4)
    assert scene.refusal() == {"data-of-another-member": ["etcd4"]}
    step = step_of(scene.set_desired(4, stands_by=True).plan(), "etcd4")
    assert (step.action, step.decommission, step.promote) == ("join", True, False)
    assert ".aside-" not in step.reason, "a switchover loses no raft entries"


def test_a_removed_standby_without_data_rejoins_without_being_named() -> None:
    step = step_of(Scene(4).wipe(4).unlist(4).set_desired(4, stands_by=True).plan(), "etcd4")
    assert (step.action, step.decommission, step.promote) == ("join", True, False)


@pytest.mark.parametrize(
    ("last_term", "last_index", "count"),
    [
        (2, 107, ["7"]),
        (2, 90, ["0"]),
        (3, 107, ["least", "7"]),
        (3, 90, ["least", "1"]),
        (2, None, ["unknown"]),
    ],
)
def test_the_plan_counts_the_raft_entries_that_only_the_old_data_has(
    last_term: int, last_index: int | None, count: list[str]
) -> None:
    scene = left_behind(last_term=last_term, last_index=last_index).set_desired(4, stands_by=True)
    assert re.findall(r" (least|unknown|\d+)(?= )", step_of(scene.plan(), "etcd4").reason) == count


def test_lost_raft_entries_are_unknown_after_a_restore_from_a_snapshot() -> None:
    scene = left_behind().change_all("data", former_end=(0, 0)).set_desired(4, stands_by=True)
    assert "unknown" in step_of(scene.plan(), "etcd4").reason
