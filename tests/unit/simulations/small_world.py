# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Model a few machines as immutable values, so that a search can visit each of their states once.

The hosts use the collection's rules of fencing. etcd is reduced to member lists: a cluster serves, and acknowledges
writes, as soon as most of its voters run on one network. Between two events, there is enough time for all hosts to
check their peers. ``fencing_world`` has the real TLS handshakes, and ``simulation`` has Raft's logs.
"""

from __future__ import annotations

import enum
import functools
import json
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._cluster import fencing_rules as fencing
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import quorum
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import FenceRecord, decode, encode
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import peer_url

NUMBERS_BY_URL = {peer_url(number): number for number in range(1, 6)}
NOW = 1_800_000_000.0
SHORT_ABSENCE_SECONDS, LONG_ABSENCE_SECONDS = 60.0, 86_400.0

# The states of a machine. With all but the first two states, the machine is on.
OFF, STRANGER, STOPPED, FENCED, WAITING, RUNNING = "off", "stranger", "stopped", "fenced", "waiting", "running"


class Fencing(enum.Enum):
    """The mode of fencing of all machines."""

    OFF, ON_PROOF, STRICT = "off", "on proof", "strict"


class Listed(t.NamedTuple):
    """An entry of a member list. ``number`` is the machine whose address the member has."""

    number: int
    id: str
    name: str
    is_learner: bool = False
    has_started: bool = True


class RestoreNote(t.NamedTuple):
    """What a restore has written into a member's data."""

    time: int = 0
    former_ids: tuple[str, ...] = ()
    branches: tuple[str, ...] = ()
    former_end: tuple[int, ...] = (0, 0)


class Data(t.NamedTuple):
    """A member's data.

    :ivar record: the JSON of a ``FenceRecord``, because that class is not hashable.
    :ivar has_had_leader: whether the data has a leader's first entry, although its cluster has never served.
    """

    cluster_id: str
    member_id: str
    members: tuple[Listed, ...]
    last_index: int
    record: str = "{}"
    note: RestoreNote = RestoreNote()
    has_had_leader: bool = False

    def __bool__(self) -> bool:
        return bool(self.cluster_id)

    @property
    def has_served(self) -> bool:
        return any(member.has_started for member in self.members)

    @property
    def voter_ids(self) -> set[str]:
        return {member.id for member in self.members if not member.is_learner}


NO_DATA = Data("", "", (), 0)


class Backup(t.NamedTuple):
    """A snapshot of a cluster. The note of a restored cluster has the snapshot's time and history."""

    cluster_id: str
    note: RestoreNote = RestoreNote()


class Machine(t.NamedTuple):
    """A machine. Machines that are cut off reach only each other, and the controller reaches only the other machines.

    :ivar staged: the data that a restore has prepared on a machine that has no other data.
    :ivar doubts: what a waiting start remembers.
    :ivar backups: the snapshots of the first cluster, and of each restore that has served with this machine.
    """

    number: int
    state: str = STOPPED
    data: Data = NO_DATA
    has_unit: bool = False
    stands_by: bool = False
    is_cut_off: bool = False
    staged: Data = NO_DATA
    doubts: tuple[fencing.Doubt, ...] = ()
    backups: frozenset[Backup] = frozenset()


class Quorum(t.NamedTuple):
    """The running members of a cluster that serves, by the numbers of their machines."""

    cluster_id: str
    is_cut_off: bool
    numbers: tuple[int, ...]


class World(t.NamedTuple):
    """The machines, in the order of their numbers from 1, and what is known about their past.

    :ivar served_ids: the clusters that have acknowledged writes, in the order of their first quorum.
    :ivar recorded_ids: the cluster IDs that the controller remembers.
    :ivar dropped: the machines that the user has declared gone for good.
    """

    machines: tuple[Machine, ...]
    fencing_mode: Fencing
    served_ids: tuple[str, ...]
    restore_count: int = 0
    recorded_ids: tuple[str, ...] = ()
    dropped: frozenset[int] = frozenset()

    @property
    def has_fencing(self) -> bool:
        return self.fencing_mode is not Fencing.OFF

    def machine(self, number: int) -> Machine:
        return self.machines[number - 1]

    def change(self, number: int, **changes: t.Any) -> World:
        """Return the world with other values in the fields of one machine."""
        changed = self.machine(number)._replace(**changes)
        return self._replace(machines=(*self.machines[: number - 1], changed, *self.machines[number:]))

    def stop(self, number: int, state: str = STOPPED) -> World:
        return self.change(number, state=state, doubts=())

    @property
    def quorums(self) -> tuple[Quorum, ...]:
        return _find_quorums(self.machines)

    def serves(self, number: int) -> bool:
        return any(number in each.numbers for each in self.quorums)


def format_record(record: FenceRecord) -> str:
    return json.dumps(encode(record), sort_keys=True)


@functools.cache
def parse_record(text: str) -> FenceRecord:
    return decode(FenceRecord, json.loads(text))


# --- etcd ---


@functools.lru_cache(maxsize=4096)
def _find_quorums(machines: tuple[Machine, ...]) -> tuple[Quorum, ...]:
    groups: dict[tuple[str, bool], list[Machine]] = {}
    for machine in machines:
        if machine.state == RUNNING:
            groups.setdefault((machine.data.cluster_id, machine.is_cut_off), []).append(machine)
    quorums = []
    for (cluster_id, is_cut_off), group in groups.items():
        newest = find_newest_data(group)
        listed_ids = {member.id for member in newest.members}
        listed = [machine for machine in group if machine.data.member_id in listed_ids]
        if sum(machine.data.member_id in newest.voter_ids for machine in listed) >= quorum(len(newest.voter_ids)):
            quorums.append(Quorum(cluster_id, is_cut_off, tuple(machine.number for machine in listed)))
    return tuple(quorums)


def find_newest_data(machines: t.Iterable[Machine]) -> Data:
    return max((machine.data for machine in machines), key=lambda data: data.last_index)


def replicate(world: World, serving: Quorum, members: t.Sequence[Listed] | None = None) -> World:
    """Let a cluster acknowledge a write, and give its running members the same data.

    The index only grows if other data has the same index, so that the number of states stays finite.

    :param members: the new member list, if it changes.
    """
    newest = find_newest_data(map(world.machine, serving.numbers))
    others = [machine.data or machine.staged for machine in world.machines if machine.number not in serving.numbers]
    same_cluster = [data.last_index for data in others if data.cluster_id == serving.cluster_id]
    restored = [data.note.former_end[1] for data in others if serving.cluster_id in data.note.former_ids[:1]]
    last_index = max(newest.last_index, 100, *(index + 1 for index in (*same_cluster, *restored)))
    running_ids = {world.machine(number).data.member_id for number in serving.numbers}
    listed = tuple(
        member._replace(has_started=True) if member.id in running_ids else member
        for member in members or newest.members
    )
    for number in serving.numbers:
        data, backups = world.machine(number).data, world.machine(number).backups
        if data.note.time and Backup(data.cluster_id, data.note) not in backups:
            world = world.change(number, backups=backups | {Backup(data.cluster_id, data.note)})
        if (data.members, data.last_index) != (listed, last_index):
            world = world.change(
                number, data=data._replace(members=listed, last_index=last_index, has_had_leader=False)
            )
    for machine in world.machines:
        is_near = machine.state == RUNNING and machine.is_cut_off == serving.is_cut_off
        is_own = is_near and machine.data.cluster_id == serving.cluster_id
        if is_own and all(member.id != machine.data.member_id for member in listed):
            world = world.stop(machine.number)  # A removed member exits.
    if serving.cluster_id not in world.served_ids:
        world = world._replace(served_ids=(*world.served_ids, serving.cluster_id))
    return world


# --- Fencing ---


@functools.cache
def describe_member(data: Data, mode: Fencing, absence_seconds: float = LONG_ABSENCE_SECONDS) -> fencing.LocalMember:
    """Return what fencing reads about the member in this data."""
    return fencing.LocalMember(
        data.cluster_id,
        parse_record(data.record).former_ids,
        is_learner=data.member_id not in data.voter_ids,
        has_served=data.has_served,
        needs_run=bool(data.note.time),
        voter_count=len(data.voter_ids),
        last_write=NOW - absence_seconds,
        is_strict=mode is Fencing.STRICT,
    )


@functools.cache
def _choose_peers(number: int, data: Data) -> tuple[fencing.Peer, ...]:
    listed = [
        fencing.Peer(member.name, peer_url(member.number), True, "" if member.is_learner else member.id)
        for member in data.members
        if member.id != data.member_id
    ]
    return fencing.choose_peers(listed, parse_record(data.record).members, [peer_url(number)])


def ask_peers(world: World, machine: Machine) -> tuple[fencing.Answer, ...]:
    return tuple(ask_peer(world, machine, peer) for peer in _choose_peers(machine.number, machine.data))


def ask_peer(world: World, machine: Machine, peer: fencing.Peer) -> fencing.Answer:
    server = world.machine(NUMBERS_BY_URL[peer.url])
    if server.is_cut_off != machine.is_cut_off or server.state not in (RUNNING, STRANGER):
        return fencing.Answer(peer)
    if server.state == STRANGER:
        return fencing.Answer(peer, rejection="its certificate is not trusted")
    data = server.data
    return fencing.Answer(peer, data.cluster_id, data.has_served, world.serves(server.number), clock=NOW)


def start(
    world: World, number: int, *, has_permit: bool = False, absence_seconds: float = LONG_ABSENCE_SECONDS
) -> World:
    """Begin the start of a machine's unit, or let a waiting start ask once more, as ``_host_tool/fence`` does."""
    machine = world.machine(number)
    if not machine.has_unit or not machine.data:
        return world.stop(number)
    if not world.has_fencing:
        return world.stop(number, RUNNING)
    member, answers = describe_member(machine.data, world.fencing_mode, absence_seconds), ask_peers(world, machine)
    if fencing.reason_to_stop(member, answers):
        return world.stop(number, FENCED)
    # The doubts are dated back, because more than a minute passes between two events.
    doubts = fencing.update_doubts(member, machine.doubts, answers, NOW)
    if fencing.reason_to_wait(member, fencing.Start(NOW, has_permit=has_permit), answers, doubts):
        return world.change(number, state=WAITING, doubts=tuple(fencing.Doubt(each.answer, 0.0) for each in doubts))
    return world.stop(number, RUNNING)


def _watch(world: World, machine: Machine, *, has_permit: bool) -> World:
    """Check a running member once, as its watcher does."""
    member, answers = describe_member(machine.data, world.fencing_mode), ask_peers(world, machine)
    if fencing.reason_to_stop(member, answers):
        return world.stop(machine.number, FENCED)
    if not has_permit and fencing.is_restore_pending(member, answers):
        return world.stop(machine.number, WAITING)
    return world


@functools.lru_cache(maxsize=1 << 16)
def settle(world: World, permitted: tuple[int, ...] = ()) -> World:
    """Let the clusters elect leaders, and let the hosts check their peers, until nothing changes any more.

    :param permitted: the machines on which a run is waiting for the member.
    """
    while True:
        for serving in world.quorums:
            world = replicate(world, serving)
        checked = next((each for each in _check_each_member(world, permitted) if each != world), None)
        if checked is None:
            return world
        world = checked


def _check_each_member(world: World, permitted: t.Container[int]) -> t.Iterator[World]:
    for machine in world.machines if world.has_fencing else ():
        if machine.state == RUNNING:
            yield _watch(world, machine, has_permit=machine.number in permitted)
        elif machine.state == WAITING:
            yield start(world, machine.number, has_permit=machine.number in permitted)
