# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member without its data never bootstraps again, and stopped members start with the data that they have."""

from __future__ import annotations

import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import SITE, Cluster, Host, MakeCluster, Writer, eventually

LOSE = "systemctl stop etcd; mv /var/lib/etcd /var/lib/kept; install -d -o etcd -g etcd -m 0700 /var/lib/etcd"
FIND = "systemctl stop etcd; rm -r /var/lib/etcd; mv /var/lib/kept /var/lib/etcd"
DELETE_WAL = "rm /var/lib/etcd/member/wal/*.wal"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster that was deployed although the data directory of etcd3 had leftovers without a WAL."""
    made = make_cluster(rolled_out=False)
    made.hosts["etcd3"].run("mkdir -p /var/lib/etcd/member/snap")
    made.site()
    assert made.hosts["etcd3"].run("ls -d /var/lib/etcd.aside-*/member/snap")
    return made


def everywhere(hosts: t.Iterable[Host], command: str) -> None:
    """Run a command on all hosts in parallel."""
    for process in [host.start(command) for host in hosts]:
        assert process.wait() == 0, command


@pytest.mark.soak
def test_a_member_without_its_data_is_not_started_empty(cluster: Cluster) -> None:
    victim = cluster.hosts[cluster.followers[0]]
    member = cluster.state()[victim.name].id
    victim.run(LOSE)
    refused = cluster.site(fails=True)
    assert f"{victim.name}" in refused.messages
    assert "[member-data-lost]" in refused.messages
    assert "etcd_replace_members" in refused.messages
    assert f"{member:x}" in refused.messages
    assert not refused.changes

    # Start the server as systemd does after a reboot. The server must not form its own cluster.
    victim.run("systemctl start --no-block etcd")
    restarts = "systemctl show --property=NRestarts --value etcd"
    eventually(lambda: int(victim.run(restarts)) >= 2, "etcd exits again and again")
    assert not victim.run("ls /var/lib/etcd/member/wal/*.wal 2>/dev/null || true")
    assert "[member-data-lost]" in cluster.site(fails=True).messages, "what etcd has left there is not taken for data"

    victim.run(FIND)
    cluster.site()
    assert cluster.state()[victim.name].id == member


def test_a_wiped_member_is_replaced_without_its_name_unless_a_mount_is_missing(
    cluster: Cluster, writer: Writer
) -> None:
    victim = cluster.hosts[cluster.followers[0]]
    before = cluster.state()
    victim.run("rm -r /var/lib/etcd/member; echo '/dev/vdb /var/lib/etcd ext4 noauto' >> /etc/fstab")
    refused = cluster.site(fails=True, etcd_replace_lost=True)
    assert re.search(r"etcd_replace_lost.*/var/lib/etcd .*\[member-data-lost\]", refused.messages)
    assert not refused.changes

    victim.run("sed -i '$d' /etc/fstab")
    cluster.site(etcd_replace_lost=True)
    after = cluster.state()
    assert [name for name in after if after[name].id != before[name].id] == [victim.name]


@pytest.mark.soak
def test_a_wiped_member_is_replaced_if_its_server_exits_while_its_port_is_tested(cluster: Cluster) -> None:
    victim = cluster.hosts[cluster.followers[0]]
    old_id = cluster.state()[victim.name].id
    # etcd notices the loss when it purges old files, which it does every 30 seconds from its start.
    victim.run("systemctl restart etcd; rm -r /var/lib/etcd/member")
    with cluster.start(SITE, etcd_replace_lost=True) as playbook:
        eventually(lambda: "Verify that the members reach" in playbook.output, "the run tests the port")
        victim.run("systemctl kill --signal=KILL etcd || true")
        assert playbook.wait().code == 0
    assert cluster.state()[victim.name].id != old_id


def test_files_that_belong_to_root_are_given_back(cluster: Cluster) -> None:
    """On each member, a different set of files belongs to root."""
    before = {name: member.id for name, member in cluster.state().items()}
    everywhere(cluster.hosts.values(), "systemctl stop etcd")
    cluster.hosts["etcd1"].run("/etc/etcd/release/etcdutl defrag --data-dir /var/lib/etcd")
    cluster.hosts["etcd2"].run("chown root: /var/lib/etcd/member/wal/*")
    cluster.hosts["etcd3"].run("chown -R root: /var/lib/etcd/member/snap")
    cluster.site()
    assert {name: member.id for name, member in cluster.state().items()} == before


@pytest.mark.soak
def test_a_cluster_without_any_data_is_not_bootstrapped_again(cluster: Cluster) -> None:
    first, *others = cluster.hosts.values()
    everywhere(cluster.hosts.values(), LOSE)
    refused = cluster.site(fails=True)
    assert "[member-data-lost]" in refused.messages
    assert "restore" in refused.messages
    assert not refused.changes

    everywhere(others, FIND)
    run = cluster.site(fails=True)
    assert "cold-start" in run.output, "a majority is enough to serve"
    assert re.search(rf"{first.name} .*\[member-data-lost\]", run.messages)
    assert [cluster.state()[host.name].healthy for host in (first, *others)] == [False, True, True]

    first.run(FIND)
    cluster.site()


@pytest.mark.soak
def test_members_that_are_down_are_started_together_before_others_restart(cluster: Cluster) -> None:
    everywhere([cluster.hosts[host] for host in cluster.followers], "systemctl stop etcd")
    run = cluster.site(etcd_settings={"snapshot-count": 20000})
    assert "cold-start" in run.output
    assert {server.environment["ETCD_SNAPSHOT_COUNT"] for server in cluster.servers().values()} == {"20000"}


@pytest.mark.soak
def test_a_majority_without_wal_files_is_replaced_in_one_run(cluster: Cluster) -> None:
    intact, *affected = cluster.hosts.values()
    everywhere(affected, DELETE_WAL)
    cluster.etcdctl("put majority kept")
    names = ",".join(host.name for host in affected)
    assert f"etcd_replace_members={names}" in cluster.site(fails=True).messages

    cluster.site(etcd_replace_members=names)
    assert intact.run("systemctl is-active etcd")
    assert all(cluster.etcdctl("get majority", host=host.name)[0]["kvs"] for host in affected)


@pytest.mark.soak
def test_a_cluster_without_wal_files_is_backed_up_and_restored(cluster: Cluster) -> None:
    everywhere(cluster.hosts.values(), DELETE_WAL)
    cluster.etcdctl("put all kept")
    for run in (
        cluster.play("quorum.etcd.status", fails=None),
        cluster.site(fails=True),
        cluster.play("quorum.etcd.restore", fails=True, etcd_restore="survivors"),
    ):
        assert "quorum.etcd.backup" in run.output
        assert "etcd_restore=latest" in run.output
        assert "etcd_replace_members=" not in run.output

    cluster.play("quorum.etcd.backup")
    cluster.play("quorum.etcd.restore", etcd_restore="latest", etcd_allow_data_loss=True)
    assert cluster.etcdctl("get all")[0]["kvs"]
