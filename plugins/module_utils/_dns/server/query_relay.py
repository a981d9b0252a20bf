# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hold the queries to a DNS server while it restarts.

A client whose query is refused asks its next nameserver at once. If that nameserver does not have the records, the name
does not exist for the client.
"""

from __future__ import annotations

import concurrent.futures
import contextlib
import socket
import threading
import time
import typing as t

# How long a query is held. The C library gives up after five seconds.
_QUERY_TIMEOUT_SECONDS = 4.0
_PAUSE_SECONDS = 0.01
# The time that the server has to answer the queries that it has already received.
_IN_FLIGHT_SECONDS = 0.1
_MAX_HELD_QUERIES = 32
# The largest answer that every client accepts over UDP.
_MAX_UDP_BYTES = 512


@contextlib.contextmanager
def hold_queries(addresses: t.Iterable[str], port: int) -> t.Iterator[None]:
    """Hold the UDP queries to a DNS server while the block restarts it, and forward them over TCP once it is back.

    This binds a second socket to each address, and skips addresses at which that fails. The newest socket at an address
    receives the packets: first the socket of this function, then the socket of the restarted server.

    Leaving the block waits until the held queries are answered or have timed out.
    """
    with contextlib.ExitStack() as stack:
        sockets = [
            stack.enter_context(sock) for address in addresses for sock in [_bind(address, port)] if sock is not None
        ]
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(_MAX_HELD_QUERIES))
        restarted = threading.Event()
        threads = [threading.Thread(target=_receive, args=(sock, pool, restarted)) for sock in sockets]
        for thread in threads:
            thread.start()
        time.sleep(_IN_FLIGHT_SECONDS)
        try:
            yield
        finally:
            restarted.set()
            for thread in threads:
                thread.join()


def _bind(address: str, port: int) -> socket.socket | None:
    """Bind a second UDP socket to a server's address. Return ``None`` if that fails, as for link-local addresses."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    sock = socket.socket(family, socket.SOCK_DGRAM)
    try:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        if family == socket.AF_INET6:
            sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
        sock.bind((address, port))
    except OSError:
        sock.close()
        return None
    sock.settimeout(_PAUSE_SECONDS)
    return sock


def _receive(sock: socket.socket, pool: concurrent.futures.ThreadPoolExecutor, restarted: threading.Event) -> None:
    """Receive queries, and forward each query in the thread pool, until the server has restarted and no query is left.

    After the restart, accept only a limited number of queries, in case the server's own socket does not receive them.
    """
    remaining = _MAX_HELD_QUERIES
    while remaining:
        try:
            query, client = sock.recvfrom(_MAX_UDP_BYTES)
        except socket.timeout:
            if restarted.is_set():
                return
        else:
            pool.submit(_forward_query, sock, query, client, time.monotonic() + _QUERY_TIMEOUT_SECONDS)
            remaining -= restarted.is_set()


def _forward_query(sock: socket.socket, query: bytes, client: t.Any, deadline: float) -> None:
    """Forward a UDP query to the local server over TCP, and send the answer back to ``client``.

    Failures are retried until the monotonic ``deadline``, and the query is then dropped.
    """
    host, port = sock.getsockname()[:2]
    server = ({"0.0.0.0": "127.0.0.1", "::": "::1"}.get(host, host), port)
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            answer = _ask(server, query)
            if answer:
                sock.sendto(answer if len(answer) <= _MAX_UDP_BYTES else _build_truncated_answer(query), client)
                return
        time.sleep(_PAUSE_SECONDS)


def _ask(server: tuple[str, int], query: bytes) -> bytes:
    """Send a DNS query over TCP, and return the answer, or empty bytes if the server closes the connection early."""
    with socket.create_connection(server, timeout=_QUERY_TIMEOUT_SECONDS) as connection, connection.makefile(
        "rb"
    ) as stream:
        connection.sendall(len(query).to_bytes(2, "big") + query)
        size = int.from_bytes(stream.read(2), "big")
        answer = stream.read(size)
        return answer if len(answer) == size else b""


def _build_truncated_answer(query: bytes) -> bytes:
    """Build an empty answer with the flags QR and TC, which makes the client repeat its query over TCP."""
    return query[:2] + bytes((query[2] | 0x82, query[3])) + query[4:]
