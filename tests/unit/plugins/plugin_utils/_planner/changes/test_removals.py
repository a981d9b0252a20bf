# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, Source, with_name
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import plan
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    OLD,
    OPTIONS,
    UNHEALTHY,
    UNSTARTED,
    Scene,
    actions,
    blank,
    cases_of,
    hosts_in,
    step_of,
    warned,
    warnings_with,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name, make_desired, peer_url


def test_a_healthy_member_leaves_last() -> None:
    scene = Scene(5).more(6).set_desired(1, settings=CHANGED)
    made = scene.plan(remove=("etcd2",))
    assert actions(made) == [{"etcd6": "join"}, {"etcd1": "restart"}, {"etcd2": "remove"}]
    step = step_of(made, "etcd2")
    assert (step.remove, step.decommission, step.add) == (scene.ids[2], True, "")
    assert warnings_with(made, "etcd2", "etcd_remove_members")
    assert "etcd2" not in step_of(made, "etcd1").transfer_to


def test_a_dead_member_leaves_before_others_join() -> None:
    scene = Scene().more(4).down(2)
    made = scene.plan(remove=("etcd2",))
    assert actions(made) == [{"etcd2": "remove"}, {"etcd4": "join"}]
    assert step_of(made, "etcd2").decommission


def test_a_healthy_learner_leaves_first_and_is_not_called_dead() -> None:
    for scene, is_dead in ((Scene(4), False), (Scene(4).down(4), True)):
        made = scene.relist(4, is_learner=True).set_desired(1, settings=CHANGED).plan(remove=("etcd4",))
        assert actions(made) == [{"etcd4": "remove"}, {"etcd1": "restart"}]
        assert ("dead" in made.turns[0].reason) == is_dead


def test_the_leader_may_leave() -> None:
    scene = Scene()
    made = scene.plan(remove=(host_name(scene.leader),))
    assert actions(made) == [{host_name(scene.leader): "remove"}]


@pytest.mark.parametrize("name", ["old", "ee"])
def test_a_member_without_a_host_is_removed_from_another_host(name: str) -> None:
    scene = Scene()
    scene.members(*scene.listed, OLD)
    made = scene.plan(remove=(name,))
    assert actions(made) == [{"etcd1": "remove"}]
    step = step_of(made, "etcd1")
    assert (step.remove, step.decommission) == ("ee", False)
    assert made.notes == ()


def test_a_member_without_host_stays_while_quorum_needs_it() -> None:
    """It may be healthy: without it, two voters could spare neither."""
    scene = Scene().leave_out(3).set_desired(1, settings=CHANGED)
    made = scene.plan(remove=("etcd3",))
    assert [list(turn.values()) for turn in actions(made)] == [["restart"], ["remove"]]
    assert warnings_with(made, "etcd3", "-e etcd_allow_downtime=true")
    made = scene.plan(remove=("etcd3",), allow_downtime=True)
    assert [list(turn.values()) for turn in actions(made)] == [["remove"], ["restart"]]
    assert not warnings_with(made, "-e etcd_allow_downtime=true")
    scene = Scene(3).wipe(1).leave_out(3)
    made = scene.plan(replace=("etcd1",), remove=("etcd3",))
    assert [list(turn.values()) for turn in actions(made)] == [["join"], ["remove"]]


def test_nothing_relies_on_a_member_that_does_not_answer_the_leader() -> None:
    """Its machine is gone, and the inventory has changed, too."""
    scene = Scene().leave_out(3).set_desired(1, settings=CHANGED)
    for number in (1, 2):
        scene.change(number, "local", silent_peers=(scene.ids[3],))
    assert scene.refusal(remove=("etcd3",)) == {"member-cannot-be-spared": ["etcd1"]}
    made = scene.plan(remove=("etcd3",), allow_downtime=True)
    assert [list(turn.values()) for turn in actions(made)] == [["remove"], ["restart"]]
    scene.more(4)
    made = scene.plan(remove=("etcd3",))
    assert [list(turn.values()) for turn in actions(made)] == [["remove"], ["join"], ["restart"]]


def test_a_voter_that_never_started_counts_as_down() -> None:
    """A voter at another address, from an interrupted first start."""
    scene = Scene(2)
    scene.members(*scene.listed, dataclasses.replace(UNSTARTED, is_learner=False)).more(3)
    assert scene.refusal() == {"members-down": ["etcd3"]}
    assert actions(scene.plan(remove=("ff",))) == [{"etcd1": "remove"}, {"etcd3": "join"}]


def test_members_that_never_started_leave_first() -> None:
    scene = Scene().leave_out(3)
    scene.members(*scene.listed, dataclasses.replace(UNSTARTED, is_learner=False))
    made = scene.plan(remove=("etcd3", "ff"))
    assert [step.remove for turn in made.turns for step in turn.steps] == ["ff", scene.ids[3]]


def test_an_unreachable_member_is_removed_from_a_healthy_host() -> None:
    scene = Scene(4).leave_out(4).change(1, local=UNHEALTHY)
    made = scene.plan(remove=("etcd4",))
    step = step_of(made, "etcd2")
    assert (step.remove, step.decommission) == (scene.ids[4], False)
    assert warnings_with(made, "etcd4", scene.absent[0].why)


def test_a_host_may_remove_several_members() -> None:
    scene = Scene(5)
    scene.members(*scene.listed, OLD).leave_out(5)
    made = scene.plan(remove=("old", "etcd5"))
    assert actions(made) == [{"etcd1": "remove"}, {"etcd1": "remove"}]


def test_the_host_of_a_removed_member_is_decommissioned() -> None:
    """A run was killed after it had removed the member."""
    scene = Scene()
    scene.members(*(one for one in scene.listed if one.id != scene.ids[2])).change(2, process=None, local=None)
    made = scene.plan(remove=("etcd2",))
    step = step_of(made, "etcd2")
    assert (step.action, step.remove, step.decommission) == ("remove", "", True)
    assert [hosts_in(note) for note in made.notes] == [["etcd2", "etcd1", "etcd3"]]
    assert scene.refusal() == {"data-of-another-member": ["etcd2"]}
    made = blank(scene, 2).plan(remove=("etcd2",))
    assert (made.kind, actions(made)) == ("nothing", [])
    assert step_of(scene.plan(), "etcd2").action == "join"


def test_an_unknown_name_is_noted() -> None:
    made = Scene().plan(remove=("etdc2",))
    (note,) = made.notes
    assert (made.kind, hosts_in(note)) == ("nothing", ["etcd1", "etcd2", "etcd3"])
    assert "etdc2" in note


def test_the_remedy_for_the_name_of_a_host_keeps_the_other_names() -> None:
    scene = Scene(5)
    for number, name in ((2, "second"), (3, "third")):
        scene.set_desired(number, name=name).relist(number, name=name)
    refusals = scene.refused(remove=("etcd2", "etcd5", "etcd3")).refusals
    assert [refusal.subject for refusal in refusals] == ["etcd2", "etcd3"]
    assert all("-e etcd_remove_members=second,etcd5,third." in refusal.remedy for refusal in refusals)


def test_the_remedy_for_the_name_of_a_host_never_removes_the_last_voter() -> None:
    scene = Scene(2).set_desired(2, name="second").relist(2, name="second")
    refusals = scene.refused(remove=("etcd1", "etcd2")).refusals
    assert not any("etcd_remove_members=" in refusal.remedy for refusal in refusals)


@pytest.mark.parametrize(
    "options",
    [{}, {"operation": RESTORE, "source": Source("controller", "a snapshot", "/srv/etcd.db")}],
    ids=["bootstrap", "restore"],
)
def test_a_name_that_leaves_no_host_out_of_a_new_cluster_is_noted(options: dict[str, t.Any]) -> None:
    scene = Scene(4, formed=False).set_desired(2, name="second")
    (note,) = [note for note in scene.plan(remove=("etcd2", "etcd4"), **options).notes if "etcd_remove" in note]
    assert "etcd2" in note
    assert "second" in note


@pytest.mark.parametrize("size", [1, 3])
def test_the_last_voter_stays(size: int) -> None:
    (code,) = Scene(size).refusal(remove=("etcd1", "etcd2", "etcd3")[:size])
    assert code == "last-voter"


def test_all_members_can_be_exchanged() -> None:
    made = Scene(2).more(3, 4, 5).plan(remove=("etcd1", "etcd2"))
    assert [sorted(turn.values()) for turn in actions(made)] == [["join"]] * 3 + [["remove"]] * 2


def test_a_removal_must_not_cost_quorum() -> None:
    """Two of three are healthy: without one of them, one of two would be."""
    scene = Scene().change(2, local=UNHEALTHY)
    assert actions(scene.plan(remove=("etcd1",))) == [{"etcd2": "start"}, {"etcd1": "remove"}]
    assert actions(scene.plan(remove=("etcd2",))) == [{"etcd2": "remove"}]
    scene = Scene().wipe(2)
    assert scene.refusal(remove=("etcd1",)) == {"member-data-lost": ["etcd2"]}
    scene = Scene(4)
    scene.change(3, local=UNHEALTHY).change(4, local=UNHEALTHY)
    assert scene.refusal(remove=("etcd1", "etcd2", "etcd3", "etcd4")) == {"last-voter": ["etcd2"]}


def test_a_name_of_two_members_is_refused() -> None:
    """One may be the dead member that the user means, the other its healthy successor."""
    scene = Scene()
    scene.members(*scene.listed, dataclasses.replace(OLD, name="etcd2"))
    assert scene.refusal(remove=("etcd2",)) == {"name-ambiguous": ["etcd2"]}
    assert "-e etcd_remove_members=ee." in scene.refused(remove=("etcd2",)).remedy
    assert [step.remove for turn in scene.plan(remove=("ee",)).turns for step in turn.steps] == ["ee"]
    assert {step.remove for turn in scene.plan(remove=("ee", "etcd2")).turns for step in turn.steps} == {
        "ee",
        scene.ids[2],
    }


def test_a_member_that_is_renamed_is_not_removed_by_either_name() -> None:
    """By the former name it would join again, and a member that had the new name may have been removed before."""
    scene = Scene().set_desired(2, name="second")
    assert scene.refusal(remove=("etcd2",)) == {"member-kept-and-removed": ["etcd2"]}
    made = scene.plan(remove=("second",))
    assert (made.kind, made.names) == ("nothing", {"etcd2": "etcd2"})
    assert "etcd2 → second" in warned(made)


def by_position(gone: int, size: int = 4) -> Scene:
    """Return a cluster whose members are named by inventory position, after host ``gone`` has left the inventory."""
    scene = Scene(size)
    for position, number in enumerate((number for number in range(1, size + 1) if number != gone), start=1):
        scene.set_desired(number, name=host_name(position))
    del scene.desired[gone - 1]
    del scene.observed[host_name(gone)]
    return scene


@pytest.mark.parametrize("gone", [1, 2, 3, 4])
def test_a_name_to_remove_refers_to_the_member_that_has_it_now(gone: int) -> None:
    scene, name = by_position(gone), host_name(gone)
    made = scene.plan(remove=(name,))
    assert [(step.action, step.remove) for turn in made.turns for step in turn.steps] == [("remove", scene.ids[gone])]
    assert made.names == {host_name(number): host_name(number) for number in range(gone + 1, 5)}
    # the same command again, although the successor is to get the name
    scene.members(*(member for member in scene.listed if member.name != name))
    again = scene.plan(remove=(name,))
    assert (again.kind, again.names) == ("nothing", made.names)
    assert hosts_in(again.notes[0])[0] == name
    assert len(scene.plan().turns) == 4 - gone


def test_a_postponed_rename_keeps_the_unit_that_contains_the_name() -> None:
    """A unit contains the name, and would otherwise be written in each run."""
    scene = by_position(1)

    units = [dataclasses.replace(desired, unit=f"# {desired.name}\n{desired.unit}") for desired in scene.desired]
    original = {desired.host: desired for desired in scene.desired}
    options = dataclasses.replace(OPTIONS, remove=("etcd1",))
    made = plan(units, scene.observed, (), options, lambda desired, name: with_name(original[desired.host], name))
    assert [step.action for turn in made.turns for step in turn.steps] == ["remove"]


def test_members_keep_their_names_without_quorum_too() -> None:
    """Otherwise the successor has the name when there is a quorum again, and members are removed."""
    scene = by_position(1).down(2, 3, 4)
    del scene.observed["etcd1"]
    made = scene.plan(remove=("etcd1",))
    assert (made.kind, made.names) == ("cold-start", {"etcd2": "etcd2", "etcd3": "etcd3", "etcd4": "etcd4"})


def test_a_name_that_two_hosts_exchange_is_refused_with_both() -> None:
    scene = Scene().set_desired(1, name="etcd2").set_desired(2, name="etcd1")
    assert scene.refusal(remove=("etcd1",)) == {"member-kept-and-removed": ["etcd1"]}
    (refusal,) = scene.refused(remove=("etcd1",)).refusals
    assert refusal.reason.count("etcd2") == 2, "as the new name of etcd1, and as the host that gets the name etcd1"


def test_a_name_that_a_new_host_is_to_get_is_refused() -> None:
    scene = Scene().set_desired(1, name="former").more(4)
    scene.desired[3] = make_desired(4, name="etcd1")
    assert scene.refusal(remove=("etcd1",)) == {"member-kept-and-removed": ["etcd1"]}


def test_a_replaced_member_is_named_as_it_is_listed() -> None:
    scene = by_position(1).wipe(2)
    del scene.observed["etcd1"]
    assert "-e etcd_replace_members=etcd2." in scene.refused().remedy
    step = step_of(scene.plan(replace=("etcd2",)), "etcd2")
    assert (step.action, step.remove) == ("join", scene.ids[2])
    assert scene.refusal(replace=("etcd1",)) == {"unknown-member": ["etcd1"]}
    # nobody has the new name yet
    scene = Scene().set_desired(2, name="second").wipe(2)
    assert "-e etcd_replace_members=second." in scene.refused().remedy
    assert step_of(scene.plan(replace=("second",)), "etcd2").remove == scene.ids[2]
    assert step_of(scene.plan(replace=("etcd2",)), "etcd2").remove == scene.ids[2]


def test_a_member_with_a_broken_disk_can_be_removed() -> None:
    scene = Scene().down(2).change(2, "data", problem="broken", member_id="")
    assert step_of(scene.plan(remove=("etcd2",)), "etcd2").remove == scene.ids[2]


def test_a_cold_start_postpones_removals_and_replacements() -> None:
    made = Scene().down(1, 2, 3).plan(remove=("etcd2",), replace=("etcd3",))
    assert made.kind == "cold-start"
    assert len(made.warnings) == 1
    assert not Scene().down(1, 2, 3).plan().warnings


def test_a_host_to_remove_is_left_out_of_a_bootstrap() -> None:
    scene = Scene(formed=False)
    assert list(actions(scene.plan(remove=("etcd2",)))[0]) == ["etcd1", "etcd3"]
    assert scene.plan(remove=("etcd1", "etcd2", "etcd3")).kind == "nothing"


def test_a_member_that_has_no_name_yet_is_removed_by_the_name_of_its_host() -> None:
    scene = Scene().more(4)
    scene.members(*scene.listed, Member("44", "", (peer_url(4),), is_learner=True))
    made = scene.plan(remove=("etcd4",))
    assert (step_of(made, "etcd4").remove, made.notes) == ("44", ())


def test_a_server_without_files_is_stopped_on_a_host_that_leaves() -> None:
    scene = Scene().more(4)
    scene.change(4, process=scene.observed["etcd1"].process)
    assert step_of(scene.plan(remove=("etcd4",)), "etcd4").decommission


def test_a_member_outside_the_inventory_gets_no_warning_while_it_is_removed() -> None:
    scene = Scene()
    made = scene.members(*scene.listed, OLD).plan(remove=("old",))
    assert not warnings_with(made, "inventory")
    assert "dead" not in made.turns[0].reason


def test_the_warning_names_the_member_whose_removal_is_postponed() -> None:
    made = Scene().leave_out(3).set_desired(1, settings=CHANGED).plan(remove=("etcd3",))
    assert [hosts_in(warning) for warning in warnings_with(made, "etcd_allow_downtime")] == [["etcd3"]] * 2


def test_the_refusal_names_no_other_host_if_no_host_takes_over_the_name() -> None:
    scene = Scene(4).set_desired(2, name="second")
    (refusal,) = scene.refused(remove=("etcd2",)).refusals
    assert (cases_of(refusal), hosts_in(refusal.reason)) == ({"member-kept-and-removed/renamed"}, ["etcd2"])
    (refusal,) = Scene(4).refused(remove=(scene.ids[2],)).refusals
    assert refusal.reason.endswith("etcd2")
    assert "named" not in refusal.reason


def test_a_member_that_has_never_started_does_not_count_as_renamed() -> None:
    scene = Scene().more(4)
    scene.members(*scene.listed, Member("44", "", (peer_url(4),), is_learner=True))
    assert scene.refusal_cases(remove=("44",)) == {"member-kept-and-removed/same-name"}
