# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure the memory of the machine, of its cgroups and of single processes."""

from __future__ import annotations

import os
import re
import typing as t
from pathlib import PurePosixPath

from .files import read_text

_MEMINFO_LINE = re.compile(r"^(\w+): +(\d+) kB$", re.MULTILINE)
_ZFS_CACHE = re.compile(r"^(size|c_min) +\d+ +(\d+)$", re.MULTILINE)
_FILE_PAGES = re.compile(r"^(RssFile|VmLck):\s+(\d+) kB$", re.MULTILINE)
# In cgroup v1, the lowest limit of all ancestors, including the ancestors that a container cannot see.
_INHERITED_LIMIT = re.compile(r"^hierarchical_memory_limit (\d+)$", re.MULTILINE)
_STRICT_OVERCOMMIT = "2"
# The parts of the commit limit that the kernel keeps for root, and for stopping a process that has grown too much.
_COMMIT_RESERVES = ("admin_reserve_kbytes", "user_reserve_kbytes")
_UNTOUCHED_BYTES = 96 << 20  # what a new etcd process maps without using it: 75 to 95 MiB


class MemoryUsage(t.NamedTuple):
    """Memory usage and its limit, in bytes. ``used`` excludes caches that the kernel can free immediately."""

    used: int
    limit: int


class _Hierarchy(t.NamedTuple):
    """The location of the memory statistics in one version of cgroups.

    ``limits`` and ``usage`` are file names. ``cache`` is a pattern for the reclaimable entries in ``memory.stat``.
    """

    root: str
    limits: tuple[str, ...]
    usage: str
    cache: str


# The hierarchies of cgroup v2 and v1, by the controller field in /proc/PID/cgroup.
_HIERARCHIES = {
    "": _Hierarchy(
        "sys/fs/cgroup",
        ("memory.max", "memory.high"),  # above memory.high, the kernel throttles the processes
        "memory.current",
        "(?:(?:in)?active_file|slab_reclaimable)",
    ),
    "memory": _Hierarchy(
        "sys/fs/cgroup/memory", ("memory.limit_in_bytes",), "memory.usage_in_bytes", "total_(?:in)?active_file"
    ),
}


def memory_usage(pid: int, root: str = "/") -> MemoryUsage:
    """Return the memory usage of the machine or of one of a process's cgroups, whichever is fullest in percent."""
    usages = [_machine_usage(root), *_cgroup_usages(pid, root).values()]
    return max(usages, key=lambda usage: usage.used / max(usage.limit, 1))


def measure_spare_bytes(pid: int, protected_pids: t.Iterable[int], root: str = "/") -> int | None:
    """Return how much more memory a process and its children can take, or ``None`` if that is unknown.

    Swap does not count. Neither do the file pages of ``protected_pids``, although the kernel reports these pages as
    available. With ``vm.overcommit_memory=2``, the commit limit applies too.
    """
    protected_bytes = {each: measure_file_page_bytes(each, root) for each in protected_pids}
    machine = _machine_usage(root)
    spare = [machine.limit - machine.used - sum(protected_bytes.values())] if machine.limit else []
    for directory, usage in _cgroup_usages(pid, root).items():
        inside_bytes = sum(size for each, size in protected_bytes.items() if directory in _list_cgroups(each, root))
        spare.append(usage.limit - usage.used - inside_bytes)
    uncommitted_bytes = _measure_uncommitted_bytes(root)
    if uncommitted_bytes is not None:
        spare.append(uncommitted_bytes - _UNTOUCHED_BYTES)
    return max(min(spare), 0) if spare else None


def _measure_uncommitted_bytes(root: str) -> int | None:
    """Return how much more memory processes can map, or ``None`` unless the kernel enforces its commit limit.

    At that limit, whichever process maps memory next fails, and etcd then exits. In the other modes of overcommitting,
    healthy machines often exceed the limit.
    """
    if _read(root, "proc/sys/vm/overcommit_memory").strip() != _STRICT_OVERCOMMIT:
        return None
    sizes = _read_meminfo(root)
    if "CommitLimit" not in sizes:
        return None
    reserved_bytes = sum(1024 * int(_read(root, f"proc/sys/vm/{name}") or 0) for name in _COMMIT_RESERVES)
    return sizes["CommitLimit"] - sizes.get("Committed_AS", 0) - reserved_bytes


def measure_file_page_bytes(pid: int, root: str = "/") -> int:
    """Return the resident bytes of a process's code and mapped files that the kernel can evict, or 0 if unknown."""
    sizes = {name: 1024 * int(size) for name, size in _FILE_PAGES.findall(_read(root, f"proc/{pid}/status"))}
    return max(sizes.get("RssFile", 0) - sizes.get("VmLck", 0), 0)


def offer_to_oom_killer() -> None:
    """Make the calling process the first that the kernel kills if memory runs out. Call this before ``setuid``."""
    with open("/proc/self/oom_score_adj", "w", encoding="ascii") as stream:
        stream.write("1000")


def _machine_usage(root: str) -> MemoryUsage:
    """Return the machine's used and total memory in bytes."""
    sizes = _read_meminfo(root)
    total = sizes.get("MemTotal", 0)
    return MemoryUsage(total - sizes.get("MemAvailable", total) - _reclaimable_zfs_bytes(root), total)


def _read_meminfo(root: str) -> dict[str, int]:
    """Return the sizes in ``/proc/meminfo`` in bytes, by name."""
    return {name: 1024 * int(size) for name, size in _MEMINFO_LINE.findall(_read(root, "proc/meminfo"))}


def _reclaimable_zfs_bytes(root: str) -> int:
    """Return the bytes that the ZFS cache releases on demand, which the kernel does not count as available."""
    sizes = {name: int(size) for name, size in _ZFS_CACHE.findall(_read(root, "proc/spl/kstat/zfs/arcstats"))}
    return max(sizes.get("size", 0) - sizes.get("c_min", 0), 0)


def _cgroup_usages(pid: int, root: str) -> dict[str, MemoryUsage]:
    """Return the memory usage of a process's cgroup and of its ancestors by directory, for each cgroup with a limit."""
    usages = {
        directory: _cgroup_usage(directory, hierarchy) for directory, hierarchy in _list_cgroups(pid, root).items()
    }
    return {directory: usage for directory, usage in usages.items() if usage is not None}


def _list_cgroups(pid: int, root: str) -> dict[str, _Hierarchy]:
    """Return the directories of a process's cgroup and of its ancestors, each with its hierarchy.

    The top directory is included, because it has the limit of a host that is a container.
    """
    directories = {}
    for line in _read(root, f"proc/{pid}/cgroup").splitlines():
        _number, controllers, group = line.split(":", 2)
        hierarchy, path = _HIERARCHIES.get(controllers), PurePosixPath(group.lstrip("/"))
        if hierarchy is not None and ".." not in path.parts:  # a cgroup outside the namespace has no directory
            directories.update({os.path.join(root, hierarchy.root, each): hierarchy for each in (path, *path.parents)})
    return directories


def _cgroup_usage(directory: str, hierarchy: _Hierarchy) -> MemoryUsage | None:
    """Return the memory usage of a cgroup, or ``None`` if it has no limit.

    The page cache and reclaimable slabs are not counted, because etcd's memory-mapped database may fill that cache.
    cgroup v1 does not report which part of the kernel's memory is reclaimable, so none of that memory is counted.
    """
    statistics = _read(directory, "memory.stat")
    limits = [limit for name in hierarchy.limits for limit in _read(directory, name).split() if limit.isdigit()]
    limits += _INHERITED_LIMIT.findall(statistics)
    usage = _read(directory, hierarchy.usage)
    cached = re.findall(rf"^{hierarchy.cache} (\d+)$", statistics, re.MULTILINE)
    cached += _read(directory, "memory.kmem.usage_in_bytes").split()
    if not limits or not usage:
        return None
    return MemoryUsage(int(usage) - sum(map(int, cached)), min(map(int, limits)))


def _read(directory: str, name: str) -> str:
    """Return the content of the file ``name`` in a directory, or an empty string if the file is unreadable."""
    return read_text(os.path.join(directory, name))
