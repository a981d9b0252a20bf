# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the roster for a plan, resolve the names of members, and recognize copies of a member's data."""

from __future__ import annotations

import typing as t

from ....module_utils._cluster.quorum import listed_members
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, Member
from ..member_options import format_replace_option
from ..plan import find_current_name
from ..refusals import make_refusal
from ..view import ClusterView
from .member_list import ListSource, MemberList
from .roster import InventoryHost, Relation, Roster, build_roster, find_host_with_original_data


def read_roster(view: ClusterView, members: t.Sequence[Member] | None = None) -> Roster:
    """Return the roster of the view's desired and absent hosts.

    :param members: by default, the view's member list.
    """
    listed = view.known_members if members is None else tuple(members)
    source = ListSource.QUORUM if listed == view.members else ListSource.SERVER
    member_list = MemberList(listed, source, view.cluster_id)
    return build_roster(_list_hosts(view), member_list, remove=view.options.remove, replace=view.options.replace)


def match_members(view: ClusterView, members: t.Sequence[Member]) -> dict[str, Member]:
    """Return the members of the desired hosts in the roster, by host."""
    return read_roster(view, members).members_of_observed_hosts


def find_removed_members(
    view: ClusterView, leaving: t.Sequence[Desired], listed: t.Mapping[str, Member]
) -> list[Member]:
    """Return the members that etcd_remove_members names by their names or IDs, or through the ``leaving`` hosts.

    :param listed: the listed members, by host.
    """
    ids = {*view.targets.member_ids, *(listed[desired.host].id for desired in leaving if desired.host in listed)}
    return [member for member in view.known_members if member.id in ids]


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
    # The name in the files of a removed member may have passed to its successor.
    leaving = _find_hosts_to_clean_up(view)
    return {
        desired.host: desired.name
        if desired.host in copies | leaving
        else find_current_name(desired, view.observed[desired.host], matched.get(desired.host))
        for desired in view.desired
    }


def replace_option(view: ClusterView, *hosts: Desired) -> str:
    """Return the option with which a refused run replaces the members of these hosts."""
    return format_replace_option(view.options.replace, [find_name_to_replace(view, desired) for desired in hosts])


def find_name_to_replace(view: ClusterView, desired: Desired) -> str:
    """Return the name that refers to a host in etcd_replace_members, although the host may be about to be renamed."""
    members = listed_members(view.observed.values())
    current = find_current_names(view, members)
    others = [name for host, name in current.items() if host != desired.host]
    is_taken = desired.name in [*(member.name for member in members), *others]
    return current[desired.host] if is_taken else desired.name


def _list_hosts(view: ClusterView) -> list[InventoryHost]:
    observed = [
        InventoryHost(
            desired.host,
            desired.name,
            view.observed[desired.host],
            peer_urls=desired.peer_urls,
            future_name=view.future_names.get(desired.host, ""),
        )
        for desired in view.desired
    ]
    return [*observed, *(InventoryHost(missing.host, missing.name, absence=missing.why) for missing in view.absent)]


def _find_hosts_to_clean_up(view: ClusterView) -> set[str]:
    """Return the hosts in etcd_remove_members whose members are certainly removed already."""
    roster = build_roster(_list_hosts(view), remove=view.options.remove, replace=view.options.replace)
    if not roster.member_list.is_current:
        return set()
    named = [entry for entry in roster.entries if entry.name in view.options.remove and entry.member is None]
    return {entry.host for entry in named if entry.relation in (Relation.REMOVED, Relation.BLANK)}


def _find_hosts_with_member_data(view: ClusterView, member: Member) -> list[Desired]:
    """Return the desired members whose hosts have data with this member's ID."""
    return [desired for desired in view.desired if view.observed[desired.host].data.member_id == member.id]


def _find_host_with_original_data(view: ClusterView, member: Member) -> str:
    return find_host_with_original_data(_list_hosts(view), member, view.options.replace)


def _has_copy(view: ClusterView, host: str, members: t.Iterable[Member]) -> bool:
    """Return whether a host's data, and with it its configuration, was copied from a member on another host."""
    own_id = view.observed[host].data.member_id
    return any(
        member.id == own_id and _find_host_with_original_data(view, member) not in ("", host) for member in members
    )
