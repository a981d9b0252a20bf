# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A pytest plugin that resumes an interrupted run, and that divides the tests of a run into slices."""

from __future__ import annotations

import collections
import contextlib
import json
from pathlib import Path

import pytest

# The tests of a file that uses one of these fixtures share hosts, and may rely on what the earlier tests have done.
_SHARED_HOST_FIXTURES = {"make_cluster", "image"}


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--results-file", type=Path, required=True, help="record results, and skip what has passed")
    parser.addoption("--slice", default="1/1", metavar="N/COUNT", help="run every COUNTth test, from the Nth test on")


def pytest_configure(config: pytest.Config) -> None:
    is_xdist_worker = hasattr(config, "workerinput")
    if not is_xdist_worker:
        config.pluginmanager.register(Recorder(config.getoption("results_file")))


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Keep the tests of the slice, and skip those of them that need not run again."""
    number, count = map(int, config.getoption("slice").split("/"))
    items[:] = items[number - 1 :: count]

    passed = read_passed_tests(config.getoption("results_file"))
    files_with_shared_hosts = {item.path for item in items if _may_need_earlier_tests(item)}
    groups: dict[object, list[pytest.Item]] = collections.defaultdict(list)
    for item in items:
        groups[item.path if item.path in files_with_shared_hosts else item.nodeid].append(item)
    for group in groups.values():
        if all(item.nodeid in passed for item in group):
            for item in group:
                item.add_marker(pytest.mark.skip(reason="passed in an earlier run"))


def _may_need_earlier_tests(item: pytest.Item) -> bool:
    if item.get_closest_marker("independent"):
        return False
    return not _SHARED_HOST_FIXTURES.isdisjoint(getattr(item, "fixturenames", ()))


def read_passed_tests(results_file: Path) -> set[str]:
    """Return the IDs of the tests whose latest run has passed."""
    results: dict[str, bool] = {}
    for line in results_file.read_text().splitlines() if results_file.exists() else []:
        with contextlib.suppress(ValueError):  # a power cut may have left half a line
            test, has_passed = json.loads(line)
            results[test] = has_passed
    return {test for test, has_passed in results.items() if has_passed}


class Recorder:
    """Appends a line to a file when a test fails, or when a test and its teardown have passed."""

    def __init__(self, results_file: Path) -> None:
        self._results_file = results_file
        self._unsuccessful_tests: set[str] = set()

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if not report.passed:
            self._unsuccessful_tests.add(report.nodeid)
        has_passed = report.when == "teardown" and report.nodeid not in self._unsuccessful_tests
        if has_passed or report.failed:
            with self._results_file.open("a") as file:
                file.write(json.dumps([report.nodeid, has_passed]) + "\n")
