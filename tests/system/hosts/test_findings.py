# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The status reports limits of control groups and members that could not come back. A plan reports unfit disks."""

from __future__ import annotations

import contextlib
import json
import os
import shlex
import socket
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.cgroups import limited
from ansible_collections.quorum.etcd.tests.system.harness import Cluster, Host, MakeCluster, Run, eventually

pytestmark = pytest.mark.soak
needs_limits = pytest.mark.skipif(
    not os.path.isdir("/sys/fs/cgroup/blkio"), reason="limits need control groups of version 1"
)

STATUS = "quorum.etcd.status"
DISK = "/srv/etcd"
MEMORY = 300 << 20
FILL = "import sys, time; open(sys.argv[1], 'w').write('0'); memory = b'x' * int(sys.argv[2]); time.sleep(600)"
BLOCK_NEW_PEER_CONNECTIONS = (
    "nft 'add table inet closed; add chain inet closed in { type filter hook input priority 0; };"
    " add rule inet closed in tcp dport 2380 tcp flags syn drop'"
)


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
def slow_disk(host: Host, writes: int) -> t.Iterator[str]:
    """Yield the ``cgroup.procs`` path of a control group that is limited to ``writes`` disk writes per second."""
    device = host.run(f"mountpoint -d {DISK}").strip()
    with limited(host, "blkio", "blkio.throttle.write_iops_device", f"{device} {writes}") as processes:
        yield processes


def codes(run: Run) -> list[tuple[str, str]]:
    """Return the code and subject of each finding. The machine may really be busy, and the cluster is open."""
    (clusters,) = [result.result["clusters"] for result in run.results if result.action == "status"]
    findings = [(finding["code"], finding["subject"]) for finding in clusters[0]["findings"]]
    return [finding for finding in findings if finding[0] not in ("processors-busy", "open-to-anyone")]


@needs_limits
def test_a_slow_disk_is_named_before_the_first_start(cluster: Cluster) -> None:
    host = cluster.hosts["etcd2"]
    with slow_disk(host, 30) as processes:
        host.run(f"for pid in $(pgrep -x sshd); do echo $pid >{processes}; done")
        run = cluster.site()
    (warning,) = [result for result in run.results if "[disk-slow]" in str(result.result.get("warnings"))]
    assert warning.host == "etcd2"
    assert DISK in str(warning.result["warnings"])


@needs_limits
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


@pytest.fixture(scope="module")
def named(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster with TLS, whose members find each other through names in ``/etc/hosts``."""
    made = make_cluster(rolled_out=False, etcd_tls=True, etcd_address="{{ inventory_hostname }}.example.test")
    for host in made.hosts.values():
        write_names(made, host)
    made.site()
    return made


def write_names(cluster: Cluster, host: Host, without: t.Container[str] = ()) -> None:
    """Write the names of all members to a host's ``/etc/hosts``, except for the names of the hosts ``without``."""
    lines = [f"{other.address} {name}.example.test\n" for name, other in cluster.hosts.items() if name not in without]
    host.run("cat >/etc/hosts", given="".join(["127.0.0.1 localhost\n", *lines]))


def threats(run: Run) -> list[tuple[str, str]]:
    """Return the codes and subjects of the findings that a busy test machine cannot cause."""
    return [
        (code, subject) for code, subject in codes(run) if code.startswith(("peer-", "start-", "data-", "disk-space"))
    ]


def test_healthy_and_stopped_members_have_no_findings_about_links(named: Cluster) -> None:
    assert threats(named.play(STATUS)) == []
    named.hosts["etcd3"].run("systemctl stop etcd")
    assert threats(named.play(STATUS)) == []
    named.hosts["etcd3"].run("systemctl start etcd")
    named.check()


def test_the_status_names_what_only_open_connections_have_survived(named: Cluster, tmp_path: Path) -> None:
    first, second, third = named.hosts.values()
    write_names(named, first, without=["etcd2"])
    second.run("cp -p /etc/etcd/tls/peer.key /root; echo damaged >/etc/etcd/tls/peer.key")
    third.run(BLOCK_NEW_PEER_CONNECTIONS)
    named.play(STATUS, etcd_status_file=str(tmp_path / "status.json"))
    without_probes = named.play(STATUS, etcd_verify_ports=False)
    write_names(named, first)
    second.run("cat /root/peer.key >/etc/etcd/tls/peer.key")
    third.run("nft delete table inet closed")

    (status,) = json.loads((tmp_path / "status.json").read_text())
    reasons = {(finding["code"], finding["subject"]): finding["reason"] for finding in status["findings"]}
    assert all(row["healthy"] for row in status["rows"])
    assert "https://etcd2.example.test:2380" in reasons["peer-name-unresolved", "etcd1"]
    assert "https://etcd3.example.test:2380" in reasons["peer-unreachable", "etcd1"]
    assert "/etc/etcd/tls/peer.key" in reasons["start-blocked", "etcd2"]
    assert threats(without_probes) == [("start-blocked", "etcd2")]
    assert threats(named.play(STATUS)) == []


def test_a_move_to_a_small_disk_in_memory_is_carried_out_with_warnings(named: Cluster) -> None:
    named.hosts["etcd2"].run(f"mkdir {DISK} && mount -t tmpfs -o size=300m,mode=0755 tmpfs {DISK}")
    named.members["etcd2"]["etcd_data_dir"] = f"{DISK}/data"
    planned = named.site().output
    assert "[data-in-memory]" in planned
    assert "[disk-space-low]" in planned
    assert threats(named.play(STATUS)) == [("data-in-memory", "etcd2"), ("disk-space-low", "etcd2")]
    del named.members["etcd2"]["etcd_data_dir"]
    assert "[data-in-memory]" not in named.site().output
    assert threats(named.play(STATUS)) == []
