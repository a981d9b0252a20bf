# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe the file systems that hold a member's directories, or that will hold them."""

from __future__ import annotations

import contextlib
import os
import typing as t

from .._core.model import ObservedDisk
from .._machine.files import list_directory_strict
from .._machine.mounts import Mount, find_mount, is_in_memory, read_mounts, unmounted_parent

_WAL_SUFFIXES = (".wal", ".tmp")  # etcd allocates the next WAL file in advance, as 0.tmp or 1.tmp
_BLOCK_BYTES = 512  # the unit of st_blocks


def observe_disks(directories: t.Iterable[str]) -> tuple[ObservedDisk, ...]:
    """Return the file system of each directory, which need not exist yet. Unknown file systems are left out."""
    mounts = read_mounts()
    disks = []
    for path in dict.fromkeys(map(os.path.normpath, filter(os.path.isabs, directories))):
        with contextlib.suppress(OSError):
            disks.append(_observe_disk(path, mounts))
    return tuple(filter(None, disks))


def _observe_disk(path: str, mounts: t.Sequence[Mount]) -> ObservedDisk | None:
    """Return the file system of a directory, or ``None`` if that file system is not mounted.

    :raises OSError: the directory cannot be examined.
    """
    if unmounted_parent(path):
        return None
    existing = _nearest_existing_path(os.path.realpath(path))
    mount = find_mount(existing, mounts)
    if mount is None:
        return None
    space = os.statvfs(existing)
    return ObservedDisk(
        path=path,
        mount_point=mount.path,
        device=_identify_space(mount),
        file_system=mount.file_system,
        in_memory=is_in_memory(mount, mounts),
        free=space.f_bavail * space.f_frsize if space.f_blocks else None,  # a ramfs reports no size
        wal_size=_measure_wal_bytes(path),
        size=space.f_blocks * space.f_frsize or None,
    )


def _identify_space(mount: Mount) -> str:
    """Return a name that is equal for all mounts that share their free space, such as the datasets of a ZFS pool."""
    return f"zfs:{mount.source.partition('/')[0]}" if mount.file_system == "zfs" else mount.device


def _nearest_existing_path(path: str) -> str:
    """Return an absolute path or its nearest ancestor that exists.

    :raises OSError: it is unknown whether the path exists. The ancestor may then be on another file system.
    """
    try:
        os.stat(path)
    except FileNotFoundError:
        return _nearest_existing_path(os.path.dirname(path))
    return path


def _measure_wal_bytes(directory: str) -> int:
    """Return the space that is allocated for the WAL files in a directory."""
    blocks = 0
    for name in list_directory_strict(directory):
        if name.endswith(_WAL_SUFFIXES):
            with contextlib.suppress(FileNotFoundError):  # a running server renames and deletes these files
                blocks += os.lstat(os.path.join(directory, name)).st_blocks
    return blocks * _BLOCK_BYTES
