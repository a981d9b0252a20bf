# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Quorum arithmetic, the IDs that etcd computes, and the gate: can the cluster spare a member now?

Pure: no I/O and no clock.
"""

from __future__ import annotations

import dataclasses
import hashlib
import typing as t

from .._core.model import Member, ObservedHost

MOST_BEHIND = 1000
"""How many entries learners may be behind that are to vote. etcd itself promotes those that have nine tenths."""


@dataclasses.dataclass(frozen=True)
class Verdict:
    """``reason`` is a clause for messages. ``downtime``: writes will stop until the member is back."""

    passes: bool
    reason: str
    downtime: bool = False


def listed_members(observed: t.Iterable[ObservedHost], *, with_quorum: bool = False) -> tuple[Member, ...]:
    """All members that any server lists. Lists of servers without quorum may be outdated, and only add members.
    ``with_quorum`` leaves these lists out.
    """
    endpoints = [host.local for host in observed if host.local is not None]
    lists = [() if with_quorum else endpoint.last_known or () for endpoint in endpoints]
    lists += [endpoint.members or () for endpoint in endpoints]
    return tuple({member.id: member for members in lists for member in members}.values())


def quorum(voters: int) -> int:
    """How many of ``voters`` must be healthy for the cluster to accept writes."""
    return voters // 2 + 1


def member_id(peer_urls: t.Iterable[str], token: str) -> str:
    """The ID that a member of a new cluster gets: SHA-1 over its sorted peer URLs and the cluster's token."""
    return _first_8_bytes("".join(sorted(peer_urls)).encode() + token.encode())


def cluster_id(member_ids: t.Iterable[str]) -> str:
    """The ID of a new cluster of these members: SHA-1 over their sorted IDs, big-endian.

    :raises ValueError: an ID is not hexadecimal.
    """
    numbers = sorted(int(identifier, 16) for identifier in member_ids)
    return _first_8_bytes(b"".join(number.to_bytes(8, "big") for number in numbers))


def gate(
    members: t.Sequence[Member],
    healthy: t.AbstractSet[str],
    member_id: str,  # pylint: disable=redefined-outer-name
    *,
    self_healthy: bool,
    allow_downtime: bool = False,
    reachable: t.AbstractSet[str] | None = None,
    everyone: bool = False,
) -> Verdict:
    """Whether the cluster can spare this member now.

    :param members: the linearizable member list.
    :param healthy: IDs of the healthy members; this member's own ID does not matter.
    :param self_healthy: whether this member is healthy. An unhealthy one may be restarted if no other voter is healthy
        either. If one is, the cluster has a quorum, to which this member may belong although it answers no clients.
    :param reachable: IDs of the members that accept connections at a peer URL, if known. At least one of the others
        must: two that only reach the member to be restarted are healthy now, but lose their quorum without it.
    :param allow_downtime: pass with ``downtime`` if the cluster cannot spare the member.
    :param everyone: all other voters must be healthy, since this member may be away for long. Learners may stand by in
        another data center, where only their own machines can ask them.
    """
    voters = [member for member in members if not member.is_learner]
    down = sorted(member.label for member in voters if member.id not in (member_id, *healthy))
    if everyone and down:
        return Verdict(False, f"all other members must be healthy, not healthy: {', '.join(down)}")
    this = next((member for member in members if member.id == member_id), None)
    if this is None:
        return Verdict(True, "it is not a member of the cluster")
    if this.is_learner:
        return Verdict(True, "it is a learner and has no vote")
    others = [member for member in voters if member.id != member_id]
    up = [member for member in others if member.id in healthy]
    needed = quorum(len(others) + 1)
    apart = len(up) > 1 and reachable is not None and not any(member.id in reachable for member in up)
    if len(up) >= needed and not apart:
        return Verdict(True, f"{len(up)} of the {len(others)} other voters are healthy, {needed} are needed")
    if not self_healthy and not up:
        return Verdict(True, "no voter is healthy, so a restart cannot make it worse")
    if not others:
        return Verdict(True, "it is the only voter: writes stop until it is back", downtime=True)
    if apart and len(up) >= needed:
        peers = ", ".join(f"{member.label} ({','.join(member.peer_urls)})" for member in up)
        reason = f"without it, the other members cannot reach each other: {peers}"
    elif len(others) < needed:
        reason = "a cluster of two voters can spare neither"
    else:
        reason = f"{needed} other voters must be healthy, not healthy: {', '.join(down)}"
    return Verdict(allow_downtime, reason, downtime=allow_downtime)


def tolerates_restart(members: t.Sequence[Member], member_id: str) -> bool:  # pylint: disable=redefined-outer-name
    """Whether the cluster could spare this member if all others were healthy. If not, waiting is pointless."""
    everyone = frozenset(member.id for member in members)
    verdict = gate(members, everyone, member_id, self_healthy=True)
    return verdict.passes and not verdict.downtime


def initial_cluster(members: t.Iterable[tuple[str, t.Sequence[str]]]) -> str:
    """``name=url`` for each name and each of its peer URLs, comma-separated."""
    return ",".join(f"{name}={url}" for name, urls in members for url in urls)


def joined_cluster(members: t.Sequence[Member], new: str, name: str) -> str:
    """``ETCD_INITIAL_CLUSTER`` for the first start of the member with the ID ``new``, as ``name``.

    etcd only compares the URLs of the others, but would take two members with the same name for one: they get their IDs
    as names.
    """
    names = [(name if member.id == new else "") or member.label for member in members]
    return initial_cluster(
        (label if member.id == new or names.count(label) == 1 else member.id, member.peer_urls)
        for member, label in zip(members, names)
    )


def parse_initial_cluster(text: str) -> dict[str, tuple[str, ...]]:
    """Parse ``ETCD_INITIAL_CLUSTER`` into names and their peer URLs."""
    members: dict[str, tuple[str, ...]] = {}
    for item in text.split(","):
        name, equals, url = item.partition("=")
        if equals:
            members[name] = (*members.get(name, ()), url)
    return members


def _first_8_bytes(data: bytes) -> str:
    digest = hashlib.sha1(data).digest()  # noqa: S324 - etcd's own choice, nothing is protected by it
    return f"{int.from_bytes(digest[:8], 'big'):x}"
