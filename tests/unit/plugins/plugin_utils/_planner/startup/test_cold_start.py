# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import initial_cluster
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import DataMove, Member, ObservedEndpoint, Status
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    ELSEWHERE,
    OPTIONS,
    Scene,
    actions,
    blank,
    discovering,
    hosts_in,
    interrupted,
    step_of,
    steps_of,
    warned,
    warned_hosts,
    warnings_with,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.startup.denying_servers import denying
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import client_url, host_name, peer_url, run


def test_all_down_start_together() -> None:
    scene = Scene().down(1, 2, 3)
    made = scene.plan()
    assert made.kind == "cold-start"
    assert actions(made) == [{"etcd1": "start", "etcd2": "start", "etcd3": "start"}]
    for turn in made.turns:
        for step in turn.steps:
            assert step.bootstrap is None
            assert step.member_id == scene.observed[step.host].data.member_id
            assert "quorum" in step.reason


def test_a_lost_member_stays_down_in_a_cold_start() -> None:
    made = Scene().down(1, 2, 3).wipe(2).plan()
    assert actions(made) == [{"etcd1": "start", "etcd3": "start"}]
    assert warned_hosts(made) == [["etcd2"]]
    assert "/var/lib/etcd" in warned(made)


def test_members_with_different_settings_and_no_quorum_start_together() -> None:
    scene = Scene().set_desired(0, settings=CHANGED)
    scene.world.unsettled = True
    made = scene.observe().plan()
    assert made.kind == "cold-start"
    # A start, not a restart: the module leaves a server alone that is healthy after all.
    assert actions(made) == [{"etcd1": "start", "etcd2": "start", "etcd3": "start"}]
    assert {change.key for step in made.turns[0].steps for change in step.changes} == {"ETCD_SNAPSHOT_COUNT"}
    assert not any(step.wait_for_quorum for step in made.turns[0].steps)


def test_an_election_in_progress_is_waited_for() -> None:
    scene = Scene()
    scene.world.unsettled = True
    made = scene.observe().plan()
    assert actions(made) == [{"etcd1": "start", "etcd2": "start", "etcd3": "start"}]
    assert not any(step.changes for step in made.turns[0].steps)


def test_no_member_restarts_for_settings_while_others_are_down() -> None:
    scene = Scene().down(1, 2).set_desired(0, settings=CHANGED)
    made = scene.plan()
    assert actions(made) == [{"etcd1": "start", "etcd2": "start"}]
    assert warned_hosts(made) == [["etcd3"]]


def test_members_that_never_started_follow_a_cold_start() -> None:
    """Two members formed and went down; the third never started. Its blank host follows once the others have quorum."""
    scene = interrupted(1, 2).down(1, 2)
    assert scene.observed["etcd1"].data.last_index > 3  # type: ignore[operator]
    made = scene.plan()
    assert actions(made) == [{"etcd1": "start", "etcd2": "start"}]
    assert hosts_in(warned(made)) == ["etcd3"]
    assert run(scene.world, scene.desired, OPTIONS) == "cold-start"
    assert run(scene.world, scene.desired, OPTIONS) == "converge"
    assert run(scene.world, scene.desired, OPTIONS) == "nothing"


def test_a_turn_says_how_many_of_its_servers_must_start() -> None:
    """All that use a registry, else a quorum, of which some may run already."""
    scenes = {
        "first start": Scene(5, formed=False),
        "in a registry": discovering(3),
        "resumed": interrupted(2),
        "cold start": Scene().down(1, 2, 3),
        "one lost its data": Scene(5).down(1, 2, 3, 4, 5).wipe(2),
        "one runs": Scene().down(1, 2).set_desired(0, settings=CHANGED),
        "with quorum": Scene(5).down(1, 2),
    }
    assert {name: scene.plan().turns[0].enough for name, scene in scenes.items()} == {
        "first start": 3,
        "in a registry": 3,
        "resumed": 2,
        "cold start": 2,
        "one lost its data": 3,
        "one runs": 1,
        "with quorum": 0,
    }


def test_only_enough_members_with_nearly_empty_wals_start_to_complete_a_quorum() -> None:
    scene = Scene(5).down(1, 2, 3, 4, 5)
    for number in (1, 2, 3):
        scene.change(number, "files", bootstrap={"ETCD_INITIAL_CLUSTER_TOKEN": "x"})
        scene.change(number, "data", last_index=5)
    made = scene.plan()
    assert actions(made) == [
        {"etcd1": "start", "etcd4": "start", "etcd5": "start"},
        {"etcd2": "start", "etcd3": "start"},
    ]


def test_less_data_than_a_quorum_is_refused() -> None:
    assert Scene().down(1, 2, 3).wipe(1, 3).refusal() == {
        "quorum-lost": ["etcd", "etcd2"],
        "member-data-lost": ["etcd1", "etcd3"],
    }


def test_a_wiped_cluster_is_never_bootstrapped_again() -> None:
    assert Scene().wipe(1, 2, 3).refusal() == {
        "quorum-lost": ["etcd", "etcd"],
        "member-data-lost": ["etcd1", "etcd2", "etcd3"],
    }


def test_a_stopped_member_starts_with_a_limit() -> None:
    made = Scene().down(2).leave_out(1, "was left out of this run").leave_out(3, "was left out of this run").plan()
    assert actions(made) == [{"etcd2": "start"}]
    assert warned_hosts(made) == [["etcd1"], ["etcd3"]]


def test_a_running_member_without_quorum_needs_the_others() -> None:
    assert Scene().down(1, 3).leave_out(1).leave_out(3).refusal() == {
        "quorum-lost": ["etcd", "etcd2"],
        "hosts-missing": ["etcd1", "etcd3"],
    }


def test_servers_that_cannot_be_queried_are_not_stopped() -> None:
    """The whole cluster may be healthy, and would restart at once."""
    assert denying(Scene()).set_desired(0, settings=CHANGED).refusal() == {
        "members-not-observable": ["etcd1", "etcd2", "etcd3"]
    }
    assert denying(Scene()).refusal() == {"members-not-observable": ["etcd1", "etcd2", "etcd3"]}
    one_down = denying(Scene()).change(1, process=None, local=None)
    assert one_down.plan().turns[0].steps[0].host == "etcd1"
    assert one_down.set_desired(2, settings=CHANGED).refusal() == {"members-not-observable": ["etcd2"]}


def test_the_refusal_names_a_ca_file_that_a_server_has_not_loaded() -> None:
    assert denying(Scene()).change(2, "process", outdated=("/etc/pki/ca.pem",)).refusal() == {
        "members-not-observable": ["etcd1", "etcd2", "etcd3"],
        "authority-replaced": ["etcd2"],
    }


def without_leader(scene: Scene, number: int, *listed: Member) -> Scene:
    """Make a server run without quorum, with ``listed`` as its last known member list."""
    observed = scene.observed[host_name(number)]
    status = Status(observed.data.member_id, observed.data.cluster_id, "3.6.16")
    local = ObservedEndpoint(client_url(number), False, "no leader", status=status, last_known=listed)
    return scene.change(number, local=local)


def test_a_single_member_starts_although_hosts_were_added() -> None:
    """Blank hosts count as new, and the member's own log knows the real size."""
    scene = Scene(1).more(2, 3).down(1)
    made = scene.plan()
    assert (made.kind, actions(made)) == ("cold-start", [{"etcd1": "start"}])
    assert warned_hosts(made)[0] == ["etcd2", "etcd3"]


def test_the_last_known_list_decides_the_size() -> None:
    """A reinstalled machine is blank, but was a voter."""
    scene = Scene().down(2, 3)
    listed = Scene().listed
    for number in (2, 3):
        blank(scene, number)
    assert without_leader(scene, 1, *listed).refusal() == {
        "quorum-lost": ["etcd", "etcd1"],
        "member-data-lost": ["etcd2", "etcd3"],
    }


def test_an_added_second_voter_starts_since_quorum_needs_it() -> None:
    scene = Scene(1).more(2, 3)
    added = Member("22", "", (peer_url(2),))
    made = without_leader(scene, 1, *scene.listed, added).plan()
    assert (made.kind, actions(made)) == ("cold-start", [{"etcd1": "start", "etcd2": "bootstrap"}])
    step = step_of(made, "etcd2")
    assert step.member_id == "22"
    assert step.bootstrap == {
        "ETCD_INITIAL_CLUSTER": "etcd1=http://10.0.0.1:2380,etcd2=http://10.0.0.2:2380",
        "ETCD_INITIAL_CLUSTER_STATE": "existing",
    }
    scene.set_desired(1, settings=CHANGED)
    made = scene.plan()
    assert actions(made) == [{"etcd2": "bootstrap"}]
    assert ["etcd1"] in warned_hosts(made)
    scene = Scene(1).more(2, 3)
    # Its address was mistyped, and there is no quorum that could change the list: it reaches the first one.
    scene.change(2, "files", environment={"ETCD_INITIAL_ADVERTISE_PEER_URLS": ELSEWHERE}, bootstrap={})
    listed = dataclasses.replace(added, peer_urls=(ELSEWHERE,))
    step = step_of(without_leader(scene, 1, *Scene(1).listed, listed).plan(), "etcd2")
    assert (step.bootstrap or {})["ETCD_INITIAL_CLUSTER"] == f"etcd1={peer_url(1)},etcd2={ELSEWHERE}"
    assert (step.bootstrap or {})["ETCD_INITIAL_ADVERTISE_PEER_URLS"] == ELSEWHERE
    scene = Scene(1).more(2, 3)
    # not if it is not that very one, is a learner, or has been started
    for other in (
        dataclasses.replace(added, peer_urls=("http://10.0.0.9:2380",)),
        dataclasses.replace(added, client_urls=("http://10.0.0.2:2379",)),
    ):
        assert without_leader(scene, 1, *Scene(1).listed, other).refusal() == {
            "quorum-lost": ["etcd", "etcd1"],
            "member-data-lost": ["etcd2", "etcd3"],
        }
    made = without_leader(scene, 1, *Scene(1).listed, dataclasses.replace(added, is_learner=True)).plan()
    assert actions(made) == [{"etcd1": "start"}]


def test_an_interrupted_second_voter_starts_with_the_first() -> None:
    scene = Scene(1).more(2).down(1)
    scene.change(2, "files", bootstrap={"ETCD_INITIAL_CLUSTER": "x=y", "ETCD_INITIAL_CLUSTER_STATE": "existing"})
    made = scene.plan()
    assert actions(made) == [{"etcd1": "start", "etcd2": "bootstrap"}]
    assert step_of(made, "etcd2").bootstrap is None


def test_a_founding_member_on_a_blank_host_does_not_count_as_added() -> None:
    """The machine may have been installed anew, after writes that the lagging etcd1 has not received."""
    scene = Scene(1).more(2, 3)
    founders = [Member(f"{number}{number}", f"etcd{number}", (peer_url(number),)) for number in (2, 3)]
    assert "quorum-lost" in without_leader(scene, 1, *scene.listed, *founders).refusal()


def test_a_host_that_has_finished_joining_does_not_count_as_added() -> None:
    """The member list of the lagging etcd1 is older than the first start of etcd3."""
    scene = Scene().wipe(2, 3)
    listed = [member for member in Scene().listed if member.name != "etcd3"]
    assert "quorum-lost" in without_leader(scene, 1, *listed, Member("33", "", (peer_url(3),))).refusal()


def test_a_lost_founding_member_does_not_count_as_added() -> None:
    """It may have acknowledged writes with the other lost member, before the remaining one received them."""
    scene = Scene(1).more(2, 3)
    listed = [*scene.listed, Member("22", "", (peer_url(2),)), Member("33", "", (peer_url(3),))]
    for number in (2, 3):
        scene.change(number, "files", bootstrap={"ETCD_INITIAL_CLUSTER": "x=y", "ETCD_INITIAL_CLUSTER_STATE": "new"})
    assert without_leader(scene, 1, *listed).refusal() == {
        "quorum-lost": ["etcd", "etcd1"],
        "member-data-lost": ["etcd2", "etcd3"],
    }


def stopped_cluster(size: int, *, joining: list[int], wiped: list[int]) -> Scene:
    """Return a stopped cluster in which the ``joining`` voters have the settings to join, but no data."""
    scene = Scene(size).down(*range(1, size + 1)).wipe(*joining, *wiped)
    members = ",".join(f"etcd{number}={peer_url(number)}" for number in range(1, size + 1))
    settings = {"ETCD_INITIAL_CLUSTER": members, "ETCD_INITIAL_CLUSTER_STATE": "existing"}
    for number in joining:
        scene.change(number, "files", bootstrap=settings)
    return scene


@pytest.mark.parametrize(("size", "wiped"), [(3, [1]), (5, [1, 2])])
def test_a_first_start_is_refused_if_the_voters_without_data_are_a_quorum(size: int, wiped: list[int]) -> None:
    """The last voter may have started, acknowledged writes with the wiped members, and lost its disk, too."""
    assert "quorum-lost" in stopped_cluster(size, joining=[size], wiped=wiped).refusal()


def test_a_first_start_is_refused_although_a_lagging_member_lists_the_voter_as_not_started() -> None:
    scene = Scene(2).more(3).wipe(2)
    assert "quorum-lost" in without_leader(scene, 1, *Scene(2).listed, Member("33", "", (peer_url(3),))).refusal()


def test_a_first_start_completes_the_quorum_if_half_of_the_voters_have_data() -> None:
    made = stopped_cluster(4, joining=[4], wiped=[1]).plan()
    assert actions(made) == [{"etcd2": "start", "etcd3": "start", "etcd4": "bootstrap"}]


def test_two_first_starts_cannot_elect_a_lagging_member() -> None:
    made = stopped_cluster(4, joining=[3, 4], wiped=[]).plan()
    assert actions(made) == [{"etcd1": "start", "etcd2": "start", "etcd3": "bootstrap"}]


def test_data_of_different_clusters_is_not_started() -> None:
    assert Scene().down(1, 2, 3).change(3, "data", cluster_id="abc").refusal() == {"clusters-mixed": ["etcd"]}


def test_a_moving_member_follows_a_cold_start() -> None:
    made = Scene().down(1, 2, 3).set_desired(1, peer_urls=("http://10.9.9.9:2380",)).plan()
    assert actions(made) == [{"etcd2": "start", "etcd3": "start"}]
    assert warned_hosts(made) == [["etcd1"]]
    assert "http://10.0.0.1:2380" in warned(made)


def test_a_host_to_remove_does_not_count_as_new() -> None:
    made = Scene(1).more(2, 3).down(1).plan(remove=("etcd2",))
    assert [hosts_in(warning) for warning in warnings_with(made, "membership")] == [["etcd3"]]


def test_a_quorum_lost_twice_in_a_run_is_warned_of() -> None:
    scene = Scene().down(1, 2, 3)
    assert not scene.plan().warnings
    assert len(scene.plan(again=True).warnings) == 1


def test_the_last_known_list_has_the_current_address() -> None:
    scene = Scene().down(1, 2)
    listed = [dataclasses.replace(one, peer_urls=(f"http://{one.name}:2380",)) for one in Scene().listed]
    scene.set_desired(1, peer_urls=("http://etcd1:2380",)).set_desired(3, peer_urls=("http://etcd3:2380",))
    for number in (1, 2, 3):
        scene.change(number, "data", peer_urls={member.id: member.peer_urls for member in listed})
    made = without_leader(scene, 3, *listed).plan()
    assert actions(made) == [{"etcd1": "start", "etcd3": "start"}]
    assert warnings_with(made, "http://etcd2:2380")


def test_a_host_that_waited_for_another_cluster_does_not_count() -> None:
    """The other was bootstrapped without it, while it was named to leave."""
    scene = Scene(1).more(2).down(1)
    other = "etcd1=http://10.0.0.1:2380,etcd2=http://10.0.0.2:2380"
    scene.change(2, "files", bootstrap={"ETCD_INITIAL_CLUSTER": other, "ETCD_INITIAL_CLUSTER_TOKEN": "x"})
    assert actions(scene.plan()) == [{"etcd1": "start"}]


def test_a_host_to_remove_without_data_does_not_count() -> None:
    scene = Scene(2).wipe(2).down(1)
    assert scene.refusal() == {"quorum-lost": ["etcd", "etcd1"], "member-data-lost": ["etcd2"]}
    assert actions(scene.plan(remove=("etcd2",))) == [{"etcd1": "start"}]


def test_a_cold_start_moves_data_unless_something_is_in_the_way() -> None:
    scene = Scene().down(1, 2, 3).set_desired(1, data_dir="/srv/etcd")
    assert scene.change(1, "data", moves=(DataMove("/a", "/b"),)).plan().kind == "cold-start"
    scene.change(1, "data", moves=(DataMove("/a", "/b", problem="it is full"),))
    assert scene.refusal() == {"data-dir-changed": ["etcd1"]}


def test_healthy_servers_without_a_member_list_are_refused() -> None:
    """With authentication enabled, listing members is denied. That is no reason to restart them all."""
    scene = Scene().set_desired(0, settings=CHANGED)
    for number in (1, 2, 3):
        observed = scene.observed[host_name(number)].local
        assert observed is not None
        scene.change(number, local=dataclasses.replace(observed, members=None, problem="user name is empty"))
    assert scene.refusal() == {"members-not-observable": ["etcd1", "etcd2", "etcd3"]}


def test_members_with_nearly_empty_wals_wait_if_the_others_are_a_quorum() -> None:
    scene = Scene(5).down(1, 2, 3, 4, 5)
    for number in (1, 2):
        scene.change(number, "files", bootstrap={"ETCD_INITIAL_CLUSTER_TOKEN": "x"})
        scene.change(number, "data", last_index=5)
    assert [sorted(turn) for turn in actions(scene.plan())] == [["etcd3", "etcd4", "etcd5"], ["etcd1", "etcd2"]]


def test_absent_hosts_count_as_members_in_a_cold_start() -> None:
    scene = Scene(5).down(1, 2).wipe(3).leave_out(4).leave_out(5)
    assert scene.refusal() == {
        "quorum-lost": ["etcd", "etcd1", "etcd2"],
        "member-data-lost": ["etcd3"],
        "hosts-missing": ["etcd4", "etcd5"],
    }


def test_absent_hosts_count_in_a_cold_start_after_discovery() -> None:
    """Their bootstrap files have no member list, so the size is unknown."""
    scene = Scene(5).down(1, 2).wipe(3).leave_out(4).leave_out(5)
    for number in (1, 2):
        scene.change(number, "files", bootstrap={"ETCD_INITIAL_CLUSTER": "", "ETCD_DISCOVERY_TOKEN": "x"})
        scene.change(number, "data", last_index=9)
    assert scene.refusal() == {
        "quorum-lost": ["etcd", "etcd1", "etcd2"],
        "member-data-lost": ["etcd3"],
        "hosts-missing": ["etcd4", "etcd5"],
    }


def test_a_member_with_unknown_address_takes_part_in_a_cold_start() -> None:
    scene = Scene().down(1, 2, 3).change(1, "files", environment={"ETCD_NAME": "etcd1"})
    assert actions(scene.plan()) == [{"etcd1": "start", "etcd2": "start", "etcd3": "start"}]


def test_a_smaller_size_does_not_exclude_former_members() -> None:
    scene = discovering(3, formed=True).down(1, 2, 3).wipe(2, 3)
    assert scene.refusal(size=1) == {"quorum-lost": ["etcd", "etcd1"], "member-data-lost": ["etcd2", "etcd3"]}


def test_the_cluster_size_is_read_from_the_bootstrap_settings() -> None:
    """Though the inventory names fewer since."""
    scene = interrupted(1, 2).down(1, 2)
    scene.desired = scene.desired[:1]
    assert scene.refusal() == {"quorum-lost": ["etcd", "etcd1"]}


def test_a_stopped_member_starts_if_absent_hosts_may_complete_the_quorum() -> None:
    assert actions(Scene(2).down(1).leave_out(2).plan()) == [{"etcd1": "start"}]


def test_a_minority_does_not_start_if_another_member_has_lost_its_data() -> None:
    assert Scene().down(1).wipe(2).leave_out(3).refusal() == {
        "quorum-lost": ["etcd", "etcd1"],
        "member-data-lost": ["etcd2"],
        "hosts-missing": ["etcd3"],
    }


def test_a_blank_host_and_lost_members_are_not_a_new_cluster() -> None:
    """One machine was reinstalled, and the others have lost their disks: written data may still exist somewhere."""
    assert blank(Scene().wipe(1, 2), 3).refusal() == {
        "quorum-lost": ["etcd", "etcd"],
        "member-data-lost": ["etcd1", "etcd2", "etcd3"],
    }


def test_a_wal_with_one_entry_after_the_initial_entries_is_not_nearly_empty() -> None:
    scene = Scene(5).down(1, 2, 3, 4, 5)
    for number in (1, 2, 3):
        scene.change(number, "files", bootstrap={"ETCD_INITIAL_CLUSTER_TOKEN": "x"})
        scene.change(number, "data", last_index=6)
    assert len(scene.change_all("data", commit_index=5).plan().turns) == 1


def test_added_hosts_do_not_make_a_wal_count_as_nearly_empty() -> None:
    """Its writes would be lost if the others outvoted it."""
    first = initial_cluster((f"etcd{number}", (peer_url(number),)) for number in range(1, 6))
    scene = Scene(5).more(6, 7, 8, 9).down(1, 2, 3, 4).wipe(5)
    scene.change(1, "files", bootstrap={"ETCD_INITIAL_CLUSTER": first, "ETCD_INITIAL_CLUSTER_TOKEN": "x"})
    scene.change(1, "data", last_index=7)
    assert "etcd1" in actions(scene.plan())[0]
    assert len(scene.plan().turns) == 1


def last_of_three_members(listed_id: str) -> Scene:
    """Return a stopped member whose bootstrap settings name three members, and whose WAL lists only one member."""
    first = initial_cluster((f"etcd{number}", (peer_url(number),)) for number in (1, 2, 3))
    scene = Scene(1).down(1).change(1, "files", bootstrap={"ETCD_INITIAL_CLUSTER": first})
    return scene.change(1, "data", member_id="11", last_index=9, peer_urls={listed_id: (peer_url(1),)})


def test_members_that_were_removed_since_a_first_start_are_not_needed_for_the_quorum() -> None:
    assert actions(last_of_three_members(listed_id="11").plan()) == [{"etcd1": "start"}]


def test_a_member_list_from_before_a_join_does_not_lower_the_quorum() -> None:
    assert "quorum-lost" in last_of_three_members(listed_id="22").refusal()


def test_a_formed_member_with_a_short_wal_starts_with_the_others() -> None:
    assert len(Scene().down(1, 2, 3).change(1, "data", last_index=3).plan().turns) == 1


def test_a_running_member_with_a_nearly_empty_wal_is_preferred_for_the_quorum() -> None:
    """It votes anyway, and a second such member could outvote the member that has the writes."""
    scene = Scene().down(1, 2)
    for number in (2, 3):
        scene.change(number, "files", bootstrap={}).change(number, "data", last_index=3)
    assert actions(scene.plan()) == [{"etcd1": "start", "etcd3": "start"}, {"etcd2": "start"}]


def test_a_member_with_a_nearly_empty_wal_does_not_start_in_a_minority() -> None:
    scene = Scene(5).down(1, 2, 3, 4, 5).leave_out(3).leave_out(4).leave_out(5)
    scene.change(2, "files", bootstrap={}).change(2, "data", last_index=2)
    assert actions(scene.plan()) == [{"etcd1": "start"}]


@pytest.mark.parametrize("is_in_inventory", [True, False])
def test_a_nearly_empty_wal_does_not_complete_a_quorum_while_a_member_is_unobserved(is_in_inventory: bool) -> None:
    """A write may have been only on etcd1 and on the lost disk of etcd3."""
    scene = Scene().down(1, 2, 3).leave_out(1)
    first = initial_cluster((f"etcd{number}", (peer_url(number),)) for number in (1, 2, 3))
    scene.change(3, "files", bootstrap={"ETCD_INITIAL_CLUSTER": first}).change(3, "data", last_index=3)
    if not is_in_inventory:
        del scene.absent[0], scene.desired[0], scene.observed["etcd1"]
    assert scene.refusal() == {"hosts-missing": ["etcd3"]}


def test_a_nearly_empty_wal_does_not_complete_a_quorum_in_place_of_a_member_that_has_moved() -> None:
    scene = Scene().down(1, 2, 3).set_desired(1, peer_urls=(ELSEWHERE,))
    scene.change(3, "files", bootstrap={}).change(3, "data", last_index=3)
    assert {host for turn in actions(scene.plan(old_machines_gone=("etcd",))) for host in turn} == {"etcd1", "etcd2"}


@pytest.mark.parametrize("variable", ["remove", "replace"])
def test_a_cold_start_warns_that_it_does_not_change_the_members(variable: str) -> None:
    assert len(Scene().down(1, 2, 3).plan(**{variable: ("etcd2",)}).warnings) == 1


def test_an_added_voter_waits_if_the_others_are_a_quorum() -> None:
    scene = Scene(2).more(3).down(2)
    made = without_leader(scene, 1, *Scene(2).listed, Member("33", "", (peer_url(3),))).plan()
    assert actions(made) == [{"etcd1": "start", "etcd2": "start"}]


def test_an_added_voter_that_starts_is_not_reported_as_staying_down() -> None:
    scene = Scene(1).more(2)
    assert without_leader(scene, 1, *scene.listed, Member("22", "", (peer_url(2),))).plan().warnings == ()


def test_a_learner_that_has_never_started_does_not_complete_a_quorum() -> None:
    scene = Scene(2).wipe(2).more(3)
    without_leader(scene, 1, *Scene(2).listed, Member("33", "", (peer_url(3),), is_learner=True))
    assert "quorum-lost" in scene.refusal()


def test_a_member_with_data_that_has_not_published_its_urls_is_not_counted_twice() -> None:
    listed = [
        dataclasses.replace(member, client_urls=()) if member.name == "etcd1" else member for member in Scene().listed
    ]
    assert "quorum-lost" in without_leader(Scene().wipe(2, 3), 1, *listed).refusal()


def test_the_refusal_says_which_members_with_data_are_down() -> None:
    scene = Scene(5).down(1).wipe(3, 4, 5)
    reasons = {refusal.subject: refusal.reason for refusal in scene.refused().refusals}
    assert ("down" in reasons["etcd1"], "down" in reasons["etcd2"]) == (True, False)


def test_the_plan_says_which_members_are_down() -> None:
    assert ["down" in step.reason for step in steps_of(Scene().down(1, 2).plan())] == [True, True, False]


def test_a_server_without_a_last_known_list_does_not_hide_the_list_of_another_server() -> None:
    scene = without_leader(blank(Scene(5).down(3, 4, 5), 3), 1, *Scene(5).listed)
    blank(blank(scene, 4), 5).change(2, "local", last_known=None).set_status(2, raft_applied_index=99)
    assert "quorum-lost" in scene.refusal()


def test_without_a_readable_wal_the_last_known_list_shows_that_a_member_has_moved() -> None:
    listed = [
        dataclasses.replace(member, peer_urls=(ELSEWHERE,)) if member.name == "etcd2" else member
        for member in Scene().listed
    ]
    scene = without_leader(Scene().down(1, 2).change_all("data", peer_urls={}), 3, *listed)
    assert actions(scene.plan()) == [{"etcd1": "start", "etcd3": "start"}]


def test_the_last_known_list_shows_which_host_has_the_original_of_copied_data() -> None:
    scene = Scene().down(1, 2)
    scene.change(2, data=scene.observed["etcd1"].data).change_all("data", peer_urls={})
    assert without_leader(scene, 3, *Scene().listed).refusal_cases() == {"data-copied/replaceable"}


def test_a_member_whose_address_is_recorded_nowhere_has_not_moved() -> None:
    scene = Scene().down(1, 2, 3).change_all("data", peer_urls={}).change(1, "files", environment={})
    assert actions(scene.plan()) == [{"etcd1": "start", "etcd2": "start", "etcd3": "start"}]


def test_a_host_that_waited_for_discovery_may_be_a_member() -> None:
    scene = Scene(2).wipe(2).down(1).change(2, "files", bootstrap={"ETCD_INITIAL_CLUSTER_TOKEN": "x"})
    assert "quorum-lost" in scene.refusal()


def test_copied_data_is_refused_before_the_members_with_data_are_counted() -> None:
    scene = Scene(5).down(1, 2).wipe(3, 4, 5)
    assert scene.change(2, data=scene.observed["etcd1"].data).refusal() == {"data-copied": ["etcd2"]}


@pytest.mark.parametrize(("kept_count", "is_warned"), [(1, True), (2, False)])
def test_a_cold_start_names_the_needed_members_that_the_inventory_lacks(kept_count: int, is_warned: bool) -> None:
    scene = Scene().down(1, 2, 3)
    scene.change_all("data", peer_urls={own_id: (peer_url(number),) for number, own_id in scene.ids.items()})
    scene.desired = scene.desired[:kept_count]
    scene.observed = {desired.host: scene.observed[desired.host] for desired in scene.desired}
    assert bool(warnings_with(scene.plan(), peer_url(3))) == is_warned
