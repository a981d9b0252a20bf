# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lock files and directories against other processes, with ``flock``."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import math
import os
import re
import time
import typing as t

from .files import list_directory, read_text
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

    Every user who can read a directory can lock it, so root locks a file in ``/run/quorum.etcd-locks``. Root also locks
    the directory itself, but waits for that lock only if another root process holds it.

    :raises BlockingIOError: another run still holds the lock.
    :raises OSError: the lock cannot be taken.
    """
    if os.geteuid() != 0:
        with file_lock(directory, limit=limit):
            yield
        return
    deadline = time.monotonic() + (math.inf if limit is None else limit)
    with contextlib.ExitStack() as stack:
        descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
        stack.callback(os.close, descriptor)
        status = os.fstat(descriptor)
        os.makedirs(LOCK_DIRECTORY, 0o700, exist_ok=True)
        stack.enter_context(file_lock(os.path.join(LOCK_DIRECTORY, f"{status.st_dev}-{status.st_ino}"), limit=limit))
        # Earlier releases of the collection lock only the directory itself.
        if not wait_for_lock(lambda: _take_unless_root_holds(descriptor), deadline - time.monotonic()):
            raise BlockingIOError(f"{directory} is locked")
        try:
            yield
        finally:
            # Unlock this before the private lock file, so that the next run can take both locks.
            fcntl.flock(descriptor, fcntl.LOCK_UN)


def _take_unless_root_holds(descriptor: int) -> bool:
    """Try to lock an open directory, and return false only if another root process holds the lock."""
    if try_lock(descriptor):
        return True
    if _is_locked_by_root(os.fstat(descriptor)):
        return False
    try_lock(descriptor)  # the holder may just have ended
    return True


def _is_locked_by_root(directory: os.stat_result) -> bool:
    """Return whether a process with the real user ID 0 holds a lock on the directory."""
    for pid in filter(str.isdigit, list_directory("/proc")):
        if not re.search(r"(?m)^Uid:\s+0\s", read_text(f"/proc/{pid}/status")):
            continue
        for number in list_directory(f"/proc/{pid}/fdinfo"):
            if re.search(r"(?m)^lock:.*FLOCK", read_text(f"/proc/{pid}/fdinfo/{number}")):
                with contextlib.suppress(OSError):  # the process has ended
                    if os.path.samestat(os.stat(f"/proc/{pid}/fd/{number}"), directory):
                        return True
    return False
