# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test modules with a Python that is too old to parse them, such as Python 3.6 of Red Hat Enterprise Linux 8."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.tools.environment import CACHE, find_python

PYTHON = find_python("3.6")


@pytest.mark.skipif(PYTHON is None, reason="there is no Python 3.6")
def test_a_host_with_python_3_6_is_told_what_to_do(tmp_path: Path) -> None:
    options = f"ansible_connection=local ansible_become=false ansible_python_interpreter={PYTHON}"
    (tmp_path / "inventory").write_text(f"[etcd]\nlocalhost {options}\n")
    done = subprocess.run(
        [Path(sys.executable).with_name("ansible-playbook"), "-i", "inventory", "quorum.etcd.status"],
        env={**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(CACHE)},
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode
    assert "python3.11" in done.stdout
    assert "ansible_python_interpreter" in done.stdout
    assert "Traceback" not in done.stdout + done.stderr
