# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan a cold start: the start of an existing cluster that has lost its quorum."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._cluster.quorum import quorum
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, Member, ObservedHost
from ..checks.kept_data import check_clone
from ..draft import Draft, make_first_start_step, make_step, warn_of_incomplete_data
from ..hosts.cluster_identity import choose_cluster, cluster_id_on, ignore_other_clusters
from ..hosts.damaged_data import describe_damage, is_damaged, refuse_too_few_members
from ..hosts.data_directory import check_data_move, describe_loss
from ..hosts.matching import check_copies, match_members
from ..member_options import format_remove_option
from ..messages import Message, PlanWarning, make_refusal_error, raise_if_refused, warn_of_absent_hosts
from ..plan import Step, Turn, classify_host, has_kept_data
from ..refusals import make_refusal
from ..step_options import StartAfterReconnecting, StartWithoutWaiting
from ..upgrades.version_checks import check_version_changes
from ..upgrades.versions import restart_reason
from ..view import ClusterView
from .bootstrap import has_only_initial_entries
from .empty_start import refuse_empty_start
from .lagging_members import admit_lagging_members
from .last_membership import (
    count_voters_removed_in_wal,
    estimate_voter_count,
    find_last_member_list,
    find_members_outside_inventory,
    find_moved_members,
    last_term_and_index,
    list_members_in_data,
)
from .old_machines import check_old_machines_are_gone, list_new_machines
from .outdated_data import check_outdated_data, choose_exact_quorum, list_voter_ids


def draft_cold_start(view: ClusterView) -> Draft:
    """Draft the start of the members that have their data, in a cluster without a quorum.

    :raises PlanRefused: too few members have their data, these members cannot start as desired, their data is
        outdated, or hosts have copied data or data of several clusters, and etcd_replace_members does not resolve that.
    """
    messages = list(_warn_of_options(view))
    view, with_data, warnings = _keep_one_cluster(view)
    messages += warnings
    size, warnings = estimate_voter_count(view)
    messages += warnings
    view, with_data, warnings = admit_lagging_members(view, with_data, size)
    messages += warnings
    copies, refusals = check_copies(view, find_last_member_list(view) or list_members_in_data(view, with_data))
    messages += refusals
    with_data = [desired for desired in with_data if desired.host not in copies]
    needed = _count_needed_members(view, with_data, size)
    new_urls = {view.observed[desired.host].data.member_id: desired.peer_urls for desired in with_data}
    outdated = list(check_outdated_data(view, _without_nearly_empty(view, with_data)))

    if any(has_kept_data(view.observed[desired.host]) for desired in with_data):
        size = len(list_voter_ids(view)) or size
        needed = quorum(size)
        with_data, found = _choose_members_with_kept_data(view, with_data, needed)
        raise_if_refused(view, [*messages, *found])  # the remedy for outdated data would harm a running original
        messages += found
    messages += outdated

    moved = find_moved_members(view, with_data)
    staying = [desired for desired in with_data if desired.host not in moved]
    if len(_without_nearly_empty(view, staying)) >= needed:
        # The members that have moved wait, because the change of the member list needs a quorum.
        with_data = staying
        messages += [
            PlanWarning(f"{host} was last known at {', '.join(urls)}, and is started once the cluster has quorum")
            for host, urls in moved.items()
        ]
        moved = {}
    for desired in with_data:
        messages += check_data_move(desired, view.observed[desired.host])
    raise_if_refused(view, messages)

    first_starts: list[Step] = []
    if len(with_data) < needed and _have_all_writes(view, with_data, size):
        # Exactly a quorum starts, so that no member is elected without the vote of the member with the newest WAL.
        first_starts = _make_first_start_steps(view, with_data)[: needed - len(with_data)]
    messages += warn_of_incomplete_data(view, first_starts)
    if len(with_data) + len(first_starts) < needed:
        return _draft_minority_start(view, with_data, size, messages)

    version_paths, found = check_version_changes(view, with_data, has_quorum=False)
    messages += found
    if len(with_data) < size and (view.absent or len(view.desired) < size):
        messages += _refuse_doubtful_votes(view, _choose_first_voters(view, with_data, needed))
    raise_if_refused(view, messages)
    messages += _warn_of_missing_data(view, first_starts)
    messages += _warn_of_members_outside_inventory(view, len(with_data) + len(first_starts))
    messages += warn_of_absent_hosts(view)
    if moved and 1 < needed <= len(with_data):
        turns = _make_reconnect_turns(view, _choose_first_voters(view, with_data, needed), new_urls)
    else:
        turns, warnings = _make_simultaneous_start_turns(view, with_data, first_starts, needed)
        messages += warnings
    messages += check_old_machines_are_gone(view, turns)
    return Draft(view, "cold-start", turns, messages, version_paths)


def _choose_members_with_kept_data(
    view: ClusterView, with_data: t.Sequence[Desired], needed: int
) -> tuple[list[Desired], list[Message]]:
    """Return the members that start first if hosts have kept data, with warnings and the refusals of clones."""
    first = choose_exact_quorum(view, with_data, needed)
    messages: list[Message] = []
    if len(first) < needed or list_new_machines(view, first):
        # A host that starts later may be the only host that reaches an original.
        messages += (refusal for desired in with_data for refusal in check_clone(view, desired))
    if len(first) < needed:
        return list(with_data), messages
    messages += (
        PlanWarning(f"{desired.host} is started once the cluster has quorum, so that the newest WAL wins the election")
        for desired in with_data
        if desired not in first and view.observed[desired.host].process is None
    )
    return first, messages


def _keep_one_cluster(view: ClusterView) -> tuple[ClusterView, list[Desired], list[Message]]:
    """Choose one cluster by the data on the hosts, and drop the hosts that have another cluster's data.

    Returns the narrowed view, the hosts that have the chosen cluster's data, and warnings about the dropped hosts.

    :raises PlanRefused: there are several clusters, and etcd_replace_members does not choose between them.
    """
    with_data = [desired for desired in view.desired if _has_intact_data(view.observed[desired.host])]
    view = choose_cluster(view, with_data)
    own = [desired for desired in with_data if cluster_id_on(view, desired.host) == view.cluster_id]
    view, warnings = ignore_other_clusters(view, with_data)
    view = view.with_desired(desired for desired in view.desired if desired in own or desired not in with_data)
    return view, own, warnings


def _count_needed_members(view: ClusterView, with_data: t.Sequence[Desired], size: int) -> int:
    """Return the size of a quorum.

    A removal in the WAL may be uncommitted, so it only counts if no member without its full data has to vote.
    """
    after_removals = quorum(size - count_voters_removed_in_wal(view))
    return after_removals if len(_without_nearly_empty(view, with_data)) >= after_removals else quorum(size)


def _has_intact_data(observed: ObservedHost) -> bool:
    """Return whether a host has a member's data, in which no damage was found."""
    return observed.data.initialised and not is_damaged(observed)


def _without_nearly_empty(view: ClusterView, members: t.Iterable[Desired]) -> list[Desired]:
    """Return the members whose WAL has more than the initial entries."""
    return [desired for desired in members if not has_only_initial_entries(view, desired)]


def _describe_unusable_data(desired: Desired, observed: ObservedHost) -> str:
    """Return a sentence that says that a member's data is damaged, or else that it is missing."""
    return describe_damage(desired, observed) if is_damaged(observed) else describe_loss(desired, observed)


def _warn_of_options(view: ClusterView) -> t.Iterator[Message]:
    """Warn that the quorum was lost again if this is not the run's first plan for the cluster."""
    if view.options.again:
        yield PlanWarning(
            "the quorum that this run restored was lost again: check the servers' logs before you run again"
        )
    if view.options.remove or view.options.replace:
        yield PlanWarning("members are only removed or replaced once the cluster has quorum")


def _warn_of_missing_data(view: ClusterView, first_starts: t.Sequence[Step]) -> t.Iterator[Message]:
    """Warn of each desired member that stays down because it has no intact data and no step in ``first_starts``."""
    starting = {step.host for step in first_starts}
    for desired in view.desired:
        observed = view.observed[desired.host]
        if not _has_intact_data(observed) and desired.host not in starting:
            yield PlanWarning(
                f"{_describe_unusable_data(desired, observed)}; it stays down until the cluster has quorum"
            )


def _make_simultaneous_start_turns(
    view: ClusterView, with_data: t.Sequence[Desired], first_starts: t.Sequence[Step], needed: int
) -> tuple[list[Turn], list[Message]]:
    """Return the turns in which the members start at the same time, and warnings about postponed restarts.

    A running member with changed settings gets a warning instead of a restart if any member is down or starts for the
    first time, because starting that member may be enough for a quorum.

    :param needed: the size of a quorum. The first turn requires that many servers, less the absent hosts and the
        members whose restart is postponed.
    """
    others_start = bool(first_starts) or any(view.observed[desired.host].process is None for desired in with_data)
    kept_running = [desired.host for desired in with_data if others_start and view.needs_restart(desired)]
    starting = [desired for desired in with_data if desired.host not in kept_running]
    first_voters = _choose_first_voters(view, with_data, needed)
    first = [_make_start_step(view, desired) for desired in starting if desired in first_voters]
    rest = [_make_start_step(view, desired) for desired in starting if desired not in first_voters]
    enough = max(needed - len(kept_running) - len(view.absent), 0)
    is_exact = any(map(has_kept_data, view.observed.values())) and len(with_data) == needed
    who = "enough members for a quorum" if is_exact else "all members with data"
    turns = [
        Turn((*first, *first_starts), f"no quorum: {who} start together", enough),
        Turn(tuple(rest), "members with a nearly empty WAL start after the others"),
    ]
    warnings: list[Message] = [
        PlanWarning(f"{host} runs with different settings, and is restarted once the cluster has quorum")
        for host in kept_running
    ]
    return [turn for turn in turns if turn.steps], warnings


def _make_reconnect_turns(
    view: ClusterView, voters: t.Sequence[Desired], urls: dict[str, tuple[str, ...]]
) -> list[Turn]:
    """Return two turns that start the voters at their new addresses and update the member list.

    The caller must have found that too few voters are still at their listed addresses to form a quorum.

    The member with the newest WAL starts in the second turn and updates the member list: it can become the leader, and
    it reaches all other members.

    :param urls: the desired peer URLs by member ID. They include the members that start later, whose listed address a
        voter may have by now.
    """
    newest = max(voters, key=lambda desired: last_term_and_index(view.observed[desired.host].data))
    others = tuple(
        dataclasses.replace(_make_start_step(view, desired), options=StartWithoutWaiting())
        for desired in voters
        if desired is not newest
    )
    reason = "has the newest WAL, and reconnects the members"
    last = dataclasses.replace(_make_start_step(view, newest), reason=reason, options=StartAfterReconnecting(urls))
    return [
        Turn(others, "no quorum, and too few members are at their listed addresses: they start at their new addresses"),
        Turn((last,), "the member list is updated with the new addresses"),
    ]


def _draft_minority_start(
    view: ClusterView, with_data: t.Sequence[Desired], size: int, messages: t.Sequence[Message]
) -> Draft:
    """Draft one turn that starts the members that are down, although they are fewer than a quorum.

    :param size: the number of voters in the cluster.
    :raises PlanRefused: there is no member to start, a desired host is not in ``with_data``, these hosts and the absent
        hosts together are not a quorum, or a version change is refused.
    """
    with_entries = _without_nearly_empty(view, with_data)
    down = [desired for desired in with_entries if view.observed[desired.host].process is None]
    all_have_data = all(desired in with_data for desired in view.desired)
    if not (down and all_have_data and len(with_data) + len(view.absent) >= quorum(size)):
        raise make_refusal_error(view, *_refuse_lost_quorum(view, with_data, size))
    version_paths, found = check_version_changes(view, down, has_quorum=False)
    raise_if_refused(view, found)
    steps = tuple(_make_start_step(view, desired) for desired in down)
    turn = Turn(steps, "no healthy member could be queried: members that are down are started")
    found += [*warn_of_absent_hosts(view), *check_old_machines_are_gone(view, [turn])]
    return Draft(view, "cold-start", [turn], [*messages, *found], version_paths)


def _refuse_lost_quorum(view: ClusterView, with_data: t.Sequence[Desired], size: int) -> t.Iterator[Problem]:
    """Yield the refusals that explain a lost quorum, with the least destructive remedy first.

    :param size: the number of voters in the cluster.
    """
    outside = [member for member in find_members_outside_inventory(view) if member.name and not member.is_learner]
    if outside:
        option = format_remove_option(view.options.remove, [member.label for member in outside])
        members = _describe_members(outside)
        yield make_refusal("quorum-lost/not-in-inventory", view.options.cluster, members=members, option=option)
    for desired in view.desired:
        observed = view.observed[desired.host]
        if is_damaged(observed):
            yield make_refusal("member-data-damaged/quorum", desired.host, damage=describe_damage(desired, observed))
        elif desired not in with_data:
            loss = describe_loss(desired, observed)
            yield make_refusal("member-data-lost/quorum", desired.host, loss=loss)
    for desired in with_data:
        state = "is down" if view.observed[desired.host].process is None else "runs without quorum"
        yield make_refusal("quorum-lost/member", desired.host, member=desired.label, state=state)
    for missing in view.absent:
        yield make_refusal("hosts-missing/quorum", missing.host, why=missing.why)
    strays = _find_unstarted_voters_without_host(view)
    if strays and len(with_data) + len(strays) >= quorum(size):
        members = " and ".join(f"{member.id} at {','.join(member.peer_urls)}" for member in strays)
        yield make_refusal("quorum-lost/unstarted", view.options.cluster, members=members)
    elif outside and with_data and len(with_data) + len(outside) >= quorum(size):
        yield make_refusal(
            "quorum-lost/minority", view.options.cluster, count=len(with_data), size=size, needed=quorum(size)
        )
    else:
        yield refuse_too_few_members(view, len(with_data), size)
    yield from refuse_empty_start(view)


def _warn_of_members_outside_inventory(view: ClusterView, starting_count: int) -> t.Iterator[Message]:
    """Warn if the members that start may not reach a quorum without members that the inventory lacks."""
    outside = [member for member in find_members_outside_inventory(view) if not member.is_learner]
    if len(outside) >= starting_count:
        yield PlanWarning(
            f"the inventory has no host for the members {_describe_members(outside)}; if the cluster does not regain "
            "its quorum, start etcd on their machines"
        )


def _describe_members(members: t.Iterable[Member]) -> str:
    """Return the labels and the peer URLs of members."""
    return ", ".join(f"{member.label} ({', '.join(member.peer_urls)})" for member in members)


def _find_unstarted_voters_without_host(view: ClusterView) -> list[Member]:
    """Return the voters that were added but have never started, and whose peer URL no observed host has."""
    added = _list_added_voters(find_last_member_list(view) or ())
    matched = match_members(view, added).values()
    return [member for member in added if member not in matched]


def _list_added_voters(members: t.Iterable[Member]) -> list[Member]:
    """Return the voters that have never started. Only a founding member has a name before its first start."""
    return [member for member in members if not (member.started or member.is_learner or member.name)]


def _refuse_doubtful_votes(view: ClusterView, voters: t.Sequence[Desired]) -> t.Iterator[Problem]:
    """Yield a refusal for each voter with a nearly empty WAL, in a cluster with a member that cannot be observed.

    The voter may have lost a disk with writes that now exist only on the unobserved member.
    """
    for desired in voters:
        if has_only_initial_entries(view, desired):
            yield make_refusal("hosts-missing/nearly-empty", desired.host, member=desired.label)


def _choose_first_voters(view: ClusterView, with_data: t.Sequence[Desired], needed: int) -> list[Desired]:
    """Return the members that start first, in the order of the inventory.

    A nearly empty WAL may belong to a disk that was lost and replaced. Its member must not vote before the members that
    know what was written. If exactly a quorum starts, every vote is needed, and the longest raft log wins the election.
    """
    with_entries = _without_nearly_empty(view, with_data)
    nearly_empty = [desired for desired in with_data if desired not in with_entries]
    nearly_empty.sort(key=lambda desired: view.observed[desired.host].process is None)
    first = [*with_entries, *nearly_empty[: max(needed - len(with_entries), 0)]]
    return [desired for desired in with_data if desired in first]


def _have_all_writes(view: ClusterView, with_data: t.Sequence[Desired], size: int) -> bool:
    """Return whether the other voters are too few to have acknowledged a write without these members.

    A voter that seems never to have started may have started unobserved, and then lost its disk.
    """
    return size - len(_without_nearly_empty(view, with_data)) < quorum(size)


def _make_first_start_steps(view: ClusterView, with_data: t.Sequence[Desired]) -> list[Step]:
    """Return the first starts of voters that were added but have never started.

    Usually this is the second member of a cluster: once it is added, the first member has no majority alone. Founding
    members and hosts that have finished joining are excluded, because they may have lost acknowledged writes that the
    other members do not have. Without a quorum, the last known member list may be too old to show their start.
    """
    states = {
        desired.host: view.bootstrap_settings(desired.host).get("ETCD_INITIAL_CLUSTER_STATE")
        for desired in view.desired
    }
    candidates = [
        desired
        for desired in view.desired
        if desired not in with_data
        and states[desired.host] != "new"
        and classify_host(view.observed[desired.host]) != "lost"
    ]
    members = find_last_member_list(view)
    if members is None:
        return [
            make_step(view, desired, "bootstrap", "was added but has never started")
            for desired in candidates
            if states[desired.host] == "existing"
        ]
    unstarted = match_members(view, _list_added_voters(members))
    return [
        make_first_start_step(view, desired, unstarted[desired.host], members)
        for desired in candidates
        if desired.host in unstarted
    ]


def _make_start_step(view: ClusterView, desired: Desired) -> Step:
    """Return the ``start`` step of a member with data."""
    observed = view.observed[desired.host]
    if has_kept_data(observed):
        reason = "has the member's data, but no configuration, and the cluster has no quorum"
    elif observed.process is None:
        reason = "is down, and the cluster has no quorum"
    elif view.needs_restart(desired):
        reason = f"{restart_reason(desired, observed)}, while the cluster has no quorum"
    else:
        reason = "is running and waits for quorum"
    return make_step(view, desired, "start", reason, member_id=observed.data.member_id)
