# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the paths that modules and units must read alike."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.unit.support.desired import errors_of, spec


@pytest.mark.parametrize(
    ("every", "directory", "is_refused"),
    [
        ("1d", "/srv/$USER/etcd", True),
        ("1d", "/srv/${USER}", True),
        ("1d", "/mnt/share$/etcd: 100%", False),
        ("", "$HOME/backups", False),
    ],
)
def test_a_schedule_refuses_a_directory_with_a_variable(every: str, directory: str, is_refused: bool) -> None:
    errors = errors_of(spec(backup_every=every, backup_keep="7d", backup_dir=directory))
    assert ["etcd_backup_dir" in error for error in errors] == [True] * is_refused
