# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Random sequences of restores, failovers, drills and losses never confuse production with another cluster."""

from __future__ import annotations

import os

import pytest

from ansible_collections.quorum.etcd.tests.unit.simulations.history_world import World

STEPS = 8
SEEDS_PER_TEST = 500
BLOCKS = 40 if "SOAK" in os.environ else 4


@pytest.mark.long
@pytest.mark.parametrize("block", range(BLOCKS))
def test_production_keeps_its_own_history(block: int) -> None:
    for seed in range(block * SEEDS_PER_TEST, (block + 1) * SEEDS_PER_TEST):
        world = World(seed)
        try:
            for _number in range(STEPS):
                world.take_step()
        except AssertionError as error:
            command = f"SOAK=1 pytest '{__file__}::test_production_keeps_its_own_history[{block}]'"
            raise AssertionError(f"Seed {seed} failed after {world.steps}: {error}. To repeat: {command}") from error
