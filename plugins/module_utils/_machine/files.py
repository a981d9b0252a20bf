# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Atomic writes, and locks between processes of this machine."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import shutil
import stat
import tempfile
import time
import typing as t

from .._core.errors import DataError, QuorumError, Refused
from .waiting import Waiting

PAUSE = 0.1

_NOT_ALLOWED = (
    "Run as a user who may do this (become: true). If that is root, check whether the file or directory is immutable "
    "(lsattr)."
)
_REMEDIES = {
    errno.EACCES: _NOT_ALLOWED,
    errno.EPERM: _NOT_ALLOWED,
    errno.EROFS: "Mount the file system writable.",
    errno.ELOOP: "Replace the symbolic link by the file itself.",
    errno.ENOSPC: "Free space on the file system.",
    errno.EDQUOT: "Raise the quota, or free space on the file system.",
}


def require_regular(descriptor: int, path: str) -> None:
    """Verify that an open file is a regular file.

    :raises OSError: it is a directory, a named pipe or a device, for example.
    """
    mode = os.fstat(descriptor).st_mode
    if stat.S_ISDIR(mode):
        raise IsADirectoryError(errno.EISDIR, os.strerror(errno.EISDIR), path)
    if not stat.S_ISREG(mode):
        raise OSError(errno.EINVAL, "Not a regular file", path)


def _open_regular(path: str, flags: int) -> int:
    """Open a regular file. A named pipe or a device in its place could keep the reader waiting forever."""
    descriptor = os.open(path, flags | os.O_NONBLOCK | os.O_NOCTTY)
    try:
        require_regular(descriptor, path)
    except OSError:
        os.close(descriptor)
        raise
    return descriptor


def read_text(path: str) -> str:
    """The content of a file; empty if it is missing or unreadable."""
    try:
        with open(path, encoding="utf-8", errors="replace", opener=_open_regular) as stream:
            return stream.read()
    except OSError:
        return ""


def read_bytes(path: str) -> bytes:
    """The content of a file.

    :raises OSError: it cannot be read.
    """
    with open(path, "rb", opener=_open_regular) as stream:
        return stream.read()


def list_directory(directory: str) -> list[str]:
    """The names in a directory, sorted; none if it cannot be read."""
    try:
        return sorted(os.listdir(directory))
    except OSError:
        return []


def names_in(directory: str) -> list[str]:
    """The names in a directory, sorted; none if it does not exist.

    :raises OSError: it cannot be read.
    """
    try:
        return sorted(os.listdir(directory))
    except (FileNotFoundError, NotADirectoryError):
        return []


def existing_directory(path: str) -> str:
    """The directory, or the nearest one above it that exists."""
    while not os.path.isdir(path) and path != os.path.dirname(path):
        path = os.path.dirname(path)
    return path


def written_at(path: str, *, follow: bool = True) -> float:
    """When a file was last written (epoch), 0 if it does not exist. ``follow`` symbolic links."""
    try:
        return os.stat(path, follow_symlinks=follow).st_mtime
    except OSError:
        return 0.0


def changed_at(path: str) -> float:
    """When a file itself was last changed or replaced (epoch), which nobody can set; 0 if it does not exist."""
    try:
        return os.stat(path).st_ctime
    except OSError:
        return 0.0


def write_whole(path: str, content: str | bytes, mode: int, *, errors: str = "strict") -> None:
    """Replace a file atomically, also with respect to a crash of the machine.

    ``errors`` is the handler for text that is not valid UTF-8, such as ``surrogateescape``.

    :raises OSError: the file could not be written; the old one is unchanged.
    """
    directory, name = os.path.split(path)
    descriptor, temporary = tempfile.mkstemp(prefix=f".{name}.", dir=directory)
    try:
        with open(descriptor, "wb") as file:
            file.write(content if isinstance(content, bytes) else content.encode(errors=errors))
            os.fchmod(file.fileno(), mode)
        move_whole(temporary, path)
    except OSError:
        remove_file(temporary)
        raise


def unlinked(path: str, flags: int) -> int:
    """An ``opener`` for directories of other users, who must not lead root elsewhere by a link, or keep it waiting."""
    return os.open(path, flags | os.O_NOFOLLOW | os.O_NONBLOCK, 0o600)


def remove_file(path: str) -> None:
    """Remove a file, unless there is none, as after a killed run or another process."""
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)


def remove_whole(path: str) -> None:
    """Remove a file or link, or a directory with its content.

    :raises OSError: it cannot be removed.
    """
    if os.path.isdir(path) and not os.path.islink(path):
        shutil.rmtree(path)
    else:
        remove_file(path)


def move_whole(path: str, target: str) -> None:
    """Put a finished file in its place, atomically also with respect to a crash of the machine."""
    sync(path)
    os.replace(path, target)
    sync(os.path.dirname(target))


def write_mounted(path: str, text: str, mode: int, *, errors: str = "strict") -> None:
    """Replace a file like ``write_whole``, or overwrite it in place if a container engine has mounted it.

    :raises OSError: the file could not be written.
    """
    try:
        write_whole(path, text, mode, errors=errors)
    except OSError as error:
        if error.errno != errno.EBUSY:
            raise
        write_over(path, text.encode(errors=errors))


def write_over(path: str, data: bytes) -> None:
    """Overwrite a file in place. It is never empty: a killed run leaves at most trailing blank lines."""
    with open(path, "r+b") as stream:
        stream.write(data.ljust(os.fstat(stream.fileno()).st_size, b"\n"))
        stream.flush()
        os.ftruncate(stream.fileno(), len(data))


def sync(path: str) -> None:
    """Sync a file, or a directory, so that renames and removals in it survive a crash."""
    descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_NOCTTY)
    try:
        os.fsync(descriptor)
    except OSError as error:
        if error.errno != errno.EINVAL:  # some file systems cannot sync a directory
            raise
    finally:
        os.close(descriptor)


@contextlib.contextmanager
def held(path: str, *, limit: float | None = None) -> t.Iterator[None]:
    """Lock a directory, or a file that is created if necessary. The lock ends with the process.

    Waits up to ``limit`` seconds, or forever. The file is never removed, as another process may be waiting for it.

    :raises BlockingIOError: another process still holds the lock.
    :raises OSError: the path cannot be opened.
    """
    flags = os.O_RDONLY if os.path.isdir(path) else os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW
    handle = os.open(path, flags, 0o600)
    try:
        if limit is None:
            fcntl.flock(handle, fcntl.LOCK_EX)
        else:
            _wait_for_lock(handle, Waiting(path, time.monotonic(), limit))
        yield
    finally:
        os.close(handle)


@contextlib.contextmanager
def changing(path: str, done: str, kind: type[QuorumError] = Refused) -> t.Iterator[None]:
    """Report errors of the operating system.

    :param done: what failed, such as ``written``.
    :raises QuorumError: one of this ``kind``.
    """
    try:
        yield
    except (OSError, UnicodeError) as error:
        raise kind(
            f"{path} cannot be {done}: {getattr(error, 'strerror', None) or error}.",
            remedy=_REMEDIES.get(getattr(error, "errno", None) or 0, "Fix this."),
        ) from None


def verify_free(
    directory: str, needed: int, purpose: str, kind: type[QuorumError] = Refused, remedy: str = "Free space there."
) -> int:
    """How many bytes are free on the disk of a directory.

    :raises QuorumError: one of this ``kind``: there are fewer than the ``purpose`` needs.
    """
    free = shutil.disk_usage(directory).free
    if free < needed:
        text = f"{directory} has {free >> 20} MiB free, and {purpose} needs {needed >> 20} MiB."
        raise kind(text, remedy=remedy)
    return free


def no_space(path: str, target: str) -> DataError:
    """The error for a file that does not fit into the directory that Ansible made on the host for ``target``."""
    return DataError(
        f"{path} cannot be copied to {os.path.dirname(target.rstrip('/'))}: No space left on device.",
        remedy="Free space there, or set ansible_remote_tmp to a directory on a larger disk.",
    )


def _wait_for_lock(handle: int, waiting: Waiting) -> None:
    while True:
        try:
            return fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            if waiting.is_over(time.monotonic()):
                raise
        time.sleep(PAUSE)
