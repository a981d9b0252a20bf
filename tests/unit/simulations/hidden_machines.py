# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Simulates machines whose data may be hidden from their servers, and servers that modules can query.

The module ``simulation`` provides etcd. This module adds what the collection's modules read on a host.
"""

from __future__ import annotations

import dataclasses
import random
import typing as t
from pathlib import Path
from unittest import mock

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Unreachable
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Desired,
    Member,
    ObservedBackup,
    ObservedData,
    ObservedEndpoint,
    ObservedHost,
    ObservedService,
    Status,
    Versions,
    dataclass_from_mapping,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import data_locations
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import Instance
from ansible_collections.quorum.etcd.plugins.module_utils._instance.observe import _observe_data
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.context import Context, UpdateRequest
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.drain import Drain
from ansible_collections.quorum.etcd.tests.unit.simulations import simulation
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import Data, Host, client_url
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock
from ansible_collections.quorum.etcd.tests.unit.support.fakes import HeldLock

DATA, MOVED = "var/lib/etcd", "data/etcd"
SEGMENT, DATABASE = "member/wal/0000000000000000-0000000000000000.wal", "member/snap/db"


class Machines(simulation.World):
    """Machines whose data may be unmounted, moved or unreadable.

    Their directories are below ``root``, where empty files represent the data.

    * ``elsewhere`` maps a host to the directory and content of its hidden data. The directory is an empty string while
      the disk is not mounted.
    * ``silent`` are the hosts whose servers run but do not respond.
    * ``nameless`` are the hosts whose data cannot be read.
    * ``data_dir`` is the data directory in the inventory.
    * ``backups`` are the snapshots on each host, oldest first.
    """

    def __init__(self, root: Path, numbers: t.Sequence[int], chance: random.Random) -> None:
        super().__init__(0, chance)
        self.root = root
        self.hosts = [Host(number) for number in numbers]
        self.elsewhere: dict[str, tuple[str, Data | None]] = {}
        self.silent: set[str] = set()
        self.nameless: set[str] = set()
        self.data_dir = DATA
        self.backups: dict[str, list[Snapshot]] = {}
        self.clock = 1e9

    def path(self, host: Host, data_dir: str = "") -> str:
        return f"{self.root}/{host.name}/{data_dir or self.data_dir}"

    def _verify(self, leader: Host) -> None:
        """Verify only the acknowledged writes of the leader's cluster, because there may be several clusters."""
        everything = self.acknowledged
        self.acknowledged = [one for one in everything if leader.data and one.cluster == leader.data.cluster]
        try:
            super()._verify(leader)
        finally:
            self.acknowledged = everything

    def unmount(self, host: Host) -> None:
        if host.name not in self.elsewhere:
            self.stop(host)
            self.elsewhere[host.name], host.data = ("", host.data), None

    def mount(self, host: Host) -> None:
        if self.is_unmounted(host.name):
            self.stop(host)
            host.data = self.elsewhere.pop(host.name)[1]

    def is_unmounted(self, host: str) -> bool:
        return self.elsewhere.get(host, ("mounted", None))[0] == ""

    def reinstall(self, host: Host) -> None:
        """Replace a host with a new machine that has the previous data disk, not yet mounted."""
        self.unmount(host)
        self.hosts[self.hosts.index(host)] = Host(host.number)

    def move_by_hand(self, host: Host) -> None:
        self.stop(host)
        if host.data is not None and host.name not in self.elsewhere:
            self.elsewhere[host.name], host.data = (self.path(host, MOVED), host.data), None

    def go_on_with_moved_data(self) -> None:
        """Use data that an operator has moved to the inventory's data directory, as the modules do."""
        for host in self.hosts:
            if host.data is None and self.elsewhere.get(host.name, ("", None))[0] == self.path(host):
                host.data = self.elsewhere.pop(host.name)[1]

    @property
    def hides(self) -> bool:
        unmounted = any(map(self.is_unmounted, self.elsewhere))
        return unmounted or bool(self.silent or self.nameless) or not all(host.reachable for host in self.hosts)

    def show_all(self) -> None:
        for host in self.hosts:
            host.reachable = True
            self.mount(host)
        self.silent.clear()
        self.nameless.clear()

    def observe(self, host: Host) -> ObservedHost:
        observed = super().observe(host)
        data = self.data_of(host, observed)
        local = observed.local
        if host.name in self.silent and local is not None:
            local = ObservedEndpoint(local.endpoint, healthy=False, problem="did not answer within 1.5 s", denied=True)
        backup, *others = self.backups_on(host) or (None,)
        return dataclasses.replace(
            observed, data=data, local=local, clock=self.clock, backup=backup, other_backups=tuple(others)
        )

    def backups_on(self, host: Host) -> tuple[ObservedBackup, ...]:
        """Return the newest snapshot of each cluster on a host."""
        by_cluster: dict[str, list[Snapshot]] = {}
        for taken in reversed(self.backups.get(host.name, ())):
            by_cluster.setdefault(taken.cluster_id, []).append(taken)
        return tuple(
            ObservedBackup(
                newest.path,
                newest.member,
                newest.time,
                newest.revision,
                identity=own[0].trace.identity,
            )
            for own in by_cluster.values()
            for newest in own[:1]
        )

    def data_of(self, host: Host, observed: ObservedHost) -> ObservedData:
        """Return the collection's observation of a host's data, which may miss hidden data."""
        if host.name not in self.elsewhere and host.name not in self.nameless:
            path = (host.environment or {}).get("ETCD_DATA_DIR", self.path(host))
            return dataclasses.replace(observed.data, path=path, wal_path=f"{path}/member/wal")
        there, data = self.elsewhere.get(host.name, ("", None))
        content = {there: data, (host.environment or {}).get("ETCD_DATA_DIR", self.path(host)): host.data}

        def look(path: str, **_options: t.Any) -> ObservedData:
            data = content.get(path)
            if data is None:
                missing = (path,) if self.is_unmounted(host.name) else ()
                return ObservedData(path, f"{path}/member/wal", "empty", missing_mounts=missing)
            shown = super(Machines, self).observe(dataclasses.replace(host, data=data, process=None)).data
            if host.name in self.nameless:
                shown = ObservedData(path, "", "initialised", problem=f"{path} cannot be read: Input/output error.")
            return dataclasses.replace(shown, path=path, wal_path=f"{path}/member/wal")

        for data_dir in (DATA, MOVED):
            path = self.path(host, data_dir)
            for file in (SEGMENT, DATABASE):
                write_or_remove(Path(path, file), there=content.get(path) is not None)
        instance = Instance("etcd", "systemd", "/etc/etcd", self.path(host), "/opt/etcd")
        mounts = mock.patch.object(data_locations, "missing_mounts", return_value=())
        with mock.patch.object(datadir, "observe", look), mounts:
            service, desired = t.cast("t.Any", None), DataDirectories.of(self.path(host))
            return _observe_data(instance, service, observed.files, None, reads_log=True, desired=desired)


def write_or_remove(path: Path, *, there: bool) -> None:
    if there and not path.exists():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch()
    elif not there:
        path.unlink(missing_ok=True)


class Server:
    """A fake client that answers a module's requests from the state of the simulated server."""

    withholds_login = False

    def __init__(self, machines: Machines, url: str) -> None:
        self.machines, self.endpoint = machines, url

    def peer_activity(self, **_options: t.Any) -> dict[str, bool]:
        """Return no activity, because the simulation has no connections."""
        return {}

    def observe(self) -> ObservedEndpoint:
        for host in self.machines.hosts:
            if client_url(host.number) == self.endpoint and host.process is not None:
                return self.machines.observe(host).local or ObservedEndpoint(self.endpoint, healthy=False)
        return ObservedEndpoint(self.endpoint, healthy=False, problem="connection refused")

    def healthy(self, **_limits: float) -> tuple[bool, str]:
        observed = self.observe()
        return observed.healthy, observed.problem

    def status(self, **_limits: float) -> Status:
        return t.cast("Status", self._answer("status"))

    def versions(self, **_limits: float) -> Versions:
        return t.cast("Versions", self._answer("versions"))

    def members(self, **_limits: float) -> tuple[Member, ...]:
        return t.cast("tuple[Member, ...]", self._answer("members"))

    def move_leader(self, _member: str, **_limits: float) -> None:
        raise Unreachable("an election is as good", endpoint=self.endpoint)

    def _answer(self, name: str) -> object:
        answer = getattr(self.observe(), name)
        if answer is None:
            raise Unreachable("no answer", endpoint=self.endpoint)
        return answer


class Machine(FakeClock):
    """The machine of a host, for the modules that stop its server before a reboot and wait for it afterwards."""

    def __init__(self, machines: Machines, host: Host) -> None:
        super().__init__()
        self.machines, self.host = machines, host

    def sleep(self, seconds: float) -> None:
        super().sleep(max(seconds, 1.0))

    def observed(self) -> ObservedService:
        observed = self.machines.observe(self.host).service
        return dataclasses.replace(observed, state="active" if observed.main_pid else "inactive")

    def unit(self) -> str | None:
        return self.host.unit

    def stop(self) -> None:
        self.machines.stop(self.host)

    def start(self) -> None:
        self.machines.start(self.host)

    log_command = "journalctl --unit=etcd"

    def log(self, **_options: t.Any) -> tuple[str, ...]:
        return ()

    def absence(self, desired: Desired, peers: tuple[str, ...], member_id: str = "") -> Drain:
        machines, host = self.machines, self.host
        this = t.cast("t.Any", self)
        unused = t.cast("t.Any", None)
        files = t.cast("t.Any", HostFiles(host))
        context = Context(
            connect=lambda url: t.cast("t.Any", Server(machines, url)),
            check_endpoints=lambda servers, _limit: tuple(t.cast("Server", server).observe() for server in servers),
            reachable=lambda urls, _limit: frozenset(urls),
            clock=this,
            lock=t.cast("t.Any", HeldLock()),
            service=this,
            files=files,
            owner=unused,
            run=lambda *_command, **_options: (0, "running\n", ""),
            observe=lambda _pid: machines.observe(host).process,
            data=lambda _path, _wal: machines.observe(host).data,
            move_aside=unused,
            programs=unused,
            listeners=tuple,
            keepers=unused,
        )
        request = dataclass_from_mapping(UpdateRequest, vars(desired), action="start", peers=peers, member_id=member_id)
        return Drain(context, request)


class HostFiles:
    """The files of an instance."""

    def __init__(self, host: Host) -> None:
        self.host = host

    def environment(self) -> str | None:
        return None if self.host.environment is None else "ETCD_NAME=etcd"

    def release(self) -> str | None:
        return self.host.release

    def read(self, _name: str) -> str | None:
        return None if self.host.bootstrap is None else "ETCD_INITIAL_CLUSTER_STATE=new"
