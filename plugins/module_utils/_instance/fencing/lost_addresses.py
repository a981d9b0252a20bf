# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ask which servers answer at the addresses of the members that a restore has left behind."""

from __future__ import annotations

import typing as t

from ..._cluster.fencing_rules import Peer
from ..._core.address import parse_url
from ..._core.errors import QuorumError
from ..._core.former_members import address_of, find_lost
from ..._core.model import FenceRecord, Member, ServerAtLostAddress
from ..._machine.waiting import map_in_parallel
from ..tls.peer_connection import peer_connection
from .probe import build_context, identify_peer


def ask_lost_addresses(
    record: FenceRecord,
    listed: t.Iterable[Member],
    environment: t.Mapping[str, str],
    on_host: t.Callable[[str], str],
    seconds: float,
) -> tuple[ServerAtLostAddress, ...]:
    """Return the servers that answer at the recorded addresses that no listed member has.

    :param environment: the settings of this host's server, which name its peer TLS files.
    :param on_host: converts a path of the server to a path on this host.
    """
    lost = find_lost(record, (), {address_of(url) for member in listed for url in member.peer_urls})
    if not lost:
        return ()
    try:
        context = build_context(peer_connection(environment, on_host))
    except QuorumError as error:
        return tuple(ServerAtLostAddress(member.address, rejection=error.message.rstrip(".")) for member in lost)
    context.check_hostname = False  # The machines are asked by IP address, which their certificates may lack.
    peers = [
        Peer(member.name, f"{parse_url(record.members[member.name]).scheme}://{member.address}", is_listed=False)
        for member in lost
    ]
    return tuple(
        ServerAtLostAddress(address_of(answer.peer.url), answer.cluster_id, answer.rejection)
        for answer in map_in_parallel(lambda peer: identify_peer(peer, context, seconds), peers)
        if answer.cluster_id or answer.rejection
    )
