# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure the memory of the machine, of its cgroups and of single processes."""

from __future__ import annotations

import os
import re
import typing as t

from .files import read_text

_MEMINFO_LINE = re.compile(r"^Mem(Total|Available): +(\d+) kB$", re.MULTILINE)
_ZFS_CACHE = re.compile(r"^(size|c_min) +\d+ +(\d+)$", re.MULTILINE)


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
    return max([_machine_usage(root), *_cgroup_usages(pid, root)], key=lambda usage: usage.used / max(usage.limit, 1))


def _machine_usage(root: str) -> MemoryUsage:
    """Return the machine's used and total memory in bytes."""
    sizes = {name: 1024 * int(size) for name, size in _MEMINFO_LINE.findall(_read(root, "proc/meminfo"))}
    total = sizes.get("Total", 0)
    return MemoryUsage(total - sizes.get("Available", total) - _reclaimable_zfs_bytes(root), total)


def _reclaimable_zfs_bytes(root: str) -> int:
    """Return the bytes that the ZFS cache releases on demand, which the kernel does not count as available."""
    sizes = {name: int(size) for name, size in _ZFS_CACHE.findall(_read(root, "proc/spl/kstat/zfs/arcstats"))}
    return max(sizes.get("size", 0) - sizes.get("c_min", 0), 0)


def _cgroup_usages(pid: int, root: str) -> t.Iterator[MemoryUsage]:
    """Yield the memory usage of a process's cgroup and of its ancestors, for each cgroup that has a limit."""
    for line in _read(root, f"proc/{pid}/cgroup").splitlines():
        _number, controllers, group = line.split(":", 2)
        hierarchy = _HIERARCHIES.get(controllers)
        while hierarchy is not None and group.strip("/"):
            usage = _cgroup_usage(os.path.join(root, hierarchy.root, group.strip("/")), hierarchy)
            if usage is not None:
                yield usage
            group = os.path.dirname(group)


def _cgroup_usage(directory: str, hierarchy: _Hierarchy) -> MemoryUsage | None:
    """Return the memory usage of a cgroup, or ``None`` if it has no limit.

    The page cache and reclaimable slabs are not counted, because etcd's memory-mapped database may fill that cache.
    """
    limits = [int(limit) for name in hierarchy.limits for limit in _read(directory, name).split() if limit.isdigit()]
    usage = _read(directory, hierarchy.usage)
    cached = re.findall(rf"^{hierarchy.cache} (\d+)$", _read(directory, "memory.stat"), re.MULTILINE)
    if not limits or not usage:
        return None
    return MemoryUsage(int(usage) - sum(map(int, cached)), min(limits))


def _read(directory: str, name: str) -> str:
    """Return the content of the file ``name`` in a directory, or an empty string if the file is unreadable."""
    return read_text(os.path.join(directory, name))
