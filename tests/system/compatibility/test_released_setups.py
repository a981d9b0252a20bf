# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that this version takes over unusual but working clusters, and that no check refuses or misjudges them.

Most clusters come from release 1.2.0, which did not yet check a server's next start, or new connections.
"""

from __future__ import annotations

import contextlib
import functools
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.finding_kinds import list_performance_codes
from ansible_collections.quorum.etcd.tests.integration.support import skip_if_unavailable
from ansible_collections.quorum.etcd.tests.system.compatibility.hand_over import create, hand_over
from ansible_collections.quorum.etcd.tests.system.harness import (
    APT,
    LAB,
    ROOT,
    SITE,
    VERSION,
    Cluster,
    Host,
    Run,
    Server,
    eventually,
    lab,
    restarted,
    role_play,
)
from ansible_collections.quorum.etcd.tests.system.steps import CONTAINERS, STORAGE, use_ansible
from ansible_collections.quorum.etcd.tests.tools import environment
from ansible_collections.quorum.etcd.tests.tools.released import RELEASES, checkout

pytestmark = pytest.mark.soak

RELEASE_1_2, RELEASE_2_0 = "8ff112c4", "ad76feef"
IMAGE = f"localhost/etcd:v{VERSION}"
ENGINE_PACKAGES = {"docker": "docker.io", "podman": "podman runc"}
NAME_IN_HOSTS_FILE = "{{ inventory_hostname }}.members.test"
# The test machine may really be busy or slow.
LOAD_CODES = list_performance_codes() - {"versions-differ", "settings-differ"}

StartHosts = t.Callable[[int], Cluster]
Plays = str | t.Sequence[t.Any]


@pytest.fixture
def start_hosts(tmp_path: Path) -> t.Iterator[StartHosts]:
    """Yield a function that starts new hosts for one test, and puts up to three of these hosts into the inventory."""
    skip_if_unavailable(VERSION)
    with contextlib.ExitStack() as stack:

        def start(count: int) -> Cluster:
            hosts = stack.enter_context(lab([f"etcd{number}" for number in range(1, count + 1)]))
            return Cluster(hosts, 3, tmp_path, {"etcd_tls": True})

        yield start


def keep_all_queries_in_lab(cluster: Cluster) -> None:
    """Give all hosts a nameserver that forwards nothing. No package can be installed afterwards.

    The nameserver is not on loopback, because Docker would then give a container public nameservers instead.
    """
    nameserver = cluster.hosts["etcd1"]
    nameserver.run(f"{APT} dnsmasq-base")
    nameserver.run("dnsmasq --no-hosts --no-resolv --local=/#/")
    for host in cluster.hosts.values():
        host.write("/etc/resolv.conf", f"nameserver {nameserver.address}\n")


def install_engine(cluster: Cluster, hosts: t.Iterable[Host], engine: str) -> dict[str, t.Any]:
    """Put a container engine and an image archive on these hosts, and return the variables that use both."""
    archive = ROOT / ".cache" / "mirror" / f"{cluster.hosts['etcd1'].lab}.tar"
    subprocess.run([LAB / "image", "save", VERSION, archive, IMAGE], check=True)
    url = f"{cluster.variables['etcd_release_sources'][0]}/{archive.name}"
    try:
        for host in hosts:
            host.run(f"{APT} {ENGINE_PACKAGES[engine]} && curl --silent --fail --output /srv/etcd.tar {url}")
    finally:
        archive.unlink()
    return {"etcd_deployment": engine, "etcd_image": IMAGE, "etcd_image_sources": ["file:///srv/etcd.tar"]}


def use_docker(cluster: Cluster) -> None:
    """Run all members in Docker."""
    cluster.variables.update(install_engine(cluster, cluster.hosts.values(), "docker"))
    # The harness runs etcdctl in a container only if a host variable names the engine.
    for variables in cluster.members.values():
        variables["etcd_deployment"] = "docker"


def add_dual_stack_name(cluster: Cluster, name: str, *, lists_ipv4: bool = True) -> None:
    """Give a host an IPv6 address, and add the host's name with its addresses to each ``/etc/hosts``."""
    host = cluster.hosts[name]
    *_prefix, lab_number, host_number = host.address.split(".")
    ipv6_address = f"fd79:{lab_number}::{host_number}"
    host.run("sysctl -qw net.ipv6.conf.all.disable_ipv6=0 net.ipv6.conf.eth0.disable_ipv6=0")
    host.run(f"ip -6 address add {ipv6_address}/64 dev eth0 nodad")
    addresses = [ipv6_address, host.address] if lists_ipv4 else [ipv6_address]
    entries = "".join(f"{address} {name}.members.test\n" for address in addresses)
    for any_host in cluster.hosts.values():
        any_host.run("cat >>/etc/hosts", given=entries)


def disable_journal(host: Host) -> None:
    host.write("/etc/systemd/journald.conf.d/none.conf", "[Journal]\nStorage=none\n")
    host.run("systemctl restart systemd-journald; rm -rf /var/log/journal/* /run/log/journal/*")
    assert not host.run("echo lost | systemd-cat; journalctl --sync; journalctl --quiet", check=False)


def add_member_on_first_host(cluster: Cluster, number: int, address: str) -> None:
    """Add another instance on the host of etcd1. All instances share the peer port, and differ in their addresses."""
    cluster.members[f"etcd{number}"] = {
        "ansible_host": cluster.hosts["etcd1"].address,
        "etcd_address": address,
        "etcd_service": f"etcd{number}",
        "etcd_client_port": 2379 + 1000 * number,  # each server also listens for clients at 127.0.0.1
    }


def servers(cluster: Cluster) -> dict[str, Server]:
    return {
        name: cluster.host(name).server(variables.get("etcd_service", "etcd"))
        for name, variables in cluster.members.items()
    }


def assert_no_finding(cluster: Cluster) -> None:
    run = cluster.play("quorum.etcd.status")
    ((status,),) = [result.result["clusters"] for result in run.results if result.action == "status"]
    assert [finding for finding in status["findings"] if finding["code"] not in LOAD_CODES] == []


def take_over(cluster: Cluster, **variables: t.Any) -> None:
    """Create the cluster with release 1.2.0, and check that this version finds no fault and restarts nothing."""
    keep_all_queries_in_lab(cluster)
    create(cluster, RELEASE_1_2, **variables)
    assert_no_finding(cluster)
    hand_over(cluster)


def roll_out_setting(cluster: Cluster, playbook: Plays = SITE) -> Run:
    """Change a setting, and check that all members restart, one at a time."""
    before = servers(cluster)
    cluster.variables["etcd_settings"] = {"snapshot-count": 20000}
    run = cluster.play(playbook)
    assert sorted(restarted(before, servers(cluster))) == sorted(cluster.members)
    return run


def join_new_member(cluster: Cluster, playbook: Plays = SITE) -> None:
    """Run the playbook, and check that all hosts of the inventory are healthy voters without a finding."""
    cluster.play(playbook)
    cluster.check()
    assert_no_finding(cluster)


@pytest.mark.parametrize("variables", [{}, {"etcd_fencing": True}], ids=["on proof", "strict"])
def test_each_deployment_of_release_2_0_gets_the_current_fencing_without_a_restart(
    start_hosts: StartHosts, variables: dict[str, t.Any]
) -> None:
    cluster = start_hosts(3)
    _native, docker, podman = cluster.hosts.values()
    podman.write("/etc/containers/storage.conf", STORAGE)
    podman.write("/etc/containers/containers.conf", CONTAINERS)
    cluster.members[docker.name].update(install_engine(cluster, [docker], "docker"))
    cluster.members[podman.name].update(install_engine(cluster, [podman], "podman"))
    keep_all_queries_in_lab(cluster)
    create(cluster, RELEASE_2_0, **variables)

    hand_over(cluster)

    for host in cluster.hosts.values():
        assert not host.run("systemctl show etcd --property=ExecCondition --value").strip()
        host.reboot()
        eventually(
            functools.partial(host.run, "systemctl is-active etcd-fence | grep -x active", check=False), "watcher"
        )
    cluster.check()
    assert not cluster.site().changes


def test_members_at_loopback_addresses(start_hosts: StartHosts) -> None:
    cluster = start_hosts(1)
    cluster.members["etcd1"]["etcd_address"] = "127.0.0.1"
    for number in (2, 3):
        add_member_on_first_host(cluster, number, f"127.0.0.{number}")
    take_over(cluster)
    roll_out_setting(cluster)
    add_member_on_first_host(cluster, 4, "127.0.0.4")
    join_new_member(cluster)


def test_docker_with_remapped_users_and_dual_stack_names_in_the_hosts_file(start_hosts: StartHosts) -> None:
    """The running containers have copies of ``/etc/hosts`` that lack the name of the new member."""
    cluster = start_hosts(4)
    for host in cluster.hosts.values():
        host.write("/etc/docker/daemon.json", '{"userns-remap": "default"}')
    use_docker(cluster)
    for name in cluster.members:
        add_dual_stack_name(cluster, name)
    take_over(cluster, etcd_address=NAME_IN_HOSTS_FILE, etcd_container_options=["--userns=host"])
    roll_out_setting(cluster)
    add_dual_stack_name(cluster, "etcd4")
    cluster.add("etcd4")
    join_new_member(cluster)


def test_members_at_several_addresses_of_one_machine_without_a_journal(start_hosts: StartHosts) -> None:
    """Neither the source address of a connection nor etcd's log shows which member has connected."""
    cluster = start_hosts(2)
    shared_host = cluster.hosts["etcd1"]
    prefix = shared_host.address.rpartition(".")[0]
    shared_host.run(f"ip address add {prefix}.103/24 dev eth0 && ip address add {prefix}.104/24 dev eth0")
    for host in cluster.hosts.values():
        disable_journal(host)
    add_member_on_first_host(cluster, 3, f"{prefix}.103")
    take_over(cluster)
    roll_out_setting(cluster)
    add_member_on_first_host(cluster, 4, f"{prefix}.104")
    join_new_member(cluster)


def test_docker_in_a_bridge_network(start_hosts: StartHosts) -> None:
    cluster = start_hosts(4)
    use_docker(cluster)
    disable_journal(cluster.hosts["etcd2"])
    take_over(cluster, etcd_container_network="bridge")
    roll_out_setting(cluster)
    cluster.add("etcd4")
    join_new_member(cluster)


def test_dual_stack_hosts_in_a_play_with_serial(start_hosts: StartHosts) -> None:
    """The first members do not listen at the IPv6 addresses of their names. The new name has no IPv4 address."""
    cluster = start_hosts(4)
    for name in cluster.members:
        add_dual_stack_name(cluster, name)
    play = role_play("etcd", "etcd", etcd_hosts="{{ groups['etcd'] }}")
    take_over(cluster, etcd_address=NAME_IN_HOSTS_FILE, etcd_listen_address="{{ ansible_host }}")
    run = roll_out_setting(cluster, [{**play, "serial": 1}])
    summaries = {result.host: result.result["msg"] for result in run.results if result.action == "summary"}
    assert all(f"restart {name}" in summaries[name] for name in cluster.members)

    add_dual_stack_name(cluster, "etcd4", lists_ipv4=False)
    cluster.add("etcd4", etcd_listen_address="0.0.0.0")
    # No version lets a host join unless its batch includes a member, which has the member list.
    for collections in (checkout(RELEASE_1_2), cluster.collections):
        cluster.collections = collections
        assert "[hosts-missing]" in cluster.play([{**play, "serial": 1}], "--check", fails=True).messages
    join_new_member(cluster, [{**play, "serial": [1, 1, 2]}])


def read_pids(cluster: Cluster) -> dict[str, str]:
    """Return the process IDs of each host's members, proxies and nameservers."""
    return {name: host.run("pidof etcd dnsmasq") for name, host in cluster.hosts.items()}


@pytest.mark.parametrize("bootstrap", ["static", "discovery", "dns"])
def test_no_server_of_the_last_release_restarts(start_hosts: StartHosts, bootstrap: str) -> None:
    """etcd1 runs under systemd, and etcd2 in a bridge network. With discovery, etcd3 runs a proxy."""
    cluster = start_hosts(4 if bootstrap == "discovery" else 2)
    cluster.members["etcd2"].update(
        install_engine(cluster, [cluster.hosts["etcd2"]], "docker"), etcd_container_network="bridge"
    )
    if bootstrap == "discovery":
        registry = {"ansible_host": cluster.hosts["etcd4"].address}
        variables = {**cluster.variables, "etcd_cluster_name": "registry"}
        cluster.inventory["etcd_discovery"] = {"hosts": {"registry": registry}, "vars": variables}
        cluster.variables.update(etcd_discovery_size=2, etcd_proxy_kind="grpc-proxy")
    if bootstrap == "dns":
        cluster.inventory["dns"] = {"hosts": {"etcd2": None}}
        cluster.variables.update(etcd_dns_domain="one.test", dnsmasq_manage_resolv_conf=True)
        for host in cluster.hosts.values():  # The release cannot install packages with the lab's nameserver.
            host.run(f"{APT} dnsmasq-base python3-dnspython")
    keep_all_queries_in_lab(cluster)
    create(cluster, RELEASES[-1], etcd_bootstrap=bootstrap)
    before = read_pids(cluster)
    assert ("--dns=" in cluster.hosts["etcd2"].run("systemctl cat etcd")) == (bootstrap == "dns")

    for core in ("2.16", "2.22"):
        use_ansible(cluster, environment.CORES[core])
        cluster.site()
        assert read_pids(cluster) == before
