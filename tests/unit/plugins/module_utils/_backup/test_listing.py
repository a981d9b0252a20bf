# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The backups at a path are listed and verified."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.listing import (
    is_backup_directory,
    list_snapshots,
    restorable_ranges,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import (
    ArchivedMember,
    write_data_dir,
)


def test_a_missing_path_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(InvalidInput, match="missing"):
        list_snapshots(str(tmp_path / "missing"), "")


def test_a_single_file_is_listed_with_its_description_if_it_has_any(
    archived: ArchivedMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    archived.save_snapshot(110)
    path = archived.save_snapshot(120).path
    monkeypatch.chdir(archived.backups)
    assert [snapshot["time"] for snapshot in list_snapshots(os.path.basename(path), "")] == [120]
    os.unlink(f"{path}.json")
    assert [sorted(snapshot) for snapshot in list_snapshots(path, "")] == [["path", "size", "time"]]


def test_a_data_directory_is_a_single_backup_unless_it_has_snapshots(archived: ArchivedMember) -> None:
    assert is_backup_directory(str(archived.backups))
    write_data_dir(archived.backups, archived.store, [])
    assert not is_backup_directory(str(archived.backups))
    archived.save_snapshot(110)
    assert is_backup_directory(str(archived.backups))


def test_restorable_times_are_listed_for_a_named_cluster(archived: ArchivedMember) -> None:
    archived.archive(110)
    archived.archive(200)
    assert restorable_ranges(str(archived.backups), "etcd") == [{"since": 110, "until": 200, "cluster_id": "c1"}]
    assert restorable_ranges(str(archived.backups), "") == []
    assert restorable_ranges(archived.save_snapshot(120).path, "etcd") == []
