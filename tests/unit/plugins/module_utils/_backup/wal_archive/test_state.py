# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The raft state of a member at a point in time, according to its WAL archive."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import (
    Content,
    Piece,
    archive_directory,
    chain_name,
    list_chains,
    write_piece,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.stored import State, state_at
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import (
    ENTRY,
    encode_frame,
    encode_message,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember


def log_of(backups: Path, cluster_id: str, *parts: tuple[float, int, int, int]) -> None:
    """Write a chain whose pieces are given as time, first index, last index and term."""
    directory = f"{archive_directory(str(backups), 'etcd')}/{chain_name(parts[0][0], '1f', cluster_id)}"
    Path(directory).mkdir(parents=True)
    for number, (until, first, last, term) in enumerate(parts):
        content = Content(7, ("a.wal", 8, 16, 9), first=first, moments=((until - 5, last),))
        records = [
            encode_frame(ENTRY, encode_message({1: 0, 2: term, 3: index}), 0) for index in range(first, last + 1)
        ]
        write_piece(directory, Piece("", number, until, last), content, b"".join(records))


def test_the_state_comes_from_the_last_chain_that_had_begun(tmp_path: Path) -> None:
    log_of(tmp_path, "a", (60.0, 1, 900, 4))
    log_of(tmp_path, "b", (120.0, 3, 7, 1), (180.0, 8, 9, 2))
    both = list_chains(str(tmp_path), "etcd")
    states = [state_at(both, moment) for moment in (5.0, 70.0, 119.0, 130.0, 1e11)]
    assert [(state.term, state.index) for state in states] == [(0, 0), (4, 900), (4, 900), (1, 7), (2, 9)]
    Path(both[1].pieces[1].path).write_bytes(b"damaged")
    assert state_at(both, 1e11) == State()


def test_entries_that_a_new_leader_has_replaced_have_its_term(tmp_path: Path) -> None:
    log_of(tmp_path, "a", (60.0, 1, 9, 2), (120.0, 6, 8, 3))
    state = state_at(list_chains(str(tmp_path), "etcd"), 118.0)
    assert (state.term, state.index) == (3, 8)


@pytest.mark.parametrize(("moment", "revisions"), [(110, (2, 2)), (200, (3, 3)), (201, (3, 0))])
def test_the_highest_revision_is_unknown_after_the_end_of_the_archive(
    archived: ArchivedMember, moment: float, revisions: tuple[int, int]
) -> None:
    for until in (110, 200):
        archived.put_times(until - 5)
        archived.archive(until)
    assert state_at([archived.chain], moment) == State(2, revisions[0], revisions, "c1")


def test_a_chain_that_covers_the_time_is_preferred_to_a_later_chain_that_has_ended(tmp_path: Path) -> None:
    log_of(tmp_path, "a", (60.0, 1, 5, 2), (180.0, 6, 9, 2))
    log_of(tmp_path, "b", (120.0, 1, 3, 1))
    ended, covering = list_chains(str(tmp_path), "etcd")
    assert state_at([covering, ended], 180.0).cluster_id == "a"


def test_the_term_is_found_behind_pieces_without_that_entry(archived: ArchivedMember) -> None:
    archived.archive(110)
    archived.archive(120)
    archived.put_times(125)
    archived.archive(130)
    assert state_at([archived.chain], 122).term == 2


def test_the_state_at_the_end_of_a_piece_needs_no_later_records(archived: ArchivedMember) -> None:
    archived.archive(110)
    later = Path(archived.archive(120).path)
    later.write_bytes(later.read_bytes()[:-8] + bytes(8))  # only the checksum is damaged
    assert state_at([archived.chain], 110).index == 1
