# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what keeps a host from getting the default schedule."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._instance.schedule_obstacle import find_schedule_obstacle


@pytest.mark.parametrize(("mode", "is_obstacle"), [(0o755, False), (0o777, True)])
def test_a_directory_that_other_users_can_write_is_left_alone(tmp_path: Path, mode: int, is_obstacle: bool) -> None:
    backups = tmp_path / "backups"
    assert not find_schedule_obstacle(str(backups), ""), "the schedule creates a missing directory"
    backups.mkdir()
    backups.chmod(mode)
    assert bool(find_schedule_obstacle(str(backups), "")) == is_obstacle


@pytest.mark.parametrize(("binaries", "is_obstacle"), [((), False), (("etcd",), True), (("etcd", "etcdctl"), False)])
def test_an_installed_release_needs_etcdctl(tmp_path: Path, binaries: tuple[str, ...], is_obstacle: bool) -> None:
    for name in binaries:
        (tmp_path / name).touch()
    assert bool(find_schedule_obstacle(str(tmp_path / "backups"), str(tmp_path))) == is_obstacle
