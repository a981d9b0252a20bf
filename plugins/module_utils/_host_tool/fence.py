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
import sys
import time
import typing as t

from .._cluster.fencing_rules import (
    REJOIN_REMEDY,
    Doubt,
    describe_end_of_doubt,
    find_problems,
    override_path,
    reason_to_keep_waiting,
    reason_to_stop,
    update_doubts,
)
from .._core.errors import DataError
from .._core.model import ObservedFence
from .._core.settings.data_directories import DataDirectories
from .._core.settings.environment import QUOTED, RAW
from .._core.settings.unit import path_on_host
from .._core.text import escape_unprintable
from .._deployment.host_tool.doubt_note import write_wait_reason
from .._deployment.host_tool.launcher import COMMAND, read_options
from .._instance.fencing.check import Inquiry, prepare_inquiry
from .._machine.files import read_text
from .._machine.systemd.properties import show_unit
from .._machine.waiting import start_in_thread
from .commands import run_command

EXIT_FENCED = 69
"""The only exit status that keeps a member from starting. A check that cannot run must not take a cluster down."""

_START_TIMEOUT_SECONDS = 2.0
_DOUBT_PAUSE_SECONDS = 2.0
_WATCH_TIMEOUT_SECONDS = 40.0  # longer than a resolver needs to fall back to its third server
_WATCH_INTERVAL_SECONDS = 10.0
_RESTART_SECONDS = 60.0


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
    shown = show_unit(service, ["ActiveExitTimestampMonotonic", "NRestarts"], run_command)
    stopped_at = int(shown.get("ActiveExitTimestampMonotonic") or 0) / 1e6
    # A member that stopped only recently counts as running, so that a restart cannot take down a working cluster.
    is_restart = stopped_at > 0 and time.monotonic() - stopped_at < _RESTART_SECONDS
    stop = _wait_for_decision(options, is_restart=is_restart)
    _publish_wait_reason(service, "")
    if not stop:
        return 0  # the watcher logs the problems
    _log(f"{service} is not started, because {stop}. {REJOIN_REMEDY}.")
    # systemd 243 to 245 restarts a unit whose condition has failed. Only a stop job ends that loop.
    if int(shown.get("NRestarts") or 0):
        _stop(service)
    return EXIT_FENCED


def _wait_for_decision(options: t.Mapping[str, str], *, is_restart: bool) -> str:
    """Ask the peers until a failover is certain or ruled out. Return why the member must not start, if it must not.

    The wait has no limit, because systemd does not repeat a start whose condition has failed.
    """
    service = options["service"]
    doubts: tuple[Doubt, ...] = ()
    reason = ""
    while True:
        may_doubt = not is_restart and not os.path.exists(override_path(service))
        previous_reason = reason
        # An unreadable file neither causes a doubt nor ends a doubt.
        with contextlib.suppress(DataError):
            inquiry = _prepare_inquiry_from_options(options)
            if inquiry is None:
                return ""
            answers = inquiry.ask_until_fenced(_START_TIMEOUT_SECONDS, asks_own_quorum=may_doubt)
            stop = reason_to_stop(inquiry.member, answers)
            if stop:
                return stop
            doubts = update_doubts(inquiry.member, doubts, answers, time.monotonic())
            reason = reason_to_keep_waiting(inquiry.member, doubts, answers)
        if not may_doubt or not reason:
            return ""
        if reason != previous_reason:
            _publish_wait_reason(service, reason)
            _log(f"{service} is not started yet, because {reason}. {describe_end_of_doubt(service)}.")
        time.sleep(_DOUBT_PAUSE_SECONDS)


def _publish_wait_reason(service: str, reason: str) -> None:
    """Let runs see why the start waits, unless systemd has not started this process. A failure only costs a message."""
    invocation_id = os.environ.get("INVOCATION_ID")
    if invocation_id:
        with contextlib.suppress(OSError):
            write_wait_reason(service, invocation_id, reason)


def _watch(options: t.Mapping[str, str]) -> int:
    """Check the running member periodically. Once it is fenced, stop it and return the exit status of ``systemctl``."""
    reported: tuple[str, ...] = ()
    for observed in _check_periodically(options):
        if observed.stop:
            _log(f"Stopping {options['service']}, because {observed.stop}. {REJOIN_REMEDY}.")
            break
        for problem in observed.problems:
            if problem not in reported:
                _log(f"Fencing is incomplete: {problem}.")
        if reported and not observed.problems:
            _log("Fencing works again.")
        reported = observed.problems
    return _stop(options["service"])


def _check_periodically(options: t.Mapping[str, str]) -> t.Iterator[ObservedFence]:
    """Begin a check at each interval, without end, and yield the results as they arrive.

    Checks overlap, so that a silent peer does not delay the next question to the other peers. If a run replaces the
    host tool, this process becomes the new tool, which begins a check at once.
    """
    tool = _read_tool_inode()
    pending: list[concurrent.futures.Future[ObservedFence]] = []
    while _read_tool_inode() == tool:
        next_check = time.monotonic() + _WATCH_INTERVAL_SECONDS
        try:
            pending.append(start_in_thread(functools.partial(_check_running, _prepare_inquiry_from_options(options))))
        except DataError as error:
            yield ObservedFence(problems=(error.message,))
        with contextlib.suppress(concurrent.futures.TimeoutError):
            for future in concurrent.futures.as_completed(tuple(pending), next_check - time.monotonic()):
                pending.remove(future)
                yield future.result()
        time.sleep(max(0.0, next_check - time.monotonic()))
    launcher = os.path.join(options["config_dir"], COMMAND)
    os.execv(launcher, [launcher, "--fence", "--watch"])  # noqa: S606 - root's own script


def _check_running(inquiry: Inquiry | None) -> ObservedFence:
    """Ask the peers of a running member, and return why it must stop and what keeps fencing from working."""
    if inquiry is None:
        return ObservedFence()
    answers = inquiry.ask_until_fenced(_WATCH_TIMEOUT_SECONDS, asks_own_quorum=False)
    return ObservedFence(
        stop=reason_to_stop(inquiry.member, answers), problems=tuple(find_problems(inquiry.member, answers))
    )


def _prepare_inquiry_from_options(options: t.Mapping[str, str]) -> Inquiry | None:
    """Call ``prepare_inquiry`` with the settings in the member's ``etcd.env``. ``options`` is its ``away.json``."""
    text = read_text(os.path.join(options["config_dir"], "etcd.env"))
    environment = (QUOTED if options["deployment"] == "systemd" else RAW).parse(text)
    places = DataDirectories.from_environment(environment, options["data_dir"])
    convert = functools.partial(path_on_host, read_text(f"/etc/systemd/system/{options['service']}.service"))
    return prepare_inquiry(*places, environment, convert)


def _read_tool_inode() -> int:
    """Return the inode number of the host tool, which changes when a run installs another version."""
    return os.stat(sys.argv[0]).st_ino


def _stop(service: str) -> int:
    """Queue a stop job for a service without waiting, log a failure, and return the exit status of ``systemctl``."""
    status, _output, error = run_command(["systemctl", "stop", "--no-block", f"{service}.service"])
    if status:
        _log(f"{service} could not be stopped: {error.strip()}")
    return status


def _log(message: str) -> None:
    """Write a message to stderr, which systemd sends to the journal."""
    sys.stderr.write(f"{escape_unprintable(message)}\n")
    sys.stderr.flush()
