# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide what follows from damaged data: a member is replaced if the cluster has a quorum, and restored otherwise."""

from __future__ import annotations

from ....module_utils._cluster.quorum import quorum
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, ObservedHost
from ..plan import classify_host
from ..refusals import make_refusal
from ..view import ClusterView
from .matching import replace_option


def is_damaged(observed: ObservedHost) -> bool:
    """Return whether a member that has completed its first start has a WAL, but files with which it must not start."""
    return observed.data.salvage is not None and classify_host(observed) == "formed"


def describe_damage(desired: Desired, observed: ObservedHost) -> str:
    """Return a sentence that names a member whose data is damaged, and the fault."""
    fault = observed.data.salvage.fault if observed.data.salvage else observed.data.damage
    return f"{desired.label} has damaged data: {fault}"


def refuse_damaged_member(view: ClusterView, desired: Desired) -> Problem:
    """Return the refusal for a member with damaged data in a cluster that has a quorum."""
    damage = describe_damage(desired, view.observed[desired.host])
    return make_refusal("member-data-damaged/member", desired.host, damage=damage, option=replace_option(view, desired))


def refuse_too_few_members(view: ClusterView, intact: int, size: int) -> Problem:
    """Return the refusal for a cluster in which only ``intact`` of ``size`` voters have intact data.

    Absent hosts may have intact data, so the refusal then calls the data neither gone nor only damaged.
    """
    salvages = [view.observed[desired.host].data.salvage for desired in view.desired]
    if intact or (any(salvages) and view.absent):
        code = "quorum-lost/cluster"
    elif any(salvage and salvage.source for salvage in salvages):
        code = "quorum-lost/damaged"
    else:
        code = "quorum-lost/gone" if any(salvages) else "quorum-lost/nothing-left"
    return make_refusal(code, view.options.cluster, count=intact, size=size, needed=quorum(size))


def has_recoverable_data(observed: ObservedHost) -> bool:
    """Return whether a restore from the survivors can use a host's data."""
    data = observed.data
    return bool(data.salvage.source) if data.salvage else data.initialised and not data.problem


def refuse_possible_loss(view: ClusterView) -> Problem:
    """Return the refusal for a restore from surviving data that may lack writes because of damage."""
    source = view.options.source
    offers_backup = source.is_backup_newer and not view.options.failover_to  # a failover only uses surviving data
    code = "data-would-be-lost/newer-backup" if offers_backup else "data-would-be-lost/damaged"
    note = f". The newest backup may have later writes: {source.other_backup}" if source.other_backup else ""
    return make_refusal(code, source.host, source=source, loss=source.loss, backup=source.other_backup, note=note)
