# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides a cluster with the machines around its members, all of which the collection sets up."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import shutil
import typing as t
from pathlib import Path

from ..harness import VERSION, Cluster, Host, LabNetwork, Server, lab_network
from . import images, nameserver
from .client import Client
from .machines import ANSIBLE_SETTINGS, Machines

MEMBERS_GROUP, DNS_GROUP, DISCOVERY_GROUP = "etcd", "dns", "etcd_discovery"

_DNS_PACKAGES = ("dnsmasq-base", "python3-dnspython")
_DOCKER_PACKAGES = ("docker.io", "python3-dnspython")
_IMAGE_DIRECTORY = "/srv/images"
_DEAD_HOST_TIMEOUT_SECONDS = 1


@dataclasses.dataclass(frozen=True)
class Design:
    """The number of machines of each kind, and how the members run.

    :ivar has_dns_on_members: whether the first members are the DNS hosts.
    :ivar is_static: whether a cluster without DNS hosts has a static bootstrap instead of a discovery service.
    """

    members: int
    proxies: int = 0
    dns_hosts: int = 0
    has_dns_on_members: bool = False
    is_static: bool = False
    fencing: bool | None = None
    uses_docker: bool = False
    version: str = VERSION


class Fleet:
    """The machines and the inventory of a design.

    :ivar hosts: the current machines, by their names in the inventory.
    """

    def __init__(self, design: Design, machines: Machines, upstream: str, directory: Path) -> None:
        self.design = design
        self.machines = machines
        self.hosts: dict[str, Host] = {}
        self._upstream = upstream
        self._directory = directory
        self._name_counts: collections.Counter[str] = collections.Counter()

        names = self._create_hosts("etcd", design.members + design.proxies)
        self.cluster = Cluster(self.hosts, len(names), directory, {"etcd_tls": True, "etcd_version": design.version})
        if design.fencing is not None:
            self.cluster.variables["etcd_fencing"] = design.fencing
        if design.uses_docker:
            image = f"file://{_IMAGE_DIRECTORY}/{design.version}.tar"
            self.cluster.variables.update(etcd_deployment="docker", etcd_image_sources=[image])
        self.cluster.inventory_file = directory / "inventory.json"
        self.cluster.ansible_settings.update(ANSIBLE_SETTINGS)
        if design.dns_hosts:
            self._add_dns_hosts()
        elif not design.is_static:
            self._add_discovery_service()

    def _add_dns_hosts(self) -> None:
        count = self.design.dns_hosts
        names = self.voters[:count] if self.design.has_dns_on_members else self._create_hosts("dns", count)
        self.cluster.inventory[DNS_GROUP] = {"hosts": self._make_entries(names)}
        self.cluster.variables.update(
            etcd_bootstrap="dns", etcd_dns_domain="production.test", dnsmasq_manage_resolv_conf=True
        )

    def _add_discovery_service(self) -> None:
        shared = {name: self.cluster.variables[name] for name in ("etcd_version", "etcd_release_sources")}
        self.cluster.inventory[DISCOVERY_GROUP] = {
            "hosts": self._make_entries(self._create_hosts("registry", 1)),
            "vars": {**shared, "etcd_cluster_name": "registry"},
        }
        self.cluster.variables.update(etcd_bootstrap="discovery", etcd_discovery_size=self.design.members)

    def _create_hosts(self, prefix: str, count: int) -> list[str]:
        """Boot blank machines, and return their names, which no machine has had before."""
        names = []
        for _number in range(count):
            self._name_counts[prefix] += 1
            names.append(f"{prefix}{self._name_counts[prefix]}")
            self.hosts[names[-1]] = self.create_machine()
        return names

    def create_machine(self) -> Host:
        """Boot a blank machine with its own resolv.conf, which Podman would otherwise overwrite at each boot."""
        address = self.machines.unused_address()
        resolv_conf = self._directory / f"resolv-{address}.conf"
        resolv_conf.write_text(f"nameserver {self._upstream}\n")
        return self.machines.create([address], [f"{resolv_conf}:/etc/resolv.conf"])[0]

    def enter(self, name: str, host: Host, groups: t.Iterable[str] = (MEMBERS_GROUP,)) -> None:
        """Add a machine to groups of the inventory."""
        self.hosts[name] = host
        for group in groups:
            self.cluster.inventory[group]["hosts"].update(self._make_entries([name]))

    def delete(self, name: str) -> list[str]:
        """Delete a host from the inventory, and return the groups that it was in."""
        del self.hosts[name]
        return [group for group, content in self.cluster.inventory.items() if content["hosts"].pop(name, None)]

    def _make_entries(self, names: t.Iterable[str]) -> dict[str, dict[str, t.Any]]:
        return {name: {"ansible_host": self.hosts[name].address} for name in names}

    def _find_groups(self, name: str) -> list[dict[str, t.Any]]:
        return [group for group in self.cluster.inventory.values() if name in group["hosts"]]

    def list_group(self, group: str) -> list[str]:
        return list(self.cluster.inventory[group]["hosts"])

    @property
    def voters(self) -> list[str]:
        """The hosts that must have the voters."""
        return self.list_group(MEMBERS_GROUP)[: self.design.members]

    def read_servers(self, names: t.Iterable[str]) -> dict[str, Server]:
        return {name: self.hosts[name].server() for name in names}

    def client(self, name: str) -> Client:
        return Client(self.hosts[name].address, Path(self.cluster.variables["etcd_tls_dir"]), None)

    def lose(self, name: str, *, is_silent: bool) -> None:
        """Let a machine die, and keep Ansible from waiting a minute for that machine in each run."""
        self.machines.crash(self.hosts[name], is_silent=is_silent)
        for group in self._find_groups(name):
            group["hosts"][name]["ansible_ssh_timeout"] = _DEAD_HOST_TIMEOUT_SECONDS

    def replace(self, name: str) -> None:
        """Replace a host in the inventory with a blank machine that has a new name and a new address.

        The new host takes the position of the dead host. In a cluster with proxies, the new host comes last instead,
        so that a proxy has to fill a member's vacancy.
        """
        del self.hosts[name]
        (successor,) = self._create_hosts(name.rstrip("0123456789"), 1)
        for group in self._find_groups(name):
            names = [other for other in group["hosts"] if other != name]
            names.insert(len(names) if self.design.proxies else list(group["hosts"]).index(name), successor)
            group["hosts"] = self._make_entries(names)


def _make_machines(design: Design, network: LabNetwork, directory: Path) -> Machines:
    if not design.uses_docker:
        return Machines(network, [], images.host_image(_DNS_PACKAGES if design.dns_hosts else ()))
    (directory / "images").mkdir()
    images.save_etcd_image(design.version, directory / "images")
    volumes = ["/var/lib/docker", f"{directory / 'images'}:{_IMAGE_DIRECTORY}:ro"]
    return Machines(network, volumes, images.host_image(_DOCKER_PACKAGES))


@contextlib.contextmanager
def deployed_fleet(design: Design, directory: Path) -> t.Iterator[Fleet]:
    """Yield a running cluster on new machines. ``directory`` is emptied, and receives the logs."""
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    with lab_network() as network:
        upstream = f"{network.prefix}.1"  # knows no names, and keeps the forwarded queries inside the lab
        with nameserver.serve(upstream, {}):
            machines = _make_machines(design, network, directory)
            try:
                fleet = Fleet(design, machines, upstream, directory)
                fleet.cluster.site()
                yield fleet
            finally:
                machines.save_journals(directory)
