# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Give a cluster the compaction that its members, its backup or the controller's record show.

This module runs on the controller.
"""

from __future__ import annotations

import dataclasses

from ...module_utils._core.errors import QuorumError
from ...module_utils._core.settings.compaction import Compaction
from .._controller_state.ownership import read_owner
from .._controller_state.ownership_evidence import NamedCluster
from .._desired.compaction import (
    RestoredData,
    choose_default_compaction,
    summarize_compaction,
    with_default_compaction,
    with_restored_compaction,
)
from .._desired.spec_fields import cluster_values
from .._desired.variables import observed_cluster_id
from .._inputs.cluster import Cluster
from .._planner.plan import RESTORE
from .._planner.restore_state import find_unused_ids


def with_compaction(cluster: Cluster) -> Cluster:
    """Return the cluster with ``compaction`` in its specs, and in the identities that the controller records.

    A restore records nothing until its next round, because the restore may still fail.

    :param cluster: the cluster with its own CA directory and its record.
    """
    record = _read_record(cluster)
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
    present = summarize_compaction(specs, cluster.observed)
    return _with_value_to_record(cluster._replace(specs=specs, later=tuple(later)), present)


def _read_record(cluster: Cluster) -> NamedCluster:
    """Return the record that runs update, or an empty record if that is missing, is damaged or has no ID."""
    try:
        owner = read_owner(cluster.specs[0].record_dir or cluster_values(cluster.specs).tls_dir)
    except QuorumError:  # a running cluster does not depend on its record
        owner = None
    return owner if owner is not None and owner.ids else NamedCluster()


def _with_value_to_record(cluster: Cluster, compaction: Compaction | None) -> Cluster:
    records = cluster.records
    if records is not None:
        records = dataclasses.replace(records, cluster=dataclasses.replace(records.cluster, compaction=compaction))
    return cluster._replace(owner=dataclasses.replace(cluster.owner, compaction=compaction), records=records)
