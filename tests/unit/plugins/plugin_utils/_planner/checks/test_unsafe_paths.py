# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedRelease, UnsafePath
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import plan_text
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene


def with_path(scene: Scene, correction: str) -> Scene:
    return scene.change(2, unsafe_paths=(UnsafePath("/some/path", "belongs to the user etcd", correction),))


@pytest.mark.parametrize("correction", ["take-over", "rewrite", "move-aside"])
def test_a_correction_needs_no_restart(correction: str) -> None:
    plan = with_path(Scene(), correction).plan()
    assert [step.action for turn in plan.turns for step in turn.steps] == ["sync_files"]
    assert "/some/path: belongs to the user etcd → " in plan_text(plan)


def test_a_reinstalled_release_needs_a_restart() -> None:
    scene = Scene()
    release = ObservedRelease(scene.desired[1].release, "3.6.16", trusted=False)
    plan = with_path(scene, "reinstall").change(2, releases=(release,)).plan()
    assert [step.action for turn in plan.turns for step in turn.steps] == ["restart"]
    assert "can be changed by another user → installed again" in plan_text(plan)


def test_a_first_start_shows_its_corrections() -> None:
    (warning,) = with_path(Scene(formed=False), "take-over").plan().warnings
    assert warning.endswith("/some/path: belongs to the user etcd → writable by root only")


@pytest.mark.parametrize("formed", [False, True])
def test_a_path_of_someone_else_is_refused(*, formed: bool) -> None:
    assert list(with_path(Scene(formed=formed), "refuse").refusal()) == ["path-untrusted"]


def test_a_wal_next_to_files_of_others_gets_a_warning() -> None:
    scene = Scene(formed=False).set_desired(2, settings={"ETCD_WAL_DIR": "/var/lib/wal"})
    (warning,) = scene.change(2, wal_neighbours=("dpkg",)).plan().warnings
    assert "does not protect /var/lib, the parent of wal-dir, which also contains dpkg" in warning
