# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Give a cluster the compaction that its members, its backup or its record show. This module does no I/O."""

from __future__ import annotations

from .._desired.compaction import (
    RestoredData,
    choose_default_compaction,
    with_default_compaction,
    with_restored_compaction,
)
from .._desired.variables import observed_cluster_id
from .._inputs.cluster import Cluster
from .._planner.plan import RESTORE
from .._planner.restore_state import find_unused_ids


def with_compaction(cluster: Cluster) -> Cluster:
    """Return the cluster with ``compaction`` in its specs."""
    record = cluster.record
    default = choose_default_compaction(cluster.specs, cluster.foreign_settings)
    if cluster.operation == RESTORE:
        source = cluster.source
        restored = RestoredData(source.compaction, bool(source.foreign), is_in_repository=source.kind == "restic")
        source_ids = {source.origin.cluster_id, *source.cluster.identity.ids} - {""}
        # A backup whose cluster is unknown most likely belongs to the cluster that the controller has recorded.
        recorded = record.compaction if not source_ids or source_ids.intersection(record.ids) else None
        specs = with_restored_compaction(cluster.specs, cluster.observed, restored, recorded, default=default)
        return cluster._replace(specs=specs)

    hosts = cluster.observed.values()
    cluster_ids = {observed_cluster_id(host) for host in hosts if not host.unused} - {""}
    has_history = not cluster.owner.is_empty and not cluster_ids <= find_unused_ids(hosts)
    recorded = record.compaction if cluster_ids.intersection(record.ids[:1]) else None
    specs, *later = (
        with_default_compaction(step, cluster.observed, recorded, has_history=has_history, default=default)
        for step in (cluster.specs, *cluster.later)
    )
    return cluster._replace(specs=specs, later=tuple(later))
