# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide once for each run what the values of etcd_remove_members refer to, and describe that decision.

A value can name a member, a host, or a left-behind member. The run's own changes would alter that meaning: a restore
turns members into left-behind members, and a removal frees a name. Therefore the first plan that has a quorum, or that
restores the cluster, decides for the whole run. That plan also chooses the only member that
etcd_remove_missing_members removes in the run.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.left_behind_members import LeftBehindMember, address_of
from ....module_utils._core.model import Desired, FenceRecord, Member
from ....module_utils._core.text import escape_unprintable
from ..left_behind_members import find_left_behind_in_record, list_desired_addresses, merge_records
from ..messages import Message, PlanNote, PlanWarning
from ..plan import CONVERGE, RESTORE, PlanOptions, RemovalTargets
from ..view import ClusterView
from .matching import find_named_members, read_roster
from .missing_members import choose_member_to_remove


def with_removal_targets(view: ClusterView) -> ClusterView:
    """Return the view with its ``targets``, which stay as they are if they are final."""
    if view.targets.is_final:
        return view
    values = view.options.remove
    missing = choose_member_to_remove(read_roster(view), view.options) if view.options.operation == CONVERGE else None
    members = [*find_named_members(view.known_members, values), *filter(None, [missing])]
    targets = RemovalTargets(
        hosts=tuple(host for host, name in _list_member_names(view).items() if name in values),
        member_ids=tuple(member.id for member in members),
        missing_id=missing.id if missing else "",
        forgotten_addresses=tuple(each.address for each in _find_left_behind(view) if is_forgotten(each, view.options)),
        is_final=view.members is not None or view.options.operation == RESTORE,
    )
    return dataclasses.replace(view, targets=targets)


def is_forgotten(member: LeftBehindMember, options: PlanOptions) -> bool:
    """Return whether the run drops a left-behind member from the record.

    A restore or a failover drops no member. Its values name dead machines, which may still return with their data.
    """
    if options.targets.is_final:
        return member.address in options.targets.forgotten_addresses
    return options.operation != RESTORE and member.is_named_in(options.remove)


def read_record(view: ClusterView, hosts: t.Sequence[Desired]) -> FenceRecord:
    """Return the cluster's record, in which a left-behind member is replaced if another host has its name.

    The name then refers to that host, even before the host has joined, or after its member was removed.
    """
    record = merge_records(view.observed.values(), view.cluster_id)
    elsewhere = find_left_behind_in_record(record, hosts, list_desired_addresses(hosts, view.observed))
    replaced = {member.peer_address for member in elsewhere if member.is_replaced}
    return dataclasses.replace(record, replaced=tuple(sorted({*record.replaced, *replaced})))


def describe_targets(view: ClusterView, leaving: t.Sequence[Desired], listed: t.Mapping[str, Member]) -> list[Message]:
    """Say what each value refers to in a cluster that has a quorum.

    :param leaving: the hosts among the targets, which are not in ``view.desired``.
    :param listed: the listed members, by host.
    """
    labels = ", ".join(sorted(member.label for member in view.known_members))
    left_behind = _find_left_behind(view.with_desired((*view.desired, *leaving)))
    messages: list[Message] = []
    for value in dict.fromkeys(view.options.remove):
        on_hosts = [listed[desired.host] for desired in leaving if desired.name == value and desired.host in listed]
        members = dict.fromkeys([*find_named_members(view.known_members, [value]), *on_hosts])
        meanings = [f"the member at {', '.join(member.peer_urls)}" for member in members]
        meanings += [_describe_left_behind(view, member) for member in left_behind if member.is_named_in([value])]
        if meanings:
            messages.append(_state_meaning(value, " and ".join(meanings)))
        elif value not in view.options.elsewhere:
            messages.append(PlanNote(f"{value} (etcd_remove_members) is not a member; the members are {labels}"))
    return messages


def describe_targets_of_new_cluster(view: ClusterView) -> t.Iterator[Message]:
    """Say what each value refers to in a bootstrap or a restore."""
    names = _list_member_names(view)
    previous = _list_previous_labels(view)
    for value in dict.fromkeys(view.options.remove):
        hosts = [host for host, name in names.items() if name == value]
        if hosts:
            yield _state_meaning(value, f"the host {', '.join(hosts)}, which is left out")
        elif value in previous and value not in names:
            yield _state_meaning(value, "a left-behind member, which a restore keeps in the record")
        elif value not in view.options.elsewhere:
            advice = (
                f"the member on that host is {names[value]}"
                if value in names
                else f"the names are {', '.join(names.values())}"
            )
            yield PlanNote(f"no host has the etcd_name {value} (etcd_remove_members); {advice}")


def _list_member_names(view: ClusterView) -> dict[str, str]:
    """Return the member names of the observed and the absent hosts, by host."""
    return {
        **{desired.host: desired.name for desired in view.desired},
        **{missing.host: missing.name for missing in view.absent},
    }


def _list_previous_labels(view: ClusterView) -> set[str]:
    """Return the names and the peer addresses of the members that the hosts' data lists or records."""
    members = [(each.name, each.url) for host in view.observed.values() for each in host.internal.stored_members]
    members += [each for host in view.observed.values() for each in host.fence_record.members.items()]
    return {label for name, url in members for label in (name, address_of(url))}


def _find_left_behind(view: ClusterView) -> list[LeftBehindMember]:
    return find_left_behind_in_record(read_record(view, view.desired), view.known_members)


def _describe_left_behind(view: ClusterView, member: LeftBehindMember) -> str:
    is_dropped = member.address in view.targets.forgotten_addresses
    fate = "is dropped from the record" if is_dropped else "stays in the record during a failover"
    return f"the left-behind member at {member.address}, which {fate}"


def _state_meaning(value: str, meaning: str) -> PlanWarning:
    return PlanWarning(escape_unprintable(f"{value} (etcd_remove_members) is {meaning}"))
