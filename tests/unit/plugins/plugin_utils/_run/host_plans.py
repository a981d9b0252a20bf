# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the plans of hosts, and the input of the functions that plan their tasks."""

from __future__ import annotations

import datetime as dt
import typing as t

from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.planned_cluster import PlannedCluster, collect_members
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import HostPlan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan_data import encode_host_plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import Plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.decide import _plan_turns, _SecuredPlan
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.decision import ClusterInput
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.rounds import (
    choose_next_round,
    list_hosts_before_remaining_steps,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.split_by_host import build_host_plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.tasks import list_host_plans, plan_tasks
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory


def only_host_plan(cluster_plan: Plan, cluster: Cluster) -> HostPlan:
    """Return the plan for the host of a cluster with one member."""
    (desired,) = map(desired_member, cluster.specs)
    return build_host_plan(desired, cluster_plan, cluster, collect_members(cluster, [desired]), at_once=True)


def with_plan(cluster: Cluster, cluster_plan: Plan, *, at_once: bool = True, **fields: t.Any) -> PlannedCluster:
    """Return a cluster whose hosts have their steps, but no other tasks yet."""
    members = collect_members(cluster, map(desired_member, cluster.specs))
    hosts = [build_host_plan(own, cluster_plan, cluster, members, at_once=at_once) for own in members.desired.values()]
    return PlannedCluster(cluster, cluster_plan, members, hosts, **fields)


def plan_turns(cluster: Cluster, directory: Directory, now: dt.datetime, *, check_mode: bool = True) -> _SecuredPlan:
    """Plan the turns of a cluster with its TLS settings."""
    return _plan_turns(ClusterInput(cluster, cluster.operation, now, check_mode=check_mode), directory)


def plan_hosts(cluster: Cluster, cluster_plan: Plan, *, at_once: bool = True) -> dict[str, dict[str, t.Any]]:
    """Return each host's plan with its tasks, encoded as the role receives it."""
    has_remaining_steps = bool(list_hosts_before_remaining_steps(cluster_plan, cluster, unfinished=False))
    planned = with_plan(cluster, cluster_plan, at_once=at_once, has_remaining_steps=has_remaining_steps)
    planned = plan_tasks(planned, cluster.operation)
    return {plan.desired.host: encode_host_plan(plan) for plan in list_host_plans(planned, choose_next_round(planned))}


def task_options(part: t.Mapping[str, t.Any], task: str) -> dict[str, t.Any]:
    """Return the options of a task in a host's encoded plan, which are empty if the host does not have the task."""
    return dict(part["tasks"].get(task, {}).get("options", {}))
