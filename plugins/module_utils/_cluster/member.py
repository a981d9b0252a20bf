# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reconcile one member: observe the cluster, decide, request one change from etcd, and observe again.

The result is derived from the linearizable member list, not from etcd's responses. A change is therefore recognized
even if its response was lost or another run made it.
"""

from __future__ import annotations

import contextlib
import dataclasses
import time
import typing as t

from .._client.client import Client
from .._client.cluster import ClusterClient, ObservedCluster
from .._core.errors import (
    ClientError,
    NoSpace,
    NotFound,
    PermissionDenied,
    QuorumError,
    Refused,
    Rejected,
    Unauthenticated,
    Unavailable,
    Unreachable,
)
from .._core.model import Member
from .._machine.waiting import Waiting
from .health import ClusterHealth, MemberHealth, assess_health, explain_unreachable_voters
from .lock import LOCK_HELD_REMEDY, Lock
from .member_identifiers import name_warnings, refuse_ambiguous_removal
from .member_step import (
    Contact,
    DesiredMember,
    MemberChange,
    awaits_second_voter,
    decide,
    explain_temporary_rejection,
    find_desired_member,
    too_old_to_promote,
    versions_text,
)

CHECK_TIMEOUT_SECONDS = 1.5  # for one request of a check
CALL_TIMEOUT_SECONDS = 5.0  # for one change; after a timeout, another server is tried
FIRST_PAUSE_SECONDS, MAX_PAUSE_SECONDS = 0.1, 0.5
MAX_CHANGES = 2  # removing the leader takes a leadership transfer and the removal
REQUESTS = {"promote": Client.member_promote, "remove": Client.member_remove, "lead": Client.move_leader}


@dataclasses.dataclass(frozen=True)
class MemberResult:
    """The outcome of reconciling a member.

    :param before: the whole member list before the change.
    :param after: the whole member list after the change.
    :param member: the reconciled member, or ``None`` if it does not exist.
    :param changed: whether this call has changed the member, or would change it in check mode.
    :param waited: the seconds since the first obstacle.
    """

    before: tuple[Member, ...]
    after: tuple[Member, ...]
    member: Member | None
    changed: bool
    waited: float = 0.0
    warnings: tuple[str, ...] = ()


def reconcile(
    cluster: ClusterClient,
    desired: DesiredMember,
    *,
    timeout: float,
    call_timeout: float = CALL_TIMEOUT_SECONDS,
    dry: bool = False,
    lock: Lock | None = None,
) -> MemberResult:
    """Add, promote, update or remove a member until it has the desired state, retrying temporary obstacles.

    Obstacles are retried for ``timeout`` seconds, in addition to ``desired.unreachable_for``. The call can take longer:
    the current attempt is finished, and even after the timeout, another attempt follows each of the first
    ``MAX_CHANGES`` changes that etcd accepts.

    :param call_timeout: the timeout of one change, in seconds.
    :param lock: is acquired before the first change and released at the end, because another run may be restarting a
        server that the quorum needs. No lock is used if this is ``None``, if the user may not write the lock key, or if
        the database is full.
    :param dry: predict the result without changes or waiting. A learner that is not ready counts as promoted, but any
        other reason to wait raises ``Refused``.
    :raises Refused: the change is not safe, or has timed out. Earlier changes are kept.
    :raises ClientError: etcd rejected a change for a permanent reason, such as a missing permission.
    """
    reconciler = _Reconciler(cluster, desired, dry=dry, lock=lock)
    timeout += desired.unreachable_for if desired.state == "absent" else 0
    waiting = Waiting("the change of the member list", time.monotonic(), timeout)
    obstacle: float | None = None
    pause = FIRST_PAUSE_SECONDS
    accepted_changes = 0
    with lock or contextlib.nullcontext():
        while True:
            result = reconciler.attempt(
                max(min(call_timeout, waiting.seconds_left(time.monotonic())), CHECK_TIMEOUT_SECONDS)
            )
            if isinstance(result, MemberResult):
                return dataclasses.replace(result, waited=0.0 if obstacle is None else time.monotonic() - obstacle)
            if result is None:
                accepted_changes += 1
            elif obstacle is None:
                obstacle = time.monotonic()
            # An accepted change is in the next member list, which is read even if the time is up.
            if waiting.is_over(time.monotonic()) and (result is not None or accepted_changes > MAX_CHANGES):
                raise _timed_out(desired, reconciler.first_listed, result, timeout)
            pause = FIRST_PAUSE_SECONDS if result is None else min(pause * 1.5, MAX_PAUSE_SECONDS)
            time.sleep(pause)


class _Reconciler:
    """The state between attempts: the first member list, whether a change was requested, and the failure count."""

    def __init__(self, cluster: ClusterClient, desired: DesiredMember, *, dry: bool, lock: Lock | None) -> None:
        """Store the arguments without contacting the cluster."""
        self._cluster = cluster
        self._desired = desired
        self._dry = dry
        self._lock = lock
        self._before: tuple[Member, ...] | None = None
        self._requested = False
        self._failures = 0
        self._created_at = time.monotonic()
        self._received_bytes: dict[str, float] = {}  # from the watched member, by the ID of the receiving voter

    @property
    def first_listed(self) -> Member | None:
        """The member as the first member list had it, or ``None`` if it was not listed or no list was read."""
        return find_desired_member(self._desired, self._before or ())

    def attempt(self, call_timeout: float) -> MemberResult | QuorumError | None:
        """Observe the cluster, and request at most one change.

        Return the result once the member has its desired state, ``None`` after an accepted change that another attempt
        must confirm, or the error of a temporary obstacle.

        :raises QuorumError: the obstacle is permanent.
        """
        try:
            now, members = self._observe()
        except _NoMemberList as error:
            if self._dry:
                raise
            return error
        if self._before is None:
            self._before = members
        self._identify(members)
        step = decide(self._desired, now, confirmed=self._is_confirmed(now), contact=self._observe_contact(now))
        if step.kind == "done":
            return self._result(now, self._before, members)
        if self._dry:
            return _predict(self._desired, now, members, step)
        if step.kind == "wait":
            return explain_unreachable_voters(now, Refused(step.reason, remedy=step.remedy))
        if self._lock is not None and not self._lock.held:
            obstacle = self._acquire_lock(self._lock, now)
            # Observe again, because the cluster may have changed before the lock was acquired.
            return obstacle if obstacle is not None else self.attempt(call_timeout)
        try:
            client = self._cluster.client(self._server_for(now, step).endpoint)
            self._requested = True
            if step.kind == "add":
                is_learner = self._desired.state == "learner"
                member = client.member_add(self._desired.peer_urls, learner=is_learner, timeout=call_timeout)
                # With a second voter that has not started, the list cannot be read again.
                return self._result(now, self._before, (*members, member))
            if step.kind == "update":
                client.member_update(step.member_id, self._desired.peer_urls, timeout=call_timeout)
            else:
                REQUESTS[step.kind](client, step.member_id, timeout=call_timeout)
        except (NotFound, Rejected, Unavailable, Unreachable) as error:
            self._failures += 1
            return self._to_obstacle_or_raise(error, now)
        self._failures = 0
        return None

    def _identify(self, members: t.Sequence[Member]) -> None:
        """Check the identifiers, and resolve a name to an ID, so that no later member with that name is changed."""
        if not self._requested:
            refuse_ambiguous_removal(self._desired, members)
        member = find_desired_member(self._desired, members)
        if member is not None and self._desired.has_only_name:
            self._desired = dataclasses.replace(self._desired, id=member.id)

    def _acquire_lock(self, lock: Lock, now: ClusterHealth) -> QuorumError | None:
        """Try to acquire the cluster lock through the healthy voters.

        Return ``None`` to proceed, or else the obstacle.
        """
        try:
            holder = lock.try_acquire([self._cluster.client(row.endpoint) for row in _healthy_voters(now)])
        except (PermissionDenied, Unauthenticated, NoSpace):
            self._lock = None
            return None
        except ClientError as error:
            return error
        if not holder:
            return None
        code = "" if self._requested else "cluster-locked"
        return Refused(f"Another run is updating the cluster: {holder}.", code=code, remedy=LOCK_HELD_REMEDY)

    def _observe(self) -> tuple[ClusterHealth, tuple[Member, ...]]:
        """Return the cluster's health and its current member list.

        :raises _NoMemberList: no member can return the list at present.
        """
        observed_cluster = self._cluster.observe_with_access(timeout=CHECK_TIMEOUT_SECONDS)
        members = observed_cluster.members
        if members is None or not (observed_cluster.linearizable or awaits_second_voter(self._desired, members)):
            members = self._read_members(observed_cluster)
        clusters = {
            endpoint.status.cluster_id
            for endpoint in observed_cluster.observed
            if endpoint.status is not None and endpoint.members is not None
        }
        if len(clusters) > 1:
            raise Refused(
                f"The endpoints belong to different clusters: {', '.join(sorted(clusters))}.",
                remedy="Use endpoints of a single cluster.",
            )
        return assess_health(observed_cluster.observed, members), members

    def _read_members(self, observed_cluster: ObservedCluster) -> tuple[Member, ...]:
        """Request the member list again from the healthy endpoints, and return the first list.

        :raises _NoMemberList: no endpoint has returned the list. The message says why.
        """
        problem: ClientError | None = None
        for endpoint in observed_cluster.observed:
            if endpoint.healthy:
                try:
                    return self._cluster.client(endpoint.endpoint).members(timeout=CHECK_TIMEOUT_SECONDS)
                except (Rejected, Unavailable, Unreachable) as error:
                    problem = error
        if problem is None:
            problems = " ".join(assess_health(*observed_cluster).problems)
            raise _NoMemberList(
                f"No endpoint could return the member list. {problems}",
                remedy="Restore the cluster's quorum, and use client URLs of voters as endpoints.",
            )
        raise _NoMemberList(problem.message, remedy=problem.remedy, **problem.details) from problem

    def _is_confirmed(self, now: ClusterHealth) -> bool:
        """Return whether the desired member is a learner whose server is healthy and reports the member's ID."""
        row = find_desired_member(self._desired, now.rows)
        if row is None or not row.is_learner or not row.healthy:
            return False
        if row.role == "learner":
            return True
        # With authentication enabled, a learner returns no status, as it accepts no logins.
        try:
            return self._cluster.client(row.endpoint).server_id(timeout=CHECK_TIMEOUT_SECONDS) == row.id
        except ClientError:
            return False

    def _observe_contact(self, now: ClusterHealth) -> Contact:
        """Ask the other voters whether they have heard from a watched member since the previous attempt.

        A running member answers the leader's heartbeats, or else asks the other voters for their votes.
        """
        member = find_desired_member(self._desired, now.rows)
        if member is None or self._desired.state != "absent" or not self._desired.unreachable_for:
            return Contact()
        others = [row for row in now.rows if not row.is_learner and row.id != member.id]
        earlier_bytes = dict(self._received_bytes)
        received_bytes = {}
        for row in (row for row in others if row.healthy):
            with contextlib.suppress(ClientError):
                traffic = self._cluster.client(row.endpoint).peer_traffic(timeout=CHECK_TIMEOUT_SECONDS)
                received_bytes[row.id] = traffic.get(member.id, 0.0)
        self._received_bytes.update(received_bytes)
        has_heard = {voter for voter, count in received_bytes.items() if count > earlier_bytes.get(voter, count)}
        return Contact(
            connected=tuple(row.label for row in others if row.id in has_heard),
            unknown=tuple(row.label for row in others if row.id not in received_bytes),
            watched_seconds=time.monotonic() - self._created_at,
        )

    def _server_for(self, now: ClusterHealth, step: MemberChange) -> MemberHealth:
        """Choose the member to send a change to: the leader first, and the next healthy voter after each failure."""
        if step.server_id:
            return next(row for row in now.rows if row.id == step.server_id)
        voters = _healthy_voters(now)
        voters = [row for row in voters if not self._cluster.client(row.endpoint).withholds_login] or voters
        voters = [row for row in voters if row.id != step.member_id] or voters
        leader = now.leader.id if now.leader is not None else ""
        voters.sort(key=lambda row: row.id != leader)
        return voters[self._failures % len(voters)]

    def _to_obstacle_or_raise(self, error: ClientError, now: ClusterHealth) -> QuorumError:
        """Return the error to report if a temporary failure outlasts the timeout, or raise a permanent failure."""
        explanation = explain_temporary_rejection(str(error.details.get("reason", "")), self._desired, now)
        if explanation is not None:
            return Refused(explanation[0], remedy=explanation[1], **error.details)
        if isinstance(error, (Unavailable, Unreachable)):
            return error
        raise error

    def _result(self, now: ClusterHealth, before: tuple[Member, ...], after: tuple[Member, ...]) -> MemberResult:
        """Build the result, which is ``changed`` only if this call has requested a change and the member differs."""
        member = find_desired_member(self._desired, after)
        return MemberResult(
            before=before,
            after=after,
            member=member,
            changed=self._requested and _identity(find_desired_member(self._desired, before)) != _identity(member),
            warnings=(*name_warnings(self._desired, before), *_warnings(self._desired, now, member)),
        )


class _NoMemberList(Refused):
    """No member can return the linearizable member list at present."""


def _healthy_voters(now: ClusterHealth) -> list[MemberHealth]:
    """Return the members that can accept a change, or raise ``Unavailable`` if there are none."""
    voters = [row for row in now.rows if row.healthy and not row.is_learner]
    if not voters:
        raise Unavailable(
            " ".join(("No voter is healthy.", *now.problems)),
            remedy="Start the voters that are down, and check that they reach each other. Then run again.",
        )
    return voters


def _identity(member: Member | None) -> t.Any:
    """Return a member's ID, peer URLs and learner flag for comparison, or ``None`` if there is no member."""
    return None if member is None else (member.id, frozenset(member.peer_urls), member.is_learner)


def _predict(
    desired: DesiredMember, now: ClusterHealth, members: tuple[Member, ...], step: MemberChange
) -> MemberResult:
    """Return the result that check mode reports: the member list once the member has its desired state.

    :raises Refused: the step is a wait without a following step (``then``), so waiting may not remove the obstacle.
    """
    if step.kind == "wait" and not step.then:
        raise explain_unreachable_voters(now, Refused(step.reason, remedy=step.remedy))
    member: Member | None = None
    if step.kind == "add":
        member = Member(id="", name="", peer_urls=desired.peer_urls, is_learner=desired.state == "learner")
        after = (*members, member)
    else:
        listed = t.cast("Member", find_desired_member(desired, members))
        if desired.state != "absent":
            learner = listed.is_learner and desired.state == "learner"
            member = dataclasses.replace(listed, peer_urls=desired.peer_urls or listed.peer_urls, is_learner=learner)
            after = tuple(member if other.id == listed.id else other for other in members)
        else:
            after = tuple(other for other in members if other.id != listed.id)
    warnings = [*name_warnings(desired, members), *_warnings(desired, now, member)]
    unhealthy = [row.label for row in now.rows if not row.healthy and not row.is_learner]
    if step.kind == "add" and unhealthy:
        # etcd decides by its own connections, its version and strict-reconfig-check, so a refusal could be false.
        warnings.append(f"etcd may reject the new member while these voters are not healthy: {', '.join(unhealthy)}.")
    return MemberResult(members, after, member, changed=True, warnings=tuple(warnings))


def _warnings(desired: DesiredMember, now: ClusterHealth, member: Member | None) -> t.Iterator[str]:
    """Yield the warnings about a member's desired state, or none if ``member`` is ``None``."""
    if member is None:
        return
    old = too_old_to_promote(now.rows)
    if desired.state == "learner" and old:
        yield f"These versions cannot promote learners safely: {versions_text(old)}."
    if desired.state == "voter" and not member.started:
        yield f"{member.name or desired.label} has never been started and counts as a voter that is down: start it now."


def _timed_out(desired: DesiredMember, listed: Member | None, problem: QuorumError | None, timeout: float) -> Refused:
    """Build the error for a member that has not reached its state in time, including the last ``problem``."""
    what = {
        "learner": "could not be added as a learner",
        "voter": "could not become a voter",
        "absent": "could not be removed",
    }[desired.state]
    is_moved = listed is None or set(listed.peer_urls) != set(desired.peer_urls)
    if desired.id and desired.peer_urls and desired.state != "absent" and is_moved:
        what = f"could not get the peer URL {', '.join(desired.peer_urls)}"
    name = listed.name if listed is not None and listed.name else desired.label
    if problem is None:
        problem = Refused("etcd accepted the change, but the member list does not show it yet.", remedy="Run again.")
    return Refused(f"{name} {what} within {timeout:g} s. {problem.message}", remedy=problem.remedy, **problem.details)
