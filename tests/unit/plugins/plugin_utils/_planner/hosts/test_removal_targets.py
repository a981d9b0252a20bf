# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a run decides once what etcd_remove_members refers to, and that its later plans keep the decision."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.left_behind_members import address_of
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import FenceRecord, StoredMember, encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import (
    RESTORE,
    Plan,
    RemovalTargets,
    Source,
    with_name,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import HOSTS, act, hostvars, variables
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    OLD,
    Scene,
    steps_of,
    warnings_with,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import peer_url

ADDRESS = address_of(peer_url(4))
RECORD = FenceRecord({"etcd4": peer_url(4)}, ("9",), unfenced=(ADDRESS,))
SNAPSHOT = Source("file", "a snapshot", "/tmp/x", "etcd2", "/srv/x.db")


def with_record(scene: Scene) -> Scene:
    return scene.change_all("internal", record_without_fencing=RECORD)


def list_removed_ids(plan: Plan) -> list[str]:
    return [step.remove for step in steps_of(plan) if step.remove]


def test_the_first_plan_decides_and_prints_each_meaning() -> None:
    scene = with_record(Scene().members(*Scene().listed, OLD))
    plan = scene.plan(remove=("etcd3", OLD.id, "etcd4", "typo"))
    assert plan.targets == RemovalTargets(("etcd3",), (scene.ids[3], OLD.id), (ADDRESS,), is_final=True)
    for value, meaning in (("etcd3", peer_url(3)), (OLD.id, OLD.peer_urls[0]), ("etcd4", ADDRESS)):
        assert warnings_with(plan, f"{value} (etcd_remove_members)", meaning)
    assert [note.split()[0] for note in plan.notes] == ["typo"]


def test_a_later_plan_neither_prints_the_meaning_nor_misses_the_removed_member() -> None:
    first = Scene().members(*Scene().listed, OLD).plan(remove=("old",))
    later = Scene().plan(remove=("old",), targets=first.targets, again=True)
    assert (later.notes, later.warnings, later.targets) == ((), (), first.targets)


def test_a_later_plan_keeps_a_member_that_has_taken_the_name_since() -> None:
    first = Scene().members(*Scene().listed, OLD).plan(remove=("old",))
    scene = Scene().members(*Scene().listed, dataclasses.replace(OLD, id="abc"))
    assert list_removed_ids(scene.plan(remove=("old",), targets=first.targets, again=True)) == []
    assert list_removed_ids(scene.plan(remove=("old",))) == ["abc"]


def test_the_plan_after_a_cold_start_decides() -> None:
    first = with_record(Scene().down(1, 2, 3)).plan(remove=("old", "etcd4"))
    assert (first.kind, first.targets.is_final) == ("cold-start", False)
    scene = with_record(Scene().members(*Scene().listed, OLD))
    later = scene.plan(remove=("old", "etcd4"), targets=first.targets, again=True)
    assert (list_removed_ids(later), later.fence_record) == ([OLD.id], FenceRecord())


@pytest.mark.parametrize("value", ["etcd4", ADDRESS])
def test_no_plan_of_a_restore_forgets_a_member(value: str) -> None:
    scene = Scene().change_all("internal", stored_members=(StoredMember("etcd4", peer_url(4)),))
    first = scene.plan(operation=RESTORE, source=SNAPSHOT, allow_data_loss=True, remove=(value,))
    assert warnings_with(first, f"{value} (etcd_remove_members)", "record")
    later = with_record(Scene()).plan(remove=(value,), targets=first.targets, again=True)
    assert (later.fence_record, later.turns) == (RECORD, ())


def test_the_rest_of_an_interrupted_failover_forgets_no_member() -> None:
    scene = with_record(Scene()).more(5)
    scene.change(5, "data", state="initialised", cluster_id="9", member_id="abc")
    plan = scene.plan(operation=RESTORE, failover_to="ams", remove=("etcd4",), replace=("etcd5",))
    assert (plan.kind, plan.fence_record) == ("converge", RECORD)
    assert warnings_with(plan, "etcd4 (etcd_remove_members)", ADDRESS)


def test_the_name_of_a_host_at_another_address_does_not_forget_its_namesake() -> None:
    scene = with_record(Scene()).more(5)
    scene.desired[-1] = with_name(scene.desired[-1], "etcd4")
    plan = scene.plan(remove=("etcd4",))
    assert plan.targets == RemovalTargets(hosts=("etcd5",), is_final=True)
    assert plan.fence_record == dataclasses.replace(RECORD, replaced=(ADDRESS,))
    assert warnings_with(plan, f"-e etcd_remove_members={ADDRESS}")
    assert scene.plan(remove=("etcd4", ADDRESS)).fence_record == FenceRecord()


def test_the_name_of_an_absent_host_forgets_its_member() -> None:
    scene = with_record(Scene()).more(4).leave_out(4)
    assert scene.plan(remove=("etcd4",)).fence_record == FenceRecord()


def test_the_action_passes_the_targets_to_all_later_rounds() -> None:
    def plan_round(scene: Scene, previous: t.Mapping[str, t.Any] | None = None) -> dict[str, t.Any]:
        for number in (1, 2, 3):
            scene.change(number, "system", addresses=(f"10.0.0.{number}",))
        scene.change_all(nonce=str(previous["number"]) if previous else "first")
        known = variables(hostvars(scene.observed, **{host: {"remove": ["etcd4"]} for host in HOSTS}))
        return act(HOSTS, {**known, "__etcd_plans": previous}, again=previous is not None)

    result = plan_round(Scene())
    for number in (1, 2):
        result = plan_round(with_record(Scene()), result)
        assert result["hosts"]["etcd1"]["round"] == number
        assert result["hosts"]["etcd1"]["server"]["fence_record"] == encode(RECORD)
