# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import parse_initial_cluster
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    DataMove,
    Member,
    ObservedEndpoint,
    Versions,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    ELSEWHERE,
    OPTIONS,
    UNHEALTHY,
    Scene,
    actions,
    interrupted,
    step_of,
    warned_hosts,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name, make_desired, peer_url, run


def test_a_member_that_is_down_is_started_before_anything_else() -> None:
    scene = Scene().down(2).set_desired(0, settings=CHANGED)
    made = scene.plan()
    assert actions(made)[0] == {"etcd2": "start"}
    assert [list(turn.values()) for turn in actions(made)[1:]] == [["restart"], ["restart"]]


def test_two_stopped_members_of_five_start_in_one_turn() -> None:
    made = Scene(5).down(2, 4).plan()
    assert actions(made) == [{"etcd2": "start", "etcd4": "start"}]


@pytest.mark.parametrize(
    ("part", "change", "key"),
    [
        ("files", {"environment": {"ETCD_NAME": "etcd1"}}, "ETCD_DATA_DIR"),
        ("files", {"release": "/opt/etcd/3.6.14"}, "release"),
        ("files", {"unit": "[Service]\n"}, "unit"),
        ("service", {"enabled": False}, "enabled"),
    ],
)
def test_changed_files_are_synced_without_a_restart(part: str, change: dict[str, t.Any], key: str) -> None:
    made = Scene().change(1, part, **change).plan()
    assert actions(made) == [{"etcd1": "sync_files"}]
    assert key in [one.key for one in made.turns[0].steps[0].changes]


def test_a_member_that_has_joined_gets_the_rebootstrap_guard() -> None:
    made = Scene().change(2, "files", bootstrap={"ETCD_INITIAL_CLUSTER_STATE": "new"}).plan()
    assert actions(made) == [{"etcd2": "sync_files"}]
    assert step_of(made, "etcd2").changes == ()


def test_leftovers_of_an_interrupted_turn_are_removed() -> None:
    assert actions(Scene().change(2, "files", previous=True).plan()) == [{"etcd2": "sync_files"}]


def test_a_member_that_has_not_formed_yet_is_waited_for() -> None:
    scene = (
        Scene().change(2, "files", bootstrap={}).change(2, local=ObservedEndpoint("http://10.0.0.2:2379", False, "no"))
    )
    made = scene.plan()
    assert actions(made) == [{"etcd2": "start"}]
    assert "joined" in step_of(made, "etcd2").reason


def test_an_unhealthy_member_is_waited_for() -> None:
    scene = Scene(5).change(2, local=ObservedEndpoint("http://10.0.0.2:2379", False, "RAFT NO LEADER."))
    made = scene.plan()
    assert actions(made) == [{"etcd2": "start"}]
    assert "(RAFT NO LEADER)" in made.turns[0].steps[0].reason
    # Other members do not wait for it if quorum does not need it.
    made = scene.set_desired(1, settings=CHANGED).plan()
    assert actions(made) == [{"etcd1": "restart"}, {"etcd2": "start"}]


def test_an_unhealthy_member_is_waited_for_first_if_quorum_needs_it() -> None:
    scene = Scene().change(2, local=ObservedEndpoint("http://10.0.0.2:2379", False, "RAFT NO LEADER"))
    made = scene.set_desired(1, settings=CHANGED).plan()
    assert actions(made) == [{"etcd2": "start"}, {"etcd1": "restart"}]


@pytest.mark.parametrize("state", ["blank", "waiting", "lost"])
def test_a_listed_member_that_never_started_is_started(state: str) -> None:
    """Also if it looks lost: a formed member is listed as started, so this entry was added manually."""
    scene = interrupted(1, 2)
    files: dict[str, tuple[t.Any, t.Any]] = {"blank": (None, None), "waiting": ({}, {}), "lost": ({}, None)}
    scene.change(3, "files", environment=files[state][0], bootstrap=files[state][1])
    made = scene.plan()
    assert actions(made)[0] == {"etcd1": "sync_files", "etcd2": "sync_files", "etcd3": "bootstrap"}
    step = step_of(made, "etcd3")
    assert step.bootstrap is not None
    assert step.bootstrap["ETCD_INITIAL_CLUSTER_STATE"] == "existing"
    assert set(parse_initial_cluster(step.bootstrap["ETCD_INITIAL_CLUSTER"]).values()) == {
        (peer_url(number),) for number in (1, 2, 3)
    }
    assert "etcd3" in parse_initial_cluster(step.bootstrap["ETCD_INITIAL_CLUSTER"])
    listed = next(member for member in scene.listed if member.peer_urls == (peer_url(3),))
    assert step.member_id == listed.id
    assert not step.move


def test_members_that_never_started_start_one_at_a_time() -> None:
    made = interrupted(1, 3, 4, size=5).plan()
    assert actions(made) == [
        {"etcd1": "sync_files", "etcd2": "bootstrap", "etcd3": "sync_files", "etcd4": "sync_files"},
        {"etcd5": "bootstrap"},
    ]


def test_members_that_never_started_may_start_at_other_addresses() -> None:
    """Each member starts with the member list as it is after its own move."""
    scene = interrupted(1, 2, 3, size=5)
    listed = {member.peer_urls: member.id for member in scene.listed}
    new_urls = {4: ("http://10.9.9.4:2380",), 5: ("http://10.9.9.5:2380",)}
    made = scene.set_desired(4, peer_urls=new_urls[4]).set_desired(5, peer_urls=new_urls[5]).plan()
    expected_urls = {host_name(number): (peer_url(number),) for number in range(1, 6)}
    for number in (4, 5):
        step = step_of(made, host_name(number))
        assert (step.action, step.move, step.member_id) == ("bootstrap", True, listed[(peer_url(number),)])
        expected_urls[step.host] = new_urls[number]
        known = parse_initial_cluster((step.bootstrap or {})["ETCD_INITIAL_CLUSTER"])
        assert set(known.values()) == set(expected_urls.values())
    assert run(scene.world, scene.desired, OPTIONS) == "converge"
    assert run(scene.world, scene.desired, OPTIONS) == "nothing"


def test_a_learner_that_never_started_joins_again_at_another_address() -> None:
    """It has no name yet. Its host is identified by its last configuration."""
    scene = Scene().more(4)
    scene.members(*scene.listed, Member("44", "", (peer_url(4),), is_learner=True))
    written = make_desired(4).environment
    scene.change(4, "files", environment=written, bootstrap={"ETCD_INITIAL_CLUSTER_STATE": "existing"})
    assert step_of(scene.plan(), "etcd4").action == "bootstrap"
    made = scene.set_desired(4, peer_urls=(ELSEWHERE,)).plan()
    step = step_of(made, "etcd4")
    assert (step.action, step.remove, step.decommission, step.add) == ("join", "44", True, "learner")


def test_an_undecided_cluster_version_is_that_of_the_members() -> None:
    """etcd reports 3.0 until all members have started. The one that did not is to be replaced."""
    scene = interrupted(1, 2)
    for number in (1, 2):
        local = scene.observed[host_name(number)].local
        assert local is not None
        scene.change(number, local=dataclasses.replace(local, versions=Versions("3.6.16", "3.0.0")))
    scene.change(3, "files", environment={}, bootstrap={})
    assert step_of(scene.plan(replace=("etcd3",)), "etcd3").action == "join"
    assert scene.set_desired(3, version="3.5.35").refusal(replace=("etcd3",)) == {"join-version-differs": ["etcd3"]}


def test_a_reinstalled_machine_is_a_lost_member() -> None:
    scene = Scene().wipe(2).change(2, "files", environment=None, unit=None, release=None)
    assert scene.refusal() == {"member-data-lost": ["etcd2"]}


def test_the_refusal_does_not_claim_that_a_blank_host_has_joined() -> None:
    """A founding member is listed as started even if its server has never run."""
    scene = Scene().wipe(2).change(2, "files", environment=None, unit=None, release=None)
    (refusal,) = scene.refused().refusals
    assert scene.ids[2] in refusal.reason
    assert "has joined" not in refusal.reason


def test_data_of_another_id_is_refused() -> None:
    assert Scene().down(2).change(2, "data", member_id="abc").refusal() == {"data-of-another-member": ["etcd2"]}


@pytest.mark.parametrize(
    ("change", "path", "target", "code"),
    [
        ({"data_dir": "/srv/etcd"}, "/var/lib/etcd/member/snap", "/srv/etcd/member/snap", "data-dir-changed"),
        ({"settings": {"ETCD_WAL_DIR": "/srv/wal"}}, "/var/lib/etcd/member/wal", "/srv/wal", "wal-dir-changed"),
    ],
)
def test_a_restart_moves_the_data_unless_the_move_has_a_problem(
    change: dict[str, t.Any], path: str, target: str, code: str
) -> None:
    scene = Scene().set_desired(2, **change).change(2, "data", moves=(DataMove(path, target, 5 << 20, copied=True),))
    step = step_of(scene.plan(), "etcd2")
    assert (step.action, step.wait_for_quorum) == ("restart", True)
    assert all(value in step.reason for value in (path, target, "5.0 MiB"))
    scene.change(2, "data", moves=(DataMove(path, target, problem="it is full"),))
    assert scene.refusal() == {code: ["etcd2"]}


def test_a_trailing_slash_does_not_change_a_directory() -> None:
    made = Scene().set_desired(2, data_dir="/var/lib/etcd/").plan()
    assert made.kind == "converge"


def test_bootstrap_env_stays_until_the_member_has_formed() -> None:
    """Without the file, a member that loses its data would look as if it had formed."""
    scene = Scene().down(2).change(2, "files", bootstrap={"ETCD_INITIAL_CLUSTER_STATE": "existing"})
    assert step_of(scene.plan(), "etcd2").bootstrap is None


def test_a_member_with_data_that_has_not_published_its_urls_is_started_with_that_data() -> None:
    step = step_of(Scene().down(2).relist(2, client_urls=()).plan(), "etcd2")
    assert (step.action, step.bootstrap) == ("start", None)


def test_the_bootstrap_settings_stay_until_the_member_is_listed_as_started() -> None:
    scene = Scene().change(2, "files", bootstrap={}).relist(2, client_urls=())
    assert actions(scene.plan()) == [{"etcd2": "start"}]


def test_the_files_of_an_unhealthy_member_are_not_synced() -> None:
    scene = Scene().change(2, "files", previous=True).change(2, local=UNHEALTHY)
    assert actions(scene.plan()) == [{"etcd2": "start"}]


def test_a_running_server_that_gave_no_answer_is_waited_for() -> None:
    assert actions(Scene().change(2, local=None).plan()) == [{"etcd2": "start"}]


def test_a_drained_member_is_not_started() -> None:
    made = Scene().down(2).change(2, "service", away=2e9).plan()
    assert (made.turns, warned_hosts(made)) == ((), [["etcd2"]])


def test_a_member_that_runs_again_after_it_was_drained_is_managed_as_usual() -> None:
    made = Scene().change(2, "service", away=2e9).change(2, "files", previous=True).plan()
    assert (actions(made), made.warnings) == ([{"etcd2": "sync_files"}], ())


def test_the_start_of_a_stopped_member_lists_the_files_that_change() -> None:
    made = Scene().down(2).set_desired(2, settings=CHANGED).plan()
    step = step_of(made, "etcd2")
    assert [change.key for change in step.changes] == ["ETCD_SNAPSHOT_COUNT"]
    assert ("down" in step.reason, made.warnings) == (True, ())


@pytest.mark.parametrize("field", ["guarded", "away"])
def test_missing_protection_against_restarts_and_reboots_is_installed(field: str) -> None:
    step = step_of(Scene().change(2, "files", **{field: False}).plan(), "etcd2")
    assert (step.action, len(step.changes)) == ("sync_files", 1)


def test_a_separate_wal_directory_is_only_reported_if_it_was_moved() -> None:
    settings = {"ETCD_WAL_DIR": "/srv/wal"}
    scene = Scene().down(2).set_desired(2, settings=settings).change(2, "data", wal_path="/srv/wal")
    assert "/srv/wal" in step_of(scene.plan(), "etcd2").reason
    scene.change(2, "files", environment=scene.desired[1].environment)
    assert "/" not in step_of(scene.plan(), "etcd2").reason


def test_a_relative_data_directory_is_not_reported_as_moved() -> None:
    scene = Scene().run_with({"ETCD_DATA_DIR": "etcd2.etcd"}, 2)
    assert "/var/lib/etcd" not in step_of(scene.plan(), "etcd2").reason


def test_the_wait_for_an_unhealthy_member_quotes_no_empty_problem() -> None:
    assert "()" not in step_of(Scene().change(2, "local", healthy=False).plan(), "etcd2").reason
