# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.modules import backup_schedule
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args

PASSWORD = "swordfish"
TIMER = "[Timer]\nOnCalendar=hourly\n"


@pytest.mark.parametrize(("options", "fails"), [({}, False), ({"misspelled": True}, True)])
def test_the_diff_shows_the_timer_and_the_password_is_neither_logged_nor_returned(
    tmp_path: Path, capfd: pytest.CaptureFixture[str], options: dict[str, t.Any], fails: bool
) -> None:
    """ansible-core 2.22 returns the values of ``no_log`` options to the controller, which masks them in the diff."""
    config = BackupConfig(directory=str(tmp_path / "backups"), config_dir=str(tmp_path))
    files = {"timer": TIMER, "config": config.render(), "environment": f"ETCDCTL_PASSWORD={PASSWORD}\n"}
    arguments = {"service": "unit-test", "config_dir": str(tmp_path), "files": files, **options}
    arguments.update(_ansible_diff=True, _ansible_check_mode=True)
    with patch_module_args(arguments), mock.patch.object(AnsibleModule, "log") as log, pytest.raises(SystemExit):
        backup_schedule.main()
    output = capfd.readouterr().out
    result = json.loads(output)
    assert result.get("failed", False) == fails
    assert PASSWORD not in output + str(log.call_args_list)
    assert fails or (log.called and TIMER in result["diff"]["after"])
