# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read file systems that may hang, such as a hard-mounted network share whose server is down.

The kernel may not let a process exit while one of its threads waits for such a file system, so the reading is done in a
child process.
"""

from __future__ import annotations

import contextlib
import functools
import os
import pickle
import select
import signal
import time
import typing as t

from .._core.errors import DataError
from .progress import IDLE_WORK_PER_SECOND, measure_work
from .waiting import Waiting

Result = t.TypeVar("Result")

SILENCE_SECONDS = 20.0  # long enough for an automount, or for a disk that spins up
_POLL_SECONDS = 0.1


class Unresponsive(DataError):
    """A file system does not answer."""


def read_in_child(path: str, read: t.Callable[[], Result]) -> Result:
    """Call ``read``, which reads below ``path``, in a child process, and return its result or raise its exception.

    Wait for as long as the child process uses CPU time or does I/O. The result must be picklable, and the child's
    output is discarded. ``read`` must not import the collection's code, because Mitogen cannot serve a forked process.

    :raises Unresponsive: the child process has made no progress for ``SILENCE_SECONDS``.
    :raises DataError: the child process was killed.
    """
    reader, writer = os.pipe()
    child = os.fork()
    if not child:
        try:
            _send_outcome(read, writer)
        finally:
            os._exit(0)
    os.close(writer)
    with open(reader, "rb") as pipe:
        waiting = Waiting(path, time.monotonic(), SILENCE_SECONDS, IDLE_WORK_PER_SECOND)
        while not select.select([pipe], [], [], _POLL_SECONDS)[0]:
            waiting = waiting.with_work(time.monotonic(), measure_work(child))
            if waiting.is_over(time.monotonic()):
                os.kill(child, signal.SIGKILL)  # do not wait for the child, which may never exit
                raise Unresponsive(
                    f"The file system of {waiting.awaited} did not answer within {waiting.limit_seconds:g} s.",
                    remedy="Repair its server or disk, or unmount it with `umount --force --lazy`. Then run again.",
                )
        answer = pipe.read()
    os.waitpid(child, 0)
    try:
        result, error = pickle.loads(answer)  # noqa: S301 - written by a copy of this process
    except (EOFError, pickle.UnpicklingError):
        raise DataError(f"The process that read {path} was killed.") from None
    if error is not None:
        raise error
    return t.cast("Result", result)


def require_responsive(paths: t.Iterable[str | None]) -> None:
    """Verify that the file system of each path answers ``statvfs``, which is called in a child process.

    A path may be missing, unreadable or not set.

    :raises Unresponsive: a file system does not answer within ``SILENCE_SECONDS``.
    """
    for path in dict.fromkeys(filter(None, paths)):
        read_in_child(path, functools.partial(_probe, path))


def _probe(path: str) -> None:
    """Call ``statvfs`` on ``path``, and ignore errors. The call blocks if the file system hangs."""
    with contextlib.suppress(OSError):
        os.statvfs(path)  # unlike stat, never answered from a cache


def _send_outcome(read: t.Callable[[], object], writer: int) -> None:
    """Call ``read`` in the child process, and write the pickled pair (result, exception) to the pipe ``writer``."""
    # Ansible waits until no process has the module's output open.
    nowhere = os.open(os.devnull, os.O_RDWR)
    for stream in range(3):
        os.dup2(nowhere, stream)
    outcome: tuple[object, Exception | None]
    try:
        outcome = read(), None
    except Exception as error:  # noqa: BLE001 - the parent raises it
        outcome = None, error
    with open(writer, "wb") as pipe:
        pickle.dump(outcome, pipe)
