# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the members that still run at the addresses in the controller's record of a cluster."""

from __future__ import annotations

import contextlib
import ssl
import typing as t

from ..._client.gateway import verify_like_etcd
from ..._client.peers.probe import Probe
from ..._core.address import url_host
from ..._core.left_behind_members import Succession, address_of, with_port_of
from ..._machine.waiting import map_in_parallel
from ..tls.peer_connection import peer_connection
from .left_behind_addresses import ask_previous_members
from .probe import X509_V_FLAG_NO_CHECK_TIME


def find_recorded_members(succession: Succession, peer_cas: str) -> list[str]:
    """Return the recorded addresses at which a server has a recorded cluster ID, or a certificate from ``peer_cas``.

    A cluster that was created again has an ID that the record may lack, but has kept its CAs.

    :param peer_cas: the PEM bundle of the CAs that only this cluster uses, or an empty string.
    """
    record = succession.record
    servers = ask_previous_members(record, succession.peer_settings)
    addresses_with_id = {server.address for server in servers if server.cluster_id in record.former_ids}
    context = _build_context(peer_cas, succession.peer_settings) if peer_cas else None

    def is_member(url: str) -> bool:
        """Return whether a member runs at a URL, whose host name may lead to a machine of this run by now."""
        if address_of(url) not in addresses_with_id and not (context and _completes_handshake(url, context)):
            return False
        ip_addresses = Probe().viewpoint.resolve(url_host(url)).addresses
        return set(with_port_of(url, ip_addresses)).isdisjoint(succession.taken)

    urls = list(record.members.values())
    return [address_of(url) for url, is_found in zip(urls, map_in_parallel(is_member, urls)) if is_found]


def _build_context(peer_cas: str, peer_settings: t.Mapping[str, str]) -> ssl.SSLContext:
    """Build a TLS context that accepts any certificate from these CAs, whatever its names and its age."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    verify_like_etcd(context)
    context.check_hostname = False
    context.verify_flags |= X509_V_FLAG_NO_CHECK_TIME
    context.load_verify_locations(cadata=peer_cas)
    connection = peer_connection(peer_settings, str)
    if connection.client_cert:
        with contextlib.suppress(OSError):  # a new host has no certificate yet, and only TLS 1.2 needs it
            context.load_cert_chain(connection.client_cert, connection.client_key, password="")
    return context


def _completes_handshake(url: str, context: ssl.SSLContext) -> bool:
    connection = Probe(tls=context).open(f"https://{address_of(url)}")
    if connection is not None:
        connection.close()
    return connection is not None
