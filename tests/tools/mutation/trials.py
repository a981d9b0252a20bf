# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A pytest plugin that runs tests with one fault at a time.

The tests are collected once. For each fault, a forked process replaces the code of one function, and runs tests until
a test fails. No source file is changed.
"""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import faulthandler
import functools
import gc
import importlib
import multiprocessing
import os
import pickle
import signal
import time
import types
import typing as t

import pytest

from ..environment import ROOT
from .executions import DIRECTORY
from .faults import Fault, compile_with_fault

TRIALS_FILE = DIRECTORY / "trials.pickle"
NOTICED_FILE = DIRECTORY / "noticed.txt"

# A fault can cause an endless loop or wait. A test notices such a fault by exceeding one of these limits.
_TIME_LIMIT_FACTOR = 10
_MINIMUM_CPU_LIMIT_SECONDS = 2
_MINIMUM_TIME_LIMIT_SECONDS = 20

_FORK = multiprocessing.get_context("fork")
_NO_TEST = -1


@dataclasses.dataclass(frozen=True)
class Trial:
    """A fault, and the tests that might notice it."""

    fault: Fault
    seconds_by_test: t.Mapping[str, float]
    """The usual duration of each test that executes the faulty line, in the order in which to run the tests."""


class _Runner:
    def __init__(self, items: t.Iterable[pytest.Item], paths: t.Collection[str], cpu_seconds_per_fault: float) -> None:
        self._items = {item.nodeid: item for item in items}
        self._functions = _load_functions(paths)
        self._cpu_seconds_per_fault = cpu_seconds_per_fault
        self._passes_alone: dict[str, bool] = {}
        self._noticed_counts: t.Counter[tuple[str, int, str]] = collections.Counter()

    def is_noticed(self, trial: Trial) -> bool:
        """Return whether a test fails with the fault, but passes without it."""
        function = (trial.fault.path, trial.fault.function_line)
        tests = [(test, seconds) for test, seconds in trial.seconds_by_test.items() if test in self._items]
        # A test that has noticed another fault in the same function is likely to notice this fault, too.
        tests.sort(key=lambda entry: -self._noticed_counts[(*function, entry[0])])
        while (index := self._find_failing_test(tests, trial.fault)) is not None:
            test, seconds = tests[index]
            if test not in self._passes_alone:
                self._passes_alone[test] = self._find_failing_test([(test, seconds)], None) is None
            # A test might have failed only because of the tests that ran before it.
            if self._passes_alone[test] and self._find_failing_test([(test, seconds)], trial.fault) is not None:
                self._noticed_counts[(*function, test)] += 1
                return True
            tests = tests[index + 1 :]
        return False

    def _find_failing_test(self, tests: t.Sequence[tuple[str, float]], fault: Fault | None) -> int | None:
        """Run tests in a new process, and return the index of the first test that fails."""
        current_index = _FORK.RawValue("i", _NO_TEST)
        process = _FORK.Process(target=self._run_tests, args=(tests, fault, current_index))
        process.start()
        process.join()
        with contextlib.suppress(ProcessLookupError):
            os.killpg(t.cast(int, process.pid), signal.SIGKILL)
        if process.exitcode and current_index.value == _NO_TEST:
            raise RuntimeError(f"cannot put in {fault}")
        return int(current_index.value) if process.exitcode else None

    def _run_tests(self, tests: t.Sequence[tuple[str, float]], fault: Fault | None, current_index: t.Any) -> None:
        os.setsid()
        if fault:
            self._put_in(fault)
        items = [self._items[test] for test, _seconds in tests]
        with open(os.devnull, "w") as discarded:
            for index, (item, next_item) in enumerate(zip(items, [*items[1:], None])):
                if time.process_time() > self._cpu_seconds_per_fault:
                    return
                current_index.value = index
                limit_seconds = _TIME_LIMIT_FACTOR * tests[index][1]
                signal.setitimer(signal.ITIMER_PROF, _MINIMUM_CPU_LIMIT_SECONDS + limit_seconds)
                faulthandler.dump_traceback_later(
                    _MINIMUM_TIME_LIMIT_SECONDS + limit_seconds, exit=True, file=discarded
                )
                item.config.hook.pytest_runtest_protocol(item=item, nextitem=next_item)

    def _put_in(self, fault: Fault) -> None:
        source = (ROOT / fault.path).read_text()
        for function in self._functions[fault.path, fault.function_name, fault.function_line]:
            code = compile_with_fault(fault, source, function.__code__.co_filename)
            # A method without its call of super() no longer refers to its class, but the function still provides it.
            function.__code__ = code.replace(co_freevars=function.__code__.co_freevars)


def _load_functions(paths: t.Collection[str]) -> dict[tuple[str, str, int], list[types.FunctionType]]:
    """Import source files, and return all functions by file, name and first line, also those behind decorators."""
    for path in paths:
        name = path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")
        importlib.import_module(f"ansible_collections.quorum.etcd.{name}")
    functions: dict[tuple[str, str, int], list[types.FunctionType]] = {}
    for found in gc.get_objects():
        if type(found) is types.FunctionType:
            code = found.__code__
            functions.setdefault((_relative_path(code.co_filename), code.co_name, code.co_firstlineno), []).append(
                found
            )
    return functions


@functools.cache
def _relative_path(filename: str) -> str:
    return os.path.relpath(os.path.realpath(filename), ROOT)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_makereport(call: pytest.CallInfo[None]) -> None:
    """End the forked process when a test fails, before pytest spends time on a report."""
    if call.excinfo and not call.excinfo.errisinstance(pytest.skip.Exception):
        os._exit(1)


def pytest_report_teststatus() -> tuple[str, str, str]:
    """Print nothing for the tests that pass."""
    return "", "", ""


def pytest_runtestloop(session: pytest.Session) -> bool:
    """Try the faults in ``TRIALS_FILE``, and append the keys of the noticed faults to ``NOTICED_FILE``."""
    if session.testsfailed:
        raise session.Interrupted("errors during collection")
    trials, cpu_seconds_per_fault = pickle.loads(TRIALS_FILE.read_bytes())
    runner = _Runner(session.items, {trial.fault.path for trial in trials}, cpu_seconds_per_fault)
    gc.freeze()  # otherwise, each forked process would copy the memory that it scans for garbage
    for trial in trials:
        if runner.is_noticed(trial):
            with NOTICED_FILE.open("a") as file:
                file.write(f"{trial.fault.key}\n")
        else:
            print(format_fault("survived", trial.fault), flush=True)
    return True


def format_fault(result: str, fault: Fault) -> str:
    return f"{result}  {fault.path}:{fault.lines.start}  {fault.original[:200]}  ->  {fault.replacement[:200]}"
