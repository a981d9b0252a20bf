# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verify and lock the directory in which backups are written."""

from __future__ import annotations

import contextlib
import os
import shutil
import stat
import tempfile
import typing as t

from ..._core.errors import Refused
from ..._machine.files import list_directory, nearest_existing_directory, remove_file
from ..._machine.locks import file_lock
from ..._machine.mounts import unmounted_parent
from ..._machine.owner_files import change_tree_owner, open_directory
from ..._machine.trust import find_untrusted, reclaim_directory, require_trusted, user_name
from .files import PARTIAL, SnapshotError

LOCK = ".lock"
LOCK_TIMEOUT_SECONDS = 6 * 3600.0  # fetching a large snapshot from a repository can take hours


class NotMounted(SnapshotError):
    """The file system of the backup directory is not mounted."""


class DirectoryBusy(SnapshotError):
    """Another process holds the lock of the backup directory."""


def require_mounted(path: str) -> None:
    """Verify that new backups would not be written below an empty mount point, where a later mount would hide them.

    Restores do not call this, because they must work while the share is lost.

    :raises NotMounted: the file system of the directory is configured, but not mounted.
    """
    mount_point = unmounted_parent(path)
    if mount_point:
        raise NotMounted(
            f"No backup is written to {path}, because {mount_point} is not mounted.",
            remedy="Mount it, or set etcd_backup_dir to another directory.",
        )


def is_safe(path: str) -> bool:
    """Return whether only root can change the directory that ``path`` leads to.

    The directory may be on a network share that stores root's files under another owner (``root_squash``, ``uid=``).
    That owner is determined by creating a temporary file.
    """
    untrusted = find_untrusted(path)
    if untrusted is None:
        return True
    current = nearest_existing_directory(os.path.realpath(path))
    if os.path.commonpath([current, untrusted.path]) != untrusted.path:
        return False
    try:
        with tempfile.TemporaryFile(dir=current) as probe:
            mapped = os.fstat(probe.fileno())
    except OSError:
        return False
    while mapped.st_uid != os.geteuid():
        status = os.lstat(current)
        is_shared = status.st_mode & stat.S_IWOTH or (
            status.st_mode & stat.S_IWGRP and status.st_gid not in (0, mapped.st_gid)
        )
        protects_entries = status.st_mode & stat.S_ISVTX and current != os.path.realpath(path)
        is_mapped = status.st_uid == mapped.st_uid and status.st_dev == mapped.st_dev
        if not (status.st_uid == 0 or is_mapped) or (is_shared and not protects_entries):
            return False
        if current == untrusted.path:
            return True
        current = os.path.dirname(current)
    return False


def verify_directory(path: str, service_user: str = "") -> bool:
    """Verify a backup directory without changing it. Return whether ``make_directory`` has to give it to root.

    :raises Refused: a user other than root can change the directory or a directory above it, and giving the directory
        to root is not allowed or does not help.
    """
    untrusted = None if is_safe(path) else find_untrusted(path)
    if untrusted is None:
        return False
    is_own = untrusted.owner in (service_user, user_name(os.geteuid())) and untrusted.path == os.path.realpath(path)
    if not is_own or os.stat(path).st_mode & stat.S_ISVTX:
        require_trusted(path)
    return True


def make_directory(path: str, service_user: str = "") -> None:
    """Create a backup directory, or verify an existing directory. If ``service_user`` owns it, give it to root.

    :raises SnapshotError: another user can change the directory, or it cannot be created.
    """
    try:
        if verify_directory(path, service_user):
            reclaim_directory(path, service_user)
            _reclaim_content(path)
        if not os.path.isdir(path):
            os.makedirs(path, mode=0o700, exist_ok=True)
            verify_directory(path)
    except Refused as error:
        raise SnapshotError(str(error)) from None


def service_user_name(owner: tuple[int, int] | None) -> str:
    """Return the user name for ``owner`` (user ID, group ID), the user ID if it has no name, or ``""`` for ``None``."""
    return "" if owner is None else user_name(owner[0])


@contextlib.contextmanager
def lock_backup_directory(directory: str, service_user: str = "", *, waits: bool = True) -> t.Iterator[None]:
    """Hold the lock of a backup directory for a ``with`` block, and remove the partial files of killed processes.

    The directory is first verified, and is given to root if ``service_user`` owns it.

    :raises SnapshotError: the directory is missing, or another user can change it.
    :raises DirectoryBusy: the lock is not released in time.
    """
    if not os.path.isdir(directory):
        raise SnapshotError(f"{directory} cannot be opened: No such file or directory.")
    make_directory(directory, service_user)
    with contextlib.ExitStack() as stack:
        try:
            stack.enter_context(file_lock(os.path.join(directory, LOCK), limit=LOCK_TIMEOUT_SECONDS if waits else 0))
        except BlockingIOError:
            raise DirectoryBusy(
                f"Another process has been working in {directory} for more than {LOCK_TIMEOUT_SECONDS:.0f} s.",
                remedy="Run again once it has ended.",
            ) from None
        for name in list_directory(directory):
            if name.startswith(PARTIAL):
                shutil.rmtree(os.path.join(directory, name), ignore_errors=True)
        yield


def _reclaim_content(path: str) -> None:
    """Remove the lock file of a backup directory's previous owner, and give the WAL archives to the current user."""
    for name in list_directory(path):
        entry = os.path.join(path, name)
        status = os.lstat(entry)
        if name == LOCK and status.st_uid != os.geteuid():
            remove_file(entry)
        elif name.endswith(".log") and stat.S_ISDIR(status.st_mode) and status.st_uid != os.geteuid():
            with open_directory(entry) as archive:
                change_tree_owner(archive, (os.geteuid(), os.getegid()), top_first=True)
