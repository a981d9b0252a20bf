# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that no step writes a configuration unless the plan shows the differences."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Change
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.differences import with_readable_differences
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, Plan, Step, StepAction, Turn
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_changes import list_step_changes
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import RestoreOptions
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.text import plan_text
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.restore_sources import SNAPSHOT
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import CHANGED, Scene, steps_of

RESTORING: dict[str, t.Any] = {"operation": RESTORE, "source": SNAPSHOT, "allow_data_loss": True}
NEW_SETTING = Change("ETCD_SNAPSHOT_COUNT", None, "5")


def show(scene: Scene, plan: Plan) -> Plan:
    return with_readable_differences(plan, scene.desired, scene.observed, {})


@pytest.mark.parametrize("stopped", [(), (1, 2, 3)], ids=["running", "stopped"])
def test_a_restore_shows_the_settings_that_it_changes(stopped: tuple[int, ...]) -> None:
    scene = Scene().down(*stopped).set_desired(0, settings=CHANGED)
    shown = show(scene, scene.plan(**RESTORING))
    assert [step.changes for step in steps_of(shown) if step.action == RESTORE] == [(NEW_SETTING,)] * 3
    assert str(NEW_SETTING) in plan_text(shown)
    changes = list_step_changes(shown, scene.desired, scene.observed)
    assert [str(NEW_SETTING) in change.description for change in changes if change.code == "data-restore"] == [True] * 3


@pytest.mark.parametrize("stopped", [(), (1, 2, 3)], ids=["running", "stopped"])
def test_a_restore_with_the_same_variables_shows_no_differences(stopped: tuple[int, ...]) -> None:
    scene = Scene().down(*stopped)
    assert not any(step.changes for step in steps_of(show(scene, scene.plan(**RESTORING))))


@pytest.mark.parametrize("options", [RESTORING, {}], ids=["restore", "bootstrap"])
def test_the_first_configuration_of_a_host_is_only_shown_with_diff(options: dict[str, t.Any]) -> None:
    scene = Scene(formed=False)
    shown = show(scene, scene.plan(**options))
    assert "etcd.env" not in plan_text(shown)
    assert "etcd.env" in plan_text(shown, diff=True)


def test_a_replaced_member_shows_how_it_differs_from_its_predecessor() -> None:
    scene = Scene().down(3).wipe(3).set_desired(3, settings=CHANGED)
    shown = show(scene, scene.plan(replace=("etcd3",)))
    assert [step.changes for step in steps_of(shown) if step.action == "join"] == [(NEW_SETTING,)]
    assert str(NEW_SETTING) in plan_text(shown)


@pytest.mark.parametrize("action", ["bootstrap", "join", "start", "restart", "sync_files", RESTORE])
def test_a_step_that_was_drafted_without_its_differences_gets_them(action: StepAction) -> None:
    scene = Scene().set_desired(1, settings=CHANGED)
    step = Step("etcd1", action, "", options=RestoreOptions() if action == RESTORE else None)
    plan = Plan("etcd", "converge", (Turn((step,), ""),))
    assert str(NEW_SETTING) in plan_text(show(scene, plan))
