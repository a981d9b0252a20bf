# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds a single host's part of a plan."""

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.planned_cluster import collect_members
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import HostPlan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import Plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.split_by_host import build_host_plan


def only_host_plan(cluster_plan: Plan, cluster: Cluster) -> HostPlan:
    """Return the plan for the host of a cluster with one member."""
    (desired,) = map(desired_member, cluster.specs)
    return build_host_plan(desired, cluster_plan, cluster, collect_members(cluster, [desired]), at_once=True)
