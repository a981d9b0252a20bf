# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read, create, copy and change the owner of files in directories that another user controls.

An example is etcd's data directory. Its owner can replace any entry with a symbolic link or a named pipe at any time,
so all paths are resolved with ``pinned_paths``.
"""

from __future__ import annotations

import contextlib
import errno
import os
import shutil
import stat
import typing as t

from .files import replacing
from .pinned_paths import UnsafeLinkError, descriptor_path, path_for_children, resolve_path

_READ = os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_NOCTTY
_CREATE = os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW
_COPY_BLOCK_BYTES = 1 << 20


class UnsafePathError(OSError):
    """A path leads through another user's symbolic link, or to a special file."""

    def __init__(self, path: str, reason: str) -> None:
        """Create an ``EPERM`` error with ``reason`` as its message and ``path`` as its file name."""
        super().__init__(errno.EPERM, reason, path)


def open_descriptor(path: str, *, directory: bool = False) -> int:
    """Open a regular file or a ``directory`` for reading, and return the descriptor.

    :raises UnsafePathError: a user's link leads to another user's file, or the requested file is a special file.
    :raises OSError: the path cannot be opened, or has the wrong type.
    """
    if not path:
        raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), path)
    try:
        with _closing(resolve_path(path)) as entry:
            _require_type(path, os.fstat(entry), directory=directory)
            return os.open(descriptor_path(entry), os.O_RDONLY | (os.O_DIRECTORY if directory else 0))
    except UnsafeLinkError:
        raise UnsafePathError(path, "A symbolic link leads to a file of another user") from None
    except OSError as error:
        error.filename = path  # report the caller's path, not /proc/self/fd
        raise


def open_file(path: str, buffering: int = -1) -> t.BinaryIO:
    """Open a regular file for binary reading.

    :raises OSError: the file cannot be opened or is not regular, or a user's link leads to another user's file.
    """
    return open(open_descriptor(path), "rb", buffering=buffering)


def read_file(path: str, limit: int = -1) -> bytes:
    """Return the content of a regular file, or only its first ``limit`` bytes unless ``limit`` is -1.

    :raises OSError: the file cannot be read or is not regular, or a user's link leads to another user's file.
    """
    with open_file(path) as stream:
        return stream.read(limit)


def open_directory(path: str) -> t.ContextManager[int]:
    """Return a context manager that yields a directory's descriptor, for ``dir_fd`` arguments, and closes it.

    :raises OSError: the directory cannot be opened, or a user's link in the path leads to another user's file.
    """
    return _closing(open_descriptor(path, directory=True))


def open_entry(directory: int, name: str) -> t.BinaryIO:
    """Open a regular file of a directory for reading. No symbolic link is followed.

    :raises OSError: the entry is missing, or is not a regular file.
    """
    _require_type(name, os.stat(name, dir_fd=directory, follow_symlinks=False), directory=False)
    with _closing(os.open(name, _READ, dir_fd=directory)) as descriptor:
        _require_type(name, os.fstat(descriptor), directory=False)
        return open(os.dup(descriptor), "rb")


def create_entry(directory: int, name: str, mode: int) -> t.BinaryIO:
    """Create a file with ``mode`` in a directory, and return it open for binary writing.

    An existing entry is removed first, and never written to.
    """
    with contextlib.suppress(FileNotFoundError):
        os.unlink(name, dir_fd=directory)
    stream = open(os.open(name, _CREATE, mode, dir_fd=directory), "wb")  # noqa: SIM115
    with contextlib.suppress(PermissionError):  # some network shares have fixed modes
        os.fchmod(stream.fileno(), mode)
    return stream


def replace_entry(directory: int, name: str, mode: int) -> t.ContextManager[t.BinaryIO]:
    """Return a context manager that yields a new file with ``mode``, which then replaces ``name`` atomically.

    The temporary name is fixed, so that killed processes leave at most one file. Only one process may write at a time.
    """
    temporary = f"{name}.new"
    return replacing(name, temporary, create_entry(directory, temporary, mode), dir_fd=directory)


def copy_stream(source: t.BinaryIO, target: str) -> None:
    """Copy the rest of an open file to a new file with mode 0600. Raise ``FileExistsError`` if ``target`` exists."""
    with open(os.open(target, _CREATE, 0o600), "wb") as stream:
        shutil.copyfileobj(source, stream, _COPY_BLOCK_BYTES)


def copy_files(source: str, target: str) -> None:
    """Create the directory ``target`` with mode 0700, and copy the regular files of ``source`` into it.

    The copies have mode 0600. Subdirectories are left out.

    :raises OSError: ``target`` exists, ``source`` contains a symbolic link or a special file, or the copy fails.
    """
    os.makedirs(target, mode=0o700)
    with open_directory(source) as directory:
        for name in os.listdir(directory):
            if not stat.S_ISDIR(os.stat(name, dir_fd=directory, follow_symlinks=False).st_mode):
                with open_entry(directory, name) as stream:
                    copy_stream(stream, os.path.join(target, name))


def change_tree_owner(directory: int, owner: tuple[int, int], *, top_first: bool) -> None:
    """Change the owner of an open directory and its content to ``owner`` (UID, GID), with modes 0700 and 0600.

    Use ``top_first`` to take a tree away from another user: that user then cannot add entries that escape the checks.

    :raises UnsafePathError: the tree contains a symbolic link, a hard link or a special file.
    """
    if top_first:
        _change_owner(directory, owner, 0o700)
    for name in os.listdir(directory):
        if stat.S_ISDIR(os.stat(name, dir_fd=directory, follow_symlinks=False).st_mode):
            with _closing(os.open(name, _READ | os.O_DIRECTORY, dir_fd=directory)) as subdirectory:
                change_tree_owner(subdirectory, owner, top_first=top_first)
            continue
        with open_entry(directory, name) as stream:
            if os.fstat(stream.fileno()).st_nlink > 1:
                raise UnsafePathError(name, "The file has a hard link")
            _change_owner(stream.fileno(), owner, 0o600)
    if not top_first:
        _change_owner(directory, owner, 0o700)


def require_plain_tree(path: str) -> None:
    """Verify that the directory ``path`` contains only regular files and directories, at any depth.

    ``path`` itself is not checked, and a missing or unreadable directory passes. The caller must ensure that no other
    user can change the tree.

    :raises UnsafePathError: the tree contains a symbolic link or a special file.
    """
    for folder, folders, files in os.walk(path):
        for entry in (os.path.join(folder, name) for name in (*folders, *files)):
            status = os.lstat(entry)
            _require_type(entry, status, directory=stat.S_ISDIR(status.st_mode))


@contextlib.contextmanager
def create_private_directory(path: str) -> t.Iterator[str]:
    """Create a private directory, and yield a path that leads to it even if another user renames or replaces it.

    The directory has mode 0700, and is not removed afterwards. The yielded path is valid during the ``with`` block,
    also in child processes of the same user.

    :raises OSError: the directory exists already, or was replaced before it was opened.
    """
    parent_path, name = os.path.split(os.path.abspath(path))
    with open_directory(parent_path) as parent:
        os.mkdir(name, 0o700, dir_fd=parent)
        with _closing(os.open(name, _READ | os.O_DIRECTORY, dir_fd=parent)) as directory:
            if os.fstat(directory).st_uid != os.geteuid() or os.listdir(directory):
                raise UnsafePathError(path, "Another user has replaced the directory")
            yield path_for_children(directory)


def _change_owner(descriptor: int, owner: tuple[int, int], mode: int) -> None:
    """Set the owner (UID, GID) and the mode of an open file or directory."""
    os.fchown(descriptor, *owner)
    os.fchmod(descriptor, mode)


def _require_type(path: str, status: os.stat_result, *, directory: bool) -> None:
    """Raise an ``OSError`` unless ``status`` describes a regular file, or a directory if ``directory`` is true."""
    if directory and not stat.S_ISDIR(status.st_mode):
        raise NotADirectoryError(errno.ENOTDIR, os.strerror(errno.ENOTDIR), path)
    if not directory and stat.S_ISDIR(status.st_mode):
        raise IsADirectoryError(errno.EISDIR, os.strerror(errno.EISDIR), path)
    if not directory and not stat.S_ISREG(status.st_mode):
        raise UnsafePathError(path, "Not a regular file")


@contextlib.contextmanager
def _closing(descriptor: int) -> t.Iterator[int]:
    """Yield a file descriptor, and close it after the ``with`` block."""
    try:
        yield descriptor
    finally:
        os.close(descriptor)
