# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan a rolling restart: one member at a time, and only while the cluster keeps its quorum."""

from __future__ import annotations

import typing as t

from ....module_utils._cluster.quorum import evaluate_quorum_gate, tolerates_restart
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, Member, ObservedHost
from ....module_utils._core.settings.environment import DROPPED_NAMESERVERS
from ....module_utils._dns.names.usage import names_in_urls
from ..._desired.dropped_nameservers import parse_dropped_nameservers
from ..broken_links import find_broken_links, list_cut_off_peers
from ..clients.open_watches import ENDS_WATCHES, has_old_watches
from ..draft import make_step
from ..hosts.adoption import list_adoption_changes
from ..hosts.matching import read_roster
from ..hosts.roster import IS_UNREACHABLE
from ..messages import Message, PlanWarning
from ..plan import Step, classify_host, find_restart_changes
from ..refusals import make_refusal
from ..upgrades.versions import restart_reason
from ..view import ClusterView
from .forecast import Forecast


def add_unhealthy_member_restarts(
    view: ClusterView, forecast: Forecast, restarts: t.Sequence[tuple[Desired, Member]]
) -> Forecast:
    """Add a turn for each unhealthy member among the restarts. The quorum does not depend on these members."""
    for desired, member in restarts:
        if not view.is_healthy(desired.host):
            reason = f"{_describe_purpose(desired, view.observed[desired.host])}, and because it is unhealthy"
            step = _make_restart_step(view, desired, member, reason)
            forecast = _add_restart(forecast, desired, step, "an unhealthy member restarts").after_start(member.id)
    return forecast


def add_healthy_member_restarts(
    view: ClusterView,
    forecast: Forecast,
    restarts: t.Sequence[tuple[Desired, Member]],
    leaving_ids: t.Collection[str] = (),
) -> Forecast:
    """Add a turn for each healthy member among the restarts: learners first, and the leader last.

    Members with broken links come before all others, because the others need the links that their restarts may repair.
    That order gives way if a member moves to a peer URL that another member still has: members whose desired URLs are
    free go first.

    :param leaving_ids: the IDs of the members that a later turn removes.
    """
    leader_id = view.leader_id()
    healthy = [(desired, member) for desired, member in restarts if view.is_healthy(desired.host)]
    healthy.sort(key=lambda pair: (pair[1].id == leader_id, not pair[1].is_learner))
    broken = find_broken_links(view.observed.values())
    healthy.sort(key=lambda pair: -len(list_cut_off_peers(broken, pair[1].id)))
    waiting = {member.id: (desired, member) for desired, member in healthy}
    stable_ids = forecast.up - {*waiting, *leaving_ids}
    successors = tuple(member.name for member in forecast.voters if member.id in stable_ids)
    while waiting:
        moves = {member.id: desired.peer_urls for desired, member in waiting.values()}
        desired, member = waiting.pop(forecast.choose_next_move(moves))
        reason = _explain_restart(desired, view.observed[desired.host])
        if member.id == leader_id and len(healthy) > 1 and not waiting:
            reason += "; is the leader, so it comes last"
        step = _make_restart_step(view, desired, member, reason, transfer_to=successors)
        forecast = _add_gated_restart(view, forecast, desired, step)
        if not member.is_learner:
            successors += (desired.name,)
    return forecast


def add_restarts_for_watches(view: ClusterView, forecast: Forecast, listed: t.Mapping[str, Member]) -> Forecast:
    """Add a restart for each remaining member that has old watches, unless the restart lacks consent.

    Such a member is no reason for a refusal, because the access has already been reduced. A finding reports it.
    """
    restarted = {step.host for turn in forecast.turns for step in turn.steps if step.action == "restart"}
    restarts = [
        (desired, forecast.members[listed[desired.host].id])
        for desired in view.desired
        if has_old_watches(view.observed[desired.host])
        and desired.host not in restarted
        and desired.host in listed
        and _can_be_spared(view, forecast, listed[desired.host].id)
    ]
    forecast = add_unhealthy_member_restarts(view, forecast, restarts)
    return add_healthy_member_restarts(view, forecast, restarts)


def needs_nameserver_for_joins(view: ClusterView, desired: Desired, joins: t.Iterable[Step]) -> bool:
    """Return whether a container cannot resolve the new members until its restart has dropped a nameserver.

    A DNS host that leaves gets no new records, and its denial of a name is final.
    """
    observed = view.observed[desired.host]
    copy, dropped = observed.internal.container_resolver, _list_nameservers_to_drop(desired, observed)
    if copy is None or not dropped:
        return False
    if not names_in_urls(url for step in joins for url in view.get_desired(step.host).peer_urls):
        return False
    silent = {nameserver.address for nameserver in observed.internal.nameservers if nameserver.problem}
    answering = [address for address in copy.nameservers if address not in silent]
    return not answering or answering[0] in dropped


def _list_nameservers_to_drop(desired: Desired, observed: ObservedHost) -> list[str]:
    value = desired.environment.get(DROPPED_NAMESERVERS)
    return parse_dropped_nameservers(value) if value and value != observed.running.get(DROPPED_NAMESERVERS) else []


def _can_be_spared(view: ClusterView, forecast: Forecast, member_id: str) -> bool:
    """Return whether a member stays in the cluster, and its restart is known to pass the gate or has consent."""
    members = tuple(forecast.members.values())
    surely_up = _list_surely_up(view, forecast) - (view.silent_member_ids() - _list_started_ids(forecast))
    verdict = evaluate_quorum_gate(members, surely_up, member_id, self_healthy=True)
    is_safe = verdict.passes and not (verdict.downtime and view.options.skip_start_checks)
    return member_id in forecast.members and (is_safe or view.options.allow_downtime)


def _list_started_ids(forecast: Forecast) -> set[str]:
    return {step.member_id for turn in forecast.turns for step in turn.steps if step.starts}


def _list_surely_up(view: ClusterView, forecast: Forecast) -> set[str]:
    """Return the IDs of the healthy members, without the members whose hosts are unreachable."""
    unreachable = [missing.name for missing in view.absent if missing.why == IS_UNREACHABLE]
    return {member.id for member in forecast.members.values() if member.name not in unreachable} & forecast.up


def _add_gated_restart(view: ClusterView, forecast: Forecast, desired: Desired, step: Step) -> Forecast:
    """Add the restart of a healthy member, or a refusal if the cluster would lose its quorum."""
    members = tuple(forecast.members.values())
    verdict = evaluate_quorum_gate(
        members, forecast.up, step.member_id, self_healthy=True, allow_downtime=view.options.allow_downtime
    )
    if not verdict.passes:
        return forecast.with_messages([_refuse_restart(view, members, step, verdict.reason)])
    if verdict.downtime and view.options.skip_start_checks and not view.options.allow_downtime:
        return forecast.with_messages([make_refusal("member-cannot-be-spared/unchecked", desired.host)])
    if verdict.downtime:
        warning = PlanWarning(f"writes stop while {desired.host} restarts: {verdict.reason}")
        return _add_restart(forecast.with_messages([warning]), desired, step, "writes stop during the restart")
    doubts = list(_warn_of_unreachable_members(view, forecast, step.member_id))
    if not doubts:
        turn_reason = "the quorum holds without it"
    elif view.options.allow_downtime:
        turn_reason = "writes may stop during the restart"
    else:
        turn_reason = "only if the quorum holds without it"
    return _add_restart(forecast.with_messages(doubts), desired, step, turn_reason)


def _refuse_restart(view: ClusterView, members: t.Sequence[Member], step: Step, reason: str) -> Problem:
    """Return the refusal of a restart that would lose the quorum, with a way around the downtime if there is any."""
    dropped = _list_nameservers_to_drop(view.get_desired(step.host), view.observed[step.host])
    if dropped:  # none of the cluster's variables explains this restart
        reason += f". Until the restart, the member's container asks a removed nameserver ({', '.join(dropped)})"
    if tolerates_restart(members, step.member_id):
        return make_refusal("member-cannot-be-spared/others-down", step.host, reason=reason)
    absent = [entry for entry in read_roster(view).entries if entry.absence and entry.host not in view.targets.hosts]
    joinable = [entry.host for entry in absent if entry.member is None]
    if joinable:
        return make_refusal("member-cannot-be-spared/absent-host", step.host, reason=reason, hosts=", ".join(joinable))
    return make_refusal("member-cannot-be-spared/too-few", step.host, reason=reason)


def _warn_of_unreachable_members(view: ClusterView, forecast: Forecast, member_id: str) -> t.Iterator[Message]:
    """Warn if the quorum during the restart of a member depends on members whose hosts are unreachable."""
    members = tuple(forecast.members.values())
    if evaluate_quorum_gate(members, _list_surely_up(view, forecast), member_id, self_healthy=True).passes:
        return
    unreachable = ", ".join(missing.name for missing in view.absent if missing.why == IS_UNREACHABLE)
    if view.options.allow_downtime:
        yield PlanWarning(f"if {unreachable} is down, too, writes stop during each restart")
    else:
        yield PlanWarning(
            f"if {unreachable} is down, too, a restart would lose the quorum, and the run stops "
            "before the first restart; to restart anyway and interrupt writes, add -e etcd_allow_downtime=true"
        )


def _add_restart(forecast: Forecast, desired: Desired, step: Step, turn_reason: str) -> Forecast:
    """Add the turn of a restart, and the change of peer URLs that may come with it."""
    forecast = forecast.with_turn([step], turn_reason)
    return forecast.after_move(step.member_id, desired.peer_urls) if step.move else forecast


def _explain_restart(desired: Desired, observed: ObservedHost) -> str:
    """Return why a healthy member restarts: its adoption, or else the purpose of the restart."""
    is_adopted = classify_host(observed) == "unmanaged"
    if observed.process is not None and observed.process.keeper is not None:
        return f"will be {'adopted from' if is_adopted else 'adopted again from'} {observed.process.keeper}"
    return "will be adopted" if is_adopted else _describe_purpose(desired, observed)


def _describe_purpose(desired: Desired, observed: ObservedHost) -> str:
    changed = [change.key for change in find_restart_changes(desired, observed)]
    if changed == [DROPPED_NAMESERVERS]:
        return "to stop asking a removed nameserver"
    return ENDS_WATCHES if has_old_watches(observed) and not changed else restart_reason(desired, observed)


def _make_restart_step(
    view: ClusterView, desired: Desired, member: Member, reason: str, *, transfer_to: tuple[str, ...] = ()
) -> Step:
    """Return the step of a restart that waits for the quorum gate, and updates the listed peer URLs if they differ."""
    observed = view.observed[desired.host]
    has_keeper = observed.process is not None and observed.process.keeper is not None
    is_unmanaged = classify_host(observed) == "unmanaged" or has_keeper
    return make_step(
        view,
        desired,
        "restart",
        reason,
        changes=list_adoption_changes(desired, observed) if is_unmanaged else None,
        member_id=member.id,
        wait_for_quorum=True,
        transfer_to=transfer_to,
        move=set(member.peer_urls) != set(desired.peer_urls),
    )
