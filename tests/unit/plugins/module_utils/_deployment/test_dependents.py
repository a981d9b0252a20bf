# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._deployment.dependents import RECORD_DIRECTORY
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.systemd import SystemdService
from ansible_collections.quorum.etcd.tests.unit.support.fake_systemd import FakeSystemd


@pytest.fixture
def root(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    (tmp_path / "run/systemd/system").mkdir(parents=True)
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    return str(tmp_path)


def stop_and_start(systemd: FakeSystemd, root: str) -> list[str]:
    """Stop etcd in one run and start it in another run. Return the other units that were started."""
    SystemdService("etcd", systemd, root=root).stop()
    SystemdService("etcd", systemd, root=root).stop()
    SystemdService("etcd", systemd, root=root).start()
    assert systemd.started[0] == "etcd.service"
    return systemd.started[1:]


@pytest.mark.parametrize("dependency", ["RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo"])
def test_direct_and_indirect_dependents_start_again(root: str, dependency: str) -> None:
    systemd = FakeSystemd(
        units={
            "etcd.service": {dependency: "api.service"},
            "api.service": {dependency: "scheduler@1.service"},
            "scheduler@1.service": {dependency: "api.service etcd.service"},
        }
    )
    assert stop_and_start(systemd, root) == ["api.service", "scheduler@1.service"]


@pytest.mark.parametrize(
    ("unit", "properties", "resumes"),
    [
        ("api.service", {"ActiveState": "inactive"}, False),
        ("api.service", {"ActiveState": "failed"}, False),
        ("api.service", {"ActiveState": "activating"}, True),
        ("api.service", {"ActiveState": "inactive", "Job": "7"}, True),
        ("job.service", {"ActiveState": "activating", "Type": "oneshot"}, False),
        ("multi-user.target", {"AllowIsolate": "yes"}, False),
        ("etcd-fence.service", {}, False),
    ],
)
def test_only_what_was_running_starts(root: str, unit: str, properties: dict[str, str], resumes: bool) -> None:
    systemd = FakeSystemd(units={"etcd.service": {"RequiredBy": unit}, unit: dict(properties)})
    assert stop_and_start(systemd, root) == ([unit] if resumes else [])


def test_a_healthy_server_forgets_its_dependents(root: str) -> None:
    systemd = FakeSystemd(units={"etcd.service": {"BoundBy": "api.service"}, "api.service": {}})
    service = SystemdService("etcd", systemd, root=root)
    service.restart()
    service.dependents.finish()
    assert systemd.started == ["api.service", "api.service"]
    service.start()
    assert systemd.started[2:] == ["etcd.service"]
    assert not Path(root, RECORD_DIRECTORY).exists()
