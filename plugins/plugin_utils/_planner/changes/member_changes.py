# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out what each desired member of a cluster with a quorum needs: a join, a start, a restart or new files."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, Member
from ....module_utils._core.settings.unit import parse_managed_unit
from ....module_utils._core.text import format_extra_vars_option
from ....module_utils._core.version import MIN_VERSION_FOR_PROMOTION
from ..draft import make_first_start_step, make_step, warn_of_incomplete_data
from ..hosts.adoption import find_adoption_obstacles, list_stranded_containers
from ..hosts.data_directory import check_data_move
from ..hosts.matching import find_name_to_replace
from ..messages import Message, PlanWarning
from ..plan import Step, StepAction, classify_host, find_file_changes, has_kept_data
from ..refusals import make_refusal
from ..upgrades.version_checks import find_cluster_version, forgets_promotions
from ..view import ClusterView
from .joins import make_join_step, note_needless_replacement, refuse_unusable_data
from .lost_data import find_lost_data
from .pending_changes import PendingChanges


def find_member_changes(
    view: ClusterView, listed: t.Mapping[str, Member], *, skip: t.Collection[str]
) -> tuple[PendingChanges, list[Message]]:
    """Return the joins, starts, restarts and file updates that the desired members need, and the messages.

    Refusals are returned, not raised.

    :param listed: the listed members, by host.
    :param skip: the hosts that are refused already, which are left out.
    """
    lost = find_lost_data(view, listed)
    hosts = [desired for desired in view.desired if desired.host not in skip]
    joins = {desired.host: make_join_step(view, desired, listed.get(desired.host), lost) for desired in hosts}
    staying = [desired for desired in hosts if joins[desired.host] is None]
    unusable = [desired for desired in staying if not _can_run_member(view, desired, listed.get(desired.host))]
    data_refusals = refuse_unusable_data(view, unusable, listed, lost)
    changes = PendingChanges(joins=tuple(filter(None, joins.values())))
    messages: list[Message] = []
    for desired in staying:
        if desired.host in data_refusals:
            messages.append(data_refusals[desired.host])
            continue
        member = listed[desired.host]
        if not view.observed[desired.host].data.initialised:
            changes += PendingChanges(unstarted=((desired, member),))
        else:
            refusals = _check_member(view, desired, member)
            messages += note_needless_replacement(view, desired, member)
            messages += refusals or _warn_of_member(view, desired, member)
            step = None if refusals else _make_member_step(view, desired, member)
            changes += _make_pending_change(view, desired, member, step)
    first_starts = _make_first_start_steps(view, changes)
    messages += warn_of_incomplete_data(view, first_starts)
    return changes + PendingChanges(starts=first_starts), messages


def make_start_steps_for_unhealthy(
    view: ClusterView, hosts: t.Iterable[Desired], listed: t.Mapping[str, Member]
) -> tuple[Step, ...]:
    """Return a ``start`` step for each of the ``hosts``, whose members are unhealthy although they run as desired.

    Such a step only waits for the running server.
    """
    steps = []
    for desired in hosts:
        local = view.observed[desired.host].local
        why = f" ({local.problem.rstrip('.')})" if local is not None and local.problem else ""
        reason = f"is configured as desired, but unhealthy{why}"
        steps.append(make_step(view, desired, "start", reason, member_id=listed[desired.host].id))
    return tuple(steps)


def _make_pending_change(view: ClusterView, desired: Desired, member: Member, step: Step | None) -> PendingChanges:
    """Return the pending change for a listed member: its step, or else a rolling restart, a wait, or no change."""
    if step is not None and step.move and step.action == "sync_files":
        return PendingChanges(url_updates=(step,))
    if step is not None:
        return PendingChanges(starts=(step,))
    if view.needs_restart(desired):
        return PendingChanges(restarts=((desired, member),))
    if view.observed[desired.host].process is not None and not view.is_healthy(desired.host):
        return PendingChanges(unhealthy=(desired,))
    return PendingChanges()


def _can_run_member(view: ClusterView, desired: Desired, member: Member | None) -> bool:
    """Return whether a host has the data of its listed member, or that member has never started."""
    data = view.observed[desired.host].data
    if member is None:
        return False
    return data.member_id == member.id if data.initialised else not member.started


def _check_member(view: ClusterView, desired: Desired, member: Member) -> list[Problem]:
    """Return the refusals for a listed member that has its data."""
    observed = view.observed[desired.host]
    refusals = check_data_move(desired, observed)
    stranded = list_stranded_containers(observed)
    if stranded:
        code = "clients-would-be-cut-off/containers"
        refusals = [*refusals, make_refusal(code, desired.host, containers=", ".join(stranded))]
    if refusals or classify_host(observed) != "unmanaged":
        return refusals
    own_unit = parse_managed_unit(observed.files.unit)
    if own_unit is not None and own_unit.config_dir != desired.config_dir.rstrip("/"):
        return [
            make_refusal("config-dir-changed", desired.host, current=own_unit.config_dir, config_dir=desired.config_dir)
        ]
    state = "is not managed by this collection" if observed.process is not None else "has lost its configuration"
    return [
        make_refusal("adoption-differs", desired.host, state=state, reason=reason, remedy=remedy)
        for reason, remedy in find_adoption_obstacles(desired, member, observed, find_cluster_version(view))
    ]


def _warn_of_member(view: ClusterView, desired: Desired, member: Member) -> t.Iterator[Message]:
    """Yield up to two warnings about a listed member."""
    observed = view.observed[desired.host]
    if member.is_learner and not desired.stands_by and forgets_promotions(view):
        yield PlanWarning(
            f"{desired.name} stays a learner, since a member runs a version before {MIN_VERSION_FOR_PROMOTION} that "
            "would forget its promotion: upgrade all members, or add it again as a voter: "
            f"{format_extra_vars_option('etcd_replace_members', [find_name_to_replace(view, desired)])}"
        )
    is_started = observed.process is None or _needs_promotion(view, desired, member)
    if observed.process is None and observed.service.away:
        yield PlanWarning(f"{desired.host} is stopped for a reboot of its machine, and is not started")
    elif is_started and classify_host(observed) == "unmanaged" and observed.service.keeper is None:
        yield PlanWarning(
            f"member {member.id} on {desired.host} is started as desired, since its previous configuration "
            "is missing; make sure that nothing else starts it, too"
        )


def _make_member_step(view: ClusterView, desired: Desired, member: Member) -> Step | None:
    """Return the step that starts a listed member, promotes it, or syncs its files, or else ``None``.

    A member that only needs a restart has no step here, because the rolling restart handles it.
    """
    observed = view.observed[desired.host]
    if observed.process is None and observed.service.away:
        return None
    if observed.process is None or _needs_promotion(view, desired, member):
        return _make_start_step(view, desired, member)
    return None if view.needs_restart(desired) else _make_sync_step(view, desired, member)


def _make_start_step(view: ClusterView, desired: Desired, member: Member) -> Step:
    """Return the step of a member that is down, or of a learner that is to be promoted."""
    observed = view.observed[desired.host]
    action: StepAction = "restart" if view.needs_restart(desired) else "start"
    reason = "is down" if observed.process is None else "is still a learner"
    if classify_host(observed) == "unmanaged":
        reason += ", and its configuration is missing"
    if has_kept_data(observed):
        reason = "has the member's data, but no configuration"
    # A member with data needs no bootstrap settings, and a failing DNS lookup could keep its server from starting.
    uses_dns = "ETCD_DISCOVERY_SRV" in view.bootstrap_settings(desired.host)
    return make_step(
        view,
        desired,
        action,
        reason,
        bootstrap={} if uses_dns and observed.data.initialised else None,
        member_id=member.id,
        wait_for_quorum=action == "restart",
        move=set(member.peer_urls) != set(desired.peer_urls),
        promote=_needs_promotion(view, desired, member),
        only_promotes=action == "start" and observed.process is not None,
    )


def _make_sync_step(view: ClusterView, desired: Desired, member: Member) -> Step | None:
    """Return the step of a member that needs no restart, or ``None`` if there is nothing to do."""
    observed = view.observed[desired.host]
    if set(member.peer_urls) != set(desired.peer_urls):
        reason = "is listed with different peer URLs"
        return make_step(view, desired, "sync_files", reason, member_id=member.id, move=True)
    is_joining = observed.files.bootstrap is not None
    if is_joining and not (member.started and view.is_healthy(desired.host)):
        return make_step(view, desired, "start", "is running, but has not joined yet", member_id=member.id)
    changes = find_file_changes(desired, observed)
    if view.is_healthy(desired.host) and (is_joining or observed.files.previous or changes):
        reason = "has joined" if is_joining else "only files differ"
        return make_step(view, desired, "sync_files", reason, changes=changes, member_id=member.id)
    return None


def _make_first_start_steps(view: ClusterView, changes: PendingChanges) -> tuple[Step, ...]:
    """Return the first starts of the members in ``changes.unstarted``, with a move if their peer URLs differ.

    etcd compares a member's ``initial-cluster`` with its member list. The members start in this order, so the setting
    has the peer URLs as they are after the moves in ``changes.starts``, the earlier first starts, and its own move.
    """
    new_urls = {step.member_id: view.get_desired(step.host).peer_urls for step in changes.starts if step.move}
    steps = []
    for desired, member in changes.unstarted:
        new_urls[member.id] = desired.peer_urls
        members = [
            dataclasses.replace(other, peer_urls=new_urls.get(other.id, other.peer_urls))
            for other in view.known_members
        ]
        step = make_first_start_step(view, desired, member, members)
        steps.append(dataclasses.replace(step, move=set(member.peer_urls) != set(desired.peer_urls)))
    return tuple(steps)


def _needs_promotion(view: ClusterView, desired: Desired, member: Member) -> bool:
    """Return whether a member is a learner and no standby, and no healthy member's version forgets promotions."""
    return member.is_learner and not desired.stands_by and not forgets_promotions(view)
