# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that the host still has the server's listen addresses. A listening socket outlives its address."""

from __future__ import annotations

import errno
import socket
import typing as t

from ..._core.address import parse_ip
from ..._core.errors import Problem, host_problem
from ..._core.settings.listen_addresses import listen_addresses
from .launch import Launch


def find_address_obstacles(launch: Launch) -> t.Iterator[Problem]:
    """Yield the addresses to which no new socket can be bound. A reboot may bring such an address back."""
    has_own_network = bool(launch.select("Service", "NetworkNamespacePath", "PrivateNetwork"))
    if launch.start.after_reboot or launch.may_prepare_host or has_own_network:
        return
    try:
        hosts = dict.fromkeys(host for host, _port in listen_addresses(launch.start.unit, launch.start.environment))
    except ValueError:
        return
    for host in filter(_is_unavailable, hosts):
        yield host_problem(
            "address-without-interface",
            f"the server listens on {host}, but this host does not have that address",
            f"Give the host the address {host} again, or replace that address in the inventory.",
        )


def _is_unavailable(host: str) -> bool:
    """Return whether the kernel refuses to bind to an IP address. The kernel also knows about ``ip_nonlocal_bind``."""
    address = parse_ip(host)
    if address is None or address.is_unspecified:
        return False
    try:
        with socket.socket(socket.AF_INET if address.version == 4 else socket.AF_INET6) as probe:
            probe.bind((host, 0))
    except OSError as error:
        return error.errno == errno.EADDRNOTAVAIL
    return False
