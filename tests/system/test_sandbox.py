# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The backup units and the fencing watcher are confined, and work in their sandboxes."""

from __future__ import annotations

import re

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import APT, KEY, Cluster, MakeCluster, eventually, soak
from ansible_collections.quorum.etcd.tests.system.test_failover import podman

UNITS = ("etcd-backup", "etcd-backup-log")


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    return make_cluster(members=1, etcd_backup_every="1d", etcd_datacenter="fra", etcd_tls=True)


def measure_exposure(cluster: Cluster, unit: str) -> float:
    """Return the score of ``systemd-analyze security``, from 0 to 10."""
    output = cluster.hosts["etcd1"].run(f"systemd-analyze security --no-pager {unit}.service")
    (score,) = re.findall(r"exposure level for \S+ ([\d.]+)", output)
    print(unit, score)
    return float(score)


def take_snapshot(cluster: Cluster) -> None:
    host = cluster.hosts["etcd1"]
    output = host.run("systemctl start etcd-backup; journalctl --no-pager --output=cat --lines=8 --unit=etcd-backup")
    assert host.run("systemctl show etcd-backup --property=Result").strip() == "Result=success", output
    assert "the same content as the cluster" in output


def test_the_units_work_in_their_sandboxes(cluster: Cluster) -> None:
    host = cluster.hosts["etcd1"]
    take_snapshot(cluster)
    eventually(lambda: host.run("find /var/backups/etcd -name '*.gz'"), "the archived WAL")
    assert max(measure_exposure(cluster, unit) for unit in (*UNITS, "etcd-fence")) < 4
    assert host.run("systemctl is-active etcd-fence etcd-backup-log").split() == ["active", "active"]


@soak
def test_directories_that_appear_later_become_writable(cluster: Cluster) -> None:
    host = cluster.hosts["etcd1"]
    host.run("mkdir -p /var/lib/prometheus/node-exporter; rm -rf /var/backups/etcd")
    eventually(lambda: host.run("find /var/lib/prometheus -name 'etcd_log_archive_*.prom'"), "the metrics", 150)
    eventually(lambda: host.run("find /var/backups -name '*.gz'"), "the archived WAL")


@soak
@pytest.mark.parametrize("repository", ["sftp:root@etcd1:/srv/sftp", "/usr/local/restic", "rclone:disk:/srv/rclone"])
def test_the_back_ends_of_restic_work(cluster: Cluster, repository: str) -> None:
    host = cluster.hosts["etcd1"]
    host.run("umask 77; mkdir -p ~/.ssh ~/.config/rclone; cat >~/.ssh/id_ed25519", given=KEY.read_text())
    host.run("echo StrictHostKeyChecking accept-new >~/.ssh/config; echo secret >~/password")
    if repository.startswith("rclone:"):
        host.run(f"{APT} rclone")
        host.write("/root/.config/rclone/rclone.conf", "[disk]\ntype = local\n")
    # Only a cluster's first repository is created by a backup.
    host.run("rm -f /var/backups/etcd/*.stored; systemctl stop etcd-backup-log")
    cluster.etcdctl("del --prefix /quorum.etcd/repositories/")
    cluster.site(etcd_backup_restic={"RESTIC_REPOSITORY": repository, "RESTIC_PASSWORD_COMMAND": "cat /root/password"})
    take_snapshot(cluster)
    assert host.run(f"ls {repository.rpartition(':')[2]}/snapshots").split()
    assert max(measure_exposure(cluster, unit) for unit in UNITS) < 5.5


@soak
def test_a_share_with_a_fixed_owner(cluster: Cluster) -> None:
    """Like NFS with root_squash, this file system stores root's files as those of nobody, and refuses chown."""
    host = cluster.hosts["etcd1"]
    host.run(f"{APT} bindfs")
    options = "--force-user=nobody --force-group=nogroup --chown-deny --chgrp-deny"
    host.run(f"mkdir -p /srv/export /mnt/share; bindfs {options} /srv/export /mnt/share")
    cluster.variables["etcd_backup_dir"] = "/mnt/share/etcd"
    cluster.site()
    take_snapshot(cluster)
    eventually(lambda: host.run("find /srv/export -name '*.gz'"), "the archived WAL")
    cluster.etcdctl("put color green")
    cluster.play("quorum.etcd.restore", etcd_restore="latest", etcd_allow_data_loss=True)
    assert cluster.etcdctl("get color")[0]["kvs"][0]["value"] == "Z3JlZW4="


@soak
def test_the_confined_watcher_stops_a_member_that_was_cut_off(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(members=2, rolled_out=False, etcd_tls=True)
    cluster.members["etcd1"]["etcd_datacenter"], cluster.members["etcd2"]["etcd_datacenter"] = "fra", "ams"
    cluster.site()
    lost, standby = cluster.hosts["etcd1"], cluster.hosts["etcd2"]
    outside = (standby.address, standby.address.rpartition(".")[0] + ".1")  # and the controller
    podman(lost, "exec", "sh", "-c", "; ".join(f"ip route add blackhole {address}/32" for address in outside))
    cluster.play("quorum.etcd.failover", etcd_failover_to="ams", fails=None)
    podman(lost, "exec", "sh", "-c", "; ".join(f"ip route del blackhole {address}/32" for address in outside))
    eventually(lambda: lost.run("systemctl is-active etcd || true").strip() == "inactive", "the member stops")
    assert "The other data center serves now" in lost.run("journalctl --no-pager --unit=etcd-fence")
    assert standby.run("systemctl is-active etcd").strip() == "active"
