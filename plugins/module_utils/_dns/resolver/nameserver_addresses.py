# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the address at which a member asks each DNS host. This module does no I/O."""

from __future__ import annotations

import typing as t

from ..names.usage import HostAddress


def keep_nameservers(
    desired: t.Sequence[str],
    in_use: t.Sequence[str],
    dns_hosts: t.Iterable[HostAddress],
    is_usable: t.Callable[[str], bool],
) -> list[str]:
    """Return the desired nameservers, but with the address that the member already uses for each DNS host.

    :param is_usable: returns whether the connection address of a DNS host that the run has not seen can be trusted.
        Otherwise, a nameserver in use that belongs to no other DNS host is taken to be that host's own address.
    """
    by_address = {host.own or host.connection: host for host in dns_hosts}
    explained = {*desired, *by_address, *(host.connection for host in by_address.values())}
    unexplained = [address for address in in_use if address not in explained]
    chosen = []
    for address in desired:
        host = by_address.get(address)
        if host is None or address in in_use:
            chosen.append(address)
        elif host.connection in in_use:
            chosen.append(host.connection)
        elif not host.own and unexplained and not is_usable(address):
            chosen.append(unexplained.pop(0))
        else:
            chosen.append(address)
    return chosen
