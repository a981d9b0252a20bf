# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide what follows from damaged data: a member is replaced if the cluster has a quorum, and restored otherwise."""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import Desired, ObservedHost
from .matching import replace_option
from .plan import condition
from .refusals import Refusal
from .view import ClusterView


def is_damaged(observed: ObservedHost) -> bool:
    """Return whether a member that has completed its first start has a WAL, but files with which it must not start."""
    return observed.data.salvage is not None and condition(observed) == "formed"


def describe_damage(desired: Desired, observed: ObservedHost) -> str:
    """Return a sentence that names a member whose data is damaged, and the fault."""
    fault = observed.data.salvage.fault if observed.data.salvage else observed.data.damage
    return f"{desired.host} ({desired.name}) has damaged data: {fault}"


def refuse_damaged_member(view: ClusterView, desired: Desired) -> Refusal:
    """Return the refusal for a member with damaged data in a cluster that has a quorum."""
    damage = describe_damage(desired, view.observed[desired.host])
    return Refusal.of("member-data-damaged/member", desired.host, damage=damage, option=replace_option(view, desired))


def refuse_cluster_without_intact_data(view: ClusterView) -> t.Iterator[Refusal]:
    """Yield the refusal for a cluster in which only damaged data is left, or nothing if no host has damaged data."""
    salvages = [view.observed[desired.host].data.salvage for desired in view.desired]
    if any(salvage and salvage.source for salvage in salvages):
        yield Refusal.of("quorum-lost/damaged", view.options.cluster)
    elif any(salvages) and not view.absent:
        yield Refusal.of("quorum-lost/gone", view.options.cluster)


def has_recoverable_data(observed: ObservedHost) -> bool:
    """Return whether a restore from the survivors can use a host's data."""
    data = observed.data
    return bool(data.salvage.source) if data.salvage else data.initialised and not data.problem


def refuse_possible_loss(view: ClusterView) -> Refusal:
    """Return the refusal for a restore from surviving data that may lack writes because of damage."""
    source = view.options.source
    code = "data-would-be-lost/newer-backup" if source.is_backup_newer else "data-would-be-lost/damaged"
    note = f". The newest backup may have later writes: {source.other_backup}" if source.other_backup else ""
    return Refusal.of(code, source.host, source=source, loss=source.loss, backup=source.other_backup, note=note)
