# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which damaged data a restore from the survivors chooses, and when it may lose writes."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import Position
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedSalvage
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.restore_source import find_source
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.surviving_data import (
    compare_with_backup,
    find_survivor_source,
    with_recoverable_data,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster_history import build_history
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import Source
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene


def stopped_at(index: int) -> Scene:
    scene = Scene().down(1, 2, 3)
    for number in (1, 2, 3):
        scene.change(number, "data", last_term=2, last_index=index)
    return scene


def lose_wal(scene: Scene, number: int, index: int, entries: int = 0) -> Scene:
    """Leave a member with only a database that has the raft index ``index``, and the revision 40."""
    urls: dict[str, tuple[str, ...]] = {
        each.data.member_id: ("http://192.0.2.1:2380",) for each in Scene().observed.values()
    }
    salvage = ObservedSalvage("no WAL", "database", 2, index, 40, entries, "no WAL", urls)
    lost = {"state": "incomplete", "member_id": "", "cluster_id": "", "last_index": None, "last_term": 0}
    return scene.change(number, "data", salvage=salvage, **lost)


def choose(scene: Scene) -> Source:
    observed = with_recoverable_data(scene.observed)
    return find_survivor_source(observed, build_history(observed), "", "/passing", 1000.0)


@pytest.mark.parametrize(("index", "host"), [(49, "etcd1"), (51, "etcd2")])
def test_a_database_without_a_wal_competes_with_intact_data(index: int, host: str) -> None:
    source = choose(lose_wal(stopped_at(50), 2, index))
    assert source.host == host
    assert source.loss, "the lost WAL may have had later entries"


@pytest.mark.parametrize(("commit_index", "host"), [(14, "etcd1"), (49, "etcd3")])
def test_a_higher_term_only_wins_against_uncommitted_entries(commit_index: int, host: str) -> None:
    scene = stopped_at(15).change_all("data", last_term=3, commit_index=14)
    assert choose(scene.change(3, "data", last_term=2, last_index=50, commit_index=commit_index)).host == host


def test_databases_without_any_wal_keep_the_id_of_their_cluster() -> None:
    scene = stopped_at(50)
    cluster_id = scene.observed["etcd1"].data.cluster_id
    for number, index in ((1, 48), (2, 50), (3, 49)):
        lose_wal(scene, number, index)
    source = choose(scene)
    assert (source.host, source.origin.cluster_id) == ("etcd2", cluster_id)


def test_a_failover_has_no_directory_with_backups_to_compare() -> None:
    source = find_source("survivors", "etcd", lose_wal(stopped_at(50), 2, 51).observed, (), Identity())
    assert (source.host, bool(source.loss), source.other_backup) == ("etcd2", True, "")


def test_a_complete_recovery_loses_nothing() -> None:
    salvage = ObservedSalvage("db is empty", "WAL", term=2, index=51, entries=51)
    source = choose(stopped_at(50).change(3, "data", salvage=salvage))
    assert (source.host, source.loss) == ("etcd3", "")


def test_a_long_wal_without_its_database_is_not_chosen() -> None:
    salvage = ObservedSalvage("db is empty", loss="the WAL does not reach back")
    source = choose(stopped_at(50).change(1, "data", salvage=salvage, last_index=99))
    assert source.host == "etcd2"
    assert source.loss


@pytest.mark.parametrize(
    ("position", "is_named", "is_newer"),
    [
        (Position(revision=40), False, False),
        (Position(revision=45), True, False),
        (Position(revision=46), True, True),
        (Position(revision=40, term=2, index=51), False, False),
        (Position(revision=40, term=2, index=52), True, True),
    ],
)
def test_a_backup_is_offered_if_it_may_be_newer(position: Position, is_named: bool, is_newer: bool) -> None:
    scene = lose_wal(stopped_at(50), 2, 51, entries=5)
    survivor = choose(scene)
    origin = dataclasses.replace(position, cluster_id=survivor.origin.cluster_id)
    backup = Source("file", "the backup", revision=position.revision, origin=origin)
    compared = compare_with_backup(survivor, backup, scene.observed)
    assert (bool(compared.other_backup), compared.is_backup_newer) == (is_named, is_newer)


def test_data_with_exactly_the_named_id_wins_over_its_restore() -> None:
    scene = stopped_at(50)
    previous_id = scene.observed["etcd2"].data.cluster_id
    scene.change(1, "data", cluster_id="abc", former_ids=(previous_id,), restored=900, last_index=99)

    def choose_named(named: str) -> Source:
        return find_survivor_source(scene.observed, build_history(scene.observed), named, "/passing", 1000.0)

    for named, host, cluster_id in ((previous_id, "etcd2", previous_id), ("abc", "etcd1", "abc"), ("", "etcd1", "abc")):
        source = choose_named(named)
        assert (source.host, cluster_id in source.text) == (host, True)
    del scene.observed["etcd2"], scene.observed["etcd3"]
    assert choose_named(previous_id).host == "etcd1", "only the restore of that cluster is left"
