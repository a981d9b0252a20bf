# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Visit all states of a ``small_world`` that a few faults can reach, and check the rules of restores in each state.

The docstring of ``module_utils/_cluster/fencing_rules.py`` states the rules.
"""

from __future__ import annotations

import collections
import itertools
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import quorum
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import REPLACEMENT
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import ClusterStatus
from ansible_collections.quorum.etcd.tests.unit.simulations.small_runs import (
    FAILOVER,
    SITE,
    Command,
    Layout,
    choose_latest_backup,
    format_numbers,
    read_status,
    run,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.small_world import (
    FENCED,
    OFF,
    RUNNING,
    SHORT_ABSENCE_SECONDS,
    STOPPED,
    STRANGER,
    WAITING,
    Backup,
    Data,
    Fencing,
    Listed,
    Machine,
    Quorum,
    World,
    find_newest_data,
    settle,
    start,
)

PREVIOUS = (1, 2, 3)
_FIRST_CLUSTER_ID = "1000000000000000"

# The rules.
ONLY_A_RUN_DECIDES, NO_SPLIT_BRAIN, MAJORITY_RETURNS, SITE_IS_IDEMPOTENT, NO_WAY_BACK = 1, 2, 3, 4, 5


class Scenario(t.NamedTuple):
    """The machines, and the commands among which the user chooses at any time."""

    layout: Layout
    fencing_mode: Fencing
    commands: tuple[Command, ...]


class Bounds(t.NamedTuple):
    """The limits of a history, or what is left of these limits. Boots and repaired links are not limited.

    :ivar faults: how often machines stop or are cut off, a stranger takes an address, or a restore ends early.
    :ivar runs: how many runs change something. Each successful ``site`` is also repeated.
    """

    faults: int
    runs: int

    def covers(self, other: Bounds) -> bool:
        return self.faults >= other.faults and self.runs >= other.runs


class Violation(t.NamedTuple):
    """A broken rule, and the shortest history that breaks it."""

    rule: int
    problem: str
    history: tuple[str, ...] = ()

    def __str__(self) -> str:
        events = "".join(f"\n  {position}. {event}" for position, event in enumerate(self.history, 1))
        return f"Rule {self.rule} is broken, because {self.problem}:{events}"


class SearchResult(t.NamedTuple):
    """The number of visited states, and the first violation of each kind."""

    state_count: int
    violations: list[Violation]


class _Event(t.NamedTuple):
    """Something that can happen, and the world afterwards."""

    text: str
    world: World
    is_fault: bool = False
    command: Command | None = None
    is_successful: bool = False


def restore_scenario(inventory: tuple[int, ...], fencing_mode: Fencing, *, reuses_names: bool = False) -> Scenario:
    """Return a scenario in which the user plans to restore the cluster on ``inventory``, without machines 2 and 3.

    :param reuses_names: whether the new machines get the member names of machines 2 and 3.
    """
    names = ("etcd1", "etcd2", "etcd3", *(("etcd2", "etcd3") if reuses_names else ("etcd4", "etcd5")))
    layout = Layout(names[: max(3, *inventory)])
    lost_names = ("etcd2", "etcd3")
    commands = [
        Command(RESTORE, inventory),
        Command(RESTORE, inventory, allow_data_loss=True),
        Command(RESTORE, inventory, restore_as=REPLACEMENT),
        Command(RESTORE, inventory, remove=lost_names, allow_data_loss=inventory == PREVIOUS),
        Command(RESTORE, PREVIOUS, allow_data_loss=True),
        Command(SITE, inventory),
        Command(SITE, inventory, allow_data_loss=True),
        Command(SITE, inventory, remove=lost_names),
        Command(SITE, PREVIOUS),
        Command(SITE, PREVIOUS, replace=("etcd1",)),
    ]
    if reuses_names:
        commands.append(Command(SITE, inventory[:1], remove=lost_names))
    else:
        everything = tuple(sorted({*PREVIOUS, *inventory}))
        commands += [Command(SITE, everything), Command(SITE, everything, replace=lost_names)]
    return Scenario(layout, fencing_mode, tuple(dict.fromkeys(commands)))


def failover_scenario(standby_numbers: tuple[int, ...]) -> Scenario:
    """Return a scenario in which the new machines are the standby data center."""
    everything = (*PREVIOUS, *standby_numbers)
    layout = Layout(tuple(f"etcd{number}" for number in everything), standby_numbers)
    primary_names = layout.names[: len(PREVIOUS)]
    commands = (
        Command(FAILOVER, everything),
        Command(FAILOVER, everything, remove=primary_names),
        Command(RESTORE, everything, allow_data_loss=True),
        Command(SITE, everything),
        Command(SITE, everything, allow_data_loss=True),
        Command(SITE, standby_numbers, remove=primary_names),
    )
    return Scenario(layout, Fencing.STRICT, commands)


def search(scenario: Scenario, bounds: Bounds, *, stop_at_rule: int | None = None) -> SearchResult:
    """Search breadth first, so that each violation has a shortest history. A history ends with its first violation."""
    first = _make_first_world(scenario)
    visits = {first: [bounds]}
    queue: collections.deque[tuple[World, Bounds, tuple[str, ...]]] = collections.deque([(first, bounds, ())])
    violations: dict[tuple[int, str], Violation] = {}
    while queue and all(rule != stop_at_rule for rule, _problem in violations):
        world, left, history = queue.popleft()
        for event in _list_events(scenario, world, left, is_first=not history):
            left_after = Bounds(left.faults - event.is_fault, left.runs - (event.command is not None))
            earlier = visits.get(event.world, [])
            found = [*_check_event(scenario, world, event), *(() if earlier else _check_state(scenario, event.world))]
            for violation in found:
                violations.setdefault(violation[:2], violation._replace(history=(*history, event.text)))
            if not found and not any(each.covers(left_after) for each in earlier):
                visits[event.world] = [*earlier, left_after]
                queue.append((event.world, left_after, (*history, event.text)))
    return SearchResult(len(visits), list(violations.values()))


def _make_first_world(scenario: Scenario) -> World:
    layout = scenario.layout
    members = tuple(
        Listed(number, f"{number:x}", layout.names[number - 1], is_learner=number in layout.standby_numbers)
        for number in (*PREVIOUS, *layout.standby_numbers)
    )
    machines = [
        Machine(member.number, RUNNING, Data(_FIRST_CLUSTER_ID, member.id, members, 100), True, member.is_learner)
        for member in members
    ]
    machines = [machine._replace(backups=frozenset({Backup(_FIRST_CLUSTER_ID)})) for machine in machines]
    machines += [Machine(number) for number in range(len(members) + 1, len(layout.names) + 1)]
    return World(tuple(machines), scenario.fencing_mode, (_FIRST_CLUSTER_ID,))


# --- Events ---


def _list_events(scenario: Scenario, world: World, left: Bounds, *, is_first: bool) -> t.Iterator[_Event]:
    if left.faults:
        yield from _list_faults(world, is_first=is_first)
    yield from _list_repairs(world)
    for command in scenario.commands if left.runs else ():
        # ``test_simulation`` covers what ``site`` does with a cluster that nobody has tried to restore.
        if command.playbook != SITE or world.restore_count:
            for outcome in run(scenario.layout, world, command, may_be_interrupted=left.faults > 0):
                text = f"{command} {outcome.interruption or ('succeeds' if outcome.is_successful else 'fails')}"
                yield _Event(text, outcome.world, bool(outcome.interruption), command, outcome.is_successful)


def _list_faults(world: World, *, is_first: bool) -> t.Iterator[_Event]:
    """Yield the faults. One fault can strike any of the machines that have a unit, as a power cut does."""
    numbers = [machine.number for machine in world.machines if machine.has_unit and machine.state != STRANGER]
    for size in range(1, len(numbers) + 1):
        for struck in itertools.combinations(numbers, size):
            if is_first and _has_mirror_image(struck):
                continue
            stopped = cut_off = world
            for number in struck:
                stopped, cut_off = stopped.stop(number, OFF), cut_off.change(number, is_cut_off=True)
            yield _Event(f"{format_numbers(struck)} stop", settle(stopped), is_fault=True)
            yield _Event(f"{format_numbers(struck)} are cut off", settle(cut_off), is_fault=True)
    for number in numbers:
        if not (is_first and _has_mirror_image([number])):
            taken = settle(world.stop(number, STRANGER))
            yield _Event(f"a stranger takes the address of {number}", taken, is_fault=True)


def _has_mirror_image(struck: t.Container[int]) -> bool:
    """Return whether a first fault may be skipped, because machines 2 and 3 are alike, as are machines 4 and 5."""
    return any(second in struck and first not in struck for first, second in ((2, 3), (4, 5)))


def _list_repairs(world: World) -> t.Iterator[_Event]:
    for machine in world.machines:
        number = machine.number
        if machine.state != RUNNING and (machine.has_unit or machine.state != STOPPED):
            yield _Event(f"{number} boots", settle(start(world.stop(number), number)))
    if any(machine.is_cut_off for machine in world.machines):
        connected = tuple(machine._replace(is_cut_off=False) for machine in world.machines)
        yield _Event("the network is repaired", settle(world._replace(machines=connected)))


# --- Rules ---


def _check_event(scenario: Scenario, before: World, event: _Event) -> t.Iterator[Violation]:
    after, command = event.world, event.command
    has_new_cluster = after.served_ids != before.served_ids
    if has_new_cluster and command is None and before.has_fencing:
        yield Violation(ONLY_A_RUN_DECIDES, "a restore is completed without a run")
    if command is not None:
        reachable = [each for each in before.quorums if not each.is_cut_off]
        serving_ids = {each.cluster_id for each in reachable if not _has_consent(scenario, before, command, each)}
        # Without fencing, a run stops nothing, and cannot tell an unknown restore from an unrelated cluster.
        is_identified = before.has_fencing or not serving_ids.isdisjoint(_list_ancestors(after, after.served_ids[-1]))
        if serving_ids and has_new_cluster and is_identified:
            yield Violation(ONLY_A_RUN_DECIDES, "a run replaces a cluster that serves, without consent")
        if serving_ids and not after.quorums:
            yield Violation(ONLY_A_RUN_DECIDES, "a run stops a cluster that serves, without consent")
    if command is None and not event.is_fault and before.quorums and not after.quorums:
        yield Violation(ONLY_A_RUN_DECIDES, "a repair stops the only cluster that serves")
    if command is not None and command.playbook == SITE and event.is_successful and after != before:
        for repeated in run(scenario.layout, after, command):
            if repeated.world.machines != after.machines:
                yield Violation(SITE_IS_IDEMPOTENT, "the same command would change something again")


def _has_consent(scenario: Scenario, world: World, command: Command, serving: Quorum) -> bool:
    """Return whether the user has agreed to give up a cluster that serves."""
    if command.allow_data_loss or world.dropped.issuperset(serving.numbers):
        return True
    if command.restore_as:
        # The user has chosen the option of a pending restore before the previous members returned.
        observed = [machine for machine in _list_observed(world, command.inventory) if machine.data]
        return all(machine.data.cluster_id in world.served_ids for machine in observed)
    return all(scenario.layout.names[number - 1] in command.replace for number in serving.numbers)


def _check_state(scenario: Scenario, world: World) -> t.Iterator[Violation]:
    by_age = sorted(world.quorums, key=lambda each: world.served_ids.index(each.cluster_id))
    for older, newer in itertools.combinations(by_age, 2):
        if older.is_cut_off == newer.is_cut_off and not world.dropped.issuperset(older.numbers):
            yield from _check_two_clusters(scenario, world, older, newer)
    for is_cut_off in (False, True):
        yield from _check_latest_cluster(world, is_cut_off=is_cut_off)
    for inventory in dict.fromkeys(command.inventory for command in scenario.commands if world.restore_count):
        yield from _check_advice(scenario, world, inventory)
        yield from _check_choice_of_backup(scenario, world, inventory)


def _list_observed(world: World, inventory: t.Iterable[int]) -> list[Machine]:
    machines = map(world.machine, inventory)
    return [machine for machine in machines if not machine.is_cut_off and machine.state not in (OFF, STRANGER)]


def _check_advice(scenario: Scenario, world: World, inventory: tuple[int, ...]) -> t.Iterator[Violation]:
    """Check what the status says about each restore that has never served."""
    on_hosts = [machine.data for machine in _list_observed(world, inventory) if machine.data]
    served_at = max((data.note.time for data in on_hosts if data.has_served), default=0)
    for data in on_hosts:
        if data.cluster_id in world.served_ids:
            continue
        findings = read_status(scenario.layout, world, inventory).findings
        codes = {found.code for found in findings if f"the cluster {data.cluster_id} " in found.reason}
        if "restore-pending" in codes and served_at > data.note.time:
            yield Violation(NO_WAY_BACK, "the status advises repeating a restore that a later restore has replaced")
        if "restore-replaced" in codes and world.served_ids[-1] in data.note.former_ids:
            yield Violation(NO_WAY_BACK, "the status calls a restore replaced, although no later restore has served")


def _check_choice_of_backup(scenario: Scenario, world: World, inventory: tuple[int, ...]) -> t.Iterator[Violation]:
    """Check that ``latest`` asks, or chooses a cluster that has served, and whose restores have no snapshot."""
    chosen_id = choose_latest_backup(scenario.layout, world, inventory)
    if not chosen_id:
        return
    if chosen_id not in world.served_ids:
        yield Violation(NO_WAY_BACK, "latest chooses the snapshot of a restore that has never served")
        return
    # Two independent restores that have both served have no order.
    backups = [backup for machine in _list_observed(world, inventory) for backup in machine.backups]
    if any(chosen_id in backup.note.former_ids for backup in backups):
        yield Violation(NO_WAY_BACK, "latest chooses the snapshot of a cluster that a later restore has replaced")


def _check_two_clusters(scenario: Scenario, world: World, older: Quorum, newer: Quorum) -> t.Iterator[Violation]:
    """Check two clusters that serve on the same network."""
    # A left-behind member can only ask the addresses that it knows.
    if world.has_fencing and any(member.number in newer.numbers for member in _list_members(world, older)):
        yield Violation(NO_SPLIT_BRAIN, "two clusters serve despite fencing")
    if not newer.is_cut_off and not _is_reported(scenario, world, older, newer):
        yield Violation(NO_SPLIT_BRAIN, "two clusters serve, and the status does not report that")


def _is_reported(scenario: Scenario, world: World, older: Quorum, newer: Quorum) -> bool:
    def read_status_of(serving: Quorum) -> ClusterStatus:
        return read_status(scenario.layout, world, tuple(member.number for member in _list_members(world, serving)))

    status = read_status_of(newer)
    if status.parts or any(finding.code == "previous-cluster-running" for finding in status.findings):
        return True
    if older.cluster_id in _list_ancestors(world, newer.cluster_id):
        return False
    # Of two independent restores, perhaps only one knows an address of the other. Its status shows the unknown ID.
    older_status = read_status_of(older)
    is_shown_by_older = bool(older_status.parts) or any(newer.cluster_id in note for note in older_status.fencing)
    return is_shown_by_older or any(older.cluster_id in note for note in status.fencing)


def _list_members(world: World, serving: Quorum) -> tuple[Listed, ...]:
    return world.machine(serving.numbers[0]).data.members


def _list_ancestors(world: World, cluster_id: str) -> set[str]:
    own = [machine.data for machine in world.machines if machine.data.cluster_id == cluster_id]
    return {former_id for data in own for former_id in data.note.former_ids}


def _check_latest_cluster(world: World, *, is_cut_off: bool) -> t.Iterator[Violation]:
    """Check that the cluster that nothing has replaced serves, if most of its voters were started on one network."""
    latest_id = world.served_ids[-1]
    holders = [machine for machine in world.machines if machine.data.cluster_id == latest_id]
    started = [each for each in holders if each.is_cut_off == is_cut_off and each.state in (RUNNING, WAITING, FENCED)]
    if not started:
        return
    newest = find_newest_data(holders)
    voters = [machine for machine in started if machine.data.member_id in newest.voter_ids]
    if len(voters) < quorum(len(newest.voter_ids)):
        return
    listed = [world.machine(member.number) for machine in started for member in machine.data.members]
    has_stranger = any(machine.state == STRANGER and machine.is_cut_off == is_cut_off for machine in listed)
    serving = [machine for machine in started if world.serves(machine.number)]
    if not serving and not (has_stranger and world.fencing_mode is Fencing.STRICT):
        yield Violation(MAJORITY_RETURNS, "a majority that was never replaced does not serve")
    # The only voter of a cluster has no second clock that confirms a short absence.
    for machine in serving if has_stranger and len(serving) > 1 else ():
        rebooted = start(world.stop(machine.number), machine.number, absence_seconds=SHORT_ABSENCE_SECONDS)
        if not settle(rebooted).serves(machine.number):
            yield Violation(MAJORITY_RETURNS, "a stranger would keep a member down after a short reboot")
