# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests that a public playbook without a test fails the system tests."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.tools.environment import ROOT

SAMPLE_TEST = """
from tests.tools.playbook_coverage import list_public_playbooks, record_run

def test_playbooks():
    for playbook in set(list_public_playbooks()) - set({omitted}):
        record_run(playbook)
"""


@pytest.mark.long
@pytest.mark.parametrize("omitted", [[], ["quorum.etcd.reboot"]])
def test_a_playbook_that_no_worker_has_run_fails_the_tests(tmp_path: Path, omitted: list[str]) -> None:
    (tmp_path / "test_sample.py").write_text(SAMPLE_TEST.format(omitted=omitted))
    result = subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "tests.tools.playbook_coverage", "-p", "xdist.plugin", "-n1"],
        cwd=tmp_path,
        env={**os.environ, "PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert re.findall(r"(?m)^FAILED .*(quorum\.etcd\.\w+)", result.stdout) == omitted
    assert result.returncode == (1 if omitted else 0)
