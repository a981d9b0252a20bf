# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The oracle of the life-cycle test predicts the keys after writes and restores."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.life_cycle.oracle import Oracle


@pytest.fixture
def oracle() -> Oracle:
    oracle = Oracle()
    oracle.put("/a/1", "old", acknowledged=10)
    oracle.put("/b/1", "old", acknowledged=10)
    oracle.put("/a/2", "new", acknowledged=20)
    oracle.put("/b/1", "new", acknowledged=20)
    oracle.delete("/a/1", acknowledged=20)
    return oracle


def test_a_restore_undoes_later_writes_and_deletions(oracle: Oracle) -> None:
    oracle.restore(target=15, finished=30)
    assert oracle.keys == {"/a/1": "old", "/b/1": "old"}


def test_a_restore_of_a_prefix_keeps_other_keys(oracle: Oracle) -> None:
    oracle.restore(target=15, finished=30, prefix="/a/")
    assert oracle.keys == {"/a/1": "old", "/b/1": "new"}


def test_writes_that_a_restore_has_undone_can_be_restored(oracle: Oracle) -> None:
    oracle.restore(target=15, finished=30)
    oracle.restore(target=25, finished=40)
    assert oracle.keys == {"/a/2": "new", "/b/1": "new"}


def test_a_time_after_a_restore_has_the_restored_keys(oracle: Oracle) -> None:
    oracle.restore(target=15, finished=30)
    oracle.put("/b/1", "newest", acknowledged=40)
    assert oracle.keys_at(35) == {"/a/1": "old", "/b/1": "old"}


def test_a_time_just_before_a_write_is_ambiguous(oracle: Oracle) -> None:
    with pytest.raises(ValueError, match=r"19\.5"):
        oracle.keys_at(19.5)


def test_missing_changed_and_unexpected_keys_are_differences(oracle: Oracle) -> None:
    assert oracle.differences({"/a/2": "new", "/b/1": "new"}) == []
    differences = oracle.differences({"/a/1": "old", "/b/1": "old"})
    assert [line.partition(":")[0] for line in differences] == ["/a/1", "/a/2", "/b/1"]
