# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derive the options of the planner from a cluster's variables."""

from __future__ import annotations

from ...module_utils._cluster.users.changes import ROOT
from ...module_utils._core.model import dataclass_from_mapping
from .._controller_state.ownership import OWNER_FILE
from .._desired.datacenters import datacenter_names
from .._desired.spec_fields import cluster_values
from .._desired.variables import manages_users
from .._planner.plan import DESTROY, PlanOptions
from .cluster import Cluster, has_unconfirmed_data, is_lost


def plan_options(cluster: Cluster, others: tuple[str, ...], *, check_mode: bool = False) -> PlanOptions:
    """Return the planner's options for a cluster.

    :param others: the names of other clusters' members.
    """
    common, record = cluster_values(cluster.specs), cluster.record
    # After a destruction, the IDs still identify the moved data.
    needs_ids = cluster.operation == DESTROY or (record.has_data and has_unconfirmed_data(cluster))
    return dataclass_from_mapping(
        PlanOptions,
        vars(common),
        cluster=cluster.name,
        users=bool(common.auth_user),
        listed_users=(ROOT, common.auth_user, *map(str, common.users)) if manages_users(vars(common)) else None,
        size=common.discovery_size if common.bootstrap == "discovery" else 0,
        refuses_logged_password=tuple(
            spec.host for spec in cluster.specs if spec.discovery_user and not spec.discovery_allow_logged_password
        ),
        again=cluster.round > 0,
        elsewhere=others,
        targets=cluster.targets,
        operation=cluster.operation,
        source=cluster.source,
        lost_cluster=f"{record.source}/{OWNER_FILE} records it with the ID {record.ids[0]}" if is_lost(cluster) else "",
        recorded_ids=record.ids if needs_ids and record.identifies_data else (),
        keys=common.restore_keys or (),
        overwrite_keys=common.restore_keys_overwrite,
        expired_keys=common.restore_keys_expired,
        delete_keys=common.restore_keys_delete,
        restore_skip_entries=common.restore_skip_entries,
        delete_data=common.destroy_data,
        datacenter=next(iter(datacenter_names(cluster.specs)), ""),
        fencing=any(spec.has_fencing for spec in cluster.specs),
        fences_on_proof=any(spec.has_fencing and not spec.has_strict_fencing for spec in cluster.specs),
        backup_dirs={spec.host: spec.backup_dir for spec in cluster.specs},
        backup_keeps={spec.host: spec.backup_keep for spec in cluster.specs if not cluster.has_unread_variables},
        check_mode=check_mode,
    )
