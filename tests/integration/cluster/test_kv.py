# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the transactions of the module ``kv`` against the limits and permissions of real servers."""

from __future__ import annotations

import concurrent.futures
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.keys import open_clients
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.keys.write import KeyRequest, Result, change_keys
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import PermissionDenied, Refused, Rejected
from ansible_collections.quorum.etcd.tests.integration.module_calls import run
from ansible_collections.quorum.etcd.tests.integration.support import Cluster
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import (
    ALL_VERSIONS,
    ETCD_3_6,
    NEWEST_VERSION,
    OLDEST_VERSION,
)

pytestmark = pytest.mark.modules

Clusters = t.Callable[..., Cluster]


def change(cluster: Cluster, transport: str, **options: t.Any) -> Result:
    with open_clients(cluster.endpoints, cluster.connection, transport) as clients:
        return change_keys(clients, KeyRequest(**options), check_mode=False)


@pytest.mark.parametrize(
    ("version", "transport"),
    [(version, "gateway" if version in (OLDEST_VERSION, NEWEST_VERSION) else "grpc") for version in ALL_VERSIONS],
)
def test_data_adapts_to_low_limits(clusters: Clusters, version: str, transport: str) -> None:
    cluster = clusters(version).bootstrap(1, ETCD_MAX_TXN_OPS="20", ETCD_MAX_REQUEST_BYTES="10000")
    data = {f"/k/{number}": "v" * 10 * number for number in range(150)}
    for size_in_bytes in (20_000, 3_000_000):  # etcd and its gRPC library have separate limits
        with pytest.raises(Rejected, match="/large"):
            change(cluster, transport, data={**data, "/large": "v" * size_in_bytes})
    assert cluster.client().get_prefix(b"").count == 0
    assert change(cluster, transport, data=data)["written"] == sorted(data)
    assert {entry.key.decode(): entry.value.decode() for entry in cluster.client().get_prefix(b"").entries} == data
    assert change(cluster, transport, data={**data, "/k/7": "new"})["written"] == ["/k/7"]


def test_data_is_atomic_up_to_the_documented_limits_and_needs_only_its_own_keys(clusters: Clusters) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(1)
    app = {"name": "app", "password": "secret", "readwrite": ["/a/*", "/z"]}
    assert run("auth", *cluster.endpoints, state="enabled", password="secret", users=[app])["changed"]
    cluster.connection = Connection(user="app", password="secret")
    data = dict.fromkeys([*(f"/a/{number}" for number in range(127)), "/z"], "v" * 7800)
    with pytest.raises(PermissionDenied):
        change(cluster, "gateway", data={**data, "/forbidden": "v"})
    revision = cluster.client().get_prefix(b"/a/").revision
    assert len(change(cluster, "gateway", data=data)["written"]) == 128
    assert cluster.client().get_prefix(b"/a/").revision == revision + 1


@pytest.mark.parametrize("transport", ["gateway", "grpc"])
def test_only_one_of_several_competing_clients_wins(clusters: Clusters, transport: str) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(1)

    def wins(options: Result) -> bool:
        try:
            return bool(change(cluster, transport, key="k", **options)["changed"])
        except Refused:
            return False

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        assert sum(pool.map(wins, [{"value": 1, "force": False}] * 8)) == 1
        assert sum(pool.map(wins, [{"value": 2, "cas": 2}] * 8)) == 1
        assert sum(pool.map(wins, [{"state": "absent", "cas": 3}] * 8)) == 1
    assert cluster.client().get(b"k") is None
