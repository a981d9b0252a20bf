# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Open new connections to peer URLs. The open connections of a server prove nothing about its next connection."""

from __future__ import annotations

import contextlib
import dataclasses
import errno
import socket
import ssl
import typing as t

from ..._core.address import PEER_PORT, bracketed, split_http_url
from ..._core.links import CLOSED, TLS, UNREACHABLE, UNRESOLVED, ObservedLink
from ..._core.model import Member
from ..._machine.waiting import map_in_parallel
from .viewpoint import Viewpoint

TIMEOUT_SECONDS = 2.0  # etcd's own timeout for a peer connection, with the default election timeout
CLOSED_AFTER_HANDSHAKE = "it closes the connection after the handshake"
_REQUEST = b"GET /version HTTP/1.0\r\n\r\n"


@dataclasses.dataclass(frozen=True)
class Probe:
    """A way to connect to peers. Without ``tls``, a connection to an HTTPS URL ends before the handshake."""

    viewpoint: Viewpoint = dataclasses.field(default_factory=Viewpoint)
    tls: ssl.SSLContext | None = None
    timeout_seconds: float = TIMEOUT_SECONDS

    def members(self, peers: t.Iterable[Member]) -> tuple[ObservedLink, ...]:
        """Connect to all members in parallel, and return the links whose state is known."""
        return tuple(link for link in map_in_parallel(self._member, peers) if link is not None)

    def url(self, url: str) -> ObservedLink | None:
        """Connect to a URL, and return the link without a member ID, or ``None`` if the attempt proves nothing."""
        parts = split_http_url(url)
        if parts is None:
            return None
        lookup = self.viewpoint.resolve(parts.hostname or "")
        if not (lookup.addresses or lookup.problem):
            return None
        fault, problem = UNRESOLVED, lookup.problem
        for address in lookup.addresses:
            try:
                connection = self.connect(address, parts.port or PEER_PORT)
                if connection is None:
                    return None
                with connection:
                    rejection = self._request(connection, parts.hostname or "") if parts.scheme == "https" else ""
                return ObservedLink("", url, TLS if rejection else "", rejection)
            except OSError as error:
                fault = CLOSED if isinstance(error, ConnectionRefusedError) else UNREACHABLE
                problem = _describe_error(error) + ("" if address == parts.hostname else f" at {address}")
        return ObservedLink("", url, fault, problem)

    def ports(self, host: str, ports: t.Iterable[int]) -> t.Iterator[ObservedLink]:
        """Connect to one port of a host after another, and yield the links whose state is known."""
        return filter(None, (self.url(f"http://{bracketed(host)}:{port}") for port in ports))

    def connect(self, address: str, port: int) -> socket.socket | None:
        """Return a connected socket, or ``None`` if the server's network cannot be entered.

        :raises OSError: the connection fails.
        """
        connection = self.viewpoint.open_socket(address)
        if connection is not None:
            try:
                connection.settimeout(self.timeout_seconds)
                connection.connect((address, port))
            except OSError:
                connection.close()
                raise
        return connection

    def _member(self, member: Member) -> ObservedLink | None:
        """Return the link to a member, which works if any of its peer URLs works."""
        links = []
        for url in member.peer_urls:
            link = self.url(url)
            if link is None or not link.fault:
                return link and dataclasses.replace(link, member_id=member.id)
            links.append(link)
        if not links:
            return None
        is_blocked = links[0].fault == CLOSED and self._accepts_clients(member)
        return dataclasses.replace(links[0], member_id=member.id, fault=UNREACHABLE if is_blocked else links[0].fault)

    def _accepts_clients(self, member: Member) -> bool:
        """Return whether a client URL of the member accepts a connection, which shows that its server is running."""
        links = map(dataclasses.replace(self, tls=None).url, member.client_urls)
        return any(link is not None and not link.fault for link in links)

    def _request(self, connection: socket.socket, host: str) -> str:
        """Send a request over TLS, and return why one side rejects the other side's certificate, or an empty string."""
        if self.tls is None:
            return ""
        # A busy server may answer late, and Python may lack a cipher suite that etcd has. Neither proves anything.
        with contextlib.suppress(socket.timeout):
            try:
                with self.tls.wrap_socket(connection, server_hostname=host.rstrip(".")) as secured:
                    return "" if _is_answered(secured) else CLOSED_AFTER_HANDSHAKE
            except ssl.SSLCertVerificationError as error:
                return f"its certificate is not accepted: {error.verify_message.rstrip('.')}"
            except ssl.SSLError as error:
                is_rejected = "ALERT" in (error.reason or "") and ("CERT" in error.reason or "_CA" in error.reason)
                return f"it rejects the certificate: {error.reason}" if is_rejected else ""
        return ""


def _describe_error(error: OSError) -> str:
    """Return why a connection has failed. The kernel reports a blackhole route as an invalid argument."""
    if isinstance(error, socket.timeout):
        return "timed out"
    return "no usable route" if error.errno == errno.EINVAL else error.strerror or str(error)


def _is_answered(secured: ssl.SSLSocket) -> bool:
    """Send a request, and return whether an answer begins. etcd checks a peer's source address after the handshake."""
    try:
        secured.sendall(_REQUEST)
        return bool(secured.recv(1))
    except (ConnectionError, ssl.SSLEOFError):
        return False
