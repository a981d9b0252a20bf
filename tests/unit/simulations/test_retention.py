# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the rules in the docstring of ``retention.py`` on months of simulated backups.

Each history alternates between trouble and calm. The world checks every deletion and every write. This file checks
that backups resume when the trouble has ended, and that they keep running while the forecast is silent.
"""

from __future__ import annotations

import dataclasses
import random
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.tests.unit.simulations.retention_world import DAY, HOUR, MIB, START, Store, World

HISTORY_SECONDS = 120 * DAY
SEEDS_PER_TEST, QUICK_TEST_COUNT, TEST_COUNT = 8, 4, 125


def grow_database(world: World, chance: random.Random) -> None:
    world.database_bytes = round(world.database_bytes * chance.uniform(1.1, 1.6))


def defragment(world: World, chance: random.Random) -> None:
    world.database_bytes = max(world.database_bytes // chance.choice([2, 5]), MIB)


def add_foreign_file(world: World, chance: random.Random) -> None:
    world.foreign_bytes += round(max(world.measure_free_bytes(), 0) * chance.choice([0.1, 0.3, 0.6, 1]))


def break_repository(world: World, chance: random.Random) -> None:
    if world.store is not None:
        world.store.is_writable, world.store.is_listable = False, chance.choice([False, True])


def add_or_replace_repository(world: World, _chance: random.Random) -> None:
    world.store = Store()


def lose_stored_data(world: World, chance: random.Random) -> None:
    if world.store is not None:
        world.store.sizes = chance.choice([{}, dict.fromkeys(world.store.sizes, 0)])


def change_retention(world: World, chance: random.Random) -> None:
    world.config = dataclasses.replace(world.config, keep_seconds=chance.choice([1, 2, 3, 7]) * DAY)


def set_clock(world: World, chance: random.Random) -> None:
    world.clock_error_seconds = chance.choice([-400 * DAY, -3 * DAY, -HOUR, HOUR, DAY, 5 * DAY, 400 * DAY])


def reboot(world: World, chance: random.Random) -> None:
    world.reboot(chance.choice([1, 4, 30]) * world.step_seconds)


def lose_witness(world: World, _chance: random.Random) -> None:
    world.can_verify = False


def take_snapshot_on_request(world: World, _chance: random.Random) -> None:
    if world.measure_free_bytes() > world.demand.snapshot_needs.verified:
        world.add_snapshot("")


EVENTS: tuple[t.Callable[[World, random.Random], None], ...] = (
    *(grow_database, defragment, add_foreign_file, add_foreign_file, change_retention, set_clock, reboot),
    *(break_repository, break_repository, add_or_replace_repository, lose_stored_data),
    *(lose_witness, take_snapshot_on_request),
)


def make_world(chance: random.Random) -> World:
    every_seconds, is_default = chance.choice([12 * HOUR, DAY]), not chance.randrange(5)
    config = BackupConfig(
        "etcd",
        every_seconds=DAY if is_default else every_seconds,
        keep_seconds=chance.choice([2, 3, 7]) * DAY,
        log_every_seconds=0 if is_default else chance.choice([0, 60, 60]),
        is_default=is_default,
    )
    store = chance.choice([None, Store()])
    world = World(config, chance.choice([1, 3]), chance.choice([5, 40, 500]) * MIB, capacity_bytes=0, store=store)
    enlarge_disk(world, chance.choice([0, 0, 1, 5]) * world.database_bytes)
    return world


def enlarge_disk(world: World, spare_bytes: int = 0) -> None:
    """Follow the finding, and add no more space than it asks for. The default's margin grows with the disk."""
    while (missing_bytes := world.count_missing_bytes()) > 0:
        world.capacity_bytes += missing_bytes
    world.capacity_bytes += spare_bytes
    assert world.count_missing_bytes() <= 0


def run(world: World, seconds: float) -> None:
    for _step in range(int(seconds // world.step_seconds)):
        world.step()


def end_trouble(world: World) -> None:
    world.foreign_bytes, world.can_verify = 0, True
    if world.store is not None:
        world.store.is_listable = world.store.is_writable = True


def list_stalled(world: World, since: int) -> list[str]:
    """Return the kinds of backups that have not succeeded since a time."""
    times = {"verified snapshots": world.verified_at}
    if world.store is not None and not world.config.is_default:
        times["uploads"] = world.stored_at
    if world.config.log_every_seconds:
        times["the archive"] = world.archived_at
    return [kind for kind, time in times.items() if time <= since]


def check_history(seed: int) -> None:
    chance = random.Random(seed)
    world = make_world(chance)
    while world.now < START + HISTORY_SECONDS:
        events = chance.sample(EVENTS, chance.randint(1, 3))
        for event in events:
            event(world, chance)
            run(world, chance.choice([0, 0.5, 2, 10]) * DAY)
        end_trouble(world)
        if world.clock_error_seconds:
            run(world, world.config.every_seconds)
            world.clock_error_seconds = 0
        enlarge_disk(world)
        names, calm_since = [event.__name__ for event in events], world.now
        run(world, 2 * world.turn_seconds)
        assert list_stalled(world, calm_since) == [], f"rule 3, after {names}"
        for _turn in range(chance.choice([1, 8])):
            is_silent, since = world.count_missing_bytes() <= 0, world.now
            run(world, world.turn_seconds)
            assert not is_silent or list_stalled(world, since) == [], f"rule 5, after {names}"


@pytest.mark.parametrize(
    "block",
    [pytest.param(block, marks=pytest.mark.soak if block >= QUICK_TEST_COUNT else ()) for block in range(TEST_COUNT)],
)
def test_histories_keep_the_rules(base_seed: int, block: int) -> None:
    first_seed = base_seed + block * SEEDS_PER_TEST
    for seed in range(first_seed, first_seed + SEEDS_PER_TEST):
        try:
            check_history(seed)
        except AssertionError as error:
            raise AssertionError(f"check_history({seed}) fails: {error}") from error
