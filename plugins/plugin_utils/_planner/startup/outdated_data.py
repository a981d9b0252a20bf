# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep outdated disks, such as disks made from disk snapshots, from outvoting a newer disk.

Raft assumes that a member never forgets an entry. A commit index can prove that members have forgotten entries, but
etcd does not always store that index. Kept disks therefore also start in a way that only lets the newest WAL win.
"""

from __future__ import annotations

import typing as t

from ....module_utils._cluster.quorum import quorum
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, ObservedData
from ..hosts.data_directory import move_aside_hint
from ..plan import has_kept_data
from ..refusals import make_refusal
from ..view import ClusterView
from .last_membership import last_term_and_index
from .old_machines import list_new_machines


def check_outdated_data(view: ClusterView, with_entries: t.Sequence[Desired]) -> t.Iterator[Problem]:
    """Refuse the kept disks of removed members, and disks that could elect a leader without a committed entry.

    :param with_entries: the members with intact data, except the members with a nearly empty WAL, which start last.
    """
    if not with_entries:
        return
    newest_host = _find_host_with_highest_commit(view)
    newest = view.observed[newest_host].data
    disks = {desired.host: view.observed[desired.host].data for desired in with_entries}
    for host, data in disks.items():
        is_removed = bool(newest.voter_ids) and data.member_id not in (*newest.peer_urls, *newest.voter_ids)
        if is_removed and has_kept_data(view.observed[host]):
            yield make_refusal("data-outdated/removed", host, member_id=data.member_id, newest=newest_host)

    behind = {
        host: data
        for host, data in disks.items()
        if data.last_index is not None and data.last_index < newest.commit_index
    }
    # An old disk may be from a time when the cluster had fewer voters.
    can_win = any(_can_win_election(data, disks.values()) for data in behind.values())
    if can_win or _is_quorum(behind.values(), newest.voter_ids):
        ends = ", ".join(f"{host} at {data.last_index:,}" for host, data in sorted(behind.items()))
        yield make_refusal(
            "data-outdated/majority",
            view.options.cluster,
            newest=newest_host,
            index=f"{newest.commit_index:,}",
            ends=ends,
        )


def check_kept_disks_follow_quorum(view: ClusterView, kept: t.Sequence[Desired]) -> t.Iterator[Problem]:
    """Refuse kept disks that have committed more than the quorum, or that could elect a second leader.

    Other stopped members are not compared, because they may have run after the quorum was observed.
    """
    disks = [view.observed[desired.host].data for desired in kept]
    applied_index = max((status.raft_applied_index for _desired, status in view.healthy_voters()), default=0)
    for desired, data in zip(kept, disks):
        move_aside = move_aside_hint(view.observed[desired.host])
        if 0 < applied_index < data.commit_index:
            yield make_refusal(
                "data-outdated/quorum",
                desired.host,
                index=f"{data.commit_index:,}",
                end=f"{applied_index:,}",
                move_aside=move_aside,
            )
        elif _can_win_election(data, disks):
            yield make_refusal("data-outdated/fewer-voters", desired.host, move_aside=move_aside)


def list_voter_ids(view: ClusterView) -> tuple[str, ...]:
    """Return the voters' IDs according to the observed disks, or an empty tuple if they are unknown."""
    return view.observed[_find_host_with_highest_commit(view)].data.voter_ids


def choose_exact_quorum(view: ClusterView, with_data: t.Sequence[Desired], needed: int) -> list[Desired]:
    """Return ``needed`` voters, including the voter with the newest WAL, whose vote every leader then requires.

    Running voters take part in any election, so they count first. Unchanged machines come next, because they need no
    consent.
    """
    voter_ids, new_machines = list_voter_ids(view), list_new_machines(view, with_data)
    voters = [own for own in with_data if not voter_ids or view.observed[own.host].data.member_id in voter_ids]

    def read_end(desired: Desired) -> tuple[int, int]:
        return last_term_and_index(view.observed[desired.host].data)

    def rank(desired: Desired) -> tuple[bool, bool, tuple[int, int]]:
        return view.observed[desired.host].process is not None, desired.host not in new_machines, read_end(desired)

    ranked = sorted(voters, key=rank, reverse=True)
    newest = max(ranked, key=read_end, default=None)
    chosen = sorted(ranked, key=lambda desired: desired is not newest)[:needed]
    return [desired for desired in voters if desired in chosen]


def _find_host_with_highest_commit(view: ClusterView) -> str:
    """Return the host whose disk has the cluster's highest commit index. Standbys and damaged disks count too."""
    disks = {host: each.data for host, each in view.observed.items() if each.data.cluster_id == view.cluster_id}
    return max(disks, key=lambda host: (disks[host].commit_index, last_term_and_index(disks[host])))


def _can_win_election(candidate: ObservedData, disks: t.Iterable[ObservedData]) -> bool:
    supporters = [data for data in disks if last_term_and_index(data) <= last_term_and_index(candidate)]
    return candidate.member_id in candidate.voter_ids and _is_quorum(supporters, candidate.voter_ids)


def _is_quorum(disks: t.Iterable[ObservedData], voter_ids: t.Collection[str]) -> bool:
    return len({data.member_id for data in disks}.intersection(voter_ids)) >= quorum(len(voter_ids))
