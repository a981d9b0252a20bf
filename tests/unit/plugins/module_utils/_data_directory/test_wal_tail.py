# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test reading a WAL while it grows.

``tests/integration/point_in_time/test_moments.py`` reads the WAL of real members.
"""

from __future__ import annotations

import io
import tempfile
from pathlib import Path
from unittest import mock

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import wal_tail as growth
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import (
    CHECKSUM,
    ENTRY,
    METADATA,
    SNAPSHOT,
    STATE,
    crc32c,
    encode_message,
    fast_crc32c,
    is_whole_raft_snapshot,
)
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_tail import (
    Gap,
    NewRecords,
    Position,
    find_start_position,
    is_valid_position,
    newest_raft_snapshot,
    read_new_records,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._data_directory.wal_segments import (
    Record,
    entry,
    records_in,
    segment,
    write,
)


def raft(index: int) -> Record:
    return SNAPSHOT, encode_message({1: index, 2: 1})


@pytest.mark.long
@given(
    st.lists(st.integers(0, 700), min_size=1, max_size=12),
    st.lists(st.integers(0, 4000), max_size=12),
)
def test_a_log_is_read_once_however_it_grows(sizes: list[int], ends: list[int]) -> None:
    """Records that are half written are read later. The last one may look complete, as its end is zeros."""
    entries = [entry(index, size=size) for index, size in enumerate(sizes, 1)]
    text, checksum = segment([raft(0), *entries, (STATE, encode_message({3: 1})), raft(len(sizes))], 0)
    head = len(segment([], 0)[0])  # the header that every segment starts with
    with tempfile.TemporaryDirectory() as directory:
        position = Position(write(directory, 0, b"").name, 0, 0, 0)
        collected, last = b"", 0
        for end in (*sorted(min(head + end, len(text)) for end in ends), len(text)):
            write(directory, 0, text[:end].ljust(len(text), b"\0"))
            growth = read_new_records(directory, position, last, 0)
            position, last = growth.position, growth.last or last
            collected += growth.records
        assert (position.end, position.checksum, last) == (len(text), checksum, len(sizes))
        assert is_valid_position(directory, position)
        assert not read_new_records(directory, position, last, 0).records
    records = records_in(collected, 0)
    assert [record for record in records if record in entries] == entries
    assert not [kind for kind, _data in records if kind == SNAPSHOT], "etcd would look for their files"


class Overtaken(io.FileIO):
    """A file whose first large read has a gap of zeros, as if etcd had written records during the read."""

    is_first = True

    def read(self, size: int | None = -1, /) -> bytes:
        data = super().read(size) or b""
        if len(data) <= 8 or not Overtaken.is_first:
            return data
        Overtaken.is_first = False
        return data[:100] + bytes(1000) + data[1100:]


def test_a_record_that_is_written_while_it_is_read_is_whole(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    text, _checksum = segment([(ENTRY, encode_message({1: 0, 2: 1, 3: 1, 4: b"x" * 2000})), entry(2)], 0)
    write(tmp_path, 0, text)
    start = find_start_position(str(tmp_path), 0)[0]
    monkeypatch.setattr(growth, "open", lambda path, _mode, **_more: Overtaken(path), raising=False)
    records = records_in(read_new_records(str(tmp_path), start, 0, 0).records, 0)
    assert [kind for kind, _data in records] == [CHECKSUM, METADATA, ENTRY, ENTRY]


@pytest.mark.long
def test_only_the_end_of_a_log_is_verified(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """That takes longer than all else, and a log with large values may have 320 MiB."""
    write(tmp_path, 0, segment([entry(index, size=300_000) for index in (1, 2, 3)], 0)[0])
    verify = mock.Mock(wraps=fast_crc32c)
    monkeypatch.setattr(growth, "fast_crc32c", verify)
    position, last = find_start_position(str(tmp_path), 0)[0], 0
    while last < 3:
        growth_read = read_new_records(str(tmp_path), position, last, 0)
        position, last = growth_read.position, max(last, growth_read.last)
    assert verify.call_count == 1


def test_a_log_continues_in_the_next_file(tmp_path: Path) -> None:
    first, before = segment([entry(1), entry(2)], 0)
    write(tmp_path, 0, first)
    position = read_new_records(str(tmp_path), Position(f"{0:016x}-{0:016x}.wal", 0, 0, 0), 0, 0).position
    write(tmp_path, 3, segment([entry(3)], before)[0])
    growth = read_new_records(str(tmp_path), position, 2, 0)
    assert (growth.first, growth.last, growth.position.segment) == (3, 3, f"{3:016x}-{3:016x}.wal")
    assert records_in(growth.records, before)[-1] == entry(3)


def read_all(directory: Path, last: int = 0, raft_index: int = 0) -> NewRecords:
    position, _metadata = find_start_position(str(directory), raft_index)
    return read_new_records(str(directory), position, last, raft_index)


def test_entries_that_a_new_leader_replaces_are_read_again(tmp_path: Path) -> None:
    write(tmp_path, 0, segment([entry(1), entry(2), entry(3), entry(2, term=2)], 0)[0])
    growth = read_all(tmp_path)
    assert (growth.first, growth.last, growth.term) == (1, 2, 2)


@pytest.mark.parametrize("records", [[entry(1), entry(3)], [entry(1), raft(7), entry(8)]])
def test_missing_entries_are_noticed(tmp_path: Path, records: list[Record]) -> None:
    write(tmp_path, 0, segment(records, 0)[0])
    with pytest.raises(Gap):
        read_all(tmp_path)


def test_entries_that_a_raft_snapshot_covers_may_be_missing(tmp_path: Path) -> None:
    write(tmp_path, 0, segment([entry(1), raft(7), entry(8)], 0)[0])
    assert read_all(tmp_path, 7, 7).last == 8


def test_files_that_were_deleted_or_exchanged_are_noticed(tmp_path: Path) -> None:
    text, before = segment([entry(1)], 0)
    path = write(tmp_path, 0, text)
    position = read_all(tmp_path).position
    write(tmp_path, 2, segment([entry(2)], before ^ 1)[0])
    with pytest.raises(Gap, match="does not continue"):
        read_new_records(str(tmp_path), position, 1, 0)
    path.write_bytes(text[: position.end - 1])
    assert not is_valid_position(str(tmp_path), position)
    path.write_bytes(text[:-24] + bytes(64))
    assert not is_valid_position(str(tmp_path), position)
    path.unlink()
    assert not is_valid_position(str(tmp_path), position)
    with pytest.raises(Gap, match="was deleted"):
        read_new_records(str(tmp_path), position, 1, 0)
    with pytest.raises(Gap, match="does not reach back"):
        find_start_position(str(tmp_path), 0)


def test_the_newest_raft_snapshot_is_found_and_verified(tmp_path: Path) -> None:
    assert newest_raft_snapshot(str(tmp_path)) == ("", 0)
    names = [f"{term:016x}-{index:016x}.snap" for term, index in ((1, 30), (2, 100), (2, 9))]
    for name in (*names, "db", f"{3:016x}-{900:016x}.snap.broken", f"{900:016x}.snap.db"):
        (tmp_path / name).touch()
    assert newest_raft_snapshot(str(tmp_path)) == (names[1], 100)
    whole = encode_message({1: crc32c(b"data", 0), 2: b"data"})
    assert is_whole_raft_snapshot(whole)
    assert not is_whole_raft_snapshot(whole[:-1])
    assert not is_whole_raft_snapshot(b"")
