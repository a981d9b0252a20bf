# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.staging import staged_snapshot_path
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Unreachable
from ansible_collections.quorum.etcd.plugins.modules.restore_keys import source_snapshot
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import no_command


@pytest.mark.parametrize("is_temporary", [False, True])
@pytest.mark.parametrize("outcome", ["restored", "check mode", "failed"])
def test_a_users_snapshot_is_only_discarded_after_a_restore(tmp_path: Path, outcome: str, is_temporary: bool) -> None:
    snapshot = Path(staged_snapshot_path(str(tmp_path / "etcd"))) if is_temporary else tmp_path / "backup.db"
    snapshot.touch()
    params = {"snapshot": str(snapshot), "discard": True}
    with contextlib.suppress(Unreachable), source_snapshot(params, no_command, check_mode=outcome == "check mode"):
        if outcome == "failed":
            raise Unreachable("no member answers")
    assert snapshot.exists() == (outcome != "restored" and not is_temporary)


def test_a_data_directory_is_never_discarded(tmp_path: Path) -> None:
    with source_snapshot({"snapshot": str(tmp_path), "discard": True}, no_command, check_mode=False):
        pass
    assert tmp_path.exists()
