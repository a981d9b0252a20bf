# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds measured servers, and turns their findings into errors."""

from __future__ import annotations

import typing as t
from types import MappingProxyType

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.finding import (
    Metrics,
    ObservedPeer,
    ObservedPerformance,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedData,
    ObservedEndpoint,
    ObservedFiles,
    ObservedHost,
    ObservedProcess,
    ObservedService,
    ObservedSystem,
    Versions,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.findings import Server, diagnose_cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.hosts import diagnose_hosts

HOUR, DAY = 3600.0, 86400.0
NOW = 1_790_000_000.0
QUIET = {
    "process_start_time_seconds": NOW - 30 * DAY,
    "process_open_fds": 20.0,
    "process_max_fds": 65536.0,
    "etcd_server_proposals_committed_total": 5000.0,
    "etcd_server_proposals_applied_total": 5000.0,
    "etcd_debugging_mvcc_current_revision": 4000.0,
    "etcd_debugging_mvcc_compact_revision": -1.0,
    "etcd_debugging_mvcc_db_compaction_last": 0.0,
}


def server(name: str = "etcd1", metrics: t.Mapping[str, float] = MappingProxyType({}), *, version: str = "3.6.16",
           settings: dict[str, str] | None = None, before: t.Mapping[str, float] = MappingProxyType({}),
           shift: float = 0.0, peers: tuple[ObservedPeer, ...] = (), leader_changes: int = 0,
           memory: tuple[int, int] = (1, 8), ran: float = 0.5, waited: float = 0.0) -> Server:  # fmt: skip
    """Return a healthy, idle member, with the given changes."""
    values = {**QUIET, "etcd_server_is_leader": float(name == "etcd1"), **metrics}
    host = ObservedHost(
        nonce="",
        system=ObservedSystem("h", "192.0.2.1", (), "amd64", "Debian", "debian", "12", "systemd"),
        service=ObservedService("etcd", exists=True),
        files=ObservedFiles(),
        data=ObservedData("/d", "/w", "initialised", f"id-{name}"),
        process=ObservedProcess(7, "/e", settings or {}, 0.0),
        local=ObservedEndpoint("u", healthy=True, versions=Versions(version)),
    )
    return Server(name, host, ObservedPerformance(
        before=Metrics(NOW + shift, {**values, **before}), after=Metrics(NOW + shift + 2, values),
        peers=peers, leader_changes=leader_changes, memory_used=memory[0], memory_limit=memory[1],
        ran=ran, waited=waited,
    ))  # fmt: skip


def writes(series: str, *, fast: float, slow: float) -> dict[str, float]:
    """Return a histogram with ``fast`` writes of 1 ms to 2 ms, and ``slow`` writes of 32 ms to 64 ms."""
    name = f"etcd_disk_{series}_duration_seconds_bucket"
    counts = {"0.001": 0.0, "0.002": fast, "0.032": fast, "0.064": fast + slow, "+Inf": fast + slow}
    return {f'{name}{{le="{bound}"}}': count for bound, count in counts.items()}


def check(*servers: Server) -> None:
    hosts = [(member.name, member.host) for member in servers]
    for finding in (*diagnose_cluster("main", servers), *diagnose_hosts(hosts)):
        raise QuorumError(finding.reason, remedy=finding.remedy)
