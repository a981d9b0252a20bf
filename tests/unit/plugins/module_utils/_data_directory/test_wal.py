# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that reading only the end of a WAL gives the same result as reading the whole WAL."""

from __future__ import annotations

import re
import tempfile
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import wal as _wal
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import wal_record
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._data_directory.wal_frames import (
    Record,
    entry,
    frame,
    message,
    snapshot,
    write,
)

Mark = t.Tuple[int, int]


def state(term: int, commit: int) -> Record:
    return wal_record.STATE, message(term, 7, commit)


def read_all(files: t.Iterable[t.Iterable[Record]]) -> Mark:
    """Return the last term and index, found by reading all records in order."""
    last = (0, 0)
    for kind, data in (record for records in files for record in records):
        fields = wal_record.decode_fields(data)
        if kind == wal_record.ENTRY:
            last = (wal_record.as_integer(fields.get(2)), wal_record.as_integer(fields.get(3)))
        elif kind == wal_record.SNAPSHOT and wal_record.as_integer(fields.get(1)) > last[1]:
            last = (wal_record.as_integer(fields.get(2)), wal_record.as_integer(fields.get(1)))
    return last


_INDEXES, _TERMS = st.integers(1, 40), st.integers(1, 3)
_RECORDS = st.one_of(
    st.builds(entry, _TERMS, _INDEXES, st.binary(max_size=40)),
    st.builds(state, _TERMS, _INDEXES),
    st.builds(snapshot, _TERMS, _INDEXES),
)
_FILES = st.lists(st.lists(_RECORDS, max_size=6), min_size=1, max_size=4)


@pytest.mark.long
@given(_FILES, st.sampled_from([16, 50, 1 << 20]))
def test_the_last_entry_is_that_of_the_whole_log(files: list[list[Record]], block: int) -> None:
    with tempfile.TemporaryDirectory() as directory, mock.patch.object(_wal, "_BLOCK_BYTES", block):
        write(directory, files)
        assert _wal.last_entry(directory) == read_all(files)


def count_read_bytes() -> int:
    return int(re.findall(r"rchar: (\d+)", Path("/proc/thread-self/io").read_text())[0])


@pytest.mark.skipif(not Path("/proc/thread-self/io").exists(), reason="the kernel does not count reads")
def test_the_ids_are_read_without_the_rest_of_the_file(tmp_path: Path) -> None:
    with open(write(str(tmp_path), [[]]), "r+b") as stream:
        stream.seek(-64, 2)
        stream.write(frame(*entry(1, 1, bytes(1000)), 0) * 4000)
    before = count_read_bytes()
    assert _wal.read_member_and_cluster_id(str(tmp_path)) == ("1f", "f1")
    assert count_read_bytes() - before < 1 << 19
