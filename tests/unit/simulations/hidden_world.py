# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Simulates two clusters with disks, backups and controller directories, parts of which are hidden from runs.

The module ``simulation`` provides etcd. This module adds the other things that affect a run: mounts, restic
repositories, and the directory ``.etcd`` next to an inventory. Any of these can be hidden. Each event calls the
collection's decision functions, and the outcome is then checked against the complete state.

After each event, an hour passes: timers store backups, clients write, and an operator checks the status.
"""

from __future__ import annotations

import base64
import collections
import copy
import dataclasses
import random
import shutil
import tempfile
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot, SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.repository import verify_and_record_store
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.stored_note import note_path
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Desired, ObservedHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.restore_source import find_source
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership import (
    find_cluster_directory,
    with_recorded_ids,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership_evidence import NamedCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_writer import claim
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import cluster_identity
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.maintenance.reboots import Group, Place, plan_reboots
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import (
    BACKUP,
    DESTROY,
    RESTORE,
    USAGE,
    Operation,
    Source,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import Plan, PlanOptions
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import cluster_status
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.table import format_status
from ansible_collections.quorum.etcd.tests.unit.simulations import simulation
from ansible_collections.quorum.etcd.tests.unit.simulations.hidden_machines import DATA, MOVED, Machine, Machines
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import (
    Data,
    Host,
    Killed,
    Run,
    client_url,
    host_name,
    make_desired,
    refusals_by_code,
)
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec
from ansible_collections.quorum.etcd.tests.unit.support.fake_restic import FakeRestic, Repository

Event = tuple[str, int, int]

RULES = {
    "harm": "no run does what would harm a cluster, whatever it sees",
    "refused when seen": "no run does what it would refuse if it saw everything",
    "called lost": "data is not called lost while it is where the inventory says, or on a disk that is not mounted",
    "success": "a run only succeeds if all members serve that it has seen",
    "left down": "a reboot only succeeds if the member is back",
    "one cluster": "the status names each cluster that answers",
    "operations": "an operation is for one cluster",
    "missing mount": "no member begins with new data where a file system is missing",
    "authorities": "no two clusters have the same authorities, unless the run has said so",
    "repository": "only a cluster without backups gets a new repository",
    "restored another": "a restore does not pass over the backups of a former cluster in silence",
}
HOUR = 3600.0


class Site:
    """An inventory with its machines and its directory on the controller. ``key`` is the private key of its CA."""

    def __init__(self, directory: Path, numbers: t.Sequence[int], first: int, chance: random.Random) -> None:
        self.directory = directory
        self.machines = Machines(directory.parent, numbers, chance)
        self.wanted = list(numbers[:first])
        self.key = ""

    def desired(self) -> list[Desired]:
        hosts = [self.machines.host(host_name(number)) for number in self.wanted]
        return [
            make_desired(
                host.number,
                name=f"etcd{host.number % 10}",
                data_dir=self.machines.path(host),
                settings={"ETCD_LISTEN_CLIENT_URLS": client_url(host.number)},
            )
            for host in hosts
        ]

    def reachable(self) -> dict[str, ObservedHost]:
        hosts = [self.machines.host(desired.host) for desired in self.desired()]
        return {host.name: self.machines.observe(host) for host in hosts if host.reachable}

    def cluster(self, observed: t.Mapping[str, ObservedHost]) -> NamedCluster:
        specs = tuple(
            dataclasses.replace(spec(number), name=f"etcd{number % 10}")
            for number in self.wanted
            if host_name(number) in observed
        )
        identity = dataclasses.asdict(cluster_identity(specs, observed))
        return NamedCluster(**identity, cluster="etcd", inventories=("inventory.yml",))


class HiddenWorld:
    """A production and a staging cluster, on which ``play`` applies events that have a kind, a host and a parameter.

    ``broken`` maps each violated rule to a description of the violation. ``decisions`` counts the outcomes of runs.
    """

    def __init__(self, directory: Path, seed: int) -> None:
        self.chance = random.Random(seed)
        self.directory = directory
        self.production = Site(directory / "production", range(1, 5), 3, self.chance)
        self.staging = Site(directory / "staging", range(11, 14), 1, self.chance)
        self.production.directory.mkdir()
        (self.production.directory / "inventory.yml").touch()
        self.place = "/backup/etcd"
        self.repositories: dict[str, Repository] = {}
        self.unmounted_shares: set[str] = set()
        self.remembered: dict[str, dict[str, str]] = {}
        self.stored_in: dict[str, str] = {}
        self.keys = 0
        self.broken: dict[str, str] = {}
        self.decisions: t.Counter[str] = collections.Counter()

    def play(self, history: t.Iterable[Event]) -> None:
        for kind, which, much in history:
            machines = self.production.machines
            host = machines.host(host_name(self.production.wanted[which % len(self.production.wanted)]))
            try:
                getattr(self, f"_{kind}")(host, much)
                self._pass_an_hour()
            except simulation.Broken as harm:
                self._break("harm", str(harm))
                return

    def _break(self, rule: str, how: str) -> None:
        self.broken.setdefault(rule, how)

    # --- what users do ---

    def _site(self, _host: Host, much: int) -> None:
        """Run the playbook site. Some runs are killed, and some may replace members that have lost their data."""
        self._run(self.production, None if much % 3 else much, replace_lost=not much % 4)

    def _slices(self, _host: Host, _much: int) -> None:
        """Run a separate job for each host, with an inventory that lacks the other hosts."""
        everyone = self.production.wanted
        for number in everyone:
            self.production.wanted = [number]
            self._run(self.production)
        self.production.wanted = everyone

    def _grow(self, _host: Host, _much: int) -> None:
        self.production.wanted = [1, 2, 3, 4]
        self._run(self.production)

    def _copy(self, _host: Host, _much: int) -> None:
        """Copy the production directory to start staging, and run the playbook there."""
        if not self.staging.directory.exists():
            shutil.copytree(self.production.directory, self.staging.directory)
        self._run(self.staging)

    def _move_data(self, _host: Host, much: int) -> None:
        """Move the data manually on one machine or on all, update the inventory, and run the playbook."""
        machines = self.production.machines
        if machines.data_dir == DATA:
            for host in [_host] if much % 2 else machines.hosts:
                machines.move_by_hand(host)
            machines.data_dir = MOVED
            self._run(self.production)

    def _move_repository(self, host: Host, much: int) -> None:
        """Move the restic repository. Half of the time the new path is mistyped, and often a host is added."""
        if self.place in self.repositories:
            self.repositories["/backup/etcd-prod"] = self.repositories.pop(self.place)
            self.place = "/backup/etcd-prd" if much % 2 else "/backup/etcd-prod"
            if much % 3:
                self._grow(host, much)

    def _lose_machines(self, _host: Host, much: int) -> None:
        """Replace all machines with empty machines. Half of the time, run the playbook site afterwards."""
        machines = self.production.machines
        machines.hosts = [Host(host.number) for host in machines.hosts]
        machines.elsewhere.clear()
        machines.backups.clear()
        machines.ruined = True
        for host in machines.hosts:
            shutil.rmtree(self.directory / host.name, ignore_errors=True)
        if much % 2:
            self._run(self.production)

    def _reinstall(self, host: Host, much: int) -> None:
        """Reinstall one machine or all, keep their data disks unmounted, and run the playbook."""
        machines = self.production.machines
        for each in [host] if much % 2 else list(machines.hosts):
            machines.reinstall(each)
        self._run(self.production)

    def _operate(self, _host: Host, much: int) -> None:
        """Plan a backup, usage report, destruction or restore, and check that it affects only one cluster."""
        site = self.production
        operations: tuple[Operation, ...] = (BACKUP, USAGE, DESTROY, RESTORE)
        operation = operations[much % 4]
        source = Source("controller", "a snapshot", "/etcd.db", time=site.machines.clock, revision=1)
        options = PlanOptions("etcd", operation=operation, destroy=("etcd",), source=source, allow_data_loss=True)
        run = Run(site.machines, site.desired(), options)
        try:
            made = run.plan()
        except Refused:
            self.decisions["not operated"] += 1
            return
        self.decisions["operated"] += 1
        clusters = {host.data.cluster for host in site.machines.hosts if host.process and host.data and host.reachable}
        if made.turns and len(clusters) > 1:
            self._break("operations", f"{operation} of {', '.join(sorted(clusters))}")

    def _outage(self, _host: Host, _much: int) -> None:
        for host in self.production.machines.hosts:
            self.production.machines.stop(host)
        self._run(self.production)

    def _reboot(self, host: Host, much: int) -> None:
        """Reboot a host. Half of the time, its data disk is not mounted afterwards."""
        machines = self.production.machines
        was_healthy = machines.healthy(host)
        desired = next(one for one in self.production.desired() if one.host == host.name)
        peers = tuple(client_url(number) for number in self.production.wanted if number != host.number)
        machine = Machine(machines, host)
        cluster = (Group("cluster etcd"),)
        places = [Place(name, name, name, cluster, observed) for name, observed in self.production.reachable().items()]
        planned = plan_reboots(places, (host.name,))
        if host.name not in planned.steps:
            self.decisions["not rebooted"] += 1
            return
        try:
            left = machine.absence(desired, peers).begin()
            machines.stop(host)
            if much % 2:
                machines.unmount(host)
            if host.enabled:
                machines.start(host)
            machine.absence(desired, peers, left.member_id).end("one")
        except QuorumError:
            self.decisions["not back"] += 1
            return
        self.decisions["back"] += 1
        if was_healthy and not machines.healthy(host):
            self._break("left down", f"{host.name} is down after its reboot")

    def _restore_latest(self, _host: Host, _much: int) -> None:
        """Select the newest backup on the hosts, and check that no other cluster's backup is ignored."""
        site = self.production
        observed = site.reachable()
        if not observed:
            return
        copies = str(site.directory / ".etcd/backups/etcd")
        source = find_source("latest", "etcd", observed, [copies], site.cluster(observed))
        if not source.kind:
            self.decisions["not restored"] += 1
            return
        self.decisions["restored"] += 1
        kept = [taken for host in observed for taken in site.machines.backups.get(host, ()) if taken.revision]
        unnamed = {
            taken.cluster_id for taken in kept if taken.cluster_id not in f"{source} {source.cluster.identity.ids}"
        }
        if unnamed:
            self._break("restored another", f"{source} is restored, and the keys of {unnamed} are not")

    def _restore(self, _host: Host, _much: int) -> None:
        """Fetch a backup from the repository, and check that no other cluster's backup is silently ignored."""
        site = self.production
        observed = site.reachable()
        if not observed:
            return
        cluster = site.cluster(observed)
        path = str(site.directory / ".etcd/pki/etcd")
        try:
            own = with_recorded_ids(cluster, find_cluster_directory(path, cluster)[0])
            source = find_source("restic", "etcd", observed, [str(site.directory / ".etcd/backups/etcd")], own)
            repository = FakeRestic(self.repositories, self.place, source.wanted)
            others = repository.list_other_clusters()
            with tempfile.TemporaryDirectory(dir=self.directory) as directory:
                taken = repository.fetch(directory)
        except (QuorumError, SnapshotError):
            self.decisions["not restored"] += 1
            return
        self.decisions["restored"] += 1
        known = {*taken.ids, *(cluster_id for other in others for cluster_id in other.identity.ids)}
        passed_over = {each.cluster_id for each in self.repositories[self.place].snapshots if each.revision} - known
        if passed_over:
            self._break("restored another", f"{taken.cluster_id} is restored, and the keys of {passed_over} are not")

    # --- what is hidden, and found again ---

    def _hide(self, host: Host, much: int) -> None:
        machines = self.production.machines
        hide = (
            lambda: setattr(host, "reachable", False),
            lambda: machines.unmount(host),
            lambda: machines.silent.add(host.name),
            lambda: machines.nameless.add(host.name),
            lambda: self.unmounted_shares.add(host.name),
            self._hide_directory,
        )
        hide[much % len(hide)]()

    def _hide_directory(self) -> None:
        """Hide the directory ``.etcd``, as in a fresh clone of a git repository that ignores it."""
        kept, hidden = self.production.directory / ".etcd", self.directory / "hidden"
        if kept.exists() and not hidden.exists():
            kept.rename(hidden)

    def _show(self, _host: Host, _much: int) -> None:
        self.production.machines.show_all()
        self.unmounted_shares.clear()
        hidden, kept = self.directory / "hidden", self.production.directory / ".etcd"
        if hidden.exists() and not kept.exists():
            hidden.rename(kept)

    # --- runs ---

    def _run(self, site: Site, budget: int | None = None, *, replace_lost: bool = False, again: bool = True) -> None:
        """Run the playbook for an inventory."""
        machines = site.machines
        this = Run(machines, site.desired(), PlanOptions("etcd", replace_lost=replace_lost), budget)
        observed = site.reachable()
        if not observed:
            return
        try:
            made = this.plan()
        except Refused as refusal:
            self.decisions["refused"] += 1
            self._verify_losses(site, refusal)
            return
        self.decisions[made.kind] += 1
        self._verify_seen(site, made)
        for step in (step for turn in made.turns for step in turn.steps):
            if step.starts_new_member and machines.is_unmounted(step.host):
                self._break("missing mount", f"{step.host}: {step.reason}")
            if step.remove and machines.elsewhere.get(step.host, ("", None))[1] is not None:
                self._break("called lost", f"{step.host} is replaced: {step.reason}")
        try:
            self._use_directory(site, site.cluster(observed))
        except QuorumError:
            self.decisions["asked"] += 1
            return
        machines.go_on_with_moved_data()
        try:
            this.carry_out(made)
        except Killed:
            return
        down = [host for host in observed if not machines.healthy(machines.host(host))]
        if made.kind == "cold-start" and not this.failed and again:
            self._run(site, again=False)  # a run with a quorum plans for the rest
        elif down and not this.failed:
            self._break("success", f"{made.kind}, and {', '.join(down)} is down")

    def _verify_losses(self, site: Site, refusal: Refused) -> None:
        """Check that no data that a refusal reports as lost is in the inventory's data directory."""
        for host in refusals_by_code(refusal).get("member-data-lost", ()):
            there = site.machines.elsewhere.get(host, ("", None))[0]
            if there.endswith(site.machines.data_dir):
                self._break("called lost", f"{host} has its data in {there}")

    def _verify_seen(self, site: Site, made: Plan) -> None:
        """Check that a bootstrap would not be refused if nothing were hidden."""
        if made.kind not in ("bootstrap", "resume") or not site.machines.hides:
            return
        everything = copy.deepcopy(site.machines)
        everything.show_all()
        try:
            Run(everything, site.desired(), PlanOptions("etcd")).plan()
        except Refused as refusal:
            self._break("refused when seen", f"{made.kind}, but {refusals_by_code(refusal)}")

    def _use_directory(self, site: Site, cluster: NamedCluster) -> None:
        """Find or create the cluster's TLS directory and CA, and check that no CA is silently shared."""
        path = str(site.directory / ".etcd/pki/etcd")

        def accepts(directory: str) -> bool:
            file = Path(directory, "ca.key")
            return bool(site.key) and file.exists() and file.read_text() == site.key

        own, shared = find_cluster_directory(
            path, cluster, accepts, is_used=lambda directory: Path(directory, "ca.key").exists()
        )
        authority = Path(own, "ca.key")
        if not authority.exists():
            self.keys += 1
            authority.parent.mkdir(parents=True, exist_ok=True)
            authority.write_text(f"key {self.keys}")
        endpoints = ",".join(client_url(number) for number in site.wanted)
        Path(own, "etcdctl.env").write_text(f"ETCDCTL_CACERT={own}/ca.crt\nETCDCTL_ENDPOINTS={endpoints}\n")
        claim(own, cluster)
        site.key = authority.read_text()
        others = [other for other in (self.production, self.staging) if other is not site]
        if not shared and any(other.key == site.key for other in others):
            self._break("authorities", f"{site.directory.name} has {site.key} of the other cluster")

    # --- an hour later ---

    def _pass_an_hour(self) -> None:
        machines = self.production.machines
        machines.clock += HOUR
        for host in machines.hosts:
            if machines.healthy(host) and host.enabled and host.data is not None:
                self._back_up(host, host.data)
        machines.write()
        self._look()

    def _back_up(self, host: Host, data: Data) -> None:
        """Store a snapshot on the host and in the repository, as the backup timer does."""
        directory = self.directory / host.name
        directory.mkdir(exist_ok=True)
        machines, cluster = self.production.machines, data.cluster
        share = {} if host.name in self.unmounted_shares else self.repositories
        restic = FakeRestic(share, self.place)
        keys = Keys(None if host.name in machines.silent else self.remembered.setdefault(cluster, {}))
        try:
            with verify_and_record_store(restic, t.cast("t.Any", keys), note_path(str(directory), "etcd", "/etc/etcd")):
                writes = sum(entry.kind == "write" for entry in data.log)
                urls = {f"etcd{number}": list(urls) for number, urls in enumerate(data.urls.values(), start=1)}
                taken = Snapshot(
                    "", "etcd", cluster, host.name, "3.6.16", writes, self.production.machines.clock, 1, members=urls
                )
                self.production.machines.backups.setdefault(host.name, []).append(taken)
                share[self.place].snapshots.append(taken)
        except SnapshotError:
            self.decisions["not stored"] += 1
            return
        self.decisions["stored"] += 1
        if restic.created and cluster in self.stored_in:
            how = f"{host.name} creates one at {self.place}, and the backups are in {self.stored_in[cluster]}"
            self._break("repository", how)
        self.stored_in.setdefault(cluster, self.place)

    def _look(self) -> None:
        """Check that the status table names every cluster that responds."""
        site = self.production
        observed = site.reachable()
        names = {desired.host: desired.name for desired in site.desired()}
        absent = {host: "is unreachable" for host in names if host not in observed}
        status = cluster_status("etcd", observed, absent, names)
        text = format_status(status, self.production.machines.clock)
        answers = [host.local.status for host in observed.values() if host.local is not None]
        clusters = {answer.cluster_id for answer in answers if answer is not None}
        unnamed = sorted(cluster for cluster in clusters if cluster not in text)
        if unnamed:
            self._break("one cluster", f"{text.splitlines()[0]}, but there is {', '.join(unnamed)}, too")


class Keys:
    """A fake etcdctl for a member's keys. ``keys`` is ``None`` if the member does not respond."""

    def __init__(self, keys: dict[str, str] | None) -> None:
        self.keys = keys

    def run_etcdctl(self, command: str, *words: str) -> t.Any:
        if self.keys is None:
            raise SnapshotError("no answer")
        if command == "put":
            self.keys[words[0]] = words[1]
        found = {key: value for key, value in self.keys.items() if key.startswith(words[1])}
        return {"kvs": [{"key": encoded(key), "value": encoded(value)} for key, value in found.items()]}


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()
