# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A point in time before a downgrade is restored, although the host no longer has that etcd release."""

from __future__ import annotations

import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster
from ansible_collections.quorum.etcd.tests.system.steps import mark_point_in_time
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6, ETCD_3_7

RESTORE = "quorum.etcd.restore"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    return make_cluster(members=1, etcd_version=ETCD_3_7, etcd_backup_every="1h")


@pytest.mark.soak
def test_a_restore_installs_the_release_that_wrote_the_wal(cluster: Cluster) -> None:
    cluster.play("quorum.etcd.backup")
    cluster.etcdctl("put /app/color blue")
    moment = mark_point_in_time()
    cluster.etcdctl("del /app/color")
    cluster.variables["etcd_version"] = ETCD_3_6
    cluster.site(etcd_allow_downgrade=True)
    host = cluster.hosts["etcd1"]
    host.run(f"rm -r /opt/etcd/{ETCD_3_7}")
    keys: dict[str, t.Any] = {"etcd_restore": moment, "etcd_restore_keys": "/app/"}
    rehearsal = cluster.play(RESTORE, "--check", **keys)
    assert re.search(r"test restore .*3\.7", rehearsal.output)
    assert not host.run(f"ls -d /opt/etcd/{ETCD_3_7} 2>/dev/null || true")
    assert "1 created: /app/color" in cluster.play(RESTORE, **keys).output
    assert not cluster.site().changes
