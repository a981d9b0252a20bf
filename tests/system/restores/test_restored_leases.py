# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A cluster with TLS and users gets no short lease back from any backup, and learns which users come back."""

from __future__ import annotations

import base64
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster
from ansible_collections.quorum.etcd.tests.system.steps import mark_point_in_time, wait_for_wal_archives

pytestmark = pytest.mark.soak

BACKUP, RESTORE = "quorum.etcd.backup", "quorum.etcd.restore"
LEASE_SECONDS = {"/app/lock": 900, "/app/event": 86400}
LEFT_OUT = "with 1 key"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    cluster = make_cluster(2, rolled_out=False, etcd_tls=True, etcd_auth=True, etcd_auth_password="a password")
    for host in cluster.hosts.values():
        host.run("mkdir -p /srv/metrics")
    cluster.variables.update(etcd_backup_every="1h", etcd_backup_metrics_dir="/srv/metrics")
    cluster.site()
    return cluster


def put_leased_keys(cluster: Cluster) -> None:
    for key, seconds in LEASE_SECONDS.items():
        (lease,) = cluster.etcdctl(f"lease grant {seconds}")
        cluster.etcdctl(f"put --lease={lease['ID']:x} {key} 1")


def restore(cluster: Cluster, source: str, *options: str, **extra: t.Any) -> str:
    """Restore the cluster, and return the summary."""
    run = cluster.play(RESTORE, *options, etcd_restore=source, etcd_allow_data_loss=True, **extra)
    return run.output.rpartition("summary of cluster")[2]


def assert_keys(cluster: Cluster, *expected: str) -> None:
    for host in cluster.members:
        pairs = cluster.etcdctl("get /app/ --prefix --consistency=s", host=host)[0].get("kvs", [])
        assert {base64.b64decode(pair["key"]).decode() for pair in pairs} == set(expected)


def test_a_snapshot_on_the_controller_brings_back_a_user_but_no_lock(cluster: Cluster) -> None:
    put_leased_keys(cluster)
    cluster.etcdctl("user add dismissed --no-password")
    cluster.play(BACKUP)
    (snapshot,) = cluster.directory.glob("run*/.etcd/backups/etcd/*.db")
    content = snapshot.read_bytes()
    cluster.etcdctl("user delete dismissed")

    assert LEFT_OUT in restore(cluster, str(snapshot), "--check")
    assert_keys(cluster, *LEASE_SECONDS)
    summary = restore(cluster, str(snapshot))
    assert (LEFT_OUT in summary, "dismissed" in summary) == (True, True)
    assert_keys(cluster, "/app/event")
    assert snapshot.read_bytes() == content


def test_a_point_in_time_of_the_restored_cluster_has_no_lock(cluster: Cluster) -> None:
    wait_for_wal_archives(cluster)
    put_leased_keys(cluster)
    assert LEFT_OUT in restore(cluster, mark_point_in_time())
    assert_keys(cluster, "/app/event")


@pytest.mark.parametrize(("choice", "keys"), [("", tuple(LEASE_SECONDS)), ("end", ("/app/event",))])
def test_a_survivor_keeps_its_locks_unless_the_user_ends_them(
    cluster: Cluster, choice: str, keys: tuple[str, ...]
) -> None:
    put_leased_keys(cluster)
    cluster.hosts["etcd2"].run("systemctl stop etcd; rm -rf /var/lib/etcd")
    restore(cluster, "survivors", etcd_restore_leases=choice)
    assert_keys(cluster, *keys)
