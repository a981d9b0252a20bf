# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the module ``server`` with real etcd servers."""

from __future__ import annotations

import contextlib
import functools
import os
import signal
import subprocess
import typing as t
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import check_endpoints
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import member_id
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedEndpoint
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.procfile import ProcfileService
from ansible_collections.quorum.etcd.tests.integration.module_process import ModuleProcess
from ansible_collections.quorum.etcd.tests.integration.server_steps import steps
from ansible_collections.quorum.etcd.tests.integration.support import eventually, free_port, release, write_runner
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import EARLIER_ETCD_3_6, ETCD_3_6

OLD, NEW = EARLIER_ETCD_3_6, ETCD_3_6
KILLED = -signal.SIGKILL
Result = dict[str, t.Any]


class Run:
    """A finished module call."""

    def __init__(self, process: ModuleProcess) -> None:
        self.code = process.wait().code
        self.result: Result = {}
        self.steps = 0
        if self.code == KILLED:
            return
        self.result = process.result
        self.steps = int(process.errors.splitlines()[-1])

    @property
    def ok(self) -> Result:
        assert not self.result.get("failed"), self.result.get("msg")
        return self.result

    @property
    def failure(self) -> Result:
        assert self.result.get("failed"), self.result
        return self.result


class Site:
    """Members that share a directory and a Procfile. ``settings`` and ``version`` define their desired state."""

    def __init__(self, directory: Path, size: int = 3) -> None:
        self.directory = directory
        self.runner = write_runner(directory)
        self.names = [f"n{number}" for number in range(1, size + 1)]
        self.version = OLD
        self.settings: dict[str, str] = {}
        self.client_urls = {name: f"http://127.0.0.1:{free_port()}" for name in self.names}
        self.peer_urls = {name: f"http://127.0.0.1:{free_port()}" for name in self.names}

    def options(self, name: str, **more: t.Any) -> dict[str, t.Any]:
        config = self.directory / name
        return {
            "deployment": "procfile",
            "procfile_dir": str(self.directory),
            "procfile_runner": str(self.runner),
            "service": name,
            "config_dir": str(config),
            "data_dir": str(config / "data"),
            "release_dir": str(release(self.version).parent),
            "release": str(release(self.version)),
            "version": self.version,
            "environment": {
                "ETCD_NAME": name,
                "ETCD_DATA_DIR": str(config / "data"),
                "ETCD_LISTEN_CLIENT_URLS": self.client_urls[name],
                "ETCD_ADVERTISE_CLIENT_URLS": self.client_urls[name],
                "ETCD_LISTEN_PEER_URLS": self.peer_urls[name],
                "ETCD_INITIAL_ADVERTISE_PEER_URLS": self.peer_urls[name],
                "ETCD_INITIAL_CLUSTER": f"{name}={self.peer_urls[name]}",
                "ETCD_INITIAL_CLUSTER_STATE": "existing",
                "ETCD_UNSAFE_NO_FSYNC": "true",
                "ETCD_HEARTBEAT_INTERVAL": "50",
                "ETCD_ELECTION_TIMEOUT": "250",
                **self.settings,
            },
            "unit": f"{name}: set -a; . ./{name}/etcd.env; "
            f"if [ -f ./{name}/bootstrap.env ]; then . ./{name}/bootstrap.env; fi; exec ./{name}/release/etcd",
            "etcdctl_environment": {"ETCDCTL_API": "3", "ETCDCTL_ENDPOINTS": self.client_urls[name]},
            "peers": [url for other, url in self.client_urls.items() if other != name],
            "start_timeout": 30,
            "gate_timeout": 20,
            **more,
        }

    def bootstrap_options(self, name: str, **more: t.Any) -> dict[str, t.Any]:
        return self.options(
            name,
            action="bootstrap",
            member_id=member_id([self.peer_urls[name]], "token"),
            bootstrap_environment={
                "ETCD_INITIAL_CLUSTER": ",".join(f"{one}={url}" for one, url in self.peer_urls.items()),
                "ETCD_INITIAL_CLUSTER_STATE": "new",
                "ETCD_INITIAL_CLUSTER_TOKEN": "token",
            },
            **more,
        )

    def call(self, options: dict[str, t.Any], *, kill_at: int = 0, check: bool = False) -> Run:
        arguments = {**options, "_ansible_check_mode": check, "_ansible_diff": check}
        return Run(ModuleProcess("server", arguments, functools.partial(steps, kill_at)))

    def server(self, name: str, *, kill_at: int = 0, check: bool = False, **more: t.Any) -> Run:
        return self.call(self.options(name, **more), kill_at=kill_at, check=check)

    def bootstrap(self) -> None:
        for phase in ("start", "wait"):
            for name in self.names:
                assert self.call(self.bootstrap_options(name, phase=phase)).ok["changed"] is True

    def bootstrap_at_once(self) -> None:
        orders = [self.bootstrap_options(name, simultaneous=True) for name in self.names]
        with ThreadPoolExecutor(len(orders)) as forks:
            assert [run.ok["changed"] for run in forks.map(self.call, orders)] == [True for _request in orders]

    def service(self, name: str) -> ProcfileService:
        return ProcfileService(str(self.directory), name, run_command, str(self.runner))

    def pid(self, name: str) -> int:
        return self.service(name).observed().main_pid

    def check_endpoints(self) -> dict[str, ObservedEndpoint]:
        clients = [connect(url, Connection()) for url in self.client_urls.values()]
        try:
            return dict(zip(self.client_urls, check_endpoints(clients, timeout=1.0)))
        finally:
            for client in clients:
                client.close()

    def leader(self) -> str:
        def find() -> str:
            for name, observed in self.check_endpoints().items():
                if observed.status is not None and observed.status.leader_id == observed.status.member_id:
                    return name
            return ""

        return eventually(find, why="no leader")

    def followers(self) -> list[str]:
        leader = self.leader()
        return [name for name in self.names if name != leader]

    def file(self, name: str, file: str) -> Path:
        return self.directory / name / file

    def close(self) -> None:
        """Kill all members in parallel. With a clean stop, the leader would wait five seconds for a successor."""

        def stop(name: str) -> None:
            with contextlib.suppress(QuorumError, ProcessLookupError):
                pid = self.service(name).observed().main_pid
                if pid:
                    os.kill(pid, signal.SIGKILL)
                self.service(name).stop()

        with ThreadPoolExecutor() as pool:
            list(pool.map(stop, self.names))


def run_command(args: list[str], **options: t.Any) -> tuple[int, str, str]:
    done = subprocess.run(args, cwd=options.get("cwd"), capture_output=True, text=True, check=False)
    return done.returncode, done.stdout, done.stderr
