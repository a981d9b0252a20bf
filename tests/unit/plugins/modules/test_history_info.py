# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.modules import history_info
from ansible_collections.quorum.etcd.tests.unit.remedies import tried


def test_what_has_no_meaning() -> None:
    def wanted(**options: t.Any) -> None:
        spec = history_info.argument_spec()["argument_spec"]
        defaults = {name: option.get("default") for name, option in spec.items()}
        history_info.build_filter({**defaults, **options}, 1_000_000.0)

    for since in ("yesterday", "5", "2026-02-30 14:05"):
        tried(
            "modules/history_info.py",
            "Correct the time, or give a duration before now, such as 2h.",
            lambda since=since: wanted(since=since),  # type: ignore[misc]
            lambda: wanted(since="1970-01-01 14:05"),
            lambda: wanted(since="2h"),
        )
    tried(
        "modules/history_info.py",
        "Correct since and until.",
        lambda: wanted(since="1h", until="2h"),
        lambda: wanted(since="2h", until="1h"),
    )
    tried(
        "modules/history_info.py",
        "Set limit to the maximum number of changes to return.",
        lambda: wanted(limit=0),
        lambda: wanted(limit=1),
    )


def test_a_host_without_etcd(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "")
    (tmp_path / "etcd").touch()
    tried(
        "modules/history_info.py",
        "Set programs to the directory that contains the etcd binary.",
        lambda: history_info.find_binaries({"config_dir": None, "programs": None}),
        lambda: history_info.find_binaries({"config_dir": None, "programs": str(tmp_path)}),
    )


def test_files_in_the_working_directory_are_not_used(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "etcd").touch()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", "/nowhere")
    with pytest.raises(Refused, match="no etcd binary"):
        history_info.find_binaries({"config_dir": None, "programs": None})
