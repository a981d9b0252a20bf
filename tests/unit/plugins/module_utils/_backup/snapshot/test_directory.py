# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backups are only written where no other user can redirect them."""

from __future__ import annotations

import contextlib
import os
import pwd
import tempfile
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import directory
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._machine.locks import file_lock
from ansible_collections.quorum.etcd.tests.unit.remedies import tried

as_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can create files of another user")
NOBODY = pwd.getpwnam("nobody").pw_uid


def test_a_lock_on_the_directory_itself_does_not_block_backups(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Any user who can read a directory can lock it."""
    monkeypatch.setattr(directory, "LOCK_TIMEOUT_SECONDS", 0.0)
    with file_lock(str(tmp_path)), directory.lock_backup_directory(str(tmp_path)):
        assert (tmp_path / directory.LOCK).stat().st_mode & 0o777 == 0o600


def test_the_wait_for_the_lock_has_a_limit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(directory, "LOCK_TIMEOUT_SECONDS", 0.0)

    def lock() -> None:
        with directory.lock_backup_directory(str(tmp_path)):
            pass

    with contextlib.ExitStack() as other:
        other.enter_context(directory.lock_backup_directory(str(tmp_path)))

        def wait() -> None:
            other.close()
            lock()

        tried("module_utils/_backup/snapshot/directory.py", "Run again once it has ended.", lock, wait)


def test_no_directory_is_created_in_a_parent_that_all_users_can_write(tmp_path: Path) -> None:
    tmp_path.chmod(0o777)
    with pytest.raises(SnapshotError, match=f"`chmod go-w {tmp_path}`"):
        directory.make_directory(str(tmp_path / "backups"))
    assert not list(tmp_path.iterdir())


@as_root
def test_only_a_directory_of_the_service_user_is_given_to_root(tmp_path: Path) -> None:
    paths = [tmp_path / "backups", tmp_path / "backups" / "etcd.log", tmp_path / "backups" / "etcd.log" / "chain"]
    for path in paths:
        path.mkdir()
        os.chown(path, NOBODY, -1)
    with pytest.raises(SnapshotError, match=f"nobody.*`chown root: {paths[0]}`"):
        directory.make_directory(str(paths[0]), "etcd")
    assert directory.verify_directory(str(paths[0]), "nobody")
    assert paths[0].stat().st_uid == NOBODY
    directory.make_directory(str(paths[0]), "nobody")
    assert {path.stat().st_uid for path in paths} == {0}


@as_root
@pytest.mark.parametrize(
    ("owner", "mode", "is_safe"), [(NOBODY, 0o755, True), (0, 0o1777, True), (NOBODY, 0o777, False), (1, 0o755, False)]
)
def test_a_share_that_maps_root_to_another_user_is_safe_if_only_that_user_can_write(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, owner: int, mode: int, is_safe: bool
) -> None:
    create = tempfile.TemporaryFile

    def create_squashed(**options: t.Any) -> t.Any:
        file = create(**options)
        os.fchown(file.fileno(), NOBODY, -1)
        return file

    monkeypatch.setattr(tempfile, "TemporaryFile", create_squashed)
    backups = tmp_path / "share" / "etcd"
    backups.mkdir(parents=True)
    os.chown(backups, NOBODY, -1)
    os.chown(backups.parent, owner, -1)
    backups.parent.chmod(mode)
    assert directory.is_safe(str(backups)) is is_safe
