# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provide a transport that uses the HTTP gateway, and switches to gRPC only if the gateway cannot serve the client.

The gateway is preferred because importing the gRPC libraries takes longer than all requests of a module together.
"""

from __future__ import annotations

import typing as t

from .._core.errors import ClientError, InvalidInput, NotFound, Refused
from .gateway import GatewayTransport
from .gateway_failures import GATEWAY_ERRORS, GATEWAY_OFF, is_disconnected_read
from .transport import Connection, LibraryMissing, Transport, TransportFactory, common_name


def grpc_transport(endpoint: str, connection: Connection) -> Transport:
    """Import the gRPC transport, and create it for an endpoint.

    :raises LibraryMissing: this Python cannot import the gRPC libraries.
    :raises InvalidInput: the URL or a certificate file is not valid, or ``validate_certs`` is off for an https URL.
    """
    from .grpc import GrpcTransport  # imported late: few modules need it, and hosts compile it at each import

    return GrpcTransport(endpoint, connection)


class AutoTransport:
    """A ``transport.Transport`` that starts with the gateway and falls back to gRPC.

    The call that switches to gRPC may take up to twice its timeout.
    """

    def __init__(self, endpoint: str, connection: Connection, create_grpc: TransportFactory | None = None) -> None:
        """Create the transport without connecting.

        :raises InvalidInput: the URL or a certificate file is not valid.
        """
        self.endpoint = endpoint
        self._connection = connection
        self._create_grpc = create_grpc or grpc_transport
        self._transport: Transport = GatewayTransport(endpoint, connection)
        self._settled = not connection.validate_certs and endpoint.startswith("https:")

    def reads_without_user(self, *, timeout: float | None = None) -> bool:
        """Return whether the reads of the current transport belong to no user."""
        return self._transport.reads_without_user(timeout=timeout)

    def call(self, rpc: str, request: t.Mapping[str, t.Any], *, timeout: float | None = None) -> dict[str, t.Any]:
        """Make a call. If the gateway cannot serve it, switch to gRPC for good and repeat the call."""
        try:
            return self._transport.call(rpc, request, timeout=timeout)
        except ClientError as error:
            if self._settled or not (is_gateway_failure(error) or is_disconnected_read(rpc, error.message)):
                raise
            self._settled = True
            try:
                grpc = self._create_grpc(self.endpoint, self._connection)
            except LibraryMissing as missing:
                remedy = f"{error.remedy} Or use gRPC. {missing}".lstrip()
                raise type(error)(error.message, remedy=remedy, **error.details) from error
        self._transport.close()
        self._transport = grpc
        return grpc.call(rpc, request, timeout=timeout)

    def get(self, path: str, *, timeout: float | None = None) -> tuple[int, str]:
        """Send an HTTP GET request over the current transport, and return the status and the body."""
        return self._transport.get(path, timeout=timeout)

    def close(self) -> None:
        """Close the current transport, which is the HTTP gateway or gRPC."""
        self._transport.close()


def is_gateway_failure(error: ClientError) -> bool:
    """Return whether an error means that the HTTP gateway is disabled or unusable, rather than that etcd failed."""
    reason = str(error.details.get("reason", ""))
    if isinstance(error, NotFound):
        return reason == GATEWAY_OFF
    return any(fragment in reason for fragment in GATEWAY_ERRORS)


def check_certificate(endpoint: str, connection: Connection, *, transport: str) -> None:
    """Check that a server will still accept the client certificate after authentication is enabled.

    No request is sent.

    :raises Refused: the certificate has a common name, and only the gateway can be used.
    :raises InvalidInput: the certificate cannot be read.
    """
    if connection.client_cert is None or transport == "grpc" or endpoint.startswith("http:"):
        return
    if not common_name(connection.client_cert):
        return
    why = ""
    if transport == "auto":
        try:
            grpc_transport(endpoint, connection).close()
        except InvalidInput as error:
            why = f" {error}"
        else:
            return
    raise Refused(
        f"This client would be locked out once authentication is enabled: {connection.client_cert} has a common name, "
        "and etcd's HTTP gateway rejects such client certificates while authentication is enabled.",
        remedy=f"Use a certificate without a common name, or gRPC.{why}",
    )
