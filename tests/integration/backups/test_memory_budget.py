# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the memory budget of temporary servers with real servers, also in a cgroup with a limit."""

from __future__ import annotations

import os
import re
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.point_in_time import write_snapshot_from_archive
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import is_intact, list_local_snapshots
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.memory import measure_index
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.server import TemporaryServer
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import take_verified_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive import replay
from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Write
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_memory import NO_MEMORY, estimate_server_bytes
from ansible_collections.quorum.etcd.tests.integration.archiving import Archiver, archivers
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6, NEWEST_VERSION, OLDEST_VERSION

__all__ = ("archivers",)

MIB = 1 << 20
PACKAGE = "ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot"
TAKE_SNAPSHOT_IN_CGROUP = f"""
import pathlib, sys
processes, binaries, endpoint, directory, budget = sys.argv[1:]
pathlib.Path(processes).write_text("0")
from {PACKAGE} import memory, verification
if budget == "off":
    memory.measure_spare_bytes = lambda *_arguments: None
    memory.EvictionWatch.verify = lambda _self: None
programs = verification.Binaries(binaries, {{"ETCDCTL_ENDPOINTS": endpoint}})
verification.take_verified_snapshot(programs, directory, "etcd")
"""


class Keys(t.NamedTuple):
    """The keys of a cluster. Each key is written ``writes`` times, and may have a lease of its own."""

    number: int
    name_bytes: int = 70
    value_bytes: int = 100
    writes: int = 1
    has_lease: bool = False

    def write(self, cluster: Cluster) -> None:
        client = cluster.client()
        step = min(128, MIB // (self.name_bytes + self.value_bytes))
        for first in range(0, self.number, step):
            names = [b"%0*d" % (self.name_bytes, number) for number in range(first, first + step)]
            leases = {name: client.lease_grant(3600) if self.has_lease else 0 for name in names}
            revision = 0
            for _write in range(self.writes):
                writes = [Write(name, bytes(self.value_bytes), revision, leases[name]) for name in names]
                revision = client.write_if(writes) or 0


@pytest.fixture
def server_bytes(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """Return a list that receives samples of the anonymous memory of temporary servers."""
    samples: list[int] = []
    verify_running = TemporaryServer.verify_running

    def sample(server: TemporaryServer, *arguments: t.Any) -> None:
        verify_running(server, *arguments)
        status = Path(f"/proc/{server._process.pid}/status").read_text()
        samples.extend(int(size) << 10 for size in re.findall(r"RssAnon:\s+(\d+)", status))

    monkeypatch.setattr(TemporaryServer, "verify_running", sample)
    return samples


def assert_estimate_fits(estimate_bytes: int, samples: list[int]) -> None:
    print(f"estimated {estimate_bytes // MIB} MiB, measured {max(samples) // MIB} MiB")
    assert max(samples) <= estimate_bytes <= 2 * max(samples) + 96 * MIB


@pytest.mark.soak
@pytest.mark.parametrize("version", [OLDEST_VERSION, NEWEST_VERSION])
@pytest.mark.parametrize(
    "keys",
    [
        Keys(100_000, name_bytes=20, value_bytes=1, has_lease=True),
        Keys(20_000, name_bytes=1000),
        Keys(128, writes=500),
        Keys(30, value_bytes=MIB - 70),
    ],
    ids=["leases", "long names", "revisions", "large values"],
)
def test_the_estimate_covers_a_test_restore(
    clusters: t.Callable[..., Cluster], tmp_path: Path, server_bytes: list[int], version: str, keys: Keys
) -> None:
    cluster = clusters(version).bootstrap(1)
    keys.write(cluster)
    programs = Binaries(str(release(version)), {"ETCDCTL_ENDPOINTS": cluster.servers["n1"].client_url})
    snapshot = take_verified_snapshot(programs, str(tmp_path / "backups"), "etcd")
    assert snapshot.proven
    assert_estimate_fits(estimate_server_bytes(measure_index(snapshot.path)), server_bytes)


@pytest.mark.soak
@pytest.mark.parametrize("keys", [Keys(80_000), Keys(30, value_bytes=MIB - 70)], ids=["small values", "large values"])
def test_the_estimate_covers_a_replay(
    clusters: t.Callable[..., Cluster],
    archivers: t.Callable[..., Archiver],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    server_bytes: list[int],
    keys: Keys,
) -> None:
    estimates: list[int] = []

    def record_estimate(path: str, wal_bytes: int) -> None:
        estimates.append(estimate_server_bytes(measure_index(path), wal_bytes))

    monkeypatch.setattr(replay, "require_server_memory", record_estimate)
    monkeypatch.setattr(Archiver, "install", lambda _archiver: None)  # prevents snapshots
    cluster = clusters(ETCD_3_6).bootstrap(1)
    archiver = archivers(cluster.servers["n1"], tmp_path / "n1")
    keys.write(cluster)
    archiver.wait()
    programs = Binaries(str(release(ETCD_3_6)))
    write_snapshot_from_archive(programs, str(archiver.backups), "etcd", str(tmp_path / "db"), budgeted=True)
    assert_estimate_fits(max(estimates), server_bytes)


@pytest.fixture
def cgroup() -> t.Iterator[Path]:
    """Create a memory cgroup below the cgroup of this process."""
    own = re.search(r"(?m)^\d+:memory:(.*)$", Path("/proc/self/cgroup").read_text())
    if own is None or not os.access(f"/sys/fs/cgroup/memory{own[1]}", os.W_OK):
        pytest.skip("needs a writable memory controller of cgroup v1")
    path = Path(f"/sys/fs/cgroup/memory{own[1]}", f"quorum-etcd-{os.getpid()}")
    path.mkdir()
    yield path
    path.rmdir()


def test_a_backup_in_a_cgroup_always_keeps_its_snapshot(
    clusters: t.Callable[..., Cluster], tmp_path: Path, cgroup: Path
) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(1)
    (cgroup / "memory.limit_in_bytes").write_text(str(80 * MIB))
    (cgroup / "memory.swappiness").write_text("0")

    def back_up(name: str, budget: str = "on") -> tuple[str, int]:
        """Return the problem of a new snapshot, and how many processes the kernel has killed in the cgroup."""
        directory, endpoint = tmp_path / name, cluster.servers["n1"].client_url
        arguments = [cgroup / "cgroup.procs", release(ETCD_3_6), endpoint, directory, budget]
        environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
        subprocess.run(
            [sys.executable, "-c", TAKE_SNAPSHOT_IN_CGROUP, *map(str, arguments)], env=environment, check=True
        )
        (snapshot,) = list_local_snapshots(str(directory))
        assert is_intact(snapshot.path)
        return snapshot.problem, int((cgroup / "memory.oom_control").read_text().split()[-1])

    assert back_up("empty") == ("", 0)
    Keys(50_000, name_bytes=1000).write(cluster)
    problem, kills = back_up("estimated")
    assert (problem.startswith(NO_MEMORY), kills) == (True, 0)
    problem, kills = back_up("killed", "off")
    assert (problem.startswith(NO_MEMORY), "SIGKILL" in problem, kills) == (True, True, 1)
