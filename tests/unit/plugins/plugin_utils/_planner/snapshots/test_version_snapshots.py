# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the plans that begin and end the retention of the snapshots of version changes."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import ObservedSchedule
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedBackup
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import BACKUP, RETENTION, Plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import RetentionOptions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    Scene,
    actions,
    mixed,
    steps_of,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.snapshots.unrequested import add_snapshot
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.upgrade_scenes import planned

OLD, NEW = "3.6.16", "3.7.3"
DAY = 86400
KEEPS = dict.fromkeys(("etcd1", "etcd2", "etcd3"), "7d")


def read_retention(made: Plan) -> dict[str, tuple[tuple[str, ...], str]]:
    """Return by host which snapshots a plan deletes, and which version it records as complete."""
    return {
        step.host: (step.options.delete, step.options.completed_version)
        for step in steps_of(made)
        if isinstance(step.options, RetentionOptions)
    }


def add_attempt(scene: Scene, number: int, age_in_days: int = 1, **fields: t.Any) -> str:
    return add_snapshot(scene, number, "-before-3.7", age_in_days, **{"is_attempt": True, **fields})


def test_the_last_turn_of_an_upgrade_begins_the_retention() -> None:
    made = planned(Scene(), NEW)
    (writer,) = actions(made)[0]
    assert actions(made)[-1] == {writer: RETENTION}
    assert read_retention(made) == {writer: ((), "3.7")}


def test_the_snapshots_of_all_steps_stay_until_the_last_step_is_complete() -> None:
    scene = Scene(version="3.5.35")
    add_snapshot(scene, 3, "-before-3.5", minor_version="3.4", is_attempt=True)
    first = planned(scene, OLD, NEW)
    writers = {host for part in (first, *first.later) for host in actions(part)[0]}
    assert read_retention(first) == {}
    assert read_retention(first.later[0]) == dict.fromkeys({*writers, "etcd3"}, ((), "3.7"))


@pytest.mark.parametrize(
    ("versions", "desired", "completed"),
    [
        pytest.param([NEW] * 3, NEW, "3.7", id="interrupted before the last turn"),
        pytest.param([NEW, OLD, OLD], NEW, "3.7", id="resumed"),
        pytest.param([NEW, OLD, OLD], OLD, "3.6", id="reverted"),
        pytest.param([OLD] * 3, OLD, "3.6", id="given up"),
    ],
)
def test_a_later_run_completes_the_change(versions: list[str], desired: str, completed: str) -> None:
    scene = mixed(*versions, desired=desired, cluster=f"{min(versions)[:3]}.0")
    add_attempt(scene, 2)
    made = planned(scene, desired)
    assert (made.kind, actions(made)[-1], read_retention(made)) == (
        "converge",
        {"etcd2": RETENTION},
        {"etcd2": ((), completed)},
    )


@pytest.mark.parametrize(
    ("present", "cluster", "is_complete"),
    [(NEW, "3.7.0", True), (NEW, "3.6.0", False), (OLD, "3.6.0", False)],
)
def test_only_the_cluster_version_speaks_for_an_absent_member(present: str, cluster: str, is_complete: bool) -> None:
    scene = mixed(present, present, present, desired=present, cluster=cluster).leave_out(3)
    add_attempt(scene, 2)
    assert bool(read_retention(planned(scene, present))) == is_complete


def test_an_upgrade_of_some_members_is_not_complete() -> None:
    scene = Scene().leave_out(3)
    for number in (1, 2):
        add_snapshot(scene, number, "-before-3.6", minor_version="3.5", is_attempt=True)  # the previous step
    made = planned(scene, NEW, allow_downtime=True)
    assert (steps_of(made)[0].action, read_retention(made)) == (BACKUP, {})


@pytest.mark.parametrize("number", [1, 2, 3])
def test_the_host_of_the_last_attempt_takes_the_next_snapshot(number: int) -> None:
    scene = Scene()
    add_attempt(scene, number)
    assert actions(planned(scene, NEW))[0] == {f"etcd{number}": BACKUP}


def test_another_host_takes_the_snapshot_if_that_directory_is_unavailable() -> None:
    scene = Scene().change(2, backup=ObservedBackup(problem="It is not mounted."))
    add_attempt(scene, 2)
    assert "etcd2" not in actions(planned(scene, NEW))[0]


@pytest.mark.parametrize(
    ("successor", "is_replaced"),
    [
        pytest.param({}, True, id="verified"),
        pytest.param({"is_verified": False}, False, id="not verified"),
        pytest.param({"revision": 1}, False, id="only the clocks say that it is later"),
        pytest.param({"age_seconds": 3 * DAY}, False, id="only its name says that it is later"),
        pytest.param({"minor_version": "3.8"}, False, id="another step"),
        pytest.param({"cluster_id": "c2"}, False, id="another cluster"),
    ],
)
def test_an_attempt_on_another_host_goes_before_the_next_restart(
    successor: dict[str, t.Any], is_replaced: bool
) -> None:
    scene = Scene()
    earlier = add_attempt(scene, 1, 2)
    add_attempt(scene, 2, 1, **successor)
    made = planned(scene, NEW)
    deleted = [step.options.delete for step in steps_of(made) if isinstance(step.options, RetentionOptions)]
    assert list(filter(None, deleted)) == ([(earlier,)] if is_replaced else [])
    assert (actions(made)[1] == {"etcd1": RETENTION}) == is_replaced


def test_hosts_that_share_a_directory_do_not_replace_a_snapshot_with_itself() -> None:
    scene = Scene(version=NEW)
    for number in (1, 2, 3):
        add_attempt(scene, number, age_seconds=DAY + number, retained_seconds=0)
    assert planned(scene, NEW).kind == "nothing"


@pytest.mark.parametrize(("retained_seconds", "is_deleted"), [(7 * DAY, False), (7 * DAY + 1, True)])
def test_a_run_expires_the_snapshot_on_a_host_without_a_schedule(retained_seconds: int, is_deleted: bool) -> None:
    scene = Scene(version=NEW)
    name = add_snapshot(scene, 2, "-before-3.7", 30, retained_seconds=retained_seconds)
    add_snapshot(scene, 2, "-default", 30, retained_seconds=30 * DAY)
    add_snapshot(scene, 2, "-before-3.7", 31, retained_seconds=30 * DAY, cluster_id="c2")
    made = planned(scene, NEW, backup_keeps=KEEPS)
    assert read_retention(made) == ({"etcd2": ((name,), "")} if is_deleted else {})
    assert made.kind == ("converge" if is_deleted else "nothing")


@pytest.mark.parametrize(
    ("change", "version", "options"),
    [
        pytest.param(lambda scene: scene.change(2, schedule=ObservedSchedule()), OLD, {}, id="left to the schedule"),
        pytest.param(lambda scene: scene.down(1, 3), OLD, {}, id="no quorum"),
        pytest.param(lambda scene: scene, NEW, {}, id="the next change"),
        pytest.param(lambda scene: scene, OLD, {"again": True}, id="after a restore"),
        pytest.param(lambda scene: scene, OLD, {"backup_keeps": {"etcd2": ""}}, id="no retention"),
    ],
)
def test_a_run_leaves_an_expired_snapshot(
    change: t.Callable[[Scene], Scene], version: str, options: dict[str, t.Any]
) -> None:
    scene = change(Scene())
    add_snapshot(scene, 2, "-before-3.6", 30, minor_version="3.5", retained_seconds=30 * DAY)
    made = planned(scene, version, **{"backup_keeps": KEEPS, **options})
    assert not any(names for names, _version in read_retention(made).values())


def test_a_host_records_its_clock_instead_of_deleting_on_a_doubtful_age() -> None:
    scene = Scene(version=NEW)
    add_snapshot(scene, 2, "-before-3.7", 10, retained_seconds=DAY, doubtful_seconds=9 * DAY)
    assert read_retention(planned(scene, NEW, backup_keeps=KEEPS)) == {"etcd2": ((), "")}


def test_a_member_that_leaves_gets_no_further_step() -> None:
    scene = Scene(version=NEW)
    add_attempt(scene, 3)
    assert read_retention(planned(scene, NEW, remove=("etcd3",))) == {}
