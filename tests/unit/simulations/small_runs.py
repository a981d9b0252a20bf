# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the collection's planner and status on a ``small_world``, and carry out the plans."""

from __future__ import annotations

import dataclasses
import functools
import itertools
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.left_behind_members import complete_record
from ansible_collections.quorum.etcd.plugins.module_utils._cluster import fencing_rules as fencing
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import (
    cluster_id,
    member_id,
    parse_initial_cluster,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.duration import DAY_SECONDS
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.left_behind_members import address_of
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Desired,
    InternalObservations,
    Member,
    ObservedBackup,
    ObservedData,
    ObservedEndpoint,
    ObservedFiles,
    ObservedHost,
    ObservedProcess,
    ObservedRelease,
    ObservedService,
    ServerAtLeftBehindAddress,
    Status,
    StoredMember,
    Versions,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import STANDS_BY
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.datadir import staging_path
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing.check import judge_answers
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing.left_behind_addresses import (
    choose_addresses,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.restore_source import find_source
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.datacenters import with_standby_roles
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.restore_setting import LATEST, SURVIVORS
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec, cluster_identity
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.hosts.roster import IS_UNREACHABLE
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import (
    CONVERGE,
    RESTORE,
    AbsentHost,
    Plan,
    PlanOptions,
    RemovalTargets,
    Step,
    Turn,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import PrepareOptions
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import ClusterStatus, cluster_status
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import (
    UNIT,
    Failed,
    client_url,
    host_name,
    make_desired,
    make_system,
    peer_url,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.small_world import (
    NO_DATA,
    NOW,
    NUMBERS_BY_URL,
    OFF,
    RUNNING,
    STRANGER,
    Backup,
    Data,
    Fencing,
    Listed,
    Machine,
    Quorum,
    RestoreNote,
    World,
    ask_peer,
    ask_peers,
    describe_member,
    find_newest_data,
    format_record,
    parse_record,
    replicate,
    settle,
    start,
)
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

SITE, FAILOVER = "site", "failover"
PRIMARY, STANDBY = "fra", "ams"
_VERSION = "3.6.16"
_DATA_DIR = "/var/lib/etcd"
_MAX_ROUNDS = 3


class Layout(t.NamedTuple):
    """The member name for each machine, and the machines in the standby data center."""

    names: tuple[str, ...]
    standby_numbers: tuple[int, ...] = ()

    def datacenter(self, number: int) -> str:
        if not self.standby_numbers:
            return ""
        return STANDBY if number in self.standby_numbers else PRIMARY

    def desire(self, number: int, *, stands_by: bool) -> Desired:
        settings = {"ETCD_MAX_LEARNERS": "64"} if self.standby_numbers else {}
        settings.update({STANDS_BY: self.datacenter(number)} if stands_by else {})
        return make_desired(number, name=self.names[number - 1], settings=settings, stands_by=stands_by)


class Command(t.NamedTuple):
    """A playbook, the machines in its inventory, and its options. A restore uses the surviving data."""

    playbook: str
    inventory: tuple[int, ...]
    remove: tuple[str, ...] = ()
    replace: tuple[str, ...] = ()
    allow_data_loss: bool = False
    restore_as: str = ""

    def __str__(self) -> str:
        options = {
            "etcd_remove_members": ",".join(self.remove),
            "etcd_replace_members": ",".join(self.replace),
            "etcd_allow_data_loss": "true" if self.allow_data_loss else "",
            "etcd_restore_as": self.restore_as,
        }
        given = "".join(f" -e {name}={value}" for name, value in options.items() if value)
        return f"{self.playbook} on {format_numbers(self.inventory)}{given}"


class Outcome(t.NamedTuple):
    """One way in which a run can end. ``interruption`` describes an early end that the search counts as a fault."""

    world: World
    is_successful: bool = False
    interruption: str = ""


def format_numbers(numbers: t.Iterable[int]) -> str:
    return "+".join(map(str, numbers))


# --- Observation ---


class _Sight(t.NamedTuple):
    """Everything that the observation of a host depends on. Many worlds look alike, and share their plans."""

    machine: Machine
    leader_id: str
    answers: tuple[fencing.Answer, ...] | None
    servers: tuple[ServerAtLeftBehindAddress, ...]
    is_for_restore: bool
    fencing_mode: Fencing


def _look(world: World, inventory: t.Iterable[int], *, is_for_restore: bool = False) -> tuple[_Sight, ...]:
    machines = [world.machine(number) for number in inventory]
    return tuple(
        _look_at(world, machine, is_for_restore=is_for_restore)
        for machine in machines
        if not machine.is_cut_off and machine.state not in (OFF, STRANGER)
    )


def _look_at(world: World, machine: Machine, *, is_for_restore: bool) -> _Sight:
    machine = machine._replace(backups=frozenset())  # Only ``choose_latest_backup`` looks at the backups.
    data = machine.data or (machine.staged if is_for_restore else NO_DATA)
    if not data:
        return _Sight(machine._replace(staged=NO_DATA), "", None, (), is_for_restore, world.fencing_mode)
    leader_id = next((_choose_leader(world, each) for each in world.quorums if machine.number in each.numbers), "")
    answers = ask_peers(world, machine) if world.has_fencing and machine.has_unit else None
    asked = _choose_addresses(data, is_healthy=bool(leader_id), is_for_restore=is_for_restore)
    servers = tuple(
        ServerAtLeftBehindAddress(address_of(answer.peer.url), answer.cluster_id, answer.rejection, answer.has_quorum)
        for answer in (ask_peer(world, machine, peer) for peer in asked)
        if answer.cluster_id or answer.rejection
    )
    return _Sight(machine._replace(doubts=()), leader_id, answers, servers, is_for_restore, world.fencing_mode)


def _choose_leader(world: World, serving: Quorum) -> str:
    running = [world.machine(number).data for number in serving.numbers]
    return next(data.member_id for data in running if data.member_id in data.voter_ids)


@functools.cache
def _choose_addresses(data: Data, *, is_healthy: bool, is_for_restore: bool) -> list[fencing.Peer]:
    listed = _list_members(data) if is_healthy else ()
    return choose_addresses(parse_record(data.record), listed, _list_stored_members(data) if is_for_restore else ())


def _list_members(data: Data) -> tuple[Member, ...]:
    return tuple(
        Member(
            member.id,
            member.name,
            (peer_url(member.number),),
            (client_url(member.number),) if member.has_started else (),
            member.is_learner,
        )
        for member in data.members
    )


def _list_stored_members(data: Data) -> tuple[StoredMember, ...]:
    return tuple(StoredMember(member.name, peer_url(member.number)) for member in data.members)


@functools.cache
def _observe(layout: Layout, sight: _Sight) -> ObservedHost:
    machine = sight.machine
    desired = layout.desire(machine.number, stands_by=machine.stands_by)
    is_running = machine.state == RUNNING
    data = machine.data or machine.staged
    record = parse_record(data.record)
    fence = None
    if sight.answers is not None:
        next_start = None if is_running else fencing.Start(NOW)
        fence = judge_answers(describe_member(data, sight.fencing_mode), record, sight.answers, next_start)
        fence = dataclasses.replace(fence, watcher=fencing.RUNNING if is_running else "")
    files = ObservedFiles(desired.environment, None, UNIT, desired.release) if machine.has_unit else ObservedFiles()
    return ObservedHost(
        nonce="",
        system=make_system(desired.host),
        service=ObservedService("etcd", exists=machine.has_unit, enabled=machine.has_unit, main_pid=int(is_running)),
        files=files,
        data=_observe_data(sight),
        releases=(ObservedRelease(desired.release, _VERSION),),
        process=ObservedProcess(1, f"{desired.release}/etcd", desired.environment, 0.0) if is_running else None,
        local=_observe_server(sight) if is_running else None,
        fence=fence,
        internal=InternalObservations(
            record_without_fencing=record if fence is None and record.members else None,
            servers_at_left_behind_addresses=sight.servers,
            stored_members=_list_stored_members(data) if sight.is_for_restore else (),
        ),
    )


def _observe_data(sight: _Sight) -> ObservedData:
    data = sight.machine.data or sight.machine.staged
    if not data:
        return ObservedData(_DATA_DIR, f"{_DATA_DIR}/member/wal", "empty", missing_mounts=())
    path = _DATA_DIR if sight.machine.data else staging_path(_DATA_DIR)
    observed = ObservedData(
        path,
        f"{path}/member/wal",
        "initialised",
        data.member_id,
        data.cluster_id,
        restored=data.note.time,
        former_ids=data.note.former_ids,
        former_end=data.note.former_end,
        branches=data.note.branches,
    )
    if sight.leader_id and not sight.is_for_restore:  # The WAL of a healthy member is not read.
        return observed
    return dataclasses.replace(
        observed,
        last_index=data.last_index,
        last_term=2 if data.has_served or data.has_had_leader else 1,
        peer_urls={member.id: (peer_url(member.number),) for member in data.members},
    )


def _observe_server(sight: _Sight) -> ObservedEndpoint:
    data, url = sight.machine.data, client_url(sight.machine.number)
    if not sight.leader_id:
        return ObservedEndpoint(url, False, "no leader")
    is_learner = data.member_id not in data.voter_ids
    status = Status(
        data.member_id,
        data.cluster_id,
        _VERSION,
        sight.leader_id,
        is_learner=is_learner,
        raft_term=2,
        raft_applied_index=data.last_index,
    )
    members = None if is_learner else _list_members(data)
    return ObservedEndpoint(url, True, versions=Versions(_VERSION, "3.6.0"), status=status, members=members)


def _observe_all(layout: Layout, sights: t.Iterable[_Sight]) -> dict[str, ObservedHost]:
    return {host_name(sight.machine.number): _observe(layout, sight) for sight in sights}


# --- The status ---


def read_status(layout: Layout, world: World, inventory: tuple[int, ...]) -> ClusterStatus:
    return _read_status(layout, inventory, _look(world, inventory))


@functools.cache
def _read_status(layout: Layout, inventory: tuple[int, ...], sights: tuple[_Sight, ...]) -> ClusterStatus:
    observed = _observe_all(layout, sights)
    names = {host_name(number): layout.names[number - 1] for number in inventory}
    return cluster_status("etcd", observed, {host: IS_UNREACHABLE for host in names if host not in observed}, names)


# --- The choice of a backup ---


def list_backups(machine: Machine) -> frozenset[Backup]:
    """Return a machine's snapshots, with the snapshot that release 1.6.0 has kept of any restored data."""
    data = machine.data
    return machine.backups | {Backup(data.cluster_id, data.note)} if data.note.time else machine.backups


def choose_latest_backup(layout: Layout, world: World, inventory: tuple[int, ...]) -> str:
    """Return the cluster whose snapshot ``etcd_restore=latest`` chooses, or an empty string if the restore asks."""
    sights = _look(world, inventory, is_for_restore=True)
    backups = tuple(list_backups(world.machine(sight.machine.number)) for sight in sights)
    return _choose_latest_backup(layout, sights, backups) if sights else ""


@functools.cache
def _choose_latest_backup(layout: Layout, sights: tuple[_Sight, ...], backups: tuple[frozenset[Backup], ...]) -> str:
    observed = {
        host: dataclasses.replace(each, clock=NOW + DAY_SECONDS, backup_parts=tuple(map(_observe_backup, sorted(own))))
        for (host, each), own in zip(_observe_all(layout, sights).items(), backups)
    }
    identity = cluster_identity([_make_spec(layout, sight.machine.number, "") for sight in sights], observed)
    return find_source(LATEST, "etcd", observed, (), identity).origin.cluster_id


def _observe_backup(backup: Backup) -> ObservedBackup:
    return ObservedBackup(
        f"/var/backups/etcd/{backup.cluster_id}.db",
        time=backup.note.time or NOW - DAY_SECONDS,
        identity=Identity((backup.cluster_id, *backup.note.former_ids)),
        branches=backup.note.branches,
    )


# --- Plans ---


class _Round(t.NamedTuple):
    """What a plan knows about its run.

    :ivar restore_count: the number of earlier restores, from which the clock and the token of a restore follow.
    """

    command: Command
    fencing_mode: Fencing
    restore_count: int = 0
    recorded_ids: tuple[str, ...] = ()
    is_first: bool = True
    targets: RemovalTargets = RemovalTargets()

    @property
    def restores(self) -> bool:
        return self.is_first and self.command.playbook != SITE


class _Planned(t.NamedTuple):
    """A plan, and the hosts that are to be standby members."""

    plan: Plan
    standby_hosts: frozenset[str]


def _plan(layout: Layout, world: World, this_round: _Round) -> _Planned | None:
    """Observe the hosts and plan as ``plan_cluster`` does. Return ``None`` if the run is refused."""
    inventory = this_round.command.inventory
    if this_round.command.playbook == FAILOVER and not this_round.is_first:
        inventory = layout.standby_numbers
    sights = _look(world, inventory, is_for_restore=this_round.restores)
    return _plan_from_sights(layout, sights, this_round) if sights else None


@functools.cache
def _plan_from_sights(layout: Layout, sights: tuple[_Sight, ...], this_round: _Round) -> _Planned | None:
    command = this_round.command
    failover_to = STANDBY if command.playbook == FAILOVER else ""
    numbers = [sight.machine.number for sight in sights]
    if failover_to and not set(numbers) & set(layout.standby_numbers):
        return None
    observed = {
        host: dataclasses.replace(each, nonce=f"{this_round.restore_count:016x}", clock=_clock(this_round))
        for host, each in _observe_all(layout, sights).items()
    }
    specs = tuple(_make_spec(layout, number, failover_to) for number in numbers)
    if layout.standby_numbers:
        specs = with_standby_roles(specs, observed, changes=this_round.restores)
    desired = [layout.desire(number, stands_by=each.stands_by) for number, each in zip(numbers, specs)]
    absent = [
        AbsentHost(host_name(number), layout.names[number - 1], IS_UNREACHABLE, layout.datacenter(number))
        for number in command.inventory
        if number not in numbers
    ]
    options = PlanOptions(
        "etcd",
        operation=RESTORE if this_round.restores else CONVERGE,
        remove=command.remove,
        replace=command.replace,
        allow_data_loss=command.allow_data_loss,
        failover_to=failover_to,
        datacenter=layout.datacenter(numbers[0]),
        fencing=this_round.fencing_mode is not Fencing.OFF,
        fences_on_proof=this_round.fencing_mode is Fencing.ON_PROOF,
        again=not this_round.is_first,
        targets=this_round.targets,
    )
    try:
        if this_round.restores:
            source = find_source(
                SURVIVORS,
                "etcd",
                {each.host: observed[each.host] for each in sorted(specs, key=lambda each: each.stands_by)},
                (),
                cluster_identity(specs, observed),
                declared=command.restore_as,
                recorded_ids=this_round.recorded_ids,
            )
            options = dataclasses.replace(options, source=source)
        made = plan(desired, observed, absent, options)
    except QuorumError:
        return None
    return _Planned(made, frozenset(each.host for each in desired if each.stands_by))


@functools.cache
def _make_spec(layout: Layout, number: int, failover_to: str) -> MemberSpec:
    return spec(number, name=layout.names[number - 1], datacenter=layout.datacenter(number), failover_to=failover_to)


def _clock(this_round: _Round) -> float:
    return NOW + 3600 * this_round.restore_count


def _next_round(this_round: _Round, made: Plan) -> _Round:
    return _Round(this_round.command, this_round.fencing_mode, is_first=False, targets=made.targets)


# --- Runs ---


def run(layout: Layout, world: World, command: Command, *, may_be_interrupted: bool = False) -> list[Outcome]:
    """Return the ways in which a run can end. A refused run has no outcome."""
    first = _Round(command, world.fencing_mode)
    if first.restores:
        first = first._replace(restore_count=world.restore_count, recorded_ids=world.recorded_ids)
    planned = _plan(layout, world, first)
    if planned is None:
        return []
    if planned.plan.kind != RESTORE:
        return [_converge(layout, world, first, planned)]
    world = world._replace(restore_count=world.restore_count + 1)
    *early_ends, finished = _restore(world, planned.plan, int(_clock(first)), may_be_interrupted=may_be_interrupted)
    if not finished.is_successful:
        return [*early_ends, finished]
    if may_be_interrupted:
        early_ends.append(Outcome(finished.world, interruption="ends before its second plan"))
    return [*early_ends, _plan_again(layout, finished.world, _next_round(first, planned.plan))]


def _plan_again(layout: Layout, world: World, this_round: _Round, rounds_left: int = _MAX_ROUNDS) -> Outcome:
    planned = _plan(layout, world, this_round) if rounds_left else None
    return Outcome(world) if planned is None else _converge(layout, world, this_round, planned, rounds_left - 1)


def _converge(
    layout: Layout, world: World, this_round: _Round, planned: _Planned, rounds_left: int = _MAX_ROUNDS
) -> Outcome:
    """Carry out a plan of ``site``, and the plans that follow it."""
    made = planned.plan
    assert made.kind in ("nothing", CONVERGE, "cold-start"), f"{this_round.command} plans a {made.kind}"
    if this_round.command.playbook == SITE and made.kind != "cold-start":
        named = {number for number, name in enumerate(layout.names, 1) if name in this_round.command.remove}
        world = world._replace(dropped=world.dropped | named) if named and world.restore_count else world
    for turn in made.turns:
        world, is_successful = _take_turn(layout, world, planned, turn)
        if not is_successful:
            return Outcome(world)
    if made.kind == "cold-start" or this_round.restores:
        return _plan_again(layout, world, _next_round(this_round, made), rounds_left)
    return Outcome(world, is_successful=True)


def _number(step: Step) -> int:
    return int(step.host.removeprefix("etcd"))


def _take_turn(layout: Layout, world: World, planned: _Planned, turn: Turn) -> tuple[World, bool]:
    """Return the world after a turn, and whether all its steps have succeeded."""
    with_server = tuple(_number(step) for step in turn.steps if step.action != "remove")
    try:
        for step in turn.steps:
            world = _take_step(layout, world, planned, step)
    except Failed:
        return settle(world), False
    world = settle(world, with_server)
    if not all(map(world.serves, with_server)):
        return settle(world), False
    for step in turn.steps:
        if step.promote:
            serving, members = _find_cluster(world, planned.plan.cluster_id)
            voters = [each._replace(is_learner=False) if each.number == _number(step) else each for each in members]
            world = replicate(world, serving, voters)
    return settle(world), True


def _find_cluster(world: World, wanted_id: str) -> tuple[Quorum, tuple[Listed, ...]]:
    """Return the quorum of a cluster that the controller can reach, and the cluster's members.

    :raises Failed: there is no such quorum.
    """
    for serving in world.quorums:
        if serving.cluster_id == wanted_id and not serving.is_cut_off:
            return serving, find_newest_data(map(world.machine, serving.numbers)).members
    raise Failed("no quorum")


def _take_step(layout: Layout, world: World, planned: _Planned, step: Step) -> World:
    """Carry out a step, without waiting for its server.

    :raises Failed: the step needs a quorum, or would cost the quorum, which the module's quorum gate prevents.
    """
    number, made = _number(step), planned.plan
    if step.remove:
        serving, members = _find_cluster(world, made.cluster_id)
        world = replicate(world, serving, [member for member in members if member.id != step.remove])
        _find_cluster(world, made.cluster_id)
    if step.decommission:
        world = world.stop(number).change(number, data=NO_DATA, has_unit=False, stands_by=False)
    if step.action == "remove":
        return world
    if step.starts_new_member:
        serving, members = _find_cluster(world, made.cluster_id)
        own_id = step.member_id
        if step.add:
            own_id = member_id([peer_url(number)], made.cluster_id)
            added = Listed(number, own_id, layout.names[number - 1], step.add == "learner", has_started=False)
            members = tuple(sorted((*members, added)))
            world = replicate(world, serving, members)
        last_index = world.machine(serving.numbers[0]).data.last_index
        world = world.change(number, data=Data(made.cluster_id, own_id, members, last_index), staged=NO_DATA)
    if made.fence_record is not None:
        world = world.change(number, data=world.machine(number).data._replace(record=format_record(made.fence_record)))
    world = world.change(number, has_unit=True, stands_by=step.host in planned.standby_hosts)
    if world.machine(number).state == RUNNING and step.action != "restart":
        return world
    return start(world.stop(number), number, has_permit=True)


# --- Restores ---

# How far a host has come in the turn that replaces the data.
_UNTOUCHED, _PLACED, _CONFIGURED, _STARTED, _CUT_OFF = _STAGES = (
    "is untouched",
    "has the new data",
    "has the new data and its unit",
    "has started",
    "has started and is cut off",
)


def _restore(world: World, made: Plan, now: int, *, may_be_interrupted: bool) -> t.Iterator[Outcome]:
    """Yield the early ends of a restore, and last its regular end."""
    steps = [step for turn in made.turns for step in turn.steps]
    prepared = {
        _number(step): _prepare(step.options, now) for step in steps if isinstance(step.options, PrepareOptions)
    }
    for step in steps:
        if step.action == "stop":
            world = world.stop(_number(step))
            if may_be_interrupted:
                yield Outcome(settle(world), interruption=f"ends when {_number(step)} has stopped")
    for number, data in prepared.items():
        if world.machine(number).data == NO_DATA:
            world = world.change(number, staged=data)
    if may_be_interrupted:
        yield Outcome(settle(world), interruption="ends when the data is prepared")
    world = _record_successor_id(world, made.cluster_id)
    complete = (_STARTED,) * len(prepared)
    for stages in itertools.product(_STAGES, repeat=len(prepared)) if may_be_interrupted else ():
        if stages != complete and stages.count(_CUT_OFF) <= 1 and set(stages) != {_UNTOUCHED}:
            text = ", ".join(f"{number} {stage}" for number, stage in zip(prepared, stages))
            yield Outcome(_replace_data(world, prepared, stages), interruption=f"ends when {text}")
    # Without fencing, nothing holds such members back, so their restore has taken effect.
    if may_be_interrupted and world.has_fencing:
        elected = {
            number: data._replace(last_index=data.last_index + 1, has_had_leader=True)
            for number, data in prepared.items()
        }
        interruption = "ends when a leader is elected, but no member has published its URLs"
        yield Outcome(_replace_data(world, elected, (_CONFIGURED,) * len(elected)), interruption=interruption)
    world = _replace_data(world, prepared, complete)
    yield Outcome(world, is_successful=all(map(world.serves, prepared)))


def _record_successor_id(world: World, restored_id: str) -> World:
    """Remember the new ID on the controller, as ``run_step`` does before the data is replaced."""
    return world._replace(recorded_ids=(*world.recorded_ids, restored_id)) if world.has_fencing else world


def _prepare(options: PrepareOptions, now: int) -> Data:
    """Return the data that the module ``restore`` makes for a member."""
    members = sorted(
        Listed(NUMBERS_BY_URL[urls[0]], member_id(urls, options.token), name, has_started=False)
        for name, urls in parse_initial_cluster(options.initial_cluster).items()
    )
    return Data(
        cluster_id(member.id for member in members),
        member_id(options.peer_urls, options.token),
        tuple(members),
        last_index=len(members),
        record=format_record(complete_record(options.succession, {}, options.former_ids).record),
        note=RestoreNote(now, options.former_ids, options.branches, tuple(options.former_end)),
    )


def _replace_data(world: World, prepared: t.Mapping[int, Data], stages: t.Sequence[str]) -> World:
    """Return the world after a run in which the hosts have reached these stages, and which has then ended."""
    reached = {number: stage for number, stage in zip(prepared, stages) if stage != _UNTOUCHED}
    for number, stage in reached.items():
        world = world.stop(number).change(number, data=prepared[number], staged=NO_DATA, is_cut_off=stage == _CUT_OFF)
        if stage != _PLACED:
            world = world.change(number, has_unit=True, stands_by=False)
    started = tuple(number for number, stage in reached.items() if stage in (_STARTED, _CUT_OFF))
    for number in started:
        world = start(world, number, has_permit=True)
    return settle(settle(world, started))
