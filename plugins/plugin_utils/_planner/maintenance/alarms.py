# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan to disarm the NOSPACE alarm, and warn about other alarms."""

from __future__ import annotations

import typing as t

from ....module_utils._core.model import NOSPACE, Member
from ..draft import amend_step, make_step
from ..hosts.data_directory import make_space
from ..hosts.majority import are_needed_for_quorum
from ..messages import Message, PlanWarning
from ..plan import Turn
from ..view import ClusterView

_CONSEQUENCES = {
    NOSPACE: "etcd rejects all writes",
    "CORRUPT": (
        "etcd rejects all writes, since the member's data differs from its peers. Stop its service and move its data "
        "directory aside, run with -e etcd_replace_members=NAME, and then run etcdctl alarm disarm"
    ),
}
CORRUPT_MAJORITY_ADVICE = (
    "stop no member, since too few voters would remain, and the fault may be in a member without the alarm. Compare "
    "`etcdctl endpoint hashkv --cluster`. If a majority has the same hash, replace only the other members. Otherwise, "
    "restore a backup with quorum.etcd.restore"
)


def has_corrupt_majority(view: ClusterView) -> bool:
    """Return whether the cluster needs voters with the alarm CORRUPT for its quorum."""
    corrupt_ids = {alarm.member_id for alarm in view.alarms() if alarm.kind != NOSPACE}
    return are_needed_for_quorum(view.known_members, corrupt_ids)


def plan_alarm_disarming(
    view: ClusterView, turns: t.Sequence[Turn], listed: t.Mapping[str, Member]
) -> tuple[list[Turn], list[Message]]:
    """Add the disarming of NOSPACE to the turns if that is safe, and return the turns and the warnings.

    etcd keeps the alarm even when there is space again. Before 3.6, disarming also lets corrupt members accept writes,
    so NOSPACE has to be the only alarm.

    The alarm is disarmed after the last restart that does not promote a learner. Without such a restart, a healthy
    voter disarms it in a new first turn, so that a member that fails to start cannot delay the disarming.

    :param listed: the listed members, by host.
    """
    full = list(_describe_full_hosts(view))
    healthy = [desired for desired in view.desired if view.is_healthy(desired.host) and desired.host in listed]
    voters = [desired for desired in healthy if not listed[desired.host].is_learner]
    if {alarm.kind for alarm in view.alarms()} != {NOSPACE} or not voters or full:
        return list(turns), list(_warn_of_alarms(view, full))
    restarts = [step for turn in turns for step in turn.steps if step.action == "restart" and not step.promote]
    if restarts:
        reason = f"{restarts[-1].reason}; disarms the alarm NOSPACE afterwards"
        return amend_step(turns, restarts[-1], reason=reason, disarm=True), []
    member_id = listed[voters[0].host].id
    step = make_step(view, voters[0], "sync_files", "disarms the alarm NOSPACE", member_id=member_id, disarm=True)
    return [Turn((step,), "the database has space again"), *turns], []


def _warn_of_alarms(view: ClusterView, full: t.Sequence[str]) -> t.Iterator[Message]:
    """Warn of each kind of alarm, and of full databases that have not raised NOSPACE yet.

    :param full: a description of each host whose database is full, which the warnings quote.
    """
    labels = {member.id: member.label for member in view.known_members}
    raised: dict[str, list[str]] = {}
    for alarm in view.alarms():
        raised.setdefault(alarm.kind, []).append(labels.get(alarm.member_id, alarm.member_id))
    remedy = (
        f"space on {', '.join(full)}: raise quota-backend-bytes in etcd_settings, or compact and defragment, and "
        "run again"
    )
    consequences = dict(_CONSEQUENCES)
    if has_corrupt_majority(view):
        consequences["CORRUPT"] = CORRUPT_MAJORITY_ADVICE
    for kind, names in sorted(raised.items()):
        text = f"the alarm {kind} is raised for {', '.join(sorted(names))}"
        text += f": {consequences[kind]}" if kind in consequences else ""
        yield PlanWarning(text + (f" until there is {remedy}" if kind == NOSPACE and full else ""))
    if full and NOSPACE not in raised:
        yield PlanWarning(f"etcd will soon reject all writes, unless there is {remedy}")


def _describe_full_hosts(view: ClusterView) -> t.Iterator[str]:
    """Yield a phrase for each host whose desired quota has no room for a maximum-size request."""
    for desired in view.desired:
        local = view.observed[desired.host].local
        if local is not None and local.status is not None:
            space = make_space(local.status.db_size, desired.environment)
            if not space.has_room:
                yield f"{desired.host} ({space})"
