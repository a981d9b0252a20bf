# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Kill runs at various points, and check that running them again completes the work.

A kill point is a condition on the hosts or a text in the run's output, never a time. The run and its children on this
machine get SIGKILL. Modules on the hosts keep running, unless the kill point also kills them.
"""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, KillPoint, MakeCluster, Writer, kill_at

pytestmark = pytest.mark.soak

LIST = ". /etc/etcd/etcdctl.env && /etc/etcd/release/etcdctl member list"


FIRST = (
    KillPoint("the hosts are being observed", text="TASK [quorum.etcd.etcd : Observe the host]"),
    KillPoint("a release begins to be unpacked", test='[ -n "$(ls -A /opt/etcd 2>/dev/null)" ]', modules=True),
    KillPoint("one host has its user and no unit", test="id etcd >/dev/null 2>&1"),
    KillPoint("one host has bootstrap.env", test="[ -e /etc/etcd/bootstrap.env ]", modules=True),
    KillPoint("two servers run", test="pidof etcd >/dev/null", times=2),
    KillPoint("all servers run", test="[ -e /etc/etcd/bootstrap.env ] && pidof etcd >/dev/null", times=3),
    KillPoint("servers were started one by one", text="TASK [quorum.etcd.etcd : Wait for the server]", forks=1),
)
RESTART = (
    KillPoint("the plan is made", text="TASK [quorum.etcd.etcd : Apply the plan]"),
    KillPoint("the first member's files are being written", test="[ -e /etc/etcd/previous ]", modules=True),
    KillPoint("the first member is down", test="! pidof etcd >/dev/null"),
    KillPoint("the second member is down", test="! pidof etcd >/dev/null", times=2, modules=True),
    KillPoint("the leader's files are being written", test="[ -e /etc/etcd/previous ]", times=3),
)
# The order matters: each run continues where the previous run was killed.
REPLACEMENT = (
    KillPoint("the member was removed", test=f'[ "$({LIST} | wc -l)" = 2 ]', modules=True),
    KillPoint("its data was moved aside", test="ls -d /var/lib/etcd?* >/dev/null 2>&1", modules=True),
    KillPoint("the new member is listed", test=f"{LIST} | grep -q unstarted", modules=True),
    KillPoint("bootstrap.env is there", test="[ -e /etc/etcd/bootstrap.env ]", modules=True),
    KillPoint("the new member is a learner", test=f"{LIST} | grep -q 'started.*true$'", modules=True),
)


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    return make_cluster(rolled_out=False)


@pytest.fixture
def formed(cluster: Cluster) -> None:
    """Deploy the cluster if necessary, so that it runs before the writer starts."""
    if not cluster.is_rolled_out:
        cluster.site()


SCHEDULE_FILES = ("backup.env", "backup.json", "backup.pyz", "backup.sum", "python")


def named(point: KillPoint) -> str:
    return point.name.replace(" ", "-")


def check_converged(cluster: Cluster) -> None:
    """Check that all members use the inventory's setting, no temporary file is left, and a run changes nothing."""
    setting = str(cluster.variables["etcd_settings"]["snapshot-count"])
    for host, server in cluster.servers().items():
        assert server.environment["ETCD_SNAPSHOT_COUNT"] == setting
        files = set(cluster.hosts[host].run("ls -A /etc/etcd").split()) - {"changes.log", *SCHEDULE_FILES}
        assert files == {"away", "away.json", "etcd.env", "etcdctl", "etcdctl.env", "package-guard", "release"}
    assert not cluster.site().changes


@pytest.mark.parametrize("point", FIRST, ids=named)
def test_a_killed_bootstrap_is_completed_by_the_next_run(cluster: Cluster, point: KillPoint) -> None:
    cluster.reset()
    cluster.variables["etcd_settings"] = {"snapshot-count": 20000 + FIRST.index(point)}
    kill_at(cluster, point)
    cluster.site()
    check_converged(cluster)


@pytest.mark.usefixtures("formed")
@pytest.mark.parametrize("point", RESTART, ids=named)
def test_a_killed_rolling_restart_is_completed_by_the_next_run(
    cluster: Cluster, writer: Writer, point: KillPoint
) -> None:
    cluster.variables["etcd_settings"] = {"snapshot-count": 30000 + RESTART.index(point)}
    kill_at(cluster, point)
    cluster.site()
    check_converged(cluster)


@pytest.mark.usefixtures("formed")
def test_a_replacement_is_completed_although_it_is_killed_repeatedly(cluster: Cluster, writer: Writer) -> None:
    lost = cluster.followers[0]
    cluster.hosts[lost].run("systemctl kill --signal=KILL etcd; systemctl stop etcd; rm -r /var/lib/etcd/member/wal")
    cluster.variables["etcd_replace_members"] = [lost]
    for point in REPLACEMENT:
        kill_at(cluster, point)
    cluster.site()
    check_converged(cluster)
