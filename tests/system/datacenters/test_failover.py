# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test failovers after the primary data center loses power or is cut off, and the return of that data center."""

from __future__ import annotations

import re
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, Writer, eventually
from ansible_collections.quorum.etcd.tests.system.steps import FAILOVER, podman
from ansible_collections.quorum.etcd.tests.system.tutorial import common_tasks
from ansible_collections.quorum.etcd.tests.system.tutorial.walkthrough import walk_through

SIDES = {"fra": ("etcd1", "etcd2", "etcd3"), "ams": ("etcd4", "etcd5", "etcd6")}


def serves(cluster: Cluster, side: str) -> bool:
    """Return whether any server in a data center is running."""
    states = [podman(cluster.hosts[host], "exec", "sh", "-c", "systemctl is-active etcd || :") for host in SIDES[side]]
    return any(state.strip() == "active" for state in states)


def voters(cluster: Cluster, side: str) -> set[str]:
    listed = cluster.etcdctl("member list", host=SIDES[side][0])[0]["members"]
    assert len(listed) == 6
    return {member["name"] for member in listed if not member.get("isLearner")}


def routes(cluster: Cluster, verb: str, side: str) -> None:
    """Cut a data center off from the other data center and the controller (``add``), or reconnect it (``del``)."""
    outside = [host.address for name, host in cluster.hosts.items() if name not in SIDES[side]]
    outside.append(outside[0].rpartition(".")[0] + ".1")
    commands = "; ".join(f"ip route {verb} blackhole {address}/32" for address in outside)
    for host in SIDES[side]:
        podman(cluster.hosts[host], "exec", "sh", "-c", commands)


def check_sample_in_manual(cluster: Cluster, output: str) -> None:
    """Compare the output of a failover with the manual, which names the hosts after their data centers."""
    for side, hosts in SIDES.items():
        for number, host in enumerate(hosts, start=1):
            output = output.replace(host, f"{side}{number}")
    with walk_through(list(cluster.hosts.values())) as walkthrough:
        walkthrough.check_output(common_tasks.FAIL_OVER, output)


@pytest.mark.soak
def test_a_lost_data_center_comes_back_and_stands_by(make_cluster: MakeCluster, tmp_path: Path) -> None:
    cluster = make_cluster(members=6, rolled_out=False, etcd_tls=True)
    for side, hosts in SIDES.items():
        for host in hosts:
            cluster.members[host]["etcd_datacenter"] = side
    cluster.site()
    assert "datacenter-not-lost" in str(cluster.play(FAILOVER, etcd_failover_to="ams", fails=True).failures)

    writer = Writer(cluster, tmp_path)
    try:
        leader = next(one.name for one in cluster.state().values() if one.leads)
        for host in sorted(SIDES["fra"], key=lambda host: host == leader):
            podman(cluster.hosts[host], "kill")
        before = {host: cluster.hosts[host].server().pid for host in SIDES["ams"]}
        cluster.play(FAILOVER, "--check", etcd_failover_to="ams")
        assert {host: cluster.hosts[host].server().pid for host in SIDES["ams"]} == before
        first_failover = cluster.play(FAILOVER, etcd_failover_to="ams")
        assert serves(cluster, "ams")
    finally:
        writer.stop()
    assert writer.lost == 0

    for host in SIDES["fra"]:
        podman(cluster.hosts[host], "start")
        cluster.hosts[host].wait_until_booted()
    assert not serves(cluster, "fra"), "the other one does"

    # Fail back without first running on both data centers, so that neither cluster knows about the other.
    routes(cluster, "add", "ams")
    cluster.play(FAILOVER, etcd_failover_to="fra")
    assert serves(cluster, "fra")
    assert serves(cluster, "ams"), "no program can prevent that"
    routes(cluster, "del", "ams")
    eventually(lambda: not serves(cluster, "ams"), "who was restored earlier makes way")
    assert serves(cluster, "fra")
    cluster.site()
    assert voters(cluster, "fra") == set(SIDES["fra"])

    routes(cluster, "add", "fra")
    cluster.play(FAILOVER, etcd_failover_to="ams")
    put: t.Final = ". /etc/etcd/etcdctl.env; for n in 1 2 3; do /etc/etcd/release/etcdctl put only-here $n; done"
    podman(cluster.hosts["etcd1"], "exec", "bash", "-c", put)
    routes(cluster, "del", "fra")
    eventually(lambda: not serves(cluster, "fra"), "who was cut off stops")
    assert serves(cluster, "ams")
    told = r"([\d,]+) raft entries .*/var/lib/etcd\.aside-"
    counted = [int(number.replace(",", "")) for number in re.findall(told, cluster.site().output)]
    assert len(counted) == 3
    assert min(counted) >= 3, "the cluster may also have written something of its own"
    assert voters(cluster, "ams") == set(SIDES["ams"])
    assert "only-here" in podman(
        cluster.hosts["etcd1"], "exec", "sh", "-c", "grep -raho only-here /var/lib/etcd.aside-*/member/wal | head -1"
    )

    check_sample_in_manual(cluster, first_failover.output)
