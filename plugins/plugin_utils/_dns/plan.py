# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide what the plays for DNS do next. This module does no I/O.

The plays ask for a new plan at each stage, because each stage depends on what the hosts have reported before. The plan
says what is wanted. The guards on the hosts decide whether a change is safe.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.address import parse_ip
from ...module_utils._dns.names.usage import Membership, ResolverReport, RetainedName, RunIntent
from .membership import DesiredNames, compare_membership, list_departed_hosts, list_removed_missing_ids
from .shared_names import choose_shared_names, list_desired_addresses
from .usage import DnsClient, describe_clusters, find_leaving_names

# The stages before the play for the clusters.
RECORDS, RESOLVERS, READY = "records", "resolvers", "ready"
# The stages after that play.
REVIEW, CLEANUP, DONE = "review", "cleanup", "done"


@dataclasses.dataclass(frozen=True)
class HostReport:
    """The latest result of the module ``dnsmasq`` or ``resolv_conf`` on a host, which document these fields."""

    changed: bool = False
    deferred: bool = False
    retained_addresses: tuple[str, ...] = ()
    retained_names: tuple[RetainedName, ...] = ()
    previous_addresses: dict[str, tuple[str, ...]] = dataclasses.field(default_factory=dict)
    outdated_srv: bool = False
    resolver: ResolverReport | None = None


@dataclasses.dataclass(frozen=True)
class Participant:
    """A member's host or a DNS host that can run the next task.

    :ivar state: the value of ``dnsmasq_state``.
    :ivar own_domains: the value of ``dnsmasq_etcd_domains``.
    :ivar own_nameservers: the value of ``dnsmasq_nameservers``, or ``None`` if the inventory does not set it.
    """

    name: str
    is_dns_host: bool = False
    bootstraps_by_dns: bool = False
    manages_resolver: bool = False
    state: str = "present"
    own_domains: tuple[t.Any, ...] = ()
    own_nameservers: tuple[t.Any, ...] | None = None
    report: HostReport = dataclasses.field(default_factory=HostReport)


@dataclasses.dataclass(frozen=True)
class DnsView:
    """What a run knows about the members and the DNS hosts.

    :ivar members: the hosts of the group ``etcd``, including absent hosts.
    :ivar dns_hosts: all DNS hosts, including absent hosts.
    :ivar nameservers: the addresses of the DNS hosts that go on serving.
    :ivar domains: the records of the members, as a value for ``dnsmasq_etcd_domains``.
    :ivar other_records: the lines that the DNS hosts have in ``dnsmasq_records``.
    :ivar changed_hosts: the hosts of the clusters whose plans have had turns.
    :ivar failed_hosts: the hosts on which a task for DNS has failed. Unreachable hosts do not count.
    :ivar absent_names: in a recovery, the names of the members whose hosts are absent.
    :ivar desired_names: the names of the members that bootstrap by DNS, by host.
    :ivar has_wrong_address: whether a DNS host has refused to take a name from a running member.
    :ivar restored_peer_urls: the peer URLs of the verified clusters that have replaced their predecessors.
    """

    participants: tuple[Participant, ...]
    members: tuple[DnsClient, ...] = ()
    dns_hosts: tuple[str, ...] = ()
    nameservers: tuple[str, ...] = ()
    domains: tuple[t.Any, ...] = ()
    other_records: tuple[t.Any, ...] = ()
    changed_hosts: tuple[str, ...] = ()
    failed_hosts: tuple[str, ...] = ()
    absent_names: tuple[str, ...] = ()
    desired_names: t.Mapping[str, DesiredNames] = dataclasses.field(default_factory=dict)
    has_wrong_address: bool = False
    restored_peer_urls: tuple[str, ...] = ()
    is_recovery: bool = False
    is_copy: bool = False
    is_declared_replacement: bool = False
    check_mode: bool = False

    @property
    def servers(self) -> list[Participant]:
        """The participants that are DNS hosts."""
        return [host for host in self.participants if host.is_dns_host]

    @property
    def clients(self) -> list[Participant]:
        """The other participants whose nameservers the collection manages."""
        return [host for host in self.participants if host.manages_resolver and not host.is_dns_host]


@dataclasses.dataclass(frozen=True)
class ResolverPlan:
    """The values of ``dnsmasq_nameservers`` and ``dnsmasq_state`` for a member that is not a DNS host."""

    nameservers: tuple[t.Any, ...]
    state: str


@dataclasses.dataclass(frozen=True)
class DnsPlan:
    """The work of one stage. The module ``dns_plan`` documents the fields as its return values."""

    servers: dict[str, tuple[t.Any, ...]] = dataclasses.field(default_factory=dict)
    clients: dict[str, ResolverPlan] = dataclasses.field(default_factory=dict)
    intent: RunIntent = dataclasses.field(default_factory=RunIntent)
    can_defer: bool = True
    needs_cleanup: bool = False
    hosts_to_observe: tuple[str, ...] = ()
    resolvers_to_read: tuple[str, ...] = ()
    has_records: dict[str, bool] = dataclasses.field(default_factory=dict)
    blocking_hosts: tuple[str, ...] = ()


def plan_dns(stage: str, view: DnsView) -> DnsPlan:
    """Return the work of a stage."""
    planners = {
        RECORDS: _plan_records,
        RESOLVERS: _plan_resolvers,
        READY: _plan_ready,
        REVIEW: _plan_review,
        CLEANUP: _plan_cleanup,
        DONE: _plan_markers,
    }
    if view.is_recovery:
        view = _select_for_recovery(view)
        planners.update({REVIEW: _plan_review_of_recovery, CLEANUP: _plan_records})
    return planners[stage](view)


def collect_previous_addresses(view: DnsView) -> dict[str, list[str]]:
    """Return the IP addresses that names had on any DNS host before a recovery pointed them at other machines."""
    addresses: dict[str, list[str]] = {}
    for host in view.servers:
        for name, reported in host.report.previous_addresses.items():
            addresses[name] = sorted({*addresses.get(name, ()), *filter(parse_ip, reported)})
    return addresses


def _select_for_recovery(view: DnsView) -> DnsView:
    """Leave out the hosts from which DNS would be removed, and all hosts if no recovered member needs DNS."""
    members = {member.name for member in view.members}
    is_needed = any(
        host.bootstraps_by_dns or host.manages_resolver for host in view.participants if host.name in members
    )
    staying = tuple(host for host in view.participants if _plan_resolver(host, view).state != "absent")
    return dataclasses.replace(view, participants=staying if is_needed else ())


def _plan_records(view: DnsView) -> DnsPlan:
    """Plan the records of all DNS hosts."""
    undesired = _list_used_names(view).difference(list_desired_addresses(view.domains))
    awaited = undesired if len(view.servers) > 1 and not view.is_recovery else ()
    return DnsPlan(
        servers={host.name: _list_domains(host, view) for host in view.servers},
        intent=dataclasses.replace(_describe_intent(view), awaited_names=tuple(sorted(awaited))),
    )


def _plan_resolvers(view: DnsView) -> DnsPlan:
    """Give each DNS host the names that other DNS hosts retain, and point the members to the DNS hosts."""
    if view.failed_hosts and (view.is_recovery or view.has_wrong_address or not view.servers):
        return DnsPlan(blocking_hosts=view.failed_hosts)
    reported = [retained for host in view.servers for retained in host.report.retained_names]
    shared = choose_shared_names(reported, view.domains, _list_used_names(view))
    names = {retained.name for retained in shared}
    lacking = [host for host in view.servers if names.difference(own.name for own in host.report.retained_names)]
    resolvers = {host.name: _plan_resolver(host, view) for host in view.clients}
    # A host that is only cleaned up must not begin to depend on the DNS hosts, because no later run updates that host.
    departed = () if view.is_recovery else list_departed_hosts(view.members, view.desired_names)
    return DnsPlan(
        servers={host.name: _list_domains(host, view) for host in lacking if host.state != "absent"},
        clients={host: each for host, each in resolvers.items() if host not in departed or each.state == "absent"},
        intent=dataclasses.replace(_describe_intent(view), retained_names=shared),
        needs_cleanup=_needs_cleanup(view),
        # Only the cleanup removes a marker, because its play selects the hosts by their markers.
        has_records={host: True for host, has_records in _plan_markers(view).has_records.items() if has_records},
    )


def _plan_ready(view: DnsView) -> DnsPlan:
    """End the run if no member could use the DNS hosts, or if a recovery would leave out a host that has failed."""
    has_failed_client = not set(view.failed_hosts) <= set(view.dns_hosts)
    is_blocked = view.is_recovery or (has_failed_client and all(host.is_dns_host for host in view.participants))
    return DnsPlan(blocking_hosts=view.failed_hosts if is_blocked else (), needs_cleanup=_needs_cleanup(view))


def _plan_review(view: DnsView) -> DnsPlan:
    """Decide whether the run has to clean up, and which members must be observed again first."""
    has_deferred = any(host.report.deferred for host in view.participants)
    changed = [host for host in view.participants if host.name in view.changed_hosts]
    return DnsPlan(
        needs_cleanup=_needs_cleanup(view),
        hosts_to_observe=tuple(host.name for host in changed if host.bootstraps_by_dns or has_deferred),
    )


def _needs_cleanup(view: DnsView) -> bool:
    """Return whether a removal was deferred, a cluster has changed, or a DNS host has lost its last records."""
    has_deferred = any(host.report.deferred for host in view.participants)
    return has_deferred or bool(view.changed_hosts) or not all(_plan_markers(view).has_records.values())


def _plan_review_of_recovery(view: DnsView) -> DnsPlan:
    """Decide whether the SRV records must follow a restored cluster."""
    return DnsPlan(needs_cleanup=bool(view.restored_peer_urls and view.servers))


def _plan_cleanup(view: DnsView) -> DnsPlan:
    """Plan the deferred removals, and the SRV records for the present members and their schemes."""
    reports = [host.report for host in view.participants]
    removes_nameserver = len(view.nameservers) < len(view.dns_hosts) or any(
        host.state == "absent" or host.report.retained_addresses for host in view.participants
    )
    reads_resolvers = removes_nameserver and any(report.deferred for report in reports)
    has_changes = bool(view.changed_hosts) or any(report.changed and not report.deferred for report in reports)
    servers = [host for host in view.servers if host.report.deferred or view.changed_hosts]
    return DnsPlan(
        servers={host.name: _list_domains(host, view) for host in servers},
        clients={host.name: _plan_resolver(host, view) for host in view.clients if host.report.deferred},
        intent=RunIntent(membership=_compare_membership(view)),
        resolvers_to_read=tuple(member.name for member in view.members if reads_resolvers),
        # Check mode has not made the changes that a removal waits for, so the removal must not fail there.
        can_defer=view.check_mode and has_changes,
    )


def _plan_markers(view: DnsView) -> DnsPlan:
    """Decide for each DNS host whether later runs must visit the host to remove records."""
    has_records = {
        host.name: host.report.deferred or (host.state == "present" and bool(_list_domains(host, view)))
        for host in view.servers
    }
    return DnsPlan(has_records=has_records)


def _plan_resolver(host: Participant, view: DnsView) -> ResolverPlan:
    """Choose a member's nameservers. A member that has no nameserver left returns to its previous nameservers."""
    nameservers = view.nameservers if host.own_nameservers is None else host.own_nameservers
    return ResolverPlan(nameservers, host.state if view.nameservers or nameservers else "absent")


def _describe_intent(view: DnsView) -> RunIntent:
    """Return what the guards must know about the changes to the members."""
    missing_ids = () if view.is_recovery else list_removed_missing_ids(view.members, view.desired_names)
    return RunIntent(
        leaving_names=tuple(sorted(find_leaving_names(view.members, missing_ids))),
        is_recovery=view.is_recovery,
        absent_names=view.absent_names,
        is_copy=view.is_copy,
        is_declared_replacement=view.is_declared_replacement,
        restored_peer_urls=view.restored_peer_urls,
        membership=Membership() if view.is_recovery else _compare_membership(view),
    )


def _compare_membership(view: DnsView) -> Membership:
    """Return where the member lists differ from the inventory."""
    return compare_membership(view.members, view.desired_names, view.changed_hosts if view.check_mode else ())


def _list_domains(host: Participant, view: DnsView) -> tuple[t.Any, ...]:
    """Return all domains that a DNS host serves."""
    return (*host.own_domains, *view.domains)


def _list_used_names(view: DnsView) -> set[str]:
    """Return the names in the members' URLs."""
    return {name for cluster in describe_clusters(view.members) for name in cluster.names}
