# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether etcd_replace_lost may replace a member that has lost its data."""

from __future__ import annotations

import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, Member
from ..hosts.data_directory import describe_loss, describe_signs_of_data
from ..hosts.majority import are_needed_for_quorum, find_member_ids
from ..hosts.matching import read_roster, replace_option
from ..plan import classify_host
from ..refusals import make_refusal
from ..view import ClusterView

# The reasons against replacing each member that has lost its data, by host. Without reasons, it is replaced.
ObstaclesByHost = t.Mapping[str, tuple[str, ...]]


def find_lost_data(view: ClusterView, listed: t.Mapping[str, Member]) -> ObstaclesByHost:
    """Return the hosts that have lost their member's data, each with the reasons against replacing it automatically.

    A host without reasons may be replaced.

    Without etcd_replace_lost, the result is empty.

    :param listed: the listed members, by host.
    """
    if not view.options.replace_lost:
        return {}
    hosts = [desired.host for desired in view.desired if _is_lost(view, desired, listed.get(desired.host))]
    lost_ids = {listed[host].id for host in hosts if host in listed}
    other_voters = [member for member in view.known_members if member.id not in lost_ids and not member.is_learner]
    unhealthy = list(_describe_unhealthy(view, other_voters, listed))
    lost = {}
    for host in hosts:
        also_lost = [f"{other} has lost its data, too" for other in hosts if other != host]
        lost[host] = (*also_lost, *unhealthy, *describe_signs_of_data(view.observed[host].data))
    return lost


def refuse_lost_data(
    view: ClusterView, desired: Desired, member: Member, lost: ObstaclesByHost, option: str
) -> Problem:
    """Return the refusal for a listed member that has lost its data and may not be replaced.

    :param lost: the hosts that have lost their data, each with the reasons against an automatic replacement.
    :param option: the ``-e`` option that replaces the member.
    """
    lost_ids = find_member_ids(
        view, {host for host, observed in view.observed.items() if not observed.data.initialised}
    )
    voter_ids = {voter.id for voter in view.known_members if not voter.is_learner}
    code = "member-data-lost/member"
    if voter_ids <= lost_ids:
        code = "member-data-lost/all"
    elif are_needed_for_quorum(view.known_members, lost_ids):
        code = "member-data-lost/majority"
        option = replace_option(view, *_list_replaceable_hosts(view, desired, lost_ids))
    return make_refusal(
        code,
        desired.host,
        loss=describe_loss(desired, view.observed[desired.host]),
        member=member.id,
        obstacles=explain_why_not_replaced(desired, lost),
        option=option,
    )


def _list_replaceable_hosts(view: ClusterView, refused: Desired, lost_ids: t.Container[str]) -> t.Iterator[Desired]:
    """Yield the refused host, and the other hosts without data whose members cannot be running on another machine."""
    roster = read_roster(view)
    for desired in view.desired:
        entry = roster.get_entry(desired.host)
        is_lost = entry.member is not None and entry.member.id in lost_ids
        if desired == refused or (is_lost and not entry.may_run_elsewhere):
            yield desired


def explain_why_not_replaced(desired: Desired, lost: ObstaclesByHost) -> str:
    """Return a sentence for a refusal that says why etcd_replace_lost does not apply, or an empty string.

    The sentence starts with a period that ends the preceding sentence.
    """
    obstacles = lost.get(desired.host)
    return f". It is not replaced by etcd_replace_lost, since {', and '.join(obstacles)}" if obstacles else ""


def _is_lost(view: ClusterView, desired: Desired, member: Member | None) -> bool:
    """Return whether a host had a member's data and has lost it.

    :param member: the listed member, or ``None``, for example because a previous run has removed the member.
    """
    observed = view.observed[desired.host]
    if observed.data.initialised or desired.name in view.options.replace:
        return False
    return classify_host(observed) == "lost" if member is None else member.started


def _describe_unhealthy(
    view: ClusterView, voters: t.Sequence[Member], listed: t.Mapping[str, Member]
) -> t.Iterator[str]:
    """Yield a phrase for each voter that is not known to be healthy."""
    hosts = {member.id: host for host, member in listed.items()}
    absent = {
        entry.member.id: f"{entry.host} {entry.absence}"
        for entry in read_roster(view).entries
        if entry.absence and entry.member
    }
    for voter in voters:
        if voter.id not in hosts:
            yield absent.get(voter.id, f"the health of {voter.label} is unknown")
        elif not view.is_healthy(hosts[voter.id]):
            yield f"{voter.label} is not healthy"
