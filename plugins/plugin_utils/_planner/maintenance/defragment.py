# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the defragmentation of the members' databases."""

from __future__ import annotations

import dataclasses

from ....module_utils._core.defragmentation import is_worth_defragmenting
from ....module_utils._core.model import NOSPACE, Space, format_size
from ..checks.preflight import prefer_denied_access
from ..draft import Draft
from ..hosts.data_directory import move_aside_hint
from ..hosts.matching import replace_option
from ..messages import PlanNote, PlanWarning, make_refusal_error, warn_of_absent_hosts
from ..plan import DEFRAGMENT, Step, Turn
from ..refusals import make_refusal
from ..step_options import DefragmentOptions
from ..view import ClusterView
from .alarms import CORRUPT_MAJORITY_ADVICE, has_corrupt_majority


def draft_defragmentation(view: ClusterView) -> Draft:
    """Draft the defragmentation of one healthy voter at a time, with the leader last.

    While NOSPACE is raised, every voter is defragmented, however little is free. A member with any other alarm counts
    as corrupt, and is skipped with a warning.

    :raises PlanRefused: the cluster has no quorum.
    """
    if view.members is None:
        outage = make_refusal("no-healthy-member/defragment", view.options.cluster)
        raise make_refusal_error(view, *prefer_denied_access(view, outage))
    messages = warn_of_absent_hosts(view)
    corrupt_ids = {alarm.member_id for alarm in view.alarms() if alarm.kind != NOSPACE}
    is_full = any(alarm.kind == NOSPACE for alarm in view.alarms())
    leader_id = view.leader_id()
    steps = []
    for desired, status in sorted(view.healthy_voters(), key=lambda pair: pair[1].member_id == leader_id):
        free = status.db_size - status.db_size_in_use
        reason = f"{format_size(free)} of {format_size(status.db_size)} is free"
        if status.member_id in corrupt_ids:
            replacement = (
                f"stop {desired.service} there, {move_aside_hint(view.observed[desired.host])}, and run "
                f"quorum.etcd.site with {replace_option(view, desired)}"
            )
            advice = CORRUPT_MAJORITY_ADVICE if has_corrupt_majority(view) else replacement
            messages.append(PlanWarning(f"{desired.host} has the alarm CORRUPT, which is never disarmed: {advice}"))
        elif is_full or is_worth_defragmenting(status.db_size, free):
            options = DefragmentOptions(compact=is_full)
            steps.append(Step(desired.host, DEFRAGMENT, reason, member_id=status.member_id, options=options))
        elif _regains_room(view.observed[desired.host].space, free):
            options = DefragmentOptions(min_size=1, min_free=1)
            reason += ", and the database is nearly full"
            steps.append(Step(desired.host, DEFRAGMENT, reason, member_id=status.member_id, options=options))
    if is_full and steps:
        # The alarm only ends once the history is compacted and the files of all members are smaller.
        steps[-1] = dataclasses.replace(steps[-1], options=DefragmentOptions(compact=True, disarm=True))
        messages.append(PlanNote("writes are refused (NOSPACE): the history of all keys is discarded"))
    turns = [Turn((step,), "one member at a time, so that the cluster keeps its quorum") for step in steps]
    return Draft(view, DEFRAGMENT if turns else "nothing", turns, messages)


def _regains_room(space: Space | None, free_bytes: int) -> bool:
    """Return whether a database is nearly full only because of its free space, which is at least 1 % of the file."""
    if space is None or not space.is_nearly_full or 100 * free_bytes < space.size:
        return False
    return not Space(space.size - free_bytes, space.quota).is_nearly_full
