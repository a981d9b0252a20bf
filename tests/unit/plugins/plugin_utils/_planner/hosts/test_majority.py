# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that no advice stops a member if a majority of the voters has the same fault."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm, ObservedBackup
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import CONVERGE, DEFRAGMENT, RESTORE
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.hosts.host_states import (
    serving_without_wal,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, hosts_in


@pytest.mark.parametrize(
    ("size", "affected", "case"),
    [
        (3, [1], "member"),
        (5, [1, 2], "member"),
        (2, [1], "majority"),
        (3, [1, 2], "majority"),
        (4, [1, 2], "majority"),
        (1, [1], "all"),
        (3, [1, 2, 3], "all"),
    ],
)
def test_the_remedy_for_deleted_data_depends_on_the_other_voters(size: int, affected: list[int], case: str) -> None:
    assert serving_without_wal(Scene(size), *affected).refusal_cases() == {f"member-data-lost/{case}"}


def test_an_absent_voter_may_have_its_data() -> None:
    assert serving_without_wal(Scene(), 1, 2).leave_out(3).refusal_cases() == {"member-data-lost/majority"}
    assert serving_without_wal(Scene(), 1).leave_out(2).leave_out(3).refusal_cases() == {"member-data-lost/member"}


def test_one_option_replaces_the_stopped_and_the_serving_members_without_data() -> None:
    scene = serving_without_wal(Scene().wipe(1), 2)
    assert all({"etcd1", "etcd2"} <= set(hosts_in(refusal.remedy)) for refusal in scene.refused().refusals)
    assert scene.plan(replace=("etcd1", "etcd2")).turns


@pytest.mark.parametrize(
    ("size", "named", "stops"), [(3, ("etcd1",), True), (3, ("etcd1", "etcd2"), False), (1, ("etcd1",), False)]
)
def test_a_note_only_advises_to_stop_named_members_that_the_quorum_does_not_need(
    size: int, named: tuple[str, ...], stops: bool
) -> None:
    notes = [note for note in Scene(size).plan(replace=named).notes if "etcd_replace_members" in note]
    assert ["mv /var/lib/etcd/member" in note for note in notes] == [stops] * len(named)


@pytest.mark.parametrize("operation", [CONVERGE, DEFRAGMENT])
@pytest.mark.parametrize(("corrupt", "replaces"), [([1], True), ([1, 2], False)])
def test_a_corrupt_majority_is_not_replaced(operation: str, corrupt: list[int], replaces: bool) -> None:
    scene = Scene()
    scene.change_all("local", alarms=tuple(Alarm(scene.ids[number], "CORRUPT") for number in corrupt))
    warnings = [warning for warning in scene.plan(operation=operation).warnings if "CORRUPT" in warning]
    assert {("etcd_replace_members" in text, "quorum.etcd.restore" in text) for text in warnings} == {
        (replaces, not replaces)
    }


def test_a_missing_snapshot_names_the_hosts_that_were_not_searched() -> None:
    scene = Scene().wipe(1, 2, 3).leave_out(2).change(3, backup=ObservedBackup(problem="it does not respond"))
    (refusal,) = scene.refused(operation=RESTORE).refusals
    assert hosts_in(refusal.reason) == ["etcd2", "etcd3"]
