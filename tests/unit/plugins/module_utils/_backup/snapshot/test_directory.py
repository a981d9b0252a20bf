# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backups are only written where no other user can redirect them."""

from __future__ import annotations

import contextlib
import os
import pwd
import stat
import tempfile
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import directory
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._machine.locks import file_lock
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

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

        tried(lock, wait)


def test_no_directory_is_created_in_a_parent_that_all_users_can_write(tmp_path: Path) -> None:
    tmp_path.chmod(0o777)
    with pytest.raises(SnapshotError, match=f"^{tmp_path} "):
        directory.make_directory(str(tmp_path / "backups"))
    assert not list(tmp_path.iterdir())


@as_root
def test_only_a_directory_of_the_service_user_is_given_to_root(tmp_path: Path) -> None:
    paths = [tmp_path / "backups", tmp_path / "backups" / "etcd.log", tmp_path / "backups" / "etcd.log" / "chain"]
    for path in paths:
        path.mkdir()
        os.chown(path, NOBODY, -1)
    with pytest.raises(SnapshotError, match=f"{paths[0]} .*nobody"):
        directory.make_directory(str(paths[0]), "etcd")
    with pytest.raises(Refused, match="nobody"):
        directory.verify_directory(str(paths[0]), "etcd")
    assert directory.verify_directory(str(paths[0]), "nobody")
    assert paths[0].stat().st_uid == NOBODY
    directory.make_directory(str(paths[0]), "nobody")
    assert {path.stat().st_uid for path in paths} == {0}


@pytest.fixture
def share(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return a directory on a share that stores root's files as those of the user nobody and the group 4711."""
    create = tempfile.TemporaryFile

    def create_squashed(**options: t.Any) -> t.Any:
        file = create(**options)
        os.fchown(file.fileno(), NOBODY, 4711)
        return file

    monkeypatch.setattr(tempfile, "TemporaryFile", create_squashed)
    backups = tmp_path / "share" / "etcd"
    backups.mkdir(parents=True)
    os.chown(backups, NOBODY, 4711)
    return backups


@as_root
@pytest.mark.parametrize(
    ("owner", "group", "mode", "is_safe"),
    [
        (NOBODY, 4712, 0o755, True),
        (NOBODY, 0, 0o775, True),
        (NOBODY, 4711, 0o775, True),
        (NOBODY, 4712, 0o775, False),
        (NOBODY, 0, 0o777, False),
        (NOBODY, 0, 0o1777, True),
        (0, 0, 0o1777, True),
        (1, 0, 0o755, False),
    ],
)
def test_a_share_that_maps_root_is_safe_if_no_other_user_can_write_the_parent(
    share: Path, owner: int, group: int, mode: int, is_safe: bool
) -> None:
    os.chown(share.parent, owner, group)
    share.parent.chmod(mode)
    assert directory.is_safe(str(share)) is is_safe


@as_root
def test_a_directory_of_root_on_such_a_share_is_safe_unless_all_users_can_write_it(share: Path) -> None:
    os.chown(share.parent, NOBODY, -1)
    os.chown(share, 0, 0)
    assert directory.is_safe(str(share))
    share.chmod(0o1777)
    assert not directory.is_safe(str(share))


@as_root
def test_a_link_that_another_user_can_replace_does_not_lead_to_a_safe_directory(share: Path, tmp_path: Path) -> None:
    (tmp_path / "link").symlink_to(share)
    os.chown(tmp_path / "link", 1, -1, follow_symlinks=False)
    assert not directory.is_safe(str(tmp_path / "link"))


def test_a_directory_that_all_users_share_is_not_taken_over(tmp_path: Path) -> None:
    tmp_path.chmod(0o1777)
    with pytest.raises(Refused, match="writable by all users"):
        directory.verify_directory(str(tmp_path))


def test_a_directory_that_another_user_creates_first_is_not_used(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def create_for_all(path: str, **_options: object) -> None:
        os.mkdir(path)
        os.chmod(path, 0o1777)

    monkeypatch.setattr(os, "makedirs", create_for_all)
    with pytest.raises(SnapshotError, match="writable by all users"):
        directory.make_directory(str(tmp_path / "backups"))


def test_locking_creates_no_directory_and_verifies_an_existing_directory(tmp_path: Path) -> None:
    with pytest.raises(SnapshotError, match="backups"), directory.lock_backup_directory(str(tmp_path / "backups")):
        pass
    tmp_path.chmod(0o1777)
    with pytest.raises(SnapshotError, match="writable by all users"), directory.lock_backup_directory(str(tmp_path)):
        pass
    assert os.listdir(tmp_path) == []


@as_root
@pytest.mark.parametrize("lock_owner", [0, NOBODY])
def test_root_takes_over_only_the_lock_and_the_wal_archives(tmp_path: Path, lock_owner: int) -> None:
    backups = tmp_path / "backups"
    (backups / "other").mkdir(parents=True)
    for name in (directory.LOCK, "cron.log"):
        (backups / name).touch()
    for path in (backups, backups / "other", backups / "cron.log"):
        os.chown(path, NOBODY, -1)
    os.chown(backups / directory.LOCK, lock_owner, -1)
    directory.make_directory(str(backups), directory.service_user_name((NOBODY, NOBODY)))
    own_lock = {} if lock_owner else {directory.LOCK: 0}
    assert {path.name: path.stat().st_uid for path in backups.iterdir()} == {
        "other": NOBODY,
        "cron.log": NOBODY,
        **own_lock,
    }


@as_root
def test_a_wal_archive_of_root_keeps_its_modes_when_the_directory_is_given_to_root(tmp_path: Path) -> None:
    archive = tmp_path / "backups/etcd.log"
    archive.mkdir(parents=True)
    archive.chmod(0o750)
    os.chown(archive.parent, NOBODY, -1)
    directory.make_directory(str(archive.parent), "nobody")
    assert stat.S_IMODE(archive.stat().st_mode) == 0o750
