# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which entries of a damaged WAL can be used, and whether later entries may be lost."""

from __future__ import annotations

import os
import tempfile
import typing as t
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal import _frame_offsets
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import ENTRY, STATE, encode_message
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_scan import Scan, read_entries, scan_wal
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._data_directory.wal_frames import (
    Record,
    entry,
    snapshot,
    write,
)


def payload(index: int, term: int = 2) -> bytes:
    return b"<%d/%d>" % (term, index) * 30


def entries(first: int, last: int, term: int = 2) -> list[Record]:
    return [entry(term, index, payload(index, term)) for index in range(first, last + 1)]


def write_wal(directory: Path, *files: t.Sequence[Record], starts: t.Sequence[int] = (0,)) -> list[Path]:
    """Write WAL files whose names have the raft indexes in ``starts``, and return their paths."""
    write(str(directory), files)
    paths = sorted(directory.iterdir())
    return [path.rename(directory / f"{path.name[:16]}-{start:016x}.wal") for path, start in zip(paths, starts)]


def payloads_after(scan: Scan, index: int) -> list[t.Any] | None:
    stretch = scan.stretch_after(index)
    return None if stretch is None else [each[4] for each in read_entries(scan, stretch, index)]


def test_entries_of_a_later_leader_replace_earlier_entries_across_files(tmp_path: Path) -> None:
    write_wal(tmp_path, entries(1, 5), entries(4, 6, term=3), starts=(0, 6))
    scan = scan_wal(str(tmp_path), 2)
    assert payloads_after(scan, 2) == [payload(3), *(payload(index, 3) for index in (4, 5, 6))]
    assert (scan.damage, scan.has_intact_end) == ("", True)


def test_a_snapshot_from_the_leader_leaves_a_gap(tmp_path: Path) -> None:
    write_wal(tmp_path, [*entries(1, 3), snapshot(2, 50), *entries(51, 52)])
    scan = scan_wal(str(tmp_path), 0)
    assert payloads_after(scan, 20) is None
    assert payloads_after(scan, 50) == [payload(51), payload(52)]
    assert not scan.damage


def test_a_snapshot_of_a_later_leader_discards_the_uncommitted_entries(tmp_path: Path) -> None:
    committed = (STATE, encode_message({1: 2, 3: 3}))
    write_wal(tmp_path, [*entries(1, 9), committed, snapshot(3, 6), *entries(7, 8, term=3)])
    scan = scan_wal(str(tmp_path), 0)
    assert payloads_after(scan, 0) == [payload(1), payload(2), payload(3)]
    assert payloads_after(scan, 4) is None
    assert payloads_after(scan, 6) == [payload(7, 3), payload(8, 3)]


def test_a_snapshot_of_the_member_itself_leaves_no_gap(tmp_path: Path) -> None:
    write_wal(
        tmp_path, [*entries(1, 2), *entries(3, 4, term=3), snapshot(2, 2), snapshot(3, 3), *entries(5, 5, term=3)]
    )
    assert len(scan_wal(str(tmp_path), 0).stretches) == 1


@pytest.mark.parametrize("written_bytes", [8, 16, 24, 512])
def test_a_torn_last_write_is_no_damage(tmp_path: Path, written_bytes: int) -> None:
    """etcd has not acknowledged the write, and discards it at its next start."""
    for filler_bytes in range(0, 512, 4):  # move the last frame until a sector ends after its written bytes
        filler = (STATE, encode_message({1: 2, 4: b"x" * filler_bytes}))
        path = Path(write(str(tmp_path), [[*entries(1, 2), filler, entry(2, 3, b"x" * 3000)]]))
        torn_at = _frame_offsets(str(path))[-1] + written_bytes
        if torn_at % 512 == 0:
            break
    path.write_bytes(path.read_bytes()[:torn_at] + bytes(4096))
    scan = scan_wal(str(tmp_path), 0)
    assert payloads_after(scan, 0) == [payload(1), payload(2)]
    assert (scan.damage, scan.has_intact_end) == ("", True)


@pytest.mark.parametrize("filler", [b"\0", b"\xa5"])
def test_the_entries_behind_overwritten_records_are_found(tmp_path: Path, filler: bytes) -> None:
    (path,) = write_wal(tmp_path, entries(1, 40))
    with path.open("r+b") as stream:
        stream.seek(1024)
        stream.write(filler * 1024)
    scan = scan_wal(str(tmp_path), 0)
    assert scan.damage
    assert scan.has_intact_end
    assert payloads_after(scan, 38) == [payload(39), payload(40)]
    assert scan.stretch_after(0) is not scan.stretches[-1]


def write_preallocated_wal(directory: Path, last: int) -> tuple[Path, bytes, t.Sequence[int]]:
    """Write a WAL that ends with zeros, as etcd's files do. Return its path, its content and the entries' offsets."""
    (path,) = write_wal(directory, entries(1, last))
    content = path.read_bytes() + bytes(1 << 16)
    return path, content, _frame_offsets(str(path), ENTRY)


@pytest.mark.parametrize("overwritten_bytes", range(1, 17))
def test_the_entries_behind_a_partly_overwritten_frame_are_found(tmp_path: Path, overwritten_bytes: int) -> None:
    path, content, offsets = write_preallocated_wal(tmp_path, 9)
    start, end = offsets[1], offsets[3] + overwritten_bytes
    path.write_bytes(content[:start] + b"\xa5" * (end - start) + content[end:])
    scan = scan_wal(str(tmp_path), 0)
    assert scan.has_intact_end
    assert payloads_after(scan, 7) == [payload(8), payload(9)]


@pytest.mark.parametrize("damaged_index", [1, 3, 4], ids=["first entry", "last entry but one", "last entry"])
@pytest.mark.parametrize("applied_index", [0, 2])
def test_a_flipped_bit_in_a_length_field_never_hides_a_loss(
    tmp_path: Path, damaged_index: int, applied_index: int
) -> None:
    """No checksum covers the length field, and a length that is too large would skip the entries that follow."""
    path, content, offsets = write_preallocated_wal(tmp_path, 4)
    expected = [payload(index) for index in range(applied_index + 1, 5)]
    for bit in range(64):
        damaged = bytearray(content)
        damaged[offsets[damaged_index - 1] + bit // 8] ^= 1 << bit % 8
        path.write_bytes(damaged)
        scan = scan_wal(str(tmp_path), applied_index)
        if scan.has_intact_end and scan.stretch_after(applied_index) is scan.stretches[-1]:
            assert payloads_after(scan, applied_index) == expected, f"bit {bit}"


def test_a_missing_file_ends_a_stretch(tmp_path: Path) -> None:
    write_wal(tmp_path, entries(1, 3), entries(4, 6), entries(7, 9), starts=(0, 4, 7))[1].unlink()
    scan = scan_wal(str(tmp_path), 0)
    assert scan.damage
    assert [(stretch.first, stretch.last) for stretch in scan.stretches] == [(1, 3), (7, 9)]


def test_a_wal_that_ends_within_a_record_may_have_lost_entries(tmp_path: Path) -> None:
    (path,) = write_wal(tmp_path, entries(1, 9))
    os.truncate(path, path.read_bytes().index(payload(5)) + 10)
    scan = scan_wal(str(tmp_path), 0)
    assert (scan.stretches[-1].last, scan.has_intact_end) == (4, False)


@pytest.mark.long
@given(st.integers(0, 2000), st.binary(min_size=1, max_size=300), st.integers(0, 12))
def test_no_damaged_entry_is_used(offset: int, garbage: bytes, index: int) -> None:
    with tempfile.TemporaryDirectory() as directory:
        (path,) = write_wal(Path(directory), entries(1, 12))
        with path.open("r+b") as stream:
            stream.seek(offset)
            stream.write(garbage)
        found = payloads_after(scan_wal(directory, index), index) or []
    assert found == [payload(index + 1 + number) for number in range(len(found))]
