# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that exactly one data center serves after the primary data center is lost and has returned."""

from __future__ import annotations

import copy
import dataclasses
import itertools
import random
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core import lineage
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Desired
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import STANDS_BY
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.restore_source import find_source
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.datacenters import with_standby_roles
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.restore_setting import SURVIVORS
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE
from ansible_collections.quorum.etcd.tests.tools.soak_cases import soak_except
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    OPTIONS as WITHOUT_DATACENTERS,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import step_of
from ansible_collections.quorum.etcd.tests.unit.simulations.fencing_world import COARSE_STEP
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import (
    Host,
    Run,
    World,
    host_name,
    make_desired,
    refusals_by_code,
    run,
)
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

SIDES = {"fra": (1, 2, 3), "ams": (4, 5, 6)}
OPTIONS = dataclasses.replace(WITHOUT_DATACENTERS, datacenter="fra")


@pytest.fixture(autouse=True)
def _quick_restores(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lineage, "STEP", COARSE_STEP)


class TwoDatacenters:
    """A simulated cluster in two data centers, of which ``fra`` serves at first."""

    def __init__(self) -> None:
        self.world = World(6, random.Random(7))
        self.world.datacenters = {host_name(number): side for side in SIDES for number in SIDES[side]}
        assert [self.site(), self.site()] == ["bootstrap", "converge"]

    def hosts(self, side: str) -> list[Host]:
        return [self.world.hosts[number - 1] for number in SIDES[side]]

    def desired(self, to: str = "") -> list[Desired]:
        """Return the desired states, with the standby roles that a run assigns to the reachable hosts."""
        seen = {host.name: self.world.observe(host) for host in self.world.hosts if host.reachable}
        places = self.world.datacenters
        specs = [spec(int(host[4:]), datacenter=places[host], failover_to=to) for host in seen]
        waiting = {
            one.host: one.datacenter for one in with_standby_roles(specs, seen, changes=bool(to)) if one.stands_by
        }
        return self._desired(waiting)

    def _desired(self, waiting: t.Mapping[str, str]) -> list[Desired]:
        return [
            make_desired(
                number,
                settings={"ETCD_MAX_LEARNERS": "64", **({STANDS_BY: waiting[name]} if name in waiting else {})},
                stands_by=name in waiting,
            )
            for number in range(1, 7)
            for name in [host_name(number)]
        ]

    def site(self, budget: int | None = None) -> str:
        return run(self.world, self.desired(), OPTIONS, budget) if self.sees_anybody() else "refused"

    def sees_anybody(self, side: str = "") -> bool:
        return any(host.reachable for host in (self.hosts(side) if side else self.world.hosts))

    def fail_over(self, to: str, budget: int | None = None) -> str:
        """Run only the failover, without the plan of ``site`` that follows it."""
        if not self.sees_anybody(to):
            return "refused"
        seen = {host.name: self.world.observe(host) for host in (*self.hosts(to), *self.world.hosts) if host.reachable}
        source = find_source(SURVIVORS, "etcd", seen, (), Identity())
        options = dataclasses.replace(OPTIONS, operation=RESTORE, failover_to=to, source=source)
        return run(self.world, self.desired(to), options, budget)

    def restore(self, budget: int | None = None) -> str:
        """Run ``quorum.etcd.restore`` on the reachable hosts, with the newest surviving data."""
        seen = {host.name: self.world.observe(host) for host in self.world.hosts if host.reachable}
        if not seen:
            return "refused"
        places = self.world.datacenters
        specs = [spec(int(host[4:]), datacenter=places[host], restore=SURVIVORS) for host in seen]
        waiting = {one.host: one.datacenter for one in with_standby_roles(specs, seen, changes=True) if one.stands_by}
        desired = self._desired(waiting)
        source = find_source(SURVIVORS, "etcd", seen, (), Identity())
        options = dataclasses.replace(OPTIONS, operation=RESTORE, source=source, allow_data_loss=True)
        return run(self.world, desired, options, budget)

    def power_off(self, side: str) -> None:
        for host in self.hosts(side):
            self.switch_off(host)

    def power_on(self, side: str) -> None:
        for host in self.hosts(side):
            self.switch_on(host)

    def switch_off(self, host: Host) -> None:
        self.world.stop(host)
        host.reachable = False

    def switch_on(self, host: Host) -> None:
        host.reachable, host.place = True, ""
        if host.enabled and host.process is None:
            self.world.start(host)

    def isolate(self, side: str) -> None:
        """Cut off a data center. Its machines keep running, and reach only each other."""
        for host in self.hosts(side):
            host.place, host.reachable = "alone", False

    def let_out(self) -> None:
        for host in self.world.hosts:
            host.reachable, host.place = host.reachable or bool(host.place), ""

    def serving(self) -> list[str]:
        """Return the data centers whose members accept writes."""
        clusters = {host.data.cluster for host in self.world.hosts if host.process and host.data}
        leaders = [leader for cluster in sorted(clusters) for leader in [self.world.leader(cluster)] if leader]
        return sorted(self.world.datacenters[leader.name] for leader in leaders)


@pytest.fixture(scope="module")
def formed() -> TwoDatacenters:
    return TwoDatacenters()


@pytest.fixture
def two(formed: TwoDatacenters) -> TwoDatacenters:
    return copy.deepcopy(formed)


def test_the_other_data_center_takes_over_with_every_write(two: TwoDatacenters) -> None:
    assert two.world.write()
    two.power_off("fra")
    assert two.serving() == []
    assert two.fail_over("ams") == "restore"
    assert two.serving() == ["ams"]
    assert two.fail_over("ams") == "nothing"
    two.power_on("fra")
    assert two.serving() == ["ams"], "the former members do not start"
    assert two.site() == "converge"
    assert two.site() == "nothing"
    assert {host.aside for host in two.hosts("fra")} == {1}


def test_an_isolated_data_center_stops_once_it_sees_the_failover(two: TwoDatacenters) -> None:
    two.isolate("fra")
    assert two.fail_over("ams") == "restore"
    assert two.serving() == ["ams", "fra"], "no program can prevent that"
    two.world.look_around()
    assert two.serving() == ["ams", "fra"], "silence stops nobody"
    two.let_out()
    two.world.look_around()
    assert two.serving() == ["ams"]
    made = Run(two.world, two.desired(), OPTIONS).plan()
    counts = [re.findall(r" (\d+) ", step_of(made, host.name).reason) for host in two.hosts("fra")]
    assert counts == [["0"]] * 3, "no raft entry exists only in the old data"


def test_the_primary_data_center_starts_while_the_standbys_are_off(two: TwoDatacenters) -> None:
    two.power_off("ams")
    two.power_off("fra")
    two.power_on("fra")
    assert two.serving() == ["fra"]


def test_no_failover_happens_while_the_cluster_serves(two: TwoDatacenters) -> None:
    assert two.fail_over("ams") == "refused"
    assert two.fail_over("fra") == "nothing"
    for host in two.hosts("fra"):
        host.reachable = False
    assert two.fail_over("ams") == "refused", "its learners have a leader, whom this run cannot stop"


def test_a_reachable_member_of_the_lost_data_center_is_stopped_and_its_writes_are_kept(two: TwoDatacenters) -> None:
    """One member of the lost data center is left, and has a write that reached no learner."""
    last, *others = two.hosts("fra")
    for host in two.hosts("ams"):
        host.place = "elsewhere"
    while not last.data or all(entry.kind != "write" for entry in last.data.log):
        assert two.world.write()
    two.let_out()
    for host in others:
        two.world.stop(host)
        host.reachable = False
    written = {entry.value for entry in last.data.log if entry.kind == "write"}
    assert two.fail_over("ams") == "restore"
    assert last.process is None
    assert two.serving() == ["ams"]
    assert all(host.data and written <= {entry.value for entry in host.data.log} for host in two.hosts("ams"))


def test_a_killed_failover_is_run_again(two: TwoDatacenters) -> None:
    for budget in itertools.count():
        world = copy.deepcopy(two)
        assert world.world.write()
        world.power_off("fra")
        ended = world.fail_over("ams", budget) == "restore"
        for _run in range(3):
            again = world.fail_over("ams")
        assert (again, world.serving()) == ("nothing", ["ams"]), budget
        assert len({host.data.cluster for host in world.hosts("ams") if host.data}) == 1, budget
        if ended:
            break


@pytest.mark.parametrize("again", [TwoDatacenters.site, lambda two: two.fail_over("ams")])
def test_one_data_center_serves_if_the_left_behind_members_return_during_a_failover(
    two: TwoDatacenters, again: t.Callable[[TwoDatacenters], str]
) -> None:
    """Whatever the runs find, they finish it without further options."""
    for budget in itertools.count():
        world = copy.deepcopy(two)
        assert world.world.write()
        world.power_off("fra")
        ended = world.fail_over("ams", budget) == "restore"
        world.power_on("fra")
        world.world.look_around()
        for _run in range(3):
            again(world)
        assert len(world.serving()) == 1, budget
        assert (world.site(), world.site(), world.site())[-1] == "nothing", budget
        if ended:
            break


def test_a_repeated_failover_keeps_the_writes_since_the_interrupted_failover(two: TwoDatacenters) -> None:
    """The lost side comes back, serves, and is lost again but for one member."""
    two.power_off("fra")
    assert two.fail_over("ams", 12) == "killed"
    assert all(host.data and host.data.restored and host.data.term == 1 for host in two.hosts("ams"))
    two.power_on("fra")
    assert two.serving() == ["fra"]
    last, *others = two.hosts("fra")
    while not last.data or all(entry.kind != "write" for entry in last.data.log):
        assert two.world.write()
    written = {entry.value for entry in last.data.log if entry.kind == "write"}
    for host in others:
        two.switch_off(host)
    assert two.fail_over("ams") == "restore"
    assert all(host.data and written <= {entry.value for entry in host.data.log} for host in two.hosts("ams"))


def test_the_last_of_two_failovers_counts(two: TwoDatacenters) -> None:
    """In opposite directions, without a run for both data centers between them."""
    two.power_off("fra")
    assert two.fail_over("ams") == "restore"
    two.power_on("fra")
    assert two.serving() == ["ams"]
    two.isolate("ams")
    assert two.fail_over("fra") == "restore"
    assert two.world.write()
    assert two.serving() == ["ams", "fra"], "no program can prevent that"
    two.let_out()
    two.world.look_around()
    assert two.serving() == ["fra"]
    assert two.site() == "converge"
    assert two.site() == "nothing"


def test_returning_members_do_not_serve_next_to_a_restored_cluster(two: TwoDatacenters) -> None:
    two.power_off("fra")
    assert two.fail_over("ams") == "restore"
    two.power_off("ams")
    for host in two.hosts("fra")[:1]:
        two.switch_on(host)
    assert two.restore() == "restore"
    assert two.serving() == ["fra"]
    two.power_on("ams")
    assert two.serving() == ["fra"]
    two.world.look_around()
    assert two.serving() == ["fra"]


def test_data_of_a_newer_cluster_is_only_moved_aside_by_name(two: TwoDatacenters) -> None:
    """The former data center serves again while the other one is away, whose first member comes back alone."""
    two.power_off("fra")
    assert two.fail_over("ams") == "restore"
    assert two.world.write()
    two.power_off("ams")
    two.power_on("fra")
    assert two.serving() == ["fra"], "nobody else is there"
    two.switch_on(two.hosts("ams")[0])
    with pytest.raises(Refused) as refusal:
        Run(two.world, two.desired(), OPTIONS).plan()
    assert refusals_by_code(refusal.value) == {"data-of-another-member": ["etcd4"]}
    two.power_on("ams")
    two.world.look_around()
    assert two.serving() == ["ams"]


@pytest.mark.long
@pytest.mark.parametrize("case", soak_except(range(50), range(20)))
def test_exactly_one_data_center_serves_after_random_failures(two: TwoDatacenters, base_seed: int, case: int) -> None:
    """Whatever happens, and wherever runs are killed: once all is back, one data center serves, and has all that any
    run could know.
    """
    chance = two.world.chance = random.Random(base_seed + case)
    events: list[t.Callable[[str], object]] = [
        two.power_off,
        two.power_on,
        two.isolate,
        lambda _side: two.let_out(),
        lambda _side: two.world.look_around(),
        lambda _side: two.world.write(),
        lambda side: two.fail_over(side, chance.randint(0, 40)),
        two.fail_over,
        lambda _side: two.restore(chance.randint(0, 60)),
        lambda _side: two.switch_off(chance.choice(two.world.hosts)),
        lambda _side: two.switch_on(chance.choice(two.world.hosts)),
        lambda _side: two.site(chance.randint(0, 40)),
        lambda _side: two.site(),
    ]
    for _event in range(16):
        chance.choice(events)(chance.choice(list(SIDES)))
    two.let_out()
    for side in SIDES:
        two.power_on(side)
    two.world.look_around()
    assert len(two.serving()) < 2
    for _run in range(4):
        two.site()
    (serving,) = two.serving()
    assert two.world.write()
    assert two.site() == "nothing"
    config = two.world.config()
    assert config is not None
    assert {two.world.datacenters[host_name(two.world.homes[one])] for one in config.voters} == {serving}
