# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Assess the health of a cluster, and choose its next leader.

This module does no I/O and does not read the clock.
"""

from __future__ import annotations

import dataclasses
import typing as t

from .._core.errors import InvalidInput, Refused
from .._core.model import Alarm, Member, ObservedEndpoint, ProxyEndpoint, dataclass_from_mapping, reported_leader_id
from .._core.version import Version
from .quorum import MAX_PROMOTION_LAG_ENTRIES, quorum


@dataclasses.dataclass(frozen=True)
class MemberHealth:
    """A member and the state of its endpoint.

    :param role: ``leader``, ``follower``, ``learner``, ``unstarted`` (has never started), ``unreachable``, or
        ``unknown`` (denies access).
    :param lag: how many raft entries the member is behind the leader, or ``None`` if that is unknown. The number is
        approximate, because the servers are not queried at the same time.
    """

    name: str
    id: str
    role: str
    healthy: bool
    is_learner: bool
    endpoint: str
    peer_urls: tuple[str, ...]
    client_urls: tuple[str, ...]
    version: str = ""
    storage_version: str = ""
    db_size: int = 0
    db_size_in_use: int = 0
    raft_index: int = 0
    raft_applied_index: int = 0
    raft_term: int = 0
    lag: int | None = None
    alarms: tuple[str, ...] = ()
    errors: tuple[str, ...] = ()
    problem: str = ""

    @property
    def label(self) -> str:
        """The name for messages, or the ID if the member has no name."""
        return self.name or self.id

    @property
    def description(self) -> str:
        """The name and the ID. A member without a name is easier to recognize by its peer URLs."""
        return f"{self.name} ({self.id})" if self.name else f"{self.id} (at {', '.join(self.peer_urls)})"

    @property
    def unchecked(self) -> bool:
        """Whether the member has been started, but none of the checked endpoints belongs to it."""
        return not self.endpoint and self.role != "unstarted"


@dataclasses.dataclass(frozen=True)
class ClusterHealth:
    """The health of a cluster and its members.

    :param rows: one entry for each member.
    :param has_quorum: a linearizable read has succeeded. This does not show that the cluster can spare a voter: count
        the healthy ``rows`` for that.
    :param healthy: the cluster has quorum and no CORRUPT alarm, and no endpoint belongs to another cluster.
    :param complete: the cluster is healthy, its current member list is known, and every member is healthy.
    :param downgrade: the target version of a downgrade in progress, or an empty string.
    """

    cluster_id: str
    version: str
    leader: MemberHealth | None
    rows: tuple[MemberHealth, ...]
    alarms: tuple[Alarm, ...]
    has_quorum: bool
    healthy: bool
    complete: bool
    problems: tuple[str, ...]
    downgrade: str = ""


class ServersView(t.NamedTuple):
    """The leader and the alarms that the servers of a cluster report.

    ``leader_index`` is the leader's raft index, or ``None`` if the leader's status was not read.
    """

    leader_id: str
    leader_index: int | None
    alarms: tuple[Alarm, ...]


def combine_endpoints(observed: t.Sequence[ObservedEndpoint]) -> ServersView:
    """Combine the responses of a cluster's endpoints into the leader's ID, its raft index, and all distinct alarms."""
    statuses = [endpoint.status for endpoint in observed if endpoint.status is not None]
    leader_id = reported_leader_id(statuses)
    return ServersView(
        leader_id,
        next((status.raft_index for status in statuses if status.member_id == leader_id), None),
        tuple(dict.fromkeys(alarm for endpoint in observed for alarm in endpoint.alarms)),
    )


def assess_health(
    observed: t.Sequence[ObservedEndpoint], members: t.Sequence[Member] | None, linearizable: bool = True
) -> ClusterHealth:
    """Assess the health of a cluster from the responses of its endpoints, with a row for each member and the problems.

    The first endpoint with a status determines the cluster ID. One healthy answer proves a quorum, because a health
    check is a linearizable read.

    :param members: the member list, or ``None`` if it is unknown.
    :param linearizable: false if the member list is one server's own copy, which may be outdated.
    """
    cluster_id = next((endpoint.status.cluster_id for endpoint in observed if endpoint.status is not None), "")
    others = [
        endpoint for endpoint in observed if endpoint.status is not None and endpoint.status.cluster_id != cluster_id
    ]
    own = [endpoint for endpoint in observed if endpoint not in others]
    view = combine_endpoints(own)
    listed = members or ()
    rows = tuple(member_health(member, _find_endpoint(member, listed, own), view) for member in listed)
    # An endpoint without a status may belong to another cluster, unless a member advertises its URL.
    witnesses = [endpoint for endpoint in own if endpoint.status is not None or members is None]
    has_served_read = any(endpoint.healthy for endpoint in witnesses) or any(row.healthy for row in rows)
    # The list is read after the health check, and may show that a new voter has ended the quorum since then.
    started = [row.role != "unstarted" for row in rows if not row.is_learner]
    has_quorum = has_served_read and (members is None or sum(started) >= quorum(len(started)))
    are_members_healthy = bool(rows) and linearizable and all(row.healthy for row in rows)
    healthy = has_quorum and not others and all(alarm.kind != "CORRUPT" for alarm in view.alarms)
    now = ClusterHealth(
        cluster_id=cluster_id,
        version=str(cluster_version(own) or ""),
        leader=next((row for row in rows if row.id == view.leader_id), None),
        rows=rows,
        alarms=view.alarms,
        has_quorum=has_quorum,
        healthy=healthy,
        complete=healthy and all(endpoint.healthy for endpoint in own) and are_members_healthy,
        problems=(),
        downgrade=downgrade_target(own),
    )
    problems = _problems(now, observed, listed=members is not None, linearizable=linearizable)
    return dataclasses.replace(now, problems=tuple(dict.fromkeys(problems)))


def explain_unreachable_voters(now: ClusterHealth, refusal: Refused) -> Refused:
    """Return a refusal for too few healthy voters, corrected if the cause is that this host cannot reach them."""
    problem = _describe_unreachable_voters(now)
    if not problem:
        return refusal
    return Refused(
        f"{refusal.message} {problem}",
        remedy="Make their client URLs reachable from this host, or add other URLs of these members to endpoints.",
    )


def _describe_unreachable_voters(now: ClusterHealth) -> str:
    """Name the unreachable voters if the quorum proves that some of them run, or return an empty string."""
    voters = [row for row in now.rows if not row.is_learner]
    unreachable = [row.label for row in voters if row.role == "unreachable" and not row.unchecked]
    if not (now.has_quorum and unreachable) or len(voters) - len(unreachable) >= quorum(len(voters)):
        return ""
    return f"The cluster has a quorum, but this host cannot reach {', '.join(unreachable)}."


def cluster_version(observed: t.Iterable[ObservedEndpoint]) -> Version | None:
    """Return the highest cluster version that any endpoint reports, or ``None`` if no endpoint reports a version.

    A member that lags may still report an older version.
    """
    reported = [endpoint.versions.cluster for endpoint in observed if endpoint.versions is not None]
    return max(filter(None, map(Version.parse_or_none, reported)), default=None)


def downgrade_target(observed: t.Iterable[ObservedEndpoint]) -> str:
    """Return the target version of a downgrade in progress, or an empty string if there is no downgrade."""
    targets = (endpoint.status.downgrade for endpoint in observed if endpoint.status is not None)
    return next(filter(None, targets), "")


def choose_leader(now: ClusterHealth, *, to: str = "", away_from: str = "") -> MemberHealth | None:
    """Return the member to transfer leadership to, or ``None`` if no transfer is necessary.

    :param to: the name or ID of the desired leader.
    :param away_from: the name or ID of a member that must not be the leader.
    :raises InvalidInput: a named member does not exist or is ambiguous, or the desired leader is a learner.
    :raises Refused: no leader is known, the desired leader is not healthy, or no other voter is healthy.
    """
    if now.leader is None:
        text = " ".join(("The cluster has no known leader.", *now.problems))
        raise Refused(text, remedy="Use client URLs of its voters as endpoints, and start those that are down.")
    if not to and not away_from:  # a template may yield empty strings for both
        return None
    target = _find(now, to) if to else None
    avoided = _find(now, away_from) if away_from else None
    if target is not None and target.id == now.leader.id:
        return None
    if avoided is not None and avoided.id != now.leader.id:
        return None
    if target is not None:
        if target.is_learner:
            raise InvalidInput(f"{target.label} is a learner and cannot lead.", remedy="Choose a voter.")
        if not target.healthy:
            raise Refused(f"{target.label} cannot lead, as it is not healthy: {target.problem or target.role}")
        return target
    successor = choose_successor(now.rows, now.leader.id)
    if successor is None:
        raise Refused(f"No other voter is healthy and could take over from {now.leader.label}.")
    return successor


def choose_successor(
    rows: t.Iterable[MemberHealth],
    leader_id: str,
    *,
    reachable: t.Container[str] = (),
    preferred: t.Container[str] = (),
) -> MemberHealth | None:
    """Return the healthy voter that should take over from the leader, or ``None`` if there is no such voter.

    :param reachable: the IDs of the members that are known to accept peer connections.
    :param preferred: the names of the members to prefer even if they lag, because that saves another transfer.
    """
    candidates = [row for row in rows if row.healthy and not row.is_learner and row.id != leader_id]
    return min(
        candidates,
        key=lambda row: (row.id not in reachable, row.name not in preferred, row.lag or 0, row.name, row.id),
        default=None,
    )


def switchover_obstacles(now: ClusterHealth, coming: t.Collection[str]) -> list[str]:
    """Return the reasons why a switchover to the members with the IDs ``coming`` cannot start now, as clauses."""
    rows = {row.id: row for row in now.rows}
    found = [
        f"{rows[alarm.member_id].label if alarm.member_id in rows else alarm.member_id} has the alarm {alarm.kind}"
        for alarm in now.alarms
    ]
    for identifier in coming:
        row = rows.get(identifier)
        if row is None:
            found.append(f"{identifier} is not a member")
        elif not row.healthy:
            found.append(f"{row.label} is not healthy ({row.problem.rstrip('.') or row.role})")
        # With authentication, the lag is unknown. But a health check waits until the member has caught up.
        elif (row.lag or 0) > MAX_PROMOTION_LAG_ENTRIES:
            found.append(f"{row.label} is {row.lag:,} entries behind")
    return found


def _find(now: ClusterHealth, wanted: str) -> MemberHealth:
    """Return the member with the name ``wanted`` or, if no member has that name, with that ID."""
    matching_rows = [row for row in now.rows if row.name == wanted] or [
        row for row in now.rows if row.id == wanted.lower().lstrip("0")
    ]
    if len(matching_rows) == 1:
        return matching_rows[0]
    all_members = ", ".join(row.description for row in now.rows) or "unknown"
    raise InvalidInput(
        f"{'No member' if not matching_rows else 'More than one member'} of the cluster has the name or ID {wanted}.",
        remedy=f"The members are: {all_members}.",
    )


def _find_endpoint(
    member: Member, members: t.Sequence[Member], observed: t.Sequence[ObservedEndpoint]
) -> ObservedEndpoint | None:
    """Return the observed endpoint of a member, preferring a healthy endpoint, or ``None`` if there is no match."""
    urls = {url.rstrip("/") for url in member.client_urls}
    shared_urls = {url.rstrip("/") for other in members if other.id != member.id for url in other.client_urls}
    direct = [endpoint for endpoint in observed if not isinstance(endpoint, ProxyEndpoint)]
    own = [endpoint for endpoint in direct if endpoint.status is not None and endpoint.status.member_id == member.id]
    # A healthy answer at a URL that several members advertise may come from any of these members.
    own = own or [
        endpoint
        for endpoint in direct
        if endpoint.status is None and endpoint.endpoint in (urls - shared_urls if endpoint.healthy else urls)
    ]
    return max(own, key=lambda candidate: candidate.healthy) if own else None


def member_health(member: Member, endpoint: ObservedEndpoint | None, view: ServersView) -> MemberHealth:
    """Build the health entry of a member from the member list and its endpoint's responses.

    :param endpoint: ``None`` if the member was not checked. The member then counts as unhealthy, and only has a problem
        if it has never been started.
    """
    status = endpoint.status if endpoint is not None else None
    lag = None
    if status is not None and view.leader_index is not None:
        lag = max(view.leader_index - status.raft_index, 0)
    return dataclass_from_mapping(
        MemberHealth,
        {**(vars(status) if status is not None else {}), **vars(member)},
        role=_role(member, endpoint, view.leader_id),
        healthy=endpoint is not None and endpoint.healthy,
        endpoint=endpoint.endpoint if endpoint is not None else "",
        version=endpoint.versions.server if endpoint is not None and endpoint.versions is not None else "",
        lag=lag,
        alarms=tuple(alarm.kind for alarm in view.alarms if alarm.member_id == member.id),
        problem=endpoint.problem if endpoint is not None else ("" if member.started else "It has never been started."),
    )


def _role(member: Member, endpoint: ObservedEndpoint | None, leader_id: str) -> str:
    """Return the member's role."""
    if endpoint is not None and endpoint.status is not None:
        if endpoint.status.is_learner:
            return "learner"
        return "leader" if endpoint.status.member_id == leader_id else "follower"
    if not member.started:
        return "unstarted"
    return "unreachable" if endpoint is None or endpoint.versions is None else "unknown"


def _problems(
    now: ClusterHealth, observed: t.Sequence[ObservedEndpoint], *, listed: bool, linearizable: bool
) -> t.Iterator[str]:
    """Yield a sentence for each problem of the cluster, with the most serious problem first.

    ``listed`` is whether the member list is known.
    """
    for endpoint in observed:
        if endpoint.status is not None and endpoint.status.cluster_id != now.cluster_id:
            yield f"{endpoint.endpoint} belongs to cluster {endpoint.status.cluster_id}, not to {now.cluster_id}."
    if not listed and any(endpoint.may_be_healthy for endpoint in observed):
        yield "The member list cannot be read."
    elif not listed:
        yield "No endpoint is healthy."
    elif not now.has_quorum:
        voters = [row for row in now.rows if not row.is_learner]
        yield (
            f"There is no quorum: {sum(row.healthy for row in voters)} of {len(voters)} voters are healthy, "
            f"{quorum(len(voters))} are needed."
        )
    yield from filter(None, [_describe_unreachable_voters(now)])
    if listed and not linearizable:
        yield "The member list is one server's own copy and may be outdated."
    labels = {row.id: row.label for row in now.rows}
    for alarm in now.alarms:
        yield f"{labels.get(alarm.member_id, alarm.member_id or 'An unknown member')} has the alarm {alarm.kind}."
    for row in now.rows:
        if row.role == "unstarted":
            yield f"{row.name or row.description} has never been started."
        elif row.unchecked:
            yield f"{row.label} was not checked."
    yield from (endpoint.problem for endpoint in observed if endpoint.problem)
