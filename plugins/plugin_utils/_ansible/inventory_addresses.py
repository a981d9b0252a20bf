# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the inventory hosts that have given IP addresses."""

from __future__ import annotations

import concurrent.futures
import contextlib
import socket
import typing as t

from ...module_utils._core.address import is_host_name, parse_ip
from ...module_utils._machine.waiting import start_in_thread
from .._desired.host_addresses import connection_address
from .compat import raw_variables

_LOOKUP_TIMEOUT_SECONDS = 2.0
_LOOKUP_THREADS = 8


def find_hosts_by_address(variables: t.Mapping[str, t.Any], addresses: t.Collection[str]) -> dict[str, str]:
    """Map each of the IP ``addresses`` to the first inventory host that has it, and omit the addresses of no host.

    The hosts' names may be resolved on the controller, for at most two seconds in total. Templates are not evaluated,
    because they may run lookups.

    :param addresses: IP addresses in canonical form. Host names and other spellings never match.
    """
    hosts_by_address: dict[str, str] = {}
    hosts_by_name: dict[str, str] = {}
    for host in map(str, variables["groups"]["all"]):
        own = raw_variables(variables["hostvars"], host)
        target = connection_address(host, own)
        facts = own.get("ansible_facts") or {}
        for address in (target, *facts.get("all_ipv4_addresses", ()), *facts.get("all_ipv6_addresses", ())):
            hosts_by_address.setdefault(str(parse_ip(str(address))), host)
        if is_host_name(target):
            hosts_by_name.setdefault(target, host)
        if all(address in hosts_by_address for address in addresses):
            break
    else:
        hosts_by_address = {**_resolve(hosts_by_name), **hosts_by_address}
    return {address: hosts_by_address[address] for address in addresses if address in hosts_by_address}


def _resolve(hosts_by_name: t.Mapping[str, str]) -> dict[str, str]:
    """Resolve host names in parallel threads for at most two seconds, and return the inventory hosts by address.

    Names that fail to resolve, or do not resolve in time, are left out.
    """
    pending, resolved = list(hosts_by_name), {}

    def resolve_pending() -> None:
        """Take names from ``pending`` until it is empty, and add their addresses to ``resolved``."""
        with contextlib.suppress(IndexError):
            while name := pending.pop():
                with contextlib.suppress(OSError, UnicodeError):
                    for answer in socket.getaddrinfo(name, None, type=socket.SOCK_STREAM):
                        resolved[str(answer[4][0])] = hosts_by_name[name]

    workers = [start_in_thread(resolve_pending) for _thread in range(min(len(pending), _LOOKUP_THREADS))]
    concurrent.futures.wait(workers, _LOOKUP_TIMEOUT_SECONDS)
    pending.clear()
    return dict(resolved)
