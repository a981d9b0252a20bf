# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a short life cycle with TLS, which the tests of each kind of host share."""

from __future__ import annotations

import base64
import json
from pathlib import Path

from ansible_collections.quorum.etcd.tests.system.harness import APT, KEY, Cluster, Writer, restarted


def store_backups_on_first_host(cluster: Cluster) -> None:
    """Schedule backups to a restic repository that all members reach over SFTP."""
    for host in cluster.hosts.values():
        host.run(f"command -v ssh || {{ {APT} openssh-client; }}")
        host.run("umask 77; cat >~/.ssh/id_ed25519", given=KEY.read_text())
        host.run("echo StrictHostKeyChecking no >~/.ssh/config")
    repository = f"sftp:root@{cluster.host('etcd1').address}:/srv/restic"
    cluster.variables.update(
        etcd_backup_every="1d",
        etcd_backup_restic={"RESTIC_REPOSITORY": repository, "RESTIC_PASSWORD": "secret"},
    )


def check_creation(cluster: Cluster) -> None:
    """Create the cluster, and check that the members use TLS and that a second run changes nothing."""
    cluster.site()
    (listed,) = cluster.etcdctl("member list")
    urls = [url for member in listed["members"] for url in member["peerURLs"] + member["clientURLs"]]
    assert {url.partition(":")[0] for url in urls} == {"https"}
    assert cluster.site().changes == []


def check_rolling_change(cluster: Cluster, directory: Path) -> None:
    """Change a setting while a client writes, and check that the members restart one at a time."""
    before = cluster.servers()
    cluster.variables["etcd_settings"] = {"snapshot-count": 20000}
    writer = Writer(cluster, directory)
    try:
        cluster.site()
    finally:
        writer.stop()
    writer.check()
    after = cluster.servers()
    assert sorted(restarted(before, after)) == sorted(cluster.members)
    assert {server.environment["ETCD_SNAPSHOT_COUNT"] for server in after.values()} == {"20000"}


def check_backup_and_restore(cluster: Cluster) -> None:
    """Take a backup, lose the data and the backups on all members, and restore the cluster from the repository."""
    cluster.etcdctl("put /app/color green")
    cluster.play("quorum.etcd.backup")
    for host in cluster.hosts.values():
        host.run("systemctl stop etcd-backup.timer etcd-backup etcd-backup-log etcd")
        host.run("rm -r /var/lib/etcd/member && find /var/backups/etcd -mindepth 1 -delete")

    cluster.play("quorum.etcd.restore", etcd_restore="restic")
    for member in cluster.members:
        (found,) = cluster.etcdctl("get /app/color", host=member)
        assert base64.b64decode(found["kvs"][0]["value"]) == b"green"


def check_scheduled_backup(cluster: Cluster) -> None:
    """Start the backup services as their timers do, and check that the host tool uploads a snapshot."""
    before = _count_uploaded_snapshots(cluster)
    services = [cluster.host(member).start("systemctl start etcd-backup") for member in cluster.members]
    assert [service.wait() for service in services] == [0] * len(services)
    assert _count_uploaded_snapshots(cluster) > before
    for host in cluster.hosts.values():
        assert host.run("systemctl --failed --no-legend") == ""


def _count_uploaded_snapshots(cluster: Cluster) -> int:
    command = "RESTIC_PASSWORD=secret restic --repo=/srv/restic --no-lock snapshots --tag=quorum.etcd --json"
    return len(json.loads(cluster.host("etcd1").run(command)))
