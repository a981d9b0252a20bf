# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the status and the summary of simulated runs with the real state of their clusters."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import random
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Desired
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import with_name
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_work import (
    HEALTHY,
    NOT_HEALTHY,
    STOPPED,
    UNKNOWN,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.table import format_status
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.text import format_summary
from ansible_collections.quorum.etcd.tests.unit.simulations.reported_run import ReportedRun
from ansible_collections.quorum.etcd.tests.unit.simulations.scenario import MOST, MUCH, NEVER, SIZES, Scenario
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import Failed, Host, Killed

EVENTS = [
    *["run"] * 6,
    *["interrupted_run", "limited_run", "limited_run", "run_with_full_disk", "run_with_older_inventory"],
    *["kill", "outage", "reboot", "wipe", "unreachable", "desired", "bad", "grow", "shrink", "replace", "move", "keep"],
    *["reinstall", "add_again_by_hand", "reuse_address", "replace_machine", "come_back", "lose_majority", "rename"],
]
History = t.Sequence[tuple[str, int, int]]


class Truth:
    """The real state of a run's cluster, and how much of that state the run could see."""

    def __init__(self, reported: ReportedRun) -> None:
        world = reported.world
        config = world.config()
        leader = world.leader(config.cluster) if config else None
        config = leader.data if leader else config
        self.serves = leader is not None
        self.members = world.listing(config) if config else ()
        self.ids = sorted(member.id for member in self.members)
        self.hosts = {host.data.member: host for host in world.hosts if host.data and host.data.member in self.ids}
        self.running_ids = {member_id for member_id, host in self.hosts.items() if host.process}
        self.healthy_hosts = {host.name for host in world.hosts if world.healthy(host)}
        self.seen = [host for host in self.hosts.values() if host.name in reported.observed]
        has_absent_hosts = len(reported.observed) < len(reported.hostvars)
        # Without a quorum, the hosts may not know that a member was removed.
        recorded_ids = {member_id for host in reported.observed.values() for member_id in host.data.peer_urls}
        self.is_fully_seen = not has_absent_hosts and len(self.seen) == len({*self.ids, *recorded_ids})
        # No run can know a cluster if the inventory lacks all of its members.
        self.is_in_inventory = any(host.name in reported.hostvars for host in self.hosts.values())
        # A server may exit before it records its own removal, so its data can show a quorum that depends on it.
        stopped_ids = {host.data.member_id for host in reported.observed.values() if host.process is None}
        self.has_misleading_data = bool((stopped_ids & recorded_ids) - set(self.ids)) and 2 * len(stopped_ids) >= len(
            recorded_ids
        )
        self.has_shown_list = any(host.local and host.local.members for host in reported.observed.values())


def judge_service(claim: bool | None, truth: Truth, *, has_failed: bool = False) -> t.Iterator[str]:
    if claim is None and truth.is_fully_seen and not has_failed:
        yield "the quorum is unknown, although all members were observed"
    if claim is True and not truth.serves:
        yield "a cluster without a quorum serves"
    if claim is False and truth.serves and truth.is_in_inventory and not truth.has_misleading_data:
        yield "a cluster with a quorum does not serve"


def judge_status(reported: ReportedRun) -> t.Iterator[str]:
    """Yield the untrue statements in the status."""
    status, truth = reported.build_status(), Truth(reported)
    yield from judge_service(status.quorum, truth)
    if truth.has_shown_list:
        (count,) = re.findall(r": \d+ of (\d+)", format_status(status).splitlines()[0])
        if int(count) + sum(row.role == "learner (unobserved)" for row in status.rows) != len(truth.ids):
            yield "the count differs from the member list"
        if sorted(row.id for row in status.rows if row.id in truth.ids) != truth.ids:
            yield "a member does not appear once"
    for row in status.rows:
        if row.host in reported.observed and row.healthy != (row.host in truth.healthy_hosts):
            yield "the health of a server is wrong"
        if row.role == "down" and row.id in truth.running_ids:
            yield "a running member is down"
        if "unobserved" in row.role and truth.hosts.get(row.id) in truth.seen:
            yield "an observed member is unobserved"
        is_in_inventory = row.id in truth.hosts and truth.hosts[row.id].name in reported.hostvars
        if is_in_inventory and row.problem == "not in the inventory":
            yield "a member on an absent host is not in the inventory"


def judge_summary(reported: ReportedRun) -> t.Iterator[str]:
    """Yield the untrue statements in the summary."""
    summary, truth = reported.build_summary(), Truth(reported)
    assert summary.state is not None
    states = {
        label: state
        for label, state in summary.state.members.items()
        if state in (HEALTHY, NOT_HEALTHY, STOPPED, UNKNOWN)
    }
    # A failed step does not say how far it has come.
    failed_halfway = {host for host, own in reported.hostvars.items() if own.get("__etcd_result", {}).get("changed")}
    if reported.failed:  # no later step has waited for these servers
        failed_halfway |= {work.host for work in summary.progress.done if work.effect == UNKNOWN}
    if "no server" in format_summary(summary):
        yield from ["no server exists, although a member does"] if truth.is_in_inventory else []
        return
    yield from judge_service(summary.state.serves, truth, has_failed=bool(failed_halfway))
    if truth.has_shown_list and abs(len(states) - len(truth.ids)) > len(failed_halfway):
        yield "the count differs from the member list"
    for label, state in states.items():
        if state == HEALTHY and label not in truth.healthy_hosts:
            yield "a server that does not serve is healthy"
        if state in (STOPPED, NOT_HEALTHY) and label in truth.healthy_hosts and label not in failed_halfway:
            yield "a healthy server is stopped or not healthy"
        if state == UNKNOWN and truth.is_fully_seen and not failed_halfway:
            yield "a member is unknown, although all members were observed"
    stopped_names = {known.name for known in reported.inventory if states.get(known.host) == STOPPED}
    for member in truth.members if truth.has_shown_list else ():
        is_shown = member.id in truth.hosts and truth.hosts[member.id].name in states
        is_shown = is_shown or any(state == UNKNOWN for state in states.values())
        if member.id in truth.running_ids and member.name in stopped_names and not is_shown:
            yield "a member that runs on another machine is stopped"
    for host in truth.seen:
        expected = (STOPPED, NOT_HEALTHY, UNKNOWN) if host.name in failed_halfway else (STOPPED,)
        if host.process is None and states.get(host.name) not in expected:
            yield "a stopped member is not named"


def judge_outcome(reported: ReportedRun) -> t.Iterator[str]:
    """Yield what is wrong with the success or the failure of a run that has reached all of its hosts."""
    if reported.failed or len(reported.observed) < len(reported.hostvars):
        return
    truth = Truth(reported)
    effects = {work.host: work.effect for work in reported.build_summary().progress.done if work.effect}
    started = {host for host, effect in effects.items() if effect in (HEALTHY, UNKNOWN)}
    is_complete = truth.serves and started <= truth.healthy_hosts
    if reported.reports_undone_work and is_complete:
        yield "a run fails, although its work is done"
    if not reported.reports_undone_work and not is_complete:
        yield "a run succeeds, although the cluster or a started member does not serve"


class JudgedScenario(Scenario):
    """A formed cluster whose inventory drifts away from its members. The reports of every complete run are judged."""

    def __init__(self, size: int, seed: int) -> None:
        super().__init__(size, seed)
        self.names: dict[str, str] = {}
        self.inventories: list[list[Desired]] = []
        self.untruths: list[str] = []
        self._judge_run(self.desired_hosts())

    def desired_hosts(self) -> list[Desired]:
        return [with_name(own, self.names.get(own.host, own.name)) for own in super().desired_hosts()]

    def _judge_run(
        self, inventory: list[Desired], excluded: t.Collection[str] = (), unobservable: t.Collection[str] = ()
    ) -> None:
        hidden = [host for host in self.world.hosts if host.reachable and host.name in (*excluded, *unobservable)]
        for host in hidden:
            host.reachable = False
        if self._can_run(inventory):
            reported = ReportedRun(self.world, inventory, self.options, excluded, unobservable)
            decision = reported.observe_and_decide()
            self.untruths += [f"status: {text}" for text in judge_status(reported)]
            reported.apply(decision)
            self.untruths += [f"summary: {text}" for text in judge_summary(reported)]
            self.untruths += [f"outcome: {text}" for text in judge_outcome(reported)]
            self.results.append(decision.record.kind + ("!" if reported.failed else "") if decision else "refused")
            self.inventories.append(inventory)
        for host in hidden:
            host.reachable = True

    def _can_run(self, inventory: t.Sequence[Desired]) -> bool:
        """Return whether Ansible reaches a host, and the run would not create a second cluster."""
        hosts = [self.world.host(desired.host) for desired in inventory]
        return any(host.reachable for host in hosts) and (not self.results or any(host.data for host in hosts))

    # --- runs ---

    def _run(self, _host: Host, _much: int) -> None:
        self._judge_run(self.desired_hosts())

    def _interrupted_run(self, _host: Host, much: int) -> None:
        if self._can_run(self.desired_hosts()):
            reported = ReportedRun(self.world, self.desired_hosts(), self.options, budget=much % 12)
            with contextlib.suppress(Killed):
                reported.apply(reported.observe_and_decide())

    def _limited_run(self, host: Host, much: int) -> None:
        others = [other.name for other in self.world.hosts if other is not host]
        self._judge_run(self.desired_hosts(), excluded=[host.name] if much > NEVER else others)

    def _run_with_full_disk(self, host: Host, _much: int) -> None:
        self._judge_run(self.desired_hosts(), unobservable=[host.name])

    def _run_with_older_inventory(self, _host: Host, much: int) -> None:
        options, self.options = self.options, dataclasses.replace(self.options, remove=(), replace=())
        self._judge_run(self.inventories[much % len(self.inventories)])
        self.options = options

    # --- what happens between runs ---

    def _reinstall(self, host: Host, _much: int) -> None:
        self._wipe(host, 0)
        if host.data is None:
            self.world.hosts[host.number - 1] = Host(host.number)

    def _add_again_by_hand(self, host: Host, _much: int) -> None:
        if host.data and self.world.healthy(host):
            urls = host.data.urls[host.data.member]
            with contextlib.suppress(Failed):
                self.world.remove(host.data.cluster, host.data.member)
                self.world.add(host.data.cluster, urls, learner=False)

    def _rename(self, host: Host, much: int) -> None:
        self.names[host.name] = f"{host.name}-{much}"

    def _reuse_address(self, host: Host, much: int) -> None:
        self.options = dataclasses.replace(self.options, remove=(self.names.get(host.name, host.name),), replace=())
        self._reinstall(host, much)
        self._rename(host, much)

    def _replace_machine(self, host: Host, much: int) -> None:
        """Replace a dead machine with a machine at another address, every second time under the same name."""
        spares = [other for other in self.world.hosts if other.number not in self.wanted and other.data is None]
        if not spares:
            return
        name = self.names.get(host.name, host.name)
        self._die(host)
        self.wanted[self.wanted.index(host.number)] = spares[0].number
        if much % 2:
            self.names.update({spares[0].name: name, host.name: f"{host.name}-returned{len(self.results)}"})
            self.options = dataclasses.replace(self.options, remove=(), replace=(name,))
        else:
            self.options = dataclasses.replace(self.options, remove=(name,), replace=())
        self._run(host, much)
        self.options = dataclasses.replace(self.options, remove=(), replace=())

    def _lose_majority(self, _host: Host, _much: int) -> None:
        for number in self.wanted[: len(self.wanted) // 2 + 1]:
            self._die(self.world.hosts[number - 1])

    def _come_back(self, _host: Host, much: int) -> None:
        """Boot all dead machines, and every second time put them into the inventory again."""
        for host in [host for host in self.world.hosts if not host.reachable]:
            host.reachable = True
            self._reboot(host, much)
            if much % 2 and host.number not in self.wanted:
                self.wanted.append(host.number)

    def _die(self, host: Host) -> None:
        self.world.stop(host)
        host.reachable = False


def play(size: int, seed: int, history: History) -> JudgedScenario:
    scenario = JudgedScenario(size, seed)
    for event in history:
        scenario.cause(*event)
    return scenario


def generate(seed: int) -> tuple[int, History]:
    chance = random.Random(seed)
    events = [*chance.choices(EVENTS, k=chance.randint(3, 10)), "run"]
    return chance.choice(SIZES), [(event, chance.randint(0, MOST), chance.randint(0, MUCH)) for event in events]


@pytest.mark.parametrize(
    ("events", "result"),
    [
        ("reinstall limited_run", "refused"),
        ("add_again_by_hand run replace run", "converge"),
        ("reuse_address run keep run", "nothing"),
        ("replace_machine come_back run", "refused"),
        ("run_with_full_disk", "refused"),
        ("lose_majority run", "refused"),
        ("rename run", "converge"),
        ("rename unreachable run", "nothing"),
        ("add_again_by_hand limited_run", "cold-start!"),
    ],
)
def test_the_reports_are_true_in_a_known_situation(events: str, result: str) -> None:
    scenario = play(3, 1, [(event, 1, 1) for event in events.split()])
    assert (scenario.untruths, scenario.results[-1]) == ([], result)


def test_an_older_inventory_does_not_report_the_successor_of_a_machine_as_stopped() -> None:
    scenario = play(3, 1, [("replace_machine", 1, 1), ("come_back", 0, 0), ("run_with_older_inventory", 0, 0)])
    assert (scenario.untruths, scenario.results) == ([], ["bootstrap", "converge", "refused"])


def test_the_quorum_is_unknown_if_only_an_unreachable_host_can_list_the_members() -> None:
    """The unreachable host has a quorum with a member that has left the inventory."""
    scenario = play(3, 1, [("unreachable", 1, 1), ("wipe", 0, 59), ("shrink", 2, 55), ("run", 0, 0)])
    assert scenario.world.healthy(scenario.world.host("etcd2"))
    assert [desired.host for desired in scenario.inventories[-1]] == ["etcd1", "etcd2"]
    assert (scenario.untruths, scenario.results[-1]) == ([], "refused")


def test_a_member_is_healthy_once_its_peer_url_is_corrected() -> None:
    """A failed move has left the member listed at a URL at which its server does not listen."""
    failed_move = [("bad", 1, 34), ("run", 3, 9), ("move", 7, 25), ("run", 4, 20)]
    scenario = play(3, 513668141, [*failed_move, ("run_with_older_inventory", 0, 0)])
    assert (scenario.untruths, scenario.results[-2:]) == ([], ["converge!", "converge"])


@pytest.mark.parametrize(
    ("seed", "history"),
    [
        (244, [("kill", 3, 14), ("bad", 6, 14), ("run", 1, 22)]),
        (1803, [("bad", 2, 37), ("move", 5, 29), ("run", 0, 0), ("run", 4, 27), ("run", 4, 36)]),
        (819, [("reuse_address", 4, 29), ("limited_run", 7, 21), ("run_with_full_disk", 3, 17)]),
    ],
    ids=["a rollback restores the quorum", "a failed restart loses the quorum", "a removed member is stopped"],
)
def test_the_reports_follow_the_quorum_of_two_members(seed: int, history: History) -> None:
    assert play(2, seed, history).untruths == []


@pytest.mark.long
def test_the_reports_of_seeded_histories_are_true(base_seed: int, *, is_soak: bool) -> None:
    results: t.Counter[str] = collections.Counter()
    history_count = 500 if is_soak else 50
    for seed in range(base_seed, base_seed + history_count):
        size, history = generate(seed)
        scenario = play(size, seed, history)
        assert scenario.untruths == [], f"play({size}, {seed}, {history})"
        results.update(scenario.results)
    assert {"cold-start", "converge", "converge!", "nothing", "refused"} <= results.keys()
