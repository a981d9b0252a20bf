# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the removal of the members that etcd_remove_members names, or that etcd_remove_missing_members allows."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, Member
from ....module_utils._core.text import format_extra_vars_option
from ..hosts.matching import find_removed_members, read_roster
from ..hosts.removal_targets import describe_targets
from ..member_options import format_remove_option
from ..messages import Message, PlanWarning
from ..plan import Step, classify_host
from ..refusals import make_refusal
from ..view import ClusterView
from .pending_changes import PendingChanges


def separate_leaving_hosts(view: ClusterView) -> tuple[ClusterView, list[Desired]]:
    """Return the view without the hosts that etcd_remove_members names, and the list of these hosts.

    A host whose rename is postponed stays in the view.
    """
    leaving = [
        desired
        for desired in view.desired
        if desired.host in view.targets.hosts and desired.host not in view.kept_names
    ]
    return view.with_desired(desired for desired in view.desired if desired not in leaving), leaving


def find_removals(
    view: ClusterView, leaving: t.Sequence[Desired], listed: t.Mapping[str, Member]
) -> tuple[PendingChanges, list[Message]]:
    """Return the removals of the members among the run's targets, and the messages.

    :param leaving: the desired members that etcd_remove_members names, which are not in ``view.desired``.
    :param listed: the listed members, by host.
    """
    hosts = {listed[desired.host].id: desired for desired in leaving if desired.host in listed}
    removed = find_removed_members(view, leaving, listed)

    messages: list[Message] = [*_check_kept_members(view, removed, leaving, listed)]
    if not view.options.targets.is_final:
        matched_names = {label for member in removed for label in (member.name, member.id)}
        matched_names |= {desired.name for desired in hosts.values()}
        messages += _check_ambiguous_names(view, listed)
        messages += _check_names_of_hosts(view, set(view.options.remove) - matched_names, listed)
        messages += describe_targets(view, leaving, listed)

    changes = PendingChanges()
    for member in removed:
        if member.id in hosts:
            changes += _plan_removal_on_own_host(view, member, hosts[member.id].host)
        else:
            changes += _plan_removal_from_other_host(view, member, [*view.desired, *leaving])
    for desired in leaving:
        observed = view.observed[desired.host]
        if desired.host not in listed and (observed.process is not None or classify_host(observed) != "blank"):
            step = Step(desired.host, "remove", "is no longer a member", decommission=True)
            changes += PendingChanges(late_removals=(step,))
        consequence = "becomes a proxy or a member" if view.options.size else "joins again"
        warning = PlanWarning(
            f"{desired.host} is still in the inventory: remove it there, or it {consequence} when a run does not "
            "name it in etcd_remove_members"
        )
        messages.append(warning)
    return changes, messages


def _plan_removal_on_own_host(view: ClusterView, member: Member, host: str) -> PendingChanges:
    """Return the step that removes a member and decommissions its host."""
    step = Step(
        host,
        "remove",
        "its server stops, and its data is moved aside",
        member_id=member.id,
        remove=member.id,
        decommission=True,
    )
    if view.is_healthy(host) and not member.is_learner:
        return PendingChanges(late_removals=(step,))
    return PendingChanges(early_removals=(step,))


def _plan_removal_from_other_host(view: ClusterView, member: Member, candidates: t.Sequence[Desired]) -> PendingChanges:
    """Return the removal of a member whose host is not available."""
    helper = min(candidates, key=lambda desired: not view.is_healthy(desired.host))
    reason = f"its host is not available, so {helper.host} sends the request"
    entry = read_roster(view).find_member_entry(member.id)
    label = entry.host if entry is not None and entry.absence else member.label
    step = Step(helper.host, "remove", reason, remove=member.id, removed_label=label)
    if member.id == view.targets.missing_id:
        reason = "it is down and has no host in the inventory, and etcd_remove_missing_members allows removing it"
        guarded = dataclasses.replace(step, reason=reason, unless_healthy=True, unless_reached=True)
        return PendingChanges(early_removals=(guarded,))
    if not member.started or member.id in view.silent_member_ids():
        return PendingChanges(early_removals=(step,))
    return PendingChanges(hostless_removals=(step,))


def _check_names_of_hosts(
    view: ClusterView, unmatched: t.Collection[str], listed: t.Mapping[str, Member]
) -> t.Iterator[Problem]:
    """Refuse each unmatched name in etcd_remove_members that is the inventory name of a host with a member.

    The run would otherwise succeed, and the user might go on to delete the machine of a voter.
    """
    on_absent_hosts = {
        entry.host: entry.member for entry in read_roster(view).entries if entry.absence and entry.member
    }
    by_host = {**on_absent_hosts, **listed}
    desired_names = {desired.host: desired.name for desired in view.desired}
    meant = {name: by_host[name] for name in unmatched if name in by_host and name not in view.options.elsewhere}
    own_names = {host: desired_names.get(host, member.name) for host, member in meant.items()}
    corrected = list(dict.fromkeys(own_names.get(name, name) for name in view.options.remove))
    leaving = [*meant.values(), *(member for host, member in listed.items() if host not in desired_names)]
    keeps_voter = any(host not in listed for host in desired_names) or any(
        not member.is_learner and member not in leaving and not {member.id, member.name} & set(corrected)
        for member in view.known_members
    )
    option = format_extra_vars_option("etcd_remove_members", corrected)
    for host, name in sorted(own_names.items()):
        code = "host-instead-of-member/removable" if keeps_voter else "host-instead-of-member/last"
        yield make_refusal(code, host, name=name, option=option)


def _check_ambiguous_names(view: ClusterView, listed: t.Mapping[str, Member]) -> t.Iterator[Problem]:
    """Refuse each name in etcd_remove_members that several members have."""
    hosts = {member.id: host for host, member in listed.items()}
    named = view.options.remove
    for name in filter(None, named):
        owners = [member for member in view.known_members if member.name == name and member.id not in named]
        if len(owners) < 2:
            continue
        hostless = [member.id for member in owners if member.id not in hosts]
        details = ", ".join(
            f"{member.id} ({f'on {hosts[member.id]}' if member.id in hosts else ', '.join(member.peer_urls)})"
            for member in owners
        )
        code = "name-ambiguous/without-host" if hostless else "name-ambiguous/on-hosts"
        option = format_remove_option([value for value in named if value != name], hostless[:1])
        yield make_refusal(code, name, count=len(owners), details=details, option=option)


def _check_kept_members(
    view: ClusterView, removed: t.Sequence[Member], leaving: t.Sequence[Desired], listed: t.Mapping[str, Member]
) -> t.Iterator[Problem]:
    """Yield a refusal for each ``removed`` member that is listed for a host in ``view.desired``, which is to stay."""
    names = {desired.host: desired.name for desired in (*view.desired, *leaving)}
    names.update(view.future_names)
    for desired in view.desired:
        member = listed.get(desired.host)
        if member is None or member not in removed:
            continue
        name = names[desired.host]
        heirs = [host for host, new_name in names.items() if new_name == member.name and host != desired.host]
        is_renamed = bool(member.name) and name != member.name
        yield make_refusal(
            "member-kept-and-removed/renamed" if is_renamed else "member-kept-and-removed/same-name",
            member.label,
            member_id=member.id,
            option=format_remove_option(view.options.remove, [name]),
            host=desired.host,
            name=name,
            former=member.name,
            heirs=f", and {', '.join(heirs)} is to be named {member.name}" if heirs else "",
        )
