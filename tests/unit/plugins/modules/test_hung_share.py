# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Modules that read the backup directory fail with a message if its file system does not answer."""

from __future__ import annotations

import json
import os
import signal
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.query import HistoryRequest, read_history
from ansible_collections.quorum.etcd.plugins.module_utils._backup.repository_check import find_repository_problem
from ansible_collections.quorum.etcd.plugins.module_utils._backup.schedule import Schedule
from ansible_collections.quorum.etcd.plugins.module_utils._machine import unresponsive


@pytest.fixture
def share(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    path, statvfs = str(tmp_path / "share"), os.statvfs
    monkeypatch.setattr(unresponsive, "SILENCE_SECONDS", 0.2)
    monkeypatch.setattr(os, "statvfs", lambda asked: signal.pause() if asked == path else statvfs(asked))
    return path


def run_nothing(*arguments: t.Any, **options: t.Any) -> t.NoReturn:
    raise AssertionError(f"{arguments} was run")


def test_history_names_the_share(share: str) -> None:
    with pytest.raises(unresponsive.Unresponsive, match=share):
        read_history(HistoryRequest(path=share, entries=()), run_nothing)


def test_the_check_of_a_new_repository_names_the_share(share: str, tmp_path: Path) -> None:
    files = {"config": json.dumps({"directory": share}), "environment": "RESTIC_REPOSITORY=/repository\n"}
    with pytest.raises(unresponsive.Unresponsive, match=share):
        find_repository_problem(Schedule("etcd", str(tmp_path), run_nothing), files, check_mode=True)
