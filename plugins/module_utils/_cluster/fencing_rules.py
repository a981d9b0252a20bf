# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a member may run, so that a replaced cluster never serves next to its successor.

This module does no I/O. The rules are:

1. Before a member starts, and every ten seconds while it runs, it asks all current and previous members of its cluster
   for their cluster ID.
2. The member stops, or does not start, if a verified answer comes from a later restore of its cluster that has quorum.
3. While its own cluster is down, a voter also does not start if it finds another restore of its cluster that may still
   be in use, or an unknown server at the address of a current member. It keeps asking, and starts when that doubt ends.

Only rule 2 can take down a cluster that serves, and it needs a certificate from the peer CA. Rule 3 covers the cases in
which the two clusters no longer accept each other's certificates.
"""

from __future__ import annotations

import dataclasses
import typing as t

from .._core.former_members import address_of
from .._core.lineage import is_related, is_successor

# The states of the watcher, the unit that checks a running member.
RUNNING, OUTDATED, MISSING, FAILING = "running", "outdated", "missing", "failing"

REJOIN_REMEDY = (
    "Run quorum.etcd.site for this host and all current members, which lets the member join again or prints the option "
    "for that"
)

STRANGER_MEMORY_SECONDS = 60.0
"""How long an unknown server must be silent to count as gone. It may be a newer cluster, which only restarts."""


@dataclasses.dataclass(frozen=True)
class Peer:
    """A member to query. ``is_listed`` is false if the member only belonged to the cluster before a restore."""

    name: str
    url: str
    is_listed: bool

    def __str__(self) -> str:
        """Format the peer as ``NAME (URL)``."""
        return f"{self.name} ({self.url})"


@dataclasses.dataclass(frozen=True)
class Answer:
    """What the server at the address of a peer has answered. All fields are empty if nothing answers there.

    :param cluster_id: set only if the server has a certificate that the member would accept from a peer.
    :param has_served: the cluster has had quorum at some time.
    :param has_quorum: the cluster has quorum now.
    :param rejection: why a server that is running there could not be verified or understood.
    :param is_unresolved: the host name of the peer could not be resolved.
    """

    peer: Peer
    cluster_id: str = ""
    has_served: bool = False
    has_quorum: bool = False
    rejection: str = ""
    is_unresolved: bool = False


@dataclasses.dataclass(frozen=True)
class LocalMember:
    """The member on this host, which queries its peers.

    :param former_ids: the IDs that its cluster had before it was restored.
    :param has_served: its cluster has had quorum with this data.
    """

    cluster_id: str
    former_ids: tuple[str, ...] = ()
    is_learner: bool = False
    has_served: bool = True


@dataclasses.dataclass(frozen=True)
class Doubt:
    """An answer that has kept a voter from starting, and when it was last received, in seconds of a monotonic clock."""

    answer: Answer
    received: float


def choose_peers(
    listed: t.Sequence[Peer], recorded: t.Mapping[str, str], own_urls: t.Collection[str]
) -> tuple[Peer, ...]:
    """Return the peers to ask: the listed members, and the recorded members at other addresses.

    A record may be older than the cluster's TLS. A cluster with TLS therefore asks all recorded members with TLS, so
    that a server without a certificate cannot stop the cluster.

    :param recorded: the peer URLs in the fence record, by name.
    :param own_urls: the peer URLs of the member that asks.
    """
    current_urls = [*own_urls, *(peer.url for peer in listed)]
    uses_tls = any(url.startswith("https:") for url in current_urls)
    current_addresses = set(map(address_of, current_urls))
    former = [
        Peer(name, url.replace("http:", "https:", 1) if uses_tls else url, is_listed=False)
        for name, url in recorded.items()
        if address_of(url) not in current_addresses
    ]
    return (*former, *listed)


def override_path(service: str) -> str:
    """Return ``/run/SERVICE-fence.override``, which lets a voter start although a takeover cannot be ruled out."""
    return f"/run/{service}-fence.override"


def describe_end_of_doubt(service: str) -> str:
    """Return the sentences that say how to end the wait of a voter."""
    return (
        "The member starts when fencing can rule out that its cluster was replaced. Otherwise, run quorum.etcd.site "
        "for all hosts. If you are sure that no restore or failover has happened, run "
        f"`touch {override_path(service)}` on the host"
    )


def is_suspicious(member: LocalMember, answer: Answer) -> bool:
    """Return whether an answer could be a reason to fence the member."""
    if answer.cluster_id == member.cluster_id:
        return False
    if answer.cluster_id and is_related(member.cluster_id, answer.cluster_id):
        return True
    return answer.peer.is_listed and bool(answer.cluster_id or answer.rejection)


def reason_to_stop(member: LocalMember, answers: t.Iterable[Answer]) -> str:
    """Return a clause that says why the member must stop, or an empty string if it may run."""
    for answer in answers:
        if answer.has_quorum and is_successor(member.cluster_id, answer.cluster_id):
            return _describe_takeover(answer)
    return ""


def reason_to_stay_down(member: LocalMember, answers: t.Sequence[Answer]) -> str:
    """Return why a voter must not start while its cluster is down, or an empty string if it may start."""
    own_cluster_serves = any(answer.has_quorum and answer.cluster_id == member.cluster_id for answer in answers)
    if own_cluster_serves or member.is_learner:
        return ""
    for answer in answers:
        if not is_suspicious(member, answer) or answer.cluster_id in member.former_ids:
            continue
        if answer.cluster_id and is_related(member.cluster_id, answer.cluster_id):
            if answer.has_quorum:
                return _describe_takeover(answer)
            if answer.has_served and is_successor(member.cluster_id, answer.cluster_id):
                return f"{answer.peer} is in cluster {answer.cluster_id}, which has replaced this cluster"
        elif member.has_served:  # during a restore, other members still run with their previous data
            return f"{_describe_stranger(answer)}, so a restored cluster may have taken over"
    return ""


def update_doubts(
    member: LocalMember, doubts: t.Iterable[Doubt], answers: t.Sequence[Answer], now: float
) -> tuple[Doubt, ...]:
    """Return the doubts of a waiting voter after another round of answers, at most one doubt for each peer.

    Silence does not show that the other cluster has not served, so a doubt can outlast the answer that caused it.
    """
    earlier = {doubt.answer.peer: doubt for doubt in doubts}
    updated = []
    for answer in answers:
        doubt = earlier.get(answer.peer)
        if doubt is not None and _outlasts(member, doubt, answer, now):
            updated.append(doubt)
        elif reason_to_stay_down(member, [answer]):
            updated.append(Doubt(answer, now))
    return tuple(updated)


def _outlasts(member: LocalMember, doubt: Doubt, answer: Answer, now: float) -> bool:
    """Return whether a doubt still holds after a later answer from the same peer."""
    doubted_id = doubt.answer.cluster_id
    if doubted_id and is_related(member.cluster_id, doubted_id):
        # That cluster has accepted writes, whatever has happened to it since.
        return answer.cluster_id in ("", doubted_id)
    is_silent = not answer.cluster_id and not answer.rejection
    return is_silent and now - doubt.received < STRANGER_MEMORY_SECONDS


def reason_to_keep_waiting(member: LocalMember, doubts: t.Iterable[Doubt], answers: t.Sequence[Answer]) -> str:
    """Return why a voter must not start yet, given its doubts and the latest answers, or an empty string."""
    current = reason_to_stay_down(member, answers)
    if current:
        return current
    earlier = reason_to_stay_down(member, [*answers, *(doubt.answer for doubt in doubts)])
    return f"an earlier check has found that {earlier}" if earlier else ""


def find_problems(member: LocalMember, answers: t.Iterable[Answer]) -> t.Iterator[str]:
    """Describe each answer that shows a split brain, or from which the member cannot tell whether there is one."""
    for answer in answers:
        is_unrelated = bool(answer.cluster_id) and not is_related(member.cluster_id, answer.cluster_id)
        if answer.rejection or (is_unrelated and answer.peer.is_listed):
            yield _describe_stranger(answer)
        elif answer.has_quorum and is_successor(answer.cluster_id, member.cluster_id):
            yield f"{answer.peer} still serves as the older cluster {answer.cluster_id}"
        elif answer.is_unresolved and answer.peer.is_listed:
            yield f"the address of {answer.peer} cannot be resolved"


def _describe_takeover(answer: Answer) -> str:
    """Return a clause that says that another cluster serves now, naming the peer and its cluster ID."""
    return f"another restore of the cluster serves now: {answer.peer} is in cluster {answer.cluster_id}"


def _describe_stranger(answer: Answer) -> str:
    """Return a clause that says that the server at a peer's address is unidentified or in an unknown cluster."""
    if answer.rejection:
        return f"the server at the address of {answer.peer} cannot be identified ({answer.rejection})"
    return f"the server at the address of {answer.peer} is in the unknown cluster {answer.cluster_id}"
