# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether something still moves. What takes longer with more data has no fixed limit: it ends when nothing moves."""

# As a program, it has no AnsibleModule.run_command.
# pylint: disable=ansible-bad-function

from __future__ import annotations

import contextlib
import ctypes
import os
import subprocess
import time
import typing as t

from .waiting import Waiting

PATIENCE = 300.0  # seconds for which a program may stand still: at a low priority, it waits for all others
IDLE, IDLE_SERVER = 0.001, 0.1  # work in a second that is none: connections are kept alive, and etcd sends heartbeats
_PAUSE = 1.0


def processor_time(pid: int) -> float:
    """How many seconds a process has computed."""
    with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as stream:
        user, system = stream.read().rpartition(")")[2].split()[11:13]
    return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


class ProcessorTimes(t.NamedTuple):
    """The seconds that the threads of a process have run, and those that they were ready to run and had to wait."""

    ran: float
    waited: float

    def since(self, earlier: ProcessorTimes) -> ProcessorTimes:
        """The times after an earlier reading. Threads that have ended since then are missing."""
        return ProcessorTimes(max(self.ran - earlier.ran, 0.0), max(self.waited - earlier.waited, 0.0))


def processor_times(pid: int, root: str = "/") -> ProcessorTimes:
    """What the kernel has counted since the process started; nothing if it does not count."""
    threads = os.path.join(root, f"proc/{pid}/task")
    ran = waited = 0
    with contextlib.suppress(OSError):
        for thread in os.listdir(threads):
            with contextlib.suppress(OSError), open(os.path.join(threads, thread, "schedstat"), "rb") as file:
                numbers = file.read().split()
                ran, waited = ran + int(numbers[0]), waited + int(numbers[1])
    return ProcessorTimes(ran / 1e9, waited / 1e9)


def work_of(pid: int) -> float:
    """What a process has done: seconds of processor time, and megabytes read and written, also on connections."""
    done = 0.0
    with contextlib.suppress(OSError):  # it has ended, or belongs to another user
        done += processor_time(pid)
        counters = io_counters(pid)
        # Files that are mapped into memory, as databases are, only count in read_bytes.
        done += sum(counters[name] for name in ("rchar", "wchar", "read_bytes")) / 1e6
    return done


def io_counters(pid: int) -> dict[str, int]:
    """Return the kernel's I/O counters of a process by name.

    :raises OSError: the process has ended, or belongs to another user.
    """
    return {name: int(value) for name, value in (line.split(": ") for line in _read_io_counters(pid).splitlines())}


def _read_io_counters(pid: int) -> str:
    """Read /proc/PID/io. Without CAP_SYS_PTRACE, as in the backup units, root needs the IDs of the process for that."""
    with contextlib.suppress(PermissionError), open(f"/proc/{pid}/io", encoding="ascii") as stream:
        return stream.read()
    libc, status = ctypes.CDLL(None), os.stat(f"/proc/{pid}")
    libc.setfsgid(status.st_gid)
    libc.setfsuid(status.st_uid)
    try:
        with open(f"/proc/{pid}/io", encoding="ascii") as stream:
            return stream.read()
    finally:
        libc.setfsuid(os.geteuid())
        libc.setfsgid(os.getegid())


def work_of_server(pid: int) -> float:
    """``work_of``, and seconds for which it was ready to work and others had the processors."""
    return work_of(pid) + processor_times(pid).waited


class Progress:
    """Tracks the ``Waiting`` for one process, which may do ``idle`` work per second without making progress."""

    def __init__(self, now: float, limit: float = PATIENCE, idle: float = IDLE) -> None:
        self._waiting = Waiting("a process", now, limit, idle)

    def stalled(self, now: float, done: float | None) -> bool:
        """Return whether the wait is over. ``done`` is all work until now, or ``None`` if it cannot be measured."""
        self._waiting = self._waiting.with_work(now, done)
        return self._waiting.is_over(now)


def run(command: t.Sequence[str], patience: float = PATIENCE, **options: t.Any) -> subprocess.CompletedProcess[str]:
    """Run a program until it ends, and capture its output. ``options`` are those of ``Popen``.

    :raises OSError: it cannot be run.
    :raises subprocess.TimeoutExpired: it did nothing for ``patience`` seconds, and was killed.
    """
    progress = Progress(time.monotonic(), patience)
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdout=pipe, stderr=pipe, text=True, errors="replace", **options) as process:
        while True:
            try:
                out, problem = process.communicate(timeout=_PAUSE)
            except subprocess.TimeoutExpired:
                if progress.stalled(time.monotonic(), work_of(process.pid)):
                    process.kill()
                    raise
            except BaseException:
                process.kill()
                raise
            else:
                return subprocess.CompletedProcess(command, process.returncode, out, problem)
