# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._instance.start_check import binary
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._instance.start_check.running_member import (
    RunningMember,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.mark.parametrize("deployment", ["systemd", "procfile"])
def test_a_missing_binary_is_an_obstacle(member: RunningMember, deployment: str) -> None:
    member.deploy(deployment)
    (member.release / "etcd").unlink()
    assert member.problems(after_reboot=True)
    assert not member.problems(is_dry_run=True)
    install = member.after(lambda: member.write("release/etcd").chmod(0o755))
    tried(member.check, install, mentions=[str(member.release / "etcd")])


@pytest.mark.parametrize("name", ["release/etcd", "release", "etc/etcd"])
def test_the_user_must_be_allowed_to_execute_the_binary(member: RunningMember, name: str) -> None:
    path = member.root / name
    path.chmod(0o644)
    assert "0644" in member.problems(after_reboot=True)
    assert bool(member.problems(is_dry_run=True)) == path.is_dir(), "the run replaces only the binary"
    tried(member.check, member.after(lambda: path.chmod(0o755)), mentions=["chmod"])


def test_noexec_survives_a_reboot_only_in_fstab(member: RunningMember, monkeypatch: pytest.MonkeyPatch) -> None:
    flags = {os.ST_NOEXEC}
    monkeypatch.setattr(binary, "has_mount_flag", lambda _path, flag: flag in flags)
    assert not member.problems(after_reboot=True)
    member.write("etc/fstab", f"/dev/a / ext4 defaults\n/dev/b {member.release} ext4 nodev,noexec 0 2\n")
    assert member.problems(after_reboot=True)
    tried(member.check, member.after(flags.clear), mentions=["noexec"])


def test_an_unmanaged_unit_names_its_own_binary(member: RunningMember) -> None:
    member.write_unit(f"[Service]\nExecStart={member.root}/removed/etcd --name=etcd1\n")
    assert "removed/etcd" in member.problems(after_reboot=True)
    assert not member.problems(), "an adoption replaces the unit"
