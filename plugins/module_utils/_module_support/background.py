# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run long work in a background process, so that the module can return in between and report progress.

A later call of the module collects the outcome through an abstract Unix socket, which disappears with the process.
"""

from __future__ import annotations

import contextlib
import json
import os
import secrets
import socket
import struct
import time
import typing as t

from .._core.errors import QuorumError, with_outage_remedy
from .._machine.bugs import describe_bug
from .._machine.process import detach_from_module
from .._machine.waiting import Waiting

OPTIONS = {"return_after": {"type": "float", "default": 0.0}, "job": {"type": "str"}}
"""The options of a module that works in the background, as documented in the fragment ``_background``."""

_OUTCOME_RETENTION_SECONDS = (
    600.0  # How long a finished job waits for its outcome to be collected. The run may have been killed.
)
_RETRY_SECONDS = 0.1

Result = t.Dict[str, t.Any]


def run_in_background(
    work: t.Callable[[], Result], how_far: t.Callable[[], str], params: t.Mapping[str, t.Any]
) -> Result:
    """Run ``work`` in a background process, and return its result if it finishes within ``return_after`` seconds.

    Otherwise return ``waiting``, the ``job`` ID and the ``progress`` message from ``how_far``. If ``params`` has a
    ``job``, wait for that job instead of starting a new job. A ``return_after`` of 0 calls ``work`` directly.

    :raises QuorumError: ``work`` has failed, or the background process is gone or belongs to another user.
    """
    if not params["return_after"]:
        return work()
    job = params["job"] or _start_job(work)
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(params["return_after"])
        try:
            _connect(connection, job, params["return_after"])
            if not _is_same_user(connection):
                raise ConnectionRefusedError
            outcome = json.loads(b"".join(iter(lambda: connection.recv(1 << 16), b"")))
            connection.sendall(b"!")
        except socket.timeout:
            return {"waiting": True, "job": job, "progress": how_far()}
        except (OSError, ValueError):
            raise QuorumError(
                "The background process of this task was ended before it returned a result.", remedy="Run again."
            ) from None
    if "result" in outcome:
        return t.cast("Result", outcome["result"])
    raise QuorumError(outcome["message"], remedy=outcome["remedy"], **outcome["details"])


def _connect(connection: socket.socket, job: str, seconds: float) -> None:
    """Connect to the abstract Unix socket of a job, and retry for up to ``seconds`` while its backlog is full.

    The job's process accepts no connections while it works, so earlier calls fill its backlog. A full backlog proves
    that the process is alive.

    :raises socket.timeout: the backlog is still full after ``seconds``.
    :raises OSError: the process has ended.
    """
    waiting = Waiting(job, time.monotonic(), seconds)
    while not waiting.is_over(time.monotonic()):
        with contextlib.suppress(BlockingIOError):
            connection.connect(f"\0{job}")
            return
        time.sleep(min(_RETRY_SECONDS, seconds))
    raise socket.timeout


def _start_job(work: t.Callable[[], Result]) -> str:
    """Fork a detached process that runs ``work``, and return the job ID, which is the name of the process's socket."""
    job = f"quorum.etcd-{secrets.token_hex(8)}"
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(f"\0{job}")
        listener.listen()
        if not os.fork():
            try:
                _run_job(work, listener)
            finally:
                os._exit(0)
    return job


def _run_job(work: t.Callable[[], Result], listener: socket.socket) -> None:
    """Run ``work`` in the detached child process, then offer the outcome on ``listener`` until a caller confirms it.

    :raises socket.timeout: no caller has connected for ``_OUTCOME_RETENTION_SECONDS``.
    """
    detach_from_module()
    try:
        outcome: Result = {"result": work()}
    except QuorumError as error:
        outcome = {"message": error.message, "remedy": with_outage_remedy(error).remedy, "details": error.details}
    except Exception as error:  # noqa: BLE001 - the module reports it
        bug = describe_bug(error)
        outcome = {"message": bug.message, "remedy": bug.remedy, "details": bug.details}
    listener.settimeout(_OUTCOME_RETENTION_SECONDS)
    is_delivered = False
    while not is_delivered:
        connection = listener.accept()[0]
        with connection, contextlib.suppress(OSError):  # earlier callers have already disconnected
            if _is_same_user(connection):
                connection.sendall(json.dumps(outcome).encode())
                connection.shutdown(socket.SHUT_WR)
                is_delivered = bool(connection.recv(1))


def _is_same_user(connection: socket.socket) -> bool:
    """Return whether the process at the other end of a Unix socket runs as the same user."""
    _pid, user, _group = struct.unpack("3i", connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
    return bool(user == os.geteuid())
