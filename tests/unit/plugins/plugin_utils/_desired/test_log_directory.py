# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The command with which the unit creates a directory for log files, as root."""

from __future__ import annotations

import os
import shlex
import subprocess
import tempfile
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import digest
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.unit import _render_log_dir_command


def create(path: Path) -> bool:
    line = _render_log_dir_command(str(path), "nobody", Owner.named("nobody").group)
    return subprocess.run(shlex.split(line.partition("=+")[2]), capture_output=True, check=False).returncode == 0


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files to other users")
def test_root_creates_no_directory_through_a_link_of_the_service_user() -> None:
    with tempfile.TemporaryDirectory() as name:
        root = Path(name)
        root.chmod(0o755)
        for path in (root / "logs", root / "logs/own", root / "logs/own"):
            assert create(path)
            assert (path.owner(), path.stat().st_mode & 0o777) == ("nobody", 0o700)
        (root / "logs/link").symlink_to(root)
        assert not create(root / "logs/link/new")
        assert not (root / "new").exists()


def test_a_server_with_the_released_command_is_not_restarted() -> None:
    released = "ExecStartPre=+/bin/sh -c 'test -e /a/b || exec install -d -m 0700 -o etcd -g db /a/b'\n"
    assert digest(f"[Service]\n{_render_log_dir_command('/a/b', 'etcd', 'db')}") == digest(f"[Service]\n{released}")
