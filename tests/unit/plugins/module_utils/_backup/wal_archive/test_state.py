# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from pathlib import Path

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


def log_of(backups: Path, cluster_id: str, *parts: tuple[float, int, int, int]) -> None:
    """A chain of pieces, each given by its time, and the first index, the last one and the term of its entries."""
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
