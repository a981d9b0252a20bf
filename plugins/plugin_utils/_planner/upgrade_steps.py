# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan upgrades over several minor versions: choose the release of each step, and make a plan for each step.

A run takes one step, observes all members again, and plans the rest. The plans of later steps are forecasts: they show
what is going to happen, and allow the run to refuse it before the first step. Each step that changes the minor version
begins with a snapshot, and so does an upgrade or a downgrade with only one step. The retention of these snapshots
begins at the end of the last step.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.errors import Problem
from ...module_utils._core.model import (
    Desired,
    Member,
    ObservedEndpoint,
    ObservedHost,
    ObservedProcess,
    Status,
    Versions,
)
from ...module_utils._core.unrequested_snapshots import BEFORE, Origin
from ...module_utils._core.version import Version
from .._desired.finding_note import FindingNote
from .._desired.releases.etcd_releases import RECOMMENDED_RELEASES, describe_serious_bugs, list_serious_bugs
from .hosts.matching import read_roster
from .hosts.removal_targets import with_removal_targets
from .member_options import format_remove_option
from .plan import BACKUP, CONVERGE, AbsentHost, Plan, PlanOptions, RemovalTargets, Turn, classify_host
from .planner import plan
from .refusals import PlanRefused, make_refusal, refusal_headline
from .snapshots.backup import can_take_snapshot, make_final_backup_turn
from .snapshots.version_snapshots import (
    append_retention_turn,
    find_host_of_last_attempt,
    list_turns_for_replaced_attempts,
)
from .step_options import BackupDestination, BackupOptions
from .upgrades.version_checks import begins_minor_change
from .upgrades.versions import VERSION_FLOORS
from .view import ClusterView

_NUMBER_WORDS = {2: "two", 3: "three", 4: "four", 5: "five"}


def list_intermediate_versions(
    oldest: Version, desired: Version, through: t.Iterable[Version] = ()
) -> tuple[Version, ...]:
    """Return the intermediate releases of an upgrade from ``oldest`` to ``desired``, without these two versions.

    :param through: releases to use instead of the recommended release of their minor version.
    """
    newest = {release[:2]: release for release in (*RECOMMENDED_RELEASES, *sorted(through))}
    versions = [oldest]
    while versions[-1][:2] < desired[:2]:
        present = versions[-1]
        line = (present.major, present.minor + 1)
        following = desired if line == desired[:2] else newest.get(line, desired)
        floor = VERSION_FLOORS.get(following.line, oldest)
        newer = newest.get(present[:2], present)
        versions.append(newer if present < floor <= newer else following)
    return tuple(versions[1:-1])


def plan_upgrade_steps(
    steps: t.Sequence[t.Sequence[Desired]],
    observed: t.Mapping[str, ObservedHost],
    absent: t.Sequence[AbsentHost],
    options: PlanOptions,
    rename: t.Callable[[Desired, str], Desired],
) -> Plan:
    """Return the plan for the first step of an upgrade, with forecasts of the later steps in ``Plan.later``.

    With a single step, the result is an ordinary plan. With ``options.again``, the later steps are checked but not
    returned.

    :param steps: the desired members at each step.
    :param rename: returns a desired member under another name.
    :raises PlanRefused: any of the steps is refused, or there are several steps and a listed member cannot be upgraded.
        The exception has the refusals of all steps that were planned.
    """
    if len(steps) == 1:
        only = plan(steps[0], observed, absent, options, rename)
        last = _prepend_backup(only, steps[0], observed, absent, options)
        last = _append_retention(last, steps[0], observed, options)
        if not options.again:
            return _with_known_bugs(last, steps, observed)
        is_last_step = _begins_minor_change(only, steps[0], observed, options)
        return _with_title(last, f"the last step: {_highest_version(steps[0])}") if is_last_step else last
    listed = listed_members(observed.values())
    view = ClusterView(tuple(steps[0]), observed, tuple(absent), options, members=listed, targets=options.targets)
    view = with_removal_targets(view)
    refusals = dict.fromkeys(_check_missing_members(view))
    plans: list[Plan] = []
    proxies: tuple[str, ...] = ()
    now = observed
    later_options = dataclasses.replace(options, remove=(), targets=RemovalTargets(), replace=(), again=True)
    for number, desired_hosts in enumerate(steps[:1] if refusals else steps):
        staying = [desired for desired in desired_hosts if desired.host not in view.targets.hosts]
        members, present, allowed = (staying, (), later_options) if number else (desired_hosts, absent, options)
        try:
            step_plan = plan(members, now, present, allowed, rename)
            if step_plan.kind == "cold-start" and _may_lack_members(now, present):
                return step_plan  # only the next plan has a member list, which the forecasts need
            proxies = proxies or step_plan.proxies
            if number + 1 < len(steps):
                step_plan = dataclasses.replace(step_plan, turns=tuple(filter(_changes_servers, step_plan.turns)))
            step_plan = _prepend_backup(step_plan, members, now, present, allowed)
            if number + 1 == len(steps):
                step_plan = _append_retention(step_plan, members, now, allowed, plans)
            plans.append(step_plan)
        except PlanRefused as refused:
            refusals.update(dict.fromkeys(refused.refusals))
        now = _forecast_observations([desired for desired in staying if desired.host not in proxies], now)
    if refusals:
        raise PlanRefused(refusal_headline(options.cluster, again=options.again), tuple(refusals))
    versions = list(map(_highest_version, steps))
    if options.again:
        return _with_title(plans[0], f"the next step: {', then '.join(versions)}")
    title = f"in {_NUMBER_WORDS.get(len(steps), len(steps))} steps: {', '.join(versions)}"
    first = dataclasses.replace(_with_title(plans[0], title), later=tuple(plans[1:]))
    return _with_known_bugs(first, steps, observed)


def _may_lack_members(observed: t.Mapping[str, ObservedHost], absent: t.Sequence[AbsentHost]) -> bool:
    """Return whether a host is absent, or the hosts' data lists a member whose data no observed host has."""
    stored_ids = {member_id for host in observed.values() for member_id in host.data.peer_urls}
    return bool(absent or stored_ids - {host.data.member_id for host in observed.values()})


def _with_known_bugs(
    first: Plan, steps: t.Sequence[t.Sequence[Desired]], observed: t.Mapping[str, ObservedHost]
) -> Plan:
    """Return the plan with a note for each new release that has known bugs. Findings cover the present releases."""
    started_hosts = _list_started_hosts(first, *first.later)
    new = {Version.parse(desired.version) for step in steps for desired in step if desired.host in started_hosts}
    present = {host.version for host in observed.values() if host.data.initialised}
    notes = [_note_all_bugs(version) for version in sorted(new - present) if list_serious_bugs(version)]
    return dataclasses.replace(first, finding_notes=(*first.finding_notes, *notes))


def _note_all_bugs(version: Version) -> FindingNote:
    further = "; ".join(bug.summary for bug in list_serious_bugs(version)[1:])
    text = describe_serious_bugs(version) + (f". Its other bugs: {further}" if further else "")
    return FindingNote("release-has-bugs", text)


def _list_started_hosts(*plans: Plan) -> set[str]:
    return {step.host for part in plans for turn in part.turns for step in turn.steps if step.starts}


def _highest_version(desired_hosts: t.Iterable[Desired]) -> str:
    """Return the highest desired version of these members."""
    return str(max(Version.parse(desired.version) for desired in desired_hosts))


def _with_title(step_plan: Plan, note: str) -> Plan:
    """Return the plan with ``note`` as the only note in its first line. Its other notes become warnings below."""
    return dataclasses.replace(step_plan, notes=(note,), warnings=(*step_plan.notes, *step_plan.warnings))


def _check_missing_members(view: ClusterView) -> t.Iterator[Problem]:
    """Yield a refusal for each listed member that is absent, drained or not in the inventory, and is not removed.

    This run cannot upgrade such a member. It would keep the cluster version from advancing, and the second step would
    fail.
    """
    for entry in read_roster(view).entries:
        if entry.member is None or entry.member.id in view.targets.member_ids:
            continue
        if entry.observed is None:
            reason = f"its host {entry.host} {entry.absence}" if entry.host else "it is not in the inventory"
        elif entry.observed.process is None and entry.observed.service.away:
            reason = "its machine is about to reboot"
        else:
            continue
        option = format_remove_option(view.options.remove, [entry.member.label])
        yield make_refusal("member-not-upgraded", entry.member.label, reason=reason, option=option)


def _changes_servers(turn: Turn) -> bool:
    """Return whether a turn does anything other than a backup.

    An intermediate step needs no final backup, because the next step begins with a backup.
    """
    return any(step.action != BACKUP for step in turn.steps)


def _begins_minor_change(
    step_plan: Plan, desired_hosts: t.Sequence[Desired], observed: t.Mapping[str, ObservedHost], options: PlanOptions
) -> bool:
    """Return whether a plan gives the first members another minor version. A restore moves the data aside instead."""
    view = ClusterView(tuple(desired_hosts), observed, (), options, targets=options.targets)
    return options.operation == CONVERGE and begins_minor_change(view, _list_started_hosts(step_plan))


def _prepend_backup(
    step_plan: Plan,
    desired_hosts: t.Sequence[Desired],
    observed: t.Mapping[str, ObservedHost],
    absent: t.Sequence[AbsentHost],
    options: PlanOptions,
) -> Plan:
    """Return the plan with a backup as its new first turn, if the plan begins a change of the minor version.

    :raises PlanRefused: no voter can take a snapshot.
    """
    if options.skip_version_snapshot or not _begins_minor_change(step_plan, desired_hosts, observed, options):
        return step_plan
    headline = refusal_headline(options.cluster, again=options.again)
    if not listed_members(observed.values(), with_quorum=True):
        if absent:  # these hosts have either begun the change, or keep it revertible
            return step_plan
        raise PlanRefused(headline, (make_refusal("version-change-needs-snapshot/no-quorum", options.cluster),))
    taken = plan(desired_hosts, observed, (), dataclasses.replace(options, operation=BACKUP)).turns[0].steps[0]
    if classify_host(observed[taken.host]) == "unmanaged":
        raise PlanRefused(headline, (make_refusal("version-change-needs-snapshot/unmanaged", options.cluster),))
    view = _view_remaining_members(step_plan, desired_hosts, observed, options)
    origin = Origin(BEFORE, _find_target(step_plan, desired_hosts, observed))
    previous_host = find_host_of_last_attempt(view, origin)
    host = previous_host if can_take_snapshot(view, previous_host) else taken.host
    writer = next(desired for desired in desired_hosts if desired.host == host)
    destination = BackupDestination(options.backup_dirs.get(host, ""), writer.config_dir, options.cluster)
    reason = "the minor version changes; etcd_skip_version_snapshot skips this turn"
    turn = Turn((dataclasses.replace(taken, host=host, options=BackupOptions(destination, origin)),), reason)
    turns = (turn, *list_turns_for_replaced_attempts(view), *step_plan.turns)
    if _needs_final_backup(step_plan, writer, observed[host]):
        turns += (make_final_backup_turn(writer, destination),)
    return dataclasses.replace(step_plan, turns=turns)


def _find_target(step_plan: Plan, desired_hosts: t.Sequence[Desired], observed: t.Mapping[str, ObservedHost]) -> str:
    """Return the minor version to which a plan changes members, given that it begins such a change."""
    started_hosts = _list_started_hosts(step_plan)
    return next(
        Version.parse(desired.version).line
        for desired in desired_hosts
        if desired.host in started_hosts and (present := observed[desired.host].version)
        if present.line != Version.parse(desired.version).line
    )


def _append_retention(
    last_plan: Plan,
    desired_hosts: t.Sequence[Desired],
    observed: t.Mapping[str, ObservedHost],
    options: PlanOptions,
    earlier_plans: t.Sequence[Plan] = (),
) -> Plan:
    """Return the plan with its turn for the snapshots of version changes. Without a quorum, all snapshots stay."""
    if options.operation != CONVERGE or not last_plan.has_kind(CONVERGE, "nothing"):
        return last_plan
    view = _view_remaining_members(last_plan, desired_hosts, observed, options)
    return append_retention_turn(view, last_plan, earlier_plans) if view.members else last_plan


def _view_remaining_members(
    step_plan: Plan, desired_hosts: t.Sequence[Desired], observed: t.Mapping[str, ObservedHost], options: PlanOptions
) -> ClusterView:
    """Return a view of the cluster that a plan was made for, without the hosts that have no member afterwards."""
    without_member = {*step_plan.proxies, *step_plan.targets.hosts}
    return ClusterView(
        tuple(desired for desired in desired_hosts if desired.host not in without_member),
        observed,
        (),
        options,
        cluster_id=step_plan.cluster_id,
        members=listed_members(observed.values(), with_quorum=True),
        targets=step_plan.targets,
    )


def _needs_final_backup(step_plan: Plan, writer: Desired, observed: ObservedHost) -> bool:
    """Return whether the snapshot before a downgrade would stay the newest backup of a member with a schedule.

    The desired release cannot restore that snapshot.
    """
    is_scheduled = observed.backup is not None and observed.backup.scheduled
    is_downgrade = observed.version is not None and observed.version[:2] > Version.parse(writer.version)[:2]
    has_final_backup = any(
        step.host == writer.host and step.action == BACKUP for turn in step_plan.turns for step in turn.steps
    )
    return is_scheduled and is_downgrade and writer.host in _list_started_hosts(step_plan) and not has_final_backup


def _forecast_observations(
    desired_hosts: t.Sequence[Desired], observed: t.Mapping[str, ObservedHost]
) -> dict[str, ObservedHost]:
    """Return the observations, by host, that are expected once all these members are healthy and run as desired."""
    ids = {desired.host: observed[desired.host].data.member_id or desired.host for desired in desired_hosts}
    members = tuple(
        Member(ids[desired.host], desired.name, desired.peer_urls, desired.client_urls) for desired in desired_hosts
    )
    cluster = next((host.data.cluster_id for host in observed.values() if host.data.cluster_id), "")
    forecast = dict(observed)
    for desired in desired_hosts:
        host, own = observed[desired.host], ids[desired.host]
        size = host.local.status.db_size if host.local is not None and host.local.status is not None else 0
        forecast[desired.host] = dataclasses.replace(
            host,
            service=dataclasses.replace(host.service, exists=True, enabled=desired.enabled, keeper=None),
            files=dataclasses.replace(
                host.files,
                environment=desired.environment,
                bootstrap=None,
                unit=desired.unit,
                release=desired.release,
                previous=False,
                unmanaged=False,
            ),
            data=dataclasses.replace(
                host.data,
                path=desired.data_dir,
                wal_path=desired.places.log,
                state="initialised",
                member_id=own,
                cluster_id=cluster,
                problem="",
                unused=False,
                # The previous step's raft snapshot covers these entries. Other v2 data stays, and can still be refused.
                v2_index=0,
                v2_reads=False,
                promotion_index=0,
                moves=(),
            ),
            process=ObservedProcess(0, f"{desired.release}/etcd", desired.environment, 0.0),
            local=ObservedEndpoint(
                desired.client_urls[0],
                healthy=True,
                versions=Versions(desired.version, f"{Version.parse(desired.version).line}.0"),
                status=Status(own, cluster, desired.version, db_size=size),
                members=members,
            ),
            listeners=(),
            untrusted={},
            unsafe_paths=(),
            releases=tuple(dataclasses.replace(release, trusted=True) for release in host.releases),
        )
    return forecast
