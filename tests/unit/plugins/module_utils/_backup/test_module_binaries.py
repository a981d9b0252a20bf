# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ansible_collections.quorum.etcd.plugins.module_utils._backup.module_binaries import module_binaries
from ansible_collections.quorum.etcd.plugins.module_utils._module_support.argspec import (
    ArgumentSpec,
    backups_spec,
    connection_spec,
)
from ansible_collections.quorum.etcd.tests.unit.remedies import tried


def test_binaries_that_are_not_in_path_must_be_named(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    def programs(**options: t.Any) -> None:
        spec = ArgumentSpec({}, connection_spec(), backups_spec())
        found = module_binaries(ArgumentSpecValidator(**spec).validate(options).validated_parameters)
        assert found.path("etcdctl") == str(tmp_path / "etcdctl")

    monkeypatch.setenv("PATH", "")
    tried(
        "module_utils/_backup/module_binaries.py",
        "Set programs to the directory that has it.",
        programs,
        lambda: programs(programs=str(tmp_path)),
    )
