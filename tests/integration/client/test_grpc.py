# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the specifics of the gRPC transport: TLS, certificate authentication, and servers with an unusable gateway."""

from __future__ import annotations

import dataclasses
import re
import signal
import subprocess
import sys
import threading
import typing as t
from pathlib import Path

import pytest
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import check_endpoint
from ansible_collections.quorum.etcd.plugins.module_utils._client.grpc_proto import Messages
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    InvalidInput,
    NotFound,
    PermissionDenied,
    Unauthenticated,
    Unreachable,
)
from ansible_collections.quorum.etcd.tests.integration.authority import Authority
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, eventually, free_port
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_6, versions_since
from ansible_collections.quorum.etcd.tests.unit.support.gateway_paths import PATHS

VERSIONS = versions_since(ETCD_3_5)

Clusters = t.Callable[..., Cluster]


@pytest.fixture
def authority(tmp_path: Path) -> Authority:
    return Authority(tmp_path, "ours")


@pytest.fixture
def to() -> t.Iterator[t.Callable[..., Client]]:
    made: list[Client] = []

    def make(endpoint: str, connection: Connection | None = None, transport: str = "grpc") -> Client:
        made.append(connect(endpoint, connection or Connection(), transport=transport))
        return made[-1]

    yield make
    for client in made:
        client.close()


Connect = t.Callable[..., Client]


def secure(clusters: Clusters, version: str, certificate: tuple[str, str], **environment: str) -> str:
    """Start a server with client TLS, and return its endpoint."""
    files = {"ETCD_CERT_FILE": certificate[0], "ETCD_KEY_FILE": certificate[1]}
    cluster = clusters(version).bootstrap(1, scheme="https", healthy=False, **files, **environment)
    return cluster.servers["n1"].client_url


def switch_users_on(client: Client, *others: str) -> None:
    ask = client._transport.call
    for name in ("root", *others):
        ask("Auth/RoleAdd", {"name": name})
        ask("Auth/UserAdd", {"name": name, "options": {"no_password": True}})
        ask("Auth/UserGrantRole", {"user": name, "role": name})
    ask("Auth/AuthEnable", {})


@pytest.mark.parametrize("version", VERSIONS)
def test_authentication_is_recognized_if_the_servers_certificate_names_a_user(
    clusters: Clusters, version: str, authority: Authority, to: Connect
) -> None:
    """etcd attributes a request without a token and without the header Accept to the certificate of its gateway."""
    endpoint = secure(
        clusters,
        version,
        authority.issue("server", "root"),
        ETCD_TRUSTED_CA_FILE=authority.path,
        ETCD_CLIENT_CERT_AUTH="true",
    )
    anonymous = Connection(authority.path, *authority.issue("client"))
    client = to(endpoint, anonymous, "gateway")
    assert eventually(lambda: check_endpoint(client).healthy)
    assert not client.is_auth_enabled()
    assert set(re.findall(r'grpc_method="Authenticate".*} (\d+)', client.metrics())) <= {"0"}

    switch_users_on(client)

    for transport in ("gateway", "auto"):
        assert to(endpoint, anonymous, transport).is_auth_enabled()


@pytest.mark.parametrize("version", VERSIONS)
def test_a_user_logs_in_with_the_common_name_of_its_certificate(
    clusters: Clusters, version: str, authority: Authority, to: Connect, tmp_path: Path
) -> None:
    endpoint = secure(
        clusters,
        version,
        authority.issue("server"),
        ETCD_TRUSTED_CA_FILE=authority.path,
        ETCD_CLIENT_CERT_AUTH="true",
    )
    root = Connection(authority.path, *authority.issue("root", "root"))
    reader = Connection(authority.path, *authority.issue("reader", "reader"))
    client = to(endpoint, root)
    assert eventually(lambda: check_endpoint(client).healthy)
    stranger_login = dataclasses.replace(root, user="stranger", password="secret", reads_before_login=True)
    for transport in ("grpc", "gateway"):
        assert not to(endpoint, stranger_login, transport).is_auth_enabled()
    assert set(re.findall(r'grpc_method="Authenticate".*} (\d+)', client.metrics())) <= {"0"}
    switch_users_on(client, "reader")
    with pytest.raises(Unauthenticated):  # the certificate's user must not replace the login
        to(endpoint, stranger_login).get(b"k")

    assert client.put(b"k", b"v") > 0
    assert check_endpoint(client).problem == ""
    with pytest.raises(PermissionDenied):
        to(endpoint, reader).put(b"k", b"v")
    # The transport "auto" chooses gRPC only because of the gateway's response.
    auto = to(endpoint, root, "auto")
    assert auto.put(b"k", b"w") > 0
    assert check_endpoint(auto).members is not None
    with pytest.raises(Unauthenticated, match="CommonName"):
        to(endpoint, root, "gateway").put(b"k", b"v")

    both = tmp_path / "both.pem"
    both.write_bytes(b"".join(Path(str(path)).read_bytes() for path in (root.client_cert, root.client_key)))
    assert to(endpoint, Connection(authority.path, str(both))).put(b"k", b"x") > 0
    stranger = Authority(tmp_path, "theirs").issue("stranger", "root")
    for connection in (Connection(authority.path), Connection(authority.path, *stranger)):
        with pytest.raises((Unauthenticated, Unreachable)):
            to(endpoint, connection).put(b"k", b"v")
    assert client.get(b"k") is not None


@pytest.mark.parametrize("version", VERSIONS)
def test_grpc_is_used_if_the_gateway_is_off(clusters: Clusters, version: str, to: Connect) -> None:
    cluster = clusters(version).bootstrap(1, healthy=False, ETCD_ENABLE_GRPC_GATEWAY="false")
    endpoint = cluster.servers["n1"].client_url
    client = to(endpoint, transport="auto")
    assert eventually(lambda: check_endpoint(client).healthy)
    observed = check_endpoint(client)
    assert observed.members is not None
    assert [member.name for member in observed.members] == ["n1"]
    with pytest.raises(NotFound) as refused:
        to(endpoint, transport="gateway").status()
    assert "enable-grpc-gateway" in refused.value.remedy


def test_grpc_is_used_if_the_server_certificate_is_for_servers_only(
    clusters: Clusters, authority: Authority, to: Connect
) -> None:
    server = authority.issue("server", usages=(ExtendedKeyUsageOID.SERVER_AUTH,))
    endpoint = secure(clusters, ETCD_3_6, server, ETCD_TRUSTED_CA_FILE=authority.path)
    client = to(endpoint, Connection(authority.path, *authority.issue("client")), "auto")
    assert eventually(lambda: check_endpoint(client).status)
    assert check_endpoint(client).members is not None


def test_grpc_is_used_if_the_server_allows_only_certain_clients(
    clusters: Clusters, authority: Authority, to: Connect
) -> None:
    restriction = {"ETCD_TRUSTED_CA_FILE": authority.path, "ETCD_CLIENT_CERT_ALLOWED_HOSTNAME": "127.0.0.1"}
    endpoint = secure(clusters, ETCD_3_6, authority.issue("server"), **restriction)
    client = to(endpoint, Connection(authority.path, *authority.issue("client")), "auto")
    assert eventually(lambda: check_endpoint(client).status)
    assert check_endpoint(client).members is not None


def test_a_server_is_only_trusted_with_its_ca_and_its_address(
    clusters: Clusters, authority: Authority, to: Connect, tmp_path: Path
) -> None:
    endpoint = secure(clusters, ETCD_3_6, authority.issue("server"))
    client = to(endpoint, Connection(authority.path))
    assert eventually(lambda: check_endpoint(client).healthy)
    with pytest.raises(InvalidInput, match="validate_certs"):
        to(endpoint, Connection(authority.path, validate_certs=False))
    for connection in (Connection(), Connection(Authority(tmp_path, "theirs").path)):
        with pytest.raises(Unauthenticated, match="not trusted") as refused:
            to(endpoint, connection).status()
        assert "ca_path" in refused.value.remedy
    with pytest.raises(Unauthenticated, match="not trusted"):
        to(endpoint.replace("127.0.0.1", "localhost"), Connection(authority.path)).status()
    with pytest.raises(Unreachable):
        to(endpoint.replace("https", "http")).status()


def test_endpoints_can_have_names_and_ipv6_addresses(clusters: Clusters, to: Connect) -> None:
    port = free_port()
    cluster = clusters(ETCD_3_6)
    server = cluster.add_server("n1")
    server.environment["ETCD_LISTEN_CLIENT_URLS"] += f",http://[::1]:{port}"
    server.start(ETCD_INITIAL_CLUSTER=cluster.initial_cluster())
    cluster.wait_healthy()
    assert to(f"http://[::1]:{port}").status().leader_id
    assert to(server.client_url.replace("127.0.0.1", "localhost")).status().leader_id
    with pytest.raises(Unreachable, match="cannot be reached"):
        to("http://name.invalid:2379").status()


def test_the_first_request_after_an_outage_succeeds(clusters: Clusters, to: Connect) -> None:
    """Failed requests to a dead server must not cause a reconnection backoff that delays the next request."""
    cluster = clusters(ETCD_3_6).bootstrap(1)
    server = cluster.servers["n1"]
    client = to(server.client_url)
    assert client.status().leader_id
    server.stop()
    for _again in range(10):
        with pytest.raises(Unreachable):
            client.status(timeout=1.0)
    server.start()
    cluster.wait_healthy()
    assert client.status(timeout=1.0).leader_id


@pytest.mark.parametrize("transport", ["gateway", "grpc"])
@pytest.mark.parametrize("scheme", ["http", "https"])
def test_a_slow_handshake_succeeds_within_the_timeout(
    clusters: Clusters, authority: Authority, to: Connect, scheme: str, transport: str
) -> None:
    """Pause the server to simulate a server that is busy or far away."""
    certificate, key = authority.issue("server")
    connection = Connection(authority.path)
    cluster = clusters(ETCD_3_6, connection=connection)
    server = cluster.bootstrap(1, scheme=scheme, ETCD_CERT_FILE=certificate, ETCD_KEY_FILE=key).servers["n1"]
    client = to(server.client_url, connection, transport)
    server.pause()
    resume = threading.Timer(1.0, server.signal, [signal.SIGCONT])
    resume.start()
    try:
        assert client.status(timeout=60.0).leader_id
    finally:
        resume.join()


def test_every_call_of_the_gateway_has_grpc_messages() -> None:
    messages = Messages()
    for rpc in PATHS:
        method = messages.method(rpc)
        assert method.decode(method.encode({})) == {}


def test_messages_are_encoded_as_protobuf_and_decoded_like_the_gateways() -> None:
    messages = Messages()
    answer = messages.method("Maintenance/Status").decode(
        # version "3.6.0", leader 2**63, errors ["e"], isLearner, downgradeInfo {enabled}
        b"\x12\x053.6.0" + b"\x20" + b"\x80" * 9 + b"\x01" + b"\x42\x01e" + b"\x50\x01" + b"\x6a\x02\x08\x01"
    )
    assert answer == {
        "version": "3.6.0",
        "leader": str(2**63),
        "errors": ["e"],
        "isLearner": True,
        "downgradeInfo": {"enabled": True},
    }
    encode = messages.method("Maintenance/Downgrade").encode
    assert encode({"action": "ENABLE", "version": "3.5", "unknown": 1}) == b"\x08\x01\x12\x033.5"
    revoke = messages.method("Auth/RoleRevokePermission").encode
    assert revoke({"role": "r", "key": "/w==", "range_end": "AA=="}) == b"\x0a\x01r\x12\x01\xff\x1a\x01\x00"


def test_nested_bytes_keep_each_character_of_base64_and_text_is_unchanged() -> None:
    """protobuf calls ``urlsafe_b64decode``, which a Python after 3.15 may change to discard ``+`` and ``/``.

    Requests cannot use the URL-safe alphabet instead, because protobuf before 3.13 discards ``-`` and ``_``.
    """
    messages = Messages()
    transaction = {"success": [{"request_put": {"key": "+/+/", "value": "/w=="}}]}
    assert messages.method("KV/Txn").encode(transaction) == b"\x12\x0a\x12\x08\x0a\x03\xfb\xff\xbf\x12\x01\xff"
    assert messages.method("Auth/RoleAdd").encode({"name": "+/"}) == b"\x0a\x02+/"


def test_the_messages_of_the_library_etcd3_are_not_changed() -> None:
    code = (
        "from ansible_collections.quorum.etcd.plugins.module_utils._client.grpc_proto import Messages\n"
        "Messages()\n"
        "import etcd3.etcdrpc as rpc\n"
        "print([field.name for field in rpc.Member.DESCRIPTOR.fields])\n"
    )
    cache = Path(__file__).resolve().parents[3] / ".cache"
    done = subprocess.run(
        [sys.executable, "-c", f"import sys; sys.path.insert(0, {str(cache)!r})\n{code}"],
        capture_output=True,
        text=True,
        check=True,
        timeout=60,
    )
    assert done.stdout.split() == ["['ID',", "'name',", "'peerURLs',", "'clientURLs']"]
    assert done.stderr == ""
