# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A WAL archive is replayed in portions.

``tests/integration/point_in_time/test_moments.py`` replays archives with real servers.
"""

from __future__ import annotations

import os
import time
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive import replay
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import Content, Piece, write_piece
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.replay import (
    create_data_dir,
    replay_archive,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import FakeStore
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import FakeDisk
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember


def replay_all(etcd: FakeEtcd, member: ArchivedMember, index: int = 0) -> FakeStore:
    """Replay an archive that starts at the bootstrap up to ``index``, by default completely."""
    pieces, data_dir = member.chain.pieces, member.backups.parent / "data"
    hashed = replay_archive(etcd.binaries, "", pieces[0], pieces, index or pieces[-1].last, str(data_dir))
    store = FakeStore(data_dir / "member/snap/db")
    assert hashed.revision == store.revision
    return store


@pytest.mark.parametrize("index", range(4, 14))
def test_a_replay_in_portions_ends_exactly_at_the_wanted_entry(
    etcd: FakeEtcd, archived: ArchivedMember, monkeypatch: pytest.MonkeyPatch, index: int
) -> None:
    monkeypatch.setattr(replay, "PORTION_BYTES", 1)
    for moment in range(102, 114):
        archived.put_times(moment)
        archived.archive(moment)
    assert list(replay_all(etcd, archived, index).keys) == [str(moment) for moment in range(102, 101 + index)]
    assert len(etcd.servers) > 1
    assert max(len(server.entries) for server in etcd.servers) <= 5


def test_a_small_archive_is_replayed_by_one_server(etcd: FakeEtcd, archived: ArchivedMember) -> None:
    for moment in (110, 120, 130):
        archived.put_times(moment, moment + 1, moment + 2)
        archived.archive(moment + 5)
    assert replay_all(etcd, archived).keys == archived.store.keys
    assert len(etcd.servers) == 1


def test_a_portion_commits_no_entries_that_a_new_leader_replaces_later(
    etcd: FakeEtcd, archived: ArchivedMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(replay, "PORTION_BYTES", 1)
    archived.put_times(101, 102, 103, 104, 105)
    archived.archive(110)
    archived.lose_uncommitted(2)
    archived.put_times(111, 112, 113)
    archived.archive(120)
    assert list(replay_all(etcd, archived).keys) == ["101", "102", "103", "111", "112", "113"]


@pytest.mark.usefixtures("clock")
def test_a_slow_server_is_awaited(etcd: FakeEtcd, archived: ArchivedMember) -> None:
    etcd.server_delay_polls = 3
    archived.put_times(105)
    archived.archive(110)
    assert list(replay_all(etcd, archived).keys) == ["105"]


def test_a_replay_does_not_start_without_space_for_etcd(
    etcd: FakeEtcd, archived: ArchivedMember, disk: FakeDisk
) -> None:
    archived.archive(110)
    disk.free = 300 << 20
    with pytest.raises(Refused, match=r"32[01] MiB"):
        replay_all(etcd, archived)


def test_a_replay_stops_before_it_fills_the_disk(
    etcd: FakeEtcd, archived: ArchivedMember, disk: FakeDisk, monkeypatch: pytest.MonkeyPatch
) -> None:
    etcd.server_delay_polls = 3
    monkeypatch.setattr(time, "sleep", lambda _seconds: setattr(disk, "free", 1 << 20))
    archived.archive(110)
    with pytest.raises(Refused, match=r"32[01] MiB"):
        replay_all(etcd, archived)


@pytest.mark.parametrize("is_supported", [True, False])
def test_the_check_for_v2_keys_is_skipped_if_etcd_supports_that(
    etcd: FakeEtcd, archived: ArchivedMember, is_supported: bool
) -> None:
    etcd.help = "--v2-deprecation write-only-skip-check" if is_supported else "--v2-deprecation write-only"
    archived.archive(110)
    replay_all(etcd, archived)
    assert ("ETCD_V2_DEPRECATION" in etcd.servers[0].settings) == is_supported


@pytest.mark.usefixtures("disk")
def test_the_database_is_copied_without_the_checksum_of_its_snapshot(archived: ArchivedMember, tmp_path: Path) -> None:
    create_data_dir(archived.save_snapshot(105).path, archived.archive(110), str(tmp_path / "data"))
    assert (tmp_path / "data/member/snap/db").read_bytes() == archived.store.encode()


@pytest.mark.usefixtures("disk")
def test_a_piece_cannot_write_outside_the_data_directory(tmp_path: Path) -> None:
    content = Content(0, ("", 0, 0, 0), raft_name="../../../outside")
    piece = write_piece(str(tmp_path), Piece("", 0, 110, 1, 1), content, b"")
    with pytest.raises(SnapshotError, match="outside"):
        create_data_dir("", piece, str(tmp_path / "data"))
    assert not (tmp_path / "outside").exists()


@pytest.mark.usefixtures("clock")
def test_the_raft_snapshot_of_the_base_does_not_count_as_progress(
    etcd: FakeEtcd, archived: ArchivedMember, tmp_path: Path
) -> None:
    etcd.server_delay_polls = 2
    base, raft = archived.save_snapshot(105), archived.archive(110, raft_snapshot=True)
    archived.put_times(120)
    assert (
        replay_archive(etcd.binaries, base.path, raft, [archived.archive(130)], 2, str(tmp_path / "data")).revision == 2
    )


def test_pieces_that_the_raft_snapshot_covers_are_not_read(
    etcd: FakeEtcd, archived: ArchivedMember, tmp_path: Path
) -> None:
    covered = archived.archive(105)
    base, raft = archived.save_snapshot(105), archived.archive(110, raft_snapshot=True)
    os.unlink(covered.path)
    assert replay_archive(etcd.binaries, base.path, raft, [covered, raft], 1, str(tmp_path / "data")).revision == 1
