# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the inventory hosts that have given IP addresses, and the IP addresses of given hosts."""

from __future__ import annotations

import concurrent.futures
import contextlib
import socket
import typing as t

from ansible.errors import AnsibleError

from ...module_utils._core.address import is_host_name, parse_ip
from ...module_utils._machine.waiting import start_in_thread
from .._desired.host_addresses import connection_address
from .._desired.parse import to_list
from .compat import raw_variables
from .hosts import VariablesOf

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


def list_inventory_addresses(hosts: t.Iterable[str], variables_of: VariablesOf) -> dict[str, list[str]]:
    """Return the IP addresses of Ansible's connection, ``etcd_address`` and ``etcd_dns_addresses``, by host.

    Names are resolved on the controller. A variable that needs facts, and a name that does not resolve, are left out.
    """
    targets = {host: _list_targets(host, variables_of(host)) for host in hosts}
    resolved = _resolve_names({target for own in targets.values() for target in own if is_host_name(target)})
    return {
        host: sorted({str(ip) for target in own for ip in map(parse_ip, resolved.get(target, [target])) if ip})
        for host, own in targets.items()
    }


def _list_targets(host: str, variables: t.Mapping[str, t.Any]) -> list[str]:
    targets = []
    with contextlib.suppress(AnsibleError):
        targets.append(connection_address(host, variables))
    for name in ("etcd_address", "etcd_dns_addresses"):
        with contextlib.suppress(AnsibleError, ValueError):
            targets += map(str, to_list(variables.get(name) or ()))
    return targets


def _resolve(hosts_by_name: t.Mapping[str, str]) -> dict[str, str]:
    """Return the inventory hosts by the addresses to which their names resolve."""
    resolved = _resolve_names(hosts_by_name)
    return {address: hosts_by_name[name] for name, addresses in resolved.items() for address in addresses}


def _resolve_names(names: t.Iterable[str]) -> dict[str, list[str]]:
    """Resolve host names in parallel threads for at most two seconds, and return their addresses.

    Names that fail to resolve, or do not resolve in time, are left out.
    """
    pending, resolved = list(names), {}

    def resolve_pending() -> None:
        """Take names from ``pending`` until it is empty, and add their addresses to ``resolved``."""
        with contextlib.suppress(IndexError):
            while name := pending.pop():
                with contextlib.suppress(OSError, UnicodeError):
                    answers = socket.getaddrinfo(name, None, type=socket.SOCK_STREAM)
                    resolved[name] = [str(answer[4][0]) for answer in answers]

    workers = [start_in_thread(resolve_pending) for _thread in range(min(len(pending), _LOOKUP_THREADS))]
    concurrent.futures.wait(workers, _LOOKUP_TIMEOUT_SECONDS)
    pending.clear()
    return dict(resolved)
