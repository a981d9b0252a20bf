# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the comparison of plans and runs has a case for each role variable, or says why not."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.system.mistakes.plans.cases import CREATION, OMISSIONS, SAMPLE, SEQUENCES

ROOT = Path(__file__).resolve().parents[3]
ENTRY_POINTS = yaml.safe_load((ROOT / "roles" / "etcd" / "meta" / "argument_specs.yml").read_text())["argument_specs"]
VARIABLES = {name for entry_point in ENTRY_POINTS.values() for name in entry_point.get("options", {})}
NAMES_WITH_CASE = {
    name for sequence in SEQUENCES.values() for case in sequence for name in (*case.values, *case.extra_variables)
}


def test_each_variable_has_a_case_or_a_reason() -> None:
    assert VARIABLES - NAMES_WITH_CASE - set(OMISSIONS) == set(), "Update tests/system/mistakes/plans/cases.py"


def test_each_reason_applies_to_a_variable_without_a_case() -> None:
    assert set(OMISSIONS) <= VARIABLES - NAMES_WITH_CASE


def test_cases_only_name_variables_that_exist() -> None:
    assert {name for name in NAMES_WITH_CASE if name.startswith("etcd_")} <= VARIABLES


@pytest.mark.parametrize("sequence", [*SEQUENCES, *SAMPLE])
def test_each_case_of_a_sequence_has_its_own_name(sequence: str) -> None:
    """The name is the directory with the case's logs."""
    names = [case.name for case in (CREATION, *{**SEQUENCES, **SAMPLE}[sequence])]
    assert len(set(names)) == len(names)


def test_the_comparison_imports_no_code_of_the_collection() -> None:
    files = list((ROOT / "tests" / "system" / "mistakes" / "plans").glob("*.py"))
    assert files
    assert [file.name for file in files if re.search(r"(?m)^\s*(from|import) .*\bplugins\b", file.read_text())] == []
