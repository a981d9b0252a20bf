# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs small clusters of real etcd releases on loopback addresses.

A release that has not been built is an error. A test is only skipped if this machine cannot get what the test needs.
"""

from __future__ import annotations

import contextlib
import os
import random
import shutil
import signal
import socket
import subprocess
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import check_endpoints
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedEndpoint
from ansible_collections.quorum.etcd.tests.tools import debian_packages
from ansible_collections.quorum.etcd.tests.tools.environment import Unavailable
from ansible_collections.quorum.etcd.tests.tools.trusted_binaries import copy_if_untrusted

_ROOT = Path(__file__).resolve().parents[2]
_RELEASES = _ROOT / ".cache" / "releases" / "unpacked"

T = t.TypeVar("T")

_PORTS = range(13000, 32300)  # _taken_ports excludes the ports that examples/local uses in this range
_taken_ports: set[int] = {22379, 22380}

FRUGAL_GO_RUNTIME = {"GOMAXPROCS": "1", "GOGC": "400"}
"""The environment variables that save a sixth of a server's CPU time."""


_RUNNER = """#!/bin/sh
[ "$1" = start ] || exit 2
line=$(sed -n "s/^$2: *//p" Procfile)
/bin/sh -c "$line" &
wait
"""


def release(version: str) -> Path:
    """Return the directory with the binaries of an etcd version.

    :raises FileNotFoundError: the version has not been built.
    """
    directory = _RELEASES / version
    if not (directory / "etcd").is_file():
        skip_if_unavailable(version)
        raise FileNotFoundError(f"etcd {version} is not there: run tests/lab/build-release {version}")
    return copy_if_untrusted(directory)


def skip_if_unavailable(version: str) -> None:
    """Skip the test if ``tests/lab/build-release`` has found that this machine cannot get an etcd version."""
    reason_file = _RELEASES.parent / f"{version}.unavailable"
    if reason_file.exists() and not (_RELEASES / version).exists():
        pytest.skip(reason_file.read_text())


def debian_program(package: str, name: str = "", library: str = "") -> str:
    """Return the path of the binary ``name``, which defaults to the name of its Debian ``package``.

    If the binary is not in ``PATH``, the package and its ``library`` package are unpacked into the cache. The test is
    skipped if this machine cannot get the packages.
    """
    name = name or package
    installed = shutil.which(name)
    if installed:
        return installed
    directory = _ROOT / ".cache" / "packages" / package
    try:
        debian_packages.unpack_once([*library.split(), package], directory)
    except Unavailable as error:
        pytest.skip(str(error))
    return str(directory / "usr" / "bin" / name)


def restic_of(suite: str) -> str:
    """Return the path of the restic in a Debian release: 0.11 in bullseye, 0.14 in bookworm, and the newest in sid."""
    if suite == "bookworm":
        return debian_program("restic")
    directory = _ROOT / ".cache" / "packages" / f"restic-{suite}"
    try:
        debian_packages.unpack_from_suite("restic", suite, directory)
    except Unavailable as error:
        pytest.skip(str(error))
    return str(directory / "usr" / "bin" / "restic")


def free_port() -> int:
    """Return a free port on 127.0.0.1 that this run has not used before.

    The port is below the kernel's ephemeral range, so that it is still free when a stopped member starts again.
    Parallel workers of a run use different ports.
    """
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0")[2:])
    step = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
    while True:
        port = random.randrange(_PORTS.start + worker, _PORTS.stop, step)
        if port in _taken_ports:
            continue
        _taken_ports.add(port)
        with socket.socket() as listener, contextlib.suppress(OSError):
            listener.bind(("127.0.0.1", port))
            return port


def write_runner(directory: Path) -> Path:
    """Write a minimal Procfile runner, which starts a hundred times faster than real ones, and return its path."""
    program = directory / "runner"
    program.write_text(_RUNNER)
    program.chmod(0o755)
    return program


STATE_LIMIT = 300.0  # seconds; only reached if something hangs


def eventually(what: t.Callable[[], T], *, why: str = "") -> T:
    """Call ``what`` every 50 ms until it returns a true value, and return that value.

    :raises TimeoutError: the value was still false after ``STATE_LIMIT`` seconds.
    """
    deadline = time.monotonic() + STATE_LIMIT
    while True:
        answer = what()
        if answer:
            return answer
        if time.monotonic() > deadline:
            raise TimeoutError(f"{why or 'not so'} within {STATE_LIMIT:g} s, last answer: {answer!r}")
        time.sleep(0.05)


class Server:
    """One etcd process with its own ports and directories, configured by environment variables only."""

    def __init__(self, name: str, directory: Path, version: str, *, scheme: str = "http") -> None:
        self.name = name
        self.version = version
        self.directory = directory
        self.client_url = f"{scheme}://127.0.0.1:{free_port()}"
        self.peer_url = f"http://127.0.0.1:{free_port()}"
        self.data = directory / "data"
        self.log = directory / "log"
        self.environment: dict[str, str] = {
            "ETCD_NAME": name,
            "ETCD_DATA_DIR": str(self.data),
            "ETCD_LISTEN_CLIENT_URLS": self.client_url,
            "ETCD_ADVERTISE_CLIENT_URLS": self.client_url,
            "ETCD_LISTEN_PEER_URLS": self.peer_url,
            "ETCD_INITIAL_ADVERTISE_PEER_URLS": self.peer_url,
            # Keeps tests fast: no fsync, and cheap password hashing.
            "ETCD_UNSAFE_NO_FSYNC": "true",
            "ETCD_BCRYPT_COST": "4",
            **FRUGAL_GO_RUNTIME,
        }
        if version.startswith("3.4."):
            self.environment["ETCD_LOGGER"] = "zap"
        self.process: subprocess.Popen[bytes] | None = None
        directory.mkdir(parents=True, exist_ok=True)

    @property
    def running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def start(self, **environment: str) -> None:
        """Start the process, without waiting until it is healthy. ``environment`` is for this start only."""
        if self.running:
            raise RuntimeError(f"{self.name} is running")
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                [str(release(self.version) / "etcd")],
                env={**self.environment, **environment},
                cwd=self.directory,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def signal(self, number: int) -> None:
        """Send a signal to the server's process group."""
        if self.process is not None and self.process.poll() is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, number)

    def pause(self) -> None:
        """Pause the process, and wait until the kernel has stopped all its threads."""
        self.signal(signal.SIGSTOP)
        eventually(lambda: set(self._states()) == {"T"}, why=f"{self.name} paused")

    def _states(self) -> t.Iterator[str]:
        pid = self.process.pid if self.process is not None else 0
        for path in Path("/proc").glob(f"{pid}/task/*/stat"):
            with contextlib.suppress(OSError):
                yield path.read_text().rpartition(")")[2].split()[0]

    def kill(self) -> None:
        """Kill the process, as a power failure would."""
        self.signal(signal.SIGKILL)
        self._reap()

    def stop(self) -> None:
        """Terminate the process, and kill it after 15 s. A paused process is resumed first."""
        self.signal(signal.SIGCONT)
        self.signal(signal.SIGTERM)
        try:
            self._reap(15)
        except subprocess.TimeoutExpired:
            self.kill()

    def restart(self) -> None:
        self.stop()
        self.start()

    def wipe(self) -> None:
        """Simulate a lost disk by moving the data directory aside. The process must not be running."""
        if self.running:
            raise RuntimeError(f"{self.name} is running")
        if self.data.exists():
            self.data.rename(self.directory / f"lost-{time.monotonic_ns()}")

    def wait_for_exit(self) -> int:
        """Wait until the process exits by itself, and return its exit status."""
        if self.process is None:
            raise RuntimeError(f"{self.name} was never started")
        return self.process.wait(STATE_LIMIT)

    def tail(self, lines: int = 15) -> str:
        text = self.log.read_text(errors="replace") if self.log.exists() else ""
        return "\n".join(text.splitlines()[-lines:])

    def _reap(self, within: float | None = None) -> None:
        if self.process is not None:
            self.process.wait(within)


class Cluster:
    """Servers n1, n2, … bootstrapped together. ``server`` and ``client`` take a name."""

    def __init__(self, directory: Path, version: str, *, connection: Connection | None = None) -> None:
        self.directory = directory
        self.version = version
        self.connection = connection or Connection()
        self.servers: dict[str, Server] = {}
        self._clients: list[Client] = []

    def add_server(self, name: str, *, scheme: str = "http") -> Server:
        """Create a server that is neither started nor a member yet."""
        self.servers[name] = server = Server(name, self.directory / name, self.version, scheme=scheme)
        return server

    def bootstrap(self, size: int, *, scheme: str = "http", healthy: bool = True, **environment: str) -> Cluster:
        """Start ``size`` servers as a new cluster and, if ``healthy`` is set, wait until all are healthy."""
        for number in range(1, size + 1):
            self.add_server(f"n{number}", scheme=scheme)
        initial = self.initial_cluster()
        token = f"{self.directory.name}-{time.monotonic_ns()}"
        for server in self.servers.values():
            server.environment.update(
                ETCD_INITIAL_CLUSTER=initial,
                ETCD_INITIAL_CLUSTER_STATE="new",
                ETCD_INITIAL_CLUSTER_TOKEN=token,
                **environment,
            )
            server.start()
        if healthy:
            self.wait_healthy()
        return self

    def initial_cluster(self) -> str:
        return ",".join(f"{server.name}={server.peer_url}" for server in self.servers.values())

    @property
    def endpoints(self) -> list[str]:
        return [server.client_url for server in self.servers.values()]

    def client(self, name: str = "n1", connection: Connection | None = None) -> Client:
        client = connect(self.servers[name].client_url, connection or self.connection)
        self._clients.append(client)
        return client

    def check_endpoints(self) -> tuple[ObservedEndpoint, ...]:
        """Return the observed state of every server."""
        clients = [connect(url, self.connection) for url in self.endpoints]
        try:
            return check_endpoints(clients, timeout=1.0)
        finally:
            for client in clients:
                client.close()

    def wait_healthy(self, *names: str) -> None:
        """Wait until the named servers, by default all servers, are healthy.

        :raises TimeoutError: a server did not become healthy. The message has the last lines of each server's log.
        """
        clients = [self.client(name) for name in names or self.servers]
        try:
            eventually(lambda: all(observed.healthy for observed in check_endpoints(clients, timeout=1.0)))
        except TimeoutError as error:
            logs = "\n".join(f"--- {server.name}\n{server.tail()}" for server in self.servers.values())
            raise TimeoutError(f"not healthy within {STATE_LIMIT:g} s\n{logs}") from error

    def leader(self) -> Server:
        """Wait until a leader is elected, and return its server."""

        def find() -> Server | None:
            for server, observed in zip(self.servers.values(), self.check_endpoints()):
                if observed.status is not None and observed.status.leader_id == observed.status.member_id:
                    return server
            return None

        return t.cast("Server", eventually(find, why="no leader"))

    def close(self) -> None:
        """Close all clients, and kill all servers, including paused servers."""
        for client in self._clients:
            client.close()
        for server in self.servers.values():
            server.kill()
