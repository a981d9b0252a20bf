# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the directory on the controller that has the copies of a cluster's snapshots."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.branches import COPY, REPLACEMENT
from .._ansible.inventory_dir import existing_path
from .._controller_state.identification import identify_cluster
from .._controller_state.ownership import find_cluster_directory, snapshot_copy_directory, with_recorded_ids
from .._controller_state.ownership_evidence import NamedCluster
from .._desired.restore_setting import LATEST, MOMENT, RESTIC, parse_restore_setting
from .._desired.spec_fields import cluster_values
from .._inputs.cluster import Cluster
from .._inputs.site_hosts import MEMBERS_GROUP
from .._planner.plan import BACKUP, DESTROY, RESTORE


def with_own_backup_directory(
    cluster: Cluster, inventories: t.Collection[str], groups: t.Mapping[str, t.Sequence[str]] | None = None
) -> Cluster:
    """Return the cluster with its ``owner`` identity, and with its own directory for snapshot copies on the controller.

    The directory is only determined for a backup or a restore, and becomes ``backup_fetch_dir`` of all specs. A
    restore also gets the cluster's own directory for each of the ``copy_directories``.

    :param inventories: the inventory files that contain the cluster's hosts.
    :param groups: the hosts of each inventory group.
    :raises InvalidInput: in a backup, it is not certain which cluster owns the directory for snapshot copies.
    """
    common = cluster_values(cluster.specs)
    owner = _identify_owner(cluster, inventories, groups or {})
    is_new_copy = cluster.operation == RESTORE and common.restore_as == COPY and not owner.ids
    if cluster.operation not in (BACKUP, RESTORE) or is_new_copy:  # a copy must not inherit its original's record
        return cluster._replace(owner=owner)
    authorities = find_cluster_directory(common.tls_dir, owner, asks=False)[0]
    owner = with_recorded_ids(owner, authorities)
    copies = snapshot_copy_directory(common.backup_fetch_dir, owner, authorities, reads=cluster.operation == RESTORE)
    specs = tuple(dataclasses.replace(member_spec, backup_fetch_dir=copies) for member_spec in cluster.specs)
    directories = [copies]
    if cluster.operation == RESTORE:
        others = (snapshot_copy_directory(path, owner, authorities, reads=True) for path in cluster.copy_directories)
        directories = sorted({copies, *others} - {""})
    for directory in directories:
        owner = with_recorded_ids(owner, directory)
    return cluster._replace(specs=specs, owner=owner, copy_directories=tuple(directories))


def _identify_owner(
    cluster: Cluster, inventories: t.Collection[str], groups: t.Mapping[str, t.Sequence[str]]
) -> NamedCluster:
    hosts = {*cluster.observed, *(absent.host for absent in cluster.absent)}
    other_hosts = set(map(str, groups.get("all", ()))) - hosts
    owner = identify_cluster(cluster.name, cluster.specs, cluster.observed, inventories, other_hosts)
    common = cluster_values(cluster.specs)
    if cluster.operation != RESTORE or common.restore_as != REPLACEMENT:
        return owner
    selected = parse_restore_setting(common.restore)
    restores_own_backup = selected.kind in (LATEST, MOMENT, RESTIC) and not selected.cluster_id
    # In other groups, one inventory file can have several clusters of the same name.
    is_only_cluster_of_name = hosts.issubset(groups.get(MEMBERS_GROUP, ()))
    return dataclasses.replace(
        owner, replaces_source=True, succeeds_owner=restores_own_backup and is_only_cluster_of_name
    )


def note_remaining_copies(cluster: Cluster) -> list[str]:
    """Return a list with a note if the run destroys a cluster that has copies of snapshots on the controller."""
    common = cluster_values(cluster.specs)
    if cluster.operation != DESTROY or cluster.name not in common.destroy or not common.backup_fetch_dir:
        return []
    from ...module_utils._backup.snapshot.files import list_local_snapshots  # imported late: few runs need it

    authorities = find_cluster_directory(common.tls_dir, cluster.owner, asks=False)[0]
    directory = existing_path(snapshot_copy_directory(common.backup_fetch_dir, cluster.owner, authorities, reads=True))
    return [f"the snapshots in {directory} on the controller remain"] if list_local_snapshots(directory) else []
