# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares whole runs of the role with the files in ``records``. With ``REWRITE_SAMPLES=1``, rewrites the files."""

from __future__ import annotations

import difflib
import inspect
import os
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.unit.decisions.project import OpenProject, cache_projects
from ansible_collections.quorum.etcd.tests.unit.decisions.situations import SITUATIONS

RECORDS = Path(__file__).parent / "records"
REMEDY = "If the change is intended, run: REWRITE_SAMPLES=1 .venv/bin/python -m pytest tests/unit/decisions"


@pytest.fixture(scope="module")
def open_project(tmp_path_factory: pytest.TempPathFactory) -> OpenProject:
    return cache_projects(tmp_path_factory.mktemp("decisions").resolve())


@pytest.mark.long
@pytest.mark.parametrize("name", SITUATIONS)
def test_a_situation_leads_to_its_record(name: str, open_project: OpenProject) -> None:
    starting_point, situation = SITUATIONS[name]
    project = open_project(starting_point)
    situation(project)
    description = f"{inspect.getdoc(starting_point)}\n{inspect.getdoc(situation)}"
    lines = [*(f"# {line}".rstrip() for line in description.splitlines()), *project.record]
    path = RECORDS / f"{name}.txt"
    if "REWRITE_SAMPLES" in os.environ:
        path.write_text("\n".join([*lines, ""]), encoding="utf-8")
    recorded = path.read_text(encoding="utf-8").splitlines() if path.exists() else []
    if lines != recorded:
        difference = difflib.unified_diff(recorded, lines, path.name, "this run", lineterm="")
        pytest.fail("\n".join([*difference, REMEDY]), pytrace=False)


def test_each_record_has_a_situation() -> None:
    assert {path.stem for path in RECORDS.iterdir()} <= SITUATIONS.keys()
