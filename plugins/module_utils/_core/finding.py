# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Findings: what makes a cluster slow or will stop it. Their measurements, limits and words. Pure."""

from __future__ import annotations

import dataclasses
import typing as t

# From https://etcd.io/docs/v3.6/faq and https://etcd.io/docs/v3.6/tuning; of clocks, etcd itself warns in its log.
# The alerts and the dashboard in playbooks/files have the same ones.
LOG_WRITE = 0.01  # seconds for 99 % of the writes to the log
DATABASE_COMMIT = 0.025  # seconds for 99 % of the commits to the database
ROUND_TRIP = 0.1  # seconds, the default of heartbeat-interval
LEADER_CHANGES = 3  # in an hour
LAG = 100  # raft entries that the leader had earlier
CLOCK_DIFFERENCE = 1.0  # seconds
HISTORY = 100_000  # revisions
OPEN_FILES = 0.8  # of the limit
MEMORY = 0.9  # of the limit
WAITING = 0.5  # of the time in which etcd needs a processor

_SHORT = 0.1  # seconds that a process may wait for processors in any case
_STARVED = 5  # times as long may writes take while a process waits for processors, which is in their times


class Kind(t.NamedTuple):
    """What is wrong, to be read after the name of a member or cluster, and what to do."""

    problem: str
    remedy: str


KINDS = {
    "data-in-volume": Kind(
        "a container engine could delete the data",
        "Set etcd_data_dir to a directory outside its volumes, such as /var/lib/etcd, and run quorum.etcd.site.",
    ),
    "open-files-high": Kind(
        "the limit of open files is close",
        "Let the clients with the most connections close some, or raise the limit of the service.",
    ),
    "memory-high": Kind("memory is almost used up", "Give it more memory, or move other programs to other machines."),
    "processors-busy": Kind(
        "the processors are busy", "Give it more processors, or move other programs to other machines."
    ),
    "package-scripts": Kind(
        "a package could stop the server, or delete its data or program",
        "Run quorum.etcd.site, which prevents that. If the package is still named, read the guide on adoption.",
    ),
    "disk-slow": Kind("the disk is slow", "Give etcd a faster disk, or one of its own."),
    "network-slow": Kind(
        "the network between members is slow",
        "Set heartbeat-interval to more than the round trip, and election-timeout to ten times as much.",
    ),
    "leader-unstable": Kind(
        "the leader often changes",
        "Look for a slow disk or network, and for busy processors on its machine. A change counts for an hour.",
    ),
    "member-lags": Kind(
        "the member lags behind the leader", "Give it the same disk, network and processors as the others."
    ),
    "clock-differs": Kind("the clock differs", "Synchronize the clocks of all members, for example with chrony."),
    "history-kept": Kind("the history is not compacted", "Set auto-compaction-retention, for example to 1h."),
    "versions-differ": Kind("members have different versions", "Run quorum.etcd.site for all members."),
    "settings-differ": Kind(
        "members have different settings", "Use the same etcd_settings for all members, and run quorum.etcd.site."
    ),
}


@dataclasses.dataclass(frozen=True)
class Finding:
    """Something that makes a cluster slow, or will stop it. ``code`` is stable and documented; ``subject`` is a member
    or a cluster.
    """

    code: str
    subject: str
    reason: str
    remedy: str

    def __str__(self) -> str:
        return f"{self.subject}: {self.reason}. {self.remedy} [{self.code}]"


def finding(code: str, subject: str, evidence: str) -> Finding:
    """A finding of a known kind."""
    kind = KINDS[code]
    return Finding(code, subject, f"{kind.problem}: {evidence}", kind.remedy)


def waiting_share(ran: float, waited: float) -> float:
    """The part of the time in which a process needs a processor and has to wait for one."""
    return waited / (waited + ran) if waited > _SHORT else 0.0


def longest_write(limit: float, share: float) -> float:
    """The limit for writes of a process that waits for processors in such a part of the time."""
    return limit * (_STARVED if share > WAITING else 1)


def slow_writes(count: float, writes: str, seconds: float, limit: float) -> str:
    """The evidence of a slow disk. ``seconds`` is the 99th percentile."""
    share = "99 % of " if count >= 100 else ""
    return (
        f"{share}{count:,.0f} {writes} took up to {milliseconds(seconds)}, and etcd needs less than "
        f"{milliseconds(limit)}"
    )


def milliseconds(seconds: float) -> str:
    """A short time as text."""
    return f"{1000 * seconds:,.0f} ms"


@dataclasses.dataclass(frozen=True)
class Metrics:
    """A server's metrics: the values of ``series`` such as ``process_open_fds``. ``time`` is the host's (epoch)."""

    time: float
    series: t.Dict[str, float]


@dataclasses.dataclass(frozen=True)
class ObservedPeer:
    """A member as another one reaches it: the time of a round trip, and how far its clock is ahead, in seconds."""

    id: str
    round_trip: float
    ahead: float


@dataclasses.dataclass(frozen=True)
class ObservedPerformance:
    """The metrics of a server at the start and the end of a short time.

    ``leader_changes`` is how often the leader has changed in the last hour. ``memory_used`` and ``memory_limit`` are
    those of the machine, or of a control group of the server that is closer to its limit. Between the metrics, the
    threads of the server ``ran`` for so many seconds, and ``waited`` for a processor.
    """

    before: Metrics
    after: Metrics
    peers: t.Tuple[ObservedPeer, ...] = ()
    leader_changes: int = 0
    memory_used: int = 0
    memory_limit: int = 0
    ran: float = 0.0
    waited: float = 0.0
