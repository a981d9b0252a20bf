# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lock a directory of certificates against other runs.

Any user who can read a directory can ``flock`` it, so the lock is on a file with mode 0600. The file exists only while
the lock is held, which keeps it out of repositories and out of the directories of applications.
"""

from __future__ import annotations

import contextlib
import os
import typing as t

from ..._core.errors import Refused
from ..._machine.files import open_nofollow, remove_file
from ..._machine.locks import try_lock, wait_for_lock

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
    with contextlib.ExitStack() as held:
        if not wait_for_lock(lambda: _try_to_lock(lock_path, held), _TIMEOUT_SECONDS):
            raise Refused(
                f"Another process has locked {os.path.join(shown_as or path, LOCK_FILE)} "
                f"(waited {_TIMEOUT_SECONDS:g} s).",
                remedy="Run again once it has ended. If no other run is active, remove this file.",
                temporary=True,
            )
        held.callback(remove_file, lock_path)  # runs before the lock is released
        yield


def _try_to_lock(lock_path: str, held: contextlib.ExitStack) -> bool:
    """Create and lock the lock file without waiting, and return whether that succeeded. ``held`` releases the lock."""
    try:
        descriptor = open_nofollow(lock_path, os.O_RDWR | os.O_CREAT)
    except PermissionError:
        if os.access(os.path.dirname(lock_path), os.W_OK) and os.path.lexists(lock_path):
            return False  # the lock of another operator who shares the directory
        raise
    with contextlib.ExitStack() as cleanup, contextlib.suppress(FileNotFoundError):
        cleanup.callback(os.close, descriptor)
        # The previous holder may have removed the file after this process opened it.
        if try_lock(descriptor) and os.path.samestat(os.fstat(descriptor), os.lstat(lock_path)):
            held.enter_context(cleanup.pop_all())
            return True
    return False
