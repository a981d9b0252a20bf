# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The order in which a cluster with quorum is changed, and its membership after each turn. Pure."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._address import host_of, unreachable
from ...module_utils._cluster.quorum import gate, quorum, tolerates_restart
from ...module_utils._model import NOSPACE, Desired, Member, ObservedData
from ...module_utils._version import Version
from .adoption import changes_in_effect
from .base import PlannerBase, doubtful_data, space_of
from .plan import Step, Turn, condition
from .refusals import Refusal
from .versions import CANCEL, restart_reason

# --- The membership as it will be after each turn, and what etcd would refuse then ---


class MembershipForecast:
    """Simulates the membership and its health turn by turn, and collects what etcd would refuse and what stops
    writes.

    Members that were not observed count as healthy: the gate checks them later.
    """

    def __init__(self, members: t.Sequence[Member], down: t.Sequence[str]) -> None:
        self.members = {member.id: member for member in members}
        self.up = {member.id for member in members} - set(down)
        self.refusals: list[Refusal] = []
        self.warnings: list[str] = []

    def refuse(self, code: str, subject: str, **values: object) -> None:
        self.refusals.append(Refusal.of(code, subject, **values))

    def voters(self) -> list[Member]:
        return [member for member in self.members.values() if not member.is_learner]

    def serve(self, identifier: str, *, promoted: bool = False) -> None:
        self.up.add(identifier)
        if promoted:
            self.members[identifier] = dataclasses.replace(self.members[identifier], is_learner=False)

    def leave(self, identifier: str, *, word: str = "leave") -> None:
        """Does nothing if ``identifier`` is empty."""
        member = self.members.pop(identifier, None)
        if member is None or member.is_learner:
            return
        others = self.voters()
        healthy = sum(other.id in self.up for other in others)
        if not others:
            self.refuse("last-voter", member.label, word=word)
        elif healthy < quorum(len(others)):
            self.refuse("quorum-would-be-lost", member.label, word=word, healthy=healthy, others=len(others))

    def holder(self, identifier: str, urls: t.Sequence[str]) -> Member | None:
        """Another member that is listed with one of the peer URLs: etcd accepts no duplicates."""
        others = (member for member in self.members.values() if member.id != identifier)
        return next((member for member in others if set(member.peer_urls) & set(urls)), None)

    def move(self, identifier: str, urls: tuple[str, ...]) -> None:
        member, holder = self.members[identifier], self.holder(identifier, urls)
        if holder is not None:
            self.refuse("peer-url-taken/move", member.label, urls=",".join(urls), holder=holder.label)
        self.members[identifier] = dataclasses.replace(member, peer_urls=urls)

    def join(self, new: Member) -> None:
        """etcd requires healthy members for a quorum that includes the new voter, except in a cluster of one."""
        voters = self.voters()
        down = [member.label for member in voters if member.id not in self.up]
        if not new.is_learner and len(voters) > 1 and len(voters) - len(down) < quorum(len(voters) + 1):
            self.refuse("members-down", new.label, count=len(voters), down=", ".join(down))
        holder = self.holder(new.id, new.peer_urls)
        if holder is not None:
            self.refuse("peer-url-taken/join", new.label, urls=",".join(new.peer_urls), holder=holder.label)
        self.members[new.id] = new
        self.up.add(new.id)


def order_moves(moves: t.Mapping[str, tuple[str, ...]], forecast: MembershipForecast) -> t.Iterator[str]:
    """Order changes of peer URLs, so that a member only moves to a URL once its previous owner has left it.

    ``moves`` has each member's new peer URLs by ID. The caller must apply each move to the forecast before it
    continues.
    """
    remaining = dict(moves)
    while remaining:
        free = [identifier for identifier, urls in remaining.items() if forecast.holder(identifier, urls) is None]
        identifier = (free or list(remaining))[0]
        del remaining[identifier]
        yield identifier


# --- The order in which a cluster with quorum is changed ---


@dataclasses.dataclass
class PendingChanges:
    """Everything that a cluster with quorum needs, before it is put in order.

    ``first``: steps that stop no healthy server. ``updates``: changes of peer URLs only.
    ``dead``: members that leave before any other is relied on. ``leaving``: members that leave last.
    ``without_host``: members to remove whose hosts are not available, and that may serve.
    ``unhealthy``: configured as desired, but unhealthy. ``unstarted``: listed, but never started.
    """

    first: list[Step] = dataclasses.field(default_factory=list)
    unstarted: list[tuple[Desired, Member]] = dataclasses.field(default_factory=list)
    dead: list[Step] = dataclasses.field(default_factory=list)
    without_host: list[Step] = dataclasses.field(default_factory=list)
    joins: list[Step] = dataclasses.field(default_factory=list)
    updates: list[Step] = dataclasses.field(default_factory=list)
    restarts: list[tuple[Desired, Member]] = dataclasses.field(default_factory=list)
    leaving: list[Step] = dataclasses.field(default_factory=list)
    unhealthy: list[Desired] = dataclasses.field(default_factory=list)


_ALARMS = {
    NOSPACE: "etcd rejects all writes",
    "CORRUPT": (
        "etcd rejects all writes, since the member's data differs from the others'. Stop its service and move its data "
        "directory aside, run with -e etcd_replace_members=NAME, and then run etcdctl alarm disarm"
    ),
}


class OrderingPlanner(PlannerBase):
    """Puts the pending changes of a cluster with quorum into turns."""

    def _turns(
        self, members: t.Sequence[Member], listed: t.Mapping[str, Member], work: PendingChanges
    ) -> tuple[list[Turn], MembershipForecast]:
        """All turns in order, and the forecast with its refusals.

        Members whose hosts are not available are removed early, as if they were dead, or late if the cluster needs
        them until then.
        """
        early = self._ordered(members, listed, work, late=False)
        if not early[1].refusals or not work.without_host:
            return early
        late = self._ordered(members, listed, work, late=True)
        if late[1].refusals:
            return early
        gone = {step.remove for step in work.without_host}
        names = ", ".join(member.label for member in members if member.id in gone)
        late[1].warnings.append(
            f"the other turns rely on {names} although its host is not available. If this member is down, add "
            "-e etcd_allow_downtime=true: it is then removed first"
        )
        return late

    def _ordered(
        self, members: t.Sequence[Member], listed: t.Mapping[str, Member], work: PendingChanges, *, late: bool
    ) -> tuple[list[Turn], MembershipForecast]:
        down = [member.id for host, member in listed.items() if not self._healthy(host)]
        forecast = MembershipForecast(members, [*down, *(member.id for member in members if not member.started)])
        turns, work = self._split_off_turns(work)
        turns += [Turn(tuple(work.first), "no healthy server is stopped")] if work.first else []
        desired_hosts = {desired.host: desired for desired in self.desired}
        for step in work.first:
            if step.move:
                forecast.move(step.member_id, desired_hosts[step.host].peer_urls)
            forecast.serve(listed[step.host].id, promoted=step.promote)
        # Restarting an unhealthy member costs nothing, and etcd adds no members while too many are down.
        for desired, member in work.restarts:
            if not self._healthy(desired.host):
                reason = f"{restart_reason(desired, self.observed[desired.host])} and is unhealthy"
                turns.append(Turn((self._restart(desired, member, reason, forecast),), "an unhealthy member restarts"))
                forecast.serve(member.id)
        for step in [*work.dead, *([] if late else work.without_host)]:
            is_alive = step.decommission and self._healthy(step.host)
            turns.append(Turn((step,), "a member is removed" if is_alive else "a dead member leaves"))
            forecast.leave(step.remove)
        early = [pair for pair in work.restarts if work.joins and self._restarts_before_joins(*pair, work)]
        turns += self._restart_turns(early, work, forecast)
        # New members could not connect to a member that is listed with a loopback address.
        urgent = [step for step in work.updates if work.joins and _is_unreachable(listed[step.host])]
        turns += _update_turns(urgent, desired_hosts, forecast)
        turns += self._join_turns(work, desired_hosts, forecast)
        turns += _update_turns([step for step in work.updates if step not in urgent], desired_hosts, forecast)
        turns += self._restart_turns([pair for pair in work.restarts if pair not in early], work, forecast)
        for step in [*(work.without_host if late else []), *work.leaving]:
            turns.append(Turn((step,), "a member is removed"))
            forecast.leave(step.remove)
        return turns, forecast

    def _split_off_turns(self, work: PendingChanges) -> tuple[list[Turn], PendingChanges]:
        """Return the turn that ends the other clusters with this cluster's ID, and the work that is left.

        The turn comes first: a change of the membership only verifies the cluster ID, and could reach their servers.
        """
        joins = [step for step in work.joins if step.host in self.split_off]
        reason = "leaves the other cluster"
        steps = tuple(Step(step.host, "remove", reason, decommission=True) for step in joins)
        rest = [dataclasses.replace(step, decommission=False) if step in joins else step for step in work.joins]
        turns = [Turn(steps, "only one cluster serves from then on")] if steps else []
        return turns, dataclasses.replace(work, joins=rest)

    def _join_turns(
        self, work: PendingChanges, desired_hosts: t.Mapping[str, Desired], forecast: MembershipForecast
    ) -> t.Iterator[Turn]:
        joins = list(work.joins)
        if len(joins) > 1:
            # Before 3.5.30 and 3.6.11 etcd adds no member while any voter is down: remove all members to be replaced
            # first.
            for number, step in enumerate(joins):
                if step.remove:
                    leave = dataclasses.replace(step, action="remove", add="", promote=False, changes=())
                    yield Turn((leave,), "a dead member leaves")
                    forecast.leave(step.remove, word="be replaced")
                    joins[number] = dataclasses.replace(step, remove="", decommission=False)
        for step in joins:
            desired = desired_hosts[step.host]
            if step.remove:
                forecast.leave(step.remove, word="be replaced")
            yield Turn((step,), "one member at a time")
            new = Member(f"new:{step.host}", desired.name, desired.peer_urls, desired.client_urls, desired.stands_by)
            forecast.join(new)

    def _restarts_before_joins(self, desired: Desired, member: Member, work: PendingChanges) -> bool:
        """Whether new members need this restart. They could not connect to one that is listed with a loopback address,
        and a member with a lower limit of learners would silently list fewer than the others.
        """
        process = self.observed[desired.host].process
        stay = any(step.add == "learner" and not step.promote for step in work.joins)
        is_limited = process is not None and max_learners(process.environment) < max_learners(desired.environment)
        moves = set(desired.peer_urls) != set(member.peer_urls)
        return (moves and _is_unreachable(member)) or (stay and is_limited)

    def _restart_turns(
        self, restarts: t.Sequence[tuple[Desired, Member]], work: PendingChanges, forecast: MembershipForecast
    ) -> t.Iterator[Turn]:
        """One at a time, learners first, and the leader last, so that leadership is only transferred to members that do
        not restart afterwards.
        """
        leader = self._leader()
        serving = [(desired, member) for desired, member in restarts if self._healthy(desired.host)]
        serving.sort(key=lambda pair: (pair[1].id == leader, not pair[1].is_learner))
        pairs = {member.id: (desired, member) for desired, member in serving}
        restarting = {*pairs, *(step.member_id for step in work.leaving)}
        transfer_targets = [member.name for member in forecast.voters() if member.id in forecast.up - restarting]
        places = {member.id: desired.peer_urls for desired, member in serving}
        for number, identifier in enumerate(order_moves(places, forecast)):
            desired, member = pairs[identifier]
            last = member.id == leader and len(serving) > 1 and number == len(serving) - 1
            yield from self._restart_turn(desired, forecast, member, transfer_targets, last=last)
            transfer_targets = [*transfer_targets, *([] if member.is_learner else [desired.name])]

    def _restart_turn(
        self,
        desired: Desired,
        forecast: MembershipForecast,
        member: Member,
        transfer_targets: t.Sequence[str],
        *,
        last: bool,
    ) -> t.Iterator[Turn]:
        """The turn of a healthy member, or a refusal if the cluster cannot spare it."""
        now = tuple(forecast.members.values())
        verdict = gate(now, forecast.up, member.id, self_healthy=True, allow_downtime=self.options.allow_downtime)
        if not verdict.passes:
            others_help = tolerates_restart(now, member.id)
            code = "member-cannot-be-spared/others-down" if others_help else "member-cannot-be-spared/too-few"
            forecast.refuse(code, desired.host, reason=verdict.reason)
            return
        if verdict.downtime:
            forecast.warnings.append(f"writes stop while {desired.host} restarts: {verdict.reason}")
        away = [missing.name for missing in self.absent if missing.why == "is unreachable"]
        surely_up = {other.id for other in now if other.id in forecast.up and other.name not in away}
        if not gate(now, surely_up, member.id, self_healthy=True, allow_downtime=self.options.allow_downtime).passes:
            forecast.warnings.append(
                f"if {', '.join(away)} is down, too, the cluster can spare no other member, and the run stops before "
                "the first restart; to restart nevertheless, while writes stop, add -e etcd_allow_downtime=true"
            )
        observed = self.observed[desired.host]
        is_adopted = condition(observed) == "unmanaged"
        reason = "is adopted" if is_adopted else restart_reason(desired, observed)
        if observed.process is not None and observed.process.keeper is not None:
            reason = f"is {'adopted from' if is_adopted else 'run again by'} {observed.process.keeper}"
        reason += "; is the leader, so it comes last" if last else ""
        step = self._restart(desired, member, reason, forecast, transfer_to=tuple(transfer_targets))
        yield Turn((step,), "writes stop during the restart" if verdict.downtime else "the cluster can spare it")

    def _restart(
        self,
        desired: Desired,
        member: Member,
        reason: str,
        forecast: MembershipForecast,
        *,
        transfer_to: tuple[str, ...] = (),
    ) -> Step:
        observed = self.observed[desired.host]
        has_keeper = observed.process is not None and observed.process.keeper is not None
        is_unmanaged = condition(observed) == "unmanaged" or has_keeper
        step = self._step(
            desired,
            "restart",
            reason,
            changes=changes_in_effect(desired, observed) if is_unmanaged else None,
            member_id=member.id,
            wait_for_quorum=True,
            transfer_to=transfer_to,
        )
        moves = set(member.peer_urls) != set(desired.peer_urls)
        if moves:
            forecast.move(member.id, desired.peer_urls)
        return dataclasses.replace(step, move=moves)

    def _disarm_nospace(
        self, turns: list[Turn], members: t.Sequence[Member], listed: t.Mapping[str, Member]
    ) -> list[Turn]:
        """Disarm the alarm NOSPACE after the last restart, if every member then has space; warn about other alarms.

        If no member restarts, this comes first, so that a member that fails to start cannot delay it.

        etcd keeps the alarm even when there is space again. Before 3.6, disarming also lets corrupt members accept
        writes.
        """
        labels = {member.id: member.label for member in members}
        raised: dict[str, list[str]] = {}
        alarms = {alarm for host in self.observed.values() if host.local is not None for alarm in host.local.alarms}
        for alarm in alarms:
            raised.setdefault(alarm.kind, []).append(labels.get(alarm.member_id, alarm.member_id))
        full = list(self._hosts_without_space())
        voters = [desired for desired in self.desired if self._healthy(desired.host) and desired.host in listed]
        voters = [desired for desired in voters if not listed[desired.host].is_learner]
        if list(raised) == [NOSPACE] and voters and not full:
            restarts = [step for turn in turns for step in turn.steps if step.action == "restart" and not step.promote]
            if restarts:
                reason = f"{restarts[-1].reason}; disarms the alarm NOSPACE afterwards"
                return _amend(turns, restarts[-1], reason=reason, disarm=True)
            step = self._step(voters[0], "sync_files", "disarms the alarm NOSPACE", member_id=listed[voters[0].host].id)
            return [Turn((dataclasses.replace(step, disarm=True),), "the database has space again"), *turns]
        remedy = (
            f"space on {', '.join(full)}: raise quota-backend-bytes in etcd_settings, or compact and defragment, and "
            "run again"
        )
        for kind, names in sorted(raised.items()):
            text = f"the alarm {kind} is raised for {', '.join(sorted(names))}"
            text += f": {_ALARMS[kind]}" if kind in _ALARMS else ""
            self.warnings.append(text + (f" until there is {remedy}" if kind == NOSPACE and full else ""))
        if full and NOSPACE not in raised:
            self.warnings.append(f"etcd will soon reject all writes, unless there is {remedy}")
        return turns

    def _hosts_without_space(self) -> t.Iterator[str]:
        """The hosts whose databases exceed the desired quota."""
        for desired in self.desired:
            local = self.observed[desired.host].local
            if local is not None and local.status is not None:
                space = space_of(local.status.db_size, desired.environment)
                if not space.has_room:
                    yield f"{desired.host} ({space})"

    def _cancel_downgrade(
        self, turns: list[Turn], staying: t.Sequence[Desired], listed: t.Mapping[str, Member]
    ) -> list[Turn]:
        """Cancel a downgrade of the cluster that does not match any host's etcd_version."""
        target = self._agreed().target
        if target is None or any(Version.parse(desired.version)[:2] <= target[:2] for desired in staying):
            return turns
        self.notes.append(f"the downgrade to {target.line} is cancelled")
        for step in (step for turn in turns for step in turn.steps):
            if step.action in ("start", "restart", "sync_files"):
                return _amend(turns, step, downgrade=CANCEL)
        desired = next((desired for desired in staying if self._healthy(desired.host) and desired.host in listed), None)
        if desired is None:
            return turns
        step = self._step(desired, "sync_files", "cancels the downgrade", member_id=listed[desired.host].id)
        turn = Turn((dataclasses.replace(step, downgrade=CANCEL),), "no healthy server is stopped")
        return [*turns, turn]


def _is_unreachable(member: Member) -> bool:
    """Return whether other machines can use none of a member's peer URLs."""
    return all(unreachable(host_of(url)) for url in member.peer_urls)


def _update_turns(
    steps: t.Sequence[Step], desired_hosts: t.Mapping[str, Desired], forecast: MembershipForecast
) -> t.Iterator[Turn]:
    """Yield a turn for each step that only changes the peer URLs of a member."""
    updates = {step.member_id: step for step in steps}
    places = {step.member_id: desired_hosts[step.host].peer_urls for step in steps}
    for identifier in order_moves(places, forecast):
        yield Turn((updates[identifier],), "one member at a time")
        forecast.move(identifier, places[identifier])


def _amend(turns: t.Sequence[Turn], step: Step, **changes: t.Any) -> list[Turn]:
    """The turns with one step changed."""
    amended = dataclasses.replace(step, **changes)
    return [
        dataclasses.replace(turn, steps=tuple(amended if other is step else other for other in turn.steps))
        for turn in turns
    ]


def max_learners(environment: t.Mapping[str, str]) -> int:
    """How many learners a server with this environment lists."""
    value = environment.get("ETCD_MAX_LEARNERS") or environment.get("ETCD_EXPERIMENTAL_MAX_LEARNERS") or "1"
    return int(value) if value.isdigit() else 1


# --- Members that have lost their data: replaced if etcd_replace_lost allows it, or else refused ---


class LostDataPlanner(OrderingPlanner):
    """Decides on members that are listed, or were until a run removed them, and have no data."""

    def _find_lost(self, members: t.Sequence[Member], listed: t.Mapping[str, Member]) -> None:
        """Find the members that have lost their data and are not named, and why etcd_replace_lost may not apply."""
        if not self.options.replace_lost:
            return
        hosts = [desired.host for desired in self.desired if self._is_lost(desired, listed.get(desired.host))]
        lost_members = {listed[host].id for host in hosts if host in listed}
        others = [member for member in members if member.id not in lost_members and not member.is_learner]
        unhealthy = self._unhealthy(others, {member.id: host for host, member in listed.items()})
        for host in hosts:
            also_lost = [f"{other} has lost its data, too" for other in hosts if other != host]
            self.lost[host] = (*also_lost, *unhealthy, *_signs_of_data(self.observed[host].data))

    def _is_lost(self, desired: Desired, member: Member | None) -> bool:
        observed = self.observed[desired.host]
        if observed.data.initialised or desired.name in self.options.replace:
            return False
        return condition(observed) == "lost" if member is None else member.started

    def _unhealthy(self, voters: t.Sequence[Member], hosts: t.Mapping[str, str]) -> list[str]:
        """Descriptions of the voters that are not known to be healthy. ``hosts`` are those of the members, by ID."""
        absent = {missing.name: f"{missing.host} {missing.why}" for missing in self.absent}
        return [
            f"{voter.label} is not healthy"
            if voter.id in hosts
            else absent.get(voter.name, f"the health of {voter.label} is unknown")
            for voter in voters
            if voter.id not in hosts or not self._healthy(hosts[voter.id])
        ]

    def _refuse_lost(self, desired: Desired, member: Member) -> None:
        self.refusals.add(
            "member-data-lost/member",
            desired.host,
            loss=self._describe_loss(desired),
            member=member.id,
            obstacles=self._why_not_replaced(desired),
            option=self._option_to_replace(desired),
        )

    def _why_not_replaced(self, desired: Desired) -> str:
        obstacles = self.lost.get(desired.host)
        return f". It is not replaced by etcd_replace_lost, since {', and '.join(obstacles)}" if obstacles else ""


def _signs_of_data(data: ObservedData) -> t.Iterator[str]:
    """Why missing data may still exist."""
    if data.moves:
        yield doubtful_data(data)
    if data.held:
        yield "its server has a log open that was moved or is hidden by a mount"
    if data.missing_mounts is None:
        yield "the configuration of its mounts cannot be read"
    elif data.missing_mounts:
        yield f"{', '.join(data.missing_mounts)} should be mounted there, and is not"
