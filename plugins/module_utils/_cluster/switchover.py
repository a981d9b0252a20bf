# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Move the votes of a running cluster from one data center to the other.

Afterwards, the learners of the ``coming`` data center are the voters, and the members of the ``leaving`` data center
are removed. etcd changes one voter at a time, so at one point neither data center has a majority by itself. If the link
between them fails just then, writes stop until the link is back. That state lasts for a single request. After an
interruption, the member list shows the progress, and the same call continues from there.
"""

from __future__ import annotations

import contextlib
import dataclasses
import time
import typing as t

from .._client.client import Client
from .._client.cluster import ClusterClient, request_from_any
from .._core.errors import ClientError, NotFound, Refused, Rejected, Unavailable, Unreachable
from .._core.model import Member
from .._machine.waiting import Waiting, attempts
from .health import ClusterHealth, assess_health, switchover_obstacles
from .lock import LOCK_HELD_REMEDY, Lock
from .member import CALL_TIMEOUT_SECONDS, REQUESTS

PAUSE_SECONDS = 0.05
# etcd removes a voter only after enough other voters have been connected for this many seconds. Waiting before the
# first change avoids spending that time while the two data centers depend on each other.
MIN_CONNECTED_SECONDS = 5.0

_OBSTACLE_REMEDY = (
    "Run quorum.etcd.status, which shows the alarms, the health and the lag of each member. quorum.etcd.site starts "
    "the members that are down. Then run again."
)


class VoteChange(t.NamedTuple):
    """One step of a switchover. ``kind`` is ``promote``, ``remove`` or ``lead`` (make ``member`` the leader)."""

    kind: str
    member: Member

    def __str__(self) -> str:
        """Describe the step, such as ``promote n4``, ``remove n1`` or ``n4 leads``."""
        return f"{self.member.label} leads" if self.kind == "lead" else f"{self.kind} {self.member.label}"


def next_change(
    members: t.Iterable[Member], leader: str, coming: t.Iterable[str], leaving: t.Iterable[str]
) -> VoteChange | None:
    """Return the next step of a switchover, or ``None`` if the switchover is complete.

    ``leader``, ``coming`` and ``leaving`` are member IDs. The previous leader is removed last, when the new voters have
    a majority.
    """
    listed = {member.id: member for member in members}
    staying, going = ([listed[one] for one in side if one in listed] for side in (coming, leaving))
    learners = [member for member in staying if member.is_learner]
    if learners:
        return VoteChange("promote", learners[0])
    followers = [member for member in going if member.id != leader]
    if followers:
        return VoteChange("remove", followers[0])
    return VoteChange("lead", staying[0]) if going else None


@dataclasses.dataclass
class Switchover:
    """A switchover from the members ``leaving`` to the members ``coming``, which are given by ID.

    The endpoints of ``cluster`` must include the client URLs of both data centers.
    """

    cluster: ClusterClient
    coming: t.Sequence[str]
    leaving: t.Sequence[str]
    lock: Lock

    def run(self, *, timeout: float, dry: bool = False) -> list[str]:
        """Perform the switchover under the cluster lock, and return descriptions of the changes in order.

        ``timeout`` is in seconds, and applies once to the wait before the first change and once to all changes. With
        ``dry``, neither wait nor change anything, and return only the first change. The list is empty if nothing is
        left to do.

        :raises Refused: the switchover cannot start, or has not finished in time. Completed changes are kept.
        """
        members, leader, clients = self._wait_and_lock(timeout, dry=dry)
        waiting = Waiting("the change of the voters", time.monotonic(), timeout)
        changes: list[str] = []
        problem: ClientError | None = None
        with self.lock:
            while True:
                change = next_change(members, leader, self.coming, self.leaving)
                if change is None or dry:
                    return changes if change is None else [str(change)]
                if waiting.is_over(time.monotonic()):
                    raise self._unfinished(change, problem, timeout)
                servers = self._in_order(clients, leader)
                try:
                    self._apply(change, servers)
                    problem = None
                except (NotFound, Rejected, Unavailable, Unreachable) as error:
                    problem = error  # the next member list shows whether the change was applied
                    time.sleep(PAUSE_SECONDS)
                with contextlib.suppress(Rejected, Unavailable, Unreachable):
                    members = request_from_any(servers, lambda client: client.members(timeout=CALL_TIMEOUT_SECONDS))
                    leader = request_from_any(
                        servers, lambda client: client.status(timeout=CALL_TIMEOUT_SECONDS)
                    ).leader_id
                if next_change(members, leader, self.coming, self.leaving) != change:
                    changes.append(str(change))
                elif change.kind == "lead":
                    self.coming = (*self.coming[1:], self.coming[0])  # try another member as the new leader

    def _wait_and_lock(self, timeout: float, *, dry: bool) -> tuple[tuple[Member, ...], str, dict[str, Client]]:
        """Wait until the switchover can start, and acquire the cluster lock.

        Return the member list, the leader's ID, and a client for each member with a known endpoint, by ID. With
        ``dry``, check only once, and take no lock.

        :raises Refused: the switchover still cannot start after ``timeout`` seconds, or at once with ``dry``.
        """
        is_settled = dry
        for _attempt in attempts(0 if dry else timeout, PAUSE_SECONDS):
            holder = ""
            members, now, reasons = self._find_obstacles()
            if not (reasons or is_settled or self._has_begun(members)):
                time.sleep(MIN_CONNECTED_SECONDS)
                is_settled = True
                members, now, reasons = self._find_obstacles()
            clients = {row.id: self.cluster.client(row.endpoint) for row in now.rows if row.endpoint}
            if not reasons and not dry:
                try:
                    holder = self.lock.try_acquire([clients[row.id] for row in now.rows if row.id in clients])
                    reasons = [f"another run is updating the cluster: {holder}"] if holder else []
                except (Unavailable, Unreachable) as error:
                    reasons = [error.message.rstrip(".")]
            if not reasons and now.leader is not None:
                return members, now.leader.id, clients
        raise Refused(
            f"The other data center cannot take over: {'; '.join(reasons)}. Nothing was changed.",
            remedy=LOCK_HELD_REMEDY if holder else _OBSTACLE_REMEDY,
        )

    def _find_obstacles(self) -> tuple[tuple[Member, ...], ClusterHealth, list[str]]:
        """Return the member list, the cluster's health, and the reasons why the switchover cannot start now."""
        observed = self.cluster.observe_with_access(timeout=CALL_TIMEOUT_SECONDS)
        now = assess_health(*observed)
        members = observed.members or ()
        # Once the leaving members have lost their majority, finish the switchover despite any obstacle.
        has_successor = any(member.id in self.coming and not member.is_learner for member in members)
        reasons = [] if self._has_begun(members) and has_successor else switchover_obstacles(now, self.coming)
        reasons += [] if self.coming else ["no member is named to take over"]
        reasons = reasons or ([] if observed.linearizable and now.leader else ["no leader can be reached"])
        return members, now, reasons

    def _has_begun(self, members: t.Iterable[Member]) -> bool:
        """Return whether the leaving members have lost their majority among the voters."""
        voters = {member.id for member in members if not member.is_learner}
        return 0 < len(voters) >= 2 * len(voters.intersection(self.leaving))

    def _apply(self, change: VoteChange, servers: t.Sequence[Client]) -> None:
        """Acquire the cluster lock, and request one change from the first of the ``servers`` that answers.

        The lock stays held, and is later released through ``servers``.
        """
        holder = self.lock.try_acquire(servers)
        if holder:
            raise Unavailable(f"Another run is updating the cluster: {holder}.")
        request_from_any(
            servers, lambda client: REQUESTS[change.kind](client, change.member.id, timeout=CALL_TIMEOUT_SECONDS)
        )

    def _in_order(self, clients: t.Mapping[str, Client], leader: str) -> list[Client]:
        """Return the clients in the order to try: the leader, then the coming members, then the other members."""
        return [clients[one] for one in sorted(clients, key=lambda one: (one != leader, one not in self.coming))]

    def _unfinished(self, change: VoteChange, problem: ClientError | None, timeout: float) -> Refused:
        """Build the error for a switchover that has timed out before ``change``, including the last ``problem``."""
        reason = f" {problem.message}" if problem is not None else ""
        return Refused(
            f"The switchover did not finish within {timeout:g} s; the next change is: {change}.{reason}",
            remedy="Run the same command again to continue the switchover.",
        )
