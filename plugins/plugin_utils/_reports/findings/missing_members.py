# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Diagnose the voters that have no host in the inventory."""

from __future__ import annotations

from ....module_utils._cluster.quorum import quorum
from ..._planner.finding_kinds import finding
from ..._planner.hosts.missing_members import Liveness, find_missing_members
from ..._planner.hosts.roster import Relation, Roster
from ..._planner.member_options import format_remove_option
from .diagnosis import NotChecked, Results


def diagnose_missing_members(roster: Roster) -> Results:
    """Yield ``member-without-host`` for each such voter that is down, and name the voters whose state is unknown."""
    # A report only knows the default addresses, so a blank host may own a member that has no name yet.
    has_blank_host = any(entry.relation is Relation.BLANK and entry.member is None for entry in roster.entries)
    voter_count = len(roster.voters)
    for missing in find_missing_members(roster):
        member = missing.member
        if member.is_learner or (has_blank_host and not member.started):
            continue
        if missing.liveness is Liveness.UNKNOWN:
            reason = "it has no host in the inventory, and the members' connections do not show its state"
            yield NotChecked(f"whether {member.label} is up", reason, members=(member.label,))
        elif missing.liveness is Liveness.DOWN:
            evidence = (
                f"the members do not reach it at {', '.join(member.peer_urls)}, and the quorum needs "
                f"{quorum(voter_count)} of {voter_count} voters"
            )
            option = format_remove_option((), [missing.selector])
            yield finding("member-without-host", member.label, evidence, option=option)
