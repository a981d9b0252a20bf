# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the directories for log files: the command that creates them, and their mounts in a container."""

from __future__ import annotations

import os
import shlex
import subprocess
import tempfile
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import digest
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.unit import _render_log_dir_command, host_warnings
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec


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


@pytest.mark.parametrize(
    ("outputs", "variables", "is_lost"),
    [
        ("/var/log/etcd/etcd.log", {}, True),
        (["stderr", "/var/log/etcd/etcd.log"], {"deployment": "podman"}, True),
        ("/var/log/etcd/etcd.log", {"container_mounts": ("/var/log/etcd",)}, True),
        ("/var/log/etcd/etcd.log", {"container_mounts": ("/var/log/et:/var/log/et:rw",)}, True),
        ("/var/log/etcd/etcd.log", {"container_mounts": ("/a:/var/log:rw", "/b:/var/log/etcd:ro,z")}, True),
        ("/var/log/etcd/etcd.log", {"container_mounts": ("/var/log/etcd:/var/log/etcd:rw",)}, False),
        ("/var/log/etcd/etcd.log", {"container_mounts": ("/srv/logs:/var/log/:Z",)}, False),
        ("/var/log/etcd/etcd.log", {"container_options": ("--mount type=volume,dst=/var/log/etcd",)}, False),
        ("/var/log/etcd/etcd.log", {"container_options": ("-v logs:/var/log/etcd",)}, False),
        ("/var/log/etcd/etcd.log", {"deployment": "systemd"}, False),
        ("/srv/data/etcd.log", {"data_dir": "/srv/data"}, False),
        ("stderr,/dev/stdout", {}, False),
    ],
)
def test_a_log_that_the_container_cannot_write_causes_a_warning_with_the_mount(
    outputs: object, variables: dict[str, t.Any], is_lost: bool
) -> None:
    warnings = host_warnings(spec(**{"deployment": "docker", "settings": {"log-outputs": outputs}, **variables}))
    assert ["/var/log/etcd:/var/log/etcd:rw" in warning for warning in warnings] == [True] * is_lost


def test_a_relative_log_file_in_a_container_causes_a_warning() -> None:
    (warning,) = host_warnings(spec(deployment="docker", settings={"log-outputs": "etcd.log"}))
    assert "etcd_container_mounts" in warning
