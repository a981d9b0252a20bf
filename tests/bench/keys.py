#!/usr/bin/env python
# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the time and memory that the modules and etcdctl need for many keys, on loopback.

tests/bench/keys.py [--only-writes] [--loop-keys NUMBER]
"""

from __future__ import annotations

import argparse
import base64
import contextlib
import json
import os
import subprocess
import sys
import tempfile
import typing as t
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / ".cache"))

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6

VERSION = ETCD_3_6
KEYS, STEP = 1_000_000, 10_000

_MODULE = """
import json, runpy, sys
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args
with patch_module_args(json.loads(sys.argv[2])):
    runpy.run_module(f"ansible_collections.quorum.etcd.plugins.modules.{sys.argv[1]}", None, "__main__")
"""
# A process inherits the peak memory of its parent, so a small launcher starts the measured program.
_LAUNCH = """
import os, subprocess, sys, tempfile, time
with tempfile.TemporaryFile() as output:
    began = time.monotonic()
    status, usage = os.wait4(subprocess.Popen(sys.argv[1:], stdout=output, stderr=output).pid, 0)[1:]
    if status:
        output.seek(0)
        sys.exit(print(output.read(2000).decode(errors="replace")) or 1)
    print(time.monotonic() - began, usage.ru_maxrss, usage.ru_utime + usage.ru_stime)
"""


class Cost(t.NamedTuple):
    seconds: float
    mebibytes: float
    cpu_seconds: float


def run(*command: str) -> Cost:
    """Run a program, and return its duration, peak memory and CPU time."""
    environment = {**os.environ, "PYTHONPATH": str(ROOT / ".cache")}
    launched = subprocess.run(
        [sys.executable, "-S", "-c", _LAUNCH, *command], env=environment, stdout=subprocess.PIPE, text=True, check=False
    )
    if launched.returncode:
        raise SystemExit(f"{command[0]} failed: {launched.stdout[-2000:]}")
    seconds, kibibytes, cpu_seconds = launched.stdout.split()
    return Cost(float(seconds), int(kibibytes) / 1024, float(cpu_seconds))


def module(name: str, url: str, **options: t.Any) -> Cost:
    arguments = {"endpoints": [url], "timeout": 120, **options}
    return run(sys.executable, "-c", _MODULE, name, json.dumps(arguments))


def report(what: str, ours: Cost, name: str, theirs: Cost) -> None:
    print(
        f"{what:28} {ours.seconds:6.1f} s, {ours.mebibytes:4.0f} MiB; {name} {theirs.seconds:6.1f} s, "
        f"{theirs.mebibytes:4.0f} MiB; {ours.seconds / theirs.seconds:.1f} x the time",
        flush=True,
    )


def fill(client: Client) -> None:
    """Write ``KEYS`` keys, starting with ``/m/0000000``."""
    for first in range(0, KEYS, STEP):
        names = (b"/m/%07d" % number for number in range(first, first + STEP))
        puts = [{"request_put": {"key": base64.b64encode(name).decode(), "value": "dmFsdWU="}} for name in names]
        client._transport.call("KV/Txn", {"success": puts}, timeout=120)


def measure_walks(url: str, directory: Path) -> None:
    """Measure the modules that read all keys of a cluster or a snapshot, which should need only bounded memory."""
    etcdctl = (str(release(VERSION) / "etcdctl"), f"--endpoints={url}", "--command-timeout=300s")
    snapshot = str(directory / "snapshot")
    run(*etcdctl, "snapshot", "save", snapshot)
    read = run(*etcdctl, "get", "--prefix", "/m/")
    report("usage of 1,000,000", module("usage_info", url), "etcdctl get --prefix", read)
    report("usage, from a snapshot", module("usage_info", url, snapshot=snapshot), "etcdctl get --prefix", read)
    options = {"snapshot": snapshot, "prefixes": ["/m/"]}
    compared = module("restore_keys", url, **options, _ansible_check_mode=True)
    report("compare with a snapshot", compared, "etcdctl get --prefix", read)
    run(*etcdctl, "del", "--prefix", "/m/03")
    restored = module("restore_keys", url, snapshot=snapshot, prefixes=["/m/03"])
    report("bring 100,000 back", restored, "etcdctl get --prefix", read)


def measure_keys(url: str) -> None:
    """Measure reads and deletions. Each deletion has its own prefix, because the keys are gone afterwards."""
    etcdctl = (str(release(VERSION) / "etcdctl"), f"--endpoints={url}", "--command-timeout=120s")
    count = module("kv", url, key="/m/", state="absent", prefix=True, _ansible_check_mode=True)
    report(
        "delete 1,000,000, check mode",
        count,
        "etcdctl, counting",
        run(*etcdctl, "get", "--prefix", "--count-only", "-wfields", "/m/"),
    )
    read = module("kv_info", url, key="/m/00", prefix=True)
    report("read 100,000", read, "etcdctl", run(*etcdctl, "get", "--prefix", "/m/00", "-wjson"))
    deleted = module("kv", url, key="/m/01", state="absent", prefix=True)
    steps = [run(*etcdctl, "del", "--prefix", f"/m/02{digit}") for digit in range(10)]
    seconds, memory = sum(step.seconds for step in steps), max(step.mebibytes for step in steps)
    cpu_seconds = sum(step.cpu_seconds for step in steps)
    report("delete 100,000", deleted, "etcdctl in ten steps", Cost(seconds, memory, cpu_seconds))


def run_task(directory: Path, task: t.Mapping[str, t.Any]) -> Cost:
    """Measure a playbook with a single task, including the start of Ansible."""
    variables = {"ansible_pipelining": True, "ansible_python_interpreter": sys.executable}
    playbook = directory / "task.yml"
    playbook.write_text(
        yaml.safe_dump([{"hosts": "localhost", "gather_facts": False, "vars": variables, "tasks": [task]}])
    )
    ansible = str(Path(sys.executable).with_name("ansible-playbook"))
    return run("env", f"ANSIBLE_COLLECTIONS_PATH={ROOT / '.cache'}", ansible, str(playbook))


def measure_writes(cluster: Cluster, loop_keys: int) -> bool:
    """Measure tasks that write keys, and return whether the CPU times of ``data`` meet their targets."""
    (url,) = cluster.endpoints

    def measure(label: str, count: int, task: t.Mapping[str, t.Any]) -> float:
        cost = run_task(cluster.directory, task)
        if cluster.client().delete(b"/w/", prefix=True) != count:
            raise SystemExit(f"{label} has not written {count} keys.")
        print(f"{label:20} {count:6,} keys {cost.seconds:6.1f} s, {cost.cpu_seconds:6.2f} CPU s", flush=True)
        return cost.cpu_seconds

    def measure_data(count: int) -> float:
        data = {f"/w/{number}": f"value {number}" for number in range(count)}
        return measure("kv with data", count, {"quorum.etcd.kv": {"endpoints": url, "data": data}})

    single_write = {"quorum.etcd.kv": {"endpoints": url, "key": "/w/0", "value": "value 0"}}
    measure("warm-up", 1, single_write)
    single = measure("kv with key", 1, single_write)
    thousand, ten_thousand = measure_data(1000), measure_data(10_000)
    put = [str(release(VERSION) / "etcdctl"), f"--endpoints={url}", "put", "/w/{{ item }}", "value {{ item }}"]
    loop = {"ansible.builtin.command": {"argv": put}, "loop": list(range(loop_keys))}
    measure("loop of etcdctl put", loop_keys, loop)
    print(f"1,000 keys take {thousand / single:.1f} x the CPU time of one key (target: at most 2)")
    print(f"10,000 keys take {ten_thousand / thousand:.1f} x the CPU time of 1,000 (target: at most 10)")
    return thousand <= 2 * single and ten_thousand <= 10 * thousand


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only-writes", action="store_true", help="skip the database with a million keys")
    parser.add_argument("--loop-keys", type=int, default=100, help="the length of the loop over etcdctl put")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(dir=ROOT / ".cache") as directory:
        with contextlib.closing(Cluster(Path(directory, "writes"), VERSION)) as cluster:
            meets_targets = measure_writes(cluster.bootstrap(1, ETCD_UNSAFE_NO_FSYNC="false"), arguments.loop_keys)
        if not arguments.only_writes:
            with contextlib.closing(Cluster(Path(directory, "cluster"), VERSION)) as cluster:
                cluster.bootstrap(1, ETCD_MAX_TXN_OPS=str(STEP), ETCD_MAX_REQUEST_BYTES=str(8 << 20))
                fill(cluster.client())
                measure_walks(cluster.endpoints[0], Path(directory))
                measure_keys(cluster.endpoints[0])
    if not meets_targets:
        raise SystemExit("kv with data has missed a target.")


if __name__ == "__main__":
    main()
