# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that dnsmasq stays at the port and the addresses at which members ask it."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.listener_guard import (
    check_port,
    choose_retained_addresses,
)
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.record_guard import Served
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.usage import ClusterHost, ClusterUsage, Usage
from ansible_collections.quorum.etcd.plugins.module_utils._dns.server.listeners import render_retained_addresses
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

NAME = "etcd1.example.test"
FIRST, SECOND = "192.0.2.54", "2001:db8::54"
RECORDS = f"srv-host=_etcd-server._tcp.example.test,{NAME},2380\nhost-record={NAME},127.0.0.11\n"


def config(*addresses: str, port: int = 53) -> str:
    listen = f"listen-address=127.0.0.1,::1,{','.join(addresses)}" if addresses else "local-service"
    return f"port={port}\n{listen}\n{RECORDS}"


def asking(nameserver: str | None, names: tuple[str, ...] = (NAME,), **fields: t.Any) -> Usage:
    """Return the usage of a cluster whose member has this nameserver, or unknown nameservers."""
    host = ClusterHost("etcd1", ("127.0.0.11",), nameservers=None if nameserver is None else (nameserver,))
    return Usage("ns1", (ClusterUsage((host,), names, is_complete=True),), is_site=True, **fields)


def retain(before: str, after: str, usage: Usage, own_nameserver: str = "127.0.0.1") -> tuple[str, ...]:
    return choose_retained_addresses(
        Served("", before), after, usage, host_addresses=(FIRST, SECOND), own_nameservers=(own_nameserver,)
    )


def test_the_port_stays_while_members_use_the_names() -> None:
    tried(
        lambda: check_port(Served("", config()), 5353, asking(None)),
        lambda: check_port(Served("", config()), 53, asking(None)),
        lambda: check_port(Served("", ""), 5353, asking(None)),
        mentions=["dnsmasq_port", "dnsmasq_state"],
    )


def test_a_port_that_no_member_can_be_using_may_change() -> None:
    check_port(Served("", config()), 5353, asking(FIRST, names=()))
    for port in (53, 5354):
        check_port(Served("", config(port=5353)), port, asking(FIRST))


@pytest.mark.parametrize("before", [config(), config(FIRST)], ids=["all addresses", "listed"])
def test_an_address_stays_while_a_member_asks_it(before: str) -> None:
    tried(
        lambda: retain(before, config(SECOND), asking(FIRST)),
        lambda: retain(before, config(FIRST, SECOND), asking(FIRST)),
        lambda: retain(before, config(SECOND), asking(SECOND)),
        mentions=["dnsmasq_listen_addresses", "dnsmasq_nameservers"],
    )


def test_members_can_change_to_a_new_address_in_one_run() -> None:
    retained = retain(config(FIRST), config(SECOND), asking(FIRST, can_defer=True))
    assert retained == (FIRST,)
    both = config(SECOND) + render_retained_addresses(retained)
    assert retain(both, config(SECOND), asking(None)) == (FIRST,)
    assert retain(both, config(SECOND), asking(SECOND)) == ()


def test_an_address_stays_while_the_host_itself_asks_it() -> None:
    with pytest.raises(Refused, match=FIRST):
        retain(config(), config(SECOND), asking(SECOND), own_nameserver=FIRST)


@pytest.mark.parametrize(
    ("before", "after", "usage"),
    [
        pytest.param(config(FIRST), config(), asking(FIRST), id="all addresses"),
        pytest.param(config(SECOND), config("2001:DB8:0::54"), asking(SECOND), id="other notation"),
        pytest.param(config("192.0.2.9"), config(FIRST), asking("192.0.2.9"), id="the host has moved"),
        pytest.param(config(), config(SECOND), asking(FIRST, names=()), id="unused names"),
        pytest.param(config(), config(SECOND), dataclasses.replace(asking(None), is_site=False), id="own playbook"),
    ],
)
def test_other_changes_of_the_addresses_are_applied(before: str, after: str, usage: Usage) -> None:
    assert retain(before, after, usage) == ()
