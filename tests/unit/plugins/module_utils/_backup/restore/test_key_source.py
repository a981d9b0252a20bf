# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The snapshot from which keys are restored into a running cluster."""

from __future__ import annotations

import contextlib
import os
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.key_source import (
    existing_snapshot,
    temporary_snapshot,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import FakeStore
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember


@pytest.mark.parametrize(
    ("name", "discard", "check_mode", "fails", "is_removed"),
    [
        ("monday.db", True, False, False, True),
        ("monday.db", False, False, False, False),
        ("monday.db", True, True, False, False),
        ("monday.db", True, False, True, False),
        ("etcd.aside-restored.tar", True, False, True, False),
        ("etcd.aside-restored.db", True, True, False, True),
        ("etcd.aside-restored.db", True, False, True, True),
    ],
)
def test_a_snapshot_is_discarded_after_its_use_or_if_it_is_temporary(
    tmp_path: Path, name: str, discard: bool, check_mode: bool, fails: bool, is_removed: bool
) -> None:
    (tmp_path / name).touch()
    with contextlib.suppress(DataError), existing_snapshot(
        str(tmp_path / name), discard=discard, check_mode=check_mode
    ):
        if fails:
            raise DataError("failure")
    assert (tmp_path / name).exists() != is_removed


def test_a_data_directory_is_never_discarded(tmp_path: Path) -> None:
    with existing_snapshot(str(tmp_path), discard=True, check_mode=False):
        pass
    assert tmp_path.exists()


def test_a_snapshot_of_a_point_in_time_only_exists_while_it_is_used(etcd: FakeEtcd, archived: ArchivedMember) -> None:
    archived.archive(101)
    archived.put_times(110, 120)
    archived.archive(200)
    with temporary_snapshot(etcd.binaries, str(archived.backups), "etcd", 115) as file:
        assert list(FakeStore(file).keys) == ["110"]
    assert not os.path.exists(file)
