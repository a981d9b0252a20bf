# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detect whether a process is still making progress, from its CPU time and I/O.

An operation that takes longer with more data has no fixed timeout. It is given up only when it stops making progress.
"""

# The host tool also uses this module, and has no AnsibleModule.run_command.
# pylint: disable=ansible-bad-function

from __future__ import annotations

import contextlib
import ctypes
import os
import subprocess
import time
import typing as t

from .waiting import Waiting

STALL_TIMEOUT_SECONDS = (
    300.0  # How long a process may make no progress. A low-priority process has to wait for all other processes.
)
# Work per second (see measure_work) that does not count as progress: an idle process keeps its connections alive, and
# an idle etcd server sends heartbeats.
IDLE_WORK_PER_SECOND, IDLE_SERVER_WORK_PER_SECOND = 0.001, 0.1
_POLL_SECONDS = 1.0
_WATCH_SECONDS = 0.005

Watch = t.Callable[["subprocess.Popen[str]"], None]


def cpu_seconds(pid: int) -> float:
    """Return the CPU time, user plus system, that a process has used, in seconds.

    :raises OSError: the process does not exist.
    """
    with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as stream:
        user, system = stream.read().rpartition(")")[2].split()[11:13]
    return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


class CpuTimes(t.NamedTuple):
    """The seconds that the threads of a process ``ran`` on a CPU, and ``waited`` for a CPU while runnable."""

    ran: float
    waited: float

    def since(self, earlier: CpuTimes) -> CpuTimes:
        """Return how much the run time and the CPU wait time have grown since an ``earlier`` reading.

        A thread that has exited since that reading lowers the results by its earlier times, but not below zero.
        """
        return CpuTimes(max(self.ran - earlier.ran, 0.0), max(self.waited - earlier.waited, 0.0))


def cpu_times(pid: int, root: str = "/") -> CpuTimes:
    """Return the seconds that a process has run and has waited for a CPU, summed over its threads' ``schedstat`` files.

    Both times are zero if the files are unavailable.
    """
    threads = os.path.join(root, f"proc/{pid}/task")
    ran = waited = 0
    with contextlib.suppress(OSError):
        for thread in os.listdir(threads):
            with contextlib.suppress(OSError), open(os.path.join(threads, thread, "schedstat"), "rb") as file:
                numbers = file.read().split()
                ran, waited = ran + int(numbers[0]), waited + int(numbers[1])
    return CpuTimes(ran / 1e9, waited / 1e9)


def measure_work(pid: int) -> float:
    """Return a measure of the total work of a process: its CPU seconds plus the megabytes it has read and written.

    Network traffic is included. Counters that cannot be read count as zero.
    """
    done = 0.0
    with contextlib.suppress(OSError):  # the process has exited, or belongs to another user
        done += cpu_seconds(pid)
        counters = io_counters(pid)
        # Reads from memory-mapped files, such as databases, only appear in read_bytes.
        done += sum(counters[name] for name in ("rchar", "wchar", "read_bytes")) / 1e6
    return done


def io_counters(pid: int) -> dict[str, int]:
    """Return the kernel's I/O counters of a process by name.

    :raises OSError: the process has ended, or belongs to another user.
    """
    return {name: int(value) for name, value in (line.split(": ") for line in _read_io_counters(pid).splitlines())}


def _read_io_counters(pid: int) -> str:
    """Return the content of ``/proc/PID/io``.

    Without CAP_SYS_PTRACE, as in the backup units, root may not read that file. The function then temporarily switches
    to the file system UID and GID of the process.
    """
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


def measure_server_work(pid: int) -> float:
    """Return the sum of a process's CPU seconds, megabytes read and written, and seconds spent waiting for a CPU.

    Waiting for a CPU counts as work, because it is not a stall.
    """
    return measure_work(pid) + cpu_times(pid).waited


class Progress:
    """A stall detector for one process.

    The process has stalled after ``limit`` seconds in which it did no more than ``idle`` work per second.
    """

    def __init__(self, now: float, limit: float = STALL_TIMEOUT_SECONDS, idle: float = IDLE_WORK_PER_SECOND) -> None:
        """Start the wait for progress at the monotonic time ``now``.

        Work of up to ``idle`` per second, in the unit of ``measure_work``, is not progress.
        """
        self._waiting = Waiting("a process", now, limit, idle)

    def check_stalled(self, now: float, done: float | None) -> bool:
        """Record a sample of the process's work, and return whether ``limit`` seconds have passed without progress.

        ``now`` is a monotonic time. ``done`` is the total work so far, or ``None`` if it cannot be measured.
        """
        self._waiting = self._waiting.with_work(now, done)
        return self._waiting.is_over(now)


def run_until_stalled(
    command: t.Sequence[str], patience: float = STALL_TIMEOUT_SECONDS, watch: Watch | None = None, **options: t.Any
) -> subprocess.CompletedProcess[str]:
    """Run a command for as long as it makes progress, and return its exit code and captured output.

    Progress is CPU time or I/O of the command's own process. ``options`` are passed to ``Popen``.

    :param watch: called with the running process every few milliseconds. If the call fails, the process is killed.
    :raises OSError: the command cannot be started.
    :raises subprocess.TimeoutExpired: the command made no progress for ``patience`` seconds, and was killed.
    """
    progress = Progress(time.monotonic(), patience)
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdout=pipe, stderr=pipe, text=True, errors="replace", **options) as process:
        while True:
            try:
                out, problem = _wait_for_output(process, watch)
            except subprocess.TimeoutExpired:
                if progress.check_stalled(time.monotonic(), measure_work(process.pid)):
                    process.kill()
                    raise
            except BaseException:
                process.kill()
                raise
            else:
                return subprocess.CompletedProcess(command, process.returncode, out, problem)


def _wait_for_output(process: subprocess.Popen[str], watch: Watch | None) -> tuple[str, str]:
    """Wait for a process to end, and return its stdout and stderr.

    :raises subprocess.TimeoutExpired: the process still runs after ``_POLL_SECONDS``.
    """
    if watch is None:
        return process.communicate(timeout=_POLL_SECONDS)
    deadline = time.monotonic() + _POLL_SECONDS
    while time.monotonic() < deadline:
        with contextlib.suppress(subprocess.TimeoutExpired):
            return process.communicate(timeout=_WATCH_SECONDS)
        watch(process)
    raise subprocess.TimeoutExpired(process.args, _POLL_SECONDS)
