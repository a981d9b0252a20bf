# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how data that was moved aside is found, identified and deleted."""

from __future__ import annotations

import fcntl
import os
import shutil
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.moved_data import MovedData
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir, moved_data
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.moved_data import (
    delete_moved_data,
    observe_moved_data,
)
from ansible_collections.quorum.etcd.plugins.module_utils._machine.mounts import Mount
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._data_directory.data_files import begin, write
from ansible_collections.quorum.etcd.tests.unit.support.packed_backups import bolt

MOVED = "etcd.aside-20270101T000000Z"


def write_data(path: Path, cluster: int = 0xF1) -> Path:
    write(path, begin(cluster=cluster))
    (path / "member/snap").mkdir()
    (path / "member/snap/db").write_bytes(bolt({b"members": {b"1f": b"{}", b"2f": b"{}"}}))
    return path


def observe(root: Path, wal_dir: str | None = None) -> tuple[MovedData, ...]:
    return observe_moved_data([DataDirectories.of(str(root / "etcd"), wal_dir)])


def list_files(root: Path) -> list[str]:
    return sorted(str(path.relative_to(root)) for path in root.rglob("*"))


@pytest.mark.parametrize("data_dir", ["etcd", "etcd/default"])
@pytest.mark.parametrize("has_other_files", [False, True], ids=["next to the directory", "inside the directory"])
def test_what_the_collection_moves_aside_is_deleted(tmp_path: Path, data_dir: str, has_other_files: bool) -> None:
    write_data(tmp_path / data_dir)
    if has_other_files:
        (tmp_path / "etcd/notes").touch()
    path = datadir.move_aside(str(tmp_path / "etcd"), now=0) or ""
    before = list_files(tmp_path)
    assert observe(tmp_path) == (MovedData(path, "1f", "f1"),)
    planned = observe(tmp_path)
    assert delete_moved_data(planned, check_mode=True) == [f"delete {path}"]
    assert list_files(tmp_path) == before
    assert delete_moved_data(planned, check_mode=False) == [f"delete {path}"]
    assert list_files(tmp_path) == (["etcd", "etcd/notes"] if has_other_files else [])
    assert delete_moved_data(planned, check_mode=False) == []


def test_a_database_with_a_separate_wal_shows_its_members(tmp_path: Path) -> None:
    (write_data(tmp_path / MOVED) / "member/wal").rename(tmp_path / "wal.aside")
    found = observe(tmp_path, str(tmp_path / "wal"))
    assert found == (
        MovedData(str(tmp_path / MOVED), listed_member_ids=("1f", "2f")),
        MovedData(str(tmp_path / "wal.aside"), "1f", "f1"),
    )
    delete_moved_data(found, check_mode=False)
    assert not list_files(tmp_path)


def test_the_restore_note_is_read(tmp_path: Path) -> None:
    branch = "f1:e1:replacement:5:e1:1:1:1"
    datadir.mark_restored(str(write_data(tmp_path / MOVED)), ["e1", branch])
    (found,) = observe(tmp_path)
    assert (found.former_ids, found.branches) == (("e1",), (branch,))


def test_other_instances_and_live_data_are_not_moved_data(tmp_path: Path) -> None:
    for name in ("etcd", "etcd2.aside-20270101T000000Z", "etcd-events", "etcd.aside-member"):
        write_data(tmp_path / name)
    places = [DataDirectories.of(str(tmp_path / name)) for name in ("etcd", "etcd.aside-member")]
    assert observe_moved_data(places) == ()


@pytest.mark.parametrize("deletes_inner", [False, True])
def test_nested_moved_data_is_judged_by_itself(tmp_path: Path, deletes_inner: bool) -> None:
    (write_data(tmp_path / MOVED, 0xF2) / "member").rename(tmp_path / MOVED / ".aside-member")
    write_data(tmp_path / MOVED)
    outer, inner = observe(tmp_path)
    assert (outer.cluster_id, inner.cluster_id) == ("f1", "f2")
    delete_moved_data([outer, inner] if deletes_inner else [outer], check_mode=False)
    assert observe(tmp_path) == (() if deletes_inner else (inner,))
    assert bool(list_files(tmp_path)) != deletes_inner


def test_unplanned_moved_data_outlives_the_live_directory(tmp_path: Path) -> None:
    (write_data(tmp_path / "etcd", 0xF2) / "member").rename(tmp_path / "etcd/.aside-member")
    before = observe(tmp_path)
    datadir.delete(str(write_data(tmp_path / "etcd")), keeps_moved=True)
    assert (os.listdir(tmp_path / "etcd"), observe(tmp_path)) == ([".aside-member"], before)


def test_the_users_files_and_the_targets_of_links_stay(tmp_path: Path) -> None:
    moved, other = write_data(tmp_path / MOVED), write_data(tmp_path / "other", 0xF2)
    (moved / "notes").touch()
    (moved / "member/linked").symlink_to(other)
    before = list_files(other)
    delete_moved_data(observe(tmp_path), check_mode=False)
    assert (list_files(moved), list_files(other)) == (["notes"], before)


@pytest.mark.parametrize("case", ["link", "file", "renamed", "two members", "mount", "in use"])
def test_doubtful_paths_are_reported_and_never_deleted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, case: str
) -> None:
    moved = write_data(tmp_path / MOVED)
    with open(moved / "member/snap/db", "rb") as database:
        if case == "link":
            moved.symlink_to(moved.rename(tmp_path / "other"))
        elif case == "file":
            shutil.rmtree(moved)
            (tmp_path / "etcd.aside-restored.db").touch()
        elif case == "renamed":
            moved.rename(f"{moved}.keep")
        elif case == "two members":
            write_data(moved / "default", 0xF2)
        elif case == "mount":
            monkeypatch.setattr(moved_data, "read_mounts", lambda: [Mount("8:1", "/", f"{moved}/member/wal")])
        else:
            fcntl.flock(database, fcntl.LOCK_EX)
        before = list_files(tmp_path)
        (found,) = observe(tmp_path)
        assert (bool(found.obstacle), found.cluster_id) == (True, "")
        with pytest.raises((DataError, Refused)):
            delete_moved_data([MovedData(found.path, "1f", "f1")], check_mode=False)
    assert list_files(tmp_path) == before


def test_data_that_was_exchanged_after_the_plan_stays(tmp_path: Path) -> None:
    write_data(tmp_path / MOVED)
    planned = observe(tmp_path)
    shutil.rmtree(tmp_path / MOVED)
    before = list_files(write_data(tmp_path / MOVED, 0xF2))
    with pytest.raises(Refused):
        delete_moved_data(planned, check_mode=False)
    assert list_files(tmp_path / MOVED) == before


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a link to another user")
def test_a_link_of_the_service_user_leads_to_nothing(tmp_path: Path) -> None:
    write_data(tmp_path / "other/.aside-20270101T000000Z")
    (tmp_path / "etcd").symlink_to(tmp_path / "other")
    (planned,) = observe(tmp_path)
    os.lchown(tmp_path / "etcd", 12345, 12345)
    assert all(found.obstacle for found in observe(tmp_path))
    with pytest.raises(DataError):
        delete_moved_data([planned], check_mode=False)
    assert (tmp_path / "other/.aside-20270101T000000Z/member/snap/db").exists()


def test_an_interrupted_deletion_can_still_be_identified(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write_data(tmp_path / MOVED)
    planned = observe(tmp_path)

    def interrupt(_path: str) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(moved_data, "remove_path", interrupt)
    with pytest.raises(KeyboardInterrupt):
        delete_moved_data(planned, check_mode=False)
    assert observe(tmp_path) == planned
    assert not (tmp_path / MOVED / "member/snap/db").exists()
