# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose a URL for the host's own server that the server's certificate is valid for."""

from __future__ import annotations

import dataclasses
import os
import typing as t

from ..._client.transport import Connection, local_url
from ..._core.address import bracketed, parse_ip, parse_url, url_host
from ..._core.formats.pem import first_certificate
from ..._core.settings.environment import STANDS_BY
from ..._core.settings.server_settings import ServerSettings

_IP_ADDRESS_TAG = 0x87  # the DER tag of an IP address among the subject alternative names, RFC 5280
_MAX_FILE_BYTES = 65536


def verifiable_connection(
    endpoint: str, connection: Connection, settings: t.Mapping[str, str], on_host: t.Callable[[str], str]
) -> tuple[str, Connection]:
    """Return the endpoint and the connection with which the certificate of the host's own server can be verified.

    A standby member does not listen at its advertised URL, so only the name in that URL is used.
    """
    url = _verifiable_url(endpoint, settings, on_host)
    if url != endpoint and STANDS_BY in settings:
        return endpoint, dataclasses.replace(connection, server_name=url_host(url))
    return url, connection


def _verifiable_url(endpoint: str, settings: t.Mapping[str, str], on_host: t.Callable[[str], str]) -> str:
    """Return the advertised URL instead of a server's local URL if its certificate lacks the local IP address.

    Any other ``endpoint`` is returned unchanged. Public and company CAs do not sign loopback addresses, and many sign
    no IP address at all.

    :param settings: the server's settings by variable name.
    :param on_host: converts a path of the server to a path on this host.
    """
    server = ServerSettings(settings)
    certificate = server.value("cert-file")
    if (
        not certificate
        or endpoint != local_url(settings)
        or not _lacks_address(on_host(certificate), url_host(endpoint))
    ):
        return endpoint
    urls = [url.rstrip("/") for url in server.client_urls]
    advertised = [url for url in urls if url.startswith("https:") and url_host(url) not in ("0.0.0.0", "::")]
    peer_host = url_host(server.peer_urls[0]) if server.peer_urls else ""
    # Unlike the name of a load balancer, the host of the peer URL always leads to this member.
    own_url = min(advertised, key=lambda url: url_host(url) != peer_host, default="")
    if own_url and not server.urls("listen-client-http-urls"):
        return own_url
    host = url_host(own_url) if own_url else peer_host
    return f"https://{bracketed(host)}:{parse_url(endpoint).port}" if host else endpoint


def _lacks_address(path: str, address: str) -> bool:
    """Return whether the first certificate in a PEM file is not valid for an IP address.

    Return false if the file is unreadable or has no certificate, or if ``address`` is a host name.
    """
    ip = parse_ip(address)
    try:
        with open(os.open(path, os.O_RDONLY | os.O_NONBLOCK), "rb") as file:  # never wait for a named pipe
            encoded = first_certificate(file.read(_MAX_FILE_BYTES) or b"")
    except (OSError, ValueError):
        return False
    if ip is None or not encoded:
        return False
    # Python has no public parser for certificates. This only chooses a URL, which TLS verifies afterwards.
    return bytes([_IP_ADDRESS_TAG, len(ip.packed)]) + ip.packed not in encoded
