# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the record of left-behind members for a cluster that has a quorum, and check that they stay fenced."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.left_behind_members import LeftBehindMember, without_fencing
from ....module_utils._core.model import Desired, FenceRecord, Member
from ..hosts.matching import match_members
from ..hosts.removal_targets import read_record
from ..left_behind_members import (
    changes_peer_tls,
    describe_left_behind_members,
    find_left_behind_in_record,
    find_members_at_recorded_addresses,
    find_taken_addresses,
    list_desired_addresses,
    list_server_addresses,
    merge_records,
    prune_record,
)
from ..member_options import format_remove_option
from ..messages import Message, PlanWarning
from ..refusals import make_refusal
from ..view import ClusterView


def with_merged_fence_record(view: ClusterView, proxies: t.Sequence[Desired]) -> tuple[ClusterView, FenceRecord | None]:
    """Return the view with the same merged fence record on all desired members, and that record.

    The record is ``None`` for a cluster that has neither fencing nor previous members.

    :param proxies: the members that the hosts in ``view.proxies`` would have in a larger cluster.
    """
    merged, has_fencing = read_record(view, [*view.desired, *proxies]), view.options.has_fencing
    if not has_fencing and not merged.members:
        return view, None
    if view.options.fences_on_proof and _explain_end_of_fencing(view):
        merged = without_fencing(merged)
    taken = find_taken_addresses(view.observed.values(), view.cluster_id)
    # A host that does not become a member is decommissioned.
    taken |= list_desired_addresses(view.desired, view.observed) | _list_vacated_addresses(view, proxies)
    staying = _list_members_after_run(view)
    forgotten = view.targets.forgotten_addresses
    record = prune_record(merged, view.known_members, staying, forgotten, taken, has_fencing=has_fencing)
    return view.with_desired(dataclasses.replace(desired, fence_record=record) for desired in view.desired), record


def _list_vacated_addresses(view: ClusterView, proxies: t.Sequence[Desired]) -> set[str]:
    """Return the peer addresses of the proxies' hosts at which no left-behind member can run after this run."""
    mounted = [proxy for proxy in proxies if not view.observed[proxy.host].data.missing_mounts]
    answering = {
        each.address for host in view.observed.values() for each in host.internal.servers_at_left_behind_addresses
    }
    # Any other server that answers belongs to another instance, which the run does not decommission.
    decommissioned = {address for proxy in proxies for address in list_server_addresses(view.observed[proxy.host])}
    return list_desired_addresses(mounted, view.observed) - (answering - decommissioned)


def _list_members_after_run(view: ClusterView) -> list[Member | Desired]:
    """Return the members as they are after the run: the desired members, and the listed members without a host."""
    members = view.known_members
    on_hosts, targets = match_members(view, members).values(), view.targets
    staying: list[Member | Desired] = [desired for desired in view.desired if desired.host not in targets.hosts]
    staying += [member for member in members if member not in on_hosts and member.id not in targets.member_ids]
    return staying


def check_left_behind_members_stay_fenced(view: ClusterView, record: FenceRecord | None) -> t.Iterator[Message]:
    """Yield warnings and refusals about the members in the fence record that have not rejoined.

    The fenced members learn that they have to stop from a member whose address they know and whose certificate they
    trust. Strict fencing keeps such an address. Fencing on proof restricts no change, and only warns.
    """
    present = [*view.known_members, *_list_members_after_run(view)]
    left_behind = find_left_behind_in_record(record, present) if record is not None else []
    if left_behind and not view.options.again:
        yield PlanWarning(describe_left_behind_members(left_behind))
    if view.options.fences_on_proof:
        yield from _warn_of_end_of_fencing(view, left_behind)
        return
    labels = [member.label for member in left_behind if member.is_fenced]
    if not labels:
        return
    witnesses = _find_last_witnesses(view)
    if witnesses:
        option = format_remove_option(view.options.remove, labels)
        yield make_refusal("lost-members-unfenced", ", ".join(labels), witnesses=", ".join(witnesses), option=option)
    if _changes_any_peer_tls(view):
        yield PlanWarning(
            f"the TLS settings for peers change. If {', '.join(labels)} and this cluster no longer accept each "
            "other's certificates, fencing keeps the left-behind members from starting, but cannot stop them if they "
            "run"
        )


def _warn_of_end_of_fencing(view: ClusterView, left_behind: t.Iterable[LeftBehindMember]) -> t.Iterator[Message]:
    """Warn of the left-behind members that fencing on proof would stop before this run, but not after it."""
    unfenced = merge_records(view.observed.values(), view.cluster_id).unfenced
    members = [str(member) for member in left_behind if not member.is_fenced and member.peer_address not in unfenced]
    reason = _explain_end_of_fencing(view)
    if members and reason:
        yield PlanWarning(f"after this run, fencing may no longer stop {', '.join(members)}, because {reason}")


def _explain_end_of_fencing(view: ClusterView) -> str:
    """Return why left-behind members may not recognize the cluster after this run, or an empty string."""
    witnesses = _find_last_witnesses(view)
    if witnesses:
        return f"the cluster gives up the last address that they know, on {', '.join(witnesses)}"
    return "the TLS settings for peers change" if _changes_any_peer_tls(view) else ""


def _find_last_witnesses(view: ClusterView) -> list[str]:
    """Return the members at addresses that the left-behind members know, if the run gives up all these addresses."""
    record = merge_records(view.observed.values(), view.cluster_id)
    if find_members_at_recorded_addresses(record, _list_members_after_run(view)):
        return []
    return find_members_at_recorded_addresses(record, view.known_members)


def _changes_any_peer_tls(view: ClusterView) -> bool:
    return any(changes_peer_tls(desired, view.observed[desired.host]) for desired in view.desired)
