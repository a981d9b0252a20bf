# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run a server, or another service of the collection, as a systemd unit."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import re
import shutil
import string
import time
import typing as t

from .._core.choices import CONTAINER_ENGINES
from .._core.errors import ServiceError
from .._core.model import ETCD_BINARY_NAME, ObservedProcess, ObservedService, RunCommand
from .._core.settings.envfile import parse
from .._core.settings.surroundings import STARTER
from .._core.settings.unit import split_words, start_overrides
from .._machine import process as _process
from .._machine.files import modification_time, read_text
from .._machine.reboot import drained_until
from .._machine.systemd.jobs import awaited_units, blocking_units, list_start_jobs
from .._machine.systemd.properties import needs_reload, read_systemd_version, show_unit
from . import containers as _containers
from .dependents import PROPERTIES as DEPENDENT_PROPERTIES
from .dependents import Dependents
from .host_tool.doubt_note import read_wait_reason
from .service import Service, write_text

_LAST_SYSTEMD_WITH_CONTINUED_COMMENTS = 253
_STATES_BEFORE_START = ("condition", "start-pre")
_EXEC_START_ARGV = re.compile(r"(?s).* argv\[\]=(.*?) ; ignore_errors=.*")


class SystemdService(Service):
    """The system unit ``NAME.service``. ``root`` is for tests.

    If the unit runs a container engine's client, the container's main process is reported as the main process. If the
    unit runs a shell or a script, the etcd process that it has started is reported.

    When Docker stops a server, the server's unit starts the transient unit ``NAME-resume.service``, which starts the
    server once Docker runs again. Such a server counts as ``activating``, so that every caller that needs the server to
    stay down calls ``stop``.
    """

    _PROPERTIES = (
        "LoadState",
        "ActiveState",
        "SubState",
        "MainPID",
        "Job",
        "InvocationID",
        "NRestarts",
        "UnitFileState",
        "NeedDaemonReload",
        "Environment",
        "EnvironmentFiles",
        "ExecStart",
        "DropInPaths",
        "FragmentPath",
        *DEPENDENT_PROPERTIES,
    )

    def __init__(self, name: str, run: RunCommand, *, root: str = "/") -> None:
        """Derive the unit's paths, detect whether systemd is running, and set up the record of its dependents."""
        self.name = name
        self._root = root
        self.path = os.path.join(root, "etc/systemd/system", f"{name}.service")
        self._unit = f"{name}.service"
        self._start_mark = os.path.join(root, "run/systemd/units", f"invocation:{self._unit}")
        self._resume_unit = f"{name}-resume.service"
        self._run = run
        self._manager_runs = os.path.isdir(os.path.join(root, "run/systemd/system"))
        self._images: dict[int, str] = {}
        self.dependents = Dependents(name, run, root=root)

    def observed(self) -> ObservedService:
        """Return the state of the unit, including overriding drop-ins, a drain marker and a queued start.

        ``main_pid`` is the PID of etcd, even if etcd runs in a container or below a shell. If systemd is not running,
        only ``exists`` and ``defined`` are known.

        :raises ServiceError: ``systemctl show`` fails.
        """
        if not self._manager_runs:
            return ObservedService(
                name=self.name, exists=os.path.exists(self.path), defined=modification_time(self.path)
            )
        will_resume = self._will_resume()  # read first, because that unit ends once it has started the server
        shown = self._show()
        main_pid, state = int(shown.get("MainPID") or 0), shown.get("ActiveState", "inactive")
        queued_behind = self._queued_behind(shown)
        is_checking = shown.get("SubState") in _STATES_BEFORE_START
        engine = self._engine(main_pid)
        if engine is not None:
            # A container takes a while to start. It has certainly exited only if systemd is waiting to restart it.
            state = "active" if state == "activating" and shown.get("SubState") != "auto-restart" else state
            main_pid = self._find_server_pid(engine, main_pid)
        elif (main_pid or state == "active") and not _process.is_etcd(main_pid):
            main_pid = _find_wrapped_server(self._unit, main_pid) or main_pid
        if will_resume and state in ("inactive", "failed"):
            state = "activating"
        return ObservedService(
            name=self.name,
            exists=shown.get("LoadState", "not-found") != "not-found",
            enabled=shown.get("UnitFileState") == "enabled",
            state=state,
            main_pid=main_pid,
            restarts=int(shown.get("NRestarts") or 0),
            defined=modification_time(self.path),
            drop_ins=_overriding_drop_ins(shown.get("DropInPaths", "").split(), self._run),
            away=drained_until(self.name, self._root),
            queued=queued_behind is not None,
            queued_behind=queued_behind or (),
            fenced=read_wait_reason(self.name, shown.get("InvocationID", ""), self._root) if is_checking else "",
        )

    def _will_resume(self) -> bool:
        """Return whether a transient unit is waiting for Docker in order to start the server."""
        return os.path.lexists(os.path.join(self._root, "run/systemd/transient", self._resume_unit))

    def _cancel_resume(self) -> bool:
        """Stop the unit that waits for Docker, and return whether there was such a unit."""
        if not self._will_resume():
            return False
        self._run(["systemctl", "stop", self._resume_unit])  # fails if the unit has just ended
        return True

    def _queued_behind(self, shown: t.Mapping[str, str]) -> tuple[str, ...] | None:
        """Return the units that a queued start waits for, or ``None`` if no start is queued.

        The tuple is empty while the unit runs its own ``ExecCondition`` or ``ExecStartPre`` commands.
        """
        if not int(shown.get("Job") or 0) or int(shown.get("MainPID") or 0):
            return None
        if shown.get("SubState") in _STATES_BEFORE_START:
            return ()
        if shown.get("ActiveState") not in ("inactive", "failed") and shown.get("SubState") != "auto-restart-queued":
            return None
        jobs = list_start_jobs(self._run)
        return awaited_units(jobs[self._unit].after, jobs) if self._unit in jobs else None

    def blocking_units(self, desired_unit: str) -> tuple[str, ...]:
        """Return the units whose jobs a start would wait for, once the unit file has the text ``desired_unit``."""
        return blocking_units(self._unit, self._run, desired_unit=desired_unit) if self._manager_runs else ()

    def list_dependents(self) -> tuple[str, ...]:
        """Return the names of the running or starting units that systemd would stop together with this unit."""
        return self.dependents.find_running(self._show()) if self._manager_runs else ()

    def observe(self, pid: int) -> ObservedProcess | None:
        """Return the state of the etcd process with a PID from ``observed``, or ``None`` if it has exited.

        For a container, the executable is reported as ``IMAGE_ID/etcd``.

        The start time is the modification time of the link that systemd creates at each start. Unlike the kernel's
        start time of a process, it does not shift when the clock is set, so it stays comparable with the time of the
        unit file.
        """
        process = _process.observe(pid)
        if process is None:
            return None
        process = dataclasses.replace(
            process, started=modification_time(self._start_mark, follow=False) or process.started
        )
        if pid not in self._images:
            return process
        return dataclasses.replace(process, executable=f"{self._images[pid]}/etcd", replaced=False)

    def _engine(self, main_pid: int) -> _containers.Engine | None:
        """Return the container engine that the unit file uses, or ``None`` if the service runs no container.

        Fall back to the command line of the running process, because the unit may have changed since it was started.
        """
        runs = " ".join(_process.arguments(main_pid)) if main_pid else ""
        return _containers.engine_in_command(self.unit(), self._run) or _containers.engine_in_command(runs, self._run)

    def _find_server_pid(self, engine: _containers.Engine, main_pid: int) -> int:
        """Return the PID of etcd for a unit that uses a container engine, or 0 if etcd is not running.

        The container's image is remembered for ``observe``.
        """
        container = engine.container(self.name)
        if container is not None and container.pid:
            self._images[container.pid] = container.image
            return container.pid
        # The process may have been started by a previous unit that used no container.
        return main_pid if main_pid and _process.is_etcd(main_pid) else 0

    def environment(self) -> dict[str, str]:
        """Return the settings that the unit would start etcd with, by variable name, even if the unit is unmanaged.

        The result may contain secrets, and is empty if systemd is not running.
        """
        shown = self._show() if self._manager_runs else {}
        variables = dict(word.split("=", 1) for word in split_words(shown.get("Environment", "")) if "=" in word)
        for file in shown.get("EnvironmentFiles", "").splitlines():
            variables.update(_read_environment_file(file.rpartition(" (")[0], self._run))
        command = split_words(
            string.Template(_EXEC_START_ARGV.sub(r"\1", shown.get("ExecStart", ""))).safe_substitute(variables)
        )
        programs = [os.path.basename(word) for word in command]
        start = next((number for number, name in enumerate(programs) if ETCD_BINARY_NAME.match(name)), len(command))
        is_contained = not {*programs}.isdisjoint(CONTAINER_ENGINES)  # paths in a container differ from the host's
        return _process.effective_settings(variables, () if is_contained else command[start + 1 :], "/")

    def unit(self) -> str | None:
        """Return the content of the unit in ``/etc/systemd/system``, or ``None`` if it is missing or unreadable."""
        return read_text(self.path) if os.access(self.path, os.R_OK) else None

    def effective_unit(self) -> tuple[str, str]:
        """Return the content of the unit file that systemd has loaded, and the concatenated content of its drop-ins.

        Both strings are empty if systemd is not running or does not know the unit.
        """
        shown = self._show() if self._manager_runs else {}
        unit = read_text(shown["FragmentPath"]) if shown.get("FragmentPath") else ""
        return unit, "\n".join(map(read_text, shown.get("DropInPaths", "").split()))

    def write_unit(self, unit: str | None) -> bool:
        """Write the unit, or remove it if ``unit`` is ``None``. Return whether the file has changed.

        systemd may need a reload even without a change, as after a run that was killed between writing the unit and the
        reload.
        """
        if unit == self.unit():
            self._reset_future_modification_time()
            if self._manager_runs and self._needs_reload():
                self._systemctl("daemon-reload")
            return False
        if self._manager_runs and unit is None:
            self._reset_failure()  # systemd would keep listing a failed unit without its file
        is_new = not os.path.lexists(self.path)
        write_text(self.path, unit)
        if self._manager_runs and (not is_new or self._needs_reload()):
            self._systemctl("daemon-reload")
        return True

    def _needs_reload(self) -> bool:
        """Return whether systemd has not loaded the present unit file, or has not noticed its removal."""
        if os.path.lexists(self.path):
            return needs_reload([self.path], self._run)
        return self._show().get("NeedDaemonReload") == "yes"

    def _reset_failure(self) -> None:
        self._run(["systemctl", "reset-failed", self._unit])  # fails for a unit that has never run

    def _reset_future_modification_time(self) -> None:
        """Set the time of the unit file to the present if the clock was set back after the file was written.

        Otherwise, each new server would seem to have started with an earlier unit, see ``unit_drift``.
        """
        if modification_time(self.path) > time.time():
            with contextlib.suppress(OSError):
                os.utime(self.path)

    def enable(self) -> bool:
        """Enable the unit at boot, and return whether anything changed."""
        return self._set_enabled(True)

    def disable(self) -> bool:
        """Disable the unit at boot, and return whether anything changed."""
        return self._set_enabled(False)

    def start(self) -> None:
        """Reset the unit's failure counter, and queue the start of the unit and its recorded dependents."""
        self._queue_job("start")

    def restart(self) -> None:
        """Reset the unit's failure counter, and queue its restart. Record its dependents and queue their start."""
        self._queue_job("restart")

    def stop(self) -> None:
        """Record the running dependents, stop the unit, and wait until it has stopped. Docker will not start it.

        :raises ServiceError: the unit or its container does not stop.
        """
        if not self._manager_runs:
            return
        self.dependents.record(self._show())
        code, _out, problem = self._run(["systemctl", "stop", self._unit])
        if self._cancel_resume():  # not earlier, because a stop while Docker is stopping creates that unit
            code, _out, problem = self._run(["systemctl", "stop", self._unit])
        if code:
            observed = self.observed()
            if observed.exists and (observed.main_pid or observed.state not in {"inactive", "failed"}):
                raise ServiceError(
                    f"systemd did not stop {self._unit}: {problem.strip() or f'systemctl exited with {code}'}.",
                    remedy=f"Check `systemctl status {self._unit}`.",
                )
        engine = self._engine(0)
        if engine is not None:
            engine.stop(self.name)  # it may have outlived the engine's client

    def log(self, *, since: float, lines: int = 20) -> tuple[str, ...]:
        """Return the server's last ``lines`` journal lines after ``since`` (seconds since the epoch), oldest first.

        If there are no such lines, return systemd's messages about the unit: a binary that cannot be executed logs
        nothing.
        """
        return self._journal(f"_SYSTEMD_UNIT={self._unit}", since, lines) or self._journal(
            f"--unit={self._unit}", since, lines
        )

    def _journal(self, match: str, since: float, lines: int) -> tuple[str, ...]:
        """Return the last ``lines`` journal messages after ``since`` that satisfy ``match``, oldest first.

        ``since`` is a Unix time, and ``match`` is a journalctl argument.
        """
        if shutil.which("journalctl") is None:
            return ()
        # Read in reverse, because --lines would otherwise count from --since.
        options = ["--output=cat", "--quiet", "--reverse", f"--since=@{since:.6f}", f"--lines={lines}"]
        code, out, _problem = self._run(["journalctl", match, *options])
        return tuple(line.rstrip() for line in reversed(out.splitlines()) if line.strip()) if code == 0 else ()

    def _show(self) -> dict[str, str]:
        """Return the unit's ``_PROPERTIES``.

        :raises ServiceError: systemctl fails.
        """
        return show_unit(self._unit, self._PROPERTIES, self._run_checked)

    def _set_enabled(self, wanted: bool) -> bool:
        """Enable or disable the unit, and return whether anything changed.

        ``--no-reload`` would save time, but systemd caches the state of any unit that another unit names.
        """
        self._require_manager()
        if (self._show().get("UnitFileState") == "enabled") == wanted:
            return False
        self._systemctl("enable" if wanted else "disable")
        return True

    def _queue_job(self, verb: str) -> None:
        """Queue a ``start`` or ``restart`` job for the unit, without waiting for the job.

        The failure counter is reset first, because systemd refuses to start a unit after several crashes in a row.
        """
        self._require_manager()
        self._cancel_resume()
        self._reset_failure()
        if verb == "restart":  # systemd restarts the dependents, but only if the server starts
            self.dependents.record(self._show())
        self._systemctl(verb, "--no-block")
        self.dependents.start()

    def _systemctl(self, verb: str, *options: str) -> str:
        """Run a systemctl command for this unit and return its output. Raise ``ServiceError`` if it fails."""
        unit = [] if verb == "daemon-reload" else [self._unit]
        return self._run_checked(["systemctl", verb, *options, *unit])[1]

    def _run_checked(self, command: list[str]) -> tuple[int, str, str]:
        """Run the command ``systemctl VERB ...``, and raise ``ServiceError`` if it fails."""
        code, out, problem = self._run(command)
        if code:
            verb = command[1]
            raise ServiceError(
                f"systemctl {verb} failed for {self._unit}: {problem.strip() or out.strip() or f'exit code {code}'}.",
                remedy="Add --become, or set ansible_become: true in the inventory."
                if os.geteuid()
                else f"Check `systemctl status {self._unit}`.",
            )
        return code, out, problem

    def _require_manager(self) -> None:
        """Raise ``ServiceError`` unless systemd is running on this machine."""
        if not self._manager_runs:
            raise ServiceError(
                f"{self._unit} cannot be started, as systemd is not running on this machine.",
                remedy="Use a machine or container that is booted with systemd, or set etcd_deployment to procfile.",
            )


def _find_wrapped_server(unit: str, main_pid: int) -> int:
    """Return the PID of the etcd process that a unit's shell or script has started, or 0.

    The shell may have exited since. Return 0 if etcd runs below a different application, such as k0s, supervisord, cron
    or a user's systemd, because that unit does not exist to run etcd.
    """
    running = [pid for pid in _process.all_pids() if _process.is_etcd(pid) and _process.systemd_unit(pid) == unit]
    found = [pid for pid in running if not _process.in_container(pid)]
    if len(found) != 1:
        return 0
    starters = {main_pid, *(pid for pid in _process.ancestors(found[0]) if _process.systemd_unit(pid) == unit)} - {0}
    is_for_etcd = all(STARTER.match(os.path.basename(_process.executable(pid))) for pid in starters)
    return found[0] if is_for_etcd else 0


def _read_environment_file(path: str, run: RunCommand) -> dict[str, str]:
    """Read a user's environment file as this host's systemd does. Few files need the query for systemd's version."""
    text = read_text(path)
    by_older_rule, by_newer_rule = parse(text), parse(text, continues_comments=False)
    version = read_systemd_version(run) if by_older_rule != by_newer_rule else None
    return by_older_rule if version is not None and version <= _LAST_SYSTEMD_WITH_CONTINUED_COMMENTS else by_newer_rule


def _overriding_drop_ins(paths: t.Iterable[str], run: RunCommand) -> dict[str, tuple[str, ...]]:
    """Read the drop-ins at ``paths``, and map the path of each drop-in that changes how etcd starts to its overrides.

    An override is the name of a variable, or of a directive such as ``ExecStart``.
    """
    overrides = {
        path: start_overrides(read_text(path), lambda name: _read_environment_file(name.lstrip("-"), run))
        for path in paths
    }
    return {path: words for path, words in overrides.items() if words}
