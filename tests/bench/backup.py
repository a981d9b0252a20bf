#!/usr/bin/env python
# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the cost of a verified snapshot, a test restore and a restore with etcd's own tools, on loopback.

tests/bench/backup.py [--size MIB...]

The size is the total size of all values. It defaults to the environment variable BENCH_MIB, or to 2 GiB. The benchmark
needs ten times that size as free disk space.
"""

from __future__ import annotations

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / ".cache"))

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.staging import (
    NewMember,
    move_into_place,
    stage_restored_data,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import take_verified_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6

VERSION = ETCD_3_6
MIB = 1 << 20


def timed(call: t.Callable[[], t.Any]) -> tuple[float, t.Any]:
    began = time.monotonic()
    result = call()
    return time.monotonic() - began, result


def measure(directory: Path, size: int) -> None:
    """Fill a cluster, and time snapshots and restores with etcd's tools and with the collection."""
    cluster = Cluster(directory / "cluster", VERSION)
    try:
        cluster.bootstrap(3, ETCD_QUOTA_BACKEND_BYTES=str(8 << 30), ETCD_UNSAFE_NO_FSYNC="false")
        client = cluster.client("n1")
        for number in range(size):
            client.put(b"%d" % number, os.urandom(MIB // 2).hex().encode(), timeout=60)
        programs = Binaries(str(release(VERSION)), {"ETCDCTL_ENDPOINTS": cluster.servers["n1"].client_url})
        plain = str(directory / "plain.db")
        saved, _none = timed(lambda: programs.save(plain))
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
            f"{size} MiB\n"
            f"  etcdctl snapshot save    {saved:6.1f} s; a proven snapshot {proven / saved:.1f} x{problem}\n"
            f"  etcdutl snapshot restore {unpacked:6.1f} s; a rehearsal {rehearsed / unpacked:.1f} x, "
            f"a restore of three members {(prepared + out) / unpacked:.1f} x, of which no writes for {out:.1f} s",
            flush=True,
        )
    finally:
        cluster.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    default = int(os.environ.get("BENCH_MIB", "2048"))
    parser.add_argument("--size", type=int, nargs="*", default=[default], help="MiB of values")
    # Use .cache, because /tmp may be too small or in memory.
    for size in parser.parse_args().size:
        with tempfile.TemporaryDirectory(dir=Path(__file__).resolve().parents[2] / ".cache") as directory:
            subprocess.run(["sync"], check=True)
            measure(Path(directory), size)


if __name__ == "__main__":
    main()
