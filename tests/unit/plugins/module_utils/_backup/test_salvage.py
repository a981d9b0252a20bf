# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A snapshot is recovered from a member's data. ``tests/integration/backups/test_salvage.py`` uses real data."""

from __future__ import annotations

import os
import shutil
import time
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup import salvage
from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.requests import PUBLISHED
from ansible_collections.quorum.etcd.plugins.module_utils._backup.salvage import Salvaged, salvage_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import is_intact
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import ENTRY
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import (
    FakeStore,
    Operation,
    add_member,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import FakeDisk
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import (
    ArchivedMember,
    wal_header,
    write_data_dir,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.mark.usefixtures("clock")
def test_a_database_that_is_written_to_is_not_copied(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    database = tmp_path / "member" / "snap" / "db"
    database.parent.mkdir(parents=True)
    (tmp_path / "member" / "wal").mkdir()
    monkeypatch.setattr(salvage, "_COPY_TIMEOUT_SECONDS", 0.0)

    def copy(written: float) -> None:
        database.touch()
        os.utime(database, (written, written))
        salvage._copy_member_data(DataDirectories.of(str(tmp_path)), str(tmp_path / "copy"))

    tried(
        lambda: copy(time.time()),
        lambda: copy(time.time() - 60),
        mentions=["quorum.etcd.stop"],
    )


def write_member(data_dir: Path, member: ArchivedMember, database: FakeStore | None) -> None:
    write_data_dir(data_dir, database, [*wal_header("1f", "c1"), *((ENTRY, entry) for entry in member.entries)])


def recover(etcd: FakeEtcd, data_dir: Path, wal_dir: str = "", **options: bool) -> tuple[Salvaged, list[str]]:
    """Return what was recovered, and the keys in the snapshot."""
    file = data_dir.parent / "snapshot.db"
    salvaged = salvage_snapshot(etcd.binaries, DataDirectories.of(str(data_dir), wal_dir), str(file), **options)
    assert is_intact(str(file))
    return salvaged, list(FakeStore(file).keys)


@pytest.fixture
def data_dir(tmp_path: Path, archived: ArchivedMember) -> Path:
    """Return a data directory whose database has the key 110, and whose WAL also has the keys 120 and 130."""
    archived.put_times(110)
    database = archived.store
    archived.put_times(120)
    archived.append(125, add_member(0x2F, "n2"))
    archived.append(126, Operation(PUBLISHED, {1: 0x2F}))
    archived.put_times(130)
    write_member(tmp_path / "data", archived, database)
    return tmp_path / "data"


def test_writes_that_are_only_in_the_wal_are_recovered_without_changing_the_data(
    etcd: FakeEtcd, data_dir: Path
) -> None:
    before = {path: path.read_bytes() for path in data_dir.glob("member/*/*")}
    assert recover(etcd, data_dir) == (Salvaged(4, "database and WAL", ""), ["110", "120", "130"])
    assert {path: path.read_bytes() for path in data_dir.glob("member/*/*")} == before
    assert len(etcd.servers[0].entries) == 3, "the requests for members are left out, and an empty entry is added"


def test_a_separate_wal_directory_is_used(etcd: FakeEtcd, data_dir: Path, tmp_path: Path) -> None:
    (data_dir / "member/wal").rename(tmp_path / "wal")
    assert recover(etcd, data_dir, str(tmp_path / "wal"))[1] == ["110", "120", "130"]


@pytest.mark.parametrize("fault", ["missing", "etcd panics"])
def test_the_wal_alone_replaces_an_unusable_database(etcd: FakeEtcd, data_dir: Path, fault: str) -> None:
    if fault == "missing":
        shutil.rmtree(data_dir / "member/snap")
    else:
        etcd.server_failures = 1
    assert recover(etcd, data_dir) == (Salvaged(4, "WAL", ""), ["110", "120", "130"])


def test_each_failed_attempt_is_reported(etcd: FakeEtcd, data_dir: Path) -> None:
    etcd.server_failures = 2
    with pytest.raises(DataError, match=r"panic.*panic"):
        recover(etcd, data_dir)


def test_a_full_disk_is_not_taken_for_damage(etcd: FakeEtcd, data_dir: Path, disk: FakeDisk) -> None:
    disk.free = 400 << 20
    with pytest.raises(Refused, match="421 MiB"):
        recover(etcd, data_dir)


def test_data_that_cannot_be_copied_is_an_error(
    etcd: FakeEtcd, data_dir: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(salvage, "copy_files", mock.Mock(side_effect=OSError("EIO")))
    with pytest.raises(DataError, match="EIO"):
        recover(etcd, data_dir)


@pytest.mark.usefixtures("clock")
def test_data_that_changes_during_the_copy_is_copied_again(
    etcd: FakeEtcd, data_dir: Path, archived: ArchivedMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    copy_files = salvage.copy_files  # type: ignore[attr-defined]

    def copy_and_change(source: str, target: str) -> None:
        copy_files(source, target)
        if source.endswith("snap"):
            monkeypatch.setattr(salvage, "copy_files", copy_files)
            archived.put_times(140)
            shutil.rmtree(data_dir)
            write_member(data_dir, archived, archived.store)
            os.utime(data_dir / "member/snap/db", (1, 1))

    monkeypatch.setattr(salvage, "copy_files", copy_and_change)
    assert recover(etcd, data_dir)[1][-1] == "140"


def test_a_possible_loss_needs_consent(etcd: FakeEtcd, data_dir: Path) -> None:
    shutil.rmtree(data_dir / "member/wal")

    def recover_with_loss() -> None:
        salvaged, keys = recover(etcd, data_dir, allow_data_loss=True)
        assert (salvaged.source, keys) == ("database", ["110"])
        assert f"{data_dir}/member/wal" in salvaged.loss

    tried(
        lambda: recover(etcd, data_dir),
        recover_with_loss,
        mentions=["-e etcd_allow_data_loss=true"],
    )


def test_another_member_is_used_if_nothing_is_left(etcd: FakeEtcd, data_dir: Path, tmp_path: Path) -> None:
    (tmp_path / "empty/member/wal").mkdir(parents=True)
    with pytest.raises(DataError, match=f"{tmp_path}/empty/member/snap/db"):
        recover(etcd, tmp_path / "empty")
    tried(
        lambda: recover(etcd, tmp_path / "empty"),
        lambda: recover(etcd, data_dir),
        mentions=["quorum.etcd.restore", "-e etcd_restore=latest", "-e etcd_allow_data_loss=true"],
    )


def test_the_wal_of_the_empty_database_is_removed_before_the_replay(
    etcd: FakeEtcd, data_dir: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """etcd preallocates its WAL files, which would take space from the replay."""
    shutil.rmtree(data_dir / "member/snap")
    wal_counts: list[int] = []

    def disk_usage(directory: str) -> FakeDisk:
        wal_counts.append(len(list(Path(directory).rglob("*.wal"))))
        return FakeDisk()

    monkeypatch.setattr(shutil, "disk_usage", disk_usage)
    recover(etcd, data_dir)
    assert set(wal_counts) == {0}
