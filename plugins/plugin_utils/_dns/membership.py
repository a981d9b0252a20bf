# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the inventory with the clusters' own member lists. This module does no I/O.

The plays for DNS run before the planner can refuse an outdated inventory.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.model import Member, ObservedHost
from ...module_utils._dns.names.usage import Membership, format_peer, names_in_urls, normalize_name, peers_in_urls
from .._planner.hosts.matching import find_named_members
from .._planner.hosts.member_list import ListSource, MemberList, find_member_list
from .._planner.hosts.missing_members import choose_member_to_remove
from .._planner.hosts.roster import InventoryHost, RosterEntry, build_roster
from .._planner.plan import PlanOptions
from .usage import DnsClient, find_agreed_labels, group_by_cluster, select_current_observations


@dataclasses.dataclass(frozen=True)
class DesiredNames:
    """The names that the inventory gives a member that bootstraps by DNS."""

    member: str
    dns: str


def compare_membership(
    hosts: t.Iterable[DnsClient], names: t.Mapping[str, DesiredNames], joining_hosts: t.Container[str] = ()
) -> Membership:
    """Return where the member lists of the clusters that bootstrap by DNS differ from the inventory.

    :param names: the desired names, by host.
    :param joining_hosts: the hosts that count as members, because only check mode has kept them from joining.
    """
    clusters = _list_clusters(hosts, names)
    return Membership(
        unlisted_peers=tuple(peer for cluster in clusters for peer in cluster.list_unlisted_peers(joining_hosts)),
        extra_names=_list_names(member for cluster in clusters for member in cluster.list_extra_members()),
        unconfirmed_names=_list_names(member for cluster in clusters for member in cluster.list_unconfirmed_members()),
    )


def list_departed_hosts(hosts: t.Iterable[DnsClient], names: t.Mapping[str, DesiredNames]) -> list[str]:
    """Return the hosts that ``etcd_remove_members`` names, and that are proven to have no member any more."""
    return [host for cluster in _list_clusters(hosts, names) for host in cluster.list_departed_hosts()]


def list_removed_missing_ids(hosts: t.Iterable[DnsClient], names: t.Mapping[str, DesiredNames]) -> list[str]:
    """Return the IDs of the members that ``etcd_remove_missing_members`` removes."""
    return [
        cluster.removed_missing_member.id for cluster in _list_clusters(hosts, names) if cluster.removed_missing_member
    ]


def _list_clusters(hosts: t.Iterable[DnsClient], names: t.Mapping[str, DesiredNames]) -> list[_Cluster]:
    """Return the clusters that bootstrap by DNS."""
    return [_Cluster(own, names) for own in group_by_cluster(hosts) if all(host.name in names for host in own)]


class _Cluster:
    """The roster of one cluster, as it concerns the SRV records.

    An SRV target that the member list has is always that member's target, whichever host the inventory gives it to.
    """

    def __init__(self, hosts: t.Sequence[DnsClient], names: t.Mapping[str, DesiredNames]) -> None:
        self._hosts = hosts
        self._names = names
        self._observed = select_current_observations(hosts)
        self._list = _choose_member_list(self._observed.values())
        roster = build_roster([_to_inventory_host(host, names[host.name]) for host in hosts], self._list)
        self._members_by_host = {entry.host: entry.member for entry in roster.entries if _may_run_member(entry)}
        labels = find_agreed_labels(hosts, lambda host: (*host.remove, *host.replace))
        options = PlanOptions(
            hosts[0].cluster,
            remove=tuple(find_agreed_labels(hosts, lambda host: host.remove)),
            remove_missing_members=all(host.removes_missing_members for host in hosts),
        )
        self.removed_missing_member = choose_member_to_remove(roster, options)
        leaving = [*find_named_members(self._list.members, labels), self.removed_missing_member]
        self._staying = [member for member in self._list.members if member not in leaving]

    def list_unlisted_peers(self, joining_hosts: t.Container[str]) -> list[str]:
        """Return the SRV targets of the hosts that are proven to have no member."""
        return [
            self._format_peer(host)
            for host in self._hosts
            if self._has_no_member(host)
            if host.name not in joining_hosts or self._names[host.name].member in host.remove
        ]

    def list_departed_hosts(self) -> list[str]:
        """Return the hosts that have no member, and that the run only decommissions."""
        removed = find_agreed_labels(self._hosts, lambda host: host.remove)
        return [
            host.name for host in self._hosts if self._names[host.name].member in removed and self._has_no_member(host)
        ]

    def list_extra_members(self) -> list[Member]:
        """Return the staying members that have no host in the inventory, and are not known to be down."""
        silent_ids = {peer for each in self._observed.values() if each.local for peer in each.local.silent_peers}
        desired_peers = set(map(self._format_peer, self._hosts))
        return [
            member
            for member in self._staying
            if member.started and member.id not in silent_ids and self._list.is_current
            if member not in self._members_by_host.values()
            and desired_peers.isdisjoint(peers_in_urls(member.peer_urls))
        ]

    def list_unconfirmed_members(self) -> list[Member]:
        """Return the staying members that may run on other machines than the observed hosts.

        Without a quorum, even a host that has a member's data may have missed its own replacement.
        """
        confirmed_ids = {observed.member_id for observed in self._observed.values() if self._list.is_current}
        return [member for member in self._staying if member.id not in confirmed_ids]

    def _has_no_member(self, host: DnsClient) -> bool:
        """Return whether the member list proves that a host has no member."""
        listed_peers = peers_in_urls(url for member in self._list.members for url in member.peer_urls)
        is_listed = host.name in self._members_by_host or self._format_peer(host) in listed_peers
        return self._can_judge(host) and not is_listed

    def _can_judge(self, host: DnsClient) -> bool:
        """Return whether the member list is recent enough to prove that a host has no member.

        Without a quorum, a host without data may need its SRV record to complete a bootstrap.
        """
        has_log = host.observed is not None and not host.observed.unused and _read_log_index(host.observed) > 0
        return self._list.is_current or (bool(self._list.members) and has_log)

    def _format_peer(self, host: DnsClient) -> str:
        """Return the desired SRV target of a host."""
        return format_peer(self._names[host.name].dns, host.peer_port)


def _to_inventory_host(host: DnsClient, names: DesiredNames) -> InventoryHost:
    return InventoryHost(
        host.name, names.member, host.observed, peer_address=(normalize_name(names.dns), host.peer_port)
    )


def _may_run_member(entry: RosterEntry) -> bool:
    """Return whether a host has its member's data, or is absent. A new machine only inherits a member in the plan."""
    if entry.member is None or not entry.host:
        return False
    return entry.observed is None or entry.observed.member_id == entry.member.id


def _choose_member_list(observations: t.Collection[ObservedHost]) -> MemberList:
    """Return the members of all quorums, or else the members according to the host with the longest log.

    The roster's own choice could withdraw the SRV records of a member: it lets the first of several clusters decide,
    and prefers a running server to a stopped server with a later member list.
    """
    agreed = listed_members(observations, with_quorum=True)
    if agreed:
        return MemberList(agreed, ListSource.QUORUM)
    return find_member_list(sorted(observations, key=_read_log_index, reverse=True)[:1])


def _read_log_index(observed: ObservedHost) -> int:
    """Return the index of a host's last Raft entry, or 0 if the index is unknown."""
    status = observed.local.status if observed.local is not None else None
    return observed.data.last_index or (status.raft_index if status is not None else 0)


def _list_names(members: t.Iterable[Member]) -> tuple[str, ...]:
    """Return the DNS names in the members' peer URLs."""
    return tuple(sorted(names_in_urls(url for member in members for url in member.peer_urls)))
