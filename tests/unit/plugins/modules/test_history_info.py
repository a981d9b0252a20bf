# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.query import (
    HistoryRequest,
    build_filter,
    find_binaries,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_invalid_options_are_refused() -> None:
    def wanted(**options: t.Any) -> None:
        build_filter(HistoryRequest(**options), 1_000_000.0)

    for since in ("yesterday", "5", "2026-02-30 14:05"):
        tried(
            lambda since=since: wanted(since=since),  # type: ignore[misc]
            lambda: wanted(since="1970-01-01 14:05"),
            lambda: wanted(since="2h"),
            mentions=["2h"],
        )
    tried(
        lambda: wanted(since="1h", until="2h"),
        lambda: wanted(since="2h", until="1h"),
    )
    tried(lambda: wanted(limit=0), lambda: wanted(limit=1))


def test_remedy_for_a_host_without_etcd(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "")
    (tmp_path / "etcd").touch()
    tried(
        lambda: find_binaries(HistoryRequest()),
        lambda: find_binaries(HistoryRequest(programs=str(tmp_path))),
    )


def test_files_in_the_working_directory_are_not_used(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "etcd").touch()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", "/nowhere")
    with pytest.raises(Refused, match="no etcd binary"):
        find_binaries(HistoryRequest())
