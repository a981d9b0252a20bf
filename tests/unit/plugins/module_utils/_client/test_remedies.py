# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the remedies for errors from etcd, with fake servers that fail for the same reasons as real servers."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import socket
import ssl
import threading
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._client.gateway import (
    NO_PASSWORD,
    WRONG_PASSWORD,
    GatewayTransport,
    response_error,
)
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._client.gateway_support import read_request
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster
from ansible_collections.quorum.etcd.tests.unit.support.openssl import create_self_signed
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

MIB = 2**20


def refuse(message: str, *, code: int = 3, status: int = 400) -> t.NoReturn:
    raise response_error("https://h:2379", "KV/Put", status, json.dumps({"code": code, "message": message}))


# --- logins ---


class User(t.NamedTuple):
    """An etcd user. ``password`` is ``None`` if the user logs in with a certificate."""

    password: str | None
    writes: bool = True


USERS = {"root": User("secret"), "app": User(None), "reader": User("secret", writes=False)}


def put(*, user: str = "", password: str = "", common_name: str = "", over: str = "gateway") -> None:
    """Simulate a write to a server that has authentication and ``client-cert-auth`` enabled."""
    if common_name and over == "gateway":
        reason = "CommonName of client sending a request against gateway will be ignored and not used as expected"
        raise response_error("https://h:2379", "KV/Put", 400, reason)
    if user and USERS[user].password is None:
        refuse(f"auth: authentication failed, {NO_PASSWORD}")
    if user and USERS[user].password != password:
        refuse(f"etcdserver: {WRONG_PASSWORD}")
    if not (user or common_name):
        refuse("etcdserver: user name is empty")
    if not USERS[user or common_name].writes:
        refuse("etcdserver: permission denied", code=7, status=403)


def test_remedies_for_failed_logins() -> None:
    tried(put, lambda: put(user="root", password="secret"))
    tried(
        lambda: put(user="root", password="public"),
        lambda: put(user="root", password="secret"),
    )
    tried(
        lambda: put(user="reader", password="secret"),
        lambda: put(user="root", password="secret"),
    )


def test_remedies_for_failed_logins_by_certificate() -> None:
    tried(
        lambda: put(user="app", password="guess"),
        lambda: put(common_name="app", over="grpc"),
        mentions=["client_cert"],
    )
    for user in ("", "root"):
        tried(
            lambda user=user: put(user=user, password="secret", common_name="app"),  # type: ignore[misc]
            lambda: put(user="root", password="secret"),
        )


# --- the state of a cluster ---


def test_remedy_for_a_request_to_a_learner() -> None:
    cluster = FakeCluster(3)
    cluster.members["n3"].is_learner = True
    tried(
        lambda: cluster.client("n3").put(b"k", b"v"),
        lambda: cluster.client("n1").put(b"k", b"v"),
    )


@dataclasses.dataclass
class Databases:
    """The databases of three members.

    The alarm stays until it is disarmed, and is raised again if a database is still too large.
    """

    quota: int = 100
    sizes: tuple[int, ...] = (101, 101, 100)
    free: int = 0
    alarm: bool = True

    def compact(self) -> None:
        self.free = 60

    def defragment(self) -> None:
        self.sizes = tuple(size - self.free for size in self.sizes)

    def put(self) -> None:
        self.alarm = self.alarm or max(self.sizes) > self.quota
        if self.alarm:
            refuse("etcdserver: mvcc: database space exceeded", code=8, status=429)


def test_remedy_for_a_full_database() -> None:
    def raise_quota() -> None:
        databases = Databases(quota=200)
        databases.alarm = False
        databases.put()

    def defragment() -> None:
        databases = Databases()
        databases.compact()
        databases.defragment()
        databases.alarm = False
        databases.put()

    tried(
        Databases().put,
        raise_quota,
        defragment,
        mentions=["quota-backend-bytes", "NOSPACE"],
    )


def test_remedy_for_a_request_that_is_too_large() -> None:
    """The server's gRPC library refuses those that are half a MiB above the limit before etcd sees them."""

    def store(size: int, limit: int = 3 * MIB // 2) -> None:
        if size > limit + MIB // 2:
            refuse(f"grpc: received message larger than max ({size} vs. {limit + MIB // 2})", code=8, status=429)
        if size > limit:
            refuse("etcdserver: request is too large")

    tried(
        lambda: store(7 * MIB // 4),
        lambda: store(MIB),
        lambda: store(7 * MIB // 4, limit=2 * MIB),
        mentions=["max-request-bytes"],
    )
    tried(
        lambda: store(9 * MIB),
        lambda: store(MIB),
        lambda: store(9 * MIB, limit=10 * MIB),
        mentions=["max-request-bytes"],
    )


def test_remedy_for_a_corrupt_member() -> None:
    """The alarm outlives its member."""
    alarms = {"n3"}

    def store() -> None:
        if alarms:
            refuse("etcdserver: corrupt cluster", code=15, status=500)

    def replace_and_disarm() -> None:
        alarms.remove("n3")
        store()

    tried(store, replace_and_disarm, mentions=["CORRUPT"])


# --- how a server is set up ---


def test_remedy_for_a_gateway_that_cannot_reach_its_server() -> None:
    """It logs in there with the server's certificate, unless it has another one."""

    def ask(*, server: str = "server", client: str = "") -> None:
        if "client" not in (client or server):
            message = "error reading server preface: remote error: tls: bad certificate"
            refuse(f'connection error: desc = "{message}"', code=14, status=503)

    tried(
        ask,
        lambda: ask(server="server, client"),
        lambda: ask(client="client"),
        mentions=["client-cert-file"],
    )


def test_remedy_for_a_server_that_lacks_the_call() -> None:
    def ask(*, port: int = 2379, version: str = "3.6", gateway: bool = True) -> None:
        if port != 2379 or version < "3.5" or not gateway:
            raise response_error(f"http://h:{port}", "Maintenance/Downgrade", 404, "404 page not found\n")

    states: tuple[dict[str, t.Any], ...] = ({"port": 2380}, {"version": "3.4"}, {"gateway": False})
    for state in states:
        tried(
            lambda state=state: ask(**state),  # type: ignore[misc]
            ask,
            mentions=["enable-grpc-gateway"],
        )


@contextlib.contextmanager
def serving(tls: ssl.SSLContext | None) -> t.Iterator[str]:
    """Start a server with or without TLS, and yield its address.

    Like Go's HTTP server, the server also responds to clients that use the wrong scheme.
    """

    def answer(connection: socket.socket) -> None:
        by_tls = connection.recv(1, socket.MSG_PEEK) == b"\x16"
        status, text = "200 OK", "{}"
        if by_tls and tls:
            connection = tls.wrap_socket(connection, server_side=True)
        elif by_tls or tls:
            status, text = "400 Bad Request", "Client sent an HTTP request to an HTTPS server.\n"
        with connection, connection.makefile("rb") as stream:
            if by_tls and not tls:
                connection.recv(MIB)
            else:
                read_request(stream)
            connection.sendall(f"HTTP/1.1 {status}\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())

    def serve() -> None:
        while True:
            try:
                connection = listener.accept()[0]
            except OSError:
                return
            with connection, contextlib.suppress(OSError):
                answer(connection)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        thread = threading.Thread(target=serve, daemon=True)
        thread.start()
        yield f"127.0.0.1:{listener.getsockname()[1]}"
        listener.shutdown(socket.SHUT_RDWR)
        thread.join(5)


def ask(url: str, **options: t.Any) -> None:
    gateway = GatewayTransport(url, Connection(**options))
    try:
        gateway.call("KV/Range", {})
    finally:
        gateway.close()


def test_remedies_for_tls_errors(tmp_path: Path) -> None:
    for name in ("own", "other"):
        create_self_signed(tmp_path, name, "-addext", "subjectAltName=IP:127.0.0.1", subject="/CN=h")
    own, other = (
        {"client_cert": f"{tmp_path}/{name}.crt", "client_key": f"{tmp_path}/{name}.key"} for name in ("own", "other")
    )
    trust = {"ca_path": f"{tmp_path}/own.crt"}
    context, strict = (ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER) for _number in range(2))
    for one in (context, strict):
        one.load_cert_chain(own["client_cert"], own["client_key"])
    strict.load_verify_locations(own["client_cert"])
    strict.verify_mode = ssl.CERT_REQUIRED
    strict.maximum_version = ssl.TLSVersion.TLSv1_2  # later versions check the certificate after the client's handshake
    with serving(context) as address, serving(strict) as with_certificates, serving(None) as plain:
        tried(
            lambda: ask(f"http://{address}"),
            lambda: ask(f"https://{address}", **trust),
            mentions=["https://"],
        )
        local = address.replace("127.0.0.1", "localhost")
        for url, options in ((f"https://{address}", {"ca_path": other["client_cert"]}), (f"https://{local}", trust)):
            tried(
                lambda url=url, options=options: ask(url, **options),  # type: ignore[misc]
                lambda: ask(f"https://{address}", **trust),
                mentions=["ca_path"],
            )
        for wrong in ({}, other):
            tried(
                lambda wrong=wrong: ask(f"https://{with_certificates}", **trust, **wrong),  # type: ignore[misc]
                lambda: ask(f"https://{with_certificates}", **trust, **own),
                mentions=["client_cert", "client_key"],
            )
        tried(
            lambda: ask(f"https://{plain}", **trust),
            lambda: ask(f"https://{address}", **trust),
            lambda: ask(f"http://{plain}"),
            mentions=["http://"],
        )
