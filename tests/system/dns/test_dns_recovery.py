# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a cluster gets its names back after the loss of DNS hosts, of a data center, or of all machines."""

from __future__ import annotations

import typing as t

import dns.message
import dns.query
import pytest

from ansible_collections.quorum.etcd.tests.system.harness import APT, Cluster, MakeCluster, Run

pytestmark = pytest.mark.soak

DOMAIN = "one.test"
RESTORE = "quorum.etcd.restore"
CONFIG = "cat /etc/dnsmasq-etcd.conf"
BY_DNS: dict[str, t.Any] = {
    "rolled_out": False,
    "etcd_bootstrap": "dns",
    "etcd_dns_domain": DOMAIN,
    "etcd_dns_timeout": 2,
    "dnsmasq_manage_resolv_conf": True,
}
UNREACHABLE_EXIT_STATUS = 4


def make_hosts(make_cluster: MakeCluster, **options: t.Any) -> Cluster:
    """Return a cluster that is not deployed yet, whose hosts send no DNS query out of the test network."""
    cluster = make_cluster(**options, **BY_DNS)
    prepare = f"set -e; {APT} dnsmasq-base python3-dnspython; echo nameserver 127.0.0.9 >/etc/resolv.conf"
    for process in [host.start(prepare) for host in cluster.hosts.values()]:
        assert process.wait() == 0
    return cluster


def use_dns_hosts(cluster: Cluster, *names: str) -> None:
    cluster.inventory["dns"] = {"hosts": {name: {"ansible_host": cluster.hosts[name].address} for name in names}}


def read_summary(run: Run) -> str:
    """Return the summary, which the run must have printed exactly once."""
    _tasks, summary = run.output.split("\nsummary of ")
    return summary.partition("PLAY RECAP")[0]


def back_up(cluster: Cluster) -> str:
    """Create the cluster with a key, and return the path of its snapshot on the controller."""
    cluster.site()
    cluster.etcdctl("put kept value")
    cluster.play("quorum.etcd.backup")
    (snapshot,) = {path.resolve() for path in cluster.directory.rglob("*.db")}
    return str(snapshot)


def assert_recovered(cluster: Cluster) -> None:
    cluster.check()
    assert cluster.etcdctl("get kept")[0]["count"] == 1


def assert_published(cluster: Cluster, *members: str) -> None:
    """Assert that all reachable DNS hosts have exactly these members in the SRV records for peers and for clients."""
    reachable = [host for host in cluster.inventory["dns"]["hosts"].values() if "ansible_port" not in host]
    for address in (host["ansible_host"] for host in reachable):
        for service in ("_etcd-server", "_etcd-client"):
            queries = [dns.message.make_query(f"{service}{ssl}._tcp.{DOMAIN}", "SRV") for ssl in ("", "-ssl")]
            answers = [rrset for query in queries for rrset in dns.query.udp(query, address, timeout=10).answer]
            targets = sorted(str(row.target) for rrset in answers for row in rrset)
            assert targets == [f"{member}.{DOMAIN}." for member in members], address


def test_a_new_dns_host_serves_the_name_of_a_dead_member_until_its_removal(make_cluster: MakeCluster) -> None:
    cluster = make_hosts(make_cluster)
    use_dns_hosts(cluster, "etcd1", "etcd2")
    read_summary(cluster.site())
    cluster.hosts["etcd1"].run("systemctl stop etcd dnsmasq")
    del cluster.members["etcd1"]
    use_dns_hosts(cluster, "etcd3", "etcd2")
    servers = cluster.servers()

    summary = read_summary(cluster.site(fails=True))
    assert "dnsmasq on etcd3" in summary
    assert "etcd_remove_members=etcd1" in summary
    for name in cluster.members:
        assert f"host-record=etcd1.{DOMAIN},{cluster.hosts['etcd1'].address}" in cluster.hosts[name].run(CONFIG)
    assert "127.0.0.1" in cluster.hosts["etcd3"].run("cat /etc/resolv.conf")

    cluster.site(etcd_remove_members=["etcd1"])
    for name in cluster.members:
        assert "etcd1" not in cluster.hosts[name].run(CONFIG)
    assert cluster.servers() == servers


def test_a_retired_machine_loses_its_dnsmasq_and_gets_its_nameservers_back(make_cluster: MakeCluster) -> None:
    cluster = make_hosts(make_cluster)
    use_dns_hosts(cluster, "etcd1", "etcd3")
    cluster.site()
    returning = cluster.hosts["etcd3"]
    returning.run("systemctl stop etcd")
    del cluster.members["etcd3"]
    use_dns_hosts(cluster, "etcd1")
    cluster.site(etcd_remove_members=["etcd3"])

    cluster.add("etcd3")
    resolv_conf = returning.run("cat /etc/resolv.conf")
    run = cluster.site(etcd_remove_members=["etcd2", "etcd3"])
    assert run.output.count("dnsmasq_state: absent") == 2
    assert returning.run("cat /etc/resolv.conf") == resolv_conf

    # etcd2 has never been a DNS host.
    use_dns_hosts(cluster, "etcd1", "etcd2", "etcd3")
    for name in ("etcd2", "etcd3"):
        del cluster.members[name]
        cluster.inventory["dns"]["hosts"][name]["dnsmasq_state"] = "absent"
    cluster.site()
    for name in ("etcd2", "etcd3"):
        assert not cluster.hosts[name].run("pidof etcd dnsmasq", check=False)
        assert cluster.hosts[name].run("cat /etc/resolv.conf") == "nameserver 127.0.0.9\n"
    cluster.check()


def test_one_command_restores_a_cluster_onto_blank_machines(make_cluster: MakeCluster) -> None:
    cluster = make_hosts(make_cluster, members=1, spares=2, etcd_tls=True)
    use_dns_hosts(cluster, "etcd1")
    snapshot = back_up(cluster)
    cluster.hosts["etcd1"].run("systemctl stop etcd dnsmasq")
    del cluster.members["etcd1"]
    cluster.add("etcd2")
    cluster.add("etcd3")
    use_dns_hosts(cluster, "etcd2")

    cluster.play(RESTORE, "--check", etcd_restore=snapshot)
    assert not cluster.hosts["etcd2"].run(CONFIG, check=False)
    assert "dnsmasq on etcd2" in read_summary(cluster.play(RESTORE, etcd_restore=snapshot))
    assert_recovered(cluster)
    assert not cluster.site().changes

    # Without DNS hosts, the restore only tests the names. The failure on one host must stop no server.
    servers = cluster.servers()
    cluster.hosts["etcd3"].write("/etc/resolv.conf", "nameserver 127.0.0.1\n")
    failed = cluster.play(RESTORE, fails=True, etcd_restore=snapshot, etcd_allow_data_loss=True, etcd_dns_group="none")
    assert [(result.host, result.action) for result in failed.failures] == [("etcd3", "peer_ports")]
    assert cluster.servers() == servers


def test_a_restore_takes_over_a_name_only_after_its_member_has_stopped(make_cluster: MakeCluster) -> None:
    cluster = make_hosts(make_cluster, members=1, spares=2)
    use_dns_hosts(cluster, "etcd3")
    cluster.inventory["dns"]["vars"] = {"dnsmasq_records": [f"txt-record={DOMAIN},kept"]}
    snapshot = back_up(cluster)
    nameserver = cluster.hosts["etcd3"]
    config = nameserver.run(CONFIG)
    del cluster.members["etcd1"], cluster.inventory["dns"]["vars"]
    cluster.add("etcd2", etcd_name="etcd1")

    drill = cluster.play(RESTORE, fails=True, etcd_restore=snapshot)
    assert (drill.failed_on, drill.changes, nameserver.run(CONFIG)) == (["etcd3"], [], config)
    assert f"etcd1.{DOMAIN}" in read_summary(drill)

    cluster.hosts["etcd1"].run("systemctl stop etcd")
    results = cluster.play(RESTORE, etcd_restore=snapshot).results
    served = next(result.result for result in results if result.action == "dnsmasq")
    assert served["previous_addresses"] == {f"etcd1.{DOMAIN}": [cluster.hosts["etcd1"].address]}
    assert_recovered(cluster)
    assert "txt-record" in nameserver.run(CONFIG)

    cluster.etcdctl("del kept")
    cluster.inventory["dns"]["hosts"]["etcd3"]["ansible_port"] = 1  # unreachable
    restored = cluster.play(RESTORE, fails=True, etcd_restore=snapshot, etcd_allow_data_loss=True)
    for run in (restored, cluster.site(fails=True)):
        assert (run.code, run.failures) == (UNREACHABLE_EXIT_STATUS, [])
        assert "etcd3" in read_summary(run)
    assert_recovered(cluster)


def test_a_failover_sets_up_a_dns_host_in_the_surviving_data_center(make_cluster: MakeCluster) -> None:
    cluster = make_hosts(make_cluster, members=2, spares=1)
    # Two data centers need the static bootstrap, so the inventory lists the records.
    cluster.variables["etcd_bootstrap"] = "static"
    del cluster.variables["etcd_dns_domain"]
    servers = [{"name": name, "addresses": [cluster.hosts[name].address]} for name in cluster.members]
    cluster.variables["dnsmasq_etcd_domains"] = [{"domain": DOMAIN, "servers": servers}]
    cluster.variables["dnsmasq_prove"] = [f"etcd2.{DOMAIN}"]  # the DNS hosts have no upstream nameserver
    for name, datacenter in (("etcd1", "fra"), ("etcd2", "ams")):
        cluster.members[name].update(etcd_datacenter=datacenter, etcd_address=f"{name}.{DOMAIN}")
    use_dns_hosts(cluster, "etcd1")
    back_up(cluster)
    cluster.hosts["etcd1"].run("systemctl stop etcd dnsmasq")
    cluster.members["etcd1"]["ansible_port"] = 1  # unreachable
    use_dns_hosts(cluster, "etcd1", "etcd2", "etcd3")
    cluster.inventory["dns"]["hosts"]["etcd3"]["ansible_port"] = 1

    run = cluster.play("quorum.etcd.failover", etcd_failover_to="ams", etcd_allow_data_loss=True)
    assert "dnsmasq on etcd2" in read_summary(run)
    use_dns_hosts(cluster, "etcd2")
    assert_published(cluster, "etcd2")
    del cluster.members["etcd1"]
    assert_recovered(cluster)


def test_the_srv_records_follow_a_restore_from_the_survivor(make_cluster: MakeCluster) -> None:
    cluster = make_hosts(make_cluster, spares=1)
    use_dns_hosts(cluster, "etcd1", "etcd2", "etcd3")
    cluster.variables["etcd_fencing"] = False  # lets the lost machines serve again
    cluster.site()
    cluster.etcdctl("put kept value")
    lost = {name: cluster.members.pop(name) for name in ("etcd1", "etcd2")}
    for name in lost:
        cluster.hosts[name].run("systemctl stop etcd dnsmasq")
    cluster.add("etcd4")
    use_dns_hosts(cluster, "etcd3", "etcd4")
    config = cluster.hosts["etcd3"].run(CONFIG)

    assert f"etcd1.{DOMAIN} loses" in cluster.play(RESTORE, "--check", etcd_restore="survivors").output
    assert cluster.hosts["etcd3"].run(CONFIG) == config
    assert "SRV" not in read_summary(cluster.play(RESTORE, etcd_restore="survivors"))
    assert_published(cluster, "etcd3", "etcd4")

    # The lost machines return with their own quorum and their previous records. A run uses the previous inventory.
    for name in lost:
        cluster.hosts[name].run("systemctl start dnsmasq; systemctl start --no-block etcd")
    cluster.members.update(lost)
    del cluster.members["etcd4"]
    use_dns_hosts(cluster, "etcd3")
    cluster.site(fails=True)
    assert_published(cluster, "etcd3", "etcd4")

    cluster.add("etcd4")
    use_dns_hosts(cluster, *cluster.members)
    cluster.site(etcd_replace_members=list(lost))
    assert_published(cluster, "etcd1", "etcd2", "etcd3", "etcd4")
    assert_recovered(cluster)
    assert not cluster.site().changes


def test_a_drill_gets_the_srv_records_only_after_its_original_has_stopped(make_cluster: MakeCluster) -> None:
    cluster = make_hosts(make_cluster, members=1, spares=2)
    use_dns_hosts(cluster, "etcd3")
    snapshot = back_up(cluster)
    del cluster.members["etcd1"]
    cluster.add("etcd2")

    for _attempt in ("on a blank host", "over the first drill"):
        assert "SRV" in read_summary(cluster.play(RESTORE, etcd_restore=snapshot, etcd_allow_data_loss=True))
        assert_published(cluster, "etcd1")
    assert "[dns-record-in-use]" in read_summary(cluster.site(fails=True))
    assert_published(cluster, "etcd1")

    cluster.hosts["etcd1"].run("systemctl stop etcd")
    cluster.site()
    assert_published(cluster, "etcd2")


def test_an_outdated_inventory_takes_no_name_from_a_running_member(make_cluster: MakeCluster) -> None:
    cluster = make_hosts(make_cluster, spares=1)
    use_dns_hosts(cluster, "etcd1", "etcd3")
    cluster.site()
    cluster.hosts["etcd3"].run("systemctl stop etcd")
    del cluster.members["etcd3"]
    cluster.add("etcd4", etcd_name="etcd3")
    use_dns_hosts(cluster, "etcd1")
    cluster.site(etcd_replace_members=["etcd3"])

    del cluster.members["etcd4"]
    cluster.add("etcd3")
    use_dns_hosts(cluster, "etcd1", "etcd3")
    refused = cluster.site(fails=True)
    assert "[dns-address-wrong]" in read_summary(refused)
    assert "etcd_replace_members" not in read_summary(refused)
    assert not refused.changes
    assert cluster.hosts["etcd2"].run(f"getent hosts etcd3.{DOMAIN}").split()[0] == cluster.hosts["etcd4"].address
