# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Probe URLs on behalf of a server on this host."""

from __future__ import annotations

import contextlib
import typing as t

from ..._client.gateway import tls_context
from ..._client.peers.probe import Probe
from ..._client.peers.viewpoint import Viewpoint
from ..._core.address import is_loopback, url_host
from ..._core.errors import InvalidInput
from ..._core.links import CLOSED
from ..._core.model import ObservedProcess, RunCommand
from ..._machine.system import usable_addresses
from ..tls.peer_connection import peer_connection


def probe_as_server(
    process: ObservedProcess, environment: t.Mapping[str, str], on_host: t.Callable[[str], str], run: RunCommand
) -> Probe | None:
    """Return a probe in the network of a running server, with the peer certificates that ``environment`` names.

    Return ``None`` if the server's settings are unreadable, or if the server reaches its peers through a proxy.

    :param on_host: converts a path in ``environment`` to a path on this host.
    """
    if process.proxy or not process.environment:
        return None
    connection, tls = peer_connection(environment, on_host), None
    if connection.ca_path and connection.client_cert:
        with contextlib.suppress(InvalidInput):  # the checks of the member's own files report this
            tls = tls_context(connection)
    return Probe(Viewpoint(run, process.pid), tls, checks_scheme=True)


def is_closed_on_this_host(url: str, run: RunCommand) -> bool:
    """Return whether a URL leads to this host's own addresses, at which nothing accepts the connection.

    Loopback does not count, because many hosts resolve their own name to such an address.
    """
    probe = Probe(Viewpoint(run))
    addresses = probe.viewpoint.resolve(url_host(url)).addresses
    if not addresses or any(map(is_loopback, addresses)) or not set(addresses) <= set(usable_addresses("/")):
        return False
    link = probe.url(url)
    return link is not None and link.fault == CLOSED
