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

from .layout import VALUES, Layout
from .sequence import Sequence, Step, Topology, suits_layout

_Pair = t.Tuple[enum.Enum, enum.Enum]

_SETBACK_PROBABILITY = 0.01


def random_layout(steps: t.Sequence[Step], seed: int) -> Layout:
    """Draw one of the layouts in which the steps are possible."""
    chance = random.Random(f"layout {seed}")
    while True:
        values: list[t.Any] = [chance.choice(list(type(default))) for default in Layout()]
        if suits_layout(steps, Layout(*values)):
            return Layout(*values)


def with_covering_layouts(sequences: t.Sequence[Sequence], seed: int) -> list[Sequence]:
    """Change single values of the sequences' layouts until each pair of values occurs. A topology counts as a value."""
    chance = random.Random(seed)
    result = list(sequences)
    counts = collections.Counter(pair for sequence in result for pair in _pairs(sequence.topology, sequence.layout))
    required = sum(type(first) is not type(second) for first, second in itertools.combinations((*Topology, *VALUES), 2))

    while len(counts) < required:
        index = chance.randrange(len(result))
        sequence = result[index]
        layout = sequence.layout.with_value(chance.choice(VALUES))
        if not suits_layout(sequence.steps, layout):
            continue
        new_counts = counts - _pairs(sequence.topology, sequence.layout) + _pairs(sequence.topology, layout)
        # Accepting some changes for the worse keeps the search from getting stuck.
        if chance.random() < _SETBACK_PROBABILITY ** (len(counts) - len(new_counts)):
            result[index] = dataclasses.replace(sequence, layout=layout)
            counts = new_counts
    return result


def _pairs(topology: Topology, layout: Layout) -> t.Counter[_Pair]:
    return collections.Counter(itertools.combinations((topology, *layout), 2))
