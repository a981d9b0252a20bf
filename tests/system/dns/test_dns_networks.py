# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DNS bootstrap works with the names and networks of a cloud, and a running cluster can change to it and back."""

from __future__ import annotations

import typing as t
from pathlib import Path

import dns.exception
import dns.message
import dns.query
import pytest

from ansible_collections.quorum.etcd.tests.system.harness import (
    Cluster,
    Host,
    MakeCluster,
    Writer,
    eventually,
    restarted,
    role_play,
)
from ansible_collections.quorum.etcd.tests.system.steps import keep_test_names_in_lab
from ansible_collections.quorum.etcd.tests.tools.released import checkout

pytestmark = pytest.mark.soak

DOMAIN = "one.test"
BY_DNS = {"etcd_bootstrap": "dns", "etcd_dns_domain": DOMAIN, "dnsmasq_manage_resolv_conf": True}
LAST_RELEASE_THAT_DOUBLES_THE_DOMAIN = "8ff112c4"
READ_DNS_FILES = "cat /etc/dnsmasq-etcd.conf /etc/resolv.conf 2>/dev/null || true"
SILENCE_SECONDS = 3
# The gateway's own SSH server occupies port 22 at all its addresses.
SSH_PORT = 2222


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    made = make_cluster(spares=3, rolled_out=False)
    keep_test_names_in_lab(made)
    return made


@pytest.fixture(autouse=True)
def _blank_hosts(cluster: Cluster, request: pytest.FixtureRequest) -> t.Iterator[None]:
    """Give each test its own cluster, inventory and CA directory."""
    variables = {**cluster.variables, "etcd_tls": True, "etcd_tls_dir": str(cluster.directory / request.node.name)}
    previous, cluster.inventory = cluster.inventory, {"etcd": {"hosts": {}, "vars": variables}}
    yield
    cluster.reset()
    cluster.play([role_play("dnsmasq", "all", dnsmasq_state="absent")])
    cluster.inventory = previous


def add_members(cluster: Cluster, monkeypatch: pytest.MonkeyPatch, members: t.Mapping[str, t.Any]) -> None:
    """Put the first hosts of the lab into the inventory, with these names and variables."""
    cluster.members.update(members)
    monkeypatch.setattr(cluster, "host", dict(zip(members, cluster.hosts.values())).__getitem__)


def forward(gateway: Host, host: Host, last_number: int, *ports: int) -> str:
    """Forward ports from a new address of the gateway to a host, and return that address."""
    address = f"{gateway.address.rpartition('.')[0]}.{last_number}"
    gateway.run(f"ip address add {address}/24 dev eth0")
    for port in ports:
        gateway.run(
            f"systemd-run --quiet --socket-property=ListenStream={address}:{port}"
            f" /lib/systemd/systemd-socket-proxyd {host.address}:{22 if port == SSH_PORT else port}"
        )
    return address


def behind(gateway_address: str) -> dict[str, t.Any]:
    """Return the variables of a host that Ansible reaches through an address of the gateway."""
    return {"ansible_host": gateway_address, "ansible_port": SSH_PORT}


def peer_urls(cluster: Cluster) -> list[str]:
    return sorted(url for member in cluster.etcdctl("member list")[0]["members"] for url in member["peerURLs"])


def read_all(cluster: Cluster, command: str) -> dict[str, str]:
    return {name: host.run(command) for name, host in cluster.hosts.items()}


def resolve(host: Host, name: str) -> str:
    return host.run(f"getent ahostsv4 {name}").split()[0]


def create_with_release(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    with monkeypatch.context() as patch:
        patch.setattr(cluster, "collections", checkout(LAST_RELEASE_THAT_DOUBLES_THE_DOMAIN))
        cluster.site()


def restart_all(cluster: Cluster) -> None:
    """Restart all members at once, so that they have to look up their peers again."""
    for member in cluster.members:
        cluster.host(member).run("systemctl stop etcd")
    for member in cluster.members:
        cluster.host(member).run("systemctl start --no-block etcd")
    eventually(lambda: cluster.hosts["etcd1"].run("systemctl is-active etcd", check=False) == "active\n", "a quorum")
    cluster.check()


def test_a_running_cluster_changes_from_static_to_dns_and_back(cluster: Cluster, tmp_path: Path) -> None:
    for name in ("etcd1", "etcd2", "etcd3"):
        cluster.add(name)
    cluster.site()
    by_address, ids = peer_urls(cluster), {member.id for member in cluster.state().values()}
    by_name = [f"https://{name}.{DOMAIN}:2380" for name in cluster.members]
    resolv_conf = read_all(cluster, "cat /etc/resolv.conf")
    cluster.inventory["dns"] = {"hosts": {"etcd1": None, "etcd2": None}}
    to_static = {"etcd_bootstrap": "static", "dnsmasq_state": "absent"}

    writer = Writer(cluster, tmp_path)
    try:
        for variables, urls in ((BY_DNS, by_name), (to_static, by_address)):
            cluster.variables.update(variables)
            before = cluster.servers()
            cluster.site("--check")
            assert not restarted(before, cluster.servers())
            cluster.site()
            assert sorted(restarted(before, cluster.servers())) == list(cluster.members)
            assert peer_urls(cluster) == urls
            assert {member.id for member in cluster.state().values()} == ids
            assert not cluster.site().changes
    finally:
        writer.stop()
    writer.check()
    assert read_all(cluster, READ_DNS_FILES) == resolv_conf
    assert not cluster.site(etcd_bootstrap="discovery").changes


def test_members_keep_the_doubled_names_of_a_release(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    first, second, third, spare = (cluster.hosts[f"etcd{number}"] for number in (1, 2, 3, 4))
    members = {
        f"Node1.{DOMAIN}": {"ansible_host": first.address},
        "NODE_2": {"ansible_host": second.address},
        third.address: {},
    }
    add_members(cluster, monkeypatch, members)
    cluster.variables.update(BY_DNS)
    cluster.inventory["dns"] = {"hosts": {"NODE_2": None, "ns": {"ansible_host": spare.address}}}
    for host in (first, third):  # otherwise, the first run adds a timeout
        host.run("echo options timeout:1 >> /etc/resolv.conf")
    create_with_release(cluster, monkeypatch)
    urls = sorted(f"https://{name.lower()}.{DOMAIN}:2380" for name in members)
    assert peer_urls(cluster) == urls
    cluster.variables["etcd_tls_member_lifetime"] = "1095d"  # keeps the release's certificates
    read_files = f"cat /etc/etcd/tls/*.crt 2>/dev/null; {READ_DNS_FILES}"
    files, servers = read_all(cluster, read_files), cluster.servers()

    own_play = role_play(
        "dnsmasq", "dns", dnsmasq_etcd_domains="{{ groups['etcd'] | quorum.etcd.dns_domains(hostvars) }}"
    )
    assert not cluster.play([own_play]).changes
    assert not cluster.site("--limit=ns").changes
    for limit in ("ns,NODE_2", "all"):  # these runs update the host tool
        cluster.site(f"--limit={limit}")
        assert (peer_urls(cluster), read_all(cluster, read_files), cluster.servers()) == (urls, files, servers)

    cluster.members[f"Node1.{DOMAIN}"]["etcd_address"] = f"node1.{DOMAIN}"
    cluster.site()
    del cluster.members[f"Node1.{DOMAIN}"]["etcd_address"]
    assert not cluster.site().changes
    assert f"https://node1.{DOMAIN}:2380" in peer_urls(cluster)
    assert f"{DOMAIN}.{DOMAIN}" not in spare.run(READ_DNS_FILES)


def test_members_keep_the_nat_addresses_of_a_release(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    gateway = cluster.hosts["etcd5"]
    outer = {f"etcd{n}": forward(gateway, cluster.hosts[f"etcd{n}"], 70 + n, SSH_PORT, 2379, 2380) for n in (1, 2)}
    add_members(cluster, monkeypatch, {name: behind(address) for name, address in outer.items()})
    cluster.variables.update(BY_DNS, etcd_tls=False)
    cluster.inventory["dns"] = {"hosts": dict.fromkeys(outer)}
    create_with_release(cluster, monkeypatch)
    assert "etcd_dns_addresses" in cluster.site().output
    assert resolve(cluster.hosts["etcd1"], f"etcd2.{DOMAIN}") == outer["etcd2"]

    for name in outer:
        cluster.members[name]["etcd_dns_addresses"] = [cluster.hosts[name].address]
    assert "etcd_dns_addresses" not in cluster.site().output
    assert resolve(cluster.hosts["etcd1"], f"etcd2.{DOMAIN}") == cluster.hosts["etcd2"].address


def test_a_cloud_with_full_names_nat_and_several_subnets(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    first, second, third, nameserver, gateway = cluster.hosts.values()
    network = nameserver.address.rpartition(".")[0]
    nameserver.run(
        f"set -e; ip address del {nameserver.address}/24 dev eth0; ip address add {nameserver.address}/32 dev eth0;"
        f" ip route add {network}.0/24 dev eth0; ip route add default via {network}.1"
    )
    members = {
        f"Node_1.{DOMAIN}": behind(forward(gateway, first, 61, SSH_PORT)),
        "node2.other.test": {"ansible_ssh_host": second.address},
        third.address: {},
    }
    add_members(cluster, monkeypatch, members)
    cluster.variables.update(BY_DNS)
    cluster.inventory["dns"] = {"hosts": {"ns": behind(forward(gateway, nameserver, 64, SSH_PORT))}}
    cluster.site("--check")
    cluster.site()

    names = [f"node_1.{DOMAIN}", "node2.other.test", f"{third.address.replace('.', '-')}.{DOMAIN}"]
    assert peer_urls(cluster) == sorted(f"https://{name}:2380" for name in names)
    assert [resolve(second, name) for name in names] == [first.address, second.address, third.address]
    discover = f". /etc/etcd/etcdctl.env; unset ETCDCTL_ENDPOINTS; /etc/etcd/release/etcdctl --discovery-srv={DOMAIN}"
    assert first.run(f"{discover} member list").count("started") == 3
    # This machine is no member, and is not in the nameserver's subnet.
    for ask in (dns.query.udp, dns.query.tcp):
        with pytest.raises(dns.exception.Timeout):
            ask(dns.message.make_query(names[0], "A"), nameserver.address, timeout=SILENCE_SECONDS)

    again = cluster.site()
    assert not again.changes
    assert len(again.remote_tasks("ns")) == 1
    for limit in ("ns", "etcd", "ns,node2.other.test"):
        assert not cluster.site(f"--limit={limit}").changes, limit
    nameserver.run("systemctl restart dnsmasq")
    restart_all(cluster)
