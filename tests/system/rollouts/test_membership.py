# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Members join, leave and are replaced while a client writes."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, Writer


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    return make_cluster(members=1, spares=4)


@pytest.fixture
def four(cluster: Cluster) -> Cluster:
    """Return the cluster with four members, regardless of what earlier tests have changed."""
    for host in ("etcd1", "etcd2", "etcd3", "etcd4"):
        cluster.add(host)
    cluster.site()
    return cluster


def test_hosts_join_one_after_the_other(cluster: Cluster, writer: Writer) -> None:
    before = cluster.servers()
    cluster.add("etcd2")
    cluster.add("etcd3")
    run = cluster.site()
    assert [one.host for one in run.changes if one.action == "turn"] == ["etcd2", "etcd3"]
    assert cluster.servers()["etcd1"] == before["etcd1"], "the first member was left alone"
    for host in ("etcd2", "etcd3"):
        written = cluster.hosts[host].run("ls /etc/etcd; cat /etc/etcd/etcd.env; systemctl is-enabled etcd")
        assert "bootstrap.env" not in written
        assert "ETCD_INITIAL_CLUSTER_STATE=existing" in written
        assert written.splitlines()[-1] == "enabled"


def test_a_member_is_removed_only_by_name(four: Cluster, writer: Writer) -> None:
    host = four.hosts["etcd4"]
    del four.members["etcd4"]
    run = four.site()
    assert not run.changes
    assert f"http://{host.address}:2380" in run.output, "a note names the member"
    assert len(four.state()) == 4

    files = host.run("ls -l /etc/etcd /var/lib/etcd")
    four.site(etcd_remove_members=["etcd4"])
    four.check()
    assert host.run("systemctl is-active etcd", check=False) == "inactive\n", "the server exited, and stays so"
    assert host.run("ls -l /etc/etcd /var/lib/etcd") == files, "the host itself was not in the run"

    four.add("etcd4")
    assert "etcd_replace_members=etcd4" in four.site(fails=True).messages, "its data is of a member that was removed"
    four.site(etcd_replace_members=["etcd4"])


@pytest.mark.soak
def test_the_leader_is_removed(four: Cluster, writer: Writer) -> None:
    leader = four.leader
    run = four.site(etcd_remove_members=[leader])
    assert sorted(four.state()) == sorted(set(four.members) - {leader})
    left = "pidof etcd; find /etc/etcd /etc/systemd/system/etcd.service /var/lib/etcd ! -type d 2>/dev/null"
    assert not four.hosts[leader].run(left, check=False), "the host is like a new one"
    assert four.hosts[leader].run("ls -d /var/lib/etcd?*/member"), "its data is kept"
    assert [one.host for one in run.changes] == [leader]
    assert not four.site(etcd_remove_members=[leader]).changes
    four.site()
    assert four.hosts[leader].server().pid, "it is not named any more, and joins again"


@pytest.mark.soak
def test_a_new_machine_takes_the_place_of_one_that_is_gone(four: Cluster, writer: Writer) -> None:
    gone = four.hosts["etcd2"]
    gone.run("systemctl disable --now etcd")
    files = gone.run("ls -lR /etc/etcd /var/lib/etcd")
    four.members["etcd2"]["ansible_host"] = four.hosts["etcd5"].address
    four.site(etcd_replace_members=["etcd2"])
    four.check()
    assert four.host("etcd2").server().environment["ETCD_NAME"] == "etcd2"
    assert gone.run("ls -lR /etc/etcd /var/lib/etcd") == files
    assert not four.site(etcd_replace_members=["etcd2"]).changes
