# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The subcommand ``fence`` asks mock peer ports on the loopback interface, with short intervals."""

from __future__ import annotations

import concurrent.futures
import contextlib
import http.server
import os
import socket
import ssl
import sys
import threading
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.fencing_rules import (
    PENDING_RESTORE,
    LocalMember,
    Peer,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.host_tool import start_permit
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.host_tool.launcher import EXIT_FENCED
from ansible_collections.quorum.etcd.plugins.module_utils._host_tool import fence
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing import check
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing.check import Inquiry
from ansible_collections.quorum.etcd.plugins.module_utils._machine.waiting import poll_until, start_in_thread

OWN, SUCCESSOR, UNRELATED = "a300", "a400", "7000000000000000"
LIMIT_SECONDS = 20.0  # only reached if a test fails
SILENCE_SECONDS = 10 * LIMIT_SECONDS


class PeerPort(http.server.BaseHTTPRequestHandler):
    """A member of the cluster ``Machine.answer``, which has quorum."""

    server: Machine

    def do_GET(self) -> None:
        self.send_response(200)
        self.send_header("X-Etcd-Cluster-ID", self.server.answer)
        self.end_headers()
        self.wfile.write(b"[]")

    def log_message(self, *_arguments: t.Any) -> None:
        """Keep the output of the tests clean."""


class Machine(http.server.ThreadingHTTPServer):
    """The mock peer, and what the subcommand finds and does on its own host."""

    def __init__(self, override: Path) -> None:
        super().__init__(("127.0.0.1", 0), PeerPort)
        self.override = override
        self.tool = override.with_name("quorum-etcd.pyz")
        self.answer = UNRELATED
        self.peers = [Peer("ams1", f"http://127.0.0.1:{self.server_port}", is_listed=True)]
        self.member = LocalMember(OWN)
        self.main_pid = 0
        self.shown = ""
        self.is_readable = True
        self.unit = "--unit=etcd-fence "
        self.checks = 0
        self.has_time_limit = True
        self.doubt = ""
        self.commands: list[list[str]] = []

    def prepare(self, _options: t.Mapping[str, str]) -> Inquiry:
        self.checks += 1
        if not self.is_readable:
            raise DataError("unreadable")
        return Inquiry(self.member, tuple(self.peers), ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT))

    def run_command(self, command: list[str]) -> tuple[int, str, str]:
        if command[:2] == ["systemctl", "show"]:
            return 0, f"MainPID={self.main_pid}\n{self.shown}", ""
        self.commands.append(command)
        return 0, "", ""

    def wait_for_checks(self) -> None:
        """Wait until a whole check has seen the present state."""
        wanted = self.checks + 2
        assert poll_until(lambda: self.checks >= wanted, bool, LIMIT_SECONDS, 0.005)


@pytest.fixture
def machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Machine]:
    with Machine(tmp_path / "override") as machine:
        replacements = {
            "read_options": lambda _config_dir: {"service": "etcd", "config_dir": "/etc/etcd"},
            "run_command": machine.run_command,
            "write_wait_reason": lambda _service, _invocation_id, reason: setattr(machine, "doubt", reason),
            "_prepare_inquiry_from_options": machine.prepare,
            "_lift_time_limit": lambda: setattr(machine, "has_time_limit", False),
            "_read_unit": lambda _service: machine.unit,
            "_DOUBT_PAUSE_SECONDS": 0.01,
            "_WATCH_INTERVAL_SECONDS": 0.05,
            "_START_TIMEOUT_SECONDS": SILENCE_SECONDS,
            "_WATCH_TIMEOUT_SECONDS": SILENCE_SECONDS,
        }
        for name, replacement in replacements.items():
            monkeypatch.setattr(fence, name, replacement)
        monkeypatch.setattr(check, "override_path", lambda _service: str(machine.override))
        monkeypatch.setattr(start_permit, "_DIRECTORY", str(tmp_path))
        monkeypatch.setenv("INVOCATION_ID", "1")
        machine.tool.touch()
        os.link(machine.tool, tmp_path / "loaded")
        monkeypatch.setattr(sys, "path", [str(tmp_path / "loaded"), *sys.path])
        monkeypatch.setattr(sys, "argv", [str(machine.tool)])
        threading.Thread(target=machine.serve_forever, args=(0.01,), daemon=True).start()
        yield machine
        machine.shutdown()


@contextlib.contextmanager
def silent_peer(machine: Machine) -> t.Iterator[None]:
    """Add a peer that never answers, as behind a firewall that drops packets."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        machine.peers.insert(0, Peer("ams2", f"http://127.0.0.1:{listener.getsockname()[1]}", is_listed=True))
        yield


def start_in_doubt(machine: Machine) -> concurrent.futures.Future[int]:
    start = start_in_thread(lambda: fence.main("", []))
    machine.wait_for_checks()
    assert machine.doubt
    assert not machine.has_time_limit
    return start


@pytest.mark.parametrize(("answer", "status"), [(OWN, 0), (SUCCESSOR, EXIT_FENCED)])
def test_a_start_in_doubt_waits_for_a_decisive_answer(machine: Machine, answer: str, status: int) -> None:
    start = start_in_doubt(machine)
    machine.answer = answer
    assert start.result(LIMIT_SECONDS) == status
    assert not machine.doubt


@pytest.mark.parametrize(
    ("shown", "queues_stop"),
    [
        pytest.param("SubState=start-pre\nNRestarts=0", True, id="ExecStartPre"),
        pytest.param("SubState=condition\nNRestarts=0", False, id="ExecCondition"),
        pytest.param("SubState=condition\nNRestarts=1", True, id="ExecCondition that systemd repeats"),
        pytest.param("SubState=running\nNRestarts=0", False, id="by hand"),
    ],
)
def test_a_refused_start_is_not_repeated(machine: Machine, shown: str, queues_stop: bool) -> None:
    machine.answer, machine.shown = SUCCESSOR, shown
    assert fence.main("", []) == EXIT_FENCED
    assert machine.commands == [["systemctl", "stop", "--no-block", "etcd.service"]] * queues_stop


def test_the_override_ends_a_doubt_but_an_unreadable_file_does_not(machine: Machine) -> None:
    start = start_in_doubt(machine)
    machine.is_readable = False
    machine.wait_for_checks()
    assert not start.done()
    machine.override.touch()
    assert start.result(LIMIT_SECONDS) == 0


def issue_permit(*, age_seconds: float = 0.0, overrides_doubts: bool = False) -> start_permit.PermitIssuer:
    issuer = start_permit.PermitIssuer(
        "etcd", lambda: time.monotonic() - age_seconds, overrides_doubts=overrides_doubts
    )
    issuer.renew()
    return issuer


def test_a_permit_ends_a_doubt_only_if_the_user_has_asked_for_that(machine: Machine) -> None:
    issue_permit()
    start = start_in_doubt(machine)
    issue_permit(overrides_doubts=True)
    assert start.result(LIMIT_SECONDS) == 0


def test_a_pending_restore_waits_for_a_valid_permit(machine: Machine) -> None:
    machine.member = LocalMember(OWN, has_served=False, needs_run=True)
    machine.override.touch()
    issue_permit(age_seconds=start_permit.PERMIT_SECONDS)
    start = start_in_doubt(machine)
    assert machine.doubt == PENDING_RESTORE
    issue_permit()
    assert start.result(LIMIT_SECONDS) == 0


@contextlib.contextmanager
def watching(machine: Machine) -> t.Iterator[None]:
    watcher = start_in_thread(lambda: fence.main("", ["--watch"]))
    try:
        machine.wait_for_checks()
        yield
    finally:
        machine.answer = SUCCESSOR
        watcher.result(LIMIT_SECONDS)


@pytest.mark.parametrize("main_pid", [0, 7])
def test_the_watcher_sends_a_pending_member_back_to_wait_after_the_run(machine: Machine, main_pid: int) -> None:
    machine.member, machine.main_pid = LocalMember(OWN, has_served=False, needs_run=True), main_pid
    machine.answer = OWN
    issuer = issue_permit()
    with watching(machine):
        assert not machine.commands
        issuer.withdraw()
        machine.wait_for_checks()
        if main_pid:
            assert poll_until(lambda: machine.commands, bool, LIMIT_SECONDS, 0.005)
        assert (["systemctl", "restart", "--no-block", "etcd.service"] in machine.commands) == bool(main_pid)


@pytest.mark.parametrize(("answer", "idle_seconds", "count"), [(UNRELATED, 3600, 1), (UNRELATED, 0, 0), (OWN, 3600, 0)])
def test_only_an_idle_member_with_a_stranger_sends_a_heartbeat(
    machine: Machine, answer: str, idle_seconds: int, count: int
) -> None:
    machine.member, machine.answer = LocalMember(OWN, last_write=time.time() - idle_seconds), answer
    with watching(machine):
        poll_until(lambda: len(machine.commands) >= count, bool, LIMIT_SECONDS, 0.005)
        machine.wait_for_checks()
        assert [command[-2:] for command in machine.commands] == [["heartbeat", "/etc/etcd"]] * count


def test_fencing_on_proof_neither_waits_for_a_stranger_nor_sends_a_heartbeat(machine: Machine) -> None:
    machine.member = LocalMember(OWN, is_strict=False)
    assert start_in_thread(lambda: fence.main("", [])).result(LIMIT_SECONDS) == 0
    with watching(machine):
        assert not machine.commands
    assert machine.commands == [["systemctl", "stop", "--no-block", "etcd.service"]]
    assert fence.main("", []) == EXIT_FENCED


def test_the_watcher_ends_without_a_stop_when_the_unit_loses_fencing(machine: Machine) -> None:
    machine.answer = OWN
    watcher = start_in_thread(lambda: fence.main("", ["--watch"]))
    machine.wait_for_checks()
    machine.unit = ""
    assert watcher.result(LIMIT_SECONDS) == 0
    assert not machine.commands


def test_an_unreadable_file_does_not_keep_a_member_down(machine: Machine) -> None:
    machine.is_readable = False
    assert fence.main("", []) == 0
    assert machine.has_time_limit


def test_a_silent_peer_does_not_delay_the_refusal_of_a_start(machine: Machine) -> None:
    machine.answer = SUCCESSOR
    with silent_peer(machine):
        assert start_in_thread(lambda: fence.main("", [])).result(LIMIT_SECONDS) == EXIT_FENCED


def test_a_silent_peer_does_not_delay_the_watcher(machine: Machine) -> None:
    machine.answer = OWN
    with silent_peer(machine):
        watcher = start_in_thread(lambda: fence.main("", ["--watch"]))
        machine.wait_for_checks()
        assert not machine.commands
        machine.answer = SUCCESSOR
        assert watcher.result(LIMIT_SECONDS) == 0
    assert machine.commands == [["systemctl", "stop", "--no-block", "etcd.service"]]


def test_the_watcher_becomes_a_new_host_tool_without_ending(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    execv = mock.Mock(side_effect=InterruptedError)  # the real function does not return either
    monkeypatch.setattr(os, "execv", execv)
    machine.answer = OWN
    watcher = start_in_thread(lambda: fence.main("", ["--watch"]))
    machine.wait_for_checks()
    machine.tool.unlink()
    machine.wait_for_checks()
    execv.assert_not_called()
    new_tool = machine.tool.with_suffix(".new")
    new_tool.touch()
    new_tool.replace(machine.tool)
    assert isinstance(watcher.exception(LIMIT_SECONDS), InterruptedError)
    execv.assert_called_once_with("/etc/etcd/away", ["/etc/etcd/away", "--fence", "--watch"])
    assert not machine.commands
