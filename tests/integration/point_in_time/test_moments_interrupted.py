# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restore the points in time at the start of a WAL archive, and around an interruption of the archiver."""

from __future__ import annotations

import math
import os
import signal
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.point_in_time import write_snapshot_from_repository
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    SnapshotError,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.own_backups import OwnBackups
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.stored_logs import parse_log
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_tail import newest_raft_snapshot
from ansible_collections.quorum.etcd.tests.integration.archiving import (
    Archiver,
    Moments,
    archivers,
    content,
    history,
    restored,
)
from ansible_collections.quorum.etcd.tests.integration.restic_repository import create_repository
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, debian_program, eventually, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6

VERSION = ETCD_3_6
PERIOD_SECONDS = 3600

__all__ = ("archivers",)


def cluster_with_raft_snapshot(clusters: t.Callable[..., Cluster]) -> tuple[Cluster, Moments]:
    """Start a cluster whose WAL archive will need a base snapshot, like the archive of a replaced member."""
    cluster = clusters(VERSION).bootstrap(1, ETCD_SNAPSHOT_COUNT="10")
    moments = Moments(cluster, 1)
    moments.write(30)
    directory = os.path.join(cluster.servers["n1"].data, "member", "snap")
    eventually(lambda: newest_raft_snapshot(directory)[1], why="a raft snapshot")
    return cluster, moments


def test_the_time_before_a_power_cut_can_be_restored(
    clusters: t.Callable[..., Cluster], archivers: t.Callable[..., Archiver], tmp_path: Path
) -> None:
    cluster = clusters(VERSION).bootstrap(1)
    server, moments = cluster.servers["n1"], Moments(cluster, 2)
    archiver = archivers(server, tmp_path / "n1", every=PERIOD_SECONDS)
    (snapshot,) = eventually(lambda: list_local_snapshots(str(archiver.backups)), why="the first snapshot")
    archiver.wait(snapshot.time)  # after this piece, the archiver writes only the time journal until the power cut
    for _moment in range(2):
        moments.write(20)
        moments.note()
    moments.write(20)
    written = time.time()
    eventually(
        lambda: any(path.stat().st_mtime > written + 2 for path in (archiver.backups / "etcd.log").iterdir()),
        why="the times of the writes on the disk",
    )
    archiver.stop(signal.SIGKILL)
    server.kill()

    server.start()
    cluster.wait_healthy()
    archiver.start()
    archiver.wait(written)
    for moment, values in moments.noted:
        assert restored(archiver, VERSION, tmp_path, moment) == values


def test_a_new_archive_can_be_restored_from_its_first_snapshot_on(
    clusters: t.Callable[..., Cluster], archivers: t.Callable[..., Archiver], tmp_path: Path
) -> None:
    cluster, moments = cluster_with_raft_snapshot(clusters)
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1", every=PERIOD_SECONDS)
    eventually(archiver.until, why="a time that can be restored")
    (snapshot,) = list_local_snapshots(str(archiver.backups))
    assert restored(archiver, VERSION, tmp_path, math.ceil(snapshot.time)) == moments.values


def test_a_new_archive_in_a_repository_reaches_past_its_first_snapshot(
    clusters: t.Callable[..., Cluster], archivers: t.Callable[..., Archiver], tmp_path: Path
) -> None:
    cluster, moments = cluster_with_raft_snapshot(clusters)
    programs = os.pathsep.join([os.path.dirname(debian_program("restic")), os.environ["PATH"]])
    restic = {**create_repository(tmp_path / "repository", "secret"), "PATH": programs}
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1", restic=restic, every=PERIOD_SECONDS)
    eventually(lambda: any(archiver.backups.glob("etcd.log/stored-*")), why="the first upload")
    (snapshot,) = list_local_snapshots(str(archiver.backups))
    repository = OwnBackups(WantedCluster(), "etcd", restic, debian_program("restic"))

    def stored_until() -> float:
        return max(parse_log(entry).until for entry in repository.list_entries().logs)

    eventually(lambda: stored_until() >= snapshot.time, why="an upload that reaches past the snapshot")
    file = tmp_path / "restored" / "restore.db"
    file.parent.mkdir()
    write_snapshot_from_repository(Binaries(str(release(VERSION))), repository, "etcd", str(file), stored_until())
    assert content(str(file)) == moments.values


def test_the_history_has_a_write_that_was_read_late(
    clusters: t.Callable[..., Cluster], archivers: t.Callable[..., Archiver], tmp_path: Path
) -> None:
    """The write is dated to the read before the delay, which is earlier than the start of the query."""
    cluster = clusters(VERSION).bootstrap(1)
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1")
    archiver.wait()
    os.kill(archiver.pid, signal.SIGSTOP)
    time.sleep(0.4)
    since = time.time()
    cluster.client().put(b"late", b"1")
    os.kill(archiver.pid, signal.SIGCONT)
    archiver.wait()
    assert [change.prefix for change in history(archiver, VERSION, since=since)[0]] == ["late"]


def test_a_write_during_a_stall_is_not_dated_to_the_start_of_the_stall(
    clusters: t.Callable[..., Cluster], archivers: t.Callable[..., Archiver], tmp_path: Path
) -> None:
    cluster = clusters(VERSION).bootstrap(1)
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1")
    archiver.wait()
    os.kill(archiver.pid, signal.SIGSTOP)
    time.sleep(2)
    during_stall = time.time()
    time.sleep(2)
    cluster.client().put(b"late", b"1")
    written = time.time()
    os.kill(archiver.pid, signal.SIGCONT)
    archiver.wait()

    (change,), gaps = history(archiver, VERSION, since=during_stall)
    assert (change.prefix, change.exact, gaps) == ("late", False, [])
    assert change.time >= written
    with pytest.raises(SnapshotError):
        restored(archiver, VERSION, tmp_path, during_stall)
