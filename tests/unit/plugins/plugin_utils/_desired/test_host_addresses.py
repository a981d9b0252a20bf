# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedData,
    ObservedFiles,
    ObservedHost,
    ObservedService,
    ObservedSystem,
    encode,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.dns_records import build_domain_records
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.host_addresses import (
    connection_address,
    dns_name,
    member_address,
)

DNS: dict[str, t.Any] = {"etcd_bootstrap": "dns", "etcd_dns_domain": "Example.com."}
SYSTEM = ObservedSystem("etcd1", "10.0.0.1", ("10.0.0.1", "10.1.0.1"), "amd64", "Debian", "debian", "12", "systemd")
DATA = ObservedData("/var/lib/etcd", "/var/lib/etcd/member/wal", "initialised")


def observed(configured: str = "", listed: t.Sequence[str] = ()) -> dict[str, t.Any]:
    """Return the variables of a host with a name in its configuration, and names in its data, its own name first."""
    environment = {"ETCD_INITIAL_ADVERTISE_PEER_URLS": f"https://{configured}:2380"} if configured else None
    peer_urls: dict[str, tuple[str, ...]] = {
        str(number): (f"https://{name}:2380",) for number, name in enumerate(listed)
    }
    data = dataclasses.replace(DATA, member_id="0", peer_urls=peer_urls)
    host = ObservedHost("0", SYSTEM, ObservedService("etcd", exists=True), ObservedFiles(environment=environment), data)
    return {"__etcd_observed": {"server": encode(host), "address": SYSTEM.default_address}}


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({}, "etcd1"),
        ({"ansible_host": "192.0.2.1"}, "192.0.2.1"),
        ({"ansible_ssh_host": "192.0.2.2"}, "192.0.2.2"),
        ({"ansible_host": "192.0.2.1", "ansible_ssh_host": "192.0.2.2"}, "192.0.2.1"),
    ],
)
def test_connection_address(variables: dict[str, str], expected: str) -> None:
    assert connection_address("etcd1", variables) == expected


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({"ansible_host": "192.0.2.1"}, ""),
        ({"ansible_host": "192.0.2.1", **observed()}, "10.0.0.1"),
        ({"etcd_address": "10.1.0.1", **observed()}, "10.1.0.1"),
        (DNS, "etcd1.example.com"),
        ({**DNS, "etcd_address": "Other.example.org."}, "other.example.org"),
    ],
)
def test_member_address(variables: dict[str, t.Any], expected: str) -> None:
    assert member_address("etcd1", variables) == expected


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("etcd1", "etcd1.example.com"),
        ("Etcd_1", "etcd_1.example.com"),
        ("etcd.1", "etcd.1.example.com"),
        ("Etcd1.EXAMPLE.com", "etcd1.example.com"),
        ("etcd1.example.com.", "etcd1.example.com"),
        ("etcd1.example.org", "etcd1.example.org"),
        ("192.0.2.1", "192-0-2-1.example.com"),
        ("2001:DB8::", "2001-0db8-0000-0000-0000-0000-0000-0000.example.com"),
    ],
)
def test_name_of_a_new_member(name: str, expected: str) -> None:
    assert dns_name(name, DNS) == expected
    assert dns_name("alias", {**DNS, "etcd_name": name, **observed()}) == expected


@pytest.mark.parametrize("host", ["Etcd1.example.com", "etcd1.example.org", "192.0.2.1"])
def test_a_member_keeps_the_name_from_an_earlier_release(host: str) -> None:
    name = f"{host}.example.com"
    assert dns_name(host, {**DNS, **observed(configured=name)}) == name.lower()
    assert dns_name(host, {**DNS, **observed(listed=[name])}) == name.lower()


def test_a_host_cannot_choose_its_name() -> None:
    assert dns_name("etcd1.example.com", {**DNS, **observed("bank.example.com")}) == "etcd1.example.com"


def test_an_unobserved_member_keeps_the_name_that_its_peers_use() -> None:
    names = ["a.example.com.example.com", "b.example.com.example.com"]
    hosts = [("a.example.com", {**DNS, **observed(names[0], names)}), ("b.example.com", DNS), ("c.example.com", DNS)]
    (domain,) = build_domain_records(hosts)
    assert [server["name"] for server in domain["servers"]] == [*names, "c.example.com"]


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({"ansible_host": "10.1.0.1", **observed()}, ["10.1.0.1"]),
        ({"ansible_host": "203.0.113.1", **observed()}, ["10.0.0.1"]),
        ({"ansible_host": "127.0.0.1", **observed()}, ["10.0.0.1"]),
        (observed(), ["10.0.0.1"]),
        ({"ansible_host": "203.0.113.1", "etcd_dns_addresses": ["203.0.113.1"], **observed()}, ["203.0.113.1"]),
        ({"ansible_ssh_host": "203.0.113.1"}, ["203.0.113.1"]),
        ({"__etcd_observed": {**observed()["__etcd_observed"], "address": "10.0.0.1\ndhcp-script=/bin/sh"}}, []),
    ],
)
def test_a_record_has_an_address_of_the_host_itself(variables: dict[str, t.Any], expected: list[str]) -> None:
    (domain,) = build_domain_records([("etcd1", {**DNS, **variables})])
    assert domain["servers"][0]["addresses"] == expected
