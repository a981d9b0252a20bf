# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the invariants of simulated clusters over random histories. See ``simulation``."""

from __future__ import annotations

import collections
import dataclasses
import random
import typing as t

import pytest
from hypothesis import event, given, settings
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.tests.tools.soak_cases import soak_except
from ansible_collections.quorum.etcd.tests.unit.simulations.scenario import MOST, MUCH, NEVER, SIZES, Scenario
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import (
    Acknowledged,
    Entry,
    Run,
    make_desired,
    mistyped_url,
    run,
)

# An event, its host and a parameter (for a run: the number of effects until it is killed; over 40: never).
KINDS = [
    *["run"] * 5,
    *["kill", "outage", "reboot", "write", "wipe", "reborn", "unreachable", "desired", "bad", "unsettled"],
    *["grow", "grow", "shrink", "replace", "move", "migrate", "keep"],
]
EVENTS = st.tuples(st.sampled_from(KINDS), st.integers(0, MOST), st.integers(0, MUCH))
HISTORIES = st.lists(EVENTS, min_size=3, max_size=16)
# Long searches are divided into tests that run in parallel, and that an interrupted soak test does not repeat.
BLOCKS = soak_except(range(4), [0])


@pytest.fixture
def block_size(*, is_soak: bool) -> int:
    return 2500 if is_soak else 500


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
@pytest.mark.parametrize("case", soak_except(range(100), range(20)))
def test_two_concurrent_runs_do_no_harm(base_seed: int, case: int) -> None:
    """Both runs plan before either run changes anything, and their turns alternate at random."""
    seed = base_seed + case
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
@pytest.mark.parametrize("block", BLOCKS)
def test_seeded_histories_do_no_harm(base_seed: int, block: int, block_size: int) -> None:
    """These histories are faster than those from Hypothesis, but a failing history is not reduced."""
    observed: t.Counter[str] = collections.Counter()
    first_seed = base_seed + block * block_size
    for seed in range(first_seed, first_seed + block_size):
        size, history = generate(seed)
        try:
            observed.update(play(size, seed, history, old=seed % 4 == 0, mends=seed % 3 == 0))
        except AssertionError as error:
            choices = f"old={seed % 4 == 0}, mends={seed % 3 == 0}"
            raise AssertionError(f"play({size}, {seed}, {history}, {choices})") from error
    # Verify that the histories cover every kind of plan, with failures and killed runs.
    for result in ("bootstrap", "resume", "cold-start", "converge", "nothing", "refused", "killed"):
        assert observed[result] > block_size // 50, observed
    for result in ("bootstrap!", "cold-start!", "converge!"):
        assert observed[result] > block_size // 100, observed


# Events on the way to other minor versions.
CHANGES = [*["run"] * 8, *["desired"] * 6, "write", "kill", "reboot", "outage", "bad", "unreachable", "grow", "wipe"]


@pytest.mark.long
@pytest.mark.parametrize("block", BLOCKS)
def test_seeded_histories_over_minor_versions_do_no_harm(base_seed: int, block: int, block_size: int) -> None:
    observed: t.Counter[str] = collections.Counter()
    first_seed = base_seed + block * block_size
    for seed in range(first_seed, first_seed + block_size // 2):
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
    assert observed["converge"] > block_size // 4, observed


# --- a first attempt with a mistake ---


@pytest.mark.long
@pytest.mark.parametrize("binds", [False, True])
@pytest.mark.parametrize("size", [1, 2, 3, 5])
def test_a_mistyped_address_is_corrected_and_run_again(
    size: int, base_seed: int, *, binds: bool, is_soak: bool
) -> None:
    """Some members have a mistyped address, at a cluster's first start or when they join, and runs are killed
    anywhere.

    Runs that are killed right after they have added a learner are excluded: nothing tells which host it was for.
    """
    history_count = 100 if is_soak else 5
    for seed in range(base_seed, base_seed + history_count):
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


def test_a_cold_start_follows_a_removal_that_the_only_running_server_has_missed() -> None:
    history = [
        *(("run", 0, 25), ("run", 6, 15), ("keep", 2, 35), ("grow", 4, 58), ("run", 1, 26), ("run", 7, 21)),
        *(("run", 7, 23), ("unsettled", 5, 16), ("reborn", 5, 10), ("shrink", 2, 7), ("run", 3, 21)),
        *(("run", 3, 45), ("keep", 2, 53), ("wipe", 6, 1), ("kill", 5, 15)),
    ]
    assert play(3, 20272759, history)[-1] == "nothing"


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
