# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the thresholds of the findings about performance, and the types of their measurements.

The texts of all findings are in ``plugin_utils/_planner/findings.yml``. This module does no I/O.
"""

from __future__ import annotations

import dataclasses
import typing as t

# The thresholds come from https://etcd.io/docs/v3.6/faq and https://etcd.io/docs/v3.6/tuning. The clock difference is
# the value at which etcd itself logs a warning. The alerts and the dashboard in playbooks/files use the same values.
MAX_WAL_WRITE_SECONDS = 0.01  # for the 99th percentile of WAL writes
MAX_COMMIT_SECONDS = 0.025  # for the 99th percentile of database commits
MAX_ROUND_TRIP_SECONDS = 0.1  # the default of heartbeat-interval
LEADER_CHANGES_PER_HOUR = 3
MAX_LAG_ENTRIES = 100  # raft entries behind an earlier reading of the leader
MAX_CLOCK_DIFFERENCE_SECONDS = 1.0
MAX_HISTORY_REVISIONS = 100_000
MAX_OPEN_FILES_SHARE = 0.8  # fraction of the limit
MAX_MEMORY_SHARE = 0.9  # fraction of the limit
MAX_CPU_WAIT_SHARE = 0.5  # fraction of etcd's runnable time that it spends waiting for a CPU

_IGNORED_CPU_WAIT_SECONDS = 0.1  # a wait for a CPU up to this long is always acceptable
# Write latencies include the time spent waiting for a CPU, so their limits rise by this factor if CPUs are busy.
_CPU_STARVATION_FACTOR = 5


def cpu_wait_share(ran: float, waited: float) -> float:
    """Return the fraction of its runnable time that a process has spent waiting for a CPU.

    ``ran`` and ``waited`` are in seconds.
    """
    return waited / (waited + ran) if waited > _IGNORED_CPU_WAIT_SECONDS else 0.0


def write_latency_limit(limit: float, share: float) -> float:
    """Return the latency limit for disk writes: ``limit``, times five if ``share`` exceeds ``MAX_CPU_WAIT_SHARE``.

    :param share: the fraction of its runnable time that the process has spent waiting for a CPU.
    """
    return limit * (_CPU_STARVATION_FACTOR if share > MAX_CPU_WAIT_SHARE else 1)


def slow_writes_text(count: float, writes: str, seconds: float, limit: float) -> str:
    """Return a clause such as ``99 % of 200 WAL writes took up to 30 ms, and etcd needs less than 10 ms``.

    ``writes`` names the kind of writes, ``seconds`` is their 99th percentile, and ``limit`` is in seconds too.
    """
    share = "99 % of " if count >= 100 else ""
    return (
        f"{share}{count:,.0f} {writes} took up to {format_milliseconds(seconds)}, and etcd needs less than "
        f"{format_milliseconds(limit)}"
    )


def format_milliseconds(seconds: float) -> str:
    """Format a number of seconds as whole milliseconds, such as ``25 ms``."""
    return f"{1000 * seconds:,.0f} ms"


@dataclasses.dataclass(frozen=True)
class Metrics:
    """A sample of a server's metrics.

    ``series`` has the values by name, such as ``process_open_fds``. ``time`` is the Unix time on the server's host.
    """

    time: float
    series: t.Dict[str, float]


@dataclasses.dataclass(frozen=True)
class ObservedPeer:
    """The measurements from one member to a peer.

    ``round_trip`` is the round-trip time, and ``ahead`` is how far the peer's clock is ahead. Both are in seconds.
    """

    id: str
    round_trip: float
    ahead: float


@dataclasses.dataclass(frozen=True)
class ObservedPerformance:
    """The metrics of a server at the start and the end of a short interval.

    :param leader_changes: how often the leader has changed in the last hour.
    :param memory_used: bytes in use on the machine, or in a cgroup of the server if that cgroup is closer to its limit.
    :param memory_limit: the limit that applies to ``memory_used``.
    :param ran: the seconds that the server's threads have run during the interval.
    :param waited: the seconds that the server's threads have waited for a CPU during the interval.
    """

    before: Metrics
    after: Metrics
    peers: t.Tuple[ObservedPeer, ...] = ()
    leader_changes: int = 0
    memory_used: int = 0
    memory_limit: int = 0
    ran: float = 0.0
    waited: float = 0.0
