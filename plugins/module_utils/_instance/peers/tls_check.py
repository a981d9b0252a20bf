# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check whether the peers of a server accept its TLS files."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import typing as t

from ..._client.client import connect
from ..._client.transport import Connection
from ..._core.errors import ClientError, InvalidInput, Unauthenticated
from ..._core.model import Member
from ..._machine.waiting import map_in_parallel
from ..tls.peer_connection import peer_connection

PEER_TIMEOUT_SECONDS = 1.5


def check_peer_tls(
    peers: t.Iterable[Member], environment: t.Mapping[str, str], on_host: t.Callable[[str], str]
) -> dict[str, str]:
    """Return why a server with this environment could not establish TLS connections to its peers, by member name.

    Members that accept the connection or do not answer are left out.

    :param on_host: converts a path of the server to a path on this host.
    """
    urls = {url: peer.label for peer in peers for url in peer.peer_urls if url.startswith("https:")}
    connection = find_peer_tls_connection(environment, on_host)
    if not urls or connection is None:
        return {}
    answers = map_in_parallel(lambda url: _tls_error(url, connection), urls)
    return {name: answer for name, answer in zip(urls.values(), answers) if answer}


def _tls_error(url: str, connection: Connection) -> str:
    """Connect to a peer URL, and return the message of a certificate or authentication error, or an empty string."""
    try:
        with contextlib.closing(connect(url, connection, transport="gateway")) as client:
            client.versions()
    except (InvalidInput, Unauthenticated) as error:
        return error.message
    except ClientError:
        pass
    return ""


def find_peer_tls_connection(environment: t.Mapping[str, str], on_host: t.Callable[[str], str]) -> Connection | None:
    """Return the server's TLS settings for peers, or ``None`` unless its CA, certificate and key exist on this host."""
    connection = peer_connection(environment, on_host)
    paths = (connection.ca_path, connection.client_cert, connection.client_key)
    if not all(path and os.path.exists(path) for path in paths):
        return None
    return dataclasses.replace(connection, timeout=PEER_TIMEOUT_SECONDS)
