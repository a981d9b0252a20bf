# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    NestedDirectory,
    ObservedRelease,
    UnsafePath,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, Source
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    Scene,
    actions,
    step_of,
    warnings_with,
)

PROBLEM = "belongs to the user etcd"


def with_path(scene: Scene, correction: str) -> Scene:
    return scene.change(2, unsafe_paths=(UnsafePath("/some/path", PROBLEM, correction),))


@pytest.mark.parametrize("correction", ["take-over", "rewrite", "move-aside"])
def test_a_correction_needs_no_restart(correction: str) -> None:
    plan = with_path(Scene(), correction).plan()
    assert [step.action for turn in plan.turns for step in turn.steps] == ["sync_files"]
    (change,) = step_of(plan, "etcd2").changes
    assert (change.key, change.before) == ("/some/path", PROBLEM)
    assert change.after


def test_a_reinstalled_release_needs_a_restart() -> None:
    scene = Scene()
    release = ObservedRelease(scene.desired[1].release, "3.6.16", trusted=False)
    plan = with_path(scene, "reinstall").change(2, releases=(release,)).plan()
    assert [step.action for turn in plan.turns for step in turn.steps] == ["restart"]
    assert [change.key for change in step_of(plan, "etcd2").changes] == [release.path]


def test_a_first_start_shows_its_corrections() -> None:
    (warning,) = with_path(Scene(formed=False), "take-over").plan().warnings
    assert all(value in warning for value in ("etcd2", "/some/path", PROBLEM))


@pytest.mark.parametrize("formed", [False, True])
def test_a_path_of_someone_else_is_refused(*, formed: bool) -> None:
    assert list(with_path(Scene(formed=formed), "refuse").refusal()) == ["path-untrusted"]


def with_nested(scene: Scene, option: str) -> Scene:
    return scene.change(2, "internal", nested_directories=(NestedDirectory(option, "/some/path/own", "/some/path"),))


@pytest.mark.parametrize("formed", [False, True])
@pytest.mark.parametrize("option", ["backup_dir", "release_dir"])
def test_a_directory_of_root_inside_a_directory_of_etcd_is_refused_once(option: str, formed: bool) -> None:
    (refusal,) = with_nested(with_path(Scene(formed=formed), "refuse"), option).refused().refusals
    assert (refusal.code, refusal.subject) == ("path-untrusted", "etcd2")
    assert f"etcd_{option}" in refusal.remedy
    assert "chown" not in refusal.remedy


def test_a_restore_finishes_with_a_directory_of_root_inside_a_directory_of_etcd() -> None:
    source = Source("controller", "a snapshot", "/srv/etcd.db")
    assert with_nested(Scene(formed=False), "backup_dir").plan(operation=RESTORE, source=source).turns
    assert with_nested(Scene(), "backup_dir").plan(again=True).kind == "nothing"


def test_a_wal_next_to_files_of_others_gets_a_warning() -> None:
    scene = Scene(formed=False).set_desired(2, settings={"ETCD_WAL_DIR": "/var/lib/wal"})
    (warning,) = scene.change(2, wal_neighbours=("dpkg",)).plan().warnings
    assert all(value in warning for value in ("etcd2", "dpkg", "/var/lib/wal.d/wal"))


def test_an_unsafe_release_is_refused_if_the_role_cannot_install_it_again() -> None:
    scene = Scene().set_desired(2, managed_release=False)
    assert actions(with_path(scene, "take-over").plan()) == [{"etcd2": "sync_files"}]
    assert with_path(scene, "reinstall").refusal() == {"path-untrusted": ["etcd2"]}


def test_only_the_desired_managed_release_is_installed_again() -> None:
    assert Scene().change(2, releases=(ObservedRelease("/opt/etcd/3.5.35", "", trusted=False),)).plan().turns == ()
    scene = Scene().set_desired(2, managed_release=False)
    assert scene.change(2, releases=(ObservedRelease("/opt/etcd/3.6.16", "", trusted=False),)).plan().turns == ()


def test_an_unsafe_path_is_refused_before_anything_is_concluded_from_its_files() -> None:
    assert with_path(Scene().wipe(2), "refuse").refusal() == {"path-untrusted": ["etcd2"]}


def test_a_correction_only_gets_a_warning_if_its_step_does_not_show_it() -> None:
    assert not with_path(Scene().down(2), "take-over").plan().warnings
    assert warnings_with(with_path(Scene().set_desired(2, settings=CHANGED), "take-over").plan(), "/some/path")
    assert not with_path(Scene(formed=False), "reinstall").plan().warnings


def test_a_restore_announces_no_corrections() -> None:
    source = Source("controller", "a snapshot", "/srv/etcd.db")
    plan = with_path(Scene(formed=False), "take-over").plan(operation=RESTORE, source=source)
    assert plan.warnings == Scene(formed=False).plan(operation=RESTORE, source=source).warnings


def test_a_wal_in_the_data_directory_or_in_its_own_parent_gets_no_warning() -> None:
    assert not Scene(formed=False).set_desired(2, settings={"ETCD_WAL_DIR": "/var/lib/wal.d/wal"}).plan().warnings
    assert not Scene(formed=False).change(2, wal_neighbours=("dpkg",)).plan().warnings
