# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Conclude from a plan and its failures what was done, and whether the cluster serves. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._cluster.quorum import quorum
from ..._planner.planned_work import HEALTHY, NOT_HEALTHY, REMOVED, STOPPED, UNKNOWN, Work

MEMBER_STATES = (HEALTHY, NOT_HEALTHY, STOPPED, UNKNOWN)
# The states of hosts that have data, but no member.
REMOVED_EARLIER, IN_OTHER_CLUSTER = "removed earlier", "in another cluster"


@dataclasses.dataclass(frozen=True)
class Failure:
    """The failure of one host.

    :ivar stage: the stage of the plan in which the host has failed, or ``None`` if that is unknown.
    :ivar follows: whether the host only stopped because of another host's failure.
    :ivar is_about_host: whether a refusal needs the host's name before its reasons.
    :ivar is_on_controller: whether planning has failed, which the host only reports.
    :ivar server: the state in which a failed step has left the server, or an empty string if the step changed nothing.
    :ivar finished_tasks: the tasks of later stages that the host has already done, as a part of a turn.
    """

    host: str
    causes: tuple[str, ...]
    remedies: tuple[str, ...] = ()
    stage: int | None = None
    follows: bool = False
    is_refusal: bool = False
    is_about_host: bool = False
    is_unreachable: bool = False
    server: str = ""
    finished_tasks: tuple[str, ...] = ()
    is_on_controller: bool = False


@dataclasses.dataclass(frozen=True)
class Progress:
    """The work of a run, divided by whether it was done."""

    done: tuple[Work, ...] = ()
    not_done: tuple[Work, ...] = ()
    unknown: tuple[Work, ...] = ()


@dataclasses.dataclass(frozen=True)
class ClusterState:
    """What is known about a cluster's members, by their labels in the roster.

    :ivar standbys: the members without a vote.
    :ivar has_lost_member: whether the run has taken down a member since any member last proved a quorum.
    :ivar without_data: the members whose servers have lost their data. They count for the quorum while they answer.
    :ivar may_lack_members: whether the hosts that were not observed may know further members.
    :ivar hosts_with_other_etcd: the hosts without a member on which etcd runs outside the member's service.
    """

    members: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    standbys: frozenset[str] = frozenset()
    alarms: tuple[str, ...] = ()
    has_lost_member: bool = False
    without_data: frozenset[str] = frozenset()
    may_lack_members: bool = False
    hosts_with_other_etcd: tuple[str, ...] = ()

    @property
    def serves(self) -> bool | None:
        """Whether the cluster has a quorum, or ``None`` if that is unknown."""
        voters = [state for name, state in self.members.items() if name not in self.standbys and state in MEMBER_STATES]
        healthy_count, needed_count = voters.count(HEALTHY), quorum(len(voters))
        # A member is only healthy if it has a quorum.
        if healthy_count >= needed_count or (healthy_count and not self.has_lost_member):
            return True
        may_serve = self.may_lack_members or healthy_count + voters.count(UNKNOWN) >= needed_count
        return None if may_serve else False


def judge_progress(work: t.Iterable[Work], failures: t.Collection[Failure]) -> Progress:
    """Divide the work of a plan. A host does its work until it fails, or until a host that the work requires has."""
    stages = {failure.host: failure.stage for failure in failures}
    finished = {(failure.host, task) for failure in failures for task in failure.finished_tasks}
    done, not_done, unknown = [], [], []
    for each in work:
        own_stage = stages.get(each.host, each.stage + 1)
        required_stages = [stages[host] for host in each.required_hosts if host in stages]
        has_failed = own_stage is not None and own_stage <= each.stage
        if (each.host, each.task) in finished:
            done.append(each)
        elif has_failed or any(stage is not None and stage < each.stage for stage in required_stages):
            not_done.append(each)
        elif own_stage is None or None in required_stages:
            unknown.append(each)
        else:
            done.append(each)
    return Progress(tuple(done), tuple(not_done), tuple(unknown))


def update_state(
    observed: ClusterState, progress: Progress, failures: t.Sequence[Failure], labels: t.Mapping[str, str]
) -> ClusterState:
    """Return the state after the work and the failures of a plan that was made for the ``observed`` state.

    :param labels: the label of each listed member, by member ID.
    """
    members = dict(observed.members)
    has_started_server = any(work.effect in (HEALTHY, UNKNOWN) for work in progress.done) or any(
        failure.server == HEALTHY for failure in failures
    )
    if has_started_server and not observed.serves:  # the running members may only have lacked a quorum
        members.update((label, UNKNOWN) for label, state in observed.members.items() if state == NOT_HEALTHY)
    for work in progress.done:
        if work.removed_id in labels:
            members[labels[work.removed_id]] = REMOVED
        if work.effect:
            members[work.host] = work.effect
    members.update((work.host, UNKNOWN) for work in progress.unknown if work.effect)
    affecting = {(work.host, work.stage) for work in progress.not_done if work.effect}
    for failure in failures:
        if failure.server and (failure.host, failure.stage) in affecting:
            members[failure.host] = failure.server
        elif failure.is_unreachable and members.get(failure.host) in MEMBER_STATES:
            members[failure.host] = UNKNOWN
    standbys = observed.standbys - {work.host for work in progress.done if work.gives_vote}
    were_up = {name for name, state in observed.members.items() if state == HEALTHY}
    has_lost_member = any(members[name] in (NOT_HEALTHY, STOPPED, UNKNOWN) for name in were_up)
    without_data = observed.without_data - {work.host for work in progress.done if work.effect}
    updated = dataclasses.replace(
        observed, members=members, standbys=standbys, has_lost_member=has_lost_member, without_data=without_data
    )
    if updated.serves is not False:
        return updated
    without_quorum = {name: NOT_HEALTHY if state == HEALTHY else state for name, state in members.items()}
    return dataclasses.replace(updated, members=without_quorum)
