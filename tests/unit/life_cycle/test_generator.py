# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The sequences of the life-cycle test are possible, can be repeated, and cover the risky pairs of steps."""

from __future__ import annotations

import collections
import itertools

import pytest

from ansible_collections.quorum.etcd.tests.system.life_cycle.generator import (
    ROUTINE_STEPS,
    SOAK_SEED,
    covering_sequences,
    parse_sequence,
    random_sequence,
)
from ansible_collections.quorum.etcd.tests.system.life_cycle.sequence import Sequence, Step, Topology

RESTORES = [step for step in Step if step.value.startswith("restore-")]
LOSSES = [Step.LOSE_ALL_SAME_ADDRESSES, Step.LOSE_ALL_NEW_ADDRESSES]


@pytest.fixture(scope="module")
def soak() -> list[Sequence]:
    return covering_sequences(SOAK_SEED)


def adjacent_pairs(sequences: list[Sequence]) -> set[tuple[Step, Step]]:
    return {pair for sequence in sequences for pair in zip(sequence.steps, sequence.steps[1:])}


@pytest.mark.long
class TestSoak:
    def test_it_has_20_sequences_of_8_steps_in_all_topologies(self, soak: list[Sequence]) -> None:
        assert [len(sequence.steps) for sequence in soak] == [8] * 20
        assert len({sequence.seed for sequence in soak}) == 20
        assert {sequence.topology for sequence in soak} == set(Topology)

    def test_every_restore_follows_every_change_of_identity_or_side(self, soak: list[Sequence]) -> None:
        full_restores = [step for step in RESTORES if step is not Step.RESTORE_KEYS]
        changes = [*full_restores, *LOSSES, Step.SWITCHOVER, Step.FAILOVER, Step.RETURN_LOST_SIDE]
        assert set(itertools.product(changes, RESTORES)) - adjacent_pairs(soak) == set()

    def test_every_loss_of_all_machines_follows_every_drill(self, soak: list[Sequence]) -> None:
        drills = [step for step in Step if "drill" in step.value]
        assert set(itertools.product(drills, LOSSES)) - adjacent_pairs(soak) == set()

    def test_every_step_has_a_step_after_it(self, soak: list[Sequence]) -> None:
        counts = collections.Counter(step for sequence in soak for step in sequence.steps[:-1])
        assert set(counts) == set(Step)
        assert min(counts[step] for step in ROUTINE_STEPS) >= 3


@pytest.mark.parametrize("topology", Topology)
def test_a_sequence_can_be_repeated_from_its_seed_or_its_text(topology: Topology) -> None:
    sequence = random_sequence(topology, 7)
    assert parse_sequence(f"{topology.value}:7") == sequence
    assert parse_sequence(str(sequence)) == sequence
    assert random_sequence(topology, 8).steps != sequence.steps


@pytest.mark.parametrize(
    "text",
    [
        "one-member:1:replace-member",
        "three-members:1:switchover",
        "one-member:1:upgrade,upgrade,upgrade",
        "two-datacenters:1:return-lost-side",
        "two-datacenters:1:failover,failover",
        "two-datacenters:1:failover,lose-all-new-addresses,return-lost-side",
        "two-datacenters:1:no-such-step",
        "two-datacenters",
        "no-such-topology:1",
    ],
)
def test_an_impossible_sequence_is_rejected(text: str) -> None:
    with pytest.raises(ValueError, match=r".+"):
        parse_sequence(text)


def test_a_sequence_that_rotates_the_ca_has_tls() -> None:
    assert parse_sequence("one-member:1:backup,rotate-ca").has_tls
    assert not parse_sequence("one-member:1:backup").has_tls
