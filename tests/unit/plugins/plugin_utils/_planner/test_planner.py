# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import (
    cluster_id,
    initial_cluster,
    member_id,
    parse_initial_cluster,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    DataMove,
    Desired,
    ObservedData,
    ObservedHost,
    ObservedPath,
    ObservedRelease,
    Versions,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    UNHEALTHY,
    Scene,
    actions,
    at_version,
    bare,
    blank,
    discovering,
    interrupted,
    mixed,
    step_of,
    warned,
    with_tls,
)
from ansible_collections.quorum.etcd.tests.unit.simulation import host_name, make_desired, peer_url


def test_all_refusals_are_reported_at_once() -> None:
    scene = Scene(5).wipe(2).set_desired(3, data_dir="/srv/etcd").set_desired(4, version="3.5.35")
    scene.change(3, "data", moves=(DataMove("/a", "/b", problem="it is full"),))
    assert scene.refusal() == {
        "member-data-lost": ["etcd2"],
        "data-dir-changed": ["etcd3"],
        "downgrade-not-allowed": ["etcd4"],
    }


def test_initial_cluster_round_trip() -> None:
    members: dict[str, tuple[str, ...]] = {"a": ("http://a:1", "http://a:2"), "b": ("http://b:1",)}
    assert parse_initial_cluster(initial_cluster(members.items())) == members
    assert parse_initial_cluster("") == {}


def test_ids_match_those_of_etcd() -> None:
    scene = interrupted(1, token="etcd-cluster-1")
    data = scene.observed["etcd1"].data
    ids = [member_id([peer_url(number)], "etcd-cluster-1") for number in (1, 2, 3)]
    assert (data.member_id, data.cluster_id) == (ids[0], cluster_id(ids))


def test_types_are_exported_as_they_are_used() -> None:
    observed: t.Mapping[str, ObservedHost] = Scene(1).observed
    data: ObservedData = observed["etcd1"].data
    desired: Desired = make_desired(1)
    assert data.initialised
    assert desired.host == "etcd1"


def test_one_entry_too_many_is_not_an_interrupted_bootstrap() -> None:
    """The entry after those of the members is a leader's: a majority was there, and may have written."""
    scene = interrupted(2, token="first")
    assert scene.change(2, "data", last_index=3).plan().kind == "resume"
    assert scene.change(2, "data", last_index=4).refusal() == {
        "quorum-lost": ["etcd", "etcd2"],
        "member-data-lost": ["etcd1", "etcd3"],
    }


def test_a_waiting_voter_without_data_is_only_replaced_by_name() -> None:
    """It may have voted; only a learner cannot have."""
    scene = Scene().wipe(2).change(2, "files", bootstrap={})
    assert scene.refusal() == {"member-data-lost": ["etcd2"]}


def test_new_logs_do_not_vote_if_old_ones_are_enough() -> None:
    scene = Scene(5).down(1, 2, 3, 4, 5)
    for number in (1, 2):
        scene.change(number, "files", bootstrap={"ETCD_INITIAL_CLUSTER_TOKEN": "x"})
        scene.change(number, "data", last_index=5)
    assert [sorted(turn) for turn in actions(scene.plan())] == [["etcd3", "etcd4", "etcd5"], ["etcd1", "etcd2"]]


def test_a_stopped_member_cannot_skip_a_version() -> None:
    scene = Scene(version="3.5.35").down(2).leave_out(1).leave_out(3).set_desired(2, version="3.7.3")
    assert scene.refusal() == {"minor-version-skipped": ["etcd2"]}


def test_a_blank_host_stays_a_proxy_if_the_cluster_is_full() -> None:
    made = discovering(3, formed=True).more(4, 5).plan(size=2)
    assert (actions(made), made.proxies) == ([], ("etcd4", "etcd5"))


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


def test_a_lagging_member_does_not_decide_the_cluster_version() -> None:
    """Otherwise it would look like an unfinished upgrade that may be reverted, and servers would stop that cannot
    start again.
    """
    scene = mixed("3.7.3", "3.7.3", "3.7.3", desired="3.6.16", cluster="3.7.0")
    local = scene.observed["etcd2"].local
    assert local is not None
    scene.change(2, local=dataclasses.replace(local, versions=Versions("3.7.3", "3.6.0")))
    assert scene.refusal() == {"downgrade-not-allowed": ["etcd1", "etcd2", "etcd3"]}


def test_a_member_with_its_data_is_not_replaced_in_old_versions() -> None:
    scene = mixed("3.5.10", "3.5.10", "3.5.10", desired="3.5.10", cluster="3.5.0")
    made = scene.plan(replace=("etcd2",))
    assert actions(made) == []
    assert "is not replaced" in made.notes[0]


def test_a_process_on_a_blank_host_is_removed_before_it_joins() -> None:
    scene = Scene().more(4)
    step = step_of(scene.change(4, process=scene.observed["etcd1"].process).plan(), "etcd4")
    assert (step.action, step.decommission) == ("join", True)


def test_a_stopped_member_that_moves_starts_before_others_join() -> None:
    """etcd adds no member to three voters if one is down."""
    scene = Scene().more(4).down(2).set_desired(2, peer_urls=("http://10.9.9.9:2380",))
    assert actions(scene.plan()) == [{"etcd2": "start"}, {"etcd4": "join"}]


def test_a_member_with_unknown_address_takes_part_in_a_cold_start() -> None:
    scene = Scene().down(1, 2, 3).change(1, "files", environment={"ETCD_NAME": "etcd1"})
    assert actions(scene.plan()) == [{"etcd1": "start", "etcd2": "start", "etcd3": "start"}]


def test_bootstrap_env_stays_until_the_member_has_formed() -> None:
    """Without the file, a member that loses its data would look as if it had formed."""
    scene = Scene().down(2).change(2, "files", bootstrap={"ETCD_INITIAL_CLUSTER_STATE": "existing"})
    assert step_of(scene.plan(), "etcd2").bootstrap is None


def test_other_releases_on_the_host_do_not_matter() -> None:
    scene = at_version(Scene().set_desired(0, managed_release=False), 2, "3.6.14")
    scene.change(
        2, releases=(ObservedRelease("/opt/etcd/3.6.14", "3.6.14"), ObservedRelease("/opt/etcd/3.6.16", "3.6.16"))
    )
    assert actions(scene.plan()) == [{"etcd2": "restart"}]


def test_a_reinstalled_machine_may_have_another_uid() -> None:
    scene = bare(Scene().down(1), 1).set_desired(0, user="etcd")
    scene.change(1, directories=(ObservedPath("/var/lib/etcd", "997", "997", "0700"),))
    assert actions(scene.plan())[0] == {"etcd1": "start"}


def test_auto_tls_counts_as_trust() -> None:
    settings = {"ETCD_PEER_AUTO_TLS": "true"}
    scene = Scene()
    for number in (1, 2, 3):
        process = scene.observed[host_name(number)].process
        assert process is not None
        scene.change(number, "process", environment={**process.environment, **settings})
    assert len(with_tls(scene, 1, 2, 3, settings=settings).plan().turns) == 3


def test_warnings_match_the_final_order() -> None:
    """With the unhealthy member first, the cluster can spare the other one."""
    scene = Scene().more(4).change(1, local=UNHEALTHY).set_desired(2, settings={"ETCD_SNAPSHOT_COUNT": "5"})
    made = scene.plan(allow_downtime=True)
    assert [turn.reason for turn in made.turns][-1] == "the quorum holds without it"
    assert made.warnings == ()


def test_a_reinstalled_machine_is_not_downgraded() -> None:
    assert bare(Scene().down(1), 1).set_desired(1, version="3.5.35").refusal() == {"adoption-differs": ["etcd1"]}


def test_a_smaller_size_does_not_exclude_former_members() -> None:
    scene = discovering(3, formed=True).down(1, 2, 3).wipe(2, 3)
    assert scene.refusal(size=1) == {"quorum-lost": ["etcd", "etcd1"], "member-data-lost": ["etcd2", "etcd3"]}


def test_one_old_version_is_enough_for_a_promotion_to_be_forgotten() -> None:
    scene = mixed("3.5.35", "3.5.35", "3.5.35", "3.5.10", desired="3.5.35", cluster="3.5.0").relist(2, is_learner=True)
    made = scene.plan()
    assert actions(made) == [{"etcd4": "restart"}]
    assert "etcd2 stays a learner" in warned(made)


@pytest.mark.parametrize("list_", ["replace", "remove"])
def test_missing_permissions_do_not_remove_a_stopped_member(list_: str) -> None:
    scene = Scene().down(2).change(2, "data", problem="denied", member_id="").change(2, "system", uid=1000)
    assert scene.refusal(**{list_: ("etcd2",)}) == {"data-unreadable": ["etcd2"]}


def test_the_bootstrap_file_tells_the_size() -> None:
    """Though the inventory names fewer since."""
    scene = interrupted(1, 2).down(1, 2)
    scene.desired = scene.desired[:1]
    assert scene.refusal() == {"quorum-lost": ["etcd", "etcd1"]}


def test_a_managed_release_may_still_have_another_version() -> None:
    scene = at_version(Scene(), 2, "3.6.14").change(2, releases=(ObservedRelease("/opt/etcd/3.6.16", "3.6.14"),))
    assert actions(scene.plan()) == [{"etcd2": "restart"}]


def test_a_stopped_member_starts_if_absent_ones_may_complete_the_quorum() -> None:
    assert actions(Scene(2).down(1).leave_out(2).plan()) == [{"etcd1": "start"}]


def test_a_stopped_member_does_not_start_next_to_a_lost_one() -> None:
    assert Scene().down(1).wipe(2).leave_out(3).refusal() == {
        "quorum-lost": ["etcd", "etcd1"],
        "member-data-lost": ["etcd2"],
        "hosts-missing": ["etcd3"],
    }


def test_a_blank_host_and_lost_members_are_not_a_new_cluster() -> None:
    """One machine was reinstalled, and the others have lost their disks: written data may still exist somewhere."""
    assert blank(Scene().wipe(1, 2), 3).refusal() == {
        "quorum-lost": ["etcd"],
        "member-data-lost": ["etcd1", "etcd2", "etcd3"],
    }


def test_a_log_with_one_more_than_the_initial_entries_is_old() -> None:
    scene = Scene(5).down(1, 2, 3, 4, 5)
    for number in (1, 2, 3):
        scene.change(number, "files", bootstrap={"ETCD_INITIAL_CLUSTER_TOKEN": "x"})
        scene.change(number, "data", last_index=6)
    assert len(scene.plan().turns) == 1


def test_later_hosts_do_not_make_an_old_log_new() -> None:
    """Its writes would be lost if the others outvoted it."""
    first = initial_cluster((f"etcd{number}", (peer_url(number),)) for number in range(1, 6))
    scene = Scene(5).more(6, 7, 8, 9).down(1, 2, 3, 4).wipe(5)
    scene.change(1, "files", bootstrap={"ETCD_INITIAL_CLUSTER": first, "ETCD_INITIAL_CLUSTER_TOKEN": "x"})
    scene.change(1, "data", last_index=7)
    assert "etcd1" in actions(scene.plan())[0]
    assert len(scene.plan().turns) == 1
