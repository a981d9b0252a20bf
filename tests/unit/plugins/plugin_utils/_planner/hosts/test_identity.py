# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    ELSEWHERE,
    OLD,
    UNSTARTED,
    Scene,
    actions,
    blank,
    cases_of,
    step_of,
    warnings_with,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_desired, peer_url


def test_a_member_can_be_renamed() -> None:
    made = Scene().set_desired(2, name="second").plan()
    assert actions(made) == [{"etcd2": "restart"}]
    assert "ETCD_NAME: etcd2 → second" in [str(change) for change in made.turns[0].steps[0].changes]


def test_two_members_can_swap_names() -> None:
    made = Scene().set_desired(1, name="etcd2").set_desired(2, name="etcd1").plan()
    assert sorted(host for turn in actions(made) for host in turn) == ["etcd1", "etcd2"]


def test_a_new_host_with_a_former_name_is_not_that_member() -> None:
    scene = Scene().set_desired(1, name="other").set_desired(0)
    scene.desired[0] = make_desired(1, name="other")
    scene.more(4)
    scene.desired[3] = make_desired(4, name="etcd1")
    made = scene.plan()
    assert actions(made) == [{"etcd4": "join"}, {"etcd1": "restart"}]
    assert step_of(made, "etcd4").remove == ""


def test_a_copied_disk_is_refused_with_one_remedy() -> None:
    """A machine made from the image of a member replaces a member of its own, or is a new one."""
    scene = Scene().down(2)
    scene.change(2, data=scene.observed["etcd1"].data)
    refused = scene.refused()
    assert [(one.code, one.subject) for one in refused.refusals] == [("data-copied", "etcd2")]
    assert "-e etcd_replace_members=etcd2" in refused.remedy
    step = step_of(scene.plan(replace=("etcd2",)), "etcd2")
    assert (step.action, step.remove, step.decommission) == ("join", scene.ids[2], True)

    scene = Scene(2).more(3)
    scene.change(3, files=scene.observed["etcd1"].files, data=scene.observed["etcd1"].data)
    assert "-e etcd_replace_members=etcd3" in scene.refused().remedy
    step = step_of(scene.plan(replace=("etcd3",)), "etcd3")
    assert (step.action, step.remove, step.decommission) == ("join", "", True)
    assert scene.refusal(replace=("etcd1",)) == {"data-copied": ["etcd3"]}, "the member itself is no copy"


def test_a_copy_never_starts_without_quorum() -> None:
    scene = Scene().down(1, 2, 3)
    scene.change(2, data=scene.observed["etcd1"].data)
    assert scene.refusal() == {"data-copied": ["etcd2"]}
    made = scene.plan(replace=("etcd2",))
    assert actions(made) == [{"etcd1": "start", "etcd3": "start"}]


def test_a_former_members_data_is_refused() -> None:
    scene = Scene()
    scene.desired.append(make_desired(4))
    old = dataclasses.replace(scene.observed["etcd1"].data, member_id="abc")
    scene.observed["etcd4"] = dataclasses.replace(scene.observed["etcd1"], data=old, process=None, local=None)
    assert scene.refusal() == {"data-of-another-member": ["etcd4"]}


def test_two_clusters_that_answer_are_refused() -> None:
    scene, other = Scene(), Scene()
    scene.observed["etcd3"] = other.observed["etcd3"]
    local = other.observed["etcd3"].local
    assert local is not None
    assert local.status is not None
    scene.change(3, local=dataclasses.replace(local, status=dataclasses.replace(local.status, cluster_id="abc")))
    assert scene.refusal() == {"clusters-mixed": ["etcd"]}


def test_a_member_whose_status_failed_is_in_no_other_cluster() -> None:
    scene = Scene()
    local = scene.observed["etcd2"].local
    assert local is not None
    assert scene.change(2, local=dataclasses.replace(local, status=None)).plan().kind == "nothing"


def test_a_member_outside_the_inventory_stays_and_gets_a_warning() -> None:
    scene = Scene()
    extra = Member("ee", "old", ("http://10.0.0.9:2380",), ("http://10.0.0.9:2379",))
    made = scene.members(*scene.listed, extra).plan()
    assert made.kind == "nothing"
    assert warnings_with(made, "ee", "http://10.0.0.9:2380", "-e etcd_remove_members=old")
    joins = [step for turn in scene.more(4).plan().turns for step in turn.steps if step.add]
    assert [step.strangers for step in joins] == [True]
    assert not Scene().more(4).plan().turns[-1].steps[0].strangers


def with_copy(scene: Scene) -> Scene:
    """Give etcd2 a copy of the data of etcd1, whose listed address neither host has."""
    return scene.change(2, data=scene.observed["etcd1"].data).relist(1, peer_urls=(ELSEWHERE,))


def test_the_healthy_one_of_two_hosts_with_the_same_data_has_the_original() -> None:
    (refusal,) = with_copy(Scene().down(2)).refused().refusals
    assert (cases_of(refusal), refusal.subject) == ({"data-copied/replaceable"}, "etcd2")


def test_naming_both_hosts_with_the_same_data_replaces_neither() -> None:
    scene = with_copy(Scene(5).down(1, 2))
    assert "data-copied/unknown" in scene.refusal_cases(replace=("etcd1", "etcd2"))


def test_a_host_is_matched_by_its_data_before_its_address_or_name() -> None:
    scene = Scene().set_desired(1, name="first", peer_urls=(ELSEWHERE,))
    scene.members(*scene.listed, dataclasses.replace(OLD, name="first"))
    step = step_of(scene.plan(), "etcd1")
    assert (step.action, step.member_id) == ("restart", scene.ids[1])


def test_a_new_machine_is_matched_by_its_name() -> None:
    scene = blank(Scene().wipe(2), 2).set_desired(2, peer_urls=(ELSEWHERE,))
    assert step_of(scene.plan(replace=("etcd2",)), "etcd2").remove == scene.ids[2]


def test_a_copied_configuration_does_not_match_a_member_that_has_started() -> None:
    scene = Scene().more(4).leave_out(3)
    scene.change(4, "files", environment=scene.desired[2].environment)
    assert step_of(scene.plan(replace=("etcd4",)), "etcd4").remove == ""


def test_a_host_without_a_listed_member_keeps_its_configured_name_while_that_name_is_removed() -> None:
    scene = Scene(4).down(4).unlist(4).set_desired(4, name="fourth")
    assert scene.plan(replace=("etcd4",)).names == {"etcd4": "etcd4"}


def test_a_member_that_has_never_started_has_its_desired_name() -> None:
    scene = Scene().more(4).change(4, "files", environment={"ETCD_NAME": "typo"}, bootstrap={})
    scene.members(*scene.listed, Member("44", "", (peer_url(4),), is_learner=True))
    made = scene.plan(remove=("etcd4",))
    assert (made.names, step_of(made, "etcd4").remove) == ({}, "44")


@pytest.mark.parametrize(
    ("member", "is_missing_voter"),
    [(OLD, False), (UNSTARTED, False), (dataclasses.replace(UNSTARTED, is_learner=False), True)],
)
def test_the_warning_says_if_an_unknown_member_weakens_the_quorum(member: Member, is_missing_voter: bool) -> None:
    scene = Scene()
    (warning,) = scene.members(*scene.listed, member).plan().warnings
    assert ("voter" in warning) == is_missing_voter
