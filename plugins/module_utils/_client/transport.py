# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the interface of transports and the parameters of a connection."""

from __future__ import annotations

import codecs
import dataclasses
import typing as t

from .._core.address import is_loopback, parse_url, split_http_url
from .._core.errors import InvalidInput
from .._core.formats.certificate import parse_certificate
from .._core.formats.pem import first_certificate
from .._core.settings.server_settings import CLIENT_SIDE, ServerSettings


class LibraryMissing(InvalidInput):
    """The gRPC libraries cannot be imported by this Python."""


@dataclasses.dataclass(frozen=True)
class Connection:
    """The parameters for connecting to the servers of a cluster.

    * ``ca_path``: the CA certificates. By default, the system's CAs are trusted.
    * ``client_key``: not needed if ``client_cert`` contains the key.
    * ``timeout``: the limit for one request, in seconds.
    * ``cluster_id``: the ID of the expected cluster, or an empty string for any cluster.
    * ``new_password``: tried if the server rejects ``password``.
    * ``server_name``: the name or address that the server's certificate must have. By default, the endpoint's host.
    * ``reads_before_login``: whether to skip the login if a read shows that authentication is off. etcd's standard
      alerts count such a login as a failure of the server, but not a read that lacks a user.
    * ``task_urls``: the URLs that the task names. A less secure URL gets no login, see ``login_security``.
    """

    ca_path: str | None = None
    client_cert: str | None = None
    client_key: str | None = None
    validate_certs: bool = True
    user: str | None = None
    password: str | None = dataclasses.field(default=None, repr=False)
    timeout: float = 5.0
    cluster_id: str = ""
    new_password: str | None = dataclasses.field(default=None, repr=False)
    server_name: str = ""
    reads_before_login: bool = False
    task_urls: t.Sequence[str] = ()


class Transport(t.Protocol):
    """A way to call one server, in the JSON format of etcd's gateway: 64-bit numbers are strings, bytes are Base64.

    A transport is not thread-safe. ``endpoint`` is the server's URL.
    """

    endpoint: str

    def reads_without_user(self, *, timeout: float | None = None) -> bool:
        """Return whether the server serves reads without any user. Call this only after a successful read.

        :raises Unreachable: the server did not answer the read that verifies this.
        """

    def call(self, rpc: str, request: t.Mapping[str, t.Any], *, timeout: float | None = None) -> dict[str, t.Any]:
        """Make a unary call such as ``Cluster/MemberList``, authenticated if a user is set, and return the response.

        ``timeout`` is in seconds. ``None`` means the timeout of the connection.

        :raises ClientError: the call failed. The subclass is the kind of failure, and ``details["reason"]`` is etcd's
            own message.
        """

    def get(self, path: str, *, timeout: float | None = None) -> tuple[int, str]:
        """Fetch an HTTP page such as ``/health`` without credentials. Return the HTTP status and the body.

        :raises Unreachable: the server did not answer.
        :raises Unauthenticated: the server's certificate is not trusted, or the server rejects the client certificate.
        """

    def close(self) -> None:
        """Close the connection; a later call opens a new one."""


TransportFactory = t.Callable[[str, Connection], Transport]


def local_url(environment: t.Mapping[str, str]) -> str:
    """Return the client URL at which a server with these ``ETCD_*`` variables is reachable from its own machine.

    If ``listen-client-http-urls`` are set, only those URLs serve the gateway. Loopback with TLS is the last choice,
    because certificates seldom include loopback. The result is empty if the server only listens on Unix sockets.
    """
    settings = ServerSettings(environment)
    urls = map(_connectable_url, settings.urls("listen-client-http-urls") or settings.listen_urls(CLIENT_SIDE))
    return min((url for url in urls if url), key=_url_preference, default="")


def _url_preference(url: str) -> int:
    """Return the sort key for ``local_url``: 0 for loopback without TLS, 2 for loopback with TLS, and otherwise 1."""
    secure = url.startswith("https:")
    if is_loopback(parse_url(url).host):
        return 2 if secure else 0
    return 1


def _connectable_url(url: str) -> str:
    """Convert a listen URL to a URL to connect to. Return an empty string if it is not an HTTP or HTTPS URL."""
    parts = split_http_url(url)
    if parts is None:
        return ""
    host = {"0.0.0.0": "127.0.0.1", "::": "[::1]", "localhost": "127.0.0.1"}.get(parts.hostname or "")
    return f"{parts.scheme}://{host}:{parts.port or 2379}" if host else url


def common_name(path: str) -> str:
    """Return the subject's common name in the first certificate of a PEM file, or an empty string if it has none.

    :raises InvalidInput: the file has no readable certificate.
    """
    try:
        with open(path, "rb") as file:
            content = file.read().replace(codecs.BOM_UTF8, b"")  # unlike etcd, OpenSSL accepts a byte order mark
        return parse_certificate(first_certificate(content)).common_name
    except (OSError, ValueError) as error:
        raise InvalidInput(f"The client certificate in {path} cannot be read: {error}.") from error
