# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan a switchover: the standby data center takes over from the primary data center.

The view has the members as they are desired afterwards. The next plan turns the old voters into standbys.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._cluster.health import assess_health, switchover_obstacles
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, Member
from ..changes.connections import with_peer_checks
from ..changes.forecast import Forecast
from ..changes.restarts import add_healthy_member_restarts
from ..draft import Draft
from ..hosts.matching import match_members
from ..messages import PlanNote, make_refusal_error, raise_if_refused, select_refusals
from ..plan import SWITCHOVER, Step
from ..refusals import make_refusal
from ..step_options import SwitchoverOptions
from ..upgrades.versions import MIN_VERSION_FOR_REMOVAL, hosts_that_fail_after_removal
from ..view import ClusterView


def draft_switchover(view: ClusterView) -> Draft:
    """Draft a rolling restart of the standbys that need new settings, and then one step that moves all votes.

    The draft's messages have the restarts' refusals, but not their warnings.

    :raises PlanRefused: the cluster has no quorum, the standby data center is not ready, or a member runs a release
        that may not start again after a member removal.
    """
    datacenter, members = view.options.switchover_to, view.members
    if not members:
        raise make_refusal_error(view, make_refusal("datacenter-not-ready/no-quorum", datacenter))
    coming = [desired for desired in view.desired if not desired.stands_by]
    listed = match_members(view, members)
    raise_if_refused(view, _check_readiness(view, coming, listed))
    unsafe = ", ".join(hosts_that_fail_after_removal(view.observed))
    if unsafe:
        refusal = make_refusal(
            "datacenter-not-ready/version", datacenter, hosts=unsafe, version=MIN_VERSION_FOR_REMOVAL
        )
        raise make_refusal_error(view, refusal)
    new_voters = [listed[desired.host] for desired in coming]
    old_voters = [member for member in members if not member.is_learner and member not in new_voters]
    if not old_voters and not any(member.is_learner for member in new_voters):
        return Draft(view, "nothing", messages=[PlanNote(f"{datacenter} serves already")])

    restarts = [(desired, listed[desired.host]) for desired in coming if view.needs_restart(desired)]
    forecast = add_healthy_member_restarts(view, Forecast.begin(members), restarts)
    hosts = {member.id: host for host, member in listed.items()}
    step = Step(
        hosts.get(view.leader_id(), coming[0].host),
        SWITCHOVER,
        f"{', '.join(member.label for member in new_voters)} take over from "
        f"{', '.join(member.label for member in old_voters) or 'nobody'}",
        options=SwitchoverOptions(
            coming=tuple(member.id for member in new_voters), leaving=tuple(member.id for member in old_voters)
        ),
    )
    forecast = forecast.with_turn([step], f"{datacenter} serves from then on")
    return Draft(view, SWITCHOVER, with_peer_checks(view, forecast.turns, listed), select_refusals(forecast.messages))


def _check_readiness(
    view: ClusterView, coming: t.Sequence[Desired], listed: t.Mapping[str, Member]
) -> t.Iterator[Problem]:
    """Yield one refusal with all reasons why the data center is not ready for a switchover, if there are any.

    :param coming: the desired members that become the voters.
    :param listed: the listed members, by host.
    """
    datacenter = view.options.switchover_to
    # With authentication, a learner does not report its ID, and it only answers at an address that is not listed.
    answers = [
        dataclasses.replace(observed.local, endpoint=next(iter(listed[host].client_urls), ""))
        if host in listed
        else observed.local
        for host, observed in view.observed.items()
        if observed.local is not None
    ]
    health = assess_health(answers, view.known_members)
    reasons = [f"{host.host} {host.why}" for host in view.absent if host.datacenter == datacenter]
    reasons += [f"{desired.host} is not a member" for desired in coming if desired.host not in listed]
    reasons += switchover_obstacles(health, [listed[desired.host].id for desired in coming if desired.host in listed])
    if reasons:
        yield make_refusal("datacenter-not-ready/members", datacenter, reasons="; ".join(reasons))
