# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the client against real servers, with every etcd version and transport."""

from __future__ import annotations

import contextlib
import functools
import re
import signal
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client import client as _client
from ansible_collections.quorum.etcd.plugins.module_utils._client import gateway, grpc
from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, KeyPage, Write, connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import check_endpoint
from ansible_collections.quorum.etcd.plugins.module_utils._client.key_range import KeyRange
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    ClientError,
    NotFound,
    PermissionDenied,
    Rejected,
    Unauthenticated,
    Unavailable,
    Unreachable,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm, Versions
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, eventually, free_port
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, versions_since

VERSIONS = versions_since(ETCD_3_5)
# Unlike the gateway, the gRPC API behaves the same in all versions.
OVER_GRPC = [
    *(pytest.param(version, "grpc", marks=pytest.mark.soak) for version in VERSIONS[:-1]),
    (VERSIONS[-1], "grpc"),
]

pytestmark = pytest.mark.parametrize(("version", "transport"), [*((one, "gateway") for one in VERSIONS), *OVER_GRPC])

Clusters = t.Callable[..., Cluster]
Connect = t.Callable[..., Client]


@pytest.fixture
def to(transport: str) -> t.Iterator[Connect]:
    """Yield a function that connects to a server over the transport under test."""
    made: list[Client] = []

    def make(server: Server, **options: t.Any) -> Client:
        made.append(connect(server.client_url, Connection(**options), transport=transport))
        return made[-1]

    yield make
    for client in made:
        client.close()


@pytest.fixture(scope="module")
def servers(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[t.Callable[[str], Server]]:
    """Yield a function that returns the shared server of an etcd version, which starts on first use."""
    with contextlib.ExitStack() as stack:

        @functools.cache
        def start(version: str) -> Server:
            cluster = Cluster(tmp_path_factory.mktemp("shared"), version)
            stack.callback(cluster.close)
            return cluster.bootstrap(1).servers["n1"]

        yield start


@pytest.fixture
def server(servers: t.Callable[[str], Server], version: str, to: Connect) -> Server:
    """Return a shared server after deleting its keys. Use it only in tests that just read and write keys."""
    found = servers(version)
    to(found).delete(b"", prefix=True)
    return found


def reason_of(error: ClientError) -> str:
    return str(error.details["reason"])


def retried(what: t.Callable[[], t.Any]) -> t.Any:
    """Retry a membership change while etcd reports an unhealthy cluster, as it does for 5 s after a start."""

    def attempt() -> t.Any:
        try:
            return (what(),)
        except Unavailable:
            return None

    return eventually(attempt)[0]


def test_a_single_server_reports_its_status_versions_and_members(server: Server, version: str, to: Connect) -> None:
    client = to(server)
    line = ".".join(version.split(".")[:2])

    assert client.endpoint == server.client_url
    assert client.healthy() == (True, "")
    assert eventually(lambda: client.versions().cluster and client.versions()) == Versions(version, f"{line}.0")

    status = client.status()
    assert status.version == version
    assert status.leader_id == status.member_id != ""
    assert (status.errors, status.is_learner) == ((), False)
    assert status.db_size >= status.db_size_in_use > 0
    assert status.raft_index >= status.raft_applied_index > 0
    assert status.raft_term >= 2

    (member,) = client.members()
    assert member.id == status.member_id
    assert (member.name, member.started, member.is_learner) == ("n1", True, False)
    assert (member.peer_urls, member.client_urls) == ((server.peer_url,), (server.client_url,))
    assert client.members(linearizable=False) == (member,)
    assert client.alarms() == ()


def test_a_downgrade_is_validated_enabled_and_cancelled(clusters: Clusters, version: str, to: Connect) -> None:
    client = to(clusters(version).bootstrap(1).servers["n1"])
    major, minor = version.split(".")[:2]
    below = f"{major}.{int(minor) - 1}"
    eventually(lambda: client.versions().cluster)
    with pytest.raises(Rejected) as refused:
        client.downgrade("VALIDATE", "3.0")
    assert "invalid downgrade target version" in reason_of(refused.value)
    assert client.status().downgrade == ""
    if version.startswith("3.5."):
        return  # etcd 3.5 has the downgrade API, but cannot downgrade yet
    client.downgrade("VALIDATE", below)
    client.downgrade("ENABLE", below)
    assert client.status().downgrade == f"{below}.0"
    with pytest.raises(Rejected) as refused:
        client.downgrade("ENABLE", below)
    assert "downgrade job in progress" in reason_of(refused.value)
    client.downgrade("CANCEL")
    assert client.status().downgrade == ""


def test_a_learner_is_added_and_promoted_and_invalid_changes_are_rejected(
    clusters: Clusters, version: str, to: Connect
) -> None:
    cluster = clusters(version).bootstrap(1)
    client = to(cluster.servers["n1"])
    joining = cluster.add_server("n2")

    learner = client.member_add([joining.peer_url], learner=True)
    assert (learner.name, learner.started, learner.is_learner) == ("", False, True)
    assert learner.peer_urls == (joining.peer_url,)
    assert learner in client.members()

    with pytest.raises(Rejected) as refused:
        client.member_add([joining.peer_url], learner=True)
    assert "already exist" in reason_of(refused.value), "of the URLs or, within the same second, of the ID"
    with pytest.raises(Rejected) as refused:
        client.member_add([f"http://127.0.0.1:{free_port()}"], learner=True)
    assert "too many learner" in reason_of(refused.value)
    with pytest.raises(Rejected) as refused:
        client.member_promote(learner.id)
    assert "in sync with leader" in reason_of(refused.value)
    with pytest.raises(Rejected) as refused:
        client.member_add(["nonsense"], learner=False)
    assert "URLs are invalid" in reason_of(refused.value)
    for unknown in (client.member_remove, client.member_promote):
        with pytest.raises(NotFound):
            unknown("abcdef0123456789")

    joining.start(ETCD_INITIAL_CLUSTER=cluster.initial_cluster(), ETCD_INITIAL_CLUSTER_STATE="existing")
    own = to(joining)
    observed = eventually(lambda: _healthy(own))
    assert observed.status is not None
    assert (observed.status.is_learner, observed.status.member_id) == (True, learner.id)
    assert (observed.members, observed.alarms, observed.problem) == (None, (), "")
    with pytest.raises(Rejected) as refused:
        own.members()
    assert "rpc not supported for learner" in reason_of(refused.value)
    with pytest.raises(Rejected) as refused:
        client.move_leader(learner.id)
    assert "bad leader transferee" in reason_of(refused.value)

    eventually(lambda: _promoted(client, learner.id))
    assert [member.is_learner for member in client.members()] == [False, False]
    with pytest.raises(Rejected) as refused:
        client.member_promote(learner.id)
    assert "can only promote a learner member" in reason_of(refused.value)

    eventually(lambda: _leads_now(client, own, learner.id))
    with pytest.raises(Rejected) as refused:
        client.move_leader(learner.id)
    assert "not leader" in reason_of(refused.value)

    url = f"http://127.0.0.1:{free_port()}"
    retried(lambda: own.member_update(client.status().member_id, [url]))
    assert url in {url for member in own.members() for url in member.peer_urls}
    retried(lambda: own.member_remove(client.status().member_id))
    assert [member.id for member in own.members()] == [learner.id]


def _healthy(client: Client) -> t.Any:
    observed = check_endpoint(client)
    return observed if observed.healthy else None


def _promoted(client: Client, member_id: str) -> bool:
    try:
        client.member_promote(member_id)
    except Rejected, Unavailable:
        return False
    return True


def _leads_now(client: Client, own: Client, member_id: str) -> bool:
    """Try to transfer the leadership, and return whether that succeeded. A busy machine can make it time out."""
    with contextlib.suppress(Rejected, Unavailable):
        client.move_leader(member_id)
    return own.status().leader_id == member_id


def test_keys_are_read_written_and_deleted_by_revision_and_prefix(server: Server, to: Connect) -> None:
    client = to(server)
    value = bytes(range(256))

    assert client.get(b"k") is None
    revision = client.put(b"k", value)
    found = client.get(b"k")
    assert found is not None
    assert (found.key, found.value, found.mod_revision, found.version) == (b"k", value, revision, 1)
    assert client.put(b"k", b"") == revision + 1
    previous = client.get(b"k", revision=revision)
    assert previous is not None
    assert previous.value == value

    assert client.write_if([Write(b"k", b"no", revision)]) is None
    assert client.write_if([Write(b"k", b"yes", revision + 1)]) == revision + 2
    assert client.write_if([Write(b"new", b"", 0)]) == revision + 3
    assert client.write_if([Write(b"new", b"", 0)]) is None

    assert client.write_if([Write(b"new", None, revision)]) is None
    assert client.write_if([Write(b"new", None, revision + 3)]) == revision + 4
    assert client.get(b"new") is None
    client.put(b"new", b"")

    for key in (b"p", b"p\xff", b"p\xffz", b"q"):
        client.put(key, b"v")
    assert [found.key for found in client.get_prefix(b"p").entries] == [b"p", b"p\xff", b"p\xffz"]
    assert [found.key for found in client.get_prefix(b"p\xff").entries] == [b"p\xff", b"p\xffz"]
    assert [found.key for found in client.get_prefix(b"", limit=2).entries] == [b"k", b"new"]
    assert client.delete(b"p\xff", prefix=True) == 2
    assert (client.delete(b"k"), client.delete(b"k")) == (1, 0)
    assert client.delete(b"", prefix=True) == 3

    with pytest.raises(Rejected) as refused:
        client.get(b"k", revision=10**9)
    assert "future revision" in reason_of(refused.value)


def test_many_keys_are_read_at_one_revision(server: Server, to: Connect, monkeypatch: pytest.MonkeyPatch) -> None:
    client = to(server)
    for number in range(7):
        client.put(b"k%d" % number, b"v")
    get_range, compacted = Client.get_range, 0

    def while_others_write(self: Client, keys: KeyRange, **options: t.Any) -> KeyPage:
        nonlocal compacted
        page = get_range(self, keys, **options)
        revision = client.put(b"k6", b"w")
        if not compacted:
            client.compact(revision)
            compacted = revision
        return page

    monkeypatch.setattr(_client, "_FIRST_PAGE_KEYS", 3)
    monkeypatch.setattr(Client, "get_range", while_others_write)
    page = client.get_prefix(b"k")
    assert [entry.key for entry in page.entries] == [b"k%d" % number for number in range(7)]
    assert page.entries[-1].mod_revision == page.revision == compacted, "read again, and not what came later"


def test_keys_are_read_in_replies_below_the_limit(server: Server, to: Connect, monkeypatch: pytest.MonkeyPatch) -> None:
    limit = 100_000
    monkeypatch.setattr(gateway, "MAX_REPLY_BYTES", limit)
    monkeypatch.setattr(grpc, "_OPTIONS", (("grpc.enable_http_proxy", 0), ("grpc.max_receive_message_length", limit)))
    client = to(server)
    for number in range(30):
        client.put(b"k%d" % number, bytes(10_000))
    assert len(client.get_prefix(b"k").entries) == 30
    client.put(b"large", bytes(2 * limit))
    with pytest.raises(Rejected) as refused:
        client.get(b"large")
    assert reason_of(refused.value) == gateway.REPLY_TOO_LARGE


@pytest.mark.parametrize("size", [2 << 20, 10 << 20])
def test_a_value_that_is_too_large_is_rejected(server: Server, to: Connect, size: int) -> None:
    client = to(server)
    with pytest.raises(Rejected, match=r"too large|larger than max") as refused:
        client.write_if([Write(b"k", bytes(size), 0)], timeout=60)
    assert "max-request-bytes" in refused.value.remedy
    assert client.get(b"k") is None


def test_the_client_reconnects_after_a_restart_and_reports_a_dead_server(
    clusters: Clusters, version: str, to: Connect
) -> None:
    cluster = clusters(version).bootstrap(1)
    server = cluster.servers["n1"]
    client = to(server)
    client.put(b"k", b"v")

    server.restart()
    cluster.wait_healthy()
    assert client.put(b"k", b"w") > 0, "the kept connection was closed by the restart"

    server.kill()
    observed = check_endpoint(client)
    assert (observed.healthy, observed.versions, observed.status, observed.members) == (False, None, None, None)
    assert server.client_url in observed.problem
    with pytest.raises(Unreachable):
        client.members()


def test_requests_to_a_paused_server_time_out(clusters: Clusters, version: str, to: Connect) -> None:
    server = clusters(version).bootstrap(1).servers["n1"]
    client = to(server)
    assert client.status().member_id
    server.pause()
    for ask in (lambda: client.status(timeout=0.3), lambda: client.put(b"k", b"v", timeout=0.3)):
        # gRPC may give up a new connection before the timeout has passed.
        with pytest.raises(Unreachable, match=r"0\.3 s|connection attempt timed out"):
            ask()
    observed = check_endpoint(client, timeout=0.3)
    assert (observed.healthy, observed.status) == (False, None)
    server.signal(signal.SIGCONT)
    assert eventually(lambda: check_endpoint(client).healthy)


def test_a_member_without_quorum_is_unhealthy_and_only_serves_local_reads(
    clusters: Clusters, version: str, to: Connect
) -> None:
    cluster = clusters(version).bootstrap(3)
    leader = cluster.leader()
    left, lost = (server for server in cluster.servers.values() if server is not leader)
    leader.kill()
    lost.kill()
    client = to(left)
    observed = eventually(lambda: _without_leader(client))
    assert not observed.healthy
    assert "NO LEADER" in observed.problem.upper()
    assert (observed.members, observed.alarms) == (None, ())
    assert observed.versions is not None
    assert len(client.members(linearizable=False)) == 3
    for ask in (lambda: client.members(timeout=0.5), lambda: client.put(b"k", b"v", timeout=0.5)):
        with pytest.raises((Unavailable, Unreachable)):
            ask()


def _without_leader(client: Client) -> t.Any:
    observed = check_endpoint(client)
    return observed if observed.status is not None and not observed.status.leader_id else None


def test_a_full_database_raises_nospace_and_stays_healthy(clusters: Clusters, version: str, to: Connect) -> None:
    client = to(clusters(version).bootstrap(1, ETCD_QUOTA_BACKEND_BYTES=str(2**20)).servers["n1"])
    with pytest.raises(Rejected) as refused:
        _fill(client)
    assert "database space exceeded" in reason_of(refused.value)
    assert refused.value.remedy
    own = client.status().member_id
    assert client.alarms() == (Alarm(own, "NOSPACE"),)
    observed = check_endpoint(client)
    assert (observed.healthy, observed.alarms) == (True, (Alarm(own, "NOSPACE"),))


def test_only_the_member_with_the_alarm_corrupt_is_unhealthy(clusters: Clusters, version: str, to: Connect) -> None:
    cluster = clusters(version).bootstrap(3)
    one, other = to(cluster.servers["n1"]), to(cluster.servers["n2"])
    own = one.status().member_id
    alarm = {"action": "ACTIVATE", "memberID": str(int(own, 16)), "alarm": "CORRUPT"}
    one._transport.call("Maintenance/Alarm", alarm)
    assert eventually(other.alarms) == (Alarm(own, "CORRUPT"),)
    assert eventually(lambda: not other.healthy(strict=True)[0])
    assert [check_endpoint(client).healthy for client in (one, other)] == [False, True]
    with pytest.raises(Rejected, match="corrupt cluster"):
        other.put(b"k", b"v")


def _fill(client: Client) -> None:
    for number in range(400):
        client.put(b"%d" % number, b"x" * 100_000)


def test_logins_and_permissions_are_checked_and_tokens_are_renewed(
    clusters: Clusters, version: str, to: Connect
) -> None:
    cluster = clusters(version).bootstrap(1)
    server = cluster.servers["n1"]
    anyone = to(server)
    root = to(server, user="root", password="secret-r")
    reader = to(server, user="reader", password="secret-u")
    observer = to(server, user="root", password="secret-r", reads_before_login=True)
    assert not anyone.is_auth_enabled()
    assert not observer.is_auth_enabled()
    assert check_endpoint(observer).members
    failures = re.findall(r'grpc_server_handled_total{grpc_code="(?!OK).*} (\d+)', anyone.metrics())
    assert set(failures) <= {"0"}, "etcd's standard alerts count failed requests"
    assert root.put(b"k", b"before"), "credentials are harmless while users are off"
    assert (anyone.is_auth_enabled(), root.is_auth_enabled()) == (False, False)
    _switch_users_on(anyone)
    assert (anyone.is_auth_enabled(), reader.is_auth_enabled(), root.is_auth_enabled()) == (True, True, True)
    for client in (observer, to(server, user="root", password="secret-r", reads_before_login=True)):
        assert client.is_auth_enabled()
        assert check_endpoint(client).members

    assert anyone.healthy() == (True, "")
    observed = check_endpoint(anyone)
    assert observed.healthy
    assert (observed.status, observed.members, observed.alarms) == (None, None, ())
    assert observed.versions is not None
    assert "user name is empty" in observed.problem
    with pytest.raises(Unauthenticated):
        anyone.get(b"k")

    assert root.get(b"k") is not None
    observed = check_endpoint(root)
    assert (observed.problem, observed.healthy) == ("", True)
    assert observed.status is not None
    assert observed.members is not None
    assert reader.get(b"k") is not None
    with pytest.raises(PermissionDenied):
        reader.put(b"k", b"v")
    with pytest.raises(PermissionDenied):
        reader.member_remove(observed.status.member_id)

    wrong = to(server, user="root", password="secret-x")
    with pytest.raises(Unauthenticated) as refused:
        wrong.get(b"k")
    assert "authentication failed" in reason_of(refused.value)
    assert "secret-x" not in repr(refused.value) + str(refused.value)

    server.restart()
    cluster.wait_healthy()
    assert root.put(b"k", b"after a restart the token is unknown")
    root._transport.call("Auth/RoleAdd", {"name": "other"})
    assert reader.get(b"k") is not None, "the token is older than the users"


def _switch_users_on(client: Client) -> None:
    ask = client._transport.call
    for user, password in (("root", "secret-r"), ("reader", "secret-u")):
        ask("Auth/RoleAdd", {"name": user})
        ask("Auth/UserAdd", {"name": user, "password": password})
        ask("Auth/UserGrantRole", {"user": user, "role": user})
    all_keys = {"permType": "READ", "key": "AA==", "range_end": "AA=="}
    ask("Auth/RoleGrantPermission", {"name": "reader", "perm": all_keys})
    ask("Auth/AuthEnable", {})
