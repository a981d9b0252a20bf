# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Diagnose the new connections between members that fail although both members are running."""

from __future__ import annotations

import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.links import CLOSED, TLS, UNRESOLVED, WRONG_SCHEME, ObservedLink, link_remedy
from ....module_utils._core.model import ObservedHost
from ..._planner.finding_kinds import finding

_CODES = {UNRESOLVED: "peer-name-unresolved", TLS: "peer-tls-failed", WRONG_SCHEME: "peer-tls-failed"}


class Peer(t.NamedTuple):
    """A member of the cluster. ``host`` is its inventory host, if any, and ``observed`` is ``None`` if it is absent."""

    id: str
    name: str
    host: str
    observed: ObservedHost | None
    is_learner: bool = False

    @property
    def links(self) -> tuple[ObservedLink, ...]:
        """The results of the member's new connections to other members."""
        return self.observed.links if self.observed is not None else ()


class FailedConnection(t.NamedTuple):
    """A failed connection from ``source`` to ``target``, for which a stopped server is not the explanation."""

    source: Peer
    target: Peer
    link: ObservedLink

    def __str__(self) -> str:
        return self.link.describe(self.source.host, self.target.name)


def find_failed_connections(peers: t.Sequence[Peer]) -> list[FailedConnection]:
    """Return the failed connections between these members, except for connections to members that may be down."""
    targets = {peer.id: peer for peer in peers}
    return [
        FailedConnection(source, targets[link.member_id], link)
        for source in peers
        for link in source.links
        if link.fault and link.member_id in targets and _should_work(link, targets[link.member_id], peers)
    ]


def diagnose_links(failures: t.Iterable[FailedConnection], lacking_address: t.Container[str]) -> t.Iterator[Problem]:
    """Yield a finding for each member and each kind of fault in the member's own connections.

    :param lacking_address: the names of the members whose TLS faults ``peer-address-missing`` already explains.
    """
    groups: dict[tuple[str, str], list[FailedConnection]] = {}
    for failure in failures:
        if failure.link.fault != TLS or failure.source.name not in lacking_address:
            code = _CODES.get(failure.link.fault, "peer-unreachable")
            groups.setdefault((code, failure.source.name), []).append(failure)
    for (code, name), group in groups.items():
        link = group[0].link
        case = "wrong-scheme" if link.fault == WRONG_SCHEME else ""
        remedy = link.remedy if link.fault in (UNRESOLVED, WRONG_SCHEME) else link_remedy(link.fault)
        yield finding(code, name, "; ".join(map(str, group)), case=case, link_remedy=remedy)


def explain_isolation(member_id: str, peers: t.Sequence[Peer], failures: t.Sequence[FailedConnection]) -> str:
    """Return a clause with the cause if no connection from or to a member works, or else an empty string."""
    links = [link for peer in peers for link in peer.links if member_id in (peer.id, link.member_id)]
    outgoing = [failure for failure in failures if failure.source.id == member_id]
    incoming = [failure for failure in failures if failure.target.id == member_id]
    causes = outgoing or incoming
    if not causes or not all(link.fault for link in links):
        return ""
    return f"it is cut off from the other members: {causes[0]}"


def _should_work(link: ObservedLink, target: Peer, peers: t.Sequence[Peer]) -> bool:
    """Return whether the state of its target leaves the fault of a link unexplained."""
    observed = target.observed
    if observed is None:
        return _should_reach_absent_member(link, target, peers)
    if observed.local is not None and observed.local.has_answered:
        return True
    # A server that has never had a quorum answers no client, but a server that keeps exiting does not either.
    return observed.process is not None and not observed.service.error and link.fault != CLOSED


def _should_reach_absent_member(link: ObservedLink, target: Peer, peers: t.Sequence[Peer]) -> bool:
    """Return whether the other members' view of a member that was not observed leaves a link's fault unexplained."""
    links = [other for peer in peers for other in peer.links if other.member_id == target.id]
    if any(other.fault in ("", TLS, WRONG_SCHEME) for other in links):
        return True
    answers = [peer.observed.local for peer in peers if peer.observed is not None]
    is_silent = any(local is not None and target.id in local.silent_peers for local in answers)
    # A name usually outlasts its server, but a standby data center may have been lost with its nameservers.
    return link.fault == UNRESOLVED and not is_silent and not target.is_learner
