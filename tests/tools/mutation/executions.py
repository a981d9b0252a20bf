# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A pytest plugin that records which lines each passing test executes, and functions that read the records.

Each test file has a record, which stays valid until that file or a source file that its tests execute changes. If a
record is outdated in another way, a run can miss a test that notices a fault, but never counts a fault wrongly as
noticed.
"""

from __future__ import annotations

import collections
import dataclasses
import functools
import hashlib
import json
import os
import typing as t
from pathlib import Path

import coverage
import pytest

from ..environment import CACHE, ROOT

DIRECTORY = CACHE / "mutation"


@dataclasses.dataclass(frozen=True)
class Execution:
    """What a test did when it passed."""

    test_id: str
    seconds: float
    lines: t.Mapping[str, t.Collection[int]]
    """The executed lines by source file."""

    @property
    def test_file(self) -> str:
        return self.test_id.partition("::")[0]


def read_record(test_file: str) -> list[Execution] | None:
    """Return the executions of the tests in a file, or ``None`` if the file has no valid record."""
    try:
        record = json.loads(_record_path(test_file).read_text())
    except FileNotFoundError, ValueError:
        return None
    if any(_digest(path) != digest for path, digest in record["digests"].items()):
        return None
    return [Execution(**execution) for execution in record["executions"]]


def _write_record(test_file: str, executions: t.Sequence[Execution]) -> None:
    paths = {test_file, *(path for execution in executions for path in execution.lines)}
    record = {"digests": {path: _digest(path) for path in paths}, "executions": [vars(each) for each in executions]}
    _record_path(test_file).write_text(json.dumps(record))


def _record_path(test_file: str) -> Path:
    return DIRECTORY / f"{test_file.replace('/', '-')}.json"


@functools.cache
def _digest(path: str) -> str:
    return hashlib.sha256((ROOT / path).read_bytes()).hexdigest() if (ROOT / path).exists() else ""


class _Recorder:
    def __init__(self) -> None:
        self._coverage = coverage.Coverage(data_file=None, config_file=False, include=[f"{ROOT}/plugins/*"])
        self._coverage.set_option("run:disable_warnings", ["no-data-collected"])
        self._coverage.set_option("run:core", "ctrace")  # the default core of newer Pythons has no contexts
        self._passed_seconds: dict[str, float] = {}
        self._failed_files: set[str] = set()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtestloop(self, session: pytest.Session) -> t.Generator[None, object, object]:
        with self._coverage.collect():
            result = yield
        lines = self._lines_by_test()
        executions: dict[str, list[Execution]] = {test_file: [] for test_file in session.config.args}
        for test_id, seconds in self._passed_seconds.items():
            execution = Execution(test_id, seconds, lines[test_id])
            executions[execution.test_file].append(execution)
        for test_file in executions.keys() - self._failed_files:
            _write_record(test_file, executions[test_file])
        return result

    def pytest_runtest_logstart(self, nodeid: str) -> None:
        self._coverage.switch_context(nodeid)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.failed:
            self._failed_files.add(report.nodeid.partition("::")[0])
        if not report.passed:
            self._passed_seconds.pop(report.nodeid, None)
        elif report.when == "setup" or report.nodeid in self._passed_seconds:
            self._passed_seconds[report.nodeid] = self._passed_seconds.get(report.nodeid, 0.0) + report.duration

    def _lines_by_test(self) -> t.Mapping[str, t.Mapping[str, list[int]]]:
        lines: dict[str, dict[str, list[int]]] = collections.defaultdict(lambda: collections.defaultdict(list))
        data = self._coverage.get_data()
        for file in data.measured_files():
            path = os.path.relpath(file, ROOT)
            for line, test_ids in data.contexts_by_lineno(file).items():
                for test_id in test_ids:
                    lines[test_id][path].append(line)
        return lines


def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.register(_Recorder())
