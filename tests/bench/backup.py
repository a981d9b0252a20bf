#!/usr/bin/env python
# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the cost of a verified snapshot, a test restore and a restore with etcd's own tools, on loopback.

tests/bench/backup.py [--size MIB...] [--rounds NUMBER]

The benchmark also measures the longest write of a client during ``etcdctl snapshot save``, and during a scheduled
backup with and without pacing. Each scheduled backup deletes the snapshot of the previous backup.

The size is the total size of all values. It defaults to the environment variable BENCH_MIB, or to 2 GiB. The benchmark
needs ten times that size as free disk space.
"""

from __future__ import annotations

import argparse
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / ".cache"))

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.staging import (
    NewMember,
    move_into_place,
    stage_restored_data,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import pacing, verification
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.scheduled import take_with_retention
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import take_verified_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6

VERSION = ETCD_3_6
MIB = 1 << 20
_WRITE_INTERVAL_SECONDS = 0.005
_AFTERMATH_SECONDS = 1.0  # a file system may free blocks after the deletion has returned
_SETTLE_SECONDS = 5.0  # the host of a virtual machine is still busy with the previous operation after a sync
_ETCDCTL, _UNPACED, _PACED = "etcdctl snapshot save", "a backup without pacing", "a scheduled backup"


def timed(call: t.Callable[[], t.Any]) -> tuple[float, t.Any]:
    began = time.monotonic()
    result = call()
    return time.monotonic() - began, result


class Impact(t.NamedTuple):
    """How long an operation took, and the longest write of a client in the meantime."""

    seconds: float
    longest_write_seconds: float


def measure_impact(cluster: Cluster, operation: t.Callable[[], t.Any]) -> Impact:
    """Run an operation in a new thread, while a client writes."""
    client, longest_write_seconds = cluster.client("n1"), 0.0
    subprocess.run(["sync"], check=True)
    time.sleep(_SETTLE_SECONDS)
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(timed, operation)
        ended = pool.submit(time.sleep, _AFTERMATH_SECONDS)
        while not ended.done():
            write_seconds, _revision = timed(lambda: client.put(b"probe", b"value", timeout=60))
            longest_write_seconds = max(longest_write_seconds, write_seconds)
            time.sleep(_WRITE_INTERVAL_SECONDS)
    return Impact(running.result()[0], longest_write_seconds)


def back_up_as_scheduled(programs: Binaries, directory: Path, step_bytes: int) -> None:
    """Take a backup with the priorities of ``backup.service``, which the calling thread keeps."""
    thread = threading.get_native_id()
    os.setpriority(os.PRIO_PROCESS, thread, 10)
    subprocess.run(["ionice", "--class=idle", f"--pid={thread}"], check=True)
    config = BackupConfig(
        directory=str(directory), config_dir=str(directory), cluster="etcd", keep_seconds=1, every_seconds=1
    )
    with mock.patch.object(pacing, "STEP_BYTES", step_bytes):
        snapshot = take_with_retention(config, programs, verification.Cluster(programs))
    if not snapshot.proven:
        raise SystemExit(f"The snapshot is not verified: {snapshot.problem}")


def compare_stalls(cluster: Cluster, programs: Binaries, directory: Path, rounds: int) -> None:
    """Print how a snapshot and a scheduled backup delay a client's writes. The operations alternate."""
    plain, backups = directory / "plain.db", directory / "backups"
    operations: dict[str, t.Callable[[], t.Any]] = {
        _ETCDCTL: lambda: save_with_etcdctl(programs, plain),
        _UNPACED: lambda: back_up_as_scheduled(programs, backups, sys.maxsize),
        _PACED: lambda: back_up_as_scheduled(programs, backups, pacing.STEP_BYTES),
    }
    impacts: dict[str, list[Impact]] = {name: [] for name in operations}
    for _round in range(rounds):
        for name, operation in operations.items():
            impacts[name].append(measure_impact(cluster, operation))
            plain.unlink(missing_ok=True)
    medians = {name: Impact(*map(statistics.median, zip(*measured))) for name, measured in impacts.items()}
    for name, measured in impacts.items():
        writes = ", ".join(f"{1000 * impact.longest_write_seconds:.0f}" for impact in measured)
        print(f"  {name:24} {medians[name].seconds:6.1f} s; longest writes {writes} ms")
    write_ratio = medians[_PACED].longest_write_seconds / medians[_ETCDCTL].longest_write_seconds
    print(
        f"  medians of a scheduled backup: the longest write {write_ratio:.2f} x that of etcdctl, "
        f"the duration {medians[_PACED].seconds / medians[_UNPACED].seconds:.2f} x that without pacing",
        flush=True,
    )


def save_with_etcdctl(programs: Binaries, path: Path) -> None:
    command = [programs.path("etcdctl"), f"--endpoints={programs.endpoint}", "snapshot", "save", str(path)]
    subprocess.run(command, check=True, capture_output=True)


def measure(directory: Path, size: int, rounds: int) -> None:
    """Fill a cluster, and time snapshots and restores with etcd's tools and with the collection."""
    cluster = Cluster(directory / "cluster", VERSION)
    try:
        cluster.bootstrap(3, ETCD_QUOTA_BACKEND_BYTES=str(8 << 30), ETCD_UNSAFE_NO_FSYNC="false")
        client = cluster.client("n1")
        for number in range(size):
            client.put(b"%d" % number, os.urandom(MIB // 2).hex().encode(), timeout=60)
        programs = Binaries(str(release(VERSION)), {"ETCDCTL_ENDPOINTS": cluster.servers["n1"].client_url})
        plain = str(directory / "plain.db")
        saved, _none = timed(lambda: save_with_etcdctl(programs, Path(plain)))
        proven, found = timed(lambda: take_verified_snapshot(programs, str(directory / "backups"), "etcd"))
        unpacked, _none = timed(lambda: programs.restore(plain, str(directory / "restored")))
        os.unlink(plain)
        shutil.rmtree(directory / "restored")

        def new(name: str, *, rehearse: bool = False) -> None:
            server = cluster.servers[name]
            member = NewMember(name, (server.peer_url,), cluster.initial_cluster(), f"restored-{size}", 10**9)
            stage_restored_data(
                programs, found.path, member, DataDirectories.of(str(server.data)), Owner.current(), rehearse=rehearse
            )

        rehearsed, _none = timed(lambda: new("n1", rehearse=True))
        with ThreadPoolExecutor() as pool:
            prepared, _none = timed(lambda: list(pool.map(new, cluster.servers)))
            leader = cluster.leader().name

            def restart() -> None:
                followers = [name for name in cluster.servers if name != leader]
                list(pool.map(lambda name: cluster.servers[name].stop(), followers))
                cluster.servers[leader].stop()
                for server in cluster.servers.values():
                    move_into_place(DataDirectories.of(str(server.data)), time.time())
                    server.start()
                cluster.wait_healthy()

            out, _none = timed(restart)
        problem = f" ({found.problem})" if found.problem else ""
        print(
            f"{size} MiB of values, in a snapshot of {found.size // MIB} MiB\n"
            f"  etcdctl snapshot save    {saved:6.1f} s; a proven snapshot {proven / saved:.1f} x{problem}\n"
            f"  etcdutl snapshot restore {unpacked:6.1f} s; a rehearsal {rehearsed / unpacked:.1f} x, "
            f"a restore of three members {(prepared + out) / unpacked:.1f} x, of which no writes for {out:.1f} s",
            flush=True,
        )
        compare_stalls(cluster, programs, directory, rounds)
    finally:
        cluster.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    default = int(os.environ.get("BENCH_MIB", "2048"))
    parser.add_argument("--size", type=int, nargs="*", default=[default], help="MiB of values")
    parser.add_argument("--rounds", type=int, default=5, help="how often the longest writes are measured")
    options = parser.parse_args()
    # Use .cache, because /tmp may be too small or in memory.
    for size in options.size:
        with tempfile.TemporaryDirectory(dir=Path(__file__).resolve().parents[2] / ".cache") as directory:
            subprocess.run(["sync"], check=True)
            measure(Path(directory), size, options.rounds)


if __name__ == "__main__":
    main()
