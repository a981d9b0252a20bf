# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A pytest plugin that fails a run of the system tests unless the tests run each public playbook."""

from __future__ import annotations

import os
import tempfile
from pathlib import Path

import pytest

from .environment import ROOT

# The workers of pytest-xdist inherit this environment variable.
_RECORDS_VARIABLE = "QUORUM_ETCD_PLAYBOOK_RECORDS"


def record_run(playbook: str) -> None:
    """Record that a playbook has succeeded outside check mode, if the plugin is active."""
    if _RECORDS_VARIABLE in os.environ:
        Path(os.environ[_RECORDS_VARIABLE], Path(playbook).name).touch()


def list_public_playbooks() -> list[str]:
    return sorted(f"quorum.etcd.{path.stem}" for path in ROOT.glob("playbooks/[!_]*.yml"))


class _Check:
    def __init__(self, records: Path) -> None:
        self._records = records

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if session.exitstatus != pytest.ExitCode.OK:
            return
        for playbook in list_public_playbooks():
            if not (self._records / playbook).exists():
                # The summary of the stages repeats the lines that begin like pytest's own failures.
                print(f"\nFAILED no test has run {playbook} with Cluster.play, outside check mode and without failures")
                session.exitstatus = pytest.ExitCode.TESTS_FAILED


def pytest_configure(config: pytest.Config) -> None:
    if not hasattr(config, "workerinput"):
        records = tempfile.TemporaryDirectory(prefix="playbook-coverage-")
        config.add_cleanup(records.cleanup)
        os.environ[_RECORDS_VARIABLE] = records.name
        config.pluginmanager.register(_Check(Path(records.name)))
