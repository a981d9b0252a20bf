# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When a member's log had an entry, and how much of a time it has."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.parts import (
    choose_parts,
    find_entry_time,
    measure_coverage,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import (
    Content,
    Piece,
    archive_directory,
    chain_name,
    list_chains,
    write_piece,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.stored import ClusterBackups


@pytest.fixture
def kept(tmp_path: Path) -> ClusterBackups:
    """The log of a cluster from its beginning, at 10 s, until 40 s. A new leader has replaced the entry 9."""
    chain = Path(archive_directory(str(tmp_path), "etcd"), chain_name(10, "1f", "c1"))
    chain.mkdir(parents=True)
    pieces: list[tuple[float, int, dict[str, t.Any]]] = [
        (20.0, 9, {"first": 1, "moments": ((10.0, 3), (15.0, 6), (19.0, 9))}),
        (30.0, 12, {"first": 9, "moments": ((25.0, 10), (28.0, 12)), "timed_from": 26.0}),
        (40.0, 12, {}),
    ]
    for number, (until, last, values) in enumerate(pieces):
        content = Content(0, ("a.wal", 0, 0, 0), until=until, term=2, metadata="", **values)
        write_piece(str(chain), Piece("", number, until, last, None if number else 0), content, b"")
    return ClusterBackups(list_chains(str(tmp_path), "etcd"), ())


@pytest.mark.parametrize(
    ("entry", "moment"),
    [
        ("c1-5", 15.0),
        ("c1-2", None),  # it was there when the log was looked at for the first time
        ("c1-9", None),  # nothing had read the log for a while
        ("c1-12", 28.0),
        ("c1-13", None),
        ("c2-5", None),
        ("", None),  # one of several requests has made the change
    ],
)
def test_an_entry_has_a_time_only_if_the_archiver_saw_it_arrive(
    kept: ClusterBackups, entry: str, moment: float | None
) -> None:
    assert find_entry_time(kept.chains, entry) == moment


def test_the_time_after_the_end_of_the_archive_is_a_gap(kept: ClusterBackups) -> None:
    assert choose_parts(kept.chains, (), 15.0, 60.0)[1] == [(40.0, 60.0)]
    assert choose_parts(kept.chains, (), 15.0, 40.5)[1] == []
    assert choose_parts((), (), 15.0, 60.0) == ([], [(15.0, 60.0)])


def test_a_query_can_begin_in_a_period_without_exact_times(kept: ClusterBackups) -> None:
    (part,), gaps = choose_parts(kept.chains, (), 22.0, 40.0)
    assert (part.replay.index, gaps) == (12, [])


def test_coverage_has_the_covered_seconds_and_the_reached_position(kept: ClusterBackups) -> None:
    assert measure_coverage(kept, 20.0, 60.0) == {
        "seconds": 20,
        "cluster_id": "c1",
        "before": [1, 0, 12],
        "reached": [1, 0, 12],
    }
    assert measure_coverage(ClusterBackups((), ()), 20.0, 60.0) == {
        "seconds": 0,
        "cluster_id": "",
        "before": [0, 0, 0],
        "reached": [0, 0, 0],
    }
