# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lock a directory against other runs, in a way that other users cannot block.

Every user who can read a directory can ``flock`` it. So root locks a file in a private directory instead.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import re
import time
import typing as t

from .files import LOCK_POLL_SECONDS, file_lock, list_directory, read_text
from .waiting import Waiting

LOCK_DIRECTORY = "/run/quorum.etcd-locks"


@contextlib.contextmanager
def directory_lock(directory: str, *, limit: float | None = None) -> t.Iterator[None]:
    """Lock an existing directory against other runs during a ``with`` block.

    Wait up to ``limit`` seconds, or forever if ``limit`` is ``None``. The kernel releases the lock if the process
    exits. Without root privileges, there is no private location that all runs agree on, so only the directory itself is
    locked.

    Root locks a file in ``/run/quorum.etcd-locks``. It also locks the directory itself, but waits for that lock only if
    another root process holds it.

    :raises BlockingIOError: another run still holds the lock.
    :raises OSError: the lock cannot be taken.
    """
    if os.geteuid() != 0:
        with file_lock(directory, limit=limit):
            yield
        return
    waiting = Waiting(directory, time.monotonic(), float("inf") if limit is None else limit)
    with contextlib.ExitStack() as stack:
        descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
        stack.callback(os.close, descriptor)
        status = os.fstat(descriptor)
        os.makedirs(LOCK_DIRECTORY, 0o700, exist_ok=True)
        stack.enter_context(file_lock(os.path.join(LOCK_DIRECTORY, f"{status.st_dev}-{status.st_ino}"), limit=limit))
        # Earlier releases of the collection lock only the directory itself.
        while not _try_lock(descriptor):
            if not _is_locked_by_root(status):
                _try_lock(descriptor)  # the holder may just have ended
                break
            if waiting.is_over(time.monotonic()):
                raise BlockingIOError(f"{directory} is locked")
            time.sleep(LOCK_POLL_SECONDS)
        try:
            yield
        finally:
            # Unlock this before the private lock file, so that the next run can take both locks.
            fcntl.flock(descriptor, fcntl.LOCK_UN)


def _try_lock(descriptor: int) -> bool:
    """Take an exclusive ``flock`` without waiting, and return whether that succeeded."""
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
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
