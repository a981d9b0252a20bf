# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Links and pipes of the user who controls a directory lead root nowhere, and do not keep it waiting."""

from __future__ import annotations

import os
import re
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup import salvage
from ansible_collections.quorum.etcd.plugins.module_utils._backup.fetch import copy_for_fetch
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.staging import work_directory
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.metrics import remove_metrics, write_gauges
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive import replay
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import Content, Piece, write_piece
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import wal_tail
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.bolt import Database
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.restore_note import (
    RestoreNote,
    read_restore_note,
)
from ansible_collections.quorum.etcd.plugins.module_utils._machine.owner_files import (
    UnsafePathError,
    read_file,
    require_plain_tree,
)

USER = 4711
SEGMENT = f"{0:016x}-{0:016x}.wal"
as_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can create files of another user")


@pytest.fixture
def secret(tmp_path: Path) -> Path:
    """Create a file that only its owner can read."""
    path = tmp_path / "private" / "secret"
    path.parent.mkdir()
    path.write_text("untouched")
    path.chmod(0o600)
    return path


def link_as_user(link: Path, target: Path) -> None:
    link.symlink_to(target)
    os.lchown(link, USER, USER)


def test_a_link_of_root_is_followed(tmp_path: Path, secret: Path) -> None:
    (tmp_path / "absolute").symlink_to(secret.parent)
    (tmp_path / "relative").symlink_to("private/../absolute")
    assert read_file(str(tmp_path / "relative" / "secret")) == b"untouched"


def test_link_loops_and_missing_paths_are_errors(tmp_path: Path) -> None:
    (tmp_path / "loop").symlink_to("loop")
    with pytest.raises(OSError, match="Too many levels"):
        read_file(str(tmp_path / "loop"))
    for path in ("", str(tmp_path / "missing" / "file")):
        with pytest.raises(FileNotFoundError) as caught:
            read_file(path)
        assert caught.value.filename == path


@as_root
def test_a_link_of_another_user_only_leads_to_files_of_that_user(tmp_path: Path, secret: Path) -> None:
    link_as_user(tmp_path / "member", secret.parent)
    with pytest.raises(UnsafePathError):
        read_file(str(tmp_path / "member" / "secret"))
    os.chown(secret.parent, USER, USER)
    assert read_file(str(tmp_path / "member" / "secret")) == b"untouched"


def test_pipes_in_the_data_are_not_waited_for(tmp_path: Path) -> None:
    for name in ("restored", "db", SEGMENT):
        os.mkfifo(tmp_path / name)
    assert read_restore_note(str(tmp_path)) == RestoreNote()
    with pytest.raises(DataError, match="Not a regular file"):
        Database(str(tmp_path / "db"))
    with pytest.raises(UnsafePathError):
        wal_tail.find_start_position(str(tmp_path), 0)


@pytest.mark.parametrize("note", ["5\n[1, 2, 3, 4]", "5\n[7]", "5\n[[0, 0], []]", '5\n[[0, 0], {"a": 1}]'])
def test_a_note_that_is_not_valid_is_ignored(tmp_path: Path, note: str) -> None:
    (tmp_path / "restored").write_text(note)
    assert read_restore_note(str(tmp_path)) == RestoreNote()


def test_previous_ids_are_neither_paths_nor_lists_of_tags(tmp_path: Path) -> None:
    (tmp_path / "restored").write_text("5\n../a\nb,c\n2ae5")
    assert read_restore_note(str(tmp_path)).former_ids == ("2ae5",)


def test_metrics_are_not_written_through_a_link(tmp_path: Path, secret: Path) -> None:
    config = BackupConfig(cluster="etcd", service="etcd", metrics_dir=str(tmp_path))
    (tmp_path / "etcd_backup_etcd.prom.new").symlink_to(secret)
    os.mkfifo(tmp_path / "etcd_backup_pipe.prom")
    (tmp_path / "etcd_backup_bytes.prom").write_bytes(b"\xff")
    write_gauges(config, "backup", {"revision": 7})
    assert (secret.read_text(), secret.stat().st_mode & 0o777) == ("untouched", 0o600)
    assert "etcd_backup_revision" in (tmp_path / "etcd_backup_etcd.prom").read_text()


@as_root
def test_metrics_do_not_follow_a_directory_link_of_the_exporter(
    tmp_path: Path, secret: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    config = BackupConfig(cluster="etcd", service="etcd", metrics_dir=str(tmp_path / "metrics"))
    link_as_user(tmp_path / "metrics", secret.parent)
    write_gauges(config, "backup", {"revision": 7})
    remove_metrics(config, "backup")
    assert list(secret.parent.iterdir()) == [secret]
    assert config.metrics_dir in capsys.readouterr().err


def test_the_copy_of_a_survivor_follows_no_link(tmp_path: Path, secret: Path) -> None:
    member = tmp_path / "data" / "member"
    for name in ("snap", "wal"):
        (member / name).mkdir(parents=True)
    (member / "snap" / "db").touch()
    (member / "snap" / "link").symlink_to(secret)
    with pytest.raises(DataError, match="Not a regular file"):
        salvage._copy_member_data(DataDirectories.of(str(member.parent)), str(tmp_path / "copy"))
    assert not list((tmp_path / "copy").rglob("link"))


def test_a_restore_stays_in_its_directory_if_that_is_replaced(tmp_path: Path, secret: Path) -> None:
    staging = tmp_path / "etcd.aside-restored"
    with work_directory(str(tmp_path / "etcd")) as directory:
        staging.rename(tmp_path / "moved")
        staging.symlink_to(secret.parent)
        Path(directory, "secret").write_text("a snapshot")
    assert secret.read_text() == "untouched"


def test_a_copy_for_the_controller_is_not_written_through_a_link(tmp_path: Path, secret: Path) -> None:
    (tmp_path / "fetch").mkdir()
    (tmp_path / "fetch" / "a.db").symlink_to(secret)
    (tmp_path / "a.db").write_text("a snapshot")
    copy_for_fetch([str(tmp_path / "a.db")], str(tmp_path / "fetch"))
    assert (secret.read_text(), (tmp_path / "fetch" / "a.db").read_text()) == ("untouched", "a snapshot")


def test_an_archived_wal_cannot_name_a_file_to_write(tmp_path: Path, secret: Path) -> None:
    content = Content(0, (SEGMENT, 0, 0, 0), raft_name=str(secret), raft_data="00")
    piece = write_piece(str(tmp_path), Piece("", 0, 0.0, 0, 0), content, b"")
    with pytest.raises(SnapshotError, match=re.escape(repr(str(secret)))):
        replay.create_data_dir("", piece, str(tmp_path / "data"))
    assert secret.read_text() == "untouched"


def test_a_tree_from_a_repository_has_no_links(tmp_path: Path, secret: Path) -> None:
    require_plain_tree(str(tmp_path))
    (secret.parent / "etcd.db").symlink_to(secret)
    with pytest.raises(UnsafePathError):
        require_plain_tree(str(tmp_path))
