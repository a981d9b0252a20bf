# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Combine what the hosts of a cluster have observed into a list of named clients. This module does no I/O."""

from __future__ import annotations

import collections
import dataclasses
import re
import typing as t

from ....module_utils._core.address import is_loopback, parse_ip
from ....module_utils._core.clients import ObservedClient, ObservedClients
from ....module_utils._core.model import ObservedHost

_MAX_NAMED = 6
_MAX_HOSTS_PER_NAME = 3
_MAX_NAME_LENGTH = 64
_NO_CLIENTS = ObservedClients()

NameAddresses = t.Callable[[t.Collection[str]], t.Mapping[str, str]]
"""A function that returns the inventory hosts that have some IP addresses, by address."""


@dataclasses.dataclass(frozen=True)
class Client:
    """The connections of one client to the member on ``member_host``.

    :param application: the client's unit, container or command. Empty if the client is not on a member's host.
    :param machine: the inventory host on which the client runs, or else the client's address.
    :param server_address: the address that the client has dialed, or an empty string if it is unknown.
    """

    application: str
    machine: str
    member_host: str
    server_address: str
    server_port: int
    connections: int


def list_clients(observed: t.Mapping[str, ObservedHost]) -> list[Client]:
    """List the clients of all observed members, from the members' incoming connections.

    A connection from another observed host is replaced by that host's matching outgoing connections, so that the client
    is named by its process.
    """
    hosts = {address: host for host, each in observed.items() for address in each.system.addresses}
    clients = []
    for host, each in observed.items():
        traced: set[ObservedClient] = set()
        for client in (each.clients or _NO_CLIENTS).incoming:
            origin = host if client.local else hosts.get(client.address, "")
            sources = [client]
            if origin and not client.local:
                sources = [
                    source for source in _find_source_connections(client, observed[origin]) if source not in traced
                ]
                traced.update(sources)
            clients += [_make_named_client(source, origin, host) for source in sources]
    return clients


def _find_source_connections(client: ObservedClient, origin: ObservedHost) -> list[ObservedClient]:
    """Return the outgoing connections on another member's host that go to the address and port that a client uses.

    Without such connections, the result is the incoming connection itself, or empty if that host's own server or units
    connect to the address, because they are not clients.
    """
    seen = origin.clients or _NO_CLIENTS
    destination = (client.server_address, client.server_port)
    sources = [source for source in seen.outgoing if (source.server_address, source.server_port) == destination]
    return sources if sources or client.server_address in seen.own_destinations else [client]


def _make_named_client(client: ObservedClient, origin: str, member_host: str) -> Client:
    """Return a ``Client`` that is named after the connection's container, or else its unit, or else its command.

    :param origin: the inventory host on which the client runs, or an empty string if it is unknown.
    """
    application = f"container {client.container}" if client.container else client.unit or client.command
    if re.fullmatch("[0-9a-f]{12}", client.container) and client.command:
        application = f"{client.command} (container {client.container})"  # no engine knows its name
    return Client(
        _make_printable(application),
        origin or _make_printable(client.address),
        member_host,
        client.server_address,
        client.server_port,
        client.connections,
    )


def _make_printable(name: str) -> str:
    """Cut a name to ``_MAX_NAME_LENGTH`` characters, and replace unprintable characters with ``?``.

    Any user of a host can choose the name of a process.
    """
    return "".join(character if character.isprintable() else "?" for character in name[:_MAX_NAME_LENGTH])


def count_unlisted(observed: t.Iterable[ObservedHost]) -> int:
    """Return the highest number of clients that any of the hosts has counted but not listed.

    The result is a lower bound for the cluster. A sum could count a client twice.
    """
    return max(((each.clients or _NO_CLIENTS).unlisted for each in observed), default=0)


def describe_clients(clients: t.Iterable[Client], name_addresses: NameAddresses, *, unlisted: int = 0) -> str:
    """Name up to ``_MAX_NAMED`` clients and count the rest, such as "patroni on db1, db2; web1; 10.0.0.9; 3 more".

    The result is empty if there are no clients and ``unlisted`` is 0.

    :param unlisted: the minimum number of further clients, which is added to the count.
    """
    machines: dict[str, dict[str, None]] = {}
    connections: t.Counter[str] = collections.Counter()
    for client in clients:
        if client.application:
            machines.setdefault(client.application, {})[client.machine] = None
        else:
            connections[client.machine] += client.connections
    names = [f"{application} on {_join_hosts(list(hosts))}" for application, hosts in sorted(machines.items())]
    addresses = [machine for machine in connections if parse_ip(machine) is not None and not is_loopback(machine)]
    known = name_addresses(addresses) if addresses else {}
    others = [known.get(machine, machine) for machine, _count in connections.most_common()]
    names += sorted(dict.fromkeys(others), key=lambda machine: parse_ip(machine) is not None)
    rest = len(names[_MAX_NAMED:]) + unlisted
    more = [f"{'at least ' if unlisted else ''}{rest:,} more"] if rest else []
    return "; ".join([*names[:_MAX_NAMED], *more])


def describe_all_clients(observed: t.Mapping[str, ObservedHost], name_addresses: NameAddresses) -> str:
    """Name the clients of all observed members, or return an empty string if no client is connected."""
    return describe_clients(list_clients(observed), name_addresses, unlisted=count_unlisted(observed.values()))


def _join_hosts(hosts: t.Sequence[str]) -> str:
    """Return the sorted hosts, separated by commas, or only their number if there are more than three."""
    return ", ".join(sorted(hosts)) if len(hosts) <= _MAX_HOSTS_PER_NAME else f"{len(hosts)} hosts"


def name_no_addresses(_addresses: t.Collection[str]) -> t.Mapping[str, str]:
    """Return an empty mapping, as the ``NameAddresses`` of an inventory that knows no address."""
    return {}
