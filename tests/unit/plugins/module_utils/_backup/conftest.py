# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides the fakes that the tests of backups share."""

from __future__ import annotations

import shutil
import time
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import memory
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.host_tool import launcher
from ansible_collections.quorum.etcd.plugins.module_utils._machine import progress
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import FakeDisk
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock
from ansible_collections.quorum.etcd.tests.unit.support.plain_restic import PlainRestic


@pytest.fixture(autouse=True)
def _hide_installed_members(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep backups from leaving space for members on the machine that runs the tests."""
    monkeypatch.setattr(launcher, "LINK", "/nowhere/etcd-away")


@pytest.fixture(autouse=True)
def _hide_memory(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep backups from depending on the memory of the machine that runs the tests."""
    monkeypatch.setattr(memory, "measure_spare_bytes", lambda *_arguments: None)


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> FakeClock:
    fake = FakeClock(10_000.0)
    for name in ("time", "monotonic", "sleep"):
        monkeypatch.setattr(time, name, getattr(fake, name))
    return fake


@pytest.fixture
def disk(monkeypatch: pytest.MonkeyPatch) -> FakeDisk:
    fake = FakeDisk()
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: fake)
    return fake


@pytest.fixture
def restic(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> PlainRestic:
    return PlainRestic(tmp_path / "repository", monkeypatch)


@pytest.fixture
def quick_stall_checks(monkeypatch: pytest.MonkeyPatch) -> None:
    """Check the progress of child processes a hundred times a second, instead of once."""
    monkeypatch.setattr(progress, "_POLL_SECONDS", 0.01)


@pytest.fixture
def etcd(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, disk: FakeDisk) -> FakeEtcd:
    return FakeEtcd(tmp_path / "release", monkeypatch)


@pytest.fixture
def archived(tmp_path: Path) -> ArchivedMember:
    return ArchivedMember(tmp_path / "backups")
