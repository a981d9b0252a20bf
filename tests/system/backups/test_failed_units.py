# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A failed backup unit neither blocks a schedule, nor outlasts an outage or a removal."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, Host, MakeCluster, eventually

pytestmark = pytest.mark.soak

UNIT = "/etc/systemd/system/etcd-backup.service"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    made = make_cluster(rolled_out=False)
    made.starts_first_snapshots = False
    return made


def list_failed_units(host: Host) -> list[str]:
    return host.run("systemctl list-units --failed --plain --no-legend 'etcd*'").split()[:1]


def count_snapshots(host: Host) -> int:
    return len(host.run("find /var/backups -name '*.db.json'").split())


def fail_snapshot(host: Host) -> None:
    host.run("systemctl start etcd-backup", check=False)
    assert list_failed_units(host) == ["etcd-backup.service"]


def wait_for_snapshots(host: Host, count: int) -> None:
    eventually(lambda: count_snapshots(host) == count, "the snapshot is repeated")
    eventually(lambda: "etcd-backup" not in host.run("systemctl list-jobs"), "the snapshot has ended")
    assert not list_failed_units(host)


def test_a_failed_unit_without_a_file_does_not_block_the_schedule(cluster: Cluster) -> None:
    host = cluster.hosts["etcd1"]
    host.write(UNIT, "[Service]\nType=oneshot\nExecStart=/bin/false\n")
    fail_snapshot(host)
    host.run(f"rm {UNIT} && systemctl daemon-reload")
    for each in cluster.hosts.values():  # the next tests decide when the first snapshots are due
        each.run("mkdir /etc/systemd/system/etcd-backup-first.timer.d")
        each.write("/etc/systemd/system/etcd-backup-first.timer.d/late.conf", "[Timer]\nOnActiveSec=\nOnActiveSec=1h\n")
    cluster.site()
    host.run("systemctl is-active etcd-backup.timer")
    assert not list_failed_units(host)


def test_a_cold_start_repeats_a_first_snapshot_that_was_due_without_a_quorum(cluster: Cluster) -> None:
    for name in ("etcd2", "etcd3"):
        cluster.hosts[name].run("systemctl stop etcd")
    for name in ("etcd1", "etcd2"):
        fail_snapshot(cluster.hosts[name])
    cluster.site()
    for name in ("etcd1", "etcd2"):
        wait_for_snapshots(cluster.hosts[name], 1)


def test_a_restore_repeats_a_first_snapshot_that_was_due_without_a_quorum(cluster: Cluster) -> None:
    for name in ("etcd1", "etcd2"):
        cluster.hosts[name].run("systemctl stop etcd && rm -r /var/lib/etcd/member")
    fail_snapshot(cluster.hosts["etcd3"])
    cluster.play("quorum.etcd.restore", etcd_restore="survivors", etcd_allow_data_loss=True)
    wait_for_snapshots(cluster.hosts["etcd3"], 1)
    assert "[backup-failed]" not in cluster.play("quorum.etcd.status").output


def test_a_removal_leaves_no_failed_unit(cluster: Cluster) -> None:
    busy, crashed = cluster.hosts["etcd1"], cluster.hosts["etcd2"]
    busy.run(f"mkdir {UNIT}.d")
    busy.write(f"{UNIT}.d/slow.conf", "[Service]\nExecStartPre=/bin/sleep 600\n")
    busy.run("systemctl daemon-reload && systemctl start --no-block etcd-backup")
    crashed.run("mkdir /etc/systemd/system/etcd.service.d")
    crashed.write("/etc/systemd/system/etcd.service.d/fails.conf", "[Service]\nExecStopPost=/bin/false\n")
    crashed.run("systemctl daemon-reload")
    cluster.play("quorum.etcd.destroy", etcd_destroy="etcd")
    cluster.is_rolled_out = False
    for host in cluster.hosts.values():
        assert not host.run("systemctl list-units --state=failed,activating --no-legend 'etcd*'")
