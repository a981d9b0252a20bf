# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tell in a cluster's plan how its hosts depend on the DNS hosts. This module does no I/O."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.model import Desired, ObservedHost
from ...module_utils._core.settings.server_settings import url_schemes
from .._desired.variables import MemberSpec
from .._planner.clients.client_impact import note_new_endpoints
from .._planner.plan import CONVERGE, Plan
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


def note_own_client_records(
    spec: MemberSpec, plan: Plan, desired: t.Sequence[Desired], observed: t.Mapping[str, ObservedHost]
) -> t.Iterator[str]:
    """Yield a note if the plan outdates the SRV records for clients in the user's own DNS."""
    if spec.bootstrap != "dns" or spec.dns_hosts or plan.kind != CONVERGE:
        return
    restarting = {step.host for turn in plan.turns for step in turn.steps if step.action == "restart"}
    published = {url for member in listed_members(observed.values()) for url in member.client_urls}
    has_new_urls = any(not published.issuperset(member.client_urls) for member in desired if member.host in restarting)
    if has_new_urls or note_new_endpoints(plan, desired, observed):
        from ...module_utils._dns.queries.records import services  # imported late: few runs need it

        schemes = url_schemes(url for member in desired for url in member.client_urls)
        names = [name for scheme, name in services("client", spec.dns_service_name).items() if scheme in schemes]
        records = " or ".join(f"_{name}._tcp.{spec.dns_domain}" for name in names)
        yield f"if clients find the members in DNS, put the new endpoints into the SRV records of {records}"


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
