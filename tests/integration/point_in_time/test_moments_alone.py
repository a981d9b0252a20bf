# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restore points in time for which there is no regular snapshot of the same cluster and etcd version."""

from __future__ import annotations

import os
import shutil
import signal
import time
import typing as t
import urllib.request
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.point_in_time import (
    write_snapshot_from_archive,
    write_snapshot_from_repository,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.base_snapshot import (
    publish_base_snapshot,
    stage_base_snapshot,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.staging import (
    NewMember,
    move_into_place,
    stage_restored_data,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.salvage import salvage_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import list_local_snapshots
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import hash_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.own_backups import OwnBackups
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import list_chains
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.tests.integration.archiving import Archiver, Moments, archivers, content, restored
from ansible_collections.quorum.etcd.tests.integration.restic_repository import create_repository
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, debian_program, eventually, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_6, NEWEST_VERSION

__all__ = ("archivers",)


def test_a_new_cluster_has_moments_before_its_first_snapshot(
    clusters: t.Callable[..., Cluster],
    archivers: t.Callable[..., Archiver],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The cluster was empty when its WAL began, so the archive needs no base snapshot."""
    monkeypatch.setattr(Archiver, "install", lambda _archiver: None)  # prevents snapshots
    cluster = clusters(NEWEST_VERSION).bootstrap(3)
    moments = Moments(cluster, 11)
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1")
    archiver.wait()
    moments.write(20)
    moments.note()
    moments.write(20)
    moments.note()
    archiver.wait()
    assert not list_local_snapshots(str(archiver.backups))
    for moment, values in moments.noted:
        assert restored(archiver, NEWEST_VERSION, tmp_path, moment) == values


def test_times_before_and_after_a_downgrade_are_restored(
    clusters: t.Callable[..., Cluster], archivers: t.Callable[..., Archiver], tmp_path: Path
) -> None:
    """The last snapshot is from before the downgrade, and etcd 3.6 cannot read that snapshot."""
    cluster = clusters(NEWEST_VERSION).bootstrap(1)
    server, moments = cluster.servers["n1"], Moments(cluster, 9)
    moments.write(20)
    archiver = archivers(server, tmp_path / "n1")
    eventually(lambda: list_local_snapshots(str(archiver.backups)), why="the first snapshot")
    moments.write(20)
    moments.note()
    programs = Binaries(str(release(NEWEST_VERSION)), {"ETCDCTL_ENDPOINTS": server.client_url})
    programs.run_etcdctl("downgrade", "enable", "3.6")
    eventually(lambda: "3.6.0" in str(programs.run_etcdctl("endpoint", "status")[0]["Status"]["storageVersion"]))
    server.stop()
    server.version = ETCD_3_6
    server.start()
    cluster.wait_healthy()
    moments.write(20)
    moments.note()
    archiver.wait()
    for moment, values in moments.noted:
        assert restored(archiver, ETCD_3_6, tmp_path, moment) == values


def test_data_with_v2_keys_and_many_learners_is_salvaged(clusters: t.Callable[..., Cluster], tmp_path: Path) -> None:
    """The data has v2 keys from before an upgrade, and more learners than etcd allows by default."""
    cluster = clusters(ETCD_3_5).bootstrap(1, ETCD_ENABLE_V2="true", ETCD_SNAPSHOT_COUNT="5")
    server, client = cluster.servers["n1"], cluster.client()
    request = urllib.request.Request(f"{server.client_url}/v2/keys/former", b"value=1", method="PUT")
    with urllib.request.urlopen(request, timeout=10):
        revision = max(client.put(b"/key", b"%d" % number) for number in range(9))
    server.stop()
    server.version = ETCD_3_6
    server.start(ETCD_V2_DEPRECATION="write-only-skip-check", ETCD_MAX_LEARNERS="2")
    cluster.wait_healthy()
    for port in (1, 2):
        cluster.client().member_add([f"http://127.0.0.1:{port}"], learner=True)
    server.kill()
    file = str(tmp_path / "snapshot.db")
    salvage_snapshot(Binaries(str(release(ETCD_3_6))), DataDirectories.of(str(server.data)), file)
    assert hash_snapshot(Binaries(str(release(ETCD_3_6))), file, str(tmp_path)).revision == revision


def restore(cluster: Cluster, archiver: Archiver, directory: Path) -> float:
    """Restore the only member to the latest archived time, and return the time at which its data was replaced."""
    server = cluster.servers["n1"]
    (directory / "image").symlink_to(release(server.version))  # as in a container, the path has no version
    programs, file = Binaries(str(directory / "image")), str(directory / "restore.db")
    write_snapshot_from_archive(programs, str(archiver.backups), "etcd", file)
    former = (list_chains(str(archiver.backups), "etcd")[0].cluster_id,)
    member = NewMember("n1", (server.peer_url,), f"n1={server.peer_url}", "restored", 10**9, former)
    config_dir, data = str(archiver.config_dir), str(server.data)
    stage_restored_data(programs, file, member, DataDirectories.of(data), Owner.current(), rehearse=False)
    before = list_local_snapshots(str(archiver.backups))
    stage_base_snapshot(programs, config_dir, DataDirectories.of(data), member)
    assert list_local_snapshots(str(archiver.backups)) == before, "the restore may still fail"
    server.stop()
    placed = time.time()
    move_into_place(DataDirectories.of(data), placed)
    publish_base_snapshot(config_dir, data)
    assert list_local_snapshots(str(archiver.backups))[0].version == server.version
    server.start()
    cluster.wait_healthy()
    return placed


def test_the_repository_has_a_restored_cluster_and_its_later_writes(
    clusters: t.Callable[..., Cluster], archivers: t.Callable[..., Archiver], tmp_path: Path
) -> None:
    """The repository also needs a snapshot of the restored cluster, because that cluster has new IDs."""
    cluster = clusters(ETCD_3_6).bootstrap(1)
    programs = os.pathsep.join([os.path.dirname(debian_program("restic")), os.environ["PATH"]])
    restic = {**create_repository(tmp_path / "repository", "secret"), "PATH": programs}
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1", restic=restic)
    logs = archiver.backups / "etcd.log"

    def stored(after: float, number: int = 1) -> bool:
        return sum(path.stat().st_mtime > after for path in logs.glob("stored-*")) == number

    moments = Moments(cluster, 5)
    moments.write(20)
    eventually(lambda: stored(0), why="the first log in the repository")
    placed = restore(cluster, archiver, tmp_path)
    moments.write(20)
    written = time.time()
    assert written > placed
    eventually(lambda: stored(written + 5), why="what may have begun before")
    begun = time.time()
    eventually(lambda: stored(begun), why="the whole log in the repository")
    archiver.stop(signal.SIGKILL)
    shutil.rmtree(archiver.backups)
    repository = OwnBackups(WantedCluster(), "etcd", restic, debian_program("restic"))
    (tmp_path / "fetched").mkdir()
    file = str(tmp_path / "fetched" / "restored.db")
    write_snapshot_from_repository(Binaries(str(release(ETCD_3_6))), repository, "etcd", file)
    found = content(file)
    found.pop(b"", None)  # etcdutl adds this empty key
    assert found == moments.values


def test_a_restored_cluster_has_moments_at_once(
    clusters: t.Callable[..., Cluster],
    archivers: t.Callable[..., Archiver],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The restored data serves as the base snapshot of the new WAL archive."""
    monkeypatch.setattr(Archiver, "install", lambda _archiver: None)  # prevents snapshots
    version = NEWEST_VERSION
    cluster = clusters(version).bootstrap(1)
    server, moments = cluster.servers["n1"], Moments(cluster, 13)
    moments.write(30)
    archiver = archivers(server, tmp_path / "n1")
    archiver.wait()
    restore(cluster, archiver, tmp_path)
    eventually(lambda: len(list_chains(str(archiver.backups), "etcd")) == 2, why="the new archive")
    moments.write(20)
    moments.note()
    moments.write(20)
    archiver.wait()
    for moment, values in ((None, moments.values), *moments.noted):
        found = restored(archiver, version, tmp_path, moment)
        found.pop(b"", None)  # etcdutl adds this empty key
        assert found == values
