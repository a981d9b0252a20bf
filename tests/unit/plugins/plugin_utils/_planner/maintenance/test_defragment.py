# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which members a defragmentation includes, and in which order."""

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import DEFRAGMENT
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import DefragmentOptions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, actions, order

GIB = 1 << 30


def alarmed(scene: Scene, kind: str, number: int = 1) -> Scene:
    for each in (1, 2, 3):
        scene.change(each, "local", alarms=(Alarm(scene.ids[number], kind),))
    return scene


def test_only_databases_with_much_free_space_are_defragmented() -> None:
    scene = Scene()
    assert scene.plan(operation=DEFRAGMENT).kind == "nothing"
    for number, used in ((1, GIB // 2), (2, GIB * 9 // 10), (3, GIB // 4)):
        scene.set_status(number, db_size=GIB, db_size_in_use=used)
    made = scene.plan(operation=DEFRAGMENT)
    expected = sorted([1, 3], key=lambda number: number == scene.leader)
    assert actions(made) == [{f"etcd{number}": DEFRAGMENT} for number in expected]
    assert {step.options for turn in made.turns for step in turn.steps} == {DefragmentOptions()}


def test_a_full_cluster_is_compacted_defragmented_and_disarmed() -> None:
    made = alarmed(Scene(), "NOSPACE").plan(operation=DEFRAGMENT)
    options = [turn.steps[0].options for turn in made.turns]
    assert options == [DefragmentOptions(compact=True, disarm=disarm) for disarm in (False, False, True)]


def test_a_corrupt_member_is_replaced_not_defragmented() -> None:
    scene = alarmed(Scene(), "CORRUPT")
    for number in (1, 2, 3):
        scene.set_status(number, db_size=GIB, db_size_in_use=1)
    made = scene.plan(operation=DEFRAGMENT)
    assert sorted(order(made)) == ["etcd2", "etcd3"]
    assert "etcd_replace_members=etcd1" in "\n".join(made.warnings)
    # The option names the member as it is listed, even if the inventory swaps two names.
    renamed = scene.set_desired(1, name="etcd2").set_desired(2, name="etcd1").plan(operation=DEFRAGMENT)
    assert "etcd_replace_members=etcd1" in "\n".join(renamed.warnings)


def test_the_plan_says_that_a_full_cluster_loses_its_history() -> None:
    (note,) = alarmed(Scene(), "NOSPACE").plan(operation=DEFRAGMENT).notes
    assert "NOSPACE" in note


def test_a_full_cluster_whose_only_member_is_corrupt_is_not_defragmented() -> None:
    scene = Scene(1)
    scene.change(1, "local", alarms=(Alarm(scene.ids[1], "NOSPACE"), Alarm(scene.ids[1], "CORRUPT")))
    assert scene.plan(operation=DEFRAGMENT).kind == "nothing"
