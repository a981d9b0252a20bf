# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the defaults of release 2.0.0 reach a cluster of release 1.6.0 without a restart, and discard nothing."""

from __future__ import annotations

import base64
import json
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.compatibility.hand_over import create, hand_over
from ansible_collections.quorum.etcd.tests.system.harness import Cluster, Host, MakeCluster, eventually, restarted
from ansible_collections.quorum.etcd.tests.tools.released import checkout

RELEASE_1_6_0 = "43ad94d8"
BACKUPS = "/var/backups/etcd"
DAY_SECONDS = 86400
HISTORY_DAYS = 14  # twice as long as the default schedule keeps its own snapshots
FIRST_SNAPSHOT_SECONDS = 300


def read_descriptions(host: Host) -> dict[str, dict[str, t.Any]]:
    """Return the descriptions of a host's snapshots, by the path of the snapshot."""
    paths = host.run(f"find {BACKUPS} -name '*.db.json' ! -name '.*' 2>/dev/null || true").split()
    return {path.removesuffix(".json"): json.loads(host.run(f"cat {path}")) for path in paths}


def add_earlier_snapshots(host: Host) -> None:
    """Make it look as if the user had also taken each of the host's snapshots on the previous days."""
    for path, description in read_descriptions(host).items():
        for days in range(1, HISTORY_DAYS + 1):
            earlier = f"{path.removesuffix('.db')}-{days}.db"
            host.run(f"cp --preserve {path} {earlier} && cp --preserve {path}.json {earlier}.json")
            host.write(f"{earlier}.json", json.dumps({**description, "time": description["time"] - days * DAY_SECONDS}))


def list_checksums(host: Host) -> set[str]:
    return set(host.run(f"find {BACKUPS} -name '*.db' -exec sha256sum {{}} + 2>/dev/null || true").splitlines())


def wait_for_scheduled_snapshot(host: Host, earlier: t.AbstractSet[str]) -> None:
    """Wait until the host's timer has taken a snapshot, and has deleted what it considers expired."""

    def is_complete() -> bool:
        state = host.run("systemctl show etcd-backup.service --property=ActiveState --value").strip()
        return state == "inactive" and bool(list_checksums(host) - earlier)

    eventually(is_complete, f"the first scheduled snapshot on {host.name}", within=FIRST_SNAPSHOT_SECONDS)


def read_value(cluster: Cluster, member: str, revision: int = 0) -> str:
    """Read the key at a revision, or at the current revision for 0."""
    (answer,) = cluster.etcdctl(f"get color --rev={revision}", host=member)
    return base64.b64decode(answer["kvs"][0]["value"]).decode()


@pytest.mark.parametrize("members", [pytest.param(1, marks=pytest.mark.soak), 3])
def test_the_upgrade_restarts_no_member_and_keeps_revisions_and_snapshots(
    make_cluster: MakeCluster, members: int
) -> None:
    cluster = make_cluster(members, rolled_out=False)
    cluster.inventory_file = cluster.directory / "inventory.json"
    del cluster.variables["etcd_tls"], cluster.variables["etcd_tls_dir"]
    create(cluster, RELEASE_1_6_0)
    old_revision = cluster.etcdctl("put color green", "put color red")[0]["header"]["revision"]
    current_collection, cluster.collections = cluster.collections, checkout(RELEASE_1_6_0)
    cluster.play("quorum.etcd.backup")
    cluster.collections = current_collection
    for host in cluster.hosts.values():
        add_earlier_snapshots(host)
    snapshots = {name: list_checksums(host) for name, host in cluster.hosts.items()}
    assert sum(map(len, snapshots.values())) == 1 + HISTORY_DAYS
    (copy,) = cluster.directory.glob(".etcd/backups/etcd/*.db")
    servers = cluster.servers()

    hand_over(cluster)

    for name, host in cluster.hosts.items():
        wait_for_scheduled_snapshot(host, snapshots[name])
        assert snapshots[name] <= list_checksums(host)
        assert host.run("systemctl is-active etcd-fence.service") == "active\n"
        assert read_value(cluster, name, old_revision) == "green"
        # A compaction would only come after an hour, or after the next start.
        assert "AUTO_COMPACTION" not in host.run("cat /etc/etcd/etcd.env")
    assert restarted(servers, cluster.servers()) == []
    assert copy.is_file()
    cluster.play("quorum.etcd.restore", etcd_restore=str(copy), etcd_allow_data_loss=True)
    assert read_value(cluster, "etcd1") == "red"
