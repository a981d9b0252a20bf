# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._machine.memory import MemoryUsage, memory_usage

MACHINE = "MemTotal:       1000 kB\nMemFree:          10 kB\nMemAvailable:    600 kB\n"


def write(root: Path, files: dict[str, str]) -> None:
    for name, text in {"proc/meminfo": MACHINE, **files}.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)


@pytest.mark.parametrize(
    ("files", "usage"),
    [
        ({}, MemoryUsage(400 * 1024, 1000 * 1024)),
        (
            {
                "proc/spl/kstat/zfs/arcstats": "13 1 0x01 147 39984 9 9\nname                            type data\n"
                "c_min                           4    51200\nsize                            4    256000\n"
                "compressed_size                 4    7\n"
            },
            MemoryUsage(200 * 1024, 1000 * 1024),
        ),
        (
            {
                "proc/7/cgroup": "0::/system.slice/etcd.service\n",
                "sys/fs/cgroup/system.slice/memory.max": "max\n",
                "sys/fs/cgroup/system.slice/memory.current": "1\n",
                "sys/fs/cgroup/system.slice/etcd.service/memory.max": "1000\n",
                "sys/fs/cgroup/system.slice/etcd.service/memory.current": "900\n",
                "sys/fs/cgroup/system.slice/etcd.service/memory.stat": "anon 300\ninactive_file 50\nactive_file 100\n",
            },
            MemoryUsage(750, 1000),
        ),
        (
            {
                "proc/7/cgroup": "0::/etcd.service\n",
                "sys/fs/cgroup/etcd.service/memory.max": "1000\n",
                "sys/fs/cgroup/etcd.service/memory.high": "800\n",
                "sys/fs/cgroup/etcd.service/memory.current": "700\n",
                "sys/fs/cgroup/etcd.service/memory.stat": "slab_reclaimable 50\nslab_unreclaimable 10\nslab 60\n",
            },
            MemoryUsage(650, 800),
        ),
        (
            {
                "proc/7/cgroup": "4:memory:/podman/x\n3:cpuset:/\n0::/\n",
                "sys/fs/cgroup/memory/podman/memory.limit_in_bytes": "1000\n",
                "sys/fs/cgroup/memory/podman/memory.usage_in_bytes": "700\n",
                "sys/fs/cgroup/memory/podman/memory.stat": "active_file 1\ntotal_active_file 20\n",
                "sys/fs/cgroup/memory/podman/x/memory.limit_in_bytes": "9223372036854771712\n",
                "sys/fs/cgroup/memory/podman/x/memory.usage_in_bytes": "600\n",
            },
            MemoryUsage(680, 1000),
        ),
    ],
)
def test_the_memory_limit_with_the_least_room_counts(tmp_path: Path, files: dict[str, str], usage: MemoryUsage) -> None:
    write(tmp_path, files)
    assert memory_usage(7, str(tmp_path)) == usage
