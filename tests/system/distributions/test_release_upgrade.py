# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test a reboot whose update tasks replace the host's Python, as an upgrade to the next Debian release does."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.firmware import power
from ansible_collections.quorum.etcd.tests.system.harness import MakeCluster

pytestmark = pytest.mark.soak


def write_upgrade_tasks(directory: Path, old_name: str, new_name: str) -> str:
    command = f"cd /usr/bin && mv {old_name} {new_name} && ln -sf {new_name} python3"
    (directory / "patch.yml").write_text(json.dumps([{"ansible.builtin.shell": command}]))
    return str(directory / "patch.yml")


def test_a_member_returns_after_its_python_was_replaced(make_cluster: MakeCluster, tmp_path: Path) -> None:
    cluster = make_cluster(1, rolled_out=False, suite="minimal-bookworm", etcd_allow_downtime=True, etcd_reboot="all")
    cluster.ansible_settings = {
        "ANSIBLE_PYTHON_INTERPRETER": "auto_silent",
        "ANSIBLE_CACHE_PLUGIN": "jsonfile",
        "ANSIBLE_CACHE_PLUGIN_CONNECTION": str(tmp_path / "facts"),
    }
    cluster.site()
    host = cluster.host("etcd1")
    firmware = power(host)
    try:
        cluster.play("quorum.etcd.reboot", etcd_reboot_tasks=write_upgrade_tasks(tmp_path, "python3.11", "python3.12"))
    finally:
        firmware.terminate()
        firmware.wait()
    cluster.check()
    (cached,) = (tmp_path / "facts").glob("*etcd1")
    assert "/usr/bin/python3.12" in cached.read_text()

    # An interpreter that the user has chosen is never replaced.
    tasks = write_upgrade_tasks(tmp_path, "python3.12", "python3.13")
    run = cluster.play(
        "quorum.etcd.reboot", fails=True, etcd_reboot_tasks=tasks, ansible_python_interpreter="/usr/bin/python3.12"
    )
    assert "stopped: etcd1" in run.output
    assert "etcd-away --back" in " ".join(run.output.split())
    host.run("etcd-away --back")
    cluster.check()
