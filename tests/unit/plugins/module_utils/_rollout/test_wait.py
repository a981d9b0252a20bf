# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import re
import time
import types
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused, ServerFailed, Unavailable
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedProcess, ObservedService
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.catching_up import Usage
from ansible_collections.quorum.etcd.plugins.module_utils._rollout import wait
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.update import ServerUpdate
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    ME,
    B,
    Client,
    Etcd,
    Host,
    expect_rollback,
    first_start,
    request_for,
    running,
    update,
)
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_noop_is_committed_while_a_new_member_waits(host: Host) -> None:
    """Seen with etcd 3.6 and 3.7 and a snapshot of more than 5000 entries."""
    host.data_state = "absent"
    host.published = False
    leases: list[float] = []

    def on_lease() -> None:
        leases.append(host.clock.now)
        host.published = len(leases) == 2

    host.on_lease = on_lease
    begun = host.clock.now
    update(host, first_start(host))
    assert [moment - begun for moment in leases] == pytest.approx(
        [wait.NOOP_INTERVAL_SECONDS, 2 * wait.NOOP_INTERVAL_SECONDS], abs=0.6
    )


@pytest.mark.parametrize("what", ["listed", "published"])
def test_wait_until_member_is_listed_and_published(host: Host, what: str) -> None:
    host.data_state = "absent"
    setattr(host, what, False)
    naps = []

    def nap() -> None:
        naps.append(1)
        setattr(host, what, len(naps) > 3)

    host.on_sleep = nap
    update(host, first_start(host))
    assert len(naps) == 4
    assert host.files.read("bootstrap.env") is None


@pytest.mark.parametrize("moves", [True, False])
def test_start_timeout_counts_only_the_time_without_progress(
    formed: Host, monkeypatch: pytest.MonkeyPatch, moves: bool
) -> None:
    """etcd answers nothing until it has received and read all keys."""
    ready = formed.clock.now + 1000

    def healthy(self: Client, *, timeout: float = 1.5) -> tuple[bool, str]:
        if self.id != ME or formed.clock.now > ready:
            return True, ""
        formed.clock.now += timeout
        return False, "no answer"

    monkeypatch.setattr(Client, "healthy", healthy)
    snap = formed.root / "data" / "member" / "snap"
    snap.mkdir(parents=True)
    (snap / "tmp123").write_bytes(b"x" * 2048)
    with open(snap / "db", "wb") as database:
        database.truncate(2**30)
    context = dataclasses.replace(
        formed.context(), usage_of=lambda _pid: Usage(formed.clock.now / 5 if moves else 7.0, 0.0, 0)
    )
    request = request_for(formed, settings={"ETCD_X": "1"}, return_after=30.0, wait_for_quorum=False)
    shown = ServerUpdate(context, request).run()
    assert (shown.waiting, shown.progress) == (True, "the server has received 2.0 KiB" if moves else "")
    again = ServerUpdate(context, dataclasses.replace(request, return_after=0.0), phase="wait")
    if moves:
        again.run()
        assert formed.clock.now > ready
    else:
        with pytest.raises(ServerFailed, match="120 s: no answer"):
            again.run()


@pytest.mark.parametrize("published", [False, True])
def test_learner_without_logins_is_found_in_the_member_list_of_peers(host: Host, published: bool) -> None:
    host.data_state, host.learner, host.no_login, host.published = "absent", True, True, published
    request = first_start(host, member_id=ME)
    if published:
        assert update(host, request).member_id == ME
    else:
        with pytest.raises(ServerFailed, match=f"{ME}.*published"):
            update(host, request)


@pytest.mark.parametrize("learner", [False, True])
def test_passwords_are_verified_slowly_on_a_busy_machine(host: Host, learner: bool) -> None:
    """A login that is given up after a moment begins anew each time."""
    host.data_state, host.learner, host.no_login, host.login_time = "absent", learner, learner, 3.0
    assert update(host, first_start(host, member_id=ME)).member_id == ME


def test_health_is_enough_without_permissions(formed: Host) -> None:
    formed.deny = True
    assert not update(formed, request_for(formed)).changed


def test_wait_without_start_is_refused(formed: Host) -> None:
    def start_first() -> None:
        request = request_for(formed, settings={"ETCD_X": "1"})
        update(formed, request, "start")
        update(formed, request, "wait")

    tried(
        lambda: update(formed, request_for(formed, settings={"ETCD_X": "1"}), "wait"),
        start_first,
        lambda: update(formed, request_for(formed, settings={"ETCD_X": "2"}), "turn"),
        mentions=["phase=start", "phase=wait", "phase=turn"],
    )


def test_wait_after_another_run_wrote_is_refused(formed: Host) -> None:
    request = request_for(formed, settings={"ETCD_X": "1"}, wait_for_quorum=False)
    update(formed, request, "start")
    update(formed, request_for(formed, settings={"ETCD_X": "2"}, wait_for_quorum=False), "start")
    begun = formed.clock.now
    with pytest.raises(Refused, match=r"etcd\.env"):
        update(formed, request, "wait")
    assert formed.clock.now == begun, "it fails at once"
    assert running(formed).environment["ETCD_X"] == "2", "the other run's settings are kept"

    def run_again() -> None:
        update(formed, request, "start")
        update(formed, request, "wait")

    tried(lambda: update(formed, request, "wait"), run_again)


@pytest.mark.parametrize(
    ("states", "failed"),
    [
        # each attempt ends before there is a process
        (["active", "activating", "activating", "active", "active", "activating"], True),
        # one exit: the process, then the engine's client, then the pause before the next attempt
        (["pid", "gone", "active", "activating", "activating", "active", "active"], False),
        (["pid", "gone", "active", "activating", "active", "pid", "gone"], True),
        (["active", "active", "active", "pid"], False),
    ],
)
def test_container_has_failed_after_its_second_exit(states: list[str], failed: bool) -> None:
    class Engine:
        step = 0

        def observe(self, pid: int) -> ObservedProcess | None:
            runs = states[self.step] == "pid"
            return ObservedProcess(pid=pid, executable="/etcd", environment={}, started=1.0) if runs else None

        def observed(self) -> ObservedService:
            state = states[self.step]
            pid = 7 if state == "pid" else 0
            return ObservedService("etcd", exists=True, state=state if "activ" in state else "active", main_pid=pid)

    engine = Engine()
    watch = wait._Watch(
        t.cast("t.Any", types.SimpleNamespace(observe=engine.observe, service=engine, clock=time)), old=0
    )
    reasons = []
    for number in range(len(states)):
        engine.step = number
        watch.poll()
        reasons.append(watch.failed)
    assert bool(reasons[-1]) is failed
    assert not any(reasons[:-1])


def test_unit_has_failed_after_two_restarts_without_a_process() -> None:
    """systemd reports it as activating all the time."""
    numbers = iter([3, 3, 4, 5])

    def observed() -> ObservedService:
        return ObservedService("etcd", exists=True, state="activating", restarts=next(numbers))

    service = types.SimpleNamespace(observed=observed)
    watch = wait._Watch(t.cast("t.Any", types.SimpleNamespace(service=service, clock=time)), old=0)
    reasons = []
    for _number in range(4):
        watch.poll()
        reasons.append(watch.failed)
    assert [bool(reason) for reason in reasons] == [False, False, False, True]


def test_failed_unit_ends_the_wait(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    observed = Host.observed
    monkeypatch.setattr(
        Host,
        "observed",
        lambda self: dataclasses.replace(observed(self), state="failed") if self.process is None else observed(self),
    )
    begun = formed.clock.now
    with expect_rollback():
        update(formed, request_for(formed, settings={"ETCD_BEHAVE": "end"}))
    assert formed.clock.now - begun < 5


def stay_silent(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    """Let the server answer no health check, as etcd does until it has caught up."""

    def healthy(self: Client, *, timeout: float = 1.5) -> tuple[bool, str]:
        if self.id != ME:
            return True, ""
        host.clock.now += timeout
        assert host.clock.now < 3000, "the wait does not end"
        return False, "no answer"

    monkeypatch.setattr(Client, "healthy", healthy)


@pytest.mark.parametrize(
    ("usage", "size"),
    [
        pytest.param(lambda now: Usage(now, 0.0, 0), 0, id="a loop"),
        pytest.param(lambda now: Usage(0.0, 0.0, int(now * 1e6)), 0, id="a loop that writes"),
        pytest.param(lambda now: Usage(now / 100, now, 0), 2**33, id="idle on a busy machine"),
    ],
)
def test_fruitless_work_is_no_progress(
    formed: Host, monkeypatch: pytest.MonkeyPatch, usage: t.Callable[[float], Usage], size: int
) -> None:
    stay_silent(formed, monkeypatch)
    monkeypatch.setattr(wait, "stored_size", lambda *_directories: size)
    began = formed.clock.now
    context = dataclasses.replace(formed.context(), usage_of=lambda _pid: usage(formed.clock.now - began))
    with pytest.raises(ServerFailed, match="120 s: no answer"):
        ServerUpdate(context, request_for(formed)).run()
    assert formed.clock.now - began < 300


@pytest.mark.parametrize(
    ("error", "is_progress"), [('tls: \\"10.0.0.9\\" does not match any of DNSNames', False), ("EOF", True)]
)
def test_rejecting_a_peers_certificate_is_no_progress(
    formed: Host, monkeypatch: pytest.MonkeyPatch, error: str, is_progress: bool
) -> None:
    stay_silent(formed, monkeypatch)
    formed.log_lines = (f'{{"level":"warn","msg":"rejected connection on peer endpoint","error":"{error}"}}',)
    monkeypatch.setattr(wait, "stored_size", lambda *_directories: 2**33)
    context = dataclasses.replace(formed.context(), usage_of=lambda _pid: Usage(formed.clock.now / 5, 0.0, 0))
    result = ServerUpdate(context, request_for(formed, return_after=30.0)).run()
    assert (result.waiting, bool(result.progress)) == (True, is_progress)


@pytest.mark.parametrize("settings", [{}, {"ETCD_X": "1"}], ids=["unchanged", "changed"])
def test_a_server_that_rejects_the_leader_is_stopped_however_much_data_it_has(
    formed: Host, monkeypatch: pytest.MonkeyPatch, settings: dict[str, str]
) -> None:
    formed.process, formed.log_lines = None, ('{"level":"warn","msg":"failed to publish local member to cluster"}',)
    status = Client.status
    monkeypatch.setattr(Client, "status", lambda self, **_options: dataclasses.replace(status(self), raft_term=3))
    monkeypatch.setattr(wait, "stored_size", lambda *_directories: 2**33)
    monkeypatch.setattr(wait, "stuck_term", lambda _data: 3)

    def attempt() -> None:
        context = dataclasses.replace(formed.context(), usage_of=lambda _pid: Usage(formed.clock.now, 0.0, 0))
        ServerUpdate(context, request_for(formed, action="start", settings=settings, wait_for_quorum=False)).run()

    with pytest.MonkeyPatch.context() as until_repaired:
        stay_silent(formed, until_repaired)
        with pytest.raises(ServerFailed, match=rf"term 3.*{formed.root}/data"):
            attempt()
        assert formed.process is None

        def open_the_port() -> None:
            until_repaired.undo()
            attempt()

        def replace() -> None:
            formed.process, formed.data_state = None, "absent"
            update(formed, first_start(formed))

        tried(
            attempt,
            open_the_port,
            replace,
            mentions=["-e etcd_replace_members=infra1"],
        )


@pytest.mark.parametrize("options", [{"simultaneous": True}, {"peers": ()}], ids=["bootstrap", "no peers"])
def test_no_noop_is_committed_without_a_running_cluster(host: Host, options: dict[str, t.Any]) -> None:
    host.data_state, host.published, host.on_lease = "absent", False, mock.Mock()
    assert update(host, first_start(host, return_after=5.0, **options)).waiting
    assert not host.on_lease.called


def test_dependent_units_start_once_the_server_is_healthy(formed: Host) -> None:
    dependents = mock.Mock()
    context = dataclasses.replace(formed.context(), dependents=dependents)
    for published in (False, True):
        formed.published = published
        ServerUpdate(context, request_for(formed, return_after=1.0)).run()
        assert dependents.finish.called is published


def test_server_that_starts_with_other_settings_is_rolled_back(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    restart = Host.restart

    def override_setting(host: Host) -> None:
        restart(host)
        running(host).environment.pop("ETCD_X", None)

    monkeypatch.setattr(Host, "restart", override_setting)
    with expect_rollback(match="ETCD_X"):
        update(formed, request_for(formed, settings={"ETCD_X": "1"}, start_timeout=1.0))


def test_old_process_must_exit_before_the_new_process_counts(formed: Host) -> None:
    """A restart returns at once, and the old server stays healthy while it shuts down."""
    old, exits_at = running(formed), formed.clock.now + 5
    old.replaced = True
    formed.restart = lambda: None  # type: ignore[method-assign]

    def replace_process() -> None:
        if formed.process is old and formed.clock.now >= exits_at:
            formed.process = Etcd(formed, old.environment, old.executable)

    formed.on_sleep = replace_process
    result = update(formed, request_for(formed, return_after=1.0))
    assert (result.waiting, result.pid) == (False, running(formed).pid)
    assert result.pid != old.pid
    assert formed.clock.now < exits_at + 2 * wait.FIRST_PAUSE_SECONDS


def test_failed_request_after_the_health_check_is_retried(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    members = formed.members()
    monkeypatch.setattr(Client, "members", mock.Mock(side_effect=[Unavailable("leader changed"), members]))
    assert update(formed, request_for(formed)).member_id == ME


def test_learner_without_an_answering_peer_is_not_healthy_yet(formed: Host) -> None:
    formed.learner, formed.healthy_peers = True, set()
    with pytest.raises(ServerFailed, match="learner"):
        update(formed, request_for(formed, start_timeout=1.0))


def poll_all(services: t.Sequence[t.Mapping[str, t.Any]], *, pause_seconds: float = 0.0) -> list[bool]:
    """Show a watch one state of the service after the other, and return whether it has failed after each."""
    clock, failed = FakeClock(1000.0), []
    context: t.Any = types.SimpleNamespace(clock=clock)
    watch = wait._Watch(context, old=0)
    for fields in services:
        service = ObservedService("etcd", exists=True, **fields)
        context.service = mock.Mock(observed=mock.Mock(return_value=service))
        context.observe = {service.main_pid: mock.Mock()}.get
        watch.poll()
        failed.append(bool(watch.failed))
        clock.now += pause_seconds
    return failed


RUNNING, INACTIVE, QUEUED = {"state": "active", "main_pid": 7}, {"state": "inactive"}, {"queued": True}


@pytest.mark.parametrize(
    "services",
    [
        pytest.param([{"state": "failed"}], id="failed"),
        pytest.param([RUNNING, INACTIVE], id="exited"),
        pytest.param([{"state": "activating"}, INACTIVE], id="exited before it was seen"),
        pytest.param([RUNNING, {**RUNNING, "main_pid": 8}, {**RUNNING, "main_pid": 9}], id="replaced twice"),
        pytest.param([INACTIVE] * 3, id="never started"),
        pytest.param([INACTIVE, QUEUED, QUEUED, *[INACTIVE] * 3], id="never started after the queue"),
    ],
)
def test_service_has_failed_at_the_last_state_and_not_before(services: list[dict[str, t.Any]]) -> None:
    failed = poll_all(services, pause_seconds=wait.MAX_INACTIVE_SECONDS / 2)
    assert failed == [False] * (len(services) - 1) + [True]


@pytest.mark.parametrize("received_bytes", [0, 2048])
def test_progress_shows_the_size_of_the_snapshot_that_is_being_received(
    formed: Host, monkeypatch: pytest.MonkeyPatch, received_bytes: int
) -> None:
    stay_silent(formed, monkeypatch)
    status = Client.status
    monkeypatch.setattr(Client, "status", lambda self, **_options: dataclasses.replace(status(self), db_size=4096))
    monkeypatch.setattr(wait, "stored_size", lambda *_directories: 2**33)
    monkeypatch.setattr(wait, "received_size", lambda _directory: received_bytes)
    formed.healthy_peers = {B}
    context = dataclasses.replace(formed.context(), usage_of=lambda _pid: Usage(formed.clock.now / 5, 0.0, 0))
    progress = ServerUpdate(context, request_for(formed, return_after=30.0)).run().progress
    assert progress.startswith("the server ")
    assert re.findall(r"[\d.]+ KiB", progress) == (["2.0 KiB", "4.0 KiB"] if received_bytes else [])


def test_work_of_a_server_that_answers_is_no_progress(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    """A server that answers has read its data, and waits for something else."""
    formed.published = False
    monkeypatch.setattr(wait, "stored_size", lambda *_directories: 2**33)
    context = dataclasses.replace(formed.context(), usage_of=lambda _pid: Usage(formed.clock.now / 5, 0.0, 0))
    assert ServerUpdate(context, request_for(formed, return_after=30.0)).run().progress == ""


def test_checks_of_a_starting_server_become_less_frequent(formed: Host) -> None:
    formed.published = False
    formed.on_sleep = sleeps = mock.Mock()
    update(formed, request_for(formed, return_after=10.0))
    assert sleeps.call_count == pytest.approx(10.0 / wait.MAX_PAUSE_SECONDS, abs=5)


@pytest.mark.parametrize("wal", ["", "wal"])
def test_reading_a_large_wal_is_progress(formed: Host, monkeypatch: pytest.MonkeyPatch, wal: str) -> None:
    wal_directory = formed.root / (wal or "data/member/wal")
    wal_directory.mkdir(parents=True, mode=0o700)
    for name in ("0.wal", "1.wal"):
        with open(wal_directory / name, "wb") as segment:
            segment.truncate(2**30)
    settings = {"ETCD_WAL_DIR": str(wal_directory)} if wal else {}
    running(formed).environment.update(settings)
    stay_silent(formed, monkeypatch)
    context = dataclasses.replace(formed.context(), usage_of=lambda _pid: Usage(formed.clock.now / 5, 0.0, 0))
    assert ServerUpdate(context, request_for(formed, return_after=30.0, settings=settings)).run().progress


def test_log_of_a_failed_server_begins_when_the_old_process_has_exited(formed: Host) -> None:
    """The shutdown messages of the old process would otherwise be reported as the cause."""
    restart, exits_at = formed.restart, formed.clock.now + 5
    formed.restart = lambda: None  # type: ignore[method-assign]
    formed.log = lambda since, **_options: ("new",) if since >= exits_at else ("old", "new")  # type: ignore[method-assign]

    def finish_restart() -> None:
        if formed.clock.now >= exits_at:
            formed.restart, formed.on_sleep = restart, lambda: None  # type: ignore[method-assign]
            restart()

    formed.on_sleep = finish_restart
    with pytest.raises(ServerFailed) as caught:
        update(formed, request_for(formed, settings={"ETCD_BEHAVE": "exit"}))
    assert caught.value.details["log"] == ["new"]


def test_server_that_rejects_the_leader_reports_no_progress(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    stay_silent(formed, monkeypatch)
    monkeypatch.setattr(wait, "stored_size", lambda *_directories: 2**33)
    monkeypatch.setattr(wait, "is_term_of_healthy_member", lambda _term, _others: formed.clock.now > 1020)
    monkeypatch.setattr(wait, "stuck_term", lambda _data: 3)
    formed.log_lines = ('{"level":"warn","msg":"failed to publish local member to cluster"}',)
    context = dataclasses.replace(formed.context(), usage_of=lambda _pid: Usage(formed.clock.now, 0.0, 0))
    result = ServerUpdate(context, request_for(formed, return_after=40.0)).run()
    assert (result.waiting, result.progress) == (True, "")
