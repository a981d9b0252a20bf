# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import typing as t

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._client import client as _client
from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, Write
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import check_endpoint, request_from_any
from ansible_collections.quorum.etcd.plugins.module_utils._client.key_range import KeyRange
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    InvalidInput,
    NotFound,
    OtherCluster,
    Rejected,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm, Member, Versions
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster, FakeTransport
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_the_client_decodes_versions_status_and_members() -> None:
    cluster = FakeCluster()
    client = cluster.client("n2")
    assert client.endpoint == "http://n2.example:2379"
    assert client.versions() == Versions("3.6.16", "3.6.0")
    status = client.status()
    assert (status.member_id, status.cluster_id, status.leader_id) == ("a2", "c1", "a1")
    assert client.members()[0] == Member("a1", "n1", ("http://n1.example:2380",), ("http://n1.example:2379",))


URLS = ["http://n4.example:2380"]
READS = {
    *(
        "alarms",
        "get",
        "get_many",
        "get_prefix",
        "get_range",
        "has_lease",
        "hash_kv",
        "count_leases",
        "is_auth_enabled",
        "members",
        "read_auth",
    ),
}
CALLS: dict[str, t.Callable[[Client], t.Any]] = {
    "alarms": lambda client: client.alarms(),
    "change_auth": lambda client: client.change_auth("UserAdd", {"name": "app"}),
    "compact": lambda client: client.compact(7),
    "defragment": lambda client: client.defragment(timeout=5),
    "delete": lambda client: client.delete(b"k"),
    "delete_range": lambda client: client.delete_range(KeyRange(b"k")),
    "disarm": lambda client: client.disarm(Alarm("a1", "NOSPACE")),
    "downgrade": lambda client: client.downgrade("CANCEL"),
    "get": lambda client: client.get(b"k"),
    "get_many": lambda client: client.get_many([b"k", b"l"]),
    "get_prefix": lambda client: client.get_prefix(b"k"),
    "get_range": lambda client: client.get_range(KeyRange(b"k")),
    "has_lease": lambda client: client.has_lease(1),
    "hash_kv": lambda client: client.hash_kv(),
    "is_auth_enabled": lambda client: client.is_auth_enabled(),
    "lease_grant": lambda client: client.lease_grant(5),
    "lease_revoke": lambda client: client.lease_revoke(1),
    "count_leases": lambda client: client.count_leases(),
    "member_add": lambda client: client.member_add(URLS, learner=True),
    "member_promote": lambda client: client.member_promote("a2"),
    "member_remove": lambda client: client.member_remove("a2"),
    "member_update": lambda client: client.member_update("a2", URLS),
    "members": lambda client: client.members(),
    "move_leader": lambda client: client.move_leader("a2"),
    "put": lambda client: client.put(b"k", b"v"),
    "read_auth": lambda client: client.read_auth("UserGet", {"name": "app"}),
    "write_if": lambda client: client.write_if([Write(b"k", b"v", 0)]),
}
# They tell of the server alone, or are no calls of etcd's.
OWN = {
    *("close", "endpoint", "healthy", "metrics", "peer_activity", "server_id", "silent_peers", "space", "status"),
    "peer_traffic",
    *("is_proxy", "verify_cluster", "versions", "withholds_login"),
}


def test_server_of_another_cluster_is_not_changed() -> None:
    """One that is not meant, for example since the same URL contains an invalid path on another host."""
    meant, other = FakeCluster(cluster_id=0xC1), FakeCluster(cluster_id=0xC2)
    client = Client(other.transport("n1"), "c1")
    assert {name for name in dir(client) if name[0] != "_"} == OWN | set(CALLS)
    for name, call in CALLS.items():
        other.asked.clear()
        with pytest.raises(OtherCluster, match="belongs to cluster c2, not to c1"):
            call(client)
        assert name in READS or {rpc for _member, rpc in other.asked} == {"Maintenance/Status"}
    observed = check_endpoint(client)
    assert (observed.healthy, observed.may_be_healthy, observed.status, observed.members) == (False, True, None, None)
    assert "not to c1" in observed.problem
    right = Client(meant.transport("n1"), "c1")
    assert right.put(b"k", b"v")
    assert check_endpoint(right).healthy
    assert request_from_any([client, right], lambda one: one.get(b"k")) is not None
    tried(lambda: client.get(b"k"), lambda: right.get(b"k"))


def test_no_login_is_needed_to_find_that_authentication_is_off() -> None:
    cluster = FakeCluster()
    assert not cluster.client("n1").is_auth_enabled()
    assert [rpc for _member, rpc in cluster.asked] == ["KV/Range"]


def test_a_downgrade_can_be_enabled_and_cancelled() -> None:
    client = FakeCluster().client("n1")
    client.downgrade("VALIDATE", "3.5")
    assert client.status().downgrade == ""
    client.downgrade("ENABLE", "3.5")
    assert client.status().downgrade == "3.5.0"
    with pytest.raises(Rejected, match="in progress"):
        client.downgrade("ENABLE", "3.5")
    client.downgrade("CANCEL")
    assert client.status().downgrade == ""
    with pytest.raises(Rejected, match="invalid downgrade target"):
        client.downgrade("VALIDATE", "3.4")


def test_cluster_version_is_not_decided() -> None:
    class Undecided(FakeTransport):
        def get(self, path: str, *, timeout: float | None = None) -> tuple[int, str]:
            return 200, '{"etcdserver":"3.6.16","etcdcluster":"not_decided"}'

    assert Client(Undecided(FakeCluster(), "http://n1.example:2379")).versions() == Versions("3.6.16", "")


@pytest.mark.parametrize("page", ["", "[]", "{}", "404 page not found", '"text"'])
def test_server_is_not_etcd(page: str) -> None:
    class Stranger(FakeTransport):
        def get(self, path: str, *, timeout: float | None = None) -> tuple[int, str]:
            return 404, page

    client = Client(Stranger(FakeCluster(), "http://n1.example:2379"))
    with pytest.raises(NotFound, match="as etcd does"):
        client.versions()
    with pytest.raises(NotFound, match="as etcd does"):
        client.healthy()
    assert check_endpoint(client).healthy is False
    tried(client.healthy, FakeCluster().client("n1").healthy, mentions=["https://"])


def test_members_can_be_added_and_changed() -> None:
    cluster = FakeCluster()
    client = cluster.client("n1")
    learner = client.member_add(["http://new.example:2380"], learner=True)
    assert learner == Member("a4", "", ("http://new.example:2380",), (), is_learner=True)
    client.member_promote("a4")
    client.member_update("a4", ["http://newer.example:2380"])
    assert client.members()[-1] == Member("a4", "", ("http://newer.example:2380",))
    client.member_remove("a4")
    client.move_leader("a2")
    assert cluster.leader == "n2"
    with pytest.raises(Rejected):
        client.move_leader("a1")


@given(st.binary(max_size=4), st.lists(st.binary(min_size=1, max_size=5), max_size=8))
def test_the_range_of_a_prefix_has_exactly_the_keys_with_that_prefix(prefix: bytes, keys: list[bytes]) -> None:
    request = KeyRange.of_prefix(prefix).request
    start, end = base64.b64decode(request["key"]), base64.b64decode(request["range_end"])
    for key in [*keys, *(prefix + key for key in keys)]:
        assert (key >= start and (end == b"\0" or key < end)) == key.startswith(prefix)


def test_keys_can_be_read_and_written_conditionally() -> None:
    client = FakeCluster().client("n1")
    assert client.get(b"k") is None
    assert client.put(b"k", b"v") == 2
    assert client.write_if([Write(b"k", b"w", 1)]) is None
    assert client.write_if([Write(b"k", b"w", 2)]) == 3
    found = client.get(b"k")
    assert found is not None
    assert (found.value, found.create_revision, found.mod_revision, found.version) == (b"w", 2, 3, 2)
    assert "w" not in repr(found).replace("value", "")
    client.put(b"k2", b"")
    assert [entry.key for entry in client.get_prefix(b"k").entries] == [b"k", b"k2"]
    assert client.delete(b"k", prefix=True) == 2


def test_an_alarm_without_a_member_id_can_be_disarmed() -> None:
    """etcd raises one if it cannot tell whose data is corrupt."""
    asked: list[t.Any] = []

    class Alarmed(FakeTransport):
        def call(self, rpc: str, request: t.Mapping[str, t.Any], *, timeout: float | None = None) -> dict[str, t.Any]:
            asked.append(request)
            return {"alarms": [{"alarm": "CORRUPT"}]}

    client = Client(Alarmed(FakeCluster(), "http://n1.example:2379"))
    client.disarm(*client.alarms())
    assert asked[-1] == {"action": "DEACTIVATE", "memberID": "0", "alarm": "CORRUPT"}


def test_several_writes_form_one_transaction() -> None:
    cluster = FakeCluster()
    client = cluster.client("n1")
    revision = client.put(b"a", b"1")
    assert client.write_if([Write(b"a", None, revision), Write(b"b", b"2", revision)]) is None
    assert list(cluster.keys) == [b"a"]
    assert client.write_if([Write(b"a", None, revision), Write(b"b", b"2", 0)])
    assert list(cluster.keys) == [b"b"]


def test_many_keys_are_refused_after_one_request(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_client, "MAX_KEYS", 3)
    monkeypatch.setattr(_client, "_FIRST_PAGE_KEYS", 2)
    cluster = FakeCluster()
    client = cluster.client("n1")
    for number in range(4):
        client.put(b"k%d" % number, b"v")
    cluster.asked.clear()
    with pytest.raises(InvalidInput, match=r"4 .*'k'.* 3 "):
        client.get_prefix(b"k")
    assert len(cluster.asked) == 1
    tried(lambda: client.get_prefix(b"k"), lambda: client.get_prefix(b"k1"))
    assert [entry.key for entry in client.get_prefix(b"k", limit=3).entries] == [b"k0", b"k1", b"k2"]


def test_large_values_are_refused_before_all_are_read(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_client, "MAX_VALUE_BYTES", 1 << 20)
    monkeypatch.setattr(_client, "_FIRST_PAGE_KEYS", 1)
    cluster = FakeCluster()
    client = cluster.client("n1")
    for number in range(4):
        client.put(b"k%d" % number, bytes(600_000))
    cluster.asked.clear()
    with pytest.raises(InvalidInput, match="1 MiB"):
        client.get_prefix(b"k")
    assert len(cluster.asked) == 2
