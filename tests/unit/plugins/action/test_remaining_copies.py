# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that destroying a cluster names its snapshots on the controller."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.backup_directory import note_remaining_copies
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import DESTROY
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import (
    HOSTS,
    gather,
    hostvars,
    observe,
    variables,
    world,
)
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import write


@pytest.mark.parametrize(("destroyed", "has_copy"), [("etcd", True), ("etcd", False), ("other", True)])
def test_only_existing_copies_of_a_destroyed_cluster_are_named(tmp_path: Path, destroyed: str, has_copy: bool) -> None:
    if has_copy:
        write(tmp_path, 1000)
    specs = {host: {"destroy": [destroyed], "backup_fetch_dir": str(tmp_path)} for host in HOSTS}
    cluster = gather("etcd1", HOSTS, variables(hostvars(observe(world(formed=True)), **specs)))
    notes = note_remaining_copies(cluster._replace(operation=DESTROY))
    assert [str(tmp_path) in note for note in notes] == ([True] if has_copy and destroyed == "etcd" else [])
