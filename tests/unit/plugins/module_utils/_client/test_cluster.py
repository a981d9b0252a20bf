# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import itertools
import threading
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client import client as _client
from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import (
    ClusterClient,
    check_endpoint,
    check_endpoints,
    request_from_any,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    ForVoters,
    InvalidInput,
    Unauthenticated,
    Unavailable,
    Unreachable,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster, FakeMember, FakeTransport


def test_check_healthy_server() -> None:
    cluster = FakeCluster()
    observed = check_endpoint(cluster.client("n2"))
    assert (observed.healthy, observed.problem, observed.endpoint) == (True, "", "http://n2.example:2379")
    assert observed.status is not None
    assert observed.members is not None
    assert len(observed.members) == 3
    assert len(cluster.asked) == 5


def test_check_unreachable_server() -> None:
    cluster = FakeCluster()
    cluster.members["n2"].up = False
    observed = check_endpoint(cluster.client("n2"))
    assert (observed.healthy, observed.versions, observed.status, observed.members, observed.alarms) == (
        False,
        None,
        None,
        None,
        (),
    )
    assert "n2.example" in observed.problem


@pytest.mark.parametrize(
    ("rpc", "answer"),
    [
        ("Maintenance/Status", {"header": None}),
        ("Maintenance/Status", {"dbSize": "abc"}),
        ("Maintenance/Status", {"errors": None}),
        ("Cluster/MemberList", {"members": None}),
        ("Maintenance/Alarm", {"alarms": [None]}),
    ],
)
def test_check_server_with_invalid_answers(monkeypatch: pytest.MonkeyPatch, rpc: str, answer: dict[str, t.Any]) -> None:
    transport = FakeCluster().transport("n1")
    real = transport.call
    monkeypatch.setattr(
        transport, "call", lambda asked, *args, **more: answer if asked == rpc else real(asked, *args, **more)
    )
    observed = check_endpoint(Client(transport))
    assert observed.problem.startswith(observed.endpoint)


def test_check_learner() -> None:
    cluster = FakeCluster()
    cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    observed = check_endpoint(cluster.client("n4"))
    assert (observed.healthy, observed.problem, observed.members) == (True, "", None)
    assert ("n4", "Cluster/MemberList") not in cluster.asked


def test_check_learner_with_credentials() -> None:
    """It accepts no logins, and is healthy nevertheless."""
    cluster = FakeCluster()
    cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    cluster.users = {"root": "p"}
    observed = check_endpoint(cluster.client("n4", user="root", password="p"))
    assert (observed.healthy, observed.problem, observed.status, observed.members, observed.denied) == (
        True,
        "",
        None,
        None,
        False,
    )
    assert observed.versions is not None


def test_check_server_without_a_leader() -> None:
    cluster = FakeCluster()
    cluster.members["n1"].up = cluster.members["n3"].up = False
    observed = check_endpoint(cluster.client("n2"))
    assert (observed.healthy, observed.members, observed.alarms) == (False, None, ())
    assert observed.status is not None
    assert "RAFT NO LEADER" in observed.problem
    # one that a majority vouches for would be waited for until its time-out
    assert observed.last_known is not None
    assert [member.name for member in observed.last_known] == ["n1", "n2", "n3"]


def test_check_server_without_credentials() -> None:
    cluster = FakeCluster()
    cluster.users = {"root": "p"}
    observed = check_endpoint(cluster.client("n1"))
    assert (observed.healthy, observed.status, observed.members) == (True, None, None)
    assert observed.versions is not None
    assert observed.problem.count("user name is empty") == 1, "said once"
    assert observed.denied
    assert not check_endpoint(cluster.client("n1", user="root", password="p")).denied
    assert check_endpoint(cluster.client("n1", user="root", password="p")).members is not None


@pytest.mark.parametrize(
    ("alarms", "healthy", "problem"),
    [
        ([Alarm("a1", "NOSPACE")], True, ""),
        ([Alarm("a1", "CORRUPT")], False, "CORRUPT"),
        ([Alarm("a2", "CORRUPT")], True, ""),
    ],
)
def test_corrupt_alarm_makes_its_member_unhealthy(alarms: list[Alarm], healthy: bool, problem: str) -> None:
    cluster = FakeCluster()
    cluster.alarms = alarms
    observed = check_endpoint(cluster.client("n1"))
    assert (observed.healthy, list(observed.alarms)) == (healthy, alarms)
    assert problem in observed.problem


def test_unreadable_alarms_count_for_every_server() -> None:
    cluster = FakeCluster()
    cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    cluster.users = {"root": "p"}
    assert check_endpoint(cluster.client("n2")).healthy is True
    cluster.alarms = [Alarm("a1", "CORRUPT"), Alarm("a2", "NOSPACE")]
    for name in ("n2", "n4"):
        observed = check_endpoint(cluster.client(name))
        assert observed.healthy is False
        assert "ALARM CORRUPT" in observed.problem
    assert check_endpoint(cluster.client("n2", user="root", password="p")).healthy is True
    assert cluster.client("n1").healthy() == (True, "")
    assert cluster.client("n2").healthy(strict=True) == (False, "ALARM CORRUPT")


def _refused(name: str) -> str:
    return f"http://{name}.example:2379 cannot be reached: [Errno 111] Connection refused."


def test_server_exits_during_a_check() -> None:
    class Dying(FakeTransport):
        def call(self, rpc: str, request: t.Mapping[str, t.Any], *, timeout: float | None = None) -> dict[str, t.Any]:
            asked.append(rpc)
            cluster.members["n1"].up = False
            raise Unreachable("it is gone")

    asked: list[str] = []
    cluster = FakeCluster()
    observed = check_endpoint(Client(Dying(cluster, "http://n1.example:2379")))
    assert (observed.healthy, observed.status, observed.problem) == (False, None, "it is gone " + _refused("n1"))
    assert asked == ["Maintenance/Status"]


def test_a_healthy_server_may_take_seconds_for_a_login() -> None:
    """One without a leader may not: an outage is seen as fast as before."""

    class Busy(FakeTransport):
        def call(self, rpc: str, request: t.Mapping[str, t.Any], *, timeout: float | None = None) -> dict[str, t.Any]:
            if timeout is not None and timeout < 3:
                raise Unreachable(f"no answer within {timeout} s")
            return super().call(rpc, request, timeout=timeout)

    cluster = FakeCluster()
    observed = check_endpoint(Client(Busy(cluster, "http://n1.example:2379")))
    assert (observed.healthy, observed.problem, observed.status is None) == (True, "", False)
    for name in ("n2", "n3"):
        cluster.members[name].up = False
    observed = check_endpoint(Client(Busy(cluster, "http://n1.example:2379")))
    assert (observed.healthy, observed.status) == (False, None)
    assert observed.problem.endswith("no answer within 1.5 s")


def test_check_endpoints_in_parallel_and_in_order() -> None:
    everyone = threading.Barrier(3, timeout=10)

    class Meeting(FakeTransport):
        def get(self, path: str, *, timeout: float | None = None) -> tuple[int, str]:
            if path.startswith("/health"):
                everyone.wait()
            return super().get(path)

    cluster = FakeCluster()
    cluster.members["n2"].up = False
    observed = check_endpoints([Client(Meeting(cluster, member.url)) for member in cluster.members.values()])
    assert [one.endpoint for one in observed] == [member.url for member in cluster.members.values()]
    assert [one.healthy for one in observed] == [True, False, True]
    assert check_endpoints([]) == ()


# --- clusters -----------------------------------------------------------------------------------------------------


def urls(cluster: FakeCluster, *names: str) -> list[str]:
    return [cluster.members[name].url for name in names]


def test_observe_all_members() -> None:
    cluster = FakeCluster()
    cluster.members["n3"].up = False
    observed_cluster = ClusterClient(urls(cluster, "n2"), cluster.connect).observe()
    assert [one.endpoint for one in observed_cluster.observed] == urls(cluster, "n2", "n1", "n3")
    assert [one.healthy for one in observed_cluster.observed] == [True, True, False]
    assert observed_cluster.linearizable
    assert observed_cluster.members is not None
    assert len(observed_cluster.members) == 3


def test_observe_given_endpoints_only() -> None:
    cluster = FakeCluster()
    observed_cluster = ClusterClient(urls(cluster, "n2", "n2"), cluster.connect, whole=False).observe()
    assert [one.endpoint for one in observed_cluster.observed] == urls(cluster, "n2")


def test_observe_without_quorum() -> None:
    cluster = FakeCluster()
    cluster.members["n1"].up = cluster.members["n3"].up = False
    observed_cluster = ClusterClient(urls(cluster, "n1", "n2"), cluster.connect).observe()
    assert observed_cluster.linearizable is False
    assert observed_cluster.members is not None
    assert len(observed_cluster.members) == 3
    assert [one.endpoint for one in observed_cluster.observed] == urls(cluster, "n1", "n2", "n3")


def test_observe_unreachable_cluster() -> None:
    cluster = FakeCluster(1)
    cluster.members["n1"].up = False
    observed_cluster = ClusterClient(urls(cluster, "n1"), cluster.connect).observe()
    assert (observed_cluster.members, observed_cluster.linearizable, len(observed_cluster.observed)) == (None, False, 1)


def test_observe_from_a_learner() -> None:
    cluster = FakeCluster(1)
    cluster.members["n2"] = FakeMember(0xA2, "n2", is_learner=True)
    observed_cluster = ClusterClient(urls(cluster, "n2"), cluster.connect).observe()
    assert observed_cluster.members is None
    assert [one.healthy for one in observed_cluster.observed] == [True]


def test_observe_skips_unusable_client_urls() -> None:
    cluster = FakeCluster(2)

    def connect(endpoint: str) -> Client:
        if endpoint == cluster.members["n2"].url:
            raise InvalidInput("such a URL cannot be used")
        return cluster.connect(endpoint)

    observed_cluster = ClusterClient(urls(cluster, "n1"), connect).observe()
    assert [one.endpoint for one in observed_cluster.observed] == urls(cluster, "n1")
    with pytest.raises(InvalidInput):
        ClusterClient(urls(cluster, "n2"), connect).observe()


def test_request_from_any_uses_the_first_server_that_answers() -> None:
    cluster = FakeCluster()
    cluster.members["n1"].up = False
    clients = [cluster.client(name) for name in ("n1", "n2", "n3")]
    assert request_from_any(clients, lambda client: client.status().member_id) == "a2"
    cluster.users = {"root": "p"}
    with pytest.raises(Unauthenticated, match="n2"):
        request_from_any(clients, lambda client: client.get(b"k"))
    cluster.users = {}
    cluster.members["n2"].up = False
    with pytest.raises(Unavailable, match="n3"):
        request_from_any(clients, lambda client: client.get(b"k"))


def test_request_from_any_skips_a_server_with_a_wrong_certificate() -> None:
    cluster = FakeCluster()
    clients = [cluster.client(name) for name in ("n1", "n2", "n3")]

    def request(client: Client) -> str:
        if client is clients[0]:
            raise Unauthenticated("n1 has a certificate that is not trusted.")
        return client.status().member_id

    assert request_from_any(clients, request) == "a2"
    cluster.members["n2"].up = cluster.members["n3"].up = False
    with pytest.raises(Unauthenticated, match="n1"):
        request_from_any(clients, request)


def test_request_from_any_skips_a_learner() -> None:
    cluster = FakeCluster()
    cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    learner, voter = cluster.client("n4"), cluster.client("n1")
    assert request_from_any([learner, voter], lambda client: client.get(b"k")) is None
    with pytest.raises(ForVoters, match="Ask a voting member"):
        request_from_any([learner], lambda client: client.get(b"k"))


def test_the_silent_peers_are_unknown_if_the_metrics_of_the_leader_cannot_be_read() -> None:
    leader = FakeCluster().client("n1")
    assert not check_endpoint(leader, peers=True).silent_peers_unknown
    with mock.patch.object(Client, "metrics", side_effect=Unreachable("The request timed out.")):
        observed = check_endpoint(leader, peers=True)
    assert (observed.healthy, observed.silent_peers, observed.silent_peers_unknown) == (True, (), True)


@pytest.mark.parametrize(
    ("connections", "is_sending", "is_silent"),
    [(1, True, False), (2, True, False), (1, False, True), (0, False, True)],
    ids=["running", "counted twice", "vanished", "disconnected"],
)
def test_a_connected_peer_must_answer_a_heartbeat(connections: int, *, is_sending: bool, is_silent: bool) -> None:
    cluster = FakeCluster(2)
    own, peer = (f"{member.id:x}" for member in cluster.members.values())
    pages = (
        f'etcd_server_id{{server_id="{own}"}} 1\n'
        f'etcd_network_active_peers{{Local="{own}",Remote="{peer}"}} {connections}\n'
        f'etcd_network_peer_received_bytes_total{{From="{peer}"}} {count}\n'
        for count in itertools.count(100, int(is_sending))
    )
    with mock.patch.object(Client, "metrics", side_effect=pages), mock.patch.object(
        _client, "_HEARTBEAT_TIMEOUT_SECONDS", 0
    ):
        assert cluster.client("n1").silent_peers() == ((peer,) if is_silent else ())
