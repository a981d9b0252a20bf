# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which host of the inventory has which member. The planner and all reports read the result."""

from __future__ import annotations

import dataclasses
import enum
import typing as t

from ....module_utils._core.address import split_http_url, url_host
from ....module_utils._core.links import CLOSED, UNREACHABLE
from ....module_utils._core.model import Member, ObservedHost
from ....module_utils._core.settings.environment import STANDS_BY
from ....module_utils._core.settings.server_settings import ServerSettings
from ..._desired.variables import observed_cluster_id
from ..plan import classify_host
from .member_list import ListSource, MemberList, find_member_list

# Why a host is absent, in words that follow the host's name.
IS_EXCLUDED = "was excluded from this run"
IS_IN_OTHER_BATCH = "is in another batch of this run"
IS_UNREACHABLE = "is unreachable"
HAS_FAILED_EARLIER = "failed in an earlier task"
HAS_FAILED_OBSERVATION = "could not be observed"


class Relation(enum.Enum):
    """How a host and its data belong to the cluster."""

    SAME = "the host has the data of a member"
    BLANK = "the host has no data"
    REMOVED = "the host has the data of a member that was removed from this cluster"
    FOREIGN = "the host has the data of another cluster, or a copy of another host's data"
    ABSENT = "the host was not observed"
    WITHOUT_HOST = "the member has no host in the inventory"


@dataclasses.dataclass(frozen=True)
class InventoryHost:
    """A host of the inventory, with its observation or the reason for its absence.

    :ivar name: the name that the host's member is to have in this run.
    :ivar peer_urls: the desired peer URLs, which only the planner knows.
    :ivar peer_address: the desired address and peer port, which a report has in place of the URLs.
    :ivar future_name: the member's name after a postponed rename.
    """

    host: str
    name: str
    observed: ObservedHost | None = None
    absence: str = ""
    peer_urls: tuple[str, ...] = ()
    peer_address: tuple[str, int] | None = None
    future_name: str = ""

    @property
    def member_id(self) -> str:
        """The ID of the host's member, or an empty string if the ID is unknown."""
        return self.observed.member_id if self.observed is not None else ""

    @property
    def is_healthy(self) -> bool:
        """Whether the host's server is known to be healthy."""
        return self.observed is not None and self.observed.local is not None and self.observed.local.healthy

    def is_desired_at(self, member: Member) -> bool:
        """Return whether the inventory gives this host the member's peer URLs."""
        if self.peer_urls:
            return set(member.peer_urls) == set(self.peer_urls)
        urls = filter(None, map(split_http_url, member.peer_urls))
        return self.peer_address in [(url.hostname, url.port) for url in urls]

    def is_configured_at(self, member: Member) -> bool:
        """Return whether the host's environment file has the member's peer URLs."""
        environment = self.observed.files.environment if self.observed is not None else None
        return bool(member.peer_urls) and set(member.peer_urls) == set(ServerSettings(environment or {}).peer_urls)


@dataclasses.dataclass(frozen=True)
class RosterEntry:
    """A host with its member, a host without a member, or a member without a host.

    :ivar label: a name that is unique in the roster: the host, or else the member's name or ID.
    :ivar name: the member name in the inventory, or the label of a member without a host.
    :ivar member: the member that is listed for the host, even if the host lacks that member's data.
    :ivar counts_as_member: whether the entry has a member, or may have a member that an outdated list lacks.
    :ivar may_run_elsewhere: whether the member may run on another machine, so that this host does not show its state.
    """

    label: str
    name: str
    relation: Relation
    member: Member | None
    host: str = ""
    observed: ObservedHost | None = None
    absence: str = ""
    counts_as_member: bool = True
    may_run_elsewhere: bool = False

    @property
    def is_learner(self) -> bool:
        """Whether the member is known to have no vote."""
        local = self.observed.local if self.observed is not None and self.relation is Relation.SAME else None
        if local is not None and local.status is not None:
            return local.status.is_learner
        if self.member is not None and (self.member.is_learner or self.member.started):
            return self.member.is_learner
        return self.observed is not None and bool((self.observed.environment or {}).get(STANDS_BY))


@dataclasses.dataclass(frozen=True)
class Roster:
    """The hosts of a cluster in their given order, followed by the members without a host."""

    member_list: MemberList
    entries: tuple[RosterEntry, ...]

    @property
    def members_of_observed_hosts(self) -> dict[str, Member]:
        """The members by host. Two hosts share a member if a disk was copied, and the original is unknown."""
        return {entry.host: entry.member for entry in self.entries if entry.observed and entry.member}

    @property
    def members_without_host(self) -> list[Member]:
        """The members that belong neither to an observed host nor to an absent host."""
        return [entry.member for entry in self.entries if entry.member and not entry.host]

    @property
    def voters(self) -> list[RosterEntry]:
        """The entries that count for the quorum. An observed host that the list lacks may have been removed."""
        members = [entry for entry in self.entries if entry.counts_as_member and not entry.is_learner]
        return [entry for entry in members if entry.member or not entry.observed or not self.member_list.members]

    @property
    def may_lack_members(self) -> bool:
        """Whether only absent hosts can list the members, which may include members outside the inventory."""
        return not self.member_list.members and any(entry.relation is Relation.ABSENT for entry in self.entries)

    @property
    def has_unmatched_absent_host(self) -> bool:
        """Whether an absent host matches no member, and so may have any of the members without a host."""
        return any(entry.relation is Relation.ABSENT and entry.member is None for entry in self.entries)

    def get_entry(self, host: str) -> RosterEntry:
        """Return the entry of a host, which must be in the roster."""
        return next(entry for entry in self.entries if entry.host == host)

    def find_member_entry(self, member_id: str) -> RosterEntry | None:
        """Return the entry of a listed member, or ``None``."""
        return next((entry for entry in self.entries if entry.member and entry.member.id == member_id), None)


def build_roster(
    hosts: t.Sequence[InventoryHost],
    member_list: MemberList | None = None,
    *,
    remove: t.Collection[str] = (),
    replace: t.Collection[str] = (),
) -> Roster:
    """Match the hosts of a cluster to its members.

    :param member_list: by default, the most reliable list in the observations.
    :param remove: the names and IDs in etcd_remove_members.
    :param replace: the names in etcd_replace_members.
    """
    if member_list is None:
        staying_first = sorted(hosts, key=lambda host: host.name in replace)
        member_list = find_member_list([host.observed for host in staying_first if host.observed is not None])
    matched = _match_hosts(hosts, member_list.members, remove, replace)
    without_host = [member for member in member_list.members if member not in matched.values()]
    absent_count = sum(host.observed is None and host.host not in matched for host in hosts)
    # A WAL has no names, so it cannot tell which members the absent hosts have.
    are_on_absent_hosts = member_list.source is ListSource.WAL and len(without_host) <= absent_count
    down_ids = _find_unreached_member_ids(hosts)
    entries = []
    for host in hosts:
        member = matched.get(host.host)
        relation = _find_relation(host, member, member_list)
        may_be_member = are_on_absent_hosts if host.observed is None else _may_be_member(host, relation, member_list)
        entry = RosterEntry(
            host.host,
            host.name,
            relation,
            member,
            host.host,
            host.observed,
            host.absence,
            counts_as_member=member is not None or may_be_member,
            may_run_elsewhere=member is not None
            and member.id not in down_ids
            and _may_run_elsewhere(host, relation, member, member_list),
        )
        entries.append(entry)
    labels = [*(host.host for host in hosts), *(member.label for member in without_host)]
    for member in () if are_on_absent_hosts else without_host:
        label = member.label if labels.count(member.label) == 1 else f"{member.label} ({member.id})"
        entries.append(RosterEntry(label, member.label, Relation.WITHOUT_HOST, member))
    return Roster(member_list, tuple(entries))


def find_host_with_original_data(hosts: t.Iterable[InventoryHost], member: Member, replace: t.Container[str]) -> str:
    """Return the host that has the original of a member's data, or an empty string if that is unknown."""
    holders = [host for host in hosts if host.observed is not None and host.observed.data.member_id == member.id]
    homes = [holder for holder in holders if holder.is_desired_at(member)]
    if len(holders) > 1:
        unnamed = [holder for holder in holders if (holder.future_name or holder.name) not in replace]
        homes += [holder for holder in holders if holder.is_healthy] or (unnamed if len(unnamed) == 1 else [])
    return homes[0].host if homes else ""


def _match_hosts(
    hosts: t.Sequence[InventoryHost], members: t.Sequence[Member], remove: t.Collection[str], replace: t.Collection[str]
) -> dict[str, Member]:
    """Return the members by host: by the ID in the data, and then by ever weaker evidence."""
    matched = {
        host.host: member
        for host in hosts
        for member in members
        if host.member_id == member.id and find_host_with_original_data(hosts, member, replace) in ("", host.host)
    }
    rules: tuple[t.Callable[[InventoryHost, Member], bool], ...] = (
        lambda host, member: host.is_desired_at(member) and not _takes_over_address(host, member, remove),
        lambda host, member: host.observed is not None and member.name == host.name,
        # A member that has never started may have no name.
        lambda host, member: not member.started and host.is_configured_at(member),
        lambda host, member: host.observed is None and member.name == host.name,
    )
    for matches in rules:
        for host in hosts:
            candidates = (member for member in members if member not in matched.values() and matches(host, member))
            member = None if host.host in matched else next(candidates, None)
            if member is not None:
                matched[host.host] = member
    return matched


def _takes_over_address(host: InventoryHost, member: Member, remove: t.Collection[str]) -> bool:
    """Return whether a new machine replaces a member that is named for removal, and so does not inherit the member."""
    is_blank = host.observed is not None and (host.observed.unused or classify_host(host.observed) == "blank")
    is_named = member.id in remove or member.name in remove
    return is_blank and is_named and member.name not in ("", host.name)


def _find_relation(host: InventoryHost, member: Member | None, member_list: MemberList) -> Relation:
    observed = host.observed
    if observed is None:
        return Relation.ABSENT
    cluster_id = observed_cluster_id(observed)
    if cluster_id and member_list.cluster_id not in ("", cluster_id):
        return Relation.FOREIGN
    if member is not None and member.id == host.member_id:
        return Relation.SAME
    if observed.unused or not (observed.data.initialised or observed.process or observed.local):
        return Relation.BLANK
    if any(other.id == host.member_id for other in member_list.members):
        return Relation.FOREIGN
    # A healthy server has joined after the list was read, or is in another cluster with the same ID.
    is_removed = member_list.is_current and cluster_id and not host.is_healthy
    return Relation.REMOVED if is_removed else Relation.SAME


def _may_be_member(host: InventoryHost, relation: Relation, member_list: MemberList) -> bool:
    """Return whether an observed host may have a member, although the list has no member for the host."""
    if member_list.is_current or host.observed is None:
        return relation is Relation.SAME and host.is_healthy
    is_configured = host.observed.files.environment is not None
    return relation is Relation.SAME or (relation is Relation.BLANK and is_configured and not member_list.members)


def _may_run_elsewhere(host: InventoryHost, relation: Relation, member: Member, member_list: MemberList) -> bool:
    """Return whether another machine may have the data that a host lacks. Names can pass to other machines."""
    has_own_data = relation is Relation.SAME and host.member_id in ("", member.id)
    if host.observed is None or has_own_data or host.is_healthy:
        return False
    has_never_started = member_list.is_current and not member.started
    has_address = any(url_host(url) in host.observed.system.addresses for url in member.peer_urls)
    has_lost_data = relation is Relation.BLANK and host.is_configured_at(member)
    return not (has_never_started or has_address or has_lost_data)


def _find_unreached_member_ids(hosts: t.Iterable[InventoryHost]) -> set[str]:
    """Return the IDs of the members that healthy servers have tried to reach, all without success."""
    links = [link for host in hosts if host.observed is not None and host.is_healthy for link in host.observed.links]
    answering = {link.member_id for link in links if link.fault not in (CLOSED, UNREACHABLE)}
    return {link.member_id for link in links} - answering
