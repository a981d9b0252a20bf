# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a version change keeps one snapshot until it is complete, and that the snapshot then expires."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import BAD_SETTINGS, Cluster, MakeCluster
from ansible_collections.quorum.etcd.tests.system.stored_snapshots import (
    SHORTEST_RETENTION,
    list_snapshots,
    wait_until_older_than_retention,
)
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_6

pytestmark = pytest.mark.soak

BEFORE_UPGRADE = "*-before-3.6.db"
RUNNER = """#!/bin/sh
exec /bin/sh -c "$(sed -n "s/^$2: *//p" Procfile)"
"""


def find_snapshots_before_upgrade(cluster: Cluster) -> list[tuple[str, str]]:
    return [(name, path) for name, host in cluster.hosts.items() for path in list_snapshots(host, BEFORE_UPGRADE)]


def test_a_member_without_a_schedule_expires_the_snapshot_in_a_later_run(make_cluster: MakeCluster) -> None:
    procfile = {"etcd_deployment": "procfile", "etcd_procfile_dir": "/srv/app", "etcd_procfile_runner": "/srv/runner"}
    cluster = make_cluster(1, rolled_out=False, etcd_version=ETCD_3_5, etcd_address="127.0.0.1")
    cluster.variables.update(procfile)
    host, directory = cluster.hosts["etcd1"], "/srv/app/backups"
    host.write("/srv/runner", RUNNER)
    host.run("chmod +x /srv/runner")
    cluster.site()
    cluster.play("quorum.etcd.backup")
    (requested,) = list_snapshots(host, directory=directory)
    cluster.variables["etcd_version"] = ETCD_3_6
    cluster.site()
    (snapshot,) = list_snapshots(host, BEFORE_UPGRADE, directory)
    assert not cluster.site().changes

    cluster.variables["etcd_backup_keep"] = SHORTEST_RETENTION
    wait_until_older_than_retention(host, f"{snapshot}.completed")
    assert cluster.site("--check").changes
    assert list_snapshots(host, directory=directory) == [requested, snapshot]
    cluster.site()
    assert list_snapshots(host, "*.db*", directory) == [requested, f"{requested}.json"]
    again = cluster.site()
    assert (again.changes, len(again.remote_tasks("etcd1"))) == ([], 1)


def test_attempts_keep_one_snapshot_which_expires_after_the_upgrade(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(etcd_version=ETCD_3_5, etcd_backup_keep=SHORTEST_RETENTION)
    cluster.variables["etcd_version"] = ETCD_3_6
    assert cluster.site(fails=True, etcd_settings=BAD_SETTINGS).rolled_back
    ((writer, first),) = find_snapshots_before_upgrade(cluster)
    cluster.check()
    if cluster.leader != writer:  # a snapshot is usually taken by a follower
        cluster.etcdctl(f"move-leader {cluster.state()[writer].id:x}", host=cluster.leader)
    assert cluster.site(fails=True, etcd_settings=BAD_SETTINGS).rolled_back
    ((second_writer, second),) = find_snapshots_before_upgrade(cluster)
    assert (second_writer, second != first) == (writer, True)

    host = cluster.hosts[writer]
    take_daily_snapshot = "rm /var/backups/etcd/*-default.db*; systemctl start etcd-backup"  # out of turn
    wait_until_older_than_retention(host, f"{second}.json")
    host.run(take_daily_snapshot)
    assert find_snapshots_before_upgrade(cluster) == [(writer, second)]

    cluster.site()
    ((_writer, last),) = find_snapshots_before_upgrade(cluster)
    assert not cluster.site().changes
    wait_until_older_than_retention(host, f"{last}.completed")
    host.run(take_daily_snapshot)
    assert list_snapshots(host, "*-before-*") == []
