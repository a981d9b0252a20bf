#!/usr/bin/env python
# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure the cost of archiving the WAL and of a point-in-time recovery, on loopback.

tests/bench/moments.py [--writes NUMBER]
"""

from __future__ import annotations

import argparse
import os
import signal
import statistics
import sys
import tempfile
import time
import typing as t
from pathlib import Path

from ansible.plugins.loader import init_plugin_loader

_CACHE = str(Path(__file__).resolve().parents[2] / ".cache")
sys.path.insert(0, _CACHE)
init_plugin_loader([_CACHE])  # the collection reads its own data files

from ansible_collections.quorum.etcd.plugins.module_utils._backup.point_in_time import write_snapshot_from_archive
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.tests.integration.archiving import Archiver
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6

VERSION = ETCD_3_6
ROUNDS = 10
VALUE = os.urandom(500)


def latencies(cluster: Cluster, number: int) -> list[float]:
    """Perform ``number`` writes, and return the latency of each write in milliseconds."""
    client, taken = cluster.client(), []
    for count in range(number):
        began = time.perf_counter()
        client.put(b"%d" % (count % 1000), VALUE)
        taken.append(1000 * (time.perf_counter() - began))
    return taken


def measure(directory: Path, writes: int) -> None:
    cluster = Cluster(directory / "cluster", VERSION)
    archiver: Archiver | None = None
    try:
        cluster.bootstrap(1, ETCD_UNSAFE_NO_FSYNC="false")
        latencies(cluster, 100)
        archiver = Archiver(cluster.servers["n1"], directory / "n1", every=30)
        archiver.wait(0.0)
        os.setpriority(os.PRIO_PROCESS, archiver.pid, 10)  # the priority that the archiver has on hosts
        # Alternate the measurements, because other programs also use the machine.
        results: dict[bool, list[float]] = {True: [], False: []}
        for number in range(2 * ROUNDS):
            archives = bool(number % 2)
            os.kill(archiver.pid, signal.SIGCONT if archives else signal.SIGSTOP)
            time.sleep(1)
            results[archives] += latencies(cluster, writes // (2 * ROUNDS))
        without, with_archive = (statistics.median(results[archives]) for archives in (False, True))
        change = 100 * (with_archive / without - 1)
        print(f"a write takes {without:.2f} ms, and {with_archive:.2f} ms while the log is archived ({change:+.1f} %)")

        archiver.stop()
        cluster.servers["n1"].stop()
        started = seconds(lambda: start(cluster))
        file = str(directory / "moment.db")
        programs = Binaries(str(release(VERSION)))
        restored = seconds(lambda: write_snapshot_from_archive(programs, str(archiver.backups), "etcd", file))
        print(f"{writes:,} revisions: restored in {restored:.1f} s; etcd starts with the same log in {started:.1f} s")
    finally:
        if archiver is not None:
            archiver.stop()
        cluster.close()


def start(cluster: Cluster) -> None:
    cluster.servers["n1"].start()
    cluster.wait_healthy()


def seconds(call: t.Callable[[], t.Any]) -> float:
    began = time.monotonic()
    call()
    return time.monotonic() - began


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--writes", type=int, default=10_000)
    with tempfile.TemporaryDirectory(dir=Path(__file__).resolve().parents[2] / ".cache") as directory:
        measure(Path(directory), parser.parse_args().writes)


if __name__ == "__main__":
    main()
