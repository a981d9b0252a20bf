# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import REPLACEMENT, Branch, parse_branches
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.datadir import mark_restored
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.restore_note import (
    read_restore_note,
    set_last_restore_time,
)


def test_the_last_restore_is_dated_when_its_data_takes_effect(tmp_path: Path) -> None:
    branches = (Branch("c3", "c2", REPLACEMENT, 200), Branch("c2", "c1", REPLACEMENT, 100))
    mark_restored(str(tmp_path), ["c2", "c1", *map(str, branches)], (4, 90), {"n1": "http://10.0.0.1:2380"})
    before = read_restore_note(str(tmp_path))
    set_last_restore_time(str(tmp_path), 260.0)
    after = read_restore_note(str(tmp_path))
    assert [branch.time for branch in parse_branches(after.branches)] == [260, 100]
    assert after._replace(branches=()) == before._replace(branches=())
    assert after.former_ids == ("c2", "c1")
