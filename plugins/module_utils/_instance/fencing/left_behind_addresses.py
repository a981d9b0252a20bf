# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ask which servers answer at the addresses of the members that a restore has left behind, or may leave behind."""

from __future__ import annotations

import ssl
import typing as t

from ..._cluster.fencing_rules import Peer
from ..._core.address import parse_url
from ..._core.errors import QuorumError
from ..._core.left_behind_members import address_of, select_left_behind, with_port_of
from ..._core.model import FenceRecord, Member, ServerAtLeftBehindAddress, StoredMember
from ..._machine.waiting import map_in_parallel
from ..tls.peer_connection import peer_connection
from .probe import ask_quorum, build_context, identify_peer

_RESTORE_TIMEOUT_SECONDS = 2.0


def ask_left_behind_addresses(
    record: FenceRecord,
    listed: t.Iterable[Member],
    environment: t.Mapping[str, str],
    on_host: t.Callable[[str], str],
    seconds: float,
    stored: t.Iterable[StoredMember] = (),
) -> tuple[ServerAtLeftBehindAddress, ...]:
    """Return the servers that answer at the addresses that ``choose_addresses`` selects.

    :param environment: the settings of this host's server, which name its peer TLS files.
    :param on_host: converts a path of the server to a path on this host.
    """
    peers = choose_addresses(record, listed, stored)
    if not peers:
        return ()
    try:
        context = build_context(peer_connection(environment, on_host))
    except QuorumError as error:
        return tuple(
            ServerAtLeftBehindAddress(address_of(peer.url), rejection=error.message.rstrip(".")) for peer in peers
        )
    context.check_hostname = False  # The machines are asked by IP address, which their certificates may lack.
    servers = map_in_parallel(lambda peer: _ask_server(peer, context, seconds), peers)
    return tuple(server for server in servers if server.cluster_id or server.rejection)


def ask_previous_members(
    record: FenceRecord, peer_settings: t.Mapping[str, str]
) -> tuple[ServerAtLeftBehindAddress, ...]:
    """Ask all recorded members from a host that has no server yet. The settings must have paths on this host."""
    return ask_left_behind_addresses(record, (), peer_settings, str, _RESTORE_TIMEOUT_SECONDS)


def choose_addresses(record: FenceRecord, listed: t.Iterable[Member], stored: t.Iterable[StoredMember]) -> list[Peer]:
    """Return a peer for each recorded address that no listed member has, and for each address of a stored member.

    :param stored: the members in the host's data, if the run is a restore that may leave them behind.
    """
    left_behind = select_left_behind(record, (), {address_of(url) for member in listed for url in member.peer_urls})
    places = {member.address: (member.name, record.members[member.name]) for member in left_behind}
    for member in stored:
        addresses = with_port_of(member.url, member.ip_addresses) or (address_of(member.url),)
        places.update(dict.fromkeys(addresses, (member.name, member.url)))
    return [
        Peer(name, f"{parse_url(url).scheme}://{address}", is_listed=False) for address, (name, url) in places.items()
    ]


def _ask_server(peer: Peer, context: ssl.SSLContext, seconds: float) -> ServerAtLeftBehindAddress:
    answer = identify_peer(peer, context, seconds)
    has_quorum = ask_quorum(answer, context, seconds) if answer.cluster_id else False
    return ServerAtLeftBehindAddress(address_of(peer.url), answer.cluster_id, answer.rejection, has_quorum)
