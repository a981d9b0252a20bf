# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clusters are described so that a user can choose among their backups."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.candidates import describe_cluster
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import (
    COPY,
    REPLACEMENT,
    UNKNOWN,
    Branch,
    Position,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import Trace


@pytest.mark.parametrize(
    ("kind", "origin"),
    [
        (REPLACEMENT, ""),
        (COPY, ", copied from c1 at revision 1,200 3 h ago"),
        (UNKNOWN, ", restored from c1 at revision 1,200 3 h ago"),
    ],
)
def test_the_complete_description_of_a_restored_cluster(kind: str, origin: str) -> None:
    branch = Branch("c2", "c1", kind, 0, Position("c1", 1200))
    cluster = Trace(Identity(("c2",), (), ("n1",)), (str(branch),), 0, 3600, 1500, "etcd")
    assert describe_cluster(cluster, 3 * 3600) == f"etcd (c2, n1), 2 h old, revision 1,500{origin}"
