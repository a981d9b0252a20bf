# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test container members on hosts that cannot be run here: AppArmor with a profile for crun, and Docker's snap."""

from __future__ import annotations

import dataclasses
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Desired,
    InternalObservations,
    ObservedProcess,
    ObservedService,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import unit_drift
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.containers import Engine
from ansible_collections.quorum.etcd.plugins.module_utils._machine.system import confines_crun
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member, with_apparmor
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import host
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

OPTION = " --security-opt=no-new-privileges"


def create_files(root: Path, files: dict[str, str]) -> str:
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return str(root)


def desired_on(deployment: str, *, is_confined: bool) -> Desired:
    observed = dataclasses.replace(host(1), internal=InternalObservations(confines_crun=is_confined))
    return desired_member(with_apparmor(spec(deployment=deployment, release="example.test/etcd:v3.6.16"), observed))


@pytest.mark.parametrize(
    ("enabled", "profile", "expected"), [("Y\n", "crun", True), ("N\n", "crun", False), ("Y\n", "runc", False)]
)
def test_crun_is_only_confined_by_an_enabled_apparmor(
    tmp_path: Path, enabled: str, profile: str, expected: bool
) -> None:
    files = {"sys/module/apparmor/parameters/enabled": enabled, f"etc/apparmor.d/{profile}": ""}
    assert confines_crun(create_files(tmp_path, files)) is expected


def test_only_podman_with_a_confined_crun_loses_no_new_privileges() -> None:
    usual, confined = desired_on("podman", is_confined=False), desired_on("podman", is_confined=True)
    assert OPTION in usual.unit
    assert confined.unit == usual.unit.replace(OPTION, "")
    assert desired_on("docker", is_confined=True) == desired_on("docker", is_confined=False)


def test_a_container_that_runs_with_no_new_privileges_is_not_restarted() -> None:
    usual, confined = desired_on("podman", is_confined=False), desired_on("podman", is_confined=True)
    process = ObservedProcess(pid=1, executable="", environment={}, started=20.0)
    assert confined.environment == usual.environment
    assert not unit_drift(
        confined.unit, usual.unit, ObservedService("etcd", exists=True, defined=10.0), process, interrupted=False
    )


@pytest.mark.parametrize(
    ("name", "path", "load_state", "missing"),
    [
        ("docker", "usr/bin/docker", "loaded", ""),
        ("docker", "usr/bin/docker", "", ""),
        ("docker", "usr/bin/docker", "not-found", "docker.service"),
        ("docker", "snap/bin/docker", "not-found", "/usr/bin/docker"),
        ("docker", "usr/bin/podman", "not-found", ""),
        ("podman", "usr/bin/podman", "not-found", ""),
        ("podman", "usr/local/bin/podman", "not-found", "/usr/bin/podman"),
    ],
)
def test_an_installed_engine_may_lack_what_the_unit_needs(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str, path: str, load_state: str, missing: str
) -> None:
    root = create_files(tmp_path, {path: "", "run/systemd/system/any": ""})
    (tmp_path / path).chmod(0o755)
    monkeypatch.setenv("PATH", str((tmp_path / path).parent))
    engine = Engine(name, lambda *_arguments, **_options: (0, f"LoadState={load_state}", ""))
    assert engine.find_missing_part(root=root) == missing


def test_an_unsupported_engine_is_refused_before_a_member_moves_to_it() -> None:
    scene = Scene().change(2, "internal", missing_engine_part="/usr/bin/docker")
    assert scene.plan().kind == "nothing"
    scene.set_desired(2, deployment="docker", settings={"ETCD_LOG_LEVEL": "debug"})
    assert scene.refusal() == {"engine-unsupported": ["etcd2"]}
