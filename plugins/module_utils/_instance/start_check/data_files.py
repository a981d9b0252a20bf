# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that a new process could open the database and the WAL that the running server has open."""

from __future__ import annotations

import array
import contextlib
import fcntl
import os
import stat
import typing as t

from ..._core.deleted_files import DELETED_WHILE_RUNNING, RESTORE_LATEST
from ..._core.errors import DataError, Problem, host_problem
from ..._core.model import ObservedData
from ..._core.settings.data_directories import DataDirectories
from ..._core.text import format_extra_vars_option
from ..._data_directory.datadir import find_newest_raft_snapshot
from ..._machine.pinned_paths import open_pinned, pinned_directory
from ..._machine.process import DELETED_SUFFIX, data_directories, open_files
from ..._machine.waiting import poll_until
from .launch import Launch
from .paths import (
    HostFile,
    find_denial,
    has_mount_flag,
    is_missing,
    is_prepared_by_update,
    locate,
    next_data_directories,
)

# etcd has an obsolete WAL file open for a moment while it deletes that file.
_PURGE_SECONDS = 0.5
_PURGE_PAUSE_SECONDS = 0.1
_GET_ATTRIBUTES_REQUEST = 0x80086601  # FS_IOC_GETFLAGS on amd64 and arm64. Other machines reject the request.
_IMMUTABLE_ATTRIBUTE = 0x10


def find_data_obstacles(launch: Launch) -> t.Iterator[Problem]:
    """Yield the data that is gone, or that the next process could not write."""
    process = launch.start.process
    places = data_directories(process)
    wal_dir = places.log
    wal_files = poll_until(
        lambda: _list_open_wal_files(process.pid),
        lambda paths: not any(path.endswith(DELETED_SUFFIX) for path in paths),
        _PURGE_SECONDS,
        _PURGE_PAUSE_SECONDS,
    )
    if not wal_files:
        return  # the process cannot be examined, or is a proxy
    deleted = _find_deleted_file(places, wal_files)
    if deleted:
        replace = format_extra_vars_option("etcd_replace_members", [launch.settings.value("name") or "default"])
        yield host_problem(
            "data-files-unusable",
            f"{deleted} {DELETED_WHILE_RUNNING}",
            "Run quorum.etcd.backup while the server still runs. If quorum.etcd.status shows that a majority of the "
            "voters is healthy and has all its files, replace the member: stop its server, run "
            f"`{ObservedData(*places, 'initialised').aside_command}`, and run quorum.etcd.site {replace}. Otherwise, "
            f"stop no member, and run {RESTORE_LATEST}.",
        )
    elif launch.start.after_reboot and _has_moved(launch, wal_dir, wal_files):
        yield host_problem(
            "data-files-unusable",
            f"the WAL was moved from {wal_dir} to {os.path.dirname(wal_files[0])} while the server was running",
            f"Move the data back, so that the WAL is in {wal_dir}.",
        )
    elif launch.start.after_reboot or next_data_directories(launch) == places:
        paths = [places.data, places.member, places.snap, places.database, wal_dir]
        paths += [os.path.join(wal_dir, os.path.basename(path)) for path in wal_files]
        reasons = (_find_write_denial(launch, path) for path in paths)
        for reason in [*filter(None, reasons)][:1]:
            yield host_problem(
                "data-files-unusable",
                f"the server cannot write its data, because {reason}",
                f"Make {' and '.join(places.configured)} writable for the server's user again, "
                "with all files and subdirectories.",
            )


def _list_open_wal_files(pid: int) -> list[str]:
    """Return the paths of the WAL files that a process has open, including deleted files."""
    return sorted(path for path in open_files(pid) if path.endswith((".wal", f".wal{DELETED_SUFFIX}")))


def _find_deleted_file(places: DataDirectories, wal_files: t.Iterable[str]) -> str:
    """Return the path of a deleted file without which etcd cannot start, or an empty string."""
    for path in wal_files:
        if path.endswith(DELETED_SUFFIX):
            return path[: -len(DELETED_SUFFIX)]
    with contextlib.suppress(DataError, OSError):
        # Until its first raft snapshot, etcd rebuilds the database from the WAL.
        if is_missing(places.database) and find_newest_raft_snapshot(*places)[0]:
            return places.database
    return ""


def _has_moved(launch: Launch, wal_dir: str, wal_files: t.Sequence[str]) -> bool:
    """Return whether the open WAL files have been renamed. Files that a mount hides keep their paths."""
    has_left = os.path.dirname(wal_files[0]) != os.path.realpath(wal_dir)
    newest = locate(launch, os.path.join(wal_dir, os.path.basename(wal_files[-1])))
    return has_left and newest is not None and is_missing(newest.path)


def _find_write_denial(launch: Launch, path: str) -> str:
    """Return why the next process could not write one of etcd's files or directories, or an empty string."""
    file = locate(launch, path)
    if file is None or not os.path.exists(path):
        return ""
    if has_mount_flag(path, os.ST_RDONLY):
        return "" if launch.start.after_reboot else f"{path} is on a read-only file system"
    if _is_immutable(path):
        return f"{path} is immutable"
    access = os.R_OK | os.W_OK | (os.X_OK if os.path.isdir(path) else 0)
    denial = find_denial(launch, file, access) if launch.start.after_reboot else _find_mode_denial(launch, file, access)
    return f"of {denial}" if denial else ""


def _find_mode_denial(launch: Launch, file: HostFile, access: int) -> str:
    """Return what denies ``access`` even after an update has corrected the owners and the top directories' modes."""
    if launch.user is None or launch.user.uid == 0:
        return ""
    if file.path in next_data_directories(launch).configured:
        parent = HostFile(os.path.dirname(file.path))
        is_reached_directly = not launch.in_container and not is_prepared_by_update(launch, parent.path)
        return find_denial(launch, parent, os.X_OK) if is_reached_directly else ""
    with contextlib.suppress(OSError):
        mode = stat.S_IMODE(os.stat(file.path).st_mode)
        if mode >> 6 & access != access:
            return f"{file.path} (mode {mode:04o})"
    return ""


def _is_immutable(path: str) -> bool:
    """Return whether a file or directory has the attribute that ``chattr +i`` sets."""
    attributes = array.array("l", [0])
    with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
        if os.path.isdir(path):
            descriptor = os.open(stack.enter_context(pinned_directory(path)), os.O_RDONLY)
        else:
            descriptor = open_pinned(path, os.O_RDONLY)
        stack.callback(os.close, descriptor)
        fcntl.ioctl(descriptor, _GET_ATTRIBUTES_REQUEST, attributes)
    return bool(attributes[0] & _IMMUTABLE_ATTRIBUTE)
