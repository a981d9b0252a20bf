# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import importlib
import os
import sys
import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._instance.start_check.running_member import (
    USER,
    RunningMember,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.mark.skipif(sys.version_info < (3, 10), reason="only the controller renders units")
@pytest.mark.parametrize("deployment", ["systemd", "docker", "podman", "procfile"])
@pytest.mark.parametrize("variables", [{}, {"datacenter": "fra", "shutdown_wait": 60}])
def test_the_units_of_the_collection_have_no_obstacle(
    member: RunningMember, monkeypatch: pytest.MonkeyPatch, deployment: str, variables: dict[str, t.Any]
) -> None:
    units = importlib.import_module("ansible_collections.quorum.etcd.plugins.plugin_utils._desired.unit")
    spec = importlib.import_module("ansible_collections.quorum.etcd.tests.unit.support.desired").spec(
        deployment=deployment,
        user=USER.user,
        group=USER.group,
        config_dir=str(member.config_dir),
        data_dir=str(member.data_dir),
        settings={"log-outputs": f"{member.root}/log/etcd.log"},
        **variables,
    )
    monkeypatch.setattr(RunningMember, "unit", units.render_unit(spec))
    member.deploy(deployment)
    assert not member.problems()
    assert not member.problems(after_reboot=True)
    assert not member.problems(is_dry_run=True)


def test_a_plain_unit_is_checked_without_a_command(member: RunningMember) -> None:
    member.check()
    assert member.commands == []


@pytest.mark.parametrize(
    "drop_in",
    [
        "[Service]\nEnvironmentFile={path}",
        "[Service]\nExecStartPre=+{path} --option",
        "[Service]\nExecStartPost=\\\n  {path}",
        "[Service]\nExecCondition={path}",
        "[Service]\nReadWritePaths=/etc {path}",
        "[Service]\nBindReadOnlyPaths={path}:/mnt",
        "[Service]\nWorkingDirectory={path}",
        "[Service]\nLoadCredential=key:{path}",
        "[Service]\nStandardOutput=append:{path}/log",
        "[Unit]\nConditionPathExists={path}",
    ],
)
def test_a_missing_path_in_a_drop_in_is_an_obstacle(member: RunningMember, drop_in: str) -> None:
    path = member.root / "needed"
    file = member.write_drop_in(drop_in.format(path=path))
    assert str(path) in member.problems(after_reboot=True)
    restore = member.after(lambda: member.write("needed").chmod(0o755))

    def remove_line() -> None:
        path.unlink()
        file.write_text("")

    tried(member.check, restore, member.after(remove_line), mentions=[str(file), "daemon-reload"])


@pytest.mark.parametrize(
    "drop_in",
    [
        "[Service]\nEnvironmentFile=-/missing\nExecStartPre=-/missing\nReadWritePaths=-/missing",
        "[Service]\nEnvironmentFile=/missing\nEnvironmentFile=",
        "[Service]\n# EnvironmentFile=/missing\nEnvironmentFile=/%N/missing",
        "[Service]\nWorkingDirectory=/missing\nWorkingDirectory=/",
        "[Service]\nRequires=missing.service",
        "[Service]\nStateDirectory=missing\nWorkingDirectory=/var/lib/missing",
        "[Service]\nExecStartPre=+/bin/true\nExecStartPre=/missing\nReadWritePaths=/missing",
        "[Service]\nExecStartPre=true",
        "[Unit]\nWants=missing.service\nConditionPathExists=!/missing\nConditionPathExists=|/missing",
        "[Unit]\nConditionPathExists=/missing\nConditionHost=",
        "[Unit]\nRequires=writes-environment.service\n[Service]\nEnvironmentFile=/missing",
    ],
)
def test_what_systemd_tolerates_or_provides_is_no_obstacle(member: RunningMember, drop_in: str) -> None:
    member.units["missing.service"] = "LoadState=not-found"
    member.units["writes-environment.service"] = "LoadState=loaded\nActiveState=inactive"
    member.write_drop_in(drop_in)
    assert not member.problems()


@pytest.mark.parametrize("directive", ["ExecStartPre=no-such-program", "SupplementaryGroups=no-such-group"])
def test_a_missing_program_or_group_is_an_obstacle(member: RunningMember, directive: str) -> None:
    member.write_drop_in(f"[Service]\n{directive}")
    assert "no-such-" in member.problems()


def test_a_hook_must_be_executable(member: RunningMember) -> None:
    hook = member.write("hook")
    member.write_drop_in(f"[Service]\nExecStartPre={hook}")
    assert str(hook) in member.problems()


@pytest.mark.parametrize(
    ("name", "properties", "blocks_restart", "blocks_reboot"),
    [
        ("agent.service", "LoadState=not-found\nActiveState=active", True, True),
        ("agent.service", "LoadState=masked\nUnitFileState=masked", True, True),
        ("agent.service", "LoadState=masked\nUnitFileState=masked-runtime", True, False),
        ("agent.service", "LoadState=loaded\nFragmentPath=/missing", False, True),
        ("srv.mount", "LoadState=not-found", True, False),
        ("agent.service", "", False, False),
    ],
)
def test_a_required_unit_must_exist(
    member: RunningMember, name: str, properties: str, blocks_restart: bool, blocks_reboot: bool
) -> None:
    member.write_drop_in(f"[Unit]\nRequires={name}\nRequires=")
    member.units[name] = properties
    assert (name in member.problems()) == blocks_restart
    assert (name in member.problems(after_reboot=True)) == blocks_reboot


def test_drop_ins_override_each_other_by_name_and_a_reboot_removes_those_in_run(member: RunningMember) -> None:
    member.write("run/systemd/system/service.d/own.conf", "[Service]\nEnvironmentFile=/missing")
    assert member.problems()
    assert not member.problems(after_reboot=True)
    member.write_drop_in("")
    assert not member.problems()


def test_a_masked_unit_blocks_a_reboot_but_not_the_update_that_rewrites_it(member: RunningMember) -> None:
    unit = member.write_unit()
    unit.unlink()
    unit.symlink_to(os.devnull)
    assert not member.problems()

    def unmask_and_write_unit() -> None:
        unit.unlink()
        member.write_unit()

    repair = member.after(unmask_and_write_unit, after_reboot=True)
    tried(lambda: member.check(after_reboot=True), repair, mentions=["systemctl unmask etcd.service"])


def test_a_lost_environment_file_blocks_a_reboot_but_not_the_update_that_writes_it(member: RunningMember) -> None:
    (member.config_dir / "etcd.env").unlink()
    assert not member.problems()
    repair = member.after(lambda: member.write("etc/etcd/etcd.env"), after_reboot=True)
    tried(lambda: member.check(after_reboot=True), repair, mentions=["quorum.etcd.site"])


def test_an_unmanaged_server_needs_its_configuration_file(member: RunningMember) -> None:
    member.write_unit().unlink()
    member.write("usr/lib/systemd/system/etcd.service", f"[Service]\nExecStart={member.release}/etcd\n")
    member.environment["ETCD_CONFIG_FILE"] = str(member.root / "etcd.yml")
    assert "etcd.yml" in member.problems(after_reboot=True)
    member.write("etcd.yml")
    assert not member.problems(after_reboot=True)


def test_a_writable_path_may_contain_a_colon(member: RunningMember) -> None:
    member.write_drop_in(f"[Service]\nReadWritePaths={member.write('data:main')}")
    assert not member.problems()
