# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that real faults of real members cause the matching findings, and that healthy members cause no finding."""

from __future__ import annotations

import contextlib
import os
import re
import resource
import socket
import subprocess
import threading
import typing as t
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock
from urllib.parse import urlsplit

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import check_endpoint
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ClientError, Problem
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedData,
    ObservedFiles,
    ObservedHost,
    ObservedService,
    ObservedSystem,
)
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.service import Service
from ansible_collections.quorum.etcd.plugins.module_utils._instance.performance import measure
from ansible_collections.quorum.etcd.plugins.module_utils._machine import process as _process
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings import findings as _findings
from ansible_collections.quorum.etcd.tests.integration.link import SlowRelay
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, debian_program, eventually
from ansible_collections.quorum.etcd.tests.integration.support import Server as Process
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import EARLIER_ETCD_3_6, ETCD_3_6, versions_except

SYSTEM = ObservedSystem("h", "127.0.0.1", ("127.0.0.1",), "amd64", "Debian", "debian", "12", "systemd")


@contextlib.contextmanager
def slow_disk(server: Process, seconds: float) -> t.Iterator[None]:
    """Delay each ``fdatasync`` call of the server during the ``with`` block."""
    assert server.process is not None
    inject = f"--inject=fdatasync:delay_enter={seconds * 1e6:.0f}"
    log = server.directory / "strace"
    log.unlink(missing_ok=True)
    attach = ["-f", f"--attach={server.process.pid}", f"--output={log}", "--trace=fdatasync"]
    program = Path(debian_program("strace", library="libunwind8"))
    libraries = {"LD_LIBRARY_PATH": ":".join(map(str, program.parents[1].glob("lib/*-linux-gnu")))}
    with subprocess.Popen(
        [str(program), *attach, inject], env={**os.environ, **libraries}, stderr=subprocess.DEVNULL
    ) as tracer:
        try:
            eventually(lambda: log.exists() and log.stat().st_size, why="slow syncs")
            yield
        finally:
            tracer.terminate()


@contextlib.contextmanager
def writes(cluster: Cluster) -> t.Iterator[None]:
    """Write to the leader with four clients during the ``with`` block."""
    over, url = threading.Event(), cluster.leader().client_url

    def write(number: int) -> None:
        with contextlib.closing(connect(url, cluster.connection)) as client:
            while not over.is_set():
                with contextlib.suppress(ClientError):
                    client.put(b"key%d" % number, b"value")

    with ThreadPoolExecutor(4) as pool:
        for number in range(4):
            pool.submit(write, number)
        try:
            yield
        finally:
            over.set()


class Log:
    """A stub for ``Service``. Its log would only be read for a server that has been running for an hour."""

    def log(self, *, since: float, lines: int = 20) -> tuple[str, ...]:
        raise AssertionError


def findings(cluster: Cluster) -> tuple[Problem, ...]:
    """Measure each member as if it had its own host, and return the cluster's findings."""

    def server(process: Process) -> _findings.Server:
        assert process.process is not None
        with contextlib.closing(connect(process.client_url, cluster.connection)) as client:
            member_id, local = client.server_id(), check_endpoint(client)
        host = ObservedHost(
            nonce="",
            system=SYSTEM,
            service=ObservedService(process.name, exists=True),
            files=ObservedFiles(),
            data=ObservedData(str(process.data), str(process.data), "initialised", member_id),
            process=_process.observe(process.process.pid),
            local=local,
        )
        performance = measure(
            host, lambda url: connect(url, cluster.connection), t.cast("Service", Log()), str, mock.Mock()
        )
        assert performance is not None
        return _findings.Server(process.name, host, performance)

    with ThreadPoolExecutor(len(cluster.servers)) as pool:
        return _findings.diagnose_cluster("main", tuple(pool.map(server, cluster.servers.values())))


def codes(cluster: Cluster, *, without: str = "processors-busy") -> list[tuple[str, str]]:
    """Return the code and subject of each finding. CPU findings are omitted by default, as the machine may be busy."""
    shown = findings(cluster)
    print(*shown, sep="\n")
    return [(finding.code, finding.subject) for finding in shown if finding.code != without]


def expect(cluster: Cluster, *expected: tuple[str, str]) -> None:
    """Wait for exactly these findings. A busy test machine can briefly cause others, such as a slow network."""
    eventually(lambda: codes(cluster) == [*expected], why=f"only {expected}")


@pytest.fixture
def cluster(clusters: t.Callable[..., Cluster]) -> Cluster:
    return clusters(ETCD_3_6).bootstrap(3)


@pytest.mark.parametrize("version", versions_except(ETCD_3_6))
def test_healthy_members_under_load_have_no_findings(clusters: t.Callable[..., Cluster], version: str) -> None:
    cluster = clusters(version).bootstrap(3)
    with writes(cluster):
        expect(cluster)


def test_busy_cpus_are_found(cluster: Cluster) -> None:
    """Three busy loops share the only CPU that the member may use."""
    server = cluster.servers["n1"]
    assert server.process is not None
    processor = min(os.sched_getaffinity(0))
    for thread in os.listdir(f"/proc/{server.process.pid}/task"):
        os.sched_setaffinity(int(thread), {processor})
    busy = ["timeout", "60", "taskset", "--cpu-list", str(processor), "sh", "-c", "while :; do :; done"]
    with contextlib.ExitStack() as stack, writes(cluster):
        for _number in range(3):
            stack.callback(stack.enter_context(subprocess.Popen(busy)).terminate)
        assert ("processors-busy", "n1") in codes(cluster, without="")


def test_a_slow_disk_and_a_lagging_member_are_found(cluster: Cluster) -> None:
    server = next(server for server in cluster.servers.values() if server is not cluster.leader())
    server.stop()
    server.start(ETCD_UNSAFE_NO_FSYNC="false")
    cluster.wait_healthy()
    with writes(cluster):
        with slow_disk(server, 0.1):
            expect(cluster, ("disk-slow", server.name))
        with slow_disk(server, 5):
            eventually(lambda: ("member-lags", server.name) in codes(cluster), why="a member that lags")


def test_a_slow_network_and_a_wrong_clock_are_found(cluster: Cluster) -> None:
    def change(answer: bytes) -> bytes:
        return re.sub(rb'(?<="Now":")\d{4}', b"2020", answer)

    member = next(member for member in cluster.client().members() if member.name == "n3")
    with contextlib.closing(SlowRelay(cluster.servers["n3"].peer_url, 0.06, change)) as relay:
        cluster.client().member_update(member.id, [relay.url])
        expect(cluster, ("network-slow", "main"), ("clock-differs", "n3"))


def test_an_unstable_leader_is_found(cluster: Cluster) -> None:
    for _number in range(5):
        leader = cluster.leader()
        client = cluster.client(leader.name)
        own = client.status().member_id
        client.move_leader(next(member.id for member in client.members() if member.id != own))
        eventually(lambda: cluster.leader() is not leader)  # noqa: B023 - called at once
    expect(cluster, ("leader-unstable", "main"))


def test_a_long_history_is_found_until_it_is_compacted(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_findings, "MAX_HISTORY_REVISIONS", 50)
    revision = 0
    for _number in range(60):
        revision = cluster.client().put(b"a", b"b")
    expect(cluster, ("history-kept", "main"))
    cluster.client().compact(revision)
    expect(cluster)


def test_different_versions_and_settings_and_a_low_file_limit_are_found(cluster: Cluster) -> None:
    server = cluster.servers["n2"]
    server.stop()
    server.version = EARLIER_ETCD_3_6
    server.start(ETCD_HEARTBEAT_INTERVAL="150")
    cluster.wait_healthy()
    assert server.process is not None
    descriptors = f"/proc/{server.process.pid}/fd"
    with contextlib.ExitStack() as stack:
        # With many open files, a high share of the limit still leaves room for the measurement's own connections.
        for _connection in range(300):
            stack.enter_context(socket.create_connection(("127.0.0.1", urlsplit(server.client_url).port)))
        eventually(lambda: len(os.listdir(descriptors)) > 300, why="the server has accepted the connections")
        limit = len(os.listdir(descriptors)) + 50
        resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE, (limit, limit))
        expect(cluster, ("open-files-high", "n2"), ("versions-differ", "main"), ("settings-differ", "main"))
