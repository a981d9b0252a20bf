# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Generates life cycles: single random sequences, and a set of sequences that covers the risky pairs of steps."""

from __future__ import annotations

import collections
import itertools
import random
import typing as t

from .layout import parse_layout
from .layout_generator import random_layout, with_covering_layouts
from .sequence import LOSSES, Sequence, Step, Topology, is_possible

Pair = tuple[Step, Step]
Goal = Pair | Step

STEPS_PER_SEQUENCE = 8
SOAK_SEED = 1

_FULL_RESTORES = (
    Step.RESTORE_LATEST,
    Step.RESTORE_TIME,
    Step.RESTORE_RESTIC,
    Step.RESTORE_RESTIC_TIME,
    Step.RESTORE_FILE,
    Step.RESTORE_SURVIVORS,
)
_RESTORES = (*_FULL_RESTORES, Step.RESTORE_KEYS)
_SIDE_CHANGES = (Step.SWITCHOVER, Step.FAILOVER, Step.RETURN_LOST_SIDE)
_DRILLS = (Step.DECLARED_DRILL, Step.UNDECLARED_DRILL, Step.UNDECLARED_DRILL_BY_ID)
ROUTINE_STEPS = (Step.UPGRADE, Step.ROTATE_CA, Step.POWER_CUT, Step.REPLACE_MEMBER, Step.CHANGE_SETTING, Step.BACKUP)

REQUIRED_PAIRS: tuple[Pair, ...] = (
    *itertools.product((*_FULL_RESTORES, *LOSSES, *_SIDE_CHANGES), _RESTORES),
    (Step.FAILOVER, Step.LOSE_ALL_NEW_ADDRESSES),
    (Step.SWITCHOVER, Step.LOSE_ALL_SAME_ADDRESSES),
    # A drill shares only the repository with its original.
    *itertools.product(_DRILLS, LOSSES),
    (Step.DECLARED_DRILL, Step.RESTORE_RESTIC_TIME),
    (Step.UNDECLARED_DRILL_BY_ID, Step.RESTORE_RESTIC_TIME),
    (Step.UNDECLARED_DRILL_BY_ID, Step.RESTORE_RESTIC),
    # These steps free an address, which the drill then uses.
    (Step.LOSE_ALL_NEW_ADDRESSES, Step.UNDECLARED_DRILL),
    (Step.REBUILD_LOST_SIDE, Step.UNDECLARED_DRILL_BY_ID),
)
"""The pairs of steps that directly follow each other in at least one of the covering sequences."""

_NEEDED: dict[Goal, int] = {**dict.fromkeys(REQUIRED_PAIRS, 1), **dict.fromkeys(ROUTINE_STEPS, 3)}
_RARE_PAIRS = [pair for pair in REQUIRED_PAIRS if pair[0] in (Step.RETURN_LOST_SIDE, Step.REBUILD_LOST_SIDE)]
_TOPOLOGIES = (*[Topology.THREE_MEMBERS] * 5, *[Topology.TWO_DATACENTERS] * 9, *[Topology.ONE_MEMBER] * 6)
_INSERTIONS = (*[(step,) for step in Step] * 4, *REQUIRED_PAIRS)
_SETBACK_PROBABILITY = 0.0002


def parse_sequence(text: str) -> Sequence:
    """Parse ``TOPOLOGY:SEED:STEP,STEP,…:LAYOUT``. The seed decides the steps or the layout if they are omitted.

    :raises ValueError: the text is malformed, or a step is not possible.
    """
    topology_name, _colon, rest = text.partition(":")
    seed_text, _colon, rest = rest.partition(":")
    step_names, _colon, layout_text = rest.partition(":")
    topology, seed = Topology(topology_name), int(seed_text)
    steps = tuple(map(Step, step_names.split(","))) if step_names else random_sequence(topology, seed).steps
    layout = parse_layout(layout_text) if layout_text else random_layout(topology, steps, seed)
    return Sequence(topology, seed, steps, layout)


def random_sequence(topology: Topology, seed: int) -> Sequence:
    """Generate a sequence in which all possible steps and layouts are equally likely."""
    return _with_random_layout(topology, seed, _completed(topology, (), random.Random(seed)))


def _with_random_layout(topology: Topology, seed: int, steps: tuple[Step, ...]) -> Sequence:
    return Sequence(topology, seed, steps, random_layout(topology, steps, seed))


def _completed(topology: Topology, beginning: t.Sequence[Step], chance: random.Random) -> tuple[Step, ...]:
    """Append random steps until the sequence has its full length."""
    steps = list(beginning)
    while len(steps) < STEPS_PER_SEQUENCE:
        steps.append(chance.choice([step for step in Step if is_possible(topology, [*steps, step])]))
    return tuple(steps)


def covering_sequences(seed: int) -> list[Sequence]:
    """Generate 20 sequences that together contain all ``REQUIRED_PAIRS``, and every routine step several times.

    The pairs barely fit into the sequences, so random sequences are improved by a local search, which takes seconds.
    The sequences' layouts contain every pair of values.
    """
    chance = random.Random(seed)
    plans = _initial_plans(chance)
    counts = collections.Counter(goal for steps in plans for goal in _goals(steps))
    shortfall = sum(max(0, needed - counts[goal]) for goal, needed in _NEEDED.items())

    while shortfall:
        index = chance.randrange(len(plans))
        old, new = plans[index], _mutated(plans[index], chance)
        if not is_possible(_TOPOLOGIES[index], new):
            continue
        increase = _exchange_goals(counts, old, new)
        # Accepting some changes for the worse keeps the search from getting stuck.
        is_acceptable = increase <= 0 or chance.random() < _SETBACK_PROBABILITY**increase
        if is_acceptable and all(counts[pair] for pair in _RARE_PAIRS):
            plans[index] = new
            shortfall += increase
        else:
            _exchange_goals(counts, new, old)

    sequences = [
        _with_random_layout(_TOPOLOGIES[index], 100 * seed + index + 1, steps) for index, steps in enumerate(plans)
    ]
    return with_covering_layouts(sequences, seed)


def _initial_plans(chance: random.Random) -> list[tuple[Step, ...]]:
    """Generate the steps for each of ``_TOPOLOGIES``, including ``_RARE_PAIRS``, which the search rarely finds."""
    restores = zip(*(chance.sample(_RESTORES, len(_RESTORES)) for _change in _SIDE_CHANGES))
    beginnings: list[tuple[Step, ...]] = [
        (Step.FAILOVER, first, Step.RETURN_LOST_SIDE, second, Step.SWITCHOVER, third)
        for first, second, third in restores
    ]
    beginnings.append((Step.FAILOVER, Step.REBUILD_LOST_SIDE, Step.UNDECLARED_DRILL_BY_ID))
    remaining = iter(beginnings)
    return [
        _completed(topology, next(remaining, ()) if topology is Topology.TWO_DATACENTERS else (), chance)
        for topology in _TOPOLOGIES
    ]


def _goals(steps: t.Sequence[Step]) -> list[Goal]:
    """Return what the steps contribute. A routine step only counts if another step can show its consequences."""
    return [goal for goal in (*itertools.pairwise(steps), *steps[:-1]) if goal in _NEEDED]


def _exchange_goals(counts: t.Counter[Goal], old: t.Sequence[Step], new: t.Sequence[Step]) -> int:
    """Update ``counts`` for a changed sequence, and return by how much the shortfall has increased."""
    increase = 0
    for goal in _goals(old):
        counts[goal] -= 1
        increase += counts[goal] < _NEEDED[goal]
    for goal in _goals(new):
        increase -= counts[goal] < _NEEDED[goal]
        counts[goal] += 1
    return increase


def _mutated(steps: tuple[Step, ...], chance: random.Random) -> tuple[Step, ...]:
    """Remove one or two adjacent steps, and insert as many other steps at a random position."""
    inserted = chance.choice(_INSERTIONS)
    start = chance.randrange(len(steps) - len(inserted) + 1)
    rest = steps[:start] + steps[start + len(inserted) :]
    position = chance.choice([start, chance.randint(0, len(rest))])
    return (*rest[:position], *inserted, *rest[position:])
