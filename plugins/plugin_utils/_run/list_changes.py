# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the changes that a cluster's plan makes besides its turns, from the function of each subject."""

from __future__ import annotations

import typing as t

from .._backups.schedule_changes import list_backup_changes, list_restic_installations
from .._inputs.cluster import Cluster
from .._planner.plan import HostPlan, Plan
from .._planner.planned_changes import PlannedChange, merge_hosts
from .._planner.protection import list_fencing_changes, list_protection_changes
from .._proxies.plan_proxies import list_proxy_removals
from .._tls.trust_changes import DesiredCas
from .._users.end_watches import list_marker_changes
from .._users.plan_users import list_user_changes
from .installations import list_installations


class PlannedCluster(t.NamedTuple):
    """A cluster with its plan.

    :ivar hosts: the hosts' plans as the tasks receive them. A subject must announce a change exactly if these plans
        make its task run, so that the plan and the run cannot disagree.
    :ivar proxy_changes: the changes from ``plan_proxies``.
    """

    cluster: Cluster
    plan: Plan
    hosts: t.Sequence[HostPlan]
    cas: DesiredCas = DesiredCas()
    proxy_changes: t.Sequence[PlannedChange] = ()


def list_changes(planned: PlannedCluster) -> tuple[PlannedChange, ...]:
    """Return the changes that the role's tasks make besides the turns, in the order of the tasks."""
    return merge_hosts(
        [
            *_list_firewall_changes(planned.hosts),
            *_list_installations(planned),
            *list_restic_installations(planned.cluster, planned.hosts),
            *_list_effects_of_starts(planned),
            *_list_effects_of_units(planned),
            *(change for host in planned.hosts for change in list_proxy_removals(host)),
            *planned.proxy_changes,
            *list_user_changes(planned.cluster, planned.plan, planned.hosts),
            *list_marker_changes(planned.cluster, planned.plan, planned.hosts),
            *list_backup_changes(planned.cluster, planned.hosts),
            *_list_further_changes(planned),
        ]
    )


def _list_firewall_changes(hosts: t.Iterable[HostPlan]) -> t.Iterator[PlannedChange]:
    for host in hosts:
        if host.closed_ports:
            sources: dict[int, list[str]] = {port: [] for port in host.closed_ports.get("ports", ())}
            for rule in host.closed_ports.get("rules", ()):
                sources.setdefault(rule["port"], []).append(rule["source"])
            ports = " and ".join(
                f"{port}/tcp" + (f" to {', '.join(addresses)}" if addresses else "")
                for port, addresses in sources.items()
            )
            zone = f" in the zone {host.closed_ports['zone']}" if host.closed_ports.get("zone") else ""
            description = f"{host.closed_ports['firewall']} opens {ports}{zone}"
            yield PlannedChange("firewall-open", "firewall", (host.desired.host,), description)


def _list_installations(planned: PlannedCluster) -> t.Iterator[PlannedChange]:
    for host in planned.hosts:
        yield from list_installations(host, planned.cluster.observed[host.desired.host])


def _list_effects_of_starts(planned: PlannedCluster) -> t.Iterator[PlannedChange]:
    """Yield the changes in protection and in trusted CAs, which take effect when a server starts."""
    observed = planned.cluster.observed
    for host in planned.hosts:
        if any(own is not None and own.step.starts for own in host.steps):
            yield from list_protection_changes(host.desired, observed[host.desired.host])
            yield from planned.cas.list_changes(host.desired, observed)


def _list_effects_of_units(planned: PlannedCluster) -> t.Iterator[PlannedChange]:
    """Yield the changes in fencing, which take effect when a step writes the unit."""
    for host in planned.hosts:
        if any(own is not None and own.step.writes_configuration for own in host.steps):
            yield from list_fencing_changes(host.desired, planned.cluster.observed[host.desired.host])


def _list_further_changes(planned: PlannedCluster) -> t.Iterator[PlannedChange]:
    """Yield a notice if the run will plan again, unless the plan has a forecast of the upgrade that continues."""
    if any(host.again for host in planned.hosts) and not planned.plan.later:
        description = "after these turns, the run will apply whatever still differs from the inventory"
        yield PlannedChange("further-changes", "further changes", (), description, certain=False)
