# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Warn about member addresses that are temporary or exposed to the internet."""

from __future__ import annotations

import typing as t

from ....module_utils._core.address import parse_ip, url_host
from ....module_utils._core.model import Desired, ObservedHost, ObservedSystem
from ....module_utils._core.settings.listen_addresses import listen_addresses
from ..._desired.variables import accepts_any_source, any_source_setting


def address_warnings(
    desired_hosts: t.Sequence[Desired], observed: t.Mapping[str, ObservedHost], new: t.Collection[str]
) -> t.Iterator[str]:
    """Yield warnings about temporary IPv6 addresses, and about new members that listen on public addresses.

    :param new: the hosts whose members start for the first time.
    """
    exposed = []
    strict = {
        desired.host
        for desired in desired_hosts
        if desired.peer_urls[0].startswith("https://[") and not accepts_any_source(desired.environment)
    }
    for desired in desired_hosts:
        system = observed[desired.host].system
        yield from _warn_of_temporary_addresses(desired, system, refused=bool(strict - {desired.host}))
        listens_on = {host for host, _port in listen_addresses(desired.unit, desired.environment)}
        served = system.addresses if listens_on & {"0.0.0.0", "::"} else listens_on
        if desired.host in new and any(ip.is_global for ip in map(parse_ip, served) if ip is not None):
            exposed.append(desired.host)
    if exposed:
        yield (
            f"{', '.join(exposed)}: the ports are open to the internet, unless a firewall protects them; to serve in a "
            "private network only, set etcd_address"
        )


def _warn_of_temporary_addresses(desired: Desired, system: ObservedSystem, *, refused: bool) -> t.Iterator[str]:
    """Yield at most one warning about a member's temporary IPv6 addresses.

    :param refused: whether peers only accept connections from the addresses in the member's certificate.
    """
    address = url_host(desired.peer_urls[0])
    if address in system.temporary:
        lasting = [other for other in system.addresses if ":" in other and other not in system.temporary]
        yield (
            f"{desired.host} serves at {address}, a temporary address, which expires within days (privacy extensions "
            f"of IPv6): set its etcd_address to {' or '.join(lasting) or 'another address'} and run"
        )
    elif system.temporary and refused:
        yield (
            f"{desired.host} connects to other members from temporary addresses (privacy extensions of IPv6), which "
            "they reject if its certificate lacks these addresses. If only members have certificates from this CA, "
            f"set {any_source_setting(desired.version)} to true in etcd_settings. Otherwise, use sysctl to set "
            "net.ipv6.conf.INTERFACE.use_tempaddr to 0 on that host, and run ip -6 address flush temporary"
        )
