# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The votes of a cluster go from one data center to the other, while it serves.

Afterwards, the learners of the ``coming`` data center are the voters, and the members of the ``leaving`` one are no
longer listed. etcd changes one voter at a time, so once neither data center has a majority by itself: if the link
between them breaks just then, writes stop until it is back. Only a single request is between that moment and the next
majority. Wherever the change ends, the member list tells where it was, and the same call goes on.
"""

from __future__ import annotations

import contextlib
import dataclasses
import time
import typing as t

from .._client.client import Client
from .._client.cluster import ClusterClient, on_any
from .._core.errors import ClientError, NotFound, Refused, Rejected, Unavailable, Unreachable
from .._core.model import Member
from .._machine.waiting import Waiting
from .health import health_of, obstacles
from .lock import WHEN_HELD, Lock
from .member import CALL, REQUESTS

PAUSE = 0.05
# Seconds. etcd removes no voter before enough of the others have been connected for so long. Without this wait, the two
# data centers would depend on each other meanwhile.
SETTLED = 5.0


class VoteChange(t.NamedTuple):
    """``kind`` is ``promote``, ``remove`` or ``lead``: of this member."""

    kind: str
    member: Member

    def __str__(self) -> str:
        return f"{self.member.label} leads" if self.kind == "lead" else f"{self.kind} {self.member.label}"


def next_change(
    members: t.Iterable[Member], leader: str, coming: t.Iterable[str], leaving: t.Iterable[str]
) -> VoteChange | None:
    """The next change; ``None`` once there is nothing left to do. Members are given by their IDs, and come in this
    order.

    Both data centers vote before anybody leaves, and the leader leaves last, once the others have a majority.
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
    """One change of sides. ``endpoints`` of ``cluster`` are the client URLs of both data centers."""

    cluster: ClusterClient
    coming: t.Sequence[str]
    leaving: t.Sequence[str]
    lock: Lock

    def run(self, *, timeout: float, dry: bool = False) -> list[str]:
        """Begin within ``timeout`` seconds, and make all changes within as many. Returns them in order; ``dry`` only
        tells the first one.

        :raises Refused: it cannot begin, or did not end in time. What was changed stays changed.
        """
        members, leader, clients = self._begin(timeout, dry=dry)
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
                    problem = error  # what it came to is in the next list
                    time.sleep(PAUSE)
                with contextlib.suppress(Rejected, Unavailable, Unreachable):
                    members = on_any(servers, lambda client: client.members(timeout=CALL))
                    leader = on_any(servers, lambda client: client.status(timeout=CALL)).leader_id
                if next_change(members, leader, self.coming, self.leaving) != change:
                    changes.append(str(change))
                elif change.kind == "lead":
                    self.coming = (*self.coming[1:], self.coming[0])  # another one may be able to

    def _begin(self, timeout: float, *, dry: bool) -> tuple[tuple[Member, ...], str, dict[str, Client]]:
        """The members, their leader and a client for each, once nothing is in the way and the lock is held."""
        waiting = Waiting("a cluster that can switch over", time.monotonic(), timeout)
        is_settled = False
        while True:
            observed = self.cluster.observe(timeout=CALL)
            now = health_of(*observed)
            members = observed.members or ()
            clients = {row.id: self.cluster.client(row.endpoint) for row in now.rows if row.endpoint}
            # Once those that leave have no majority any more, the change is finished, whatever is in the way.
            voters = {member.id for member in members if not member.is_learner}
            begun = 0 < len(voters) >= 2 * len(voters.intersection(self.leaving))
            reasons = [] if begun else obstacles(now, self.coming)
            reasons = reasons or ([] if observed.linearizable and now.leader else ["no leader can be reached"])
            if not (reasons or begun or dry or is_settled):
                time.sleep(SETTLED)
                is_settled = True
                continue
            if not reasons and not dry:
                try:
                    holder = self.lock.take([clients[row.id] for row in now.rows if row.id in clients])
                    reasons = [f"another run is updating the cluster: {holder}"] if holder else []
                except (Unavailable, Unreachable) as error:
                    reasons = [error.message.rstrip(".")]
            if not reasons and now.leader is not None:
                return members, now.leader.id, clients
            if dry or waiting.is_over(time.monotonic()):
                raise Refused(
                    f"The other data center cannot take over: {'; '.join(reasons)}. Nothing was changed.",
                    remedy=WHEN_HELD if "another run" in reasons[0] else "Repair this, then run again.",
                )
            time.sleep(PAUSE)

    def _apply(self, change: VoteChange, servers: t.Sequence[Client]) -> None:
        """Make a change while this run has the lock, which ``servers`` can release afterwards."""
        holder = self.lock.take(servers)
        if holder:
            raise Unavailable(f"Another run is updating the cluster: {holder}.")
        on_any(servers, lambda client: REQUESTS[change.kind](client, change.member.id, timeout=CALL))

    def _in_order(self, clients: t.Mapping[str, Client], leader: str) -> list[Client]:
        """Whom to ask: the leader, then those that stay."""
        return [clients[one] for one in sorted(clients, key=lambda one: (one != leader, one not in self.coming))]

    def _unfinished(self, change: VoteChange, problem: ClientError | None, timeout: float) -> Refused:
        reason = f" {problem.message}" if problem is not None else ""
        return Refused(
            f"The change of data centers was not finished within {timeout:g} s; the next change is: {change}.{reason}",
            remedy="Run the same command again: it goes on from there.",
        )
