# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check whether the peers of a server accept its TLS files."""

from __future__ import annotations

import os
import typing as t

from ..._client.gateway import tls_context
from ..._client.peers.probe import CLOSED_AFTER_HANDSHAKE, Probe
from ..._core.errors import InvalidInput
from ..._core.links import TLS
from ..._core.model import Member
from ..._machine.waiting import map_in_parallel
from ..tls.peer_connection import peer_connection


def check_peer_tls(
    peers: t.Iterable[Member], environment: t.Mapping[str, str], on_host: t.Callable[[str], str]
) -> dict[str, str]:
    """Return why a server with this environment could not establish TLS connections to its peers, by member name.

    Members that accept the connection or do not answer are left out.

    :param on_host: converts a path of the server to a path on this host.
    """
    urls = {url: peer.label for peer in peers for url in peer.peer_urls if url.startswith("https:")}
    connection = peer_connection(environment, on_host)
    paths = (connection.ca_path, connection.client_cert, connection.client_key)
    if not urls or not all(path and os.path.exists(path) for path in paths):
        return {}
    try:
        probe = Probe(tls=tls_context(connection))
    except InvalidInput as error:
        if "KEY_TOO_SMALL" in error.message:  # etcd accepts shorter keys than OpenSSL does
            return {}
        return dict.fromkeys(urls.values(), error.message)
    # After the handshake, a peer checks the source address, which may be another address for this host's server.
    return {
        urls[link.url]: f"TLS with {link.url} fails, because {link.problem}."
        for link in filter(None, map_in_parallel(probe.url, urls))
        if link.fault == TLS and link.problem != CLOSED_AFTER_HANDSHAKE
    }
