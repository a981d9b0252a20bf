# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan a failover: restore the cluster in the surviving data center.

The view has the members as they are desired afterwards, so the members of the lost data center are the standbys.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.settings.environment import STANDS_BY
from ....module_utils._core.text import escape_unprintable
from ..draft import Draft
from ..hosts.matching import match_members
from ..hosts.roster import IS_UNREACHABLE
from ..messages import raise_if_refused
from ..plan import Step, Turn
from ..refusals import make_refusal
from ..snapshots.restore import draft_restore
from ..step_options import StopOptions
from ..view import ClusterView


def select_survivors(view: ClusterView) -> ClusterView:
    """Return the view without the desired standby members, which leaves the surviving data center."""
    return view.with_desired(desired for desired in view.desired if not desired.stands_by)


def has_all_votes(survivors: ClusterView) -> bool:
    """Return whether the cluster has a quorum, and all its voters are in the surviving data center."""
    members = survivors.known_members
    voter_ids = {member.id for member in members if not member.is_learner}
    return bool(voter_ids) and voter_ids.issubset(member.id for member in match_members(survivors, members).values())


def has_survivors_with_other_cluster_id(survivors: ClusterView) -> bool:
    """Return whether a survivor's data has another ID than the serving cluster, as after an interrupted failover."""
    cluster_ids = {survivors.observed[desired.host].data.cluster_id for desired in survivors.desired}
    return bool(cluster_ids - {"", survivors.cluster_id})


def draft_failover(view: ClusterView) -> Draft:
    """Draft a stop of the reachable servers in the lost data center, then a restore in the surviving data center.

    If the survivors were standbys, the restore is planned as a first failover, which gives the cluster a lower ID than
    any other restore would.

    :raises PlanRefused: the other data center is not lost, or the restore is refused.
    """
    raise_if_refused(view, _check_datacenter_is_lost(view))
    absent = tuple(host for host in view.absent if host.datacenter == view.options.failover_to)
    survivors = dataclasses.replace(select_survivors(view), absent=absent)
    were_standbys = any(STANDS_BY in (view.observed[desired.host].environment or {}) for desired in survivors.desired)
    stopping = [desired.host for desired in view.desired if desired.stands_by]
    if not were_standbys:
        # Voters may regain a quorum while their data is read.
        stopping += [desired.host for desired in survivors.desired]
    steps = tuple(Step(host, "stop", "any further writes would be lost", options=StopOptions()) for host in stopping)
    cleanup = [Turn(steps, "the old cluster stops serving clients")] if steps else []
    return dataclasses.replace(draft_restore(survivors, is_first_failover=were_standbys), cleanup=cleanup)


def describe_unreached_hosts(view: ClusterView) -> t.Iterator[str]:
    """Yield one warning that names the absent hosts of the lost data center, if any, since their writes may be lost."""
    hosts = [host.host for host in view.absent if host.datacenter != view.options.failover_to]
    if hosts:
        yield (
            f"{', '.join(hosts)}: not reached, so writes that only these hosts have are lost to the cluster, "
            "and only remain in their data directories. If they still serve clients, those writes are lost, too: "
            "stop them first"
        )


def _check_datacenter_is_lost(view: ClusterView) -> t.Iterator[Problem]:
    """Refuse a failover while the cluster still serves, and for each absent host that is not simply unreachable."""
    datacenter = view.options.failover_to
    # Members that this run cannot log in to may still answer on their peer ports.
    serving_peers = [name for host in view.observed.values() if host.fence for name in host.fence.serving_peers]
    healthy = next(filter(view.is_healthy, view.observed), "") or escape_unprintable("".join(serving_peers[:1]))
    if healthy:
        yield make_refusal("datacenter-not-lost/quorum", datacenter, hosts=healthy)
    for host in view.absent:
        if host.why != IS_UNREACHABLE:
            yield make_refusal("datacenter-not-lost/excluded", datacenter, hosts=host.host, why=host.why)
