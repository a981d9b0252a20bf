# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure how long a disk takes to sync writes like those of the WAL."""

from __future__ import annotations

import math
import os
import tempfile
import time
import typing as t

from .._core.finding import MAX_WAL_WRITE_SECONDS
from .files import nearest_existing_directory

_WRITE_BLOCK = b"\0" * 2300
_FILE_SIZE_BYTES = 22 << 20
_MIN_WRITES = 100  # writes
_MIN_DURATION_SECONDS, _MAX_DURATION_SECONDS = 0.5, 3.0  # seconds


class WriteTimes(t.NamedTuple):
    """The result of a disk measurement in ``directory``.

    ``writes`` is the number of synced writes, and ``percentile`` is the 99th percentile of their sync time in seconds.
    """

    directory: str
    writes: int
    percentile: float


def time_writes(path: str) -> WriteTimes | None:
    """Measure the fdatasync latency of small sequential writes in ``path``, or in its nearest existing parent.

    Return ``None`` if the test file cannot be written. The file has no name, so a killed process leaves nothing behind.

    The measurement preallocates 22 MiB and takes up to 3 s.
    """
    directory = nearest_existing_directory(path)
    times: list[float] = []
    try:
        with tempfile.TemporaryFile(dir=directory, buffering=0) as file:
            os.posix_fallocate(file.fileno(), 0, _FILE_SIZE_BYTES)
            start = time.monotonic()
            while not _has_enough_samples(times, time.monotonic() - start):
                file.write(_WRITE_BLOCK)
                began = time.monotonic()
                os.fdatasync(file.fileno())
                times.append(time.monotonic() - began)
    except OSError:
        return None
    return WriteTimes(directory, len(times), sorted(times)[math.ceil(0.99 * len(times)) - 1])


def _has_enough_samples(times: t.Sequence[float], seconds: float) -> bool:
    """Return whether the measurement can stop after these sync ``times`` and ``seconds`` of total duration."""
    if len(times) * len(_WRITE_BLOCK) >= _FILE_SIZE_BYTES or seconds >= _MAX_DURATION_SECONDS:
        return True
    if len(times) < _MIN_WRITES or seconds < _MIN_DURATION_SECONDS:
        return False
    slow, expected = sum(duration > MAX_WAL_WRITE_SECONDS for duration in times), len(times) / 100
    return not slow or abs(slow - expected) > 1.5 * math.sqrt(expected)
