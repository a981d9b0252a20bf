# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the end of the snapshots that version changes take.

The retention of the snapshot before a change begins when a run finds or makes all members run the desired minor
version. A backup schedule deletes the expired snapshot. On a host without a schedule, a later run does.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.duration import parse_duration
from ....module_utils._core.unrequested_snapshots import BEFORE, Origin, UnrequestedSnapshot
from ....module_utils._core.version import Version
from ..hosts.matching import match_members
from ..plan import CONVERGE, Plan, Step, Turn
from ..step_options import BackupOptions, RetentionOptions
from ..upgrades.version_checks import find_agreed_versions
from ..view import ClusterView
from .own_snapshots import OwnSnapshots, find_own_snapshots, make_retention_step, name_snapshots

_TURN_REASON = "for the snapshots of version changes"


def find_host_of_last_attempt(view: ClusterView, origin: Origin) -> str:
    """Return the host with the snapshot of the last attempt at a step, or an empty string.

    Only a snapshot on that host replaces the earlier snapshot at once.
    """
    attempts = [
        (snapshot.age_seconds, host)
        for host, snapshots in find_own_snapshots(view).by_host.items()
        for snapshot in snapshots
        if snapshot.is_attempt and snapshot.origin == origin
    ]
    return min(attempts)[1] if attempts else ""


def list_turns_for_replaced_attempts(view: ClusterView) -> list[Turn]:
    """Return a list with the turn that deletes the snapshots that a later attempt on another host has replaced."""
    own = find_own_snapshots(view)
    replaced = {host: _select_replaced(own, host) for host in own.by_host}
    steps = tuple(
        make_retention_step(view, host, own.owners, _describe_deletion(snapshots, "replaced"), delete=snapshots)
        for host, snapshots in replaced.items()
        if snapshots
    )
    return [Turn(steps, _TURN_REASON)] if steps else []


def append_retention_turn(view: ClusterView, last_plan: Plan, earlier_plans: t.Sequence[Plan] = ()) -> Plan:
    """Return the plan with a final turn for the snapshots of version changes, if no change is unfinished afterwards.

    :param view: the cluster before ``last_plan``, with its member list.
    :param earlier_plans: the plans of the earlier steps of an upgrade, whose snapshots ``view`` does not show yet.
    """
    steps = [step for part in (*earlier_plans, last_plan) for turn in part.turns for step in turn.steps]
    writers = {step.host for step in steps if _takes_snapshot_before_change(step)}
    usages = (observed.internal.backup_usage for observed in view.observed.values())
    if not writers and not any(snapshot.origin.target for usage in usages for snapshot in usage.unrequested):
        return last_plan
    minor_version = _find_final_minor_version(view, last_plan)
    if not minor_version:
        return last_plan
    own, is_whole = find_own_snapshots(view), _are_all_members_observed(view)
    planned_names = {
        (step.host, name)
        for step in steps
        if isinstance(step.options, RetentionOptions)
        for name in step.options.delete
    }
    retention_steps = []
    for host, snapshots in own.by_host.items():
        replaced = _select_replaced(own, host)
        kept = [snapshot for snapshot in snapshots if snapshot.origin.target and snapshot not in replaced]
        pending = [snapshot for snapshot in kept if snapshot.retained_seconds is None]
        if is_whole:
            completes = bool(pending) or host in writers
        else:
            completes = bool(pending) and _proves_upgrade(view, minor_version, pending)
        replaced = [snapshot for snapshot in replaced if (host, snapshot.name) not in planned_names]
        retention_steps += _plan_host(view, host, own, kept, replaced, minor_version if completes else "")
    if not retention_steps:
        return last_plan
    turns = (*last_plan.turns, Turn(tuple(retention_steps), _TURN_REASON))
    return dataclasses.replace(last_plan, kind=CONVERGE, turns=turns)


def _plan_host(
    view: ClusterView,
    host: str,
    own: OwnSnapshots,
    kept: t.Sequence[UnrequestedSnapshot],
    replaced: t.Sequence[UnrequestedSnapshot],
    completed_version: str,
) -> list[Step]:
    """Return a list with the host's step, or an empty list if the host has nothing to do."""
    keep = view.options.backup_keeps.get(host, "")
    expired, doubtful = [], []
    for snapshot in kept if keep and _must_expire_snapshots(view, host) else ():
        if snapshot.retained_seconds is None:
            continue
        if snapshot.retained_seconds > parse_duration(keep):
            expired.append(snapshot)
        elif snapshot.retained_seconds + snapshot.doubtful_seconds > parse_duration(keep):
            doubtful.append(snapshot.name)
    reasons = [_describe_deletion(replaced, "replaced"), _describe_deletion(expired, "expired")]
    if completed_version:
        expiry = f"expires in {keep}" if keep else "may expire"
        reasons.append(f"all members run {completed_version}, so the snapshot before the change {expiry}")
    if doubtful:
        reasons.append(f"records the clock after a reboot, to tell the age of {name_snapshots(doubtful)}")
    reason = "; ".join(filter(None, reasons))
    if not reason:
        return []
    delete = (*replaced, *expired)
    return [make_retention_step(view, host, own.owners, reason, delete=delete, completed_version=completed_version)]


def _describe_deletion(snapshots: t.Sequence[UnrequestedSnapshot], state: str) -> str:
    return f"deletes the {state} {name_snapshots([snapshot.name for snapshot in snapshots])}" if snapshots else ""


def _takes_snapshot_before_change(step: Step) -> bool:
    return isinstance(step.options, BackupOptions) and step.options.origin.kind == BEFORE


def _must_expire_snapshots(view: ClusterView, host: str) -> bool:
    """Return whether this plan expires a host's snapshots, because no schedule does.

    A run that changes the minor version, or that has restored or started the cluster, leaves that to the next run.
    """
    versions = ((view.observed[desired.host].version, Version.parse(desired.version)) for desired in view.desired)
    changes_version = any(present is not None and present.line != wanted.line for present, wanted in versions)
    return view.observed[host].schedule is None and not (changes_version or view.options.again)


def _select_replaced(own: OwnSnapshots, host: str) -> list[UnrequestedSnapshot]:
    """Return the snapshots of attempts on a host that have a verified successor on any host.

    Different clocks have dated the snapshots, so their ages, the dates in their names and their revisions must agree.
    """
    verified = [each for snapshots in own.by_host.values() for each in snapshots if each.is_verified]

    def succeeds(later: UnrequestedSnapshot, attempt: UnrequestedSnapshot) -> bool:
        return (
            (later.owner, later.origin, later.minor_version) == (attempt.owner, attempt.origin, attempt.minor_version)
            and later.revision >= attempt.revision
            and later.age_seconds < attempt.age_seconds
            and later.name > attempt.name
        )

    return [each for each in own.by_host[host] if each.is_attempt and any(succeeds(later, each) for later in verified)]


def _find_final_minor_version(view: ClusterView, last_plan: Plan) -> str:
    """Return the minor version that all observed members run after the plan, or an empty string if there is none."""
    started_hosts = {step.host for turn in last_plan.turns for step in turn.steps if step.starts}
    versions = {Version.parse(desired.version).line for desired in view.desired}
    for desired in view.desired:
        if desired.host not in started_hosts:
            observed = view.observed[desired.host]
            versions.add(observed.version.line if observed.process and observed.version else "")
    return versions.pop() if len(versions) == 1 else ""


def _are_all_members_observed(view: ClusterView) -> bool:
    matched_ids = {member.id for member in match_members(view, view.known_members).values()}
    return all(member.id in (*matched_ids, *view.targets.member_ids) for member in view.known_members)


def _proves_upgrade(view: ClusterView, minor_version: str, pending: t.Iterable[UnrequestedSnapshot]) -> bool:
    """Return whether the cluster version proves that all members were upgraded to a version after these snapshots."""
    agreed = find_agreed_versions(view)
    if agreed.cluster is None or agreed.cluster.line != minor_version or agreed.target is not None:
        return False
    earlier_versions = (Version.parse_or_none(f"{snapshot.minor_version}.0") for snapshot in pending)
    return all(earlier is not None and earlier < agreed.cluster for earlier in earlier_versions)
