# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a restore or a failover adds its names, and takes no name from a running member."""

from __future__ import annotations

import socket
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards import recovery_guard
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.record_guard import Served
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.recovery_guard import (
    add_recovered_names,
    choose_recovered_names,
    parse_previous_addresses,
)
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.served_names import parse_served_names
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.usage import (
    ClusterHost,
    ClusterUsage,
    RunIntent,
    Usage,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.served_records import records
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

NAME, OLD, NEW = "etcd1.one.test", "127.0.0.1", "127.0.0.2"


@pytest.fixture
def member() -> t.Iterator[socket.socket]:
    with socket.create_server((OLD, 0)) as listener:
        yield listener


def recover(config: str, desired: str, usage: Usage | None = None, hosts: str = "") -> Served:
    served = Served("/etc/dnsmasq-etcd.conf", config, hosts)
    recovered = choose_recovered_names(served, parse_served_names(desired), usage or Usage(), lambda _names: {})
    return add_recovered_names(served, recovered)


def test_a_name_stays_with_a_member_that_answers(member: socket.socket) -> None:
    port = member.getsockname()[1]

    def restore(name: str = NAME) -> None:
        served = recover(records(NAME, port), records(name, port, NEW), Usage(can_probe=False), f"{OLD} {NAME}")
        assert parse_served_names(served.config, served.hosts)[name].addresses == (NEW,)

    def stop_member() -> None:
        member.close()
        restore()

    tried(restore, lambda: restore("etcd1.drill.test"), stop_member, mentions=["etcd_dns_domain"])


def test_a_name_from_an_upstream_nameserver_is_protected(
    member: socket.socket, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(recovery_guard, "is_loopback", lambda _address: False)
    desired = parse_served_names(records(NAME, member.getsockname()[1], NEW))
    with pytest.raises(Refused, match=NAME):
        choose_recovered_names(Served("", ""), desired, Usage(), lambda _names: {NAME: (OLD,)})


@pytest.mark.parametrize(("name", "has_srv_record"), [("etcd1.drill.test", True), ("drill.one.test", False)])
def test_a_copy_changes_no_record_of_its_original(name: str, has_srv_record: bool) -> None:
    original, copy = f"{records(NAME, 2380)}txt-record=a,b\n", records(name, 2380, NEW)
    config = recover(original, copy).config
    added = parse_served_names(config)[name]
    assert config.startswith(original)
    assert (added.addresses, added.targets[0].is_served) == ((NEW,), has_srv_record)
    assert recover(config, copy).config == config


@pytest.mark.parametrize(
    "usage",
    [
        pytest.param(Usage(intent=RunIntent(absent_names=(NAME,))), id="absent host"),
        pytest.param(Usage(clusters=(ClusterUsage((ClusterHost("etcd1", (OLD, NEW)),)),)), id="same machine"),
    ],
)
def test_a_name_keeps_its_address_unless_the_member_moves(member: socket.socket, usage: Usage) -> None:
    port = member.getsockname()[1]
    assert recover(records(NAME, port), records(NAME, port, NEW), usage).config == records(NAME, port)


def test_a_copy_takes_no_name_from_a_member_that_is_down(member: socket.socket) -> None:
    port, copy = member.getsockname()[1], Usage(intent=RunIntent(is_copy=True))
    member.close()
    tried(
        lambda: recover(records(NAME, port), records(NAME, port, NEW), copy),
        lambda: recover(records(NAME, port), records("etcd1.drill.test", port, NEW), copy),
        mentions=["etcd_dns_domain"],
    )


def test_a_running_peer_outside_the_inventory_protects_a_name(member: socket.socket) -> None:
    port = member.getsockname()[1]
    with pytest.raises(Refused, match="etcd2"):
        recover(records(NAME, port, "127.0.0.3") + records("etcd2.one.test", port), records(NAME, port, NEW))


def test_a_repeated_recovery_still_knows_the_previous_address(member: socket.socket) -> None:
    port = member.getsockname()[1]
    member.close()
    config = recover(records(NAME, port), records(NAME, port, NEW)).config
    assert parse_previous_addresses(config) == {NAME: [OLD]}
    assert recover(config, records(NAME, port, NEW)).config == config
