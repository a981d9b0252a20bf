# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a member with the defaults survives each fault of its host that a plain member survives.

The plain member has neither fencing nor backups. Each of the two members is a cluster of its own.
"""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import os
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.system.cgroups import limited
from ansible_collections.quorum.etcd.tests.system.harness import Cluster, Host, MakeCluster, eventually
from ansible_collections.quorum.etcd.tests.system.steps import podman

MOUNT_POINT = "/srv/data"
PYTHON = "/usr/bin/python3.11"
TOOL = "/opt/etcd/quorum-etcd.pyz"
WRITTEN_DIRECTORIES = "/tmp /var/tmp /var/backups /var/cache /var/log"
SPARE_MEMORY_BYTES = 100 << 20
# The disk is mounted once the file /run/disk exists, and does not delay the boot.
LATE_DISK = """[Unit]
DefaultDependencies=no
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'until test -e /run/disk; do sleep 0.2; done'
"""


@dataclasses.dataclass(frozen=True)
class Fault:
    """A fault of a host.

    :ivar blocks_etcd: whether no member can start until the fault has passed.
    :ivar breaks_host_tool: whether the status must fail during the fault. Ansible's modules still run.
    """

    during: t.Callable[[Host], t.ContextManager[None]]
    blocks_etcd: bool = False
    breaks_host_tool: bool = False


@contextlib.contextmanager
def between_commands(host: Host, *, begin: str, end: str) -> t.Iterator[None]:
    host.run(f"set -e; {begin}")
    try:
        yield
    finally:
        host.run(f"set -e; {end}")


def by_commands(begin: str, end: str, **properties: bool) -> Fault:
    return Fault(functools.partial(between_commands, begin=begin, end=end), **properties)


@contextlib.contextmanager
def little_memory(host: Host) -> t.Iterator[None]:
    if not os.path.isdir("/sys/fs/cgroup/memory"):
        pytest.skip("the limit needs control groups of version 1")
    with limited(host, "memory", "memory.limit_in_bytes", "-1") as processes:
        group = os.path.dirname(processes)
        host.run(f"for pid in $(ps -eo pid=); do echo $pid >{processes} || true; done; systemctl restart etcd")
        (used_bytes,) = re.findall(r"(?m)^total_rss (\d+)$", host.run(f"cat {group}/memory.stat"))
        host.run(f"echo {int(used_bytes) + SPARE_MEMORY_BYTES} >{group}/memory.limit_in_bytes")
        yield


FAULTS = {
    "late mount": by_commands(f"umount --lazy {MOUNT_POINT}", f"mount {MOUNT_POINT}", blocks_etcd=True),
    "failing user lookup": by_commands(
        "cp /etc/passwd /run/passwd; sed -i /^etcd:/d /etc/passwd", "cp /run/passwd /etc/passwd", blocks_etcd=True
    ),
    "full /tmp": by_commands("mount -t tmpfs -o nr_inodes=1 full /tmp", "umount --lazy /tmp", blocks_etcd=True),
    "missing Python": by_commands(f"mv {PYTHON} /usr/bin/moved", f"mv /usr/bin/moved {PYTHON}"),
    "hanging Python": by_commands(
        f"mv {PYTHON} /usr/bin/moved; printf '#!/bin/sh\\nexec sleep infinity\\n' >{PYTHON}; chmod +x {PYTHON}",
        f"mv /usr/bin/moved {PYTHON}; systemctl try-restart etcd-fence || true",
    ),
    "damaged host tool": by_commands(f"truncate --size=1000 {TOOL}", "true", breaks_host_tool=True),
    # Test hosts share their root disk, so a full file system covers the directories in which a host writes.
    "full root disk": by_commands(
        "mount -t tmpfs -o size=1m full /mnt; ! cat /dev/zero >/mnt/filler;"
        f" for path in {WRITTEN_DIRECTORIES}; do mkdir -p /mnt$path; mount --bind /mnt$path $path; done",
        f"umount --lazy {WRITTEN_DIRECTORIES} /mnt",
    ),
    "little memory": Fault(little_memory),
}


def create(make_cluster: MakeCluster, members: int) -> Cluster:
    """Start hosts with a data disk, and return an inventory that has the defaults."""
    made = make_cluster(members, rolled_out=False, etcd_data_dir=f"{MOUNT_POINT}/etcd")
    made.inventory_file = made.directory / "inventory.json"
    del made.variables["etcd_tls"], made.variables["etcd_tls_dir"]
    for host in made.hosts.values():
        host.write("/etc/systemd/system/late-disk.service", LATE_DISK)
        host.write("/etc/fstab", f"/srv/disk {MOUNT_POINT} none bind,nofail,x-systemd.requires=late-disk.service 0 0\n")
        host.run(f"touch /run/disk && mkdir /srv/disk {MOUNT_POINT} && mount {MOUNT_POINT}")
    return made


@pytest.fixture(scope="module")
def pair(make_cluster: MakeCluster) -> Cluster:
    made = create(make_cluster, 2)
    made.members["etcd1"].update(etcd_cluster_name="plain", etcd_fencing=False, etcd_backup_every="off")
    made.site()
    return made


def accepts_writes(host: Host) -> bool:
    return "OK" in host.run("etcdctl put probe 1", check=False)


def count_failed_spawns(host: Host) -> int:
    journal = host.run("journalctl --unit=etcd --output=cat", check=False)
    return len(re.findall("Failed at step|Failed to run", journal))


def wait_for_failed_spawn(host: Host, earlier_count: int = 0) -> None:
    eventually(lambda: count_failed_spawns(host) > earlier_count, f"systemd fails to start etcd on {host}")


def crash(host: Host) -> None:
    pid = host.server().pid
    host.run(f"kill -KILL {pid}; while test -e /proc/{pid}; do sleep 0.1; done")


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=() if fault.blocks_etcd else pytest.mark.soak) for name, fault in FAULTS.items()]
)
def test_a_member_with_the_defaults_returns_whenever_a_plain_member_does(pair: Cluster, name: str) -> None:
    fault, (plain, default) = FAULTS[name], pair.hosts.values()
    default.run(f"etcdctl put fault '{name}'")
    with contextlib.ExitStack() as faults:
        for host in (plain, default):
            earlier_count = count_failed_spawns(host)
            faults.enter_context(fault.during(host))
            crash(host)
            if fault.blocks_etcd:
                wait_for_failed_spawn(host, earlier_count)
        if fault.blocks_etcd:
            faults.close()
        eventually(lambda: accepts_writes(plain), "the plain member returns")
        eventually(lambda: accepts_writes(default), "the member with the defaults returns")

        if not fault.blocks_etcd:
            pid = default.server().pid
            default.run("timeout 60 systemctl start etcd-backup; systemctl stop etcd-backup", check=False)
            assert accepts_writes(default)
            assert default.server().pid == pid

    if fault.breaks_host_tool:
        assert "fencing-stopped" in pair.play("quorum.etcd.status", etcd_status_fail=True, fails=True).messages
        servers = pair.servers()
        pair.site()
        assert pair.servers() == servers
    assert default.run("etcdctl get fault --print-value-only") == f"{name}\n"
    show_watcher = "ps -o args= -p $(systemctl show etcd-fence --property=MainPID --value)"
    eventually(lambda: TOOL in default.run(show_watcher, check=False), "the watcher runs")


@pytest.mark.soak
def test_a_cluster_returns_after_a_power_cut_if_all_disks_are_late(make_cluster: MakeCluster) -> None:
    trio = create(make_cluster, 3)
    trio.site()
    trio.etcdctl("put color green")
    for command in ("kill", "start"):
        for host in trio.hosts.values():
            podman(host, command)
    for host in trio.hosts.values():
        wait_for_failed_spawn(host)
    for host in trio.hosts.values():
        host.run("touch /run/disk")
    for host in trio.hosts.values():
        eventually(functools.partial(accepts_writes, host), f"{host} returns")
    assert trio.etcdctl("get color")[0]["count"] == 1
    assert not trio.site().changes
