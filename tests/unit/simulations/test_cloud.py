# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Simulate a pipeline that replaces machines, runs plain ``site`` with a dynamic inventory, and trusts the result."""

from __future__ import annotations

import collections
import contextlib
import random
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import PlanOptions
from ansible_collections.quorum.etcd.tests.unit.simulations.reported_run import ReportedRun
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import (
    Host,
    Killed,
    World,
    make_desired,
    peer_url,
)

_OPTIONS = PlanOptions("etcd", remove_missing_members=True, replace_lost=True)
EVENTS = [
    *["site"] * 6,
    *["create", "destroy"] * 2,
    *["reuse_address", "stop", "come_back", "crash", "write"],
    *["interrupted_site", "site_with_too_few_hosts", "site_with_stale_inventory", "site_while_machine_returns"],
]


class Cloud:
    """Machines with one cluster. The inventory lists the running machines, and every run is checked.

    :ivar results: ``succeeded``, ``failed``, ``refused`` or ``killed`` for each run.
    """

    def __init__(self, size: int, seed: int) -> None:
        self.chance = random.Random(seed)
        self.world = World(size, self.chance)
        self.world.shows_silent_peers = True
        self.addresses = {host.number: host.number for host in self.world.hosts}
        self.stopped: list[Host] = []
        self.inventories: list[list[Host]] = []
        self.results: list[str] = []
        self.removal_count = 0
        self.site()

    @property
    def running(self) -> list[Host]:
        return [host for host in self.world.hosts if host.reachable]

    @property
    def members(self) -> tuple[Member, ...]:
        config = self.world.config()
        return self.world.listing(config) if config else ()

    # --- machines ---

    def create(self, address: int = 0) -> None:
        number = len(self.world.hosts) + 1
        self.world.hosts.append(Host(number))
        self.addresses[number] = address or number

    def stop(self, host: Host | None = None) -> None:
        """Stop a machine, which keeps its disk. The last machine with data keeps running."""
        host = host or self.chance.choice(self.running)
        if any(other.data for other in self.running if other is not host):
            self.world.stop(host)
            host.reachable = False
            self.stopped.append(host)

    def destroy(self, host: Host | None = None) -> None:
        host = host or self.chance.choice(self.running)
        self.stop(host)
        if host in self.stopped:
            self.stopped.remove(host)

    def reuse_address(self) -> None:
        host = self.chance.choice(self.running)
        self.destroy(host)
        if not host.reachable:
            self.create(self.addresses[host.number])

    def come_back(self) -> None:
        for host in self.stopped:
            host.reachable = True
            if host.enabled and host.data:
                self.world.start(host)
        self.stopped = []

    def crash(self) -> None:
        self.world.stop(self.chance.choice(self.running))

    def write(self) -> None:
        self.world.write()

    # --- runs ---

    def site(self) -> None:
        self._run(self.running)

    def interrupted_site(self, budget: int | None = None) -> None:
        self._run(self.running, self.chance.randint(0, 12) if budget is None else budget)

    def site_with_too_few_hosts(self) -> None:
        self._run(self.chance.sample(self.running, self.chance.randint(1, len(self.running))))

    def site_with_stale_inventory(self) -> None:
        self._run(self.chance.choice(self.inventories))

    def site_while_machine_returns(self) -> None:
        self._run(self.running, after_plan=self.come_back)

    def _run(
        self, inventory: list[Host], budget: int | None = None, after_plan: t.Callable[[], None] = lambda: None
    ) -> None:
        # The controller's record, which this simulation lacks, keeps blank hosts from forming a second cluster.
        if self.results and not any(host.data and host.reachable for host in inventory):
            return
        desired = [make_desired(host.number, peer_urls=(peer_url(self.addresses[host.number]),)) for host in inventory]
        reported = ReportedRun(self.world, desired, _OPTIONS, budget=budget)
        decision = reported.observe_and_decide()
        after_plan()
        before = self.members
        running_ids = {host.data.member for host in self.world.hosts if host.data and host.process}
        result = "killed"
        with contextlib.suppress(Killed):
            reported.apply(decision)
            has_failed = reported.failed or reported.reports_undone_work or len(reported.observed) < len(inventory)
            result = "refused" if decision is None else "failed" if has_failed else "succeeded"
        self.results.append(result)
        self.inventories.append(inventory)
        self._check_removals(before, running_ids, result)
        if result == "succeeded":
            self._check_success()

    def _check_removals(self, before: t.Sequence[Member], running_ids: set[str], result: str) -> None:
        removed = {member.id for member in before} - {member.id for member in self.members}
        removed_voters = [member for member in before if member.id in removed and not member.is_learner]
        self.removal_count += len(removed_voters)
        assert removed.isdisjoint(running_ids), "a running member was removed"
        assert len(removed_voters) <= 1, "a run has removed several voters"
        if removed_voters and result == "succeeded":
            assert len(self.members) >= min(len(before), 3), "the cluster has shrunk below three members"

    def _check_success(self) -> None:
        healthy_ids = {host.data.member for host in self.world.hosts if host.data and self.world.healthy(host)}
        assert {member.id for member in self.members if not member.is_learner} <= healthy_ids, "a dead voter is green"
        assert sum(not member.is_learner for member in self.members) != 2, "two voters are green"
        assert self.world.write()


def list_names(cloud: Cloud) -> list[str]:
    return sorted(member.name for member in cloud.members)


def test_all_machines_are_replaced_with_the_new_machine_first() -> None:
    cloud = Cloud(3, 1)
    for old in cloud.running:
        cloud.create()
        cloud.site()
        cloud.destroy(old)
        cloud.site()
    assert (set(cloud.results), list_names(cloud)) == ({"succeeded"}, ["etcd4", "etcd5", "etcd6"])


@pytest.mark.parametrize("reuses_address", [False, True])
def test_all_machines_are_replaced_with_the_old_machine_first(*, reuses_address: bool) -> None:
    cloud = Cloud(3, 1)
    for old in cloud.running:
        cloud.destroy(old)
        cloud.site()
        cloud.create(old.number if reuses_address else 0)
        cloud.site()
    assert (cloud.results[1:], list_names(cloud)) == (["failed", "succeeded"] * 3, ["etcd4", "etcd5", "etcd6"])


@pytest.mark.parametrize("budget", range(12))
def test_an_interrupted_replacement_is_completed(budget: int) -> None:
    cloud = Cloud(3, budget)
    cloud.destroy(cloud.running[0])
    cloud.create()
    cloud.interrupted_site(budget)
    cloud.site()
    assert (cloud.results[-1], list_names(cloud)) == ("succeeded", ["etcd2", "etcd3", "etcd4"])


def test_a_removed_machine_that_returns_stays_refused() -> None:
    cloud = Cloud(4, 1)
    cloud.stop(cloud.running[0])
    cloud.site()
    cloud.come_back()
    cloud.site()
    cloud.site()
    assert (cloud.results[1:], list_names(cloud)) == (["succeeded", "refused", "refused"], ["etcd2", "etcd3", "etcd4"])


def test_a_machine_that_returns_during_the_wait_keeps_its_member() -> None:
    cloud = Cloud(4, 1)
    cloud.stop(cloud.running[0])
    cloud.site_while_machine_returns()
    cloud.site()
    assert (cloud.results[1:], len(cloud.members)) == (["failed", "succeeded"], 4)


@pytest.mark.long
def test_seeded_histories_remove_only_dead_members_and_never_hide_a_dead_voter(
    base_seed: int, *, is_soak: bool
) -> None:
    results: t.Counter[str] = collections.Counter()
    removal_count = 0
    for seed in range(base_seed, base_seed + (500 if is_soak else 40)):
        chance = random.Random(seed)
        size, events = chance.choice([3, 3, 4, 5]), [*chance.choices(EVENTS, k=chance.randint(4, 12)), "site"]
        cloud = Cloud(size, seed)
        try:
            for event in events:
                getattr(cloud, event)()
        except AssertionError as error:
            raise AssertionError(f"Cloud({size}, {seed}) after {events}") from error
        results.update(cloud.results)
        removal_count += cloud.removal_count
    assert {"succeeded", "failed"} <= results.keys()
    assert removal_count
