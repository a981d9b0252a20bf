# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Work in directories that another user can change, such as etcd's data and WAL directories.

A path is resolved one component at a time, through directory descriptors. A symbolic link is followed only if it
belongs to root or to this process, or if it leads to something that belongs to the owner of the link. The caller gets
a name below ``/proc/self/fd``, which keeps leading to the same directory even if a component is replaced afterwards.
"""

from __future__ import annotations

import contextlib
import errno
import os
import stat
import typing as t

from .files import require_regular
from .trust import user_name

_MAX_SYMLINK_DEPTH = 40


class UnsafeLinkError(OSError):
    """A user's symbolic link leads to a file or directory of someone else."""


@contextlib.contextmanager
def pinned_directory(path: str, *, create: bool = False, for_children: bool = False) -> t.Iterator[str]:
    """Open a directory, and yield a path to it below ``/proc`` that no other user can redirect.

    The path is only valid during the ``with`` block. Entries of the directory may still be symbolic links, so only use
    calls on them that do not follow links.

    :param create: create the directory and its missing parents with mode 0755, regardless of the umask.
    :param for_children: yield a path that is also valid in child processes, see ``path_for_children``.
    :raises OSError: the directory cannot be opened, or the path contains a user's link to another user's file.
    """
    descriptor = resolve_path(path, create=create)
    try:
        if not stat.S_ISDIR(os.fstat(descriptor).st_mode):
            raise NotADirectoryError(errno.ENOTDIR, os.strerror(errno.ENOTDIR), path)
        yield path_for_children(descriptor) if for_children else descriptor_path(descriptor)
    finally:
        os.close(descriptor)


def open_pinned(path: str, flags: int) -> int:
    """Open an existing regular file, as an ``opener`` for ``open``. Never open a named pipe or a device.

    :raises OSError: the file cannot be opened or is not regular, or a user's link leads to another user's file.
    """
    descriptor = resolve_path(path)
    try:
        require_regular(descriptor, path)
        return os.open(descriptor_path(descriptor), flags)
    except OSError as error:
        error.filename = path
        raise
    finally:
        os.close(descriptor)


def read_pinned(path: str) -> bytes:
    """Return the content of a regular file.

    :raises OSError: the file cannot be read or is not regular, or a user's link leads to another user's file.
    """
    with open(path, "rb", opener=open_pinned) as stream:
        return stream.read()


def descriptor_path(descriptor: int) -> str:
    """Return the path of an open file below ``/proc/self/fd``, for calls that accept no descriptor."""
    return f"/proc/self/fd/{descriptor}"


def path_for_children(descriptor: int) -> str:
    """Return the path of an open file below ``/proc/PID/fd``.

    The path is also valid in child processes of the same user, which do not inherit the descriptor.
    """
    # /proc may belong to another PID namespace, in which this process has another ID than os.getpid() returns.
    return f"{os.path.realpath('/proc/self')}/fd/{descriptor}"


def resolve_path(path: str, *, create: bool = False) -> int:
    """Return an ``O_PATH`` descriptor for a file or directory, by resolving the path one component at a time.

    :param create: create each missing component as a directory with mode 0755.
    :raises OSError: the path cannot be opened, or a user's link leads to another user's file (``UnsafeLinkError``).
    """
    try:
        return _resolve(os.fspath(path), None, create=create, depth=0)
    except OSError as error:
        error.filename = path  # report the whole path, not the failing component
        raise


def _resolve(path: str, start: int | None, *, create: bool, depth: int) -> int:
    """Return an ``O_PATH`` descriptor for ``path``, which may be relative to the directory ``start``.

    Only links that are safe according to ``_open_component`` are followed, and ``depth`` counts their nesting.
    """
    if depth > _MAX_SYMLINK_DEPTH:
        raise OSError(errno.ELOOP, os.strerror(errno.ELOOP))
    current = os.open("/" if os.path.isabs(path) else ".", os.O_PATH, dir_fd=start)
    for name in filter(None, path.split("/")):
        parent = current
        try:
            current = _open_component(name, parent, create=create, depth=depth)
        finally:
            os.close(parent)
    return current


def _open_component(name: str, parent: int, *, create: bool, depth: int) -> int:
    """Return an ``O_PATH`` descriptor for the entry ``name`` of the directory ``parent``, following a safe link.

    A symbolic link is safe if it belongs to root, to this process's user, or to the owner of its target.

    :raises UnsafeLinkError: the entry is a link that is not safe.
    """
    # O_DIRECTORY triggers an automount, which O_PATH alone does not.
    flags = os.O_PATH | os.O_NOFOLLOW
    try:
        return os.open(name, flags | os.O_DIRECTORY, dir_fd=parent)
    except FileNotFoundError:
        if not create:
            raise
        _make_public_directory(name, parent)
    except NotADirectoryError:
        pass
    entry = os.open(name, flags, dir_fd=parent)
    status = os.fstat(entry)
    if not stat.S_ISLNK(status.st_mode):
        return entry
    try:
        target = _resolve(os.readlink("", dir_fd=entry), parent, create=False, depth=depth + 1)
    finally:
        os.close(entry)
    if status.st_uid not in (0, os.geteuid(), os.fstat(target).st_uid):
        os.close(target)
        raise UnsafeLinkError(
            errno.ELOOP, f"{name} is a symbolic link of the user {user_name(status.st_uid)} to files of another user"
        )
    return target


def _make_public_directory(name: str, parent: int) -> None:
    """Create a directory in ``parent`` with mode 0755, regardless of the umask, unless the name exists."""
    with contextlib.suppress(FileExistsError):
        os.mkdir(name, dir_fd=parent)
        created = os.open(name, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW, dir_fd=parent)
        try:
            os.fchmod(created, 0o755)
        finally:
            os.close(created)
