# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which machines reboot, and in which order: one of each cluster at a time, all clusters side by side. Pure.

Unlike other plans, this one is for all clusters of a run at once, since they may share machines.

The controller would end the run. It comes last, for the tasks that the user has for each machine, and somebody reboots
it afterwards.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import gate, listed_members
from ...module_utils._core.model import Member, ObservedHost
from .cluster_identity import refuse_several_clusters
from .refusals import PlanRefused, Refusals

ALL = "all"


@dataclasses.dataclass(frozen=True)
class Group:
    """Hosts of which one machine may be away at a time: a cluster, or the DNS servers of all clusters."""

    title: str
    allow_downtime: bool = False
    is_cluster: bool = True


@dataclasses.dataclass(frozen=True)
class Place:
    """A host of the inventory. ``machine`` is equal for those on the same machine, and ``groups`` are what it is in.

    ``by_hand`` is the command by which somebody on the machine reboots it, set only for the controller.
    """

    host: str
    name: str
    machine: str
    groups: tuple[Group, ...]
    observed: ObservedHost
    by_hand: str = ""

    @property
    def has_member(self) -> bool:
        """Whether it is to have one: what a mere DNS server observes belongs to another host of the inventory."""
        return any(group.is_cluster for group in self.groups)

    @property
    def is_down(self) -> bool:
        """Whether it has a member that is not healthy. Its data may be missing, as after an earlier reboot."""
        local, files = self.observed.local, self.observed.files
        has_formed = self.observed.data.initialised or (files.environment is not None and files.bootstrap is None)
        return has_formed and not (local is not None and local.may_be_healthy)

    @property
    def leads(self) -> bool:
        """Whether its member leads others."""
        local = self.observed.local
        status = local.status if local is not None else None
        return bool(status and status.leader_id == status.member_id and local and len(local.members or ()) > 1)


@dataclasses.dataclass(frozen=True)
class Reboot:
    """What one host does. ``together`` are the hosts on its machine, of which the first one reboots it. ``stays``: it
    does not reboot, and only gets the user's tasks.

    ``after`` are the hosts whose machines must be back first. ``peers`` are the client URLs of other members, and
    ``transfer_to`` the names of those that should take over leadership.
    """

    turn: int
    reason: str
    together: tuple[str, ...]
    after: tuple[str, ...]
    boot_id: str
    peers: tuple[str, ...] = ()
    transfer_to: tuple[str, ...] = ()
    stays: bool = False


@dataclasses.dataclass(frozen=True)
class Reboots:
    """``refused`` has the reasons, by host, why nothing is changed in a cluster. ``turns`` is how many there are."""

    steps: dict[str, Reboot]
    text: str
    refused: dict[str, PlanRefused]
    turns: int


@dataclasses.dataclass(frozen=True, eq=False)
class _Machine:
    """The places on a machine, and why it reboots; empty if it does not."""

    places: tuple[Place, ...]
    reason: str

    @property
    def groups(self) -> set[Group]:
        return {group for place in self.places for group in place.groups}

    @property
    def is_away(self) -> bool:
        """Whether a member was stopped for a reboot of the machine that is yet to come."""
        return any(place.observed.service.away and place.observed.process is None for place in self.places)

    @property
    def by_hand(self) -> str:
        return next((place.by_hand for place in self.places if place.by_hand), "")

    @property
    def rank(self) -> int:
        """Others wait for a machine whose member is down, so it comes first. Leaders and the controller are last."""
        is_down = any(place.is_down for place in self.places)
        return 3 if self.by_hand else 0 if is_down else 1 + any(place.leads for place in self.places)

    @property
    def acting(self) -> tuple[Place, ...]:
        """Those that stop their members. A DNS server may be on the machine of a member under another name."""
        return tuple(place for place in self.places if place.has_member) or self.places


def plan_reboots(places: t.Sequence[Place], selected: t.Collection[str] = (), *, with_tasks: bool = False) -> Reboots:
    """``selected`` are names of hosts or members, or ``all``. Without any, machines reboot that need it.

    ``with_tasks``: the user has tasks for each machine.
    """
    on_machines: dict[str, list[Place]] = {}
    for place in places:
        on_machines.setdefault(place.machine, []).append(place)
    machines = [_Machine(tuple(each), _reason(each, selected)) for each in on_machines.values()]
    order = sorted((machine for machine in machines if machine.reason), key=lambda machine: machine.rank)
    groups = dict.fromkeys(group for place in places for group in place.groups)
    refused: dict[Group, PlanRefused] = {}
    while True:
        # What one cluster cannot spare does not reboot for the others on the machine, either.
        order = [machine for machine in order if not machine.groups & refused.keys()]
        found = {group: _refusal(group, order, places, with_tasks) for group in groups if group not in refused}
        if not any(found.values()):
            break
        refused.update({group: refusal for group, refusal in found.items() if refusal is not None})
    controller = next((machine for machine in order if machine.by_hand), None)
    turns: dict[_Machine, int] = {}
    for machine in order:
        if machine is not controller or with_tasks:
            turns[machine] = 1 + max((turns[other] for other in turns if other.groups & machine.groups), default=0)
    lines = [_text(group, machines, turns, selected, controller) for group in groups if group not in refused]
    if controller is not None:
        host, command = controller.places[0].host, _by_hand(controller, places)
        lines.append(f"  note: {host} runs Ansible. Once this run has ended, reboot it there as root: {command}")
    return Reboots(
        steps={place.host: _step(place, machine, turns, places) for machine in turns for place in machine.acting},
        text="\n".join(lines),
        refused={place.host: refused[group] for place in places for group in place.groups if group in refused},
        turns=max(turns.values(), default=0),
    )


def _reason(on_it: t.Sequence[Place], selected: t.Collection[str]) -> str:
    """Why a machine reboots. One is always finished for which another run has stopped a member."""
    reasons = list(on_it[0].observed.system.reboot)
    if any(place.observed.service.away and place.observed.process is None for place in on_it):
        return "; ".join([*reasons, "its member is stopped for it already"])
    named = any(name in selected for place in on_it for name in (ALL, place.host, place.name))
    if selected and not named:
        return ""
    return "; ".join(reasons) or ("is selected" if named else "")


def _refusal(
    group: Group, order: t.Sequence[_Machine], places: t.Sequence[Place], with_tasks: bool
) -> PlanRefused | None:
    """Why the machines of a group cannot reboot in this order; ``None`` if they can."""
    refusals = Refusals(headline=f"{group.title}: nothing was changed")
    machines = [machine for machine in order if group in machine.groups]
    controller = next((machine for machine in machines if machine.by_hand), None)
    is_alone = controller is not None and not any(
        other.groups & controller.groups for other in order if other is not controller
    )
    going = [machine for machine in machines if machine is not controller]
    for machine in going:
        _refuse_shared(machine, group, refusals)
    if group.is_cluster:
        own = [place for place in places if group in place.groups]
        _refuse_members(group, machines if with_tasks or is_alone else going, own, refusals)
    if controller is not None and (controller.is_away or (is_alone and not with_tasks)):
        host = controller.places[0].host
        if host not in refusals:
            refusals.add("machine-runs-ansible", host, command=_by_hand(controller, places))
    try:
        refusals.raise_if_any()
    except PlanRefused as refusal:
        return refusal
    return None


def _by_hand(controller: _Machine, places: t.Sequence[Place]) -> str:
    """The command by which somebody reboots the controller. No gate ever lets a member of two go."""
    for group in controller.groups:
        members = _members(place for place in places if group in place.groups)
        if group.is_cluster and len(members) == 2:
            return "reboot"
    return controller.by_hand


def _refuse_shared(machine: _Machine, group: Group, refusals: Refusals) -> None:
    processes = [place.observed.process for place in machine.places if place.has_member]
    known = {process.pid for process in processes if process is not None}
    others = [
        unit or f"process {pid}"
        for pid, unit in machine.places[0].observed.system.servers.items()
        if int(pid) not in known
    ]
    if others and not group.allow_downtime:
        refusals.add("machine-shared", machine.places[0].host, others=", ".join(others))


def _refuse_members(group: Group, machines: t.Sequence[_Machine], own: t.Sequence[Place], refusals: Refusals) -> None:
    """Refuse a reboot that the cluster cannot spare. Members on hosts that were not observed count as healthy: the
    module asks them.
    """
    clusters: dict[str, dict[str, str]] = {}
    for place in own:
        local = place.observed.local
        if local is not None and local.members and local.status is not None:
            clusters.setdefault(local.status.cluster_id, {})[place.host] = place.name
    if machines and len(clusters) > 1:
        refusals.extend([refuse_several_clusters(group.title, clusters, (place.observed for place in own))])
        return
    members = _members(own)
    formed = [place for place in own if place.observed.data.initialised]
    if not members:
        if machines and len(formed) > 1 and all(place.is_down for place in formed) and not group.allow_downtime:
            refusals.add("no-healthy-member/reboot", group.title)
        return
    # A member whose data is missing is known by its name.
    names = {member.name: member.id for member in members}
    ids = {place.host: place.observed.data.member_id or names.get(place.name, "") for place in own}
    down = {ids[place.host] for place in own if place.is_down}
    for machine in machines:
        here = [place for place in machine.places if ids.get(place.host) in {one.id for one in members}]
        for place in here:
            identifier = ids[place.host]
            away = down | {ids[other.host] for other in here}
            verdict = gate(
                members,
                {member.id for member in members} - away,
                identifier,
                self_healthy=not place.is_down,
                everyone=not group.allow_downtime,
                allow_downtime=group.allow_downtime,
            )
            if not verdict.passes:
                refusals.add("member-cannot-be-spared/reboot", place.host, reason=verdict.reason)
        down -= {ids[place.host] for place in here}


def _members(own: t.Iterable[Place]) -> tuple[Member, ...]:
    return listed_members((place.observed for place in own), with_quorum=True)


def _step(place: Place, machine: _Machine, turns: t.Mapping[_Machine, int], places: t.Sequence[Place]) -> Reboot:
    turn = turns[machine]
    before = [other for other in turns if other.groups & machine.groups and turns[other] < turn]
    later = {other.observed.data.member_id for each, number in turns.items() if number > turn for other in each.places}
    clusters = {group for group in place.groups if group.is_cluster}
    own = [other for other in places if clusters.intersection(other.groups)]  # a learner lists no members
    others = [member for member in _members(own) if member.id != place.observed.data.member_id]
    return Reboot(
        turn=turn,
        reason=machine.reason,
        together=tuple(other.host for other in machine.acting),
        after=tuple(other.host for each in before for other in each.places),
        boot_id=place.observed.system.boot_id,
        peers=tuple(url for member in others for url in member.client_urls),
        transfer_to=tuple(member.name for member in others if member.id not in later),
        stays=bool(machine.by_hand),
    )


def _text(
    group: Group,
    machines: t.Sequence[_Machine],
    turns: t.Mapping[_Machine, int],
    selected: t.Collection[str],
    controller: _Machine | None,
) -> str:
    own = [machine for machine in machines if group in machine.groups]
    going = sorted((machine for machine in own if machine in turns), key=lambda machine: turns[machine])
    number = len({*going, *(machine for machine in own if machine is controller)})
    if not number:
        lines = [f"{group.title}: no machine " + ("reboots" if selected else "needs a reboot")]
    else:
        lines = [f"{group.title}: reboot, {number} of {len(own)} machines" + ("" if selected else " need it")]
    for machine in going:
        here = [place for place in machine.places if group in place.groups]
        leads = "; transfers leadership first" if any(place.leads for place in here) else ""
        stays = "; only your tasks" if machine is controller else ""
        hosts = ", ".join(place.host for place in here)
        lines.append(f"  turn {turns[machine]}: {hosts} ({machine.reason}{leads}{stays})")
    left = [machine for machine in own if machine.reason and machine not in turns and machine is not controller]
    if left:
        hosts = ", ".join(place.host for machine in left for place in machine.places)
        lines.append(f"  note: {hosts} share a machine, and a cluster there cannot spare it")
    return "\n".join(lines)
