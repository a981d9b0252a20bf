# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What can be restored from which pieces."""

from __future__ import annotations

import dataclasses
import gzip
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.clock import Clock, Reading
from ansible_collections.quorum.etcd.plugins.module_utils._backup.retention import Occasion, Situation, decide
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot, SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.spans import merge_spans
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import (
    Chain,
    Content,
    Piece,
    archive_directory,
    chain_name,
    find_untimed_period,
    format_timestamp,
    index_at,
    intact_chains,
    last_index_at,
    list_chains,
    pieces_to_replay,
    read_content,
    read_piece,
    replaced_pieces,
    restorable_spans,
    restorable_text,
    revisions_at,
    write_piece,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import Trace
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import put
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import DAY

CLUSTER = "B\u00fcro"
CONTENT = Content(7, ("a.wal", 8, 16, 9), moments=((5.5, 3),), metadata="0a")


def piece(number: int, last: int, raft: int | None = None) -> Piece:
    """Return a piece of an archive that gets a new piece every 10 seconds."""
    return Piece(f"p{number}", number, 10.0 * number, last, raft)


def snapshot(moment: float, cluster_id: str = "c") -> Snapshot:
    return Snapshot(f"s{moment}", "etcd", cluster_id, "n1", "3.6.16", 7, moment, 1)


def chain(*pieces: Piece) -> Chain:
    return Chain("m", "c", pieces)


LOG = (piece(0, 90, 5), piece(1, 100), piece(2, 120, 110), piece(3, 130), piece(4, 130), piece(5, 190, 180))


@pytest.mark.parametrize(
    ("index", "first"),
    [(50, 0), (109, 0), (110, 2), (130, 2), (180, 5), (500, 5)],
)
def test_etcd_reads_the_log_from_the_last_raft_snapshot(index: int, first: int) -> None:
    assert pieces_to_replay(LOG, index) == LOG[first:]


def test_without_its_beginning_a_log_is_of_use_from_the_next_raft_snapshot() -> None:
    assert pieces_to_replay(LOG[1:], 109) == ()
    assert pieces_to_replay(LOG[1:], 110) == LOG[2:]
    assert pieces_to_replay(LOG[2:], 110) == (), "the entries after 110 may have been in the one before"


def test_moments_are_restorable_from_the_first_snapshot_on() -> None:
    assert restorable_spans([chain(*LOG)], [snapshot(25.0), snapshot(12.0), snapshot(99.0)]) == ((12.0, 50.0),)
    assert restorable_spans([chain(*LOG)], [snapshot(12.0, "former")]) == ()
    assert restorable_spans([chain(*LOG[:3]), chain(*LOG[4:])], [snapshot(12.0), snapshot(55.0)]) == ((12.0, 20.0),)


def outdated_pieces(pieces: Chain, snapshots: t.Sequence[Snapshot], now: float) -> tuple[Piece, ...]:
    """Return the pieces that are deleted without any retention. A snapshot from before the chain has the index 190."""
    situation = Situation(
        BackupConfig(),
        Occasion.BETWEEN_TURNS,
        Clock.begin(Reading(now)),
        Trace(Identity()),
        tuple(snapshots),
        chains=(pieces,),
        raft_indexes={each.path: 190 for each in snapshots},
    )
    return decide(situation).pieces


def test_a_log_that_begins_with_the_cluster_needs_no_snapshot() -> None:
    """The pieces from before the first snapshot are kept for a day."""
    assert restorable_spans([chain(*LOG)], []) == ()
    whole = chain(piece(0, 90, 0), *LOG[1:])
    assert restorable_spans([whole], []) == restorable_spans([whole], [snapshot(45.0)]) == ((0.0, 50.0),)
    assert outdated_pieces(whole, [snapshot(45.0)], 80000.0) == ()
    assert outdated_pieces(whole, [snapshot(45.0)], 90000.0) == whole.pieces[:1]


def test_spans_that_overlap_are_merged() -> None:
    assert merge_spans([(5, 9), (1, 3), (2, 4), (9, 11)]) == ((1, 4), (5, 11))


def test_only_pieces_that_no_snapshot_needs_are_outdated() -> None:
    assert outdated_pieces(chain(*LOG), [snapshot(12.0)], 55.0) == ()
    removed = outdated_pieces(chain(*LOG), [snapshot(45.0)], 55.0)
    assert removed == LOG[:1]
    rest = LOG[len(removed) :]
    assert restorable_spans([chain(*rest)], [snapshot(45.0)]) == ((45.0, 50.0),)
    assert outdated_pieces(chain(*LOG), [], 55.0) == (), "its first snapshot is about to be taken"
    assert outdated_pieces(chain(*LOG), [snapshot(99.0)], 90000.0) == LOG


def test_a_snapshot_from_a_clock_that_was_behind_is_not_the_oldest() -> None:
    behind = dataclasses.replace(snapshot(-1e6), revision=99)
    assert outdated_pieces(chain(*LOG), [behind, snapshot(12.0)], 55.0) == ()


def test_the_raft_snapshot_of_an_idle_cluster_is_kept() -> None:
    """A restored cluster begins with a raft snapshot, and may get its first write much later."""
    idle = chain(piece(0, 90, 90), piece(1, 90), piece(2, 120))
    assert restorable_spans([idle], [snapshot(5.0)]) == ((5.0, 20.0),)
    assert outdated_pieces(idle, [snapshot(5.0)], 25.0) == ()


def write(backups: Path, numbers: t.Iterable[int], begun: float = 0.0) -> str:
    directory = f"{archive_directory(str(backups), CLUSTER)}/{chain_name(begun, '1f', 'f1')}"
    Path(directory).mkdir(parents=True, exist_ok=True)
    for number in numbers:
        write_piece(directory, dataclasses.replace(piece(number, 100 + number), until=3595.0 + number), CONTENT, b"x")
    return directory


def test_pieces_are_found_by_their_names(tmp_path: Path) -> None:
    directory = write(tmp_path, range(9))
    (found,) = list_chains(str(tmp_path), CLUSTER)
    assert (found.member_id, found.cluster_id) == ("1f", "f1")
    assert [(one.number, one.until, one.last, one.raft) for one in found.pieces] == [
        (number, 3595.0 + number, 100 + number, None) for number in range(9)
    ]
    assert len(list(Path(directory).iterdir())) == 2, "one directory for each hour"
    assert list_chains(str(tmp_path), "other") == ()
    Path(found.pieces[4].path).unlink()
    assert [len(one.pieces) for one in list_chains(str(tmp_path), CLUSTER)] == [4, 4]


def log_of(backups: Path, cluster_id: str, *parts: tuple[float, int, int]) -> None:
    """Write a chain whose pieces are given as time, first index and last index."""
    directory = f"{archive_directory(str(backups), CLUSTER)}/{chain_name(parts[0][0], '1f', cluster_id)}"
    Path(directory).mkdir(parents=True)
    for number, (until, first, last) in enumerate(parts):
        content = dataclasses.replace(CONTENT, first=first, moments=((until - 5, last),) if first else ())
        write_piece(directory, Piece("", number, until, last), content, b"x")


def test_listing_parses_each_hour_only_once(tmp_path: Path) -> None:
    """Every member lists its pieces once a minute, and has ten thousand pieces after a week."""
    moments = [3600.0 * 500_000 + 30 * number for number in range(240)]
    for number, moment in enumerate(moments):
        stamp = format_timestamp(moment)
        hour = Path(archive_directory(str(tmp_path), CLUSTER), chain_name(0, "a", "b"), stamp[:11])
        hour.mkdir(parents=True, exist_ok=True)
        (hour / f"{number:08}-{stamp}-{number:x}.gz").touch()
    with mock.patch.object(time, "strptime", wraps=time.strptime) as parse:
        (listed,) = list_chains(str(tmp_path), CLUSTER)
    assert [piece.until for piece in listed.pieces] == moments
    assert parse.call_count == 2, "once for each hour"


def test_entries_of_a_leader_without_a_quorum_do_not_count(tmp_path: Path) -> None:
    """A new leader has replaced the entries when the member came back, long after they were written."""
    log_of(tmp_path, "c", (60.0, 1, 100), (120.0, 101, 110), (180.0, 111, 150), (240.0, 0, 150), (9000.0, 105, 170))
    (chain,) = list_chains(str(tmp_path), CLUSTER)
    assert [last_index_at(chain.pieces, moment) for moment in (60.0, 119.0, 179.0, 9000.0)] == [100, 104, 104, 170]


def test_a_clock_that_was_ahead_for_a_while_hides_nothing(tmp_path: Path) -> None:
    """A machine whose hardware clock has the local time can start with such a clock."""
    log_of(tmp_path, "c", (60.0, 1, 10), (3720.0, 11, 20), (180.0, 21, 30), (240.0, 31, 40), (3780.0, 41, 50))
    (chain,) = list_chains(str(tmp_path), CLUSTER)
    assert [last_index_at(chain.pieces, moment) for moment in (60.0, 175.0, 239.0, 240.0, 3779.0)] == [
        10,
        30,
        40,
        40,
        50,
    ]
    assert [index_at(chain.pieces, moment) for moment in (59.0, 60.0, 200.0, 3720.0)] == [None, 10, 10, 20]


def test_the_revision_of_an_entry_is_between_those_that_were_seen(tmp_path: Path) -> None:
    """Not every entry is a write."""
    directory = write(tmp_path, [])
    for number, applied in enumerate([(100, 50), (118, 66), (130, 78)]):
        content = dataclasses.replace(CONTENT, applied=applied)
        write_piece(directory, piece(number, 100 + 10 * number), content, b"x")
    (found,) = list_chains(str(tmp_path), CLUSTER)
    assert [revisions_at(found.pieces, index) for index in (100, 110, 118, 119, 125, 200)] == [
        *((50, 50), (58, 60), (66, 66)),
        *((67, 67), (73, 73), (78, 148)),
    ]
    assert revisions_at(found.pieces, 20) == (1, 50), "that of an empty cluster"
    write_piece(directory, piece(1, 110), CONTENT, b"x")
    assert revisions_at(list_chains(str(tmp_path), CLUSTER)[0].pieces[1:2], 110) == (0, 0), "it is unknown"


def test_a_moment_at_which_nothing_read_the_log_is_refused(tmp_path: Path) -> None:
    """The entries of an hour would be taken for those of its end."""
    directory = write(tmp_path, [])
    for number, (until, timed_from) in enumerate([(60.7, 0.0), (3660.0, 3600.0), (3720.0, 3663.0)]):
        content = dataclasses.replace(CONTENT, first=10 * number + 1, moments=((until, 10 * number + 10),))
        content = dataclasses.replace(content, until=until, timed_from=timed_from)
        write_piece(directory, Piece("", number, until, 10 * number + 10), content, b"x")
    (found,) = list_chains(str(tmp_path), CLUSTER)
    assert [last_index_at(found.pieces, moment) for moment in (60.7, 3600.0, 3665.0, 3720.0)] == [10, 10, 20, 30]
    with pytest.raises(SnapshotError, match=r"1970-01-01 00:01:00 UTC .* 01:00:00 UTC"):
        last_index_at(found.pieces, 1800.0)


def test_both_times_that_a_refusal_names_can_be_restored(tmp_path: Path) -> None:
    """The refusal has whole seconds, and the archive may end in the second in which the archiver resumed."""
    directory = write(tmp_path, [])
    before = dataclasses.replace(CONTENT, first=1, moments=((50.0, 10),), until=60.7)
    after = dataclasses.replace(CONTENT, first=11, moments=((90.4, 20), (90.5, 21)), until=90.8, timed_from=90.5)
    write_piece(directory, Piece("", 0, before.until, 10), before, b"x")
    write_piece(directory, Piece("", 1, after.until, 21), after, b"x")
    (found,) = list_chains(str(tmp_path), CLUSTER)
    with pytest.raises(SnapshotError, match=r"00:01:00 UTC .* 00:01:30 UTC"):
        last_index_at(found.pieces, 80.0)
    assert [last_index_at(found.pieces, moment) for moment in (60.0, 90.0)] == [10, 20]


def test_the_named_start_of_an_archive_is_not_before_its_snapshot() -> None:
    assert "00:00:13 UTC" in restorable_text([(12.4, 50.0)])


def test_a_host_with_a_damaged_piece_has_the_moments_around_it(tmp_path: Path) -> None:
    log_of(tmp_path, "c", *((60.0 * number, 10 * number, 10 * number + 9) for number in range(1, 6)))
    found = list_chains(str(tmp_path), CLUSTER)
    (whole,) = found
    with_start = [dataclasses.replace(whole, pieces=(dataclasses.replace(whole.pieces[0], raft=5), *whole.pieces[1:]))]
    Path(whole.pieces[2].path).write_bytes(b"damaged")
    taken = [snapshot(70.0), snapshot(250.0)]
    assert restorable_spans(intact_chains(with_start, taken, 100.0), taken) == ((70.0, 300.0),), "it is not needed"
    assert restorable_spans(intact_chains(with_start, taken, 200.0), taken) == ((70.0, 120.0),)


def test_a_damaged_piece_cannot_be_read(tmp_path: Path) -> None:
    write(tmp_path, [0])
    path = Path(list_chains(str(tmp_path), CLUSTER)[0].pieces[0].path)
    assert (read_content(str(path)), read_piece(str(path))) == (CONTENT, (CONTENT, b"x"))
    whole = path.read_bytes()
    for damaged in (whole[:-9], whole[:-5] + b"x" + whole[-4:], b"", gzip.compress(b"{}\n")):
        path.write_bytes(damaged)
        with pytest.raises(SnapshotError, match=path.name):
            read_piece(str(path))


def test_a_snapshot_from_the_last_second_of_a_chain_is_its_base() -> None:
    assert restorable_spans([chain(*LOG)], [snapshot(50.0)]) == ((50.0, 50.0),)


def test_an_archive_without_a_base_names_no_times() -> None:
    assert "UTC" not in restorable_text([])
    assert "snapshot" in restorable_text([])


@pytest.mark.parametrize("first_raft_index", [0, 5], ids=["from the bootstrap", "from a raft snapshot"])
def test_a_chain_without_a_snapshot_is_outdated_after_a_day(first_raft_index: int) -> None:
    single = chain(piece(0, 90, first_raft_index))
    assert [outdated_pieces(single, [], now) for now in (DAY - 1, DAY)] == [(), single.pieces]


@pytest.mark.parametrize(("moment", "revision"), [(50.0, 0), (51.0, 1)], ids=["unknown revision", "after the chain"])
def test_other_snapshots_do_not_hide_the_base_with_the_lowest_revision(
    monkeypatch: pytest.MonkeyPatch, moment: float, revision: int
) -> None:
    """A clock that was behind has dated the snapshot with the highest revision before all others."""
    behind = dataclasses.replace(snapshot(-1e6), revision=99)
    other = dataclasses.replace(snapshot(moment), revision=revision)
    assert outdated_pieces(chain(*LOG), [behind, other, snapshot(12.0)], 55.0) == ()


def test_an_archive_from_the_bootstrap_is_verified_up_to_the_wanted_time(archived: ArchivedMember) -> None:
    for until in (110, 120):
        archived.archive(until)
    Path(archived.archive(130).path).write_bytes(b"damaged")
    lengths = [[len(part.pieces) for part in intact_chains([archived.chain], [], moment)] for moment in (120, 121)]
    assert lengths == [[3], [2]]


def test_only_the_pieces_after_the_last_snapshot_are_verified(archived: ArchivedMember) -> None:
    archived.archive(110)
    archived.put_times(115)
    Path(archived.archive(120, raft_snapshot=True).path).write_bytes(b"damaged")
    archived.put_times(125)
    archived.archive(130)
    assert intact_chains([archived.chain], [archived.save_snapshot(130)], 130) == (archived.chain,)


def test_the_last_second_of_a_period_without_exact_times_has_all_entries_of_the_period(
    archived: ArchivedMember,
) -> None:
    archived.archive(110)
    archived.put_times(149, 150)
    archived.append(150.5, put("exact"))
    archived.archive(200, timed_from=150.5)
    pieces = archived.chain.pieces
    assert [last_index_at(pieces, moment) for moment in (149.5, 150.5)] == [3, 4]
    assert [find_untimed_period(pieces, moment) for moment in (110, 150, 150.5)] == [None, (110, 150.5), None]


def test_a_time_before_the_first_entries_of_a_piece_has_none_that_they_replace(archived: ArchivedMember) -> None:
    archived.put_times(101, 102, 103)
    archived.archive(110)
    archived.lose_uncommitted(2)
    archived.put_times(118)
    archived.archive(120)
    assert last_index_at(archived.chain.pieces, 115) == 2


def test_pieces_with_the_same_second_do_not_look_like_a_clock_that_was_set_back() -> None:
    same_second = [Piece("", 0, 10, 1), Piece("", 1, 10, 2), Piece("", 2, 20, 3)]
    assert [index_at(same_second, moment) for moment in (10, 19, 20)] == [2, 2, 3]


def test_pieces_long_after_a_time_are_not_read(archived: ArchivedMember) -> None:
    """No leader replaces entries that are that old, so damage there does not matter."""
    for until in (110, 240):
        archived.put_times(until - 1)
        archived.archive(until)
    Path(archived.archive(300).path).write_bytes(b"damaged")
    assert last_index_at(archived.chain.pieces, 110) == 2
    with pytest.raises(SnapshotError):
        last_index_at(archived.chain.pieces, 120)


def test_a_replaced_piece_is_listed_once_it_is_older_than_the_limit(tmp_path: Path) -> None:
    directory = write(tmp_path, [0])
    write_piece(directory, Piece("", 0, 4000, 100), CONTENT, b"")
    assert [len(replaced_pieces(str(tmp_path), CLUSTER, before)) for before in (3595, 3596)] == [0, 1]


def test_a_time_is_found_in_the_first_of_two_pieces_that_end_in_the_same_second(tmp_path: Path) -> None:
    log_of(tmp_path, "c", (60.0, 1, 10), (120.0, 11, 20), (120.0, 21, 30))
    (found,) = list_chains(str(tmp_path), CLUSTER)
    Path(found.pieces[2].path).write_bytes(b"damaged")
    assert [find_untimed_period(found.pieces, moment) for moment in (60.0, 100.0, 120.0)] == [None] * 3


def test_a_piece_that_ends_with_the_raft_snapshot_is_not_replayed() -> None:
    pieces = (piece(1, 110, 110), piece(2, 120))
    assert pieces_to_replay(pieces, 115) == pieces[1:]


def test_a_time_that_has_occurred_twice_has_the_entries_of_its_last_occurrence(archived: ArchivedMember) -> None:
    archived.archive(100)
    archived.put_times(150)
    archived.archive(500)
    archived.put_times(140)
    archived.archive(200)
    assert last_index_at(archived.chain.pieces, 160) == 3
