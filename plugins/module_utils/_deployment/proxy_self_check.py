# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predict whether a gRPC proxy can connect to itself.

A gRPC proxy connects to its advertised URL for its health checks, and exits if that has not succeeded after five
seconds. The proxy uses its server certificate on both ends, and verifies both with the CAs for its clients.
"""

from __future__ import annotations

import ssl
import typing as t

from .._client.gateway import tls_context
from .._client.handshake import shake_hands
from .._client.transport import Connection
from .._core.errors import InvalidInput

_NO_CHECK_TIME_FLAG = 0x200000  # OpenSSL's X509_V_FLAG_NO_CHECK_TIME


def rejects_own_certificate(paths: t.Mapping[str, str], host: str, *, ignore_dates: bool = False) -> bool:
    """Return whether a proxy would reject its own certificate at ``host``. Unreadable files prove nothing.

    :param paths: the proxy's files, by flag.
    """
    ca_path, certificate, key = paths.get("trusted-ca-file"), paths.get("cert-file"), paths.get("key-file")
    if certificate is None:
        return False
    try:
        client = tls_context(Connection(ca_path, certificate, key))
        if ignore_dates:
            client.verify_flags |= _NO_CHECK_TIME_FLAG
        server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        server.load_cert_chain(certificate, key)
        if ca_path is not None:
            server.load_verify_locations(ca_path)
            server.verify_mode, server.verify_flags = ssl.CERT_REQUIRED, client.verify_flags
        shake_hands(client, server, host)
    except (InvalidInput, OSError) as error:
        return isinstance(error, ssl.SSLCertVerificationError)
    return False
