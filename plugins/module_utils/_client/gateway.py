# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provide the transport over etcd's HTTP/JSON gateway, using only Python's standard library."""

from __future__ import annotations

import base64
import contextlib
import http.client
import json
import os
import re
import selectors
import socket
import ssl
import threading
import time
import typing as t
from urllib.parse import urlsplit

from .._core.address import without_credentials
from .._core.errors import (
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
from .._core.limits import MAX_REPLY_BYTES
from .name_lookup import Lookup, look_up
from .transport import Connection

_PARTIAL_CHAIN = ssl.VerifyFlags(0x80000)  # ssl.VERIFY_X509_PARTIAL_CHAIN since Python 3.10
# The gateway paths that cannot be derived from the name of the call.
_OTHER_PATHS = {
    "Auth/UserChangePassword": "auth/user/changepw",
    "KV/Compact": "kv/compaction",
    "KV/DeleteRange": "kv/deleterange",
    "Lease/LeaseTimeToLive": "lease/timetolive",
    "Maintenance/HashKV": "maintenance/hashkv",
    "Maintenance/MoveLeader": "maintenance/transfer-leadership",
}

DEFAULT_PORT = 2379
NAME_UNRESOLVED = "its name does not resolve"

# etcd's share of a call's timeout, so that its own error arrives before the socket times out.
_SERVER_TIMEOUT_FRACTION = 0.9

# If tokens are valid for only a second, a token can expire before a busy server has handled the request.
_MAX_LOGIN_RETRIES = 4

_READ_BLOCK_BYTES = 1 << 16
REPLY_TOO_LARGE = "reply larger than max"  # the ``reason`` of ``reply_too_large_error``

_TRIAL_READ = {"key": base64.b64encode(b"health").decode(), "serializable": True, "keys_only": True}
# Without a token, etcd may take the user from the client's certificate, or from the certificate of its own HTTP
# gateway. A token takes precedence, and is ignored while authentication is off.
_INVALID_TOKEN = "invalid"

# etcd's messages
AUTHENTICATION_OFF = "authentication is not enabled"
WRONG_PASSWORD = "authentication failed, invalid user ID or password"
NO_USER = "user name is empty"
NO_PASSWORD = "password was given for no password user"


class _ErrorRule(t.NamedTuple):
    """An error message of etcd that needs a remedy, or a different exception class than its gRPC code implies."""

    fragment: str
    kind: type[ClientError]
    remedy: str = ""


_TOO_LARGE = (
    "The limit is the setting max-request-bytes, by default 1.5 MiB for a key and its value. Store less, or raise it "
    "on all members."
)
_ERROR_RULES = (
    _ErrorRule(NO_USER, Unauthenticated, "Log in with a user and its password."),
    _ErrorRule(WRONG_PASSWORD, Unauthenticated, "Check the user and password of the login."),
    _ErrorRule(
        NO_PASSWORD, Unauthenticated, "This user logs in by certificate only, over gRPC: set client_cert, not user."
    ),
    _ErrorRule("invalid auth token", Unauthenticated),
    _ErrorRule("revision of auth store is old", Unauthenticated),
    _ErrorRule(
        "invalid auth management",
        Rejected,
        "etcd needs the user root with the role root while authentication is enabled. Disable authentication first.",
    ),
    _ErrorRule("password length exceeds 72 bytes", Rejected, "Choose a password of at most 72 bytes."),
    _ErrorRule("user name not found", NotFound),
    _ErrorRule("role name not found", NotFound),
    _ErrorRule("role is not granted to the user", NotFound),
    _ErrorRule("permission is not granted to the role", NotFound),
    # In streams, etcd 3.5 sends this message without a gRPC code.
    _ErrorRule("permission denied", PermissionDenied, "Log in as a user with a role that allows this."),
    _ErrorRule("rpc not supported for learner", ForVoters, "Ask a voting member."),
    _ErrorRule(
        "database space exceeded",
        NoSpace,
        "Raise quota-backend-bytes, or compact and defragment every member. Then disarm the NOSPACE alarm.",
    ),
    _ErrorRule("request is too large", Rejected, _TOO_LARGE),
    _ErrorRule("message larger than max", Rejected, _TOO_LARGE),
    _ErrorRule(
        "corrupt cluster",
        Rejected,
        "If a majority of the voters has no CORRUPT alarm, stop the member with the alarm, rename its data directory, "
        "replace the member, and then disarm the alarm. Otherwise, stop no member, and restore a backup.",
    ),
    _ErrorRule(
        "CommonName of client sending a request against gateway will be ignored",
        Unauthenticated,
        "Log in with a user, its password and a client certificate without a common name: etcd's HTTP gateway accepts "
        "no others.",
    ),
    _ErrorRule(
        "error reading server preface",
        Unavailable,
        "Use a server certificate that is also valid for client authentication, or set client-cert-file.",
    ),
    _ErrorRule("Client sent an HTTP request to an HTTPS server", Rejected, "Use https:// for the endpoint."),
)

# gRPC codes, https://grpc.io/docs/guides/status-codes/
_BY_CODE: dict[int, type[ClientError]] = {
    2: Unavailable,
    3: Rejected,
    4: Unavailable,
    5: NotFound,
    7: PermissionDenied,
    8: Unavailable,
    9: Rejected,
    11: Rejected,
    12: NotFound,
    13: Unavailable,
    14: Unavailable,
    15: Rejected,
    16: Unauthenticated,
}
_BY_STATUS: dict[int, type[ClientError]] = {
    401: Unauthenticated,
    403: PermissionDenied,
    404: NotFound,
    405: NotFound,
    408: Unavailable,
    429: Unavailable,
    501: NotFound,
}
_VERBS: dict[type[ClientError], str] = {
    NotFound: "did not find it",
    PermissionDenied: "denied permission",
    Unauthenticated: "rejected the credentials",
    Unavailable: "is not available",
}
_TLS_ERRORS: dict[str, tuple[type[ClientError], str, str]] = {
    "untrusted": (
        Unauthenticated,
        "{endpoint} has a certificate that is not trusted: {reason}.",
        "Check ca_path, and that the certificate is valid for the endpoint's host.",
    ),
    "rejected": (
        Unauthenticated,
        "{endpoint} rejects the client certificate, or requires one: {reason}.",
        "Check client_cert and client_key.",
    ),
    "failed": (
        Unreachable,
        "The TLS connection to {endpoint} failed: {reason}.",
        "Check that the server has TLS there. If it has none, use http://.",
    ),
}


def gateway_path(rpc: str) -> str:
    """Return the gateway path of a call, such as ``/v3/auth/role/grant`` for ``Auth/RoleGrantPermission``."""
    service, _slash, call = rpc.partition("/")
    words = [word for word in re.findall("[A-Z][a-z]+", call) if word != service]
    return "/v3/" + (_OTHER_PATHS.get(rpc) or "/".join([service, *words[:2]]).lower())


def response_error(endpoint: str, subject: str, status: int, body: str) -> ClientError:
    """Build the exception, with a remedy if one is known, for a response whose HTTP status is not 200.

    :param subject: the call or the path that was requested.
    :param body: an error object of the gateway (etcd 3.4 to 3.7), the error object of a stream (nested in ``error``),
        or plain text.
    """
    code, reason = _code_and_reason(body)
    remedy = ""
    kind: type[ClientError]
    for error in _ERROR_RULES:
        if error.fragment in reason:
            kind, remedy = error.kind, error.remedy
            break
    else:
        kind = _BY_CODE.get(code) or error_class(status)
    if kind is NotFound and (not code or reason == "Not Found"):
        remedy = (
            "Check that this is a client URL of an etcd server, that its version has this call, and that its gateway "
            "is enabled (enable-grpc-gateway)."
        )
    reason = reason or f"HTTP status {status}"
    return kind(
        f"{endpoint} {_VERBS.get(kind, 'rejected the request')} ({subject}): {reason}.",
        endpoint=endpoint,
        remedy=remedy,
        reason=reason,
    )


def error_class(status: int) -> type[ClientError]:
    """Return the exception class for an HTTP error status."""
    return _BY_STATUS.get(status) or (Unavailable if status >= http.client.INTERNAL_SERVER_ERROR else Rejected)


def not_etcd_error(endpoint: str, what: str, **details: str) -> NotFound:
    """Build the exception for a response that etcd would never send. ``what`` is the requested call or path."""
    return NotFound(
        f"{endpoint} does not answer {what} as etcd does.",
        endpoint=endpoint,
        remedy="Use a client URL of an etcd server, with https:// if it has TLS.",
        **details,
    )


def reply_too_large_error(endpoint: str) -> Rejected:
    """Build the exception for a response above ``MAX_REPLY_BYTES``."""
    return Rejected(
        f"The reply of {endpoint} is larger than the limit of {MAX_REPLY_BYTES >> 20} MiB.",
        endpoint=endpoint,
        remedy="Check that this is a client URL of an etcd server. Read a value of that size with etcdctl.",
        reason=REPLY_TOO_LARGE,
    )


def _code_and_reason(body: str) -> tuple[int, str]:
    """Return the gRPC code (0 if unknown) and the message in the body of an error response."""
    answer = parse_json_object(body)
    if answer is None:
        return 0, " ".join(body.split())[:300]
    nested = answer.get("error")
    if isinstance(nested, dict):
        answer = nested
    code = answer.get("code", answer.get("grpc_code"))
    reason = answer.get("message") or answer.get("error") or ""
    return code if isinstance(code, int) else 0, str(reason)


def parse_json_object(body: str) -> dict[str, t.Any] | None:
    """Parse ``body`` as a JSON object. Return ``None`` if it is not valid JSON or not an object."""
    try:
        answer = json.loads(body)
    except (RecursionError, ValueError):
        return None
    return answer if isinstance(answer, dict) else None


class Deadline:
    """The deadline for a whole call, ``seconds`` from now."""

    def __init__(self, seconds: float) -> None:
        """Start a deadline that ends ``seconds`` from now, by the monotonic clock."""
        self.seconds = seconds
        self._end = time.monotonic() + seconds

    @property
    def remaining(self) -> float:
        """Seconds until the timeout, never negative."""
        return max(self._end - time.monotonic(), 0.0)

    def extend(self, seconds: float) -> None:
        """Postpone the deadline."""
        self._end += seconds


class GatewayTransport:
    """A ``transport.Transport`` that uses one server's gateway over a persistent HTTP connection.

    Proxy environment variables are ignored. The timeout of a call covers connecting, authenticating and the request,
    but not name resolution.
    """

    def __init__(self, endpoint: str, connection: Connection) -> None:
        """Create the transport without connecting.

        :param endpoint: a URL with the scheme ``http`` or ``https``. The default port is 2379.
        :raises InvalidInput: the URL or a certificate file is not valid.
        """
        self.endpoint = endpoint
        self._connection = connection
        self._token: str | None = None  # empty while authentication is off
        self._passwords = [connection.password or ""]
        if connection.new_password is not None:
            self._passwords.append(connection.new_password)
        self._http = _make_http(endpoint, connection)

    def reads_without_user(self, *, timeout: float | None = None) -> bool:
        """Return whether etcd served the preceding read without any user, which proves that authentication is off."""
        if self._connection.user is not None:
            return self._token == ""
        return self._can_read(_INVALID_TOKEN, self._start_deadline(timeout))

    def call(self, rpc: str, request: t.Mapping[str, t.Any], *, timeout: float | None = None) -> dict[str, t.Any]:
        """Make a call, and return the decoded response.

        ``timeout`` is in seconds (``None``: the connection's timeout), and covers all requests that the call needs.

        :raises ClientError: the login or the call failed.
        """
        limit = self._start_deadline(timeout)
        if self._connection.user is None:
            return self._post(rpc, request, limit)
        if self._token is None and self._connection.reads_before_login and self._is_authentication_off(limit):
            self._token = ""
        for _login in range(_MAX_LOGIN_RETRIES):
            if self._token is None:
                self._authenticate(limit)
            try:
                return self._post(rpc, request, limit)
            except Unauthenticated as error:
                # Tokens become invalid when they expire, the server restarts, or users or roles change.
                if not _is_stale_token(error):
                    raise
            self._token = None
        self._authenticate(limit)
        return self._post(rpc, request, limit)

    def get(self, path: str, *, timeout: float | None = None) -> tuple[int, str]:
        """Fetch an HTTP page such as ``/health`` without logging in, and return the HTTP status and the body.

        :raises ClientError: no response arrived.
        """
        return self._exchange("GET", path, None, {}, self._start_deadline(timeout))

    def close(self) -> None:
        """Close the HTTP connection."""
        self._http.close()

    def _start_deadline(self, timeout: float | None) -> Deadline:
        """Start the deadline for a call, by default with the timeout of the connection."""
        return Deadline(self._connection.timeout if timeout is None else timeout)

    def _is_authentication_off(self, limit: Deadline) -> bool:
        """Return whether reads prove that authentication is off."""
        # With authentication, the first read usually fails, so that etcd logs no warning about an invalid token.
        return self._can_read(None, limit) and self._can_read(_INVALID_TOKEN, limit)

    def _can_read(self, token: str | None, limit: Deadline) -> bool:
        """Return whether a read with this token succeeds, and leave the transport without a token."""
        self._token = token
        try:
            self._post("KV/Range", _TRIAL_READ, limit)
        except Unreachable:
            raise
        except ClientError:
            return False
        finally:
            self._token = None
        return True

    def _authenticate(self, limit: Deadline) -> None:
        """Log in and store the token."""
        self._token = None
        try:
            self._token = self._log_in(self._passwords[0], limit)
        except Unauthenticated as error:
            if len(self._passwords) == 1 or WRONG_PASSWORD not in error.details.get("reason", ""):
                raise
            self._token = self._log_in(self._passwords[1], limit)
            self._passwords.reverse()

    def _log_in(self, password: str, limit: Deadline) -> str:
        """Log in with a password and return the token, or an empty string if authentication is disabled."""
        request = {"name": self._connection.user, "password": password}
        try:
            return str(self._post("Auth/Authenticate", request, limit).get("token", ""))
        except Rejected as error:
            if AUTHENTICATION_OFF not in error.details["reason"]:
                raise
            return ""

    def _post(self, rpc: str, request: t.Mapping[str, t.Any], limit: Deadline) -> dict[str, t.Any]:
        """Send one call with the current token, if any, and return the decoded response."""
        milliseconds = max(1, int(limit.remaining * 1000 * _SERVER_TIMEOUT_FRACTION))
        headers = {"Content-Type": "application/json", "Grpc-Timeout": f"{milliseconds}m"}
        if self._token:
            headers["Authorization"] = self._token
        body = json.dumps(request).encode("ascii")
        status, text = self._exchange("POST", gateway_path(rpc), body, headers, limit)
        if status != http.client.OK:
            raise response_error(self.endpoint, rpc, status, text)
        answer = parse_json_object(text)
        if answer is None:
            raise not_etcd_error(self.endpoint, rpc, reason="not JSON")
        return answer

    def _exchange(
        self, method: str, path: str, body: bytes | None, headers: dict[str, str], limit: Deadline
    ) -> tuple[int, str]:
        """Send one HTTP request, and return the status and the body of the response."""
        identified: bool | None = None
        try:
            self._connect(limit)
            identified = self._connection.client_cert is not None if self.endpoint.startswith("https:") else None
            with _enforce_deadline(self._http.sock, limit):
                self._http.request(method, path, body=body, headers=headers)
                response = self._http.getresponse()
                return response.status, self._read_body(response).decode("utf-8", "replace")
        except (OSError, http.client.HTTPException) as error:
            self._http.close()
            raise _connection_error(self.endpoint, error, limit.seconds, identified=identified) from error

    def _read_body(self, response: http.client.HTTPResponse) -> bytes | bytearray:
        """Read the body of a response, unless it exceeds ``MAX_REPLY_BYTES``."""
        if response.length is None:
            body = bytearray()
            while len(body) <= MAX_REPLY_BYTES:
                block = response.read(_READ_BLOCK_BYTES)
                if not block:
                    return body
                body += block
        elif response.length <= MAX_REPLY_BYTES:
            return response.read()  # unlike a read in blocks, this detects a truncated body
        response.close()
        self._http.close()
        raise reply_too_large_error(self.endpoint)

    def _connect(self, limit: Deadline) -> None:
        """Connect unless the existing connection is still open, and set the socket's timeout to the remaining time.

        If the existing connection is readable before a request was sent, the server has closed it.
        """
        if self._http.sock is not None:
            with selectors.DefaultSelector() as selector:
                selector.register(self._http.sock, selectors.EVENT_READ)
                if selector.select(0):
                    self._http.close()
        if self._http.sock is None:
            self._http.addresses = self._look_up_host(limit).addresses
        seconds = limit.remaining
        if not seconds:
            raise socket.timeout("timed out")
        self._http.timeout = seconds
        if self._http.sock is None:
            self._http.connect()
        self._http.sock.settimeout(seconds)

    def _look_up_host(self, limit: Deadline) -> Lookup:
        """Resolve the endpoint's host, without counting that time against the deadline.

        :raises Unreachable: the name has no address.
        """
        began = time.monotonic()
        lookup = look_up(self._http.host)
        limit.extend(time.monotonic() - began)
        if not lookup.addresses:
            raise Unreachable(
                f"{self.endpoint} cannot be reached: {NAME_UNRESOLVED} ({lookup.problem}).", endpoint=self.endpoint
            )
        return lookup


@contextlib.contextmanager
def _enforce_deadline(sock: socket.socket, limit: Deadline) -> t.Iterator[None]:
    """Shut the socket down if the ``with`` block is still running at the deadline.

    The socket's own timeout is not enough, because it starts again with each packet.

    :raises socket.timeout: the deadline has passed.
    """
    over = threading.Event()

    def cut() -> None:
        """Record that the deadline has passed, and shut the socket down to interrupt a blocked read or write."""
        over.set()
        with contextlib.suppress(OSError):
            socket.socket.shutdown(sock, socket.SHUT_RDWR)

    timer = threading.Timer(limit.remaining, cut)
    timer.daemon = True
    timer.start()
    try:
        yield
    except (OSError, http.client.HTTPException):
        if not over.is_set():
            raise
    finally:
        timer.cancel()
    if over.is_set():
        raise socket.timeout("timed out")


def _is_stale_token(error: Unauthenticated) -> bool:
    """Return whether an authentication error may be due to an outdated token, rather than a password or certificate."""
    reason = error.details.get("reason", "")
    return "authentication failed" not in reason and "CommonName" not in reason and bool(reason)


class _Http(http.client.HTTPConnection):
    """An HTTP connection to the first of ``addresses`` that accepts it. The caller resolves the host."""

    timeout: float
    sock: t.Any
    addresses: tuple[str, ...]

    def connect(self) -> None:
        for address in self.addresses[:-1]:
            with contextlib.suppress(OSError):
                self.sock = socket.create_connection((address, self.port), self.timeout)
                break
        else:
            self.sock = socket.create_connection((self.addresses[-1], self.port), self.timeout)
        self.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)


class _Https(_Http):
    """An HTTPS connection that can expect another name in the server's certificate than the name it connects to."""

    def __init__(self, host: str, port: int, connection: Connection) -> None:
        super().__init__(host, port, timeout=connection.timeout)
        self._context = tls_context(connection)
        self._server_name = connection.server_name or host

    def connect(self) -> None:
        super().connect()
        self.sock = self._context.wrap_socket(self.sock, server_hostname=self._server_name)


def _make_http(endpoint: str, connection: Connection) -> _Http:
    """Create the HTTP or HTTPS connection object for an endpoint, without connecting."""
    if without_credentials(endpoint) != endpoint:
        raise InvalidInput(
            f"The endpoint {endpoint.rpartition('@')[2]} has a user or a password in its URL, which is not valid.",
            remedy="Use only http://HOST:PORT or https://HOST:PORT, and set login_user and login_password.",
        )
    invalid = InvalidInput(
        f"{endpoint!r} is not a valid endpoint.",
        remedy="Use http://HOST:PORT or https://HOST:PORT.",
    )
    try:
        url = urlsplit(endpoint)
        host, port = url.hostname or "", url.port or DEFAULT_PORT
        host.encode("idna")
        plain = _Http(host, port, timeout=connection.timeout)
    except (ValueError, http.client.InvalidURL) as error:
        raise invalid from error
    if url.scheme not in {"http", "https"} or not host or url.path.strip("/") or url.query or url.username is not None:
        raise invalid
    if url.scheme == "http":
        return plain
    return _Https(host, port, connection)


def verify_like_etcd(context: ssl.SSLContext) -> None:
    """Make a TLS context accept the same certificate chains as etcd, with every version of Python."""
    # Python 3.13 is stricter than etcd: it rejects CA certificates without the key usage extension.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    # Without this flag, Python before 3.13 only trusts an intermediate CA together with its root CA.
    context.verify_flags |= _PARTIAL_CHAIN


def tls_context(connection: Connection) -> ssl.SSLContext:
    """Build a TLS context that accepts the same certificates as etcd.

    :raises InvalidInput: a certificate or key file cannot be read.
    """
    try:
        context = ssl.create_default_context(cafile=connection.ca_path)
    except OSError as error:
        raise InvalidInput(
            f"The CA certificates in {connection.ca_path} (ca_path) cannot be read: {error}.",
            remedy="Set ca_path to a file in PEM format. `openssl x509 -inform der` converts a binary .cer file.",
        ) from error
    verify_like_etcd(context)
    if not connection.validate_certs:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    context.set_alpn_protocols(["http/1.1"])
    if connection.client_cert is not None:
        try:
            # Without this argument, OpenSSL would prompt for a password on the terminal.
            context.load_cert_chain(connection.client_cert, connection.client_key, password="")
        except OSError as error:
            files = " and ".join(path for path in (connection.client_cert, connection.client_key) if path)
            raise InvalidInput(
                f"The client certificate and key in {files} cannot be read: {error}.",
                remedy="Set client_cert and client_key to PEM files that match. The key must not be encrypted.",
            ) from error
    return context


def tls_error(problem: str, endpoint: str, reason: str) -> ClientError:
    """Build the exception for a failed TLS connection. ``problem`` is ``untrusted``, ``rejected`` or ``failed``."""
    kind, text, remedy = _TLS_ERRORS[problem]
    if re.search("self.signed certificate(?! in certificate chain)", reason):
        text += (
            " Unlike etcd, OpenSSL also takes a certificate for self-signed if it has the same subject as its CA."
            " In that case, issue a certificate with another subject."
        )
    if problem == "untrusted" and "ETCDCTL_INSECURE_SKIP_TLS_VERIFY" in os.environ:
        text += " The variable ETCDCTL_INSECURE_SKIP_TLS_VERIFY has no effect on this collection."
    return kind(text.format(endpoint=endpoint, reason=reason), endpoint=endpoint, remedy=remedy)


def _connection_error(endpoint: str, error: Exception, seconds: float, *, identified: bool | None) -> ClientError:
    """Convert a socket, TLS or HTTP error to a ``ClientError`` that explains why no response arrived.

    :param seconds: the timeout of the call.
    :param identified: whether a client certificate is configured; ``None`` without TLS, or if the handshake did not
        finish.
    """
    reason = str(error) or type(error).__name__
    if isinstance(error, ssl.SSLCertVerificationError):
        return tls_error("untrusted", endpoint, error.verify_message)
    if isinstance(error, (ssl.SSLEOFError, ConnectionResetError)) and identified is not None:
        why, remedy = " without an answer", "If the server has listen-client-http-urls, use one of these."
        if not identified:
            why = ", probably because it requires a client certificate"
            remedy = f"Set client_cert and client_key. {remedy}"
        return Unreachable(f"{endpoint} closed the connection{why}.", endpoint=endpoint, remedy=remedy)
    if isinstance(error, ssl.SSLError) and not isinstance(error, socket.timeout):
        return tls_error("rejected" if "ALERT" in reason.upper() else "failed", endpoint, reason)
    if isinstance(error, socket.timeout) or "timed out" in reason:
        return Unreachable(f"{endpoint} did not answer within {seconds:g} s.", endpoint=endpoint)
    silent = isinstance(error, http.client.RemoteDisconnected)
    what = "closed the connection without an answer" if silent else f"cannot be reached: {reason}"
    remedy = ""
    if isinstance(error, ConnectionResetError) and endpoint.startswith("http:"):
        remedy = "If the server has TLS, use https://. If it has listen-client-http-urls, use one of these."
    return Unreachable(f"{endpoint} {what}.", endpoint=endpoint, remedy=remedy)
