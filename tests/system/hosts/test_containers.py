# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test members in Docker and Podman containers that find each other through DNS."""

from __future__ import annotations

import json
import re
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import (
    APT,
    BAD_SETTINGS,
    LAB,
    Cluster,
    MakeCluster,
    Writer,
    restarted,
    role_play,
)
from ansible_collections.quorum.etcd.tests.system.steps import CONTAINERS, REPOSITORY, STORAGE, play
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import EARLIER_ETCD_3_6, ETCD_3_6

pytestmark = pytest.mark.soak

OLD, NEW = EARLIER_ETCD_3_6, ETCD_3_6
REGISTRY = "version: 0.1\nstorage: {filesystem: {rootdirectory: /var/lib/docker-registry}}\nhttp: {addr: ':5000'}\n"
ENGINES = {
    "etcd1": {"etcd_deployment": "docker", "etcd_container_network": "bridge"},
    "etcd2": {"etcd_deployment": "podman", "etcd_container_network": "bridge"},
    "etcd3": {"etcd_deployment": "podman"},
}


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster in containers. etcd4 runs the image registry, and the first image source is unreachable."""
    engines: dict[str, t.Any] = {"etcd_version": OLD, "etcd_container_engine_install": True, "etcd_tls": True}
    made = make_cluster(members=3, spares=1, rolled_out=False, **engines)
    registry = made.hosts["etcd4"]
    registry.run(f"{APT} docker-registry")
    registry.write("/etc/docker/registry/config.yml", REGISTRY)
    registry.run("systemctl restart docker-registry; until curl --silent localhost:5000/v2/; do sleep 0.1; done")
    for version in (OLD, NEW):
        push = [str(LAB / "image"), "push", version, f"http://{registry.address}:5000", f"mirror/etcd:v{version}"]
        subprocess.run(push, check=True)
    made.variables.update(
        etcd_bootstrap="dns",
        etcd_dns_domain="example.test",
        etcd_image_sources=[f"{registry.address}0:5000/etcd", f"{registry.address}:5000/mirror/etcd"],
        etcd_image_registries={f"{registry.address}:5000": {"insecure": True}},
        etcd_container_mounts=["/srv/audit:/audit"],
        # If any limit is given, Podman ignores the limits in containers.conf.
        etcd_container_limits=["nofile=4096:8192", "memlock=65536:65536", "nproc=10000:10000"],
        etcd_container_options=["--label=team=data base"],
    )
    for name, engine in ENGINES.items():
        host = made.hosts[name]
        host.write("/srv/audit/rules", "all")
        # The host's own nameserver is on loopback, which a container cannot reach.
        made.members[name].update(engine, etcd_container_nameservers=[host.address], etcd_dns_addresses=[host.address])
        if engine["etcd_deployment"] == "podman":
            host.write("/etc/containers/storage.conf", STORAGE)
            host.write("/etc/containers/containers.conf", CONTAINERS)
            host.run(f"{APT} runc")
        else:  # Docker pulls an image without TLS only if its daemon is configured to allow that
            host.write("/etc/docker/daemon.json", f'{{"insecure-registries": ["{registry.address}:5000"]}}')
    domains = "{{ groups['etcd'] | quorum.etcd.dns_domains(hostvars) }}"
    made.play([role_play("dnsmasq", "etcd", dnsmasq_etcd_domains=domains, dnsmasq_manage_resolv_conf=True)])
    made.site("--check")
    made.site()
    return made


def inspect(cluster: Cluster, host: str, what: str) -> str:
    engine = ENGINES[host]["etcd_deployment"]
    return cluster.hosts[host].run(f"{engine} inspect --type=container --format='{{{{{what}}}}}' etcd").strip()


def images(cluster: Cluster) -> set[str]:
    """Return the tags of the images that the members run. Docker's containers refer to their images only by ID."""
    found = set()
    for host in cluster.members:
        engine = ENGINES[host]["etcd_deployment"]
        tags = cluster.hosts[host].run(
            f"{engine} image inspect --format='{{{{json .RepoTags}}}}' {inspect(cluster, host, '.Image')}"
        )
        found |= {tag for tag in json.loads(tags) if tag.startswith(f"{REPOSITORY}:")}
    return found


def test_a_new_image_is_rolled_out_and_a_bad_setting_is_rolled_back(cluster: Cluster, writer: Writer) -> None:
    leader, before = cluster.leader, cluster.servers()
    cluster.variables.update(etcd_version=NEW, etcd_settings={"snapshot-count": 20000})
    cluster.site()
    after = cluster.servers()
    assert restarted(before, after)[2] == leader
    assert images(cluster) == {f"{REPOSITORY}:v{NEW}"}
    assert {member.version for member in cluster.state().values()} == {NEW}
    assert not cluster.site().changes

    settings = BAD_SETTINGS
    run = cluster.site(fails=True, etcd_settings=settings)
    assert run.rolled_back
    assert restarted(after, cluster.servers()) == run.failed_on


def test_a_relative_path_of_etcdctl_is_not_in_the_data_directory(cluster: Cluster) -> None:
    for name in ENGINES:
        host = cluster.hosts[name]
        assert "read-only" in host.run("etcdctl snapshot save backup.db 2>&1", check=False)
        assert not host.run("find /var/lib/etcd -name 'backup.db*'")


def test_a_container_keeps_running_while_docker_cannot_start_another(cluster: Cluster) -> None:
    host, before = cluster.hosts["etcd1"], cluster.servers()
    # The rules stay in effect under the new name, so the running container remains reachable.
    host.run("iptables --table nat --rename-chain DOCKER RENAMED")
    cluster.members["etcd1"]["etcd_settings"] = {"snapshot-count": 30000}
    run = cluster.site(fails=True)
    del cluster.members["etcd1"]["etcd_settings"]
    assert "No chain" in run.messages, "the error of Docker"
    assert "systemctl restart docker" in run.messages
    assert restarted(before, cluster.servers()) == []
    assert host.run("docker ps --all --format={{.Names}}").split() == ["etcd"]
    host.run("iptables --table nat --flush; iptables --table nat --delete-chain; systemctl restart docker")


def test_a_container_is_not_drained_while_the_source_of_its_mount_is_missing(cluster: Cluster) -> None:
    host, before = cluster.hosts["etcd2"], cluster.servers()
    host.run("mv /srv/audit /srv/moved")
    assert "/srv/audit" in host.run("etcd-away 2>&1 || true")
    assert restarted(before, cluster.servers()) == []
    host.run("mv /srv/moved /srv/audit; etcd-away && etcd-away --back")


def test_the_inventory_that_adopt_writes_keeps_the_containers(cluster: Cluster, tmp_path: Path) -> None:
    cluster.play("quorum.etcd.adopt", etcd_inventory_file=str(tmp_path / "inventory.yml"))
    authorities = f"--extra-vars=etcd_tls_dir={cluster.variables['etcd_tls_dir']}"
    run = play(cluster, tmp_path, "-i", "inventory.yml", "quorum.etcd.site", "--check", authorities)
    assert (run.code, run.changes) == (0, [])
    assert "nothing to do" in run.output


def test_a_changed_image_with_the_same_tag_restarts_its_member(cluster: Cluster, writer: Writer) -> None:
    cluster.variables["etcd_version"] = NEW
    cluster.site()
    before = cluster.servers()
    name = f"{REPOSITORY}:v{NEW}"
    cluster.hosts["etcd2"].write("/root/Containerfile", f"FROM {name}\nLABEL mark=other\n")
    cluster.hosts["etcd2"].run(f"podman build --quiet --pull=never --file=/root/Containerfile --tag={name} /root")
    cluster.site()
    assert restarted(before, cluster.servers()) == ["etcd2"]


def test_a_backup_is_restored_in_containers(cluster: Cluster) -> None:
    cluster.etcdctl("put color green")
    (backup,) = cluster.play("quorum.etcd.backup").changes
    assert backup.result["snapshot"]["proven"]
    cluster.etcdctl("put color red")
    cluster.play("quorum.etcd.restore", etcd_restore="latest", etcd_allow_data_loss=True)
    assert cluster.etcdctl("get color")[0]["kvs"][0]["value"] == "Z3JlZW4="
    assert not cluster.site().changes


def test_the_sandboxed_timer_gets_the_binaries_of_the_image(cluster: Cluster) -> None:
    cluster.site(etcd_backup_every="1d", etcd_backup_log_every=0)
    for name in ENGINES:
        host = cluster.hosts[name]
        host.run("rm -rf /etc/etcd/programs; systemctl start etcd-backup")
        assert host.run("ls /etc/etcd/programs/*/etcdutl")
    assert any(cluster.hosts[name].run("find /var/backups/etcd -name '*.db' -mmin -2") for name in ENGINES)
    cluster.site()


@pytest.mark.parametrize("host", ["etcd1", "etcd2"], ids=["docker", "podman"])
def test_a_container_comes_back_with_its_unit_and_its_machine(cluster: Cluster, host: str) -> None:
    machine = cluster.hosts[host]
    pid = inspect(cluster, host, ".State.Pid")
    shown = machine.run(f"ps -o user= -p {pid}; grep CapEff /proc/{pid}/status; stat -c '%U %a' /var/lib/etcd")
    assert shown.split() == ["etcd", "CapEff:", "0000000000000000", "etcd", "700"]
    shown = machine.run(
        f"cat /proc/{pid}/root/audit/rules; grep 'open files' /proc/{pid}/limits; grep /audit /proc/{pid}/mounts"
    )
    # etcd raises the soft limit itself.
    assert re.match(r"(?s)allMax open files +\d+ +8192 .* /audit \S+ ro,", shown)
    assert inspect(cluster, host, 'index .Config.Labels "team"') == "data base"
    assert machine.run("journalctl --unit=etcd --output=cat --grep='serving client traffic' --lines=1")
    machine.run("kill -KILL $(systemctl show --property=MainPID --value etcd)")
    cluster.check()
    machine.reboot()
