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
    hosts_in,
    step_of,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name, run

REPLACE_LOST = dataclasses.replace(OPTIONS, replace_lost=True)


def with_replace_lost(size: int = 3) -> Scene:
    scene = Scene(size)
    scene.options = REPLACE_LOST
    return scene


def why_refused(scene: Scene) -> str:
    """Return the part of the refusal that says why etcd_replace_lost does not replace etcd2."""
    assert scene.refusal() == {"member-data-lost": ["etcd2"]}
    (refusal,) = scene.refused().refusals
    assert "-e etcd_replace_members=etcd2" in refusal.remedy
    return refusal.reason.partition("etcd_replace_lost")[2]


@pytest.mark.parametrize("new_machine", [False, True])
def test_a_member_on_a_wiped_disk_or_a_new_machine_is_replaced(new_machine: bool) -> None:
    scene = with_replace_lost().wipe(2)
    if new_machine:
        blank(scene, 2)
    made = scene.plan()
    assert actions(made) == [{"etcd2": "join"}]
    step = step_of(made, "etcd2")
    assert (step.remove, step.decommission, step.add, step.promote) == (scene.ids[2], True, "learner", True)
    assert step.unless_healthy, "the former machine may still run it"
    assert not step_of(scene.plan(replace=("etcd2",)), "etcd2").unless_healthy
    assert "/var/lib/etcd" in step.reason
    assert "etcd_replace_lost" in step.reason
    assert scene.refusal(replace_lost=False) == {"member-data-lost": ["etcd2"]}


def test_a_server_that_still_runs_without_its_files_is_replaced() -> None:
    scene = with_replace_lost().change(2, "data", state="empty", member_id="", last_index=None, missing_mounts=())
    step = step_of(scene.plan(), "etcd2")
    assert (step.action, step.remove, step.decommission) == ("join", scene.ids[2], True)
    assert not step.unless_healthy, "its own server is healthy until it is stopped"


def test_a_member_with_its_data_stays() -> None:
    assert with_replace_lost().plan().kind == "nothing"
    assert step_of(with_replace_lost().down(2).plan(), "etcd2").action == "start"


@pytest.mark.parametrize(
    ("observed", "why"),
    [
        ({"missing_mounts": ("/var/lib/etcd",)}, "/var/lib/etcd"),
        ({"missing_mounts": None}, "mounts"),
        ({"held": True}, "WAL"),
    ],
)
def test_data_that_may_still_exist_is_not_lost(observed: dict[str, object], why: str) -> None:
    assert why in why_refused(with_replace_lost().wipe(2).change(2, "data", **observed))


@pytest.mark.parametrize("numbers", [(2,), (2, 3), (1, 2, 3)])
def test_data_on_an_unmounted_disk_is_not_reported_as_lost(numbers: tuple[int, ...]) -> None:
    scene = Scene().wipe(*numbers)
    for number in numbers:
        scene.change(number, "data", missing_mounts=("/mnt/disk",))
    reasons = [refusal.reason for refusal in scene.refused().refusals if "/mnt/disk" in refusal.reason]
    assert [hosts_in(reason) for reason in reasons] == [[host_name(number)] for number in numbers]
    assert not any("lost" in reason for reason in reasons)


def test_the_refusal_names_a_directory_that_may_have_the_missing_data() -> None:
    """A person has moved the data, and the disk on which it was is not mounted."""
    moves = (DataMove("/var/lib/etcd", "/data/etcd", problem="/var/lib/etcd should be mounted, and is not"),)
    assert "/data/etcd" in why_refused(with_replace_lost().wipe(2).change(2, "data", moves=moves))
    scene = Scene().wipe(1, 2, 3)
    for number in (1, 2, 3):
        scene.change(number, "data", moves=moves)
    assert str(scene.refused()).count(moves[0].problem) == 3


def test_data_that_was_moved_by_hand_is_used() -> None:
    scene = Scene().down(2).set_desired(2, data_dir="/data/etcd").change(2, "data", path="/data/etcd")
    scene.change(2, "data", wal_path="/data/etcd/member/wal")
    step = step_of(scene.plan(), "etcd2")
    assert (step.action, step.decommission) == ("start", False)
    assert step.reason.endswith("/data/etcd")


def test_two_lost_members_are_not_replaced_automatically() -> None:
    scene = with_replace_lost(5).wipe(2, 4)
    assert scene.refusal() == {"member-data-lost": ["etcd2", "etcd4"]}
    named = [hosts_in(refusal.reason) for refusal in scene.refused().refusals]
    assert named == [["etcd2", "etcd4"], ["etcd4", "etcd2"]]
    assert actions(scene.plan(replace=("etcd2", "etcd4")))[0] == {"etcd2": "remove"}


def test_an_automatic_replacement_needs_all_other_voters_to_be_healthy() -> None:
    assert hosts_in(why_refused(with_replace_lost(5).wipe(2).down(3))) == ["etcd3"]
    assert hosts_in(why_refused(with_replace_lost(4).wipe(2).change(3, local=UNHEALTHY))) == ["etcd3"]
    scene = with_replace_lost(4).wipe(2)
    assert OLD.name in why_refused(scene.members(*scene.listed, OLD)).split()


def test_an_automatic_replacement_needs_all_hosts_in_the_run() -> None:
    why = "is not in this run (--limit)"
    assert f"etcd3 {why}" in why_refused(with_replace_lost(4).wipe(2).leave_out(3, why))
    assert with_replace_lost(4).wipe(2).leave_out(2, why).plan().kind == "nothing"


def test_an_automatic_replacement_with_authentication_needs_a_login() -> None:
    scene = with_replace_lost().wipe(2)
    assert actions(scene.plan(users=True)) == [{"etcd2": "join"}]
    for number in (1, 3):
        local = scene.observed[host_name(number)].local
        assert local is not None
        scene.change(number, local=dataclasses.replace(local, members=None, status=None, denied=True))
    assert scene.refusal(users=True) == {"members-not-observable": ["etcd1", "etcd3"]}, "without a login"


def test_a_learner_that_lost_its_data_is_replaced() -> None:
    scene = with_replace_lost(4).wipe(2).relist(2, is_learner=True)
    assert step_of(scene.plan(), "etcd2").remove == scene.ids[2]


def test_a_learner_that_does_not_vote_is_promoted_first() -> None:
    scene = with_replace_lost(4).wipe(2).relist(3, is_learner=True).change(3, local=UNHEALTHY)
    assert actions(scene.plan()) == [{"etcd3": "start"}, {"etcd2": "join"}]


def test_a_replacement_interrupted_anywhere_is_resumed_without_a_name() -> None:
    for budget in range(20):
        scene = with_replace_lost()
        scene.wipe(2)
        results = [run(scene.world, scene.desired, REPLACE_LOST, limit) for limit in (budget, None, None)]
        assert results[-1] == "nothing", (budget, results)
        members = scene.observe().listed
        assert scene.ids[2] not in {member.id for member in members}
        assert [member.is_learner for member in members] == [False] * 3


def test_a_cold_start_comes_before_an_automatic_replacement() -> None:
    scene = with_replace_lost().wipe(2).down(1, 3)
    assert scene.plan().kind == "cold-start"
    assert [run(scene.world, scene.desired, REPLACE_LOST) for _run in range(3)] == ["cold-start", "converge", "nothing"]


def test_a_server_of_another_member_does_not_prove_that_the_lost_member_is_gone() -> None:
    scene = with_replace_lost().change(2, "data", state="empty", member_id="", missing_mounts=())
    assert step_of(scene.set_status(2, member_id="abc").plan(), "etcd2").unless_healthy


def test_only_a_host_with_a_configuration_is_certain_to_have_lost_its_data() -> None:
    (lost,) = Scene().wipe(2).refused().refusals
    (reinstalled,) = blank(Scene().wipe(2), 2).refused().refusals
    assert ("configuration" in lost.reason, "configuration" in reinstalled.reason) == (False, True)
