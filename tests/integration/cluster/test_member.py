# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module member with servers that join, die and leave. The target ``member`` has the cases with one server."""

from __future__ import annotations

import re
import time
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.lock import Lock
from ansible_collections.quorum.etcd.tests.integration.module_calls import run
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, eventually, free_port
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_4, ETCD_3_5, ETCD_3_6, versions_since

pytestmark = pytest.mark.modules

VERSIONS = versions_since(ETCD_3_5)

Clusters = t.Callable[..., Cluster]


def start(cluster: Cluster, server: Server, *gone: Server) -> None:
    """Start a server that was added as a member. ``gone`` are the servers that are no longer in the member list."""
    initial = ",".join(f"{one.name}={one.peer_url}" for one in cluster.servers.values() if one not in gone)
    server.start(ETCD_INITIAL_CLUSTER=initial, ETCD_INITIAL_CLUSTER_STATE="existing")


def member_id(cluster: Cluster, server: Server) -> str:
    return cluster.client(server.name).status().member_id


@pytest.mark.parametrize("version", VERSIONS)
def test_a_learner_is_promoted_and_the_leader_is_removed(clusters: Clusters, version: str) -> None:
    cluster = clusters(version).bootstrap(1)
    first = cluster.servers["n1"]
    joining = cluster.add_server("n2")
    entry = {"peer_urls": [joining.peer_url]}

    added = run("member", first.client_url, **entry)
    assert (added["changed"], added["member"]["is_learner"], added["member"]["started"]) == (True, True, False)
    start(cluster, joining)
    promoted = run("member", first.client_url, name="n2", state="voter", transport="grpc")
    assert (promoted["changed"], promoted["member"]["is_learner"], promoted["member"]["name"]) == (True, False, "n2")
    assert run("member", first.client_url, **entry, state="voter")["changed"] is False
    # Repeat a play that adds a learner and then promotes it.
    assert run("member", first.client_url, **entry, state="learner")["changed"] is False
    refused = run("member", first.client_url, id=promoted["member"]["id"], state="learner", wait_timeout=30)
    assert (refused["failed"], "n2" in refused["msg"]) == (True, True)

    # etcd rejects membership changes for five seconds after a start or a change, so the module has to wait.
    third = cluster.add_server("n3")
    added = run("member", *cluster.endpoints[:2], peer_urls=[third.peer_url])
    assert added["changed"]
    assert run("member", first.client_url, id=added["member"]["id"], state="absent")["changed"]
    del cluster.servers["n3"]

    leader = cluster.leader()
    (stays,) = (server for server in cluster.servers.values() if server is not leader)
    gone = member_id(cluster, leader)
    kept = run("member", first.client_url, id=gone, state="absent", unless_healthy=True)
    assert leader.client_url in kept["msg"]
    assert "etcd_replace_members" in kept["remedy"]
    other = Lock("holder-of-the-lock", time.monotonic)
    assert not other.try_acquire([cluster.client()])
    busy = run("member", first.client_url, id=gone, state="absent", wait_timeout=1)
    assert "holder-of-the-lock" in busy["msg"]
    other.release()
    removed = run("member", first.client_url, name=leader.name, state="absent", transport="grpc")
    assert (removed["changed"], [one["name"] for one in removed["members"]]) == (True, [stays.name])
    assert leader.wait_for_exit() == 0


def test_a_member_that_never_connected_is_silent(clusters: Clusters) -> None:
    """The leader's metrics omit such a member, as they omit a dead member after the leader has restarted."""
    cluster = clusters(ETCD_3_6).bootstrap(1)
    added = run("member", *cluster.endpoints, peer_urls=[cluster.add_server("n2").peer_url], state="learner")
    assert cluster.client().silent_peers() == (added["member"]["id"],)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_dead_leader_is_replaced(clusters: Clusters, version: str) -> None:
    cluster = clusters(version).bootstrap(3)
    dead = cluster.leader()
    gone = member_id(cluster, dead)
    dead.kill()
    silent = eventually(lambda: cluster.client(cluster.leader().name).silent_peers(), why="the new leader misses it")
    assert silent == (gone,)
    survivor = member_id(cluster, cluster.leader())
    assert run("member", *cluster.endpoints, id=survivor, state="absent", unreachable_for=1)["failed"]
    removed = run("member", *cluster.endpoints, id=gone, state="absent", unreachable_for=1)
    assert removed["changed"]
    assert gone not in {one["id"] for one in removed["members"]}

    dead.wipe()
    added = run("member", *cluster.endpoints, peer_urls=[dead.peer_url])
    assert added["changed"]
    assert added["member"]["id"] != gone
    start(cluster, dead)
    assert run("member", *cluster.endpoints, peer_urls=[dead.peer_url], state="voter")["changed"]
    cluster.wait_healthy()


def test_a_leader_that_has_joined_tells_running_members_from_dead_members(clusters: Clusters) -> None:
    """The metrics of such a leader also count the connections from before the raft snapshot that it has received."""
    cluster = clusters(ETCD_3_6).bootstrap(2, ETCD_SNAPSHOT_COUNT="1", ETCD_SNAPSHOT_CATCHUP_ENTRIES="1")
    joining, dead = cluster.add_server("n3"), cluster.leader()
    gone = member_id(cluster, dead)
    run("member", dead.client_url, peer_urls=[joining.peer_url])
    start(cluster, joining)
    run("member", *cluster.endpoints, peer_urls=[joining.peer_url], state="voter")
    cluster.client(dead.name).move_leader(member_id(cluster, joining))
    assert cluster.client("n3").silent_peers() == ()

    dead.kill()
    assert eventually(cluster.client("n3").silent_peers, why="the leader misses the member") == (gone,)
    assert run("member", joining.client_url, id=gone, state="absent", unreachable_for=1)["changed"]


def test_changes_that_cost_quorum_are_refused(clusters: Clusters) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(3)
    ids = {name: member_id(cluster, server) for name, server in cluster.servers.items()}
    cluster.servers["n3"].kill()
    cluster.leader()  # if n3 was the leader, wait for the election
    refused = run("member", *cluster.endpoints, id=ids["n2"], state="absent", wait_timeout=2)
    assert re.search(r"\b1 of .*\b2\b", refused["msg"]), "one of two voters would be healthy"
    assert "n3 (unreachable)" in refused["remedy"]
    assert run("member", *cluster.endpoints, id=ids["n3"], state="absent")["changed"]
    cluster.servers["n2"].kill()
    refused = run("member", *cluster.endpoints, id=ids["n2"], state="absent", wait_timeout=2)
    assert refused["failed"]
    assert cluster.servers["n2"].client_url in refused["msg"]
    assert len(cluster.client().members(linearizable=False)) == 2


def test_a_dead_learner_gets_no_vote(clusters: Clusters) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(1)
    joining = cluster.add_server("n2")
    entry = {"peer_urls": [joining.peer_url]}
    run("member", cluster.servers["n1"].client_url, **entry)
    start(cluster, joining)
    cluster.wait_healthy()
    joining.kill()
    refused = run("member", *cluster.endpoints, **entry, state="voter", wait_timeout=2)
    assert joining.client_url in refused["msg"]
    joining.start()
    assert run("member", *cluster.endpoints, **entry, state="voter")["changed"]


def test_peer_urls_are_changed(clusters: Clusters) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(3)
    moving = cluster.servers["n2"]
    identity = member_id(cluster, moving)
    moving.peer_url = f"http://127.0.0.1:{free_port()}"
    moved = run("member", *cluster.endpoints, id=identity, peer_urls=[moving.peer_url], state="voter")
    assert (moved["changed"], moved["member"]["peer_urls"]) == (True, [moving.peer_url])
    moving.stop()
    moving.start(ETCD_LISTEN_PEER_URLS=moving.peer_url)
    cluster.wait_healthy()
    assert not run("member", *cluster.endpoints, id=identity, peer_urls=[moving.peer_url], state="voter")["changed"]


def test_only_root_adds_and_promotes_members_with_authentication(clusters: Clusters) -> None:
    """A learner cannot check passwords, so its ID is read from its metrics."""
    cluster = clusters(ETCD_3_6).bootstrap(1)
    first = cluster.servers["n1"]
    ask = cluster.client("n1")._transport.call
    for user in ("root", "reader"):
        ask("Auth/RoleAdd", {"name": user})
        ask("Auth/UserAdd", {"name": user, "password": "secret-" + user})
        ask("Auth/UserGrantRole", {"user": user, "role": user})
    ask("Auth/AuthEnable", {})
    joining = cluster.add_server("n2")
    root = {"user": "root", "password": "secret-root", "peer_urls": [joining.peer_url]}
    denied = run("member", first.client_url, **{**root, "user": "reader", "password": "secret-reader"})
    assert "permission denied" in denied["msg"]
    denied = run("member", first.client_url, peer_urls=[joining.peer_url])
    assert "user name is empty" in denied["msg"]
    assert run("member", first.client_url, **root)["changed"]
    start(cluster, joining)
    promoted = run("member", first.client_url, **root, state="voter")
    assert (promoted["changed"], promoted["member"]["is_learner"]) == (True, False)
    as_root = cluster.client("n2", Connection(user="root", password="secret-root"))
    assert eventually(lambda: as_root.status().leader_id)


@pytest.mark.other_programs
def test_debians_old_etcd_adds_voters_directly(clusters: Clusters) -> None:
    cluster = clusters(ETCD_3_4).bootstrap(1)
    joining = cluster.add_server("n2")
    first = cluster.servers["n1"].client_url
    assert run("member", first, peer_urls=[joining.peer_url], state="voter")["failed"]
    assert len(cluster.client().members()) == 1
    added = run("member", first, peer_urls=[joining.peer_url], state="voter", allow_downtime=True)
    assert (added["changed"], added["member"]["is_learner"]) == (True, False)
    assert joining.peer_url in str(added["warnings"])
    start(cluster, joining)
    cluster.wait_healthy()
    assert run("member", first, peer_urls=[joining.peer_url], state="voter")["changed"] is False


@pytest.mark.other_programs
def test_the_addition_of_a_second_voter_can_be_repeated_before_its_start(clusters: Clusters) -> None:
    cluster = clusters(ETCD_3_4).bootstrap(1)
    (endpoint,) = cluster.endpoints
    options = {"name": "n2", "peer_urls": [cluster.add_server("n2").peer_url], "state": "voter"}
    assert run("member", endpoint, **options, allow_downtime=True)["changed"]
    eventually(lambda: not cluster.client().status().leader_id)
    repeated = run("member", endpoint, **options)
    assert repeated["changed"] is False
    cluster.servers["n2"].start(ETCD_INITIAL_CLUSTER=repeated["initial_cluster"], ETCD_INITIAL_CLUSTER_STATE="existing")
    cluster.wait_healthy()
