# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Remember on the controller which IDs a cluster with two data centers has had.

A data center that is cut off misses the restores in the other data center. If the user later fails over to it, the new
cluster ID must still follow theirs, or fencing would stop the side that the user has chosen last.
"""

from __future__ import annotations

import contextlib

from ...module_utils._core.errors import QuorumError
from .._controller_state.ownership import find_cluster_directory, read_recorded_ids, record_ids, snapshot_copy_directory
from .._desired.datacenters import datacenter_names
from .._desired.spec_fields import cluster_values
from .split_by_host import Cluster


def list_recorded_ids(cluster: Cluster) -> tuple[str, ...]:
    """Return the IDs that the cluster's directories on the controller have recorded."""
    return tuple(each for path in _list_directories(cluster) for each in read_recorded_ids(cluster.owner, path))


def remember_ids(cluster: Cluster) -> None:
    """Record the IDs that the hosts report in the cluster's directory for snapshot copies."""
    for path in _list_directories(cluster)[1:]:
        record_ids(path, cluster.owner)


def _list_directories(cluster: Cluster) -> list[str]:
    """Return the CA directory and, unless its owner is uncertain, the directory for snapshot copies."""
    common = cluster_values(cluster.specs)
    if not datacenter_names(cluster.specs) or not cluster.owner.ids:
        return []
    directories = [find_cluster_directory(common.tls_dir, cluster.owner, asks=False)[0]]
    with contextlib.suppress(QuorumError):  # a recovery must not depend on this record
        directories.append(snapshot_copy_directory(common.backup_fetch_dir, cluster.owner, directories[0]))
    return directories
