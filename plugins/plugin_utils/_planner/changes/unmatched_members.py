# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Say what it means for a run that members stay in the cluster although they match no host of the inventory."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.text import escape_unprintable
from ..hosts.missing_members import Liveness, MissingMember, list_removal_obstacles, list_unmatched_members
from ..hosts.roster import Roster
from ..member_options import format_remove_option
from ..messages import FinalFailure, Message, PlanWarning
from ..view import ClusterView

_STATES = {
    Liveness.UP: "it is up",
    Liveness.DOWN: "the members do not reach it",
    Liveness.UNKNOWN: "it is unknown whether it is up",
}


@dataclasses.dataclass(frozen=True)
class UnmatchedMembers:
    """The members that match no host, and that the run does not remove.

    :ivar roster: the roster with all hosts of the inventory, including proxies and the hosts that leave.
    """

    view: ClusterView
    roster: Roster

    @property
    def members(self) -> list[MissingMember]:
        """The members, in the order of the member list."""
        removed_ids = self.view.targets.member_ids
        return [missing for missing in list_unmatched_members(self.roster) if missing.member.id not in removed_ids]

    def format_option(self, members: t.Iterable[MissingMember]) -> str:
        """Return the option that repeats the run, and also removes these members."""
        return format_remove_option(self.view.options.remove, [missing.selector for missing in members])

    def explain_why_not_removed(self, missing: MissingMember) -> str:
        """Return why etcd_remove_missing_members does not apply, or an empty string without that consent.

        The sentence starts with a period that ends the preceding sentence.
        """
        if not self.view.options.remove_missing_members:
            return ""
        obstacles = ", and ".join(list_removal_obstacles(self.roster, missing, self.view.options))
        reason = obstacles or "a run only removes the one member that its first plan has chosen"
        return f". etcd_remove_missing_members does not remove {missing.member.label}, because {reason}"

    def describe(self) -> t.Iterator[Message]:
        """Yield a message for each member, which fails the run for a voter that is not known to be up."""
        for missing in self.members:
            # A run that lacks hosts may only lack the leader's view.
            is_doubtful = missing.liveness is Liveness.UNKNOWN and not self.view.absent
            is_missing_voter = not (missing.member.is_learner or self.roster.has_unmatched_absent_host)
            if is_missing_voter and (missing.liveness is Liveness.DOWN or is_doubtful):
                yield self._make_failure(missing)
            else:
                yield self._make_warning(missing)

    def _make_failure(self, missing: MissingMember) -> FinalFailure:
        reason = (
            f"the voter {missing} has no host in the inventory, and {_STATES[missing.liveness]}, so the run fails "
            f"after its other work{self.explain_why_not_removed(missing)}"
        )
        option = self.format_option([missing])
        remedy = (
            f"If the machine of {missing.member.label} still exists, start it, and add its host to the inventory. If "
            f"the machine is gone, add any new host to the inventory, and run again with {option}. If the new host "
            "has the member's data disk, leave out this option"
        )
        return FinalFailure(escape_unprintable(reason), escape_unprintable(f"{remedy}."))

    def _make_warning(self, missing: MissingMember) -> PlanWarning:
        may_have_host = self.roster.has_unmatched_absent_host
        place = "is on none of the observed hosts" if may_have_host else "is not in the inventory"
        option = format_remove_option((), [missing.selector])
        return PlanWarning(
            f"member {missing} {place}, and is left unchanged; {_STATES[missing.liveness]}. If a colleague has added "
            "the member, this inventory is outdated: update it, for example with git pull. To remove the member, run "
            f"with {option}"
        )
