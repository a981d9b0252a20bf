# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clients see a single copy of the data while the cluster is upgraded twice, loses a disk and grows."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, linearizable
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_6, ETCD_3_7

pytestmark = pytest.mark.soak


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    return make_cluster(members=3, spares=1, etcd_version=ETCD_3_5, etcd_tls=True)


def test_reads_and_writes_stay_linearizable(cluster: Cluster) -> None:
    with linearizable(cluster):
        cluster.site(etcd_version=ETCD_3_6)
        victim = cluster.hosts[cluster.followers[0]]
        victim.run("systemctl stop etcd; rm -r /var/lib/etcd/member")
        cluster.site(etcd_version=ETCD_3_6, etcd_replace_members=[victim.name])
        cluster.variables["etcd_version"] = ETCD_3_7
        cluster.site()
        cluster.add("etcd4")
        cluster.site()
