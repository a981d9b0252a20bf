# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide the next change towards a member's desired state.

A temporary obstacle yields the change ``wait``, and a permanent obstacle raises ``Refused``. This module does no I/O
and does not read the clock.
"""

from __future__ import annotations

import dataclasses
import typing as t

from .._core.errors import InvalidInput, Refused
from .._core.model import Member, dataclass_from_mapping
from .._core.version import MIN_VERSION_FOR_PROMOTION, Version, keeps_promotions
from .._module_support.argspec import parse_id
from .health import ClusterHealth, MemberHealth, choose_leader
from .quorum import evaluate_quorum_gate, quorum


@dataclasses.dataclass(frozen=True)
class DesiredMember:
    """The desired state of one member: ``learner``, ``voter`` or ``absent``.

    If ``id`` is set, it identifies the member, and ``peer_urls`` are its new peer URLs. Otherwise the member is
    identified by its exact peer URLs or, without any, by its ``name``. With ``unless_healthy``, the member is not
    removed while its server is healthy. With ``unreachable_for``, it is only removed after the other voters have not
    reached it for that many seconds.
    """

    state: str
    peer_urls: tuple[str, ...] = ()
    id: str = ""
    allow_downtime: bool = False
    unless_healthy: bool = False
    name: str = ""
    unreachable_for: float = 0.0

    @property
    def has_only_name(self) -> bool:
        """Whether nothing but the name identifies the member."""
        return not self.id and not self.peer_urls

    @property
    def label(self) -> str:
        """What identifies the member, for messages."""
        return self.id or ", ".join(self.peer_urls) or self.name


@dataclasses.dataclass(frozen=True)
class MemberChange:
    """The next action for a member.

    :param kind: ``done``, ``wait``, ``add``, ``promote``, ``update``, ``lead`` (transfer leadership) or ``remove``.
    :param member_id: the affected member. For ``lead``, the new leader.
    :param server_id: for ``lead``, the current leader, which must receive the request.
    :param reason: for ``wait``, a sentence that explains the obstacle. ``remedy`` says how to remove it.
    :param then: for ``wait``, the kind of change that is certain to follow, if any.
    """

    kind: str
    member_id: str = ""
    server_id: str = ""
    reason: str = ""
    remedy: str = ""
    then: str = ""


@dataclasses.dataclass(frozen=True)
class Contact:
    """What the other voters have shown about their connections with a member.

    :param connected: the labels of the voters that have just received a message from the member.
    :param unknown: the labels of the voters that are not healthy, or whose connections cannot be read.
    :param watched_seconds: how long the member has been watched.
    """

    connected: tuple[str, ...] = ()
    unknown: tuple[str, ...] = ()
    watched_seconds: float = 0.0


DONE = MemberChange("done")
_NO_CONTACT = Contact()
_START_REMEDY = "Start its server. If the server fails, read its log."


def parse_desired_member(params: t.Mapping[str, t.Any]) -> DesiredMember:
    """Build the desired state from the options of the ``member`` module.

    :raises InvalidInput: the ID is not valid, a URL does not begin with ``http://`` or ``https://``, or nothing
        identifies the member.
    """
    urls = tuple(
        dict.fromkeys(url.strip().rstrip("/") for url in params["peer_urls"] or () if url)
    )  # templates may yield empty strings
    # An ID that a template has left empty must not select the member that has taken over the name.
    has_only_name = params.get("name") and params["id"] is None and params["peer_urls"] is None
    if not params["id"] and not urls and (not has_only_name or params["state"] == "learner"):
        raise InvalidInput(
            "The member is not specified.",
            remedy="Set peer_urls or id. To promote or remove a member by its name, omit both options.",
        )
    for url in urls:
        if not url.startswith(("http://", "https://")):
            raise InvalidInput(f"{url!r} is not a valid peer URL.", remedy="Use http://HOST:PORT or https://HOST:PORT.")
    return dataclass_from_mapping(
        DesiredMember, params, peer_urls=urls, id=parse_id(params["id"], "member") if params["id"] else ""
    )


Entry = t.TypeVar("Entry", Member, MemberHealth)


def find_desired_member(desired: DesiredMember, rows: t.Sequence[Entry]) -> Entry | None:
    """Return the member that ``desired`` identifies, or ``None``.

    :raises Refused: the identifying peer URLs match only partly, or the identifying name is not unique.
    """
    if desired.has_only_name:
        return _find_by_name(desired.name, rows)
    if desired.id:
        return next((row for row in rows if row.id == desired.id), None)
    wanted = set(desired.peer_urls)
    for row in rows:
        if set(row.peer_urls) == wanted:
            return row
    for row in rows:
        if wanted & set(row.peer_urls):
            raise Refused(
                f"{row.label} has the peer URLs {', '.join(row.peer_urls)}, which only partly match {desired.label}.",
                remedy=f"To change this member, set id to {row.id}.",
            )
    return None


def _find_by_name(name: str, rows: t.Sequence[Entry]) -> Entry | None:
    """Return the only member with a name, or ``None`` if no member has the name."""
    named = [row for row in rows if row.name == name]
    if len(named) > 1:
        choices = " or ".join(f"{row.id} ({', '.join(row.peer_urls)})" for row in named)
        raise Refused(f"{len(named)} members have the name {name}.", remedy=f"To choose a member, set id to {choices}.")
    return named[0] if named else None


def decide(
    desired: DesiredMember, now: ClusterHealth, *, confirmed: bool = False, contact: Contact = _NO_CONTACT
) -> MemberChange:
    """Return the next change that brings the member closer to its desired state, or ``done`` or ``wait``.

    :param now: the cluster's health, based on its linearizable member list.
    :param confirmed: the member's server is healthy, and has just reported the member's ID.
    :param contact: only needed with ``unreachable_for``.
    :raises Refused: the desired state cannot be reached, and waiting would not help. For example, a voter cannot be
        demoted, and ``unless_healthy`` forbids the removal of a healthy member.
    """
    member = find_desired_member(desired, now.rows)
    if desired.state == "absent":
        if member is None:
            return DONE
        return _require_member_down(desired, member, contact) or _decide_removal(now, member)
    if member is None:
        return _wait_for_name(desired, now) if desired.has_only_name else _decide_addition(desired, now)
    if desired.peer_urls and set(desired.peer_urls) != set(member.peer_urls):
        return _decide_update(desired, now, member)
    if desired.state == "voter":
        return _decide_promotion(now, member, confirmed=confirmed)
    # A repeated run may find the learner already promoted, which is not an error.
    if member.is_learner or desired.peer_urls:
        return DONE
    raise Refused(
        f"{member.label} is a voter, and etcd cannot demote voters.",
        remedy="Use state voter. To make it a learner, remove it, delete its data and add it again.",
    )


def too_old_to_promote(rows: t.Sequence[MemberHealth]) -> tuple[MemberHealth, ...]:
    """Return the members whose version is known and forgets the promotion of a learner."""
    versions = ((row, Version.parse_or_none(row.version)) for row in rows)
    return tuple(row for row, version in versions if version is not None and not keeps_promotions(version))


def awaits_second_voter(desired: DesiredMember, members: t.Sequence[Member]) -> bool:
    """Return whether the desired member is the second of two voters, and has never started.

    Such a cluster has no quorum, so its member list cannot change until the member starts.
    """
    voters = [member for member in members if not member.is_learner]
    unstarted_urls = [set(voter.peer_urls) for voter in voters if not voter.started]
    is_addition = desired.state == "voter" and not desired.id
    return is_addition and len(voters) == 2 and unstarted_urls == [set(desired.peer_urls)]


def _wait_for_name(desired: DesiredMember, now: ClusterHealth) -> MemberChange:
    """Return ``wait`` if a member may still publish the desired name, and otherwise raise ``Refused``."""
    nameless = [row for row in now.rows if not row.name]
    if not nameless:
        raise Refused(
            f"The cluster has no member with the name {desired.name}. {_members_text(now)}",
            remedy="Correct the member's name. A new member must first be added with peer_urls, and started.",
        )
    causes = [
        f"The {'learner' if row.is_learner else 'voter'} {row.description} has never started, so it has no name yet."
        for row in nameless
    ]
    return MemberChange(
        "wait",
        reason=" ".join(causes),
        remedy=f"{_START_REMEDY} If {desired.name} is meant to be another member, correct the name.",
    )


def _decide_addition(desired: DesiredMember, now: ClusterHealth) -> MemberChange:
    """Return ``add`` for a missing member, or ``wait`` if too few voters are healthy for another voter.

    A voter is only added directly if a member's version is too old to promote learners safely.
    """
    adds_voters = bool(too_old_to_promote(now.rows))
    if desired.id:
        first = "" if adds_voters else ", and state to learner"
        raise Refused(
            f"The cluster has no member with the ID {desired.id}.",
            remedy=f"{_members_text(now)} To add a member, set only peer_urls{first}.",
        )
    if desired.state == "learner":
        return MemberChange("add")
    if not adds_voters:
        raise Refused(
            f"No member has the peer URLs {desired.label}.",
            remedy="Add it with state learner and start it. State voter then promotes it once it has caught up.",
        )
    voters = [row for row in now.rows if not row.is_learner]
    if len(voters) == 1 and not desired.allow_downtime:
        raise Refused(
            f"With {desired.label} as a second voter, the cluster would have no quorum until that member has started.",
            remedy=f"Upgrade the cluster to {MIN_VERSION_FOR_PROMOTION} or newer, so that the member can join as a "
            "learner. To proceed anyway, set allow_downtime to true.",
        )
    healthy = sum(row.healthy for row in voters)
    needed = quorum(len(voters) + 1)
    if healthy < needed and len(voters) > 1:
        return MemberChange(
            "wait",
            reason=f"With {desired.label} as another voter, {needed} voters must be healthy, but only {healthy} are.",
            remedy=_unhealthy_voters_remedy(now),
        )
    return MemberChange("add")


def _decide_promotion(now: ClusterHealth, row: MemberHealth, *, confirmed: bool) -> MemberChange:
    """Return ``done`` for a voter, ``promote`` for a ``confirmed`` learner, and ``wait`` for any other learner."""
    if not row.is_learner:
        return DONE
    old = too_old_to_promote(now.rows)
    if old:
        raise Refused(
            f"These versions cannot promote learners safely, as they may lose the promotion: {versions_text(old)}.",
            remedy=f"Upgrade every member to {MIN_VERSION_FOR_PROMOTION} or newer first, or remove {row.label} and "
            "add it as a voter.",
        )
    if confirmed:
        return MemberChange("promote", row.id)
    where = ", ".join(row.client_urls)
    if not where:
        reason = f"{row.name or row.description} has not been started yet."
    elif row.healthy:
        reason = f"{where} is healthy, but could not be identified as {row.description}."
    else:
        reason = f"{row.label} does not answer at {where} as a healthy learner."
    if row.endpoint and row.problem and row.problem not in reason:
        reason = f"{reason} {row.problem}"
    return MemberChange(
        "wait",
        row.id,
        reason=reason,
        remedy=f"{_START_REMEDY} As a voter that is down, the member would reduce the cluster's fault tolerance.",
        then="promote",
    )


def _decide_update(desired: DesiredMember, now: ClusterHealth, member: MemberHealth) -> MemberChange:
    """Return ``update`` to change the peer URLs, or ``wait`` until the cluster keeps its quorum without the member."""
    for row in now.rows:
        shared = set(desired.peer_urls) & set(row.peer_urls)
        if row.id != member.id and shared:
            raise Refused(
                f"{row.label} already has the peer URL {min(shared)}.", remedy="Use a different URL for each member."
            )
    if member.is_learner and any(_has_update_promotion_bug(row) for row in now.rows):
        raise Refused(
            f"A change of the peer URLs of the learner {member.label} would make it a voter, because of a bug in these "
            f"versions: {versions_text(now.rows)}.",
            remedy="Change them after it has been promoted, or upgrade to 3.5.31 or 3.6.12 first.",
        )
    healthy = frozenset(row.id for row in now.rows if row.healthy)
    verdict = evaluate_quorum_gate(
        [dataclass_from_mapping(Member, vars(row)) for row in now.rows],
        healthy,
        member.id,
        self_healthy=member.healthy,
        allow_downtime=desired.allow_downtime,
    )
    if verdict.passes:
        return MemberChange("update", member.id)
    return MemberChange(
        "wait",
        member.id,
        reason=f"The cluster could lose its quorum until {member.label} listens on its new peer URLs: "
        f"{verdict.reason}.",
        remedy=(
            f"{_unhealthy_voters_remedy(now)} To proceed anyway, set allow_downtime to true: writes stop until the "
            "member is back."
        ).lstrip(),
    )


def _require_member_down(desired: DesiredMember, member: MemberHealth, contact: Contact) -> MemberChange | None:
    """Return ``wait`` until the conditions ``unless_healthy`` and ``unreachable_for`` allow a removal, then ``None``.

    :raises Refused: the member is up.
    """
    is_healthy = member.healthy and desired.unless_healthy
    if is_healthy or contact.connected:
        sign = f"its server is healthy at {member.endpoint}" if is_healthy else f"{contact.connected[0]} reaches it"
        remedy = (
            "If the member is to stay, add its host to the inventory. Otherwise, stop its server."
            if desired.unreachable_for
            else "Stop that server if it is no longer needed, or name the member with -e etcd_replace_members=NAME."
        )
        raise Refused(f"{member.description} was not removed, since {sign}.", remedy=remedy)
    if contact.unknown:
        return MemberChange(
            "wait",
            member.id,
            reason=f"These voters are not healthy, or do not show their connections: {', '.join(contact.unknown)}.",
            remedy="Start these voters, and check that this host reaches their client URLs.",
        )
    if contact.watched_seconds < desired.unreachable_for:
        reason = f"{member.label} has not been unreachable for {desired.unreachable_for:g} s yet."
        return MemberChange("wait", member.id, reason=reason, remedy="Run again.", then="remove")
    return None


def _decide_removal(now: ClusterHealth, member: MemberHealth) -> MemberChange:
    """Return the next step to remove a member: ``remove``, ``lead`` or ``wait``."""
    if member.is_learner:
        return MemberChange("remove", member.id)
    others = [row for row in now.rows if not row.is_learner and row.id != member.id]
    if not others:
        raise Refused(
            f"{member.label} is the cluster's only voter and cannot be removed.",
            remedy="Add another voter first. To delete the cluster, stop the server and move its data aside.",
        )
    healthy = sum(row.healthy for row in others)
    needed = quorum(len(others))
    if healthy < needed:
        return MemberChange(
            "wait",
            member.id,
            reason=(
                f"Without {member.label} the cluster would have no quorum: {healthy} of the {len(others)} other voters "
                f"are healthy, {needed} are needed."
            ),
            remedy=_unhealthy_voters_remedy(now, but=member),
        )
    if now.leader is None or now.leader.id != member.id or not member.healthy:
        return MemberChange("remove", member.id)
    try:
        target = t.cast("MemberHealth", choose_leader(now, away_from=member.id))
    except Refused as error:
        return MemberChange("wait", member.id, reason=error.message, remedy=error.remedy)
    return MemberChange("lead", target.id, server_id=member.id)


def explain_temporary_rejection(reason: str, desired: DesiredMember, now: ClusterHealth) -> tuple[str, str] | None:
    """Return an explanation and a remedy for a temporary rejection by etcd, or ``None`` for a permanent rejection.

    :param reason: etcd's own message.
    """
    if "unhealthy cluster" in reason:
        return (
            "etcd only changes the membership once its servers have been connected to each other for 5 s.",
            _unhealthy_voters_remedy(now) or "Check that the servers can reach each other at their peer URLs.",
        )
    if "too many learner" in reason:
        learners = ", ".join(row.description for row in now.rows if row.is_learner) or "unknown"
        return (
            f"The cluster has the maximum number of learners: {learners}.",
            "Promote or remove a learner first, or raise max-learners on every member (3.6 and newer).",
        )
    if "in sync with leader" in reason:
        return (
            f"{desired.label} has not caught up with the leader yet.",
            "Raise wait_timeout, and check its network and disk.",
        )
    if any(fragment in reason for fragment in _STALE_VIEW_ERRORS):
        return f"The cluster has changed in the meantime: {reason}.", "Run again."
    return None


_STALE_VIEW_ERRORS = (
    "Peer URLs already exist",
    "bad leader transferee",
    "can only promote a learner member",
    "member ID already exist",
    "member not found",
    "not enough started members",
    "not leader",
)


def promotes_updated_learners(version: Version) -> bool:
    """Return whether an etcd release has the bug that promotes a learner whose peer URLs change."""
    return version < Version(3, 5, 31) or Version(3, 6, 0) <= version < Version(3, 6, 12)


def _has_update_promotion_bug(row: MemberHealth) -> bool:
    """Return whether the member is known to run a release that promotes a learner whose peer URLs change."""
    version = Version.parse_or_none(row.version)
    return version is not None and promotes_updated_learners(version)


def versions_text(rows: t.Sequence[MemberHealth]) -> str:
    """List the members whose version is known, such as ``n1 with 3.5.9, n2 with 3.5.9``."""
    return ", ".join(f"{row.label} with {row.version}" for row in rows if row.version)


def _members_text(now: ClusterHealth) -> str:
    """Return a sentence that lists the names and IDs of the cluster's members."""
    return f"Its members are: {', '.join(row.description for row in now.rows)}."


def _unhealthy_voters_remedy(now: ClusterHealth, but: MemberHealth | None = None) -> str:
    """Return a remedy that lists the unhealthy voters except ``but``, or an empty string if there are none."""
    down = [row for row in now.rows if not row.healthy and not row.is_learner and (but is None or row.id != but.id)]
    if not down:
        return ""
    listed = ", ".join(f"{row.name} ({row.role})" if row.name else row.description for row in down)
    return f"Start these members first, or remove them if their machines are gone: {listed}."
