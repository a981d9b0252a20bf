# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Members that are replaced without being named, with ``etcd_replace_lost``."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import DataMove
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    OLD,
    OPTIONS,
    UNHEALTHY,
    Scene,
    actions,
    blank,
    step_of,
)
from ansible_collections.quorum.etcd.tests.unit.simulation import host_name, run

MENDS = dataclasses.replace(OPTIONS, replace_lost=True)


def mending(size: int = 3) -> Scene:
    scene = Scene(size)
    scene.options = MENDS
    return scene


def why_refused(scene: Scene) -> str:
    """Why the only lost member is not replaced."""
    assert scene.refusal() == {"member-data-lost": ["etcd2"]}
    (refusal,) = scene.refused().details["refusals"]
    assert "-e etcd_replace_members=etcd2" in refusal["remedy"]
    return str(refusal["reason"]).partition("not replaced by etcd_replace_lost, since ")[2]


@pytest.mark.parametrize("new_machine", [False, True])
def test_a_member_on_a_wiped_disk_or_a_new_machine_is_replaced(new_machine: bool) -> None:
    scene = mending().wipe(2)
    if new_machine:
        blank(scene, 2)
    made = scene.plan()
    assert actions(made) == [{"etcd2": "join"}]
    step = step_of(made, "etcd2")
    assert (step.remove, step.decommission, step.add, step.promote) == (scene.ids[2], True, "learner", True)
    assert step.unless_healthy, "the former machine may still run it"
    assert not step_of(scene.plan(replace=("etcd2",)), "etcd2").unless_healthy
    assert "/var/lib/etcd is " in step.reason
    assert "etcd_replace_lost" in step.reason
    assert scene.refusal(replace_lost=False) == {"member-data-lost": ["etcd2"]}


def test_a_server_that_still_runs_without_its_files_is_replaced() -> None:
    scene = mending().change(2, "data", state="empty", member_id="", last_index=None, missing_mounts=())
    step = step_of(scene.plan(), "etcd2")
    assert (step.action, step.remove, step.decommission) == ("join", scene.ids[2], True)
    assert not step.unless_healthy, "its own server is healthy until it is stopped"


def test_a_member_with_its_data_stays() -> None:
    assert mending().plan().kind == "nothing"
    assert step_of(mending().down(2).plan(), "etcd2").action == "start"


@pytest.mark.parametrize(
    ("observed", "why"),
    [
        ({"missing_mounts": ("/var/lib/etcd",)}, "/var/lib/etcd should be mounted there, and is not"),
        ({"missing_mounts": None}, "the configuration of its mounts cannot be read"),
        ({"held": True}, "its server has a WAL open that was moved or is hidden by a mount"),
    ],
)
def test_data_that_may_still_exist_is_not_lost(observed: dict[str, object], why: str) -> None:
    assert why_refused(mending().wipe(2).change(2, "data", **observed)) == why


@pytest.mark.parametrize("numbers", [(2,), (2, 3), (1, 2, 3)])
def test_data_on_an_unmounted_disk_is_not_reported_as_lost(numbers: tuple[int, ...]) -> None:
    scene = Scene().wipe(*numbers)
    for number in numbers:
        scene.change(number, "data", missing_mounts=("/var/lib/etcd",))
    message = str(scene.refused())
    assert message.count("no file system is mounted at /var/lib/etcd") == len(numbers)
    assert "has lost its data" not in message


def test_a_copy_that_may_be_older_is_named_before_anything_is_lost() -> None:
    """A person has moved the data, and the disk on which it was is not mounted."""
    moves = (DataMove("/var/lib/etcd", "/data/etcd", problem="/var/lib/etcd should be mounted, and is not"),)
    named = "/data/etcd has data that may be older: /var/lib/etcd should be mounted, and is not"
    assert why_refused(mending().wipe(2).change(2, "data", moves=moves)) == named
    scene = Scene().wipe(1, 2, 3)
    for number in (1, 2, 3):
        scene.change(number, "data", moves=moves)
    assert str(scene.refused()).count(named) == 3


def test_data_that_was_moved_by_hand_is_used() -> None:
    scene = Scene().down(2).set_desired(2, data_dir="/data/etcd").change(2, "data", path="/data/etcd")
    scene.change(2, "data", wal_path="/data/etcd/member/wal")
    assert step_of(scene.plan(), "etcd2").reason == "is down; continues with the data that was moved to /data/etcd"


def test_one_of_two_lost_members_is_not_replaced() -> None:
    scene = mending(5).wipe(2, 4)
    assert scene.refusal() == {"member-data-lost": ["etcd2", "etcd4"]}
    reasons = [refusal["reason"] for refusal in scene.refused().details["refusals"]]
    assert [reason.rpartition("since ")[2] for reason in reasons] == [
        "etcd4 has lost its data, too", "etcd2 has lost its data, too",
    ]  # fmt: skip
    assert actions(scene.plan(replace=("etcd2", "etcd4")))[0] == {"etcd2": "remove"}


def test_all_others_must_be_healthy() -> None:
    assert why_refused(mending(5).wipe(2).down(3)) == "etcd3 is not healthy"
    assert why_refused(mending(4).wipe(2).change(3, local=UNHEALTHY)) == "etcd3 is not healthy"
    scene = mending(4).wipe(2)
    assert why_refused(scene.members(*scene.listed, OLD)) == "the health of old is unknown"


def test_hosts_outside_the_run() -> None:
    why = "is not in this run (--limit)"
    assert why_refused(mending(4).wipe(2).leave_out(3, why)) == f"etcd3 {why}"
    assert mending(4).wipe(2).leave_out(2, why).plan().kind == "nothing"


def test_a_cluster_with_authentication() -> None:
    scene = mending().wipe(2)
    assert actions(scene.plan(users=True)) == [{"etcd2": "join"}]
    for number in (1, 3):
        local = scene.observed[host_name(number)].local
        assert local is not None
        scene.change(number, local=dataclasses.replace(local, members=None, status=None, denied=True))
    assert scene.refusal(users=True) == {"members-not-observable": ["etcd1", "etcd3"]}, "without a login"


def test_a_learner_that_lost_its_data_is_replaced() -> None:
    scene = mending(4).wipe(2).relist(2, is_learner=True)
    assert step_of(scene.plan(), "etcd2").remove == scene.ids[2]


def test_a_learner_that_does_not_vote_is_promoted_first() -> None:
    scene = mending(4).wipe(2).relist(3, is_learner=True).change(3, local=UNHEALTHY)
    assert actions(scene.plan()) == [{"etcd3": "start"}, {"etcd2": "join"}]


def test_a_replacement_interrupted_anywhere_is_resumed_without_a_name() -> None:
    for budget in range(20):
        scene = mending()
        scene.wipe(2)
        results = [run(scene.world, scene.desired, MENDS, limit) for limit in (budget, None, None)]
        assert results[-1] == "nothing", (budget, results)
        members = scene.observe().listed
        assert scene.ids[2] not in {member.id for member in members}
        assert [member.is_learner for member in members] == [False] * 3


def test_a_quorum_is_restored_first() -> None:
    scene = mending().wipe(2).down(1, 3)
    assert scene.plan().kind == "cold-start"
    assert [run(scene.world, scene.desired, MENDS) for _run in range(3)] == ["cold-start", "converge", "nothing"]
