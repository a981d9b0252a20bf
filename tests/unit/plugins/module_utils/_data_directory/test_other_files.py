# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Files that others keep in a data directory are neither moved nor deleted with a member's data."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.other_files import find_occupying_files

OTHER_FILES = ("db/collection", "notes.txt", ".ssh/authorized_keys")


def create(directory: Path, *names: str) -> Path:
    for name in names:
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(name)
    return directory


def list_files(directory: Path) -> set[str]:
    return {str(path.relative_to(directory)) for path in directory.rglob("*") if path.is_file()}


@pytest.fixture
def shared(tmp_path: Path) -> Path:
    return create(tmp_path / "data", "member/snap/db", "restored", *OTHER_FILES)


def test_deleting_the_data_keeps_other_files(shared: Path) -> None:
    datadir.delete(str(shared))
    assert list_files(shared) == set(OTHER_FILES)


def test_a_restore_replaces_only_the_data(shared: Path) -> None:
    staged = create(Path(datadir.staging_path(str(shared))), "member/wal/0.wal")
    aside = datadir.move_aside(str(shared), now=0)
    assert aside is not None
    assert datadir.observe(str(shared)).state == "empty"
    assert datadir.move_aside(str(shared), now=1) is None, "as in the run after an interruption"
    assert find_occupying_files(str(shared)) == []
    datadir.move_staged_data_into_place(str(shared))
    assert list_files(Path(aside)) == {"member/snap/db", "restored"}
    assert {name for name in list_files(shared) if ".aside-" not in name} == {"member/wal/0.wal", *OTHER_FILES}
    assert not staged.exists()


def test_a_wal_directory_moves_aside_with_its_other_files(tmp_path: Path) -> None:
    """etcd would delete these files when it creates the next WAL."""
    wal = create(tmp_path / "wal", "0.wal", "notes.txt")
    assert list_files(Path(datadir.move_aside(str(wal), now=0) or "")) == {"0.wal", "notes.txt"}


@pytest.mark.parametrize("name", OTHER_FILES)
def test_other_files_occupy_a_directory(tmp_path: Path, name: str) -> None:
    assert find_occupying_files("", str(create(tmp_path, name))) == [str(tmp_path / name.partition("/")[0])]


@pytest.mark.parametrize("name", [".profile", "lost+found/file", "default.etcd/member/snap/db", "log/0.wal", "0.tmp"])
def test_files_of_etcd_and_the_system_do_not_occupy_a_directory(tmp_path: Path, name: str) -> None:
    assert find_occupying_files(str(create(tmp_path, name))) == []
