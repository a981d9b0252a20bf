# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the position of a snapshot in its cluster's log, by which snapshots are ordered."""

from __future__ import annotations

import contextlib

from ..._core.branches import Position
from ..._core.errors import DataError
from ..._data_directory.bolt import Database
from .files import Snapshot


def read_position(snapshot: Snapshot) -> Position:
    """Read a snapshot's revision and applied raft index. If the file is damaged, use only its described revision."""
    cluster_id = snapshot.trace.cluster_id
    with contextlib.suppress(DataError), contextlib.closing(Database(snapshot.path)) as database:
        index, revision = database.read_index_and_revision()
        return Position(cluster_id, revision or snapshot.revision, index=index)
    return Position(cluster_id, snapshot.revision)
