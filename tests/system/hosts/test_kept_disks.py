# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Machines are replaced with new images, and their data disks are attached to the new machines."""

from __future__ import annotations

import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import (
    APT,
    LAB,
    ROOT,
    VERSION,
    Cluster,
    Host,
    KillPoint,
    kill_at,
    lab_network,
)
from ansible_collections.quorum.etcd.tests.system.life_cycle.images import HOST_IMAGE
from ansible_collections.quorum.etcd.tests.system.life_cycle.machines import ANSIBLE_SETTINGS, Machines
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5

pytestmark = pytest.mark.soak

DATA_DIR = "/var/lib/etcd"
WAL_DISK = "/srv/wal"
WAL_PARENT = f"{WAL_DISK}/etcd"
CONSENT: dict[str, t.Any] = {"etcd_old_machines_gone": ["etcd"]}
HAS_NEW_OWNER = KillPoint("the data has its new owner", test=f'[ "$(stat -c %U {DATA_DIR})" = etcd ]', modules=True)


class Cloud:
    """A cluster whose machines each have a disk for the data, and a disk for the WAL."""

    def __init__(self, machines: Machines, directory: Path) -> None:
        self._machines = machines
        self._directory = directory
        self._next_uid = 700
        self.hosts: dict[str, Host] = {}
        self.disks: dict[str, Path] = {}
        for number in range(3):
            disks = directory / f"disks{number}"
            for name in ("data", "wal"):
                (disks / name / "lost+found").mkdir(parents=True)
            self.boot(disks)
        variables = {
            "etcd_auth": True,
            "etcd_auth_password": "root-secret",
            "etcd_users": {"app": {"password": "app-secret", "readwrite": ["/app/"]}},
            "etcd_settings": {"wal-dir": f"{WAL_PARENT}/wal"},
        }
        self.cluster = Cluster(self.hosts, 3, directory, variables)
        del self.cluster.variables["etcd_tls"], self.cluster.variables["etcd_tls_dir"]
        (directory / "project").mkdir()
        (directory / "vault-password").write_text("vault-secret")
        self.cluster.inventory_file = directory / "project" / "inventory.json"
        self.cluster.ansible_settings.update(
            ANSIBLE_SETTINGS, ANSIBLE_VAULT_PASSWORD_FILE=f"{directory}/vault-password"
        )

    def use_fresh_clone(self) -> None:
        """Commit the project, and continue in a clone of it, as a CI job does."""
        project, clone = self._directory / "project", self._directory / "clone"
        identity = ("-c", "user.name=test", "-c", "user.email=test@example.com")
        for command in (["init"], ["add", "."], [*identity, "commit", "--message=Add"], ["clone", ".", str(clone)]):
            subprocess.run(["git", *command], cwd=project, check=True, capture_output=True)
        shutil.rmtree(project)
        self.cluster.inventory_file = clone / "inventory.json"

    def boot(self, disks: Path) -> str:
        """Boot a machine with a new name, a new address, and an image in which the user etcd has a new ID."""
        volumes = [f"{disks}/data:{DATA_DIR}", f"{disks}/wal:{WAL_DISK}"]
        (host,) = self._machines.create([self._machines.unused_address()], volumes)
        self._next_uid += 1
        host.run(f"useradd --system --uid={self._next_uid} etcd")
        self.hosts[host.name], self.disks[host.name] = host, disks
        return host.name

    def terminate(self, name: str) -> Path:
        """Destroy a machine without a shutdown, drop it from the inventory, and return its disks."""
        self._machines.destroy([self.hosts.pop(name)])
        self.cluster.members.pop(name, None)
        return self.disks.pop(name)

    def reimage(self, name: str) -> str:
        """Replace a machine with a new machine that comes first in the inventory, and so manages the users."""
        new = self.boot(self.terminate(name))
        others = dict(self.cluster.members)
        self.cluster.members.clear()
        self.cluster.add(new)
        self.cluster.members.update(others)
        return new

    def clone(self, name: str) -> str:
        """Boot a machine with a copy of the disks of a running member."""
        copy = self._directory / f"copy-of-{name}"
        self.hosts[name].run("systemctl kill --kill-whom=main --signal=STOP etcd")
        subprocess.run(["cp", "--archive", self.disks[name], copy], check=True)
        self.hosts[name].run("systemctl kill --kill-whom=main --signal=CONT etcd")
        return self.boot(copy)

    def list_member_ids(self) -> set[int]:
        return {member.id for member in self.cluster.state().values()}


@pytest.fixture(scope="module")
def cloud() -> t.Iterator[Cloud]:
    directory = ROOT / ".cache" / "logs" / "system" / "test_kept_disks"
    shutil.rmtree(directory, ignore_errors=True)
    with lab_network() as network:
        made = Cloud(Machines(network, (), HOST_IMAGE), directory)
        made.cluster.site()
        made.cluster.etcdctl("put /app/key kept")
        yield made
    for disks in [*directory.glob("disks*"), *directory.glob("copy-of-*")]:
        shutil.rmtree(disks)


def check_protected(cloud: Cloud, name: str) -> None:
    """Check that a member runs as the new user, with TLS, fencing and backups."""
    host = cloud.hosts[name]
    assert host.run(f"find {DATA_DIR} {WAL_PARENT} ! -user etcd").split() == [f"{DATA_DIR}/lost+found"]
    assert f"https://{host.address}:2380" in host.run("grep ADVERTISE_PEER_URLS /etc/etcd/etcd.env")
    assert host.run("systemctl is-active etcd-fence.service etcd-backup.timer").split() == ["active", "active"]


def test_member_returns_to_a_quorum_with_a_new_name_address_and_user(cloud: Cloud) -> None:
    cluster, member_ids = cloud.cluster, cloud.list_member_ids()
    new = cloud.reimage(cluster.followers[0])
    others = {name: host.server() for name, host in cloud.hosts.items() if name != new}

    cluster.site("--check")
    assert not cloud.hosts[new].run(f"find {DATA_DIR} -user etcd; ls /etc/etcd 2>/dev/null || true")
    cluster.site()

    cluster.check()
    check_protected(cloud, new)
    assert cloud.list_member_ids() == member_ids
    assert {name: cloud.hosts[name].server() for name in others} == others
    assert not cluster.site().changes


def test_cloned_disks_start_no_second_member_and_no_second_cluster(cloud: Cloud) -> None:
    cluster = cloud.cluster
    members, original = dict(cluster.members), cluster.followers[0]
    clone = cloud.clone(original)
    try:
        del cluster.members[original]
        cluster.add(clone)
        assert "[data-copied]" in cluster.site(fails=True).messages

        cloud.hosts[original].run("systemctl stop etcd")
        cluster.members.clear()
        cluster.add(clone)
        assert "[data-copied]" in cluster.site(fails=True, **CONSENT).messages
        assert not cloud.hosts[clone].run(f"find {DATA_DIR} -user etcd; ls /etc/etcd 2>/dev/null || true")
    finally:
        cloud.terminate(clone)
        cluster.members.clear()
        cluster.members.update(members)
        cloud.hosts[original].run("systemctl start etcd")
    cluster.check()


def test_all_machines_are_replaced_at_once_and_the_run_is_killed(cloud: Cloud) -> None:
    cluster, member_ids = cloud.cluster, cloud.list_member_ids()
    for name in list(cluster.members):
        cloud.reimage(name)
    cloud.use_fresh_clone()

    assert "[kept-data-differs]" in cluster.site(fails=True, etcd_version=ETCD_3_5).messages
    assert "[old-machines-may-run]" in cluster.site(fails=True).messages
    cluster.site("--check", **CONSENT)
    kill_at(cluster, HAS_NEW_OWNER, **CONSENT)
    cluster.site(**CONSENT)

    cluster.check()
    for name in cluster.members:
        check_protected(cloud, name)
    assert cloud.list_member_ids() == member_ids
    assert cluster.etcdctl("get /app/key")[0]["count"] == 1
    assert not cluster.site().changes


def test_member_returns_in_a_container(cloud: Cloud) -> None:
    cluster, member_ids = cloud.cluster, cloud.list_member_ids()
    new = cloud.reimage(cluster.followers[0])
    host = cloud.hosts[new]
    archive = cloud.disks[new] / "wal" / "image.tar"
    subprocess.run([LAB / "image", "save", VERSION, archive, f"gcr.io/etcd-development/etcd:v{VERSION}"], check=True)
    host.run(f"{APT} docker.io; command -v docker || {{ {APT} docker-cli; }}; docker load --input={WAL_DISK}/image.tar")
    # The image is loaded already. The source only keeps the host from contacting a public registry.
    cluster.members[new].update(etcd_deployment="docker", etcd_image_sources=[f"{host.address}:5000/etcd"])

    cluster.site()

    cluster.check()
    check_protected(cloud, new)
    assert cloud.list_member_ids() == member_ids
    assert not cluster.site().changes
