# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import socket
import subprocess
import sys
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.clients import ObservedClient, ObservedClients
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member, ObservedProcess
from ansible_collections.quorum.etcd.plugins.module_utils._instance.clients import (
    MAX_LISTED,
    _list_client_ports,
    match_sockets,
    observe_clients,
    select_own_cluster,
    summarize,
)
from ansible_collections.quorum.etcd.plugins.module_utils._machine.connections import Socket, SocketOwner
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import no_command

SERVER = ("10.0.0.1", 2379)
ACCEPTING_SERVER = """
import socket, sys
listener = socket.create_server(("127.0.0.1", 0))
own = socket.create_connection(listener.getsockname())
print(listener.getsockname()[1], flush=True)
accepted = [listener.accept() for _number in range(4)]
print(flush=True)
sys.stdin.read()
"""
CLIENT = "import socket, sys; held = [socket.create_connection(('127.0.0.1', sys.argv[1])) for _ in 'ab']; input()"


def test_real_clients_are_listed_without_the_server_and_the_observer() -> None:
    with contextlib.ExitStack() as stack:

        def start(*arguments: str) -> subprocess.Popen[str]:
            pipes: dict[str, t.Any] = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
            process = stack.enter_context(subprocess.Popen([sys.executable, "-c", *arguments], text=True, **pipes))
            stack.callback(process.kill)
            return process

        server = start(ACCEPTING_SERVER)
        assert server.stdout is not None
        port = int(server.stdout.readline())
        start(CLIENT, str(port))
        stack.enter_context(socket.create_connection(("127.0.0.1", port)))
        server.stdout.readline()
        process = ObservedProcess(server.pid, "/etcd", {"ETCD_LISTEN_CLIENT_URLS": f"http://127.0.0.1:{port}"}, 0.0)
        clients = observe_clients(process, "etcd", (), no_command)
    assert clients is not None
    (client,) = clients.incoming
    assert (client.local, client.connections, client.server_port) == (True, 2, port)
    assert client.command.startswith("python")


@pytest.mark.parametrize(
    ("settings", "ports"),
    [
        ({}, {2379}),
        ({"ETCD_LISTEN_CLIENT_HTTP_URLS": "http://10.0.0.1:2382"}, {2379, 2382}),
        ({"ETCD_LISTEN_CLIENT_URLS": "http://[::]:1", "ETCD_LISTEN_CLIENT_HTTP_URLS": "http://[::]:2"}, {1, 2}),
    ],
)
def test_the_default_port_applies_without_listen_client_urls(settings: dict[str, str], ports: set[int]) -> None:
    assert _list_client_ports(settings) == ports


def test_the_clients_of_an_unreadable_process_are_unknown() -> None:
    assert observe_clients(ObservedProcess(2**31 - 1, "", {}, 0.0), "etcd", (), no_command) is None


def observe(sockets: dict[str, list[Socket]], *, has_own_network: bool = False) -> ObservedClients:
    """Summarize the sockets of a machine whose server is in the namespace ``server``."""
    found = match_sockets(sockets, "server", {"etcd"}, {2379}, {2379, 32769})
    other_member = Member("2", "etcd2", (), ("http://10.0.0.2:2379",))
    found = select_own_cluster(found, [other_member], has_own_network=has_own_network)
    owners = {"shop": SocketOwner(7, "python3", "docker.service", "a" * 64)}
    owners.update(dict.fromkeys(("proxy in", "proxy out"), SocketOwner(8, "docker-proxy", "docker.service", "")))
    return summarize(found, owners, {"backup"}, {"a" * 64: "shop"}, has_own_network=has_own_network)


def test_a_container_is_named_with_the_address_that_it_has_dialed() -> None:
    client, inner = ("172.18.0.3", 40000), ("172.18.0.2", 2379)
    sockets = {"server": [Socket(inner, client, "etcd")], "shop": [Socket(client, ("172.17.0.1", 32769), "shop")]}
    assert observe(sockets, has_own_network=True) == ObservedClients(
        (ObservedClient("172.18.0.3", "172.17.0.1", 32769, local=True, command="python3", container="shop"),)
    )


def test_the_client_behind_dockers_port_forwarder_is_named() -> None:
    client, published = ("172.18.0.3", 40000), ("172.17.0.1", 32769)
    forwarder, inner = ("172.18.0.1", 50000), ("172.18.0.2", 2379)
    sockets = {
        "server": [Socket(inner, forwarder, "etcd")],
        "host": [Socket(forwarder, inner, "proxy out"), Socket(published, client, "proxy in")],
        "shop": [Socket(client, published, "shop")],
    }
    assert observe(sockets, has_own_network=True) == ObservedClients(
        (ObservedClient("172.18.0.3", *published, local=True, command="python3", container="shop"),)
    )
    del sockets["shop"]
    assert observe(sockets, has_own_network=True) == ObservedClients((ObservedClient("172.18.0.1", "", 2379),))


def test_loopback_connections_of_other_namespaces_do_not_count() -> None:
    sockets = {"server": [], "shop": [Socket(("127.0.0.1", 40000), ("127.0.0.1", 2379), "shop")]}
    assert observe(sockets) == ObservedClients()


def test_connections_to_other_clusters_do_not_count() -> None:
    assert observe({"server": [Socket(("10.0.0.1", 1), ("10.7.0.2", 2379), "shop")]}) == ObservedClients()


def test_connections_to_other_members_are_outgoing() -> None:
    other = ("10.0.0.2", 2379)
    clients = observe({"server": [Socket(("10.0.0.1", 1), other, "shop"), Socket(("10.0.0.1", 2), other, "backup")]})
    assert [client.container for client in clients.outgoing] == ["shop"]
    assert (clients.incoming, clients.own_destinations) == ((), ("10.0.0.2",))


@pytest.mark.long
def test_ten_thousand_clients_are_counted_and_the_busiest_are_listed() -> None:
    addresses = [f"10.1.{number // 250}.{number % 250}" for number in range(10_000)]
    sockets = [Socket(SERVER, (address, port), "etcd") for port, address in enumerate([*addresses, "10.1.39.249"])]
    clients = observe({"server": sockets})
    assert (len(clients.incoming), clients.incoming[0].address) == (MAX_LISTED, "10.1.39.249")
    assert clients.unlisted == clients.unlisted_connections == 10_000 - MAX_LISTED
