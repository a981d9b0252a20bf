# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records of etcd's write-ahead log.

A log is a sequence of frames: a length of eight bytes, little-endian, and a protobuf record with type, checksum and
data. The lower 56 bits of the length are the size of the record. If the top bit is set, bits 56 to 58 are the number of
padding bytes after it. A length of zero marks the end. Checksums (CRC-32C) continue that of the record before.

The program that archives logs on hosts imports this, so it only needs the standard library.
"""

from __future__ import annotations

import array
import functools
import sys
import typing as t

METADATA, ENTRY, STATE, CHECKSUM, SNAPSHOT = 1, 2, 3, 4, 5

Fields = t.Dict[int, t.Union[int, bytes]]


def sizes_of(length: int) -> tuple[int, int]:
    """Of a record and its padding, from the length of its frame."""
    return length & ((1 << 56) - 1), (length >> 56) & 7 if length >> 63 else 0


def frame(kind: int, data: bytes, before: int) -> bytes:
    """A record after one whose checksum is ``before``. One of the type ``CHECKSUM`` has that itself, and no data."""
    checksum = before if kind == CHECKSUM else crc32c(data, before)
    record = encoded({1: kind, 2: checksum, 3: data} if data else {1: kind, 2: checksum})
    padding = -len(record) % 8
    length = len(record) | ((0x80 | padding) << 56 if padding else 0)
    return length.to_bytes(8, "little") + record + bytes(padding)


def encoded(message: t.Mapping[int, int | bytes]) -> bytes:
    """A protobuf message, from its varints and byte strings by field number."""
    parts = []
    for field, value in message.items():
        if isinstance(value, int):
            parts.append(_varint_of(field << 3) + _varint_of(value))
        else:
            parts.append(_varint_of(field << 3 | 2) + _varint_of(len(value)) + value)
    return b"".join(parts)


def bridge(before: int, after: int) -> bytes:
    """A record without a meaning that takes the checksum from ``before`` to ``after``.

    So parts of a log fit together although there was something else between them. It is an entry without an index,
    which etcd skips, and its last four bytes are chosen.
    """
    text = encoded({1: 0, 2: 0, 3: 0, 4: bytes(4)})[:-4]
    state = after ^ 0xFFFFFFFF
    for _byte in range(4):
        index = _reverse()[state >> 24]
        state = ((state ^ _CRC[index]) << 8 & 0xFFFFFFFF) | index
    chosen = state ^ crc32c(text, before) ^ 0xFFFFFFFF
    return frame(ENTRY, text + chosen.to_bytes(4, "little"), before)


def fields(data: bytes) -> Fields:
    """The varints and byte strings of a protobuf message by field number. The last one may be truncated."""
    return dict(parts(data))


def parts(data: bytes) -> t.Iterator[tuple[int, int | bytes]]:
    """The same in their order: fields can be repeated."""
    at, end = 0, len(data)
    while at < end:
        tag, at = (data[at], at + 1) if data[at] < 0x80 else _varint(data, at)
        kind = tag & 7
        if kind in (0, 2):
            # Most numbers have one byte, and a long log has millions of them.
            value, at = (data[at], at + 1) if at < end and data[at] < 0x80 else _varint(data, at)
            if kind == 0:
                yield tag >> 3, value
            else:
                yield tag >> 3, data[at : at + value]
                at += value
        else:
            at += {1: 8, 5: 4}.get(kind, end)


def _varint(data: bytes, at: int) -> tuple[int, int]:
    value = shift = 0
    for byte in data[at : at + 10]:
        at += 1
        value |= (byte & 0x7F) << shift
        shift += 7
        if byte < 0x80:
            break
    return value & ((1 << 64) - 1), at


def number(value: int | bytes | None) -> int:
    return value if isinstance(value, int) else 0


def message(values: Fields, field: int) -> bytes:
    """A byte string, or a message within another one; empty if there is none."""
    value = values.get(field, b"")
    return value if isinstance(value, bytes) else b""


def _varint_of(value: int) -> bytes:
    written = bytearray()
    while value > 0x7F:
        written.append(value & 0x7F | 0x80)
        value >>= 7
    return bytes([*written, value])


def _table() -> t.Iterator[int]:
    for byte in range(256):
        value = byte
        for _bit in range(8):
            value = (value >> 1) ^ (0x82F63B78 if value & 1 else 0)
        yield value


_CRC = tuple(_table())


def crc32c(data: bytes, before: int) -> int:
    """CRC-32C, continued from ``before``."""
    value = before ^ 0xFFFFFFFF
    for byte in data:
        value = (value >> 8) ^ _CRC[(value ^ byte) & 0xFF]
    return value ^ 0xFFFFFFFF


@functools.lru_cache(maxsize=None)
def _pairs() -> t.Sequence[int]:
    """The table for two bytes at a time."""
    return array.array(
        "L",
        ((_CRC[byte] >> 8) ^ _CRC[(_CRC[byte] ^ next_byte) & 0xFF] for next_byte in range(256) for byte in range(256)),
    )


def long_crc32c(data: bytes, before: int) -> int:
    """``crc32c`` in half the time, after a moment to make the table."""
    pairs, value = _pairs(), before ^ 0xFFFFFFFF
    words = array.array("H", data[: len(data) & ~1])
    if sys.byteorder == "big":
        words.byteswap()
    for word in words:
        value = (value >> 16) ^ pairs[(value ^ word) & 0xFFFF]
    return crc32c(data[len(data) & ~1 :], value ^ 0xFFFFFFFF)


@functools.lru_cache(maxsize=None)
def _reverse() -> t.Mapping[int, int]:
    """Places in the table by the highest byte, which differs for each."""
    return {value >> 24: index for index, value in enumerate(_CRC)}
