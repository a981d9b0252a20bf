# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Members on hosts with a firewall that allows only SSH."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.firewall_modules import install_firewall_collections
from ansible_collections.quorum.etcd.tests.system.harness import APT, Cluster, MakeCluster, role_play

pytestmark = pytest.mark.soak

FIREWALLS = {
    "etcd1": f"{APT} ufw; ufw allow ssh; ufw --force enable",
    "etcd2": f"{APT} firewalld netbase; systemctl enable --now firewalld",
}


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return three undeployed hosts. The first two hosts have a firewall."""
    install_firewall_collections()
    made = make_cluster(rolled_out=False)
    for host, command in FIREWALLS.items():
        made.hosts[host].run(command)
    return made


def test_ports_are_opened_in_ufw_and_firewalld(cluster: Cluster) -> None:
    run = cluster.site(fails=True)
    closed = {failure.host: failure.result["closed"] for failure in run.failures}
    assert closed["etcd3"] == {"etcd1": "timed out", "etcd2": "No route to host"}
    cluster.variables["etcd_firewall"] = True
    cluster.site("--check")
    cluster.site()
    again = cluster.site()
    assert not again.changes
    assert {host: len(again.remote_tasks(host)) for host in cluster.members} == dict.fromkeys(cluster.members, 1)
    assert "2379,2380/tcp              ALLOW" in cluster.hosts["etcd1"].run("ufw status")
    for option in ("", "--permanent"):
        assert cluster.hosts["etcd2"].run(f"firewall-cmd {option} --list-ports").split() == ["2379/tcp", "2380/tcp"]


def test_a_host_with_dns_opens_its_port(cluster: Cluster) -> None:
    domain = {"domain": "example.com", "servers": [{"name": "etcd1", "addresses": ["192.0.2.11"]}]}
    play = [role_play("dnsmasq", "etcd1:etcd2", dnsmasq_etcd_domains=[domain], etcd_firewall=True)]
    cluster.play(play)
    again = cluster.play(play)
    assert not again.changes
    assert [len(again.remote_tasks(host)) for host in ("etcd1", "etcd2")] == [1, 1]
    assert "\n53                         ALLOW" in cluster.hosts["etcd1"].run("ufw status")
    for option in ("", "--permanent"):
        assert {"53/tcp", "53/udp"} <= set(cluster.hosts["etcd2"].run(f"firewall-cmd {option} --list-ports").split())


def test_the_discovery_service_only_admits_the_hosts_of_the_inventory(make_cluster: MakeCluster) -> None:
    install_firewall_collections()
    made = make_cluster(members=1, spares=3, rolled_out=False, etcd_bootstrap="discovery", etcd_firewall=True)
    service = {"ufw": made.hosts["etcd3"], "firewalld": made.hosts["etcd4"]}
    for host, command in zip(service.values(), FIREWALLS.values()):
        host.run(command)
    made.inventory["etcd_discovery"] = {
        "hosts": {name: {"ansible_host": host.address} for name, host in service.items()},
        "vars": {**made.variables, "etcd_cluster_name": "registry"},
    }

    def count_answers(client: str) -> int:
        urls = [f"http://{host.address}:2379/version" for host in service.values()]
        return sum("etcdserver" in made.hosts[client].run(f"curl -sm 3 {url}", check=False) for url in urls)

    made.site()
    assert (count_answers("etcd1"), count_answers("etcd2")) == (2, 0)
    made.add("etcd2")
    made.site()
    assert (count_answers("etcd1"), count_answers("etcd2")) == (2, 2)
    assert not made.site().changes
