# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what follows from endpoints that reject the client, hide the members, or are not members."""

from __future__ import annotations

import dataclasses
import itertools

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.source_member import choose_source_member
from ansible_collections.quorum.etcd.plugins.module_utils._client.access import find_connection_mistake, identify_member
from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import ClusterClient
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.health import assess_health
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.leadership import transfer_leadership
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import NotAMember, Unauthenticated
from ansible_collections.quorum.etcd.tests.unit.support.fake_proxy import FakeProxy
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

N1, N2, N3 = (f"http://n{number}.example:2379" for number in (1, 2, 3))
INTERMEDIARY = "http://intermediary.example:2379"


@pytest.mark.parametrize(
    ("states", "is_mistake"),
    [
        (["rejects"], True),
        (["down", "rejects"], True),
        (["down"], False),
        (["down", "down", "rejects"], False),
        (["rejects", "rejects", "accepts"], False),
    ],
)
def test_a_mistake_is_told_from_an_outage(states: list[str], is_mistake: bool) -> None:
    cluster = FakeCluster()
    cluster.users = {"root": "secret"}
    clients = {
        "accepts": cluster.client("n1", user="root", password="secret"),
        "rejects": cluster.client("n2"),
        "down": cluster.connect("http://down.example:2379"),
    }
    assert (find_connection_mistake([clients[state] for state in states]) is not None) == is_mistake


def test_a_rejection_after_a_successful_observation_can_be_retried() -> None:
    cluster = FakeCluster()
    earlier = ClusterClient([N1], cluster.connect)
    earlier.observe_with_access()
    cluster.users = {"root": "secret"}
    assert earlier.observe_with_access().members is None
    with pytest.raises(Unauthenticated):
        ClusterClient([N1], cluster.connect).observe_with_access()


def test_a_proxy_proves_the_health_of_no_member() -> None:
    cluster = FakeCluster()
    proxy = Client(FakeProxy(cluster, N2))
    tried(proxy.members, cluster.client("n2").members)
    now = assess_health(*ClusterClient([N2, N1], lambda url: proxy if url == N2 else cluster.connect(url)).observe())
    assert [row.name for row in now.rows if row.healthy] == ["n1", "n3"]


def test_an_anonymous_answer_at_a_shared_url_proves_the_health_of_no_member() -> None:
    observed, members, _linearizable = ClusterClient([N1], FakeCluster().connect).observe()
    sharing = [dataclasses.replace(member, client_urls=(N2,)) for member in members or ()]
    now = assess_health([observed[0], dataclasses.replace(observed[1], status=None)], sharing)
    assert [row.name for row in now.rows if row.healthy] == ["n1"]


def test_remedy_for_voters_that_this_host_cannot_reach() -> None:
    def transfer(endpoints: list[str], routes: dict[str, str]) -> None:
        cluster = FakeCluster()
        client = ClusterClient(
            endpoints, lambda url: cluster.connect(routes[url]) if url in routes else FakeCluster(1).connect(url)
        )
        transfer_leadership(client, to="", away_from="n1", timeout=0, dry=True)

    tried(
        lambda: transfer([N1], {N1: N1}),
        lambda: transfer([N1], {N1: N1, N2: N2}),
        lambda: transfer([N1, INTERMEDIARY], {N1: N1, INTERMEDIARY: N2}),
        mentions=["endpoints"],
    )


def test_a_snapshot_bypasses_a_load_balancer() -> None:
    cluster, targets = FakeCluster(), itertools.cycle([N2, N3])

    def balanced(url: str) -> Client:
        return cluster.connect(next(targets) if url == INTERMEDIARY else url)

    with pytest.raises(NotAMember):
        identify_member(INTERMEDIARY, balanced)
    source = choose_source_member([INTERMEDIARY], balanced)
    assert (source.endpoint, source.member_urls) == (N2, {"a1": N1, "a2": N2, "a3": N3})


def test_a_unix_socket_is_left_to_etcdctl() -> None:
    socket = "unix:///nonexistent/etcd.sock"
    assert choose_source_member([socket], lambda url: connect(url, Connection())).endpoint == socket
