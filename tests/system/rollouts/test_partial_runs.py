# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Playbook runs that cannot reach all hosts, or that handle one host after another."""

from __future__ import annotations

import re

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, Writer, restarted, role_play

pytestmark = pytest.mark.soak

ONE_BY_ONE = {**role_play("etcd", "etcd", etcd_hosts="{{ groups['etcd'] }}"), "serial": 1}


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster that was deployed at the second attempt, after one host could not download etcd."""
    made = make_cluster(rolled_out=False, etcd_gate_timeout=3)
    made.members["etcd2"]["etcd_release_sources"] = ["file:///nowhere"]
    failed = made.site(fails=True)
    assert "file:///nowhere" in failed.messages
    assert failed.failed_on == ["etcd2"]
    for host in made.hosts.values():
        assert not host.run("pidof etcd; ls /etc/etcd /var/lib/etcd 2>/dev/null || true"), "none was started alone"
    del made.members["etcd2"]["etcd_release_sources"]
    made.site("--forks=1")
    return made


def settings(cluster: Cluster) -> dict[str, str]:
    """Return the ``snapshot-count`` of each running member."""
    return {host: server.environment.get("ETCD_SNAPSHOT_COUNT", "") for host, server in cluster.servers().items()}


def test_only_the_hosts_of_a_limit_are_changed(cluster: Cluster, writer: Writer) -> None:
    before = settings(cluster)
    run = cluster.site("--limit=etcd2", etcd_settings={"snapshot-count": 20000})
    assert settings(cluster) == {**before, "etcd2": "20000"}
    assert re.search(r"etcd1 .*excluded", run.output)


def test_a_host_that_cannot_be_reached_is_left_alone(cluster: Cluster, writer: Writer) -> None:
    before = settings(cluster)
    cluster.members["etcd3"]["ansible_port"] = 1
    run = cluster.site(fails=True, etcd_settings={"snapshot-count": 30000})
    del cluster.members["etcd3"]["ansible_port"]
    assert settings(cluster) == {"etcd1": "30000", "etcd2": "30000", "etcd3": before["etcd3"]}
    assert re.search(r"note: etcd3 .*unreachable", run.output)


@pytest.mark.parametrize(
    ("serial", "setting"), [pytest.param(True, 40000, id="serial"), pytest.param(False, 50000, id="forks")]
)
def test_a_setting_is_rolled_out_with_serial_or_one_fork(
    cluster: Cluster, writer: Writer, serial: bool, setting: int
) -> None:
    before = cluster.servers()
    cluster.variables["etcd_settings"] = {"snapshot-count": setting}
    if serial:
        cluster.play([ONE_BY_ONE])
    else:
        cluster.site("--forks=1")
    assert set(settings(cluster).values()) == {str(setting)}
    assert len(restarted(before, cluster.servers())) == 3
