# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An adoption does not cut clients off, and members advertise only URLs at which they listen."""

from __future__ import annotations

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.system.applications import (
    IMAGE,
    IMAGE_VERSION,
    install_docker,
    start_watcher,
)
from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, Run, eventually

pytestmark = pytest.mark.soak


@pytest.fixture(scope="module")
def machines(make_cluster: MakeCluster) -> Cluster:
    made = make_cluster(rolled_out=False)
    del made.variables["etcd_version"]
    return made


def adopt(cluster: Cluster, *, fails: bool = False) -> Run:
    """Run ``quorum.etcd.adopt``, and use the inventory that it writes."""
    path = cluster.directory / "adopted.yml"
    path.unlink(missing_ok=True)
    run = cluster.play("quorum.etcd.adopt", etcd_inventory_file=str(path), fails=fails)
    if not fails:
        group = yaml.safe_load(path.read_text())["etcd"]
        for host, variables in cluster.members.items():
            address = variables["ansible_host"]
            cluster.members[host] = {"ansible_host": address, **group["vars"], **(group["hosts"][host] or {})}
    return run


def test_members_with_only_local_clients_get_a_remedy_that_works(machines: Cluster) -> None:
    peers = ",".join(f"{name}=http://{host.address}:2380" for name, host in machines.hosts.items())
    release = f"{machines.variables['etcd_release_sources'][0]}/v{IMAGE_VERSION}/etcd-v{IMAGE_VERSION}-linux-amd64"

    def start(name: str, client_urls: str) -> None:
        host, peer_url = machines.hosts[name], f"http://{machines.hosts[name].address}:2380"
        command = (
            f"/usr/local/bin/etcd --name {name} --data-dir /var/lib/etcd --initial-cluster {peers} "
            f"--listen-peer-urls {peer_url} --initial-advertise-peer-urls {peer_url} "
            f"--listen-client-urls {client_urls} --advertise-client-urls {client_urls}"
        )
        host.write("/etc/systemd/system/etcd.service", f"[Service]\nExecStart={command}\n")
        host.run("systemctl daemon-reload && systemctl restart etcd")

    def wait_until_healthy() -> None:
        for host in machines.hosts.values():
            host.run("until etcdctl endpoint health; do sleep 0.1; done")

    for name, host in machines.hosts.items():
        host.run(f"curl --silent {release}.tar.gz | tar -xz --strip-components=1 -C /usr/local/bin")
        start(name, "http://localhost:2379")
    wait_until_healthy()
    refusal = adopt(machines, fails=True).messages
    assert "[adoption-differs]" in refusal
    assert "listen-client-urls" in refusal

    for name, host in machines.hosts.items():
        start(name, f"http://localhost:2379,http://{host.address}:2379")
        wait_until_healthy()
    adopt(machines)
    assert "advertise-client-urls" not in machines.site().output, "no warning"
    machines.check()
    machines.reset()


def test_a_container_next_to_etcd_is_not_cut_off(machines: Cluster) -> None:
    host = machines.hosts["etcd1"]
    machines.members.clear()
    machines.add("etcd1")
    install_docker(machines, host)
    host.run("docker network create shop")

    def start_etcd(published: str) -> None:
        host.run(
            f"docker rm --force kv; docker run --detach --name=kv --network=shop --publish={published}:2379 "
            f"--volume=/srv/kv:/data --entrypoint=/usr/local/bin/etcd {IMAGE} --data-dir=/data "
            "--listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=http://0.0.0.0:2379"
        )
        host.run(f"until curl --silent --fail http://{published}/health; do sleep 0.1; done")

    def wait_for_application(published: str, value: str, encoded: str) -> None:
        put = f'curl --silent http://{published}/v3/kv/put -d \'{{"key": "L2FwcC9waW5n", "value": "{encoded}"}}\''
        eventually(lambda: value in host.run(f"{put}; docker logs shop", check=False), "the application sees a write")

    start_etcd("127.0.0.1:2379")
    start_watcher(host, "shop", "--network=shop", "--endpoints=http://kv:2379")
    wait_for_application("127.0.0.1:2379", "first", "Zmlyc3Q=")
    adopt(machines)
    refusal = machines.site(fails=True).messages
    assert "[clients-would-be-cut-off]" in refusal
    assert "shop" in refusal

    # Follow the remedy. The port of the host differs from the port of the container.
    start_etcd("172.17.0.1:32769")
    start_watcher(host, "shop", "--network=shop", "--endpoints=http://172.17.0.1:32769")
    wait_for_application("172.17.0.1:32769", "second", "c2Vjb25k")
    machines.add("etcd1")
    adopt(machines)
    output = machines.site().output
    assert "advertise-client-urls" not in output, "no warning"
    assert "is closed" not in output
    wait_for_application("172.17.0.1:32769", "third", "dGhpcmQ=")
    members = host.run("curl --silent http://172.17.0.1:32769/v3/cluster/member/list -d '{}'")
    assert '"clientURLs":["http://172.17.0.1:32769"]' in members
