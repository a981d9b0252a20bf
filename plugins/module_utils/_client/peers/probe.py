# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Open new connections to peer URLs. The open connections of a server prove nothing about its next connection."""

from __future__ import annotations

import contextlib
import dataclasses
import errno
import re
import socket
import ssl
import typing as t

from ..._core.address import PEER_PORT, bracketed, split_http_url
from ..._core.formats.certificate import has_wildcard_for, names_as_issuer
from ..._core.links import CLOSED, TLS, UNREACHABLE, UNRESOLVED, WRONG_SCHEME, ObservedLink
from ..._core.model import Member
from ..._machine.waiting import map_in_parallel
from .viewpoint import Viewpoint

TIMEOUT_SECONDS = 2.0  # etcd's own timeout for a peer connection, with the default election timeout
CLOSED_AFTER_HANDSHAKE = "it closes the connection after the handshake"
_REQUEST = b"GET /version HTTP/1.0\r\n\r\n"
_SUCCESS = re.compile(rb"HTTP/1\.[01] 200")
# OpenSSL's X509_V_ERR_* codes
_HOST_NAME_MISMATCH = 62
_ISSUER_NOT_FOUND = (18, 20)
_KEY_TOO_SMALL = (66, 67)
_ANSWER_BYTES = 4096
# A server with TLS closes a plain connection at once, so a longer wait would only be spent on servers that hang.
_PLAIN_ANSWER_TIMEOUT_SECONDS = 0.5


@dataclasses.dataclass(frozen=True)
class Probe:
    """A way to connect to peers. Without ``tls``, a connection to an HTTPS URL ends before the handshake.

    :ivar checks_scheme: whether to find out if a server uses the other scheme, which needs a request at an HTTP URL.
    """

    viewpoint: Viewpoint = dataclasses.field(default_factory=Viewpoint)
    tls: ssl.SSLContext | None = None
    timeout_seconds: float = TIMEOUT_SECONDS
    checks_scheme: bool = False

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
        port = parts.port or PEER_PORT
        fault, problem = UNRESOLVED, lookup.problem
        for address in lookup.addresses:
            try:
                connection = self.connect(address, port)
                if connection is None:
                    return None
                with connection:
                    if parts.scheme == "https":
                        fault, problem = self._try_https(connection, parts.hostname or "", address, port)
                    else:
                        fault, problem = self._try_http(connection, address, port)
                return ObservedLink("", url, fault, problem)
            except OSError as error:
                fault = CLOSED if isinstance(error, ConnectionRefusedError) else UNREACHABLE
                problem = _describe_error(error) + ("" if address == parts.hostname else f" at {address}")
        return ObservedLink("", url, fault, problem)

    def ports(self, host: str, ports: t.Iterable[int]) -> t.Iterator[ObservedLink]:
        """Connect to one port of a host after another, and yield the links whose state is known."""
        return filter(None, (self.url(port_url(host, port)) for port in ports))

    def open(self, url: str) -> socket.socket | None:
        """Return a connection to a URL that is ready for HTTP requests, or ``None`` if that fails for any reason."""
        parts = split_http_url(url)
        if parts is None or (parts.scheme == "https" and self.tls is None):
            return None
        host = parts.hostname or ""
        for address in self.viewpoint.resolve(host).addresses:
            with contextlib.suppress(OSError):
                connection = self.connect(address, parts.port or PEER_PORT)
                if connection is None or self.tls is None or parts.scheme == "http":
                    return connection
                return self.tls.wrap_socket(connection, server_hostname=host.rstrip("."))
        return None

    def read_certificate(self, url: str) -> bytes | None:
        """Return the unverified certificate at a URL in DER format, or ``None`` if no server with TLS answers there.

        The result is empty if the server ends the handshake, as TLS 1.2 does for a client without a certificate.
        """
        parts = split_http_url(url)
        if parts is None:
            return None
        for address in self.viewpoint.resolve(parts.hostname or "").addresses:
            try:
                connection = self.connect(address, parts.port or PEER_PORT)
                if connection is not None:
                    with connection:
                        return _read_certificate(connection)
            except OSError as error:
                if isinstance(error, ssl.SSLError) and _is_alert(error):
                    return b""
        return None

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
        best = next((link for link in links if link.is_accepted), links[0])
        is_blocked = best.fault == CLOSED and self._accepts_clients(member)
        return dataclasses.replace(best, member_id=member.id, fault=UNREACHABLE if is_blocked else best.fault)

    def _accepts_clients(self, member: Member) -> bool:
        """Return whether a client URL of the member accepts a connection, which shows that its server is running."""
        links = map(dataclasses.replace(self, tls=None, checks_scheme=False).url, member.client_urls)
        return any(link is not None and not link.fault for link in links)

    def _try_https(self, connection: socket.socket, host: str, address: str, port: int) -> tuple[str, str]:
        """Send a request over TLS, and return the proven fault with its problem, or two empty strings."""
        if self.tls is None:
            return "", ""
        # A busy server may answer late, and Python may lack a cipher suite that etcd has. Neither proves anything.
        with contextlib.suppress(socket.timeout):
            try:
                with self.tls.wrap_socket(connection, server_hostname=host.rstrip(".")) as secured:
                    if not _request_version(secured):  # etcd checks a peer's source address after the handshake
                        return TLS, CLOSED_AFTER_HANDSHAKE
            except ssl.SSLCertVerificationError as error:
                if not self._is_accepted_by_go(error, host.rstrip("."), address, port):
                    return TLS, f"its certificate is not accepted: {error.verify_message.rstrip('.')}"
            except ssl.SSLError as error:
                if _is_alert(error) and ("CERT" in error.reason or "_CA" in error.reason):
                    return TLS, f"it rejects the certificate: {error.reason}"
                if self.checks_scheme and not _is_alert(error) and self._confirm(_speaks_http, address, port):
                    return WRONG_SCHEME, "it answers without TLS"
        return "", ""

    def _is_accepted_by_go(self, error: ssl.SSLCertVerificationError, host: str, address: str, port: int) -> bool:
        """Return whether OpenSSL rejects a certificate for a short key, a wildcard or an issuer that etcd accepts."""
        if error.verify_code in _ISSUER_NOT_FOUND:
            return self._confirm(
                lambda connection: self._names_trusted_ca(_read_certificate(connection, host)), address, port
            )
        if error.verify_code == _HOST_NAME_MISMATCH:
            return self._confirm(
                lambda connection: has_wildcard_for(_read_certificate(connection, host), host), address, port
            )
        return error.verify_code in _KEY_TOO_SMALL

    def _names_trusted_ca(self, certificate_der: bytes) -> bool:
        """Return whether a certificate names a trusted CA as its issuer.

        Unlike Go, OpenSSL overlooks a CA that has the certificate's own subject, or that has a new serial number.
        """
        trusted = self.tls.get_ca_certs(binary_form=True) if self.tls is not None else []
        return any(names_as_issuer(certificate_der, ca_der) for ca_der in trusted)

    def _try_http(self, connection: socket.socket, address: str, port: int) -> tuple[str, str]:
        """Return the proven fault of a plain connection with its problem, or two empty strings."""
        if self.checks_scheme:
            connection.settimeout(_PLAIN_ANSWER_TIMEOUT_SECONDS)
            with contextlib.suppress(OSError):
                if not _request_version(connection).startswith(b"HTTP/") and self._confirm(_speaks_tls, address, port):
                    return WRONG_SCHEME, "it requires TLS"
        return "", ""

    def _confirm(self, test: t.Callable[[socket.socket], bool], address: str, port: int) -> bool:
        """Return whether a new connection passes a test."""
        with contextlib.suppress(OSError):
            connection = self.connect(address, port)
            if connection is not None:
                with connection:
                    return test(connection)
        return False


def port_url(host: str, port: int) -> str:
    """Return a URL with which to probe a port whose scheme does not matter."""
    return f"http://{bracketed(host)}:{port}"


def _describe_error(error: OSError) -> str:
    """Return why a connection has failed. The kernel reports a blackhole route as an invalid argument."""
    if isinstance(error, socket.timeout):
        return "timed out"
    return "no usable route" if error.errno == errno.EINVAL else error.strerror or str(error)


def _request_version(connection: socket.socket) -> bytes:
    """Send a request, and return the beginning of the answer, which is empty if the server closes the connection."""
    try:
        connection.sendall(_REQUEST)
        return connection.recv(_ANSWER_BYTES)
    except (ConnectionError, ssl.SSLEOFError):
        return b""


def _speaks_http(connection: socket.socket) -> bool:
    """Return whether a plain request succeeds. Some servers with TLS answer such a request with an HTTP error."""
    return _SUCCESS.match(_request_version(connection)) is not None


def _speaks_tls(connection: socket.socket) -> bool:
    """Return whether the server takes part in a TLS handshake."""
    try:
        _read_certificate(connection)
    except ssl.SSLError as error:
        return _is_alert(error)
    return True


def _is_alert(error: ssl.SSLError) -> bool:
    """Return whether the server has sent a TLS alert."""
    return "ALERT" in (error.reason or "")


def _read_certificate(connection: socket.socket, host: str | None = None) -> bytes:
    """Return a server's certificate in DER format. No data is sent, so the certificate is not verified.

    :raises OSError: the handshake fails.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    with context.wrap_socket(connection, server_hostname=host) as secured:
        return secured.getpeercert(binary_form=True) or b""
