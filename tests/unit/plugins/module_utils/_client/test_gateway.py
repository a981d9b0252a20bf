# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the gateway transport with recorded responses of real servers, and with a server that misbehaves."""

from __future__ import annotations

import contextlib
import json
import select
import socket
import ssl
import threading
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, Write, connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.gateway import (
    GatewayTransport,
    _connection_error,
    gateway_path,
    response_error,
)
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    ClientError,
    ForVoters,
    InvalidInput,
    NoSpace,
    NotFound,
    PermissionDenied,
    Rejected,
    Unauthenticated,
    Unavailable,
    Unreachable,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._client.gateway_support import read_request
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeMonotonicClock
from ansible_collections.quorum.etcd.tests.unit.support.gateway_paths import PATHS
from ansible_collections.quorum.etcd.tests.unit.support.openssl import create_self_signed, openssl
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

RECORDED: dict[str, dict[str, dict[str, t.Any]]] = {
    path.stem: json.loads(path.read_text())
    for path in sorted((Path(__file__).resolve().parents[3] / "fixtures" / "gateway").glob("*.json"))
}

KINDS: dict[str, type[ClientError]] = {
    "alarms no leader": Unavailable,
    "auth not enabled": Rejected,
    "bad field": Rejected,
    "bad json": Rejected,
    "bad token": Unauthenticated,
    "get on an rpc": NotFound,
    "learner again": Rejected,
    "learner not in sync": Rejected,
    "learners too many": Rejected,
    "member unknown": NotFound,
    "member url invalid": Rejected,
    "members no leader": Unavailable,
    "members of a learner": ForVoters,
    "members without token": Unauthenticated,
    "move leader to a stranger": Rejected,
    "no space": NoSpace,
    "no such rpc": NotFound,
    "no token": Unauthenticated,
    "not leader": Rejected,
    "not permitted": PermissionDenied,
    "promote a voter": Rejected,
    "put no leader": Unavailable,
    "range future": Rejected,
    "role unknown": NotFound,
    "snapshot stream refused": PermissionDenied,
    "status without token": Unauthenticated,
    "user exists": Rejected,
    "wrong password": Unauthenticated,
}


def test_each_call_has_its_gateway_path() -> None:
    assert {call: gateway_path(call) for call in PATHS} == PATHS


def test_responses_are_recorded_for_each_minor_version() -> None:
    assert set(RECORDED) == {"3.5.35", "3.6.16", "3.7.3"}


@pytest.mark.parametrize("case", KINDS)
@pytest.mark.parametrize("version", RECORDED)
def test_recorded_errors_map_to_their_exception_classes(version: str, case: str) -> None:
    answer = RECORDED[version][case]
    error = response_error("http://h:2379", "Some/Call", answer["status"], answer["body"])
    assert error.__class__ is KINDS[case]
    assert "http://h:2379" in error.message
    assert "Some/Call" in error.message
    assert error.details["reason"] in error.message
    assert "{" not in error.details["reason"], "the message is taken out of the JSON"
    assert error.endpoint == "http://h:2379"


@pytest.mark.parametrize("version", RECORDED)
def test_unknown_call_has_a_remedy(version: str) -> None:
    answer = RECORDED[version]["no such rpc"]
    assert (
        "enable-grpc-gateway" in response_error("http://h:2379", "Some/Call", answer["status"], answer["body"]).remedy
    )
    unknown = RECORDED[version]["member unknown"]
    assert response_error("http://h:2379", "Some/Call", unknown["status"], unknown["body"]).remedy == ""


@pytest.mark.parametrize(
    ("status", "body", "kind", "reason", "remedy"),
    [
        (
            400,
            "CommonName of client sending a request against gateway will be ignored and not used as expected",
            Unauthenticated,
            "CommonName of client",
            "without a common name",
        ),
        (
            503,
            '{"code":14,"message":"error reading server preface: remote error: tls: bad certificate"}',
            Unavailable,
            "bad certificate",
            "client authentication",
        ),
        (400, "Client sent an HTTP request to an HTTPS server.\n", Rejected, "HTTPS server", "https://"),
        (500, '{"code":2,"message":"raft proposal dropped"}', Unavailable, "raft proposal dropped", ""),
        (500, '{ "code":  15,  "message": "etcdserver: corrupt cluster" }', Rejected, "corrupt cluster", "CORRUPT"),
        (400, '{"code":3,"message":"etcdserver: revision of auth store is old"}', Unauthenticated, "is old", ""),
        (502, "<html>bad gateway</html>", Unavailable, "bad gateway", ""),
        (418, "", Rejected, "HTTP status 418", ""),
        (400, "[1]", Rejected, "[1]", ""),
        (400, '{"error":"old style","code":"text"}', Rejected, "old style", ""),
    ],
)
def test_other_errors_map_to_their_exception_classes(
    status: int, body: str, kind: type[ClientError], reason: str, remedy: str
) -> None:
    error = response_error("http://h:2379", "Some/Call", status, body)
    assert error.__class__ is kind
    assert reason in error.details["reason"]
    assert remedy in error.remedy


# --- a server that answers what the test says ---------------------------------------------------------------------


class Served:
    """A server on loopback that sends prepared responses in order, and records the requests.

    A response is ``(status, body)``, or ``None`` to close the connection without responding.
    """

    def __init__(self, *answers: tuple[int, str] | None, family: socket.AddressFamily = socket.AF_INET) -> None:
        self.requests: list[str] = []
        self.connections = 0
        self._answers = list(answers)
        self._listener = socket.create_server(("::1" if family == socket.AF_INET6 else "127.0.0.1", 0), family=family)
        self.port = self._listener.getsockname()[1]
        self.url = f"http://127.0.0.1:{self.port}"
        self._thread = threading.Thread(target=self._serve, daemon=True)
        self._thread.start()

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        self._thread.join(5)

    def _serve(self) -> None:
        while self._answers:
            try:
                connection, _peer = self._listener.accept()
            except OSError:
                return
            self.connections += 1
            with connection, connection.makefile("rb") as stream:
                while self._answers:
                    text = read_request(stream)
                    if not text:
                        break
                    self.requests.append(text)
                    answer = self._answers.pop(0)
                    if answer is None:
                        break
                    status, body = answer
                    data = body.encode()
                    connection.sendall(f"HTTP/1.1 {status} X\r\nContent-Length: {len(data)}\r\n\r\n".encode() + data)


@pytest.fixture
def served() -> t.Iterator[t.Callable[..., Served]]:
    with contextlib.ExitStack() as stack:

        def make(*answers: tuple[int, str] | None, **options: t.Any) -> Served:
            server = Served(*answers, **options)
            stack.callback(server.close)
            return server

        yield make


Serve = t.Callable[..., Served]
OK = (200, "{}")
OLD = (401, '{"code":16,"message":"etcdserver: invalid auth token"}')
TOKEN = (200, '{"token":"abc.1"}')


_gateways: list[GatewayTransport] = []


def transport(server: Served, **options: t.Any) -> GatewayTransport:
    return gateway_of(server.url, **options)


def gateway_of(url: str, **options: t.Any) -> GatewayTransport:
    _gateways.append(GatewayTransport(url, Connection(**options)))
    return _gateways[-1]


@pytest.fixture(autouse=True)
def closed(served: Serve) -> t.Iterator[None]:
    """Close the client connections after the test, before the servers stop."""
    yield
    while _gateways:
        _gateways.pop().close()


def test_a_call_posts_json_and_decodes_the_response(served: Serve, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:9")
    server = served((200, '{ "a":  1 }'), OK)
    gateway = transport(server, timeout=20.0)
    assert gateway.call("Cluster/MemberList", {"linearizable": True}) == {"a": 1}
    gateway.call("KV/Range", {}, timeout=5.0)
    gateway.close()
    first, second = server.requests
    assert first.startswith("POST /v3/cluster/member/list HTTP/1.1\r\n")
    assert first.endswith('\r\n\r\n{"linearizable": true}')
    assert "authorization" not in first.lower()
    assert 15000 < _grpc_timeout(first) <= 18000
    assert 2000 < _grpc_timeout(second) <= 4500
    assert server.connections == 1, "the connection is kept"


def _grpc_timeout(request: str) -> int:
    (line,) = (line for line in request.splitlines() if line.startswith("Grpc-Timeout: "))
    assert line.endswith("m")
    return int(line[len("Grpc-Timeout: ") : -1])


def test_get_returns_the_status_and_the_body(served: Serve) -> None:
    server = served((503, '{"health":"false"}'))
    gateway = transport(server, user="root", password="p")
    assert gateway.get("/health") == (503, '{"health":"false"}')
    assert [request.split("\r\n")[0] for request in server.requests] == ["GET /health HTTP/1.1"]


def test_the_token_of_a_login_is_reused(served: Serve) -> None:
    server = served(TOKEN, OK, OK)
    gateway = transport(server, user="root", password="secret")
    gateway.call("KV/Range", {})
    gateway.call("KV/Range", {})
    login, first, second = server.requests
    assert "/v3/auth/authenticate" in login
    assert '{"name": "root", "password": "secret"}' in login
    assert "Authorization" not in login
    assert "\r\nAuthorization: abc.1\r\n" in first
    assert "\r\nAuthorization: abc.1\r\n" in second


@pytest.mark.parametrize(
    "stale",
    [
        OLD,
        (400, '{"code":3,"message":"etcdserver: revision of auth store is old"}'),
        (400, '{"code":3,"message":"etcdserver: user name is empty"}'),
    ],
)
def test_an_invalid_token_causes_a_new_login(served: Serve, stale: tuple[int, str]) -> None:
    server = served(TOKEN, OK, stale, (200, '{"token":"def.2"}'), OK)
    gateway = transport(server, user="root", password="secret")
    gateway.call("KV/Range", {})
    gateway.call("KV/Range", {})
    assert "Authorization: def.2" in server.requests[-1]


def test_logins_are_repeated_a_limited_number_of_times(served: Serve) -> None:
    """With auth-token-ttl: 1, on a busy server. One that accepts none is not asked forever."""
    server = served(*[TOKEN, OLD] * 3, TOKEN, OK)
    assert transport(server, user="root", password="secret").call("KV/Range", {}) == {}
    server = served(*[TOKEN, OLD] * 9)
    with pytest.raises(Unauthenticated):
        transport(server, user="root", password="secret").call("KV/Range", {})
    assert len(server.requests) == 10


def test_a_new_password_is_tried_where_the_former_is_refused(served: Serve) -> None:
    wrong = (400, '{"code":3,"message":"etcdserver: authentication failed, invalid user ID or password"}')
    server = served(wrong, TOKEN, OK, OLD, TOKEN, OK)
    gateway = transport(server, user="root", password="former", new_password="latter")
    gateway.call("KV/Range", {})
    gateway.call("KV/Range", {})
    logins = [request for request in server.requests if "/v3/auth/authenticate" in request]
    assert [("former" in login, "latter" in login) for login in logins] == [(True, False), (False, True), (False, True)]


def test_wrong_password_is_not_retried(served: Serve) -> None:
    server = served((400, '{"code":3,"message":"etcdserver: authentication failed, invalid user ID or password"}'), OK)
    with pytest.raises(Unauthenticated) as refused:
        transport(server, user="root", password="secret").call("KV/Range", {})
    assert len(server.requests) == 1
    assert "secret" not in repr(refused.value.__dict__)


def test_no_token_is_sent_while_authentication_is_disabled(served: Serve) -> None:
    server = served((400, '{"code":9,"message":"etcdserver: authentication is not enabled"}'), OK, OK)
    gateway = transport(server, user="root", password="secret")
    gateway.call("KV/Range", {})
    gateway.call("KV/Range", {})
    assert ["Authorization" in request for request in server.requests] == [False, False, False]


def test_a_closed_connection_fails_only_the_current_call(served: Serve) -> None:
    server = served(None, OK)
    gateway = transport(server)
    with pytest.raises(Unreachable, match="closed the connection"):
        gateway.call("KV/Range", {})
    assert gateway.call("KV/Range", {}) == {}, "the next call makes a new one"


def test_reconnect_if_the_server_closed_the_connection(served: Serve) -> None:
    first = served(OK)
    gateway = transport(first)
    assert gateway.call("KV/Range", {}) == {}
    first.close()
    with socket.create_server(("127.0.0.1", first.port)) as listener:
        listener.settimeout(5)
        thread = threading.Thread(target=_answer_once, args=(listener,))
        thread.start()
        assert gateway.call("KV/Put", {}) == {}, "a request is never sent into a connection that is known to be dead"
        thread.join(5)


def _answer_once(listener: socket.socket) -> None:
    connection, _peer = listener.accept()
    with connection, connection.makefile("rb") as stream:
        read_request(stream)
        connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}")


def test_a_silent_server_times_out() -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        gateway = gateway_of(f"http://127.0.0.1:{silent.getsockname()[1]}", timeout=0.2)
        with pytest.raises(Unreachable, match=r"within 0\.2 s"):
            gateway.call("KV/Range", {})


def test_timeout_message_has_the_configured_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    """The login uses up all but a fraction of the timeout."""
    clock = FakeMonotonicClock(0.0)
    monkeypatch.setattr(f"{GatewayTransport.__module__}.time", clock)

    def log_in(listener: socket.socket) -> None:
        connection, _peer = listener.accept()
        with connection, connection.makefile("rb") as stream:
            read_request(stream)
            clock.now = 59.95
            connection.sendall(b'HTTP/1.1 200 OK\r\nContent-Length: 13\r\n\r\n{"token":"t"}')
            stream.read()

    with socket.create_server(("127.0.0.1", 0)) as listener:
        thread = threading.Thread(target=log_in, args=(listener,))
        thread.start()
        gateway = gateway_of(f"http://127.0.0.1:{listener.getsockname()[1]}", user="root", password="x", timeout=60)
        with pytest.raises(Unreachable, match=" 60 s"):
            gateway.call("KV/Range", {})
        gateway.close()
        thread.join(5)


@pytest.mark.parametrize("length", [b"Content-Length: 9999\r\n", b""], ids=["of a length", "until the connection ends"])
def test_timeout_covers_slow_answers(length: bytes) -> None:
    enough = threading.Event()

    def drip(listener: socket.socket) -> None:
        connection, _peer = listener.accept()
        with connection, connection.makefile("rb") as stream, contextlib.suppress(OSError):
            read_request(stream)
            connection.sendall(b"HTTP/1.1 200 OK\r\n" + length + b"\r\n")
            while not enough.wait(0.05):
                connection.sendall(b" ")

    with socket.create_server(("127.0.0.1", 0)) as listener:
        thread = threading.Thread(target=drip, args=(listener,))
        thread.start()
        try:
            gateway = gateway_of(f"http://127.0.0.1:{listener.getsockname()[1]}", timeout=0.3)
            with pytest.raises(Unreachable, match=r"within 0\.3 s"):
                gateway.call("KV/Range", {})
        finally:
            enough.set()
            thread.join(5)


@pytest.mark.parametrize("error", [ssl.SSLEOFError(8, "EOF occurred"), ConnectionResetError(104, "reset by peer")])
def test_a_server_that_requires_a_certificate_closes_the_connection(error: Exception) -> None:
    """With TLS 1.3, there is no alert before the first request."""
    remedies = [
        _connection_error("https://etcd1:2379", error, 5.0, identified=identified).remedy
        for identified in (False, True)
    ]
    assert ["client_cert" in remedy for remedy in remedies] == [True, False]


def test_remedies_for_a_server_that_requires_a_certificate(served: Serve, tmp_path: Path) -> None:
    create_self_signed(tmp_path, "own", subject="/CN=h")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "own.crt", tmp_path / "own.key")
    context.load_verify_locations(tmp_path / "own.crt")
    context.verify_mode = ssl.CERT_OPTIONAL

    def serve(listener: socket.socket) -> None:
        """Answer clients that have a certificate, but drop the third client as if the gateway had moved."""
        for number in range(3):
            with context.wrap_socket(listener.accept()[0], server_side=True) as connection:
                select.select([connection], [], [], 5)
                if connection.getpeercert() and number < 2:
                    read_request(connection.makefile("rb"))
                    connection.sendall(b"HTTP/1.1 200 X\r\nContent-Length: 2\r\n\r\n{}")

    with socket.create_server(("127.0.0.1", 0)) as listener:
        thread = threading.Thread(target=serve, args=[listener], daemon=True)
        thread.start()
        url = f"https://127.0.0.1:{listener.getsockname()[1]}"
        certificate = {"client_cert": f"{tmp_path}/own.crt", "client_key": f"{tmp_path}/own.key"}
        tried(
            lambda: gateway_of(url, validate_certs=False).call("KV/Range", {}),
            lambda: gateway_of(url, validate_certs=False, **certificate).call("KV/Range", {}),
            lambda: transport(served(OK)).call("KV/Range", {}),
            mentions=["client_cert", "client_key", "listen-client-http-urls"],
        )
        tried(
            lambda: gateway_of(url, validate_certs=False, **certificate).call("KV/Range", {}),
            lambda: transport(served(OK)).call("KV/Range", {}),
            mentions=["listen-client-http-urls"],
        )
        thread.join(5)


def test_a_server_with_another_protocol_is_unreachable(served: Serve) -> None:
    """etcd closes the connection, and resets it if there is something left to read."""

    def refuse(listener: socket.socket) -> None:
        for _connection in range(2):
            with listener.accept()[0] as connection:
                select.select([connection], [], [], 5)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        thread = threading.Thread(target=refuse, args=[listener], daemon=True)
        thread.start()
        address = f"127.0.0.1:{listener.getsockname()[1]}"
        tried(
            lambda: gateway_of(f"http://{address}").call("KV/Range", {}),
            lambda: transport(served(OK)).call("KV/Range", {}),
            mentions=["https://", "listen-client-http-urls"],
        )
        with pytest.raises(Unreachable) as refused:
            gateway_of(f"https://{address}", validate_certs=False).call("KV/Range", {})
        assert "client_cert" not in refused.value.remedy, "without TLS, that does not help"
        thread.join(5)


def test_a_refused_connection_is_reported_with_the_endpoint() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        url = f"http://127.0.0.1:{listener.getsockname()[1]}"
    with pytest.raises(Unreachable, match="refused") as refused:
        gateway_of(url).get("/health")
    assert refused.value.endpoint == url


def test_a_response_that_is_not_json_is_an_error(served: Serve) -> None:
    with pytest.raises(NotFound, match="as etcd does"):
        transport(served((200, "hello"))).call("KV/Range", {})


@pytest.mark.parametrize("version", RECORDED)
def test_recorded_responses_are_decoded(served: Serve, version: str) -> None:
    cases: tuple[str, ...] = (
        "version",
        "health",
        "health no space",
        "health no leader",
        "status",
        "status no leader",
        "members",
    )
    cases += ("members with an unstarted learner", "alarms no space", "range", "range nothing", "put", "txn failed")
    recorded = RECORDED[version]
    server = served(*[(recorded[case]["status"], recorded[case]["body"]) for case in cases])
    client = Client(transport(server))
    line = version.rpartition(".")[0]

    assert client.versions().server == version
    assert client.healthy() == (True, "")
    assert client.healthy() == (False, "ALARM NOSPACE")
    assert client.healthy() == (False, "RAFT NO LEADER")
    status = client.status()
    assert (status.version, status.leader_id) == (version, status.member_id)
    assert int(status.member_id, 16) == int(json.loads(recorded["status"]["body"])["header"]["member_id"])
    assert status.storage_version == ("" if line == "3.5" else f"{line}.0")
    lost = client.status()
    assert (lost.leader_id, lost.errors) == ("", ("etcdserver: no leader",))
    (member,) = client.members()
    assert (member.id, member.name, member.started, member.is_learner) == (status.member_id, "n1", True, False)
    learner, voter = sorted(client.members(), key=lambda one: one.started)
    assert (learner.name, learner.started, learner.is_learner) == ("", False, True)
    assert voter == member
    (alarm,) = client.alarms()
    assert (alarm.kind, alarm.member_id) == ("NOSPACE", status.member_id)
    found = client.get(b"k")
    assert found is not None
    assert (found.key, found.value, found.mod_revision) == (b"k", b"v", 2)
    assert client.get(b"x") is None
    assert client.put(b"k", b"v") == 2
    assert client.write_if([Write(b"k", b"v", 0)]) is None


def test_an_ipv6_host_header_has_brackets(served: Serve) -> None:
    server = served(OK, family=socket.AF_INET6)
    gateway_of(f"http://[::1]:{server.port}").call("KV/Range", {})
    assert f"\r\nHost: [::1]:{server.port}\r\n" in server.requests[0]


@pytest.mark.parametrize(
    "endpoint",
    [
        "http://",
        "ftp://h:2379",
        "unix:///run/etcd.sock",
        "http://h:99999",
        "http://h:port",
        "http://u:p@h:2379",
        "http://h:2379/v3",
        "http://h:2379?x=1",
        "http://[::1",
        "http:// h:2379",
        "http://root:hunter2@h:1",
        "http://root:hunter2/@h:1",
        "http://" + "x" * 64 + ".example",
    ],
)
def test_invalid_endpoints_are_refused_without_their_password(endpoint: str) -> None:
    with pytest.raises(InvalidInput) as caught:
        GatewayTransport(endpoint, Connection())
    assert "hunter2" not in str(caught.value)
    tried(
        lambda: GatewayTransport(endpoint, Connection()),
        lambda: GatewayTransport("http://h:2379", Connection()),
        lambda: GatewayTransport("https://h:2379", Connection()),
        mentions=["http://HOST:PORT", "https://HOST:PORT"],
    )


@pytest.mark.parametrize(
    ("endpoint", "options", "url"),
    [
        ("http://h:2379", {}, "http://h:2379"),
        ("http://h:2379/", {}, "http://h:2379"),
        ("h:2379", {}, "http://h:2379"),
        (" h:2379", {}, "http://h:2379"),
        ("[::1]:2379", {}, "http://[::1]:2379"),
    ],
)
def test_connect_normalizes_the_endpoint(endpoint: str, options: dict[str, t.Any], url: str) -> None:
    assert connect(endpoint, Connection(**options)).endpoint == url


def test_remedies_for_unreadable_certificates(tmp_path: Path) -> None:
    def client(**files: str) -> t.Any:
        return connect("h:2379", Connection(**{option: f"{tmp_path}/{name}" for option, name in files.items()}))  # type: ignore[arg-type]

    create_self_signed(tmp_path, "own", subject="/CN=h")
    create_self_signed(tmp_path, "other", subject="/CN=h")
    openssl(tmp_path, "x509", "-in", "own.crt", "-outform", "der", "-out", "own.cer")
    openssl(tmp_path, "ec", "-in", "own.key", "-aes256", "-passout", "pass:secret", "-out", "encrypted.key")

    def converted() -> t.Any:
        (tmp_path / "converted.crt").write_bytes(
            openssl(tmp_path, "x509", "-inform", "der", given=(tmp_path / "own.cer").read_bytes())
        )
        return client(ca_path="converted.crt")

    tried(
        lambda: client(ca_path="own.cer"),
        lambda: client(ca_path="own.crt"),
        converted,
        mentions=["ca_path", "openssl x509 -inform der"],
    )
    for wrong in ({}, {"client_key": "missing.key"}, {"client_key": "other.key"}, {"client_key": "encrypted.key"}):
        tried(
            lambda key=wrong: client(client_cert="own.crt", **key),  # type: ignore[misc]
            lambda: client(client_cert="own.crt", client_key="own.key"),
            mentions=["client_cert", "client_key"],
        )


def test_certificates_are_validated_as_etcd_does(monkeypatch: pytest.MonkeyPatch) -> None:
    """Python 3.13 is strict by default."""
    context = ssl.create_default_context()
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    monkeypatch.setattr(ssl, "create_default_context", lambda **_options: context)
    GatewayTransport("https://127.0.0.1:2379", Connection())
    assert not context.verify_flags & ssl.VERIFY_X509_STRICT


def test_password_is_not_in_repr() -> None:
    assert "secret" not in repr(Connection(user="root", password="secret"))
