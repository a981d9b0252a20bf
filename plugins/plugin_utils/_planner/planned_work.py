# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record what the plans of a run ask of each host, so that the run's summary can tell what was done."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.errors import Problem
from ...module_utils._core.model import decode, encode
from .plan import MARKED_MEMBERS, RESTORE, HostPlan, NextRound, PlanKind, RemovalTargets, Step
from .step_options import PrepareOptions, StartWithoutWaiting
from .titles import step_phrase

AFTER_TURNS = 1_000_000
"""The first stage after the turns. The turns are the stages from 0 on, and earlier tasks have negative stages."""

# What is known about a member.
HEALTHY, NOT_HEALTHY, STOPPED, UNKNOWN, REMOVED = "healthy", "not healthy", "stopped", "unknown", "removed"


@dataclasses.dataclass(frozen=True)
class Work:
    """One thing that a host has to do.

    :ivar phrase: what is done, with ``{}`` in the place of the host.
    :ivar effect: the member's state afterwards, or an empty string if the work leaves the server alone.
    :ivar removes: the absent host, or the member without a host, that the work removes from the cluster.
    :ivar removed_id: the ID of the member that the work removes, on any host.
    :ivar gives_vote: whether the host's member becomes a voter.
    :ivar task: the name of the task, unless the work is a step of a turn.
    :ivar required_hosts: the hosts after whose failure the task is skipped.
    """

    phrase: str
    host: str
    stage: int
    effect: str = ""
    removes: str = ""
    removed_id: str = ""
    gives_vote: bool = False
    task: str = ""
    required_hosts: tuple[str, ...] = ()


@dataclasses.dataclass(frozen=True)
class PlanRecord:
    """The work of a cluster's latest plan, and of the plans before it in the same run.

    :ivar kind: the kind of the run's first plan.
    :ivar earlier: the work of the run's earlier plans, all of which is done.
    :ivar nonces: the nonces of the observations for the latest plan.
    :ivar source: a description of the source of a restore.
    :ivar members: the lines of the table of members, for the end of a successful run.
    :ivar ca_files_advice: what to do with the CA files that the run has changed.
    :ivar ca_rotation_advice: the step of a CA rotation that follows if the run succeeds.
    :ivar ca_failure_advice: how a CA rotation continues if the run fails.
    :ivar rejected_clients: which clients the members have rejected since they restarted with other CAs.
    :ivar replaces_cluster: whether the run is a restore or a failover that replaces a cluster. The summary adds
        what the hosts have found in the snapshot.
    :ivar restored_peer_urls: the peer URLs of the members that start with restored data.
    :ivar restores_copy: whether the user has declared the restored cluster a copy.
    :ivar lacks_consent: whether the plan is a dry run, which needs etcd_allow_data_loss to be carried out.
    :ivar targets: what etcd_remove_members refers to, for the next plan.
    :ivar noted_findings: the findings that the plan has as notes, each with a host as its subject.
    """

    kind: PlanKind | t.Literal[""] = ""
    work: tuple[Work, ...] = ()
    earlier: tuple[Work, ...] = ()
    nonces: tuple[str, ...] = ()
    next_round: NextRound = dataclasses.field(default_factory=NextRound)
    source: str = ""
    members: tuple[str, ...] = ()
    ca_files_advice: str = ""
    ca_rotation_advice: str = ""
    ca_failure_advice: str = ""
    rejected_clients: str = ""
    replaces_cluster: bool = False
    restored_peer_urls: tuple[str, ...] = ()
    restores_copy: bool = False
    lacks_consent: bool = False
    targets: RemovalTargets = dataclasses.field(default_factory=RemovalTargets)
    noted_findings: tuple[Problem, ...] = ()

    @property
    def work_before_next_plan(self) -> tuple[Work, ...]:
        """The work that is done once the cluster is observed again. Stages after the turns usually wait."""
        runs_all_stages = self.next_round.reason == MARKED_MEMBERS
        return (*self.earlier, *(work for work in self.work if work.stage < AFTER_TURNS or runs_all_stages))


def list_restored_peer_urls(plans: t.Sequence[HostPlan]) -> tuple[str, ...]:
    """Return the peer URLs of the members that start with restored data."""
    restored = [plan for plan in plans if any(own and own.step.action == RESTORE for own in plan.steps)]
    return tuple(url for plan in restored for url in plan.desired.peer_urls)


def is_known_replacement(plans: t.Sequence[HostPlan]) -> bool:
    """Return whether the plans restore a cluster in another cluster's place, whichever members the snapshot lists."""
    options = (own.step.options for plan in plans for own in plan.steps if own)
    return any(isinstance(each, PrepareOptions) and each.succession.replaces_any_cluster() for each in options)


def list_turn_work(plan: HostPlan) -> t.Iterator[Work]:
    """Yield the work of a host's steps."""
    for number, own in enumerate(plan.steps):
        if own is not None:
            step, host = own.step, plan.desired.host
            gives_vote = step.promote or step.add == "voter" or step.action == RESTORE
            yield Work(step_phrase(step), host, number, _find_effect(step), step.removed_label, step.remove, gives_vote)


def _find_effect(step: Step) -> str:
    """Return the state of a member after its step has succeeded, or an empty string if the state stays the same."""
    # After a change of the peer URLs, the step waits until the member is healthy, even without a restart.
    if step.starts or step.move:
        return UNKNOWN if isinstance(step.options, StartWithoutWaiting) else HEALTHY
    if step.decommission:
        return REMOVED
    return STOPPED if step.action == "stop" else ""


def continue_records(earlier: t.Mapping[str, t.Any], latest: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Combine the encoded records of a run's earlier plans with those of its latest plans, by cluster name."""
    records = {**earlier, **latest}
    for name in earlier.keys() & latest.keys():
        before, now = decode(PlanRecord, earlier[name]), decode(PlanRecord, latest[name])
        records[name] = encode(
            dataclasses.replace(
                now,
                kind=before.kind,
                source=before.source,
                ca_files_advice=now.ca_files_advice or before.ca_files_advice,
                ca_rotation_advice=now.ca_rotation_advice or before.ca_rotation_advice,
                ca_failure_advice=now.ca_failure_advice or before.ca_failure_advice,
                earlier=before.work_before_next_plan,
                replaces_cluster=before.replaces_cluster,
                restored_peer_urls=before.restored_peer_urls,
                restores_copy=before.restores_copy,
            )
        )
    return records
