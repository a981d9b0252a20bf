# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records of a log."""

from __future__ import annotations

from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import (
    CHECKSUM,
    ENTRY,
    as_integer,
    crc32c,
    decode_fields,
    decode_frame_length,
    encode_frame,
    encode_message,
    fast_crc32c,
    filler_frame,
)

_CHECKSUMS = st.integers(0, (1 << 32) - 1)


def record_in(framed: bytes) -> dict[int, int | bytes]:
    size, padding = decode_frame_length(int.from_bytes(framed[:8], "little"))
    assert len(framed) == 8 + size + padding
    assert len(framed) % 8 == 0
    return decode_fields(framed[8 : 8 + size])


@given(st.binary(max_size=9), _CHECKSUMS)
def test_both_checksums_are_equal(data: bytes, before: int) -> None:
    assert fast_crc32c(data, before) == crc32c(data, before)


@given(_CHECKSUMS, _CHECKSUMS)
def test_a_bridge_has_a_valid_checksum_and_no_index(before: int, after: int) -> None:
    record = record_in(filler_frame(before, after))
    data = record[3]
    assert isinstance(data, bytes)
    assert (record[1], record[2], crc32c(data, before)) == (ENTRY, after, after)
    assert as_integer(decode_fields(data)[3]) == 0


@given(st.dictionaries(st.integers(1, 15), st.one_of(st.integers(0, (1 << 64) - 1), st.binary(max_size=200))))
def test_messages_are_read_as_they_were_written(message: dict[int, int | bytes]) -> None:
    assert decode_fields(encode_message(message)) == message


def test_a_record_of_a_checksum_has_no_data() -> None:
    assert record_in(encode_frame(CHECKSUM, b"", 77)) == {1: CHECKSUM, 2: 77}
