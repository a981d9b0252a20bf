# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check which peer URLs accept connections, and relay connections from old peer addresses to new ones."""

from __future__ import annotations

import contextlib
import functools
import select
import socket
import socketserver
import threading
import typing as t
from urllib.parse import urlsplit, urlunsplit

from .._client.peers.probe import Probe
from .._core.address import is_loopback, parse_url
from .._core.links import UNRESOLVED
from .._machine.waiting import map_in_parallel

# --- Check which peer URLs accept connections ---


def find_reachable_urls(urls: t.Iterable[str], timeout: float) -> frozenset[str]:
    """Return the URLs that accept a TCP connection within ``timeout`` seconds.

    A host name that this machine cannot resolve counts as reachable, because members in containers may resolve it. An
    invalid URL counts as reachable too.
    """
    distinct = tuple(dict.fromkeys(urls))
    links = map_in_parallel(Probe(timeout_seconds=timeout).url, distinct)
    return frozenset(url for url, link in zip(distinct, links) if link is None or link.fault in ("", UNRESOLVED))


# --- An HTTP proxy on loopback that redirects old addresses to new ones ---
#
# etcd connects to its peers at the URLs in its data, through the proxy in its environment. Go never uses a proxy for
# loopback addresses, so the relay itself listens on any old address on loopback.

_MAX_HEAD_BYTES = 64 << 10  # the maximum size of a request line and its headers
_BLOCK_BYTES = 64 << 10
_CONNECT_TIMEOUT_SECONDS = 5.0

Redirects = t.Mapping[str, str]


class Relay:
    """An HTTP proxy on loopback that redirects old peer addresses. Connections wait until ``set_redirects`` is called.

    Every local user can connect to the relay. It therefore connects only to ``peers``, the ``HOST:PORT`` of the
    members, and to the addresses that are passed to ``set_redirects``.
    """

    def __init__(self, peers: t.Iterable[str] = ()) -> None:
        """Bind the proxy to a free port on 127.0.0.1, without serving connections yet."""
        self._peers = frozenset(peers)
        self._places: Redirects = {}
        self._proxy = _Server(("127.0.0.1", 0), _ProxyHandler, self._resolve_destination)
        self._forwarding: list[_Server] = []

    @property
    def url(self) -> str:
        """The proxy URL, for ``HTTP_PROXY`` and ``HTTPS_PROXY``."""
        return f"http://127.0.0.1:{self._proxy.server_address[1]}"

    def close(self) -> None:
        """Stop the proxy and all port forwarders, and close their connections."""
        for server in (self._proxy, *self._forwarding):
            server.stop()

    def set_redirects(self, places: Redirects) -> None:
        """Start to redirect each old ``HOST:PORT`` in ``places`` to its new address, and close open connections.

        The mapping replaces any earlier mapping.

        :raises OSError: an old address on loopback is in use.
        """
        for server in self._forwarding:
            server.stop()
        self._places = dict(places)
        former_here = [
            former for former in places if is_loopback(_split_host_port(former)[0]) and former not in places.values()
        ]
        self._forwarding = [
            _Server(_split_host_port(former), _ForwardHandler, functools.partial(self._resolve_destination, former))
            for former in former_here
        ]
        self._proxy.disconnect()
        for server in (self._proxy, *self._forwarding):
            server.serve()

    def _resolve_destination(self, former: str) -> str:
        """Return the ``HOST:PORT`` to connect to for a requested address: its new address, or the address itself.

        :raises ConnectionRefusedError: the address does not belong to a member.
        """
        if former not in {*self._peers, *self._places, *self._places.values()}:
            raise ConnectionRefusedError(f"{former} is not the address of a member")
        return self._places.get(former, former)


class _Server(socketserver.ThreadingTCPServer):
    """A threaded TCP server that can close its open connections. ``resolve`` returns a handler's destination."""

    allow_reuse_address = True
    daemon_threads = True
    block_on_close = False

    def __init__(
        self, address: tuple[str, int], handler: type[socketserver.BaseRequestHandler], resolve: t.Callable[..., str]
    ) -> None:
        """Listen on an IPv4 or IPv6 address. Connections are not accepted until ``serve`` is called."""
        self.address_family = socket.AF_INET6 if ":" in address[0] else socket.AF_INET
        super().__init__(address, handler)
        self.resolve = resolve
        self._runs = False
        self._connections: set[t.Any] = set()

    def serve(self) -> None:
        """Start to accept connections in a background thread, unless the server is already running."""
        if not self._runs:
            self._runs = True
            threading.Thread(target=self.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()

    def stop(self) -> None:
        """Stop the server, and close its socket and all connections."""
        if self._runs:
            self.shutdown()
        self.server_close()
        self.disconnect()

    def disconnect(self) -> None:
        """Shut down all open connections, but keep listening."""
        for connection in tuple(self._connections):
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def finish_request(self, request: t.Any, client_address: t.Any) -> None:
        """Handle a connection, and track it meanwhile so that ``disconnect`` can close it."""
        self._connections.add(request)
        try:
            super().finish_request(request, client_address)
        finally:
            self._connections.discard(request)

    def handle_error(self, request: t.Any, client_address: t.Any) -> None:
        """Ignore the error, because etcd reconnects after a lost connection."""


class _ForwardHandler(socketserver.BaseRequestHandler):
    """A handler that forwards a TCP connection unchanged to a fixed destination."""

    def handle(self) -> None:
        """Connect to the server's destination, and copy data in both directions until either side closes."""
        server = t.cast("_Server", self.server)
        with _connect(server.resolve()) as target:
            _copy_both_ways(self.request, target)


class _ProxyHandler(socketserver.BaseRequestHandler):
    """A handler that proxies one HTTP request, or a CONNECT tunnel for TLS."""

    def handle(self) -> None:
        """Read one proxy request, connect to its redirected destination, and copy data until either side closes."""
        server = t.cast("_Server", self.server)
        head, rest = self._read_request_head()
        line, _newline, fields = head.partition(b"\r\n")
        method, target, version = line.split(b" ")
        if method == b"CONNECT":
            with _connect(server.resolve(target.decode())) as peer:
                self.request.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
                _copy_both_ways(self.request, peer)
            return
        url = urlsplit(target.decode())
        path = urlunsplit(("", "", url.path or "/", url.query, "")).encode()
        # Without "Connection: close", the client would reuse the connection for requests to other hosts.
        request = b"%s %s %s\r\nConnection: close\r\n%s\r\n\r\n%s" % (method, path, version, fields, rest)
        with _connect(server.resolve(host_and_port(target.decode()))) as peer:
            peer.sendall(request)
            _copy_both_ways(self.request, peer)

    def _read_request_head(self) -> tuple[bytes, bytes]:
        """Read up to the end of the HTTP headers.

        Return the request line with the headers, and any bytes after them.
        """
        received = b""
        while b"\r\n\r\n" not in received:
            block = self.request.recv(_BLOCK_BYTES)
            if not block or len(received) > _MAX_HEAD_BYTES:
                raise ConnectionError("no request")
            received += block
        head, _end, rest = received.partition(b"\r\n\r\n")
        return head, rest


def _connect(address: str) -> t.ContextManager[socket.socket]:
    """Open a TCP connection to ``HOST:PORT``, and return a context manager that closes it.

    Connecting has a timeout, but later reads and writes do not.
    """
    connection = socket.create_connection(_split_host_port(address), timeout=_CONNECT_TIMEOUT_SECONDS)
    connection.settimeout(None)
    return contextlib.closing(connection)


def _split_host_port(address: str) -> tuple[str, int]:
    """Split ``HOST:PORT`` into the host, without brackets, and the port number."""
    host, _colon, port = address.rpartition(":")
    return host.strip("[]"), int(port)


def _copy_both_ways(first: socket.socket, second: socket.socket) -> None:
    """Copy data between two sockets in both directions until either side closes."""
    others = {first: second, second: first}
    while True:
        for source in select.select(list(others), [], [])[0]:
            block = source.recv(_BLOCK_BYTES)
            if not block:
                return
            others[source].sendall(block)


def host_and_port(url: str) -> str:
    """Return the ``HOST:PORT`` of a URL, exactly as written, as etcd sends it to a proxy. No default port is added."""
    return parse_url(url).netloc
