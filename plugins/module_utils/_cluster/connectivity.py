# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether the members of a cluster can open connections to each other. This module does no I/O.

Each member connects to the peer URL of each other member, and raft works as long as either of these two connections
exists. A healthy member may therefore be unreachable, or unable to reach any peer, until the second direction fails.
"""

from __future__ import annotations

import dataclasses
import typing as t

from .._core.links import ObservedLink
from .._core.model import Member
from .quorum import quorum


@dataclasses.dataclass(frozen=True)
class Survey:
    """The evidence about one server's connections.

    :ivar links: the server's new connections to its peers.
    :ivar addresses: the addresses of the other members' peer URLs, by member ID.
    :ivar sources: the remote address of each incoming peer connection, or ``None`` if the connections are unknown.
    """

    links: tuple[ObservedLink, ...] = ()
    addresses: t.Mapping[str, tuple[str, ...]] = dataclasses.field(default_factory=dict)
    sources: tuple[str, ...] | None = None

    @property
    def has_unknown_sources(self) -> bool:
        """Whether a connection comes from an address that no member has, as with NAT or a second network interface."""
        known = {address for addresses in self.addresses.values() for address in addresses}
        return not known.issuperset(self.sources or ())

    def is_source(self, member_id: str) -> bool:
        """Return whether a connection comes from the address of a member."""
        return not set(self.addresses.get(member_id, ())).isdisjoint(self.sources or ())


@dataclasses.dataclass(frozen=True)
class Faults:
    """The proven faults between a server and its peers.

    :ivar outgoing: the links that the server cannot open.
    :ivar incoming: the IDs of the members that have no connection to the server's peer URL.
    """

    outgoing: tuple[ObservedLink, ...] = ()
    incoming: tuple[str, ...] = ()

    def __bool__(self) -> bool:
        """Return whether there is any fault."""
        return bool(self.outgoing or self.incoming)


def find_faults(survey: Survey, peers: t.Collection[str], logged: t.Container[str] | None = None) -> Faults:
    """Return the faults between a server and the running members with the IDs in ``peers``.

    :param logged: the members whose incoming connections the server has logged, or ``None`` if its log does not tell.
        Without the log, a connection from an unknown address may come from any member.
    """
    outgoing = tuple(link for link in survey.links if not link.is_accepted and link.member_id in peers)
    if survey.sources is None or (logged is None and survey.has_unknown_sources):
        return Faults(outgoing)
    return Faults(outgoing, tuple(peer for peer in peers if not survey.is_source(peer) and peer not in (logged or ())))


def find_separated_voters(
    members: t.Sequence[Member], connected: t.Mapping[str, t.Container[str] | None]
) -> list[tuple[str, str]]:
    """Return the pairs of remaining voters without any connection, if no voter could win an election for that reason.

    :param connected: for each voter that keeps running, the members to which it is connected, or ``None`` if unknown.
    """

    def are_connected(first: str, second: str) -> bool:
        """Return whether either voter may have a connection. A server that cannot open its own reports none."""
        return any(
            peers is None or other in peers for peers, other in ((connected[first], second), (connected[second], first))
        )

    separated = [
        (first, second)
        for first in connected
        for second in connected
        if first < second and not are_connected(first, second)
    ]
    needed = quorum(sum(not member.is_learner for member in members))
    votes = [len(connected) - sum(voter in pair for pair in separated) for voter in connected]
    return separated if max(votes, default=0) < needed <= len(connected) else []
