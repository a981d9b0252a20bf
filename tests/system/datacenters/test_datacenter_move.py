# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A cluster moves permanently to another data center, where its members run in Podman containers."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import (
    APT,
    LAB,
    SITE,
    VERSION,
    Cluster,
    MakeCluster,
    Writer,
    eventually,
    ssh_options,
)
from ansible_collections.quorum.etcd.tests.system.steps import CONTAINERS, REPOSITORY, STORAGE

SWITCHOVER, FAILOVER = "quorum.etcd.switchover", "quorum.etcd.failover"
HOSTS = {
    "etcd1": {"etcd_datacenter": "fra", "etcd_deployment": "podman"},
    "etcd2": {"etcd_datacenter": "ams"},
    "etcd3": {"etcd_datacenter": "ams"},
}


def voters(cluster: Cluster, host: str) -> set[str]:
    (found,) = cluster.etcdctl("member list", host=host)
    return {member["name"] for member in found["members"] if not member.get("isLearner")}


def power(cluster: Cluster, host: str, *, on: bool) -> None:
    """Power a machine on and wait until it has booted, or cut its power."""
    machine = cluster.hosts[host]
    container = f"quorum-etcd-{machine.lab}.{host}"
    close = ["ssh", *ssh_options(machine.lab), "-Oexit", f"root@{machine.address}"]
    subprocess.run(close, capture_output=True, check=False)
    subprocess.run([LAB / "podman", "start" if on else "kill", container], capture_output=True, check=True)
    if on:
        machine.wait_until_booted()


@pytest.mark.soak
def test_a_cluster_switches_over_fails_over_and_drops_a_data_center(make_cluster: MakeCluster, tmp_path: Path) -> None:
    image = tmp_path / "etcd.tar"
    subprocess.run([LAB / "image", "save", VERSION, image, f"{REPOSITORY}:v{VERSION}"], check=True)
    cluster = make_cluster(members=3, rolled_out=False, etcd_tls=True)
    cluster.variables.update(etcd_container_engine_install=True, etcd_image_sources=[f"controller://{image}"])
    for host, variables in HOSTS.items():
        cluster.members[host].update(variables)
    cluster.hosts["etcd1"].write("/etc/containers/storage.conf", STORAGE)
    cluster.hosts["etcd1"].write("/etc/containers/containers.conf", CONTAINERS)
    cluster.hosts["etcd1"].run(f"{APT} runc")
    cluster.site()

    writer = Writer(cluster, tmp_path)
    for to, expected in (("ams", {"etcd2", "etcd3"}), ("fra", {"etcd1"})):
        cluster.play(SWITCHOVER, "--check", etcd_switchover_to=to)
        cluster.play(SWITCHOVER, etcd_switchover_to=to)
        assert voters(cluster, min(expected)) == expected
    assert writer.lost == 0
    journal = cluster.hosts["etcd1"].run("journalctl --unit=etcd --output=cat")
    assert "Failed to start" not in journal, "its restart restarts what watches the other data center"

    power(cluster, "etcd1", on=False)
    cluster.play(FAILOVER, etcd_failover_to="ams", fails=None)
    assert voters(cluster, "etcd2") == {"etcd2", "etcd3"}
    power(cluster, "etcd1", on=True)
    returned = cluster.hosts["etcd1"]
    new_id = cluster.etcdctl("member list", host="etcd2")[0]["header"]["cluster_id"]
    eventually(lambda: f"{new_id:x}" in returned.run("journalctl --unit=etcd"), "fencing names the new cluster")
    eventually(lambda: returned.run("systemctl is-active etcd", check=False) == "failed\n", "the start is refused")
    assert returned.run("podman ps --quiet") == ""
    cluster.site()
    assert voters(cluster, "etcd2") == {"etcd2", "etcd3"}

    cluster.play(SWITCHOVER, etcd_switchover_to="fra")
    run = cluster.play(SITE, etcd_remove_members=["etcd2", "etcd3"])
    assert not re.search(r"\bdead\b", run.output), "standby members are alive"
    for host in ("etcd2", "etcd3"):
        del cluster.members[host]
    del cluster.members["etcd1"]["etcd_datacenter"]
    cluster.site()  # restarts the member, whose WAL still shows that two learners joined
    cluster.add("etcd3")
    cluster.site()  # a new member replays the same entries
    assert voters(cluster, "etcd3") == {"etcd1", "etcd3"}
    assert not cluster.site().changes
