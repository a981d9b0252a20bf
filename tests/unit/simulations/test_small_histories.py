# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the rules in ``module_utils/_cluster/fencing_rules.py`` in all histories with a few faults and runs.

``pytest -s`` prints the number of states of each search.
"""

from __future__ import annotations

import dataclasses
import sys
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster import fencing_rules
from ansible_collections.quorum.etcd.plugins.module_utils._core import lineage
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import FenceRecord
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups import restore_source
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner import planner, restore_state
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RemovalTargets
from ansible_collections.quorum.etcd.tests.unit.simulations import small_runs, small_world
from ansible_collections.quorum.etcd.tests.unit.simulations.fencing_world import COARSE_STEP
from ansible_collections.quorum.etcd.tests.unit.simulations.small_search import (
    MAJORITY_RETURNS,
    NO_SPLIT_BRAIN,
    NO_WAY_BACK,
    ONLY_A_RUN_DECIDES,
    PREVIOUS,
    SITE_IS_IDEMPOTENT,
    Bounds,
    Scenario,
    failover_scenario,
    restore_scenario,
    search,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.small_world import Fencing

pytestmark = pytest.mark.long

STRICT, UNFENCED = restore_scenario((1, 4), Fencing.STRICT), restore_scenario((1, 4), Fencing.OFF)
ON_PROOF = restore_scenario((1, 4), Fencing.ON_PROOF)
NAMESAKES = restore_scenario((1, 4, 5), Fencing.OFF, reuses_names=True)

# Each scenario has its bounds for each change, and its bounds for the soak test.
SEARCHES: dict[str, tuple[Scenario, list[Bounds], list[Bounds]]] = {
    "one new machine, strict": (STRICT, [Bounds(2, 2)], [Bounds(2, 3), Bounds(3, 2)]),
    "one new machine, on proof": (ON_PROOF, [Bounds(2, 2)], [Bounds(2, 3), Bounds(3, 2)]),
    "one new machine": (UNFENCED, [Bounds(2, 2)], [Bounds(2, 3), Bounds(3, 2)]),
    "two new machines, strict": (restore_scenario((1, 4, 5), Fencing.STRICT), [Bounds(2, 1)], [Bounds(2, 2)]),
    "two new machines with the previous names": (NAMESAKES, [Bounds(2, 1), Bounds(1, 4)], [Bounds(2, 2)]),
    "only the survivor, strict": (restore_scenario((1,), Fencing.STRICT), [Bounds(2, 2)], [Bounds(2, 4)]),
    "only the survivor, on proof": (restore_scenario((1,), Fencing.ON_PROOF), [Bounds(2, 2)], [Bounds(2, 4)]),
    "absent hosts, strict": (restore_scenario(PREVIOUS, Fencing.STRICT), [Bounds(1, 3)], [Bounds(2, 3)]),
    "absent hosts, on proof": (restore_scenario(PREVIOUS, Fencing.ON_PROOF), [Bounds(1, 3)], [Bounds(2, 3)]),
    "absent hosts": (restore_scenario(PREVIOUS, Fencing.OFF), [Bounds(1, 3)], [Bounds(2, 3)]),
    "one standby member": (failover_scenario((4,)), [Bounds(2, 1), Bounds(1, 3)], [Bounds(2, 2)]),
    "two standby members": (failover_scenario((4, 5)), [Bounds(1, 2)], [Bounds(2, 1), Bounds(1, 3)]),
}


@pytest.fixture(autouse=True)
def _fresh_model(monkeypatch: pytest.MonkeyPatch) -> t.Iterator[None]:
    """Find tokens quickly, and forget the model's results afterwards, because a test may have changed the product."""
    monkeypatch.setattr(lineage, "STEP", COARSE_STEP)
    yield
    for function in (*vars(small_world).values(), *vars(small_runs).values()):
        if hasattr(function, "cache_clear"):
            function.cache_clear()


@pytest.mark.parametrize("name", SEARCHES)
def test_no_small_history_breaks_a_rule(name: str, *, is_soak: bool) -> None:
    scenario, quick_bounds, soak_bounds = SEARCHES[name]
    for bounds in soak_bounds if is_soak else quick_bounds:
        result = search(scenario, bounds)
        sys.stdout.write(f"{name}, {bounds}: {result.state_count} states\n")
        assert not result.violations, "\n".join(map(str, result.violations))


def find_shortest_history(scenario: Scenario, bounds: Bounds, rule: int) -> tuple[str, ...]:
    violations = search(scenario, bounds, stop_at_rule=rule).violations
    return next((violation.history for violation in violations if violation.rule == rule), ())


# Each of the following tests puts a known fault back, to show that the search can find such faults.


def test_the_search_finds_a_boot_that_completes_a_restore(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(fencing_rules, "is_restore_pending", lambda *_arguments: False)
    assert len(find_shortest_history(STRICT, Bounds(2, 1), ONLY_A_RUN_DECIDES)) == 3


def test_the_search_finds_a_site_that_completes_a_restore_without_consent(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(planner, "check_completion", lambda _view: ())
    assert len(find_shortest_history(STRICT, Bounds(2, 2), ONLY_A_RUN_DECIDES)) == 4


def test_the_search_finds_a_restore_that_drops_its_own_record(monkeypatch: pytest.MonkeyPatch) -> None:
    def plan_without_targets(*arguments: t.Any) -> planner.Plan:
        return dataclasses.replace(planner.plan(*arguments), targets=RemovalTargets())

    monkeypatch.setattr(small_runs, "plan", plan_without_targets)
    assert len(find_shortest_history(UNFENCED, Bounds(1, 1), NO_SPLIT_BRAIN)) == 3


def test_the_search_finds_a_stranger_that_blocks_a_reboot(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(fencing_rules, "_was_briefly_away", lambda *_arguments: False)
    assert len(find_shortest_history(STRICT, Bounds(1, 0), MAJORITY_RETURNS)) == 1


def test_the_search_finds_a_stranger_that_blocks_a_cold_start(monkeypatch: pytest.MonkeyPatch) -> None:
    describe_member = small_world.describe_member
    monkeypatch.setattr(
        small_world, "describe_member", lambda data, _mode, *absence: describe_member(data, Fencing.STRICT, *absence)
    )
    assert len(find_shortest_history(ON_PROOF, Bounds(2, 0), MAJORITY_RETURNS)) == 3


def test_the_search_finds_an_earlier_restore_that_stops_a_later_restore(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(small_runs, "_record_successor_id", lambda world, _restored_id: world)
    assert find_shortest_history(restore_scenario((1,), Fencing.STRICT), Bounds(2, 2), MAJORITY_RETURNS)


def test_the_search_finds_a_repeated_removal_that_drops_a_namesake(monkeypatch: pytest.MonkeyPatch) -> None:
    def format_without_namesakes(record: FenceRecord) -> str:
        return small_world.format_record(dataclasses.replace(record, replaced=()))

    monkeypatch.setattr(small_runs, "format_record", format_without_namesakes)
    assert len(find_shortest_history(NAMESAKES, Bounds(1, 2), SITE_IS_IDEMPOTENT)) == 3


def test_the_search_finds_advice_to_repeat_a_replaced_restore(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(restore_state, "_is_restored_later", lambda *_hosts: False)
    assert len(find_shortest_history(UNFENCED, Bounds(2, 2), NO_WAY_BACK)) == 3


def test_the_search_finds_the_choice_of_a_pending_restore(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(restore_source, "find_unused_ids", lambda _observed: set())
    assert len(find_shortest_history(STRICT, Bounds(2, 1), NO_WAY_BACK)) == 2
