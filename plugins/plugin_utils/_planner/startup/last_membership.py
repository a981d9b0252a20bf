# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reconstruct the membership of a cluster without a quorum from WALs, files and outdated member lists."""

from __future__ import annotations

import typing as t

from ....module_utils._cluster.quorum import cluster_id, member_id, parse_initial_cluster
from ....module_utils._core.model import Desired, Member, ObservedData
from ..hosts.matching import read_roster
from ..hosts.member_list import find_last_known_members, list_members_in_wal
from ..messages import Message, PlanWarning
from ..plan import classify_host
from ..view import ClusterView


def last_term_and_index(data: ObservedData) -> tuple[int, int]:
    """Return the term and the index of the last raft entry in the data. An unknown index counts as 0.

    A member does not vote for a candidate whose pair is lower than its own.
    """
    return data.last_term, data.last_index or 0


def find_last_member_list(view: ClusterView) -> tuple[Member, ...] | None:
    """Return the last known member list of the running server with the highest applied index, or ``None``."""
    return find_last_known_members(view.observed[desired.host] for desired in view.desired)


def list_members_in_data(view: ClusterView, with_data: t.Sequence[Desired]) -> list[Member]:
    """Return one ``Member`` for each distinct member ID in the data of these hosts.

    The members have no names.
    """
    urls = _read_peer_urls_from_wal(view)
    ids = dict.fromkeys(view.observed[desired.host].data.member_id for desired in with_data)
    return [Member(own_id, "", urls.get(own_id, ())) for own_id in ids]


def find_members_outside_inventory(view: ClusterView) -> list[Member]:
    """Return the last known members that belong to no host of the inventory.

    Without a member list, the members come from the WAL, and have neither names nor roles.
    """
    members = find_last_member_list(view)
    if members is None and view.absent:
        return []  # Only a name can match a member to an absent host.
    if members is None:
        members = list_members_in_wal(view.observed.values())
    known_ids = {observed.data.member_id for observed in view.observed.values()}  # includes the standby members
    outside = [member for member in read_roster(view, members).members_without_host if member.id not in known_ids]
    return sorted(outside, key=lambda member: member.label)


def find_moved_members(view: ClusterView, with_data: t.Sequence[Desired]) -> dict[str, tuple[str, ...]]:
    """Return the listed peer URLs, by host, of the members that are desired at other URLs."""
    listed = _read_peer_urls_from_wal(view)
    listed = listed or {member.id: member.peer_urls for member in find_last_member_list(view) or ()}
    moved = {}
    for desired in with_data:
        urls = listed.get(view.observed[desired.host].data.member_id, view.configured_peer_urls(desired.host))
        if urls and set(urls) != set(desired.peer_urls):
            moved[desired.host] = urls
    return moved


def estimate_voter_count(view: ClusterView) -> tuple[int, list[Message]]:
    """Return the estimated number of voters, and a warning about hosts that are assumed to be new.

    An underestimate is safe, because the servers themselves use the real number from their WALs.
    """
    members = find_last_member_list(view)
    if members is not None:
        return sum(not member.is_learner for member in members), []
    possible = [desired for desired in view.desired if _may_be_member(view, desired)]
    initial_sizes = [
        _count_initial_members(view, desired)
        for desired in possible
        if classify_host(view.observed[desired.host]) == "waiting"
    ]
    if 0 in initial_sizes:
        return len(view.desired) + len(view.absent), []
    count = len(possible) + len(view.absent)
    if view.options.size:
        # Hosts beyond the size are proxies, even if they are unreachable.
        count = max(len(possible), min(count, view.options.size))
    count = max([count, *initial_sizes])
    new = [
        desired.host for desired in view.desired if desired not in possible and desired.host not in view.targets.hosts
    ]
    if not new:
        return count, []
    warning = PlanWarning(
        f"{', '.join(new)} {'count' if len(new) > 1 else 'counts'} as new, since there is no sign of an "
        "earlier membership; any data from such a membership would be lost"
    )
    return count, [warning]


def count_voters_removed_in_wal(view: ClusterView) -> int:
    """Return how many voters without a host a running server still lists, although the newest WAL has removed them."""
    listed = _read_peer_urls_from_wal(view)
    outside = (member for member in find_members_outside_inventory(view) if member.started and not member.is_learner)
    return sum(member.id not in listed for member in outside) if listed else 0


def _count_initial_members(view: ClusterView, desired: Desired) -> int:
    """Return the number of members in a host's bootstrap settings, or fewer if members have been removed since.

    The member list in the WAL only counts if it includes the host's member. Otherwise, it may be older than the join.
    """
    count = len(parse_initial_cluster(view.bootstrap_settings(desired.host).get("ETCD_INITIAL_CLUSTER", "")))
    listed = _read_peer_urls_from_wal(view)
    return min(count, len(listed)) if view.observed[desired.host].data.member_id in listed else count


def _may_be_member(view: ClusterView, desired: Desired) -> bool:
    """Return whether a host may be a member."""
    observed = view.observed[desired.host]
    if observed.data.initialised:
        return True
    if classify_host(observed) == "blank" or desired.host in view.targets.hosts:
        return False
    settings = view.bootstrap_settings(desired.host)
    founders = parse_initial_cluster(settings.get("ETCD_INITIAL_CLUSTER", ""))
    token = settings.get("ETCD_INITIAL_CLUSTER_TOKEN")
    if not founders or not token:
        return True
    expected_id = cluster_id(member_id(urls, token) for urls in founders.values())
    return expected_id in {view.observed[other.host].data.cluster_id for other in view.desired}


def _read_peer_urls_from_wal(view: ClusterView) -> dict[str, tuple[str, ...]]:
    """Return the peer URLs by member ID from the newest WAL. The result is empty if no WAL was read."""
    return {member.id: member.peer_urls for member in list_members_in_wal(view.observed.values())}
