# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.filter.nameservers import nameservers

HOSTVARS: dict[str, dict[str, str]] = {
    "2001:db8::53": {},
    "ns1": {"ansible_host": "192.0.2.1"},
    "ns2": {"ansible_host": "192.0.2.2"},
    "same-machine": {"ansible_host": "192.0.2.1"},
    "local": {"ansible_host": "127.0.0.1"},
    "ns.example.com": {},
}


def test_a_host_without_ansible_host_is_reached_at_its_name() -> None:
    assert nameservers(["2001:db8::53", "ns1", "local"], HOSTVARS) == ["192.0.2.1", "127.0.0.1", "2001:db8::53"]


def test_a_container_gets_its_own_host_first_and_only_addresses_that_it_can_reach() -> None:
    assert nameservers(list(HOSTVARS), HOSTVARS, container_on="ns2") == ["192.0.2.2", "192.0.2.1", "2001:db8::53"]


def test_hosts_that_stop_serving_can_be_left_out() -> None:
    hostvars: dict[str, dict[str, str]] = {"192.0.2.1": {"dnsmasq_state": "absent"}, "192.0.2.2": {}}
    assert nameservers(list(hostvars), hostvars) == ["192.0.2.1", "192.0.2.2"]
    assert nameservers(list(hostvars), hostvars, without_absent=True) == ["192.0.2.2"]


def test_ansible_ssh_host_counts_as_an_address() -> None:
    assert nameservers(["ns1"], {"ns1": {"ansible_ssh_host": "192.0.2.1"}}) == ["192.0.2.1"]


OUTER, OWN = "203.0.113.1", "10.0.0.1"
SERVING = {"ansible_host": OUTER, "__dnsmasq_result": {"address": OWN}}
UNOBSERVED = {"ansible_host": OUTER}


@pytest.mark.parametrize(
    ("variables", "options", "expected"),
    [
        (SERVING, {}, OWN),
        (SERVING, {"in_use": [OUTER]}, OUTER),
        (SERVING, {"in_use": ["10.0.0.9"], "keep_unobserved": True}, OWN),
        (UNOBSERVED, {"in_use": [OWN]}, OUTER),
        (UNOBSERVED, {"in_use": [OWN], "keep_unobserved": True}, OWN),
        (UNOBSERVED, {"keep_unobserved": True}, OUTER),
    ],
)
def test_a_host_behind_nat(variables: dict[str, t.Any], options: dict[str, t.Any], expected: str) -> None:
    assert nameservers(["ns1"], {"ns1": variables}, **options) == [expected]
