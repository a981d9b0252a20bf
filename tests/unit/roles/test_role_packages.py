# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how the roles install packages."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

ROLES = Path(__file__).parents[3] / "roles"
APT = "ansible.builtin.apt"


@pytest.mark.parametrize("file", ["etcd/tasks/install/apt.yml", "dnsmasq/tasks/install.yml"])
def test_an_installation_waits_ten_minutes_for_the_dpkg_lock(file: str) -> None:
    tasks = yaml.safe_load((ROLES / file).read_text())
    assert sum(task[APT].get("lock_timeout", 60) for task in tasks if APT in task) == 600
