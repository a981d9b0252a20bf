# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that the name, the ID and the peer URLs of a request mean the same member. This module does no I/O.

A name alone is weak evidence: several members can share it, a replacement often reuses it, and a member that has never
started has no name.
"""

from __future__ import annotations

import typing as t

from .._core.address import url_host
from .._core.errors import Refused
from .._core.model import Member
from .member_step import DesiredMember, find_desired_member


def refuse_ambiguous_removal(desired: DesiredMember, members: t.Sequence[Member]) -> None:
    """Raise ``Refused`` if a removal could hit the wrong member, or miss its member because of a mistake in a URL."""
    if desired.state != "absent":
        return
    selected = find_desired_member(desired, members)
    others = _misspelled_members(desired, members) if selected is None else _other_members(desired, selected, members)
    if others:
        match = "no member" if selected is None else _describe([selected])
        raise Refused(
            f"Nothing was removed: {desired.label} matches {match}, but another option matches {_describe(others)}.",
            remedy="Identify the member with only one of name, id and peer_urls.",
        )


def name_warnings(desired: DesiredMember, members: t.Sequence[Member]) -> t.Iterator[str]:
    """Yield a warning if the request's name suggests another outcome than the request has."""
    if not desired.name:
        return
    selected, named = find_desired_member(desired, members), _named_members(desired, members)
    unstarted = [member for member in members if not member.name]
    if selected is not None:
        if selected.name not in ("", desired.name):
            yield f"{desired.label} matches the member {selected.name}, not {desired.name}."
    elif desired.state == "absent" and named:
        yield f"No member matches {desired.label}. The cluster still has {_describe(named)}."
    elif desired.state == "absent" and desired.has_only_name and unstarted:
        yield (
            f"No member has the name {desired.name}. Members that have never started have no name, and can only be "
            f"removed by id or peer_urls: {_describe(unstarted)}."
        )


def _named_members(desired: DesiredMember, members: t.Sequence[Member]) -> list[Member]:
    """Return the members that have the request's name."""
    return [member for member in members if desired.name and member.name == desired.name]


def _other_members(desired: DesiredMember, selected: Member, members: t.Sequence[Member]) -> list[Member]:
    """Return the members that the name or the peer URLs identify instead of the selected member."""
    named = [] if selected.name in ("", desired.name) else _named_members(desired, members)
    urls = set(desired.peer_urls)
    return named or [member for member in members if member.id != selected.id and urls.intersection(member.peer_urls)]


def _misspelled_members(desired: DesiredMember, members: t.Sequence[Member]) -> list[Member]:
    """Return the only member with the request's name, if its peer URLs differ only in scheme or port."""
    named = _named_members(desired, members)
    if desired.id or len(named) != 1:
        return []
    return named if set(map(url_host, named[0].peer_urls)) & set(map(url_host, desired.peer_urls)) else []


def _describe(members: t.Sequence[Member]) -> str:
    """List members with their IDs and peer URLs."""
    return ", ".join(
        f"{member.name or 'a member without a name'} (ID {member.id} at {', '.join(member.peer_urls)})"
        for member in members
    )
