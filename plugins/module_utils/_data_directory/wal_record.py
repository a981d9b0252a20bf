# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Encode and decode the records of etcd's write-ahead log (WAL).

A WAL is a sequence of frames. Each frame has a little-endian length field of eight bytes, followed by a protobuf record
with type, checksum and data. The lower 56 bits of the length field are the size of the record. If the top bit is set,
bits 56 to 58 are the number of padding bytes after the record. A length of zero marks the end. Each record's checksum
(CRC-32C) continues the checksum of the previous record.

The host tool imports this module, so it may only use the standard library.
"""

from __future__ import annotations

import array
import functools
import re
import sys
import typing as t

METADATA, ENTRY, STATE, CHECKSUM, SNAPSHOT = 1, 2, 3, 4, 5

Fields = t.Dict[int, t.Union[int, bytes]]
V2_REQUEST = re.compile(rb"\x12.(?:PUT|POST|GET|QGET|DELETE|SYNC)\x1a")  # method and path of a v2 request


def decode_frame_length(length: int) -> tuple[int, int]:
    """Return the size of a record and the size of its padding in bytes, given the length field of its frame."""
    return length & ((1 << 56) - 1), (length >> 56) & 7 if length >> 63 else 0


def encode_frame(kind: int, data: bytes, before: int) -> bytes:
    """Build the frame for a record of the type ``kind`` that follows a record with the checksum ``before``."""
    checksum = before if kind == CHECKSUM else crc32c(data, before)
    record = encode_message({1: kind, 2: checksum, 3: data} if data else {1: kind, 2: checksum})
    padding = -len(record) % 8
    length = len(record) | ((0x80 | padding) << 56 if padding else 0)
    return length.to_bytes(8, "little") + record + bytes(padding)


def encode_frames(records: t.Iterable[tuple[int, bytes]]) -> t.Iterator[bytes]:
    """Yield the frames of a WAL's first records, which are given as their type and their data."""
    checksum = 0
    for kind, data in records:
        frame = encode_frame(kind, data, checksum)
        checksum = as_integer(decode_fields(frame[8:24]).get(2))
        yield frame


def encode_message(message: t.Mapping[int, int | bytes]) -> bytes:
    """Encode a protobuf message from its varints and byte strings by field number."""
    parts = []
    for field, value in message.items():
        if isinstance(value, int):
            parts.append(_encode_varint(field << 3) + _encode_varint(value))
        else:
            parts.append(_encode_varint(field << 3 | 2) + _encode_varint(len(value)) + value)
    return b"".join(parts)


def filler_frame(before: int, after: int) -> bytes:
    """Build a filler frame that changes the running checksum from ``before`` to ``after``.

    The filler joins two parts of a WAL whose original records in between were removed. It holds an entry without an
    index, which etcd skips. The last four bytes of the entry are computed to produce the checksum ``after``.
    """
    text = encode_message({1: 0, 2: 0, 3: 0, 4: bytes(4)})[:-4]
    state = after ^ 0xFFFFFFFF
    for _byte in range(4):
        index = _reverse_crc_table()[state >> 24]
        state = ((state ^ _CRC_TABLE[index]) << 8 & 0xFFFFFFFF) | index
    chosen = state ^ crc32c(text, before) ^ 0xFFFFFFFF
    return encode_frame(ENTRY, text + chosen.to_bytes(4, "little"), before)


def decode_fields(data: bytes) -> Fields:
    """Decode the varints and byte strings of a protobuf message into a dictionary by field number.

    If ``data`` is truncated, so is the last field. Of a repeated field, only the last value is kept.
    """
    return dict(iter_fields(data))


def iter_fields(data: bytes) -> t.Iterator[tuple[int, int | bytes]]:
    """Yield the field number and value of each varint and byte string in a protobuf message, including repetitions."""
    at, end = 0, len(data)
    while at < end:
        tag, at = (data[at], at + 1) if data[at] < 0x80 else _decode_varint(data, at)
        kind = tag & 7
        if kind in (0, 2):
            # Most varints have one byte, and a long WAL has millions of them, so avoid the call.
            value, at = (data[at], at + 1) if at < end and data[at] < 0x80 else _decode_varint(data, at)
            if kind == 0:
                yield tag >> 3, value
            else:
                yield tag >> 3, data[at : at + value]
                at += value
        else:
            at += {1: 8, 5: 4}.get(kind, end)


def _decode_varint(data: bytes, at: int) -> tuple[int, int]:
    """Decode the varint at the offset ``at``. Return its value and the offset after it.

    A truncated varint is no error: the bytes that exist are decoded.
    """
    value = shift = 0
    for byte in data[at : at + 10]:
        at += 1
        value |= (byte & 0x7F) << shift
        shift += 7
        if byte < 0x80:
            break
    return value & ((1 << 64) - 1), at


def as_integer(value: int | bytes | None) -> int:
    """Return the value of a decoded protobuf field if it is an integer, and otherwise 0."""
    return value if isinstance(value, int) else 0


def bytes_field(values: Fields, field: int) -> bytes:
    """Return the byte string or encoded nested message in a field, or ``b""`` if the field holds neither."""
    value = values.get(field, b"")
    return value if isinstance(value, bytes) else b""


def _encode_varint(value: int) -> bytes:
    """Encode an integer as a protobuf varint."""
    written = bytearray()
    while value > 0x7F:
        written.append(value & 0x7F | 0x80)
        value >>= 7
    return bytes([*written, value])


def _build_crc_table() -> t.Iterator[int]:
    """Yield the 256 values of the CRC-32C lookup table."""
    for byte in range(256):
        value = byte
        for _bit in range(8):
            value = (value >> 1) ^ (0x82F63B78 if value & 1 else 0)
        yield value


_CRC_TABLE = tuple(_build_crc_table())


def crc32c(data: bytes, before: int) -> int:
    """Return the CRC-32C of ``data``, continuing from the checksum ``before``."""
    value = before ^ 0xFFFFFFFF
    for byte in data:
        value = (value >> 8) ^ _CRC_TABLE[(value ^ byte) & 0xFF]
    return value ^ 0xFFFFFFFF


@functools.lru_cache(maxsize=None)
def _two_byte_crc_table() -> t.Sequence[int]:
    """Build the CRC-32C lookup table that processes two bytes per step."""
    return array.array(
        "L",
        (
            (_CRC_TABLE[byte] >> 8) ^ _CRC_TABLE[(_CRC_TABLE[byte] ^ next_byte) & 0xFF]
            for next_byte in range(256)
            for byte in range(256)
        ),
    )


def fast_crc32c(data: bytes, before: int) -> int:
    """Return the same checksum as ``crc32c`` in half the time. The first call has to build a larger lookup table."""
    pairs, value = _two_byte_crc_table(), before ^ 0xFFFFFFFF
    words = array.array("H", data[: len(data) & ~1])
    if sys.byteorder == "big":
        words.byteswap()
    for word in words:
        value = (value >> 16) ^ pairs[(value ^ word) & 0xFFFF]
    return crc32c(data[len(data) & ~1 :], value ^ 0xFFFFFFFF)


@functools.lru_cache(maxsize=None)
def _reverse_crc_table() -> t.Mapping[int, int]:
    """Map the highest byte of each value in the CRC-32C table, which is unique, to the index of that value."""
    return {value >> 24: index for index, value in enumerate(_CRC_TABLE)}


def is_whole_raft_snapshot(data: bytes) -> bool:
    """Return whether ``data`` is a completely written raft snapshot file, by verifying its checksum."""
    snapshot = decode_fields(data)
    return 2 in snapshot and fast_crc32c(bytes_field(snapshot, 2), 0) == as_integer(snapshot.get(1))
