# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import FenceRecord
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.datadir import known_members, mark_restored
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.fence_record import (
    FILE_NAME,
    read_record,
    write_record,
)

MEMBERS = {"fra1": "https://10.0.0.1:2380", "fra2": "http://[fd00::2]:2380"}


def test_the_record_replaces_the_note_of_the_restore(tmp_path: Path) -> None:
    assert read_record(str(tmp_path)) == FenceRecord()
    mark_restored(str(tmp_path), ["9", "8"], (3, 12), MEMBERS)
    assert read_record(str(tmp_path)) == FenceRecord(MEMBERS, ("8", "9"))
    write_record(str(tmp_path), FenceRecord({}, ("8", "9")))
    assert known_members(str(tmp_path)) == {}, "the next restore does not bring the members back"


@pytest.mark.parametrize("text", ["", "null", '{"members": []}', '{"former_ids": 3}'])
def test_a_damaged_record_is_ignored(tmp_path: Path, text: str) -> None:
    mark_restored(str(tmp_path), ["9"], (3, 12), MEMBERS)
    (tmp_path / FILE_NAME).write_text(text)
    assert read_record(str(tmp_path)).members == MEMBERS


def test_a_record_of_release_1_5_0_opens_and_keeps_its_replaced_members(tmp_path: Path) -> None:
    (tmp_path / FILE_NAME).write_text(
        '{"members": {"fra1": "http://fra1:2380"}, "former_ids": ["9"], '
        '"resolved": {"fra1:2380": ["10.0.0.1:2380"]}, "unfenced": ["fra1:2380"]}'
    )
    record = FenceRecord({"fra1": "http://fra1:2380"}, ("9",), {"fra1:2380": ("10.0.0.1:2380",)}, ("fra1:2380",))
    assert read_record(str(tmp_path)) == record
    write_record(str(tmp_path), dataclasses.replace(record, replaced=("fra1:2380",)))
    assert read_record(str(tmp_path)).replaced == ("fra1:2380",)


def test_only_peer_urls_and_cluster_ids_are_read(tmp_path: Path) -> None:
    write_record(str(tmp_path), FenceRecord({"a": "file:///etc/shadow", "b": "http://b:1/path", **MEMBERS}, ("x", "9")))
    assert read_record(str(tmp_path)) == FenceRecord(MEMBERS, ("9",))


def test_the_next_restore_keeps_a_lost_address_whose_name_is_in_use(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    rebuilt = "https://10.0.0.9:2380"
    write_record(str(tmp_path), FenceRecord(MEMBERS))
    monkeypatch.setattr(datadir, "read_members", lambda _path: {"a1": {"name": "fra1", "peerURLs": [rebuilt]}})
    assert set(known_members(str(tmp_path)).values()) == {*MEMBERS.values(), rebuilt}
