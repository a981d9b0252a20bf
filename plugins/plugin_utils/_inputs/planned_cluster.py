# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define a cluster whose turns are planned, from which each subject derives its tasks. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._client.login_security import choose_member_urls
from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.address import unreachable_reason, url_host
from ...module_utils._core.model import Desired, Member, ObservedHost
from .._desired.member import client_tls_options
from .._desired.variables import MemberSpec, connect_options
from .._planner.plan import HostPlan, Plan
from .._planner.planned_changes import PlannedChange
from .cluster import Cluster

# Takes a host and its plan as plain data, and returns the unit of the host's proxy, or ``None`` if that is unknown.
RenderUnit = t.Callable[[str, t.Mapping[str, t.Any]], str | None]


class Members(t.NamedTuple):
    """What the plans of all hosts need to know about the members of their cluster.

    :param desired: the desired members, by host.
    :param listed: the members that servers with a quorum list.
    """

    desired: t.Mapping[str, Desired]
    listed: tuple[Member, ...]

    def peer_url(self, host: str) -> str:
        """Return the first desired peer URL of a host's member."""
        return self.desired[host].peer_urls[0]


def collect_members(cluster: Cluster, desired: t.Iterable[Desired]) -> Members:
    """Combine the desired members of a cluster with the members that its servers with a quorum list."""
    listed = listed_members(cluster.observed.values(), with_quorum=True)
    return Members({member.host: member for member in desired}, listed)


@dataclasses.dataclass(frozen=True)
class HostTask:
    """What one host does in a task besides the turns.

    :ivar options: the values for the role's task file.
    :ivar changes: what the plan announces.
    :ivar phrases: the work that the summary lists, with ``{}`` in the place of the host.
    :ivar required_hosts: the hosts after whose failure the task is skipped.
    """

    host: str
    options: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)
    changes: tuple[PlannedChange, ...] = ()
    phrases: tuple[str, ...] = ()
    required_hosts: tuple[str, ...] = ()


@dataclasses.dataclass(frozen=True)
class PlannedCluster:
    """A cluster with its plan.

    :ivar hosts: each host's plan with its turns, but without its other tasks.
    :ivar has_later_stages: whether an upgrade or a TLS change needs another plan.
    :ivar has_remaining_steps: whether the cluster is planned again directly after its turns.
    :ivar now: the controller's Unix time.
    :ivar tasks: the tasks that are planned so far, by name.
    """

    cluster: Cluster
    plan: Plan
    members: Members
    hosts: t.Sequence[HostPlan]
    has_later_stages: bool = False
    has_remaining_steps: bool = False
    check_mode: bool = False
    now: float = 0.0
    render_proxy_unit: RenderUnit = lambda _host, _plan: None
    tasks: t.Mapping[str, t.Sequence[HostTask]] = dataclasses.field(default_factory=dict)

    def list_hosts(self) -> t.Iterator[tuple[MemberSpec, ObservedHost, HostPlan]]:
        """Yield the variables, the observation and the plan of each host."""
        specs = {spec.host: spec for spec in self.cluster.specs}
        for plan in self.hosts:
            yield specs[plan.desired.host], self.cluster.observed[plan.desired.host], plan

    @property
    def staying(self) -> list[MemberSpec]:
        """The hosts that have a member after the plan."""
        return [spec for spec in self.cluster.specs if spec.host not in self.plan.proxies and not spec.is_leaving]


def list_other_voters_client_urls(
    desired: Desired, cluster_plan: Plan, cluster: Cluster, members: Members, *, leaving: t.Container[str] = ()
) -> list[str]:
    """Return the client URLs of the other voters without duplicates: first the desired URLs, then the listed URLs.

    The member list also covers the voters on absent hosts.

    :param leaving: the names of members to leave out. A listed member may also be given by its ID.
    """
    alone = len({spec.machine for spec in cluster.specs}) <= 1
    desired_urls = [
        url
        for spec in cluster.specs
        if spec.host not in (desired.host, *cluster_plan.proxies) and spec.name not in leaving and not spec.stands_by
        for url in members.desired[spec.host].client_urls
    ]
    task_urls = [*desired.client_urls, *desired_urls]
    names = {*(spec.name for spec in cluster.specs), *(host.name for host in cluster.absent)}
    ids = {observed.data.member_id for observed in cluster.observed.values()}
    listed = [
        url
        for member in members.listed
        if not member.is_learner and member.name not in leaving and member.id not in leaving
        for url in choose_member_urls(
            member.client_urls, task_urls, is_in_inventory=member.name in names or member.id in ids
        )
    ]
    usable = [url for url in listed if not unreachable_reason(url_host(url), alone=alone)]
    return [url for url in dict.fromkeys([*desired_urls, *usable]) if url not in desired.client_urls]


def login_options(spec: MemberSpec, desired: Desired) -> dict[str, str]:
    """Return the files with which a host connects to its cluster, by module option."""
    return {**client_tls_options(desired), **connect_options(vars(spec))}
