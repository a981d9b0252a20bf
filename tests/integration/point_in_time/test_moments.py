# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test point-in-time recovery of real clusters from a snapshot and the WAL archive."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.point_in_time import write_snapshot_from_repository
from ansible_collections.quorum.etcd.plugins.module_utils._backup.schedule import Schedule
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    SnapshotError,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive import replay
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.own_backups import OwnBackups
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import (
    list_chains,
    restorable_spans,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Unavailable
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import RunCommand
from ansible_collections.quorum.etcd.plugins.modules import backup_schedule
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.schedule_options import build_schedule
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.backup import render_schedule_files as files_of
from ansible_collections.quorum.etcd.tests.integration.archiving import Archiver, Moments, archivers, content, restored
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, debian_program, eventually, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_6, NEWEST_VERSION, versions_since
from ansible_collections.quorum.etcd.tests.tools.soak_cases import soak_except
from ansible_collections.quorum.etcd.tests.unit.support.host_tool import host_tool

VERSIONS = soak_except(versions_since(ETCD_3_5), [NEWEST_VERSION])

__all__ = ("archivers",)


@pytest.mark.parametrize("version", VERSIONS)
def test_every_key_has_the_value_of_that_moment(
    clusters: t.Callable[..., Cluster], archivers: t.Callable[..., Archiver], tmp_path: Path, version: str
) -> None:
    """The archive spans many raft snapshots, a compaction, and a kill of the archiver."""
    cluster = clusters(version).bootstrap(1, ETCD_SNAPSHOT_COUNT="300")
    moments = Moments(cluster, 7)
    moments.write(50)
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1")
    archiver.wait()
    moments.note()
    moments.write(400)
    moments.note()
    archiver.stop()
    cluster.client().compact(moments.revision - 100)
    moments.write(100)
    archiver.start()
    archiver.wait()
    archiver.stop(signal.SIGKILL)
    archiver.start()
    archiver.wait()
    moments.write(100)
    moments.note()
    moments.write(10)
    archiver.wait()
    assert restored(archiver, version, tmp_path) == moments.values
    for moment, values in moments.noted:
        assert restored(archiver, version, tmp_path, moment) == values
    with pytest.raises(SnapshotError, match="1970-01-01 00:00:05 UTC"):
        restored(archiver, version, tmp_path, 5.0)
    archiver.stop()
    archiver.configure(cluster="renamed")
    archiver.start()
    eventually(lambda: list_chains(str(archiver.backups), "renamed"), why="the log under the new name")
    moment, values = moments.noted[0]
    assert restored(archiver, version, tmp_path, moment, "renamed") == values


def test_times_before_between_and_after_two_upgrades_are_restored(
    clusters: t.Callable[..., Cluster],
    archivers: t.Callable[..., Archiver],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """etcd 3.7 exits on entries that etcd 3.5 has written. The last snapshot is from before both upgrades."""
    monkeypatch.setattr(replay, "PORTION_BYTES", 1)  # one portion for each archive file
    cluster = clusters(ETCD_3_5).bootstrap(1)
    server, moments = cluster.servers["n1"], Moments(cluster, 9)
    moments.write(20)
    archiver = archivers(server, tmp_path / "n1")
    archiver.wait()
    eventually(lambda: list_local_snapshots(str(archiver.backups)), why="the first snapshot")
    for version in versions_since(ETCD_3_6):
        moments.write(20)
        moments.note()
        server.stop()
        server.version = version
        server.start(ETCD_SNAPSHOT_COUNT="10")  # like the role, force a raft snapshot before 3.7 starts
        cluster.wait_healthy()
        moments.write(20)
        moments.note()
    archiver.wait()
    assert {snapshot.version for snapshot in list_local_snapshots(str(archiver.backups))} == {ETCD_3_5}
    assert restored(archiver, NEWEST_VERSION, tmp_path) == moments.values
    for moment, values in moments.noted:
        assert restored(archiver, NEWEST_VERSION, tmp_path, moment) == values


def test_the_host_tool_backs_up_an_unmanaged_server(clusters: t.Callable[..., Cluster], tmp_path: Path) -> None:
    """The host tool runs as it is installed on hosts, without Ansible."""
    cluster = clusters(ETCD_3_6).bootstrap(1)
    cluster.client().put(b"a", b"b")
    server, config_dir, backups = cluster.servers["n1"], tmp_path / "config", tmp_path / "backups"
    defaults = {name: option.get("default") for name, option in backup_schedule.argument_spec().items()}
    options = {**defaults, "every": "1h", "path": str(backups), "metrics_dir": "", "data_dir": str(server.data)}
    options.update(programs=str(release(ETCD_3_6)), endpoint=server.client_url)
    own = {"service": "etcd", "config_dir": str(config_dir)}
    for directory in (config_dir, tmp_path / "etc/systemd/system"):
        directory.mkdir(parents=True)
    answer = t.cast("RunCommand", lambda _args, **_more: (0, "active", ""))
    schedule = Schedule(**own, run=answer, root=str(tmp_path), tool=host_tool(tmp_path / "releases"))
    schedule.write(files_of({**build_schedule(options), **own}), check_mode=False)
    archive, take = (
        [str(config_dir / "python"), f"{config_dir}/backup.pyz", task, f"{config_dir}/backup.json"]
        for task in ("log", "snapshot")
    )
    with subprocess.Popen(archive, env={"PATH": os.defpath}) as process:
        try:
            (first,) = eventually(lambda: list_local_snapshots(str(backups), "etcd"), why="the first snapshot")
            eventually(lambda: time.time() > first.time + 2, why="a later second, since file names have whole seconds")
        finally:
            process.send_signal(signal.SIGINT)
    assert restorable_spans(list_chains(str(backups), "etcd"), list_local_snapshots(str(backups), "etcd"))
    subprocess.run(take, env={"PATH": os.defpath}, check=True)
    assert {snapshot.revision for snapshot in list_local_snapshots(str(backups), "etcd")} == {2}


def succeeds(change: t.Callable[[], object]) -> bool:
    """Try a membership change, and return whether etcd accepted it. Members that just started count as down."""
    try:
        change()
    except Unavailable:
        return False
    return True


@pytest.mark.soak
def test_moments_outlive_what_happens_to_the_members(
    clusters: t.Callable[..., Cluster], archivers: t.Callable[..., Archiver], tmp_path: Path
) -> None:
    """The leader changes, etcd is upgraded, and a member is replaced. Each archive alone restores its own period."""
    cluster = clusters(ETCD_3_5).bootstrap(3, ETCD_SNAPSHOT_COUNT="300")
    moments = Moments(cluster, 3)
    # The members take turns with their first snapshots.
    own = {name: archivers(server, tmp_path / name, every=7) for name, server in cluster.servers.items()}

    def write() -> None:
        for _client in range(3):
            moments.write(100)
        moments.note()

    for archiver in own.values():
        archiver.wait()
    write()
    former = cluster.leader()
    former.kill()
    eventually(lambda: cluster.leader() is not former, why="another leader")
    write()
    former.start()
    cluster.wait_healthy()
    for name, server in cluster.servers.items():
        server.stop()
        server.version = ETCD_3_6
        server.start()
        cluster.wait_healthy()
        own[name].install()
        write()
    lost = cluster.servers.pop("n1")
    client = cluster.client("n2")
    (member_id,) = (member.id for member in client.members() if member.name == "n1")
    eventually(lambda: succeeds(lambda: client.member_remove(member_id)), why="the removal")
    lost.kill()
    joining = cluster.add_server("n4")
    joining.version = ETCD_3_6
    eventually(lambda: succeeds(lambda: client.member_add([joining.peer_url], learner=False)))
    joining.start(ETCD_INITIAL_CLUSTER=cluster.initial_cluster(), ETCD_INITIAL_CLUSTER_STATE="existing")
    cluster.wait_healthy()
    own["n4"] = archivers(joining, tmp_path / "n4", every=7)
    own["n4"].wait()
    write()
    for name in ("n2", "n3", "n4"):
        own[name].wait()
    for moment, values in moments.noted:
        best = max(("n2", "n3", "n4"), key=lambda name: own[name].reached(moment))
        assert restored(own[best], ETCD_3_6, tmp_path, moment) == values, f"{best} at {moment}"
    assert restored(own["n4"], ETCD_3_6, tmp_path, moments.noted[-1][0]) == moments.values


@pytest.mark.soak
def test_the_repository_restores_any_time_without_a_disk(
    clusters: t.Callable[..., Cluster], archivers: t.Callable[..., Archiver], tmp_path: Path
) -> None:
    """All disks are lost. At most the writes of the last archive file are lost with them."""
    version = ETCD_3_6
    cluster = clusters(version).bootstrap(1)
    programs = os.pathsep.join([os.path.dirname(debian_program("restic")), os.environ["PATH"]])
    restic = {"RESTIC_REPOSITORY": str(tmp_path / "repository"), "RESTIC_PASSWORD": "secret", "PATH": programs}
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1", restic=restic)
    logs = archiver.backups / "etcd.log"
    eventually(lambda: any(logs.glob("stored-*")), why="the first log in the repository")
    (stored,) = logs.glob("stored-*")
    moments = Moments(cluster, 5)
    moments.write(50)
    moments.note()
    moments.write(50)
    written = time.time()
    eventually(lambda: stored.stat().st_mtime > written + 5, why="an upload that may have begun before the last write")
    uploaded = stored.stat().st_mtime
    eventually(lambda: stored.stat().st_mtime > uploaded, why="the whole WAL archive in the repository")
    archiver.stop(signal.SIGKILL)
    shutil.rmtree(archiver.backups)
    for moment, values in ((None, moments.values), *moments.noted):
        directory = tmp_path / f"restored-{moment}"
        directory.mkdir()
        repository = OwnBackups(WantedCluster(), "etcd", restic, debian_program("restic"))
        file = str(directory / "restore.db")
        write_snapshot_from_repository(Binaries(str(release(version))), repository, "etcd", file, moment)
        assert content(file) == values
