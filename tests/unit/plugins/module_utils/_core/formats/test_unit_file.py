# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.surroundings import parse_directives
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import unit_changes
from ansible_collections.quorum.etcd.plugins.module_utils._machine.systemd.unit_files import read_directives


@pytest.mark.parametrize(
    ("unit", "expected"),
    [
        ("[Unit]\nRequires=a.service\nRequires=\n", {"Requires": ["a.service"]}),
        ("[Unit]\nAfter=a.service\nAfter=\n", {"After": ["a.service"]}),
        ("[Unit]\nConditionHost=a\nConditionPathExists=\n", {}),
        ("[Service]\nExecStart=/a\nExecStart=\nExecStart=/b\n", {"ExecStart": ["/b"]}),
        ("[Service]\nNice=1\n[Unit]\nNice=\n", {"Nice": ["1"]}),
        ("[Service]\nExecStart=/a\\\n# comment\n--b=c\n", {"ExecStart": ["/a --b=c"]}),
        ("[Service]\n# comment \\\n  Nice = 1\n;Nice=2\n", {"Nice": ["1"]}),
        ("[Service]\nExecStart=/a\n--b=c\n", {"ExecStart": ["/a"]}),
        ("\ufeff[Service]\nNice=1\n[Service]\nNice=\n", {}),
        ("[Service]\nExecStart=/a \\\\\nNice=1\n", {"ExecStart": ["/a \\\\"], "Nice": ["1"]}),
        ("[Service]\nExecStart=/a \\\\\\\nb\n", {"ExecStart": ["/a \\\\ b"]}),
    ],
)
def test_adoption_and_start_checks_read_the_same_directives(unit: str, expected: dict[str, list[str]]) -> None:
    assert parse_directives(unit) == expected
    assert {directive.name: [directive.value] for directive in read_directives("", unit, ())} == expected


@pytest.mark.parametrize(
    ("added", "name"),
    [
        ("ExecReload=/a \\\n  secret", "ExecReload"),
        ("Environment=A=1 \\\nB=secret", "Environment"),
        ("  TOKEN=secret", "TOKEN"),
    ],
)
def test_a_changed_unit_is_described_without_secrets(added: str, name: str) -> None:
    unit = "[Service]\nExecStart=/etcd\n"
    (change,) = unit_changes(unit, f"{unit}{added}\n")
    assert name in str(change)
    assert "secret" not in str(change)
