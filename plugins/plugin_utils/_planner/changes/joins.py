# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which hosts join a cluster as new members, possibly in place of their old members.

A host always joins with a new member ID and without data.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.identity import Identity
from ....module_utils._core.lineage import History, Trace
from ....module_utils._core.model import Desired, Member, ObservedData
from ..draft import make_step
from ..hosts.data_directory import describe_missing_data, move_aside_hint
from ..hosts.majority import are_needed_for_quorum, find_member_ids
from ..hosts.matching import read_roster, replace_option
from ..hosts.roster import Relation
from ..member_options import format_remove_option
from ..messages import Message, PlanNote
from ..plan import Step, classify_host
from ..refusals import make_refusal
from ..restore_state import find_unused_ids
from ..upgrades.version_checks import forgets_promotions
from ..view import ClusterView
from .lost_data import ObstaclesByHost, explain_why_not_replaced, refuse_lost_data


def make_join_step(view: ClusterView, desired: Desired, member: Member | None, lost: ObstaclesByHost) -> Step | None:
    """Return the step of a host that joins, or ``None`` if the host keeps its member or may not join.

    :param member: the member that is listed for the host, or ``None``.
    :param lost: the hosts that have lost their data, each with the reasons against an automatic replacement.
    """
    observed = view.observed[desired.host]
    old_id = member.id if member else ""
    if lost.get(desired.host) == ():
        state = describe_missing_data(observed.data)
        reason = f"has lost its data ({state}), and etcd_replace_lost allows replacing it"
        # A server on this host has only deleted files. But the host may be a new machine, while the old machine still
        # runs the member.
        status = observed.local.status if observed.local is not None else None
        serves_here = status is not None and status.member_id == old_id
        return dataclasses.replace(
            _make_add_member_step(view, desired, reason, remove=old_id), unless_healthy=not serves_here
        )
    if _is_left_behind(view, desired, member):
        return _make_add_member_step(view, desired, _explain_rejoin(view, desired), remove=old_id)
    if member is not None:
        reason = _find_reason_to_replace(view, desired, member)
        return _make_add_member_step(view, desired, reason, remove=old_id) if reason else None
    was_member = observed.data.initialised or (classify_host(observed) == "lost" and not desired.stands_by)
    if was_member and desired.name not in view.options.replace:
        return None
    is_clean = classify_host(observed) in ("blank", "waiting") and observed.process is None and not was_member
    reason = "is not a member yet" + (", and its previous data is moved aside" if observed.data.initialised else "")
    return _make_add_member_step(view, desired, reason, decommission=not is_clean)


def note_needless_replacement(view: ClusterView, desired: Desired, member: Member) -> t.Iterator[Message]:
    """Yield a note if a member in etcd_replace_members is kept because it already has usable data."""
    observed = view.observed[desired.host]
    if desired.name not in view.options.replace or not _has_usable_data(observed.data, member):
        return
    named_ids = find_member_ids(view, {other.host for other in view.desired if other.name in view.options.replace})
    if are_needed_for_quorum(view.known_members, {member.id}):
        advice = "do not stop it, since the cluster needs it for its quorum"
    elif are_needed_for_quorum(view.known_members, named_ids):
        advice = "name only one member in each run, since the cluster needs some of the named members for its quorum"
    else:
        advice = f"to replace it anyway, stop {desired.service} there and {move_aside_hint(observed)}"
    yield PlanNote(
        f"{desired.name} (etcd_replace_members) has its data (member {member.id}) and is not replaced; {advice}"
    )


def refuse_unusable_data(
    view: ClusterView, hosts: t.Sequence[Desired], listed: t.Mapping[str, Member], lost: ObstaclesByHost
) -> dict[str, Problem]:
    """Return the refusals, by host, of hosts that lack the data of a listed member and may not join.

    The refusals share one option that names all of these hosts. A member that may be alive or have newer data gets its
    own option, because it needs a separate decision.

    :param listed: the listed members, by host.
    :param lost: the reasons, by host, against an automatic replacement, which the refusals quote.
    """
    dead = [desired for desired in hosts if _is_known_to_be_dead(view, desired.host)]
    refusals = {}
    for desired in hosts:
        member, together = listed.get(desired.host), dead if desired in dead else [desired]
        option = replace_option(view, *together)
        if member is not None and not view.observed[desired.host].data.initialised:
            refusals[desired.host] = refuse_lost_data(view, desired, member, lost, option)
            continue
        removed = [each.name for each in together if each.host not in listed and _has_removed_data(view, each.host)]
        cleanup = format_remove_option(view.options.remove, removed)
        refusals[desired.host] = _refuse_foreign_data(view, desired, member, lost, option=option, cleanup=cleanup)
    return refusals


def _has_removed_data(view: ClusterView, host: str) -> bool:
    """Return whether a host has the data of a member that was removed from this cluster."""
    return view.observed[host].data.initialised and read_roster(view).get_entry(host).relation is Relation.REMOVED


def _is_known_to_be_dead(view: ClusterView, host: str) -> bool:
    """Return whether a host's member runs nowhere, and has no data that is newer than the cluster."""
    observed = view.observed[host]
    may_run = observed.process is not None or read_roster(view).get_entry(host).may_run_elsewhere
    return not may_run and not _is_of_newer_cluster(view, observed.data)


def _refuse_foreign_data(
    view: ClusterView, desired: Desired, member: Member | None, lost: ObstaclesByHost, *, option: str, cleanup: str
) -> Problem:
    """Return the refusal for a host whose data or configuration does not belong to a listed member on that host.

    :param member: the member that is listed for the host, or ``None``.
    :param option: the ``-e`` option that replaces the member.
    :param cleanup: the ``-e`` option that decommissions the host of a removed member.
    """
    data = view.observed[desired.host].data
    if _is_of_newer_cluster(view, data):
        code = "data-of-another-member/newer"
    elif not data.initialised:
        code = "member-was-removed"
    elif _has_removed_data(view, desired.host):
        code = "data-of-another-member/replaced" if member else "data-of-another-member/removed"
    else:
        code = "data-of-another-member/listed" if member else "data-of-another-member/unlisted"
    return make_refusal(
        code,
        desired.host,
        member_id=data.member_id,
        cluster_id=data.cluster_id,
        path=data.path,
        name=desired.name,
        listed=member.id if member else "",
        obstacles=explain_why_not_replaced(desired, lost),
        or_proxy=", or runs a proxy if the cluster has reached its etcd_discovery_size" if view.options.size else "",
        urls=", ".join(member.peer_urls) if member else "",
        option=option,
        cleanup=cleanup,
    )


def _make_add_member_step(
    view: ClusterView, desired: Desired, reason: str, *, remove: str = "", decommission: bool = True
) -> Step:
    """Return a step that adds a host as a learner, or as a voter if the cluster would forget the promotion.

    :param remove: the ID of the member to remove first, or an empty string to remove no member.
    :param decommission: whether the host's server is first stopped and its data moved aside.
    """
    as_voter = forgets_promotions(view)
    return make_step(
        view,
        desired,
        "join",
        reason,
        remove=remove,
        decommission=decommission,
        # Another run may replace the member first. The data of its successor must stay.
        last_index=None if view.observed[desired.host].data.initialised else 0,
        add="voter" if as_voter else "learner",
        promote=not as_voter and not desired.stands_by,
    )


def _find_reason_to_replace(view: ClusterView, desired: Desired, member: Member) -> str:
    """Return why a listed member is replaced, or an empty string if it stays."""
    observed = view.observed[desired.host]
    if desired.name in view.options.replace and _still_needs_replacement(view, desired, member):
        return "is replaced by a new member"
    if not member.is_learner or observed.data.initialised:
        return ""
    # A learner has never voted, so it can be replaced without being named.
    if member.started and classify_host(observed) == "waiting":
        return "lost its data before it was promoted"
    # Some versions turn a learner into a voter when its peer URLs change.
    if not member.started and set(member.peer_urls) != set(desired.peer_urls):
        return "has never started at its previous address"
    return ""


def _still_needs_replacement(view: ClusterView, desired: Desired, member: Member) -> bool:
    """Return whether a member in etcd_replace_members has to be replaced. A previous run may have replaced it."""
    observed = view.observed[desired.host]
    if desired.host in view.split_off or (member.is_learner and forgets_promotions(view)):
        return True
    if _has_usable_data(observed.data, member):
        return False
    # If the member was added and has never started, a previous run got this far.
    return member.started or classify_host(observed) != "blank"


def _has_usable_data(data: ObservedData, member: Member) -> bool:
    """Return whether the data has the member's ID, and is not unreadable, damaged or stuck.

    Data is stuck if its server has learned of a newer raft term, but stores no entry of that term (``stuck_term``).
    """
    return data.initialised and data.member_id == member.id and not (data.problem or data.damage or data.stuck_term)


def _is_left_behind(view: ClusterView, desired: Desired, member: Member | None) -> bool:
    """Return whether a host has data from before a switchover or a failover.

    :param member: the member that is listed for the host, or ``None``.
    """
    own = view.observed[desired.host].data
    if own.cluster_id == view.cluster_id:
        return desired.stands_by and own.initialised and member is None
    has_two_datacenters = (
        bool(view.options.failover_to)
        or any(host.datacenter for host in view.absent)
        or any(other.stands_by for other in view.desired)
    )
    history = _read_history(view)
    is_related = own.initialised and own.cluster_id in history.family([view.cluster_id])
    is_replaced = bool(history.is_newer(view.cluster_id, own.cluster_id))
    return has_two_datacenters and is_related and (is_replaced or _is_unused_restore(view, own))


def _is_of_newer_cluster(view: ClusterView, data: ObservedData) -> bool:
    """Return whether the data is from a cluster that was restored later than this cluster, and has served."""
    return not _is_unused_restore(view, data) and bool(_read_history(view).is_newer(data.cluster_id, view.cluster_id))


def _is_unused_restore(view: ClusterView, data: ObservedData) -> bool:
    return data.cluster_id in find_unused_ids(view.observed.values())


def _read_history(view: ClusterView) -> History:
    """Return the history that the data on the hosts shows."""
    everything = [host.data for host in view.observed.values() if host.data.cluster_id]
    return History(Trace(Identity(data.ids), data.branches) for data in everything)


def _explain_rejoin(view: ClusterView, desired: Desired) -> str:
    """Return why a left-behind host joins again, and what happens to its data."""
    own = view.observed[desired.host].data
    if own.cluster_id != view.cluster_id and _is_unused_restore(view, own):
        return f"has never served its restored data; that data is moved aside to {own.path}.aside-TIME"
    reason = "becomes a standby, now that the other data center serves" if desired.stands_by else "was left behind"
    return f"{reason}{_describe_lost_entries(view, own)}"


def _describe_lost_entries(view: ClusterView, own: ObservedData) -> str:
    """Return a clause, starting with a semicolon, that counts the raft entries which only this host's old data has.

    Such entries arise if the cluster was restored from another member's data.
    """
    if own.cluster_id == view.cluster_id:
        return ""
    ids = view.cluster_id, own.cluster_id
    ends = [host.data.former_end for host in view.observed.values() if host.data.ids[:2] == ids]
    term, index = max(ends, default=(0, 0))
    more = (own.last_index or 0) - index
    # A later leader may also have replaced entries that the other members have.
    count = f"{max(more, 0):,}" if own.last_term <= term else f"at least {max(more, 1):,}"
    count = count if term and own.last_index else "an unknown number of"
    where = f"exist only in its previous data, moved aside to {own.path}.aside-TIME"
    return f"; {count} raft entries that are newer than the restored data {where}"
