# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import ipaddress
import sys

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._machine.routes import find_sources, source_toward

# The source address of each route. A floating address has a longer prefix than the host's own address.
ROUTES = {"0.0.0.0/0": "10.0.0.1", "10.0.0.0/24": "10.0.0.1", "10.0.0.128/27": "10.0.0.130", "10.8.0.0/16": "10.8.0.1"}
OTHER_TABLES = {"100.64.0.0/10": "100.64.0.1", "2001:db8::/64": "2001:db8::1"}


def observe_sources(*peers: str) -> dict[str, str]:
    def to_hex(address: ipaddress.IPv4Address) -> str:
        return f"{int.from_bytes(address.packed, sys.byteorder):08X}"

    rows = [
        f"eth0 {to_hex(network.network_address)} 00000000 0001 0 0 0 {to_hex(network.netmask)} 0 0 0"
        for network in map(ipaddress.IPv4Network, ROUTES)
    ]
    table = "\n".join(["Iface Destination Gateway", *rows, "incomplete"])
    return find_sources(table, peers, lambda destination: source_toward({**ROUTES, **OTHER_TABLES}, destination))


@pytest.mark.parametrize(
    ("destination", "source"),
    [("10.0.0.2", "10.0.0.1"), ("10.0.0.140", "10.0.0.130"), ("10.8.3.4", "10.8.0.1"), ("192.0.2.1", "10.0.0.1")],
)
def test_the_routes_give_the_source_toward_a_host_that_is_no_member_yet(destination: str, source: str) -> None:
    assert source_toward(observe_sources(), destination) == source


def test_known_peers_need_no_route_in_the_main_table() -> None:
    sources = observe_sources("100.64.0.2", "2001:db8::2", "etcd3.example.com")
    assert source_toward(sources, "100.64.0.2") == "100.64.0.1"
    assert source_toward(sources, "2001:db8::2") == "2001:db8::1"
    assert not source_toward(sources, "etcd3.example.com")


def test_invalid_networks_of_a_host_are_ignored() -> None:
    assert source_toward({"nonsense": "10.0.0.9", "10.0.0.0/8": "10.0.0.1"}, "10.0.0.2") == "10.0.0.1"
