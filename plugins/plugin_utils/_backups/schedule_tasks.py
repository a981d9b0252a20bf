# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a host's schedule changes, whether the host installs restic, and what a requested backup expires."""

from __future__ import annotations

import typing as t

from ...module_utils._core.duration import format_duration, parse_duration
from ...module_utils._core.model import ObservedHost, ValidationError
from .._desired.backup import check_schedule, timer_options, wants_default_schedule
from .._desired.errors import make_validation_error
from .._desired.variables import MemberSpec
from .._planner.plan import BACKUP, RESTORE_KEYS, Step, StepAction

_RESTIC_ACTIONS: tuple[StepAction, ...] = ("bootstrap", BACKUP, "provide", RESTORE_KEYS)


def plan_schedule(
    spec: MemberSpec, observed: ObservedHost, steps: t.Sequence[Step], *, keeps_installed: bool = False
) -> dict[str, t.Any]:
    """Return the options of the task that writes or removes a member's schedule, or ``{}`` if the task is not needed.

    :param steps: the host's steps. A step that decommissions the server also removes its schedule.
    :param keeps_installed: whether a voter's installed schedule stays, because the variables are incomplete.
    """
    if _is_leaving(spec, steps):
        return {}
    options, installed = timer_options(vars(spec)), observed.schedule
    is_replaced = any(step.decommission for step in steps)
    if keeps_installed and installed is not None and not (spec.stands_by or is_replaced):
        return {}
    if not takes_backups(spec, observed):
        return {**options, "every": ""} if installed is not None else {}
    if any(directory.option == "backup_dir" for directory in observed.internal.nested_directories):
        return {}  # site refuses this directory, whereas a restore must finish
    is_current = installed is not None and installed.differences == ()
    return {} if is_current and not is_replaced else options


def choose_retention_options(spec: MemberSpec, cluster: t.Iterable[ObservedHost]) -> dict[str, t.Any]:
    """Return the options with which the module ``snapshot`` expires nothing that a schedule or the variable keeps.

    The run may lack the variables that the schedules were installed with. The schedules of all hosts count, because
    the members share their repository. The default schedule has a retention even if the variable is empty.
    """
    schedules = [observed.schedule for observed in cluster if observed.schedule is not None]
    if not schedules or not spec.backup_keep:
        return {"keep": spec.backup_keep}
    if not all(schedule.keep for schedule in schedules):  # backup.json is damaged, so the retention is unknown
        return {}
    return {
        "keep": format_duration(max(parse_duration(spec.backup_keep), *(schedule.keep for schedule in schedules))),
        "internal": {
            "schedule_every_seconds": min((each.every for each in schedules if not each.default), default=0),
            "has_default_schedule": any(schedule.default for schedule in schedules),
        },
    }


def must_install_restic(spec: MemberSpec, observed: ObservedHost, steps: t.Sequence[Step], *, schedules: bool) -> bool:
    """Return whether the host lacks restic, and needs it for one of its ``steps`` or for its schedule.

    :param schedules: whether the plan maintains the host's schedule.
    """
    is_scheduled = schedules and bool(spec.backup_every) and not spec.stands_by and not _is_leaving(spec, steps)
    is_needed = is_scheduled or any(step.action in _RESTIC_ACTIONS for step in steps)
    return bool(spec.backup_restic) and is_needed and not observed.has_restic


def takes_backups(spec: MemberSpec, observed: ObservedHost) -> bool:
    """Return whether a member is to have a schedule. A learner cannot verify snapshots, because it lists no members."""
    if wants_default_schedule(vars(spec)):
        return not spec.stands_by and not find_default_obstacle(spec, observed)
    return bool(spec.backup_every) and not spec.stands_by


def find_default_obstacle(spec: MemberSpec, observed: ObservedHost) -> str:
    """Return why the default schedule yields on a host that wants it, or an empty string."""
    options = timer_options(vars(spec))
    if any(check_schedule(options["every"], "", options["keep"], options["directory"])):
        return f"a timer cannot write to etcd_backup_dir ({spec.backup_dir!r})"
    if observed.backup is not None and observed.backup.foreign_units:
        return f"another tool has written {', '.join(observed.backup.foreign_units)}"
    if observed.schedule is not None:  # a directory that is temporarily unavailable must not end the schedule
        return ""
    if observed.backup is not None and observed.backup.problem:
        return f"{spec.backup_dir} is not available"
    return observed.internal.schedule_obstacle


def check_schedules(
    specs: t.Iterable[MemberSpec], observed: t.Mapping[str, ObservedHost]
) -> t.Iterator[ValidationError]:
    """Yield the errors in the hosts' schedules that only a run of ``site`` reports.

    A restore from a repository needs ``etcd_backup_restic`` even if the hosts are a drill that must never upload.
    """
    for spec in specs:
        backup, subject = observed[spec.host].backup, f"{spec.host}: etcd_backup_every"
        if spec.backup_every and backup is not None and backup.foreign_units:
            yield make_validation_error("etcd_backup_every/other-tool", subject, units=", ".join(backup.foreign_units))
        if not wants_default_schedule(vars(spec)):
            continue
        if spec.backup_restic:
            yield make_validation_error("etcd_backup_every/repository", subject)
        elif spec.shutdown_wait > 0 and spec.auth_user and find_default_obstacle(spec, observed[spec.host]):
            yield make_validation_error("etcd_shutdown_wait")


def _is_leaving(spec: MemberSpec, steps: t.Sequence[Step]) -> bool:
    """Return whether the host has no server after the plan, although it is in the inventory."""
    is_removed = spec.is_leaving or any(step.decommission for step in steps)
    return is_removed and not any(step.starts for step in steps)
