# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Temporary etcd servers are started, queried and stopped."""

from __future__ import annotations

import contextlib
import http.server
import io
import json
import os
import socketserver
import subprocess
import sys
import threading
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import server
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._machine.owner_files import create_private_directory
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import write_script
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock

PACKAGE = "ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot"


def test_programs_end_with_a_module_that_is_killed(tmp_path: Path) -> None:
    code = (
        f"import sys; from {PACKAGE}.binaries import Binaries; from {PACKAGE}.server import run_temporary_server; "
        "programs = Binaries(sys.argv[1]); programs.owner = None; "
        "run_temporary_server(programs, sys.argv[1]).__enter__() if sys.argv[2] == 'etcd' "
        "else programs.save(sys.argv[1] + '/snapshot.db')"
    )
    for name in ("etcd", "etcdctl"):
        program, started = tmp_path / name, tmp_path / f"{name}.pid"
        program.write_text(f"#!/bin/sh\necho $$ >{started}.new; mv {started}.new {started}; exec sleep 60\n")
        program.chmod(0o755)
        environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path), "TMPDIR": str(tmp_path)}
        with subprocess.Popen([sys.executable, "-c", code, str(tmp_path), name], env=environment) as module:
            deadline = time.monotonic() + 20
            while not started.exists() and time.monotonic() < deadline:
                time.sleep(0.02)
            module.kill()
        child = Path("/proc", started.read_text().strip(), "stat")
        while _runs(child) and time.monotonic() < deadline:
            time.sleep(0.02)
        assert not _runs(child), name


def test_a_server_that_has_exited_is_reported_with_its_last_message(tmp_path: Path) -> None:
    with open(tmp_path / "log", "wb+") as log, subprocess.Popen(
        ["sh", "-c", "echo damaged; exit 2"], stdout=log
    ) as ended:
        started = server.TemporaryServer(str(tmp_path), ended, log, os.geteuid())
        ended.wait()
        assert not started.healthy()
        with pytest.raises(SnapshotError, match=r": damaged\.$"):
            started.verify_running()


def test_a_server_of_the_current_user_reaches_a_private_directory(tmp_path: Path) -> None:
    """Without root, the server has a user namespace of its own, from which it cannot use its parent's descriptors."""
    program = tmp_path / "etcd"
    program.write_text('#!/bin/sh\ntest -d "$ETCD_DATA_DIR" && dirname "$ETCD_DATA_DIR"\nexit 1\n')
    program.chmod(0o755)
    programs = Binaries(str(tmp_path))
    programs.owner = None
    failure = pytest.raises(SnapshotError, match=r": /proc/self/fd\.$")
    with create_private_directory(str(tmp_path / "data")) as data, failure, server.run_temporary_server(programs, data):
        pass


def test_the_oom_killer_ends_a_temporary_server_before_a_member(tmp_path: Path) -> None:
    program = tmp_path / "etcd"
    program.write_text("#!/bin/sh\ncat /proc/self/oom_score_adj\nexit 1\n")
    program.chmod(0o755)
    data = tmp_path / "data"
    data.mkdir()
    with pytest.raises(SnapshotError, match=r": 1000\.$"), server.run_temporary_server(
        Binaries(str(tmp_path)), str(data)
    ):
        pass


class Api(http.server.BaseHTTPRequestHandler):
    """Answers as a temporary etcd server whose latest revision is 7, and which has compacted revision 2."""

    server: ApiServer

    def do_GET(self) -> None:
        revision = json.loads(self.rfile.read(int(self.headers.get("Content-Length") or 0)) or b"{}").get("revision")
        self.server.paths.append(self.path)
        self.server.may_answer.wait()
        answers = {
            "/health": {},
            "/members": [{"id": 31, "peerURLs": ["http://n1:2380"]}],
            "/members/hashkv": {"header": {"revision": 7}, "hash": 100 + (revision or 7), "compact_revision": 2},
        }
        body = "revision has been compacted" if revision == 1 else json.dumps(answers[self.path])
        with contextlib.suppress(OSError):  # the client has given up
            self.wfile.write(f"HTTP/1.0 {self.server.status} Status\r\n\r\n{body}".encode())


class ApiServer(socketserver.UnixStreamServer):
    """Serves ``Api`` on both sockets of a temporary server. ``paths`` records the requests."""

    def __init__(self) -> None:
        os.mkdir("sockets")
        super().__init__("sockets/peer:0", Api)
        os.symlink("peer:0", "sockets/client:0")
        self.paths: list[str] = []
        self.status = 200
        self.may_answer = threading.Event()
        self.may_answer.set()


@pytest.fixture
def api(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[ApiServer]:
    monkeypatch.chdir(tmp_path)  # the path of a socket must be short
    with ApiServer() as served:
        thread = threading.Thread(target=served.serve_forever, args=(0.005,))
        thread.start()
        yield served
        served.may_answer.set()
        served.shutdown()
        thread.join()


def connect(uid_offset: int = 0, exit_code: int | None = None) -> server.TemporaryServer:
    """Return a client for the fixture ``api``."""
    process = mock.Mock(pid=os.getpid(), poll=lambda: exit_code, returncode=exit_code)
    return server.TemporaryServer(".", process, io.BytesIO(), os.geteuid() + uid_offset)


def test_a_readiness_check_computes_no_hash(api: ApiServer) -> None:
    assert connect().is_responding()
    assert api.paths == ["/members"]


@pytest.mark.usefixtures("api")
def test_a_server_returns_its_members_and_the_hashes_of_its_revisions() -> None:
    assert connect().peer_urls() == {"1f": ("http://n1:2380",)}
    assert [connect().hash(revision)[:3] for revision in (0, 5)] == [(7, 107, 2), (5, 105, 2)]
    with pytest.raises(SnapshotError, match="revision 1"):
        connect().hash(1)


@pytest.mark.parametrize(("status", "is_healthy"), [(200, True), (503, False)])
def test_a_server_is_healthy_if_its_health_check_succeeds(api: ApiServer, status: int, is_healthy: bool) -> None:
    api.status = status
    assert connect().healthy() == is_healthy


def test_nothing_is_sent_to_the_socket_of_another_user_or_after_the_server_has_exited(api: ApiServer) -> None:
    for client in (connect(uid_offset=1), connect(exit_code=1)):
        with pytest.raises(SnapshotError):
            client.is_responding()
    assert api.paths == []


@pytest.mark.parametrize("is_working", [True, False])
def test_a_hash_is_awaited_as_long_as_the_server_works(
    api: ApiServer, monkeypatch: pytest.MonkeyPatch, clock: FakeClock, is_working: bool
) -> None:
    finished_at = clock.now + 3600

    def measure_work(_pid: int) -> float:
        clock.sleep(100)
        if clock.now >= finished_at:
            api.may_answer.set()
        return clock.now if is_working else 0.0

    api.may_answer.clear()
    monkeypatch.setattr(server, "measure_server_work", measure_work)
    monkeypatch.setattr(server, "_ANSWER_POLL_SECONDS", 0.001)
    with contextlib.nullcontext() if is_working else pytest.raises(SnapshotError, match="300 s"):
        assert connect().hash().revision == 7


@pytest.fixture
def process(monkeypatch: pytest.MonkeyPatch) -> mock.MagicMock:
    """Replace the process of a temporary server with a mock that does no work."""
    started = mock.MagicMock(poll=lambda: None)
    started.__enter__.return_value = started
    monkeypatch.setattr(subprocess, "Popen", lambda *_arguments, **_options: started)
    monkeypatch.setattr(server, "measure_server_work", lambda _pid: 0.0)
    return started


@pytest.mark.usefixtures("process")
def test_a_server_is_used_as_soon_as_it_answers(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, clock: FakeClock
) -> None:
    """The replay of a long WAL starts hundreds of servers."""
    ready_at = clock.now + 0.12
    monkeypatch.setattr(server.TemporaryServer, "is_responding", lambda _self: clock.now >= ready_at)
    with server.run_temporary_server(Binaries("/nowhere"), str(tmp_path), connected=True):
        assert ready_at <= clock.now < ready_at + 0.1


def test_a_server_that_stalls_at_its_start_is_terminated_and_then_killed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, clock: FakeClock, process: mock.MagicMock
) -> None:
    monkeypatch.setattr(server.TemporaryServer, "is_responding", lambda _self: clock.sleep(100))
    process.wait.side_effect = subprocess.TimeoutExpired("etcd", 300)
    running = server.run_temporary_server(Binaries("/nowhere"), str(tmp_path), connected=True)
    with pytest.raises(SnapshotError, match="300 s"), running:
        pass
    assert [name for name, _arguments, _options in process.method_calls] == ["terminate", "wait", "kill"]


@pytest.mark.skipif(os.geteuid() != 0, reason="only root may always create a network namespace")
@pytest.mark.parametrize("connected", [False, True])
def test_only_a_connected_server_shares_the_network_of_the_host(tmp_path: Path, connected: bool) -> None:
    if subprocess.run(["unshare", "--net", "true"], check=False, capture_output=True).returncode:
        pytest.skip("this container allows no network namespaces")
    write_script(tmp_path / "bin/etcd", "touch socket && readlink /proc/self/ns/net; exit 1")
    (tmp_path / "data").mkdir()
    running = server.run_temporary_server(Binaries(str(tmp_path / "bin")), str(tmp_path / "data"), connected=connected)
    with pytest.raises(SnapshotError, match=r"net:\[") as raised, running:
        pass
    assert (os.readlink("/proc/self/ns/net") in raised.value.message) == connected


def _runs(stat: Path) -> bool:
    try:
        return stat.read_text().rpartition(")")[2].split()[0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


def test_the_fatal_error_of_a_server_is_preferred_to_later_messages() -> None:
    log = io.BytesIO(b'{"level":"fatal","msg":"cannot open","error":"wal-damaged"}\n{"level":"info","msg":"closed"}\n')
    with pytest.raises(SnapshotError, match="wal-damaged"):
        server.TemporaryServer(".", mock.Mock(returncode=1), log, 0).verify_running()


def test_a_health_check_does_not_wait_forever(api: ApiServer, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(server, "STALL_TIMEOUT_SECONDS", 0.01)
    api.may_answer.clear()
    assert not connect().healthy()


@pytest.mark.parametrize("connected", [False, True])
def test_a_server_is_isolated_and_marked_for_the_oom_killer_before_it_drops_its_privileges(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, connected: bool
) -> None:
    """Afterwards, the process would lack the permission for both."""
    start, system = mock.MagicMock(), mock.MagicMock()
    monkeypatch.setattr(subprocess, "Popen", start)
    monkeypatch.setattr(server.TemporaryServer, "is_responding", lambda _self: True)
    programs = Binaries("/nowhere")
    programs.owner = None
    with server.run_temporary_server(programs, str(tmp_path), connected=connected):
        monkeypatch.setattr(server, "isolate_network", system.isolate)
        monkeypatch.setattr(server, "offer_to_oom_killer", system.offer)
        monkeypatch.setattr(server, "set_user_and_parent_death_signal", system.drop_privileges)
        start.call_args.kwargs["preexec_fn"]()
    isolation = [] if connected else [mock.call.isolate()]
    assert system.method_calls == [*isolation, mock.call.offer(), mock.call.drop_privileges(None)]
