# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import DataMove, Member
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import BACKUP
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    OLD,
    OPTIONS,
    UNHEALTHY,
    Scene,
    actions,
    blank,
    hosts_in,
    mixed,
    step_of,
    steps_of,
    warnings_with,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import Run, peer_url, run


@pytest.mark.parametrize("new_address", [False, True])
def test_a_lost_member_is_replaced_by_name(new_address: bool) -> None:
    scene = Scene().wipe(2)
    if new_address:
        blank(scene, 2).set_desired(2, peer_urls=("http://10.0.0.7:2380",))
        assert scene.refusal() == {"member-data-lost": ["etcd2"]}
    made = scene.plan(replace=("etcd2",))
    assert actions(made) == [{"etcd2": "join"}]
    step = step_of(made, "etcd2")
    assert (step.remove, step.decommission, step.add, step.promote) == (scene.ids[2], True, "learner", True)


@pytest.mark.parametrize("damaged", [False, True])
def test_only_the_first_of_two_concurrent_runs_replaces_a_member(damaged: bool) -> None:
    """Both have planned before either began. The second must not take the new member's data away."""
    scene, options = Scene(), dataclasses.replace(OPTIONS, replace=("etcd2",))
    scene = scene.down(2) if damaged else scene.wipe(2)
    runs = [Run(scene.world, scene.desired, options) for _number in range(2)]
    if damaged:
        scene.change(2, "data", damage="a torn log")
        plans = [scene.plan(replace=("etcd2",))] * 2
    else:
        plans = [one.plan() for one in runs]
    for one, made in zip(runs, plans):
        one.carry_out(made)
    assert [one.failed for one in runs] == [set(), {"etcd2"}]
    assert run(scene.world, scene.desired, options) == "nothing"


def killed(scene: Scene, where: str) -> Scene:
    """Return the scene after a replacement of etcd2 was interrupted at the stage ``where``."""
    (others) = tuple(one for one in scene.listed if one.id != scene.ids[2])
    new = Member("22", "", (peer_url(2),), (), is_learner=True)
    scene.wipe(2).members(*others)
    if where == "removed":
        return scene
    blank(scene, 2)
    if where == "retired":
        return scene
    scene.members(*others, new)
    if where == "added":
        return scene
    desired = scene.desired[1]
    scene.change(2, "files", bootstrap={"ETCD_INITIAL_CLUSTER_STATE": "existing"})
    if where == "bootstrap.env":
        return scene
    scene.change(2, "files", environment=desired.environment, release=desired.release, unit=desired.unit)
    scene.change(2, "service", exists=True, enabled=True)
    scene.change(2, "data", state="initialised", member_id="22", cluster_id=scene.observed["etcd1"].data.cluster_id)
    if where == "begun":
        return scene
    scene.members(*others, dataclasses.replace(new, name="etcd2", client_urls=("http://10.0.0.2:2379",)))
    if where == "published":
        return scene
    return scene.change(2, "files", bootstrap=None)


@pytest.mark.parametrize(
    ("where", "named", "unnamed"),
    [
        ("removed", ("join", "", True), None),
        ("retired", ("join", "", False), ("join", "", False)),
        ("added", ("bootstrap", "", False), ("bootstrap", "", False)),
        # The member may have started and then lost its data. Since it is named, it is replaced to be safe.
        ("bootstrap.env", ("join", "22", True), ("bootstrap", "", False)),
        ("begun", ("start", "", False), ("start", "", False)),
        ("published", ("start", "", False), ("start", "", False)),
        ("formed", ("start", "", False), ("start", "", False)),
    ],
)
def test_a_replacement_interrupted_anywhere_is_resumed(
    where: str, named: tuple[str, str, bool], unnamed: tuple[str, str, bool] | None
) -> None:
    scene = killed(Scene(), where)
    step = step_of(scene.plan(replace=("etcd2",)), "etcd2")
    assert (step.action, step.remove, step.decommission) == named
    assert step.promote
    if unnamed is None:
        assert scene.refusal() == {"member-was-removed": ["etcd2"]}
        return
    step = step_of(scene.plan(), "etcd2")
    assert (step.action, step.remove, step.decommission) == unnamed
    assert step.promote


@pytest.mark.parametrize("down", [False, True])
def test_a_member_with_its_data_is_not_replaced(down: bool) -> None:
    scene = Scene().down(2) if down else Scene()
    made = scene.plan(replace=("etcd2",))
    assert actions(made) == ([{"etcd2": "start"}] if down else [])
    assert all(value in made.notes[0] for value in ("etcd2", "etcd_replace_members", scene.ids[2]))
    assert "mv /var/lib/etcd/member /var/lib/etcd/.aside-member" in made.notes[0]


def test_a_broken_disk_is_replaced_by_name() -> None:
    scene = Scene().down(2).change(2, "data", problem="broken", member_id="")
    assert scene.refusal() == {"data-unreadable": ["etcd2"]}
    step = step_of(scene.plan(replace=("etcd2",)), "etcd2")
    assert (step.action, step.remove) == ("join", scene.ids[2])


@pytest.mark.parametrize("list_", ["replace", "remove"])
def test_missing_permissions_do_not_remove_a_member(list_: str) -> None:
    """Without root, a member's data cannot be read, which does not mean that the disk is damaged."""
    scene = Scene().change(2, "data", problem="denied", member_id="").change(2, "system", uid=1000)
    assert scene.refusal(**{list_: ("etcd2",)}) == {"data-unreadable": ["etcd2"]}


@pytest.mark.parametrize("list_", ["replace", "remove"])
def test_a_healthy_member_with_unreadable_data_is_not_removed(list_: str) -> None:
    scene = Scene().change(2, "data", problem="broken", member_id="")
    assert scene.refusal(**{list_: ("etcd2",)}) == {"data-unreadable": ["etcd2"]}


def test_data_of_another_member_is_moved_aside_by_name() -> None:
    scene = Scene().down(2).change(2, "data", member_id="abc")
    step = step_of(scene.plan(replace=("etcd2",)), "etcd2")
    assert (step.remove, step.decommission) == (scene.ids[2], True)


def test_two_dead_members_leave_before_the_first_join() -> None:
    """Up to 3.5.29 and 3.6.10 etcd adds no member while any voter is down."""
    scene = Scene(5).wipe(2, 4)
    made = scene.plan(replace=("etcd2", "etcd4"))
    assert actions(made) == [{"etcd2": "remove"}, {"etcd4": "remove"}, {"etcd2": "join"}, {"etcd4": "join"}]
    steps = steps_of(made)
    assert [(step.remove, step.decommission, step.add) for step in steps] == [
        (scene.ids[2], True, ""), (scene.ids[4], True, ""), ("", False, "learner"), ("", False, "learner"),
    ]  # fmt: skip


def test_a_replacement_that_costs_quorum_is_refused() -> None:
    scene = Scene(4).wipe(2).change(3, local=UNHEALTHY)
    scene.members(*scene.listed, OLD)
    # five voters: without etcd2 four, of which three serve as far as is known
    assert actions(scene.plan(replace=("etcd2",))) == [{"etcd2": "join"}, {"etcd3": "start"}]
    scene = Scene(3).wipe(2).change(3, local=UNHEALTHY).change(3, process=None).set_desired(3, data_dir="/srv")
    scene.change(3, "data", moves=(DataMove("/a", "/b", problem="it is full"),))
    assert scene.refusal(replace=("etcd2",)) == {"data-dir-changed": ["etcd3"]}


def test_named_members_must_exist_and_be_named_once() -> None:
    assert Scene().refusal(remove=("etcd2",), replace=("etcd2", "etcd9")) == {
        "named-twice": ["etcd2"],
        "unknown-member": ["etcd9"],
    }


def test_names_of_another_clusters_members_are_ignored() -> None:
    scene = Scene()
    assert scene.plan(replace=("other2",), elsewhere=("other1", "other2")).kind == "nothing"
    assert scene.refusal(replace=("other3",), elsewhere=("other1", "other2")) == {"unknown-member": ["other3"]}


def test_an_unreachable_member_is_not_replaced() -> None:
    made = Scene().leave_out(2).plan(replace=("etcd2",))
    assert made.kind == "nothing"
    assert warnings_with(made, "etcd2", "etcd_replace_members", "etcd_remove_members")


def test_a_waiting_voter_without_data_is_only_replaced_by_name() -> None:
    """It may have voted; only a learner cannot have."""
    scene = Scene().wipe(2).change(2, "files", bootstrap={})
    assert scene.refusal() == {"member-data-lost": ["etcd2"]}


def test_a_member_with_its_data_is_not_replaced_in_old_versions() -> None:
    scene = mixed("3.5.10", "3.5.10", "3.5.10", desired="3.5.10", cluster="3.5.0")
    made = scene.plan(replace=("etcd2",))
    assert actions(made) == []
    assert hosts_in(" ".join(made.notes)) == ["etcd2"]


@pytest.mark.parametrize("list_", ["replace", "remove"])
def test_missing_permissions_do_not_remove_a_stopped_member(list_: str) -> None:
    scene = Scene().down(2).change(2, "data", problem="denied", member_id="").change(2, "system", uid=1000)
    assert scene.refusal(**{list_: ("etcd2",)}) == {"data-unreadable": ["etcd2"]}


@pytest.mark.parametrize("data", [{"problem": "broken"}, {"stuck_term": 7}])
def test_a_named_member_whose_own_data_is_unusable_is_replaced(data: dict[str, t.Any]) -> None:
    made = Scene().down(2).change(2, "data", **data).plan(replace=("etcd2",))
    assert (actions(made), made.notes) == ([{"etcd2": "join"}], ())


def test_the_old_version_of_a_replaced_member_does_not_matter() -> None:
    scene = Scene().down(2).change(2, "data", member_id="abc").change(2, "files", release="/opt/etcd/3.4.45")
    assert actions(scene.plan(replace=("etcd2",))) == [{"etcd2": "join"}]


def test_a_replacement_only_moves_aside_the_data_that_the_plan_has_seen() -> None:
    """Another run may replace the member in the meantime."""
    scene = Scene().wipe(2)
    assert step_of(scene.plan(replace=("etcd2",)), "etcd2").data_id == scene.ids[2]
    scene = Scene().down(2).change(2, "data", member_id="abc")
    assert step_of(scene.plan(replace=("etcd2",)), "etcd2").data_id == "abc"


def test_a_mistyped_name_is_refused_before_the_refusals_that_follow_from_it() -> None:
    scene = Scene().down(1, 2, 3).change(2, "data", problem="broken")
    assert scene.refusal(replace=("etdc2",)) == {"unknown-member": ["etdc2"]}
    assert scene.refusal(operation=BACKUP, replace=("etdc2",)) == {"unknown-member": ["etdc2"]}


def test_renames_are_postponed_while_a_member_is_replaced_by_its_current_name() -> None:
    scene = Scene().wipe(2).set_desired(2, name="second")
    assert scene.plan(replace=("etcd2",)).names == {"etcd2": "etcd2"}
    assert scene.plan(replace=("second",)).names == {}


def test_a_named_member_without_data_is_not_reported_as_having_its_data() -> None:
    scene = Scene().down(2).change(2, "data", state="incomplete")
    assert actions(scene.plan(replace=("etcd2",))) == [{"etcd2": "join"}]
