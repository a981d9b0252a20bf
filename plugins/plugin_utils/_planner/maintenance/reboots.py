# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which machines reboot, and in which order: one machine of each cluster at a time, and clusters in parallel.

Unlike other plans, the reboot plan covers all clusters of a run, because they may share machines.

Rebooting the controller would end the run. The controller therefore comes last and only runs the user's per-machine
tasks, and the user reboots it afterwards.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._client.login_security import choose_member_urls
from ....module_utils._cluster.quorum import evaluate_quorum_gate, listed_members
from ....module_utils._core.model import Member, ObservedHost
from ....module_utils._core.settings.server_settings import ServerSettings
from ..broken_links import BrokenLink, find_broken_links, list_cut_off_peers
from ..hosts.cluster_identity import refuse_several_clusters
from ..hosts.member_list import ListSource, MemberList
from ..hosts.roster import InventoryHost, build_roster
from ..refusals import PlanRefused, Refusals

ALL = "all"


@dataclasses.dataclass(frozen=True)
class Group:
    """Hosts of which only one machine may be down at a time: a cluster, or the DNS servers of all clusters."""

    title: str
    allow_downtime: bool = False
    is_cluster: bool = True


@dataclasses.dataclass(frozen=True)
class Place:
    """A host of the inventory, as the reboot plan sees it.

    :ivar name: the name of the host's member.
    :ivar machine: an identifier that is equal for hosts on the same machine.
    :ivar groups: the groups that the host belongs to.
    :ivar by_hand: the command with which the user reboots the machine. It is only set for the controller.
    """

    host: str
    name: str
    machine: str
    groups: tuple[Group, ...]
    observed: ObservedHost
    by_hand: str = ""

    @property
    def has_member(self) -> bool:
        """Whether any of the host's ``groups`` is an etcd cluster, regardless of what was observed.

        If the host is only a DNS server, any member that it observes belongs to another host of the inventory.
        """
        return any(group.is_cluster for group in self.groups)

    @property
    def is_down(self) -> bool:
        """Whether the host has a member that is not healthy.

        A host has a member if it has data, or the configuration of a member that has finished its bootstrap, because
        the data may be missing after an earlier reboot.
        """
        local, files = self.observed.local, self.observed.files
        has_formed = self.observed.data.initialised or (files.environment is not None and files.bootstrap is None)
        return has_formed and not (local is not None and local.may_be_healthy)

    @property
    def is_leader(self) -> bool:
        """Whether the host's member is the leader of a cluster with several members."""
        local = self.observed.local
        status = local.status if local is not None else None
        return bool(status and status.leader_id == status.member_id and local and len(local.members or ()) > 1)


@dataclasses.dataclass(frozen=True)
class Reboot:
    """What one host does in a rolling reboot.

    :ivar turn: the number of the turn, counted from 1.
    :ivar together: the hosts on the same machine. The first of these hosts reboots the machine.
    :ivar after: the hosts whose machines must be back first.
    :ivar boot_id: the machine's boot ID before the reboot.
    :ivar peers: the client URLs of the other members.
    :ivar transfer_to: the names of the members that should take over leadership.
    :ivar stays: whether the machine does not reboot, and only runs the user's tasks.
    :ivar excused_peers: the IDs of the members whose connections with this member their own reboots may repair.
    :ivar repairs_connections: whether the reboot may repair connections that fail now.
    :ivar allow_downtime: whether all hosts of the member's cluster allow downtime.
    """

    turn: int
    reason: str
    together: tuple[str, ...]
    after: tuple[str, ...]
    boot_id: str
    peers: tuple[str, ...] = ()
    transfer_to: tuple[str, ...] = ()
    stays: bool = False
    excused_peers: tuple[str, ...] = ()
    repairs_connections: bool = False
    allow_downtime: bool = False


@dataclasses.dataclass(frozen=True)
class Reboots:
    """The reboot plan for all clusters of a run.

    :ivar steps: what each host does, by host.
    :ivar text: the plan, formatted for the terminal.
    :ivar refused: the reasons why nothing is changed in a host's cluster, by host.
    :ivar turns: the number of turns.
    """

    steps: dict[str, Reboot]
    text: str
    refused: dict[str, PlanRefused]
    turns: int


@dataclasses.dataclass(frozen=True, eq=False)
class _Machine:
    """The hosts on one machine, and why the machine reboots. The reason is empty if the machine does not reboot."""

    places: tuple[Place, ...]
    reason: str

    @property
    def groups(self) -> set[Group]:
        """The groups of all hosts on the machine."""
        return {group for place in self.places for group in place.groups}

    @property
    def is_drained(self) -> bool:
        """Whether a member is drained for a reboot of the machine that has not happened yet."""
        return any(place.observed.service.away and place.observed.process is None for place in self.places)

    @property
    def by_hand(self) -> str:
        """The command with which the user reboots the controller; empty for any other machine."""
        return next((place.by_hand for place in self.places if place.by_hand), "")

    def rank(self, broken: t.Sequence[BrokenLink]) -> tuple[int, ...]:
        """Return the sort key for the reboot order.

        A machine with a member that is down or has broken links comes first, because the others would wait for it.
        """
        if self.by_hand:
            return (2,)
        if any(place.is_down for place in self.places):
            return (0,)
        cut_off = sum(len(list_cut_off_peers(broken, place.observed.data.member_id)) for place in self.acting)
        return 1, -cut_off, any(place.is_leader for place in self.places)

    @property
    def acting(self) -> tuple[Place, ...]:
        """The machine's hosts that have a member, or all its hosts if the machine has no member.

        These hosts carry out the reboot. A DNS server may be on a member's machine under another inventory name.
        """
        return tuple(place for place in self.places if place.has_member) or self.places


def plan_reboots(places: t.Sequence[Place], selected: t.Collection[str] = (), *, with_tasks: bool = False) -> Reboots:
    """Return the plan for a rolling reboot of the hosts' machines.

    Refusals are part of the result and are not raised.

    :param selected: names of hosts or members, or ``all``. Without names, the machines that need a reboot are selected.
        A machine whose member is already drained is always selected.
    :param with_tasks: whether the user has tasks to run for each machine. The controller then has a turn for these
        tasks.
    """
    on_machines: dict[str, list[Place]] = {}
    for place in places:
        on_machines.setdefault(place.machine, []).append(place)
    machines = [_Machine(tuple(each), _find_reboot_reason(each, selected)) for each in on_machines.values()]
    broken = find_broken_links(place.observed for place in places if place.has_member)
    order = sorted((machine for machine in machines if machine.reason), key=lambda machine: machine.rank(broken))
    groups = dict.fromkeys(group for place in places for group in place.groups)
    refused: dict[Group, PlanRefused] = {}
    while True:
        # If one cluster refuses a machine, the machine does not reboot for the other clusters on it either.
        order = [machine for machine in order if not machine.groups & refused.keys()]
        found = {group: _check_group(group, order, places, with_tasks) for group in groups if group not in refused}
        if not any(found.values()):
            break
        refused.update({group: refusal for group, refusal in found.items() if refusal is not None})
    controller = next((machine for machine in order if machine.by_hand), None)
    turns: dict[_Machine, int] = {}
    for machine in order:
        if machine is not controller or with_tasks:
            turns[machine] = 1 + max((turns[other] for other in turns if other.groups & machine.groups), default=0)
    lines = [
        _format_group_plan(group, machines, turns, selected, controller) for group in groups if group not in refused
    ]
    if controller is not None:
        host, command = controller.places[0].host, _choose_manual_command(controller, places)
        lines.append(f"  note: {host} runs Ansible. Once this run has ended, reboot it there as root: {command}")
    return Reboots(
        steps={
            place.host: _make_reboot_step(place, machine, turns, places)
            for machine in turns
            for place in machine.acting
        },
        text="\n".join(lines),
        refused={place.host: refused[group] for place in places for group in place.groups if group in refused},
        turns=max(turns.values(), default=0),
    )


def _find_reboot_reason(on_it: t.Sequence[Place], selected: t.Collection[str]) -> str:
    """Return why the machine with these hosts reboots, or an empty string if it does not reboot."""
    reasons = list(on_it[0].observed.system.reboot)
    if any(place.observed.service.away and place.observed.process is None for place in on_it):
        return "; ".join([*reasons, "its member is already drained"])
    named = any(name in selected for place in on_it for name in (ALL, place.host, place.name))
    if selected and not named:
        return ""
    return "; ".join(reasons) or ("is selected" if named else "")


def _check_group(
    group: Group, order: t.Sequence[_Machine], places: t.Sequence[Place], with_tasks: bool
) -> PlanRefused | None:
    """Return the exception that says why a group's machines cannot reboot in this order, or ``None`` if they can.

    :param order: the machines of all groups that are to reboot.
    :param places: the hosts of all groups.
    """
    refusals = Refusals(headline=f"{group.title}: nothing was changed")
    machines = [machine for machine in order if group in machine.groups]
    controller = next((machine for machine in machines if machine.by_hand), None)
    is_alone = controller is not None and not any(
        other.groups & controller.groups for other in order if other is not controller
    )
    going = [machine for machine in machines if machine is not controller]
    for machine in machines:
        _refuse_unfinished_updates(machine, refusals)
    for machine in going:
        _refuse_shared_machine(machine, group, refusals)
    if group.is_cluster:
        own = [place for place in places if group in place.groups]
        _refuse_unsafe_reboots(group, machines if with_tasks or is_alone else going, own, refusals)
    if controller is not None and (controller.is_drained or (is_alone and not with_tasks)):
        host = controller.places[0].host
        if host not in refusals:
            refusals.add("machine-runs-ansible", host, command=_choose_manual_command(controller, places))
    try:
        refusals.raise_if_any()
    except PlanRefused as refusal:
        return refusal
    return None


def _choose_manual_command(controller: _Machine, places: t.Sequence[Place]) -> str:
    """Return the command with which the user reboots the controller: usually ``controller.by_hand``.

    If any cluster on the controller has exactly two members, the command is a plain ``reboot``, because the quorum gate
    never passes in such a cluster.
    """
    for group in controller.groups:
        members = _list_members(place for place in places if group in place.groups)
        if group.is_cluster and len(members) == 2:
            return "reboot"
    return controller.by_hand


def _refuse_unfinished_updates(machine: _Machine, refusals: Refusals) -> None:
    """Add a refusal if packages are being installed while a member is down, as after an interrupted run.

    Such a machine would reboot at once. On any other machine, the package manager may finish before the machine's turn.
    """
    if any(place.is_down and place.observed.internal.is_installing_packages for place in machine.places):
        refusals.add("updates-running", machine.places[0].host)


def _refuse_shared_machine(machine: _Machine, group: Group, refusals: Refusals) -> None:
    """Add a refusal if the machine also runs an etcd server outside this run, unless downtime is allowed."""
    processes = [place.observed.process for place in machine.places if place.has_member]
    known = {process.pid for process in processes if process is not None}
    others = [
        unit or f"process {pid}"
        for pid, unit in machine.places[0].observed.system.servers.items()
        if int(pid) not in known
    ]
    if others and not group.allow_downtime:
        refusals.add("machine-shared", machine.places[0].host, others=", ".join(others))


def _refuse_unsafe_reboots(
    group: Group, machines: t.Sequence[_Machine], own: t.Sequence[Place], refusals: Refusals
) -> None:
    """Add refusals for the reboots of ``machines``, in this order, that would endanger the cluster's quorum.

    Members on hosts that were not observed count as healthy here. The module checks them just before each reboot.

    :param own: all hosts of the group.
    """
    clusters: dict[str, dict[str, str]] = {}
    for place in own:
        local = place.observed.local
        if local is not None and local.members and local.status is not None:
            clusters.setdefault(local.status.cluster_id, {})[place.host] = place.name
    if machines and len(clusters) > 1:
        refusals.extend([refuse_several_clusters(group.title, clusters, (place.observed for place in own))])
        return
    members = _list_members(own)
    formed = [place for place in own if place.observed.data.initialised]
    if not members:
        if machines and len(formed) > 1 and all(place.is_down for place in formed) and not group.allow_downtime:
            refusals.add("no-healthy-member/reboot", group.title)
        return
    hosts = [InventoryHost(place.host, place.name, place.observed) for place in own]
    roster = build_roster(hosts, MemberList(tuple(members), ListSource.SERVER))
    ids = {host: member.id for host, member in roster.members_of_observed_hosts.items()}
    down = {ids[place.host] for place in own if place.host in ids and place.is_down}
    for machine in machines:
        here = [place for place in machine.places if place.host in ids]
        for place in here:
            identifier = ids[place.host]
            away = down | {ids[other.host] for other in here}
            verdict = evaluate_quorum_gate(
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


def _list_members(own: t.Iterable[Place]) -> tuple[Member, ...]:
    """Return the members that the servers on these hosts list, if these servers have a quorum."""
    return listed_members((place.observed for place in own), with_quorum=True)


def _make_reboot_step(
    place: Place, machine: _Machine, turns: t.Mapping[_Machine, int], places: t.Sequence[Place]
) -> Reboot:
    """Return a host's part of a reboot: its turn, the hosts to wait for, and the possible new leaders.

    :param places: the hosts of all groups.
    """
    turn = turns[machine]
    before = [other for other in turns if other.groups & machine.groups and turns[other] < turn]
    later = {other.observed.data.member_id for each, number in turns.items() if number > turn for other in each.places}
    clusters = {group for group in place.groups if group.is_cluster}
    own = [other for other in places if clusters.intersection(other.groups)]  # a learner lists no members
    others = [member for member in _list_members(own) if member.id != place.observed.data.member_id]
    own_ids = {other.observed.data.member_id for other in own}
    own_urls = ServerSettings(place.observed.running).client_urls
    broken = find_broken_links(other.observed for other in own)
    cut_off = list_cut_off_peers(broken, place.observed.data.member_id)
    # Of the two ends of a broken link, the member with more broken links is the likelier cause.
    excess = {peer: len(list_cut_off_peers(broken, peer)) - len(cut_off) for peer in cut_off}
    return Reboot(
        turn=turn,
        reason=machine.reason,
        together=tuple(other.host for other in machine.acting),
        after=tuple(other.host for each in before for other in each.places),
        boot_id=place.observed.system.boot_id,
        peers=tuple(
            url
            for member in others
            for url in choose_member_urls(member.client_urls, own_urls, is_in_inventory=member.id in own_ids)
        ),
        transfer_to=tuple(member.name for member in others if member.id not in later),
        stays=bool(machine.by_hand),
        excused_peers=tuple(sorted(peer for peer in excess if peer in later and excess[peer] >= 0)),
        repairs_connections=bool(excess) and max(excess.values()) <= 0,
        allow_downtime=any(group.allow_downtime for group in place.groups),
    )


def _format_group_plan(
    group: Group,
    machines: t.Sequence[_Machine],
    turns: t.Mapping[_Machine, int],
    selected: t.Collection[str],
    controller: _Machine | None,
) -> str:
    """Format the reboot plan of one group for the terminal.

    :param machines: all machines, including the machines that do not reboot.
    :param selected: the names that the user has selected. Without names, the title says that the machines need a
        reboot.
    :param controller: the controller's machine if it is to reboot, or else ``None``.
    """
    own = [machine for machine in machines if group in machine.groups]
    going = sorted((machine for machine in own if machine in turns), key=lambda machine: turns[machine])
    number = len({*going, *(machine for machine in own if machine is controller)})
    if not number:
        lines = [f"{group.title}: no machine " + ("reboots" if selected else "needs a reboot")]
    else:
        lines = [f"{group.title}: reboot, {number} of {len(own)} machines" + ("" if selected else " need it")]
    for machine in going:
        here = [place for place in machine.places if group in place.groups]
        leads = "; transfers leadership first" if any(place.is_leader for place in here) else ""
        stays = "; only runs your tasks" if machine is controller else ""
        verb = "stop and start" if machine is controller else "reboot"
        hosts = ", ".join(place.host for place in here)
        lines.append(f"  turn {turns[machine]}: {verb} {hosts} ({machine.reason}{leads}{stays})")
    left = [machine for machine in own if machine.reason and machine not in turns and machine is not controller]
    if left:
        hosts = ", ".join(place.host for machine in left for place in machine.places)
        lines.append(f"  note: {hosts} share a machine, and another cluster on it refuses the reboot")
    return "\n".join(lines)
