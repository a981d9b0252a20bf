# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules cluster_info and leader against real clusters, and the option cluster_id of several modules."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.integration.module_calls import Answer, run
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, free_port
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ALL_VERSIONS, ETCD_3_5, ETCD_3_6, versions_since

pytestmark = pytest.mark.modules


Clusters = t.Callable[..., Cluster]


@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_cluster_info_follows_leadership_transfers_and_a_dead_member(clusters: Clusters, version: str) -> None:
    cluster = clusters(version).bootstrap(3)
    first, *_others = cluster.endpoints

    observed = run("cluster_info", first, wait_for="complete", wait_timeout=10)
    assert (observed["quorum"], observed["healthy"], observed["complete"], observed["problems"]) == (
        True,
        True,
        True,
        [],
    )
    assert sorted(row["name"] for row in observed["members"]) == ["n1", "n2", "n3"]
    assert sorted(row["role"] for row in observed["members"]) == ["follower", "follower", "leader"]
    assert {row["version"] for row in observed["members"]} == {version}
    assert all(row["db_size"] > 0 and row["raft_index"] > 0 for row in observed["members"])

    previous = observed["leader"]["name"]
    target = min({"n1", "n2", "n3"} - {previous})
    assert run("leader", first, to=target, _ansible_check_mode=True)["changed"] is True
    moved = run("leader", first, to=target)
    assert (moved["changed"], moved["leader"]["name"], moved["previous"]["name"]) == (True, target, previous)
    assert run("leader", first, to=target)["changed"] is False
    assert cluster.leader().name == target
    moved = run("leader", first, away_from=target)
    assert moved["changed"] is True
    assert cluster.leader().name == moved["leader"]["name"] != target

    dead = cluster.servers[target]
    dead.kill()
    unused = f"http://127.0.0.1:{free_port()}"
    observed = run("cluster_info", unused, *cluster.endpoints)
    assert (observed["quorum"], observed["healthy"], observed["complete"]) == (True, True, False)
    assert {row["name"]: row["role"] for row in observed["members"]}[target] == "unreachable"
    assert len([problem for problem in observed["problems"] if dead.client_url in problem]) == 1
    assert observed["endpoints"][0]["healthy"] is False
    refused = run("leader", *cluster.endpoints, to=target, wait_timeout=0.5)
    assert refused["failed"] is True
    assert target in refused["msg"]


@pytest.mark.parametrize("version", versions_since(ETCD_3_5))
def test_cluster_info_reports_a_lost_quorum_and_an_endpoint_of_another_cluster(
    clusters: Clusters, version: str
) -> None:
    cluster = clusters(version).bootstrap(3)
    cluster.servers["n1"].kill()
    cluster.servers["n2"].kill()
    other = clusters(version).bootstrap(1)
    observed = run("cluster_info", *cluster.endpoints, wait_for="quorum", wait_timeout=5)
    assert observed["failed"] is True
    assert (observed["quorum"], observed["healthy"]) == (False, False)
    assert [row["role"] for row in sorted(observed["members"], key=lambda row: str(row["name"]))] == [
        "unreachable",
        "unreachable",
        "follower",
    ]
    cluster.servers["n1"].start()
    cluster.wait_healthy("n1", "n3")
    observed = run("cluster_info", cluster.servers["n1"].client_url, other.endpoints[0])
    assert (observed["quorum"], observed["healthy"]) == (True, False)
    other_id = other.client().status().cluster_id
    assert any(other_id in problem for problem in observed["problems"])


@pytest.mark.parametrize("transport", ["gateway", "grpc"])
def test_modules_do_not_change_a_cluster_with_another_id(clusters: Clusters, transport: str) -> None:
    ours, other = clusters(ETCD_3_6).bootstrap(1), clusters(ETCD_3_6).bootstrap(1)
    meant = {"cluster_id": ours.client("n1").status().cluster_id, "transport": transport}
    calls: dict[str, Answer] = {
        "member": {"peer_urls": [f"http://127.0.0.1:{free_port()}"], "wait_timeout": 0},
        "leader": {"away_from": "n1", "wait_timeout": 0},
        "kv": {"key": "k", "value": "v"},
        "discovery_token": {"size": 1},
    }
    for module, options in calls.items():
        refused = run(module, *other.endpoints, **meant, **options)
        assert refused.get("failed"), module
        assert other.client("n1").status().cluster_id in refused["msg"]
    assert len(other.client("n1").members()) == 1
    assert other.client("n1").get_prefix(b"").count == 0
    assert run("kv", *other.endpoints, *ours.endpoints, **meant, **calls["kv"])["changed"] is True
    assert other.client("n1").get(b"k") is None
    assert ours.client("n1").get(b"k") is not None
