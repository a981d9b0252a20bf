# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derive the options of the planner from a cluster's variables."""

from __future__ import annotations

from ....module_utils._core.model import dataclass_from_mapping
from ..._desired.variables import MemberSpec
from ..._planner.plan import PlanOptions
from ..split_by_host import Cluster


def plan_options(
    cluster: Cluster, spec: MemberSpec, others: tuple[str, ...], *, check_mode: bool = False
) -> PlanOptions:
    """Return the planner's options from one member's spec. These variables are the same for all members.

    :param others: the names of other clusters' members.
    """
    return dataclass_from_mapping(
        PlanOptions,
        vars(spec),
        cluster=cluster.name,
        users=bool(spec.auth_user),
        size=spec.discovery_size if spec.bootstrap == "discovery" else 0,
        again=cluster.round > 0,
        elsewhere=others,
        operation=cluster.operation,
        source=cluster.source,
        keys=spec.restore_keys or (),
        overwrite_keys=spec.restore_keys_overwrite,
        delete_keys=spec.restore_keys_delete,
        restore_skip_entries=spec.restore_skip_entries,
        delete_data=spec.destroy_data,
        check_mode=check_mode,
    )
