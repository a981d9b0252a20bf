# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implement the quorum gate before a restart.

The gate waits until the cluster keeps its quorum without the member, and takes the cluster lock so that no other run
restarts another member meanwhile.
"""

from __future__ import annotations

import dataclasses
import typing as t

from .._client.cluster import create_member_clients
from .._client.gateway import NAME_UNRESOLVED
from .._client.transport import local_url
from .._cluster.health import MemberHealth, choose_successor, combine_endpoints, member_health
from .._cluster.lock import LOCK_HELD_REMEDY
from .._cluster.quorum import GateDecision, evaluate_quorum_gate, tolerates_restart
from .._cluster.skipped_checks import judge_start_obstacles
from .._core.errors import ClientError, NoSpace, PermissionDenied, Problem, Refused, Unauthenticated, host_problem
from .._core.model import Member, ObservedEndpoint, ProxyEndpoint
from .._machine.waiting import Waiting, poll_until
from .context import CHECK_TIMEOUT_SECONDS, ClusterAccess, GateRequest, Servers, UpdateResult

PAUSE_SECONDS = 0.2
_TRANSFER_PAUSE_SECONDS = 0.02
TRANSFER_TIMEOUT_SECONDS = 3.0  # etcd gives up a transfer after an election timeout
# A member counts as down after this many seconds, or this many election timeouts if that is longer, so that an election
# is not mistaken for an outage.
UNHEALTHY_AFTER_SECONDS = 3.0
GRACE_SECONDS = 10.0  # to wait for the other members before allow_downtime applies

_LOGIN_REMEDY = (
    "Set etcd_auth_user and etcd_auth_password, or for etcd-away ETCDCTL_USER and ETCDCTL_PASSWORD, to a user with the "
    "role root."
)

# Takes the member list, the member's ID, and the client URLs of the other healthy voters by member ID.
FindObstacle = t.Callable[[t.Sequence[Member], str, t.Mapping[str, str]], t.Optional[Problem]]


@dataclasses.dataclass(frozen=True)
class _View:
    """One observation of the cluster from this member's host.

    :param healthy: the IDs of the healthy members that were checked.
    :param healthy_rows: the state of these members, with their lag if this member is the leader.
    :param client_urls: the client URLs of the other healthy members, by member ID.
    :param unanswered: why each other voter has not answered, by member ID.
    :param reachable: the IDs of the healthy members that accept peer connections.
    :param problem: why this member does not answer.
    :param denied: why this member rejects the user.
    """

    members: tuple[Member, ...]
    healthy: frozenset[str]
    healthy_rows: tuple[MemberHealth, ...]
    client_urls: t.Mapping[str, str]
    unanswered: t.Mapping[str, str]
    reachable: frozenset[str]
    member_id: str
    self_healthy: bool
    leads: bool
    problem: str
    denied: str

    @property
    def healthy_voters(self) -> dict[str, str]:
        """The client URLs of the other healthy voters, by member ID."""
        voters = {member.id for member in self.members if not member.is_learner}
        return {member_id: url for member_id, url in self.client_urls.items() if member_id in voters}


@dataclasses.dataclass
class Gate:
    """The quorum gate, which waits until a member may be restarted, and holds the cluster lock from then on.

    The gate adds its actions, notes and downtime to ``result``. With ``everyone``, all other voters must be healthy,
    unless the request allows downtime.
    """

    context: ClusterAccess
    request: GateRequest
    servers: Servers
    result: UpdateResult
    everyone: bool = False
    _lockless: bool = False  # the lock cannot be written
    _passed: bool = False  # the gate was passed while the lock was held
    _has_skipped_obstacle: bool = False

    def __post_init__(self) -> None:
        """Turn off ``everyone``, which requires all other voters to be healthy, if the request allows downtime."""
        self.everyone = self.everyone and not self.request.allow_downtime

    def check_start(self, obstacles: t.Sequence[Problem], *, is_drain: bool = False) -> None:
        """Refuse to stop a server that would not start again, or only warn if the request skips those checks.

        :raises Refused: an obstacle is not skipped.
        """
        name = self.request.name
        refusals, warnings = judge_start_obstacles(obstacles, self.request.skip_start_checks, is_drain=is_drain)
        if refusals:
            preface = f"{name} was not stopped, because it could not start again: "
            raise Refused(
                preface + "; ".join(f"{refusal.reason} [{refusal.code}]" for refusal in refusals) + ".",
                remedy=" ".join(dict.fromkeys(refusal.remedy for refusal in refusals)),
                refusals=[
                    {**dataclasses.asdict(refusal), "reason": f"{name} could not start again: {refusal.reason}"}
                    for refusal in refusals
                ],
            )
        self._has_skipped_obstacle = bool(warnings)
        self.result.warnings += [f"{name} may not start again: {warning}" for warning in warnings]

    def wait(self, environment: t.Mapping[str, str], member_id: str, find_obstacle: FindObstacle | None = None) -> None:
        """Wait until the cluster keeps its quorum without the member, and acquire the cluster lock.

        After passing, transfer the leadership if the member is the leader.

        With ``allow_downtime``, the member can pass without a safe quorum. The member can pass without the lock if the
        database is full, if the login fails, or if the member is down anyway.

        :param environment: the settings that the member's server is running with.
        :param member_id: the ID in the member's data, which is used if the server does not report its ID.
        :param find_obstacle: returns why a healthy member must not stop although enough other members are healthy.
            ``allow_downtime`` does not override the obstacle, because the member might not come back.
        :raises Refused: the member cannot be stopped safely or the lock stays taken for ``gate_timeout``, or the user
            is denied access.
        """
        request, clock = self.request, self.context.clock
        waiting = Waiting("a quorum without this member", clock.monotonic(), request.gate_timeout)
        outage = max(min(_longest_election_seconds(environment), request.gate_timeout / 2), UNHEALTHY_AFTER_SECONDS)
        unhealthy_since: float | None = None
        passes = False
        self._passed = False
        while True:
            self.context.lock.renew()
            obstacle = None
            view = self._observe_cluster(environment, member_id)
            moment = clock.monotonic()
            unhealthy_since = None if view.self_healthy else moment if unhealthy_since is None else unhealthy_since
            if view.members:
                verdict = evaluate_quorum_gate(
                    view.members,
                    view.healthy,
                    view.member_id,
                    self_healthy=True,
                    reachable=view.reachable,
                    everyone=self.everyone,
                )
                self._require_consent(verdict)
                passes, reason = verdict.passes, verdict.reason
                if not passes and request.allow_downtime:
                    hopeless = not tolerates_restart(view.members, view.member_id)
                    passes = hopeless or moment - waiting.since >= min(GRACE_SECONDS, request.gate_timeout)
                if passes and view.self_healthy and find_obstacle is not None and not self.context.lock.held:
                    obstacle = find_obstacle(view.members, view.member_id, view.healthy_voters)
                    passes = obstacle is None
                if passes and (self.context.lock.held or self._lockless):
                    if not verdict.passes or verdict.downtime:
                        self.result.downtime = True
                        self.result.notes.append(f"writes stop until the member is back: {reason}")
                    self._passed = True
                    break
                if passes:
                    reason = self._acquire_lock(view, environment)
                    if not reason and not waiting.is_over(moment):
                        continue  # check again: the cluster may have changed before we had the lock
                    reason = reason or "checking the members takes longer than the lock lasts"
            else:
                passes, reason = False, ": ".join(filter(None, ("no member returned the member list", view.problem)))
            # If other voters are healthy but too few for a quorum, this member still votes, even though it does not
            # answer clients.
            is_needed = (bool(view.client_urls) and not passes) or (self.everyone and bool(request.peers))
            if unhealthy_since is not None and moment - unhealthy_since >= outage and not is_needed:
                break  # it is down anyway, a restart can only help
            if waiting.is_over(moment):
                obstacle = obstacle or (None if passes else self._find_running_voters(view, environment))
                raise self._timeout_error(view, reason, obstacle, busy=passes)
            clock.sleep(PAUSE_SECONDS)
        if view.leads:
            self._transfer_leadership(environment, view)

    def confirm_lock(self) -> None:
        """Renew and check the cluster lock right before the restart, in case it expired while files were written.

        :raises Refused: the lock has expired, so another run may hold it.
        """
        lock = self.context.lock
        if self._lockless or not self._passed:
            return
        lock.renew()
        if not lock.held:
            raise Refused(
                f"{self.request.name} was not restarted: the cluster lock has expired, and another run may hold it.",
                code="cluster-locked",
                remedy="Run again.",
                temporary=True,
            )

    def _require_consent(self, verdict: GateDecision) -> None:
        """Raise ``Refused`` if the only voter would stop despite a skipped obstacle, unless downtime is allowed."""
        if verdict.downtime and self._has_skipped_obstacle and not self.request.allow_downtime:
            how = "run quorum.etcd.reboot with -e etcd_skip_start_checks=CODES and" if self.everyone else "also add"
            raise Refused(
                f"{self.request.name} was not stopped: {verdict.reason}, and a skipped start check has failed.",
                code="member-cannot-be-spared",
                remedy=f"Repair what the check reports, or {how} -e etcd_allow_downtime=true.",
            )

    def _find_running_voters(self, view: _View, environment: t.Mapping[str, str]) -> Problem | None:
        """Return the obstacle that voters seem to be down only because this host cannot query them, or ``None``."""
        connected = (self.servers.read_peer_activity(local_url(environment)) if view.unanswered else None) or {}
        problems = [
            f"this host cannot query {member.label}: {view.unanswered[member.id].rstrip('.')}"
            for member in view.members
            if member.id in view.unanswered
            and (connected.get(member.id) or (member.id in connected and NAME_UNRESOLVED in view.unanswered[member.id]))
        ]
        if not problems:
            return None
        return host_problem(
            "member-not-queryable",
            "; ".join(problems),
            "That member is running. Make its client URL resolve and open its port for all members, or restore the "
            "previous value of the variable that has changed the URL. Then run again.",
        )

    def _timeout_error(self, view: _View, reason: str, obstacle: Problem | None, *, busy: bool) -> Refused:
        """Build the error for a timeout at the gate, with the ``obstacle`` or else the ``reason``, and a remedy.

        :param busy: the quorum is safe, but the cluster lock could not be acquired.
        """
        if view.denied and not view.members:
            return Refused(
                f"{self.request.name} cannot be restarted now: {view.denied}",
                code="members-not-observable",
                remedy=_LOGIN_REMEDY,
            )
        waited = f"(waited {self.request.gate_timeout:g} s)"
        if busy:
            return Refused(
                f"{self.request.name} cannot be restarted now: {reason} {waited}.",
                code="cluster-locked",
                remedy=LOCK_HELD_REMEDY,
                temporary=True,
            )
        if obstacle is not None:
            return Refused(
                f"{self.request.name} cannot be stopped safely now: {obstacle.reason} {waited}.",
                code=obstacle.code,
                remedy=obstacle.remedy,
                temporary=True,
            )
        how = "run quorum.etcd.reboot with" if self.everyone else "add"
        if view.self_healthy and not view.members:
            remedy = "Repair the other members, or fix what prevents this host from querying them."
        elif view.members and not tolerates_restart(view.members, view.member_id):
            remedy = f"To accept that writes stop until the member is back, {how} -e etcd_allow_downtime=true."
        else:
            remedy = (
                f"Repair the other members, or {how} -e etcd_allow_downtime=true: writes stop until the member is back."
            )
        return Refused(
            f"{self.request.name} cannot be stopped safely now: {reason} {waited}.",
            code="member-cannot-be-spared",
            remedy=remedy,
            temporary=True,
        )

    def _acquire_lock(self, view: _View, environment: t.Mapping[str, str]) -> str:
        """Try to acquire the cluster lock. Return an empty string to proceed, otherwise the reason to wait.

        :raises Refused: the user may not write the lock key, or ``everyone`` is set and the database is full or the
            login fails.
        """
        # Without other members, the lock is held through the server's own URL, which the restart may change.
        own = dict.fromkeys((local_url(environment), self.request.url))
        clients = self.servers.usable_clients(view.client_urls.values()) or self.servers.usable_clients(own)
        if not clients:
            return "no member that could hold the lock is reachable"
        try:
            holder = self.context.lock.try_acquire(clients)
        except (NoSpace, PermissionDenied, Unauthenticated) as error:
            # With NOSPACE, this restart may be the one that raises the quota. A reboot does not, and takes longer.
            if self.everyone or isinstance(error, PermissionDenied):
                raise Refused(
                    f"{self.request.name} cannot be restarted now: {error.message}",
                    code="lock-not-writable",
                    remedy=error.remedy if isinstance(error, NoSpace) else _LOGIN_REMEDY,
                ) from None
            self._lockless = True
            self.result.notes.append(f"continued without the cluster lock: {error.message.rstrip('.')}")
            return ""
        except ClientError as error:
            return error.message.rstrip(".")
        return f"another run is updating the cluster: {holder}" if holder else ""

    def _observe_cluster(self, environment: t.Mapping[str, str], member_id: str) -> _View:
        """Check this member, then the other voters at their advertised URLs and at the request's ``peers``.

        ``self_healthy`` is also true if a certificate problem prevents the health check.
        """
        local = self.servers.observe(local_url(environment))
        member_id = (local.status.member_id if local.status else "") or member_id or self.request.member_id
        members = local.members
        observed: tuple[ObservedEndpoint, ...] = ()
        if members is None:
            observed = self.context.check_endpoints(
                self.servers.usable_clients(self.request.peers), CHECK_TIMEOUT_SECONDS
            )
            members = next((endpoint.members for endpoint in observed if endpoint.members is not None), ())
        owners = {
            link: member.id for member in members if member.id != member_id and not member.is_learner
            for link in create_member_clients(member.client_urls, self.servers.client)
        }  # fmt: skip
        queried = {endpoint.endpoint for endpoint in observed}
        # Members may advertise URLs that only work on their own machine, so the request's URLs are tried too.
        client_urls = dict.fromkeys(link for link in [*owners, *self.request.peers] if link not in queried)
        observed += self.context.check_endpoints(self.servers.usable_clients(client_urls), CHECK_TIMEOUT_SECONDS)
        healthy = {
            endpoint.status.member_id if endpoint.status else owners.get(endpoint.endpoint, ""): endpoint
            for endpoint in observed
            if endpoint.healthy and not isinstance(endpoint, ProxyEndpoint)
        }
        peers = {link: member.id for member in members if member.id in healthy for link in member.peer_urls}
        servers = combine_endpoints([local])
        return _View(
            members=members,
            healthy=frozenset(healthy) - {""},
            healthy_rows=tuple(
                member_health(member, healthy[member.id], servers) for member in members if member.id in healthy
            ),
            client_urls={
                member.id: healthy[member.id].endpoint
                for member in members
                if member.id in healthy and member.id != member_id
            },
            unanswered={
                owners[endpoint.endpoint]: endpoint.problem
                for endpoint in observed
                if not endpoint.has_answered
                and endpoint.endpoint in owners
                and owners[endpoint.endpoint] not in healthy
            },
            reachable=frozenset(peers[link] for link in self.context.reachable(peers, CHECK_TIMEOUT_SECONDS)),
            member_id=member_id,
            self_healthy=local.may_be_healthy,
            leads=bool(local.status and local.status.leader_id == local.status.member_id),
            problem=local.problem.rstrip("."),
            denied=local.problem if local.denied and local.versions is not None else "",
        )

    def _transfer_leadership(self, environment: t.Mapping[str, str], view: _View) -> None:
        """Transfer the leadership to a healthy voter.

        A failure, a timeout or the lack of another healthy voter only adds a note to the result: the restart then
        causes an election, but loses no data.
        """
        target = choose_successor(
            view.healthy_rows, view.member_id, reachable=view.reachable, preferred=self.request.transfer_to
        )
        if target is None:
            if len(view.members) > 1:
                self.result.notes.append("it is the leader, and no healthy voter can take over")
            return
        clock = self.context.clock
        client = self.servers.client(local_url(environment))
        deadline = clock.monotonic() + TRANSFER_TIMEOUT_SECONDS

        def has_moved() -> bool:
            """Return whether the server reports another leader."""
            return client.status(timeout=CHECK_TIMEOUT_SECONDS).leader_id not in {"", view.member_id}

        try:
            client.move_leader(target.id, timeout=TRANSFER_TIMEOUT_SECONDS)
            moved = poll_until(has_moved, bool, deadline - clock.monotonic(), _TRANSFER_PAUSE_SECONDS, clock=clock)
        except ClientError as error:
            self.result.notes.append(f"leadership did not move to {target.label}: {error.message}")
            return
        if not moved:
            self.result.notes.append(f"leadership did not move to {target.label} within {TRANSFER_TIMEOUT_SECONDS:g} s")
            return
        self.result.actions.append(f"transfer leadership to {target.label}")


def _longest_election_seconds(environment: t.Mapping[str, str]) -> float:
    """Return three election timeouts in seconds, or 0 if the environment does not set an election timeout.

    A member waits for up to two election timeouts before it calls an election.
    """
    timeout = environment.get("ETCD_ELECTION_TIMEOUT", "")
    return UNHEALTHY_AFTER_SECONDS * int(timeout) / 1000 if timeout.isdigit() else 0.0
