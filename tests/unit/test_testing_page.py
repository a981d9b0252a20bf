# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""docs/development/testing.md says which tests belong to a package."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
TABLE = (ROOT / "docs" / "development" / "testing.md").read_text().partition("| after a change in |")[2]
ROWS = [[cell.strip() for cell in row.split("|")[1:4]] for row in TABLE.splitlines()[2:]]


@pytest.mark.parametrize(("column", "directory"), [(1, "integration"), (2, "system")])
def test_each_file_with_tests_belongs_to_a_package(column: int, directory: str) -> None:
    files = {path.stem[len("test_") :] for path in (ROOT / "tests" / directory).glob("test_*.py")}
    listed = {name for row in ROWS for name in row[column].split(", ") if name}
    assert files - listed == set(), "Add them to the table in docs/development/testing.md"
    assert listed - files == set(), "Remove them from the table in docs/development/testing.md"


def test_the_packages_exist() -> None:
    names = [name for row in ROWS for name in re.findall("`(.+?)`", row[0])]
    assert [name for name in names if not [*ROOT.glob(name), *ROOT.glob(f"plugins/**/{name}*")]] == []
