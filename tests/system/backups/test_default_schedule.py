# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A cluster without backup variables takes verified snapshots, and the default yields to other tools."""

from __future__ import annotations

import json
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, Host, MakeCluster, eventually

BACKUPS = "/var/backups/etcd"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster with authentication. On etcd3, the backup directory belongs to another tool."""
    made = make_cluster(rolled_out=False, etcd_tls=True, etcd_auth=True, etcd_auth_password="root")
    made.hosts["etcd3"].run(f"install --directory --owner=backup {BACKUPS}")
    made.site()
    return made


def read_descriptions(cluster: Cluster, name: str) -> list[dict[str, t.Any]]:
    host = cluster.hosts[name]
    return [json.loads(host.run(f"cat {path}")) for path in host.run(f"find {BACKUPS} -name '*.db.json'").split()]


def list_scheduled_hosts(cluster: Cluster) -> list[str]:
    return [name for name, host in cluster.hosts.items() if "etcd-backup.timer" in host.run("systemctl list-timers")]


def count_reloads(host: Host) -> int:
    return sum(line.startswith("Reloading.") for line in host.run("journalctl --output=cat _PID=1").splitlines())


def test_each_voter_takes_a_verified_snapshot_unless_another_tool_has_its_directory(cluster: Cluster) -> None:
    assert list_scheduled_hosts(cluster) == ["etcd1", "etcd2"]
    for name in ("etcd1", "etcd2"):
        assert [(each["member"], each["proven"]) for each in read_descriptions(cluster, name)] == [(name, True)]
        assert "auto-compaction-retention=1h" in read_descriptions(cluster, name)[0]["branches"]
    assert cluster.hosts["etcd3"].run(f"stat --format=%U {BACKUPS}; ls -A {BACKUPS}").split() == ["backup"]

    again = cluster.site()
    assert not again.changes
    assert len(again.remote_tasks("etcd1")) == len(again.remote_tasks("etcd3")) == 1
    assert "[backup-" not in cluster.play("quorum.etcd.status").output


def test_a_repository_needs_an_explicit_schedule_and_off_keeps_the_snapshots(cluster: Cluster) -> None:
    repository = {"RESTIC_REPOSITORY": "/srv/restic", "RESTIC_PASSWORD": "secret"}
    refused = cluster.site(fails=True, etcd_backup_restic=repository)
    assert "etcd_backup_every" in refused.messages
    assert not refused.changes

    servers = cluster.servers()
    cluster.site(etcd_backup_restic=repository, etcd_backup_every="off")
    assert list_scheduled_hosts(cluster) == []
    assert len(read_descriptions(cluster, "etcd1")) == 1
    assert cluster.servers() == servers


@pytest.mark.soak
def test_the_first_snapshot_follows_a_minute_after_the_run_or_the_reboot(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(1, rolled_out=False)
    cluster.starts_first_snapshots = False
    host = cluster.hosts["etcd1"]
    earlier_reloads = count_reloads(host)
    run = cluster.site()
    assert [change.action for change in run.changes] == ["release", "turn"]
    assert count_reloads(host) - earlier_reloads == 2, "one for each unit that is enabled"

    # The minute must not end during the next runs, even on a busy machine.
    host.run("systemctl is-active etcd-backup-first.timer && systemctl stop etcd-backup-first.timer")
    assert not cluster.site().changes
    assert "[backup-" not in cluster.play("quorum.etcd.status").output
    assert not host.run(f"ls {BACKUPS}", check=False)

    host.reboot()
    eventually(lambda: not host.run("ls /etc/etcd/backup.due", check=False), "the first snapshot has ended")
    assert [each["proven"] for each in read_descriptions(cluster, "etcd1")] == [True]
    assert not cluster.site().changes

    host.reboot()
    assert host.run("systemctl is-active etcd-backup-first.timer", check=False) == "inactive\n"
