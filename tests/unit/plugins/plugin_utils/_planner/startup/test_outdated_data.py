# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Outdated disks never outvote a newer disk."""

from __future__ import annotations

import dataclasses
import itertools

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedSalvage
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.hosts.kept_disks import (
    all_reimaged,
    disk_ahead_of_quorum,
    disk_of_former_sole_voter,
    disk_of_removed_member,
    end_wals,
    one_reimaged,
    reimage,
    two_outdated,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, steps_of

OUTDATED = {"data-outdated/majority"}


def list_starting_hosts(scene: Scene) -> list[str]:
    return sorted(step.host for step in steps_of(scene.plan()))


def with_learner(scene: Scene, number: int) -> Scene:
    voter_ids = tuple(member_id for other, member_id in scene.ids.items() if other != number)
    return scene.change_all("data", voter_ids=voter_ids)


@pytest.mark.parametrize("keeps_addresses", [False, True])
def test_commit_beyond_a_majority_is_refused_despite_the_consent(*, keeps_addresses: bool) -> None:
    scene = two_outdated().set_desired(0) if keeps_addresses else two_outdated()
    assert scene.refusal_cases() == OUTDATED


def test_machines_that_were_reset_to_an_image_are_refused() -> None:
    assert end_wals(Scene().down(1, 2, 3), (50, 49), (10, 9), (10, 9)).refusal_cases() == OUTDATED


def test_standby_shows_that_all_voters_are_outdated() -> None:
    scene = with_learner(end_wals(all_reimaged(4), (10, 9), (10, 9), (10, 9), (50, 49)), 4)
    scene.desired[3] = dataclasses.replace(scene.desired[3], stands_by=True)
    assert scene.refusal_cases() == OUTDATED


def test_wal_beside_a_damaged_database_counts() -> None:
    scene = two_outdated().change(1, "data", salvage=ObservedSalvage("the database is missing"))
    assert scene.refusal_cases() == OUTDATED


def test_disk_from_before_the_cluster_has_grown_is_refused() -> None:
    scene = end_wals(all_reimaged(), (50, 49), (50, 49), (10, 9))
    assert scene.change(3, "data", voter_ids=(scene.ids[3],)).refusal_cases() == OUTDATED


def test_disk_of_a_removed_member_is_refused() -> None:
    assert disk_of_removed_member().refusal() == {"data-outdated": ["etcd4"]}


def test_uncommitted_removal_causes_no_refusal() -> None:
    scene = disk_of_removed_member()
    assert list_starting_hosts(scene.change_all("data", voter_ids=tuple(scene.ids.values()))) == [
        "etcd1",
        "etcd2",
        "etcd3",
    ]


@pytest.mark.parametrize("keeps_addresses", [False, True])
@pytest.mark.parametrize("ends", list(itertools.permutations([(50, 10), (10, 9), (9, 8)])))
def test_exactly_a_quorum_starts_with_the_newest_wal(
    ends: tuple[tuple[int, int], ...], *, keeps_addresses: bool
) -> None:
    """The newest WAL has uncommitted entries, or etcd has not stored their commit."""
    scene = end_wals(all_reimaged().set_desired(0) if keeps_addresses else all_reimaged(), *ends)
    hosts = list_starting_hosts(scene)
    assert len(hosts) == 2
    assert f"etcd{ends.index((50, 10)) + 1}" in hosts


def test_newest_term_counts_before_the_longest_wal() -> None:
    scene = end_wals(all_reimaged(), (50, 9), (40, 9), (10, 9)).change(3, "data", last_term=3)
    assert list_starting_hosts(scene) == ["etcd1", "etcd3"]


def test_running_voter_is_part_of_the_quorum() -> None:
    scene = end_wals(reimage(Scene().down(2, 3), 2, 3), (9, 8), (10, 9), (11, 10))
    scene.options = all_reimaged().options
    assert list_starting_hosts(scene) == ["etcd1", "etcd3"]


def test_learner_is_not_part_of_the_quorum() -> None:
    scene = with_learner(end_wals(all_reimaged(4), (11, 10), (10, 9), (9, 8), (11, 10)), 4)
    assert list_starting_hosts(scene) == ["etcd1", "etcd2"]


def test_lagging_learner_is_not_part_of_an_outdated_majority() -> None:
    scene = with_learner(end_wals(all_reimaged(), (50, 49), (10, 9), (10, 9)), 3)
    assert list_starting_hosts(scene) == ["etcd1", "etcd2"]


def test_kept_disk_does_not_follow_a_quorum_that_lacks_its_commits() -> None:
    assert disk_ahead_of_quorum().refusal_cases() == {"data-outdated/quorum"}


def test_kept_disk_with_uncommitted_entries_follows_a_quorum() -> None:
    assert list_starting_hosts(one_reimaged().change(3, "data", last_index=50)) == ["etcd3"]


def test_disk_of_a_former_sole_voter_does_not_start_beside_a_quorum() -> None:
    assert disk_of_former_sole_voter().refusal_cases() == {"data-outdated/fewer-voters"}


@pytest.mark.parametrize("voter_count", [3, 5])
def test_kept_disks_start_beside_a_quorum_unless_they_are_a_quorum_of_their_own(voter_count: int) -> None:
    scene = Scene(5)
    scene.world.shows_silent_peers = True
    reimage(scene.down(1, 2), 1, 2).change_all("data", voter_ids=tuple(scene.ids.values())[:voter_count])
    if voter_count == 3:
        assert scene.refusal_cases() == {"data-outdated/fewer-voters"}
    else:
        assert list_starting_hosts(scene) == ["etcd1", "etcd2"]
