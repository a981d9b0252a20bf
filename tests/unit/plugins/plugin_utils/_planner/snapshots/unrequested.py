# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Add snapshots to the observation of a host."""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import KeptSnapshot
from ansible_collections.quorum.etcd.plugins.module_utils._core.unrequested_snapshots import (
    SnapshotOwner,
    UnrequestedSnapshot,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene


def add_snapshot(
    scene: Scene,
    number: int,
    suffix: str,
    age_in_days: int = 1,
    *,
    cluster_id: str = "",
    cluster: str = "etcd",
    **fields: t.Any,
) -> str:
    """Add a verified snapshot of etcd 3.6, by default of the scene's cluster, and return its name.

    :param suffix: the end of the name, which is empty for a requested snapshot.
    """
    observed = scene.observed[f"etcd{number}"]
    cluster_id = cluster_id or next(host.data.cluster_id for host in scene.observed.values() if host.data.cluster_id)
    name, usage = f"{cluster}-202701{40 - age_in_days:02}T000000Z-n1{suffix}.db", observed.internal.backup_usage
    if cluster_id in observed.data.ids:
        usage = dataclasses.replace(usage, snapshots=(*usage.snapshots, KeptSnapshot(name, 0, 1)))
    else:
        usage = dataclasses.replace(usage, other_snapshot_count=usage.other_snapshot_count + 1)
    if suffix:
        usual = {"minor_version": "3.6", "revision": 7, "is_verified": True, "age_seconds": age_in_days * 86400}
        snapshot = UnrequestedSnapshot(name, SnapshotOwner(cluster_id, cluster), **{**usual, **fields})
        usage = dataclasses.replace(usage, unrequested=(*usage.unrequested, snapshot))
    scene.change(number, "internal", backup_usage=usage)
    return name
