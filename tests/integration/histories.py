# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the collection's code against real clusters on loopback, and inject failures into the runs and the clusters.

A run does in this process what the role and the action plugins do: it observes each host, makes a plan, and executes
the turns. An effect is one change on a host, such as writing a file or starting a server. A run can be killed before
any effect, at a different point on each host.

Servers are killed, and disks are lost and return, while a separate writer records the acknowledged writes. After each
run, ``Site`` verifies the invariants.
"""

from __future__ import annotations

import contextlib
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import threading
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import check_endpoints
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.lock import Lock
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import quorum
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Desired, ObservedEndpoint, ObservedHost
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir as _datadir
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.containers import ReleaseBinaries
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import (
    BOOTSTRAP,
    ENVIRONMENT,
    PREVIOUS,
    Files,
)
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.procfile import ProcfileService
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import Instance, build_connect_function
from ansible_collections.quorum.etcd.plugins.module_utils._instance.observe import Query, observe
from ansible_collections.quorum.etcd.plugins.module_utils._machine import process as _process
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.context import Context
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.relay import find_reachable_urls
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.update import ServerUpdate
from ansible_collections.quorum.etcd.plugins.module_utils._unmanaged.supervisors import SupervisorControl
from ansible_collections.quorum.etcd.plugins.modules.server import build_request, server_spec
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.parse import parse_member_spec
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.validation.validate_cluster import check_cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.planned_cluster import (
    collect_members,
    list_other_voters_client_urls,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import HostPlan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import (
    AbsentHost,
    Plan,
    PlanOptions,
    Step,
    plan,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._turn.module_calls import Timing, generate_step_calls
from ansible_collections.quorum.etcd.tests.integration.support import eventually, free_port, release, write_runner

WRITER = Path(__file__).resolve().parents[1] / "lab" / "writer.py"
WRITER_LIFETIME_SECONDS = 1800  # only ends the writer of a killed test; on a busy computer, a history takes minutes
QUICK = {"heartbeat-interval": 50, "election-timeout": 250, "unsafe-no-fsync": True}
DEFAULTS = {name: option.get("default") for name, option in server_spec()["argument_spec"].items()}
RUNS = 6  # in the worst case, each run only fixes one kind of failure


class Broken(AssertionError):
    """A guarantee was violated."""


# --- runs that are killed -----------------------------------------------------------------------------------------


class Killed(BaseException):
    """The run was killed on this host. Its effects so far remain, and nothing is cleaned up."""


class EffectBudget:
    """The number of effects that one or more hosts may still have.

    ``on_exceeded`` is called just before an effect that exceeds the budget.
    """

    def __init__(self, effects: int, on_exceeded: t.Callable[[], None]) -> None:
        self._left = effects
        self._on_exceeded = on_exceeded
        self._lock = threading.Lock()

    def spend(self) -> None:
        with self._lock:
            self._left -= 1
        if self.exceeded:
            self._on_exceeded()

    @property
    def exceeded(self) -> bool:
        return self._left < 0


def raise_killed() -> None:
    raise Killed


def once(act: t.Callable[[], None]) -> t.Callable[[], None]:
    """Return a function that calls ``act`` only on its first call."""
    acts = [act]
    return lambda: acts.pop()() if acts else None


class KillableService(ProcfileService):
    """A service whose effects count against a budget. A restart counts as two."""

    budget: EffectBudget | None = None

    def _spend(self) -> None:
        if self.budget is not None:
            self.budget.spend()

    def write_unit(self, unit: str | None) -> bool:
        self._spend()
        return super().write_unit(unit)

    def start(self) -> None:
        self._spend()
        super().start()

    def stop(self) -> None:
        self._spend()
        super().stop()


_WRITES = {
    "write_environment", "write_bootstrap", "write_etcdctl", "select_release", "drop_bootstrap", "save_previous",
    "roll_back", "drop_previous",
}  # fmt: skip


class KillableFiles(Files):
    """Files whose changes count against a budget."""

    budget: EffectBudget | None = None

    def __getattribute__(self, name: str) -> t.Any:
        if name in _WRITES and self.budget is not None:
            self.budget.spend()
        return super().__getattribute__(name)


class KillableLock(Lock):
    """A cluster lock that is not released if the run was killed."""

    budget: EffectBudget | None = None

    def release(self) -> None:
        if self.budget is None or not self.budget.exceeded:
            super().release()


class KillPoint(t.NamedTuple):
    """Where a run is killed: the turn, and the number of effects on each host by then."""

    turn: int
    effects: tuple[int, ...]


class Result(t.NamedTuple):
    """The result of a run. ``kind`` is the kind of the plan, ``refused``, or ``killed``."""

    kind: str
    plan: Plan | None = None
    refusal: str = ""
    failures: t.Mapping[str, QuorumError] = {}


class Task(t.NamedTuple):
    """A host's part of a turn."""

    step: Step
    desired: Desired
    peers: t.Sequence[str]
    budget: EffectBudget | None
    gate_timeout: float
    simultaneous: bool


# --- the writer ---------------------------------------------------------------------------------------------------


class Writer:
    """``tests/lab/writer.py`` in a separate process, which shares no code with the collection."""

    def __init__(self, file: Path, urls: t.Sequence[str]) -> None:
        self.file = file
        self.urls = list(urls)
        with file.with_suffix(".out").open("wb") as output:
            self._process = subprocess.Popen(
                [sys.executable, str(WRITER), "run", str(file), *self.urls, f"--life={WRITER_LIFETIME_SECONDS}"],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.STDOUT,
            )

    @property
    def acknowledged(self) -> int:
        return self.file.read_text().count("\nack ") if self.file.exists() else 0

    def wait_for(self, more: int) -> None:
        """Wait until ``more`` further writes are acknowledged.

        :raises RuntimeError: the writer has already exited.
        :raises TimeoutError: the writes were not acknowledged in time.
        """
        if self._process.poll() is not None:
            raise RuntimeError(f"the writer has exited with status {self._process.returncode}")
        goal = self.acknowledged + more
        eventually(lambda: self.acknowledged >= goal, why=f"{more} writes were not acknowledged")

    def stop(self) -> None:
        self._process.terminate()
        self._process.wait(10)

    def close(self) -> None:
        self._process.kill()
        self._process.wait(10)

    def verify(self) -> int:
        """Read back all writes that have been acknowledged so far, and return their number.

        :raises Broken: an acknowledged write is missing.
        """
        until = self.file.with_name(f"{self.file.name}.until")
        shutil.copyfile(self.file, until)
        done = subprocess.run(
            [sys.executable, str(WRITER), "verify", str(until), *self.urls, "--json"],
            capture_output=True,
            text=True,
            check=False,
        )
        if not done.stdout:
            raise Broken(f"nothing could be read back: {done.stderr}")
        verdict = json.loads(done.stdout.splitlines()[0])
        if verdict["lost"]:
            raise Broken(f"{verdict['lost']} of {verdict['acknowledged']} acknowledged writes lost: {verdict}")
        return int(verdict["acknowledged"])


# --- hosts and their cluster --------------------------------------------------------------------------------------


class Site:
    """Hosts n1, n2, … of one cluster in one directory, with their settings, runs and failures.

    ``detached`` are disks that were taken from their hosts, in the state of that moment. ``recreated`` are hosts that
    have started with a new disk under their old identity since the cluster was last complete: their previous data is
    lost.
    """

    def __init__(self, directory: Path, version: str, size: int = 3) -> None:
        self.directory = directory
        self.version = version
        self.names = [f"n{number}" for number in range(1, size + 1)]
        self.settings: dict[str, t.Any] = dict(QUICK)
        self.disk = "data"
        self.detached: dict[str, Path] = {}
        self.recreated: set[str] = set()
        self.events: list[str] = []
        self._ports = {name: (free_port(), free_port()) for name in self.names}
        self._made = 0
        directory.mkdir(parents=True, exist_ok=True)
        self._runner = write_runner(directory)
        self.writer = Writer(directory / "writer.log", self.urls())

    def urls(self) -> list[str]:
        return [f"http://127.0.0.1:{client}" for client, _peer in self._ports.values()]

    def file(self, host: str, name: str) -> Path:
        return self.directory / host / name

    def data(self, host: str) -> Path:
        return self.directory / host / self.disk

    def service(self, host: str, budget: EffectBudget | None = None) -> KillableService:
        service = KillableService(str(self.directory), host, run_command, str(self._runner))
        service.budget = budget
        return service

    # --- what a run does ---

    def specs(self) -> dict[str, MemberSpec]:
        found = {}
        for host, (client, peer) in self._ports.items():
            config = self.directory / host
            variables = {
                "cluster": "etcd",
                "name": host,
                "address": "127.0.0.1",
                "client_port": client,
                "peer_port": peer,
                "version": self.version,
                "settings": self.settings,
                "deployment": "procfile",
                "install": "existing",
                "release": str(release(self.version)),
                "service": host,
                "config_dir": str(config),
                "data_dir": str(self.data(host)),
                "unit": f"{host}: set -a; . {config}/etcd.env; if [ -f {config}/bootstrap.env ]; then "
                f". {config}/bootstrap.env; fi; exec {config}/release/etcd",
            }
            spec, errors = parse_member_spec(host, "here", variables)
            if spec is None:
                raise ValueError(errors)
            found[host] = spec
        errors = check_cluster(tuple(found.values()))
        if errors:
            raise ValueError(errors)
        return found

    def instance(self, host: str) -> Instance:
        return Instance(
            service=host,
            deployment="procfile",
            config_dir=str(self.directory / host),
            data_dir=str(self.data(host)),
            release_dir=str(release(self.version).parent),
            procfile_dir=str(self.directory),
            runner=str(self._runner),
        )

    def observe(self, hosts: t.Iterable[str]) -> dict[str, ObservedHost]:
        def observe_host(host: str) -> ObservedHost:
            instance = self.instance(host)
            connect, log = (
                build_connect_function(instance, Connection(), run_command),
                self.data(host) / "member" / "wal",
            )
            return observe(instance, Query(wal_dir=str(log)), run=run_command, connect=connect)

        hosts = list(hosts)
        with ThreadPoolExecutor() as pool:
            return dict(zip(hosts, pool.map(observe_host, hosts)))

    def plan(self, absent: t.Sequence[str] = ()) -> tuple[Plan, Cluster]:
        """Observe the hosts that are not ``absent``, and return the plan and the observed cluster.

        :raises Refused: a preflight check failed.
        """
        specs = {host: spec for host, spec in self.specs().items() if host not in absent}
        cluster = Cluster(
            name="etcd",
            specs=tuple(specs.values()),
            observed=self.observe(specs),
            absent=tuple(AbsentHost(host, host, "is unreachable") for host in absent),
            others=(),
        )
        made = plan(tuple(map(desired_member, cluster.specs)), cluster.observed, cluster.absent, PlanOptions("etcd"))
        return made, cluster

    def run(
        self,
        *,
        absent: t.Sequence[str] = (),
        kill_point: KillPoint | None = None,
        shared_budget: EffectBudget | None = None,
        gate_timeout: float = 20.0,
    ) -> Result:
        """Run once, without checks. All hosts share ``shared_budget``."""
        try:
            made, cluster = self.plan(absent)
        except Refused as refusal:
            if not refusal.remedy:
                raise Broken(f"a refusal without a remedy: {refusal}") from None
            return Result("refused", refusal=str(refusal))
        self._verify_plan(made, cluster)
        desired = {spec.host: desired_member(spec) for spec in cluster.specs}
        failures: dict[str, QuorumError] = {}
        for number, turn in enumerate(made.turns):
            budgets: dict[str, EffectBudget] = {}
            if shared_budget is not None:
                budgets = dict.fromkeys(desired, shared_budget)
            if kill_point is not None and kill_point.turn == number:
                budgets = {
                    host: EffectBudget(effects, raise_killed) for host, effects in zip(self.names, kill_point.effects)
                }
            tasks = [
                Task(
                    step,
                    desired[step.host],
                    list_other_voters_client_urls(
                        desired[step.host], made, cluster, collect_members(cluster, desired.values())
                    ),
                    budgets.get(step.host),
                    gate_timeout,
                    turn.is_simultaneous(step),
                )
                for step in turn.steps
            ]
            if failures:
                failures.update({task.step.host: Refused("was left as it was") for task in tasks})
            elif self._take(tasks, failures):
                return Result("killed", made)
        return Result(made.kind, made, failures=failures)

    def _take(self, tasks: t.Sequence[Task], failures: dict[str, QuorumError]) -> bool:
        """Execute one turn on all its hosts, and return whether the run was killed."""

        def call(task: Task, phase: str) -> bool:
            with contextlib.ExitStack() as connections:
                try:
                    self._turn(task, phase, connections).run()
                except QuorumError as error:
                    failures[task.step.host] = error
                except Killed:
                    return True
            return False

        def everywhere(phase: str) -> bool:
            left = [task for task in tasks if task.step.host not in failures]
            with ThreadPoolExecutor(max_workers=5) as forks:
                return any(list(forks.map(lambda task: call(task, phase), left)))

        # Cover both cases: a run with a fork for every host, and a run with fewer forks, which needs two phases.
        if len(tasks) == 1 or len(self.events) % 2:
            return everywhere("turn")
        return everywhere("start") or everywhere("wait")

    def _turn(self, task: Task, phase: str, connections: contextlib.ExitStack) -> ServerUpdate:
        def connecting(url: str) -> Client:
            client = connect(url, Connection())
            connections.callback(client.close)
            return client

        step, desired = task.step, task.desired
        files = KillableFiles(desired.config_dir)
        files.budget = task.budget
        lock = KillableLock(f"{step.host} in run {len(self.events)}", time.monotonic)
        lock.budget = task.budget
        service = self.service(step.host, task.budget)
        world = Context(
            service=service,
            files=files,
            owner=Owner.current(),
            run=run_command,
            connect=connecting,
            check_endpoints=lambda clients, timeout: check_endpoints(clients, timeout=timeout),
            observe=_process.observe,
            data=lambda path, wal_path: _datadir.observe(path, wal_path=wal_path),
            move_aside=lambda path: _datadir.move_aside(path, now=time.time()),
            clock=time,
            reachable=find_reachable_urls,
            programs=ReleaseBinaries(None, run_command),
            lock=lock,
            listeners=_process.listeners,
            keepers=SupervisorControl(service, run_command),
        )
        plan = HostPlan(
            desired,
            {"ETCDCTL_API": "3", "ETCDCTL_ENDPOINTS": ",".join(desired.client_urls)},
            tuple(task.peers),
            server={"data_dir": desired.data_dir, "gate_timeout": task.gate_timeout, "start_timeout": 30.0},
        )
        call = next(generate_step_calls(plan, step, Timing(task.simultaneous, phase)))
        # The role repeats a call that returns early. This is the only call, so it must wait until the end.
        request = build_request({**DEFAULTS, **call.options, "return_after": 0.0})
        return ServerUpdate(world, request, phase=phase)

    # --- invariants ---

    def formed(self) -> list[str]:
        """Return the hosts whose members have finished joining."""
        return [
            host
            for host in self.names
            if self.file(host, ENVIRONMENT).exists() and not self.file(host, BOOTSTRAP).exists()
        ]

    def with_data(self) -> list[str]:
        """Return the hosts that have a WAL, and update ``detached`` and ``recreated``."""
        found = [host for host in self.names if any(self.data(host).glob("member/wal/*.wal"))]
        for host in set(found) & set(self.detached):
            del self.detached[host]
            self.recreated.add(host)
        return found

    def last_index(self, host: str) -> int:
        """Return the last index in a host's WAL, or 0 if there is no WAL."""
        return _datadir.observe(str(self.data(host)), last_index=True).last_index or 0

    @property
    def minority(self) -> int:
        """The number of disks that a cluster of this size can lose."""
        return (len(self.names) - 1) // 2

    def damaged(self) -> set[str]:
        self.with_data()
        return self.detached.keys() | self.recreated

    def _verify_plan(self, made: Plan, cluster: Cluster) -> None:
        hosts = [step.host for turn in made.turns for step in turn.steps]
        if len(hosts) != len(set(hosts)):
            raise Broken(f"a host acts twice: {made}")
        if (made.kind == "nothing") != (not made.turns):
            raise Broken(f"nothing, with turns: {made}")
        if made.kind in ("bootstrap", "resume") and self.formed():
            raise Broken(f"{made.kind} over formed members {self.formed()}")
        if made.kind == "bootstrap" and (
            cluster.absent or any(one.data.initialised for one in cluster.observed.values())
        ):
            raise Broken("bootstrapped over data, or without having looked everywhere")

    def verified_run(self, **how: t.Any) -> Result:
        """Run, and verify what must hold after a run of this kind."""
        whole = not how
        lost = len(self.with_data()) < quorum(len(self.names)) and bool(self.formed())
        before = self._fingerprint()
        result = self.run(**how)
        text = result.refusal or (
            "; ".join(f"{step.action} {step.host} ({step.reason})" for turn in result.plan.turns for step in turn.steps)
            if result.plan
            else ""
        )
        kind = result.plan.kind if result.plan else ""
        shown = how.get("kill_point") or how.get("absent") or ""
        failures = {host: str(error) for host, error in result.failures.items()} or ""
        self.note(f"run {shown} → {kind} {result.kind} {failures}\n    {text}")
        if lost and result.kind != "refused":
            raise Broken(f"less data than a quorum, and {result.kind}")
        if result.kind == "refused":
            if self._fingerprint() != before:
                raise Broken("a refusal changed something")
            if whole and not self.damaged():
                raise Broken(f"refused, and nothing was lost: {result.refusal}")
        elif whole:
            if not result.failures:
                self.verify_serves(result)
            elif not self._found_recovered(result):
                raise Broken(f"failed with nothing in its way: {failures}")
        return result

    def _found_recovered(self, result: Result) -> bool:
        """Return whether all failures are harmless refusals, because the member regained its quorum during the turn."""
        return all(
            isinstance(error, Refused) and error.remedy.startswith("Run again: the members are then")
            for error in result.failures.values()
        )

    def _fingerprint(self) -> dict[str, t.Any]:
        """Return the content of all files that runs write, by path."""
        found: dict[str, t.Any] = {}
        for host in self.names:
            config = self.directory / host
            for path in sorted(config.iterdir()) if config.is_dir() else ():
                found[str(path)] = path.read_text() if path.is_file() else os.path.islink(path) and os.readlink(path)
        return found

    def check_endpoints(self) -> dict[str, ObservedEndpoint]:
        clients = [connect(url, Connection()) for url in self.urls()]
        try:
            return dict(zip(self.names, check_endpoints(clients, timeout=1.0)))
        finally:
            for client in clients:
                client.close()

    def verify_serves(self, result: Result) -> None:
        """Verify that all members with data are healthy and in one cluster, and that no acknowledged write is lost."""
        expected = set(self.with_data())

        def unhealthy() -> set[str]:
            return expected - {host for host, observed in self.check_endpoints().items() if observed.healthy}

        eventually(lambda: not unhealthy(), why=f"unhealthy after {result}")
        clusters = {
            observed.status.cluster_id for observed in self.check_endpoints().values() if observed.status is not None
        }
        if len(clusters) != 1:
            raise Broken(f"not one cluster: {clusters}")
        self.writer.wait_for(3)
        self.writer.verify()
        if result.kind == "nothing":
            self.recreated.clear()
            if expected != set(self.names):
                raise Broken(f"nothing to do, and only {expected} have data")
            left = [
                str(self.file(host, name))
                for host in self.names
                for name in (BOOTSTRAP, PREVIOUS)
                if self.file(host, name).exists()
            ]
            if left:
                raise Broken(f"nothing to do, and there is {left}")

    def run_until_stable(self) -> None:
        """Return all disks, and run without failures until nothing is left to do."""
        for host in list(self.detached):
            self.bring_back(host)
        for _number in range(RUNS):
            if self.verified_run().kind == "nothing":
                return
        raise Broken(f"not stable after {RUNS} runs")

    # --- failures of hosts ---

    def note(self, what: str) -> None:
        self.events.append(what)

    def kill(self, host: str) -> None:
        """Kill the host's etcd, and wait until its runner has exited, too."""
        service = self.service(host)

        def gone() -> bool:
            observed = service.observed()
            if observed.main_pid:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(observed.main_pid, signal.SIGKILL)
            return observed.state == "inactive"

        # The runner may not have started etcd yet.
        eventually(gone, why=f"{host} still runs")

    def outage(self) -> None:
        for host in self.names:
            self.kill(host)

    def wipe(self, host: str, *, mounted: bool = True) -> None:
        """Kill a server, and detach its disk. If ``mounted`` is set, an empty disk takes its place."""
        self.kill(host)
        if host in self.with_data():
            self._made += 1
            self.detached[host] = self.directory / f"disk{self._made}"
            self.data(host).rename(self.detached[host])
        elif self.data(host).exists():
            shutil.rmtree(self.data(host))
        if mounted:
            self.data(host).mkdir(mode=0o700, parents=True, exist_ok=True)

    def bring_back(self, host: str) -> None:
        """Attach the detached disk again."""
        self.kill(host)
        if host in self.with_data():
            return  # the host has started with another disk in the meantime
        if self.data(host).exists():
            shutil.rmtree(self.data(host))
        self.detached.pop(host).rename(self.data(host))

    def can_start_without_data_and_peers(self, host: str) -> bool:
        """Return whether a host still has the files with which its server founds a cluster."""
        if not all(self.file(host, name).exists() for name in (BOOTSTRAP, ENVIRONMENT, "release")):
            return False
        return "ETCD_INITIAL_CLUSTER_STATE=new" in self.file(host, BOOTSTRAP).read_text().splitlines()

    def start_with_a_new_disk(self, host: str) -> None:
        """Start the server with an empty disk and the files of its first start, and kill it once it has a log."""
        self.service(host).start()
        eventually(lambda: self.last_index(host) == len(self.names), why=f"{host} did not start with a new disk")
        self.kill(host)

    def close(self) -> None:
        self.writer.close()
        for host in self.names:
            with contextlib.suppress(QuorumError, TimeoutError):
                self.kill(host)
                self.service(host).stop()


def run_command(args: list[str], **options: t.Any) -> tuple[int, str, str]:
    done = subprocess.run(args, cwd=options.get("cwd"), capture_output=True, text=True, check=False)
    return done.returncode, done.stdout, done.stderr


# --- random histories ---------------------------------------------------------------------------------------------

TROUBLES = ("kill", "outage", "wipe", "wipe", "return", "recreated", "setting", "setting")
RUNS_OF_A_KIND = ("run", "run", "killed", "killed", "crash", "limit")


class History:
    """Random failures of a site, drawn from a seed. Only the timing varies."""

    def __init__(self, site: Site, seed: int) -> None:
        self.site = site
        self.chance = random.Random(seed)

    def play(self, length: int) -> None:
        """Bootstrap the cluster, often with interruptions, and then alternate between runs and failures.

        :raises Broken: a guarantee was violated, or the cluster is not healthy in the end.
        """
        for _number in range(self.chance.randint(0, 3)):
            self._killed()
            self._cause_trouble()
        for _number in range(length):
            getattr(self, f"_{self.chance.choice(RUNS_OF_A_KIND)}")()
            for _trouble in range(self.chance.randint(1, 2)):
                self._cause_trouble()
        self.site.run_until_stable()

    def _host(self) -> str:
        return self.chance.choice(self.site.names)

    # --- runs ---

    def _run(self) -> None:
        self.site.verified_run()

    def _killed(self) -> None:
        """Kill a run at a random point, which lets about half of the hosts finish.

        A bootstrap has about ten effects on each host, and a restart has about five.
        """
        effects = tuple(self.chance.choice((self.chance.randint(0, 10), 12)) for _host in self.site.names)
        self.site.verified_run(kill_point=KillPoint(self.chance.choice((0, 0, 0, 1, 2)), effects))

    def _crash(self) -> None:
        """Kill a member during a run. The run is allowed to fail."""
        host, effects = self._host(), self.chance.randint(0, 12)
        self.site.note(f"kill {host} after {effects} effects of")
        self.site.verified_run(
            shared_budget=EffectBudget(effects, once(lambda: self.site.kill(host))), gate_timeout=2.0
        )

    def _limit(self) -> None:
        if len(self.site.names) > 1:
            self.site.verified_run(absent=[self._host()], gate_timeout=2.0)

    # --- troubles ---

    def _cause_trouble(self) -> None:
        getattr(self, f"_{self.chance.choice(TROUBLES)}")()

    def _kill(self) -> None:
        host = self._host()
        self.site.note(f"kill {host}")
        self.site.kill(host)

    def _outage(self) -> None:
        self.site.note("outage")
        self.site.outage()

    def _wipe(self) -> None:
        """Wipe a random disk. Only wipe a majority if members have finished joining, so that the planner can notice."""
        site, host, mounted = self.site, self._host(), bool(self.chance.randint(0, 1))
        if len(site.damaged() | {host}) > site.minority and (site.recreated or not site.formed()):
            return
        site.note(f"wipe {host}, mounted: {mounted}")
        site.wipe(host, mounted=mounted)

    def _return(self) -> None:
        if self.site.damaged() & self.site.detached.keys():
            host = self.chance.choice(sorted(self.site.detached))
            self.site.note(f"return {host}")
            self.site.bring_back(host)

    def _recreated(self) -> None:
        """Start a host that has not finished joining with a new disk, while all other members are down."""
        site, host = self.site, self._host()
        if not site.can_start_without_data_and_peers(host) or len(site.damaged() | {host}) > site.minority:
            return
        site.note(f"{host} is wiped in an outage and starts with a new disk")
        site.outage()
        site.wipe(host)
        site.start_with_a_new_disk(host)

    def _setting(self) -> None:
        self.site.settings = {**QUICK, "snapshot-count": self.chance.randint(10_000, 99_999)}
        self.site.note(f"snapshot-count {self.site.settings['snapshot-count']}")
