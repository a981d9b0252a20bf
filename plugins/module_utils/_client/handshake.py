# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Let OpenSSL judge a certificate in a TLS handshake in memory. Python has no public parser for certificates."""

from __future__ import annotations

import contextlib
import ssl

# OpenSSL's X509_V_ERR_* codes
EXPIRED = 10
NAME_MISMATCHES = (62, 64)

_PARTIAL_CHAIN_FLAG = 0x80000  # ssl.VERIFY_X509_PARTIAL_CHAIN, from Python 3.10


def shake_hands(client_context: ssl.SSLContext, server_context: ssl.SSLContext, host: str) -> None:
    """Connect a client that expects the name ``host`` to a server.

    :raises ssl.SSLError: one side has rejected the other side.
    """
    to_client, to_server = ssl.MemoryBIO(), ssl.MemoryBIO()
    client = client_context.wrap_bio(to_client, to_server, server_hostname=host)
    server = server_context.wrap_bio(to_server, to_client, server_side=True)
    for side in (client, server) * 3:  # the server may ask for a second ClientHello
        with contextlib.suppress(ssl.SSLWantReadError):
            side.do_handshake()


def verify_certificate(server_context: ssl.SSLContext, certificate_der: bytes, host: str) -> int:
    """Connect to a server as a client that trusts the server's certificate itself, and expects the name ``host``.

    Return OpenSSL's code for the first fault of the certificate, or 0 if the handshake shows no such fault.
    """
    try:
        client_context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        client_context.verify_flags |= _PARTIAL_CHAIN_FLAG
        client_context.load_verify_locations(cadata=certificate_der)
        shake_hands(client_context, server_context, host)
    except ssl.SSLCertVerificationError as error:
        return error.verify_code
    except (ssl.SSLError, ValueError):
        return 0
    return 0
