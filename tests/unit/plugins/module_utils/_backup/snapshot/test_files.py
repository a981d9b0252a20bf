# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The snapshots in a backup directory are listed, verified, stored and pruned."""

from __future__ import annotations

import dataclasses
import json
import os
import re
import shutil
import stat
import tempfile
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.retention import minimum_to_keep
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.database import measure_database
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.directory import LOCK, lock_backup_directory
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    DamagedBackup,
    SnapshotError,
    list_local_snapshots,
    move_snapshot_into,
    pack_snapshot,
    safe_file_name,
    verify,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.order import read_position
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import REPLACEMENT, Branch, Position
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import FakeStore
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import (
    ArchivedMember,
    write_data_dir,
)
from ansible_collections.quorum.etcd.tests.unit.support.expiry import prune
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import DAY, write


def test_old_snapshots_are_removed_but_never_the_newest_nor_the_last_proven(tmp_path: Path) -> None:
    kept = [write(tmp_path, 9 * DAY, proven=False), write(tmp_path, 3 * DAY)]
    kept.append(write(tmp_path, 0, cluster="other", cluster_id="c2"))
    old = [write(tmp_path, 2 * DAY), write(tmp_path, 1 * DAY, proven=False)]
    assert prune(str(tmp_path), kept[0], DAY, 20 * DAY) == [one.path for one in old]
    assert [one.path for one in list_local_snapshots(str(tmp_path))] == [one.path for one in kept]


def test_a_clock_that_is_far_ahead_removes_no_more_than_usual(tmp_path: Path) -> None:
    taken = [write(tmp_path, day * DAY) for day in range(9)]
    assert prune(str(tmp_path), taken[-1], 7 * DAY, 9000 * DAY, DAY) == [
        snapshot.path for snapshot in reversed(taken[:2])
    ]


def test_with_a_clock_that_is_far_ahead_a_snapshot_only_replaces_the_oldest(tmp_path: Path) -> None:
    """Without a timer, nothing else shows how many snapshots there should be."""
    taken = [write(tmp_path, day * DAY) for day in range(9)]
    for day in range(9000, 9008):
        newest = write(tmp_path, day * DAY)
        assert prune(str(tmp_path), newest, 7 * DAY, day * DAY) == [taken.pop(0).path]
    newest = write(tmp_path, 9008 * DAY)
    assert len(prune(str(tmp_path), newest, 7 * DAY, 9008 * DAY)) == 2, "the clock is right after all"


def test_snapshots_that_are_always_far_apart_are_removed_in_time(tmp_path: Path) -> None:
    """Otherwise a shorter time to keep them would not free any space."""
    taken = [write(tmp_path, day * DAY) for day in range(0, 30, 3)]
    assert prune(str(tmp_path), taken[-1], 2 * DAY, 27 * DAY) == [snapshot.path for snapshot in taken[-2::-1]]


def test_snapshots_from_before_a_rename_are_pruned_but_not_those_of_a_clone(tmp_path: Path) -> None:
    former = [write(tmp_path, day * DAY, cluster="former") for day in (2, 1)]
    old = write(tmp_path, 18.8 * DAY)
    kept = [write(tmp_path, 20 * DAY), write(tmp_path, 19.5 * DAY, cluster="copy"), write(tmp_path, 19.4 * DAY)]
    kept.append(write(tmp_path, 0, cluster="copy"))
    assert prune(str(tmp_path), kept[0], 19 * DAY, 20 * DAY) == []
    assert prune(str(tmp_path), kept[0], DAY, 20 * DAY) == [snapshot.path for snapshot in (old, *former)]
    assert [snapshot.path for snapshot in list_local_snapshots(str(tmp_path))] == [snapshot.path for snapshot in kept]


def test_a_file_whose_size_differs_from_its_description_is_not_listed(tmp_path: Path) -> None:
    snapshot = write(tmp_path, 1)
    with open(snapshot.path, "ab") as stream:
        stream.write(b"x")
    assert not list_local_snapshots(str(tmp_path)), "its size has changed"
    assert not list_local_snapshots(str(tmp_path / "nowhere"))


def test_a_description_from_the_first_release_is_read(tmp_path: Path) -> None:
    description = {
        "path": "/var/backups/etcd/etcd-20261217T160000Z-etcd1.db",
        "cluster": "etcd",
        "cluster_id": "cdf818194e3a8c32",
        "member": "etcd1",
        "version": "3.6.16",
        "revision": 53201,
        "time": 1797523200.0,
        "size": 4,
        "hash": 2816474862,
        "proven": True,
        "problem": "",
    }
    (tmp_path / "etcd.db").write_bytes(b"data")
    (tmp_path / "etcd.db.json").write_text(json.dumps(description))
    (snapshot,) = list_local_snapshots(str(tmp_path), "etcd")
    stored = {name: value for name, value in dataclasses.asdict(snapshot).items() if name in description}
    assert stored == {**description, "path": str(tmp_path / "etcd.db")}


def test_clusters_of_the_same_name_in_one_directory_remove_only_their_own(tmp_path: Path) -> None:
    """A cluster knows its snapshots from before a restore, which gave it another ID."""
    events = [write(tmp_path, day * DAY + 5, cluster_id="e1") for day in (7, 8)]
    former = [write(tmp_path, day * DAY) for day in (7, 8)]
    restored = Branch("c2", "c1", REPLACEMENT, 8.5 * DAY)
    write(tmp_path, 9 * DAY, cluster_id="c2", former_ids=("c1",), branches=(str(restored),))
    newest = write(tmp_path, 9.5 * DAY, cluster_id="c2")
    assert prune(str(tmp_path), newest, DAY, 10 * DAY) == [snapshot.path for snapshot in reversed(former)]
    assert {snapshot.path for snapshot in events} <= {snapshot.path for snapshot in list_local_snapshots(str(tmp_path))}


@pytest.mark.parametrize("of_moment", [False, True])
def test_clusters_of_the_same_name_never_replace_each_others_snapshots(tmp_path: Path, of_moment: bool) -> None:
    """Their timers fire at the same time, and both can restore the same points in time."""
    taken = tmp_path / "taken"
    taken.mkdir()
    for cluster_id in ("c1", "c2", "c1"):
        ids = {"cluster_id": "", "former_ids": [cluster_id]} if of_moment else {"cluster_id": cluster_id}
        assert move_snapshot_into(write(taken, 5, **ids), str(tmp_path)) in list_local_snapshots(str(tmp_path))
    assert sorted(each.ids for each in list_local_snapshots(str(tmp_path))) == [("c1",), ("c2",)]


@pytest.mark.parametrize(
    "damage",
    [lambda data: data[:-1], lambda data: data + b"x", lambda data: b"X" + data[1:], lambda _data: b""],
    ids=["shorter", "longer", "other byte", "empty"],
)
def test_a_changed_snapshot_fails_the_verification(tmp_path: Path, damage: t.Callable[[bytes], bytes]) -> None:
    snapshot = write(tmp_path, 1)
    verify(snapshot.path)
    Path(snapshot.path).write_bytes(damage(Path(snapshot.path).read_bytes()))
    with pytest.raises(DamagedBackup):
        verify(snapshot.path)


def test_only_leftovers_of_killed_runs_are_removed(tmp_path: Path) -> None:
    """A snapshot may have been copied there without its description."""
    kept = tmp_path / "etcd-20261201T000000Z-etcd2.db"
    kept.touch()
    (tmp_path / ".partial-x").mkdir()
    with lock_backup_directory(str(tmp_path)):
        (tmp_path / LOCK).unlink()
    assert list(tmp_path.iterdir()) == [kept]


def test_clusters_with_similar_names_have_files_of_their_own() -> None:
    names = ["B\u00fcro", "B\u00e4ro", "\u0410", "\u0411", "a/b", "a b", "a_b", "..", ".", "/"]
    plain = [safe_file_name(name) for name in names]
    assert len(set(plain)) == len(names)
    assert all(re.match(r"[A-Za-z0-9_][A-Za-z0-9._]*\Z", name) for name in plain)
    assert [safe_file_name(name) for name in ("etcd", "my-cluster", "n1.example.com")] == [
        "etcd",
        "my_cluster",
        "n1.example.com",
    ]


def test_the_newest_proven_state_stays_if_a_clock_was_ahead(tmp_path: Path) -> None:
    write(tmp_path, 900 * DAY, revision=2)
    furthest = write(tmp_path, 3 * DAY, revision=9)
    taken = write(tmp_path, 20 * DAY, revision=10, proven=False)
    assert furthest.path not in prune(str(tmp_path), taken, DAY, 20 * DAY)


def test_a_snapshot_that_cannot_be_read_is_not_called_damaged(tmp_path: Path) -> None:
    with pytest.raises(SnapshotError) as raised:
        verify(str(tmp_path / "missing.db"))
    assert not isinstance(raised.value, DamagedBackup)


def test_a_snapshot_is_kept_for_exactly_the_retention_time(tmp_path: Path) -> None:
    oldest, _kept, _second, newest = (write(tmp_path, moment) for moment in (99, 100, 150, 200))
    assert prune(str(tmp_path), newest, 100, 200) == [oldest.path]


@pytest.mark.parametrize(
    ("times", "now", "kept"),
    [
        ((130, 30, 20, 10), 130, 1),
        ((131, 30, 20, 10), 131, 3),
        ((131, 30, 20, 10), 231, 3),
        ((131, 30, 20, 10), 232, 1),
    ],
)
def test_a_gap_beyond_the_retention_time_protects_snapshots_for_that_time(
    times: tuple[float, ...], now: float, kept: int
) -> None:
    assert minimum_to_keep(times, 100, now, 1) == kept


def test_hidden_files_and_other_json_files_are_no_snapshots(tmp_path: Path) -> None:
    path = Path(write(tmp_path, 1).path)
    for name in (".hidden.db", "etcd.tar"):
        shutil.copy(path, tmp_path / name)
        shutil.copy(f"{path}.json", tmp_path / f"{name}.json")
    assert [snapshot.path for snapshot in list_local_snapshots(str(tmp_path))] == [str(path)]


@pytest.mark.parametrize("branches", [(), (str(Branch("c1", "c0", REPLACEMENT, 1)),)])
def test_a_stored_snapshot_is_private_and_keeps_its_branches(tmp_path: Path, branches: tuple[str, ...]) -> None:
    taken = write(Path(tempfile.mkdtemp(dir=tmp_path)), 5, branches=branches)
    path = tmp_path / "etcd-5.db"
    assert move_snapshot_into(taken, str(tmp_path)).path == str(path)
    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    assert json.loads(Path(f"{path}.json").read_text())["branches"] == list(branches)


def test_a_point_in_time_has_the_id_of_its_cluster_in_its_name(tmp_path: Path) -> None:
    taken = write(Path(tempfile.mkdtemp(dir=tmp_path)), 5, cluster_id="", former_ids=["c1"])
    assert move_snapshot_into(taken, str(tmp_path)).path == str(tmp_path / "etcd-5-c1.db")


def test_a_packed_snapshot_is_private(tmp_path: Path) -> None:
    write_data_dir(tmp_path, FakeStore(), [])
    pack_snapshot(str(tmp_path), str(tmp_path / "etcd.db"))
    assert stat.S_IMODE((tmp_path / "etcd.db").stat().st_mode) == 0o600


def test_the_preallocated_end_of_a_packed_database_does_not_count_for_the_quota(tmp_path: Path) -> None:
    write_data_dir(tmp_path, FakeStore(), [])
    database = tmp_path / "member/snap/db"
    size = database.stat().st_size
    os.truncate(database, size + 2**20)
    pack_snapshot(str(tmp_path), str(tmp_path / "etcd.db"))
    assert measure_database(str(tmp_path / "etcd.db")) == size


def test_a_snapshot_is_verified_in_blocks_and_may_shrink_meanwhile(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(f"{verify.__module__}._BLOCK_BYTES", 3)
    path = write(tmp_path, 1).path
    verify(path)
    monkeypatch.setattr(os.path, "getsize", lambda _path: 1000)
    with pytest.raises(DamagedBackup):
        verify(path)


def test_a_snapshot_of_an_unknown_cluster_is_never_pruned(tmp_path: Path) -> None:
    write(tmp_path, 1, cluster_id="")
    assert prune(str(tmp_path), write(tmp_path, 200), 100, 200) == []


@pytest.mark.parametrize(("last_use", "pruned_count"), [(99, 2), (100, 0)])
def test_another_name_is_in_use_as_long_as_it_has_a_snapshot_within_the_retention_time(
    tmp_path: Path, last_use: float, pruned_count: int
) -> None:
    for moment in (50, last_use):
        write(tmp_path, moment, cluster="other")
    assert len(prune(str(tmp_path), write(tmp_path, 150), 100, 200)) == pruned_count


def test_snapshots_are_listed_by_cluster_name(tmp_path: Path) -> None:
    write(tmp_path, 1)
    other = write(tmp_path, 2, cluster="events")
    assert [snapshot.path for snapshot in list_local_snapshots(str(tmp_path), "events")] == [other.path]


def test_the_position_of_an_unverified_snapshot_is_read_from_its_database(archived: ArchivedMember) -> None:
    archived.put_times(110, 120)
    assert read_position(archived.save_snapshot(130, revision=0)) == Position("c1", 3, 0, 3)
