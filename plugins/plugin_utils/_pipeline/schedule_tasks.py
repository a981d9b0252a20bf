# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a host's backup schedule must be written or removed, and whether the host must install restic."""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import ObservedHost
from .._desired.backup import timer_options
from .._desired.variables import MemberSpec
from .._planner.plan import BACKUP, RESTORE_KEYS, Step

_RESTIC_ACTIONS = ("bootstrap", BACKUP, "provide", RESTORE_KEYS)


def plan_schedule(spec: MemberSpec, observed: ObservedHost, steps: t.Sequence[Step]) -> dict[str, t.Any]:
    """Return the options of the task that writes or removes a member's schedule, or ``{}`` if the task is not needed.

    :param steps: the host's steps. A step that decommissions the server also removes its schedule.
    """
    if _is_leaving(spec, steps):
        return {}
    options, installed = timer_options(vars(spec)), observed.schedule
    if not takes_backups(spec):
        return {**options, "every": ""} if installed is not None else {}
    is_current = installed is not None and installed.differences == ()
    return {} if is_current and not any(step.decommission for step in steps) else options


def must_install_restic(spec: MemberSpec, observed: ObservedHost, steps: t.Sequence[Step], *, schedules: bool) -> bool:
    """Return whether the host lacks restic, and needs it for one of its ``steps`` or for its schedule.

    :param schedules: whether the plan maintains the host's schedule.
    """
    is_scheduled = schedules and takes_backups(spec) and not _is_leaving(spec, steps)
    is_needed = is_scheduled or any(step.action in _RESTIC_ACTIONS for step in steps)
    return bool(spec.backup_restic) and is_needed and not observed.has_restic


def takes_backups(spec: MemberSpec) -> bool:
    """Return whether a member is to have a schedule. A learner cannot verify snapshots, because it lists no members."""
    return bool(spec.backup_every) and not spec.stands_by


def _is_leaving(spec: MemberSpec, steps: t.Sequence[Step]) -> bool:
    """Return whether the host has no server after the plan, although it is in the inventory."""
    is_removed = spec.is_leaving or any(step.decommission for step in steps)
    return is_removed and not any(step.starts for step in steps)
