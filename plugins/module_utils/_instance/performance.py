# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure the performance of a running server and test its peer connections, without putting load on it."""

from __future__ import annotations

import contextlib
import http.client
import re
import time
import typing as t

from .._client.client import Client
from .._client.peers.probe import Probe
from .._core.address import url_host
from .._core.duration import HOUR_SECONDS, find_json_time
from .._core.errors import QuorumError
from .._core.finding import LEADER_CHANGES_PER_HOUR, Metrics, ObservedPeer, ObservedPerformance
from .._core.formats.log_messages import count_leader_changes
from .._core.model import Member, ObservedHost, RunCommand
from .._deployment.service import Service
from .._machine.memory import memory_usage
from .._machine.progress import cpu_times
from .._machine.waiting import map_in_parallel
from .peers.probe import probe_as_server

# --- The latency of connections to a server's peers ---

_PROBE_PATH = "/raft/probing"
_PROBE_REQUESTS = 3
_MAX_ANSWER_BYTES = 4096


def measure_peers(probe: Probe, peers: t.Sequence[Member]) -> tuple[ObservedPeer, ...]:
    """Measure the round-trip time and clock offset of all peers in parallel. Peers that do not answer are left out."""
    return tuple(filter(None, map_in_parallel(lambda peer: _measure_peer(probe, peer), peers)))


def _measure_peer(probe: Probe, peer: Member) -> ObservedPeer | None:
    """Return the median round-trip time to a peer's first URL, with the clock offset of the same request."""
    url = next(iter(peer.peer_urls), "")
    opened = probe.open(url)
    if opened is None:
        return None
    try:
        with opened, contextlib.closing(http.client.HTTPConnection(url_host(url), opened.getpeername()[1])) as session:
            session.sock = opened
            session.auto_open = 0  # a new connection would bypass the probe
            _time_request(session)  # the first answer may wait for the end of the handshake
            answers = sorted(_time_request(session) for _number in range(_PROBE_REQUESTS))
    except (OSError, http.client.HTTPException):
        return None
    round_trip, ahead = answers[_PROBE_REQUESTS // 2]
    return ObservedPeer(peer.id, round_trip, ahead)


def _time_request(session: http.client.HTTPConnection) -> tuple[float, float]:
    """Send a probe request. Return its round-trip time, and how far the peer's clock is ahead, both in seconds.

    The offset is 0 if the response has no time.
    """
    sent, began = time.time(), time.monotonic()
    session.request("GET", _PROBE_PATH)
    text = session.getresponse().read(_MAX_ANSWER_BYTES).decode(errors="replace")
    round_trip = time.monotonic() - began
    middle = sent + round_trip / 2
    return round_trip, (find_json_time(text, "Now") or middle) - middle


# --- Metrics ---

MEASUREMENT_SECONDS = 2.0  # the time between the two readings of the metrics

_SERIES = re.compile(
    r"^((?:etcd_disk_(?:wal_fsync|backend_commit)_duration_seconds_bucket"
    r"|etcd_server_(?:is_leader|is_learner|leader_changes_seen_total|proposals_(?:applied|committed)_total)"
    r"|etcd_debugging_mvcc_(?:current_revision|compact_revision|db_compaction_last)"
    r"|process_(?:open_fds|max_fds|start_time_seconds))(?:{.*})?) (\S+)$",
    re.MULTILINE,
)
_START_TIME_SERIES = "process_start_time_seconds"
_MAX_LOG_LINES = 20_000


def measure(
    observed: ObservedHost,
    connect: t.Callable[[str], Client],
    service: Service,
    on_host: t.Callable[[str], str],
    run: RunCommand,
) -> ObservedPerformance | None:
    """Read a server's metrics twice, probe its peers in between, and return the results with its CPU and memory usage.

    The result has both raw readings, ``before`` and ``after``, whose histograms and counters are totals since the
    server started. Return ``None`` if the server is not running, serves no metrics, restarts during the measurement, or
    fails a request.

    The measurement takes at least ``MEASUREMENT_SECONDS``.

    :param on_host: converts a path of the server to a path on this host.
    """
    process, local = observed.process, observed.local
    if process is None or local is None:
        return None
    own_id = local.status.member_id if local.status is not None else observed.data.member_id
    peers = [member for member in local.members or () if member.id != own_id]
    probe = probe_as_server(process, process.environment, on_host, run)
    try:
        with contextlib.closing(connect(local.endpoint)) as client:
            before, earlier = _metrics(client), cpu_times(process.pid)
            end = time.monotonic() + MEASUREMENT_SECONDS
            answers = measure_peers(probe, peers) if probe is not None else ()
            time.sleep(max(end - time.monotonic(), 0))
            times = cpu_times(process.pid).since(earlier)
            after = _metrics(client)
    except QuorumError:
        return None
    if not after.series or before.series.get(_START_TIME_SERIES) != after.series.get(_START_TIME_SERIES):
        return None
    memory = memory_usage(process.pid)
    return ObservedPerformance(
        before=before,
        after=after,
        peers=answers,
        leader_changes=_leader_changes(after, service),
        memory_used=memory.used,
        memory_limit=memory.limit,
        ran=times.ran,
        waited=times.waited,
    )


def _metrics(client: Client) -> Metrics:
    """Fetch the metric series that the findings need, and return them with the current time."""
    text = client.metrics()
    return Metrics(time.time(), {series: float(value) for series, value in _SERIES.findall(text)})


def _leader_changes(metrics: Metrics, service: Service) -> int:
    """Return the number of leader changes since the server started or, if there are many, only in the last hour."""
    ever = int(metrics.series.get("etcd_server_leader_changes_seen_total", 0)) - 1  # the first election is not a change
    if ever <= LEADER_CHANGES_PER_HOUR or metrics.time - metrics.series[_START_TIME_SERIES] <= HOUR_SECONDS:
        return max(ever, 0)
    lines = service.log(since=metrics.time - HOUR_SECONDS, lines=_MAX_LOG_LINES)
    return count_leader_changes(lines)
