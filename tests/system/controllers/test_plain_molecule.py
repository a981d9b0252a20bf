# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that ``molecule test`` prepares what it needs, in a clone of the last commit in which ``make`` has never run."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.tools.environment import CACHE, MAIN, ROOT

pytestmark = pytest.mark.soak


@pytest.mark.parametrize("scenario", ["local", "default"])
def test_a_scenario_passes_in_a_new_clone(scenario: str, tmp_path: Path) -> None:
    clone = tmp_path / "clone"
    subprocess.run(["git", "clone", "--quiet", ROOT, clone], check=True)
    # Building etcd again would take minutes.
    (clone / ".cache").mkdir()
    for name in ("mirror", "releases"):
        (clone / ".cache" / name).symlink_to(CACHE / name)
    variables = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    variables["PATH"] = os.pathsep.join([str(MAIN.path / "bin"), variables["PATH"]])
    variables["MOLECULE_EPHEMERAL_DIRECTORY"] = str(tmp_path / "state")

    command = [MAIN.program("molecule"), "test", "--scenario-name", scenario]
    done = subprocess.run(command, cwd=clone, env=variables, stdin=subprocess.DEVNULL, check=False)

    assert done.returncode == 0
