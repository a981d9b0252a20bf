# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provide the transport over gRPC, using the libraries ``grpcio`` and ``etcd3`` (for its message definitions).

The libraries are imported when the first transport is created, which takes about 0.2 s.
"""

from __future__ import annotations

import functools
import glob
import importlib
import importlib.util
import json
import os
import ssl
import sys
import threading
import typing as t

from .._core.address import bracketed, parse_url
from .._core.errors import ClientError, InvalidInput, NotFound, Unreachable
from .._core.limits import MAX_REPLY_BYTES
from .._machine.files import read_bytes, read_text
from .gateway import DEFAULT_PORT, Deadline, GatewayTransport, reply_too_large_error, response_error, tls_error
from .grpc_proto import Messages
from .transport import Connection, LibraryMissing

# gRPC codes, https://grpc.io/docs/guides/status-codes/
_CANCELLED, _UNKNOWN, _DEADLINE_EXCEEDED, _INTERNAL, _UNAVAILABLE = 1, 2, 4, 13, 14

_OPTIONS = (
    ("grpc.enable_http_proxy", 0),  # ignore proxies, as the gateway transport does
    ("grpc.service_config_disable_resolution", 1),
    ("grpc.max_receive_message_length", MAX_REPLY_BYTES),
    # Otherwise a new channel inherits the backoff of previous channels to the same address.
    ("grpc.use_local_subchannel_pool", 1),
    # Do not add grpc.min_reconnect_backoff_ms: gRPC uses that option as the connection timeout (20 s by default).
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 1000),
)


# The role installs the libraries in this virtual environment if the distribution does not package them.
_VENV = "/opt/etcd/python"


class GrpcTransport(GatewayTransport):
    """A ``transport.Transport`` that calls one server's API over gRPC, and fetches pages like ``/health`` over HTTP.

    Unlike the gateway, gRPC supports authentication by a client certificate's common name. The client of the ``etcd3``
    library is not used, because it has no timeouts, drops etcd's error messages, and does not trust the system's CAs.
    """

    def __init__(self, endpoint: str, connection: Connection) -> None:
        """Create the transport without connecting, and import the gRPC libraries.

        :raises InvalidInput: the URL or a certificate file is not valid, or ``validate_certs`` is off for an https URL.
        :raises LibraryMissing: a library is missing.
        """
        super().__init__(endpoint, connection)
        if not connection.validate_certs and endpoint.startswith("https:"):
            raise InvalidInput(
                "The transport grpc does not support validate_certs=false.",
                remedy="Set ca_path to the CA certificate instead, or set transport to gateway.",
            )
        self._grpc = _import_grpc()
        self._messages = load_messages()
        self._channel: t.Any = None

    def close(self) -> None:
        """Close both the HTTP connection and the gRPC channel. A later call opens them again."""
        super().close()
        self._close_channel()

    def _post(self, rpc: str, request: t.Mapping[str, t.Any], limit: Deadline) -> dict[str, t.Any]:
        """Send one call over gRPC with the current token, and return the response in the gateway's JSON format."""
        method = self._messages.method(rpc)
        if self._channel is None:
            limit.extend(self._look_up_host(limit).seconds)  # gRPC repeats the lookup within the call
            self._channel = self._make_channel()
        ask = self._channel.unary_unary(
            method.path, request_serializer=method.encode, response_deserializer=method.decode
        )
        metadata = (("token", self._token),) if self._token else ()
        try:
            answer: dict[str, t.Any] = ask(request, timeout=max(limit.remaining, 0.001), metadata=metadata)
        except self._grpc.RpcError as error:
            failure = grpc_error(self.endpoint, rpc, error.code().value[0], error.details() or "", limit.seconds)
            if isinstance(failure, Unreachable):
                self._close_channel()
            raise failure from error
        return answer

    def _close_channel(self) -> None:
        """Close the gRPC channel, if one is open."""
        if self._channel is not None:
            self._channel.close()
            self._channel = None

    def _make_channel(self) -> t.Any:
        """Create the gRPC channel, with the connection's certificates if the endpoint uses TLS."""
        url = parse_url(self.endpoint)
        target = f"dns:///{bracketed(url.host)}:{url.port or DEFAULT_PORT}"
        if url.scheme == "http":
            return self._grpc.insecure_channel(target, options=_OPTIONS)
        connection = self._connection
        try:
            authorities = read_bytes(connection.ca_path) if connection.ca_path else _read_system_cas()
            chain = read_bytes(connection.client_cert) if connection.client_cert else None
            key = read_bytes(connection.client_key) if connection.client_key else chain
        except OSError as error:
            raise InvalidInput(f"A certificate cannot be read: {error}.") from error
        credentials = self._grpc.ssl_channel_credentials(authorities, key, chain)
        server_name = [("grpc.ssl_target_name_override", connection.server_name)] if connection.server_name else []
        return self._grpc.secure_channel(target, credentials, options=(*_OPTIONS, *server_name))


def grpc_error(endpoint: str, rpc: str, code: int, details: str, seconds: float) -> ClientError:
    """Build the exception for a failed gRPC call, with the same class as the gateway transport would raise.

    :param code: the gRPC code.
    :param details: the message from etcd or from the gRPC library.
    :param seconds: the timeout of the call.
    """
    from_etcd = details.startswith(("etcdserver: ", "mvcc: ", "auth: ", "context ", "raft: "))
    if code == _DEADLINE_EXCEEDED and not from_etcd:
        return Unreachable(f"{endpoint} did not answer within {seconds:g} s.", endpoint=endpoint)
    if "Received message larger than max" in details:  # etcd's own message about a request is in lower case
        return reply_too_large_error(endpoint)
    words = details.upper()
    if "HTTP1" in words or "HTTP2 HEADER WITH STATUS" in words:
        return NotFound(
            f"{endpoint} does not answer {rpc} as etcd does: {details}.",
            endpoint=endpoint,
            remedy="Use a client URL of an etcd server, not one of listen-client-http-urls.",
            reason=details,
        )
    if code not in {_CANCELLED, _UNKNOWN, _INTERNAL, _UNAVAILABLE} or from_etcd:
        return response_error(endpoint, rpc, 0, json.dumps({"code": code, "message": details}))
    if "CERTIFICATE_VERIFY_FAILED" in words or "HOSTNAME VERIFICATION" in words or "PEER NAME" in words:
        return tls_error("untrusted", endpoint, details)
    if "ALERT" in words or "UNWRAP FAILED" in words:
        return tls_error("rejected", endpoint, details)
    if "SSL" in words or "HANDSHAKE" in words:
        return tls_error("failed", endpoint, details)
    return Unreachable(f"{endpoint} cannot be reached: {details}.", endpoint=endpoint)


def is_installed(requirements: t.Sequence[str]) -> bool:
    """Return whether this Python finds the libraries ``grpc`` and ``etcd3``, without importing them.

    If ``requirements`` is not empty, the virtual environment must also have been created with exactly these
    requirements.

    The role's virtual environment is first added to ``sys.path``, if it exists.
    """
    _add_venv_to_path()
    made_with = read_text(os.path.join(_VENV, "requirements.txt")).splitlines() if requirements else []
    return made_with == list(requirements) and all(importlib.util.find_spec(name) for name in ("grpc", "etcd3"))


def _add_venv_to_path() -> None:
    """Append the packages of the role's virtual environment to ``sys.path``, if they exist for this Python version."""
    packages = "{}/lib/python{}.{}/site-packages".format(_VENV, *sys.version_info)
    if os.path.isdir(packages) and packages not in sys.path:
        sys.path.append(packages)  # last, so that this Python's own packages take precedence


@functools.lru_cache(maxsize=None)
def _import_grpc() -> t.Any:
    """Import and return the ``grpc`` module.

    :raises LibraryMissing: this Python cannot import the module.
    """
    # Without these settings, gRPC logs lost connections to stderr, looks up its configuration in DNS, and hooks into
    # fork().
    os.environ.setdefault("GRPC_VERBOSITY", "NONE")
    os.environ.setdefault("GRPC_DNS_RESOLVER", "native")
    os.environ.setdefault("GRPC_ENABLE_FORK_SUPPORT", "0")
    _add_venv_to_path()
    try:
        return importlib.import_module("grpc")
    except ImportError as error:
        raise _library_missing(error) from error


def load_messages() -> Messages:
    """Return the definitions of etcd's gRPC messages, loading them on first use. This function is thread-safe.

    :raises LibraryMissing: this Python cannot import the libraries.
    """
    with _importing:
        try:
            return _cached_messages()
        except (AttributeError, ImportError, TypeError) as error:
            raise _library_missing(error) from error


_importing = threading.Lock()
_cached_messages = functools.lru_cache(maxsize=None)(Messages)


def _library_missing(error: Exception) -> LibraryMissing:
    """Convert an import error to an exception that explains how to install the libraries."""
    reason = (str(error).strip() or type(error).__name__).splitlines()[0].rstrip(".")
    return LibraryMissing(
        f"gRPC needs the Python library etcd3, which {sys.executable or 'this Python'} cannot import: {reason}.",
        remedy="Install it (Debian: python3-etcd3, otherwise: pip install etcd3; or set the role's variable "
        "etcd_python_client).",
    )


def _read_system_cas() -> bytes | None:
    """Return the CA certificates that Python trusts as PEM. By default, gRPC would use its own bundle."""
    paths = ssl.get_default_verify_paths()
    if paths.cafile:
        return read_bytes(paths.cafile)
    files = sorted(glob.glob(os.path.join(paths.capath, "*.[0-9]"))) if paths.capath else []
    return b"\n".join(read_bytes(file) for file in files) or None
