# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A defragmentation returns free space, and one command makes a full database accept writes again."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, Writer
from ansible_collections.quorum.etcd.tests.system.steps import MIB, fill

pytestmark = pytest.mark.soak

DEFRAGMENT = "quorum.etcd.defragment"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    return make_cluster()


def sizes(cluster: Cluster) -> list[int]:
    (answers,) = cluster.etcdctl("endpoint status --cluster")
    return [one["Status"]["dbSize"] // MIB for one in answers]


def test_free_space_is_given_back_while_clients_write(cluster: Cluster, writer: Writer) -> None:
    fill(cluster, 130)
    assert not cluster.play(DEFRAGMENT).changes, "nothing is free"
    revision = cluster.etcdctl("get big --keys-only")[0]["header"]["revision"]
    cluster.etcdctl(f"--command-timeout=2m compact --physical {revision}")
    assert min(sizes(cluster)) > 100
    leader = cluster.leader
    planned = cluster.play(DEFRAGMENT, "--check")
    assert min(sizes(cluster)) > 100
    assert leader in planned.output.partition("turn 3")[2].partition("TASK")[0], "the leader comes last"
    run = cluster.play(DEFRAGMENT)
    assert {one.host for one in run.changes} == set(cluster.members)
    assert max(sizes(cluster)) < 30
    assert not cluster.play(DEFRAGMENT).changes
    writer.max_gap_seconds = 1.0


def test_a_full_database_takes_writes_again_after_one_command(cluster: Cluster) -> None:
    cluster.play(DEFRAGMENT, fails=None)
    cluster.site(etcd_settings={"quota-backend-bytes": 60 * MIB})
    assert "database space exceeded" in fill(cluster, 80)
    status = cluster.play("quorum.etcd.status")
    assert "NOSPACE" in status.output
    assert DEFRAGMENT in status.output
    cluster.play(DEFRAGMENT)
    assert fill(cluster, 1).strip() == "OK"
    assert "alarms" not in cluster.etcdctl("alarm list")[0]
    cluster.site()
