# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test unusual ways to launch a server, in which a closed or missing file does not prevent the start."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Supervisor
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._instance.start_check.running_member import (
    USER,
    RunningMember,
)


@pytest.mark.parametrize(
    "unit", ["", "[Service]\nExecStart=/missing", f"[Service]\nUser={USER.user}"], ids=["masked", "program", "user"]
)
def test_a_unit_only_counts_if_it_starts_the_unmanaged_container(member: RunningMember, unit: str) -> None:
    _certificate, key = member.use_certificate("PEER_")
    key.chmod(0o000)
    member.write_unit(unit)
    member.process = dataclasses.replace(member.process, keeper=Supervisor("docker", "etcd", unit="etcd.service"))
    assert member.problems(after_reboot=True)
    member.process = dataclasses.replace(member.process, keeper=Supervisor("docker", "etcd"))
    assert not member.problems(after_reboot=True)


@pytest.mark.parametrize("kind", ["wants", "requires"])
def test_a_service_that_is_enabled_for_the_unit_may_provide_a_file(member: RunningMember, kind: str) -> None:
    member.environment["ETCD_PEER_TRUSTED_CA_FILE"] = str(member.root / "ca.crt")
    member.write(f"etc/systemd/system/etcd.service.{kind}/fetch-certificates.service")
    member.units["fetch-certificates.service"] = "ActiveState=inactive\nBefore=shutdown.target"
    assert member.problems(after_reboot=True), "the server does not wait for the service"
    member.units["fetch-certificates.service"] = "ActiveState=active\nBefore=etcd.service"
    assert member.problems(), "systemd does not start an active service again"
    member.units["fetch-certificates.service"] = "ActiveState=inactive\nBefore=shutdown.target etcd.service"
    assert not member.problems()


@pytest.mark.parametrize("directive", ["ReadWritePaths={root}", "PermissionsStartOnly=true"])
def test_a_hook_that_the_sandbox_lets_write_may_provide_a_file(member: RunningMember, directive: str) -> None:
    member.environment["ETCD_PEER_TRUSTED_CA_FILE"] = str(member.root / "ca.crt")
    drop_in = f"[Service]\n{directive.format(root=member.root)}\n"
    member.write_drop_in(drop_in)
    assert member.problems()
    member.write_drop_in(f"{drop_in}ExecStartPre=/bin/true")
    assert not member.problems()


@pytest.mark.parametrize(
    ("capabilities", "may_read"),
    [("DAC_OVERRIDE", True), ("chown,dac_override", True), ("all", True), ("CHOWN", False)],
)
def test_a_capability_may_let_a_container_read_a_file(member: RunningMember, capabilities: str, may_read: bool) -> None:
    _certificate, key = member.use_certificate("PEER_")
    key.chmod(0o000)
    mounts = [f"{key.parent}:{key.parent}"]
    member.deploy("podman", container_mounts=mounts, container_options=[f"--cap-add={capabilities}"])
    assert (not member.problems()) == may_read
