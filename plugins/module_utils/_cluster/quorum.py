# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compute quorums and etcd's IDs, and decide whether a cluster keeps its quorum without a member.

This module does no I/O and does not read the clock.
"""

from __future__ import annotations

import dataclasses
import hashlib
import typing as t

from .._core.model import Member, ObservedHost

MAX_PROMOTION_LAG_ENTRIES = 1000
"""The most raft entries that a learner may lag before promotion. etcd itself only requires 90 % of the log."""


@dataclasses.dataclass(frozen=True)
class GateDecision:
    """The decision of the quorum gate.

    ``reason`` is a clause for messages. ``downtime`` means that writes will stop until the member is back.
    """

    passes: bool
    reason: str
    downtime: bool = False


def listed_members(observed: t.Iterable[ObservedHost], *, with_quorum: bool = False) -> tuple[Member, ...]:
    """Return the union of the member lists that the hosts' servers report, with one entry per member ID.

    The list of a server without quorum (``last_known``) may be outdated, so it only contributes members that no list of
    a server with quorum has. With ``with_quorum``, such lists are ignored.
    """
    endpoints = [host.local for host in observed if host.local is not None]
    lists = [() if with_quorum else endpoint.last_known or () for endpoint in endpoints]
    lists += [endpoint.members or () for endpoint in endpoints]
    return tuple({member.id: member for members in lists for member in members}.values())


def quorum(voters: int) -> int:
    """Return how many of ``voters`` must be healthy for the cluster to accept writes."""
    return voters // 2 + 1


def member_id(peer_urls: t.Iterable[str], token: str) -> str:
    """Compute the hexadecimal ID of a new cluster's member as etcd does, from its peer URLs and the cluster token."""
    return _first_8_bytes("".join(sorted(peer_urls)).encode() + token.encode())


def cluster_id(member_ids: t.Iterable[str]) -> str:
    """Compute the hexadecimal ID of a new cluster as etcd does, from its member IDs in any order."""
    numbers = sorted(int(identifier, 16) for identifier in member_ids)
    return _first_8_bytes(b"".join(number.to_bytes(8, "big") for number in numbers))


def evaluate_quorum_gate(
    members: t.Sequence[Member],
    healthy: t.AbstractSet[str],
    member_id: str,  # pylint: disable=redefined-outer-name
    *,
    self_healthy: bool,
    allow_downtime: bool = False,
    reachable: t.AbstractSet[str] | None = None,
    everyone: bool = False,
) -> GateDecision:
    """Decide whether a member may be stopped now, which requires that the cluster keeps its quorum without it.

    An unhealthy member needs the same majority, unless no voter is healthy: if another voter is healthy, the cluster
    has a quorum, which may depend on this member even though it does not answer clients.

    :param members: the linearizable member list.
    :param healthy: the IDs of the healthy members. This member's own ID is ignored.
    :param reachable: the IDs of the members that accept connections at a peer URL, if known. At least one of the
        other healthy voters must be among them: two voters that can only reach this member are healthy now, but
        lose their quorum without it.
    :param everyone: require all other voters to be healthy, even with ``allow_downtime``, for a member that may be
        down for a long time. Learners need not be healthy: they may be standby members in another data center,
        which only their own hosts can query.
    """
    voters = [member for member in members if not member.is_learner]
    down = sorted(member.label for member in voters if member.id not in (member_id, *healthy))
    if everyone and down:
        return GateDecision(False, f"all other members must be healthy, but these are not: {', '.join(down)}")
    this = next((member for member in members if member.id == member_id), None)
    if this is None:
        return GateDecision(True, "it is not a member of the cluster")
    if this.is_learner:
        return GateDecision(True, "it is a learner and has no vote")
    others = [member for member in voters if member.id != member_id]
    up = [member for member in others if member.id in healthy]
    needed = quorum(len(others) + 1)
    apart = len(up) > 1 and reachable is not None and not any(member.id in reachable for member in up)
    if len(up) >= needed and not apart:
        return GateDecision(True, f"{len(up)} of the {len(others)} other voters are healthy, {needed} are needed")
    if not self_healthy and not up:
        return GateDecision(True, "no voter is healthy, so a restart cannot make it worse")
    if not others:
        return GateDecision(True, "it is the only voter", downtime=True)
    if apart and len(up) >= needed:
        peers = ", ".join(f"{member.label} ({','.join(member.peer_urls)})" for member in up)
        reason = f"without it, the other members cannot reach each other: {peers}"
    elif len(others) < needed:
        reason = "a cluster of two voters needs both for its quorum"
    else:
        reason = f"{needed} other voters must be healthy, but these are not: {', '.join(down)}"
    return GateDecision(allow_downtime, reason, downtime=allow_downtime)


def tolerates_restart(members: t.Sequence[Member], member_id: str) -> bool:  # pylint: disable=redefined-outer-name
    """Return whether the cluster would keep its quorum without this member if all other members were healthy.

    This is false only for a voter in a cluster of one or two voters. Waiting at the quorum gate is then pointless.
    """
    everyone = frozenset(member.id for member in members)
    verdict = evaluate_quorum_gate(members, everyone, member_id, self_healthy=True)
    return verdict.passes and not verdict.downtime


def initial_cluster(members: t.Iterable[tuple[str, t.Sequence[str]]]) -> str:
    """Format ``ETCD_INITIAL_CLUSTER``: a comma-separated ``name=url`` for each peer URL of each member.

    ``members`` are pairs of a member name and its peer URLs.
    """
    return ",".join(f"{name}={url}" for name, urls in members for url in urls)


def initial_cluster_for_join(members: t.Sequence[Member], new: str, name: str) -> str:
    """Return ``ETCD_INITIAL_CLUSTER`` for the first start of the member with the ID ``new`` and the name ``name``.

    etcd compares only the URLs of the other members, but treats two entries with the same name as one member. Other
    members whose labels are not unique are therefore listed under their IDs.
    """
    names = [(name if member.id == new else "") or member.label for member in members]
    return initial_cluster(
        (label if member.id == new or names.count(label) == 1 else member.id, member.peer_urls)
        for member, label in zip(members, names)
    )


def parse_initial_cluster(text: str) -> dict[str, tuple[str, ...]]:
    """Parse ``ETCD_INITIAL_CLUSTER`` into names and their peer URLs, ignoring items without ``=``."""
    members: dict[str, tuple[str, ...]] = {}
    for item in text.split(","):
        name, equals, url = item.partition("=")
        if equals:
            members[name] = (*members.get(name, ()), url)
    return members


def _first_8_bytes(data: bytes) -> str:
    """Return the first 8 bytes of the SHA-1 hash of ``data`` as a hexadecimal ID."""
    digest = hashlib.sha1(data).digest()  # noqa: S324 - etcd's own choice, nothing is protected by it
    return f"{int.from_bytes(digest[:8], 'big'):x}"
