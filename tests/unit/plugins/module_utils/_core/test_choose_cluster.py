# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which cluster's backups a restore chooses.

``tests/unit/simulations/test_history_sequences.py`` tests random histories.
"""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import COPY, REPLACEMENT, UNKNOWN, Branch
from ansible_collections.quorum.etcd.plugins.module_utils._core.duration import DAY_SECONDS
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import History, Trace, WantedCluster

RESTORE_TIME = 100 * DAY_SECONDS


def history(kind: str, *, parent_until: float, child_until: float) -> History:
    """Return the history of b2, restored from a1. The times of their last backups count from the restore."""
    branch = str(Branch("b2", "a1", kind, RESTORE_TIME))
    parent = Trace(Identity(("a1",), members=("etcd1",)), first=1, last=RESTORE_TIME + parent_until)
    child = Trace(Identity(("b2",), members=("etcd1",)), (branch,), RESTORE_TIME, RESTORE_TIME + child_until)
    return History([parent, child])


def test_a_named_cluster_is_chosen_although_it_was_replaced() -> None:
    replaced = history(REPLACEMENT, parent_until=-60, child_until=600)
    assert replaced.choose(WantedCluster(("a1",))) == ["a1"]
    assert replaced.choose(WantedCluster(("a1",), members=("etcd1",))) == ["b2"], "the ID comes from a host's data"


@pytest.mark.parametrize(
    ("kind", "child_until", "chosen"),
    [(UNKNOWN, 1200, ["a1", "b2"]), (UNKNOWN, 180 * DAY_SECONDS, ["a1", "b2"]), (COPY, 180 * DAY_SECONDS, ["a1"])],
    ids=["a recent move or drill", "a move long ago", "a declared copy"],
)
def test_a_drill_asks_if_a_presumed_copy_has_outlived_its_original(
    kind: str, child_until: float, chosen: list[str]
) -> None:
    wanted = WantedCluster(members=("etcd1",), seeks_original=True)
    assert history(kind, parent_until=600, child_until=child_until).choose(wanted) == chosen


@pytest.mark.parametrize(
    ("kind", "lead_hours", "chosen"), [(UNKNOWN, 11, ["a1", "b2"]), (UNKNOWN, 12, ["a1"]), (COPY, 1, ["a1"])]
)
@pytest.mark.parametrize("recorded_ids", [(), ("a1",), ("b2",)])
def test_a_drill_asks_until_the_backups_of_a_returned_parent_lead_by_12_hours(
    kind: str, lead_hours: int, chosen: list[str], recorded_ids: tuple[str, ...]
) -> None:
    wanted = WantedCluster(recorded_ids, members=("etcd1",), is_recorded=True, seeks_original=True)
    assert history(kind, parent_until=600 + lead_hours * 3600, child_until=600).choose(wanted) == chosen


@pytest.mark.parametrize(
    ("delay_seconds", "has_data_of_drill", "chosen"),
    [(600, False, ["b2", "c3"]), (-600, False, ["b2"]), (600, True, ["b2"])],
    ids=["replaced after the restore", "replaced before the restore", "replaced by a copy of the restored cluster"],
)
@pytest.mark.parametrize("seeks_original", [False, True])
def test_a_later_replacement_shows_a_drill_after_the_backups_of_the_parent_have_expired(
    delay_seconds: int, has_data_of_drill: bool, chosen: list[str], seeks_original: bool
) -> None:
    def trace(cluster_id: str, address: str, *branches: Branch) -> Trace:
        last = RESTORE_TIME + 40 * DAY_SECONDS
        return Trace(Identity((cluster_id,), (address,)), tuple(map(str, branches)), last - DAY_SECONDS, last)

    replaced_at = RESTORE_TIME + delay_seconds
    source = [Branch("c3", "b2", COPY, replaced_at)] if has_data_of_drill else []
    drill = trace("b2", "192.0.2.2:2380", Branch("b2", "a1", UNKNOWN, RESTORE_TIME))
    replacement = trace("c3", "192.0.2.1:2380", Branch("c3", "a1", REPLACEMENT, replaced_at), *source)
    wanted = WantedCluster(addresses=("192.0.2.2:2380",), seeks_original=seeks_original)
    assert History([drill, replacement]).choose(wanted) == chosen
