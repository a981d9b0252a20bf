# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A cluster with TLS and users is restored to a point in time, from its hosts and from a repository."""

from __future__ import annotations

import base64
import re
import shlex
import time
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import KEY, Cluster, Host, MakeCluster, eventually
from ansible_collections.quorum.etcd.tests.system.steps import mark_point_in_time, wait_for_wal_archives

pytestmark = pytest.mark.soak

RESTORE = "quorum.etcd.restore"
BACKUPS = "/var/backups/etcd"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster with a restic repository on a host that is not a member."""
    cluster = make_cluster(spares=1, rolled_out=False, etcd_tls=True, etcd_auth=True, etcd_auth_password="a password")
    for host in cluster.hosts.values():
        host.run("umask 77; mkdir -p /srv/metrics ~/.ssh; cat >~/.ssh/id_ed25519", given=KEY.read_text())
        host.run("echo StrictHostKeyChecking no >~/.ssh/config")
    cluster.variables.update(
        etcd_backup_every="1h",
        etcd_backup_metrics_dir="/srv/metrics",
        etcd_backup_restic={"RESTIC_REPOSITORY": "sftp:root@etcd4:/srv/restic", "RESTIC_PASSWORD": "secret"},
    )
    cluster.site()
    return cluster


def values(cluster: Cluster) -> dict[str, str]:
    pairs = cluster.etcdctl("get /app/ --prefix")[0].get("kvs", [])
    return {base64.b64decode(pair["key"]).decode(): base64.b64decode(pair["value"]).decode() for pair in pairs}


def test_deleted_keys_and_the_whole_cluster_are_restored_to_a_point_in_time(cluster: Cluster) -> None:
    wait_for_wal_archives(cluster)
    assert not cluster.site().changes
    cluster.etcdctl("put /app/color green", "put /app/size 7", "put /app/color blue")
    moment = mark_point_in_time()
    cluster.etcdctl("del /app/ --prefix", "put /app/later 1")
    status = cluster.play("quorum.etcd.status").output
    assert re.search(r"point-in-time recovery .*\d{4}-\d\d-\d\d", status)
    run = cluster.play(RESTORE, "--check", etcd_restore=moment)
    problems = {step.result["snapshot"]["problem"] for step in run.results if step.result.get("snapshot")}
    assert moment in run.output
    assert problems == {""}, "the snapshot was compared with the members"
    assert values(cluster) == {"/app/later": "1"}
    history = cluster.play("quorum.etcd.history", etcd_history_keys="/app/", etcd_history_user="root").output
    assert re.search(r"2 keys deleted, below /app/ +root +etcd1\n", history)
    assert re.search(r"2 keys .*ansible-playbook -i \S+ quorum.etcd.restore -e etcd_restore=", history)
    keys: dict[str, t.Any] = {"etcd_restore": moment, "etcd_restore_keys": "/app/"}
    assert "2 created: /app/color, /app/size" in cluster.play(RESTORE, "--check", **keys).output
    assert values(cluster) == {"/app/later": "1"}
    cluster.play(RESTORE, **keys)
    assert values(cluster) == {"/app/color": "blue", "/app/later": "1", "/app/size": "7"}
    cluster.etcdctl("del /app/color", "put /app/size 8")
    assert "[keys-differ]" in cluster.play(RESTORE, fails=True, **keys).messages
    assert values(cluster) == {"/app/later": "1", "/app/size": "8"}
    printed_options = re.findall(r"quorum.etcd.restore (-e .*=\w+)", history)[0]
    cluster.play(RESTORE, *shlex.split(printed_options))
    assert values(cluster) == {"/app/color": "blue", "/app/later": "1", "/app/size": "8"}
    refused = cluster.play(RESTORE, fails=True, etcd_restore="2020-01-01 00:00", etcd_allow_data_loss=True)
    assert "2020-01-01" in refused.messages
    assert moment[:4] in refused.messages, "the time range that can be restored"
    cluster.play(RESTORE, etcd_restore=moment, etcd_allow_data_loss=True)
    assert values(cluster) == {"/app/color": "blue", "/app/size": "7"}


def test_the_repository_restores_the_cluster_without_any_disk(cluster: Cluster) -> None:
    """No more than a minute of writes is lost with all disks."""
    wait_for_wal_archives(cluster)
    cluster.etcdctl("put /app/stored 1")
    stored = f"find {BACKUPS} -name 'stored-*' -newermt @{time.time() + 60}"  # the next minute's upload has the write
    hosts = [cluster.host(host) for host in cluster.members]
    eventually(lambda: any(host.run(stored) for host in hosts), "the repository has it", within=600)
    for host in cluster.members:
        cluster.host(host).run(f"systemctl stop etcd-backup-log etcd; rm -rf /var/lib/etcd* {BACKUPS}")
    run = cluster.play(RESTORE, etcd_restore="restic", etcd_allow_data_loss=True)
    assert "revision" in run.output
    assert values(cluster)["/app/stored"] == "1"


def test_a_full_archive_disk_stops_the_archive_but_not_the_cluster(cluster: Cluster) -> None:
    """The cluster keeps serving, and the archive's metric stops advancing, so that an alert can fire."""
    assert not cluster.site().changes, "the restore has started the archives that the test before has stopped"
    host = cluster.hosts["etcd1"]
    host.run(f"mkdir -p {BACKUPS}; mount -t tmpfs -o size=100m,mode=0700 tmpfs {BACKUPS}")
    full = time.time()
    try:
        host.run("systemctl restart etcd-backup-log")
        eventually(
            lambda: " MiB free" in host.run("journalctl --unit=etcd-backup-log"),
            "a reason in the log",
        )
        cluster.etcdctl("put /app/full 1")
        assert archived_until(host) < full
    finally:
        host.run(f"systemctl stop etcd-backup-log; umount {BACKUPS}; systemctl start etcd-backup-log")
    eventually(lambda: archived_until(host) > full, "it is archived again")


def test_the_latest_state_is_restored_soon_after_archiving_has_ended(cluster: Cluster) -> None:
    cluster.etcdctl("put /app/archived 1")
    written = time.time()
    eventually(lambda: archived_until(cluster.hosts["etcd1"]) > written, "the write is archived", within=600)
    cluster.variables["etcd_backup_log_every"] = 0
    cluster.site()
    ended = time.time()
    eventually(lambda: time.time() > ended + 60, "the archive is too old to pass for the present state", within=120)
    cluster.play(RESTORE, etcd_restore="latest", etcd_allow_data_loss=True)
    assert values(cluster)["/app/archived"] == "1"


def archived_until(host: Host) -> float:
    return float(host.run("grep -h '^etcd_log_archive_until' /srv/metrics/*.prom").split()[-1])
