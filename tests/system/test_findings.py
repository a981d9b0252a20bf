# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The status reports the limits of control groups, and a slow disk before the first start."""

from __future__ import annotations

import contextlib
import os
import shlex
import socket
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import SOAK, Cluster, Host, MakeCluster, Run, eventually

pytestmark = [
    pytest.mark.skipif(not SOAK, reason="takes minutes; tests/integration has each finding with its fault"),
    pytest.mark.skipif(not os.path.isdir("/sys/fs/cgroup/blkio"), reason="limits need control groups of version 1"),
]

STATUS = "quorum.etcd.status"
DISK = "/srv/etcd"
MEMORY = 300 << 20
FILL = "import sys, time; open(sys.argv[1], 'w').write('0'); memory = b'x' * int(sys.argv[2]); time.sleep(600)"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return an undeployed cluster with in-memory disks, because the disk of the test machine may really be slow."""
    cluster = make_cluster(rolled_out=False, etcd_data_dir=f"{DISK}/data")
    for host in cluster.hosts.values():
        host.run(
            f"mkdir {DISK} && truncate -s 600M /run/disk && mkfs.ext4 -q /run/disk && mount -o loop /run/disk {DISK}"
        )
    return cluster


@contextlib.contextmanager
def limited(host: Host, controller: str, limit: str, value: str) -> t.Iterator[str]:
    """Create a control group with a limit, and yield the path of its ``cgroup.procs``. Remove the group afterwards."""
    root = f"/sys/fs/cgroup/{controller}"
    group = f"{root}/{host.lab}-{host.name}"
    host.run(f"mkdir -p {root}; mountpoint -q {root} || mount -t cgroup -o {controller} {controller} {root}")
    host.run(f"mkdir -p {group} && echo '{value}' >{group}/{limit}")
    try:
        yield f"{group}/cgroup.procs"
    finally:
        leave = f"for pid in $(cat {group}/cgroup.procs); do echo $pid >{root}/cgroup.procs; done"
        host.run(f"until rmdir {group}; do {leave}; sleep 0.1; done 2>/dev/null")


@contextlib.contextmanager
def slow_disk(host: Host, writes: int) -> t.Iterator[str]:
    """Yield the ``cgroup.procs`` path of a control group that is limited to ``writes`` disk writes per second."""
    device = host.run(f"mountpoint -d {DISK}").strip()
    with limited(host, "blkio", "blkio.throttle.write_iops_device", f"{device} {writes}") as processes:
        yield processes


def codes(run: Run) -> list[tuple[str, str]]:
    """Return the code and subject of each finding. CPU findings are omitted, because the machine may really be busy."""
    (clusters,) = [result.result["clusters"] for result in run.results if result.action == "status"]
    findings = [(finding["code"], finding["subject"]) for finding in clusters[0]["findings"]]
    return [finding for finding in findings if finding[0] != "processors-busy"]


def test_a_slow_disk_is_named_before_the_first_start(cluster: Cluster) -> None:
    host = cluster.hosts["etcd2"]
    with slow_disk(host, 30) as processes:
        host.run(f"for pid in $(pgrep -x sshd); do echo $pid >{processes}; done")
        run = cluster.site()
    (warning,) = [result for result in run.results if "[disk-slow]" in str(result.result.get("warnings"))]
    assert warning.host == "etcd2"
    assert DISK in str(warning.result["warnings"])


def test_the_status_reports_limits_of_memory_and_open_files(cluster: Cluster) -> None:
    host = cluster.hosts["etcd2"]
    host.write("/run/systemd/system/etcd.service.d/files.conf", "[Service]\nLimitNOFILE=1024\n")
    host.run("systemctl daemon-reload; systemctl restart etcd")
    with contextlib.ExitStack() as stack:
        for _number in range(850):
            stack.enter_context(socket.create_connection((host.address, 2379)))
        processes = stack.enter_context(limited(host, "memory", "memory.limit_in_bytes", str(MEMORY)))
        host.run(f"echo {host.server().pid} >{processes}")
        fill = f"python3 -c {shlex.quote(FILL)} {processes} {int(0.95 * MEMORY)}"
        host.run(f"systemd-run --quiet --unit=fill {fill}")
        stack.callback(host.run, "systemctl stop fill")
        usage = f"cat $(dirname {processes})/memory.usage_in_bytes"
        eventually(lambda: int(host.run(usage)) > 0.95 * MEMORY, "the memory is used")
        run = cluster.play(STATUS)
    host.run("rm -r /run/systemd/system/etcd.service.d; systemctl daemon-reload; systemctl restart etcd")
    assert codes(run) == [("open-files-high", "etcd2"), ("memory-high", "etcd2")]
