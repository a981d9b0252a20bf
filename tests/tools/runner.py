# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run test stages in parallel, each with its own log, and report their outcomes.

A stage that this machine cannot run is skipped, and the report gives the reason.
"""

from __future__ import annotations

import collections
import concurrent.futures
import contextlib
import dataclasses
import os
import re
import signal
import subprocess
import sys
import threading
import time
import typing as t
from pathlib import Path

from . import environment
from .environment import CACHE, MAIN, ROOT, Environment

LOG_DIRECTORY = CACHE / "logs"
# A command that exits with this status skips its stage. The last line of its output is the reason.
SKIPPED_EXIT_STATUS = 77
PASSED, FAILED, SKIPPED = "ok", "FAILED", "skipped"

_PARALLEL_STAGES = 3
# Running clusters and their clients use CPU time while they wait, so each additional stage makes the run longer.
_PARALLEL_STAGES_WITH_CLUSTERS = 2
CORES_PER_STAGE = max(1, (os.cpu_count() or 1) // _PARALLEL_STAGES_WITH_CLUSTERS)
# With the maximum of 19, a stage would almost stand still on a busy machine.
_LOW_PRIORITY_NICENESS = 10
_SHOWN_LOG_LINES = 60
_SUMMARIZED_FAILURES = 5
_NAME_WIDTH = 19
_FAILED_IN_PYTEST = ("FAILED ", "ERROR ")
_SKIPPED_BY_PYTEST = re.compile(r"^SKIPPED \[(\d+)\] \S+: (.*)$", re.MULTILINE)
_PROGRESS_OF_PYTEST = re.compile(r"^([.sxXFE]+) *(?:\[ *(\d+%)\])?$", re.MULTILINE)
_PROGRESS_INTERVAL_SECONDS = 20.0

Command = tuple[str, ...]


@dataclasses.dataclass(frozen=True)
class Stage:
    """Commands that pass or fail together."""

    name: str
    commands: tuple[Command, ...]
    needs: tuple[str, ...] = ()
    """The stages that must pass first, if they are in the same run."""
    environment: Environment = MAIN
    error_prefixes: tuple[str, ...] = ()
    """How the log lines begin that explain a failure. Without such lines, the end of the log is shown."""
    has_low_priority: bool = False
    """Whether the stage yields the CPU to other stages. Timeouts in such a stage would expire under load."""

    @property
    def log(self) -> Path:
        return LOG_DIRECTORY / f"{self.name}.log"


@dataclasses.dataclass(frozen=True)
class Outcome:
    """The result of a stage."""

    status: str
    seconds: float = 0.0
    reason: str = ""
    """Why the stage's commands did not run."""
    cpu_seconds: float = 0.0
    """The CPU time of the stage's processes, without the processes on test hosts."""
    skipped_tests: t.Mapping[str, int] = dataclasses.field(default_factory=dict)
    """The number of tests that pytest has skipped, by reason."""
    failed_tests: tuple[str, ...] = ()
    """The lines in which pytest names the failed tests."""


class Runner:
    """Starts the stages in their order, each as soon as the stages that it needs have passed and a place is free."""

    def __init__(self, stages: t.Sequence[Stage], earlier_outcomes: t.Mapping[str, Outcome] | None = None) -> None:
        """Prepare a run. Stages may also need the stages that have ``earlier_outcomes``."""
        self._stages = stages
        self._outcomes = dict(earlier_outcomes or {})
        self._processes: set[subprocess.Popen[bytes]] = set()
        self._lock = threading.Lock()
        self._is_stopped = False

    def run(
        self, on_finish: t.Callable[[Stage, Outcome], Outcome] = lambda _stage, outcome: outcome
    ) -> dict[str, Outcome]:
        """Run the stages, and return their outcomes and the earlier outcomes by name.

        ``on_finish`` is called as soon as a stage has run, and returns the outcome to report.
        """
        LOG_DIRECTORY.mkdir(parents=True, exist_ok=True)
        waiting = list(self._stages)
        known_names = {*self._outcomes, *(stage.name for stage in self._stages)}
        running: dict[concurrent.futures.Future[Outcome], Stage] = {}
        with concurrent.futures.ThreadPoolExecutor(_PARALLEL_STAGES) as pool, self._terminating_processes():
            while waiting or running:
                for stage in list(waiting):
                    needs = [name for name in stage.needs if name in known_names]
                    if not all(name in self._outcomes for name in needs):
                        continue
                    blocked = self._outcome_if_blocked(needs)
                    if blocked:
                        waiting.remove(stage)
                        self._record(stage, blocked)
                    elif _can_start(stage, running.values(), waiting):
                        waiting.remove(stage)
                        print(f"{'started':8}{stage.name}", flush=True)
                        stage.log.write_bytes(b"")  # the progress must not count the tests of an earlier run
                        running[pool.submit(self._run_stage, stage)] = stage
                if running:
                    for future in _wait_with_progress(running):
                        stage = running.pop(future)
                        self._record(stage, on_finish(stage, future.result()))
        return self._outcomes

    def _outcome_if_blocked(self, needs: t.Sequence[str]) -> Outcome | None:
        """Return the outcome of a stage that cannot run, because a stage that it needs has failed or was skipped."""
        for status in (FAILED, SKIPPED):
            for name in needs:
                if self._outcomes[name].status == status:
                    reason = self._outcomes[name].reason or f"needs {name}, which has failed"
                    return Outcome(status, reason=reason)
        return None

    @contextlib.contextmanager
    def _terminating_processes(self) -> t.Iterator[None]:
        """Terminate the process groups of all running stages on exit."""
        try:
            yield
        finally:
            with self._lock:
                self._is_stopped = True
                for process in self._processes:
                    if process.poll() is None:
                        os.killpg(process.pid, signal.SIGTERM)

    def _run_stage(self, stage: Stage) -> Outcome:
        start = time.monotonic()
        try:
            environment.ensure(stage.environment)
        except environment.Unavailable as error:
            return Outcome(SKIPPED, reason=str(error))
        has_failed, cpu_seconds = False, 0.0
        with stage.log.open("wb") as log:
            for command in stage.commands:
                log.write(f"$ {' '.join(command)}\n".encode())
                log.flush()
                exit_status, command_cpu_seconds = self._run_command(command, log, stage.has_low_priority)
                if exit_status == SKIPPED_EXIT_STATUS and not has_failed:
                    return Outcome(SKIPPED, time.monotonic() - start, _read_log(stage).splitlines()[-1])
                has_failed |= exit_status != 0
                cpu_seconds += command_cpu_seconds
        return Outcome(
            FAILED if has_failed else PASSED,
            time.monotonic() - start,
            cpu_seconds=cpu_seconds,
            skipped_tests=_count_skipped_tests(_read_log(stage)),
            failed_tests=_find_failed_tests(_read_log(stage)) if has_failed else (),
        )

    def _run_command(self, command: Command, log: t.BinaryIO, has_low_priority: bool) -> tuple[int, float]:
        """Run a command in its own process group, and return its exit status and its CPU time in seconds."""
        with self._lock:
            if self._is_stopped:
                return 1, 0.0
            try:
                process = subprocess.Popen(
                    # A priority that is set after the start would miss the children that the command is just creating.
                    ("nice", "-n", str(_LOW_PRIORITY_NICENESS), *command) if has_low_priority else command,
                    cwd=ROOT,
                    env={**environment.variables(), "NO_COLOR": "1"},
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=subprocess.STDOUT,
                    start_new_session=True,
                )
            except OSError as error:
                log.write(f"{error}\n".encode())
                return 1, 0.0
            self._processes.add(process)
            if has_low_priority:
                _lower_session_priority(process.pid)
        _pid, wait_status, usage = os.wait4(process.pid, 0)
        with self._lock:
            process.returncode = os.waitstatus_to_exitcode(wait_status)
            self._processes.discard(process)
        return process.returncode, usage.ru_utime + usage.ru_stime

    def _record(self, stage: Stage, outcome: Outcome) -> None:
        """Store and print an outcome, with the relevant lines of the log if a command has failed."""
        self._outcomes[stage.name] = outcome
        line = f"{outcome.status:8}{stage.name:{_NAME_WIDTH}}{outcome.seconds:7.1f} s  {outcome.reason}"
        print(line.rstrip(), flush=True)
        if outcome.status == FAILED and not outcome.reason:
            print(*(f"    {line}" for line in _explain_failure(stage)), sep="\n", flush=True)


def _wait_with_progress(
    running: t.Mapping[concurrent.futures.Future[Outcome], Stage],
) -> set[concurrent.futures.Future[Outcome]]:
    """Print the progress of the running stages at intervals until a stage ends, and return the finished futures."""
    while True:
        finished, _pending = concurrent.futures.wait(
            running, _PROGRESS_INTERVAL_SECONDS, concurrent.futures.FIRST_COMPLETED
        )
        if finished:
            return finished
        print(f"{'running':8}{', '.join(map(_describe_progress, running.values()))}", flush=True)


def _describe_progress(stage: Stage) -> str:
    """Return the name of a running stage, with the number of its finished tests if the stage runs pytest."""
    lines = _PROGRESS_OF_PYTEST.findall(_read_log(stage))
    if not lines:
        return stage.name
    finished_tests = sum(len(results) for results, _share in lines)
    last_share = next((f", {share}" for _results, share in reversed(lines) if share), "")
    return f"{stage.name} ({finished_tests} done{last_share})"


def _explain_failure(stage: Stage) -> list[str]:
    """Return the relevant lines of a stage's log. Failed tests come first, because CI services cut long output."""
    log = _read_log(stage)
    lines, failed_tests = log.splitlines(), _find_failed_tests(log)
    details = [line for line in lines if line.startswith(stage.error_prefixes)] or lines
    details = [line for line in details if line not in failed_tests and not _SKIPPED_BY_PYTEST.match(line)]
    return [*failed_tests[:_SHOWN_LOG_LINES], *details[-_SHOWN_LOG_LINES:], f"whole log: {stage.log}"]


def _can_start(stage: Stage, running: t.Collection[Stage], waiting: t.Collection[Stage]) -> bool:
    """Return whether the limit of parallel stages allows ``stage`` to start now."""
    has_clusters = any(other.needs for other in (*running, *waiting))
    if not has_clusters or all(other.has_low_priority for other in waiting):
        return len(running) < _PARALLEL_STAGES
    places = _PARALLEL_STAGES_WITH_CLUSTERS
    if stage.has_low_priority:
        places = _PARALLEL_STAGES - _PARALLEL_STAGES_WITH_CLUSTERS
    return sum(other.has_low_priority == stage.has_low_priority for other in running) < places


def _lower_session_priority(session_id: int) -> None:
    """Lower the CPU priority of a session. With autogroups, a process's priority counts only within its session."""
    with contextlib.suppress(OSError):
        Path(f"/proc/{session_id}/autogroup").write_text(str(_LOW_PRIORITY_NICENESS))


def _read_log(stage: Stage) -> str:
    return stage.log.read_text(errors="replace")


def _find_failed_tests(log: str) -> tuple[str, ...]:
    return tuple(line for line in log.splitlines() if line.startswith(_FAILED_IN_PYTEST))


def _count_skipped_tests(log: str) -> dict[str, int]:
    counts: t.Counter[str] = collections.Counter()
    for count, reason in _SKIPPED_BY_PYTEST.findall(log):
        counts[reason] += int(count)
    return dict(counts)


def run_in_foreground(stage: Stage) -> int:
    """Run one stage without a log, and return the exit status for this program."""
    try:
        environment.ensure(stage.environment)
    except environment.Unavailable as error:
        print(f"skipped {stage.name}: {error}")
        return 0
    has_failed = False
    for command in stage.commands:
        exit_status = subprocess.run(command, cwd=ROOT, env=environment.variables(), check=False).returncode
        if exit_status == SKIPPED_EXIT_STATUS:
            print(f"skipped {stage.name}")
            break
        has_failed |= exit_status != 0
    return 1 if has_failed else 0


def format_summary(outcomes: t.Mapping[str, Outcome], seconds: float) -> str:
    """Return a table of the stages, the reasons for skipped tests, the failed tests, and a line with the totals."""
    lines = ["", f"{'stage':{_NAME_WIDTH}}{'seconds':>9}{'processor':>11}  result"]
    for name, outcome in sorted(outcomes.items(), key=lambda item: -item[1].seconds):
        result = f"{outcome.status}: {outcome.reason}" if outcome.reason else outcome.status
        lines.append(f"{name:{_NAME_WIDTH}}{outcome.seconds:9.1f}{outcome.cpu_seconds:11.1f}  {result}")
    lines += [f"{'all':{_NAME_WIDTH}}{seconds:9.1f}", ""]

    skipped_tests = [
        f"{name:{_NAME_WIDTH}}{count:9}  {reason}"
        for name, outcome in outcomes.items()
        for reason, count in outcome.skipped_tests.items()
    ]
    if skipped_tests:
        lines += [f"{'not run in':{_NAME_WIDTH}}{'tests':>9}  reason", *skipped_tests, ""]

    failed_tests = [line for outcome in outcomes.values() for line in outcome.failed_tests[:_SUMMARIZED_FAILURES]]
    if failed_tests:
        lines += [*failed_tests, ""]

    counts = collections.Counter(outcome.status for outcome in outcomes.values())
    skipped_stages = f", {counts[SKIPPED]} skipped" if counts[SKIPPED] else ""
    lines.append(f"stages: {counts[PASSED]} passed, {counts[FAILED]} failed{skipped_stages}")
    return "\n".join(lines)


def report(target: str, outcomes: t.Mapping[str, Outcome], seconds: float) -> int:
    """Print the summary of a ``make`` target, append the summary to ``times.txt``, and return the exit status."""
    summary = format_summary(outcomes, seconds)
    times = LOG_DIRECTORY / "times.txt"
    with times.open("a") as file:
        file.write(f"{time.strftime('%Y-%m-%d %H:%M')} make {target}\n{summary}\n\n")
    print(f"{summary}\ntimes of earlier runs: {times}")
    return 1 if any(outcome.status == FAILED for outcome in outcomes.values()) else 0


def exit_with(main: t.Callable[[], int]) -> t.NoReturn:
    """Exit with the status that ``main`` returns. SIGTERM raises an exception, so that running stages are stopped."""
    signal.signal(signal.SIGTERM, lambda *_arguments: sys.exit(128 + signal.SIGTERM))
    try:
        sys.exit(main())
    except (environment.SetupError, subprocess.CalledProcessError) as error:
        sys.exit(f"setup: {error}")
    except KeyboardInterrupt:
        sys.exit(128 + signal.SIGINT)
