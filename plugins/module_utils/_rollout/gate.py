# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The gate before a restart: the cluster can spare this member, and no other run restarts another one meanwhile."""

from __future__ import annotations

import dataclasses
import typing as t

from .._client.transport import local_url
from .._cluster.lock import WHEN_HELD
from .._cluster.quorum import gate, tolerates_restart
from .._core.errors import ClientError, NoSpace, PermissionDenied, Refused, Unauthenticated
from .._core.model import Member, ObservedEndpoint
from .._machine.waiting import Waiting
from .context import CHECK_TIMEOUT, ClusterAccess, GateRequest, Servers, UpdateResult

PAUSE = 0.2
TRANSFER_TIMEOUT = 3.0  # etcd gives up a transfer after an election timeout
UNHEALTHY_AFTER = 3.0  # seconds, or as many election timeouts if these are longer; an election is not an outage
GRACE = 10.0  # seconds to wait for the other members before allow_downtime applies

_LOGIN = (
    "Set etcd_auth_user and etcd_auth_password, or for etcd-away ETCDCTL_USER and ETCDCTL_PASSWORD, to a user with the "
    "role root."
)


@dataclasses.dataclass(frozen=True)
class _View:
    """``client_urls`` are those of healthy other members. ``reachable`` members accept peer connections. ``problem`` is
    why this member does not answer, and ``denied`` why it rejects the user.
    """

    members: tuple[Member, ...]
    healthy: frozenset[str]
    client_urls: tuple[str, ...]
    reachable: frozenset[str]
    member_id: str
    self_healthy: bool
    leads: bool
    problem: str
    denied: str


@dataclasses.dataclass
class Gate:
    """Waits until the member can be restarted, and holds the cluster-wide lock from then on.

    Adds actions, notes and downtime to ``result``. ``everyone``: all other members must be healthy, unless the request
    allows downtime.
    """

    context: ClusterAccess
    request: GateRequest
    servers: Servers
    result: UpdateResult
    everyone: bool = False
    _lockless: bool = False  # the lock cannot be written
    _passed: bool = False  # while the lock was held

    def __post_init__(self) -> None:
        self.everyone = self.everyone and not self.request.allow_downtime

    def wait(self, environment: t.Mapping[str, str], member_id: str) -> None:
        """Wait until the cluster can spare the member that runs with ``environment``, then transfer leadership.

        ``member_id`` is the ID in its data, used if the server does not report one.

        :raises Refused: the cluster cannot spare it within ``gate_timeout``.
        """
        request, clock = self.request, self.context.clock
        waiting = Waiting("a quorum without this member", clock.monotonic(), request.gate_timeout)
        outage = max(min(_longest_election(environment), request.gate_timeout / 2), UNHEALTHY_AFTER)
        unhealthy_since: float | None = None
        passes = False
        self._passed = False
        while True:
            self.context.lock.renew()
            view = self._observe_cluster(environment, member_id)
            moment = clock.monotonic()
            unhealthy_since = None if view.self_healthy else moment if unhealthy_since is None else unhealthy_since
            if view.members:
                verdict = gate(
                    view.members,
                    view.healthy,
                    view.member_id,
                    self_healthy=True,
                    reachable=view.reachable,
                    everyone=self.everyone,
                )
                passes, reason = verdict.passes, verdict.reason
                if not passes and request.allow_downtime:
                    hopeless = not tolerates_restart(view.members, view.member_id)
                    passes = hopeless or moment - waiting.since >= min(GRACE, request.gate_timeout)
                    self.result.downtime = passes
                if passes and (self.context.lock.held or self._lockless):
                    self.result.downtime = self.result.downtime or verdict.downtime
                    if self.result.downtime:
                        self.result.notes.append(f"writes stop during the restart: {reason}")
                    self._passed = True
                    break
                if passes:
                    reason = self._acquire_lock(view, environment)
                    if not reason and not waiting.is_over(moment):
                        continue  # check again: the cluster may have changed before we had the lock
                    reason = reason or "checking the members takes longer than the lock lasts"
            else:
                passes, reason = False, ": ".join(filter(None, ("no member returned the member list", view.problem)))
            # If others are healthy, but no quorum without this member, it still votes, although it answers no clients.
            is_needed = (bool(view.client_urls) and not passes) or (self.everyone and bool(request.peers))
            if unhealthy_since is not None and moment - unhealthy_since >= outage and not is_needed:
                break  # it is down anyway, a restart can only help
            if waiting.is_over(moment):
                if view.denied and not view.members:
                    raise Refused(f"{self.request.name} cannot be restarted now: {view.denied}", remedy=_LOGIN)
                raise self._refusal(reason, busy=passes, unanswered=view.self_healthy and not view.members)
            clock.sleep(PAUSE)
        if view.leads:
            self._transfer_leadership(environment, view)

    def confirm(self) -> None:
        """Check the lock right before the restart, as writing files may have taken longer than it lasts.

        :raises Refused: it has expired, so another run may hold it.
        """
        lock = self.context.lock
        if self._lockless or not self._passed:
            return
        lock.renew()
        if not lock.held:
            raise Refused(
                f"{self.request.name} was not restarted: the cluster-wide lock has expired, and another run may hold "
                "it.",
                remedy="Run again.",
                temporary=True,
            )

    def _refusal(self, reason: str, *, busy: bool, unanswered: bool) -> Refused:
        waited = f"(waited {self.request.gate_timeout:g} s)"
        if busy:
            return Refused(
                f"{self.request.name} cannot be restarted now: {reason} {waited}.", remedy=WHEN_HELD, temporary=True
            )
        how = "run quorum.etcd.reboot with" if self.everyone else "set"
        return Refused(
            f"The cluster cannot spare {self.request.name} now: {reason} {waited}.",
            remedy="Restore the other members, or correct what keeps this host from asking them."
            if unanswered
            else f"Restore the other members, or {how} etcd_allow_downtime=true: writes then stop meanwhile.",
            temporary=True,
        )

    def _acquire_lock(self, view: _View, environment: t.Mapping[str, str]) -> str:
        """Acquire the cluster-wide lock; the reason if that failed."""
        # Without others, the lock is held at the server's own URL, which may change with the restart.
        own = dict.fromkeys((local_url(environment), self.request.url))
        clients = self.servers.known(view.client_urls) or self.servers.known(own)
        if not clients:
            return "no member that could hold the lock is reachable"
        try:
            holder = self.context.lock.take(clients)
        except (NoSpace, PermissionDenied, Unauthenticated) as error:
            # NOSPACE: this restart may be what raises the quota. A reboot is not, and takes longer.
            if self.everyone or isinstance(error, PermissionDenied):
                raise Refused(
                    f"{self.request.name} cannot be restarted now: {error.message}",
                    remedy=error.remedy if isinstance(error, NoSpace) else _LOGIN,
                ) from None
            self._lockless = True
            self.result.notes.append(f"restarted without the cluster-wide lock: {error.message}")
            return ""
        except ClientError as error:
            return error.message.rstrip(".")
        return f"another run is updating the cluster: {holder}" if holder else ""

    def _observe_cluster(self, environment: t.Mapping[str, str], member_id: str) -> _View:
        """Check this member, then the others at the URLs that they advertise and at those of the request."""
        local = self.servers.observe(local_url(environment))
        member_id = (local.status.member_id if local.status else "") or member_id or self.request.member_id
        members = local.members
        observed: tuple[ObservedEndpoint, ...] = ()
        if members is None:
            observed = self.context.check_endpoints(self.servers.known(self.request.peers), CHECK_TIMEOUT)
            members = next((endpoint.members for endpoint in observed if endpoint.members is not None), ())
        owners = {
            link: member.id for member in members if member.id != member_id and not member.is_learner
            for link in member.client_urls
        }  # fmt: skip
        queried = {endpoint.endpoint for endpoint in observed}
        # Members may advertise URLs that only work on their own machine, so the known ones are tried, too.
        client_urls = dict.fromkeys(link for link in [*owners, *self.request.peers] if link not in queried)
        observed += self.context.check_endpoints(self.servers.known(client_urls), CHECK_TIMEOUT)
        healthy = {
            endpoint.status.member_id if endpoint.status else owners.get(endpoint.endpoint, ""): endpoint.endpoint
            for endpoint in observed
            if endpoint.healthy
        }
        peers = {link: member.id for member in members if member.id in healthy for link in member.peer_urls}
        return _View(
            members=members,
            healthy=frozenset(healthy) - {""},
            client_urls=tuple(
                healthy[member.id] for member in members if member.id in healthy and member.id != member_id
            ),
            reachable=frozenset(peers[link] for link in self.context.reachable(peers, CHECK_TIMEOUT)),
            member_id=member_id,
            self_healthy=local.may_be_healthy,
            leads=bool(local.status and local.status.leader_id == local.status.member_id),
            problem=local.problem.rstrip("."),
            denied=local.problem if local.denied and local.versions is not None else "",
        )

    def _transfer_leadership(self, environment: t.Mapping[str, str], view: _View) -> None:
        """Transfer leadership to a healthy voter. If that fails, the restart costs an election, but no data."""
        targets = [
            member
            for member in view.members
            if member.id in view.healthy and member.id != view.member_id and not member.is_learner
        ]
        targets.sort(key=lambda member: (member.id not in view.reachable, member.name not in self.request.transfer_to))
        if not targets:
            if len(view.members) > 1:
                self.result.notes.append("it is the leader, and no healthy voter can take over")
            return
        target, clock = targets[0], self.context.clock
        client = self.servers.client(local_url(environment))
        waiting = Waiting("another leader", clock.monotonic(), TRANSFER_TIMEOUT)
        try:
            client.move_leader(target.id, timeout=TRANSFER_TIMEOUT)
            while client.status(timeout=CHECK_TIMEOUT).leader_id in {"", view.member_id}:
                if waiting.is_over(clock.monotonic()):
                    self.result.notes.append(f"leadership did not move to {target.label} within {TRANSFER_TIMEOUT:g} s")
                    return
                clock.sleep(0.02)
        except ClientError as error:
            self.result.notes.append(f"leadership did not move to {target.label}: {error.message}")
            return
        self.result.actions.append(f"transfer leadership to {target.label}")


def _longest_election(environment: t.Mapping[str, str]) -> float:
    """In seconds. A member misses its leader for up to two election timeouts before it calls an election."""
    timeout = environment.get("ETCD_ELECTION_TIMEOUT", "")
    return UNHEALTHY_AFTER * int(timeout) / 1000 if timeout.isdigit() else 0.0
