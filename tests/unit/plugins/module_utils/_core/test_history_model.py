# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The cases of the history model that the random sequences in ``test_history_sequences`` do not reach."""

from __future__ import annotations

import math

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import (
    COPY,
    REPLACEMENT,
    UNKNOWN,
    Branch,
    Position,
    parse_branches,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import History, Restore, Trace, WantedCluster

HOUR, DAY = 3600.0, 86400.0
RESTORED_AT = 100 * DAY
HOME, SPARE, NEW = "10.0.0.1:2380", "10.0.1.1:2380", "10.0.2.1:2380"


def original(last: float) -> Trace:
    return Trace(Identity(("original",), (HOME,), ("etcd1",)), (), 90 * DAY, last)


def restored(kind: str, last: float = RESTORED_AT + HOUR, address: str = SPARE) -> Trace:
    """Return the backups of a restored cluster. Without a kind, an earlier release has restored it."""
    ids = ("restored",) if kind == COPY else ("restored", "original")
    branches = (str(Branch("restored", "original", kind, RESTORED_AT)),) if kind else ()
    return Trace(Identity(ids, (address,), ("etcd1",)), branches, RESTORED_AT + 1, last)


def empty_hosts(address: str) -> WantedCluster:
    return WantedCluster((), (address,), ("etcd1",))


def test_positions_of_different_clusters_have_no_order() -> None:
    assert Position("a", 5, 9, 900) < Position("a", 6, 2, 10)
    with pytest.raises(ValueError, match="no order"):
        max(Position("a", 5), Position("b", 6))


def test_a_branch_is_read_as_it_was_stored() -> None:
    branch = Branch("b2", "a1", COPY, 1700, Position("a0", 53201, 4, 60000))
    assert parse_branches([str(branch), "a1", "b2:a1:copy:1:a,b:0:0:0", "../b2:a1:copy:1::0:0:0"]) == [branch]


@pytest.mark.parametrize("kind", [UNKNOWN, ""], ids=["undeclared", "earlier release"])
@pytest.mark.parametrize(
    ("last", "address", "chosen"),
    [
        pytest.param(RESTORED_AT - HOUR, NEW, ["restored"], id="a second recovery needs no ID"),
        pytest.param(RESTORED_AT - HOUR, SPARE, ["restored"], id="nor does it on the same machines"),
        pytest.param(RESTORED_AT - HOUR, HOME, ["original", "restored"], id="the original may have died after a drill"),
        pytest.param(RESTORED_AT + DAY, HOME, ["original"], id="a drill does not shadow its original"),
        pytest.param(RESTORED_AT + DAY, SPARE, ["original", "restored"], id="the drill's machines decide nothing"),
        pytest.param(RESTORED_AT + DAY, NEW, ["original", "restored"], id="names decide nothing"),
    ],
)
def test_empty_hosts_get_one_history_or_a_choice(kind: str, last: float, address: str, chosen: list[str]) -> None:
    assert History([original(last), restored(kind)]).choose(empty_hosts(address)) == chosen


@pytest.mark.parametrize("kind", [COPY, UNKNOWN, ""])
def test_the_original_never_follows_what_may_be_its_copy(kind: str) -> None:
    """The original has made no backup since the restore, so only its data or its ID shows that it is meant."""
    history = History([original(RESTORED_AT - HOUR), restored(kind)])
    assert history.choose(WantedCluster(("original",), (HOME,))) == ["original"]
    assert history.choose(WantedCluster(("original",))) == ["original"]


def test_a_stale_record_on_the_controller_leads_to_a_question() -> None:
    history = History([original(RESTORED_AT - HOUR), restored(UNKNOWN)])
    assert history.choose(WantedCluster(("original",), (NEW,), is_recorded=True)) == ["original", "restored"]
    assert history.choose(WantedCluster(("restored", "original"), (NEW,), is_recorded=True)) == ["restored"]


def test_a_copy_that_has_become_production_is_offered() -> None:
    traces = [original(RESTORED_AT + DAY), restored(COPY, RESTORED_AT + DAY + HOUR)]
    assert History(traces).choose(empty_hosts(NEW)) == ["original"]
    assert History([*traces, restored(COPY, RESTORED_AT + 3 * DAY)]).choose(empty_hosts(NEW)) == [
        "original",
        "restored",
    ]


@pytest.mark.parametrize(
    ("last", "chosen"),
    [
        pytest.param(RESTORED_AT, ["restored"], id="its hosts have missed the restore"),
        pytest.param(RESTORED_AT + 2 * HOUR, ["original", "restored"], id="it has come back"),
        pytest.param(RESTORED_AT + 2 * DAY, ["original"], id="it has stayed in use"),
    ],
)
def test_hosts_of_a_replaced_cluster_may_follow_its_replacement(last: float, chosen: list[str]) -> None:
    assert History([original(last), restored(REPLACEMENT)]).choose(WantedCluster(("original",), (HOME,))) == chosen


@pytest.mark.parametrize(
    ("kind", "last", "days_later", "is_pruned"),
    [
        (REPLACEMENT, RESTORED_AT, 0.5, False),
        (REPLACEMENT, RESTORED_AT, 2, True),
        (REPLACEMENT, RESTORED_AT + DAY, 20, False),
        (REPLACEMENT, RESTORED_AT + DAY, 32, True),
        (UNKNOWN, RESTORED_AT - HOUR, 20, False),
        (UNKNOWN, RESTORED_AT - HOUR, 31, True),
        (UNKNOWN, RESTORED_AT + DAY, 400, False),
        ("", RESTORED_AT - HOUR, 31, True),
        (COPY, RESTORED_AT - HOUR, 400, False),
    ],
)
def test_only_a_parent_that_is_gone_is_pruned(kind: str, last: float, days_later: float, is_pruned: bool) -> None:
    history = History([original(last), restored(kind)], RESTORED_AT + days_later * DAY)
    assert ("original" in history.prunable("restored", 7 * DAY)) == is_pruned
    assert history.prunable("original", 7 * DAY) == {"original"}


def test_the_parent_ends_when_the_last_host_had_the_new_data() -> None:
    late = Trace(Identity(("restored",)), (str(Branch("restored", "original", REPLACEMENT, RESTORED_AT + 5)),))
    history = History([original(RESTORED_AT + DAY), restored(REPLACEMENT), late])
    assert history.own_periods("restored") == {"restored": math.inf, "original": RESTORED_AT + 5}


def test_staging_keeps_its_own_past_when_it_receives_other_data() -> None:
    staging = Trace(Identity(("staging",), (SPARE,), ("etcd1",)), (), 95 * DAY, RESTORED_AT)
    production = original(RESTORED_AT + HOUR)
    former_ids, branches = Restore("", staging, (), "new", RESTORED_AT).build_lineage(
        production, Position("original", 7)
    )
    history = History([staging, production, Trace(Identity(("new", *former_ids)), branches)], RESTORED_AT + 99 * DAY)
    assert list(history.own_periods("new")) == ["new", "staging"]
    assert history.prunable("new", HOUR) == {"new", "staging"}


def test_records_with_a_cycle_do_not_hang() -> None:
    history = History(Trace(Identity(ids), (), 1.0, 2.0) for ids in (("first", "second"), ("second", "first")))
    assert set(history.own_periods("first")) == {"first", "second"}
    assert history.choose(WantedCluster(("first",), (HOME,))) == ["first"]
