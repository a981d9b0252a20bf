# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Peer URLs: check which accept connections, and lead from former ones to present ones."""

from __future__ import annotations

import contextlib
import functools
import select
import socket
import socketserver
import threading
import typing as t
from urllib.parse import urlsplit, urlunsplit

from .._core.address import is_loopback
from .._machine.waiting import in_parallel

# --- Check which peer URLs accept connections ---

PEER_PORT = 2380


def reachable(urls: t.Iterable[str], timeout: float) -> frozenset[str]:
    """The URLs that accept a connection within ``timeout`` seconds; all are tried at once.

    A host name that this machine cannot resolve counts as reachable: members in containers may resolve it.
    """
    return frozenset(url for url, error in _attempts(urls, timeout).items() if error is None)


def blocked(urls: t.Iterable[str], timeout: float) -> dict[str, str]:
    """The URLs whose ports are closed for this machine, with the reason; all are tried at once.

    A refused connection shows that packets arrive, and that no server listens yet.
    """
    return {
        url: "timed out" if isinstance(error, socket.timeout) else error.strerror or str(error)
        for url, error in _attempts(urls, timeout).items()
        if error is not None and not isinstance(error, ConnectionRefusedError)
    }


def _attempts(urls: t.Iterable[str], timeout: float) -> dict[str, OSError | None]:
    """Why each URL does not accept a connection."""
    todo = tuple(dict.fromkeys(urls))
    return dict(zip(todo, in_parallel(lambda url: _attempt(url, timeout), todo)))


def _attempt(url: str, timeout: float) -> OSError | None:
    try:
        parts = urlsplit(url)
        with contextlib.closing(socket.create_connection((parts.hostname or "", parts.port or PEER_PORT), timeout)):
            return None
    except (socket.gaierror, ValueError):
        return None
    except OSError as error:
        return error


# --- An HTTP proxy on loopback that leads from former addresses to present ones ---
#
# etcd connects to the others at the peer URLs in its data, and through the proxy in its environment. Go never uses a
# proxy for loopback, so for former addresses there the relay itself listens.

_HEAD = 64 << 10  # the longest request head
_BLOCK = 64 << 10
_CONNECT = 5.0  # seconds

Places = t.Mapping[str, str]


class Relay:
    """Connections wait until ``lead`` was called.

    Every local user can connect to the relay. So it only leads to ``peers``, the ``HOST:PORT`` of the members, and to
    the addresses that are passed to ``lead``.
    """

    def __init__(self, peers: t.Iterable[str] = ()) -> None:
        self._peers = frozenset(peers)
        self._places: Places = {}
        self._proxy = _Server(("127.0.0.1", 0), _ProxyHandler, self._place)
        self._forwarding: list[_Server] = []

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self._proxy.server_address[1]}"

    def close(self) -> None:
        for server in (self._proxy, *self._forwarding):
            server.end()

    def lead(self, places: Places) -> None:
        """Lead from each former ``HOST:PORT`` to a present one, and to other peers directly. Ends open connections.

        :raises OSError: a former address on loopback is in use.
        """
        for server in self._forwarding:
            server.end()
        self._places = dict(places)
        former_here = [former for former in places if is_loopback(_parted(former)[0]) and former not in places.values()]
        self._forwarding = [
            _Server(_parted(former), _ForwardHandler, functools.partial(self._place, former)) for former in former_here
        ]
        self._proxy.disconnect()
        for server in (self._proxy, *self._forwarding):
            server.serve()

    def _place(self, former: str) -> str:
        if former not in {*self._peers, *self._places, *self._places.values()}:
            raise ConnectionRefusedError(f"{former} is not the address of a member")
        return self._places.get(former, former)


class _Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    block_on_close = False

    def __init__(
        self, address: tuple[str, int], handler: type[socketserver.BaseRequestHandler], resolve: t.Callable[..., str]
    ) -> None:
        self.address_family = socket.AF_INET6 if ":" in address[0] else socket.AF_INET
        super().__init__(address, handler)
        self.resolve = resolve
        self._runs = False
        self._connections: set[t.Any] = set()

    def serve(self) -> None:
        if not self._runs:
            self._runs = True
            threading.Thread(target=self.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()

    def end(self) -> None:
        if self._runs:
            self.shutdown()
        self.server_close()
        self.disconnect()

    def disconnect(self) -> None:
        for connection in tuple(self._connections):
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def finish_request(self, request: t.Any, client_address: t.Any) -> None:
        self._connections.add(request)
        try:
            super().finish_request(request, client_address)
        finally:
            self._connections.discard(request)

    def handle_error(self, request: t.Any, client_address: t.Any) -> None:
        """A lost connection is no error here: etcd connects again."""


class _ForwardHandler(socketserver.BaseRequestHandler):
    """Passes a connection on as it is."""

    def handle(self) -> None:
        server = t.cast("_Server", self.server)
        with _connected(server.resolve()) as target:
            _pass_on(self.request, target)


class _ProxyHandler(socketserver.BaseRequestHandler):
    """Passes on one request, or a tunnel for TLS."""

    def handle(self) -> None:
        server = t.cast("_Server", self.server)
        head, rest = self._head()
        line, _newline, fields = head.partition(b"\r\n")
        method, target, version = line.split(b" ")
        if method == b"CONNECT":
            with _connected(server.resolve(target.decode())) as peer:
                self.request.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
                _pass_on(self.request, peer)
            return
        url = urlsplit(target.decode())
        path = urlunsplit(("", "", url.path or "/", url.query, "")).encode()
        # The client would send its next request, for whatever host, through the same connection.
        request = b"%s %s %s\r\nConnection: close\r\n%s\r\n\r\n%s" % (method, path, version, fields, rest)
        with _connected(server.resolve(place_of(target.decode()))) as peer:
            peer.sendall(request)
            _pass_on(self.request, peer)

    def _head(self) -> tuple[bytes, bytes]:
        received = b""
        while b"\r\n\r\n" not in received:
            block = self.request.recv(_BLOCK)
            if not block or len(received) > _HEAD:
                raise ConnectionError("no request")
            received += block
        head, _end, rest = received.partition(b"\r\n\r\n")
        return head, rest


def _connected(address: str) -> t.ContextManager[socket.socket]:
    connection = socket.create_connection(_parted(address), timeout=_CONNECT)
    connection.settimeout(None)
    return contextlib.closing(connection)


def _parted(address: str) -> tuple[str, int]:
    host, _colon, port = address.rpartition(":")
    return host.strip("[]"), int(port)


def _pass_on(first: socket.socket, second: socket.socket) -> None:
    """Copy in both directions until one side ends."""
    others = {first: second, second: first}
    while True:
        for source in select.select(list(others), [], [])[0]:
            block = source.recv(_BLOCK)
            if not block:
                return
            others[source].sendall(block)


def place_of(url: str) -> str:
    """``HOST:PORT`` of a URL, as etcd names it to a proxy."""
    return urlsplit(url).netloc
