# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the restarts of members that have started before access was reduced."""

from __future__ import annotations

from ansible_collections.quorum.etcd.plugins.module_utils._core.accounts import ObservedAccessMarker
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.clients.open_watches import ENDS_WATCHES
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import Plan
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import CHANGED, Scene, steps_of

NEWER = ObservedAccessMarker(is_newer_than_process=True)


def marked(size: int = 3) -> Scene:
    return Scene(size).change_all("internal", access_marker=NEWER)


def list_restarted(made: Plan) -> list[str]:
    return [step.host for step in steps_of(made) if step.action == "restart"]


def test_members_restart_one_at_a_time_with_the_leader_last() -> None:
    scene = marked()
    made = scene.plan()
    assert [len(turn.steps) for turn in made.turns] == [1, 1, 1]
    assert list_restarted(made)[-1] == f"etcd{scene.leader}"
    assert all(step.wait_for_quorum and ENDS_WATCHES in step.reason for step in steps_of(made))


def test_only_a_member_that_is_older_than_its_marker_restarts() -> None:
    assert list_restarted(Scene().change(2, "internal", access_marker=NEWER).plan()) == ["etcd2"]


def test_a_restart_for_settings_also_ends_the_watches() -> None:
    made = marked().run_with(CHANGED, 1).plan()
    assert sorted(list_restarted(made)) == ["etcd1", "etcd2", "etcd3"]


def test_two_voters_only_restart_with_consent() -> None:
    assert not marked(2).plan().turns
    assert len(list_restarted(marked(2).plan(allow_downtime=True))) == 2


def test_a_single_voter_restarts_unless_start_checks_are_skipped() -> None:
    assert list_restarted(marked(1).plan()) == ["etcd1"]
    assert not marked(1).plan(skip_start_checks=("binary-unusable",)).turns


def test_no_member_restarts_while_the_host_of_another_voter_is_unreachable() -> None:
    assert not marked().leave_out(3).plan().turns
    assert len(list_restarted(marked(5).leave_out(3).plan())) == 4


def test_members_restart_after_a_stopped_member_has_started() -> None:
    made = Scene().down(3).change(1, "internal", access_marker=NEWER).change(2, "internal", access_marker=NEWER).plan()
    assert [step.action for step in steps_of(made)] == ["start", "restart", "restart"]


def test_a_member_that_leaves_does_not_restart() -> None:
    assert sorted(list_restarted(marked(4).plan(remove=("etcd4",)))) == ["etcd1", "etcd2", "etcd3"]
