# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Unreachable
from ansible_collections.quorum.etcd.plugins.module_utils._core.finding import ObservedPerformance
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedData,
    ObservedEndpoint,
    ObservedFiles,
    ObservedHost,
    ObservedProcess,
    ObservedService,
    ObservedSystem,
)
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.service import Service
from ansible_collections.quorum.etcd.plugins.module_utils._instance import performance as _performance
from ansible_collections.quorum.etcd.plugins.module_utils._instance.performance import MEASUREMENT_SECONDS, measure
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeMonotonicClock

NOW = 1_790_000_000.0
HOST = ObservedHost(
    nonce="",
    system=ObservedSystem("h", "192.0.2.1", (), "amd64", "Debian", "debian", "12", "systemd"),
    service=ObservedService("etcd", exists=True),
    files=ObservedFiles(),
    data=ObservedData("/d", "/w", "initialised", "1a"),
    process=ObservedProcess(1, "/e", {}, 0.0),
    local=ObservedEndpoint("u", healthy=True),
)
PAGE = """# HELP etcd_server_is_leader Whether or not this member is a leader. 1 if is, 0 otherwise.
# TYPE etcd_server_is_leader gauge
etcd_server_is_leader 1
etcd_disk_wal_fsync_duration_seconds_bucket{{le="0.001"}} 7
etcd_disk_wal_fsync_duration_seconds_sum 1.5e-05
etcd_server_leader_changes_seen_total {changes}
process_start_time_seconds {started}
"""
LOG = (
    '{"level":"info","msg":"raft.node: 1a elected leader 2a at term 7"}',
    '{"level":"info","msg":"raft.node: 1a changed leader from 2a to 1a at term 8"}',
    '{"level":"info","msg":"raft.node: 1a lost leader 1a at term 9"}',
)


class Server(FakeMonotonicClock):
    """A fake server that returns these metrics pages in order. It also acts as the service and the clock."""

    def __init__(self, *pages: str | Exception) -> None:
        super().__init__()
        self.pages = list(pages)
        self.since = 0.0

    def metrics(self) -> str:
        page = self.pages.pop(0)
        if isinstance(page, Exception):
            raise page
        return page

    def close(self) -> None:
        """Do nothing, because the fake client has no connection to close."""

    def log(self, *, since: float, lines: int = 20) -> tuple[str, ...]:
        self.since = since
        return LOG

    def time(self) -> float:
        return NOW + self.now


def measured(server: Server, host: ObservedHost = HOST) -> ObservedPerformance | None:
    client, service = t.cast("Client", server), t.cast("Service", server)
    with mock.patch.object(_performance, "time", server):
        return measure(host, lambda _url: client, service, str, mock.Mock())


@pytest.mark.parametrize(
    ("changes", "age", "expected", "reads_log"),
    [(1, 9000, 0, False), (0, 9000, 0, False), (6, 3000, 5, False), (4, 9000, 3, False), (9, 9000, 2, True)],
)
def test_leader_changes_of_the_last_hour_are_counted(
    changes: int, age: float, expected: int, *, reads_log: bool
) -> None:
    page = PAGE.format(changes=changes, started=NOW - age)
    server = Server(page, page)
    performance = measured(server)
    assert performance is not None
    assert performance.leader_changes == expected
    assert server.since == (NOW + MEASUREMENT_SECONDS - 3600 if reads_log else 0)
    assert performance.after.time - performance.before.time == MEASUREMENT_SECONDS
    assert performance.after.series == {
        "etcd_server_is_leader": 1,
        'etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"}': 7,
        "etcd_server_leader_changes_seen_total": changes,
        "process_start_time_seconds": NOW - age,
    }


def test_nothing_is_measured_of_a_server_that_does_not_serve_or_restarts() -> None:
    page = PAGE.format(changes=1, started=NOW)
    assert measured(Server(Unreachable("down"))) is None
    assert measured(Server(page, Unreachable("down"))) is None
    assert measured(Server(page, PAGE.format(changes=1, started=NOW + 1))) is None
    assert measured(Server("404 page not found", "404 page not found")) is None
    stopped = ObservedHost(HOST.nonce, HOST.system, HOST.service, HOST.files, HOST.data)
    assert measured(Server(), stopped) is None
