# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests the faults that the mutation run puts into functions."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.tools.mutation.faults import compile_with_fault, find_faults

SOURCE = """
MINIMUM = 1 if 1 < 2 else 2

class Cluster:
    @staticmethod
    def has_quorum(healthy, voters):
        return healthy > voters / 2
"""


@pytest.mark.parametrize(
    ("statement", "replacements"),
    [
        ("return a <= b < c", ["a < b < c", "a <= b <= c"]),
        ("return a in b", ["a not in b"]),
        ("return a and b and c", ["b and c", "a and c", "a and b"]),
        ("return a or not b", ["not b", "a", "b"]),
        ("raise Refused", ["pass"]),
        ("lock.release()", ["pass"]),
        ("return 'a message'", []),
    ],
)
def test_each_kind_of_fault_is_found(statement: str, replacements: list[str]) -> None:
    faults = find_faults("code.py", f"def function():\n    {statement}\n")
    assert [fault.replacement for fault in faults] == replacements


def test_a_fault_changes_what_a_decorated_method_returns() -> None:
    namespace: dict[str, t.Any] = {}
    exec(SOURCE, namespace)
    has_quorum = namespace["Cluster"].has_quorum
    assert not has_quorum(2, 4)

    (fault,) = find_faults("code.py", SOURCE)
    assert fault.function_line == has_quorum.__code__.co_firstlineno
    has_quorum.__code__ = compile_with_fault(fault, SOURCE, "code.py")
    assert has_quorum(2, 4)


def test_a_fault_keeps_its_key_when_its_function_moves() -> None:
    (before,), (after,) = find_faults("code.py", SOURCE), find_faults("code.py", f"\n\n{SOURCE}")
    assert before.lines != after.lines
    assert before.key == after.key
