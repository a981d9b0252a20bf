# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Put the pending changes of a cluster with a quorum into turns."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.address import unreachable_reason, url_host
from ....module_utils._core.model import Desired, Member
from ....module_utils._core.settings.environment import HOSTS_ENTRIES
from ....module_utils._core.settings.server_settings import ServerSettings
from ..checks.voter_count import check_final_voter_count
from ..hosts.member_list import max_learners
from ..messages import Message, PlanWarning
from ..plan import RECORD_CHANGE_KEY, Step, Turn
from ..upgrades.version_checks import needs_all_voters_for_join
from ..view import ClusterView
from .forecast import Forecast, JoinCheck
from .member_changes import make_start_steps_for_unhealthy
from .pending_changes import PendingChanges
from .restarts import (
    add_healthy_member_restarts,
    add_restarts_for_watches,
    add_unhealthy_member_restarts,
    needs_nameserver_for_joins,
)
from .unmatched_members import UnmatchedMembers

_STRICT_CHECK = "strict-reconfig-check"


def order_changes(
    view: ClusterView, listed: t.Mapping[str, Member], unmatched: UnmatchedMembers, changes: PendingChanges
) -> tuple[list[Turn], list[Message]]:
    """Put the pending changes into turns, and return the turns with their warnings and refusals, without duplicates.

    The waits for unhealthy members come last, unless that order is refused, for example because it would lose the
    quorum.

    :param listed: the listed members, by host.
    """
    waits = make_start_steps_for_unhealthy(view, changes.unhealthy, listed)
    check = _make_join_check(view, listed, unmatched)
    forecast = _forecast_with_hostless_removals(view, listed, changes, check).with_turn(waits, "until all are healthy")
    if forecast.is_refused:
        forecast = _forecast_with_hostless_removals(view, listed, changes + PendingChanges(starts=waits), check)
    forecast = forecast.with_messages(check_final_voter_count(view, len(forecast.voters)))
    return list(forecast.turns), list(dict.fromkeys(forecast.messages))


def _forecast_with_hostless_removals(
    view: ClusterView, listed: t.Mapping[str, Member], changes: PendingChanges, check: JoinCheck
) -> Forecast:
    """Return the forecast of all turns, with the removals of members without an available host placed early or late.

    Such members are removed early, as if they were down. They are removed late, with a warning, if only that order
    avoids a refusal.
    """
    hostless = changes.hostless_removals
    early = _forecast_turns(view, listed, changes + PendingChanges(early_removals=hostless), check)
    if not early.is_refused:
        return early
    late = _forecast_turns(view, listed, PendingChanges(late_removals=hostless) + changes, check)
    if late.is_refused:
        return early
    removed_ids = {step.remove for step in hostless}
    names = ", ".join(member.label for member in view.known_members if member.id in removed_ids)
    warning = PlanWarning(
        f"the other turns rely on {names} although its host is not available. If this member is down, add "
        "-e etcd_allow_downtime=true: it is then removed first"
    )
    return late.with_messages([warning])


def _forecast_turns(
    view: ClusterView, listed: t.Mapping[str, Member], changes: PendingChanges, check: JoinCheck
) -> Forecast:
    """Return the forecast with all turns in their order. Hostless removals must be among the early or late removals.

    A dead member is removed early, because it counts for the quorum without voting. A healthy voter is removed last,
    because its vote keeps the cluster available while the other members restart.
    """
    leaving_ids = [step.member_id for step in changes.late_removals]
    urgent_restarts = [pair for pair in changes.restarts if _must_restart_before_joins(view, *pair, changes.joins)]
    other_restarts = [pair for pair in changes.restarts if pair not in urgent_restarts]
    # New members could not connect to a member that is listed with a loopback address.
    urgent_updates = [step for step in changes.url_updates if changes.joins and _is_unreachable(listed[step.host])]
    other_updates = [step for step in changes.url_updates if step not in urgent_updates]

    down = [member.id for host, member in listed.items() if not view.is_healthy(host)]
    forecast = Forecast.begin(view.known_members, down)
    forecast = _add_split_brain_turn(view, forecast, changes.joins)
    record_updates = _find_late_record_updates(view, changes)
    forecast = _add_start_turns(view, forecast, [step for step in changes.starts if step not in record_updates], listed)
    # etcd adds no members while too many members are down.
    forecast = add_unhealthy_member_restarts(view, forecast, changes.restarts)
    for step in changes.early_removals:
        may_be_alive = not step.decommission or view.is_healthy(step.host)
        reason = "one member at a time" if may_be_alive else "a dead member leaves"
        forecast = forecast.with_turn([step], reason).after_removal(step.remove)
    forecast = add_healthy_member_restarts(view, forecast, urgent_restarts, leaving_ids)
    forecast = _add_peer_url_turns(view, forecast, urgent_updates)
    forecast = _add_join_turns(view, forecast, changes.joins, check)
    forecast = forecast.with_turn(record_updates, "the left-behind members have rejoined")
    forecast = _add_peer_url_turns(view, forecast, other_updates)
    forecast = add_healthy_member_restarts(view, forecast, other_restarts, leaving_ids)
    for step in changes.late_removals:
        forecast = forecast.with_turn([step], "one member at a time").after_removal(step.remove)
    return add_restarts_for_watches(view, forecast, listed)


def _find_late_record_updates(view: ClusterView, changes: PendingChanges) -> list[Step]:
    """Return the steps that wait for the joins, so that an interrupted run does not forget a server that still runs."""
    if all(view.observed[step.host].data.cluster_id in ("", view.cluster_id) for step in changes.joins):
        return []
    syncs = [step for step in changes.starts if step.action == "sync_files"]
    return [step for step in syncs if [change.key for change in step.changes] == [RECORD_CHANGE_KEY]]


def _add_split_brain_turn(view: ClusterView, forecast: Forecast, joins: t.Sequence[Step]) -> Forecast:
    """Add the turn that decommissions the servers of other clusters with this cluster's ID.

    The turn comes first, because a membership change only verifies the cluster ID, and could reach these servers.
    """
    hosts = [step.host for step in joins if step.host in view.split_off]
    steps = [Step(host, "remove", "leaves the other cluster", decommission=True) for host in hosts]
    return forecast.with_turn(steps, "the split brain ends: only one cluster remains")


def _add_start_turns(
    view: ClusterView, forecast: Forecast, steps: t.Sequence[Step], listed: t.Mapping[str, Member]
) -> Forecast:
    """Add the turns for ``steps``, which stop no healthy server, and record the promotions and new peer URLs.

    The steps share a turn, but no turn has two first starts. A joining server asks all members for their versions
    before it answers any request. Before etcd 3.6, it asks without a timeout, so two joining servers can block each
    other forever.
    """
    later_first_starts = [step for step in steps if step.starts_new_member][1:]
    shared = [step for step in steps if step not in later_first_starts]
    forecast = forecast.with_turn(shared, "no healthy server is stopped")
    for step in later_first_starts:
        forecast = forecast.with_turn([step], "one member at a time")
    for step in steps:
        if step.move:
            forecast = forecast.after_move(step.member_id, view.get_desired(step.host).peer_urls)
        forecast = forecast.after_start(listed[step.host].id, promoted=step.promote)
    return forecast


def _make_join_check(view: ClusterView, listed: t.Mapping[str, Member], unmatched: UnmatchedMembers) -> JoinCheck:
    """Return what the running servers check before they add a member."""
    servers = [ServerSettings(view.observed[host].running) for host in listed]
    if any(server.value(_STRICT_CHECK) and not server.is_enabled(_STRICT_CHECK) for server in servers):
        return JoinCheck()
    silent_ids = view.silent_member_ids() - {member.id for member in listed.values()}
    return JoinCheck(silent_ids, needs_all_voters_for_join(view), includes_learners=True, unmatched=unmatched)


def _add_join_turns(view: ClusterView, forecast: Forecast, joins: t.Sequence[Step], check: JoinCheck) -> Forecast:
    """Add a turn for each join, and refusals for what etcd would reject."""
    steps = []
    for join in joins:
        # The hosts of split clusters are decommissioned in the first turn.
        step = dataclasses.replace(join, decommission=False) if join.host in view.split_off else join
        if step.remove and len(joins) > 1:
            # Older releases of etcd add no member while any voter is down. So all old members leave first.
            removal = dataclasses.replace(step, action="remove", add="", promote=False, changes=())
            forecast = forecast.with_turn([removal], "a dead member leaves")
            forecast = forecast.after_removal(step.remove, verb="be replaced")
            step = dataclasses.replace(step, remove="", decommission=False)
        steps.append(step)
    for step in steps:
        desired = view.get_desired(step.host)
        new = Member(f"new:{step.host}", desired.name, desired.peer_urls, desired.client_urls, desired.stands_by)
        forecast = forecast.with_turn([step], "one member at a time")
        forecast = forecast.after_removal(step.remove, verb="be replaced").after_join(new, check)
    return forecast


def _add_peer_url_turns(view: ClusterView, forecast: Forecast, steps: t.Sequence[Step]) -> Forecast:
    """Add a turn for each step that only changes the peer URLs of a member."""
    updates = {step.member_id: step for step in steps}
    moves = {step.member_id: view.get_desired(step.host).peer_urls for step in steps}
    while moves:
        member_id = forecast.choose_next_move(moves)
        forecast = forecast.with_turn([updates[member_id]], "one member at a time")
        forecast = forecast.after_move(member_id, moves.pop(member_id))
    return forecast


def _must_restart_before_joins(view: ClusterView, desired: Desired, member: Member, joins: t.Sequence[Step]) -> bool:
    """Return whether a member must restart before the ``joins``.

    New members could not connect to a member that is only listed with addresses such as loopback. A server with too low
    a limit of learners would silently list fewer learners than its peers. A leader that cannot resolve a new member
    could not send it a snapshot.
    """
    if not joins:
        return False
    process = view.observed[desired.host].process
    adds_standbys = any(step.add == "learner" and not step.promote for step in joins)
    is_limited = process is not None and max_learners(process.environment) < max_learners(desired.environment)
    moves = set(desired.peer_urls) != set(member.peer_urls)
    entries = desired.environment.get(HOSTS_ENTRIES)
    lacks_names = entries is not None and entries != view.observed[desired.host].running.get(HOSTS_ENTRIES)
    lacks_names = lacks_names or needs_nameserver_for_joins(view, desired, joins)
    return lacks_names or (moves and _is_unreachable(member)) or (adds_standbys and is_limited)


def _is_unreachable(member: Member) -> bool:
    """Return whether other machines can use none of a member's peer URLs."""
    return all(unreachable_reason(url_host(url)) for url in member.peer_urls)
