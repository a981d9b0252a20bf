# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restore a cluster from its repository onto new machines, after all machines were lost just after an upgrade.

The new machines have different addresses, and an empty cluster was started on them before the restore.
"""

from __future__ import annotations

import re
import subprocess

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import KEY, LAB, MakeCluster
from ansible_collections.quorum.etcd.tests.system.steps import wait_for_stored_writes
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_7


@pytest.mark.soak
def test_new_machines_restore_the_lost_cluster_by_its_id(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(spares=4, rolled_out=False, etcd_version=ETCD_3_5)
    for host in cluster.hosts.values():
        host.run("umask 77; mkdir -p ~/.ssh; cat >~/.ssh/id_ed25519", given=KEY.read_text())
        host.run("echo StrictHostKeyChecking no >~/.ssh/config")
    repository = {"RESTIC_REPOSITORY": "sftp:root@etcd4:/srv/restic", "RESTIC_PASSWORD": "secret"}
    cluster.variables.update(etcd_backup_every="1h", etcd_backup_restic=repository)
    cluster.site()
    cluster.etcdctl("put before 1")
    cluster.variables["etcd_version"] = ETCD_3_7
    cluster.site()
    cluster.etcdctl("put after 1")
    wait_for_stored_writes(cluster)
    former = [cluster.host(member).address for member in cluster.members]
    subprocess.run([LAB / "reset", *former], check=True)
    for member, name in zip(cluster.members, ("etcd5", "etcd6", "etcd7")):
        cluster.members[member]["ansible_host"] = cluster.hosts[name].address
    first = cluster.site().output  # the operator runs site out of habit, before the restore
    (lost,) = re.findall(r"etcd_restore=(restic@\w+)", first)
    cluster.play("quorum.etcd.backup")
    refused = cluster.play("quorum.etcd.restore", fails=True, etcd_restore="restic", etcd_allow_data_loss=True)
    assert f"({lost[7:]}, " in refused.messages
    cluster.play("quorum.etcd.restore", etcd_restore=lost, etcd_allow_data_loss=True)
    assert cluster.etcdctl("get before")[0]["count"] == cluster.etcdctl("get after")[0]["count"] == 1
    assert not cluster.site().changes, "backups are scheduled on the new machines, too"
