# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hosts that serve as separate clusters with the same ID."""

from __future__ import annotations

import re

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.hosts.split import group_by_cluster, label_clusters
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import BACKUP
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import cluster_status
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.hosts.host_states import (
    DEFAULT_CLUSTER,
    DEFAULT_MEMBER,
    restored_on_each,
    serves,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, actions
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name

HOSTS = ("etcd1", "etcd2", "etcd3")


def test_the_remedy_keeps_the_highest_revision() -> None:
    error = restored_on_each(newest=2).refused()
    assert [refusal.code for refusal in error.refusals] == ["clusters-mixed"]
    assert re.findall(r"etcd\d|\d+", error.refusals[0].reason) == ["etcd1", "5", "etcd2", "9", "etcd3", "5"]
    assert "-e etcd_replace_members=etcd1,etcd3:" in error.remedy


def test_no_backup_is_taken_of_a_split_cluster() -> None:
    assert restored_on_each().refusal(operation=BACKUP) == {"clusters-mixed": ["etcd"]}


def test_all_other_clusters_must_be_named() -> None:
    assert restored_on_each().refusal(replace=("etcd2",)) == {"clusters-mixed": ["etcd"]}
    assert restored_on_each().refusal(replace=HOSTS) == {"clusters-mixed": ["etcd"]}


@pytest.mark.parametrize("kept", HOSTS)
def test_the_others_stop_and_the_kept_member_gets_its_address_before_they_join(kept: str) -> None:
    first, second = others = tuple(host for host in HOSTS if host != kept)
    made = restored_on_each().plan(replace=others)
    assert made.names == {}
    assert actions(made) == [dict.fromkeys(others, "remove"), {kept: "sync_files"}, {first: "join"}, {second: "join"}]
    assert made.turns[1].steps[0].move
    assert not any(step.remove for turn in made.turns for step in turn.steps)


def test_a_run_that_was_interrupted_after_one_join_is_repeated() -> None:
    scene = restored_on_each()
    kept, joined = (
        Member(identifier, desired.name, desired.peer_urls, desired.client_urls)
        for identifier, desired in zip((DEFAULT_MEMBER, "b3"), scene.desired[1:])
    )
    serves(scene, 2, DEFAULT_MEMBER, (kept, joined), DEFAULT_CLUSTER)
    serves(scene, 3, "b3", (kept, joined), DEFAULT_CLUSTER)
    assert re.findall(r"etcd\d|\d+", scene.refused().refusals[0].reason) == ["etcd1", "9", "etcd2", "etcd3", "5"]
    assert actions(scene.plan(replace=("etcd1",))) == [{"etcd1": "remove"}, {"etcd1": "join"}]


def test_a_member_that_was_forced_into_a_new_cluster_rejoins_by_name() -> None:
    """``--force-new-cluster`` keeps the IDs, and the others still list the member."""
    scene = Scene()
    members = {member.name: member for member in scene.listed}
    cluster = scene.observed["etcd1"].data.cluster_id
    for number in (1, 2):
        serves(scene, number, scene.ids[number], tuple(members[host] for host in HOSTS), cluster)
    serves(scene, 3, scene.ids[3], (members["etcd3"],), cluster)
    assert "-e etcd_replace_members=etcd3:" in scene.refused().remedy
    made = scene.plan(replace=("etcd3",))
    assert actions(made) == [{"etcd3": "remove"}, {"etcd3": "join"}]
    assert made.turns[1].steps[0].remove == scene.ids[3]


def test_a_cluster_that_has_grown_from_the_default_configuration_is_not_split() -> None:
    scene = Scene()
    for number in (1, 2, 3):
        serves(scene, number, scene.ids[number], scene.listed, DEFAULT_CLUSTER)
    assert scene.plan().turns == ()
    assert cluster_status("etcd", scene.observed, {}, dict(zip(HOSTS, HOSTS))).parts == ()
    scene.change(3, process=None, local=None)
    assert len({*label_clusters(scene.observed).values()}) == 1


def test_the_status_shows_each_cluster() -> None:
    scene = restored_on_each()
    assert len(cluster_status("etcd", scene.observed, {}, dict(zip(HOSTS, HOSTS))).parts) == 3
    scene.change(3, process=None, local=None)
    assert len({*label_clusters(scene.observed).values()}) == 3


@pytest.mark.parametrize("number", [1, 3])
def test_a_member_that_has_just_been_removed_is_not_a_separate_cluster(number: int) -> None:
    scene = Scene().unlist(number)
    assert len({*label_clusters(scene.observed).values()}) == 1


def test_a_new_member_that_another_member_does_not_list_yet_is_not_a_separate_cluster() -> None:
    scene = Scene(2)
    first, second = scene.listed
    cluster = scene.observed["etcd1"].data.cluster_id
    serves(scene, 1, first.id, (first,), cluster)
    serves(scene, 2, second.id, (first, second), cluster)
    assert group_by_cluster(scene.observed) == [["etcd1", "etcd2"]]


def test_a_member_that_lists_only_itself_is_separate_whichever_host_comes_first() -> None:
    scene = Scene(2)
    first, second = scene.listed
    cluster = scene.observed["etcd1"].data.cluster_id
    serves(scene, 1, first.id, (first,), cluster)
    serves(scene, 2, second.id, (second, first), cluster)
    assert group_by_cluster(scene.observed) == [["etcd1"], ["etcd2"]]


@pytest.mark.parametrize("size", [1, 3])
def test_a_running_copy_of_a_member_is_refused_as_a_copy(size: int) -> None:
    scene = Scene(size).more(size + 1)
    scene.observed[host_name(size + 1)] = scene.observed["etcd1"]
    assert scene.refusal() == {"data-copied": [host_name(size + 1)]}


def test_a_copy_of_a_member_is_in_its_cluster_although_the_inventory_has_other_addresses() -> None:
    scene = Scene()
    scene.observed["etcd2"] = scene.observed["etcd1"]
    del scene.observed["etcd3"]
    assert group_by_cluster(scene.observed) == [["etcd1", "etcd2"]]


def test_a_stopped_copy_of_a_member_is_in_the_cluster_of_its_original() -> None:
    scene = Scene().down(2)
    scene.change(2, data=scene.observed["etcd1"].data)
    assert len({*label_clusters(scene.observed).values()}) == 1


def test_the_shared_member_id_of_split_clusters_postpones_no_rename() -> None:
    scene = restored_on_each().set_desired(1, name="first")
    assert scene.refusal(remove=("etcd1",)) == {"clusters-mixed": ["etcd"]}
    assert scene.refusal(operation=BACKUP, replace=("etcd2", "etcd3")) == {"clusters-mixed": ["etcd"]}
