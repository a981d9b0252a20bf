# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Simulate histories of moved, copied and outdated disks. ``Cloud`` asserts that old data never becomes the cluster."""

from __future__ import annotations

import itertools
import random

import pytest

from ansible_collections.quorum.etcd.tests.unit.decisions.project import OpenProject, Project, cache_projects
from ansible_collections.quorum.etcd.tests.unit.simulations.copied_disks import (
    DESTROYED,
    RUNNING,
    STOPPED,
    Cloud,
    Job,
    create_cluster,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import Data

pytestmark = pytest.mark.long

_GATE_HISTORIES, _SOAK_HISTORIES = 5, 150


def one_member(project: Project) -> None:
    create_cluster(project, 1)


def three_members(project: Project) -> None:
    create_cluster(project, 3)


def five_members(project: Project) -> None:
    create_cluster(project, 5)


@pytest.fixture(scope="module")
def open_project(tmp_path_factory: pytest.TempPathFactory) -> OpenProject:
    return cache_projects(tmp_path_factory.mktemp("copied-disks").resolve())


@pytest.mark.parametrize("write_count", [1, 5], ids=["without a stored commit", "with a stored commit"])
def test_outdated_disks_do_not_outvote_the_intact_disk(open_project: OpenProject, write_count: int) -> None:
    cloud = Cloud(open_project(three_members))
    assert cloud.serves  # all members have caught up
    outdated_disks = [cloud.copy_disk(position) for position in (0, 1)]
    cloud.write(write_count)
    assert cloud.serves
    cloud.replace(2, cloud.copy_disk(2))
    for position, disk in enumerate(outdated_disks):
        cloud.replace(position, disk, keeps_address=True)
    run = cloud.run(Job(consents=True))
    assert (cloud.serves, run.refusal_codes) == ((True, set()) if write_count == 1 else (False, {"data-outdated"}))


def test_a_copy_does_not_start_if_the_name_of_its_original_does_not_resolve(open_project: OpenProject) -> None:
    cloud = Cloud(open_project(one_member))
    cloud.hosts.resolves_old_names = False
    cloud.replace(0, cloud.copy_disk(0), RUNNING)
    assert cloud.run(Job()).refusal_codes == {"old-machines-may-run"}
    assert cloud.run(Job(consents=True)).failures


@pytest.mark.parametrize("pushes", [True, False])
def test_a_copy_from_before_a_rollout_does_not_start(open_project: OpenProject, *, pushes: bool) -> None:
    cloud = Cloud(open_project(one_member))
    disk = cloud.copy_disk(0)
    cloud.replace(0, disk)
    cloud.run(Job(consents=True, pushes=pushes))
    assert cloud.serves
    cloud.replace(0, disk, RUNNING)
    for _attempt in range(2):
        assert cloud.run(Job(consents=pushes)).failures


def test_a_copy_behind_a_firewall_does_not_join_the_quorum_of_its_original(open_project: OpenProject) -> None:
    cloud = Cloud(open_project(three_members))
    cloud.hosts.has_firewall = True
    cloud.replace(0, cloud.copy_disk(0), RUNNING)
    assert cloud.run(Job()).refusal_codes == {"data-copied"}


def test_a_copy_does_not_start_while_its_original_is_only_stopped(open_project: OpenProject) -> None:
    cloud = Cloud(open_project(one_member))
    cloud.replace(0, cloud.copy_disk(0), STOPPED)
    cloud.run(Job())
    cloud.start_old_machines()


@pytest.mark.soak
@pytest.mark.parametrize("round_number", [0, 1])
def test_a_start_of_kept_disks_that_dies_after_any_step_is_completed(
    open_project: OpenProject, round_number: int
) -> None:
    for call_number in itertools.count():
        cloud = Cloud(open_project(three_members), call_number)
        cloud.write(3)
        for position, disk in enumerate([cloud.copy_disk(position) for position in range(3)]):
            cloud.replace(position, disk)
        if not cloud.run(Job(consents=True, dies_at=(round_number, call_number))).is_interrupted:
            break
        assert not cloud.run(Job(consents=True)).failures, call_number
        assert (cloud.serves, cloud.is_excused) == (True, False), call_number
    assert call_number > 3


def play_history(cloud: Cloud, chance: random.Random) -> None:
    """Play three random rollouts, each of which replaces some machines and runs up to two jobs."""
    positions = range(len(cloud.listed))
    copies: list[list[Data | None]] = [[] for _position in positions]
    for _rollout in range(3):
        for position in positions:
            copies[position].append(cloud.copy_disk(position))
            cloud.write(chance.choice([0, 0, 1, 3]))
        cloud.hosts.has_firewall = chance.random() < 0.3
        cloud.hosts.resolves_old_names = chance.random() < 0.5
        fates = chance.choice([[DESTROYED], [DESTROYED], [RUNNING], [STOPPED], [DESTROYED, STOPPED, RUNNING]])
        for position in chance.sample(positions, chance.choice([1, len(positions) // 2 + 1, len(positions)])):
            current, earlier = cloud.copy_disk(position), chance.choice(copies[position])
            (disk,) = chance.choices([current, earlier, None], weights=[5, 4, 1])
            cloud.replace(position, disk, chance.choice(fates), keeps_address=chance.random() < 0.4)
        for _job in range(2):
            dies_at = (chance.randint(0, 1), chance.randint(len(positions), 6 * len(positions)))
            consents = chance.random() < (0.3 if cloud.old_machines else 0.8)
            cloud.run(Job(consents, pushes=chance.random() < 0.7, dies_at=dies_at if chance.random() < 0.3 else None))
            if cloud.is_excused:
                return
            if cloud.serves:
                break
        if chance.random() < 0.3:
            cloud.start_old_machines()
    cloud.start_old_machines()


@pytest.mark.parametrize(
    "history",
    [
        pytest.param(number, marks=[pytest.mark.soak] if number >= _GATE_HISTORIES else [])
        for number in range(_SOAK_HISTORIES)
    ],
)
def test_seeded_histories_split_no_cluster_and_lose_no_write(
    open_project: OpenProject, base_seed: int, history: int
) -> None:
    seed = base_seed + history
    chance = random.Random(seed)
    starting_points = [one_member, three_members, three_members, three_members]
    starting_points += [five_members] if history >= _GATE_HISTORIES else []
    play_history(Cloud(open_project(chance.choice(starting_points)), seed), chance)
