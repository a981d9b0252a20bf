# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import os
import subprocess

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._instance.start_check import data_files
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._instance.start_check.running_member import (
    WAL_FILE,
    RunningMember,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

DATABASE = "member/snap/db"


@pytest.mark.parametrize("after_reboot", [False, True])
def test_a_deleted_wal_is_an_obstacle_even_if_a_copy_took_its_place(member: RunningMember, after_reboot: bool) -> None:
    (member.data_dir / WAL_FILE).unlink()
    member.write(f"data/{WAL_FILE}").chmod(0o666)
    assert WAL_FILE in member.problems(after_reboot=after_reboot)
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as new_server:

        def start_with_new_data() -> None:
            member.process = dataclasses.replace(member.process, pid=new_server.pid)

        mentions = ["etcd_replace_members=etcd1", "quorum.etcd.backup"]
        tried(member.check, member.after(start_with_new_data), mentions=mentions)


def test_etcd_rebuilds_a_deleted_database_only_before_its_first_raft_snapshot(
    member: RunningMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    (member.data_dir / DATABASE).unlink()
    assert not member.problems()
    monkeypatch.setattr(data_files, "find_newest_raft_snapshot", lambda *_directories: (10001, "snapshot"))
    assert DATABASE in member.problems()


def test_moved_data_blocks_a_reboot_but_not_the_update_that_follows_the_move(member: RunningMember) -> None:
    moved = member.data_dir.rename(member.root / "moved")
    assert str(moved) in member.problems(after_reboot=True)
    member.environment["ETCD_DATA_DIR"] = str(moved)
    assert not member.problems()
    member.write_unit(f"[Service]\nExecStart={member.release}/etcd\n")
    move_back = member.after(lambda: moved.rename(member.data_dir), after_reboot=True)
    tried(lambda: member.check(after_reboot=True), move_back, mentions=[str(member.data_dir)])


@pytest.mark.parametrize("name", [DATABASE, WAL_FILE, "member", "member/snap", "member/wal"])
def test_read_only_data_is_an_obstacle(member: RunningMember, name: str) -> None:
    path = member.data_dir / name
    path.chmod(0o500)
    assert str(path) in member.problems(after_reboot=True)
    tried(member.check, member.after(lambda: path.chmod(0o700)), mentions=[str(member.data_dir)])


def test_an_update_corrects_the_mode_of_the_data_directory(member: RunningMember) -> None:
    member.data_dir.chmod(0o500)
    assert not member.problems()
    assert member.problems(after_reboot=True)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files to other users")
def test_an_update_corrects_the_owner_of_the_data(member: RunningMember) -> None:
    os.chown(member.data_dir / DATABASE, 0, 0)
    assert not member.problems()
    assert DATABASE in member.problems(after_reboot=True)


def test_a_read_only_file_system_blocks_neither_a_reboot_nor_a_move(
    member: RunningMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(data_files, "has_mount_flag", lambda _path, flag: flag == os.ST_RDONLY)
    assert str(member.data_dir) in member.problems()
    assert not member.problems(after_reboot=True)
    member.environment["ETCD_DATA_DIR"] = str(member.root / "elsewhere")
    assert not member.problems()
