# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A controller with an earlier release finds the snapshots that this release has taken."""

from __future__ import annotations

import dataclasses
import os
import subprocess
import sys
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot, render_description
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import REPLACEMENT, Branch
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.compaction import MODE, RETENTION
from ansible_collections.quorum.etcd.tests.tools.released import checkout

RELEASE_2_0_0 = "ad76feef"
BRANCH = str(Branch("c2", "c1", REPLACEMENT, 5))
SNAPSHOT = Snapshot("/a.db", "etcd", "c2", "etcd1", "3.6.18", 7, 10.0, 0, former_ids=["c1"], branches=[BRANCH])
BY_REVISION = {MODE: "revision", RETENTION: "1000"}

LIST_BRANCHES = """
import sys
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import list_local_snapshots
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import History
(snapshot,) = list_local_snapshots(sys.argv[1])
print(*History([snapshot.trace]).summarize(snapshot.cluster_id).branches)
"""


def test_release_2_0_0_lists_a_new_snapshot_with_its_history(tmp_path: Path) -> None:
    (tmp_path / "a.db").touch()
    (tmp_path / "a.db.json").write_text(render_description(dataclasses.replace(SNAPSHOT, compaction=BY_REVISION)))
    environment = {**os.environ, "PYTHONPATH": str(checkout(RELEASE_2_0_0))}
    output = subprocess.check_output([sys.executable, "-B", "-c", LIST_BRANCHES, tmp_path], env=environment, text=True)
    assert output.split() == [BRANCH]
