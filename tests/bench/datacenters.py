#!/usr/bin/env python
# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure the cost of standby members, and how long clients wait during a switchover.

Each data center has three members, and the round trip between the data centers takes 50 ms. The leader's CPU time per
write is compared before and after the standby members join. The longest gap between writes during a switchover is
compared with the gap during a leadership transfer within one data center. The benchmark fails if a write is lost.
"""

from __future__ import annotations

import contextlib
import os
import statistics
import subprocess
import sys
import tempfile
import typing as t
from pathlib import Path

CACHE = Path(__file__).resolve().parents[2] / ".cache"
sys.path.insert(0, str(CACHE))

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.tests.system.harness import LAB, Cluster, Writer, lab

FRA, AMS = ("etcd1", "etcd2", "etcd3"), ("etcd4", "etcd5", "etcd6")
WRITES, ROUNDS = 1000, 3


def cost(cluster: Cluster) -> float:
    """Measure the leader's CPU time for a write of 1 kB, in milliseconds."""
    host = cluster.host(cluster.leader)
    path = f"/proc/{host.server().pid}/stat"

    def used() -> int:
        return sum(map(int, host.run(f"cat {path}").rpartition(")")[2].split()[11:13]))

    client = connect(cluster.client_url(host.name), Connection())
    found = []
    for _round in range(ROUNDS):
        before = used()
        for number in range(WRITES):
            client.put(b"%d" % (number % 100), os.urandom(1000))
        found.append(1000 * (used() - before) / os.sysconf("SC_CLK_TCK") / WRITES)
    return statistics.median(found)


def gap(cluster: Cluster, directory: Path, do: t.Callable[[], object]) -> float:
    """Call ``do`` while a client writes, and return the longest gap between acknowledged writes, in seconds."""
    writer = Writer(cluster, directory)
    try:
        do()
    finally:
        writer.stop()
    if writer.lost:
        raise SystemExit(f"{writer.lost} acknowledged writes were lost")
    return writer.longest_gap


def measure(hosts: t.Mapping[str, t.Any], directory: Path) -> str:
    subprocess.run([LAB / "hosts", "part", hosts[FRA[0]].lab, *AMS], check=True)
    cluster = Cluster(hosts, 0, directory, {})
    for host in FRA:
        cluster.add(host, etcd_datacenter="fra")
    cluster.site()
    alone = cost(cluster)
    for host in AMS:
        cluster.add(host, etcd_datacenter="ams")
    cluster.site()
    followed = cost(cluster)

    def hand_over() -> None:
        members = cluster.state()
        target = next(members[host].id for host in FRA if not members[host].leads)
        cluster.etcdctl(f"move-leader {target:x}", host=cluster.leader)

    handover = gap(cluster, directory, hand_over)
    changes = [
        gap(cluster, directory, lambda to=to: cluster.play("quorum.etcd.switchover", etcd_switchover_to=to))  # type: ignore[misc]
        for to in ("ams", "fra")
    ]
    return (
        f"the leader's processor time for a write: {alone:.2f} ms alone, {followed:.2f} ms with three members that "
        f"stand by (ratio {followed / alone:.2f})\n"
        f"the longest time without writes: {handover:.2f} s while another member of the data center takes the lead, "
        f"{changes[0]:.2f} and {changes[1]:.2f} s while the sides change (ratio {max(changes) / handover:.1f})"
    )


def main() -> None:
    with tempfile.TemporaryDirectory(dir=CACHE) as directory, lab([*FRA, *AMS]) as hosts:
        with contextlib.redirect_stdout(sys.stderr):  # keep the playbooks' output out of the report
            found = measure(hosts, Path(directory))
        print(found)


if __name__ == "__main__":
    main()
