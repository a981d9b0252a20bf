# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test backups on a host that has no memory for a second etcd server."""

from __future__ import annotations

import json
import os
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_memory import NO_MEMORY
from ansible_collections.quorum.etcd.tests.system.cgroups import limited
from ansible_collections.quorum.etcd.tests.system.harness import Host, MakeCluster

pytestmark = [
    pytest.mark.soak,
    pytest.mark.skipif(not os.path.isdir("/sys/fs/cgroup/memory"), reason="limits need control groups of version 1"),
]

MIB = 1 << 20
# Long names make a large index with few requests. A temporary server needs about 200 MiB for these keys.
TRANSACTIONS, KEYS_PER_TRANSACTION, NAME_BYTES = 50, 100, 10_000
SPARE_BYTES = 160 * MIB


def write_keys(host: Host) -> None:
    for number in range(TRANSACTIONS):
        names = (f"{number}/{each}/".ljust(NAME_BYTES, "x") for each in range(KEYS_PER_TRANSACTION))
        puts = "".join(f"put {name} 1\n" for name in names)
        host.run(". /etc/etcd/etcdctl.env; /etc/etcd/release/etcdctl txn --interactive=false", given=f"\n{puts}\n\n")


def take_scheduled_snapshot(host: Host) -> dict[str, t.Any]:
    """Run the backup unit, and return the description of the newest snapshot."""
    host.run("systemctl start etcd-backup")
    print(host.run("journalctl --output=cat --lines=5 --unit=etcd-backup"))
    return t.cast("dict[str, t.Any]", json.loads(host.run("cat $(ls -t /var/backups/etcd/*.db.json | head -1)")))


def test_a_host_with_little_memory_keeps_its_snapshot_and_refuses_the_history(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(1, etcd_backup_every="1d")
    host = cluster.host("etcd1")
    with limited(host, "memory", "memory.limit_in_bytes", "-1") as processes:
        group = os.path.dirname(processes)

        def leave_spare_memory() -> None:
            used = re.findall(r"(?m)^total_rss (\d+)$", host.run(f"cat {group}/memory.stat"))[0]
            host.run(f"echo {int(used) + SPARE_BYTES} >{group}/memory.limit_in_bytes")

        host.run(f"for pid in $(ps -eo pid=); do echo $pid >{processes} || true; done; systemctl restart etcd")
        member = host.server()
        leave_spare_memory()
        assert take_scheduled_snapshot(host)["proven"]

        host.run(f"echo -1 >{group}/memory.limit_in_bytes")
        write_keys(host)
        leave_spare_memory()
        assert take_scheduled_snapshot(host)["problem"].startswith(NO_MEMORY)
        assert NO_MEMORY in cluster.play("quorum.etcd.backup").output
        assert "[memory-short]" in cluster.play("quorum.etcd.history", fails=True).messages
        assert "oom_kill 0\n" in host.run(f"cat {group}/memory.oom_control")

    assert take_scheduled_snapshot(host)["proven"]
    assert host.server().pid == member.pid
