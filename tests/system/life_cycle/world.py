# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Holds the state of a life cycle: the machines, the inventory, the clients' writes and what an operator remembers."""

from __future__ import annotations

import contextlib
import dataclasses
import itertools
import os
import random
import time
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.tests.tools.etcd_versions import EARLIER_ETCD_3_6, ETCD_3_5, ETCD_3_7

from ..harness import VERSION, Cluster, Host, LabNetwork, Run, eventually
from .client import PREFIX, Client, until_available
from .machines import ANSIBLE_SETTINGS
from .oracle import Oracle
from .provisioning import Provisioner
from .repository import Repository
from .sequence import Sequence, Step, Topology
from .short_period import short_period_volume

APPLICATIONS = (f"{PREFIX}orders/", f"{PREFIX}users/")
COLLECTIONS_VARIABLE = "LIFE_CYCLE_COLLECTIONS"

_DOMAIN = "production.test"
_UPLOAD_LIMIT_SECONDS = 120.0
_LOST_HOST_TIMEOUT_SECONDS = 1
_UNREACHABLE_EXIT_STATUS = 4

# Each voter starts several processes in each period, so a shorter period saves waiting but costs CPU time.
_ARCHIVE_PERIOD_SECONDS = {Topology.ONE_MEMBER: 10, Topology.THREE_MEMBERS: 24, Topology.TWO_DATACENTERS: 10}

_MEMBERS: dict[Topology, dict[str, dict[str, str]]] = {
    Topology.ONE_MEMBER: {"etcd1": {}},
    Topology.THREE_MEMBERS: {"etcd1": {}, "etcd2": {}, "etcd3": {}},
    Topology.TWO_DATACENTERS: {"fra1": {"etcd_datacenter": "fra"}, "ams1": {"etcd_datacenter": "ams"}},
}


class Violation(AssertionError):
    """The cluster or a playbook has broken a promise."""


@dataclasses.dataclass(frozen=True)
class Checkpoint:
    """A time, in seconds since the epoch, that the WAL archives of the ``voters`` and the repository cover."""

    time: int
    voters: tuple[Host, ...]


@dataclasses.dataclass(frozen=True)
class SnapshotFile:
    """A snapshot on the controller, and a time at which the cluster had the snapshot's keys."""

    path: Path
    time: float


class World:
    """The production cluster of a sequence, on machines that are still blank.

    :ivar hosts: the current machine of each member, by the member's name in the inventory.
    :ivar voters: the names of the members that must accept writes.
    :ivar lost: the names of the members that are without power since a failover.
    :ivar former_addresses: the addresses that members have had, and that no machine has had since.
    :ivar drills: the machines of the drills that are still running.
    :ivar cluster_id: the ID that etcd reported after the previous step.
    """

    def __init__(self, sequence: Sequence, network: LabNetwork, directory: Path, stack: contextlib.ExitStack) -> None:
        self.sequence = sequence
        self.directory = directory
        self.chance = random.Random(sequence.seed)
        self.oracle = Oracle()
        self.repository = Repository(directory / "repository")
        short_period = short_period_volume(directory, _ARCHIVE_PERIOD_SECONDS[sequence.topology])
        volumes = [*self.repository.volumes, short_period]
        self.provisioner = Provisioner(sequence.layout, network, directory, volumes, stack)
        self.machines = self.provisioner.machines
        self._versions = _versions(sequence)

        members = _MEMBERS[sequence.topology]
        self.hosts = dict(zip(members, self.machines.create([self.machines.unused_address() for _name in members])))
        self.voters = ["fra1"] if sequence.topology is Topology.TWO_DATACENTERS else list(members)
        self.lost: list[str] = []
        self.cluster = self.new_project(
            directory / "production",
            self.hosts,
            _DOMAIN,
            {
                **self.provisioner.cluster_variables(),
                "etcd_version": self.next_version(),
                "etcd_backup_every": "24h",
                "etcd_backup_restic": self.repository.variables,
            },
        )

        self.cluster_id = ""
        self.checkpoints: list[Checkpoint] = []
        self.snapshot_files: list[SnapshotFile] = []
        self.former_addresses: list[str] = []
        self.drills: list[Host] = []
        self.had_undeclared_drill = False
        self.has_stale_controller_record = False
        self._write_numbers = itertools.count(1)

    @property
    def standbys(self) -> list[str]:
        """The names of the members in the other data center, even if they are lost."""
        return [name for name in self.hosts if name not in self.voters]

    def client(self, member: str) -> Client:
        return self.provisioner.client(self.cluster, self.hosts[member])

    def next_version(self) -> str:
        """Provide the next etcd version of the sequence, and return its number."""
        version = next(self._versions)
        self.provisioner.provide_version(version)
        return version

    def new_project(
        self, directory: Path, hosts: t.Mapping[str, Host], domain: str, variables: t.Mapping[str, t.Any]
    ) -> Cluster:
        """Prepare blank machines, given by member name, and return a cluster with its own Ansible project directory."""
        cluster = Cluster(hosts, len(hosts), directory, variables)
        cluster.inventory_file = directory / "inventory.json"
        cluster.ansible_settings.update(ANSIBLE_SETTINGS)
        cluster.collections = Path(os.environ.get(COLLECTIONS_VARIABLE, cluster.collections)).resolve()
        for name, host in hosts.items():
            host_variables = self.provisioner.prepare(host, name, domain)
            cluster.members[name] = {**_MEMBERS[self.sequence.topology][name], **host_variables}
        return cluster

    def play(self, playbook: str, *options: str, **variables: t.Any) -> Run:
        """Run a playbook of the collection for production. Lost members may be unreachable, but nothing may fail."""
        run = self.cluster.play(f"quorum.etcd.{playbook}", *options, fails=None, **variables)
        unreachable = {result.host for result in run.results if result.outcome == "unreachable"}
        is_excused = run.code == _UNREACHABLE_EXIT_STATUS and unreachable <= set(self.lost) and not run.failures
        if run.code != 0 and not is_excused:
            raise Violation(f"{playbook} {variables} exited with {run.code}: {run.messages}")
        return run

    def replace_machines(self, members: t.Sequence[str], *, keep_addresses: bool) -> None:
        """Destroy the machines of some members, and put blank machines into the inventory."""
        old_hosts = [self.hosts[name] for name in members]
        self.machines.destroy(old_hosts)
        addresses = [host.address for host in old_hosts]
        if not keep_addresses:
            self.former_addresses += addresses
            addresses = [self.machines.unused_address() for _name in members]
        for name, host in zip(members, self.machines.create(addresses)):
            self.hosts[name] = host
            self.cluster.members[name].update(self.provisioner.prepare(host, name, _DOMAIN))
        self.set_lost([name for name in self.lost if name not in members])

    def set_lost(self, members: t.Sequence[str]) -> None:
        """Record which members are without power, and keep Ansible from waiting a minute for them in each run."""
        for name in self.lost:
            del self.cluster.members[name]["ansible_ssh_timeout"]
        self.lost = list(members)
        for name in self.lost:
            self.cluster.members[name]["ansible_ssh_timeout"] = _LOST_HOST_TIMEOUT_SECONDS

    def write(self) -> str:
        """Create, change and delete keys of each application, through each voter. Return the last, unique value."""
        clients = itertools.cycle(map(self.client, self.voters))
        number = next(self._write_numbers)
        value = f"write-{number:04}"
        for application in APPLICATIONS:
            self._delete(next(clients), f"{application}{number - 2}")
            self.put(next(clients), f"{application}{number}", value)
        last_value = f"{value}-complete"
        self.put(next(clients), f"{APPLICATIONS[0]}latest", last_value)
        return last_value

    def put(self, client: Client, key: str, value: str) -> None:
        until_available(lambda: client.put(key, value))
        self.oracle.put(key, value, time.time())

    def _delete(self, client: Client, key: str) -> None:
        until_available(lambda: client.delete(key))
        self.oracle.delete(key, time.time())

    def wait_for_upload(self, value: str) -> None:
        """Wait until a written value is in the repository.

        :raises Violation: the value was not uploaded.
        """
        try:
            eventually(lambda: self.repository.has_archived(value), "the upload", _UPLOAD_LIMIT_SECONDS)
        except TimeoutError:
            raise Violation(f"a new write was not in the repository after {_UPLOAD_LIMIT_SECONDS:g} s") from None


def _versions(sequence: Sequence) -> t.Iterator[str]:
    """Return the first etcd version of a sequence, followed by the versions of its upgrades."""
    oldest = EARLIER_ETCD_3_6 if sequence.topology is Topology.TWO_DATACENTERS else ETCD_3_5  # a standby needs 3.6
    upgrades = sequence.steps.count(Step.UPGRADE)
    starts_with_oldest = upgrades > 1 or (upgrades == 1 and sequence.seed % 2 == 0)
    return iter([oldest, VERSION, ETCD_3_7] if starts_with_oldest else [VERSION, ETCD_3_7])
