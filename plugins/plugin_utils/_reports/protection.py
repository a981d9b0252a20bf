# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report the findings about protection in a run of ``site``, and decide whether a status needs attention."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import typing as t

from ...module_utils._core.duration import parse_duration
from ...module_utils._core.errors import Problem
from ...module_utils._core.model import ObservedHost
from .._ansible.hosts import PlayHost
from .._backups.schedule_tasks import find_default_obstacle, takes_backups
from .._desired.backup import timer_options, wants_default_schedule
from .._desired.parse import is_off
from .._desired.variables import MemberSpec
from .._planner.finding_kinds import list_performance_codes, sort_by_urgency
from .findings import backup_space
from .findings.diagnosis import NotChecked
from .findings.planned_remedies import PlannedRemedies
from .status.collect import CaAccess, build_status, group_selected_clusters
from .status.status import ClusterStatus


class Protection(t.NamedTuple):
    """The findings about the protection of one cluster, what could not be checked, and notes about its backups."""

    cluster: str
    findings: tuple[Problem, ...] = ()
    not_checked: tuple[NotChecked, ...] = ()
    notes: tuple[str, ...] = ()


def list_protection_findings(status: ClusterStatus) -> tuple[Problem, ...]:
    """Return the findings that are about protection, and that the user has not accepted."""
    return tuple(found for found in status.findings if found.code not in list_performance_codes())


def assess_clusters(hosts: t.Sequence[PlayHost], variables: t.Mapping[str, t.Any], cas: CaAccess) -> list[Protection]:
    """Return the protection of each cluster in the play, from the same code as its status."""
    reports = []
    for name, members in group_selected_clusters(hosts, variables).items():
        try:
            status = build_status(name, members, variables, cas)
            forecasts = _forecast_desired_schedules(members)
        except Exception as error:  # noqa: BLE001 - a report must not keep a run from repairing the cluster
            reports.append(Protection(name, not_checked=(NotChecked("all findings", f"of an error: {error!r}"),)))
        else:
            present = (found for found in list_protection_findings(status) if found.code != backup_space.CODE)
            findings = sort_by_urgency([*present, *backup_space.diagnose_forecasts(forecasts)])
            notes = (*backup_space.note_early_deletions(forecasts), *_note_missing_defaults(members))
            reports.append(Protection(name, findings, status.not_checked, notes))
    return reports


def _list_staying_members(members: t.Sequence[PlayHost]) -> t.Iterator[tuple[MemberSpec, ObservedHost]]:
    """Yield the spec and the observation of each observed host that is to have a member."""
    for member in members:
        spec, observed = member.parsed_spec[0], member.observed
        if spec is not None and observed is not None and not spec.is_leaving and not observed.proxy:
            yield spec, observed


def _note_missing_defaults(members: t.Sequence[PlayHost]) -> t.Iterator[str]:
    """Yield a note for each reason why the default schedule yields on some members."""
    names_by_obstacle = collections.defaultdict(list)
    for spec, observed in _list_staying_members(members):
        wants_default = wants_default_schedule(vars(spec)) and not spec.stands_by
        if wants_default and (obstacle := find_default_obstacle(spec, observed)):
            names_by_obstacle[obstacle].append(spec.name)
    for obstacle, names in names_by_obstacle.items():
        advice = "to hide this note, set etcd_backup_every to off"
        yield f"no daily snapshot is scheduled on {', '.join(names)}, because {obstacle}; {advice}"


def _forecast_desired_schedules(members: t.Sequence[PlayHost]) -> list[backup_space.Forecast]:
    """Return the forecasts for the schedule in the inventory, which the run installs, unless the user accepts them."""
    hosts, accepting = [], set()
    for spec, observed in _list_staying_members(members):
        if not takes_backups(spec, observed):
            continue
        options = timer_options(vars(spec))
        with contextlib.suppress(ValueError):  # the plan reports invalid durations
            hosts.append(
                backup_space.ScheduledHost(
                    spec.name,
                    observed,
                    parse_duration(options["every"]),
                    parse_duration(options["keep"]),
                    archives_wal=not is_off(options["log_every"]),
                    has_repository=bool(spec.backup_every and spec.backup_restic),
                    is_default=not spec.backup_every,
                )
            )
        if backup_space.CODE in spec.accepted_findings:
            accepting.add(spec.name)
    forecasts = backup_space.forecast_schedules(hosts, sum(member.observed is None for member in members))
    return [forecast for forecast in forecasts if forecast.host.name not in accepting]


def format_protection(report: Protection, remedies: PlannedRemedies) -> str:
    """Format the lines that follow the plans, or return an empty string if there is nothing to report.

    :param remedies: what the plan does and notes, which the lines do not repeat.
    """
    lines = [str(found) for found in report.findings if not (remedies.notes(found) or remedies.covers(found))]
    lines += [f"not checked: {check}" for check in report.not_checked if not _is_moot(check, remedies)]
    lines += [f"note: {note}" for note in report.notes]
    title = f"cluster {report.cluster}: findings" + (" before the changes of this run" if remedies.changes else "")
    return "\n  ".join([title, *lines]) if lines else ""


def _is_moot(check: NotChecked, remedies: PlannedRemedies) -> bool:
    """Return whether a missing check is only about members that the plan removes."""
    return bool(check.members) and all(map(remedies.removes, check.members))


def encode_protection(reports: t.Iterable[Protection]) -> dict[str, list[dict[str, str]]]:
    """Return the keys ``findings`` and ``not_checked`` for the result of a plan and for the outcome file."""
    encoded: dict[str, list[dict[str, str]]] = {"findings": [], "not_checked": []}
    for report in reports:
        encoded["findings"] += [{"cluster": report.cluster, **dataclasses.asdict(found)} for found in report.findings]
        encoded["not_checked"] += [
            {"cluster": report.cluster, "description": str(check)} for check in report.not_checked
        ]
    return encoded


def describe_failure(statuses: t.Iterable[ClusterStatus]) -> str:
    """Return why ``etcd_status_fail`` fails the playbook, or an empty string if all clusters are in order."""
    reasons = {status.name: [*_list_health_problems(status), *_list_codes(status)] for status in statuses}
    return " ".join(f"The cluster {name} needs attention: {', '.join(own)}." for name, own in reasons.items() if own)


def _list_codes(status: ClusterStatus) -> list[str]:
    return list(dict.fromkeys(found.code for found in list_protection_findings(status)))


def _list_health_problems(status: ClusterStatus) -> t.Iterator[str]:
    """Yield what keeps a cluster from being known to be healthy."""
    if status.parts:
        yield "its hosts are in several clusters"
    elif status.has_no_data:
        yield "no host has data"
    elif not status.quorum:
        yield "no quorum" if status.quorum is False else "the quorum is unknown"
    yield from (f"the alarm {alarm}" for alarm in status.alarms)
    for row in status.rows:
        if not row.healthy and row.role not in ("proxy", "none"):
            yield f"{row.name} is not known to be healthy"
