# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the plans for members that have no host in the inventory, with and without ``etcd_remove_missing_members``."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.links import (
    CLOSED,
    TLS,
    UNREACHABLE,
    UNRESOLVED,
    ObservedLink,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import DataMove
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.hosts.roster import IS_EXCLUDED, IS_IN_OTHER_BATCH
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import AbsentHost, Plan, with_name
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.upgrade_steps import plan_upgrade_steps
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import ClusterStatus, cluster_status
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    OPTIONS,
    UNHEALTHY,
    UNSTARTED,
    Scene,
    steps_of,
    warnings_with,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name, make_desired, peer_url

CONSENT = dataclasses.replace(OPTIONS, remove_missing_members=True)


def with_consent(size: int = 3, **arguments: t.Any) -> Scene:
    scene = Scene(size, **arguments)
    scene.options = CONSENT
    return scene


def removed_ids(made: Plan) -> list[str]:
    return [step.remove for step in steps_of(made) if step.remove]


def with_links(scene: Scene, target: int, *faults: str) -> Scene:
    """Give the first hosts these results of their new connections to a member."""
    for number, fault in enumerate(faults, start=1):
        scene.change(number, links=(ObservedLink(scene.ids[target], peer_url(target), fault),))
    return scene


def with_leader_view(scene: Scene, **view: t.Any) -> Scene:
    """Make etcd1 the leader, and set what it shows about its connections."""
    for number in (1, 2):
        scene.set_status(number, leader_id=scene.ids[1]).change(number, "local", silent_peers=())
    return scene.change(1, "local", **view)


def build_status(scene: Scene) -> ClusterStatus:
    absent = {missing.host: missing.why for missing in scene.absent}
    observed = {host: each for host, each in scene.observed.items() if host not in absent}
    return cluster_status("etcd", observed, absent, {host: host for host in (*observed, *absent)})


def list_reported_voters(scene: Scene) -> list[str]:
    return [found.subject for found in build_status(scene).findings if found.code == "member-without-host"]


# --- Without the consent ---


def test_a_dead_voter_fails_the_run_after_its_safe_work() -> None:
    scene = Scene(5).set_desired(0, settings=CHANGED).terminate(5)
    made = scene.plan()
    assert [step.action for step in steps_of(made)] == ["restart"] * 4
    ((_reason, remedy),) = made.final_failures
    assert "-e etcd_remove_members=etcd5" in remedy
    assert not scene.plan(remove=("etcd5",)).final_failures


def test_the_finding_prints_the_option_that_ends_it() -> None:
    scene = Scene().terminate(3)
    (found,) = [found for found in build_status(scene).findings if found.code == "member-without-host"]
    assert (found.subject, "-e etcd_remove_members=etcd3" in found.remedy) == ("etcd3", True)
    assert removed_ids(scene.plan(remove=("etcd3",))) == [scene.ids[3]]
    assert not list_reported_voters(scene.unlist(3))


def test_a_member_that_shares_its_name_is_selected_by_its_id() -> None:
    scene = Scene().terminate(3)
    scene.members(*(dataclasses.replace(one, name=one.name.replace("3", "2")) for one in scene.listed))
    ((_reason, remedy),) = scene.plan().final_failures
    assert f"-e etcd_remove_members={scene.ids[3]}" in remedy


@pytest.mark.parametrize(
    ("leader_view", "faults", "expected"),
    [
        ("silent", (), "down"),
        ("silent", (TLS, TLS), "down"),  # another cluster has taken over the address
        ("connected", (), "up"),
        ("connected", ("", UNREACHABLE), "up"),
        ("connected", (UNREACHABLE, UNREACHABLE), "unknown"),  # the machine has only just died
        ("unknown", (CLOSED, UNREACHABLE), "down"),
        ("unknown", ("", ""), "up"),
        ("unknown", (UNRESOLVED, UNRESOLVED), "unknown"),
        ("unknown", (), "unknown"),
    ],
)
def test_the_plan_and_the_status_agree_on_whether_a_voter_is_up(
    leader_view: str, faults: tuple[str, ...], expected: str
) -> None:
    scene = with_links(Scene().drop(3), 3, *faults)
    silent = (scene.ids[3],) if leader_view == "silent" else ()
    with_leader_view(scene, silent_peers=silent, silent_peers_unknown=leader_view == "unknown")

    assert bool(scene.plan().final_failures) == (expected != "up")
    assert list_reported_voters(scene) == (["etcd3"] if expected == "down" else [])
    assert any("whether etcd3" in check.subject for check in build_status(scene).not_checked) == (expected == "unknown")
    scene.more(4)
    if expected == "up":
        assert [step.action for step in steps_of(scene.plan())] == ["join"]
    else:
        assert scene.refusal_cases() == {"members-down/without-host" if expected == "down" else "members-down/unknown"}


def test_a_leader_without_a_host_is_up() -> None:
    scene = Scene()
    for number in (1, 2):
        scene.set_status(number, leader_id=scene.ids[3])
    made = scene.drop(3).plan()
    assert (made.final_failures, len(warnings_with(made, "etcd3"))) == ((), 1)


def test_a_limited_run_fails_for_a_dead_voter_but_not_for_an_unknown_voter() -> None:
    scene = Scene(5).terminate(5).leave_out(4, IS_EXCLUDED)
    assert with_leader_view(scene, silent_peers=(scene.ids[5],)).plan().final_failures
    assert not with_leader_view(scene, silent_peers_unknown=True).plan().final_failures


def test_no_voter_is_missing_while_an_absent_host_matches_no_member() -> None:
    scene = with_consent(4).terminate(4)
    scene.absent.append(AbsentHost("renamed", "renamed", IS_EXCLUDED))
    made = scene.plan()
    assert (made.turns, made.final_failures, list_reported_voters(scene)) == ((), (), [])


def test_a_dead_learner_fails_no_run() -> None:
    scene = with_consent()
    made = scene.members(*scene.listed, UNSTARTED).plan()
    assert (made.turns, made.final_failures, list_reported_voters(scene)) == ((), (), [])


# --- With the consent ---


@pytest.mark.parametrize(("size", "new_hosts"), [(3, (4,)), (4, ())], ids=["old machine first", "new machine first"])
def test_the_consent_plans_the_steps_of_a_named_removal(size: int, new_hosts: tuple[int, ...]) -> None:
    scene = Scene(size).terminate(1).more(*new_hosts)
    automatic = scene.plan(remove_missing_members=True, fencing=True)
    named = scene.plan(remove=("etcd1",), fencing=True)
    removal, *others = steps_of(automatic)
    named_removal, *named_others = steps_of(named)

    assert removal == dataclasses.replace(
        named_removal, reason=removal.reason, unless_healthy=True, unless_reached=True
    )
    assert (others, automatic.fence_record, automatic.final_failures) == (named_others, named.fence_record, ())


@pytest.mark.parametrize(
    "prepare",
    [
        pytest.param(lambda: with_consent(3).terminate(3), id="two voters would remain"),
        pytest.param(lambda: with_consent(5).terminate(4, 5), id="two voters are missing"),
        pytest.param(lambda: with_consent(5).terminate(5).drop(4), id="another voter has no host"),
        pytest.param(lambda: with_consent(5).down(4).terminate(5), id="another voter is stopped"),
        pytest.param(lambda: with_consent(5).terminate(5).leave_out(4), id="a host is unreachable"),
        pytest.param(lambda: with_links(with_consent(4).terminate(4), 4, CLOSED, ""), id="a voter reaches it"),
        pytest.param(lambda: with_links(with_consent(4).terminate(4), 4, TLS), id="an untrusted server answers"),
    ],
)
def test_a_dead_voter_stays_and_the_failure_says_why(prepare: t.Callable[[], Scene]) -> None:
    scene = prepare()
    dead_id = scene.ids[max(scene.ids)]
    if not any(host.local.silent_peers for host in scene.observed.values() if host.local) or scene.absent:
        with_leader_view(scene, silent_peers=(dead_id,))
    made = scene.plan()
    assert not removed_ids(made)
    assert made.final_failures
    assert all("etcd_remove_missing_members" in reason for reason, _remedy in made.final_failures)


def test_a_running_voter_that_the_cloud_does_not_list_stays() -> None:
    made = with_consent(4).drop(4).more(5).plan()
    assert (removed_ids(made), made.final_failures) == ([], ())


def test_an_unhealthy_voter_prevents_the_removal() -> None:
    scene = with_consent(5).terminate(5).change(4, local=UNHEALTHY)
    assert not removed_ids(with_leader_view(scene, silent_peers=(scene.ids[5],)).plan())


def test_a_cluster_with_data_centers_loses_no_member() -> None:
    assert not removed_ids(with_consent(4).terminate(4).plan(datacenter="fra"))


def test_named_removals_count_against_the_remaining_voters() -> None:
    scene = with_consent(4).terminate(4)
    assert removed_ids(scene.plan(remove=("etcd3",))) == [scene.ids[3]]


def test_a_later_plan_of_the_run_removes_no_further_member() -> None:
    first = with_consent(5).terminate(5).plan()
    later = with_consent(4).terminate(4).plan(again=True, targets=dataclasses.replace(first.targets, member_ids=()))
    assert not removed_ids(later)
    assert later.final_failures


@pytest.mark.parametrize(
    "sign",
    [
        {"missing_mounts": ("/var/lib/etcd",)},
        {"missing_mounts": None},
        {"state": "incomplete"},
        {"other_files": ("/var/lib/etcd/old",)},
        {"moves": (DataMove("/var/lib/etcd", "/data/etcd", problem="unknown"),)},
    ],
)
def test_a_host_with_a_sign_of_data_is_not_empty(sign: dict[str, object]) -> None:
    scene = with_consent().terminate(3).more(4).change(4, "data", **sign)
    assert "members-down" in scene.refusal()


def test_a_host_that_is_named_for_removal_or_runs_a_proxy_does_not_join() -> None:
    scene = with_consent().terminate(3).more(4)
    assert not removed_ids(scene.plan(remove=("etcd4",)))
    assert not removed_ids(scene.plan(size=2))
    assert removed_ids(scene.plan(size=3)) == [scene.ids[3]]


def test_a_dead_learner_goes_if_it_blocks_a_join() -> None:
    scene = with_consent()
    scene.members(*scene.listed, UNSTARTED).more(4)
    assert removed_ids(scene.plan()) == [UNSTARTED.id]
    assert not removed_ids(
        scene.run_with({"ETCD_MAX_LEARNERS": "2"}, 1, 2, 3).set_desired(0, settings={"ETCD_MAX_LEARNERS": "2"}).plan()
    )


def test_a_running_learner_stays_although_it_blocks_a_join() -> None:
    scene = with_consent(4).relist(4, is_learner=True).drop(4).more(5)
    assert list(scene.refusal()) == ["learner-in-the-way"]


def test_a_new_machine_at_the_address_of_a_dead_voter_needs_etcd_replace_lost() -> None:
    scene = with_consent().terminate(3).more(4)
    scene.desired[-1] = make_desired(4, peer_urls=(peer_url(3),))
    assert scene.refusal() == {"member-data-lost": [host_name(4)]}
    assert removed_ids(scene.plan(replace_lost=True)) == [scene.ids[3]]


def test_an_upgrade_in_steps_does_not_wait_for_the_member_that_it_removes() -> None:
    scene = Scene(4, version="3.5.35").terminate(4)
    steps = [[make_desired(number, version=version) for number in (1, 2, 3)] for version in ("3.6.16", "3.7.3")]
    assert removed_ids(plan_upgrade_steps(steps, scene.observed, (), CONSENT, with_name)) == [scene.ids[4]]


# --- Two voters ---


@pytest.mark.parametrize(
    ("prepare", "options"),
    [
        pytest.param(lambda: Scene(2), {}, id="the successor has never joined"),
        pytest.param(
            lambda: Scene(3).down(3).relist(3, is_learner=True).drop(3), {}, id="the successor died as a learner"
        ),
        pytest.param(lambda: Scene(1).more(2), {}, id="a second voter joins"),
        pytest.param(lambda: Scene(3), {"remove": ("etcd3",)}, id="a voter leaves"),
        pytest.param(lambda: Scene(2, formed=False), {}, id="a new cluster"),
        pytest.param(lambda: Scene(2).more(3), {"size": 2}, id="the new host runs a proxy"),
        pytest.param(lambda: Scene(2).more(3).leave_out(3, IS_EXCLUDED), {}, id="the new host is excluded"),
        pytest.param(lambda: Scene(2).leave_out(2, IS_IN_OTHER_BATCH), {}, id="no batch has a new host"),
    ],
)
def test_only_the_consent_fails_a_run_that_ends_with_two_voters(
    prepare: t.Callable[[], Scene], options: dict[str, t.Any]
) -> None:
    plain, consenting = prepare().plan(**options), prepare().plan(**options, remove_missing_members=True)
    assert (len(plain.final_failures), len(consenting.final_failures)) == (0, 1)
    assert consenting.turns == plain.turns


@pytest.mark.parametrize(
    "prepare",
    [
        pytest.param(lambda: Scene(1), id="a single voter"),
        pytest.param(lambda: Scene(3, formed=False), id="a new cluster"),
        pytest.param(lambda: Scene(2).more(3), id="a third voter joins"),
        pytest.param(lambda: Scene(3).relist(3, is_learner=True), id="a learner is promoted"),
        pytest.param(lambda: Scene(3).leave_out(3, IS_EXCLUDED), id="the third voter is excluded"),
        pytest.param(lambda: Scene(2).more(3).leave_out(3, IS_IN_OTHER_BATCH), id="a later batch has a new host"),
    ],
)
def test_another_number_of_voters_fails_no_run(prepare: t.Callable[[], Scene]) -> None:
    assert not prepare().plan(remove_missing_members=True).final_failures
