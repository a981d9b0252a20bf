# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the README's commands for the demo in a new copy of the checkout, and read their output."""

from __future__ import annotations

import os
import re
import shutil
import socket
import subprocess
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.releases.etcd_releases import DEFAULT_RELEASE
from ansible_collections.quorum.etcd.tests.tools.ansible_test import copy_tree
from ansible_collections.quorum.etcd.tests.tools.demo import CLIENT_PORTS
from ansible_collections.quorum.etcd.tests.tools.environment import CACHE


def run(command: str, checkout: Path) -> str:
    variables = {name: value for name, value in os.environ.items() if not name.startswith(("MAKE", "PYTHONPATH"))}
    done = subprocess.run(
        command.split(),
        cwd=checkout,
        env=variables,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout
    return done.stdout


def is_listening(port: int) -> bool:
    with socket.socket() as connection:
        return connection.connect_ex(("127.0.0.1", port)) == 0


@pytest.mark.soak
def test_the_demo_starts_without_a_warning_takes_a_write_and_stops(tmp_path: Path) -> None:
    if any(map(is_listening, CLIENT_PORTS)):
        pytest.skip('the ports of the demo are in use; run "make demo-stop"')
    checkout = Path(shutil.move(copy_tree("demo"), tmp_path / "checkout"))
    # The demo would otherwise download etcd, or build it again.
    release = f"v{DEFAULT_RELEASE}"
    shutil.copytree(CACHE / "mirror" / release, checkout / ".cache/demo/archives/go" / release)

    try:
        screen = run("make demo", checkout)
        (suggested_command,) = re.findall(r"\S+/etcdctl .* put .*", screen)
        assert run(suggested_command, checkout).strip() == "OK"
    finally:
        run("make demo-stop", checkout)

    assert re.findall(r"(?im)^.*(?:warning|deprecat|finding|not checked).*$", screen) == []
    assert not any(map(is_listening, CLIENT_PORTS))
