# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Simulate network links between programs on one machine, which tests can cut or slow down."""

from __future__ import annotations

import contextlib
import socket
import threading
import time
import typing as t

from ansible_collections.quorum.etcd.tests.integration.support import Server

Change = t.Callable[[bytes], bytes]


class Relay:
    """A TCP server on the loopback interface that handles each connection in a thread."""

    def __init__(self) -> None:
        self._listener = socket.create_server(("127.0.0.1", 0), backlog=100)
        self.url = f"http://127.0.0.1:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client = self._listener.accept()[0]
                threading.Thread(target=self._carry, args=(client,), daemon=True).start()

    def _carry(self, client: socket.socket) -> None:
        raise NotImplementedError


class SlowRelay(Relay):
    """A proxy for a member that delays data in both directions, and can modify the member's responses."""

    def __init__(self, url: str, delay: float = 0.0, change: Change = bytes) -> None:
        self._target = int(url.rpartition(":")[2])
        self._delay, self._change = delay, change
        super().__init__()

    def _carry(self, client: socket.socket) -> None:
        member = socket.create_connection(("127.0.0.1", self._target))
        threading.Thread(target=self._pass, args=(client, member, bytes), daemon=True).start()
        self._pass(member, client, self._change)

    def _pass(self, source: socket.socket, target: socket.socket, change: Change) -> None:
        with contextlib.suppress(OSError), source, target:
            while data := source.recv(65536):
                time.sleep(self._delay)
                target.sendall(change(data))


class Eavesdropper(SlowRelay):
    """A proxy for a member that appends everything that clients send to ``heard``."""

    def __init__(self, url: str, heard: bytearray) -> None:
        self._heard = heard
        super().__init__(url)

    def _carry(self, client: socket.socket) -> None:
        member = socket.create_connection(("127.0.0.1", self._target))
        threading.Thread(target=self._pass, args=(client, member, self._record), daemon=True).start()
        self._pass(member, client, bytes)

    def _record(self, data: bytes) -> bytes:
        self._heard += data
        return data


class Side(Relay):
    """An HTTP proxy for a group of servers that can reach each other even while the link is cut.

    Go bypasses proxies for loopback addresses, so the servers advertise 0.0.0.0, which also leads to this machine.
    """

    def __init__(self, link: threading.Event) -> None:
        """Start the proxy. The event ``link`` is set while the other side is reachable."""
        self._link = link
        self._own: set[int] = set()  # the peer ports of the servers on this side
        super().__init__()

    def add(self, server: Server) -> None:
        """Assign a server to this side. Call this before the server's first start."""
        port = int(server.peer_url.rpartition(":")[2])
        self._own.add(port)
        server.peer_url = f"http://0.0.0.0:{port}"
        server.environment["ETCD_INITIAL_ADVERTISE_PEER_URLS"] = server.peer_url
        server.environment["HTTP_PROXY"] = self.url

    def _carry(self, client: socket.socket) -> None:
        """Forward one request and its response, which may be an endless stream."""
        with contextlib.suppress(OSError), client:
            request = b""
            while b"\r\n" not in request:
                data = client.recv(65536)
                if not data:
                    return
                request += data
            line, _end, rest = request.partition(b"\r\n")
            port = int(line.split(b"/")[2].rpartition(b":")[2])
            crosses = port not in self._own
            if crosses:
                self._link.wait()
            with socket.create_connection(("127.0.0.1", port)) as peer:
                peer.sendall(line + b"\r\nConnection: close\r\n" + rest)
                threading.Thread(target=self._pass, args=(peer, client, crosses), daemon=True).start()
                self._pass(client, peer, crosses)

    def _pass(self, source: socket.socket, target: socket.socket, crosses: bool) -> None:
        """Copy data between sockets. A cut link holds back both the data and the closing of the connection."""
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if crosses:
                    self._link.wait()
                target.sendall(data)
        if crosses:
            self._link.wait()
        for end in (source, target):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
