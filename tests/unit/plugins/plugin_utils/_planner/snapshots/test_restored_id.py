# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which cluster a restore replaces or leaves alone.

A cluster ID that closely follows another ID fences that other cluster, so a drill must get an unrelated ID.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import COPY, REPLACEMENT
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import Restore, Trace, WantedCluster
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedFence
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, Source
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene

SOURCE_ID, HOSTS_ID, RIVAL_ID = "9000000000000000", "1000000000000000", "5000000000000000"
SOURCE_CLUSTER = Trace(Identity((SOURCE_ID,)))
SNAPSHOT = Source("controller", "a snapshot", "/srv/etcd.db", cluster=SOURCE_CLUSTER)
SERVING = ObservedFence(serving_peers=("ams1",))


def restore_options(restore: Restore, **source: t.Any) -> dict[str, t.Any]:
    snapshot = dataclasses.replace(SNAPSHOT, restore=restore, **source)
    return {"operation": RESTORE, "source": snapshot, "allow_data_loss": True}


def followed_ids(scene: Scene, restore: Restore, **source: t.Any) -> list[str]:
    """Return the IDs that the ID of the restored cluster closely follows."""
    new_id = int(scene.plan(**restore_options(restore, **source)).cluster_id, 16)
    return [known for known in (SOURCE_ID, HOSTS_ID, RIVAL_ID) if 0 < new_id - int(known, 16) < 2**64 // 100]


def with_data() -> Scene:
    return Scene().down(1, 2, 3).change_all("data", cluster_id=HOSTS_ID)


def test_a_restore_on_empty_hosts_only_replaces_its_source_if_the_user_says_so() -> None:
    assert followed_ids(Scene(formed=False), Restore()) == []
    assert followed_ids(Scene(formed=False), Restore(REPLACEMENT)) == [SOURCE_ID]


def test_a_restore_on_empty_hosts_replaces_its_source_if_other_hosts_are_absent() -> None:
    assert followed_ids(Scene(formed=False).leave_out(3), Restore()) == [SOURCE_ID]


def test_a_replacement_of_an_unknown_cluster_gets_an_unrelated_id() -> None:
    assert followed_ids(Scene(formed=False), Restore(REPLACEMENT), cluster=Trace(Identity())) == []


def test_a_restore_on_empty_hosts_follows_the_cluster_that_it_replaces() -> None:
    assert followed_ids(Scene(formed=False), Restore(rival_ids=(RIVAL_ID,))) == [RIVAL_ID]


def test_a_restore_of_another_cluster_follows_the_cluster_on_the_hosts() -> None:
    assert followed_ids(with_data(), Restore(hosts=Trace(Identity((HOSTS_ID,))))) == [HOSTS_ID]
    assert followed_ids(with_data(), Restore(), cluster=Trace(Identity())) == [HOSTS_ID]


def test_the_unused_server_of_a_package_does_not_make_a_drill_a_replacement() -> None:
    scene = Scene(formed=False).change(1, "data", state="initialised", cluster_id=HOSTS_ID, unused=True)
    assert followed_ids(scene, Restore()) == []


def test_a_copy_gets_an_unrelated_id_and_a_note() -> None:
    assert followed_ids(with_data(), Restore(COPY)) == []
    for declared, is_noted in ((COPY, True), ("", False)):
        notes = with_data().plan(**restore_options(Restore(declared))).notes
        assert any("copy" in note for note in notes) == is_noted


def test_surviving_data_cannot_be_restored_as_a_copy() -> None:
    assert with_data().refusal(**restore_options(Restore(COPY), kind="data")) == {"copy-onto-original": ["etcd"]}


def test_a_copy_from_a_repository_is_only_refused_here_if_the_user_has_named_the_original() -> None:
    """Otherwise, only the host that reads the repository learns which cluster the backup belongs to."""
    restore = Restore(COPY, SOURCE_CLUSTER)
    assert with_data().plan(**restore_options(restore, kind="restic")).kind == RESTORE
    named = restore_options(restore, kind="restic", wanted=WantedCluster(ids=(SOURCE_ID,)))
    assert with_data().refusal(**named) == {"copy-onto-original": ["etcd"]}


def test_serving_members_may_be_replaced_if_they_can_be_hosts_of_the_inventory() -> None:
    options = restore_options(Restore())
    assert with_data().change(1, fence=SERVING).refusal(**options) == {"cluster-serves-elsewhere": ["etcd"]}
    assert with_data().change(1, fence=SERVING).leave_out(3).plan(**options).kind == RESTORE
    assert Scene().change(1, fence=SERVING).plan(**options).kind == RESTORE
