# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the interface of transports and the parameters of a connection."""

from __future__ import annotations

import dataclasses
import ssl
import typing as t

from .._core.address import is_loopback, parse_url, split_http_url
from .._core.errors import InvalidInput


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


class Transport(t.Protocol):
    """A way to call one server, in the JSON format of etcd's gateway: 64-bit numbers are strings, bytes are Base64.

    A transport is not thread-safe. ``endpoint`` is the server's URL.
    """

    endpoint: str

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


def local_url(environment: t.Mapping[str, str]) -> str:
    """Return the client URL at which a server with these ``ETCD_*`` variables is reachable from its own machine.

    If ``listen-client-http-urls`` are set, only those URLs serve the gateway. Loopback with TLS is the last choice,
    because certificates seldom include loopback. The result is empty if the server only listens on Unix sockets.
    """
    listened = environment.get("ETCD_LISTEN_CLIENT_HTTP_URLS") or environment.get("ETCD_LISTEN_CLIENT_URLS")
    urls = [_connectable_url(url.strip()) for url in (listened or "http://127.0.0.1:2379").split(",")]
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


# --- Read the common name of a client certificate, with Python's standard library only ---

_BEGIN, _END = "-----BEGIN CERTIFICATE-----", "-----END CERTIFICATE-----"
_VERSION = 0xA0
_COMMON_NAME = b"\x55\x04\x03"  # the object identifier 2.5.4.3


def common_name(path: str) -> str:
    """Return the subject's common name in the first certificate of a PEM file, or an empty string if it has none.

    :raises InvalidInput: the file has no readable certificate.
    """
    try:
        with open(path, encoding="latin-1") as file:
            text = file.read()
        certificate = text[text.index(_BEGIN) : text.index(_END) + len(_END)]
        ((_tag, signed),) = _der_elements(ssl.PEM_cert_to_DER_cert(certificate))
        fields = list(_der_elements(next(_der_elements(signed))[1]))
        # serial number, algorithm, issuer, validity, subject; the version comes first, and may be missing
        subject = fields[5 if fields[0][0] == _VERSION else 4][1]
        attributes = [attribute for _tag, group in _der_elements(subject) for _tag, attribute in _der_elements(group)]
        names = [value for (_tag, kind), (_tag, value) in map(_der_elements, attributes) if kind == _COMMON_NAME]
        return names[-1].decode("utf-8", "replace") if names else ""
    except (IndexError, OSError, StopIteration, ValueError) as error:
        raise InvalidInput(f"The client certificate in {path} cannot be read: {error}.") from error


def _der_elements(data: bytes) -> t.Iterator[tuple[int, bytes]]:
    """Yield the tag and the content of each top-level element in DER data."""
    while data:
        tag, length, begin = data[0], data[1], 2
        if length & 0x80:
            begin += length & 0x7F
            length = int.from_bytes(data[2:begin], "big")
        yield tag, data[begin : begin + length]
        data = data[begin + length :]
