# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs sequences of changes, failures and recoveries on one cluster.

See "Life-cycle test" in docs/development/testing.md.
"""

from __future__ import annotations

import os
import shlex

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import ROOT
from ansible_collections.quorum.etcd.tests.system.life_cycle.generator import (
    SOAK_SEED,
    covering_sequences,
    parse_sequence,
)
from ansible_collections.quorum.etcd.tests.system.life_cycle.runner import Runner
from ansible_collections.quorum.etcd.tests.system.life_cycle.sequence import Sequence
from ansible_collections.quorum.etcd.tests.system.life_cycle.world import COLLECTIONS_VARIABLE

SEQUENCES_VARIABLE = "LIFE_CYCLE"
SHORT_SEQUENCE = "two-datacenters:1:failover,return-lost-side,restore-latest,switchover:wal-inside,data-linked"


def selected_sequences(config: pytest.Config) -> list[Sequence]:
    if SEQUENCES_VARIABLE in os.environ:
        return [parse_sequence(text) for text in os.environ[SEQUENCES_VARIABLE].split()]
    if config.getoption("soak"):
        return covering_sequences(SOAK_SEED + config.getoption("seed"))
    return [parse_sequence(SHORT_SEQUENCE)]


def sequence_id(sequence: Sequence) -> str:
    return f"{sequence.topology.value}-{sequence.seed}"


def command_to_repeat(sequence: Sequence) -> str:
    variables = {SEQUENCES_VARIABLE: str(sequence), COLLECTIONS_VARIABLE: os.environ.get(COLLECTIONS_VARIABLE)}
    assignments = " ".join(f"{name}={shlex.quote(value)}" for name, value in variables.items() if value)
    return f"{assignments} .venv/bin/python -m pytest -s tests/system/life_cycle/test_life_cycle.py"


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    metafunc.parametrize("sequence", selected_sequences(metafunc.config), ids=sequence_id)


def test_a_sequence_of_operations_keeps_exactly_the_expected_keys(
    sequence: Sequence, request: pytest.FixtureRequest
) -> None:
    directory = ROOT / ".cache" / "logs" / "life-cycle" / request.node.callspec.id

    failures = Runner(sequence, directory).run()

    if failures:
        lines = [*failures, f"Logs: {directory}", f"To repeat: {command_to_repeat(sequence)}"]
        pytest.fail("\n".join(lines), pytrace=False)
