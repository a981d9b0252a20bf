# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Members change in the run that upgrades over several minor versions, with TLS and scheduled backups."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, Writer
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_4, ETCD_3_7


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    return make_cluster(spares=1, etcd_version=ETCD_3_4, etcd_tls=True, etcd_backup_every="1h")


@pytest.mark.soak
def test_one_host_joins_and_another_is_replaced(cluster: Cluster, writer: Writer) -> None:
    before = {name: member.id for name, member in cluster.state().items()}
    cluster.hosts["etcd2"].run("systemctl kill --signal=KILL etcd; systemctl stop etcd; rm -r /var/lib/etcd/member")
    cluster.add("etcd4")
    cluster.variables.update(etcd_version=ETCD_3_7, etcd_replace_members=["etcd2"])
    cluster.site()
    after = cluster.state()
    assert {member.version for member in after.values()} == {ETCD_3_7}
    assert {name for name, member in after.items() if before.get(name) != member.id} == {"etcd2", "etcd4"}
    assert not cluster.site().changes
