# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how remedies are found in the source code, and matched with the tests that follow them."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ValidationError
from ansible_collections.quorum.etcd.tests.unit.support.written_remedies import (
    Remedy,
    find_unfollowed,
    texts_in,
    written_in,
)

PASSED_ON = """
def loop(names):
    rows = (("a", "Stop a."), *names, ("b", "Stop b."))
    for name, remedy in rows:
        yield ValidationError(name, "runs.", remedy)

def nested():
    def error(problem, remedy=""):
        return ValidationError("x", problem, remedy)
    return [error("is old.", "Update it."), error("is new.")]

def check(text):
    return ("is empty.", "Set it.") if not text else None

def several(name, text):
    problem = check(text)
    if problem is None:
        problem = "is long.", "Shorten it."
    yield ValidationError(name, *problem)
    yield ValidationError(name, *CHECKS[name](text))
"""


@pytest.mark.parametrize(
    ("written", "printed", "unfollowed"),
    [
        (["Set \0 to 1."], ["Set size to 1. Or wait."], 0),
        (["Set \0 to 1."], ["Do something else."], 1),
        (["Wait.", "Wait."], ["Wait."], 1),
        (["Wait.", "Wait."], ["Wait.", "Wait."], 0),
        (["Wait.", "Wait. Then run again."], ["Wait. Then run again."], 1),
        (["Wait.", "Run again."], ["Wait. Run again."], 0),
    ],
)
def test_each_written_remedy_needs_its_own_case(written: list[str], printed: list[str], unfollowed: int) -> None:
    cases = [(remedy, str(number)) for number, remedy in enumerate(printed)]
    assert len(find_unfollowed(cases, [Remedy("modules/kv.py", text) for text in written])) == unfollowed


def test_the_remedy_of_a_module_is_found() -> None:
    assert len(written_in("modules/kv_info.py")) == 1


def test_remedies_that_are_passed_on_are_found() -> None:
    def check_table(text: str) -> None:
        """Stand in for the function of the same name in the source text ``table``."""

    table = 'def check_table(text):\n    return "is odd.", "Even it."\n'
    found = texts_in(PASSED_ON + table, {"ValidationError": ValidationError, "CHECKS": {"a": check_table}})
    assert sorted(found) == ["Even it.", "Set it.", "Shorten it.", "Stop a.", "Stop b.", "Update it."]
