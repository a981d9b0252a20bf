# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The backup units and the fencing watcher are confined, and work in their sandboxes."""

from __future__ import annotations

import json
import re

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import APT, KEY, Cluster, MakeCluster, eventually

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
    directory = cluster.variables.get("etcd_backup_dir", "/var/backups/etcd")
    assert json.loads(host.run(f"cat $(ls -t {directory}/*.db.json | head -1)"))["proven"]


def test_the_units_work_in_their_sandboxes(cluster: Cluster) -> None:
    host = cluster.hosts["etcd1"]
    take_snapshot(cluster)
    eventually(lambda: host.run("find /var/backups/etcd -name '*.gz'"), "the archived WAL")
    assert max(measure_exposure(cluster, unit) for unit in (*UNITS, "etcd-fence")) < 4
    assert host.run("systemctl is-active etcd-fence etcd-backup-log").split() == ["active", "active"]


def test_the_history_is_read_from_the_archive_of_the_sandboxed_unit(cluster: Cluster) -> None:
    cluster.etcdctl("put /app/color green")
    run = cluster.play("quorum.etcd.history", etcd_history_keys="/app/")
    assert re.search(r"/app/color .*\b5 B", run.output)
    assert not run.changes


def test_a_snapshot_is_verified_as_the_service_user(cluster: Cluster) -> None:
    watch = """systemctl start etcd-backup & unit=$!
        while kill -0 $unit 2>/dev/null; do ps -C etcd,etcdutl -o user=,pid=; done; wait $unit"""
    processes = {tuple(line.split()) for line in cluster.hosts["etcd1"].run(watch).splitlines()}
    assert len(processes) > 1, "the member, and a temporary process"
    assert {user for user, _pid in processes} == {"etcd"}


@pytest.mark.soak
def test_links_and_pipes_of_other_users_are_harmless(cluster: Cluster) -> None:
    host, metrics = cluster.hosts["etcd1"], "/var/lib/prometheus/node-exporter"
    host.run(f"install -d -o nobody {metrics}; umask 77; echo untouched >/root/marker")
    host.run(f"runuser -u nobody -- ln -s /root/marker {metrics}/etcd_backup_etcd.prom.new")
    host.run("runuser -u etcd -- mkfifo /var/lib/etcd/restored")
    take_snapshot(cluster)
    assert "1 of 1 healthy" in cluster.play("quorum.etcd.status").output
    assert host.run("stat -c %a /root/marker; cat /root/marker").split() == ["600", "untouched"]
    assert "etcd_backup_revision" in host.run(f"cat {metrics}/etcd_backup_etcd.prom")
    host.run("rm /var/lib/etcd/restored")


@pytest.mark.soak
def test_directories_that_appear_later_become_writable(cluster: Cluster) -> None:
    host = cluster.hosts["etcd1"]
    host.run("mkdir -p /var/lib/prometheus/node-exporter; rm -rf /var/backups/etcd")
    eventually(lambda: host.run("find /var/lib/prometheus -name 'etcd_log_archive_*.prom'"), "the metrics", 150)
    eventually(lambda: host.run("find /var/backups -name '*.gz'"), "the archived WAL")


@pytest.mark.soak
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


@pytest.mark.soak
def test_backups_work_on_a_share_with_a_fixed_owner(cluster: Cluster) -> None:
    """Like NFS with root_squash, this file system makes nobody the owner of root's files, and refuses chown."""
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
