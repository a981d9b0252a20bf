# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the frozen view of one cluster that every function of the planner reads."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.model import Alarm, Desired, Member, ObservedHost, Status, reported_leader_id
from ...module_utils._core.settings.server_settings import ServerSettings
from .plan import AbsentHost, PlanOptions, RemovalTargets, find_restart_changes


@dataclasses.dataclass(frozen=True)
class ClusterView:
    """The desired and the observed state of one cluster.

    The first four fields are the input of the planner. Early stages return a copy with the other fields filled in, and
    with ``desired`` narrowed down to the hosts that are to be members.

    :ivar cluster_id: etcd's ID of the cluster; empty if it is unknown.
    :ivar members: the linearizable member list; ``None`` without a quorum.
    :ivar proxies: the hosts that run a proxy instead of a member.
    :ivar unused: the hosts on which a package has started an etcd that was never written to.
    :ivar split_off: the hosts that leave another cluster that has the same ID as this cluster.
    :ivar kept_names: the current names, by host, of members that are only renamed in a later run. ``desired`` has
        these names, too.
    :ivar future_names: the names, by host, that these members get in the later run.
    :ivar targets: what etcd_remove_members refers to.
    """

    desired: tuple[Desired, ...]
    observed: t.Mapping[str, ObservedHost]
    absent: tuple[AbsentHost, ...]
    options: PlanOptions
    cluster_id: str = ""
    members: tuple[Member, ...] | None = None
    proxies: tuple[str, ...] = ()
    unused: tuple[str, ...] = ()
    split_off: tuple[str, ...] = ()
    kept_names: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    future_names: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    targets: RemovalTargets = dataclasses.field(default_factory=RemovalTargets)

    @property
    def known_members(self) -> tuple[Member, ...]:
        """The member list, which is empty without a quorum."""
        return self.members or ()

    def with_desired(self, desired: t.Iterable[Desired]) -> ClusterView:
        """Return a view with these desired members."""
        return dataclasses.replace(self, desired=tuple(desired))

    def with_observed(self, changed: t.Mapping[str, ObservedHost]) -> ClusterView:
        """Return a view in which the observations of some hosts are replaced."""
        return dataclasses.replace(self, observed={**self.observed, **changed})

    def get_desired(self, host: str) -> Desired:
        """Return the desired member of a host. The host must be in ``desired``, or ``StopIteration`` is raised."""
        return next(desired for desired in self.desired if desired.host == host)

    def is_healthy(self, host: str) -> bool:
        """Return whether the server on a host is known to be healthy."""
        local = self.observed[host].local
        return local is not None and local.healthy

    def needs_restart(self, desired: Desired) -> bool:
        """Return whether a running server differs from the desired server."""
        return bool(find_restart_changes(desired, self.observed[desired.host]))

    def configured_peer_urls(self, host: str) -> tuple[str, ...]:
        """Return the ``ETCD_INITIAL_ADVERTISE_PEER_URLS`` in a host's environment file, or an empty tuple."""
        return ServerSettings(self.observed[host].files.environment or {}).peer_urls

    def bootstrap_settings(self, host: str) -> dict[str, str]:
        """Return the content of a host's ``bootstrap.env``, or ``{}`` if there is no such file.

        The file only exists until the member has joined.
        """
        return self.observed[host].files.bootstrap or {}

    def leader_id(self) -> str:
        """Return the member ID of the leader, or an empty string if it is unknown."""
        answers = [self.observed[desired.host].local for desired in self.desired]
        return reported_leader_id(local.status for local in answers if local is not None and local.status is not None)

    def silent_member_ids(self) -> frozenset[str]:
        """Return the IDs of the members that the leader cannot reach, if the leader was observed."""
        return frozenset(peer for host in self.observed.values() if host.local for peer in host.local.silent_peers)

    def alarms(self) -> set[Alarm]:
        """Return the alarms that any server reports."""
        return {alarm for host in self.observed.values() if host.local is not None for alarm in host.local.alarms}

    def healthy_voters(self) -> list[tuple[Desired, Status]]:
        """Return the desired members that are healthy voters, each with its status."""
        voters = []
        for desired in self.desired:
            local = self.observed[desired.host].local
            if local is not None and local.healthy and local.status is not None and not local.status.is_learner:
                voters.append((desired, local.status))
        return voters

    def choose_follower(self, voters: t.Sequence[tuple[Desired, Status]], preferred: str = "") -> str:
        """Return a host from the non-empty ``voters``: the preferred host, or else a follower, or else the leader."""
        leader = self.leader_id()
        return min(voters, key=lambda pair: (pair[0].host != preferred, pair[1].member_id == leader))[0].host
