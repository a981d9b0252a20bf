# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what a backup records about members with different data."""

from __future__ import annotations

import contextlib
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.difference_note import read_difference
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    SnapshotError,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import take_verified_snapshot
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import FakeStore, put
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember

SMALL_BYTES, LARGE_BYTES = 1 << 20, 33 << 20


@pytest.fixture
def damaged(etcd: FakeEtcd, archived: ArchivedMember) -> FakeStore:
    """Give the members one revision, and return a store that has another value at that revision."""
    archived.put_times(110)
    etcd.store, store = archived.store, FakeStore()
    store.apply(put("other", "value").encode(store.index + 1, 2))
    return store


def back_up(etcd: FakeEtcd, directory: Path) -> set[frozenset[str]]:
    """Take a snapshot, and return the groups of members in the note."""
    with contextlib.suppress(SnapshotError):
        take_verified_snapshot(etcd.binaries, str(directory / "backups"), "etcd")
    difference = read_difference(str(directory / "backups"), "c1")
    return set(map(frozenset, difference.groups)) if difference is not None else set()


@pytest.mark.parametrize(
    ("database_bytes", "member"), [(SMALL_BYTES, "1"), (SMALL_BYTES, "3"), (LARGE_BYTES, "1"), (LARGE_BYTES, "2")]
)
def test_a_difference_is_recorded_even_if_the_snapshot_is_not_kept(
    etcd: FakeEtcd, damaged: FakeStore, tmp_path: Path, database_bytes: int, member: str
) -> None:
    etcd.database_bytes, etcd.other_stores = database_bytes, {f"u{member}": damaged}
    assert back_up(etcd, tmp_path) == {frozenset(member), frozenset("123") - {member}}
    assert len(list_local_snapshots(str(tmp_path / "backups"))) == (member != "1")


def test_a_note_stays_until_all_of_its_members_agree(etcd: FakeEtcd, damaged: FakeStore, tmp_path: Path) -> None:
    etcd.other_stores = {"u3": damaged}
    groups = back_up(etcd, tmp_path)
    etcd.database_bytes, etcd.other_stores, etcd.unhealthy = LARGE_BYTES, {}, {"u3"}
    assert back_up(etcd, tmp_path) == groups != set()
    etcd.unhealthy = set()
    assert back_up(etcd, tmp_path) == set()


@pytest.mark.parametrize("content", ["", "{}", "[]", "null", '{"time": 1, "revision": 2, "groups": 3, "voters": 4}'])
def test_a_damaged_note_is_ignored(tmp_path: Path, content: str) -> None:
    (tmp_path / ".c1.difference").write_text(content)
    assert read_difference(str(tmp_path), "c1") is None
