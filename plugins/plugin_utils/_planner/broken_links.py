# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the connections between running members that could not be opened again."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.links import ObservedLink
from ...module_utils._core.model import ObservedHost


@dataclasses.dataclass(frozen=True)
class BrokenLink:
    """A failed attempt of the member with the ID ``source_id`` to connect to another member."""

    source_id: str
    attempt: ObservedLink

    @property
    def ends(self) -> tuple[str, str]:
        """The IDs of the member that connects, and of the member that it cannot reach."""
        return self.source_id, self.attempt.member_id


def find_broken_links(observed: t.Iterable[ObservedHost]) -> tuple[BrokenLink, ...]:
    """Return the failed links of the healthy members, without the links to members that may be down."""
    hosts = list(observed)
    healthy = [host for host in hosts if host.local is not None and host.local.healthy]
    silent = {peer for host in hosts if host.local is not None for peer in host.local.silent_peers}
    learners = {member.id for member in listed_members(hosts) if member.is_learner}  # a standby may be lost
    down = {*silent, *learners, *(host.data.member_id for host in hosts)} - {host.data.member_id for host in healthy}
    return tuple(
        BrokenLink(host.data.member_id, link)
        for host in healthy
        for link in host.links
        if not link.is_accepted and link.member_id not in down
    )


def list_cut_off_peers(links: t.Iterable[BrokenLink], member_id: str) -> list[str]:
    """Return the other end of each broken link of a member. The member with the most is the likeliest cause."""
    return [end for link in links if member_id in link.ends for end in link.ends if end != member_id]
