# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe the steps of a plan as planned changes, so that scripts need not parse the turns."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.choices import CONTAINER_ENGINES
from ...module_utils._core.model import Desired, ObservedHost
from .differences import PEER_URLS
from .plan import (
    BACKUP,
    CERTIFY,
    DEFRAGMENT,
    RESTORE,
    RESTORE_KEYS,
    RETENTION,
    SWITCHOVER,
    Plan,
    Step,
    StepAction,
    find_restart_changes,
)
from .planned_changes import PlannedChange
from .step_options import DefragmentOptions, DestroyOptions, StartAfterReconnecting

# The other actions change nothing by themselves, or start a server.
_ACTION_CODES: dict[StepAction, str] = {
    "stop": "server-stop",
    "sync_files": "server-files",
    CERTIFY: "certificates",
    BACKUP: "snapshot",
    RETENTION: "snapshot-retention",
    DEFRAGMENT: "defragment",
    RESTORE: "data-restore",
    RESTORE_KEYS: "keys-restore",
    SWITCHOVER: "switchover",
}


def list_step_changes(
    plan: Plan, desired: t.Iterable[Desired], observed: t.Mapping[str, ObservedHost]
) -> t.Iterator[PlannedChange]:
    """Yield the changes of all steps, including the steps that are forecast for an upgrade over several versions."""
    members = {member.host: member for member in desired}
    names = {member.id: member.label for member in listed_members(observed.values())}
    steps = [(step, turn.reason) for part in (plan, *plan.later) for turn in part.turns for step in turn.steps]
    for step, reason_of_turn in steps:
        member, hosts = members[step.host], (step.host,)
        differences = () if step.writes_first_configuration else step.changes
        description = "; ".join([step.reason or reason_of_turn, *map(str, differences)])
        if step.remove:
            yield PlannedChange("member-remove", f"member {names.get(step.remove, step.remove)}", hosts, step.reason)
        if step.decommission:
            yield PlannedChange("server-remove", f"member {member.name}", hosts, step.reason, warning=_warn_of(step))
        for code in _list_codes(step, member, observed[step.host]):
            change = PlannedChange(code, f"member {member.name}", hosts, description)
            if code == "server-restart" and _may_only_rename_image(member, observed[step.host]):
                change = dataclasses.replace(change, description=f"{description}; if the image differs", certain=False)
            yield change


def _list_codes(step: Step, desired: Desired, observed: ObservedHost) -> t.Iterator[str]:
    """Yield the codes of what a step does after its removals, in the order in which the step does it."""
    if step.add:
        yield "member-add"
    if step.move or isinstance(step.options, StartAfterReconnecting):
        yield "member-peer-url"
    if step.downgrade:
        yield "cluster-downgrade"
    if step.action in _ACTION_CODES and (step.action != "sync_files" or _syncs_files(step, observed)):
        yield _ACTION_CODES[step.action]
    if step.starts and (observed.process is None or step.decommission):
        yield "server-start"
    elif step.has_action("restart", RESTORE) or (step.starts and find_restart_changes(desired, observed)):
        yield "server-restart"
    elif step.starts and _syncs_files(step, observed):
        yield "server-files"  # the server already runs as desired, and the step waits for it
    if step.promote:
        yield "member-promote"
    if step.disarm or (isinstance(step.options, DefragmentOptions) and step.options.disarm):
        yield "alarm-disarm"


def _may_only_rename_image(desired: Desired, observed: ObservedHost) -> bool:
    """Return whether only the image's name changes. A container keeps running if the name leads to the same image."""
    return (
        desired.deployment in CONTAINER_ENGINES
        and (observed.files.unit or "").rstrip("\n") == desired.unit.rstrip("\n")
        and str(observed.version) == desired.version
        and [change.key for change in find_restart_changes(desired, observed)] == ["release"]
    )


def _syncs_files(step: Step, observed: ObservedHost) -> bool:
    """Return whether the step changes files, or removes the files that an interrupted run has left."""
    has_leftovers = observed.files.previous or observed.files.bootstrap is not None
    return has_leftovers or any(change.key != PEER_URLS for change in step.changes)


def _warn_of(step: Step) -> str:
    deletes = isinstance(step.options, DestroyOptions) and step.options.delete_data
    warning = (
        "The members' data is deleted instead of moved aside, and so are the snapshots of the default schedule and of "
        "version changes. Only another backup can bring the data back."
    )
    return warning if deletes else ""
