# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the addresses from which a member connects to its peers with the member's certificate."""

from __future__ import annotations

import typing as t

from ...module_utils._core.address import url_host
from ...module_utils._core.model import ObservedHost
from ...module_utils._core.settings.server_settings import PEER_SIDE, ServerSettings
from ...module_utils._machine.routes import source_toward
from .._desired.variables import accepts_any_source
from . import certificates


def peer_source_addresses(observed: ObservedHost, other_addresses: t.Iterable[str] = ()) -> set[str]:
    """Return the permanent addresses from which a host connects to the other members.

    :param other_addresses: the addresses of peers that the member list may lack, or may only have as host names.
    """
    system, data = observed.system, observed.data
    listed = [url_host(url) for member, urls in data.peer_urls.items() if member != data.member_id for url in urls]
    peers = {*listed, *other_addresses} - set(system.addresses)
    sources = {source_toward(system.sources, peer) for peer in peers}
    return sources.intersection(system.addresses).difference(system.temporary)


def rejected_source_addresses(observed: ObservedHost, other_addresses: t.Iterable[str] = ()) -> list[str]:
    """Return the source addresses that a running member's peer certificate lacks, if the members verify them.

    A certificate without any address of its host is not judged, because etcd also resolves the certificate's names.
    """
    running = ServerSettings(observed.running)
    uses_tls = running.listens_with_https(PEER_SIDE) and running.value(PEER_SIDE.trusted_ca)
    if not uses_tls or accepts_any_source(observed.running):
        return []
    texts = {setting: file.text for file in observed.certificates for setting in file.settings}
    presented = certificates.readable_certificates(texts.get("peer-client-cert-file", texts.get("peer-cert-file")))
    names = certificates.subject_alt_names(presented[0]) if presented else set()
    if names.isdisjoint(observed.system.addresses):
        return []
    return sorted(peer_source_addresses(observed, other_addresses) - names)
