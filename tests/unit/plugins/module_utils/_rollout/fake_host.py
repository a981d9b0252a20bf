# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host with real files, but a fake service, fake servers and a fake clock."""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    ClientError,
    ForVoters,
    InvalidInput,
    PermissionDenied,
    Rejected,
    ServerFailed,
    Unreachable,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Alarm,
    Listener,
    Member,
    ObservedData,
    ObservedEndpoint,
    ObservedProcess,
    ObservedService,
    Space,
    Status,
    Supervisor,
    Versions,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings import environment as _environment
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.envfile import parse
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.containers import ReleaseBinaries
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.context import Context, UpdateRequest, UpdateResult
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.update import ServerUpdate
from ansible_collections.quorum.etcd.plugins.module_utils._unmanaged.supervisors import SupervisorControl
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock
from ansible_collections.quorum.etcd.tests.unit.support.fakes import HeldLock

ME, B, C = "a1", "b2", "c3"
URLS = {ME: "http://127.0.0.1:2379", B: "http://b:2379", C: "http://c:2379"}
PEERS = {B: "http://b:2380", C: "http://c:2380"}
NAMES = {ME: "infra1", B: "infra2", C: "infra3"}
ENVIRONMENT = {
    "ETCD_NAME": "infra1",
    "ETCD_LISTEN_CLIENT_URLS": "http://192.0.2.1:2379,http://127.0.0.1:2379",
    "ETCD_INITIAL_CLUSTER_STATE": "existing",
    "QUORUM_CONFIG_DIGEST": "1",
}
THEIRS = {"ETCD_NAME": "infra1", "ETCD_LISTEN_CLIENT_URLS": "http://192.0.2.1:2379,http://127.0.0.1:2379"}
BOOTSTRAP = {"ETCD_INITIAL_CLUSTER_STATE": "new", "ETCD_INITIAL_CLUSTER_TOKEN": "x"}
APPLIED = 70  # how far the log has been applied


class Killed(BaseException):
    """As SIGKILL: nothing in the code under test may catch it."""


class Unprivileged(Owner):
    unprivileged = True


class Etcd:
    """A process that behaves as its ``ETCD_BEHAVE`` says: ``exit`` in a loop, ``end`` at once, ``sick`` or healthy."""

    def __init__(self, host: Host, environment: dict[str, str], executable: str) -> None:
        host.pids += 1
        self.pid = host.pids
        self.environment = environment
        self.executable = executable
        self.started = host.clock.time()
        self.replaced = False

    @property
    def behaviour(self) -> str:
        return self.environment.get("ETCD_BEHAVE", "")

    @property
    def version(self) -> str:
        return Path(self.executable).parent.name


class Host:
    """One host with a fake service, and two other members."""

    name = "etcd"

    def __init__(self, root: Path) -> None:
        self.root = root
        self.files = Files(str(root / "etc"))
        self.clock = FakeClock(1000.0)
        self.pids = 100
        self.process: Etcd | None = None
        self.written: str | None = None
        self.loaded: str | None = None
        self.defined = 0.0
        self.drop_ins: dict[str, tuple[str, ...]] = {}
        self.enabled = False
        self.loops = 0
        self.calls: list[str] = []
        self.kill_at = 0
        self.data_state = "initialised"
        self.data_id = ME
        self.leader = B
        self.healthy_peers = {B, C}
        self.listed = True
        self.published = True
        self.learner = False
        self.cluster_version = "3.6.0"
        self.deny = False
        self.no_login = False
        self.log_lines: tuple[str, ...] = ('{"level":"fatal","msg":"bad","error":"setting"}',)
        self.on_sleep: t.Callable[[], None] = lambda: None
        self.transfer = True
        self.snapshot_index: int | None = None
        self.snapshots = True
        self.downgrade = ""
        self.lowers = True
        self.more_urls: tuple[str, ...] = ()
        self.reported_version: str | None = None
        self.programs: ReleaseBinaries | None = None
        self.closed: set[str] = set()
        self.listeners: tuple[Listener, ...] = ()
        self.alarms: tuple[Alarm, ...] = ()
        self.on_lease: t.Callable[[], None] = lambda: None
        self.latency = 0.0
        self.login_time = 0.0
        self.keeper: Supervisor | None = None
        self.idle_keeper: Supervisor | None = None
        self.activity: dict[str, dict[str, bool]] = {}
        self.former_data = "data"
        for version in ("3.5.35", "3.6.14", "3.6.16", "3.7.3"):
            (root / "opt" / version).mkdir(parents=True)

    def release(self, version: str) -> str:
        return str(self.root / "opt" / version)

    def step(self, what: str) -> None:
        self.calls.append(what)
        if self.kill_at and len(self.calls) == self.kill_at:
            raise Killed

    # --- the service

    def observed(self) -> ObservedService:
        if self.process is not None and self.process.behaviour == "exit":
            self.process = None
            self.loops = 1
        if self.loops:
            # systemd between two attempts, and in the next one
            self.loops += 1
            if self.loops % 2:
                self.pids += 1
                return ObservedService(
                    "etcd", exists=True, enabled=self.enabled, state="activating", main_pid=self.pids
                )
            return ObservedService("etcd", exists=True, enabled=self.enabled, state="activating")
        if self.process is not None and self.process.behaviour == "end":
            self.process = None
        state = "active" if self.process else "inactive"
        pid = self.process.pid if self.process else 0
        return ObservedService(
            "etcd",
            exists=self.written is not None,
            enabled=self.enabled,
            state=state,
            main_pid=pid,
            defined=self.defined,
            drop_ins=self.drop_ins,
            keeper=self.idle_keeper,
        )

    def unit(self) -> str | None:
        return self.written

    def write_unit(self, unit: str | None) -> bool:
        changed = self.written != unit
        if changed:
            self.step("write_unit")
            self.written = unit
            self.defined = self.clock.time()
        if self.loaded != unit:
            self.step("reload")
            self.loaded = unit
        return changed

    def edit(self) -> None:
        """Edit the unit by hand."""
        self.written = "edited"
        self.defined = self.clock.time()

    def enable(self) -> bool:
        self.step("enable")
        self.enabled = True
        return True

    def disable(self) -> bool:
        self.step("disable")
        self.enabled = False
        return True

    def start(self) -> None:
        self.step("start")
        assert self.process is None
        self._run()

    def restart(self) -> None:
        self.step("restart")
        kept = self.keeper is not None and self.process is not None and self.process.environment == THEIRS
        assert not kept, "its keeper still runs the server"
        self._run()

    def _run(self) -> None:
        assert self.loaded == self.written, "the unit was not reloaded"
        self.loops = 0
        if self.written in (None, "theirs"):
            assert self.keeper is None, "there is no unit"
            self.process = Etcd(self, THEIRS, self.release("3.6.14") + "/etcd")
            return
        environment = {
            **parse(self.files.read("etcd.env") or ""),
            **parse(self.files.read("bootstrap.env") or ""),
        }
        self.process = Etcd(self, environment, str(Path(self.files.release() or "/none") / "etcd"))
        if self.snapshots and int(environment.get("ETCD_SNAPSHOT_COUNT", "10000")) < APPLIED:
            self.snapshot_index = APPLIED
        if self.process.behaviour != "exit" and self.files.read("bootstrap.env") is not None:
            self.data_state = "initialised"

    def stop(self) -> None:
        self.step("stop")
        self.process = None
        self.loops = 0

    log_command = "journalctl --unit=etcd"

    def log(self, *, since: float, lines: int = 20) -> tuple[str, ...]:
        return self.log_lines

    # --- the rest

    def observe(self, pid: int) -> ObservedProcess | None:
        one = self.process
        if one is None or one.pid != pid:
            return None
        environment = _environment.redact(one.environment)
        keeper = None
        if one.environment == THEIRS:
            environment, keeper = {"ETCD_DATA_DIR": f"{self.root}/{self.former_data}", **environment}, self.keeper
        return ObservedProcess(
            pid, one.executable, environment, started=one.started, replaced=one.replaced, keeper=keeper
        )

    def data(self, path: str, wal_path: str | None) -> ObservedData:
        there = self.data_state == "initialised"
        return ObservedData(
            path,
            wal_path or f"{path}/member/wal",
            self.data_state,
            self.data_id if there else "",
            "cc" if there else "",
            snapshot_index=self.snapshot_index,
        )

    def move_aside(self, path: str) -> str | None:
        self.step("move aside")
        self.data_state = "empty"
        return f"{path}.aside"

    def members(self) -> tuple[Member, ...]:
        mine = Member(ME, "infra1", (), (URLS[ME],) if self.published else (), is_learner=self.learner)
        others = tuple(Member(one, NAMES[one], (PEERS[one],), (*self.more_urls, URLS[one])) for one in (B, C))
        return (mine, *others) if self.listed else others

    def context(self, files: Files | None = None) -> Context:
        self.clock.on_sleep = lambda: self.on_sleep()  # noqa: PLW0108 - tests replace on_sleep during a run
        return Context(
            service=t.cast("t.Any", self),
            files=files or self.files,
            owner=Unprivileged("etcd", "etcd"),
            run=self.run,
            connect=lambda url: t.cast("t.Any", Client(self, url)),
            check_endpoints=lambda clients, _timeout: tuple(t.cast("Client", client).observe() for client in clients),
            observe=self.observe,
            data=self.data,
            move_aside=self.move_aside,
            clock=self.clock,
            reachable=lambda urls, _timeout: frozenset(urls) - self.closed,
            programs=self.programs or ReleaseBinaries(None, self.run),
            listeners=lambda: self.listeners,
            keepers=FakeKeepers(self),
            lock=t.cast("t.Any", HeldLock()),
        )

    def run(self, args: list[str], **options: t.Any) -> tuple[int, str, str]:
        version = Path(args[-1]).parent.name if self.reported_version is None else self.reported_version
        return 0, f"etcd Version: {version}\n" if version else "hi\n", ""


class FakeKeepers(SupervisorControl):
    """Runs an unmanaged server in a container."""

    def __init__(self, host: Host) -> None:
        self.host = host

    def stop(self, keeper: Supervisor, pid: int, keep: t.Callable[[], None] = lambda: None) -> list[str]:
        running = self.host.process
        if running is not None:
            assert (keeper, pid) == (self.host.keeper, running.pid)
        else:  # stopped already, to move its data
            assert keeper in (self.host.idle_keeper, self.host.keeper)
        self.host.step("hand over")
        keep()
        self.host.idle_keeper = None
        self.host.process = None
        return ["handed over"]

    def retire(self, keeper: Supervisor) -> list[str]:
        assert keeper == self.host.idle_keeper
        self.host.step("retire")
        self.host.idle_keeper = None
        return ["retired"]

    def restore(self, keeper: Supervisor) -> None:
        assert keeper == self.host.keeper
        self.host.step("restore")
        self.host.process = Etcd(self.host, THEIRS, self.host.release("3.6.14") + "/etcd")


class Client:
    withholds_login = False

    def __init__(self, host: Host, url: str) -> None:
        self.host = host
        if url.startswith("unix:"):
            raise InvalidInput(f"{url} is not a URL of a member.")
        self.endpoint = url
        self.id = next(one for one, link in URLS.items() if link == url)

    def _up(self) -> None:
        if self.id == ME and (self.host.process is None or self.host.process.behaviour in {"exit", "end"}):
            raise Unreachable(f"{self.endpoint} is not there.", endpoint=self.endpoint)
        if self.id != ME and self.id not in self.host.healthy_peers:
            raise Unreachable(f"{self.endpoint} is not there.", endpoint=self.endpoint)

    def _log_in(self, timeout: float | None) -> None:
        self._up()
        if timeout is not None and timeout < self.host.login_time:
            raise Unreachable(f"{self.endpoint} did not answer within {timeout:g} s.", endpoint=self.endpoint)

    def healthy(self, *, timeout: float = 1.5) -> tuple[bool, str]:
        self._up()
        if self.host.latency > timeout:
            return False, f"did not answer within {timeout:g} s"
        if self.id == ME and self.host.process and self.host.process.behaviour == "sick":
            return False, "no leader"
        return True, ""

    def versions(self, *, timeout: float | None = None) -> Versions:
        self._up()
        mine = self.host.process.version if self.id == ME and self.host.process else "3.6.14"
        return Versions(mine, self.host.cluster_version)

    def status(self, *, timeout: float | None = None) -> Status:
        self._log_in(timeout)
        if self.host.deny:
            raise PermissionDenied("not for you")
        if self.host.no_login and self.id == ME:
            raise ForVoters("rpc not supported for learner")
        return Status(
            self.id,
            "cc",
            "3.6.14",
            leader_id=self.host.leader,
            raft_applied_index=APPLIED,
            storage_version=self.host.cluster_version,
            downgrade=self.host.downgrade,
        )

    def downgrade(self, action: str, target: str = "", *, timeout: float | None = None) -> None:
        self._up()
        self.host.step(f"{action} {target}".strip())
        if action != "VALIDATE":
            self.host.downgrade = f"{target}.0" if action == "ENABLE" else ""
        if action == "ENABLE" and self.host.lowers:
            self.host.cluster_version = f"{target}.0"

    def members(self, *, linearizable: bool = True, timeout: float | None = None) -> tuple[Member, ...]:
        self._log_in(timeout)
        if self.host.learner and self.id == ME:
            raise Rejected("rpc not supported for learner")
        return self.host.members()

    def peer_activity(self, *, timeout: float | None = None) -> dict[str, bool]:
        self._up()
        running = {ME, *self.host.healthy_peers} - {self.id}
        return self.host.activity.get(self.id, dict.fromkeys(running, True))

    def lease_grant(self, ttl: int, *, timeout: float | None = None) -> int:
        self._log_in(timeout)
        self.host.on_lease()
        return 1

    def lease_revoke(self, lease: int, *, timeout: float | None = None) -> None:
        self._up()

    def alarms(self, *, timeout: float | None = None) -> tuple[Alarm, ...]:
        self._up()
        return self.host.alarms

    def space(self, *, timeout: float | None = None) -> Space:
        return Space(0, 0)

    def disarm(self, alarm: Alarm, *, timeout: float | None = None) -> None:
        self.host.step(f"disarm {alarm.kind}")
        self.host.alarms = tuple(one for one in self.host.alarms if one != alarm)

    def move_leader(self, member_id: str, *, timeout: float | None = None) -> None:
        self.host.step(f"move leader to {member_id}")
        if not self.host.transfer:
            raise Rejected("bad leader transferee")
        self.host.leader = member_id

    def observe(self) -> ObservedEndpoint:
        try:
            healthy, reason = self.healthy()
            status = self.status()
        except ClientError as error:
            return ObservedEndpoint(self.endpoint, False, problem=error.message)
        try:
            members: tuple[Member, ...] | None = self.members() if healthy else None
        except ClientError:
            members = None
        return ObservedEndpoint(self.endpoint, healthy, reason, self.versions(), status, members)


def request_for(host: Host, version: str = "3.6.14", **more: t.Any) -> UpdateRequest:
    settings = more.pop("settings", {})
    return UpdateRequest(
        **{
            "action": "restart",
            "release": host.release(version),
            "version": version,
            "environment": {**ENVIRONMENT, **settings},
            "unit": "unit 1",
            "data_dir": str(host.root / "data"),
            "wait_for_quorum": True,
            "peers": (URLS[B], URLS[C]),
            "etcdctl": {"ETCDCTL_API": "3"},
            **more,
        }
    )


def first_start(host: Host, **more: t.Any) -> UpdateRequest:
    return request_for(host, action="bootstrap", bootstrap=BOOTSTRAP, wait_for_quorum=False, **more)


def update(host: Host, request: UpdateRequest, phase: str = "turn") -> UpdateResult:
    host.calls.clear()
    return ServerUpdate(host.context(), request, phase=phase).run()


@contextlib.contextmanager
def expect_rollback(match: str | None = None) -> t.Iterator[None]:
    """Assert that the update fails, and reports that the previous configuration is healthy again."""
    with pytest.raises(ServerFailed, match=match) as caught:
        yield
    assert caught.value.details["rolled_back"] is True


def running(host: Host) -> Etcd:
    assert host.process is not None
    return host.process


def store_members(monkeypatch: pytest.MonkeyPatch, members: t.Iterable[Member]) -> None:
    """Make the database of the local member list these members."""
    entries = {
        member.id: {
            "name": member.name,
            "peerURLs": member.peer_urls,
            "clientURLs": member.client_urls,
            "isLearner": member.is_learner,
        }
        for member in members
    }
    monkeypatch.setattr(datadir, "read_members", lambda _path: entries)


def check(host: Host, request: UpdateRequest) -> UpdateResult:
    host.calls.clear()
    files = Files(host.files.config_dir, dry=True)
    return ServerUpdate(host.context(files), request, check_mode=True).run()


class FakeLock:
    """A lock that another run holds for the first ``others`` attempts."""

    def __init__(self, others: int = 0, error: Exception | None = None) -> None:
        self.others, self.error = others, error
        self.held = False
        self.log: list[str] = []

    def try_acquire(self, clients: t.Sequence[t.Any]) -> str:
        self.log.append(f"take {len(clients)}")
        if self.error is not None:
            raise self.error
        self.others -= 1
        self.held = self.others < 0
        return "" if self.held else "etcd1 on elsewhere"

    def __enter__(self) -> None:
        pass

    def __exit__(self, *_error: object) -> None:
        self.release()

    def renew(self) -> None:
        self.log.append("renew")

    def release(self) -> None:
        self.log.append("release")
        self.held = False


def update_with_lock(host: Host, lock: FakeLock, **changes: t.Any) -> UpdateResult:
    host.calls.clear()
    context = dataclasses.replace(host.context(), lock=t.cast("t.Any", lock))
    return ServerUpdate(context, request_for(host, settings={"ETCD_X": "1"}, **changes)).run()
