# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Random sequences of restores, failovers, drills and losses never confuse production with another cluster."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.tools.soak_cases import soak_except
from ansible_collections.quorum.etcd.tests.unit.simulations.history_world import World

STEPS = 8
SEEDS_PER_TEST = 500


@pytest.mark.long
@pytest.mark.parametrize("block", soak_except(range(8), range(4)))
def test_production_keeps_its_own_history(base_seed: int, block: int) -> None:
    first_seed = base_seed + block * SEEDS_PER_TEST
    for seed in range(first_seed, first_seed + SEEDS_PER_TEST):
        world = World(seed)
        try:
            for _number in range(STEPS):
                world.take_step()
        except AssertionError as error:
            command = f"pytest --soak --seed={base_seed} '{__file__}::test_production_keeps_its_own_history[{block}]'"
            raise AssertionError(f"Seed {seed} failed after {world.steps}: {error}. To repeat: {command}") from error
