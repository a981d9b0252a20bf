# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._instance.start_check import log_files
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._instance.start_check.running_member import (
    RunningMember,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_a_log_file_must_be_writable(member: RunningMember) -> None:
    log = member.write("log/etcd.log")
    log.chmod(0o444)
    member.environment["ETCD_LOG_OUTPUTS"] = f"stderr,{log}"

    def change_setting() -> None:
        log.chmod(0o444)
        member.environment["ETCD_LOG_OUTPUTS"] = "stderr,systemd/journal,/dev/stdout"

    ways = member.after(lambda: log.chmod(0o666)), member.after(change_setting)
    tried(member.check, *ways, mentions=[str(log), "log-outputs"])


def test_a_missing_log_file_needs_a_writable_directory(member: RunningMember) -> None:
    directory = member.root / "log"
    directory.mkdir(mode=0o555)
    member.environment["ETCD_LOG_OUTPUTS"] = str(directory / "etcd.log")
    assert str(directory) in member.problems()
    directory.chmod(0o777)
    assert not member.problems()


def test_only_the_managed_unit_creates_a_missing_directory(member: RunningMember) -> None:
    member.environment["ETCD_LOG_OUTPUTS"] = str(member.root / "log/etcd.log")
    assert not member.problems()
    member.deploy("procfile")
    assert str(member.root / "log") in member.problems()
    member.environment["ETCD_ENABLE_LOG_ROTATION"] = "true"
    assert not member.problems()


def test_a_reboot_may_repair_a_read_only_file_system(member: RunningMember, monkeypatch: pytest.MonkeyPatch) -> None:
    log = member.write("log/etcd.log")
    log.chmod(0o666)
    member.environment["ETCD_LOG_OUTPUTS"] = str(log)
    monkeypatch.setattr(log_files, "has_mount_flag", lambda _path, flag: flag == os.ST_RDONLY)
    assert str(log) in member.problems()
    assert not member.problems(after_reboot=True)
