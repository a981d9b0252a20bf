# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the members that have no host in the inventory, and decide whether etcd_remove_missing_members removes one.

An inventory may be outdated, and a cloud may list too few machines. Only the other members can therefore show that such
a member is down. The planner, the plays for DNS and the findings all use this module.
"""

from __future__ import annotations

import dataclasses
import enum
import typing as t

from ....module_utils._core.links import CLOSED, UNREACHABLE, UNRESOLVED, ObservedLink
from ....module_utils._core.model import Member, ObservedHost
from ....module_utils._core.version import keeps_promotions
from ..plan import PlanOptions, classify_host
from .data_directory import describe_signs_of_data
from .matching import find_named_members
from .member_list import max_learners
from .roster import Relation, Roster, RosterEntry

_MIN_REMAINING_VOTERS = 3


class Liveness(enum.Enum):
    """What the healthy voters show about a member that the run has not observed."""

    UP = enum.auto()
    DOWN = enum.auto()
    UNKNOWN = enum.auto()


@dataclasses.dataclass(frozen=True)
class MissingMember:
    """A listed member that has no host in the inventory.

    :ivar selector: the value that names only this member in etcd_remove_members.
    """

    member: Member
    liveness: Liveness
    selector: str

    def __str__(self) -> str:
        return f"{self.member.label} ({self.member.id}, {', '.join(self.member.peer_urls)})"


def find_missing_members(roster: Roster) -> list[MissingMember]:
    """Return the members without a host. The result is empty without a quorum, or if an absent host may have one."""
    if not roster.member_list.is_current or roster.has_unmatched_absent_host:
        return []
    return list_unmatched_members(roster)


def list_unmatched_members(roster: Roster) -> list[MissingMember]:
    """Return the members that match no host, although they may be on absent hosts under other names."""
    names = [name for entry in roster.entries for name in {entry.name, entry.member.name if entry.member else ""}]
    return [
        MissingMember(
            member,
            _judge_liveness(roster, member),
            member.name if member.name and names.count(member.name) == 1 else member.id,
        )
        for member in roster.members_without_host
    ]


def choose_member_to_remove(roster: Roster, options: PlanOptions) -> Member | None:
    """Return the member that etcd_remove_missing_members removes, or ``None``."""
    candidates = find_missing_members(roster) if options.remove_missing_members else []
    removable = (
        missing.member
        for missing in candidates
        if not _is_named(missing.member, options) and not any(list_removal_obstacles(roster, missing, options))
    )
    return next(removable, None)


def list_removal_obstacles(roster: Roster, missing: MissingMember, options: PlanOptions) -> t.Iterator[str]:
    """Yield a clause for each reason why etcd_remove_missing_members does not remove a member."""
    member = missing.member
    if options.datacenter:
        yield "a host has etcd_datacenter"
    if missing.liveness is not Liveness.DOWN:
        yield "it is not known to be down"
    elif any(link.fault not in (CLOSED, UNREACHABLE, UNRESOLVED) for link in _list_links_to(roster, member)):
        yield "a server answers at its peer URL"
    yield from (f"{entry.host} was not observed" for entry in roster.entries if entry.relation is Relation.ABSENT)
    other_voters = [entry for entry in roster.voters if entry.member != member]
    for entry in other_voters:
        if entry.relation is not Relation.ABSENT and not _is_healthy(entry):
            yield f"{entry.label} is not known to be healthy"
    has_joining_host = _has_joining_empty_host(roster, member, options)
    if member.is_learner:
        if not (has_joining_host and _has_no_room_for_learner(roster, options)):
            yield "it is a learner that keeps no empty host from joining"
    elif not has_joining_host and sum(_stays(entry, options) for entry in other_voters) < _MIN_REMAINING_VOTERS:
        yield f"no empty host joins, and fewer than {_MIN_REMAINING_VOTERS} voters would remain"


def _judge_liveness(roster: Roster, member: Member) -> Liveness:
    """Combine the leader's open connections with the new connections of all healthy voters.

    The leader decides that a member is down, because another server may have taken over the member's address. But the
    leader keeps its connection to a dead machine for some seconds, so failed new connections cast doubt on it.
    """
    answers = [host.local for host in _list_healthy_voters(roster) if host.local is not None]
    if not member.started or any(member.id in local.silent_peers for local in answers):
        return Liveness.DOWN
    statuses = [local.status for local in answers if local.status and local.members and not local.silent_peers_unknown]
    links = _list_links_to(roster, member)
    if any(link.is_accepted for link in links) or any(status.leader_id == member.id for status in statuses):
        return Liveness.UP
    if any(status.leader_id == status.member_id for status in statuses):
        return Liveness.UNKNOWN if links else Liveness.UP
    return Liveness.DOWN if links and all(link.fault in (CLOSED, UNREACHABLE) for link in links) else Liveness.UNKNOWN


def _list_healthy_voters(roster: Roster) -> list[ObservedHost]:
    return [entry.observed for entry in roster.voters if entry.observed is not None and _is_healthy(entry)]


def _list_links_to(roster: Roster, member: Member) -> list[ObservedLink]:
    return [link for host in _list_healthy_voters(roster) for link in host.links if link.member_id == member.id]


def _is_healthy(entry: RosterEntry) -> bool:
    local = entry.observed.local if entry.observed is not None else None
    return entry.relation is Relation.SAME and local is not None and local.healthy


def _is_named(member: Member, options: PlanOptions) -> bool:
    return bool(find_named_members([member], options.remove))


def _stays(entry: RosterEntry, options: PlanOptions) -> bool:
    """Return whether etcd_remove_members names neither an entry's host nor its member."""
    return entry.name not in options.remove and not (entry.member and _is_named(entry.member, options))


def _has_joining_empty_host(roster: Roster, removed: Member, options: PlanOptions) -> bool:
    """Return whether a host without any sign of data joins once a member is removed, instead of running a proxy."""
    staying = [entry for entry in roster.entries if entry.member != removed and _stays(entry, options)]
    blank = [
        entry.observed
        for entry in staying
        if entry.member is None and entry.observed is not None and classify_host(entry.observed) == "blank"
    ]
    vacancies = max(options.size - (len(staying) - len(blank)), 0) if options.size else len(blank)
    return any(map(_is_empty, blank[:vacancies]))


def _is_empty(observed: ObservedHost) -> bool:
    data = observed.data
    has_files = data.state not in ("absent", "empty") or data.problem or data.other_files
    return observed.process is None and not has_files and not any(describe_signs_of_data(data))


def _has_no_room_for_learner(roster: Roster, options: PlanOptions) -> bool:
    """Return whether new members join as learners, and the learners without a host use up etcd's limit."""
    voters = _list_healthy_voters(roster)
    learners = [member for member in roster.members_without_host if member.is_learner]
    limit = min((max_learners(host.running) for host in voters), default=1)
    adds_learners = all(keeps_promotions(host.version) for host in voters if host.version is not None)
    return adds_learners and sum(not _is_named(learner, options) for learner in learners) >= limit
