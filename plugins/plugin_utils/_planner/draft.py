# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the draft of a plan, and build the steps that several kinds of plans use."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import initial_cluster_for_join
from ...module_utils._core.model import Change, Desired, FenceRecord, Member
from .messages import Message, PlanWarning
from .plan import PlanKind, Step, StepAction, Turn, find_file_changes, find_restart_changes
from .upgrades.version_checks import forgets_promotions
from .upgrades.versions import VersionPath
from .view import ClusterView


@dataclasses.dataclass(frozen=True)
class Draft:
    """A plan whose server starts have not been checked yet. ``finish.finish_plan`` turns it into a ``Plan``.

    :ivar view: the view that the turns are based on.
    :ivar version_paths: what the version change requires, by host.
    :ivar cleanup: turns that come before all others, and need no checks because they start no server.
    """

    view: ClusterView
    kind: PlanKind
    turns: t.Sequence[Turn] = ()
    messages: t.Sequence[Message] = ()
    version_paths: t.Mapping[str, VersionPath] = dataclasses.field(default_factory=dict)
    cleanup: t.Sequence[Turn] = ()
    fence_record: FenceRecord | None = None


def make_step(
    view: ClusterView,
    desired: Desired,
    action: StepAction,
    reason: str,
    *,
    changes: tuple[Change, ...] | None = None,
    **fields: t.Any,
) -> Step:
    """Return a step for the desired member's host, with the changes that the step lists in the plan.

    :param fields: further fields of the ``Step``.
    """
    observed = view.observed[desired.host]
    if changes is None:
        changes = find_restart_changes(desired, observed) or find_file_changes(desired, observed)
    return Step(desired.host, action, reason, changes, **fields)


def make_first_start_step(view: ClusterView, desired: Desired, member: Member, members: t.Sequence[Member]) -> Step:
    """Return the ``bootstrap`` step of a listed member that has never started, and therefore has no data to lose.

    etcd lists every founding member as started. A member that is not started was added later, whatever ran on its host
    before.
    """
    environment = {
        "ETCD_INITIAL_CLUSTER": initial_cluster_for_join(members, member.id, desired.name),
        "ETCD_INITIAL_CLUSTER_STATE": "existing",
    }
    listed_urls = next(other.peer_urls for other in members if other.id == member.id)
    if set(listed_urls) != set(desired.peer_urls):
        # The list can only be changed with a quorum. Until then, the peers expect this member at its listed URLs.
        environment["ETCD_INITIAL_ADVERTISE_PEER_URLS"] = ",".join(listed_urls)
    promote = member.is_learner and not desired.stands_by and not forgets_promotions(view)
    reason = "is a member that has never started"
    return make_step(view, desired, "bootstrap", reason, bootstrap=environment, member_id=member.id, promote=promote)


def warn_of_incomplete_data(view: ClusterView, steps: t.Iterable[Step]) -> t.Iterator[Message]:
    """Warn of each ``bootstrap`` step whose data directory has files but no WAL, and is therefore moved aside."""
    for step in steps:
        data = view.observed[step.host].data
        if step.action == "bootstrap" and data.state == "incomplete":
            yield PlanWarning(f"{data.path} on {step.host} contains files but no etcd WAL: it is moved aside")


def amend_step(turns: t.Sequence[Turn], step: Step, **fields: t.Any) -> list[Turn]:
    """Return the turns with the given fields of ``step`` replaced. An equal step that is another object stays."""
    amended = dataclasses.replace(step, **fields)
    return [
        dataclasses.replace(turn, steps=tuple(amended if other is step else other for other in turn.steps))
        for turn in turns
    ]
