# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether to start members whose database is ahead of their WAL.

A follower that is killed while its WAL lags has not acknowledged the missing entries, and receives them again. A WAL
that has lost acknowledged entries looks the same, so such a member only starts if every possible leader has the
entries. A cold start leaves the member down unless the quorum needs it.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._cluster.quorum import quorum
from ....module_utils._core.model import Desired, Member
from ..hosts.damaged_data import is_damaged
from ..messages import Message, PlanWarning
from ..view import ClusterView
from .last_membership import last_term_and_index


def admit_lagging_members(
    view: ClusterView, intact: t.Sequence[Desired], size: int
) -> tuple[ClusterView, list[Desired], list[Message]]:
    """Return a view in which the lagging members that may start count as intact, all intact members, and warnings.

    :param intact: the members that have undamaged data of the cluster.
    :param size: the number of voters in the cluster.
    """
    cluster_ids = {view.observed[desired.host].data.cluster_id for desired in intact}
    lagging = {
        desired.host: observed.data.salvage
        for desired, observed in ((desired, view.observed[desired.host]) for desired in view.desired)
        if observed.data.salvage and observed.data.salvage.may_be_lagging
        if is_damaged(observed) and observed.data.cluster_id in cluster_ids
    }
    needed = quorum(size)
    if not len(intact) < needed <= len(intact) + len(lagging):
        return view, list(intact), []
    required = max((salvage.term, salvage.index) for salvage in lagging.values())
    behind = [desired for desired in intact if last_term_and_index(view.observed[desired.host].data) < required]
    unobserved = max(size - len(view.desired), 0)
    if len(lagging) + len(behind) + unobserved >= needed:
        return view, list(intact), []

    admitted = [desired for desired in view.desired if desired in intact or desired.host in lagging]
    view, warnings = _count_as_intact(view, lagging, "the quorum needs it, and another member has")
    return view, admitted, warnings


def admit_lagging_followers(view: ClusterView, members: t.Sequence[Member]) -> tuple[ClusterView, list[Message]]:
    """Return a view in which the lagging members of a cluster with a quorum count as intact, and warnings.

    A member that is to be replaced or removed stays damaged.
    """
    voters = {member.id for member in members if not member.is_learner}
    answers = [observed.local for observed in view.observed.values() if observed.local and observed.local.healthy]
    statuses = [local.status for local in answers if local.status and local.status.member_id in voters]
    lagging = []
    for desired in view.desired:
        observed = view.observed[desired.host]
        data = observed.data
        is_named = desired.name in view.options.replace or desired.host in view.targets.hosts
        if data.salvage and data.salvage.may_be_lagging and is_damaged(observed) and not is_named:
            holders = {
                status.member_id
                for status in statuses
                if status.cluster_id == data.cluster_id and status.raft_index >= data.salvage.index
            }
            if len(voters - holders) < quorum(len(voters)):
                lagging.append(desired.host)
    return _count_as_intact(view, lagging, "the healthy members have")


def _count_as_intact(view: ClusterView, hosts: t.Iterable[str], holders: str) -> tuple[ClusterView, list[Message]]:
    """Return a view in which the data of these hosts is not damaged, and a warning for each host.

    :param holders: words that precede "the missing entries" in the warning.
    """
    observed = dict(view.observed)
    warnings: list[Message] = []
    for host in hosts:
        data = dataclasses.replace(observed[host].data, salvage=None, damage="")
        observed[host] = dataclasses.replace(observed[host], data=data)
        warnings.append(
            PlanWarning(
                f"the WAL of {host} ends before its database, as after a crash with a slow disk. The member starts, "
                f"because {holders} the missing entries"
            )
        )
    return dataclasses.replace(view, observed=observed), warnings
