# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Connect real clients through the result of the filter ``endpoints``, by DNS names and by IPv6 addresses."""

from __future__ import annotations

import json
import shlex
import typing as t

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.system.harness import (
    KEY,
    ROOT,
    SITE,
    VERSION,
    Cluster,
    Host,
    MakeCluster,
    restarted,
    role_play,
    ssh_options,
)

pytestmark = pytest.mark.soak

CLIENT = "etcd4"
DOMAIN = "endpoints.test"
PREFIX = "fd77:6::"
PKI = "/etc/kubernetes/pki"
CERTIFICATE = f"--cacert={PKI}/etcd/ca.crt --cert={PKI}/apiserver-etcd-client.crt --key={PKI}/apiserver-etcd-client.key"
ETCDCTL = f"/opt/etcd/{VERSION}/etcdctl {CERTIFICATE}"
GATEWAY = "https://127.0.0.1:2379"


class HostBehindJumpHost(Host):
    """A test host that this machine only reaches through another host."""

    def __init__(self, name: str, address: str, jump_host: Host) -> None:
        super().__init__(jump_host.lab, name, address)
        options = " ".join(option for option in ssh_options(self.lab) if not option.startswith("-oControl"))
        self.ssh_option = f"-oProxyCommand=ssh {options} -i{KEY} -W '[%h]:%p' root@{jump_host.address}"

    def _ssh(self, command: str) -> list[str]:
        program, *arguments = super()._ssh(command)
        return [program, self.ssh_option, *arguments]


def add_client(cluster: Cluster) -> None:
    """Put the spare host into the inventory as the control plane of the Kubernetes example."""
    example = yaml.safe_load((ROOT / "examples/kubernetes/inventory.yml").read_text())
    hosts = {CLIENT: {"ansible_host": cluster.hosts[CLIENT].address}}
    cluster.inventory["control_plane"] = {**example["control_plane"], "hosts": hosts}


def list_plays(cluster: Cluster) -> list[t.Any]:
    """Return the plays of the Kubernetes example, and a play that runs a gateway and thereby installs etcdctl."""
    text = (ROOT / "examples/kubernetes/site.yml").read_text()
    plays = yaml.safe_load(text.replace("{{ inventory_dir }}/.etcd/pki/etcd", cluster.variables["etcd_tls_dir"]))
    gateway = role_play(
        "proxy",
        "control_plane",
        proxy_endpoints="{{ groups['etcd'] | quorum.etcd.endpoints(hostvars) }}",
        proxy_version=VERSION,
        proxy_release_sources=cluster.variables["etcd_release_sources"],
    )
    return [*plays, gateway]


def assert_client_connects(cluster: Cluster, expected: t.Sequence[str]) -> None:
    """Verify the endpoints in kubeadm's configuration, and write through each endpoint and through the gateway."""
    client = cluster.hosts[CLIENT]
    endpoints = yaml.safe_load(client.run("cat /etc/kubernetes/kubeadm-etcd.yaml"))["etcd"]["external"]["endpoints"]
    assert endpoints == expected
    for url in (*endpoints, GATEWAY):
        assert client.run(f"{ETCDCTL} --endpoints={shlex.quote(url)} put key value") == "OK\n"
    listed = client.run(f"{ETCDCTL} --endpoints={shlex.quote(','.join(endpoints))} member list --write-out=json")
    assert sorted(url for member in json.loads(listed)["members"] for url in member["clientURLs"]) == endpoints


def test_a_client_connects_to_a_cluster_with_dns_bootstrap(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(
        spares=1, rolled_out=False, etcd_tls="", etcd_bootstrap="dns", etcd_dns_domain=DOMAIN, etcd_client_port=2479
    )
    add_client(cluster)
    cluster.inventory["dns"] = {
        "hosts": {host: {} for host in cluster.hosts},
        "vars": {"dnsmasq_manage_resolv_conf": True},
    }
    cluster.play(list_plays(cluster))
    assert_client_connects(cluster, [f"https://etcd{number}.{DOMAIN}:2479" for number in (1, 2, 3)])

    client_plays = list_plays(cluster)[1:]
    assert "etcd_tls" in cluster.play(client_plays, fails=True).messages
    cluster.variables["etcd_tls"] = True
    assert not cluster.play(client_plays).changes


@pytest.fixture(scope="module")
def ipv6_cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster whose members have no IPv4 address except on loopback. The client has both kinds of addresses.

    Ansible reaches etcd3 by a name, so that the member gets the address of its default route.
    """
    cluster = make_cluster(
        spares=1,
        rolled_out=False,
        etcd_tls="",
        etcd_release_sources=[f"controller://{ROOT}/.cache/mirror"],
        etcd_backup_every="1h",
    )
    add_client(cluster)
    client = cluster.hosts[CLIENT]
    for number, host in enumerate(cluster.hosts.values(), 1):
        host.run(
            "set -e; sysctl -qw net.ipv6.conf.all.disable_ipv6=0 net.ipv6.conf.eth0.disable_ipv6=0;"
            f" ip -6 address replace {PREFIX}{number}/64 dev eth0 nodad"
        )
    client.run(f"echo '{PREFIX}3 third.{DOMAIN}' >>/etc/hosts")
    hosts = {CLIENT: client}
    for name, address in zip(cluster.members, (f"{PREFIX}1", f"{PREFIX}2", f"third.{DOMAIN}")):
        hosts[name] = member = HostBehindJumpHost(name, address, client)
        member.run(f"set -e; ip -4 address flush dev eth0; ip -6 route replace default via {PREFIX}4")
        member.write("/etc/hosts", "127.0.0.1 localhost\n::1 localhost\n")
        assert not member.run("ip -4 -oneline address show scope global")
        cluster.members[name] = {"ansible_host": address, "ansible_ssh_common_args": shlex.quote(member.ssh_option)}
    cluster.hosts = hosts
    cluster.play(list_plays(cluster))
    return cluster


def test_a_client_connects_to_members_that_have_only_ipv6_addresses(ipv6_cluster: Cluster) -> None:
    assert_client_connects(ipv6_cluster, [f"https://[{PREFIX}{number}]:2379" for number in (1, 2, 3)])


def test_a_run_that_skips_the_members_needs_their_addresses_in_the_inventory(ipv6_cluster: Cluster) -> None:
    plays = list_plays(ipv6_cluster)
    assert "etcd_address" in ipv6_cluster.play(plays, "--limit=control_plane", fails=True).messages
    ipv6_cluster.variables["etcd_tls"] = True
    for number, variables in enumerate(ipv6_cluster.members.values(), 1):
        variables["etcd_address"] = f"{PREFIX}{number}"
    assert not ipv6_cluster.play(plays, "--limit=control_plane").changes
    assert not ipv6_cluster.play(SITE).changes


def test_members_that_have_only_ipv6_addresses_can_be_operated(ipv6_cluster: Cluster) -> None:
    before = ipv6_cluster.servers()
    ipv6_cluster.variables["etcd_settings"] = {"snapshot-count": 20000}
    ipv6_cluster.site()
    assert len(restarted(before, ipv6_cluster.servers())) == 3
    ipv6_cluster.play("quorum.etcd.backup")
    ipv6_cluster.play("quorum.etcd.restore", etcd_restore="latest", etcd_allow_data_loss=True)
    ipv6_cluster.play("quorum.etcd.status")
    ipv6_cluster.check()
    assert ipv6_cluster.hosts[CLIENT].run(f"{ETCDCTL} --endpoints={GATEWAY} get key --print-value-only") == "value\n"
