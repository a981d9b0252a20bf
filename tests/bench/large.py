#!/usr/bin/env python
# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure the playbooks on three members with a large database.

    tests/bench/large.py [--size MIB...]

For each size, the benchmark restores a snapshot onto new machines, takes a backup, replaces a member, upgrades the
cluster, moves the data directories to another file system, and defragments the members. For each operation, it reports
the time, the peak memory of the collection's processes, and the longest time without output.

It fails if a key is missing, if a playbook is silent for too long, or if the memory grows with the size. It needs root,
and nine times the largest size as free disk space.
"""

from __future__ import annotations

import argparse
import contextlib
import dataclasses
import os
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
import typing as t
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / ".cache"))

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import pack_snapshot
from ansible_collections.quorum.etcd.tests.integration import support
from ansible_collections.quorum.etcd.tests.system.harness import LAB, ROOT, SITE, VERSION, Cluster, Host, lab
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_7

MIB = 1 << 20
NEXT_VERSION = ETCD_3_7
QUOTA_BYTES = 10 << 30
VALUE_BYTES = MIB
DISK_SPACE_FACTOR = 9
SAMPLE_INTERVAL_SECONDS = 0.25
PLAYBOOK_TIMEOUT_SECONDS = 3600.0
MAX_SILENCE_SECONDS = 315.0  # progress is due at least every 5 min, and a busy machine may be late
MAX_MEMORY_GROWTH = 1.5  # between the smallest and the largest database


@dataclasses.dataclass
class Measurement:
    """The figures of one playbook run. Memory is the peak resident set size of the largest Python process."""

    operation: str
    seconds: float = 0.0
    host_memory_bytes: int = 0
    controller_memory_bytes: int = 0
    silence_seconds: float = 0.0
    line_before_silence: str = ""
    loads: list[float] = dataclasses.field(default_factory=list)


class Processes:
    """The processes of this machine at one instant, including the processes in the containers of the test hosts."""

    def __init__(self) -> None:
        self._names: dict[int, str] = {}
        self._children: dict[int, list[int]] = {}
        for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
            with contextlib.suppress(OSError):
                name, _separator, fields = Path(f"/proc/{pid}/stat").read_text().partition("(")[2].rpartition(")")
                self._names[pid] = name
                self._children.setdefault(int(fields.split()[1]), []).append(pid)

    def peak_python_memory(self, roots: t.Iterable[int]) -> int:
        """Return the highest peak memory, in bytes, of the Python processes among ``roots`` and their descendants."""
        pids = list(roots)
        for pid in pids:
            pids += self._children.get(pid, [])
        return max((peak_memory(pid) for pid in pids if self._names.get(pid, "").startswith("python")), default=0)


def peak_memory(pid: int) -> int:
    """Return the peak resident set size of a process in bytes, or 0 if the process has ended."""
    with contextlib.suppress(OSError):
        for line in Path(f"/proc/{pid}/status").read_text().splitlines():
            if line.startswith("VmHWM:"):
                return int(line.split()[1]) * 1024
    return 0


def init_pid(host: Host) -> int:
    """Return the process ID that the systemd of a test host has on this machine."""
    command = [str(LAB / "podman"), "inspect", "--format={{.State.Pid}}", f"quorum-etcd-{host.lab}.{host.name}"]
    return int(subprocess.run(command, capture_output=True, check=True).stdout)


def key_name(number: int) -> str:
    return f"/large/{number:06}"


def create_snapshot(path: Path, size_mib: int) -> None:
    """Create a snapshot with ``size_mib`` keys, whose values cannot be compressed."""
    directory = path.with_name("source")
    source = support.Cluster(directory, VERSION)
    try:
        # With its defaults, etcd would keep all values in memory and in the WAL, too.
        source.bootstrap(
            1,
            ETCD_QUOTA_BACKEND_BYTES=str(QUOTA_BYTES),
            ETCD_SNAPSHOT_COUNT="100",
            ETCD_SNAPSHOT_CATCHUP_ENTRIES="10",
        )
        client = source.client()
        for number in range(size_mib):
            client.put(key_name(number).encode(), os.urandom(VALUE_BYTES), timeout=120)
        server = source.servers["n1"]
        server.stop()
        pack_snapshot(str(server.data), str(path))
    finally:
        source.close()
        shutil.rmtree(directory)


def time_plain_copy(path: Path) -> float:
    """Return the seconds that it takes to copy a file and flush the copy to the disk."""
    copy = path.with_name("copy")
    began = time.monotonic()
    subprocess.run(["dd", f"if={path}", f"of={copy}", "bs=1M", "conv=fsync", "status=none"], check=True)
    seconds = time.monotonic() - began
    copy.unlink()
    return seconds


class Benchmark:
    """The operations on one cluster. Each operation removes the copies that it leaves, to save disk space."""

    def __init__(self, cluster: Cluster, key_count: int, copy_seconds: float) -> None:
        self.cluster = cluster
        self.measurements: list[Measurement] = []
        self._copy_seconds = copy_seconds
        self._init_pids = [init_pid(host) for host in cluster.hosts.values()]
        self._key_count = key_count

    def restore(self, snapshot: Path) -> None:
        self._measure("restore", "quorum.etcd.restore", etcd_restore=str(snapshot))
        self._verify_keys()

    def back_up(self) -> None:
        copies = self.cluster.directory / "backups"
        output = self._measure("backup", "quorum.etcd.backup", etcd_backup_fetch_dir=str(copies))
        assert ", verified" in output
        shutil.rmtree(copies)
        self._run_on_all_hosts("rm -rf /var/backups/etcd")

    def replace_member(self) -> None:
        follower = self.cluster.followers[0]
        self.cluster.host(follower).run("systemctl stop etcd && rm -r /var/lib/etcd")
        self._measure("join", SITE, etcd_replace_members=follower)
        self._verify_keys()

    def upgrade(self) -> None:
        self.cluster.variables["etcd_version"] = NEXT_VERSION
        self._measure("upgrade", SITE)
        assert {member.version for member in self.cluster.state().values()} == {NEXT_VERSION}
        self._verify_keys()
        self._run_on_all_hosts("rm -rf /var/backups/etcd")

    def move_data(self) -> None:
        # Files cannot be linked across mounts, so the run copies them as it would to another disk.
        self._run_on_all_hosts("mkdir /srv/disk && mount --bind /srv/disk /srv/disk")
        self.cluster.variables["etcd_data_dir"] = "/srv/disk/etcd"
        output = self._measure("move", SITE)
        assert "(copies " in output
        self._verify_keys()
        self._run_on_all_hosts("rm -rf /var/lib/etcd /var/lib/etcd.aside-*")

    def defragment(self) -> None:
        """Delete half of the keys, because the playbook skips a database with little free space, and defragment."""
        deleted_count = self._key_count // 2 + 1
        (deletion,) = self.cluster.etcdctl(f"--command-timeout=10m del {key_name(0)} {key_name(deleted_count)}")
        self._key_count -= deleted_count
        self.cluster.etcdctl(f"--command-timeout=10m compact --physical {deletion['header']['revision']}")
        support.eventually(self._is_half_free, why="all members have compacted their databases")
        self._measure("defragment", "quorum.etcd.defragment")
        assert all(status["dbSizeInUse"] > 0.9 * status["dbSize"] for status in self._statuses())
        self._verify_keys()

    def _is_half_free(self) -> bool:
        self.cluster.etcdctl("put /commit now")  # etcd only counts pages as free after a later transaction
        return all(status["dbSizeInUse"] < 0.54 * status["dbSize"] for status in self._statuses())

    def _statuses(self) -> list[dict[str, t.Any]]:
        (endpoints,) = self.cluster.etcdctl("--command-timeout=2m endpoint status --cluster")
        return [endpoint["Status"] for endpoint in endpoints]

    def _verify_keys(self) -> None:
        self.cluster.check()
        for member in self.cluster.members:
            (answer,) = self.cluster.etcdctl(
                "--command-timeout=2m get /large/ --prefix --keys-only --limit=1", host=member
            )
            assert answer["count"] == self._key_count, member

    def _run_on_all_hosts(self, command: str) -> None:
        for host in self.cluster.hosts.values():
            host.run(command)

    def _measure(self, operation: str, playbook: str, **variables: t.Any) -> str:
        """Run a playbook, record and print its figures, and return its output."""
        measurement = Measurement(operation)
        began = last_output_time = time.monotonic()
        output = ""
        with self.cluster.start(playbook, **variables) as run:
            while run.process.poll() is None:
                assert time.monotonic() - began < PLAYBOOK_TIMEOUT_SECONDS, f"{operation} hangs:\n{output}"
                time.sleep(SAMPLE_INTERVAL_SECONDS)
                self._sample(measurement, run.process.pid)
                now = time.monotonic()
                if now - last_output_time > measurement.silence_seconds:
                    measurement.silence_seconds = now - last_output_time
                    measurement.line_before_silence = output.rstrip().rpartition("\n")[2].rstrip(" *")
                if run.output != output:
                    output, last_output_time = run.output, now
            measurement.seconds = time.monotonic() - began
            assert run.process.returncode == 0, f"{operation} failed:\n{run.output}"
        self.measurements.append(measurement)
        print(format_row(measurement, self._copy_seconds), flush=True)
        return run.output

    def _sample(self, measurement: Measurement, playbook_pid: int) -> None:
        processes = Processes()
        on_hosts = processes.peak_python_memory(self._init_pids)
        on_controller = processes.peak_python_memory([playbook_pid])
        measurement.host_memory_bytes = max(measurement.host_memory_bytes, on_hosts)
        measurement.controller_memory_bytes = max(measurement.controller_memory_bytes, on_controller)
        measurement.loads.append(os.getloadavg()[0])


HEADER = f"  {'':11}{'time':>8}{'copies':>8}{'hosts':>10}{'controller':>12}{'silence':>9}{'load':>7}"


def format_row(measurement: Measurement, copy_seconds: float) -> str:
    return (
        f"  {measurement.operation:11}{measurement.seconds:6.0f} s{measurement.seconds / copy_seconds:8.1f}"
        f"{measurement.host_memory_bytes / MIB:6.0f} MiB{measurement.controller_memory_bytes / MIB:8.0f} MiB"
        f"{measurement.silence_seconds:7.0f} s{statistics.mean(measurement.loads):7.1f}"
    )


def measure_all(snapshot: Path, key_count: int) -> list[Measurement]:
    """Run all operations with the data of a snapshot, which is removed after the restore."""
    size_mib = snapshot.stat().st_size // MIB
    copy_seconds = time_plain_copy(snapshot)
    print(f"{size_mib} MiB; one plain copy takes {copy_seconds:.1f} s\n{HEADER}", flush=True)
    logs = ROOT / ".cache" / "logs" / "bench" / f"large-{size_mib}"
    shutil.rmtree(logs, ignore_errors=True)
    with lab(["etcd1", "etcd2", "etcd3"]) as hosts:
        variables = {"etcd_settings": {"quota-backend-bytes": QUOTA_BYTES}, "etcd_backup_every": "off"}
        cluster = Cluster(hosts, len(hosts), logs, variables)
        benchmark = Benchmark(cluster, key_count, copy_seconds)
        benchmark.restore(snapshot)
        snapshot.unlink()
        benchmark.back_up()
        benchmark.replace_member()
        benchmark.upgrade()
        benchmark.move_data()
        benchmark.defragment()
    return benchmark.measurements


def find_problems(results: t.Mapping[int, t.Sequence[Measurement]]) -> t.Iterator[str]:
    """Yield the limits that were exceeded. ``results`` has the measurements by the size of the database in MiB."""
    for size_mib, measurements in results.items():
        for measurement in measurements:
            if measurement.silence_seconds > MAX_SILENCE_SECONDS:
                yield (
                    f"{measurement.operation} of {size_mib} MiB printed nothing for "
                    f"{measurement.silence_seconds:.0f} s after: {measurement.line_before_silence}"
                )
    for small, large in zip(results[min(results)], results[max(results)]):
        if large.host_memory_bytes > MAX_MEMORY_GROWTH * small.host_memory_bytes:
            yield f"{large.operation}: the memory on the hosts grows with the database"
        if large.controller_memory_bytes > MAX_MEMORY_GROWTH * small.controller_memory_bytes:
            yield f"{large.operation}: the memory on the controller grows with the database"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument(
        "--size", type=int, nargs="+", default=[128, 1024], metavar="MIB", help="at least 128 (default: %(default)s)"
    )
    sizes_mib = parser.parse_args().size
    if min(sizes_mib) < 128:
        parser.error("--size must be at least 128, because smaller databases are not defragmented")
    needed_mib = DISK_SPACE_FACTOR * max(sizes_mib)
    if shutil.disk_usage(ROOT / ".cache").free < needed_mib * MIB:
        parser.error(f"--size {max(sizes_mib)} needs {needed_mib} MiB of free disk space")
    signal.signal(signal.SIGTERM, lambda *_arguments: sys.exit(143))  # remove the hosts and their data
    results = {}
    for size_mib in sizes_mib:
        # /tmp may be in memory.
        with tempfile.TemporaryDirectory(dir=ROOT / ".cache") as directory:
            snapshot = Path(directory, "large.db")
            create_snapshot(snapshot, size_mib)
            results[size_mib] = measure_all(snapshot, key_count=size_mib)
    problems = list(find_problems(results))
    for problem in problems:
        print(f"FAILED: {problem}")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
