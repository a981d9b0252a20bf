# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The remedies of a recovery from a member's data. ``tests/integration/test_salvage.py`` uses real data."""

from __future__ import annotations

import os
import time
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup import salvage
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._data_directory.test_wal import entry, write
from ansible_collections.quorum.etcd.tests.unit.remedies import tried


def test_a_database_that_is_written_to_is_not_copied(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    database = tmp_path / "member" / "snap" / "db"
    database.parent.mkdir(parents=True)
    (tmp_path / "member" / "wal").mkdir()
    monkeypatch.setattr(salvage, "_COPY_TIMEOUT_SECONDS", 0.0)

    def copy(written: float) -> None:
        database.touch()
        os.utime(database, (written, written))
        salvage._copy_member_data(str(tmp_path), str(tmp_path / "member" / "wal"), str(tmp_path / "copy"))

    tried(
        "module_utils/_backup/salvage.py",
        "Stop the servers (quorum.etcd.stop).",
        lambda: copy(time.time()),
        lambda: copy(time.time() - 60),
    )


def test_a_possible_loss_needs_consent() -> None:
    salvaged = salvage.Salvaged(5, "database", "the WAL is missing")
    tried(
        "module_utils/_backup/salvage.py",
        "To restore that revision, add -e etcd_allow_data_loss=true.",
        lambda: salvage.verify_consent(salvaged, allow_data_loss=False),
        lambda: salvage.verify_consent(salvaged, allow_data_loss=True),
    )


def test_another_member_is_used_if_nothing_is_left(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(salvage, "_replay", lambda *_arguments: 1)
    monkeypatch.setattr(salvage, "pack_snapshot", lambda *_arguments: None)
    for name in ("empty", "other"):
        (tmp_path / name / "member/wal").mkdir(parents=True)
    write(str(tmp_path / "other/member/wal"), [[entry(2, 1)]])

    def recover(name: str) -> salvage.Salvaged:
        return salvage.salvage_snapshot(Binaries("/nowhere"), str(tmp_path / name), "", str(tmp_path / "snapshot.db"))

    tried(
        "module_utils/_backup/salvage.py",
        "If another member still has data, rename this directory and run again. Otherwise, restore a backup: run "
        "quorum.etcd.restore -e etcd_restore=latest -e etcd_allow_data_loss=true.",
        lambda: recover("empty"),
        lambda: recover("other"),
    )
