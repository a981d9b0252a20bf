# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Format plans for the terminal."""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import Desired
from ...module_utils._core.text import format_table
from .._desired.finding_note import FindingNote
from .plan import CONVERGE, Plan, PlanKind, Step, StepAction, Turn
from .planned_changes import PlannedChange
from .titles import join_phrases, step_phrase

_TITLES: dict[PlanKind, str] = {
    CONVERGE: "planned changes",
    "bootstrap": "bootstrap a new cluster",
    "resume": "resume the bootstrap",
}
_ACTION_LABELS: dict[StepAction, str] = {
    "bootstrap": "first start",
    "certify": "new certificates",
    "sync_files": "sync files",
}


def plan_text(
    plan: Plan,
    warnings: t.Sequence[str | FindingNote] = (),
    changes: t.Sequence[PlannedChange] = (),
    *,
    diff: bool = False,
    continues: bool = False,
) -> str:
    """Format a plan: a title with its notes, the ``warnings``, the ``changes`` besides the turns, and each turn.

    The changes of a first start are only shown with ``diff``. ``plan.warnings`` and ``plan.finding_notes`` are only
    shown if the caller passes them in ``warnings``.

    :param continues: whether the run has already changed the cluster.
    """
    idle = "nothing more to do" if continues else "nothing to do"
    kind: PlanKind = plan.kind if plan.turns else CONVERGE
    summary = _TITLES.get(kind, kind) if plan.turns or changes else idle
    lines = [f"cluster {plan.cluster}: {summary}" + "".join(f", {note}" for note in plan.notes)]
    lines += [f"  note: {warning}" for warning in dict.fromkeys(warnings)]
    lines += [f"  {change}" for change in changes]
    for position, part in enumerate((plan, *plan.later), start=1):
        lines += _format_turns(part.turns, f"step {position}, " if plan.later else "", diff=diff)
    return "\n".join(lines)


def _format_turns(turns: t.Sequence[Turn], prefix: str, *, diff: bool) -> t.Iterator[str]:
    """Yield the changes that several steps have in common, and then each turn with its steps and their own changes."""
    steps = [step for turn in turns for step in turn.steps]
    changing = [step for step in steps if step.changes and (diff or not step.writes_first_configuration)]
    candidates = changing[0].changes if len(changing) > 1 else ()
    common = [change for change in candidates if all(change in step.changes for step in changing)]
    if common:
        yield f"  {prefix}changes on {', '.join(dict.fromkeys(step.host for step in changing))}:"
        yield from (f"    {change}" for change in common)
    for number, turn in enumerate(turns, start=1):
        title = join_phrases((step_phrase(step), step.host) for step in turn.steps)
        yield f"  {prefix}turn {number}: {title} ({turn.reason})"
        hosts_by_text: dict[tuple[str, ...], list[str]] = {}
        for step in turn.steps:
            own = [str(change) for change in step.changes if step in changing and change not in common]
            if step.reason or own:
                hosts_by_text.setdefault((step_text(step), *own), []).append(step.removed_label or step.host)
        for (text, *own), hosts in hosts_by_text.items():
            yield f"    {', '.join(hosts)}: {text}"
            yield from (f"      {change}" for change in own)


def step_text(step: Step) -> str:
    """Format a step as "label (reason)", or as the reason alone if the reason up to its first comma is the label."""
    label = "promote" if step.only_promotes else _ACTION_LABELS.get(step.action, step.action)
    if not step.reason:
        return label
    return step.reason if step.reason.partition(",")[0] == label else f"{label} ({step.reason})"


def format_members(
    members: t.Sequence[Desired], proxies: t.Sequence[str], unobserved: t.Sequence[str] = ()
) -> list[str]:
    """Format the members of a cluster as a table, followed by the unobserved members and the hosts with a proxy."""
    rows = [(member.name, member.version, ",".join(member.client_urls)) for member in members]
    also = [f"  members outside this run: {', '.join(unobserved)}"] if unobserved else []
    also += [f"  proxies for clients: {', '.join(proxies)}"] if proxies else []
    return [*format_table([("NAME", "VERSION", "CLIENTS CONNECT TO"), *rows]), *also]
