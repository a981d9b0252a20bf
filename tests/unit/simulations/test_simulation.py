# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the invariants of simulated clusters over random histories. See ``simulation``."""

from __future__ import annotations

import collections
import dataclasses
import os
import random
import typing as t

import pytest
from hypothesis import event, given, settings
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import quorum
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Desired
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import PlanOptions
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import (
    Acknowledged,
    Entry,
    Host,
    Run,
    World,
    make_desired,
    mistyped_url,
    other_url,
    peer_url,
    run,
)

SIZES = [1, 2, 3, 3, 3, 3, 5]
# An event, its host and a parameter (for a run: the number of effects until it is killed; over 40: never).
KINDS = [
    *["run"] * 5,
    *["kill", "outage", "reboot", "write", "wipe", "reborn", "unreachable", "desired", "bad", "unsettled"],
    *["grow", "grow", "shrink", "replace", "move", "migrate", "keep"],
]
NEVER, MUCH = 40, 60
MOST = 7
EVENTS = st.tuples(st.sampled_from(KINDS), st.integers(0, MOST), st.integers(0, MUCH))
HISTORIES = st.lists(EVENTS, min_size=3, max_size=16)
SEEDS = 100_000 if "SOAK" in os.environ else 500
# Long searches are divided into tests that run in parallel, and that an interrupted soak test does not repeat.
SEEDS_PER_TEST = min(SEEDS, 5000)
# In the worst case, each run only fixes one kind of failure.
RUNS = 8
VERSIONS = {False: ("3.6.14", "3.6.16"), True: ("3.5.18", "3.5.19")}
LINES = ("3.5.35", "3.6.16", "3.7.3")


class Scenario:
    """A simulated world, the desired state, and the failures of its hosts.

    With ``old``, the etcd version is too old to promote learners. With ``lines``, the desired minor version changes
    too. With ``mends``, members that lose their data are replaced without being named.
    """

    def __init__(
        self, size: int, seed: int, *, token: str = "", old: bool = False, lines: bool = False, mends: bool = False
    ) -> None:
        self.world = World(MOST, random.Random(seed))
        # Two voters can only restart with downtime.
        self.options = PlanOptions(
            "etcd", token=token, allow_downtime=size == 2, allow_downgrade=lines, replace_lost=mends
        )
        self.wanted = list(range(1, size + 1))
        self.elsewhere: set[int] = set()
        self.values: dict[str, str] = {}
        self.versions = LINES if lines else VERSIONS[old]
        self.version = self.versions[seed % len(self.versions) if lines else 0]
        self.lines = lines
        self.own: dict[int, str] = {}
        self.bad = False
        self.lossless = True
        self.results: list[str] = []

    def desired_hosts(self) -> list[Desired]:
        extra = dict(self.values)
        if self.bad:
            extra["ETCD_TRUSTED_CA_FILE"] = "/nowhere"
        made = []
        for number in self.wanted:
            url = other_url(number) if number in self.elsewhere else peer_url(number)
            settings = {**extra, "ETCD_LISTEN_PEER_URLS": url}
            version = self.own.get(number, self.version)
            made.append(make_desired(number, version=version, settings=settings, peer_urls=(url,)))
        return made

    def cause(self, what: str, which: int, much: int) -> None:
        getattr(self, f"_{what}")(self.world.hosts[self.wanted[which % len(self.wanted)] - 1], much)

    def _run(self, _host: Host, much: int) -> None:
        self.results.append(run(self.world, self.desired_hosts(), self.options, None if much > NEVER else much))
        self.world.unsettled = False

    def _kill(self, host: Host, _much: int) -> None:
        self.world.stop(host)

    def _reboot(self, host: Host, _much: int) -> None:
        self.world.stop(host)
        # A member that has lost its data must not restart unnoticed: no plan could prevent its vote.
        has_lost_data = host.data is None or host.data.member in self.world.lost
        if host.enabled and not (has_lost_data and host.bootstrap is not None):
            self.world.start(host)

    def _write(self, _host: Host, _much: int) -> None:
        self.world.write()

    def _outage(self, _host: Host, _much: int) -> None:
        for host in self.world.hosts:
            self.world.stop(host)

    def _wipe(self, host: Host, much: int) -> None:
        if self._is_last_trace_of_cluster(host):
            return
        # A cluster survives the loss of less than half of its disks. Beyond that, which is rare, the user has to
        # decide.
        if much > NEVER or self.world.survives(host):
            self.lossless = self.lossless and host.data is None
            self.world.wipe(host)

    def _is_last_trace_of_cluster(self, host: Host) -> bool:
        """Return whether all other data is on hosts that have left the inventory, where no run can see the data."""
        others = [other for other in self.world.hosts if other.data and other is not host]
        return bool(others) and all(other.number not in self.wanted for other in others)

    def _reborn(self, host: Host, _much: int) -> None:
        """Wipe a member that has not finished joining, and start it briefly while all other members are down."""
        if host.bootstrap is not None and not any(other.process for other in self.world.hosts):
            self._wipe(host, 0)
            if host.data is None:
                self.world.start(host)
                self.world.stop(host)

    def _unreachable(self, host: Host, _much: int) -> None:
        host.reachable = not host.reachable

    def _desired(self, _host: Host, much: int) -> None:
        if much % 3:
            self.values = {"ETCD_SNAPSHOT_COUNT": str(much)}
        else:
            there = self.versions.index(self.version) + (1 if much % 2 else -1)
            self.version = self.versions[there % 2 if not self.lines else min(max(there, 0), len(self.versions) - 1)]

    def _bad(self, _host: Host, _much: int) -> None:
        self.bad = not self.bad

    def _unsettled(self, _host: Host, _much: int) -> None:
        self.world.unsettled = True

    # --- other members ---

    def _formed(self) -> bool:
        """Return whether the cluster has formed. Until then, a different inventory means a different cluster."""
        leader = next((host for host in self.world.hosts if self.world.healthy(host)), None)
        return leader is not None and any(host.environment and host.bootstrap is None for host in self.world.hosts)

    def _grow(self, _host: Host, much: int) -> None:
        new = [number for number in range(1, MOST + 1) if number not in self.wanted]
        if self._formed():
            self.wanted += new[: 1 + much % 2]

    def _shrink(self, host: Host, much: int) -> None:
        """Name hosts to remove. Every second one also leaves the inventory, if enough others know the cluster."""
        name = host.name
        self.options = dataclasses.replace(
            self.options,
            remove=tuple(sorted({*self.options.remove, name})),
            replace=tuple(one for one in self.options.replace if one != name),
        )
        config = self.world.config()
        others = [
            number
            for number in self.wanted
            if number != host.number and self.world.hosts[number - 1].name not in self.options.remove
        ]
        know = [self.world.hosts[number - 1].data for number in others]
        if much % 2 and self._formed() and config and any(data and data.member in config.voters for data in know):
            self.wanted.remove(host.number)

    def _replace(self, host: Host, _much: int) -> None:
        if host.name not in self.options.remove:
            self.options = dataclasses.replace(self.options, replace=(host.name,))

    def _keep(self, _host: Host, _much: int) -> None:
        """Clear the names, except for members that left the inventory before they were removed."""
        gone = [host.name for host in self.world.hosts if host.number not in self.wanted]
        named = [name for name in self.options.remove if name in gone]
        self.options = dataclasses.replace(self.options, remove=tuple(named), replace=())

    def _move(self, host: Host, _much: int) -> None:
        if self._formed():
            self.elsewhere ^= {host.number}

    def _migrate(self, host: Host, much: int) -> None:
        """Cut the power, and give all machines different addresses."""
        if self._formed():
            self._outage(host, much)
            self.elsewhere ^= set(self.wanted)

    # --- the end ---

    def run_until_stable(self) -> list[str]:
        """End all failures, and run until nothing is left to do. If a plan is refused, follow its remedy: replace
        members without data, and remove those that block others.
        """
        for host in self.world.hosts:
            host.reachable = True
        self.bad = self.world.unsettled = False
        results: list[str] = []
        asked = False
        if self.lines:
            results += self._as_they_were()
        while len(results) < 2 * RUNS:
            results.append(run(self.world, self.desired_hosts(), self.options))
            ended = results[-1] in ("nothing", "refused")
            if asked and ended:
                break
            if asked and results[-1] == "converge!":
                results.append(self._dead_first())
            elif ended or len(results) >= RUNS:
                asked = True
                self._obey()
                if self.lines:  # the other refusal may have kept a member from starting with its own version
                    results += self._as_they_were()
        return results

    def _as_they_were(self) -> list[str]:
        """Run with each member's running or else installed version as its desired version, and return the results.

        The desired version of the scenario becomes the cluster version, which later runs use for all members.
        """
        results = []
        for _run in range(RUNS):
            releases = {
                host.number: host.process.release if host.process else host.release
                for host in self.world.hosts
                if host.release and host.data
            }
            self.own = {number: release.rpartition("/")[2] for number, release in releases.items()}
            config = self.world.config()
            if config is not None:
                self.world.monitor(config.cluster)
            version = self.world.versions.get(config.cluster) if config else None
            if version is not None:
                self.version = next(one for one in LINES if one.startswith("{}.{}.".format(*version)))
                if self.version == LINES[0] and LINES[2] in self.own.values():
                    self.version = LINES[1]  # a cold start has left members two versions above the cluster version
            results.append(run(self.world, self.desired_hosts(), self.options))
            if results[-1] in ("nothing", "refused"):
                break
        self.own = {}
        return results

    def _obey(self) -> None:
        in_inventory = [self.world.hosts[number - 1] for number in self.wanted]
        stay = [host for host in in_inventory if host.name not in self.options.remove]
        urls = {desired.peer_urls for desired in self.desired_hosts()}
        urls |= {(host.environment["ETCD_LISTEN_PEER_URLS"],) for host in stay if host.bootstrap and host.environment}
        config = self.world.config()
        listed = config.urls if config else {}
        mine = {host.data.member for host in stay if host.data}
        named = {entry.member for entry in config.log if entry.kind in ("member", "publish")} if config else set()
        strangers = [
            one
            for one, known in listed.items()
            if one not in mine
            and known not in urls
            and (one not in named or self.world.find_owner(one, known) not in stay)
        ]
        for host in stay:
            if host.data and host.data.member in listed:
                self.elsewhere -= {host.number}
                self.elsewhere |= {host.number} if listed[host.data.member] == (other_url(host.number),) else set()
        lost = [host.name for host in stay if host.data is None or host.data.member not in listed]
        foreign = [host.name for host in in_inventory if config and host.data and host.data.cluster != config.cluster]
        self.options = dataclasses.replace(
            self.options,
            remove=tuple(sorted({*self.options.remove, *strangers}.difference(foreign))),
            replace=tuple(sorted({*lost, *foreign})),
            allow_downtime=True,
        )

    def _dead_first(self) -> str:
        """Name one of several members without available hosts, since it is unknown which of them are healthy."""
        gone = [host for host in self.world.hosts if host.number not in self.wanted and host.process and host.data]
        well = {name for host in gone for name in (host.name, host.data.member if host.data else "")}
        remove = tuple(name for name in self.options.remove if name not in well)
        return run(self.world, self.desired_hosts(), dataclasses.replace(self.options, remove=remove))

    def verify_end(self, results: t.Sequence[str]) -> None:
        if not self.world.ruined and self._may_end():
            assert results[-1] == "nothing", results
        else:
            assert results[-1] in ("nothing", "refused", "cold-start!"), results
        if results[-1] == "cold-start!":
            return
        if results[-1] == "refused":
            assert run(self.world, self.desired_hosts(), self.options) == "refused"
            return
        assert run(self.world, self.desired_hosts(), self.options) == "nothing"
        stay = [desired for desired in self.desired_hosts() if desired.name not in self.options.remove]
        members = set()
        for desired in stay:
            host = self.world.host(desired.host)
            assert self.world.healthy(host)
            assert host.process is not None
            assert host.data is not None
            assert host.data.member in host.data.voters
            assert host.data.urls[host.data.member] == desired.peer_urls
            assert host.bootstrap is None
            assert host.previous is None
            assert host.environment == desired.environment
            assert host.process.release == desired.release
            members.add(host.data.member)
        assert len({host.data.cluster for host in self.world.hosts if host.data}) <= 1 + bool(self.options.remove)
        if stay:
            config = self.world.config()
            assert config is not None
            assert set(config.urls) == members
            assert self.world.write()
        for host in self.world.hosts:
            if stay and host.name in self.options.remove and host.number in self.wanted:
                assert (host.data, host.environment, host.bootstrap, host.process) == (None, None, None, None)

    def _may_end(self) -> bool:
        """Return whether the scenario can converge: some members must stay, and a majority must have its data."""
        stay = [number for number in self.wanted if self.world.hosts[number - 1].name not in self.options.remove]
        config = self.world.config()
        leader = self.world.leader(config.cluster) if config else None
        at_hand = [self.world.hosts[number - 1] for number in self.wanted]
        # Bootstrap settings make a cold start look for all founding members in the inventory.
        if leader and all(host.bootstrap is None for host in at_hand):
            at_hand += [host for host in self.world.hosts if host.process]
        there = {host.data.member for host in at_hand if host.data}
        if config is not None and not config.voters <= there:
            # A nearly empty WAL does not complete a quorum in place of a missing member.
            there = {host.data.member for host in at_hand if host.data and host.data.reach[0] > 1}
        if config is None:
            return bool(stay)
        # Without a quorum, a run cannot tell whether a learner was promoted before it lost its data.
        possible_voters = config.voters if leader else config.voters | (config.learners & self.world.lost)
        return bool(stay) and len(there & config.voters) >= quorum(len(possible_voters))


def play(
    size: int,
    seed: int,
    history: t.Sequence[tuple[str, int, int]],
    *,
    token: str = "",
    old: bool = False,
    lines: bool = False,
    mends: bool = False,
) -> list[str]:
    """Play a history, verify the final state, and return the result of each run."""
    scenario = Scenario(size, seed, token=token, old=old, lines=lines, mends=mends)
    for what, which, much in history:
        scenario.cause(what, which, much)
    ended = scenario.run_until_stable()
    scenario.verify_end(ended)
    return [*scenario.results, *ended]


@pytest.mark.long
@pytest.mark.parametrize("seed", range(20 if SEEDS < 1000 else 1000))
def test_two_concurrent_runs_do_no_harm(seed: int) -> None:
    """Both runs plan before either run changes anything, and their turns alternate at random."""
    chance = random.Random(seed)
    scenario = Scenario(chance.choice(SIZES), seed, mends=chance.choice([False, True]))
    for what in ("run", "run", *chance.sample(["grow", "shrink", "replace", "move", "wipe", "desired", "kill"], 3)):
        scenario.cause(what, chance.randint(0, MOST), MUCH if what == "run" else chance.randint(0, NEVER))
    runs = [Run(scenario.world, scenario.desired_hosts(), scenario.options) for _number in range(2)]
    try:
        plans = [one.plan() for one in runs]
    except Refused:
        return
    turns = [one.turns(made) for one, made in zip(runs, plans)]
    while turns:
        one = chance.choice(turns)
        if next(one, None) is None:
            turns.remove(one)
    scenario.verify_end(scenario.run_until_stable())


def generate(seed: int) -> tuple[int, list[tuple[str, int, int]]]:
    chance = random.Random(seed)
    length = chance.randint(3, 14)
    # Half of the histories begin with a run that is killed.
    history = [("run", 0, chance.randint(8, 27))] if chance.randint(0, 1) else []
    history += [(chance.choice(KINDS), chance.randint(0, MOST), chance.randint(0, MUCH)) for _number in range(length)]
    return chance.choice(SIZES), history


@pytest.mark.long
@settings(max_examples=300)
@given(
    size=st.sampled_from(SIZES),
    seed=st.integers(0, 2**32),
    history=HISTORIES,
    fixed=st.booleans(),
    old=st.booleans(),
    mends=st.booleans(),
)
def test_a_generated_history_does_no_harm(
    size: int, seed: int, history: list[tuple[str, int, int]], fixed: bool, old: bool, mends: bool
) -> None:
    for result in play(size, seed, history, token="mine" if fixed else "", old=old, mends=mends):
        event(result)


@pytest.mark.long
@pytest.mark.parametrize("first_seed", range(0, SEEDS, SEEDS_PER_TEST))
def test_seeded_histories_do_no_harm(first_seed: int) -> None:
    """These histories are faster than those from Hypothesis, but a failing history is not reduced."""
    observed: t.Counter[str] = collections.Counter()
    for seed in range(first_seed, first_seed + SEEDS_PER_TEST):
        size, history = generate(seed)
        try:
            observed.update(play(size, seed, history, old=seed % 4 == 0, mends=seed % 3 == 0))
        except AssertionError as error:
            choices = f"old={seed % 4 == 0}, mends={seed % 3 == 0}"
            raise AssertionError(f"play({size}, {seed}, {history}, {choices})") from error
    # Verify that the histories cover every kind of plan, with failures and killed runs.
    for result in ("bootstrap", "resume", "cold-start", "converge", "nothing", "refused", "killed"):
        assert observed[result] > SEEDS_PER_TEST // 50, observed
    for result in ("bootstrap!", "cold-start!", "converge!"):
        assert observed[result] > SEEDS_PER_TEST // 100, observed


# Events on the way to other minor versions.
CHANGES = [*["run"] * 8, *["desired"] * 6, "write", "kill", "reboot", "outage", "bad", "unreachable", "grow", "wipe"]


@pytest.mark.long
@pytest.mark.parametrize("first_seed", range(0, SEEDS // 2, SEEDS_PER_TEST // 2))
def test_seeded_histories_over_minor_versions_do_no_harm(first_seed: int) -> None:
    observed: t.Counter[str] = collections.Counter()
    for seed in range(first_seed, first_seed + SEEDS_PER_TEST // 2):
        chance = random.Random(seed)
        history = [("run", 0, MUCH)] + [
            # Changes of the version are more frequent than changes of settings, and some runs are killed.
            (what, chance.randint(0, MOST), 3 * chance.randint(0, 12) if what == "desired" else chance.randint(0, MUCH))
            for what in chance.choices(CHANGES, k=chance.randint(4, 18))
        ]
        size = chance.choice(SIZES)
        try:
            observed.update(play(size, seed, history, lines=True))
        except AssertionError as error:
            raise AssertionError(f"play({size}, {seed}, {history}, lines=True)") from error
    assert observed["converge"] > SEEDS_PER_TEST // 4, observed


# --- a first attempt with a mistake ---


@pytest.mark.long
@pytest.mark.parametrize("binds", [False, True])
@pytest.mark.parametrize("size", [1, 2, 3, 5])
def test_a_mistyped_address_is_corrected_and_run_again(size: int, *, binds: bool) -> None:
    """Some members have a mistyped address, at a cluster's first start or when they join, and runs are killed
    anywhere.

    Runs that are killed right after they have added a learner are excluded: nothing tells which host it was for.
    """
    for seed in range(SEEDS // 100):
        chance = random.Random(seed)
        first = chance.randint(0, size - 1)
        scenario = Scenario(first or size, seed)
        scenario.world.binds = binds
        if first:
            assert run(scenario.world, scenario.desired_hosts(), scenario.options) == "bootstrap"
            scenario.wanted = list(range(1, size + 1))
        wrong = chance.sample(scenario.wanted[first:], chance.randint(1, size - first))
        mistyped = [
            make_desired(number, version=scenario.version, peer_urls=(mistyped_url(number),))
            if number in wrong
            else desired
            for number, desired in zip(scenario.wanted, scenario.desired_hosts())
        ]
        budgets = [None if first else chance.choice([None, chance.randint(0, 40)]) for _run in range(2)]
        results = [run(scenario.world, mistyped, scenario.options, budget) for budget in budgets]
        results += [run(scenario.world, scenario.desired_hosts(), scenario.options, chance.randint(0, 40))]
        results += [run(scenario.world, scenario.desired_hosts(), scenario.options) for _run in range(4)]
        history = f"seed {seed}: {first} of {size} members, then {wrong} mistyped, {budgets}: {results}"
        assert "refused" not in results, history
        assert results[-1] == "nothing", history
        scenario.verify_end(results)


def test_a_member_that_lost_its_disk_during_the_bootstrap_does_not_outvote_an_unobserved_member() -> None:
    history = [("run", 0, 25), ("shrink", 3, 55), ("write", 2, 27), ("migrate", 2, 55), ("reborn", 1, 0)]
    assert play(3, 4403, history)[-1] == "refused"


def test_a_new_host_gets_the_name_that_a_member_gives_up() -> None:
    scenario = Scenario(3, 1)
    assert run(scenario.world, scenario.desired_hosts(), scenario.options) == "bootstrap"
    renamed = [make_desired(1, name="former"), make_desired(2), make_desired(3), make_desired(4, name="etcd1")]
    assert run(scenario.world, renamed, scenario.options) == "converge"
    assert run(scenario.world, renamed, scenario.options) == "nothing"


# --- regression tests ---------------------------------------------------------------------------------------------


def unfenced(seed: int, size: int, logs: t.Mapping[int, int]) -> Scenario:
    """Return a scenario in which all members are down and still have ``bootstrap.env``.

    ``logs`` maps each host that has data to the number of writes in its WAL. -1 means only the initial entries.
    """
    scenario = Scenario(size, seed)
    world, desired_hosts = scenario.world, scenario.desired_hosts()
    made = Run(world, desired_hosts, scenario.options).plan()
    for host, desired in zip(world.hosts, desired_hosts):
        (step,) = [step for turn in made.turns for step in turn.steps if step.host == host.name]
        host.bootstrap, host.environment = dict(step.bootstrap or {}), dict(desired.environment)
        host.release, host.unit, host.enabled = desired.release, desired.unit, True
        world.start(host)
        world.stop(host)
        assert host.data is not None
        begun = host.data.log
        if host.number not in logs:
            world.wipe(host)
        elif logs[host.number] >= 0:
            writes = tuple(Entry(2, "write", value=f"w{number}") for number in range(logs[host.number]))
            host.data.log, host.data.term = (*begun, Entry(2, "lead"), *writes), 2
    most = max(logs.values())
    cluster = next(host.data.cluster for host in world.hosts if host.data)
    world.acknowledged += [Acknowledged(cluster, f"w{number}") for number in range(most)]
    world.writes = most
    return scenario


@pytest.mark.parametrize("seed", range(20))
def test_a_lagging_and_a_wiped_member_do_not_outvote_the_current_member(seed: int) -> None:
    """By ``bootstrap.env`` alone, the lagging member and the empty one would start a new cluster."""
    scenario = unfenced(seed, 3, {1: -1, 2: 200})
    assert run(scenario.world, scenario.desired_hosts(), scenario.options) == "cold-start"
    assert {entry.value for host in scenario.world.hosts[:1] if host.data for entry in host.data.log} >= {"w0", "w199"}


@pytest.mark.parametrize("seed", range(20))
def test_a_lagging_and_a_recreated_member_do_not_outvote_the_current_member(seed: int) -> None:
    """The third member's disk was lost, and its server created a new log before all went down."""
    scenario = unfenced(seed, 3, {1: -1, 2: 200, 3: -1})
    scenario.world.lost.add(scenario.world.hosts[2].data.member if scenario.world.hosts[2].data else "")
    assert run(scenario.world, scenario.desired_hosts(), scenario.options) == "cold-start"
    assert run(scenario.world, scenario.desired_hosts(), scenario.options) == "nothing"
    assert scenario.world.write()


@pytest.mark.parametrize("seed", range(20))
def test_five_members_are_cold_started_although_two_were_recreated(seed: int) -> None:
    scenario = unfenced(seed, 5, {1: 10, 2: 200, 3: 10, 4: -1, 5: -1})
    scenario.world.lost |= {host.data.member for host in scenario.world.hosts if host.data and host.number in (4, 5)}
    assert run(scenario.world, scenario.desired_hosts(), scenario.options) == "cold-start"
    assert run(scenario.world, scenario.desired_hosts(), scenario.options) == "nothing"


def test_the_bootstrap_resumes_if_no_member_has_written_data() -> None:
    """There is no sign that anything was ever written. The token of the log is kept."""
    scenario = unfenced(1, 3, {1: -1})
    assert run(scenario.world, scenario.desired_hosts(), scenario.options) == "resume"


def test_formed_members_are_never_bootstrapped_again() -> None:
    scenario = Scenario(3, 1)
    assert run(scenario.world, scenario.desired_hosts(), scenario.options) == "bootstrap"
    for host in scenario.world.hosts[:3]:
        scenario.world.wipe(host)
    assert run(scenario.world, scenario.desired_hosts(), scenario.options) == "refused"


def test_one_wiped_member_of_a_formed_cluster_stays_down() -> None:
    scenario = Scenario(3, 1)
    assert run(scenario.world, scenario.desired_hosts(), scenario.options) == "bootstrap"
    wiped = scenario.world.hosts[1]
    scenario.world.wipe(wiped)
    scenario.world.start(wiped)
    assert wiped.process is None
    assert run(scenario.world, scenario.desired_hosts(), scenario.options) == "refused"
    assert scenario.world.write()


@pytest.mark.long
@pytest.mark.parametrize("gone", [1, 3])
def test_only_the_named_member_leaves_although_its_successor_gets_the_name(gone: int) -> None:
    """Names by position in the inventory. The run is killed anywhere, and repeated with the same variables."""
    stay = [number for number in range(1, 5) if number != gone]
    desired_hosts = [make_desired(number, name=f"etcd{position}") for position, number in enumerate(stay, start=1)]
    for budget in range(12):
        scenario = Scenario(4, budget)
        assert run(scenario.world, scenario.desired_hosts(), scenario.options) == "bootstrap"
        naming = dataclasses.replace(scenario.options, remove=(f"etcd{gone}",))
        results = [run(scenario.world, desired_hosts, naming, limit) for limit in (budget, None, None)]
        assert results[-1] == "nothing", (budget, results)
        assert run(scenario.world, desired_hosts, scenario.options) == "converge"
        config = scenario.world.config()
        assert config is not None
        listed = {member.name: member.peer_urls for member in scenario.world.members(config.cluster) or ()}
        assert listed == {desired.name: desired.peer_urls for desired in desired_hosts}
