# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that reading only the end of a WAL gives the same result as reading the whole WAL."""

from __future__ import annotations

import tempfile
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import wal as _wal
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import wal_record

Mark = t.Tuple[int, int]
Record = t.Tuple[int, bytes]


def varint(number: int) -> bytes:
    return (bytes((number & 0x7F | 0x80,)) + varint(number >> 7)) if number > 0x7F else bytes((number,))


def message(*numbers: int) -> bytes:
    return b"".join(varint(position << 3) + varint(number) for position, number in enumerate(numbers, 1))


def entry(term: int, index: int, payload: bytes = b"") -> Record:
    return wal_record.ENTRY, message(0, term, index) + b"\x22" + varint(len(payload)) + payload


def state(term: int, commit: int) -> Record:
    return wal_record.STATE, message(term, 7, commit)


def snapshot(term: int, index: int) -> Record:
    return wal_record.SNAPSHOT, message(index, term)


def frame(kind: int, data: bytes, checksum: int) -> bytes:
    body = b"\x08" + varint(kind) + b"\x10" + varint(checksum) + b"\x1a" + varint(len(data)) + data
    padding = -len(body) % 8
    length = len(body) | ((0x80 | padding) << 56 if padding else 0)
    return length.to_bytes(8, "little") + body + bytes(padding)


def write(directory: str, files: t.Sequence[t.Sequence[Record]]) -> str:
    """Write a WAL in etcd's format, and return the path of its last file."""
    checksum, path = 0, ""
    for number, records in enumerate(files):
        frames = [frame(wal_record.CHECKSUM, b"", checksum)]
        for kind, data in ((wal_record.METADATA, message(0x1F, 0xF1)), *records):
            checksum = wal_record.crc32c(data, checksum)
            frames.append(frame(kind, data, checksum))
        path = f"{directory}/{number:016x}-{number:016x}.wal"
        Path(path).write_bytes(b"".join(frames) + bytes(64))
    return path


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
