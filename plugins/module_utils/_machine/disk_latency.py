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

from .._core.finding import LOG_WRITE
from .files import existing_directory

_WRITE = b"\0" * 2300
_SIZE = 22 << 20
_FEWEST = 100  # writes
_SHORTEST, _LONGEST = 0.5, 3.0  # seconds


class WriteTimes(t.NamedTuple):
    """How many ``writes`` were stored in ``directory``. 99 % of them took at most ``percentile`` seconds."""

    directory: str
    writes: int
    percentile: float


def time_writes(path: str) -> WriteTimes | None:
    """Store writes one after the other where ``path`` is or will be; ``None`` if that is not possible.

    The file has no name, so that nothing is left if the process is killed.
    """
    directory = existing_directory(path)
    times: list[float] = []
    try:
        with tempfile.TemporaryFile(dir=directory, buffering=0) as file:
            os.posix_fallocate(file.fileno(), 0, _SIZE)
            start = time.monotonic()
            while not _suffices(times, time.monotonic() - start):
                file.write(_WRITE)
                began = time.monotonic()
                os.fdatasync(file.fileno())
                times.append(time.monotonic() - began)
    except OSError:
        return None
    return WriteTimes(directory, len(times), sorted(times)[math.ceil(0.99 * len(times)) - 1])


def _suffices(times: t.Sequence[float], seconds: float) -> bool:
    """Whether these are enough writes to know if 1 % of them are slow: their number is not one that is likely then."""
    if len(times) * len(_WRITE) >= _SIZE or seconds >= _LONGEST:
        return True
    if len(times) < _FEWEST or seconds < _SHORTEST:
        return False
    slow, expected = sum(duration > LOG_WRITE for duration in times), len(times) / 100
    return not slow or abs(slow - expected) > 1.5 * math.sqrt(expected)
