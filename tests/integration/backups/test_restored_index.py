# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a cluster whose restored data begins at a high raft index can be archived, extended and upgraded."""

from __future__ import annotations

import itertools
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.point_in_time import write_snapshot_from_archive
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore import base_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.staging import (
    NewMember,
    move_into_place,
    stage_restored_data,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.tests.integration.archiving import Archiver, archivers
from ansible_collections.quorum.etcd.tests.integration.backups.restoring import etcdctl
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, eventually, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ALL_VERSIONS

pytestmark = pytest.mark.soak

__all__ = ("archivers",)

BUMP = 10**9


def restore_only_member(cluster: Cluster, directory: Path, wal_dir: str = "") -> Server:
    """Restore a new cluster with one key, put its base snapshot into ``directory/backups``, and leave it stopped."""
    server = cluster.bootstrap(1).servers["n1"]
    cluster.client().put(b"key", b"restored")
    etcdctl(server, "snapshot", "save", str(directory / "backup.db"))
    server.stop()
    binaries, places = Binaries(str(release(cluster.version))), DataDirectories.of(str(server.data), wal_dir)
    member = NewMember("n1", (server.peer_url,), cluster.initial_cluster(), "restored", BUMP)
    stage_restored_data(binaries, str(directory / "backup.db"), member, places, Owner.current(), rehearse=False)
    config = BackupConfig("etcd", directory=str(directory / "backups"))
    with mock.patch.object(base_snapshot, "read_config", return_value=config):
        base_snapshot.stage_base_snapshot(binaries, str(directory), places, member)
        move_into_place(places, time.time())
        base_snapshot.publish_base_snapshot(str(directory), places.data)
    return server


@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_the_first_writes_after_a_restore_can_be_recovered(
    clusters: t.Callable[..., Cluster], archivers: t.Callable[..., Archiver], tmp_path: Path, version: str
) -> None:
    cluster = clusters(version)
    server = restore_only_member(cluster, tmp_path)
    server.start()
    cluster.wait_healthy()
    archiver = archivers(server, tmp_path)
    archiver.wait()
    revision = cluster.client().put(b"key", b"earlier")
    archiver.wait()
    moment = time.time()
    archiver.wait()
    cluster.client().put(b"key", b"later")
    archiver.wait()
    binaries, backups = Binaries(str(release(version))), str(archiver.backups)
    assert write_snapshot_from_archive(binaries, backups, "etcd", str(tmp_path / "out.db"), moment).revision == revision


@pytest.mark.parametrize(("version", "next_version"), list(itertools.pairwise(ALL_VERSIONS)))
def test_a_restored_member_with_a_separate_wal_is_joined_and_upgraded(
    clusters: t.Callable[..., Cluster], tmp_path: Path, version: str, next_version: str
) -> None:
    cluster, wal_dir = clusters(version), str(tmp_path / "disk/wal")
    server = restore_only_member(cluster, tmp_path, wal_dir)
    server.start(ETCD_WAL_DIR=wal_dir)
    cluster.wait_healthy()
    learner = cluster.add_server("n2")
    cluster.client().member_add([learner.peer_url], learner=True)
    learner.start(ETCD_INITIAL_CLUSTER=cluster.initial_cluster(), ETCD_INITIAL_CLUSTER_STATE="existing")
    eventually(lambda: all(each.status and each.status.raft_applied_index > BUMP for each in cluster.check_endpoints()))

    server.stop()
    server.version = next_version
    server.start(ETCD_WAL_DIR=wal_dir)
    cluster.wait_healthy("n1")
    assert [entry.value for entry in cluster.client().get_prefix(b"key").entries] == [b"restored"]
