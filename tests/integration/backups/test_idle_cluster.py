# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the verification of snapshots in clusters that have compacted their latest revision, as idle clusters do."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import verification
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.difference_note import read_difference
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    Snapshot,
    SnapshotError,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, eventually, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ALL_VERSIONS

pytestmark = pytest.mark.modules


def compact_latest_revision(cluster: Cluster) -> int:
    """Write a key twice, and wait until all members have finished compacting the latest revision."""
    client = cluster.client()
    client.put(b"/leader", b"none")
    revision = client.put(b"/leader", b"primary-is-node-A")
    client.compact(revision)
    eventually(lambda: all("finished scheduled compaction" in each.tail(50) for each in cluster.servers.values()))
    return revision


def take_snapshot(server: Server, version: str, directory: Path) -> Snapshot:
    programs = Binaries(str(release(version)), {"ETCDCTL_ENDPOINTS": server.client_url})
    return verification.take_verified_snapshot(programs, str(directory), "etcd")


@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_an_idle_cluster_is_verified_and_its_damaged_member_is_not(
    clusters: t.Callable[..., Cluster], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, version: str
) -> None:
    cluster, backups = clusters(version).bootstrap(3), tmp_path / "backups"
    intact, damaged = cluster.servers["n1"], cluster.servers["n3"]
    revision = compact_latest_revision(cluster)
    small = take_snapshot(intact, version, backups)
    with monkeypatch.context() as patch:
        patch.setattr(verification, "LARGE_DATABASE_BYTES", 0)
        large = take_snapshot(intact, version, tmp_path / "large")
    assert [(each.revision, each.proven, each.problem) for each in (small, large)] == [(revision, True, "")] * 2

    damaged.stop()
    database = Path(DataDirectories.of(str(damaged.data)).database)
    database.write_bytes(database.read_bytes().replace(b"node-A", b"node-B"))
    damaged.restart()
    cluster.wait_healthy()
    with pytest.raises(SnapshotError, match="does not have the same content"):
        take_snapshot(damaged, version, backups)
    assert list_local_snapshots(str(backups)) == (small,)
    difference = read_difference(str(backups), small.cluster_id)
    assert difference is not None
    assert sorted(map(len, difference.groups)) == [1, 2]
    assert take_snapshot(intact, version, backups).problem.startswith(damaged.client_url)
