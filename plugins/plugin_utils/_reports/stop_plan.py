# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan a stop from the status, which is also available for clusters that the planner would refuse."""

from __future__ import annotations

import dataclasses
import typing as t

from .status.status import ClusterStatus


@dataclasses.dataclass(frozen=True)
class StopPlan:
    """What the tasks of a stop need to know. ``modules/stop_plan.yml`` describes the fields."""

    leaders: tuple[str, ...]
    clusters: str
    needs_confirmation: bool


def plan_stop(
    clusters: t.Sequence[ClusterStatus], confirmations: t.Iterable[bool], *, has_limit: bool, check_mode: bool
) -> StopPlan:
    """Plan the stop of the observed hosts, given each host's ``etcd_stop``.

    A limit counts as a confirmation, because the user has then selected the hosts.
    """
    return StopPlan(
        leaders=tuple(row.host for cluster in clusters for row in cluster.rows if row.role == "leader"),
        clusters=", ".join(map(_describe_cluster, clusters)),
        needs_confirmation=not (check_mode or has_limit or all(confirmations)),
    )


def _describe_cluster(cluster: ClusterStatus) -> str:
    hosts = ", ".join(row.host for row in cluster.rows if row.host)
    return f"cluster {cluster.name} ({hosts})"
