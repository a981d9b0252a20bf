# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test whom a dedicated dnsmasq answers outside its subnets."""

from __future__ import annotations

import ipaddress
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.usage import ClusterHost, ClusterUsage, Usage
from ansible_collections.quorum.etcd.plugins.module_utils._dns.server.other_subnets import (
    add_filter,
    can_filter,
    choose_remote_members,
    read_subnets,
)

SUBNETS = [ipaddress.ip_network("10.0.0.0/24"), ipaddress.ip_network("fd00::/64")]
UNIT = "[Service]\nExecStart=/usr/sbin/dnsmasq --conf-file=/etc/dnsmasq-etcd.conf\n\n[Install]\n"
REMOTE = "10.0.1.5"


def usage_of(*hosts: ClusterHost) -> Usage:
    return Usage("ns", (ClusterUsage(hosts),))


def is_allowed(unit: str, address: str) -> bool:
    networks = " ".join(re.findall(r"(?m)^IPAddressAllow=(.*)$", unit)).split()
    return any(ipaddress.ip_address(address) in ipaddress.ip_network(network) for network in networks)


def test_subnets_are_read_from_the_interfaces() -> None:
    output = (
        "2: eth0    inet 10.0.0.4/24 brd 10.0.0.255 scope global eth0\\       valid_lft forever\n"
        "2: eth0    inet6 fd00::4/64 scope global \\       valid_lft forever\n"
        "3: tun0    inet 10.8.0.6 peer 10.8.0.5/32 scope global tun0\n"
    )
    assert read_subnets(lambda *_args, **_options: (0, output, "")) == [*SUBNETS, ipaddress.ip_network("10.8.0.6/32")]


def test_missing_commands_mean_that_nothing_can_be_filtered() -> None:
    def run(*_args: t.Any, **_options: t.Any) -> t.NoReturn:
        raise FileNotFoundError

    assert (read_subnets(run), can_filter(run, UNIT)) == ([], False)


@pytest.mark.parametrize(
    ("sources", "expected"),
    [((), []), (("10.0.0.5",), []), (("fd00::5", "203.0.113.5"), []), ((REMOTE, "fd01::5"), [REMOTE, "fd01::5"])],
)
def test_only_members_without_a_local_address_need_the_filter(sources: tuple[str, ...], expected: list[str]) -> None:
    assert choose_remote_members(usage_of(ClusterHost("a", query_sources=sources)), SUBNETS, UNIT, "", "") == expected


@pytest.mark.parametrize(
    ("host", "config", "is_kept"),
    [
        (ClusterHost("unobserved"), "", True),
        (ClusterHost("static", (REMOTE,), observed_addresses=(REMOTE,)), "", True),
        (ClusterHost("other", observed_addresses=("10.0.0.5",)), f"host-record=deleted.one.test,{REMOTE}", True),
        (ClusterHost("other", observed_addresses=("10.0.0.5",)), "", False),
    ],
)
def test_an_address_stays_until_it_provably_belongs_to_no_member(host: ClusterHost, config: str, is_kept: bool) -> None:
    installed = add_filter(UNIT, [REMOTE], SUBNETS, "", Usage())
    assert choose_remote_members(usage_of(host), SUBNETS, installed, config, "") == ([REMOTE] if is_kept else [])


def test_the_filter_admits_nobody_else() -> None:
    config = "server=192.0.2.53\nserver=/corp.test/192.0.2.54#5353\nhost-record=www.one.test,192.0.2.80\n"
    usage = usage_of(ClusterHost("ns", container_network="172.17.0.0/16"))
    unit = add_filter(UNIT, [REMOTE], SUBNETS, config, usage)
    assert "IPAddressDeny=any" in unit.partition("[Install]")[0].splitlines()
    for address in (REMOTE, "10.0.0.77", "127.0.0.53", "::1", "172.17.0.2", "192.0.2.53", "192.0.2.54"):
        assert is_allowed(unit, address), address
    for address in ("10.0.1.6", "192.0.2.80", "2001:db8::1"):
        assert not is_allowed(unit, address), address


def test_the_gateway_of_an_unobserved_member_is_not_admitted() -> None:
    usage = usage_of(ClusterHost("a", query_sources=("203.0.113.1",)))
    assert choose_remote_members(usage, SUBNETS, UNIT, "# Ansible reaches a.one.test at 203.0.113.1\n", "") == []
