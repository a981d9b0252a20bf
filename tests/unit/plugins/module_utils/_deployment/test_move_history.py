# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the data at a member's previous directories is found."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.moved_data import MovedData
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir, moved_data
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import relocation
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import MOVE_HISTORY, Files
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.move_history import (
    find_moved_data,
    record_move,
    remove_unneeded_record,
)
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._data_directory.data_files import begin, write
from ansible_collections.quorum.etcd.tests.unit.support.packed_backups import bolt

ASIDE = ".aside-19700101T000000Z"


class Member:
    """A member with its data in ``old``. Each top-level directory is its own file system."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.config_dir = str(root / "etc")
        self.record = root / "etc" / MOVE_HISTORY
        self.places = DataDirectories.of(write(root / "old", begin()))
        (root / "etc/previous").mkdir(parents=True)
        (root / "old/member/snap").mkdir()
        (root / "old/member/snap/db").write_bytes(bolt({b"members": {b"1f": b"{}"}}))
        (root / "old/member/snap/1-2.snap").touch()

    def move(self, data: str, wal: str = "", *, finishes: bool = True) -> None:
        after = DataDirectories.of(f"{self.root}/{data}", wal and f"{self.root}/{wal}")
        previous = f"{self.config_dir}/previous"
        record_move(self.config_dir, self.places, after)
        relocation.mirror_data(self.places, after, previous, Owner.current(), now=0, keep=lambda: None)
        if finishes:
            relocation.clean_up_moves(after, previous, 0)
            self.places = after

    def find(self, default_data_dir: str = "") -> tuple[MovedData, ...]:
        return find_moved_data(self.config_dir, [self.places], default_data_dir)


@pytest.fixture
def member(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Member:
    monkeypatch.setattr(relocation, "_mount_point", lambda path: os.path.relpath(path, tmp_path).partition("/")[0])
    return Member(tmp_path)


def test_a_move_leaves_a_database_and_a_wal_that_identify_their_cluster(member: Member) -> None:
    member.move("new")
    assert member.find() == (
        MovedData(f"{member.root}/old/member/snap{ASIDE}", listed_member_ids=("1f",)),
        MovedData(f"{member.root}/old/member/wal{ASIDE}", "1f", "f1"),
    )


def test_no_data_is_left_after_several_moves_and_two_removals(member: Member) -> None:
    write(member.root / f"old{ASIDE}", begin())
    for data, wal in (("new", "ssd/wal"), ("new", "nvme/wal"), ("last", "")):
        member.move(data, wal)
    datadir.move_aside(member.places.data, now=0)
    Files(member.config_dir).clear()
    remove_unneeded_record(member.config_dir)
    moved_data.delete_moved_data(member.find(), check_mode=False)
    remove_unneeded_record(member.config_dir)
    assert [path for path in member.root.rglob("*") if path.is_file()] == []


def test_the_copy_of_an_interrupted_move_is_only_named(member: Member) -> None:
    member.move("new", finishes=False)
    assert [(moved.path, bool(moved.obstacle), moved.cluster_id) for moved in member.find()] == [
        (f"{member.root}/new/member/{name}", True, "") for name in ("snap", "wal")
    ]


def test_an_unmounted_previous_directory_is_named(member: Member, monkeypatch: pytest.MonkeyPatch) -> None:
    record_move(member.config_dir, DataDirectories.of(f"{member.root}/disk/etcd"), member.places)
    monkeypatch.setattr(moved_data, "missing_mounts", lambda paths: (f"{member.root}/disk",) if paths else ())
    assert [(moved.path, bool(moved.obstacle)) for moved in member.find()] == [(f"{member.root}/disk", True)]


@pytest.mark.parametrize("fault", ["{", "[1]", "writable file", "writable directory"])
def test_a_doubtful_record_is_named_and_not_used(member: Member, fault: str) -> None:
    member.move("new")
    if not fault.startswith("writable"):
        member.record.write_text(fault)
    elif os.geteuid() == 0:
        os.chown(member.record if fault == "writable file" else member.config_dir, 12345, 12345)
    else:
        pytest.skip("only root distrusts other users")
    assert [(moved.path, bool(moved.obstacle)) for moved in member.find()] == [(str(member.record), True)]


@pytest.mark.parametrize("is_recorded", [False, True])
def test_the_default_directory_is_a_guess_without_a_record(member: Member, is_recorded: bool) -> None:
    member.move("new")
    if not is_recorded:
        member.record.unlink()
    found = member.find(f"{member.root}/old")
    assert [moved.is_path_guessed for moved in found] == [not is_recorded] * 2
    moved_data.delete_moved_data(found, check_mode=False)
    assert not os.listdir(member.root / "old/member")
