# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Members in containers restart before a nameserver that they have copied from their hosts is removed."""

from __future__ import annotations

import re
import subprocess
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import (
    APT,
    LAB,
    ROOT,
    VERSION,
    Cluster,
    Host,
    KillPoint,
    MakeCluster,
    Writer,
    kill_at,
    restarted,
)
from ansible_collections.quorum.etcd.tests.system.steps import CONTAINERS, STORAGE

pytestmark = pytest.mark.soak

IMAGE = f"localhost/etcd:v{VERSION}"
ENGINES: dict[str, dict[str, t.Any]] = {
    "etcd1": {"etcd_deployment": "docker"},
    "etcd2": {"etcd_deployment": "podman"},
    "etcd3": {"etcd_deployment": "docker", "etcd_container_network": "bridge", "etcd_container_nameservers": []},
}
PACKAGES = {"docker": "docker.io", "podman": "podman runc"}
DNS_HOSTS = ("etcd4", "etcd5")
UPSTREAM = "etcd6"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    made = make_cluster(members=3, spares=3, rolled_out=False, etcd_image=IMAGE, etcd_backup_every="off")
    archive = ROOT / ".cache/mirror/container-nameservers.tar"
    subprocess.run([LAB / "image", "save", VERSION, archive, IMAGE], check=True)
    url = f"{made.variables['etcd_release_sources'][0]}/{archive.name}"
    for name, engine in ENGINES.items():
        host = made.hosts[name]
        host.write("/etc/containers/storage.conf", STORAGE)
        host.write("/etc/containers/containers.conf", CONTAINERS)
        host.run(f"{APT} python3-dnspython {PACKAGES[engine['etcd_deployment']]} >/dev/null")
        host.run(f"curl --silent --output /srv/etcd.tar {url}")
        made.members[name].update(engine)
    archive.unlink()
    for name in (*DNS_HOSTS, UPSTREAM):
        made.hosts[name].run(f"{APT} dnsmasq-base python3-dnspython iproute2")
    made.hosts[UPSTREAM].run("dnsmasq --no-hosts --no-resolv --local=/#/")
    for host in made.hosts.values():
        host.write("/etc/resolv.conf", f"nameserver {made.hosts[UPSTREAM].address}\n")
    made.variables.update(
        etcd_tls=True,
        etcd_bootstrap="dns",
        etcd_dns_domain="one.test",
        dnsmasq_manage_resolv_conf=True,
        etcd_image_sources=["file:///srv/etcd.tar"],
    )
    made.inventory["dns"] = {"hosts": {DNS_HOSTS[0]: {"ansible_host": made.hosts[DNS_HOSTS[0]].address}}}
    made.site()
    return made


def exchange_dns_host(cluster: Cluster) -> tuple[Host, Host]:
    """Mark the serving DNS host as absent, add the other DNS host, and return the previous and the new host."""
    listed = cluster.inventory["dns"]["hosts"]
    (serving,) = (name for name, variables in listed.items() if "dnsmasq_state" not in variables)
    (spare,) = set(DNS_HOSTS) - {serving}
    listed[serving]["dnsmasq_state"] = "absent"
    listed[spare] = {"ansible_host": cluster.hosts[spare].address}
    return cluster.hosts[serving], cluster.hosts[spare]


def read_nameservers(cluster: Cluster) -> set[str]:
    """Return the nameservers that any member's container asks."""
    files = (cluster.hosts[name].run("cat /proc/$(pidof etcd)/root/etc/resolv.conf") for name in cluster.members)
    return {address for file in files for address in re.findall(r"(?m)^nameserver (\S+)", file)}


def runs_dnsmasq(host: Host) -> bool:
    return host.run("systemctl is-active dnsmasq", check=False) == "active\n"


def test_the_members_restart_before_their_dns_host_is_removed(cluster: Cluster, writer: Writer) -> None:
    previous, new = exchange_dns_host(cluster)
    before = cluster.servers()
    dry_run = cluster.site("--check")
    assert re.search(rf"container.*{previous.address}", dry_run.output), "the plan says why the members restart"
    assert {change.host for change in dry_run.changes if change.action == "turn"} == set(ENGINES)
    assert not restarted(before, cluster.servers())

    run = cluster.site()
    assert sorted(restarted(before, cluster.servers())) == list(ENGINES)
    assert (read_nameservers(cluster), runs_dnsmasq(previous)) == ({new.address}, False)
    assert "frozenset" not in run.output
    assert not cluster.site().changes


def test_dnsmasq_stays_until_a_run_has_restarted_all_members(cluster: Cluster) -> None:
    previous, new = exchange_dns_host(cluster)
    before = cluster.servers()
    cluster.hosts["etcd3"].run("systemctl stop etcd")
    cluster.site("--limit=all:!etcd3", fails=True)  # a restart would end the quorum
    cluster.hosts["etcd3"].run("systemctl start etcd")
    cluster.check()
    assert (restarted(before, cluster.servers()), runs_dnsmasq(previous)) == (["etcd3"], True)

    before = cluster.servers()
    cluster.site("--limit=etcd1,dns", fails=True)
    assert (restarted(before, cluster.servers()), runs_dnsmasq(previous)) == (["etcd1"], True)

    is_written = f"grep -qs 'QUORUM_DROPPED_NAMESERVERS.*{previous.address}' /etc/etcd/etcd.env"
    kill_at(cluster, KillPoint("a second member has its new files", test=is_written, times=2, modules=True))
    assert runs_dnsmasq(previous)

    first = cluster.hosts["etcd1"].server()
    cluster.site()
    assert cluster.hosts["etcd1"].server() == first
    assert (read_nameservers(cluster), runs_dnsmasq(previous)) == ({new.address}, False)


def test_the_members_restart_for_a_dead_dns_host_that_has_left_the_inventory(cluster: Cluster, writer: Writer) -> None:
    previous, new = exchange_dns_host(cluster)
    previous.run("systemctl stop dnsmasq")
    del cluster.inventory["dns"]["hosts"][previous.name]
    cluster.site()
    assert read_nameservers(cluster) == {new.address}


def test_the_members_follow_a_dns_host_to_its_new_address_but_not_a_dhcp_lease(cluster: Cluster) -> None:
    name, variables = next(each for each in cluster.inventory["dns"]["hosts"].items() if "dnsmasq_state" not in each[1])
    host = cluster.hosts[name]
    address = f"{host.address.rpartition('.')[0]}.61"
    host.run(f"ip address add {address}/24 dev eth0")
    variables.update(ansible_host=address, dnsmasq_listen_addresses=[address])
    cluster.variables["dnsmasq_fallback"] = True
    upstream = cluster.hosts[UPSTREAM]
    cluster.site()
    assert read_nameservers(cluster) == {address, upstream.address}
    assert f"{host.address}:53" not in host.run("ss --listening --udp --numeric")

    before = cluster.servers()
    leased = f"{upstream.address.rpartition('.')[0]}.62"
    upstream.run(f"ip address add {leased}/24 dev eth0")
    for name in cluster.members:
        cluster.hosts[name].write("/etc/resolv.conf.previous", f"nameserver {leased}\n")
    cluster.site()
    assert leased in cluster.hosts["etcd1"].run("cat /etc/resolv.conf")
    assert not restarted(before, cluster.servers())
