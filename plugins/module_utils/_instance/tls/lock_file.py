# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lock a directory of certificates against other runs.

Any user who can read a directory can ``flock`` it, so the lock is on a file with mode 0600. The file exists only while
the lock is held, which keeps it out of repositories and out of the directories of applications.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import time
import typing as t

from ..._core.errors import Refused
from ..._machine.files import LOCK_POLL_SECONDS, open_nofollow, remove_file
from ..._machine.waiting import Waiting

LOCK_FILE = ".lock"
_TIMEOUT_SECONDS = 60.0


@contextlib.contextmanager
def locked_directory(path: str, *, shown_as: str = "") -> t.Iterator[None]:
    """Lock an existing directory during a ``with`` block, with a lock file that is removed afterwards.

    :param shown_as: the name of the directory in messages, if it differs from ``path``.
    :raises Refused: another process did not release the lock within 60 s.
    :raises OSError: the lock file cannot be created.
    """
    lock_path = os.path.join(path, LOCK_FILE)
    waiting = Waiting(lock_path, time.monotonic(), _TIMEOUT_SECONDS)
    descriptor = _try_to_lock(lock_path)
    while descriptor is None:
        if waiting.is_over(time.monotonic()):
            raise Refused(
                f"Another process has locked {os.path.join(shown_as or path, LOCK_FILE)} "
                f"(waited {_TIMEOUT_SECONDS:g} s).",
                remedy="Run again once it has ended. If no other run is active, remove this file.",
                temporary=True,
            )
        time.sleep(LOCK_POLL_SECONDS)
        descriptor = _try_to_lock(lock_path)
    try:
        yield
    finally:
        try:
            remove_file(lock_path)
        finally:
            os.close(descriptor)


def _try_to_lock(lock_path: str) -> int | None:
    """Create and lock the lock file without waiting, and return its descriptor, or ``None`` if it is not available.

    The lock is not available if another process holds it, if the file was removed or replaced in the meantime, or if
    the directory is writable but this user may not open the existing file. Any other ``PermissionError`` is raised.
    """
    try:
        descriptor = open_nofollow(lock_path, os.O_RDWR | os.O_CREAT)
    except PermissionError:
        if os.access(os.path.dirname(lock_path), os.W_OK) and os.path.lexists(lock_path):
            return None  # the lock of another operator who shares the directory
        raise
    with contextlib.ExitStack() as cleanup:
        cleanup.callback(os.close, descriptor)
        with contextlib.suppress(BlockingIOError, FileNotFoundError):
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            # The previous holder may have removed the file after this process opened it.
            if os.path.samestat(os.fstat(descriptor), os.lstat(lock_path)):
                cleanup.pop_all()
                return descriptor
    return None
