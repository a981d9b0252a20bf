# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test switchovers to a standby data center that is 50 ms away, while clients write."""

from __future__ import annotations

import contextlib
import re
import subprocess
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import (
    LAB,
    Cluster,
    HostCommandError,
    KillPoint,
    MakeCluster,
    Writer,
    eventually,
    kill_at,
    linearizable,
)

pytestmark = pytest.mark.soak

SWITCHOVER = "quorum.etcd.switchover"
SIDES = {"fra": ("etcd1", "etcd2", "etcd3"), "ams": ("etcd4", "etcd5", "etcd6")}
TURN_HEADING = ")] *"  # the end of a task name such as "Restart etcd2 (1 of 3)"


@pytest.fixture(scope="module")
def sides(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster in two data centers, with ``fra`` as the primary."""
    cluster = make_cluster(
        members=6,
        rolled_out=False,
        etcd_tls=True,
        etcd_auth=True,
        etcd_auth_password="of root",
        etcd_backup_every="1h",
        etcd_settings={"listen-metrics-urls": "http://0.0.0.0:2381"},
    )
    link(cluster, "part", *SIDES["ams"])
    for datacenter, hosts in SIDES.items():
        for host in hosts:
            cluster.members[host]["etcd_datacenter"] = datacenter
    cluster.site()
    assert voters(cluster) == set(SIDES["fra"])
    return cluster


def link(cluster: Cluster, change: str, *hosts: str) -> None:
    """Change the link between the data centers, see ``tests/lab/hosts``."""
    subprocess.run([LAB / "hosts", change, cluster.hosts["etcd1"].lab, *hosts], check=True)


def voters(cluster: Cluster) -> set[str]:
    """Return the names of the voters. Retry until a member responds, which can take a while on a busy machine."""

    def listed() -> list[dict[str, t.Any]]:
        for host in cluster.members:
            with contextlib.suppress(HostCommandError):
                (found,) = cluster.etcdctl("member list", host=host)
                return t.cast("list[dict[str, t.Any]]", found["members"])
        return []

    return {member["name"] for member in eventually(listed, "a member list") if not member.get("isLearner")}


def is_healthy(cluster: Cluster, host: str) -> bool:
    """Return whether a member passes etcd's own health check, which needs a connection to the leader."""
    return '"health":"true"' in cluster.hosts[host].run("curl -sS -m 1 http://127.0.0.1:2381/health", check=False)


def other_side(cluster: Cluster) -> str:
    """Return the name of the standby data center."""
    return "fra" if voters(cluster) == set(SIDES["ams"]) else "ams"


@contextlib.contextmanager
def written(cluster: Cluster, directory: Path) -> t.Iterator[None]:
    """Run a writer during the ``with`` block, and check that no write is lost.

    ``tests/bench/datacenters.py`` measures the gaps between writes.
    """
    writer = Writer(cluster, directory)
    writer.max_gap_seconds = 60.0  # only check that writes resume
    try:
        yield
    finally:
        writer.stop()
    writer.check()


def test_a_switchover_and_a_switch_back_are_linearizable(sides: Cluster, tmp_path: Path) -> None:
    with written(sides, tmp_path), linearizable(sides):
        for to in ("ams", "fra"):
            sides.play(SWITCHOVER, etcd_switchover_to=to)
            assert voters(sides) == set(SIDES[to])
    assert not sides.site().changes


def test_standby_members_serve_metrics_and_the_status_shows_a_cut_link(sides: Cluster) -> None:
    host = sides.hosts["etcd4"]
    metrics = sides.hosts["etcd1"].run(f"curl -sS http://{host.address}:2381/metrics")
    assert "etcd_server_is_learner 1" in metrics
    assert not host.run("ls /etc/systemd/system | grep etcd-backup", check=False), "a learner takes no backups"
    link(sides, "cut")
    try:
        eventually(
            lambda: re.search(r"0 of 3 .*cut off", sides.play("quorum.etcd.status").output), "the link is missed"
        )
    finally:
        link(sides, "mend")
    eventually(lambda: all(is_healthy(sides, name) for name in SIDES["ams"]), "the standby members reconnect")


def test_a_killed_switchover_is_completed_by_the_next_run(sides: Cluster, tmp_path: Path) -> None:
    """The run is killed while members restart, after the voters have changed, and while the old voters rejoin."""
    points = (
        KillPoint("the second member restarts", text=TURN_HEADING, times=2, modules=True),
        KillPoint("the votes have changed", text="Plan the remaining steps", modules=True),
        KillPoint("the second member joins", text=TURN_HEADING, times=2, modules=True),
    )
    to = other_side(sides)
    with written(sides, tmp_path):
        for point in points:
            kill_at(sides, point, SWITCHOVER, etcd_switchover_to=to)
        sides.play(SWITCHOVER, etcd_switchover_to=to)
    assert voters(sides) == set(SIDES[to])
    assert not sides.site().changes


def test_a_switchover_completes_although_the_link_is_cut_in_each_turn(sides: Cluster, tmp_path: Path) -> None:
    """A turn may fail. The same command then continues the switchover."""
    to = other_side(sides)
    with written(sides, tmp_path):
        with sides.start(SWITCHOVER, etcd_switchover_to=to) as run:
            turns = 0
            while run.process.poll() is None:
                if run.output.count(TURN_HEADING) > turns:
                    turns += 1
                    link(sides, "cut")
                    time.sleep(5)
                    link(sides, "mend")
                time.sleep(0.1)
            run.wait()
        sides.play(SWITCHOVER, etcd_switchover_to=to)
    assert voters(sides) == set(SIDES[to])
    assert not sides.site().changes
