# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe the steps of a plan as planned changes, so that scripts need not parse the turns."""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import ObservedHost
from .plan import BACKUP, CERTIFY, DEFRAGMENT, RESTORE, RESTORE_KEYS, SWITCHOVER, Plan, Step
from .planned_changes import PlannedChange

# The other actions change nothing by themselves, or only through the step's further parts.
_ACTION_CODES = {
    "bootstrap": "server-start",
    "join": "server-start",
    "start": "server-start",
    "restart": "server-restart",
    "stop": "server-stop",
    "sync_files": "server-files",
    CERTIFY: "certificates",
    BACKUP: "snapshot",
    DEFRAGMENT: "defragment",
    RESTORE: "data-restore",
    RESTORE_KEYS: "keys-restore",
    SWITCHOVER: "switchover",
}


def list_step_changes(plan: Plan, observed: t.Mapping[str, ObservedHost]) -> t.Iterator[PlannedChange]:
    """Yield the changes of all steps, including the steps that are forecast for an upgrade over several versions."""
    for part in (plan, *plan.later):
        for turn in part.turns:
            for step in turn.steps:
                for code in _list_codes(step, observed[step.host]):
                    yield PlannedChange(code, "server", (step.host,), _describe(step))


def _list_codes(step: Step, observed: ObservedHost) -> t.Iterator[str]:
    """Yield the code of each part of a step, in the order in which the step carries out its parts."""
    if step.remove:
        yield "member-remove"
    if step.decommission:
        yield "server-remove"
    if step.add:
        yield "member-add"
    if step.move:
        yield "member-peer-url"
    if step.downgrade:
        yield "cluster-downgrade"
    if step.action == "start" and observed.process is not None:
        yield "server-restart"
    elif step.action in _ACTION_CODES:
        yield _ACTION_CODES[step.action]
    if step.promote:
        yield "member-promote"
    if step.disarm:
        yield "alarm-disarm"


def _describe(step: Step) -> str:
    differences = () if step.starts_new_member else step.changes
    return "; ".join([step.reason, *map(str, differences)])
