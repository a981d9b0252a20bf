# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure whether a starting server gets closer to serving, and detect a server that cannot catch up.

etcd answers no request until it has read its data and caught up with the leader, so both are judged from outside.
"""

from __future__ import annotations

import collections
import contextlib
import os
import typing as t

from .._core.errors import DataError
from .._core.model import ObservedData, ObservedEndpoint
from .._core.settings.data_directories import DataDirectories
from .._machine.files import list_directory
from .._machine.progress import cpu_seconds, cpu_times, io_counters
from .wal import last_entry, read_records, segments
from .wal_record import STATE, as_integer, bytes_field, decode_fields

# A server reads its data once when it starts, and once more after it has received a snapshot. These allowances are far
# more than that needs. A server that exceeds them is assumed to be in a loop.
_BASE_CPU_SECONDS = 30.0
_CPU_SECONDS_PER_MEGABYTE = 2.0
_BASE_DISK_MEGABYTES = 100.0
_DISK_PASSES = 10.0
# Time in the run queue counts only up to this multiple of the CPU time, because on a busy machine even an idle server
# spends a lot of time in the queue.
_QUEUE_FACTOR = 3.0


class Usage(t.NamedTuple):
    """The resources that a process has used since it started. Network traffic is left out: it proves no progress."""

    cpu_seconds: float
    queued_seconds: float
    disk_bytes: int


def read_resource_usage(pid: int) -> Usage:
    """Read a process's CPU seconds, run queue seconds and bytes of disk I/O. Unreadable values are 0."""
    disk_bytes = 0
    with contextlib.suppress(OSError):
        counters = io_counters(pid)
        disk_bytes = counters["read_bytes"] + counters["write_bytes"]
    times = cpu_times(pid)
    with contextlib.suppress(OSError):  # the times of threads are missing on kernels without scheduler statistics
        times = times._replace(ran=cpu_seconds(pid))
    return Usage(times.ran, times.waited, disk_bytes)


def measure_progress(usage: Usage, stored_bytes: int, received_bytes: int) -> float:
    """Return a measure of a server's progress: the sum of CPU seconds, megabytes of disk I/O and megabytes received.

    CPU time and disk I/O are capped at what ``stored_bytes`` plus ``received_bytes`` can explain, so that a server in a
    loop stops making progress.

    The sizes are the results of ``stored_size`` and ``received_size``.
    """
    megabytes = (stored_bytes + received_bytes) / 1e6
    computed = usage.cpu_seconds + min(usage.queued_seconds, _QUEUE_FACTOR * usage.cpu_seconds)
    return (
        min(computed, _BASE_CPU_SECONDS + _CPU_SECONDS_PER_MEGABYTE * megabytes)
        + min(usage.disk_bytes / 1e6, _BASE_DISK_MEGABYTES + _DISK_PASSES * megabytes)
        + received_bytes / 1e6
    )


def stored_size(places: DataDirectories) -> int:
    """Return the size in bytes of the databases and the WAL, without the last WAL file, which is preallocated."""
    snap, wal_dir = places.directories
    databases = [os.path.join(snap, name) for name in list_directory(snap) if name.endswith("db")]
    complete = [os.path.join(wal_dir, name) for name in sorted(list_directory(wal_dir)) if name.endswith(".wal")][:-1]
    return _total_size([*databases, *complete])


def received_size(data_dir: str) -> int:
    """Return the bytes of a snapshot received from the leader so far: the size of all ``member/snap/tmp*`` files."""
    snap = DataDirectories.of(data_dir).snap
    return _total_size(os.path.join(snap, name) for name in list_directory(snap) if name.startswith("tmp"))


def _total_size(paths: t.Iterable[str]) -> int:
    """Return the total size of the files in bytes, ignoring files that no longer exist."""
    size = 0
    for path in paths:
        with contextlib.suppress(OSError):  # etcd renames and removes these files
            size += os.path.getsize(path)
    return size


def stuck_term(data: ObservedData) -> int:
    """Return the raft term that a server has learned from other members without storing any entry of it, or else 0.

    Every leader begins its term with an entry, and a server that ``failed_to_publish`` has had enough time to receive
    that entry, or the beginning of a snapshot.

    The result is 0 for a server without data or entries, such as a new member, because nothing in its WAL could
    contradict the leader.
    """
    if not data.initialised or received_size(data.path):
        return 0
    with contextlib.suppress(DataError, IndexError, OSError):
        state = decode_fields(
            bytes_field(collections.deque(read_records(segments(data.wal_path)[-1], STATE), maxlen=1)[0], 3)
        )
        term, vote = as_integer(state.get(1)), format(as_integer(state.get(2)), "x")
        if 0 < last_entry(data.wal_path)[0] < term and vote != data.member_id:
            return term
    return 0


def is_term_of_healthy_member(term: int, others: t.Iterable[ObservedEndpoint]) -> bool:
    """Return whether a healthy endpoint in ``others`` reports the raft term ``term``.

    ``term`` is the result of ``stuck_term``, so 0 always returns false.
    """
    return bool(term) and any(other.healthy and other.status and other.status.raft_term == term for other in others)


def rejection_text(term: int, data_dir: str) -> str:
    """Return the clause "it hears the leader of term N, but stores none…", with causes and a warning of lost writes."""
    return (
        f"it hears the leader of term {term}, but stores none of its entries. Either the leader cannot send a snapshot "
        "to its peer port, or its WAL contradicts the leader's because another member went back to an older state of "
        f"its disk. In that case THE CLUSTER HAS LOST ACKNOWLEDGED WRITES, and {data_dir} may have their only copy"
    )
