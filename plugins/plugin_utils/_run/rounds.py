# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a run plans a cluster again, and what it has left undone at its end. This module does no I/O.

A round observes the hosts, makes one plan, and applies the plan. Rounds are counted from 0, and each round after the
first converges the cluster, whatever the run's operation is. A plan asks for another round for one of two reasons:

* ``REMAINING_STEPS``: some steps can only be planned once the effect of the turns has been observed. A cold start and
  a restore omit the steps that need a quorum, and an upgrade and a change of TLS have stages. The next round begins
  directly after the turns, and the tasks that follow the turns are left to that round.
* ``MARKED_MEMBERS``: the users change after the turns, so the restarts that end their watches need another plan. The
  next round begins after all tasks.

The role begins the next round unless one of its required hosts has failed, or the run is in check mode. The tasks that
follow the turns then run in this round, on the hosts that are left.

A round passes on only its ``PlanRecord``, mainly for the summary. What remains to be done follows from the next
observation, so a new run continues where an interrupted run has ended.
"""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import ObservedHost
from .._ansible.hosts import PlayHost
from .._desired.spec_fields import is_discovery_service
from .._inputs.cluster import Cluster
from .._inputs.planned_cluster import HostTask, PlannedCluster
from .._planner.hosts.roster import IS_EXCLUDED, IS_IN_OTHER_BATCH
from .._planner.plan import MARKED_MEMBERS, REMAINING_STEPS, RESTORE, SWITCHOVER, NextRound, Plan, PlanKind
from .._planner.planned_work import HEALTHY, UNKNOWN, Work
from .._planner.titles import join_phrases, name_hosts, step_phrase
from .._users.plan_users import MARK_MEMBERS

# Rotating a CA takes four rounds, and an upgrade from 3.4 takes three.
_LAST_ROUND = 7
_LAST_ROUND_AFTER_COLD_START = 2
# After a plan of these kinds, the cluster has a quorum and is planned again.
_KINDS_PLANNED_AGAIN: tuple[PlanKind, ...] = ("cold-start", "certificates", RESTORE, SWITCHOVER)


def list_hosts_before_remaining_steps(cluster_plan: Plan, cluster: Cluster, *, unfinished: bool) -> tuple[str, ...]:
    """Return the hosts that must succeed before the remaining steps are planned, or ``()`` if no steps remain.

    ``_LAST_ROUND_AFTER_COLD_START`` keeps a run from restarting a cluster that loses its quorum again after each cold
    start.

    :param unfinished: whether an upgrade or a TLS change needs another plan.
    """
    if cluster.operation == SWITCHOVER and not (cluster_plan.turns or cluster.round):
        # An earlier run may have ended before the old voters became standbys.
        return tuple(spec.host for spec in cluster.specs)
    if cluster.fails_over and cluster_plan.kind != RESTORE:
        # An earlier run may have ended before the new primary had its backup schedule.
        return tuple(spec.host for spec in cluster.specs if not spec.stands_by)
    # A new cluster starts without its standby members.
    unfinished |= cluster_plan.has_kind("bootstrap", "resume") and any(spec.stands_by for spec in cluster.specs)
    # With unread variables, a run of site only brings members back, and its next plan is refused.
    unfinished |= cluster.has_unread_variables and not cluster.round
    again = (unfinished and cluster.round < _LAST_ROUND) or (
        cluster_plan.kind in _KINDS_PLANNED_AGAIN and cluster.round < _LAST_ROUND_AFTER_COLD_START
    )
    return tuple(sorted({step.host for turn in cluster_plan.turns for step in turn.steps})) if again else ()


def choose_next_round(planned: PlannedCluster) -> NextRound:
    """Return the round that follows a plan with all its tasks."""
    if planned.has_remaining_steps:
        hosts = list_hosts_before_remaining_steps(planned.plan, planned.cluster, unfinished=planned.has_later_stages)
        return NextRound(REMAINING_STEPS, hosts)
    if planned.tasks.get(MARK_MEMBERS):
        return NextRound(MARKED_MEMBERS, planned.hosts[0].members)
    return NextRound()


def plan_final_failures(planned: PlannedCluster) -> t.Iterator[HostTask]:
    """Yield a task that fails each host if the run's last plan leaves work undone, or leaves a voter missing."""
    if choose_next_round(planned).reason:
        return
    cluster, failures = planned.cluster, planned.plan.final_failures
    undone = _describe_undone_work(planned)
    reasons = [*(f"{reason}." for reason, _remedy in failures), *([f"work is left undone. {undone}"] if undone else [])]
    if not reasons:
        return
    remedy = " ".join(remedy for _reason, remedy in failures)
    options = {"message": f"cluster {cluster.name}: {' '.join([*reasons, remedy])}".rstrip(), "remedy": remedy}
    # Ansible ends the playbook if a play loses all its hosts, and running clusters do not need the discovery service.
    spares_hosts = not undone and is_discovery_service(cluster.specs)
    for host in planned.hosts[:1] if spares_hosts else planned.hosts:
        yield HostTask(host.desired.host, options)


def _describe_undone_work(planned: PlannedCluster) -> str:
    """Return what the run's last plan leaves undone, or an empty string.

    Only a later plan can show what the run has achieved, and a run on a part of the hosts cannot answer for the
    cluster.
    """
    cluster, plan = planned.cluster, planned.plan
    is_limited = any(host.why in (IS_EXCLUDED, IS_IN_OTHER_BATCH) for host in cluster.absent)
    if not cluster.round or is_limited:
        return ""
    problems = []
    if plan.turns and (planned.has_later_stages or plan.kind in _KINDS_PLANNED_AGAIN):
        problems.append(_describe_partial_plan(plan, cluster.round + 1))
    down = find_members_left_down(cluster.earlier_work, plan, cluster.observed)
    if down:
        problems.append(f"The run has started {name_hosts(down)}, but etcd does not serve there.")
    return " ".join(problems)


def find_members_left_down(
    earlier_work: t.Iterable[Work], last_plan: Plan, observed: t.Mapping[str, ObservedHost]
) -> list[str]:
    """Return the hosts whose members the run has started, which do not serve, and which the last plan leaves alone."""
    effects = {work.host: work.effect for work in earlier_work if work.effect}
    started = [host for host, effect in effects.items() if effect in (HEALTHY, UNKNOWN) and host in observed]
    # Each of these steps verifies its own result.
    handled = {step.host for turn in last_plan.turns for step in turn.steps if step.starts or step.decommission}
    return [host for host in started if host not in handled and _is_known_to_be_down(observed[host])]


def _is_known_to_be_down(observed: ObservedHost) -> bool:
    """Return whether a member certainly does not serve, and the user has not drained the member."""
    if observed.service.away:
        return False
    if observed.local is None:
        return observed.process is None
    return not (observed.local.healthy or observed.local.denied)


def _describe_partial_plan(last_plan: Plan, plan_count: int) -> str:
    steps = [step for turn in last_plan.turns for step in turn.steps]
    work = join_phrases((step_phrase(step), step.host) for step in steps)
    return (
        f"The run stops after {plan_count} plans, because the last plan still had to {work} "
        f"({steps[0].host}: {steps[0].reason}). The steps that depend on this work were not planned."
    )


def count_rounds(
    clusters: t.Mapping[str, t.Sequence[PlayHost]], previous: t.Mapping[str, t.Any] | None
) -> dict[str, int]:
    """Return the number of earlier plans for each cluster that is to be planned now."""
    if previous is None:
        return dict.fromkeys(clusters, 0)
    counts = {name: count_previous_plans(members, previous["hosts"]) for name, members in clusters.items()}
    return {name: count for name, count in counts.items() if count is not None}


def count_previous_plans(members: t.Iterable[PlayHost], former: t.Mapping[str, t.Mapping[str, t.Any]]) -> int | None:
    """Return how many plans this run has already made for a cluster, which is at least 1.

    Return ``None`` if there is no earlier plan, or if no member has been observed again since the last plan.

    :param former: each inventory host's part of the last plan. Hosts without a part do not count as observed again.
    """
    for member in members:
        part = former.get(member.known.host)
        if part and member.observed is not None and member.observed.nonce != part.get("nonce"):
            return int(part["round"]) + 1
    return None
