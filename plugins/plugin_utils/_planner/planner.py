# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compute the turns, or the refusals, for one cluster from its desired and its observed state.

This file composes the stages in the order in which they run. Each stage is a function that reads a frozen
``ClusterView`` and returns a narrower view, steps or messages. A stage that cannot continue raises ``PlanRefused``.
Every path ends in ``finish_plan``, which checks the starts of servers in a ``Draft`` and returns the ``Plan``.

The planner does no I/O and uses neither a clock nor randomness, so the same input gives the same plan.
``docs/guides/plan.md`` explains what each rule protects against.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.model import Desired, Member, ObservedHost
from .changes.connections import check_links, with_peer_checks
from .changes.downgrade import plan_downgrade_cancellation
from .changes.fence_record import check_left_behind_members_stay_fenced, with_merged_fence_record
from .changes.member_changes import find_member_changes
from .changes.membership_checks import check_foreign_cluster, check_learner_limit, mark_joins_if_unknown_members
from .changes.order import order_changes
from .changes.removals import find_removals, separate_leaving_hosts
from .changes.unmatched_members import UnmatchedMembers
from .checks.peer_tls import check_peer_trust, check_tls_transition
from .checks.preflight import (
    check_data,
    check_loopback_names,
    check_named_members,
    check_paths,
    check_servers_are_observable,
    check_service_names,
)
from .checks.voter_count import check_final_voter_count
from .draft import Draft
from .finish import finish_plan
from .hosts.cluster_identity import (
    choose_cluster_by_data,
    find_hosts_with_quorum,
    ignore_other_clusters,
    resolve_split_clusters,
    with_member_list,
)
from .hosts.kept_data import recognize_kept_data
from .hosts.matching import check_copies, match_members, read_roster
from .hosts.participants import ignore_unused_servers, leave_out_standbys, postpone_renames, select_proxies
from .hosts.removal_targets import with_removal_targets
from .left_behind_members import describe_problems
from .maintenance.alarms import plan_alarm_disarming
from .messages import Message, PlanNote, PlanWarning, raise_if_refused, select_refusals, warn_of_absent_hosts
from .pending_restore import check_completion
from .plan import (
    BACKUP,
    CONVERGE,
    DEFRAGMENT,
    DESTROY,
    RESTORE,
    SWITCHOVER,
    USAGE,
    AbsentHost,
    Operation,
    Plan,
    PlanOptions,
    Step,
    Turn,
    classify_host,
    find_restart_changes,
    has_kept_data,
    with_name,
)
from .snapshots.backup import append_version_backup, draft_backup
from .startup.lagging_members import admit_lagging_followers
from .text import plan_text, step_text
from .upgrades.version_checks import check_join_versions, check_version_changes, warn_of_removal_bug
from .view import ClusterView

__all__ = (
    "AbsentHost",
    "Plan",
    "PlanOptions",
    "Step",
    "Turn",
    "classify_host",
    "find_restart_changes",
    "plan",
    "plan_text",
    "step_text",
)

_AFTER_INTERRUPTED_FAILOVER = (
    "if you are repeating an interrupted failover, point the applications at the members in this data center."
)


def plan(
    desired: t.Sequence[Desired],
    observed: t.Mapping[str, ObservedHost],
    absent: t.Sequence[AbsentHost],
    options: PlanOptions,
    rename: t.Callable[[Desired, str], Desired] = with_name,
) -> Plan:
    """Return the plan that carries out ``options.operation`` on one cluster.

    :param observed: the observation of every desired host.
    :param absent: the hosts that could not be observed.
    :param rename: returns a desired member under another name.
    :raises PlanRefused: the desired state cannot be reached safely. The exception has the reasons and their remedies.
    """
    view = ClusterView(tuple(desired), observed, tuple(absent), options, targets=options.targets)
    raise_if_refused(view, check_service_names(view))
    messages: list[Message] = []
    if options.operation == CONVERGE:
        view, found = resolve_split_clusters(view)
        messages += found
    if options.operation in (CONVERGE, RESTORE):
        view, found = postpone_renames(view, rename)
        messages += found
    messages += check_named_members(view)
    raise_if_refused(view, messages)

    if options.operation == CONVERGE:
        return _plan_convergence(view, messages)
    if options.operation == RESTORE and options.failover_to:
        return _plan_failover(view, messages)
    if options.operation == RESTORE:
        view, found = leave_out_standbys(with_removal_targets(view))
        messages += [] if options.keys else found  # a restore of keys changes no member
    return finish_plan(_draft_operation(view), messages)


def _plan_convergence(view: ClusterView, earlier_messages: t.Sequence[Message]) -> Plan:
    """Plan the changes that bring the observed cluster to its desired state.

    :raises PlanRefused: a check fails, or servers may be healthy although they gave no member list.
    """
    replaced = {desired.host for desired in view.desired if desired.name in view.options.replace}
    kept = {host: observed for host, observed in view.observed.items() if host not in replaced}
    messages = [*earlier_messages, *map(PlanWarning, describe_problems(kept))]
    view = ignore_unused_servers(view)
    view = with_member_list(view)
    view, found = ignore_other_clusters(view, find_hosts_with_quorum(view))
    messages += found
    view = with_removal_targets(recognize_kept_data(view))

    raise_if_refused(view, check_loopback_names(view))
    messages += check_paths(view)
    raise_if_refused(view, messages)
    if view.members is not None:
        view, found = admit_lagging_followers(view, view.members)
        messages += found
    raise_if_refused(view, check_data(view, exempt={*replaced, *view.targets.hosts}))
    candidates = view.desired
    view, found = select_proxies(view)
    messages += found

    if view.members is not None:
        proxies = [desired for desired in candidates if desired.host in view.proxies]
        draft = _draft_with_quorum(view, view.members, proxies)
        return append_version_backup(draft.view, finish_plan(draft, messages))

    # Without a quorum no member is replaced or removed, so the data of the named members has to be usable, too.
    raise_if_refused(view, check_data(view))
    view, found = leave_out_standbys(view)
    messages += found
    if not view.desired:
        return finish_plan(Draft(view, "nothing"), messages)
    raise_if_refused(view, check_servers_are_observable(view))
    from .startup.bootstrap import draft_bootstrap  # imported late: most clusters have a quorum
    from .startup.cold_start import draft_cold_start

    draft = draft_bootstrap(view) or draft_cold_start(view)
    if draft.kind in ("bootstrap", "resume"):  # a cold start is planned again
        messages += check_final_voter_count(view, len(draft.view.desired))
    return finish_plan(draft, [*messages, *check_completion(draft.view)])


def _draft_with_quorum(view: ClusterView, members: t.Sequence[Member], proxies: t.Sequence[Desired]) -> Draft:
    """Draft the changes to a cluster that has a quorum, and therefore a reliable member list.

    :raises PlanRefused: a change is not safe, or no order of the changes keeps the quorum.
    """
    view, fence_record = with_merged_fence_record(view, proxies)
    messages = [*check_left_behind_members_stay_fenced(view, fence_record), *warn_of_removal_bug(view)]

    # Match hosts to members.
    _named_copies, refusals = check_copies(view, members)
    messages += refusals
    refused_hosts = {refusal.subject for refusal in select_refusals(messages)}
    listed = {host: member for host, member in match_members(view, members).items() if host not in refused_hosts}
    unmatched = UnmatchedMembers(view, read_roster(view.with_desired([*view.desired, *proxies])))
    view, leaving = separate_leaving_hosts(view)

    # Find out what each member needs, and whether that is safe.
    changes, found = find_member_changes(view, listed, skip=refused_hosts)
    messages += found
    joining = {step.host for step in changes.joins}
    staying = [desired for desired in view.desired if desired.host in listed and desired.host not in joining]
    version_paths, found = check_version_changes(view, staying, has_quorum=True)
    messages += found
    kept = [desired for desired in staying if has_kept_data(view.observed[desired.host])]
    if kept:
        from .startup.outdated_data import check_kept_disks_follow_quorum  # imported late: few runs have kept disks

        messages += check_kept_disks_follow_quorum(view, kept)
    messages += check_join_versions(view, joining | {desired.host for desired, _member in changes.unstarted})
    messages += check_tls_transition(view, staying, listed)
    messages += check_peer_trust(view, staying, listed)
    removals, found = find_removals(view, leaving, listed)
    changes += removals
    messages += found
    messages += check_learner_limit(view, listed, changes)
    messages += check_foreign_cluster(view, listed, unmatched, changes)
    changes = mark_joins_if_unknown_members(unmatched, changes)
    messages += unmatched.describe()
    messages += warn_of_absent_hosts(view)
    raise_if_refused(view, messages)

    # Put the changes into turns.
    turns, found = order_changes(view, listed, unmatched, changes)
    messages += found
    messages += check_links(view, turns, listed)
    raise_if_refused(view, messages)
    turns = with_peer_checks(view, turns, listed)
    turns, found = plan_alarm_disarming(view, turns, listed)
    messages += found
    turns, found = plan_downgrade_cancellation(view, turns, staying, listed)
    messages += found
    return Draft(view, CONVERGE if turns else "nothing", turns, messages, version_paths, fence_record=fence_record)


def _plan_failover(view: ClusterView, earlier_messages: t.Sequence[Message]) -> Plan:
    """Plan a failover, or the rest of an interrupted failover.

    :raises PlanRefused: the other data center is not lost, or the restore or the convergence is refused.
    """
    from .datacenters.failover import (  # imported late: few runs need it
        describe_unreached_hosts,
        draft_failover,
        has_all_votes,
        has_survivors_with_other_cluster_id,
        select_survivors,
    )
    from .snapshots.restore import CLIENT_ADVICE

    datacenter = view.options.failover_to
    view = with_removal_targets(with_member_list(view))
    survivors = select_survivors(view)
    if not has_all_votes(survivors):
        failover = finish_plan(draft_failover(view), [*earlier_messages, PlanNote(f"{datacenter} takes over")])
        return dataclasses.replace(failover, warnings=(*failover.warnings, *describe_unreached_hosts(view)))

    messages = [*earlier_messages, PlanNote(f"{datacenter} serves already")]
    if not view.options.again:
        messages.append(PlanWarning(f"{_AFTER_INTERRUPTED_FAILOVER} {CLIENT_ADVICE.rstrip('.')}"))
    if not has_survivors_with_other_cluster_id(survivors):
        return finish_plan(Draft(survivors, "nothing"), messages)
    # The hosts that the interrupted run did not reach join as new members.
    options = dataclasses.replace(view.options, operation=CONVERGE)
    return _plan_convergence(dataclasses.replace(survivors, options=options), messages)


def _draft_operation(view: ClusterView) -> Draft:
    """Draft the backup, defragmentation, destruction, restore, switchover or usage report that the options ask for.

    :raises PlanRefused: the hosts are in several clusters, or the operation is refused.
    """
    from .datacenters.switchover import draft_switchover  # imported late: a convergence needs none of these
    from .maintenance.defragment import draft_defragmentation
    from .maintenance.destroy import draft_destruction
    from .snapshots.keys import draft_key_restore, draft_usage
    from .snapshots.restore import draft_restore

    operation = view.options.operation
    if operation in (BACKUP, DEFRAGMENT, SWITCHOVER, USAGE) or view.options.keys:
        view = with_member_list(view)
    elif operation == RESTORE:
        view = choose_cluster_by_data(view, only_healthy=True)
    drafters: dict[Operation, t.Callable[[ClusterView], Draft]] = {
        BACKUP: draft_backup,
        DEFRAGMENT: draft_defragmentation,
        DESTROY: draft_destruction,
        RESTORE: draft_key_restore if view.options.keys else draft_restore,
        SWITCHOVER: draft_switchover,
        USAGE: draft_usage,
    }
    return drafters[operation](view)
