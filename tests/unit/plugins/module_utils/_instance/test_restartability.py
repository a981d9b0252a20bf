# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Problem, host_problem
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedData,
    ObservedFiles,
    ObservedHost,
    ObservedProcess,
    ObservedService,
    ObservedSystem,
)
from ansible_collections.quorum.etcd.plugins.module_utils._instance import restartability
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import Instance
from ansible_collections.quorum.etcd.plugins.module_utils._instance.start_check.obstacles import NextStart
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import no_command

RUNNING = ObservedHost(
    nonce="",
    system=ObservedSystem("etcd1", "", (), "amd64", "Debian", "debian", "12", "systemd"),
    service=ObservedService("etcd", exists=True),
    files=ObservedFiles(),
    data=ObservedData("/var/lib/etcd", "/var/lib/etcd/member/wal", "initialised"),
    process=ObservedProcess(7, "/opt/etcd/3.6.16/etcd", {"ETCD_NAME": "etcd1"}, 1.0),
)
CONTAINER_UNIT = "[Service]\nExecStart=/usr/bin/podman run --env-file=etcd.env image\n"


@pytest.fixture(autouse=True)
def _obstacles(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let every start fail for a key, and a start without a reboot also for the container engine."""

    def find(_instance: Instance, _owner: t.Any, _run: t.Any, start: NextStart) -> list[Problem]:
        assert start.environment == RUNNING.running
        return [
            host_problem("tls-file-unusable", name, "Repair it.")
            for name in (["key"] if start.after_reboot else ["key", "engine"])
        ]

    monkeypatch.setattr(restartability, "find_start_obstacles", find)


@pytest.mark.parametrize(
    ("observed", "expected"),
    [
        (RUNNING, ["key"]),
        (dataclasses.replace(RUNNING, files=ObservedFiles({}, unit=CONTAINER_UNIT)), ["key", "engine"]),
        (dataclasses.replace(RUNNING, files=ObservedFiles(unit=CONTAINER_UNIT)), ["key"]),
        (dataclasses.replace(RUNNING, process=None), []),
        (dataclasses.replace(RUNNING, process=ObservedProcess(7, "", {}, 1.0)), []),
    ],
    ids=["binary", "container", "unmanaged container", "stopped", "unreadable settings"],
)
def test_the_running_configuration_is_checked(tmp_path: Path, observed: ObservedHost, expected: list[str]) -> None:
    instance = Instance("etcd", "systemd", str(tmp_path), str(tmp_path / "data"), str(tmp_path / "releases"))
    assert [
        obstacle.problem for obstacle in restartability.observe_obstacles(instance, observed, no_command)
    ] == expected
