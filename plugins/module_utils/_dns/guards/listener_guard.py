# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep a dedicated dnsmasq at the port and the addresses at which members ask it."""

from __future__ import annotations

import typing as t

from ..._core.errors import Refused
from ..names.usage import Usage
from ..server.listeners import DNS_PORT, find_askers, find_dropped_addresses, parse_listeners
from .record_guard import Served, find_needed_names


def check_port(served: Served, port: int, usage: Usage) -> None:
    """Verify that dnsmasq does not leave the only port that resolvers can ask, while members need its names.

    :raises Refused: members may need the names.
    """
    if port == DNS_PORT or parse_listeners(served.config).port != DNS_PORT:
        return
    names = find_needed_names(served, usage)
    if names:
        raise Refused(
            f"dnsmasq was not moved to port {port}, because resolvers only ask port {DNS_PORT}, and members may need "
            f"these names from this host: {', '.join(names)}.",
            code="nameserver-in-use",
            remedy=f"Set dnsmasq_port to {DNS_PORT}. If the members have other nameservers, remove dnsmasq from this "
            "host with dnsmasq_state: absent before you change the port.",
        )


def choose_retained_addresses(
    served: Served, config: str, usage: Usage, *, host_addresses: t.Sequence[str], own_nameservers: t.Sequence[str]
) -> tuple[str, ...]:
    """Return the addresses at which dnsmasq must listen in addition to the addresses in the desired ``config``.

    :param own_nameservers: the nameservers that this host itself is going to ask.
    :raises Refused: a host uses one of the addresses as its nameserver, and no later call can find that it has stopped.
    """
    dropped = find_dropped_addresses(parse_listeners(served.config), parse_listeners(config), host_addresses)
    names = find_needed_names(served, usage) if dropped else []
    if not names:
        return ()
    if usage.can_defer:
        return dropped
    askers = find_askers(dropped, names, usage, own_nameservers)
    if askers.known:
        raise Refused(
            "dnsmasq goes on listening at its previous addresses, because members get their peers' addresses there: "
            f"{', '.join(askers.known)}.",
            code="nameserver-in-use",
            remedy="Add these addresses to dnsmasq_listen_addresses, or configure other nameservers on these hosts, "
            "for example with dnsmasq_nameservers.",
        )
    # Only the playbook site ever reads the nameservers of other hosts.
    return dropped if askers.unknown and usage.is_site else ()
