# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The sequences of the life-cycle test are possible, can be repeated, and cover pairs of steps and of layout values."""

from __future__ import annotations

import collections
import enum
import itertools
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.life_cycle.generator import (
    ROUTINE_STEPS,
    SOAK_SEED,
    covering_sequences,
    parse_sequence,
    random_sequence,
)
from ansible_collections.quorum.etcd.tests.system.life_cycle.layout import Bootstrap, Data, Deployment, Layout, Tls
from ansible_collections.quorum.etcd.tests.system.life_cycle.layout_generator import with_covering_layouts
from ansible_collections.quorum.etcd.tests.system.life_cycle.sequence import Sequence, Step, Topology

RESTORES = [step for step in Step if step.value.startswith("restore-")]
LOSSES = [Step.LOSE_ALL_SAME_ADDRESSES, Step.LOSE_ALL_NEW_ADDRESSES]


@pytest.fixture(scope="module")
def soak() -> list[Sequence]:
    return covering_sequences(SOAK_SEED)


def adjacent_pairs(sequences: list[Sequence]) -> set[tuple[Step, Step]]:
    return {pair for sequence in sequences for pair in zip(sequence.steps, sequence.steps[1:])}


def missing_pairs_of_values(sequences: list[Sequence]) -> set[tuple[enum.Enum, enum.Enum]]:
    choices: list[t.Iterable[enum.Enum]] = [Topology, *(type(default) for default in Layout())]
    required = {pair for two_choices in itertools.combinations(choices, 2) for pair in itertools.product(*two_choices)}
    required -= {(Topology.TWO_DATACENTERS, Bootstrap.DISCOVERY), (Topology.TWO_DATACENTERS, Bootstrap.DNS)}
    rows = [(sequence.topology, *sequence.layout) for sequence in sequences]
    return required - {pair for row in rows for pair in itertools.combinations(row, 2)}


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

    def test_the_layouts_contain_every_pair_of_values(self, soak: list[Sequence]) -> None:
        assert missing_pairs_of_values(soak) == set()

    @pytest.mark.parametrize("seed", range(2, 7))
    def test_other_seeds_give_other_layouts_with_every_pair(self, soak: list[Sequence], seed: int) -> None:
        # Random steps stand in for the covering steps, whose search takes seconds for each seed.
        drawn = [random_sequence(sequence.topology, 100 * seed + index) for index, sequence in enumerate(soak)]
        covering = with_covering_layouts(drawn, seed)
        assert missing_pairs_of_values(drawn) != set()
        assert missing_pairs_of_values(covering) == set()
        assert [sequence.steps for sequence in covering] == [sequence.steps for sequence in drawn]
        assert [sequence.layout for sequence in covering] != [sequence.layout for sequence in soak]


@pytest.mark.parametrize("topology", Topology)
def test_a_sequence_can_be_repeated_from_its_seed_or_its_text(topology: Topology) -> None:
    sequence = random_sequence(topology, 7)
    assert parse_sequence(f"{topology.value}:7") == sequence
    assert parse_sequence(str(sequence)) == sequence
    assert random_sequence(topology, 8).steps != sequence.steps
    assert random_sequence(topology, 8).layout != sequence.layout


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
        "one-member:1:backup:no-such-value",
        "one-member:1:rotate-ca:tls-none",
        "two-datacenters:1:backup:dns",
        "two-datacenters",
        "no-such-topology:1",
    ],
)
def test_an_impossible_sequence_is_rejected(text: str) -> None:
    with pytest.raises(ValueError, match=r".+"):
        parse_sequence(text)


def test_a_sequence_that_rotates_the_ca_has_tls() -> None:
    drawn = {parse_sequence(f"one-member:{seed}:backup,rotate-ca").layout.tls for seed in range(30)}
    assert drawn == {Tls.MANAGED, Tls.OWN}


def test_too_few_sequences_for_all_pairs_are_rejected() -> None:
    with pytest.raises(ValueError, match="pair"):
        with_covering_layouts([random_sequence(Topology.ONE_MEMBER, 1)], 1, max_attempts=100)


def test_a_given_layout_has_defaults_for_the_other_choices() -> None:
    sequence = parse_sequence("one-member:7::podman,data-linked,tls-own")
    assert sequence.layout == Layout(data=Data.LINKED, deployment=Deployment.PODMAN, tls=Tls.OWN)
    assert sequence.steps == parse_sequence("one-member:7").steps
