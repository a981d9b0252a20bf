# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which backups in a directory belong to a cluster that was renamed, or that shares its name."""

from __future__ import annotations

import dataclasses
import json
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot, SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import (
    Content,
    Piece,
    archive_directory,
    chain_name,
    restorable_spans,
    write_piece,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.stored import (
    find_cluster_backups,
    list_cluster_backups,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import COPY, Branch
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import History
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import write

HOUR = 3600.0


def kept(backups: Path, cluster: str, cluster_id: str, *times: float) -> None:
    """Write a snapshot and a piece for each of these times."""
    directory = f"{archive_directory(str(backups), cluster)}/{chain_name(times[0], '1f', cluster_id)}"
    Path(directory).mkdir(parents=True)
    content = Content(7, ("a.wal", 8, 16, 9))
    for number, moment in enumerate(times):
        write_piece(directory, Piece("", number, moment, number, None if number else 0), content, b"x")
        path = backups / f"{cluster}-{moment:.0f}.db"
        path.write_bytes(b"x")
        taken = Snapshot(str(path), cluster, cluster_id, "n1", "3.6.16", 7, moment, 1)
        Path(f"{path}.json").write_text(json.dumps(dataclasses.asdict(taken)))


def test_a_renamed_cluster_has_its_earlier_moments(tmp_path: Path) -> None:
    """The backups of a clone with the same IDs, and of other clusters, do not count."""
    kept(tmp_path, "former", "a", HOUR, 10 * HOUR)
    kept(tmp_path, "new", "a", 10.1 * HOUR, 20 * HOUR)
    kept(tmp_path, "copy", "a", 2 * HOUR, 30 * HOUR)
    kept(tmp_path, "other", "b", HOUR, 2 * HOUR)
    for name, hours in {"new": (1, 10, 10.1, 20), "copy": (2, 30), "other": (1, 2)}.items():
        ((all_chains, taken),) = list_cluster_backups(str(tmp_path), name)
        assert [piece.until / HOUR for chain in all_chains for piece in chain.pieces] == list(hours)
        assert [snapshot.time / HOUR for snapshot in taken] == list(reversed(hours))
    spans = restorable_spans(*list_cluster_backups(str(tmp_path), "new")[0])
    assert spans == ((HOUR, 10 * HOUR), (10.1 * HOUR, 20 * HOUR))


def test_clusters_of_the_same_name_are_told_apart(tmp_path: Path) -> None:
    """A later snapshot knows the ID from before a restore. A snapshot from the WAL archive has only that ID."""
    kept(tmp_path, "etcd", "e", HOUR, 9 * HOUR)
    kept(tmp_path, "etcd", "a", 2 * HOUR, 3 * HOUR)
    members = {"n1": ["http://10.0.0.1:2380"], "n2": ["http://10.0.0.2:2380"]}
    write(tmp_path, 5 * HOUR, cluster_id="b", former_ids=["a"], members=members)
    write(tmp_path, 2.5 * HOUR, cluster_id="", former_ids=["a"])
    events, main = list_cluster_backups(str(tmp_path), "etcd")
    assert [snapshot.time / HOUR for snapshot in events.snapshots] == [9, 1]
    assert [snapshot.time / HOUR for snapshot in main.snapshots] == [5, 3, 2.5, 2]
    assert History(main.traces).summarize("b").identity == Identity(
        ("b", "a"), ("10.0.0.1:2380", "10.0.0.2:2380"), ("n1", "n2")
    )
    assert find_cluster_backups(str(tmp_path), "etcd", ["b"]) == main
    with pytest.raises(SnapshotError, match=r": e, b\.$"):
        find_cluster_backups(str(tmp_path), "etcd", ())


@pytest.mark.parametrize(("seconds_after_rename", "is_own"), [(HOUR, True), (HOUR + 1, False)])
def test_members_may_use_the_former_name_for_an_hour(tmp_path: Path, seconds_after_rename: float, is_own: bool) -> None:
    write(tmp_path, 10 * HOUR, cluster="new")
    write(tmp_path, 10 * HOUR + seconds_after_rename, cluster="former")
    assert len(find_cluster_backups(str(tmp_path), "new", ()).snapshots) == 1 + is_own


def test_the_backups_of_a_former_id_end_with_the_piece_that_spans_its_end(tmp_path: Path) -> None:
    kept(tmp_path, "etcd", "a", 100, 200, 300, 400)
    backups = find_cluster_backups(str(tmp_path), "etcd", ["a"])
    for end, pieces, snapshots in ((200, [100, 200], [100]), (201, [100, 200, 300], [200, 100])):
        (chain,), taken = backups.within({"a": end})
        assert ([piece.until for piece in chain.pieces], [snapshot.time for snapshot in taken]) == (pieces, snapshots)


def test_a_copy_and_its_original_in_one_directory_each_find_their_own_backups(tmp_path: Path) -> None:
    write(tmp_path, 300, cluster_id="a")
    write(tmp_path, 200, cluster_id="b", branches=[str(Branch("b", "a", COPY, 100))])
    for cluster_id in "ab":
        assert find_cluster_backups(str(tmp_path), "etcd", [cluster_id]).ids == (cluster_id,)
