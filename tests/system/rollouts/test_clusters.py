# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Several clusters in one play, also on the same machines, change in parallel and do not affect each other."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import BAD_SETTINGS, Cluster, MakeCluster, Run, Server

pytestmark = pytest.mark.soak

GREEN = {"green1": ("etcd1", 12379), "green2": ("etcd1", 22379), "green3": ("etcd2", 12379)}


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return the cluster ``etcd``. Its hosts also run the cluster ``green``, which has two members on one machine."""
    made = make_cluster(rolled_out=False)
    hosts = {
        name: {
            "ansible_host": made.hosts[machine].address,
            "etcd_service": f"etcd-{name}",
            "etcd_client_port": port,
            "etcd_peer_port": port + 1,
        }
        for name, (machine, port) in GREEN.items()
    }
    made.inventory["etcd"]["children"] = {"green": {"hosts": hosts, "vars": {"etcd_cluster_name": "green"}}}
    made.site("--check")
    for host in made.hosts.values():
        assert not host.run("pidof etcd; ls -d /etc/etcd* /opt/etcd 2>/dev/null || true"), "check mode changes nothing"
    made.site()
    return made


def green(cluster: Cluster) -> dict[str, Server]:
    """Return the processes of the cluster ``green``, by member."""
    return {name: cluster.hosts[machine].server(f"etcd-{name}") for name, (machine, _port) in GREEN.items()}


def give(cluster: Cluster, etcd: t.Mapping[str, t.Any], other: t.Mapping[str, t.Any]) -> None:
    """Set ``etcd_settings`` for the cluster ``etcd``, and for the cluster ``green`` (``other``)."""
    for host in cluster.members:
        cluster.members[host]["etcd_settings"] = dict(etcd)
    cluster.inventory["etcd"]["children"]["green"]["vars"]["etcd_settings"] = dict(other)


def turns(run: Run) -> list[str]:
    return [one.host for one in run.changes if one.action == "turn"]


def test_clusters_are_complete_and_separate(cluster: Cluster) -> None:
    output = cluster.hosts["etcd1"].run(
        ". /etc/etcd-green1/etcdctl.env; ctl=/etc/etcd-green1/release/etcdctl; $ctl put name green;"
        " $ctl member list; $ctl endpoint health --cluster 2>&1"
    )
    assert output.count("started, green") == output.count("is healthy") == 3
    assert cluster.etcdctl("get name")[0].get("count", 0) == 0
    shown = cluster.play("quorum.etcd.status").output
    assert shown.count("3 of 3 healthy") == 2


def test_clusters_change_in_parallel_and_a_failure_stops_only_one(cluster: Cluster) -> None:
    give(cluster, {"snapshot-count": 20000}, {"snapshot-count": 20000})
    order = turns(cluster.site())
    for first, second in zip(order[::2], order[1::2]):
        assert (first in GREEN) != (second in GREEN), f"in each turn both clusters have one: {order}"
    assert len(order) == 6

    give(cluster, {"snapshot-count": 30000, **BAD_SETTINGS}, {"snapshot-count": 30000})
    run = cluster.site(fails=True)
    assert run.rolled_back
    assert len(run.failed_on) == 1
    assert run.failed_on[0] in cluster.members
    assert {server.environment["ETCD_SNAPSHOT_COUNT"] for server in cluster.servers().values()} == {"20000"}
    assert {server.environment["ETCD_SNAPSHOT_COUNT"] for server in green(cluster).values()} == {"30000"}

    give(cluster, {"snapshot-count": 30000}, {"snapshot-count": 30000})
    assert sorted(turns(cluster.site())) == sorted(cluster.members), "the other has nothing left to do"
