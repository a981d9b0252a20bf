# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Cancel a downgrade that has begun but is no longer desired."""

from __future__ import annotations

import typing as t

from ....module_utils._core.choices import CANCEL_DOWNGRADE
from ....module_utils._core.model import Desired, Member
from ....module_utils._core.version import Version
from ..draft import amend_step, make_step
from ..messages import Message, PlanNote
from ..plan import Turn
from ..upgrades.version_checks import find_agreed_versions
from ..view import ClusterView


def plan_downgrade_cancellation(
    view: ClusterView, turns: t.Sequence[Turn], staying: t.Sequence[Desired], listed: t.Mapping[str, Member]
) -> tuple[list[Turn], list[Message]]:
    """Return the turns with a step that cancels a downgrade in progress, and a note about the cancellation.

    A joining member that needs the lower cluster version keeps the downgrade in progress, too.

    :param listed: the listed members, by host.
    """
    target = find_agreed_versions(view).target
    if target is None or any(Version.parse(desired.version)[:2] <= target[:2] for desired in view.desired):
        return list(turns), []
    note = PlanNote(f"the downgrade to {target.line} is cancelled")
    for step in (step for turn in turns for step in turn.steps):
        if step.has_action("start", "restart", "sync_files"):
            return amend_step(turns, step, downgrade=CANCEL_DOWNGRADE), [note]
    desired = next((desired for desired in staying if view.is_healthy(desired.host)), None)
    if desired is None:
        return list(turns), [note]
    member_id = listed[desired.host].id
    step = make_step(
        view, desired, "sync_files", "cancels the downgrade", member_id=member_id, downgrade=CANCEL_DOWNGRADE
    )
    return [*turns, Turn((step,), "no healthy server is stopped")], [note]
