# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the repetition of scheduled snapshots that have failed in an outage. This module does no I/O."""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import ObservedHost
from .._inputs.cluster import Cluster
from .._inputs.planned_cluster import HostTask, PlannedCluster
from .._planner.plan import RESTORE, PlanKind, Step
from .._planner.planned_changes import PlannedChange
from .schedule_tasks import takes_backups

REPEAT_SNAPSHOT = "repeat_snapshot"
_KINDS_THAT_END_AN_OUTAGE: tuple[PlanKind, ...] = ("cold-start", "certificates", RESTORE)


def plan_repeated_snapshots(planned: PlannedCluster) -> t.Iterator[HostTask]:
    """Yield a task for each member whose last scheduled snapshot has failed, if the run ends that member's outage.

    The member would otherwise lack that snapshot, and report a failed backup, until its timer fires again.
    """
    cluster = planned.cluster
    repeated_hosts = {work.host for work in cluster.earlier_work if work.task == REPEAT_SNAPSHOT}
    for spec, observed, host in planned.list_hosts():
        has_failed = observed.backup is not None and observed.backup.failed
        if not has_failed or spec.host in repeated_hosts or spec not in planned.staying:
            continue
        if takes_backups(spec, observed) and _ends_outage(cluster, observed, host.own_steps):
            description = "the scheduled snapshot that has failed is repeated in the background"
            change = PlannedChange("backup-repeat", "backups", (spec.host,), description)
            options = {"unit": f"{spec.service}-backup.service"}
            yield HostTask(spec.host, options, (change,), ("start the failed snapshot again on {}",))


def _ends_outage(cluster: Cluster, observed: ObservedHost, steps: t.Sequence[Step]) -> bool:
    """Return whether an earlier plan of the run has brought the cluster back, or these steps bring the member back."""
    if any(step.decommission for step in steps):  # the new server gets a new schedule
        return False
    if observed.local is not None and observed.local.healthy:
        return cluster.first_kind in _KINDS_THAT_END_AN_OUTAGE
    return any(step.starts for step in steps)
