# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the evidence of whether a running server and its peers can open connections to each other."""

from __future__ import annotations

import dataclasses
import time
import typing as t

from ..._client.peers.probe import Probe
from ..._cluster.connectivity import Survey
from ..._core.address import PEER_PORT, parse_url, split_http_url, url_host
from ..._core.model import Member, ObservedProcess
from ..._core.settings.server_settings import PEER_SIDE, ServerSettings
from ..._machine.connections import Socket, read_sockets
from ..._machine.process import open_files
from ..._machine.waiting import map_in_parallel, poll_until

# A peer that is rejected connects again at once, but each of its connections only lasts for a handshake.
_MIN_CONNECTION_SECONDS = 0.1
_PAUSE_SECONDS = 0.02


def survey_peers(
    probe: Probe, process: ObservedProcess, others: t.Sequence[Member], wanted: t.Container[str]
) -> Survey:
    """Connect to the members with the IDs in ``wanted``, and list the server's lasting incoming connections.

    :param others: all other members, whose addresses tell their connections from the connections of unknown hosts.
    """
    began, earlier = time.monotonic(), _read_incoming_sockets(process)
    links = probe.members(member for member in others if member.id in wanted)
    addresses = map_in_parallel(lambda member: _resolve_member(probe, member), others)
    time.sleep(max(began + _MIN_CONNECTION_SECONDS - time.monotonic(), 0))
    later = _read_incoming_sockets(process)
    survey = Survey(links, {member.id: found for member, found in zip(others, addresses)})
    if earlier is None or later is None:
        return survey
    return dataclasses.replace(survey, sources=tuple(sorted(socket.remote[0] for socket in earlier & later)))


def leads_elsewhere(probe: Probe, process: ObservedProcess, url: str) -> bool:
    """Return whether a URL accepts a connection that does not arrive at this server.

    A connection that fails proves nothing, because a host behind NAT may not reach its own address.
    """
    parts, earlier = split_http_url(url), _read_incoming_sockets(process)
    addresses = probe.viewpoint.resolve(parts.hostname or "").addresses if parts else ()
    if parts is None or earlier is None or not addresses:
        return False
    try:
        connection = probe.connect(addresses[0], parts.port or PEER_PORT)
    except OSError:
        return False
    if connection is None:
        return False
    with connection:
        arrived = poll_until(
            lambda: (_read_incoming_sockets(process) or set()) - earlier, bool, probe.timeout_seconds, _PAUSE_SECONDS
        )
    return not arrived


def _resolve_member(probe: Probe, member: Member) -> tuple[str, ...]:
    """Return the known addresses of a member's peer URLs."""
    return tuple(address for url in member.peer_urls for address in probe.viewpoint.resolve(url_host(url)).addresses)


def _read_incoming_sockets(process: ObservedProcess) -> set[Socket] | None:
    """Return the connections that a server has accepted at its peer ports, or ``None`` if they cannot be seen."""
    urls = ServerSettings(process.environment).listen_urls(PEER_SIDE)
    own = set(open_files(process.pid))
    if not own or urls[0].startswith("unix"):
        return None
    ports = set(filter(None, (parse_url(url).port for url in urls)))
    return {socket for socket in read_sockets(process.pid, ports) if socket.local[1] in ports and socket.link in own}
