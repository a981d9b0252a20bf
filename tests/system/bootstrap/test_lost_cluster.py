# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that neither empty machines nor ``--limit`` lead to a second cluster in the place of the first."""

from __future__ import annotations

import json
import subprocess

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import LAB, Cluster, MakeCluster, role_play

BACKUP, RESTORE, DESTROY = "quorum.etcd.backup", "quorum.etcd.restore", "quorum.etcd.destroy"
RETENTION = "ETCD_AUTO_COMPACTION_RETENTION"


def reinstall(cluster: Cluster) -> None:
    """Empty the hosts, and leave the controller's files alone."""
    subprocess.run([LAB / "reset", *(host.address for host in cluster.hosts.values())], check=True)


def has_server(cluster: Cluster) -> bool:
    return any(host.run("pidof etcd || true") for host in cluster.hosts.values())


@pytest.mark.parametrize("tls", [True, pytest.param(False, marks=pytest.mark.soak)])
def test_a_lost_cluster_is_only_replaced_on_request(make_cluster: MakeCluster, tls: bool) -> None:
    cluster = make_cluster(members=1, rolled_out=False, etcd_tls=tls)
    cluster.inventory_file = cluster.directory / "inventory.json"
    cluster.site()
    assert cluster.host("etcd1").server().environment[RETENTION] == "1h"
    cluster.etcdctl("put key value")
    cluster.play(BACKUP)

    reinstall(cluster)
    refused = cluster.site(fails=True).messages
    assert all(text in refused for text in ("[cluster-lost]", "etcd_restore=latest", "etcd_start_empty=etcd"))
    assert not has_server(cluster)
    cluster.play(RESTORE, etcd_restore="latest")
    assert cluster.etcdctl("get key")[0]["count"] == 1
    assert cluster.host("etcd1").server().environment[RETENTION] == "1h"

    reinstall(cluster)
    cluster.play(DESTROY, "--check", etcd_destroy="etcd")
    assert "[cluster-lost]" in cluster.site(fails=True).messages
    cluster.site(etcd_start_empty="etcd")
    cluster.play(DESTROY, etcd_destroy="etcd")
    cluster.site()
    assert not cluster.etcdctl("get key")[0].get("count")


@pytest.mark.soak
def test_an_empty_start_yields_to_a_rebuilt_cluster_whose_id_the_record_lacks(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(members=2, rolled_out=False, etcd_tls=True)
    cluster.inventory_file = cluster.directory / "inventory.json"
    second = cluster.members.pop("etcd2")
    cluster.site()
    (path,) = cluster.directory.rglob("cluster.json")
    path.write_text(json.dumps({**json.loads(path.read_text()), "ids": ["c1"]}))

    del cluster.members["etcd1"]
    cluster.members["etcd2"] = second
    assert "[cluster-lost]" in cluster.site(etcd_start_empty="etcd", fails=True).messages
    assert not cluster.host("etcd2").run("pidof etcd; find /etc/etcd -name '*.crt' || true")


def test_the_role_with_a_limit_creates_only_whole_clusters(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(rolled_out=False)
    cluster.members["etcd3"]["etcd_cluster_name"] = "other"
    play = [role_play("etcd", "etcd")]
    refused = cluster.play(play, "--limit=etcd1", fails=True).messages
    assert "[hosts-missing]" in refused
    assert "etcd3" not in refused
    assert not has_server(cluster)

    cluster.play(play, "--limit=etcd1,etcd2")
    assert set(cluster.state()) == {"etcd1", "etcd2"}
    assert not cluster.play(play, "--limit=etcd1").changes
