# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Members find each other through records of the role dnsmasq, and tolerate failures of DNS."""

from __future__ import annotations

import typing as t

import dns.message
import dns.query
import pytest

from ansible_collections.quorum.etcd.tests.system.harness import Cluster, Host, MakeCluster, eventually, role_play
from ansible_collections.quorum.etcd.tests.system.steps import keep_test_names_in_lab

pytestmark = pytest.mark.soak

DOMAIN = "one.test"
NEW_DOMAIN = "two.test"
RESOLVED = """set -e
export DEBIAN_FRONTEND=noninteractive
apt-get -qq update
apt-get -qq install --yes --no-install-recommends --download-only systemd-resolved >/dev/null
servers=$(sed -n 's/^nameserver //p' /etc/resolv.conf)
umount /etc/resolv.conf
mkdir -p /etc/systemd/resolved.conf.d
printf '[Resolve]\\n' >/etc/systemd/resolved.conf.d/lab.conf
printf 'DNS=%s\\n' $servers >>/etc/systemd/resolved.conf.d/lab.conf
apt-get -qq install --yes --no-install-recommends systemd-resolved >/dev/null 2>&1
systemctl enable --now systemd-resolved 2>/dev/null
ln -sf ../run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
"""


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster that is not deployed yet, with dnsmasq on each host.

    etcd2 maps its own name to 127.0.1.1, as Debian's installer does. etcd3 has only an IPv6 record. On the spare host
    etcd4, systemd-resolved was using port 53 first.
    """
    made = make_cluster(
        members=3,
        spares=2,
        rolled_out=False,
        etcd_bootstrap="dns",
        etcd_dns_domain=DOMAIN,
        etcd_dns_timeout=2,
        etcd_tls=True,
    )
    keep_test_names_in_lab(made)
    made.hosts["etcd4"].run(RESOLVED)
    made.hosts["etcd2"].run(f"echo '127.0.1.1 etcd2.{DOMAIN} etcd2' >>/etc/hosts")
    for number, host in enumerate(made.hosts.values(), 1):
        host.run(
            "sysctl -qw net.ipv6.conf.all.disable_ipv6=0 net.ipv6.conf.eth0.disable_ipv6=0;"
            f" ip -6 address replace fd77::{number}/64 dev eth0 nodad"
        )
    made.members["etcd3"]["etcd_dns_addresses"] = ["fd77::3"]
    made.inventory["spare"] = {"hosts": {"etcd4": {"ansible_host": made.hosts["etcd4"].address}}}
    run_dnsmasq(made, "all")
    return made


def run_dnsmasq(cluster: Cluster, hosts: str, *, fails: bool = False, **variables: t.Any) -> None:
    """Run the role dnsmasq on these hosts, and check that a second run changes nothing."""
    wanted = {
        "dnsmasq_etcd_domains": "{{ groups['etcd'] | quorum.etcd.dns_domains(hostvars) }}",
        "dnsmasq_manage_resolv_conf": True,
        "dnsmasq_prove": [f"etcd1.{DOMAIN}"],
        **variables,
    }
    play = role_play("dnsmasq", hosts, **wanted)
    first = cluster.play([play], fails=fails)
    if not fails:
        announcing = {
            result.host for result in first.results if result.action == "dns_changes" and result.result.get("changes")
        }
        assert announcing == {result.host for result in first.changes}
        again = cluster.play([play])
        assert not again.changes
        assert {len(again.remote_tasks(host)) for host in cluster.hosts} <= {0, 1}


def ask(host: Host, name: str, kind: str, how: t.Callable[..., t.Any] = dns.query.udp) -> list[str]:
    """Query the DNS server on a host, and return the sorted records."""
    answer = how(dns.message.make_query(name, kind), host.address, timeout=10).answer
    return sorted(str(row) for rrset in answer for row in rrset)


def state_of(host: Host) -> str:
    return host.run("sha256sum /etc/dnsmasq-etcd.conf /etc/resolv.conf; systemctl show dnsmasq --property=MainPID")


@pytest.mark.parametrize("how", [dns.query.udp, dns.query.tcp], ids=["udp", "tcp"])
def test_every_host_serves_the_records(cluster: Cluster, how: t.Callable[..., t.Any]) -> None:
    for host in cluster.hosts.values():
        for service, port in (("server", 2380), ("client", 2379)):
            records = [f"0 0 {port} etcd{number}.{DOMAIN}." for number in (1, 2, 3)]
            assert ask(host, f"_etcd-{service}-ssl._tcp.{DOMAIN}", "SRV", how) == records
        assert not ask(host, f"_etcd-server._tcp.{DOMAIN}", "SRV", how)
        assert ask(host, f"etcd2.{DOMAIN}", "A", how) == [cluster.hosts["etcd2"].address]
        assert ask(host, f"etcd3.{DOMAIN}", "AAAA", how) == ["fd77::3"]
        assert cluster.hosts["etcd1"].address in host.run(f"getent ahosts etcd1.{DOMAIN}"), "the host itself asks it"


def test_an_invalid_dnsmasq_option_changes_nothing(cluster: Cluster) -> None:
    before = state_of(cluster.hosts["etcd4"])
    run_dnsmasq(cluster, "spare", fails=True, dnsmasq_records=["no-such-option"])
    assert state_of(cluster.hosts["etcd4"]) == before


def test_no_member_is_bootstrapped_while_a_record_is_missing(cluster: Cluster) -> None:
    cluster.site("--check")
    host = cluster.hosts["etcd2"]
    host.run(
        "cp /etc/dnsmasq-etcd.conf /root/; sed -i '/host-record=etcd1/d' /etc/dnsmasq-etcd.conf;"
        " systemctl restart dnsmasq"
    )
    failed = cluster.site(fails=True)
    assert f"etcd1.{DOMAIN}" in failed.messages
    assert failed.failed_on == ["etcd2"]
    assert "install" not in failed.output.split("not done:")[1].partition("last state:")[0]
    for name in cluster.members:
        assert not cluster.hosts[name].run("pidof etcd; ls -d /var/lib/etcd 2>/dev/null || true")
    host.run("cp /root/dnsmasq-etcd.conf /etc/; systemctl restart dnsmasq")
    cluster.site()
    urls = [url for member in cluster.etcdctl("member list")[0]["members"] for url in member["peerURLs"]]
    assert sorted(urls) == [f"https://etcd{number}.{DOMAIN}:2380" for number in (1, 2, 3)]


def test_a_member_starts_again_while_there_is_no_dns(cluster: Cluster) -> None:
    cluster.site()
    host = cluster.hosts["etcd1"]
    before = host.server().pid
    host.run("systemctl stop dnsmasq; systemctl restart --no-block etcd")
    eventually(lambda: host.run("pidof etcd", check=False).strip() not in ("", str(before)), "another process")
    host.run("systemctl start dnsmasq")


def test_dnsmasq_is_removed_from_a_host_that_then_joins(cluster: Cluster) -> None:
    run_dnsmasq(cluster, "spare", dnsmasq_state="absent")
    host = cluster.hosts["etcd4"]
    files = "/etc/dnsmasq-etcd* /etc/resolv.conf.previous /etc/systemd/resolved.conf.d/*quorum*"
    assert not host.run(f"pgrep dnsmasq; ls -d {files} 2>/dev/null || true")
    assert host.run("readlink /etc/resolv.conf") == "../run/systemd/resolve/stub-resolv.conf\n"
    assert host.run("systemctl is-active systemd-resolved") == "active\n"

    cluster.inventory["dns"] = {"hosts": dict.fromkeys(cluster.members)}
    cluster.variables["dnsmasq_manage_resolv_conf"] = True
    cluster.add("etcd4")
    cluster.site()
    assert ask(cluster.hosts["etcd1"], f"etcd4.{DOMAIN}", "A") == [host.address]
    assert f"0 0 2379 etcd4.{DOMAIN}." in ask(cluster.hosts["etcd1"], f"_etcd-client-ssl._tcp.{DOMAIN}", "SRV")
    assert host.run("readlink /etc/resolv.conf") == "../run/systemd/resolve/stub-resolv.conf\n"
    routes = host.run("resolvectl domain").split()
    assert {f"~etcd1.{DOMAIN}", f"~_etcd-server-ssl._tcp.{DOMAIN}"} <= set(routes)
    assert f"~{DOMAIN}" not in routes


def assert_all_hosts_resolve(cluster: Cluster, name: str) -> None:
    for host in cluster.hosts.values():
        assert host.run(f"getent ahosts {name}", check=False), host


def assert_nothing_to_do(cluster: Cluster, remote_tasks: int) -> None:
    """Assert that a further run changes nothing, with at most that many remote tasks on each host."""
    again = cluster.site()
    assert not again.changes
    assert max(len(again.remote_tasks(host)) for host in cluster.hosts) <= remote_tasks


def test_dns_is_not_removed_while_members_use_it(cluster: Cluster) -> None:
    before = [state_of(cluster.hosts[name]) for name in cluster.inventory["dns"]["hosts"]]
    assert set(cluster.site(fails=True, dnsmasq_state="absent").failed_on) == set(cluster.members)
    run_dnsmasq(cluster, "dns", fails=True, dnsmasq_state="absent")
    assert [state_of(cluster.hosts[name]) for name in cluster.inventory["dns"]["hosts"]] == before
    assert_all_hosts_resolve(cluster, f"etcd1.{DOMAIN}")


def test_previous_names_stay_until_the_last_member_has_its_new_name(cluster: Cluster) -> None:
    cluster.variables["etcd_dns_domain"] = NEW_DOMAIN
    run_dnsmasq(cluster, "dns")
    assert_all_hosts_resolve(cluster, f"etcd4.{DOMAIN}")

    cluster.site("--limit=etcd1,etcd4")
    for name in (f"etcd1.{DOMAIN}", f"etcd3.{DOMAIN}", f"etcd1.{NEW_DOMAIN}"):
        assert_all_hosts_resolve(cluster, name)
    assert f"~etcd1.{DOMAIN}" in cluster.hosts["etcd4"].run("resolvectl domain")

    cluster.site()
    for name in cluster.inventory["dns"]["hosts"]:
        assert DOMAIN not in cluster.hosts[name].run("cat /etc/dnsmasq-etcd.conf")
    assert DOMAIN not in cluster.hosts["etcd4"].run("resolvectl domain")
    assert_nothing_to_do(cluster, remote_tasks=3)


def test_a_nameserver_is_removed_after_its_users_have_left_it(cluster: Cluster) -> None:
    leaving = cluster.hosts["etcd1"]
    cluster.members["etcd1"]["dnsmasq_state"] = "absent"
    cluster.site("--check")
    assert cluster.site("--limit=!etcd4", fails=True).failed_on == ["etcd1"]
    assert leaving.run("pidof dnsmasq")

    cluster.site()
    assert not leaving.run("pidof dnsmasq", check=False)
    assert leaving.address not in cluster.hosts["etcd4"].run("resolvectl dns")
    assert_all_hosts_resolve(cluster, f"etcd2.{NEW_DOMAIN}")
    assert_nothing_to_do(cluster, remote_tasks=3)


def test_a_cluster_leaves_dns_and_removes_it_in_one_run(cluster: Cluster) -> None:
    cluster.variables["dnsmasq_state"] = "absent"
    cluster.site("--check", fails=True)
    cluster.variables["etcd_bootstrap"] = "static"
    cluster.site("--check")
    cluster.site()
    files = "/etc/dnsmasq-etcd* /etc/resolv.conf.previous /etc/systemd/resolved.conf.d/*quorum*"
    for host in cluster.hosts.values():
        assert not host.run(f"pgrep dnsmasq; ls -d {files} 2>/dev/null || true")
    assert_nothing_to_do(cluster, remote_tasks=2)


def test_members_restart_after_a_change_of_the_domain_has_stopped(make_cluster: MakeCluster) -> None:
    made = make_cluster(
        spares=1,
        rolled_out=False,
        etcd_bootstrap="dns",
        etcd_dns_domain=DOMAIN,
        etcd_gate_timeout=5,
        dnsmasq_manage_resolv_conf=True,
    )
    keep_test_names_in_lab(made)
    made.inventory["dns"] = {"hosts": dict.fromkeys(made.members)}
    made.site()
    made.hosts["etcd3"].run("systemctl stop etcd")
    made.members["etcd3"]["ansible_port"] = 1  # unreachable
    made.variables["etcd_dns_domain"] = NEW_DOMAIN
    made.site(fails=True)
    survivors = [made.hosts["etcd1"], made.hosts["etcd2"]]
    for host in survivors:
        host.run("systemctl stop etcd; systemctl start --no-block etcd")
    eventually(
        lambda: all(host.run("systemctl is-active etcd", check=False) == "active\n" for host in survivors),
        "both servers are ready",
    )
    eventually(lambda: [member.healthy for member in made.state().values()].count(True) == 2, "a quorum")

    del made.members["etcd3"]["ansible_port"]
    made.variables["etcd_bootstrap"] = "static"
    made.site()
    made.check()
    for host in made.hosts.values():
        assert "host-record" not in host.run("cat /etc/dnsmasq-etcd.conf")
