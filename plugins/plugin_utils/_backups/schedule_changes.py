# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the tasks for backups, and describe the changes of a schedule in the user's terms, with their consequences."""

from __future__ import annotations

import typing as t

from ...module_utils._core.backup_schedule import (
    DIRECTORY_OWNER,
    HOST_TOOL,
    LOGIN_PASSWORD,
    MASK,
    REPOSITORY,
    SECRETS_EXPOSED,
    STOPPED,
    ObservedSchedule,
    describe_schedule,
    variable_difference,
)
from ...module_utils._core.duration import format_duration
from ...module_utils._core.model import ObservedHost
from .._desired.backup import render_schedule_files, timer_environment, timer_options
from .._desired.variables import MemberSpec
from .._inputs.planned_cluster import HostTask, PlannedCluster
from .._planner.plan import CONVERGE, RESTORE, SWITCHOVER
from .._planner.planned_changes import PlannedChange
from .schedule_tasks import find_default_obstacle, must_install_restic, plan_schedule, takes_backups

_SUBJECT = "backups"
_LOCATION_VARIABLES = (REPOSITORY, "RESTIC_REPOSITORY_FILE")
_RESTIC_PASSWORD = "RESTIC_PASSWORD"


class _Difference(t.NamedTuple):
    """The fields of a ``PlannedChange`` that do not name the host."""

    code: str
    description: str
    warning: str = ""


def plan_restic(planned: PlannedCluster) -> t.Iterator[HostTask]:
    """Yield a task for each host that lacks restic, and needs it for one of its steps or for its schedule."""
    for spec, observed, host in planned.list_hosts():
        schedules = planned.cluster.operation == CONVERGE and spec.host in host.members
        if must_install_restic(spec, observed, host.own_steps, schedules=schedules):
            yield HostTask(spec.host, {}, (_make_restic_change(spec.host),), ("install restic on {}",))


def forecast_restic(planned: PlannedCluster) -> t.Iterator[PlannedChange]:
    """Yield the installations of restic for the schedules of the next round."""
    for spec in _list_hosts_of_next_round(planned):
        if must_install_restic(spec, planned.cluster.observed[spec.host], (), schedules=True):
            yield _make_restic_change(spec.host)


def _make_restic_change(host: str) -> PlannedChange:
    return PlannedChange("restic-install", "restic", (host,), "", verb="install")


def plan_schedules(planned: PlannedCluster) -> t.Iterator[HostTask]:
    """Yield a task for each member whose schedule must be written or removed."""
    members = [(spec, observed, host) for spec, observed, host in planned.list_hosts() if spec.host in host.members]
    schedules = {
        spec.host: plan_schedule(spec, observed, host.own_steps, keeps_installed=planned.cluster.has_unread_variables)
        for spec, observed, host in members
    }
    changing = [spec for spec, _observed, _host in members if schedules[spec.host]]
    changes = list(_list_schedule_changes(planned, changing))
    required_by_users = (host for task in planned.tasks.get("manage_users", ()) for host in task.required_hosts)
    password_hosts = tuple(dict.fromkeys([*(first.host for first in planned.staying[:1]), *required_by_users]))
    for spec in changing:
        options = schedules[spec.host]
        phrase = f"{'update' if options['every'] else 'remove'} the backup schedule on {{}}"
        # If setting a new password fails, the timers must keep the previous password.
        required_hosts = password_hosts if spec.auth_new_password else ()
        own_changes = tuple(change for change in changes if spec.host in change.hosts)
        yield HostTask(spec.host, options, own_changes, (phrase,), required_hosts)


def can_schedule_with_start(planned: PlannedCluster) -> bool:
    """Return whether the module ``server`` can install the schedules of a new cluster once their members are healthy.

    A schedule with a login must wait for the users, and a schedule with a repository needs a test of that repository.
    """
    if planned.plan.kind != "bootstrap" or planned.has_remaining_steps:
        return False
    has_secrets = any(spec.auth_user or spec.backup_restic for spec in planned.cluster.specs)
    return not has_secrets and all(task.options["every"] for task in planned.tasks["schedule_backups"])


def forecast_schedule_changes(planned: PlannedCluster) -> t.Iterator[PlannedChange]:
    """Yield the changes of the schedules in the next round."""
    cluster = planned.cluster
    changing = [
        spec
        for spec in _list_hosts_of_next_round(planned)
        if plan_schedule(spec, cluster.observed[spec.host], (), keeps_installed=cluster.has_unread_variables)
    ]
    return _list_schedule_changes(planned, changing)


def _list_hosts_of_next_round(planned: PlannedCluster) -> list[MemberSpec]:
    """Return the members whose backups a restore or a switchover leaves to its next round.

    A failover leaves the lost data center alone.
    """
    cluster = planned.cluster
    if cluster.operation not in (RESTORE, SWITCHOVER) or not planned.has_remaining_steps:
        return []
    members = (spec for spec in cluster.specs if spec.host not in planned.plan.proxies)
    return [spec for spec in members if not (cluster.fails_over and spec.stands_by)]


def _list_schedule_changes(planned: PlannedCluster, changing: t.Sequence[MemberSpec]) -> t.Iterator[PlannedChange]:
    """Yield at least one change for each of the hosts whose schedules are written or removed."""
    observed = planned.cluster.observed
    expiring = _count_expiring_snapshots(changing, observed)
    replaced = {step.host for turn in planned.plan.turns for step in turn.steps if step.decommission}
    for spec in changing:
        installed = observed[spec.host].schedule
        if installed is None:
            differences = [_describe_start(spec)]
        elif not takes_backups(spec, observed[spec.host]):
            differences = [_describe_end(spec, observed[spec.host], installed)]
        else:
            differences = _describe_update(spec, installed, expiring, is_replaced=spec.host in replaced)
        for code, description, warning in differences:
            yield PlannedChange(code, _SUBJECT, (spec.host,), description, warning=warning)


def _describe_desired_schedule(spec: MemberSpec) -> ObservedSchedule:
    """Return the settings that an observation would show after the host's schedule is written."""
    environment = timer_environment(spec.backup_restic, spec.auth_user, spec.auth_new_password or spec.auth_password)
    return describe_schedule(render_schedule_files({**timer_options(vars(spec)), "environment": environment}))


def _count_expiring_snapshots(specs: t.Iterable[MemberSpec], observed: t.Mapping[str, ObservedHost]) -> str:
    """Return how many snapshots a shorter retention deletes on the hosts, such as ``3 snapshots``."""
    counts = []
    for spec in specs:
        installed = observed[spec.host].schedule
        if installed is None or not takes_backups(spec, observed[spec.host]):
            continue
        if _describe_desired_schedule(spec).keep < installed.keep:
            counts.append(installed.expiring)
    total = sum(filter(None, counts))
    if None in counts and not total:
        return "an unknown number of snapshots"
    return f"{'at least ' if None in counts else ''}{total} snapshot{'' if total == 1 else 's'}"


def _summarize(schedule: ObservedSchedule) -> str:
    """Describe a whole schedule, such as ``every 1h, kept for 7d in /var/backups/etcd, without a WAL archive``."""
    if schedule.default:
        return f"the default of one snapshot a day, kept for {format_duration(schedule.keep)} in {schedule.directory}"
    repository = _name_repository(schedule)
    places = f"{schedule.directory} and in {repository}" if repository else schedule.directory
    archive = (
        f"WAL archived every {format_duration(schedule.log_every)}" if schedule.log_every else "without a WAL archive"
    )
    return f"every {format_duration(schedule.every)}, kept for {format_duration(schedule.keep)} in {places}, {archive}"


def _describe_start(spec: MemberSpec) -> _Difference:
    desired = _describe_desired_schedule(spec)
    description = f"start, {_summarize(desired)}"
    if LOGIN_PASSWORD in desired.variables:
        description += f"; the password of {spec.auth_user} is stored in {_environment_path(spec)}"
    return _Difference("backups-start", description)


def _describe_end(spec: MemberSpec, observed: ObservedHost, installed: ObservedSchedule) -> _Difference:
    if spec.stands_by and spec.backup_every != "":
        return _Difference("backups-end", "end, because a standby member takes no backups")
    cause = find_default_obstacle(spec, observed) if spec.backup_every is None else ""
    warning = f"Scheduled backups end, because {cause or 'etcd_backup_every is off'}. The existing backups are kept."
    secrets = _list_secrets(installed, installed.variables)
    if secrets:
        warning = f"{warning} {_warn_about_removal(spec, secrets, drops_repository=True)}"
    return _Difference("backups-end", f"end (were {_summarize(installed)})" if installed.every else "end", warning)


def _describe_update(
    spec: MemberSpec, installed: ObservedSchedule, expiring: str, *, is_replaced: bool
) -> list[_Difference]:
    """Describe how an installed schedule changes. The result is never empty.

    :param expiring: the result of ``_count_expiring_snapshots``.
    :param is_replaced: whether the host's server is decommissioned first, which removes the schedule.
    """
    desired, found = _describe_desired_schedule(spec), installed.differences or ()
    if not installed.every:  # backup.json is missing or damaged, so the previous settings are unknown
        differences = [_describe_start(spec)]
    else:
        differences = [
            *_compare_kinds(installed, desired),
            *_compare_times(installed, desired, expiring),
            *_compare_places(installed, desired),
        ]
    differences += _compare_repositories(installed, desired)
    differences += _compare_variables(spec, installed, desired)
    if DIRECTORY_OWNER in found:
        differences.append(_Difference("backup-directory", f"{desired.directory} becomes writable by root only"))
    if SECRETS_EXPOSED in found:
        differences.append(
            _Difference("backup-units", "backup.env, which has the passwords, becomes readable by root only")
        )
    if is_replaced:
        differences.append(_Difference("backup-units", "the units will be installed again for the new server"))
    elif STOPPED in found:
        differences.append(_Difference("backup-units", "the units will be repaired, enabled and started"))
    elif HOST_TOOL in found:
        differences.append(_Difference("backup-units", "are updated to this release of the collection"))
    return differences or [
        _Difference("backup-units", "the units and their files will be written again, with the same settings")
    ]


def _compare_kinds(before: ObservedSchedule, after: ObservedSchedule) -> t.Iterator[_Difference]:
    """Yield the change from an explicit schedule to the default schedule, or back."""
    if after.default and not before.default:
        warning = (
            "The default schedule applies, because etcd_backup_every is not set. It expires only its own snapshots, so "
            f"the existing backups stay in {before.directory} until you delete them."
        )
        yield _Difference("backup-interval", "the default schedule replaces the inventory's schedule", warning)
    elif before.default and not after.default:
        description = "the inventory's schedule replaces the default, and expires all snapshots of the cluster"
        yield _Difference("backup-interval", description)


def _compare_times(before: ObservedSchedule, after: ObservedSchedule, expiring: str) -> t.Iterator[_Difference]:
    """Yield the changes of the interval, the retention and the WAL archive."""
    if before.every != after.every:
        yield _Difference(
            "backup-interval", f"a snapshot every {format_duration(after.every)} (was {format_duration(before.every)})"
        )
    if before.keep != after.keep:
        keep = format_duration(after.keep)
        description = f"kept for {keep} (was {format_duration(before.keep)})"
        warning = _warn_about_retention(before, after, expiring) if after.keep < before.keep else ""
        yield _Difference("backup-retention", description, warning)
    if before.log_every and not after.log_every:
        warning = "WAL archiving ends, so point-in-time recovery cannot restore later writes. Only snapshots remain."
        yield _Difference("wal-archive", f"WAL archiving ends (was every {format_duration(before.log_every)})", warning)
    elif before.log_every != after.log_every:
        previous = format_duration(before.log_every) if before.log_every else "off"
        yield _Difference("wal-archive", f"WAL archived every {format_duration(after.log_every)} (was {previous})")


def _warn_about_retention(before: ObservedSchedule, after: ObservedSchedule, expiring: str) -> str:
    """Say what a shorter retention deletes. The default schedule deletes only the snapshots that it has taken."""
    keep = format_duration(after.keep)
    if after.default:
        return (
            f"The shorter retention will delete the daily snapshots that are older than {keep}."
            if before.default
            else ""
        )
    also = " and in the repository" if _name_repository(after) else ""
    return (
        f"The shorter retention will delete the backups that are older than {keep} on the hosts{also}. "
        f"On the hosts, that is now {expiring}."
    )


def _compare_places(before: ObservedSchedule, after: ObservedSchedule) -> t.Iterator[_Difference]:
    """Yield the changes of the backup directory, the metrics directory and the cluster's name."""
    if before.directory != after.directory:
        warning = (
            f"The backups in {before.directory} are not moved. Restores no longer find them, and they do not expire."
        )
        is_respelled = before.directory.rstrip("/") == after.directory.rstrip("/")
        description = f"written to {after.directory} (was {before.directory})"
        yield _Difference("backup-directory", description, "" if is_respelled else warning)
    if before.metrics_dir and not after.metrics_dir:
        warning = "The backup metrics are removed, so no alert reports failed or overdue backups."
        yield _Difference("backup-metrics", f"no metrics are written (were in {before.metrics_dir})", warning)
    elif before.metrics_dir != after.metrics_dir:
        yield _Difference(
            "backup-metrics", f"metrics written to {after.metrics_dir} (was {before.metrics_dir or 'off'})"
        )
    if before.cluster != after.cluster:
        yield _Difference("backup-name", f"stored under the cluster name {after.cluster} (was {before.cluster})")


def _compare_repositories(before: ObservedSchedule, after: ObservedSchedule) -> t.Iterator[_Difference]:
    """Yield the change of the repository's location, if there is such a change."""
    old, new = _name_repository(before), _name_repository(after)
    if old and not new:
        warning = f"Backups are no longer stored in {old}, so the loss of all members would lose the new backups too."
        yield _Difference("backup-repository", f"no longer stored in {old}", warning)
    elif new and not old:
        yield _Difference("backup-repository", f"also stored in {new}")
    elif old != new:
        warning = f"The backups in {old} are not moved. Restores no longer find them, and they do not expire."
        yield _Difference("backup-repository", f"stored in {new} (was {old})", warning)
    elif variable_difference(REPOSITORY) in (before.differences or ()):
        yield _Difference("backup-credentials", f"the hidden part of {REPOSITORY} changes")


def _compare_variables(spec: MemberSpec, before: ObservedSchedule, after: ObservedSchedule) -> t.Iterator[_Difference]:
    """Yield the changes of the variables in ``backup.env``, except for the repository's location."""
    old, new = (
        {name: value for name, value in schedule.variables.items() if name not in _LOCATION_VARIABLES}
        for schedule in (before, after)
    )
    added = [name if value == MASK else f"{name}={value}" for name, value in new.items() if name not in old]
    if added:
        yield _Difference("backup-credentials", f"backup.env gets {', '.join(added)}")
    for name in old:
        if name in new and variable_difference(name) in (before.differences or ()):
            warning = (
                f"The restic password in {_environment_path(spec)} is overwritten. This does not change the "
                "repository's password: keep the previous password for as long as a repository needs it."
            )
            description = f"{name} changes" if new[name] == MASK else f"{name} becomes {new[name]} (was {old[name]})"
            yield _Difference("backup-credentials", description, warning if name == _RESTIC_PASSWORD else "")
    removed = [name for name in old if name not in new]
    if removed:
        secrets = _list_secrets(before, removed)
        warning = _warn_about_removal(spec, secrets, drops_repository=not _name_repository(after))
        if LOGIN_PASSWORD in removed:
            warning += " Without a login, backups fail while authentication is on."
        yield _Difference("backup-credentials", f"backup.env loses {', '.join(removed)}", warning)


def _list_secrets(schedule: ObservedSchedule, names: t.Iterable[str]) -> list[str]:
    """Return the variables among ``names`` whose values in the schedule are secret, at least in part."""
    return [name for name in names if MASK in schedule.variables[name]]


def _warn_about_removal(spec: MemberSpec, secrets: t.Sequence[str], *, drops_repository: bool) -> str:
    """Say what happens to the secrets that leave ``backup.env``. The host keeps those of a dropped repository."""
    path = _environment_path(spec)
    kept = [name for name in secrets if drops_repository and name != LOGIN_PASSWORD]
    deleted = [name for name in secrets if name not in kept]
    sentences = [f"These credentials move to {path}.removed-TIME: {', '.join(kept)}."] if kept else []
    if deleted:
        sentences.append(f"Stored credentials are deleted from {path}: {', '.join(deleted)}.")
    if _RESTIC_PASSWORD in deleted:
        sentences.append("Without another copy of the restic password, nobody can read the repository.")
    return " ".join(sentences)


def _environment_path(spec: MemberSpec) -> str:
    return f"{spec.config_dir.rstrip('/')}/backup.env"


def _name_repository(schedule: ObservedSchedule) -> str:
    """Return a phrase for the schedule's restic repository, or an empty string if the schedule has no repository."""
    location, file = (schedule.variables.get(name) for name in _LOCATION_VARIABLES)
    if location:
        return f"the repository {location}"
    return f"the repository that {file} names" if file else ""
