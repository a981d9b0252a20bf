# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backups in a real S3 server: access keys with few rights, outages of the server, and a restore onto new machines."""

from __future__ import annotations

import json
import shutil
import subprocess
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.backups.s3_server import (
    APPEND_ONLY,
    FULL_ACCESS,
    READ_ONLY,
    REPOSITORY_PASSWORD,
    S3Server,
    install_seaweedfs,
    secret_key,
)
from ansible_collections.quorum.etcd.tests.system.harness import LAB, Cluster, MakeCluster, Run, eventually
from ansible_collections.quorum.etcd.tests.system.steps import wait_for_stored_writes

pytestmark = pytest.mark.soak

BACKUP, RESTORE, STATUS = "quorum.etcd.backup", "quorum.etcd.restore", "quorum.etcd.status"
NOT_STORED = "[backup-not-stored]"
MIB = 1 << 20
DAY_SECONDS = 86400


@pytest.fixture(scope="module")
def seaweedfs() -> Path:
    return install_seaweedfs()


@pytest.fixture(scope="module")
def cluster(seaweedfs: Path, make_cluster: MakeCluster, tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    """Return three undeployed members, three replacement machines, and etcd7 for the S3 server."""
    return make_cluster(
        spares=4,
        rolled_out=False,
        etcd_backup_every="1d",  # only the tests start backups
        etcd_backup_log_every=0,
        etcd_backup_keep="7d",
        etcd_backup_fetch_dir=str(tmp_path_factory.mktemp("fetched")),
    )


@pytest.fixture(scope="module")
def s3(cluster: Cluster, seaweedfs: Path) -> S3Server:
    """Start the server and the cluster, and take the first backup, which creates the bucket and the repository."""
    server = S3Server(cluster.hosts["etcd7"], seaweedfs)
    cluster.variables["etcd_backup_restic"] = server.restic_variables()
    cluster.site()
    cluster.etcdctl("put color green")
    assert {snapshot_name(cluster.play(BACKUP))} == server.snapshot_names()
    return server


@pytest.fixture(autouse=True)
def _full_access(cluster: Cluster, s3: S3Server) -> None:
    use_key(cluster, s3, FULL_ACCESS)


def use_key(cluster: Cluster, s3: S3Server, access_key: str) -> None:
    cluster.variables["etcd_backup_restic"] = s3.restic_variables(access_key)


def snapshot_of(backup: Run) -> dict[str, t.Any]:
    """Return the description of the snapshot that a backup took, even if the backup could not store it."""
    (snapshot,) = [result.result["snapshot"] for result in backup.results if "snapshot" in result.result]
    return dict(snapshot)


def snapshot_name(backup: Run) -> str:
    return Path(snapshot_of(backup)["path"]).name


def assert_reason(run: Run, reason: str) -> None:
    """Assert that a run names the server's reason, without a secret and without advice to begin a new repository."""
    output = " ".join(run.output.split())
    assert reason in output
    assert "restic init" not in output
    for secret in (REPOSITORY_PASSWORD, *map(secret_key, (FULL_ACCESS, READ_ONLY, APPEND_ONLY))):
        assert secret not in output


def store_expired_snapshot(cluster: Cluster, s3: S3Server, directory: Path, age_days: int) -> str:
    """Store a copy of a real snapshot as if it had been taken ``age_days`` ago, and return its file name."""
    source = min(Path(cluster.variables["etcd_backup_fetch_dir"]).glob("*.db"))
    taken = time.time() - age_days * DAY_SECONDS
    path = directory / f"etcd-{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime(taken))}-etcd1.db"
    shutil.copy(source, path)
    description = {**json.loads(Path(f"{source}.json").read_text()), "time": taken}
    Path(f"{path}.json").write_text(json.dumps(description))
    tags = ("--tag=quorum.etcd", f"--tag=cluster={description['cluster_id']}")
    s3.restic("backup", "--host=etcd", *tags, str(path), f"{path}.json")
    return path.name


def forget_all_except(s3: S3Server, name: str) -> None:
    entries = json.loads(s3.restic("snapshots", "--json"))
    s3.restic("forget", *(entry["id"] for entry in entries if not entry["paths"][0].endswith(name)))


def test_a_key_that_may_not_write_fails_the_backup_but_can_restore(cluster: Cluster, s3: S3Server) -> None:
    stored = s3.snapshot_names()
    use_key(cluster, s3, READ_ONLY)
    assert_reason(cluster.site(), "Access Denied")

    backup = cluster.play(BACKUP, fails=True)
    assert_reason(backup, "Access Denied")
    assert s3.snapshot_names() == stored
    cluster.host(backup.failed_on[0]).run(f"test -s {snapshot_of(backup)['path']}")
    status = cluster.play(STATUS)
    assert_reason(status, "Access Denied")
    assert NOT_STORED in status.output

    test_restore = cluster.play(RESTORE, "--check", etcd_restore="restic")
    assert any("revision" in step.result for step in test_restore.changes)

    use_key(cluster, s3, FULL_ACCESS)
    assert "Backups cannot be stored" not in cluster.site().output
    assert snapshot_name(cluster.play(BACKUP)) in s3.snapshot_names()
    assert NOT_STORED not in cluster.play(STATUS).output


def test_a_key_that_may_not_delete_keeps_expired_snapshots(cluster: Cluster, s3: S3Server, tmp_path: Path) -> None:
    s3.deny_deleting()
    expired = store_expired_snapshot(cluster, s3, tmp_path, age_days=30)
    forget_all_except(s3, expired)  # only the first backup of a day removes expired snapshots
    use_key(cluster, s3, APPEND_ONLY)
    backup = cluster.play(BACKUP)
    assert_reason(backup, "Access Denied")
    assert s3.snapshot_names() == {expired, snapshot_name(backup)}
    assert s3.restic("list", "locks", "--no-lock", "--quiet") == ""

    forget_all_except(s3, expired)
    use_key(cluster, s3, FULL_ACCESS)
    assert {snapshot_name(cluster.play(BACKUP))} == s3.snapshot_names()
    s3.restic("check")


def test_backups_are_stored_again_after_an_outage_of_the_server(cluster: Cluster, s3: S3Server) -> None:
    stored = s3.snapshot_names()
    s3.kill()
    assert_reason(cluster.play(BACKUP, fails=True), "connection refused")
    assert NOT_STORED in cluster.play(STATUS).output

    s3.start()
    assert {*stored, snapshot_name(cluster.play(BACKUP))} == s3.snapshot_names()
    assert NOT_STORED not in cluster.play(STATUS).output


def test_an_upload_survives_a_restart_of_the_server(cluster: Cluster, s3: S3Server) -> None:
    size_mib = 96
    put = "head --bytes=1M /dev/urandom | etcdctl put /random/$number"
    cluster.host("etcd1").run(f"set -e; for number in $(seq {size_mib}); do {put}; done")
    stored_bytes = s3.stored_bytes()
    with cluster.start(BACKUP, etcd_backup_fetch_dir="") as playbook:
        s3.kill(after_receiving_bytes=MIB)
        assert s3.stored_bytes() - stored_bytes < size_mib * MIB, "the upload is incomplete"
        s3.start()
        backup = playbook.wait()
    assert backup.code == 0
    assert snapshot_name(backup) in s3.snapshot_names()
    s3.restic("check", "--read-data")


def test_new_machines_get_the_snapshot_and_the_later_writes(cluster: Cluster, s3: S3Server) -> None:
    cluster.variables["etcd_backup_log_every"] = "1m"
    cluster.site()
    old_hosts = [cluster.host(member) for member in cluster.members]
    has_snapshot = "find /var/backups/etcd -name '*.db'"  # a member without a snapshot takes one for its WAL archive
    eventually(lambda: all(host.run(has_snapshot, check=False) for host in old_hosts), "all members have a snapshot")
    cluster.etcdctl("put only-in-the-wal 1")
    wait_for_stored_writes(cluster)
    (before,) = cluster.etcdctl("get '' --prefix --keys-only")

    subprocess.run([LAB / "reset", *(host.address for host in old_hosts)], check=True)
    for member, new_host in zip(cluster.members, ("etcd4", "etcd5", "etcd6")):
        cluster.members[member]["ansible_host"] = cluster.hosts[new_host].address
    shutil.rmtree(cluster.variables["etcd_backup_fetch_dir"])
    cluster.play(RESTORE, etcd_restore="restic")

    for member in cluster.members:
        (after,) = cluster.etcdctl("get '' --prefix --keys-only", host=member)
        assert after["kvs"] == before["kvs"]
    assert snapshot_name(cluster.play(BACKUP)) in s3.snapshot_names()
