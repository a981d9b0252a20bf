# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe real members that run from a Procfile, in every state that a bootstrap can leave behind."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Write, connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import check_endpoint
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import cluster_id, member_id
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ServiceError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir as _datadir
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.procfile import ProcfileService
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import Instance, build_connect_function
from ansible_collections.quorum.etcd.plugins.module_utils._instance.observe import observe
from ansible_collections.quorum.etcd.plugins.module_utils._machine import process as _process
from ansible_collections.quorum.etcd.tests.integration.support import eventually, free_port, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ALL_VERSIONS, ETCD_3_6

pytestmark = pytest.mark.modules

_HONCHO = str(Path(sys.executable).parent / "honcho")


def run(
    args: list[str],
    *,
    check_rc: bool = False,
    cwd: str | None = None,
    data: str | None = None,
    environ_update: dict[str, str] | None = None,
) -> tuple[int, str, str]:
    """Run a command like ``AnsibleModule.run_command``."""
    environment = {**os.environ, **(environ_update or {})}
    done = subprocess.run(args, capture_output=True, text=True, cwd=cwd, input=data, env=environment, check=check_rc)
    return done.returncode, done.stdout, done.stderr


class Home:
    """One directory with a Procfile and members m1, m2, …, written the way the role writes them."""

    def __init__(self, directory: Path, version: str, size: int) -> None:
        self.directory = directory
        self.token = "home-" + directory.name
        self.names = [f"m{number}" for number in range(1, size + 1)]
        self.peer_urls = {name: f"http://127.0.0.1:{free_port()}" for name in self.names}
        client_urls = {name: f"http://127.0.0.1:{free_port()}" for name in self.names}
        for name in self.names:
            files = Files(str(directory / name))
            steady = {
                "ETCD_NAME": name,
                "ETCD_DATA_DIR": f"./{name}/data",
                "ETCD_LISTEN_CLIENT_URLS": client_urls[name],
                "ETCD_ADVERTISE_CLIENT_URLS": client_urls[name],
                "ETCD_LISTEN_PEER_URLS": self.peer_urls[name],
                "ETCD_INITIAL_ADVERTISE_PEER_URLS": self.peer_urls[name],
                "ETCD_UNSAFE_NO_FSYNC": "true",
                "ETCD_LOGGER": "zap",
                "ETCD_INITIAL_CLUSTER": f"{name}={self.peer_urls[name]}",
                "ETCD_INITIAL_CLUSTER_STATE": "existing",
                "ETCD_DISCOVERY_FALLBACK": "exit",
            }
            files.write_environment(steady)
            files.write_bootstrap(
                {
                    "ETCD_INITIAL_CLUSTER": ",".join(f"{n}={url}" for n, url in self.peer_urls.items()),
                    "ETCD_INITIAL_CLUSTER_STATE": "new",
                    "ETCD_INITIAL_CLUSTER_TOKEN": self.token,
                }
            )
            files.select_release(str(release(version)))
            self.service(name).write_unit(
                f"{name}: set -a; . ./{name}/etcd.env; "
                f"if [ -f ./{name}/bootstrap.env ]; then . ./{name}/bootstrap.env; fi; exec ./{name}/release/etcd"
            )

    def instance(self, name: str) -> Instance:
        return Instance(
            service=name,
            deployment="procfile",
            config_dir=str(self.directory / name),
            data_dir=str(self.directory / name / "data"),
            release_dir=str(self.directory / "releases"),
            procfile_dir=str(self.directory),
            runner=_HONCHO,
        )

    def service(self, name: str) -> ProcfileService:
        return ProcfileService(str(self.directory), name, run, _HONCHO)

    def observe(self, name: str) -> ObservedHost:
        instance = self.instance(name)
        return observe(instance, run=run, connect=build_connect_function(instance, Connection(), run))

    def start(self, *names: str) -> None:
        for name in names or self.names:
            self.service(name).start()

    def server(self, name: str) -> int:
        """Wait until the runner has started a member's etcd, and return its PID."""
        return eventually(lambda: self.service(name).observed().main_pid, why=f"no etcd for {name}")

    def wait_healthy(self, *names: str) -> None:
        for name in names or self.names:
            eventually(lambda name=name: (self.observe(name).local or _NOBODY).healthy, why=f"{name} not healthy")  # type: ignore[misc]

    def close(self) -> None:
        for name in self.names:
            with contextlib.suppress(ServiceError):
                self.service(name).stop()


@dataclasses.dataclass
class _Nobody:
    healthy: bool = False


_NOBODY = _Nobody()


@pytest.fixture
def home(tmp_path: Path) -> t.Iterator[t.Callable[..., Home]]:
    with contextlib.ExitStack() as stack:

        def make(version: str = ETCD_3_6, size: int = 1) -> Home:
            made = Home(tmp_path / "home", version, size)
            stack.callback(made.close)
            return made

        yield make


@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_a_member_is_observed_while_it_waits_serves_dies_and_is_wiped(
    home: t.Callable[..., Home], version: str
) -> None:
    cluster, began = home(version, 3), time.time()
    assert cluster.observe("m1").data.state == "absent"
    member_ids = {name: member_id([url], cluster.token) for name, url in cluster.peer_urls.items()}
    whole = cluster_id(member_ids.values())

    cluster.start("m1")
    eventually(lambda: cluster.observe("m1").data.last_index)
    waiting = cluster.observe("m1")
    assert (waiting.data.member_id, waiting.data.cluster_id) == (member_ids["m1"], whole)
    assert waiting.data.last_index == 3
    assert waiting.service.state == "active"
    assert waiting.local is not None
    assert not waiting.local.healthy

    cluster.start()
    cluster.wait_healthy()
    formed = cluster.observe("m2")
    assert formed.local is not None
    assert formed.local.status is not None
    assert formed.local.members is not None
    assert formed.process is not None
    assert (formed.data.v2_index is not None) == version.startswith(("3.4", "3.5")), "a backup would omit v2 keys"
    assert (formed.data.v2_keys, formed.data.v2_writes) == (False, False)
    assert (formed.data.member_id, formed.data.cluster_id) == (member_ids["m2"], whole)
    assert (formed.local.status.member_id, formed.local.status.cluster_id) == (member_ids["m2"], whole)
    assert {member.id for member in formed.local.members} == set(member_ids.values())
    assert formed.process.executable == str(release(version) / "etcd")
    assert formed.process.environment["ETCD_INITIAL_CLUSTER_TOKEN"] == cluster.token
    # The kernel's boot time, from which the start time is computed, has whole seconds.
    assert began - 2 < formed.process.started < time.time() + 2
    assert [release_seen.version for release_seen in formed.releases] == [version]
    assert formed.data.path == str(cluster.directory / "m2" / "data")
    assert formed.files.unit == cluster.service("m2").unit()
    assert (formed.data.last_index or 0) > 3

    Files(str(cluster.directory / "m2")).drop_bootstrap()
    assert cluster.observe("m2").data.last_index is None

    os.kill(cluster.server("m2"), signal.SIGKILL)
    eventually(lambda: cluster.service("m2").observed().state == "inactive")
    killed = cluster.observe("m2")
    assert (killed.process, killed.local) == (None, None)
    assert (killed.data.state, killed.data.member_id) == ("initialised", member_ids["m2"])

    shutil.move(str(cluster.directory / "m2" / "data"), str(cluster.directory / "lost"))
    since = time.time()
    cluster.start("m2")  # the re-bootstrap guard makes etcd exit, which leaves a directory without a WAL
    eventually(lambda: cluster.service("m2").log(since=since))
    eventually(lambda: cluster.service("m2").observed().state == "inactive")
    wiped = cluster.observe("m2")
    assert wiped.data.state == "incomplete"
    assert wiped.files.bootstrap is None
    assert wiped.files.environment is not None
    log = "\n".join(cluster.service("m2").log(since=since))
    assert "cannot fetch cluster info from peer urls" in log
    assert cluster.service("m2").log(since=time.time() + 1) == ()


def test_the_log_of_a_start_is_found_however_late_its_caller_notes_the_time(home: t.Callable[..., Home]) -> None:
    cluster = home()
    cluster.start()
    service = cluster.service("m1")
    service.restart()
    eventually(lambda: service.log(since=time.time() + 60))


def test_the_callers_environment_does_not_reach_the_server(
    home: t.Callable[..., Home], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("ETCD_INITIAL_CLUSTER_TOKEN", "unmanaged")
    monkeypatch.setenv("ETCD_MAX_SNAPSHOTS", "1")
    cluster = home()
    cluster.start()
    cluster.wait_healthy()
    process = cluster.observe("m1").process
    assert process is not None
    assert process.environment["ETCD_INITIAL_CLUSTER_TOKEN"] == cluster.token
    assert "ETCD_MAX_SNAPSHOTS" not in process.environment


def test_start_and_stop_are_idempotent_and_leave_nothing(home: t.Callable[..., Home]) -> None:
    cluster = home()
    service = cluster.service("m1")
    service.stop()
    service.start()
    first = cluster.server("m1")
    service.start()
    assert cluster.server("m1") == first
    service.restart()
    second = cluster.server("m1")
    assert second != first
    runner = int((cluster.directory / "run" / "m1.pid").read_text())
    left = [runner, *_process.descendants(runner)]
    assert second in left
    service.stop()
    assert service.observed().state == "inactive"
    assert [pid for pid in left if (found := _process.stat(pid)) is not None and found.alive] == []


def test_a_server_whose_runner_was_killed_is_found_and_stopped(home: t.Callable[..., Home]) -> None:
    cluster = home(size=2)
    cluster.start()
    server = cluster.server("m1")
    other = cluster.server("m2")
    os.kill(int((cluster.directory / "run" / "m1.pid").read_text()), signal.SIGKILL)
    service = cluster.service("m1")
    eventually(lambda: service._find_runner_and_server() == (0, server))
    assert service.observed().main_pid == server
    service.write_unit(None)  # now only the marker in its environment identifies the server
    assert service.observed().main_pid == server
    service.stop()
    assert service.observed().main_pid == 0
    assert cluster.service("m2").observed().main_pid == other


@pytest.mark.parametrize("pid", ["", "garbage", "4194399", "the test's own", "1"])
def test_a_stale_pid_file_is_not_believed(home: t.Callable[..., Home], pid: str) -> None:
    cluster = home()
    path = cluster.directory / "run" / "m1.pid"
    pid = str(os.getpid()) if pid == "the test's own" else pid
    path.write_text(pid)
    service = cluster.service("m1")
    assert service.observed().state == "inactive"
    service.stop()
    path.write_text(pid)
    service.start()
    assert cluster.server("m1")


def test_a_member_under_a_shared_runner_is_observed_but_not_stopped(home: t.Callable[..., Home]) -> None:
    cluster = home()
    with subprocess.Popen(
        [_HONCHO, "start"], cwd=cluster.directory, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    ) as whole:
        try:
            cluster.wait_healthy()
            server = cluster.server("m1")
            with pytest.raises(ServiceError, match=rf"\b{whole.pid}\b") as refused:
                cluster.service("m1").stop()
            assert f"kill -INT {whole.pid}" in refused.value.remedy
            assert cluster.service("m1").observed().main_pid == server
        finally:
            whole.terminate()


def test_concurrent_writers_keep_all_lines_of_a_procfile(tmp_path: Path) -> None:
    services = [ProcfileService(str(tmp_path), f"m{number}", run, _HONCHO) for number in range(12)]
    threads = [threading.Thread(target=service.write_unit, args=(f"{service.name}: exec ./x",)) for service in services]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    lines = (tmp_path / "Procfile").read_text().splitlines()
    assert sorted(lines) == sorted(f"m{number}: exec ./x" for number in range(12))


def test_data_moved_aside_is_all_there(home: t.Callable[..., Home]) -> None:
    cluster = home()
    cluster.start()
    cluster.wait_healthy()
    cluster.service("m1").stop()
    data = cluster.observe("m1").data
    assert data.size == os.path.getsize(os.path.join(data.path, "member", "snap", "db"))
    moved = _datadir.move_aside(data.path, now=time.time())
    assert moved is not None
    assert _datadir.observe(data.path).state == "absent"
    assert _datadir.observe(moved).member_id == data.member_id


@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_an_etcd_without_settings_is_unused_until_the_first_write(tmp_path: Path, version: str) -> None:
    """etcd starts as a distribution's package would start it, except for the ports."""
    url = f"http://127.0.0.1:{free_port()}"
    listens = ["--listen-client-urls", url, "--listen-peer-urls", f"http://127.0.0.1:{free_port()}"]
    words = [
        str(release(version) / "etcd"),
        "--data-dir",
        str(tmp_path),
        "--advertise-client-urls",
        "http://localhost:2379",
    ]
    with subprocess.Popen([*words, *listens], stderr=subprocess.DEVNULL) as server:
        try:
            client = connect(url, Connection())
            eventually(lambda: check_endpoint(client).healthy)
            assert _datadir.observe(str(tmp_path)).unused, "to look at it is not to use it"
            client.write_if([Write(b"key", b"value", 0)])
            assert not _datadir.observe(str(tmp_path)).unused
            client.close()
        finally:
            server.terminate()
