# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides a cloud of test hosts, and a pipeline that runs the project of ``examples/cloud`` on its machines."""

from __future__ import annotations

import itertools
import json
import re
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.tests.integration.support import release
from ansible_collections.quorum.etcd.tests.system import steps
from ansible_collections.quorum.etcd.tests.system.harness import (
    LAB,
    ROOT,
    SITE,
    VERSION,
    Cluster,
    Host,
    LabNetwork,
    Run,
    ssh_directory,
)
from ansible_collections.quorum.etcd.tests.system.life_cycle.repository import Repository

STABLE_NAME = "etcd.example.com"

_GUIDE = ROOT / "docs" / "guides" / "cloud.md"
_LOGIN = "admin"
_ROOT_PASSWORD = "a root password"
_MACHINES_FILE = "inventory/1-machines.yml"
_FIRST_ADDRESS = 20


class Cloud:
    """Machines that are named after their addresses, and that have tags and a separate data disk.

    :ivar tags: the tags of the existing machines, by name.
    :ivar application: the machine with the tag ``Role: app``.
    :ivar resolv_conf: the resolver configuration of new machines, unless it is empty.
    """

    def __init__(self, network: LabNetwork, directory: Path) -> None:
        self._network = network
        self._directory = directory
        self._numbers = itertools.count(_FIRST_ADDRESS)
        self._images = itertools.count(1)
        self._disks: dict[str, Path] = {}
        self.repository = Repository(directory / "repository")
        self.machines: dict[str, Host] = {}
        self.tags: dict[str, dict[str, str]] = {}
        self.resolv_conf = ""
        self.application = self._start("app", "", [f"{release(VERSION)}/etcdctl:/usr/local/bin/etcdctl:ro"])

    @property
    def etcd_machines(self) -> list[Host]:
        return [machine for name, machine in self.machines.items() if self.tags[name]["Role"] == "etcd"]

    def create(self, *, disk: Path | None = None, address: str = "") -> Host:
        """Create a machine for etcd, by default with an empty disk and an unused address."""
        image = next(self._images)
        if disk is None:
            disk = self._directory / f"disk{image}"
            (disk / "lost+found").mkdir(parents=True)
        machine = self._start("etcd", address, [f"{disk}:/var/lib/etcd", *self.repository.volumes])
        # Each image has other system users, so that etcd's user gets another ID.
        machine.run(f"for number in $(seq {image}); do useradd --system image$number; done")
        self._disks[machine.name] = disk
        return machine

    def destroy(self, machine: Host) -> Path:
        """Cut the power of a machine, delete the machine, and return its data disk."""
        steps.podman(machine, "kill")
        steps.podman(machine, "rm")
        # A pipeline's next job has no open SSH connection to the address.
        for control in ssh_directory(machine.lab).iterdir():
            subprocess.run(["ssh", f"-oControlPath={control}", "-Oexit", "host"], capture_output=True, check=False)
        del self.machines[machine.name], self.tags[machine.name]
        return self._disks.pop(machine.name)

    def vanish(self, machine: Host) -> None:
        """Destroy a machine after its network has gone, so that its peers see no connection end."""
        steps.podman(machine, "exec", "ip", "link", "set", "eth0", "down")
        self.destroy(machine)

    def _start(self, role: str, address: str, volumes: t.Sequence[str]) -> Host:
        address = address or f"{self._network.prefix}.{next(self._numbers)}"
        machine = Host(self._network.name, f"ip-{address.replace('.', '-')}", address)
        options = [f"--volume={volume}" for volume in volumes]
        if self.resolv_conf:  # Podman would overwrite the machine's own file at each boot
            path = self._directory / f"resolv-{address}.conf"
            path.write_text(self.resolv_conf)
            options.append(f"--volume={path}:/etc/resolv.conf")
        subprocess.run([LAB / "hosts", "add", *options, machine.lab, f"{machine.name}={address}"], check=True)
        machine.add_sudo_user(_LOGIN)
        self.machines[machine.name] = machine
        self.tags[machine.name] = {"Role": role}
        return machine


class Pipeline:
    """Runs each job in a fresh clone of the project, with an inventory of the cloud's present machines.

    :ivar origin: the git repository that the jobs clone.
    :ivar ca_directory: the path of the CA directory in the inventory's directory.
    """

    def __init__(self, cloud: Cloud, directory: Path) -> None:
        self._cloud = cloud
        self._directory = directory
        self._jobs = itertools.count(1)
        self._password_file = directory / "vault-password"
        self._password_file.write_text("a vault password\n")
        self.origin = directory / "origin"
        self.ca_directory = ".etcd/pki/etcd"
        shutil.copytree(ROOT / "examples" / "cloud", self.origin)
        (self.origin / _MACHINES_FILE).unlink()
        (self.origin / ".gitignore").write_text(f"{_MACHINES_FILE}\n/output\n/results\n")
        _git(self.origin, "init")
        _git(self.origin, "config", "receive.denyCurrentBranch", "updateInstead")
        secrets = {"vault_root_password": _ROOT_PASSWORD, "vault_restic": cloud.repository.variables}
        vault = self.origin / "inventory/group_vars/all/vault.yml"
        vault.parent.mkdir(parents=True)
        program = str(Path(sys.executable).with_name("ansible-vault"))
        command = [program, "encrypt", f"--vault-password-file={self._password_file}", f"--output={vault}"]
        subprocess.run(command, input=json.dumps(secrets).encode(), capture_output=True, check=True)
        mirror = self.cluster.variables["etcd_release_sources"]
        self.commit("inventory/group_vars/all/mirror.yml", json.dumps({"etcd_release_sources": mirror}))

    @property
    def cluster(self) -> Cluster:
        """The cluster on the present machines, with the operator's certificate from the first job."""
        machines = self._cloud.etcd_machines
        variables = {
            "etcd_tls": True,
            "etcd_tls_dir": str(self._directory / "job1/inventory" / self.ca_directory),
            "etcd_auth_password": _ROOT_PASSWORD,
        }
        hosts = {machine.name: machine for machine in (*machines, self._cloud.application)}
        cluster = Cluster(hosts, len(machines), self._directory, variables)
        cluster.ansible_settings = {
            "ANSIBLE_REMOTE_USER": _LOGIN,
            "ANSIBLE_VAULT_PASSWORD_FILE": str(self._password_file),
            "CI": "true",
        }
        return cluster

    def commit(self, path: str, content: str) -> None:
        """Add a file to the project."""
        (self.origin / path).write_text(content)
        _commit(self.origin)

    def run(self, playbook: str = SITE, *options: str, fails: bool = False, pushes: bool = False) -> Run:
        """Run a job, which discards its changes of ``.etcd`` unless it ``pushes``."""
        clone = self._directory / f"job{next(self._jobs)}"
        _git(self._directory, "clone", str(self.origin), str(clone))
        self._list_machines(clone)
        cluster, arguments = self.cluster, ("--inventory=inventory", playbook, *options)
        run = steps.play(cluster, clone, *arguments, uses_caches=True, python=cluster.python)
        assert (run.code != 0) == fails, run.messages
        if pushes:
            _commit(clone)
            _git(clone, "push")
        return run

    def _list_machines(self, clone: Path) -> None:
        """Write the machines into the inventory, as Terraform would."""
        hosts = {
            name: {"ansible_host": machine.address, "cloud_tags": self._cloud.tags[name]}
            for name, machine in reversed(self._cloud.machines.items())
        }
        (clone / _MACHINES_FILE).write_text(json.dumps({"all": {"hosts": hosts}}))


def read_file_of_guide(name: str) -> str:
    (content,) = re.findall(rf"(?ms)^# {re.escape(name)}\n(.*?)^```$", _GUIDE.read_text())
    return str(content)


def _commit(checkout: Path) -> None:
    _git(checkout, "add", "--all")
    _git(checkout, "commit", "--allow-empty", "--message=Update")


def _git(directory: Path, *arguments: str) -> None:
    identity = ("-c", "user.name=CI", "-c", "user.email=ci@example.com")
    subprocess.run(["git", *identity, *arguments], cwd=directory, capture_output=True, check=True)
