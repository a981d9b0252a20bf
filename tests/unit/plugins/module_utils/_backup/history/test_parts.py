# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which parts of WAL archives cover a time span, and when an archive received an entry."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.parts import (
    choose_parts,
    find_entry_time,
    measure_coverage,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import CHECKSUM_SIZE
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import (
    Content,
    Piece,
    archive_directory,
    chain_name,
    list_chains,
    write_piece,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.stored import ClusterBackups
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember


@pytest.fixture
def kept(tmp_path: Path) -> ClusterBackups:
    """Return an archive from the bootstrap at the time 10 until 40, in which a new leader has replaced entry 9."""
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
        ("c1-2", None),  # the entry existed when the archiver first read the WAL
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


def test_parts_of_two_archives_are_joined_and_a_second_between_them_is_a_gap(tmp_path: Path) -> None:
    first, second = ArchivedMember(tmp_path), ArchivedMember(tmp_path, "2f")
    first.archive(110)
    first.archive(200)
    second.archive(201, raft_snapshot=True)
    base = second.save_snapshot(201)
    second.archive(300)
    chains = [second.chain, first.chain]

    def choose(since: float, until: float) -> tuple[list[str], list[tuple[float, float]]]:
        parts, gaps = choose_parts(chains, [base], since, until)
        return [part.replay.base.path for part in parts], gaps

    assert choose(150, 250) == (["", base.path], [(200, 201)])
    assert choose(150, 200) == ([""], [])
    assert choose(150, 201) == ([""], [(200, 201)])
    assert choose(200, 250) == ([base.path], [(200, 201)])


@pytest.mark.parametrize(("until", "last_index"), [(190, 2), (200, 2), (201, 3)])
def test_a_part_ends_with_the_piece_that_has_the_wanted_time(
    archived: ArchivedMember, until: float, last_index: int
) -> None:
    archived.archive(110)
    for moment in (195, 295, 395):
        archived.put_times(moment)
        archived.archive(moment + 5)
    (part,), _gaps = choose_parts([archived.chain], (), 150, until)
    assert part.replay.index == last_index


def test_an_archive_whose_snapshot_is_damaged_is_a_gap(archived: ArchivedMember) -> None:
    archived.archive(110, raft_snapshot=True)
    base = archived.save_snapshot(120)
    archived.archive(200)
    Path(base.path).write_bytes(archived.store.encode() + bytes(CHECKSUM_SIZE))
    assert choose_parts([archived.chain], [base], 130, 200) == ([], [(130, 200)])


@pytest.mark.parametrize("snapshot_time", [115, 140], ids=["before the period", "in the period"])
def test_a_part_starts_at_a_snapshot_around_a_period_without_exact_times(
    archived: ArchivedMember, snapshot_time: float
) -> None:
    archived.archive(110, raft_snapshot=True)
    bases = [archived.save_snapshot(snapshot_time)]
    archived.archive(120)
    archived.put_times(121)
    bases.append(archived.save_snapshot(145))
    archived.archive(200, timed_from=160)
    (part,), _gaps = choose_parts([archived.chain], bases, 150, 200)
    assert part.replay.base.time == (115 if snapshot_time == 115 else 145)


def test_the_first_entry_after_an_interruption_has_an_exact_time(archived: ArchivedMember) -> None:
    archived.archive(110)
    archived.put_times(150)
    archived.archive(200, timed_from=150)
    assert find_entry_time([archived.chain], "c1-2") == 150


def test_the_position_before_a_restore_is_not_compared_with_later_positions(tmp_path: Path) -> None:
    former, restored = ArchivedMember(tmp_path), ArchivedMember(tmp_path, "2f", "c2")
    former.put_times(105, 106)
    former.archive(110)
    restored.archive(200)
    coverage = measure_coverage(ClusterBackups((former.chain, restored.chain), ()), 100, 205)
    assert (coverage["cluster_id"], coverage["before"], coverage["reached"]) == ("c2", [2, 0, 0], [2, 2, 1])


def test_a_snapshot_from_the_last_second_before_a_query_is_only_used_without_an_earlier_one(
    archived: ArchivedMember,
) -> None:
    """etcd saves a snapshot slightly after its timestamp, so the snapshot can have wanted changes."""
    archived.archive(110, raft_snapshot=True)
    earlier, recent = archived.save_snapshot(120), archived.save_snapshot(149.5)
    archived.archive(200)
    for taken, base in (([recent, earlier], earlier), ([recent], recent)):
        (part,), _gaps = choose_parts([archived.chain], taken, 150, 200)
        assert part.replay.base == base


def test_an_archive_that_has_ended_before_a_query_is_not_read(archived: ArchivedMember) -> None:
    archived.archive(110)
    assert choose_parts([archived.chain], (), 110, 200) == ([], [(110, 200)])


def test_coverage_keeps_the_last_known_position_during_an_interruption(archived: ArchivedMember) -> None:
    archived.archive(110)
    archived.put_times(111)
    archived.archive(200, timed_from=150)
    coverage = measure_coverage(ClusterBackups((archived.chain,), ()), 100, 120)
    assert (coverage["cluster_id"], coverage["reached"]) == ("c1", [1, 2, 1])
