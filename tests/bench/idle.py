#!/usr/bin/env python
# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure what the fencing watcher and the WAL archiver cost between two runs.

    tests/bench/idle.py [--keys NUMBER] [--seconds SECONDS]

Three idle members with TLS are measured when they are new, and again after many small keys have filled WAL files.
The benchmark reports CPU time, bytes and memory, which depend little on other programs. It fails if the watcher's CPU
time is too high or has grown. It needs root.
"""

from __future__ import annotations

import argparse
import contextlib
import functools
import shutil
import signal
import statistics
import sys
import time
import typing as t
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / ".cache"))

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Write, connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.tests.system.harness import ROOT, Cluster, Host, eventually, lab

KIB, MIB = 1 << 10, 1 << 20
WATCHER, ARCHIVER = "etcd-fence", "etcd-backup-log"
VALUE_BYTES = 400
KEYS_PER_TRANSACTION = 128  # etcd's limit
WRITE_TIMEOUT_SECONDS = 60.0
ARCHIVE_TIMEOUT_SECONDS = 180.0
MAX_WATCHER_GROWTH = 1.5
MAX_WATCHER_CORE_SHARE = 0.001


class Counters(t.NamedTuple):
    """What a unit has used since its start, including its child processes. ``time`` is the host's uptime."""

    time: float
    cpu_seconds: float
    read_bytes: int
    memory_bytes: int


class Cost(t.NamedTuple):
    """What a unit uses on an idle member. ``memory_bytes`` is the resident set size of its main process."""

    core_share: float
    read_bytes_per_minute: float
    memory_bytes: float


def read_counters(host: Host, unit: str) -> Counters:
    lines = host.run(
        f"set -e; pid=$(systemctl show --property=MainPID --value {unit}); echo uptime $(cat /proc/uptime);"
        f" cat /sys/fs/cgroup/system.slice/{unit}.service/cpu.stat /proc/$pid/io /proc/$pid/status"
    ).splitlines()
    values = {words[0].rstrip(":"): words[1] for words in map(str.split, lines) if len(words) > 1}
    return Counters(
        float(values["uptime"]), int(values["usage_usec"]) / 1e6, int(values["rchar"]), int(values["VmRSS"]) * KIB
    )


def compute_cost(before: Counters, after: Counters) -> Cost:
    seconds = after.time - before.time
    read_bytes_per_minute = 60 * (after.read_bytes - before.read_bytes) / seconds
    return Cost((after.cpu_seconds - before.cpu_seconds) / seconds, read_bytes_per_minute, after.memory_bytes)


def measure(cluster: Cluster, title: str, seconds: float) -> dict[str, Cost]:
    """Print and return the median cost on the members, by unit."""
    services = [(host, unit) for host in cluster.hosts.values() for unit in (WATCHER, ARCHIVER)]
    before = {service: read_counters(*service) for service in services}
    time.sleep(seconds)
    costs = {service: compute_cost(before[service], read_counters(*service)) for service in services}
    medians = {}
    for unit in (WATCHER, ARCHIVER):
        figures = zip(*(costs[host, unit] for host in cluster.hosts.values()), strict=True)
        cost = medians[unit] = Cost(*map(statistics.median, figures))
        print(
            f"{title:14}{unit:17}{cost.core_share:7.3%} of a core {cost.read_bytes_per_minute / KIB:9.0f} KiB read per "
            f"minute {cost.memory_bytes / MIB:5.0f} MiB of memory",
            flush=True,
        )
    return medians


def take_base_snapshots(cluster: Cluster) -> None:
    """Give each WAL archive the snapshot that the archivers would otherwise take during the measurement."""
    task = {"quorum.etcd.snapshot": {"config_dir": "/etc/etcd", "path": "/var/backups/etcd"}}
    cluster.play([{"hosts": "etcd", "gather_facts": False, "tasks": [task]}])


def write_keys(cluster: Cluster, count: int) -> None:
    files = cluster.client_environment
    connection = Connection(files["ETCDCTL_CACERT"], files["ETCDCTL_CERT"], files["ETCDCTL_KEY"])
    with contextlib.closing(connect(cluster.client_url(cluster.leader), connection)) as client:
        for first in range(0, count, KEYS_PER_TRANSACTION):
            numbers = range(first, min(first + KEYS_PER_TRANSACTION, count))
            writes = [Write(b"/bench/%012d" % number, bytes(VALUE_BYTES), 0) for number in numbers]
            client.write_if(writes, timeout=WRITE_TIMEOUT_SECONDS)


def wait_for_archives(cluster: Cluster) -> None:
    """Wait until each archiver has written its next piece, and has therefore caught up."""
    for host in cluster.hosts.values():
        host.run("touch /run/written")
    command = "find /var/backups/etcd/etcd.log -name '*.gz' -newer /run/written"
    for host in cluster.hosts.values():
        eventually(functools.partial(host.run, f"sleep 2; {command}"), "the next piece", ARCHIVE_TIMEOUT_SECONDS)


def find_problems(new: Cost, full: Cost) -> t.Iterator[str]:
    """Yield the limits that the watcher exceeds."""
    if full.core_share > MAX_WATCHER_GROWTH * new.core_share:
        yield f"the watcher's CPU time has grown more than {MAX_WATCHER_GROWTH} times"
    if full.core_share > MAX_WATCHER_CORE_SHARE:
        yield f"the watcher takes more than {MAX_WATCHER_CORE_SHARE:.1%} of a core"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--keys", type=int, default=300_000, help="default: %(default)s")
    parser.add_argument("--seconds", type=float, default=120, help="of each measurement (default: %(default)s)")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_arguments: sys.exit(143))  # remove the hosts and their data
    logs = ROOT / ".cache" / "logs" / "bench" / "idle"
    shutil.rmtree(logs, ignore_errors=True)
    with lab(["etcd1", "etcd2", "etcd3"]) as hosts:
        cluster = Cluster(hosts, len(hosts), logs, {"etcd_tls": True, "etcd_backup_every": "1d"})
        cluster.site()
        take_base_snapshots(cluster)
        wait_for_archives(cluster)
        new = measure(cluster, "new", options.seconds)
        write_keys(cluster, options.keys)
        wait_for_archives(cluster)
        print(f"full WAL files: {len(hosts['etcd1'].run('ls /var/lib/etcd/member/wal/*.wal').split()) - 1}")
        full = measure(cluster, f"{options.keys:,} keys", options.seconds)
    print(f"the watcher's CPU time has changed by a factor of {full[WATCHER].core_share / new[WATCHER].core_share:.2f}")
    problems = list(find_problems(new[WATCHER], full[WATCHER]))
    for problem in problems:
        print(f"FAILED: {problem}")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
