# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe who is connected to a server. etcd does not report that, but the kernel of its host does."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import os
import typing as t

from .._core.address import is_host_name, is_loopback, split_http_url, url_host
from .._core.choices import CONTAINER_ENGINES
from .._core.clients import ObservedClient, ObservedClients
from .._core.errors import ServiceError
from .._core.model import Member, ObservedProcess, RunCommand
from .._core.settings.server_settings import CLIENT_SIDE, ServerSettings
from .._deployment.containers import Engine
from .._machine import process as _process
from .._machine.connections import Socket, SocketOwner, find_owners, read_all_sockets, read_network_namespace

MAX_LISTED = 100
"""The number of clients that a host reports individually, so that its answer stays small."""

_ENGINE_TIMEOUT_SECONDS = 5.0
_SHORT_ID_LENGTH = 12
_PORT_FORWARDER = "docker-proxy"
_OWN_UNIT_SUFFIXES = ("-backup.service", "-backup-log.service", "-fence.service")


class Connections(t.NamedTuple):
    """The sockets of a machine that concern one server.

    :param accepted: the server's sockets, each with the client's socket if the client is on this machine.
    :param outgoing: the other sockets that lead to a client port, which may be the port of another member.
    :param acceptors: for each outgoing socket whose connection ends on this machine, the socket at the other end.
    """

    accepted: t.Sequence[tuple[Socket, Socket | None]]
    outgoing: t.Sequence[Socket]
    acceptors: t.Mapping[Socket, Socket]


def observe_clients(
    process: ObservedProcess, service: str, members: t.Sequence[Member], run: RunCommand, *, root: str = "/proc"
) -> ObservedClients | None:
    """Return the clients of a running server, or ``None`` if this user may not see the server's sockets.

    The server's connections to itself, this process, and the backup and fencing units of ``service`` are not clients.
    """
    namespace = read_network_namespace(process.pid, root=root)
    # The settings of an unmanaged container have been translated to the ports of the host.
    inner = process if process.keeper is None else _process.observe(process.pid, root=root)
    if not namespace or inner is None:
        return None
    server_ports = _list_client_ports(inner.environment)
    ports = server_ports | _list_client_ports(process.environment)
    ports |= _list_ports(url for member in members for url in member.client_urls)
    server_links = set(_process.open_files(process.pid, root=root))
    found = match_sockets(read_all_sockets(ports, root=root), namespace, server_links, server_ports, ports)
    has_own_network = namespace != read_network_namespace(os.getpid(), root=root)
    found = select_own_cluster(found, members, has_own_network=has_own_network)

    local_clients = [client for _server, client in found.accepted if client is not None]
    local_sockets = [*local_clients, *found.outgoing, *found.acceptors.values()]
    own_links = server_links | set(_process.open_files(os.getpid(), root=root))
    owners = find_owners({socket.link for socket in local_sockets} - own_links, root=root)
    own_units = [service + suffix for suffix in _OWN_UNIT_SUFFIXES]
    own_links |= {link for link, owner in owners.items() if owner.unit in own_units}
    names = _name_containers({owner.container_id for owner in owners.values()} - {""}, run)
    return summarize(found, owners, own_links, names, has_own_network=has_own_network)


def match_sockets(
    sockets_by_namespace: t.Mapping[str, t.Sequence[Socket]],
    namespace: str,
    server_links: t.AbstractSet[str],
    server_ports: t.Container[int],
    client_ports: t.Container[int],
) -> Connections:
    """Pair the sockets that the server in ``namespace`` has accepted with the sockets of local clients.

    ``server_links`` are descriptor targets, such as ``socket:[1]``. Loopback sockets in other network namespaces are
    ignored, because each namespace has loopback addresses of its own. A pair is found by the client's address and port
    alone, because a published port changes the server's address.
    """
    dialed = {
        socket.local: socket
        for other, sockets in sockets_by_namespace.items()
        for socket in sockets
        if socket.remote[1] in client_ports and (other == namespace or not is_loopback(socket.local[0]))
    }
    accepted = [
        (socket, dialed.get(socket.remote))
        for socket in sockets_by_namespace.get(namespace, ())
        if socket.link in server_links and socket.local[1] in server_ports
    ]
    paired = {client for _server, client in accepted}
    outgoing = [socket for socket in dialed.values() if socket not in paired]
    by_ends = {(socket.remote, socket.local): socket for sockets in sockets_by_namespace.values() for socket in sockets}
    acceptors = {socket: by_ends[socket[:2]] for socket in outgoing if socket[:2] in by_ends}
    return Connections(accepted, outgoing, acceptors)


def select_own_cluster(found: Connections, members: t.Sequence[Member], *, has_own_network: bool) -> Connections:
    """Return ``found`` without the outgoing sockets that cannot lead to one of the ``members``.

    A member whose client URL has a host name may have any address. A server in a container's network
    (``has_own_network``) may be behind any local port.
    """
    hosts = {url_host(url) for member in members for url in member.client_urls}
    has_names = any(is_host_name(host) and not is_loopback(host) for host in hosts)
    acceptors = found.acceptors if has_own_network else {}
    outgoing = [socket for socket in found.outgoing if has_names or socket.remote[0] in hosts or socket in acceptors]
    return Connections(found.accepted, outgoing, acceptors)


def _resolve_forwarded_clients(found: Connections, owners: t.Mapping[str, SocketOwner]) -> Connections:
    """Replace the connections that the server has accepted from ``docker-proxy`` by that proxy's local clients.

    ``owners`` is keyed by ``Socket.link``.
    """

    def find_forwarder(socket: Socket | None) -> int:
        """Return the PID of the socket's owner if that process is ``docker-proxy``, or else 0."""
        owner = owners.get(socket.link) if socket is not None else None
        return owner.pid if owner is not None and owner.command == _PORT_FORWARDER else 0

    servers = {find_forwarder(client): server for server, client in found.accepted if find_forwarder(client)}
    forwarders = {client: find_forwarder(acceptor) for client, acceptor in found.acceptors.items()}
    behind = {client: pid for client, pid in forwarders.items() if pid in servers}
    explained = set(behind.values())
    # A forwarder without local clients serves other machines, and counts as a remote client.
    direct = [
        (server, None if find_forwarder(client) else client)
        for server, client in found.accepted
        if find_forwarder(client) not in explained
    ]
    accepted = [*direct, *((servers[pid], client) for client, pid in behind.items())]
    return Connections(accepted, [socket for socket in found.outgoing if socket not in behind], {})


def summarize(
    found: Connections,
    owners: t.Mapping[str, SocketOwner],
    own_links: t.Container[str],
    container_names: t.Mapping[str, str],
    *,
    has_own_network: bool,
) -> ObservedClients:
    """Group connections by client, and leave out the sockets in ``own_links``.

    :param owners: the owners of local sockets, by ``Socket.link``.
    :param container_names: the names by container ID.
    :param has_own_network: whether the server is in a container's network. Then the address that a remote client has
        dialed is unknown.
    """

    def describe_local(socket: Socket) -> ObservedClient:
        """Describe a local client by its socket's addresses, its command, and its container or else its unit."""
        owner = owners.get(socket.link, SocketOwner(0, "", "", ""))
        container = container_names.get(owner.container_id, owner.container_id[:_SHORT_ID_LENGTH])
        unit = "" if container else owner.unit
        return ObservedClient(
            socket.local[0], *socket.remote, local=True, command=owner.command, unit=unit, container=container
        )

    def describe_remote(socket: Socket) -> ObservedClient:
        """Describe a remote client by the server's socket. In a container's network, the dialed address is empty."""
        return ObservedClient(socket.remote[0], "" if has_own_network else socket.local[0], socket.local[1])

    found = _resolve_forwarded_clients(found, owners)
    incoming = _group_by_client(
        describe_remote(server) if client is None else describe_local(client)
        for server, client in found.accepted
        if client is None or client.link not in own_links
    )
    outgoing = _group_by_client(describe_local(socket) for socket in found.outgoing if socket.link not in own_links)
    unlisted = incoming[MAX_LISTED:]
    return ObservedClients(
        incoming=incoming[:MAX_LISTED],
        outgoing=outgoing[:MAX_LISTED],
        own_destinations=tuple(sorted({socket.remote[0] for socket in found.outgoing if socket.link in own_links})),
        unlisted=len(unlisted),
        unlisted_connections=sum(client.connections for client in unlisted),
    )


def _group_by_client(connections: t.Iterable[ObservedClient]) -> tuple[ObservedClient, ...]:
    """Merge equal connections into one client with their number."""
    counts = collections.Counter(connections)
    clients = [dataclasses.replace(client, connections=count) for client, count in counts.items()]
    return tuple(sorted(clients, key=lambda client: (not client.local, -client.connections, client.address)))


def _name_containers(ids: t.AbstractSet[str], run: RunCommand) -> dict[str, str]:
    """Return the names of running Docker and Podman containers by ID, which may include other IDs than ``ids``.

    An engine that fails or hangs is skipped.
    """
    names: dict[str, str] = {}
    for engine in (Engine(name, run) for name in CONTAINER_ENGINES):
        if ids - names.keys():
            with contextlib.suppress(ServiceError):
                listed = engine.call("ps", "--no-trunc", "--format={{.ID}} {{.Names}}", timeout=_ENGINE_TIMEOUT_SECONDS)
                names.update((row[0], row[1]) for row in map(str.split, listed[1].splitlines()) if len(row) == 2)
    return names


def _list_client_ports(settings: t.Mapping[str, str]) -> set[int]:
    """Return the ports of the client listen URLs in a server's settings."""
    server = ServerSettings(settings)
    return _list_ports([*server.listen_urls(CLIENT_SIDE), *server.urls("listen-client-http-urls")])


def _list_ports(urls: t.Iterable[str]) -> set[int]:
    """Return the explicit ports of the valid HTTP and HTTPS URLs."""
    return {parts.port for parts in (split_http_url(url.strip()) for url in urls) if parts is not None and parts.port}
