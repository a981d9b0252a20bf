# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Match the hosts of the inventory to the members that etcd lists, and recognize copies of a member's data."""

from __future__ import annotations

import typing as t

from ....module_utils._cluster.quorum import listed_members
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, Member
from ....module_utils._core.text import format_extra_vars_option
from ..plan import find_current_name
from ..refusals import make_refusal
from ..view import ClusterView


def match_members(view: ClusterView, members: t.Sequence[Member]) -> dict[str, Member]:
    """Return the member of each host that matches one, by host.

    A member that has never started may have no name, so it is also matched by the host's last peer URLs. One member can
    match two hosts: with a copied disk, if the original is unknown.
    """
    matched: dict[str, Member] = {}
    rules: tuple[t.Callable[[Desired, Member], bool], ...] = (
        lambda desired, member: (
            view.observed[desired.host].data.member_id == member.id
            and _find_host_with_original_data(view, member) in ("", desired.host)
        ),
        lambda desired, member: set(member.peer_urls) == set(desired.peer_urls),
        lambda desired, member: member.name == desired.name,
        lambda desired, member: (
            not member.started and set(member.peer_urls) == set(view.configured_peer_urls(desired.host))
        ),
    )
    for number, matches in enumerate(rules):
        taken = {member.id for member in matched.values()}
        for desired in view.desired:
            candidates = [member for member in members if desired.host not in matched and matches(desired, member)]
            if candidates and (number == 0 or candidates[0].id not in taken):
                matched[desired.host] = candidates[0]
    return matched


def find_removed_members(
    view: ClusterView, leaving: t.Sequence[Desired], listed: t.Mapping[str, Member]
) -> list[Member]:
    """Return the members that etcd_remove_members names by their names or IDs, or through the ``leaving`` hosts.

    :param listed: the listed members, by host.
    """
    named = {*view.options.remove, *(listed[desired.host].id for desired in leaving if desired.host in listed)}
    return find_named_members(view.known_members, named)


def find_named_members(members: t.Iterable[Member], labels: t.Iterable[str]) -> list[Member]:
    """Return the members whose name or ID is among the labels."""
    named = set(labels) - {""}
    return [member for member in members if {member.id, member.name} & named]


def check_copies(view: ClusterView, members: t.Iterable[Member]) -> tuple[list[str], list[Problem]]:
    """Find the hosts that have a copy of another host's member data.

    Returns the hosts with copies that etcd_replace_members names, and a refusal for each other host with a copy.
    """
    named, refusals = [], []
    for member in members:
        home = _find_host_with_original_data(view, member)
        holders = sorted(_find_hosts_with_member_data(view, member), key=lambda desired: desired.host != home)
        for desired in holders[1:]:
            if home and desired.name in view.options.replace:
                named.append(desired.host)
                continue
            refusal = make_refusal(
                "data-copied/replaceable" if home else "data-copied/unknown",
                desired.host,
                other=holders[0].host,
                member=member.label,
                member_id=member.id,
                option=replace_option(view, desired),
                other_option=replace_option(view, holders[0]),
            )
            refusals.append(refusal)
    return named, refusals


def find_current_names(view: ClusterView, members: t.Sequence[Member]) -> dict[str, str]:
    """Return the current name of each desired host's member: from the member list, its configuration, or as desired."""
    matched = match_members(view, members)
    ids = [member.id for member in matched.values()]
    copies = {host for host, member in matched.items() if ids.count(member.id) > 1}
    unmatched = [desired.host for desired in view.desired if desired.host not in matched]
    copies |= {host for host in unmatched if _has_copy(view, host, members)}
    return {
        desired.host: desired.name
        if desired.host in copies
        else find_current_name(desired, view.observed[desired.host], matched.get(desired.host))
        for desired in view.desired
    }


def replace_option(view: ClusterView, desired: Desired) -> str:
    """Return the ``-e etcd_replace_members=...`` option that replaces this host's member.

    The option keeps the names that the user has already given, because otherwise the remedies of two refusals would
    lead to each other.
    """
    members = listed_members(view.observed.values())
    current = find_current_names(view, members)
    others = [name for host, name in current.items() if host != desired.host]
    is_taken = desired.name in [*(member.name for member in members), *others]
    names = dict.fromkeys([*view.options.replace, current[desired.host] if is_taken else desired.name])
    return format_extra_vars_option("etcd_replace_members", list(names))


def _find_hosts_with_member_data(view: ClusterView, member: Member) -> list[Desired]:
    """Return the desired members whose hosts have data with this member's ID."""
    return [desired for desired in view.desired if view.observed[desired.host].data.member_id == member.id]


def _find_host_with_original_data(view: ClusterView, member: Member) -> str:
    """Return the host that has the original of a member's data, or an empty string if that is unknown."""
    holders = _find_hosts_with_member_data(view, member)
    names = {holder.host: view.future_names.get(holder.host, holder.name) for holder in holders}
    unnamed = [host for host, name in names.items() if name not in view.options.replace]
    homes = [holder.host for holder in holders if set(holder.peer_urls) == set(member.peer_urls)]
    if len(holders) > 1:
        homes += [host for host in names if view.is_healthy(host)] or (unnamed if len(unnamed) == 1 else [])
    return next(iter(homes), "")


def _has_copy(view: ClusterView, host: str, members: t.Iterable[Member]) -> bool:
    """Return whether a host's data, and with it its configuration, was copied from a member on another host."""
    own_id = view.observed[host].data.member_id
    return any(
        member.id == own_id and _find_host_with_original_data(view, member) not in ("", host) for member in members
    )
