# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that runs that observe only some hosts do no harm, and do not report a failure as a success.

A failed test prints a history, which ``play(SEED, HISTORY)`` reproduces. See ``hidden_world``.
"""

from __future__ import annotations

import collections
import os
import random
import tempfile
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._rollout import drain as _absence
from ansible_collections.quorum.etcd.tests.unit.simulations.hidden_world import RULES, Event, HiddenWorld

# An event, its host and a parameter.
KINDS = ["site", "site", "grow", "slices", "copy", "move_data", "move_repository", "lose_machines", "reboot", "restore"]
KINDS += ["lose_machines", "restore", "restore_latest", "outage", "reinstall", "operate", "hide", "hide", "show"]
DECISIONS = ["bootstrap", "converge", "nothing", "cold-start", "refused", "back", "not back", "restored"]
DECISIONS += ["not restored", "stored", "not stored", "operated", "not operated", "asked"]


def play(seed: int, history: t.Iterable[Event]) -> HiddenWorld:
    with (
        tempfile.TemporaryDirectory() as directory,
        mock.patch.object(os, "fsync"),
        mock.patch.object(_absence, "set_drained"),
    ):
        world = HiddenWorld(Path(directory), seed)
        world.play(history)
    return world


def generate(seed: int) -> list[Event]:
    chance = random.Random(seed)
    begun: list[Event] = [("site", 0, 0)] if chance.randint(0, 4) else []
    length = chance.randint(2, 8)
    return begun + [(chance.choice(KINDS), chance.randint(0, 3), chance.randint(0, 59)) for _number in range(length)]


def without_the_rest(seed: int, history: list[Event], rule: str) -> str:
    """Remove the events that are not needed to break the rule, and return a message with the shortened history."""
    position = 0
    while position < len(history):
        shorter = history[:position] + history[position + 1 :]
        if rule in play(seed, shorter).broken:
            history = shorter
        else:
            position += 1
    return f"{play(seed, history).broken[rule]}: play({seed}, {history})"


class Outcome(t.NamedTuple):
    """The first history that breaks each rule, and how often the runs made each decision."""

    broken: dict[str, tuple[int, list[Event]]]
    decisions: t.Counter[str]


@pytest.fixture(scope="module")
def history_count(*, is_soak: bool) -> int:
    return 600 if is_soak else 150


@pytest.fixture(scope="module")
def outcome(base_seed: int, history_count: int) -> Outcome:
    found = Outcome({}, collections.Counter())
    for seed in range(base_seed, base_seed + history_count):
        history = generate(seed)
        world = play(seed, history)
        found.decisions.update(world.decisions)
        for rule in world.broken:
            found.broken.setdefault(rule, (seed, history))
    return found


@pytest.mark.long
@pytest.mark.parametrize("rule", RULES)
def test_a_safety_rule_holds_whichever_hosts_are_hidden(outcome: Outcome, rule: str) -> None:
    failing = outcome.broken.get(rule)
    assert failing is None, f"{RULES[rule]}. {without_the_rest(*failing, rule)}"


@pytest.mark.long
def test_the_histories_cover_every_decision(outcome: Outcome, history_count: int) -> None:
    rare = [decision for decision in DECISIONS if outcome.decisions[decision] < history_count // 40]
    assert not rare, outcome.decisions
