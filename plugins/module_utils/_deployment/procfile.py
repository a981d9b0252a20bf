# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run a server as an entry of a Procfile, for users without root privileges."""

from __future__ import annotations

import contextlib
import os
import re
import shlex
import shutil
import signal
import time
import typing as t

from .._core.errors import DataError, InvalidInput, ServiceError
from .._core.model import ObservedService, RunCommand
from .._core.settings.log_outputs import find_exclusive_log_file
from .._machine import process as _process
from .._machine.files import read_text, remove_file
from .._machine.locks import file_lock
from .._machine.waiting import poll_until
from .log_file import read_log_file
from .service import Service, write_text

_GRACE_SECONDS = 10.0
_RUNNER_PREFIX = re.compile(r"^[^|{\"]{1,80}\| {0,2}")


class ProcfileService(Service):
    """The entry ``ENTRY: COMMAND`` of ``DIRECTORY/Procfile``, which is run as ``RUNNER start ENTRY``.

    The runner is a detached process that logs to ``log/ENTRY.log``. Its PID is written to ``run/ENTRY.pid`` before the
    runner is executed, so a killed run leaves no unknown process behind. The entry must ``exec`` etcd, which is then a
    descendant of the runner.

    The process in the PID file only counts if it is alive, has the expected arguments, and has ``DIRECTORY`` as its
    working directory. If the runner has exited, etcd is recognized by its arguments, or by ``PROCFILE_ENTRY`` in its
    environment.
    """

    _MARK = "PROCFILE_ENTRY"

    def __init__(
        self,
        directory: str,
        entry: str,
        run: RunCommand,
        runner: str = "honcho",
        *,
        root: str = "/proc",
        read_settings: t.Callable[[], t.Mapping[str, str]] = dict,
    ) -> None:
        """Derive the paths of the Procfile, the log file and the PID file. ``root`` replaces ``/proc`` in tests.

        :param read_settings: returns the variables with which the entry starts etcd.
        :raises InvalidInput: ``entry`` has characters other than letters, digits, ``-`` and ``_``.
        """
        if not re.match(r"[A-Za-z0-9_-]+\Z", entry):
            raise InvalidInput(
                f"{entry!r} is not a valid name for a Procfile entry.", remedy="Use only letters, digits, - and _."
            )
        self.name = entry
        self.path = os.path.join(directory, "Procfile")
        self.log_path = os.path.join(directory, "log", f"{entry}.log")
        self.pid_path = os.path.join(directory, "run", f"{entry}.pid")
        self._directory = directory
        self._run = run
        self._runner = runner
        self._root = root
        self._read_settings = read_settings
        self._started_at = float("inf")

    def observed(self) -> ObservedService:
        """Return the state of the Procfile entry, which is active if its runner or its etcd is running.

        ``enabled`` equals ``exists``, because an entry cannot be disabled.
        """
        runner, server = self._find_runner_and_server()
        exists = self.unit() is not None
        return ObservedService(
            name=self.name,
            exists=exists,
            enabled=exists,
            state="active" if runner or server else "inactive",
            main_pid=server,
        )

    def unit(self) -> str | None:
        """Return the entry's line, including ``ENTRY:`` but not the newline.

        Return ``None`` if there is no entry, or if the Procfile cannot be read.
        """
        return next(filter(self._is_own_line, read_text(self.path).splitlines()), None)

    def write_unit(self, unit: str | None) -> bool:
        """Write the entry's line, or remove it if ``unit`` is ``None``. Return whether the Procfile has changed.

        Other entries stay unchanged byte for byte, even with concurrent runs.

        :raises InvalidInput: ``unit`` is not a single line that begins with ``ENTRY:``.
        :raises ServiceError: the Procfile cannot be read or written. The file is unchanged.
        """
        if unit is not None:
            unit = unit.rstrip("\n")
            if "\n" in unit or not self._is_own_line(unit):
                raise InvalidInput(
                    f"The Procfile entry of {self.name} is not a single line that begins with `{self.name}:`.",
                    remedy=f"Use `{self.name}: COMMAND`.",
                )
        if unit is None and not self._lines():
            return False
        with self._locked("Procfile"):
            before = self._lines()
            after = []
            missing = unit
            for line in before:
                if not self._is_own_line(line):
                    after.append(line)
                elif missing is not None:
                    after.append(line if line.splitlines() == [missing] else f"{missing}\n")
                    missing = None
            if missing is not None:
                if after and not after[-1].endswith("\n"):
                    after[-1] += "\n"
                after.append(f"{missing}\n")
            if after == before:
                return False
            write_text(self.path, "".join(after))
        return True

    def _lines(self) -> list[str]:
        """Return the Procfile's lines with their newlines, preserving all bytes.

        :raises ServiceError: the Procfile exists but cannot be read. Rewriting it would lose the other entries.
        """
        try:
            with open(self.path, encoding="utf-8", errors="surrogateescape", newline="") as stream:
                return stream.read().splitlines(keepends=True)
        except FileNotFoundError:
            return []
        except OSError as error:
            raise ServiceError(
                f"{self.path} cannot be read: {error.strerror}.", remedy="Run as its owner, or make it readable."
            ) from error

    def enable(self) -> bool:
        """Do nothing and return false, because a Procfile entry does not start at boot."""
        return False

    def disable(self) -> bool:
        """Do nothing and return false, because a Procfile entry does not start at boot."""
        return False

    def start(self) -> None:
        """Start a detached runner for the entry, unless the runner or etcd is already running.

        Wait for the runner's PID file, but not for etcd.

        :raises ServiceError: the entry is missing, the runner is not installed, or the runner does not start.
        """
        if self.unit() is None:
            raise ServiceError(f"{self.path} has no entry {self.name}.", remedy="Write the entry first.")
        runner = shutil.which(self._runner)
        if runner is None:
            raise ServiceError(
                f"{self._runner!r}, which should run {self.path}, is not installed.",
                remedy="Install honcho (`pip install honcho`), or set another runner or its absolute path.",
            )
        with self._locked(self.name):
            if any(self._find_runner_and_server()):
                return
            os.makedirs(os.path.dirname(self.log_path), exist_ok=True)
            remove_file(self.pid_path)
            self._started_at = time.time()
            # The inner shell becomes the runner, so that $$ is the runner's PID.
            inner = 'echo $$ >"$0.new" && mv "$0.new" "$0" && exec "$@"'
            outer = 'log=$1; shift; : >>"$log" || exit; setsid "$@" </dev/null >>"$log" 2>&1 & :'
            code, _out, problem = self._run(
                ["/bin/sh", "-c", outer, "sh", os.path.abspath(self.log_path), *self._build_env_prefix(),
                 "/bin/sh", "-c", inner, os.path.abspath(self.pid_path), os.path.abspath(runner), "start", self.name],
                cwd=self._directory,
            )  # fmt: skip
            if code:
                raise ServiceError(
                    f"`{self._runner} start {self.name}` failed in {self._directory}: {problem.strip()}.",
                    remedy="Check that this user may write there.",
                )
            self._wait_for_pid_file()

    def restart(self) -> None:
        """Stop the entry's processes, wait until they have exited, and start a new runner."""
        self.stop()
        self.start()

    def stop(self) -> None:
        """Stop etcd and its runner, wait until both have exited, and remove the PID file.

        etcd receives SIGTERM, which makes its runner exit too. The runner receives SIGTERM only if it has no etcd,
        because it may forward the signal, and a second SIGTERM makes etcd exit without a clean shutdown.

        :raises ServiceError: a single runner runs the whole Procfile and would stop all other members, or a process
            belongs to another user or survives SIGKILL.
        """
        for _attempt in range(3):  # a runner that was just starting may have gone on to start etcd
            runner, server = self._find_runner_and_server()
            if not runner and not server:
                break
            whole = self._find_shared_runner(server)
            if whole:
                raise ServiceError(
                    f"{self.name} runs under process {whole}, which runs all entries of {self.path} and would stop "
                    "them all.",
                    remedy=f"Stop that process (kill -INT {whole}) and run again: each entry then gets its own runner.",
                )
            self._terminate(self._processes_to_stop(runner, server), first=server or runner)
        with contextlib.suppress(OSError):
            os.unlink(self.pid_path)

    @property
    def log_command(self) -> str:
        """The command with which a user reads the entry's log files."""
        paths = filter(None, [self.log_path, self._server_log_path()])
        return shlex.join(["less", *map(os.path.abspath, paths)])

    def log(self, *, since: float, lines: int = 20) -> tuple[str, ...]:
        """Return the last ``lines`` lines of the runner's log after ``since``, and then those of etcd's own log file.

        If this object has started the entry before the Unix time ``since``, the lines begin at that start. A server can
        fail and exit before its caller notes the time.
        """
        since = min(since, self._started_at)
        from_runner = (_RUNNER_PREFIX.sub("", line) for line in read_log_file(self.log_path, since=since, lines=lines))
        return (*from_runner, *read_log_file(self._server_log_path(), since=since, lines=lines))

    def _server_log_path(self) -> str:
        """Return the path of the file to which etcd logs instead of its standard error, or an empty string."""
        with contextlib.suppress(DataError):
            return find_exclusive_log_file(self._read_settings(), working_dir=self._directory)
        return ""

    # --- Finding the processes ---

    def _find_runner_and_server(self) -> tuple[int, int]:
        """Return the PIDs of the runner and of etcd. A PID is 0 if that process is not running."""
        runner = self._read_pid_file()
        if not self._is_runner(runner):
            runner = 0
        if runner:
            for pid in _process.descendants(runner, root=self._root):
                if self._is_alive(pid) and _process.is_etcd(pid, root=self._root):
                    return runner, pid
        return runner, self._find_orphaned_server()

    def _find_orphaned_server(self) -> int:
        """Search all processes for this entry's etcd, which can outlive its runner, and return its PID, or 0."""
        program = (self.unit() or "").split()[-1:]
        for pid in _process.all_pids(root=self._root):
            if not _process.is_etcd(pid, root=self._root) or not self._is_in_directory(pid) or not self._is_alive(pid):
                continue
            mark = _process.environment(pid, root=self._root).get(self._MARK)
            called = list(_process.arguments(pid, root=self._root)[:1])
            if mark == self.name or (mark is None and called and called == program):
                return pid
        return 0

    def _processes_to_stop(self, runner: int, server: int) -> dict[int, int]:
        """Return the processes that a stop must end, as a mapping from PID to start time in clock ticks."""
        pids = {runner, server} - {0}
        if runner:
            pids.update(_process.descendants(runner, root=self._root))
        pids.update(pid for pid in self._ancestors(server) if self._is_runner(pid))
        statuses = {pid: _process.stat(pid, root=self._root) for pid in pids}
        return {pid: stat.ticks for pid, stat in statuses.items() if stat is not None}

    def _ancestors(self, pid: int) -> list[int]:
        """Return the PIDs of the ancestors of a process, except for PID 1."""
        return [above for above in _process.ancestors(pid, root=self._root) if above > 1] if pid else []

    def _find_shared_runner(self, server: int) -> int:
        """Return the PID of the outermost ancestor of the PID ``server`` that runs the whole Procfile, or 0."""
        runner = 0
        for pid in self._ancestors(server):
            words = " ".join(_process.arguments(pid, root=self._root)).split()
            if self._is_in_directory(pid) and words[-1:] == ["start"]:
                runner = pid
        return runner

    def _is_runner(self, pid: int) -> bool:
        """Return whether a process is alive and runs ``start ENTRY`` in the Procfile's directory."""
        if not pid or not self._is_alive(pid) or not self._is_in_directory(pid):
            return False
        # Node.js joins its arguments into one string
        words = " ".join(_process.arguments(pid, root=self._root)).split()
        return ["start", self.name] in (words[i : i + 2] for i in range(len(words)))

    def _is_alive(self, pid: int) -> bool:
        """Return whether a process exists and is not a zombie."""
        status = _process.stat(pid, root=self._root)
        return status is not None and status.alive

    def _is_in_directory(self, pid: int) -> bool:
        """Return whether the working directory of a process is the Procfile's directory."""
        return _process.working_directory(pid, root=self._root) == os.path.realpath(self._directory)

    def _read_pid_file(self) -> int:
        """Return the PID in the PID file, or 0 if the file is missing or invalid."""
        text = read_text(self.pid_path).strip()
        return int(text) if re.match(r"\d{1,9}\Z", text) else 0

    # --- Starting and stopping ---

    def _build_env_prefix(self) -> list[str]:
        """Return an ``env`` prefix that keeps the runner from inheriting etcd's variables, and marks its entry."""
        inherited = sorted(name for name in os.environ if name.startswith(("ETCD_", "QUORUM_")))
        unset = [word for name in inherited for word in ("-u", name)]
        return ["env", *unset, f"{self._MARK}={self.name}", "PYTHONUNBUFFERED=1"]

    def _wait_for_pid_file(self) -> None:
        """Wait up to 10 s for the PID file to appear, and raise ``ServiceError`` if it does not."""
        if not poll_until(lambda: os.path.exists(self.pid_path), bool, _GRACE_SECONDS, 0.005):
            raise ServiceError(
                f"`{self._runner} start {self.name}` did not start in {self._directory}.",
                remedy=f"Check {self.log_path}.",
            )

    def _terminate(self, family: t.Mapping[int, int], *, first: int) -> None:
        """Send SIGTERM to the PID ``first``, then SIGKILL to the ``family`` unless all its processes exit within 10 s.

        ``family`` maps PIDs to start times in clock ticks, and must include ``first``.
        """
        self._signal([first], family, signal.SIGTERM)
        if self._wait_for_exit(family):
            return
        self._signal(list(family), family, signal.SIGKILL)
        if not self._wait_for_exit(family):
            raise ServiceError(
                f"{self.name} in {self._directory} does not exit, even after SIGKILL: process {first}.",
                remedy="Check whether its disk hangs.",
            )

    def _signal(self, pids: t.Sequence[int], family: t.Mapping[int, int], number: signal.Signals) -> None:
        """Send a signal to each of the ``pids`` that is alive and has the start time that ``family`` maps it to."""
        for pid in pids:
            if pid not in family or not self._is_same_process(pid, family[pid]):
                continue
            try:
                os.kill(pid, number)
            except ProcessLookupError:
                pass
            except PermissionError as error:
                raise ServiceError(
                    f"Process {pid}, which runs {self.name} in {self._directory}, belongs to another user.",
                    remedy="Run as the user that started it, or as root.",
                ) from error

    def _wait_for_exit(self, family: t.Mapping[int, int]) -> bool:
        """Wait up to 10 s for these processes (start times by PID) to exit, and return whether all did."""
        return poll_until(
            lambda: not any(self._is_same_process(pid, ticks) for pid, ticks in family.items()),
            bool,
            _GRACE_SECONDS,
            0.02,
        )

    def _is_same_process(self, pid: int, ticks: int) -> bool:
        """Return whether a process is alive and has this start time, so that its PID has not been reused."""
        status = _process.stat(pid, root=self._root)
        return status is not None and status.alive and status.ticks == ticks

    def _is_own_line(self, line: str) -> bool:
        """Return whether a line of the Procfile defines this entry."""
        return line.startswith(f"{self.name}:")

    @contextlib.contextmanager
    def _locked(self, what: str) -> t.Iterator[None]:
        """Hold the lock file ``run/WHAT.lock`` against other runs on this machine during a ``with`` block.

        :raises ServiceError: taking the lock, or the block itself, fails with an ``OSError``.
        """
        directory = os.path.dirname(self.pid_path)
        try:
            os.makedirs(directory, exist_ok=True)
            with file_lock(os.path.join(directory, f"{what}.lock")):
                yield
        except OSError as error:
            raise ServiceError(
                f"{self._directory} cannot be written: {error.strerror}: {error.filename}.",
                remedy="Choose a directory in which this user may write.",
            ) from error
