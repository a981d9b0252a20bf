# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    ELSEWHERE,
    UNHEALTHY,
    Scene,
    actions,
    at_version,
    interrupted,
    order,
    step_of,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name, make_desired


@pytest.mark.parametrize("size", [1, 3])
def test_new_hosts_join_one_at_a_time(size: int) -> None:
    scene = Scene(size).more(size + 1, size + 2)
    made = scene.plan()
    assert actions(made) == [{host_name(size + 1): "join"}, {host_name(size + 2): "join"}]
    for turn in made.turns:
        (step,) = turn.steps
        assert (step.add, step.promote, step.remove, step.decommission, step.member_id) == (
            "learner",
            True,
            "",
            False,
            "",
        )
        assert (step.bootstrap, step.wait_for_quorum) == (None, False)


@pytest.mark.parametrize(("version", "add"), [("3.5.19", "voter"), ("3.4.23", "voter"), ("3.5.20", "learner")])
def test_a_host_joins_as_a_voter_if_its_promotion_would_be_forgotten(version: str, add: str) -> None:
    step = step_of(Scene(3).set_desired(0, version=version).versions(version).more(4).plan(), "etcd4")
    assert (step.action, step.add, step.promote) == ("join", add, add == "learner")


def test_a_host_left_by_an_abandoned_attempt_joins() -> None:
    """Its files are leftovers of an abandoned attempt, and are written again."""
    scene = Scene().more(4).change(4, "files", bootstrap={}, environment={}).change(4, "data", state="incomplete")
    step = step_of(scene.plan(), "etcd4")
    assert (step.action, step.decommission) == ("join", False)


@pytest.mark.parametrize(
    ("files", "data", "code"),
    [
        ({"environment": {}}, {"state": "absent"}, "member-was-removed"),
        ({"environment": {}}, {"state": "initialised", "member_id": "abc"}, "data-of-another-member"),
        ({"bootstrap": {}}, {"state": "initialised", "member_id": "abc"}, "data-of-another-member"),
    ],
)
def test_a_removed_member_joins_again_only_by_name(files: dict[str, t.Any], data: dict[str, t.Any], code: str) -> None:
    scene = Scene().more(4).change(4, "files", **files).change(4, "data", **data)
    assert scene.refusal() == {code: ["etcd4"]}
    step = step_of(scene.plan(replace=("etcd4",)), "etcd4")
    assert (step.action, step.remove, step.decommission, step.add) == ("join", "", True, "learner")


def test_unmanaged_data_is_moved_aside_by_name() -> None:
    scene = Scene().more(4).change(4, "data", state="initialised", member_id="abc")
    assert scene.refusal() == {"unmanaged-member-down": ["etcd4"]}
    assert step_of(scene.plan(replace=("etcd4",)), "etcd4").decommission


def test_joins_come_before_restarts_and_make_them_possible() -> None:
    """Two voters can spare neither; three can spare one."""
    scene = Scene(2).more(3).set_desired(0, settings=CHANGED)
    made = scene.plan()
    assert [sorted(turn.values()) for turn in actions(made)] == [["join"], ["restart"], ["restart"]]
    assert made.warnings == ()


def test_a_learner_to_be_promoted_counts_as_voter() -> None:
    scene = Scene(3).relist(3, is_learner=True).set_desired(1, settings=CHANGED)
    assert actions(scene.plan()) == [{"etcd3": "start"}, {"etcd1": "restart"}]


def test_stopped_members_start_before_others_join() -> None:
    assert actions(Scene(3).more(4).down(2).plan()) == [{"etcd2": "start"}, {"etcd4": "join"}]


def test_unhealthy_members_come_before_joins() -> None:
    """etcd adds no member to three voters if one is down."""
    scene = Scene(3).more(4).change(2, local=UNHEALTHY)
    assert actions(scene.plan()) == [{"etcd2": "start"}, {"etcd4": "join"}]
    scene.set_desired(2, settings=CHANGED)
    assert actions(scene.plan()) == [{"etcd2": "restart"}, {"etcd4": "join"}]


def test_joins_do_not_wait_for_a_member_that_quorum_does_not_need() -> None:
    assert actions(Scene(4).more(5).change(2, local=UNHEALTHY).plan()) == [{"etcd5": "join"}, {"etcd2": "start"}]


@pytest.mark.parametrize("version", ["3.7.3", "3.5.35"])
def test_a_join_with_an_incompatible_version_is_refused(version: str) -> None:
    scene = Scene().more(4)
    scene.desired[3] = make_desired(4, version=version)
    assert scene.refusal() == {"join-version-differs": ["etcd4"]}


def test_a_member_that_was_added_starts_with_a_compatible_version() -> None:
    """A run was killed before it started the member, and then another version was desired."""
    scene = interrupted(1, 2, 3, size=4)
    assert step_of(scene.plan(), "etcd4").action == "bootstrap"
    assert scene.set_desired(4, version="3.7.3").refusal() == {"join-version-differs": ["etcd4"]}


@pytest.mark.parametrize("remove", [("etcd1", "etcd2"), ("etcd1", "etcd2", "etcd3")])
@pytest.mark.parametrize("version", ["3.7.3", "3.5.35"])
def test_all_members_are_exchanged_for_hosts_with_their_version(version: str, remove: tuple[str, ...]) -> None:
    joining = ["etcd4", "etcd5", "etcd6"]
    scene = Scene().more(4, 5, 6)
    assert [action for turn in actions(scene.plan(remove=remove)) for action in turn.items()][:3] == [
        (host, "join") for host in joining
    ]
    scene.set_desired(0, version=version)
    assert scene.refusal(remove=remove, allow_downgrade=True)["join-version-differs"] == joining


@pytest.mark.parametrize("remove", [("etcd1", "etcd2"), ("etcd1", "etcd2", "etcd3")])
def test_new_members_are_voters_if_members_that_leave_forget_promotions(remove: tuple[str, ...]) -> None:
    made = Scene(version="3.5.18").more(4).plan(remove=remove)
    assert (step_of(made, "etcd4").add, step_of(made, "etcd4").promote) == ("voter", False)


def test_a_host_may_join_with_the_next_minor_version_if_that_can_read_the_log() -> None:
    scene = Scene(3, version="3.5.35").more(4)
    scene.desired[3] = make_desired(4, version="3.6.16")
    assert step_of(scene.plan(), "etcd4").action == "join"


def test_a_host_joins_although_a_limit_excludes_a_member() -> None:
    made = Scene().more(4).leave_out(2, "was left out of this run").plan()
    assert actions(made) == [{"etcd4": "join"}]


def test_a_limit_to_a_new_host_does_not_bootstrap() -> None:
    scene = Scene().more(4)
    for number in (1, 2, 3):
        scene.leave_out(number, "was left out of this run")
    assert scene.refusal() == {"hosts-missing": ["etcd1", "etcd2", "etcd3"]}


def test_a_process_on_a_blank_host_is_removed_before_it_joins() -> None:
    scene = Scene().more(4)
    step = step_of(scene.change(4, process=scene.observed["etcd1"].process).plan(), "etcd4")
    assert (step.action, step.decommission) == ("join", True)


def test_a_stopped_member_that_moves_starts_before_others_join() -> None:
    """etcd adds no member to three voters if one is down."""
    scene = Scene().more(4).down(2).set_desired(2, peer_urls=("http://10.9.9.9:2380",))
    assert actions(scene.plan()) == [{"etcd2": "start"}, {"etcd4": "join"}]


def test_a_restart_after_the_wait_for_an_unhealthy_member_has_no_downtime_warning() -> None:
    """With the unhealthy member first, the cluster can spare the other one."""
    scene = Scene().more(4).change(1, local=UNHEALTHY).set_desired(2, settings=CHANGED)
    made = scene.plan(allow_downtime=True)
    assert actions(made) == [{"etcd1": "start"}, {"etcd4": "join"}, {"etcd2": "restart"}]
    assert made.warnings == ()


@pytest.mark.parametrize(
    ("size", "version", "is_refused"),
    [
        (3, "3.6.16", True),
        (5, "3.5.29", True),
        (5, "3.5.30", False),
        (5, "3.6.10", True),
        (5, "3.6.11", False),
    ],
)
def test_no_join_is_planned_that_etcd_rejects_for_a_dead_member(size: int, version: str, is_refused: bool) -> None:
    scene = Scene(size, version=version).leave_out(3).more(6)
    assert actions(scene.plan()) == [{"etcd6": "join"}], "an absent host alone does not prove that its member is dead"
    scene.change(1, "local", silent_peers=(scene.ids[3],))
    if is_refused:
        assert scene.refusal() == {"members-down": ["etcd6"]}
    else:
        assert actions(scene.plan()) == [{"etcd6": "join"}]
    assert actions(scene.plan(remove=("etcd3",))) == [{"etcd1": "remove"}, {"etcd6": "join"}]


def test_while_a_voter_is_down_a_standby_joins_only_without_the_strict_check() -> None:
    scene = Scene().more(4).down(3).change(3, "service", away=2e9)
    assert scene.refusal() == {"members-down": ["etcd4"]}
    assert scene.set_desired(4, stands_by=True).refusal() == {"members-down": ["etcd4"]}
    lenient = {"ETCD_STRICT_RECONFIG_CHECK": "false"}
    scene.run_with(lenient, 1).set_desired(1, settings=lenient)
    assert {"etcd4": "join"} in actions(scene.plan())


def test_a_host_joins_a_cluster_with_its_own_version() -> None:
    assert actions(Scene(version="3.7.3").more(4).plan()) == [{"etcd4": "join"}]


def test_a_member_of_unknown_version_does_not_block_a_join() -> None:
    scene = Scene(version="3.7.3").more(4).down(2).change(2, "files", release=None)
    assert {"etcd4": "join"} in actions(scene.plan())


def test_a_host_cannot_join_with_an_older_version_than_the_cluster_has_agreed_on() -> None:
    """The cluster version counts, although a member still reports an older release."""
    scene = at_version(Scene(), 2, "3.5.35").more(4).set_desired(4, version="3.5.35")
    assert scene.refusal() == {"join-version-differs": ["etcd4"]}


def test_a_host_joins_if_no_member_reports_a_version() -> None:
    assert actions(Scene().change_all("local", versions=None).more(4).plan()) == [{"etcd4": "join"}]


def test_only_a_member_listed_at_loopback_gets_its_address_before_a_join() -> None:
    scene = Scene().more(4)
    assert actions(scene.relist(2, peer_urls=(ELSEWHERE,)).plan()) == [{"etcd4": "join"}, {"etcd2": "sync_files"}]
    scene.relist(2, peer_urls=("http://localhost:2380",))
    assert actions(scene.plan()) == [{"etcd2": "sync_files"}, {"etcd4": "join"}]


def test_members_that_stay_at_loopback_restart_after_a_join() -> None:
    """All members of a development cluster are on one machine."""
    urls = ("http://localhost:2380",)
    scene = Scene().more(4).relist(2, peer_urls=urls).set_desired(2, peer_urls=urls, settings=CHANGED)
    assert actions(scene.plan()) == [{"etcd4": "join"}, {"etcd2": "restart"}]


def test_without_a_join_the_leader_restarts_last_even_if_it_is_listed_at_loopback() -> None:
    scene = Scene().set_desired(0, settings=CHANGED)
    scene.relist(scene.leader, peer_urls=("http://localhost:2380",))
    assert order(scene.plan())[-1] == host_name(scene.leader)
