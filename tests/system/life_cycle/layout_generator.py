# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Draws layouts: for a single sequence, and for a set of sequences that covers every pair of values."""

from __future__ import annotations

import collections
import dataclasses
import enum
import itertools
import random
import typing as t

from .layout import VALUES, Deployment, Layout, Tls
from .sequence import Sequence, Step, Topology, suits_layout

_Pair = tuple[enum.Enum, enum.Enum]

_SETBACK_PROBABILITY = 0.01
_CHEAPEST_VALUES = (Deployment.SYSTEMD, Tls.NONE)


def random_layout(topology: Topology, steps: t.Sequence[Step], seed: int) -> Layout:
    """Draw one of the layouts that suit the topology and the steps."""
    chance = random.Random(f"layout {seed}")
    while True:
        values: list[t.Any] = [chance.choice(list(type(default))) for default in Layout()]
        if suits_layout(topology, steps, Layout(*values)):
            return Layout(*values)


def with_covering_layouts(sequences: t.Sequence[Sequence], seed: int, max_attempts: int = 100_000) -> list[Sequence]:
    """Change the sequences' layouts so that each valid pair of values occurs. A topology counts as a value.

    Containers and TLS make each run slower, so a sequence keeps them only if they contribute a pair.

    :raises ValueError: the search has not covered all pairs.
    """
    chance = random.Random(seed)
    coverage = _Coverage(sequences)
    required = _count_valid_pairs()
    attempts = itertools.count(1)
    while coverage.pair_count < required:
        if next(attempts) > max_attempts:
            raise ValueError(f"the layouts cover only {coverage.pair_count} of {required} pairs")
        # Accepting some changes for the worse keeps the search from getting stuck.
        allowed_loss = int(chance.random() < _SETBACK_PROBABILITY)
        coverage.try_value(chance.randrange(len(sequences)), chance.choice(VALUES), allowed_loss)

    for value, index in itertools.product(_CHEAPEST_VALUES, range(len(sequences))):
        coverage.try_value(index, value, allowed_loss=0)
    return coverage.sequences


class _Coverage:
    """Sequences, and how often each pair of values occurs in them."""

    def __init__(self, sequences: t.Sequence[Sequence]) -> None:
        self.sequences = list(sequences)
        self._counts = collections.Counter(
            pair for sequence in sequences for pair in _pairs(sequence.topology, sequence.layout)
        )

    @property
    def pair_count(self) -> int:
        """The number of different pairs."""
        return len(self._counts)

    def try_value(self, index: int, value: enum.Enum, allowed_loss: int) -> None:
        """Give a sequence's layout a value, unless that is invalid or lowers ``pair_count`` by more than allowed."""
        sequence = self.sequences[index]
        layout = sequence.layout.with_value(value)
        if layout == sequence.layout or not suits_layout(sequence.topology, sequence.steps, layout):
            return
        previous_count = self.pair_count
        self._exchange(sequence.topology, sequence.layout, layout)
        if previous_count - self.pair_count <= allowed_loss:
            self.sequences[index] = dataclasses.replace(sequence, layout=layout)
        else:
            self._exchange(sequence.topology, layout, sequence.layout)

    def _exchange(self, topology: Topology, old: Layout, new: Layout) -> None:
        self._counts.update(_pairs(topology, new))
        for pair in _pairs(topology, old):
            self._counts[pair] -= 1
            if not self._counts[pair]:
                del self._counts[pair]


def _pairs(topology: Topology, layout: Layout) -> t.Iterator[_Pair]:
    return itertools.combinations((topology, *layout), 2)


def _count_valid_pairs() -> int:
    layouts = {Layout().with_value(first).with_value(second) for first, second in itertools.combinations(VALUES, 2)}
    valid = [(topology, layout) for topology in Topology for layout in layouts if suits_layout(topology, (), layout)]
    return len({pair for topology, layout in valid for pair in _pairs(topology, layout)})
