# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Simulates cloud machines whose disks are moved and copied, and jobs that run the whole role ``etcd`` on them.

Members advertise host names, and the inventory reaches their machines by IP address. Only the user knows whether a disk
is a copy, and whether its original still exists.
"""

from __future__ import annotations

import copy
import dataclasses
import itertools
import random
import shutil
import typing as t
from unittest import mock

from ansible_collections.quorum.etcd.plugins.module_utils._core.address import url_host
from ansible_collections.quorum.etcd.plugins.module_utils._core.links import CLOSED, ObservedLink
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import encode
from ansible_collections.quorum.etcd.plugins.module_utils._core.unconfigured_data import (
    ServerAtStoredUrl,
    UnconfiguredData,
)
from ansible_collections.quorum.etcd.tests.unit.decisions.project import Project
from ansible_collections.quorum.etcd.tests.unit.decisions.role_player import Values
from ansible_collections.quorum.etcd.tests.unit.decisions.simulated_hosts import (
    Machine,
    SimulatedHosts,
    WorldWithTls,
    address_of,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import Data, Failed, Host
from ansible_collections.quorum.etcd.tests.unit.simulations.watched_run import KILL, Interruption, WatchedRun

# What becomes of a machine that a new machine replaces in the inventory.
DESTROYED, STOPPED, RUNNING = "destroyed", "stopped", "running"
_MACHINE_COUNT = 30


def name_of(number: int) -> str:
    return f"node{number}.example.com"


class _WorldWithCopies(WorldWithTls):
    """A world in which several machines may have the data of one member."""

    def group(self, cluster: str, config: Data | None = None) -> list[Host]:
        """Return the servers like ``World.group``. A sole voter serves at any address."""
        found = super().group(cluster, config)
        if config is None or config.voters != {config.member}:
            return found
        learners = [host for host in found if host.data and host.data.member != config.member]
        return [*(host for host in super().group(cluster) if host.data is config), *learners]

    def reconnect(self, host: Host, urls: t.Mapping[str, tuple[str, ...]]) -> None:
        """Reconnect only the servers at the new URLs, to which the relay leads."""
        reached = [each for each in self.hosts if each is host or (each.process and each.process.urls in urls.values())]
        with mock.patch.object(self, "hosts", reached):
            super().reconnect(host, urls)

    def has_two_clusters(self) -> bool:
        """Return whether two separate groups of servers can each elect a leader, and accept writes."""
        groups = [
            {peer.name for peer in self._peers(host.data)}
            for host in self.hosts
            if host.process and host.data and self._can_win(host, host.data)
        ]
        return any(first.isdisjoint(second) for first, second in itertools.combinations(groups, 2))


class CloudHosts(SimulatedHosts):
    """Hosts that ask each other through a network with faults.

    :ivar listed: the hosts in the inventory of the present run.
    :ivar has_firewall: whether a firewall keeps new machines from the machines outside the inventory.
    :ivar resolves_old_names: whether new machines resolve the names of the machines outside the inventory.
    :ivar has_started_without_quorum: whether the present run has started a kept disk without a quorum.
    :ivar has_doubled_member: whether the present run has started a member that runs on another machine.
    """

    def __init__(self) -> None:
        super().__init__(_WorldWithCopies(_MACHINE_COUNT, random.Random(0)))
        self.world.shows_silent_peers = True
        self.world.ruined = True  # ``Cloud`` decides which lost writes are a fault
        self.listed: list[Host] = []
        self.has_firewall = False
        self.resolves_old_names = True
        self.has_started_without_quorum = False
        self.has_doubled_member = False

    def run_module(self, name: str, module: str, options: Values, *, check_mode: bool) -> Values:
        host, module = self.world.host(name), module.rpartition(".")[2]
        if module == "restore":
            addresses = options["succession"]["record"]["members"]
            is_found = any(self._ask_from_new_machine(url) not in (None, *self.listed) for url in addresses.values())
            return {"failed": True, "msg": "A member answers.", "remedy": ""} if is_found else {"changed": False}
        if module in ("server", "reconnect") and options.get("phase") != "check":
            self._note_start(host)
        try:
            return super().run_module(name, module, options, check_mode=check_mode)
        except Failed as error:
            return {"failed": True, "msg": str(error), "remedy": ""}

    def _note_start(self, host: Host) -> None:
        if host.data is not None and host.environment is None:
            self.has_started_without_quorum |= not any(map(self.world.healthy, self.listed))
            running_ids = {other.data.member for other in self.world.hosts if other.process and other.data}
            self.has_doubled_member |= host.data.member in running_ids

    def _server_info(self, host: Host, options: Values) -> Values:
        if host.data is not None and host.environment is None:
            self.machines[host.name].kept_disk = UnconfiguredData("3.6.0", servers=self._ask_stored_urls(host.data))
        result = super()._server_info(host, options)
        if host.data is not None and host.process is not None:
            result["server"]["links"] = [
                encode(ObservedLink(member_id, url, "" if self._find_server(url) else CLOSED))
                for member_id, (url,) in host.data.urls.items()
                if member_id != host.data.member
            ]
        return result

    def _ask_stored_urls(self, data: Data) -> tuple[ServerAtStoredUrl, ...]:
        return tuple(
            ServerAtStoredUrl(member_id, "", url, certificate=self.machines[server.name].tls_files["peer.crt"])
            for member_id, (url,) in data.urls.items()
            if (server := self._ask_from_new_machine(url))
        )

    def _find_server(self, url: str) -> Host | None:
        running = (host for host in self.world.hosts if host.process)
        return next(
            (host for host in running if url_host(url) in (name_of(host.number), address_of(host.number))), None
        )

    def _ask_from_new_machine(self, url: str) -> Host | None:
        server = self._find_server(url)
        if server is None or server in self.listed:
            return server
        is_resolved = self.resolves_old_names or url_host(url) == address_of(server.number)
        return server if is_resolved and not self.has_firewall else None


def create_cluster(project: Project, size: int) -> None:
    """Create a cluster on the first machines of a cloud."""
    project.hosts = CloudHosts()
    project.variables.update(etcd_backup_every="off", etcd_remove_missing_members=True)
    project.inventory = _make_inventory(project.hosts.world.hosts[:size])
    project.prepare()


def _make_inventory(hosts: t.Iterable[Host]) -> dict[str, Values]:
    return {
        host.name: {"ansible_host": address_of(host.number), "etcd_address": name_of(host.number)} for host in hosts
    }


@dataclasses.dataclass(frozen=True)
class Job:
    """A run of ``site``.

    :ivar pushes: whether later jobs see the job's changes of the record.
    :ivar dies_at: the round, and the number of the module call in that round, before which the run is killed.
    """

    consents: bool = False
    pushes: bool = True
    dies_at: tuple[int, int] | None = None


class Cloud:
    """The machines of a project from ``create_cluster``. Each job is checked against the promises.

    :ivar is_excused: whether the user has caused harm that no run could see, after which the history proves nothing.
    """

    def __init__(self, project: Project, seed: int = 0) -> None:
        assert isinstance(project.hosts, CloudHosts)
        assert isinstance(project.hosts.world, _WorldWithCopies)
        self.hosts, self.world = project.hosts, project.hosts.world
        self.world.chance = random.Random(seed)
        self.listed = self.hosts.listed = list(map(self.world.host, project.inventory))
        self.is_excused = False
        self._project = project
        self._unused_hosts = iter(self.world.hosts[len(self.listed) :])
        self._recorded_hosts = {host.name for host in self.listed}

    @property
    def serves(self) -> bool:
        return all(map(self.world.healthy, self.listed))

    @property
    def old_machines(self) -> list[Host]:
        return [host for host in self.world.hosts if host.data is not None and host not in self.listed]

    def write(self, count: int) -> None:
        for _write in range(count):
            self.world.write()

    def copy_disk(self, position: int) -> Data | None:
        return copy.deepcopy(self.listed[position].data)

    def replace(self, position: int, disk: Data | None, fate: str = DESTROYED, *, keeps_address: bool = False) -> None:
        """Put a new machine with a disk into the inventory. Only a destroyed machine can pass on its address."""
        old = self.listed[position]
        if fate == DESTROYED or old.environment is None:
            self._destroy(old)
        elif fate == STOPPED:
            self.world.stop(old)
        new = self.world.host(old.name) if keeps_address and fate == DESTROYED else next(self._unused_hosts)
        new.data = copy.deepcopy(disk)
        self.listed[position] = new

    def start_old_machines(self) -> None:
        for host in self.old_machines:
            if host.process is None:
                self.world.start(host)
        assert not self.world.has_two_clusters(), "two clusters with one ID accept writes"

    def run(self, job: Job) -> WatchedRun:
        """Run a job, and assert that it has done no harm."""
        is_consent_false = job.consents and bool(self.old_machines)
        is_original_visible = not self.hosts.has_firewall and any(
            host.process and host.name in self._recorded_hosts for host in self.old_machines
        )
        shown_writes = _list_writes(self.listed)
        self.hosts.has_started_without_quorum = self.hosts.has_doubled_member = False
        run = self._play(job)

        if self.hosts.has_started_without_quorum and is_consent_false:
            assert not is_original_visible, "a copy has started, although an original answers at a recorded address"
            self.is_excused = True
            return run
        assert not self.world.has_two_clusters(), "two clusters with one ID accept writes"
        assert not self.hosts.has_doubled_member, "a member runs on two machines"
        serving = [host for host in self.listed if self.world.healthy(host)]
        if serving:
            lost_writes = {write.value for write in self.world.acknowledged} - _list_writes(serving)
            assert lost_writes.isdisjoint(shown_writes), "an acknowledged write on an observed disk is lost"
            self.is_excused = bool(lost_writes)
            if job.pushes:
                self._recorded_hosts = {host.name for host in serving}
            if not self.hosts.has_started_without_quorum:
                self._destroy_replaced_machines(serving[0])
        return run

    def _play(self, job: Job) -> WatchedRun:
        project = self._project
        project.inventory = _make_inventory(self.listed)
        state, pushed_state = project.directory / ".etcd", project.directory.with_name("pushed")
        shutil.rmtree(pushed_state, ignore_errors=True)
        shutil.copytree(state, pushed_state)
        run = WatchedRun(project, Interruption(KILL, *job.dies_at) if job.dies_at else None)
        run.play({"etcd_old_machines_gone": ["etcd"]} if job.consents else {})
        if not job.pushes:
            shutil.rmtree(state)
            pushed_state.rename(state)
        return run

    def _destroy_replaced_machines(self, serving: Host) -> None:
        """Destroy the stopped machines whose members a quorum has moved or removed, as the guide demands."""
        assert serving.data is not None
        listed_names = {url_host(url) for (url,) in serving.data.urls.values()}
        for host in self.old_machines:
            if host.process is None and name_of(host.number) not in listed_names:
                self._destroy(host)

    def _destroy(self, host: Host) -> None:
        self.world.stop(host)
        self.world.hosts[host.number - 1] = Host(host.number)
        self.hosts.machines[host.name] = Machine()


def _list_writes(hosts: t.Iterable[Host]) -> set[str]:
    return {entry.value for host in hosts if host.data for entry in host.data.log if entry.kind == "write"}
