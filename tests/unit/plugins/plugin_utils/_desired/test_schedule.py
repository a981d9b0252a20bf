# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import re
import subprocess
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._backup.schedule import Schedule
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import compute_digests
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.backup import render_schedule_files as files_of
from ansible_collections.quorum.etcd.tests.unit.support.fake_systemd import FakeSystemd
from ansible_collections.quorum.etcd.tests.unit.support.host_tool import host_tool


def test_the_program_runs_on_a_host_without_ansible(tmp_path: Path) -> None:
    options = {"cluster": "a", "service": "etcd", "config_dir": str(tmp_path), "every": "1h", "log_every": "1m"}
    files = files_of({**options, "keep": "7d", "directory": str(tmp_path / "backups"), "metrics": ""})
    schedule = Schedule(
        "etcd", str(tmp_path), FakeSystemd(tmp_path), root=str(tmp_path), tool=host_tool(tmp_path / "releases")
    )
    schedule.write(files, check_mode=False)
    assert schedule.compare(compute_digests(files)) == ()
    for unit, reason in (("service", "cannot be run|has no installed instance"), ("log_service", "There is no WAL")):
        (command,) = re.findall("^ExecStart=(.*)$", files[unit], re.MULTILINE)
        with subprocess.Popen(command.split(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            assert process.stdout is not None
            first_line = process.stdout.readline()
            process.terminate()
        assert re.search(reason, first_line)
