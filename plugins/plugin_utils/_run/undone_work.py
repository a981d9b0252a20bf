# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the work that a run leaves undone although none of its steps has failed. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.model import ObservedHost
from .._inputs.cluster import Cluster
from .._planner.hosts.roster import IS_EXCLUDED, IS_IN_OTHER_BATCH
from .._planner.plan import HostPlan, Plan
from .._planner.planned_work import HEALTHY, UNKNOWN, Work
from .._planner.titles import join_phrases, name_hosts, step_phrase
from .._tls.secure import Secured
from .split_by_host import is_partial


def with_undone_work(
    hosts: t.Sequence[HostPlan], cluster: Cluster, cluster_plan: Plan, secured: Secured
) -> list[HostPlan]:
    """Return the hosts' plans, which end with a failure if the run's last plan leaves work undone.

    Only a later plan can show what the run has achieved. A dry run and ``--tags install`` make no later plan, and a
    run on a part of the hosts cannot answer for the cluster.
    """
    is_last = not any(plan.again or plan.ends_watches for plan in hosts)
    is_limited = any(host.why in (IS_EXCLUDED, IS_IN_OTHER_BATCH) for host in cluster.absent)
    if not cluster.round or not is_last or is_limited:
        return list(hosts)
    problems = []
    if is_partial(cluster_plan, cluster, secured):
        problems.append(_describe_partial_plan(cluster_plan, cluster.round + 1))
    down = find_members_left_down(cluster.earlier_work, cluster_plan, cluster.observed)
    if down:
        problems.append(f"The run has started {name_hosts(down)}, but etcd does not serve there.")
    if not problems:
        return list(hosts)
    message = f"cluster {cluster.name}: work is left undone. {' '.join(problems)}"
    return [dataclasses.replace(plan, undone=message) for plan in hosts]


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
