# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test when a plan disarms the NOSPACE alarm, and what it says about alarms that stay."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    Scene,
    actions,
    hosts_in,
    step_of,
    steps_of,
    warned_hosts,
    warnings_with,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name

FULL = 2 * 2**30 - 4096
NO_SPACE = Alarm("dead", "NOSPACE")
RAISED = {"ETCD_QUOTA_BACKEND_BYTES": str(4 * 2**30)}


def alarmed(scene: Scene, *alarms: Alarm, size: int = 0) -> Scene:
    """Let all members that answer report these alarms, with databases of ``size`` bytes."""
    for number in range(1, len(scene.desired) + 1):
        local = scene.observed[host_name(number)].local
        if local is not None and local.status is not None:
            status = dataclasses.replace(local.status, db_size=size)
            scene.change(number, local=dataclasses.replace(local, alarms=alarms, status=status))
    return scene


def test_alarms_that_stay_are_warned_of() -> None:
    scene = Scene()
    made = alarmed(scene, Alarm(scene.ids[2], "NOSPACE"), Alarm("dead", "CORRUPT")).plan()
    assert made.kind == "nothing"
    corrupt, no_space = made.warnings
    assert all(value in corrupt for value in ("CORRUPT", "dead", "-e etcd_replace_members=", "etcdctl alarm disarm"))
    assert ("NOSPACE" in no_space, hosts_in(no_space)) == (True, ["etcd2"])
    assert "quota-backend-bytes" not in no_space, "the database has space"


def test_without_space_the_alarm_stays() -> None:
    made = alarmed(Scene(), NO_SPACE, size=FULL).plan()
    assert made.kind == "nothing"
    assert warned_hosts(made) == [["etcd1", "etcd2", "etcd3"]]
    assert warnings_with(made, "NOSPACE", "2.0 GiB", "quota-backend-bytes")


def test_a_raised_quota_disarms_the_alarm_after_the_last_restart() -> None:
    scene = alarmed(Scene(), NO_SPACE, size=FULL)
    raised = scene.set_desired(0, settings=RAISED).plan()
    assert [(step.action, step.disarm) for turn in raised.turns for step in turn.steps] == [
        ("restart", False),
        ("restart", False),
        ("restart", True),
    ]
    assert raised.warnings == ()
    # One member that is left as it was would raise the alarm again.
    scene = alarmed(Scene(), NO_SPACE, size=FULL)
    made = scene.set_desired(1, settings=RAISED).plan()
    assert actions(made) == [{"etcd1": "restart"}]
    assert not step_of(made, "etcd1").disarm
    assert warned_hosts(made) == [["etcd2", "etcd3"]]


def test_the_next_run_disarms_an_alarm_that_was_left() -> None:
    """The same happens after a manual compaction and defragmentation."""
    made = alarmed(Scene(), NO_SPACE, size=4096).plan()
    assert [(step.action, step.disarm) for turn in made.turns for step in turn.steps] == [("sync_files", True)]


@pytest.mark.parametrize("down", [True, False])
def test_the_alarm_is_disarmed_before_a_wait(down: bool) -> None:
    scene = alarmed(Scene().down(3) if down else Scene().change(3, "local", healthy=False), NO_SPACE)
    steps = [(step.host, step.action, step.disarm) for turn in scene.plan().turns for step in turn.steps]
    assert steps == [("etcd1", "sync_files", True), ("etcd3", "start", False)]


def test_a_healthy_voter_disarms_the_alarm() -> None:
    scene = Scene(5).relist(1, is_learner=True).set_desired(1, stands_by=True).change(2, "local", healthy=False)
    assert [step.host for step in steps_of(alarmed(scene, NO_SPACE).plan()) if step.disarm] == ["etcd3"]


def test_the_alarm_stays_without_a_healthy_voter() -> None:
    made = alarmed(Scene().change_all("local", healthy=False), NO_SPACE).plan()
    assert not any(step.disarm for step in steps_of(made))
    assert warnings_with(made, "NOSPACE")


def test_the_alarm_is_not_disarmed_by_a_learner_that_restarts_for_its_promotion() -> None:
    scene = alarmed(Scene().relist(2, is_learner=True).set_desired(2, settings=CHANGED), NO_SPACE)
    assert [(step.host, step.disarm) for step in steps_of(scene.plan())] == [("etcd1", True), ("etcd2", False)]


def test_more_space_is_no_remedy_for_corruption() -> None:
    made = alarmed(Scene(), Alarm("dead", "CORRUPT"), size=FULL).plan()
    assert len(warnings_with(made, "quota-backend-bytes")) == 1
    assert not warnings_with(made, "CORRUPT", "quota-backend-bytes")
