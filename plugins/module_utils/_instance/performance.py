# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How well a running server performs, measured without any load on it."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import re
import time
import typing as t

from .._client.client import Client, connect
from .._client.gateway import GatewayTransport
from .._client.transport import Connection
from .._core.duration import time_of
from .._core.errors import ClientError, InvalidInput, QuorumError, Unauthenticated
from .._core.finding import LEADER_CHANGES, Metrics, ObservedPeer, ObservedPerformance
from .._core.model import Member, ObservedHost
from .._deployment.service import Service
from .._machine.files import read_text
from .._machine.progress import processor_times
from .._machine.waiting import in_parallel
from .tls.peer_connection import peer_connection

# --- The memory that a process may still use ---

_MACHINE = re.compile(r"^Mem(Total|Available): +(\d+) kB$", re.MULTILINE)
_ZFS_CACHE = re.compile(r"^(size|c_min) +\d+ +(\d+)$", re.MULTILINE)


class Usage(t.NamedTuple):
    """Bytes in use, without what the kernel can free at once."""

    used: int
    limit: int


class _Hierarchy(t.NamedTuple):
    """Where a version of control groups has its figures."""

    root: str
    limits: tuple[str, ...]
    usage: str
    cache: str


# By the controllers in /proc/PID/cgroup: version 2, and version 1.
_HIERARCHIES = {
    "": _Hierarchy(
        "sys/fs/cgroup",
        ("memory.max", "memory.high"),  # above the second, the kernel slows the processes down
        "memory.current",
        "(?:(?:in)?active_file|slab_reclaimable)",
    ),
    "memory": _Hierarchy(
        "sys/fs/cgroup/memory", ("memory.limit_in_bytes",), "memory.usage_in_bytes", "total_(?:in)?active_file"
    ),
}


def memory_usage(pid: int, root: str = "/") -> Usage:
    """The usage of the machine, or of a control group of the process that is closer to its limit."""
    return max([_machine(root), *_groups(pid, root)], key=lambda usage: usage.used / max(usage.limit, 1))


def _machine(root: str) -> Usage:
    sizes = {name: 1024 * int(size) for name, size in _MACHINE.findall(_read(root, "proc/meminfo"))}
    total = sizes.get("Total", 0)
    return Usage(total - sizes.get("Available", total) - _zfs_cache(root), total)


def _zfs_cache(root: str) -> int:
    """What ZFS gives back when programs need it. The kernel does not count it as available."""
    sizes = {name: int(size) for name, size in _ZFS_CACHE.findall(_read(root, "proc/spl/kstat/zfs/arcstats"))}
    return max(sizes.get("size", 0) - sizes.get("c_min", 0), 0)


def _groups(pid: int, root: str) -> t.Iterator[Usage]:
    for line in _read(root, f"proc/{pid}/cgroup").splitlines():
        _number, controllers, group = line.split(":", 2)
        hierarchy = _HIERARCHIES.get(controllers)
        while hierarchy is not None and group.strip("/"):
            usage = _group(os.path.join(root, hierarchy.root, group.strip("/")), hierarchy)
            if usage is not None:
                yield usage
            group = os.path.dirname(group)


def _group(directory: str, hierarchy: _Hierarchy) -> Usage | None:
    """The usage of a control group; ``None`` if it has no limit. etcd maps its database, which may fill the cache."""
    limits = [int(limit) for name in hierarchy.limits for limit in _read(directory, name).split() if limit.isdigit()]
    usage = _read(directory, hierarchy.usage)
    cached = re.findall(rf"^{hierarchy.cache} (\d+)$", _read(directory, "memory.stat"), re.MULTILINE)
    if not limits or not usage:
        return None
    return Usage(int(usage) - sum(map(int, cached)), min(limits))


def _read(directory: str, name: str) -> str:
    return read_text(os.path.join(directory, name))


# --- Connect to a server's peers as it does: are certificates accepted, and how long does it take? ---

TIMEOUT = 1.5
_PROBE = "/raft/probing"
_REQUESTS = 3


def untrusted(
    peers: t.Iterable[Member], environment: t.Mapping[str, str], on_host: t.Callable[[str], str]
) -> dict[str, str]:
    """The reasons why a server with this environment could not connect to its peers, by the names of the members.

    Ignores members that do not answer. Returns nothing if the server has no TLS between peers, or has its files only in
    its container.

    :param on_host: converts a path of the server to one on this host.
    """
    urls = {url: peer.label for peer in peers for url in peer.peer_urls if url.startswith("https:")}
    connection = _connection(environment, on_host)
    if not urls or connection is None:
        return {}
    answers = in_parallel(lambda url: _refusal(url, connection), urls)
    return {name: answer for name, answer in zip(urls.values(), answers) if answer}


def _refusal(url: str, connection: Connection) -> str:
    try:
        with contextlib.closing(connect(url, connection, transport="gateway")) as client:
            client.versions()
    except (InvalidInput, Unauthenticated) as error:
        return error.message
    except ClientError:
        pass
    return ""


def _connection(environment: t.Mapping[str, str], on_host: t.Callable[[str], str]) -> Connection | None:
    """The server's TLS files for peers; ``None`` if they are not all on this host."""
    connection = peer_connection(environment, on_host)
    paths = (connection.ca_path, connection.client_cert, connection.client_key)
    if not all(path and os.path.exists(path) for path in paths):
        return None
    return dataclasses.replace(connection, timeout=TIMEOUT)


def probe(
    peers: t.Sequence[Member], environment: t.Mapping[str, str], on_host: t.Callable[[str], str]
) -> tuple[ObservedPeer, ...]:
    """Time requests to the page that etcd itself uses to watch its peers. Ignores members that do not answer."""
    secure = _connection(environment, on_host)
    answers = in_parallel(lambda peer: _probe_peer(peer, secure), peers)
    return tuple(answer for answer in answers if answer is not None)


def _probe_peer(peer: Member, secure: Connection | None) -> ObservedPeer | None:
    url = next(iter(peer.peer_urls), "")
    connection = secure if url.startswith("https:") else Connection(timeout=TIMEOUT)
    if connection is None:
        return None
    try:
        with contextlib.closing(GatewayTransport(url, connection)) as transport:
            transport.get(_PROBE)  # connects
            answers = sorted(_time_request(transport) for _number in range(_REQUESTS))
    except (ClientError, InvalidInput):
        return None
    round_trip, ahead = answers[_REQUESTS // 2]
    return ObservedPeer(peer.id, round_trip, ahead)


def _time_request(transport: GatewayTransport) -> tuple[float, float]:
    """The seconds that a request takes, and how far the clock of the server is ahead."""
    sent, began = time.time(), time.monotonic()
    text = transport.get(_PROBE)[1]
    round_trip = time.monotonic() - began
    middle = sent + round_trip / 2
    return round_trip, (time_of(text, "Now") or middle) - middle


# --- Measure how well a running server performs, without any load on it ---

WINDOW = 2.0  # seconds

_SERIES = re.compile(
    r"^((?:etcd_disk_(?:wal_fsync|backend_commit)_duration_seconds_bucket"
    r"|etcd_server_(?:is_leader|is_learner|leader_changes_seen_total|proposals_(?:applied|committed)_total)"
    r"|etcd_debugging_mvcc_(?:current_revision|compact_revision|db_compaction_last)"
    r"|process_(?:open_fds|max_fds|start_time_seconds))(?:{.*})?) (\S+)$",
    re.MULTILINE,
)
_STARTED = "process_start_time_seconds"
_LEADER_CHANGE = re.compile(r"raft\.node: \w+ (?:elected|changed) leader")
_HOUR = 3600
_LOG_LINES = 20_000


def measure(
    observed: ObservedHost,
    connect: t.Callable[[str], Client],
    service: Service,
    on_host: t.Callable[[str], str],
) -> ObservedPerformance | None:
    """Read a server's metrics twice, and probe its peers in between. ``None`` if it does not serve any.

    Histograms and counters are totals since the server started, so only their difference is about now.

    :param on_host: converts a path of the server to one on this host.
    """
    process, local = observed.process, observed.local
    if process is None or local is None:
        return None
    own_id = local.status.member_id if local.status is not None else observed.data.member_id
    peers = [member for member in local.members or () if member.id != own_id]
    try:
        with contextlib.closing(connect(local.endpoint)) as client:
            before, earlier = _metrics(client), processor_times(process.pid)
            end = time.monotonic() + WINDOW
            answers = probe(peers, process.environment, on_host)
            time.sleep(max(end - time.monotonic(), 0))
            times = processor_times(process.pid).since(earlier)
            after = _metrics(client)
    except QuorumError:
        return None
    if not after.series or before.series.get(_STARTED) != after.series.get(_STARTED):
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
    text = client.metrics()
    return Metrics(time.time(), {series: float(value) for series, value in _SERIES.findall(text)})


def _leader_changes(metrics: Metrics, service: Service) -> int:
    """How often the leader has changed in the last hour. The log is only read if there were enough changes ever."""
    ever = int(metrics.series.get("etcd_server_leader_changes_seen_total", 0)) - 1  # the first is no change
    if ever <= LEADER_CHANGES or metrics.time - metrics.series[_STARTED] <= _HOUR:
        return max(ever, 0)
    lines = service.log(since=metrics.time - _HOUR, lines=_LOG_LINES)
    return sum(_LEADER_CHANGE.search(line) is not None for line in lines)
