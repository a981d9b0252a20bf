# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which member takes a snapshot, for a backup and after a change of the minor version."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import ObservedSchedule
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedBackup
from ansible_collections.quorum.etcd.plugins.module_utils._core.unrequested_snapshots import AFTER, Origin
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import BACKUP
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import BackupDestination, BackupOptions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, actions, mixed, order


def backed_up(scene: Scene, *versions: str, scheduled: bool = True) -> Scene:
    for number, version in enumerate(versions, start=1):
        path = f"/var/backups/etcd/{number}.db"
        scene.change(
            number, backup=ObservedBackup(path, time=number, version=version, scheduled=scheduled, current=True)
        )
    return scene


def test_an_upgrade_ends_with_a_backup() -> None:
    scene = mixed("3.6.16", "3.6.16", "3.6.16", desired="3.7.3", cluster="3.6.0")
    assert "backup" not in str(actions(scene.plan()))
    assert "backup" not in str(actions(backed_up(scene, "3.6.16", scheduled=False).plan()))
    last = backed_up(scene, "3.6.14", "3.6.16").plan().turns[-1]
    assert [step.action for step in last.steps] == ["backup"]
    assert last.steps[0].options == BackupOptions(
        BackupDestination("/var/backups/etcd", "/etc/etcd", "etcd"), Origin(AFTER, "3.7")
    )


def test_a_run_that_was_killed_before_its_backup_is_completed() -> None:
    scene = mixed("3.7.3", "3.7.3", "3.7.3", desired="3.7.3", cluster="3.7.0")
    made = backed_up(scene, "3.6.16", "3.6.16").plan()
    assert (made.kind, [list(turn.values()) for turn in actions(made)]) == ("converge", [["backup"]])
    assert backed_up(scene, "3.6.16", "3.7.3").plan().kind == "nothing"


@pytest.mark.parametrize("versions", [("3.7.3", "3.6.16", "3.7.3"), ("3.7.3", "3.6.16", "")])
def test_after_a_downgrade_each_host_with_a_newer_backup_takes_a_snapshot(versions: tuple[str, ...]) -> None:
    scene = mixed("3.6.16", "3.6.16", "3.6.16", desired="3.6.16", cluster="3.6.0")
    made = backed_up(scene, *versions).plan()
    assert order(made) == [f"etcd{number}" for number, version in enumerate(versions, start=1) if version == "3.7.3"]


@pytest.mark.parametrize(("backup_version", "hosts"), [("3.5.35", []), ("3.7.3", ["etcd1"])], ids=["up", "down"])
def test_the_default_schedule_gets_a_final_backup_only_after_a_downgrade(backup_version: str, hosts: list[str]) -> None:
    """On a nearly full disk, that backup would fail every run after an upgrade."""
    scene = mixed("3.6.16", "3.6.16", "3.6.16", desired="3.6.16", cluster="3.6.0")
    scene.change_all(schedule=ObservedSchedule(default=True))
    assert order(backed_up(scene, backup_version).plan()) == hosts


def test_a_host_whose_backup_directory_does_not_answer_takes_no_snapshot() -> None:
    scene = Scene()
    (usual,) = order(scene.plan(operation="backup"))
    scene.change(int(usual[-1]), backup=ObservedBackup(problem="It did not answer."))
    assert order(scene.plan(operation="backup")) != [usual]


def test_a_follower_takes_the_backup() -> None:
    scene = Scene()
    (turn,) = scene.plan(operation=BACKUP).turns
    assert turn.steps[0].host != f"etcd{scene.leader}"


def test_no_final_backup_is_taken_while_the_members_are_to_run_different_minor_versions() -> None:
    scene = mixed("3.7.3", "3.6.16", "3.6.16", desired="3.6.16", cluster="3.6.0").set_desired(1, version="3.7.3")
    assert backed_up(scene, "3.5.35").plan().kind == "nothing"


def test_no_final_backup_is_taken_if_no_backup_directory_responds() -> None:
    backup = ObservedBackup("/var/backups/etcd/1.db", version="3.5.35", scheduled=True, problem="It did not answer.")
    assert Scene().change_all(backup=backup).plan().kind == "nothing"
