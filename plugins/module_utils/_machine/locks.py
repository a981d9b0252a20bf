# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lock files and directories against other processes, with ``flock``."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import typing as t

from .waiting import poll_until

LOCK_DIRECTORY = "/run/quorum.etcd-locks"
_POLL_SECONDS = 0.1


def try_lock(descriptor: int) -> bool:
    """Take an exclusive ``flock`` without waiting, and return whether that succeeded."""
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def wait_for_lock(take: t.Callable[[], bool], seconds: float) -> bool:
    """Call ``take`` until it has taken a lock, for up to ``seconds``. Return whether it has succeeded."""
    return poll_until(take, bool, seconds, _POLL_SECONDS)


@contextlib.contextmanager
def file_lock(path: str, *, limit: float | None = None) -> t.Iterator[None]:
    """Hold an exclusive ``flock`` on a directory or file during a ``with`` block. A missing file is created.

    Wait for the lock up to ``limit`` seconds, or forever if ``limit`` is ``None``. The kernel releases the lock if the
    process exits. The file is never removed, because another process may be waiting for it.

    :raises BlockingIOError: another process still holds the lock after ``limit`` seconds.
    :raises OSError: the path cannot be opened.
    """
    flags = os.O_RDONLY if os.path.isdir(path) else os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW
    handle = os.open(path, flags, 0o600)
    try:
        if limit is None:
            fcntl.flock(handle, fcntl.LOCK_EX)
        elif not wait_for_lock(lambda: try_lock(handle), limit):
            raise BlockingIOError(errno.EWOULDBLOCK, os.strerror(errno.EWOULDBLOCK))
        yield
    finally:
        os.close(handle)


@contextlib.contextmanager
def directory_lock(directory: str, *, limit: float | None = None) -> t.Iterator[None]:
    """Lock an existing directory against other runs during a ``with`` block.

    Wait up to ``limit`` seconds, or forever if ``limit`` is ``None``. The kernel releases the lock if the process
    exits. Without root privileges, there is no private location that all runs agree on, so only the directory itself is
    locked.

    Every user who can read a directory can lock it, so root locks a file in ``/run/quorum.etcd-locks``.

    :raises BlockingIOError: another run still holds the lock.
    :raises OSError: the lock cannot be taken.
    """
    path = directory
    if os.geteuid() == 0:
        status = os.stat(directory)
        os.makedirs(LOCK_DIRECTORY, 0o700, exist_ok=True)
        path = os.path.join(LOCK_DIRECTORY, f"{status.st_dev}-{status.st_ino}")
    with file_lock(path, limit=limit):
        yield
