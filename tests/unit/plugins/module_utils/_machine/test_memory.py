# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._machine.memory import (
    MemoryUsage,
    measure_spare_bytes,
    memory_usage,
)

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


def cgroup_v2(name: str, limit: int | str, used: int, cached: int = 0) -> dict[str, str]:
    """Return the files of a cgroup, whose sizes are given in KiB."""
    directory = f"sys/fs/cgroup/{name}"
    return {
        f"{directory}/memory.max": f"{limit if isinstance(limit, str) else limit << 10}\n",
        f"{directory}/memory.current": f"{(used + cached) << 10}\n",
        f"{directory}/memory.stat": f"inactive_file {cached << 10}\n",
    }


# The backup has the process ID 7, and the member has the process ID 8.
UNITS = {
    "proc/7/cgroup": "0::/system.slice/etcd-backup.service\n",
    "proc/8/cgroup": "0::/system.slice/etcd.service/container\n",
    "proc/8/status": "VmLck:\t       0 kB\nRssAnon:\t     300 kB\nRssFile:\t     100 kB\n",
}
CONTAINER_V1 = {
    "proc/7/cgroup": "4:memory:/docker/host\n",
    "proc/8/cgroup": "4:memory:/docker/host\n",
    "sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712\n",
    "sys/fs/cgroup/memory/memory.usage_in_bytes": f"{400 << 10}\n",
    "sys/fs/cgroup/memory/memory.kmem.usage_in_bytes": f"{50 << 10}\n",
    "sys/fs/cgroup/memory/memory.stat": f"hierarchical_memory_limit {500 << 10}\ntotal_active_file {150 << 10}\n",
}


@pytest.mark.parametrize(
    ("files", "spare_kib"),
    [
        pytest.param({}, 500, id="the member keeps its file pages"),
        pytest.param({"proc/8/status": "VmLck:\t 80 kB\nRssFile:\t 100 kB\n"}, 580, id="locked pages are in use"),
        pytest.param({"proc/8/status": ""}, 600, id="the member has exited"),
        pytest.param({"proc/8/status": "RssFile:\t 700 kB\n"}, 0, id="the database fills the cache"),
        pytest.param(cgroup_v2("system.slice", "max", 400), 500, id="no limit"),
        pytest.param(cgroup_v2("system.slice", 700, 400, 300), 200, id="a common ancestor with a full cache"),
        pytest.param(cgroup_v2(".", 700, 400), 200, id="the host is a container"),
        pytest.param(cgroup_v2("system.slice/etcd-backup.service", 90, 20), 70, id="a limit for the backup"),
        pytest.param(cgroup_v2("system.slice/etcd.service/container", 310, 300), 500, id="a limit for the member"),
        pytest.param({**cgroup_v2(".", 700, 400), "proc/7/cgroup": "0::/../x\n"}, 500, id="outside the namespace"),
        pytest.param(CONTAINER_V1, 200, id="an invisible ancestor in cgroup v1"),
        pytest.param({**cgroup_v2(".", 700, 400), "proc/meminfo": ""}, 200, id="only the cgroup is known"),
    ],
)
def test_the_spare_memory_is_the_least_of_all_limits_of_the_process(
    tmp_path: Path, files: dict[str, str], spare_kib: int
) -> None:
    write(tmp_path, {**UNITS, **files})
    assert measure_spare_bytes(7, [8], str(tmp_path)) == spare_kib << 10


@pytest.mark.parametrize(
    ("mode", "committed_mib", "spare_mib"),
    [("0", 4090, 6000), ("1", 9000, 6000), ("2", 4090, 0), ("2", 3096, 1000 - 8 - 128 - 96)],
)
def test_the_commit_limit_counts_only_if_the_kernel_enforces_it(
    tmp_path: Path, mode: str, committed_mib: int, spare_mib: int
) -> None:
    sizes_mib = {"MemTotal": 8192, "MemAvailable": 6000, "CommitLimit": 4096, "Committed_AS": committed_mib}
    settings = {"overcommit_memory": mode, "admin_reserve_kbytes": 8 << 10, "user_reserve_kbytes": 128 << 10}
    files = {f"proc/sys/vm/{name}": f"{value}\n" for name, value in settings.items()}
    files["proc/meminfo"] = "".join(f"{name}:   {size << 10} kB\n" for name, size in sizes_mib.items())
    write(tmp_path, files)
    assert measure_spare_bytes(7, [], str(tmp_path)) == spare_mib << 20


def test_the_spare_memory_is_unknown_without_statistics(tmp_path: Path) -> None:
    assert measure_spare_bytes(7, [8], str(tmp_path)) is None
