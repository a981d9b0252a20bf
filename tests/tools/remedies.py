# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A pytest plugin that fails a run of all unit tests unless the tests follow each remedy in ``plugins``.

The remedies in ``refusals.yml`` and ``errors.yml`` have tables of their own, in files named ``test_remedies.py``.
"""

from __future__ import annotations

import importlib
import typing as t

import pytest

_PROPERTY = "followed remedy"


def _import_from_unit_tests(name: str) -> t.Any:
    """Import a module, which is possible only after ``conftest.py`` has made the collection importable."""
    return importlib.import_module(f"ansible_collections.quorum.etcd.tests.unit.support.{name}")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_makereport(item: pytest.Item) -> None:
    """Move the remedies that a test has followed into its report, which also reaches the controller from a worker."""
    followed = _import_from_unit_tests("remedies").followed
    item.user_properties += [(_PROPERTY, entry) for entry in followed]
    followed.clear()


class _Check:
    def __init__(self) -> None:
        self._followed: set[tuple[str, ...]] = set()
        self._has_skipped = False

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._has_skipped |= report.skipped
        entries = (value for name, value in report.user_properties if name == _PROPERTY)
        self._followed.update(tuple(t.cast("t.Iterable[str]", entry)) for entry in entries)

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if session.exitstatus != pytest.ExitCode.OK:
            return
        written = _import_from_unit_tests("written_remedies")
        files = sorted(str(path.relative_to(written.PLUGINS)) for path in written.PLUGINS.rglob("*.py"))
        unfollowed = written.find_unfollowed(
            self._followed, (remedy for file in files for remedy in written.written_in(file))
        )
        for remedy in unfollowed:
            # The summary of ``make test`` repeats the lines that begin like pytest's own failures.
            print(f"\n{'' if self._has_skipped else 'FAILED '}no test has followed this remedy: {remedy}")
        # A test that this machine has skipped may follow the remedy.
        if unfollowed and not self._has_skipped:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED


def pytest_configure(config: pytest.Config) -> None:
    if not hasattr(config, "workerinput"):
        config.pluginmanager.register(_Check())
