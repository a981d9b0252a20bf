# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implement the subcommand ``fence``, which checks a member before it starts, or watches it while it runs.

Messages go to the journal.
"""

from __future__ import annotations

import concurrent.futures
import contextlib
import functools
import os
import signal
import sys
import time
import typing as t

from .._cluster.fencing_rules import (
    PENDING_RESTORE,
    REJOIN_REMEDY,
    Doubt,
    advise_on_wait,
    find_problems,
    is_restore_pending,
    is_stranger,
    reason_to_stop,
    reason_to_wait,
    update_doubts,
)
from .._core.errors import DataError
from .._core.model import ObservedFence
from .._core.settings.data_directories import DataDirectories
from .._core.settings.environment import QUOTED, RAW
from .._core.settings.unit import has_fencing, has_strict_fencing, path_on_host
from .._core.text import escape_unprintable
from .._deployment.host_tool.doubt_note import write_wait_reason
from .._deployment.host_tool.launcher import COMMAND, EXIT_FENCED, read_options
from .._instance.fencing.check import Inquiry, observe_start, prepare_inquiry
from .._machine.files import read_text
from .._machine.systemd.properties import show_unit
from .._machine.waiting import start_in_thread
from .commands import run_command

_START_TIMEOUT_SECONDS = 2.0
_DOUBT_PAUSE_SECONDS = 2.0
_WATCH_TIMEOUT_SECONDS = 40.0  # longer than a resolver needs to fall back to its third server
_WATCH_INTERVAL_SECONDS = 10.0
_RESTART_SECONDS = 60.0
_HEARTBEAT_SECONDS = 60.0


def main(config_dir: str, arguments: t.Sequence[str]) -> int:
    """Decide whether a member may start, or with ``--watch`` keep checking the member until it has to be stopped.

    Return the exit status, which is ``EXIT_FENCED`` if the member must not start. With ``--watch``, this function stops
    the member's service itself, and returns the exit status of ``systemctl``.
    """
    options = read_options(config_dir)
    return _watch(options) if "--watch" in arguments else _check_start(options)


def _check_start(options: t.Mapping[str, str]) -> int:
    """Return 0 once the member may start, or ``EXIT_FENCED`` once a later restore of its cluster has quorum."""
    service = options["service"]
    shown = show_unit(service, ["ActiveExitTimestampMonotonic", "NRestarts", "SubState"], run_command)
    stopped_at = int(shown.get("ActiveExitTimestampMonotonic") or 0) / 1e6
    is_restart = stopped_at > 0 and time.monotonic() - stopped_at < _RESTART_SECONDS
    stop = _wait_for_decision(options, is_restart=is_restart)
    _publish_wait_reason(service, "")
    if not stop:
        return 0  # the watcher logs the problems
    _log(f"{service} is not started, because {stop}. {REJOIN_REMEDY}.")
    # Only a stop job keeps systemd from repeating a failed ExecStartPre. Units up to release 2.0.0 run the check as
    # ExecCondition, which only systemd 243 to 245 repeats.
    if shown.get("SubState") == "start-pre" or int(shown.get("NRestarts") or 0):
        _queue_job("stop", service)
    return EXIT_FENCED


def _wait_for_decision(options: t.Mapping[str, str], *, is_restart: bool) -> str:
    """Ask the peers until a failover is certain or ruled out. Return why the member must not start, if it must not.

    The wait has no limit, because only a later answer can decide the start.
    """
    service = options["service"]
    doubts: tuple[Doubt, ...] = ()
    reason = ""
    while True:
        start = observe_start(service, is_restart=is_restart)
        previous_reason = reason
        try:
            inquiry = _prepare_inquiry_from_options(options)
            if inquiry is None:
                return ""
            # Without a quorum, asking for it takes the full timeout. The answer only matters if there is a doubt.
            expects_doubt = bool(reason) or (inquiry.member.is_strict and not is_restart)
            answers = inquiry.ask_until_fenced(_START_TIMEOUT_SECONDS, asks_own_quorum=expects_doubt)
            stop = reason_to_stop(inquiry.member, answers)
            if stop:
                _lift_time_limit()
                return stop
            doubts = update_doubts(inquiry.member, doubts, answers, time.monotonic())
            reason = reason_to_wait(inquiry.member, start, answers, doubts)
        except DataError:  # An unreadable file neither causes a wait nor ends a wait, but the override still works.
            if start.is_overridden and reason != PENDING_RESTORE:
                return ""
        if not reason:
            return ""
        if reason != previous_reason:
            _lift_time_limit()
            _publish_wait_reason(service, reason)
            _log(f"{service} is not started yet, because {reason}. {advise_on_wait(reason, service)}.")
        time.sleep(_DOUBT_PAUSE_SECONDS)


def _lift_time_limit() -> None:
    """Ignore the signal with which the launcher ends a check that hangs."""
    signal.signal(signal.SIGALRM, signal.SIG_IGN)


def _publish_wait_reason(service: str, reason: str) -> None:
    """Let runs see why the start waits, unless systemd has not started this process. A failure only costs a message."""
    invocation_id = os.environ.get("INVOCATION_ID")
    if invocation_id:
        with contextlib.suppress(OSError):
            write_wait_reason(service, invocation_id, reason)


def _watch(options: t.Mapping[str, str]) -> int:
    """Check the running member until its unit loses fencing, or until the member is fenced and has to be stopped."""
    service = options["service"]
    reported: tuple[str, ...] = ()
    for observed in _check_periodically(options):
        if observed.stop:
            _log(f"Stopping {service}, because {observed.stop}. {REJOIN_REMEDY}.")
            return _queue_job("stop", service)
        if observed.doubt and _has_process(service):
            _log(f"Stopping {service}, because {observed.doubt}. {advise_on_wait(observed.doubt, service)}.")
            # The new start waits, and goes ahead if the restored cluster turns out to have served.
            _queue_job("restart", service)
        for problem in observed.problems:
            if problem not in reported:
                _log(f"Fencing is incomplete: {problem}.")
        if reported and not observed.problems:
            _log("Fencing works again.")
        reported = observed.problems
    return 0


def _has_process(service: str) -> bool:
    """Return whether the service has a main process. The watcher also runs while a restart of the service waits."""
    return bool(int(show_unit(service, ["MainPID"], run_command).get("MainPID") or 0))


def _check_periodically(options: t.Mapping[str, str]) -> t.Iterator[ObservedFence]:
    """Begin a check at each interval while the unit has fencing, and yield the results as they arrive.

    Checks overlap, so that a silent peer does not delay the next question to the other peers. If a run replaces the
    host tool, this process becomes the new tool, which begins a check at once.
    """
    heartbeat = _Heartbeat(options["config_dir"])
    pending: list[concurrent.futures.Future[ObservedFence]] = []
    while not _is_tool_replaced():
        if not has_fencing(_read_unit(options["service"]), options["service"]):
            return
        next_check = time.monotonic() + _WATCH_INTERVAL_SECONDS
        try:
            inquiry = _prepare_inquiry_from_options(options)
            pending.append(start_in_thread(functools.partial(_check_running, options, inquiry, heartbeat)))
        except DataError as error:
            yield ObservedFence(problems=(error.message,))
        with contextlib.suppress(concurrent.futures.TimeoutError):
            for future in concurrent.futures.as_completed(tuple(pending), next_check - time.monotonic()):
                pending.remove(future)
                yield future.result()
        time.sleep(max(0.0, next_check - time.monotonic()))
    launcher = os.path.join(options["config_dir"], COMMAND)
    os.execv(launcher, [launcher, "--fence", "--watch"])  # noqa: S606 - root's own script


class _Heartbeat:
    """Makes an idle cluster write to its WAL, whose modification time tells a later boot how long the member was away.

    The watcher's unit cannot write a file of its own. A separate process keeps the client's code out of the watcher.
    """

    def __init__(self, config_dir: str) -> None:
        self._command = [sys.executable, "-I", "-B", sys.argv[0], "heartbeat", config_dir]
        self._next_attempt = 0.0

    def send_if_due(self, last_write: float) -> None:
        """Start a heartbeat in the background, unless there was a recent write or attempt. Failures are ignored."""
        if abs(time.time() - last_write) >= _HEARTBEAT_SECONDS and time.monotonic() >= self._next_attempt:
            self._next_attempt = time.monotonic() + _HEARTBEAT_SECONDS
            start_in_thread(functools.partial(run_command, self._command))


def _check_running(options: t.Mapping[str, str], inquiry: Inquiry | None, heartbeat: _Heartbeat) -> ObservedFence:
    """Ask the peers of a running member, and return why it must stop and what keeps fencing from working."""
    if inquiry is None:
        return ObservedFence()
    member = inquiry.member
    is_unattended = is_restore_pending(member, ()) and not observe_start(options["service"]).has_permit
    # A silent peer must not prolong the time in which a pending restore could complete itself.
    seconds = _START_TIMEOUT_SECONDS if is_unattended else _WATCH_TIMEOUT_SECONDS
    answers = inquiry.ask_until_fenced(seconds, asks_own_quorum=False)
    if member.is_strict and any(is_stranger(member, answer) for answer in answers):
        heartbeat.send_if_due(member.last_write)
    return ObservedFence(
        stop=reason_to_stop(member, answers),
        doubt=PENDING_RESTORE if is_unattended and is_restore_pending(member, answers) else "",
        problems=tuple(find_problems(member, answers)),
    )


def _prepare_inquiry_from_options(options: t.Mapping[str, str]) -> Inquiry | None:
    """Call ``prepare_inquiry`` with the settings in the member's ``etcd.env``. ``options`` is its ``away.json``."""
    text = read_text(os.path.join(options["config_dir"], "etcd.env"))
    environment = (QUOTED if options["deployment"] == "systemd" else RAW).parse(text)
    places = DataDirectories.from_environment(environment, options["data_dir"])
    unit = _read_unit(options["service"])
    is_strict = has_strict_fencing(unit, options["service"])
    return prepare_inquiry(*places, environment, functools.partial(path_on_host, unit), is_strict=is_strict)


def _read_unit(service: str) -> str:
    return read_text(f"/etc/systemd/system/{service}.service")


def _is_tool_replaced() -> bool:
    """Return whether the path of the host tool leads to another file than this process imports from."""
    try:
        return not os.path.samefile(sys.argv[0], sys.path[0])
    except FileNotFoundError:  # the watcher outlives a deleted tool
        return False


def _queue_job(verb: str, service: str) -> int:
    """Queue a stop or a restart without waiting, log a failure, and return the exit status of ``systemctl``."""
    status, _output, error = run_command(["systemctl", verb, "--no-block", f"{service}.service"])
    if status:
        _log(f"systemctl could not {verb} {service}: {error.strip()}")
    return status


def _log(message: str) -> None:
    """Write a message to stderr, which systemd sends to the journal."""
    sys.stderr.write(f"{escape_unprintable(message)}\n")
    sys.stderr.flush()
