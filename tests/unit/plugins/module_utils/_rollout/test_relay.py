# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import http.client
import http.server
import socket
import threading
import typing as t
import urllib.request

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._rollout.relay import Relay, host_and_port


class Echo(http.server.BaseHTTPRequestHandler):
    """A handler that echoes the path and the body of each request."""

    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        answer = f"{self.path} {body.decode()}".encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    def log_request(self, *_details: t.Any) -> None:
        pass


@pytest.fixture
def member() -> t.Iterator[str]:
    """Start an echo server, and yield its ``HOST:PORT``."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Echo) as server:
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}).start()
        yield f"127.0.0.1:{server.server_address[1]}"
        server.shutdown()


@pytest.fixture
def relay() -> t.Iterator[Relay]:
    with contextlib.closing(Relay()) as relay:
        yield relay


def test_requests_for_a_former_address_reach_the_present_one(member: str, relay: Relay) -> None:
    relay.set_redirects({"192.0.2.1:2380": member})
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({"http": relay.url}))
    for host in ("192.0.2.1:2380", member):
        with opener.open(f"http://{host}/raft?a=b", b"entry", timeout=5) as answer:
            assert answer.read() == b"/raft?a=b entry"


def test_tunnels_for_tls_reach_the_present_address(member: str, relay: Relay) -> None:
    relay.set_redirects({"etcd2.example:2380": member})
    connection = http.client.HTTPConnection(host_and_port(relay.url), timeout=5)
    connection.set_tunnel("etcd2.example:2380")
    with contextlib.closing(connection):
        for _request in range(2):
            connection.request("POST", "/raft", b"entry")
            assert connection.getresponse().read() == b"/raft entry"


def test_a_former_port_on_loopback_is_served(member: str, relay: Relay) -> None:
    """Go uses no proxy for loopback."""
    with http.server.HTTPServer(("127.0.0.1", 0), Echo) as free:
        former = f"127.0.0.1:{free.server_address[1]}"
    relay.set_redirects({former: member})
    connection = http.client.HTTPConnection(former, timeout=5)
    with contextlib.closing(connection):
        connection.request("POST", "/raft", b"entry")
        assert connection.getresponse().read() == b"/raft entry"
        relay.set_redirects({})
        connection.close()
        with pytest.raises(ConnectionRefusedError):
            connection.request("POST", "/raft", b"entry")


@pytest.mark.parametrize("is_tunnel", [False, True])
@pytest.mark.parametrize("is_peer", [False, True])
def test_only_the_addresses_of_members_are_reached(member: str, *, is_tunnel: bool, is_peer: bool) -> None:
    with contextlib.closing(Relay([member]) if is_peer else Relay()) as relay:
        relay.set_redirects({})
        connection = http.client.HTTPConnection(host_and_port(relay.url), timeout=5)
        if is_tunnel:
            connection.set_tunnel(member)
        with contextlib.closing(connection), contextlib.nullcontext() if is_peer else pytest.raises(ConnectionError):
            connection.request("POST", "/raft" if is_tunnel else f"http://{member}/raft", b"entry")
            assert connection.getresponse().read() == b"/raft entry"


def test_connection_without_a_complete_request_is_closed(relay: Relay) -> None:
    relay.set_redirects({})
    with socket.create_connection(("127.0.0.1", int(relay.url.rpartition(":")[2])), timeout=5) as connection:
        connection.sendall(b"GET")
        connection.shutdown(socket.SHUT_WR)
        assert connection.recv(1) == b""


@pytest.mark.parametrize("closes", [False, True], ids=["new redirects", "end of the relay"])
def test_open_tunnels_are_closed_so_that_etcd_connects_again(member: str, relay: Relay, closes: bool) -> None:
    relay.set_redirects({"etcd2.example:2380": member})
    connection = http.client.HTTPConnection(host_and_port(relay.url), timeout=5)
    connection.set_tunnel("etcd2.example:2380")
    with contextlib.closing(connection):
        connection.connect()
        if closes:
            relay.close()
        else:
            relay.set_redirects({})
        assert connection.sock.recv(1) == b""


def test_old_port_on_loopback_that_another_member_now_has_is_left_to_that_member(member: str, relay: Relay) -> None:
    relay.set_redirects({member: "127.0.0.1:1", "etcd2.example:2380": member})
    with contextlib.closing(http.client.HTTPConnection(member, timeout=5)) as connection:
        connection.request("POST", "/raft", b"entry")
        assert connection.getresponse().read() == b"/raft entry"
