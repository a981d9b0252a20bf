# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Root works in data directories in which the service user has placed links or named pipes."""

from __future__ import annotations

import contextlib
import os
import pwd
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.relocation import (
    clean_up_moves,
    database_lock,
    mirror_data,
)
from ansible_collections.quorum.etcd.plugins.module_utils._machine.files import read_text
from ansible_collections.quorum.etcd.plugins.module_utils._machine.pinned_paths import pinned_directory, read_pinned
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner, ensure_private_directory
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.defragment import _remove_abandoned_copies
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.removal import _check_directory_owners
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files to other users")
NOBODY = pwd.getpwnam("nobody")
SERVICE = Owner.named("nobody")


@pytest.fixture
def private(tmp_path: Path) -> t.Iterator[Path]:
    """Provide a directory of root, and verify afterwards that nothing in it has changed."""
    directory = tmp_path / "private"
    (directory / "snap").mkdir(parents=True)
    for name in ("marker", "snap/db", "db.tmp.1"):
        (directory / name).write_text("root's")

    def state() -> dict[Path, tuple[int, int]]:
        return {path: (path.lstat().st_uid, path.lstat().st_mode) for path in (directory, *directory.rglob("*"))}

    before = state()
    yield directory
    assert state() == before


def service_link(path: Path, target: Path) -> str:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.symlink_to(target)
    os.lchown(path, NOBODY.pw_uid, NOBODY.pw_gid)
    return str(path)


def member_in(directory: Path) -> DataDirectories:
    for name in ("member/snap/db", "member/wal/0-0.wal"):
        (directory / name).parent.mkdir(parents=True)
        (directory / name).write_text("data")
    return DataDirectories.of(str(directory))


@pytest.mark.parametrize("below", ["", "/snap"], ids=["the directory", "its parent"])
@pytest.mark.parametrize(
    "operation",
    [
        datadir.delete,
        lambda path: datadir.move_aside(path, now=0),
        lambda path: ensure_private_directory(path, SERVICE),
    ],
    ids=["delete", "move aside", "prepare"],
)
def test_a_link_in_place_of_the_data_is_refused(
    tmp_path: Path, private: Path, operation: t.Callable[[str], object], below: str
) -> None:
    with pytest.raises(DataError, match=r"is a (symbolic )?link"):
        operation(service_link(tmp_path / "data", private) + below)


def test_a_data_directory_that_root_has_linked_is_emptied(tmp_path: Path, private: Path) -> None:
    member_in(tmp_path / "disk")
    service_link(tmp_path / "disk/member/link", private)
    (tmp_path / "data").symlink_to("disk")
    ensure_private_directory(str(tmp_path / "data"), SERVICE)
    assert read_pinned(f"{tmp_path}/data/member/snap/db") == b"data"
    datadir.delete(str(tmp_path / "data"))
    assert list((tmp_path / "data").iterdir()) == []


def test_a_user_may_link_to_its_own_files_only(tmp_path: Path, private: Path) -> None:
    member_in(tmp_path / "disk")
    ensure_private_directory(str(tmp_path / "disk"), SERVICE)
    assert read_pinned(service_link(tmp_path / "own", tmp_path / "disk") + "/member/snap/db") == b"data"
    for path in (service_link(tmp_path / "a", private / "marker"), service_link(tmp_path / "b", private) + "/marker"):
        with pytest.raises(OSError, match=r"link .*nobody"):
            read_pinned(path)
    with pytest.raises(OSError, match="levels of symbolic links"):
        read_pinned(service_link(tmp_path / "loop", tmp_path / "loop"))


def test_a_pinned_directory_cannot_be_replaced(tmp_path: Path, private: Path) -> None:
    with pinned_directory(f"{tmp_path}/data", create=True) as directory:
        (tmp_path / "data").rename(tmp_path / "renamed")
        service_link(tmp_path / "data", private)
        Path(directory, "new").touch()
    assert (tmp_path / "renamed/new").exists()


@pytest.mark.parametrize("replaced", ["member/wal", "member"])
def test_the_cleanup_after_a_move_follows_no_link(tmp_path: Path, private: Path, replaced: str) -> None:
    before, after = member_in(tmp_path / "old"), DataDirectories.of(f"{tmp_path}/new")
    mirror_data(before, after, str(tmp_path), SERVICE, now=0, keep=lambda: None)
    (tmp_path / "old" / replaced).rename(tmp_path / "renamed")
    service_link(tmp_path / "old" / replaced, private)
    assert mentions(" ".join(clean_up_moves(after, str(tmp_path), 0)), "leave", f"{tmp_path}/old/member/wal")


def test_a_move_reads_no_file_of_root(tmp_path: Path, private: Path) -> None:
    before = member_in(tmp_path / "old")
    service_link(tmp_path / "old/restored", private / "marker")
    with pytest.raises(DataError, match=r"restored .*link .*nobody"):
        mirror_data(before, DataDirectories.of(f"{tmp_path}/new"), str(tmp_path), SERVICE, now=0, keep=lambda: None)


def test_the_service_only_gets_the_parent_of_its_wal(tmp_path: Path) -> None:
    after = DataDirectories.of(f"{tmp_path}/a/data", f"{tmp_path}/b/wal")
    mirror_data(member_in(tmp_path / "old"), after, str(tmp_path), SERVICE, now=0, keep=lambda: None)
    assert [(tmp_path / name).owner() for name in ("a", "a/data", "b")] == ["root", "nobody", "nobody"]


def test_defragmentation_removes_no_file_behind_a_link(tmp_path: Path, private: Path) -> None:
    with pytest.raises(Refused, match=r"snap .*link .*nobody"):
        _remove_abandoned_copies(service_link(tmp_path / "snap", private), check_mode=False)


def test_named_pipes_keep_nobody_waiting(tmp_path: Path) -> None:
    member_in(tmp_path)
    for name in ("member/snap/db", "member/wal/0-0.wal"):
        (tmp_path / name).unlink()
        os.mkfifo(tmp_path / name)
    assert datadir.observe(str(tmp_path), last_index=True).problem
    assert not datadir.is_database_locked(str(tmp_path))
    assert datadir.known_members(str(tmp_path)) == {}
    assert read_text(f"{tmp_path}/member/snap/db") == ""
    with pytest.raises(DataError, match="Not a regular file"), contextlib.ExitStack() as stack:
        stack.enter_context(database_lock(str(tmp_path)))


def test_a_server_cannot_name_a_directory_of_root_for_removal(tmp_path: Path) -> None:
    named, configured = tmp_path / "named", tmp_path / "data"
    named.mkdir()
    configured.mkdir()

    def verify(directory: Path = named) -> None:
        _check_directory_owners([str(directory)], str(configured), SERVICE)

    def give() -> None:
        os.chown(named, NOBODY.pw_uid, -1)
        verify()

    tried(verify, give, lambda: verify(configured))
