# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.tests.unit.support.roles import member_spec


@pytest.mark.parametrize(
    ("version", "architecture", "expected"),
    [("3.4.45", "arm64", "arm64"), ("3.4.45", "amd64", None), ("3.5.35", "arm64", None), ("3.4.45", "", None)],
)
def test_etcd_3_4_is_allowed_to_run_on_arm64(version: str, architecture: str, expected: str | None) -> None:
    spec = MemberSpec(
        host="etcd1",
        cluster="etcd",
        name="etcd1",
        address="192.0.2.1",
        version=version,
        release=f"/opt/etcd/{version}",
        data_dir="/var/lib/etcd",
        config_dir="/etc/etcd",
        service="etcd",
        machine="m1",
        architecture=architecture,
    )
    assert desired_member(spec).environment.get("ETCD_UNSUPPORTED_ARCH") == expected


@pytest.mark.parametrize("deployment", ["systemd", "docker", "podman"])
def test_a_wait_at_shutdown_needs_no_restart(deployment: str) -> None:
    release = "/opt/etcd/3.6.16" if deployment == "systemd" else "gcr.io/etcd-development/etcd:v3.6.16"
    spec = dataclasses.replace(member_spec(), deployment=deployment, release=release)
    usual, waits = (desired_member(dataclasses.replace(spec, shutdown_wait=wait)) for wait in (0, 45))
    assert "ExecStop=" not in usual.unit
    assert "exec timeout 45 /etc/etcd/away --wait=45'\n" in waits.unit
    assert waits.unit.rindex("TimeoutStopSec=105\n") == waits.unit.rindex("TimeoutStopSec=")
    assert waits.environment == usual.environment
