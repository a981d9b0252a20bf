# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the changes that a cluster's plan makes besides its turns, from the function of each subject."""

from __future__ import annotations

import typing as t

from .._planner.plan import HostPlan, Plan
from .._planner.planned_changes import PlannedChange, merge_hosts
from .backup_changes import list_backup_changes, list_restic_installations
from .plan_users import list_user_changes
from .split_by_host import Cluster


class PlannedCluster(t.NamedTuple):
    """A cluster with its plan.

    :ivar hosts: the hosts' plans as the tasks receive them. A subject must announce a change exactly if these plans
        make its task run, so that the plan and the run cannot disagree.
    """

    cluster: Cluster
    plan: Plan
    hosts: t.Sequence[HostPlan]


def list_changes(planned: PlannedCluster) -> tuple[PlannedChange, ...]:
    """Return the changes that the role's tasks make besides the turns, in the order of the tasks."""
    return merge_hosts(
        [
            *_list_firewall_changes(planned.hosts),
            *_list_release_changes(planned.hosts),
            *list_restic_installations(planned.hosts),
            *list_user_changes(planned.cluster, planned.plan, planned.hosts),
            *list_backup_changes(planned.cluster.specs, planned.cluster.observed, planned.hosts),
        ]
    )


def _list_firewall_changes(hosts: t.Iterable[HostPlan]) -> t.Iterator[PlannedChange]:
    for host in hosts:
        if host.closed_ports:
            ports = " and ".join(f"{port}/tcp" for port in host.closed_ports["ports"])
            zone = f" in the zone {host.closed_ports['zone']}" if host.closed_ports.get("zone") else ""
            description = f"{host.closed_ports['firewall']} opens {ports}{zone}"
            yield PlannedChange("firewall-open", "firewall", (host.desired.host,), description)


def _list_release_changes(hosts: t.Iterable[HostPlan]) -> t.Iterator[PlannedChange]:
    for host in hosts:
        for release in host.releases:
            subject = f"etcd {release['version']}"
            yield PlannedChange("release-install", subject, (host.desired.host,), f"installed as {release['release']}")
