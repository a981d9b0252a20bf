# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tell in a cluster's plan how its hosts depend on the DNS hosts. This module does no I/O."""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import ObservedHost
from .._desired.variables import MemberSpec
from .._planner.plan import Plan
from .._planner.planned_changes import PlannedChange


def may_change_nameservers(changes: t.Collection[PlannedChange], observed: t.Mapping[str, ObservedHost]) -> bool:
    """Return whether the changes to DNS may give an existing member other nameservers."""
    if not changes:
        return False
    from ...module_utils._dns.content_changes import SAME_NAMESERVERS  # imported late: few runs need it

    return any(
        host in observed and observed[host].data.initialised
        for change in changes
        if change.code == "dns-resolver" and not change.description.startswith(SAME_NAMESERVERS)
        for host in change.hosts
    )


def note_kept_nameservers(spec: MemberSpec, plan: Plan) -> t.Iterator[str]:
    """Yield a note for each decommissioned host, whose nameservers and dnsmasq no later run will update."""
    if spec.bootstrap != "dns" or not spec.dns_hosts:
        return
    steps = [step for turn in plan.turns for step in turn.steps]
    staying = {step.host for step in steps if step.starts}.union(plan.proxies)
    for step in steps:
        if step.action == "remove" and step.decommission and step.host not in staying:
            yield (
                f"{step.host} keeps its nameservers, and any dnsmasq. To undo what the collection has set up there, "
                "move the host to the group of DNS hosts afterwards, with dnsmasq_state: absent, and run again"
            )
