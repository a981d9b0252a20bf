# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Format plans for the terminal."""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import Desired
from ...module_utils._core.text import format_table
from .plan import CONVERGE, Plan, Step
from .planned_changes import PlannedChange

_ACTION_LABELS = {"bootstrap": "first start", "certify": "new certificates"}


def plan_text(
    plan: Plan,
    warnings: t.Sequence[str] = (),
    changes: t.Sequence[PlannedChange] = (),
    *,
    diff: bool = False,
    continues: bool = False,
) -> str:
    """Format a plan: a title with its notes, the ``warnings``, the ``changes`` besides the turns, and each turn.

    The changes of a first start are only shown with ``diff``. ``plan.warnings`` are only shown if the caller passes
    them in ``warnings``.

    :param continues: whether the run has already changed the cluster.
    """
    idle = "nothing more to do" if continues else "nothing to do"
    summary = plan.kind if plan.turns else CONVERGE if changes else idle
    lines = [f"cluster {plan.cluster}: {summary}" + "".join(f", {note}" for note in plan.notes)]
    lines += [f"  note: {warning}" for warning in dict.fromkeys(warnings)]
    lines += [f"  {change}" for change in changes]
    for position, part in enumerate((plan, *plan.later), start=1):
        for number, turn in enumerate(part.turns, start=1):
            lines.append(f"  {f'step {position}, ' if plan.later else ''}turn {number}: {turn.reason}")
            for step in turn.steps:
                lines.append(f"    {step.host}: {step_text(step)}")
                lines += [f"      {change}" for change in step.changes if diff or not step.starts_new_member]
    return "\n".join(lines)


def step_text(step: Step) -> str:
    """Format a step as "label (reason)", or as the reason alone if the reason up to its first comma is the label."""
    label = _ACTION_LABELS.get(step.action, step.action)
    return step.reason if step.reason.partition(",")[0] == label else f"{label} ({step.reason})"


def members_text(cluster: str, members: t.Sequence[Desired], proxies: t.Sequence[str], command: str) -> str:
    """Format the members of a cluster after a plan was carried out, and the ``command`` that shows their state.

    :param proxies: the hosts that run a proxy, which are listed below the table.
    """
    lines = [(member.name, member.version, ",".join(member.client_urls)) for member in members]
    also = [f"  proxies for clients: {', '.join(proxies)}"] if proxies else []
    title = f"cluster {cluster}: all turns are done"
    table = format_table([("NAME", "VERSION", "CLIENTS CONNECT TO"), *lines])
    return "\n".join([title, *table, *also, f"  next: {command}"])
