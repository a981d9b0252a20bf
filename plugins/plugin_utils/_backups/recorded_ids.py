# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Remember on the controller which IDs a cluster with fencing has had.

Members that are cut off miss the restores of the other members. If the user later restores the cluster from their data,
the new ID must still follow the IDs of those restores, or fencing would stop the side that the user has chosen last.
That includes restores that have failed on some hosts, so a restore records its ID before it replaces any data.
"""

from __future__ import annotations

import contextlib
import typing as t

from ...module_utils._core.errors import QuorumError
from .._controller_state.ownership import (
    find_cluster_directory,
    is_default_directory,
    read_recorded_ids,
    snapshot_copy_directory,
)
from .._controller_state.record_events import IdsReported
from .._controller_state.record_writer import update_record
from .._desired.spec_fields import cluster_values
from .._inputs.cluster import Cluster


def list_recorded_ids(cluster: Cluster) -> tuple[str, ...]:
    """Return the IDs that the cluster's directories on the controller have recorded."""
    directories = _list_directories(cluster, cluster.copy_directories)
    return tuple(each for path in directories for each in read_recorded_ids(cluster.owner, path))


def remember_ids(cluster: Cluster) -> None:
    """Record the IDs that the hosts report in the cluster's directory for snapshot copies."""
    for path in _list_directories(cluster, [cluster_values(cluster.specs).backup_fetch_dir])[1:]:
        with contextlib.suppress(QuorumError):  # a recovery must not depend on this record
            if is_default_directory(path, cluster.name):
                update_record(path, IdsReported(cluster.owner))


def _list_directories(cluster: Cluster, copy_directories: t.Iterable[str]) -> list[str]:
    """Return the CA directory, and then the directories for snapshot copies whose owner is certain."""
    common = cluster_values(cluster.specs)
    if not any(spec.datacenter or spec.has_fencing for spec in cluster.specs) or not cluster.owner.ids:
        return []
    directories = [find_cluster_directory(common.tls_dir, cluster.owner, asks=False)[0]]
    for path in copy_directories:
        with contextlib.suppress(QuorumError):  # a recovery must not depend on this record
            directories.append(snapshot_copy_directory(path, cluster.owner, directories[0]))
    return directories
