# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Diagnose what slows a cluster down or threatens to stop it, from the metrics of its members and hosts."""

from __future__ import annotations

import collections
import dataclasses
import itertools
import math
import typing as t

from ....module_utils._core.duration import DAY_SECONDS, duration_text
from ....module_utils._core.errors import Problem
from ....module_utils._core.finding import (
    LEADER_CHANGES_PER_HOUR,
    MAX_CLOCK_DIFFERENCE_SECONDS,
    MAX_COMMIT_SECONDS,
    MAX_CPU_WAIT_SHARE,
    MAX_HISTORY_REVISIONS,
    MAX_LAG_ENTRIES,
    MAX_MEMORY_SHARE,
    MAX_OPEN_FILES_SHARE,
    MAX_WAL_WRITE_SECONDS,
    ObservedPeer,
    ObservedPerformance,
    cpu_wait_share,
    format_milliseconds,
    slow_writes_text,
    write_latency_limit,
)
from ....module_utils._core.model import ObservedHost, format_size
from ....module_utils._core.settings.environment import STANDS_BY
from ....module_utils._core.settings.numbers import parse_integer
from ..._desired.releases.etcd_releases import RECOMMENDED_RELEASES
from ..._desired.settings.settings import effective_value, environment_variable
from ..._planner.finding_kinds import finding

# --- Prometheus histograms ---

_QUANTILE = 0.99
_MIN_SLOW_EVENTS = 3


@dataclasses.dataclass(frozen=True)
class Histogram:
    """A cumulative Prometheus histogram of durations.

    ``counts[i]`` events took at most ``bounds[i]`` seconds. The bounds ascend, and the last bound is infinite.
    """

    bounds: tuple[float, ...] = (math.inf,)
    counts: tuple[float, ...] = (0.0,)

    @classmethod
    def read(cls, values: t.Mapping[str, float], name: str) -> Histogram:
        """Build the histogram ``name`` from a server's metrics, or an empty histogram if the metric is missing.

        :param values: the value of each series, by its name with labels, such as ``NAME_bucket{le="0.1"}``.
        """
        start, end = f'{name}_bucket{{le="', '"}'
        buckets = sorted(
            (float(series[len(start) : -len(end)]), count)
            for series, count in values.items()
            if series.startswith(start) and series.endswith(end)
        )
        return cls(*zip(*buckets)) if buckets else cls()

    def since(self, earlier: Histogram) -> Histogram:
        """Return a histogram of only the events that happened after an ``earlier`` reading of the same process."""
        return Histogram(self.bounds, tuple(now - before for now, before in zip(self.counts, earlier.counts)))

    @property
    def total(self) -> float:
        """The number of all events."""
        return self.counts[-1]

    @property
    def percentile(self) -> float:
        """The 99th percentile in seconds, estimated like Prometheus's ``histogram_quantile``."""
        return _interpolate(_QUANTILE * self.total, self.counts, self.bounds)

    def exceeds(self, limit: float) -> bool:
        """Return whether significantly more than 1 % of the events took longer than ``limit`` seconds.

        The number of slow events must be at least 3, and more than three standard deviations above 1 %. A single
        delayed event in a small sample therefore does not count.
        """
        slow = self.total - _interpolate(limit, self.bounds, self.counts)
        expected = (1 - _QUANTILE) * self.total
        return slow >= _MIN_SLOW_EVENTS and slow > expected + 3 * math.sqrt(expected)


def _interpolate(at: float, places: t.Iterable[float], values: t.Iterable[float]) -> float:
    """Interpolate linearly between the points (``places``, ``values``), and return the value for ``at``.

    The places ascend, and the line starts at (0, 0). If the next point is infinite, return the previous point's value.
    Return 0 if ``at`` is beyond the last place.
    """
    former, lower = 0.0, 0.0
    for place, value in zip(places, values):
        if place >= at and place > former:
            has_end = math.isfinite(place) and math.isfinite(value)
            return lower + (value - lower) * (at - former) / (place - former) if has_end else lower
        former, lower = place, value
    return 0.0


# --- Findings ---

_MIN_RECENT_WRITES = 100  # with fewer writes during the measurement, the writes since the server's start are used
_MIN_WRITES_SINCE_START = 1000  # the first writes after a start are slow on any disk
_WRITES = (
    ("writes to the WAL", "etcd_disk_wal_fsync_duration_seconds", MAX_WAL_WRITE_SECONDS),
    ("commits to the database", "etcd_disk_backend_commit_duration_seconds", MAX_COMMIT_SECONDS),
)
_OLDEST_VERSION = RECOMMENDED_RELEASES[0]._replace(patch=0)
_COMMITTED, APPLIED = "etcd_server_proposals_committed_total", "etcd_server_proposals_applied_total"

# Settings that members should have in common. All versions of etcd have them.
_COMMON_SETTINGS = (
    "heartbeat-interval",
    "election-timeout",
    "quota-backend-bytes",
    "max-request-bytes",
    "max-txn-ops",
    "auto-compaction-mode",
    "auto-compaction-retention",
)


class Server(t.NamedTuple):
    """A member whose performance was measured."""

    name: str
    host: ObservedHost
    performance: ObservedPerformance

    @property
    def id(self) -> str:
        """The ID of the server's member."""
        return self.host.member_id

    @property
    def version(self) -> str:
        """The etcd version that the server reports, or an empty string."""
        versions = self.host.local.versions if self.host.local is not None else None
        return versions.server if versions is not None else ""

    @property
    def age(self) -> float:
        """The seconds since the etcd process started, or since the epoch if the metrics lack the start time."""
        return self.performance.after.time - self.value("process_start_time_seconds")

    @property
    def cpu_wait_fraction(self) -> float:
        """The fraction of its runnable time that the process spent waiting for a CPU."""
        return cpu_wait_share(self.performance.ran, self.performance.waited)

    def value(self, series: str) -> float:
        """Return a metric's value at the end of the measurement, or 0 if the metric is missing."""
        return self.performance.after.series.get(series, 0.0)

    def setting(self, name: str) -> str:
        """Return a setting's effective value, normalized so that ``1h`` and ``60m`` are equal."""
        return effective_value(name, self.configured(name), self.host.version or _OLDEST_VERSION)

    def configured(self, name: str) -> str:
        """Return a setting exactly as it is configured on the server, or an empty string if it is not set."""
        return self.host.running.get(environment_variable(name), "")

    @property
    def stands_by(self) -> bool:
        """Whether the server's running environment has the marker of a standby member."""
        return STANDS_BY in self.host.running


def diagnose_cluster(cluster: str, servers: t.Sequence[Server]) -> tuple[Problem, ...]:
    """Run all checks on a cluster's measured servers, and return the findings in the order of the checks.

    :param cluster: the cluster's name, which is the subject of the findings that concern no single member.
    """
    if not servers:
        return ()
    own = [(code, server.name, check(server)) for code, check in _SERVER_CHECKS.items() for server in servers]
    evidence = itertools.chain(own, *(check(servers) for check in _CLUSTER_CHECKS))
    return tuple(finding(code, subject or cluster, reason) for code, subject, reason in evidence if reason)


# The code of a finding, the member (empty for the whole cluster), and the evidence.
_Evidence = t.Iterator[tuple[str, str, str]]


def _check_open_files(server: Server) -> str:
    """Describe the open files if they exceed ``MAX_OPEN_FILES_SHARE`` of the limit, or else return an empty string."""
    files, limit = server.value("process_open_fds"), server.value("process_max_fds")
    return (
        f"etcd has {files:,.0f} of {limit:,.0f} files and connections open"
        if files > MAX_OPEN_FILES_SHARE * limit > 0
        else ""
    )


def _check_memory(server: Server) -> str:
    """Describe the memory usage if it exceeds ``MAX_MEMORY_SHARE`` of the limit, or else return an empty string."""
    used, limit = server.performance.memory_used, server.performance.memory_limit
    return f"{format_size(used)} of {format_size(limit)} are in use" if used > MAX_MEMORY_SHARE * limit > 0 else ""


def _check_cpu_wait(server: Server) -> str:
    """Describe etcd's share of time waiting for a CPU if it exceeds ``MAX_CPU_WAIT_SHARE``, or else return ``""``."""
    return (
        f"etcd has to wait for a CPU {100 * server.cpu_wait_fraction:.0f} % of the time"
        if server.cpu_wait_fraction > MAX_CPU_WAIT_SHARE
        else ""
    )


def _check_disk(server: Server) -> str:
    """Describe slow WAL writes, or else slow database commits, or return an empty string if neither is slow."""
    reasons = (_check_write_latency(server, writes, series, limit) for writes, series, limit in _WRITES)
    return next(filter(None, reasons), "")


def _check_write_latency(server: Server, writes: str, series: str, limit: float) -> str:
    """Describe the latency in the histogram ``series`` if it exceeds the limit, or else return an empty string.

    :param writes: what the message calls these writes.
    :param limit: the acceptable 99th percentile in seconds. It is raised for a server that waits for a CPU.
    """
    before, after = server.performance.before, server.performance.after
    ever = Histogram.read(after.series, series)
    recent = ever.since(Histogram.read(before.series, series))
    longest = write_latency_limit(limit, server.cpu_wait_fraction)
    if recent.exceeds(longest):
        return slow_writes_text(recent.total, f"{writes} in {after.time - before.time:.0f} s", recent.percentile, limit)
    if (
        recent.total < _MIN_RECENT_WRITES
        and ever.total >= _MIN_WRITES_SINCE_START
        and server.age <= DAY_SECONDS
        and ever.exceeds(longest)
    ):
        return slow_writes_text(
            ever.total, f"{writes} since the start {duration_text(server.age)} ago", ever.percentile, limit
        )
    return ""


def _check_network(servers: t.Sequence[Server]) -> _Evidence:
    """Yield ``network-slow`` if the longest round trip between two members exceeds the heartbeat interval."""
    names = {server.id: server.name for server in servers}
    peers = [(peer.round_trip, server, peer) for server in servers for peer in server.performance.peers]
    if not peers:
        return
    round_trip, server, peer = max(peers, key=lambda trip: trip[0])
    heartbeat = (parse_integer(server.setting("heartbeat-interval")) or 0) / 1000
    if heartbeat and round_trip > heartbeat:
        way = f"from {server.name} to {names.get(peer.id, peer.id)} and back"
        yield (
            "network-slow",
            "",
            f"{way} takes {format_milliseconds(round_trip)}, heartbeat-interval is {format_milliseconds(heartbeat)}",
        )


def _check_leader_changes(servers: t.Sequence[Server]) -> _Evidence:
    """Yield ``leader-unstable`` if a server saw more than ``LEADER_CHANGES_PER_HOUR`` changes in the last hour."""
    changes = max(server.performance.leader_changes for server in servers)
    if changes > LEADER_CHANGES_PER_HOUR:
        yield "leader-unstable", "", f"{changes} times in the last hour"


def _check_lag(servers: t.Sequence[Server]) -> _Evidence:
    """Yield ``member-lags`` for each voter that lacks more than ``MAX_LAG_ENTRIES`` of the leader's earlier commits.

    The voter's applied index is compared with the leader's first sample, which must be at least a second older after a
    correction for the clocks. That avoids false findings in a busy cluster.
    """
    leader = next((server for server in servers if server.value("etcd_server_is_leader")), None)
    if leader is None:
        return
    earlier = leader.performance.before
    ahead = {leader.id: 0.0, **{peer.id: peer.ahead for peer in leader.performance.peers}}
    for server in servers:
        applied = server.value(APPLIED)  # 0 until it has applied an entry since its start
        if not applied or server.id not in ahead or server.value("etcd_server_is_learner"):
            continue
        seconds = server.performance.after.time - ahead[server.id] - earlier.time
        missing = earlier.series.get(_COMMITTED, 0.0) - applied
        if seconds >= 1 and missing > MAX_LAG_ENTRIES:
            yield (
                "member-lags",
                server.name,
                f"it lacks {missing:,.0f} entries that {leader.name} had {seconds:.0f} s before",
            )


def _check_clocks(servers: t.Sequence[Server]) -> _Evidence:
    """Yield ``clock-differs`` for each member whose clock is too far from the median clock.

    The difference must exceed ``MAX_CLOCK_DIFFERENCE_SECONDS`` plus the uncertainty of the measurement, which is half
    of the round trips.
    """
    viewer = max(servers, key=lambda server: len(server.performance.peers))
    names = {server.id: server.name for server in servers}
    clocks = [*viewer.performance.peers, ObservedPeer(viewer.id, 0.0, 0.0)]
    middle = sorted(clocks, key=lambda clock: clock.ahead)[(len(clocks) - 1) // 2]
    for clock in clocks:
        difference = clock.ahead - middle.ahead
        if abs(difference) - (clock.round_trip + middle.round_trip) / 2 > MAX_CLOCK_DIFFERENCE_SECONDS:
            direction = "ahead of" if difference > 0 else "behind"
            yield (
                "clock-differs",
                names.get(clock.id, clock.id),
                f"it is {duration_text(abs(difference))} {direction} the clock of {names.get(middle.id, middle.id)}",
            )


def _check_compaction(servers: t.Sequence[Server]) -> _Evidence:
    """Yield ``history-kept`` if auto-compaction is off, revisions have piled up, and nothing has compacted lately."""
    if any(has_auto_compaction(server.host) for server in servers):
        return
    server = max(servers, key=lambda candidate: candidate.age)
    compacted = max(server.value("etcd_debugging_mvcc_compact_revision"), 0)
    revisions = server.value("etcd_debugging_mvcc_current_revision") - compacted
    if revisions > MAX_HISTORY_REVISIONS and (not compacted or _compacted_long_ago(server)):
        yield "history-kept", "", f"it has {revisions:,.0f} revisions"


def has_auto_compaction(host: ObservedHost) -> bool:
    """Return whether a running server compacts the history by itself."""
    name = "auto-compaction-retention"
    return effective_value(name, host.running.get(environment_variable(name)), host.version or _OLDEST_VERSION) != "0s"


def _compacted_long_ago(server: Server) -> bool:
    """Return whether the last compaction is known to be more than a day ago.

    That is unknown before etcd 3.5, and for a server that started within the last day.
    """
    last = server.performance.after.series.get("etcd_debugging_mvcc_db_compaction_last")
    return last is not None and min(server.performance.after.time - last, server.age) > DAY_SECONDS


def _check_versions(servers: t.Sequence[Server]) -> _Evidence:
    """Yield ``versions-differ`` if the members run different etcd versions."""
    versions = {server.name: server.version for server in servers if server.version}
    differences = _differences(versions, versions)
    if differences:
        yield "versions-differ", "", differences


def _check_settings(servers: t.Sequence[Server]) -> _Evidence:
    """Yield ``settings-differ`` if members other than standby members differ in any of the ``_COMMON_SETTINGS``."""
    differences = []
    servers = [server for server in servers if not server.stands_by]  # standby members have no quota
    for name in _COMMON_SETTINGS:
        meanings = {server.name: server.setting(name) for server in servers}
        texts = {server.name: _format_setting(server, name) for server in servers}
        differences.append((name, _differences(texts, meanings)))
    if any(text for _name, text in differences):
        yield "settings-differ", "", "; ".join(f"{name} is {text}" for name, text in differences if text)


def _format_setting(server: Server, name: str) -> str:
    """Return a setting as it is configured, or else its default. A default of 0 stands for a limit built into etcd."""
    effective = server.setting(name)
    return server.configured(name) or ("the default" if effective == "0" else effective)


def _differences(texts: t.Mapping[str, str], meanings: t.Mapping[str, str]) -> str:
    """Describe which members have which value, such as "1h on a and b, 2h on c", or return ``""`` if all agree.

    :param texts: the value to show, by member name.
    :param meanings: the normalized value to compare, by member name.
    """
    members: dict[str, list[str]] = collections.defaultdict(list)
    for name, meaning in meanings.items():
        members[meaning].append(name)
    if len(members) < 2:
        return ""
    return ", ".join(f"{texts[names[0]]} on {' and '.join(names)}" for names in members.values())


# The checks of a single server, by finding code, and then the checks that compare servers.
_SERVER_CHECKS = {
    "open-files-high": _check_open_files,
    "memory-high": _check_memory,
    "processors-busy": _check_cpu_wait,
    "disk-slow": _check_disk,
}
_CLUSTER_CHECKS = (
    _check_network,
    _check_leader_changes,
    _check_lag,
    _check_clocks,
    _check_compaction,
    _check_versions,
    _check_settings,
)
