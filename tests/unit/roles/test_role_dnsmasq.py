# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records that dnsmasq serves."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.tests.unit.support import roles


@pytest.mark.parametrize("addresses", ["192.0.2.11", ["192.0.2.11"]])
def test_a_single_address_may_be_text(addresses: t.Any) -> None:
    domain = {"domain": "example.com", "servers": [{"name": "etcd1", "addresses": addresses}]}
    lines = roles.rendered("dnsmasq", "hosts.j2", __dnsmasq_domains=[domain])
    assert "192.0.2.11 etcd1.example.com" in lines


def test_the_service_never_gives_up() -> None:
    """During a boot, another program may use the DNS port for a while."""
    lines = roles.rendered("dnsmasq", "dnsmasq.service.j2", ansible_managed="Ansible managed")
    assert lines.index("[Unit]") < lines.index("StartLimitIntervalSec=0") < lines.index("[Service]")
    assert {"Restart=on-failure", "RestartSec=1"} <= set(lines)


@pytest.mark.parametrize(("address", "closed"), [("192.0.2.11", [53]), ("192.0.2.12", []), ("", [])], ids=str)
def test_the_zone_of_the_hosts_address_decides_about_the_port(address: str, closed: list[int]) -> None:
    zones = [{"name": "internal", "addresses": ["192.0.2.11"], "closed": [53]}]
    served = {"address": address, "firewall": {"name": "firewalld", "closed": [], "zones": zones}}
    zone = roles.value_of("dnsmasq", "__dnsmasq_zone", __dnsmasq_result=served, __dnsmasq_served={"skipped": True})
    assert zone["closed"] == closed


def test_only_the_served_names_are_routed() -> None:
    servers = [
        {"name": "etcd1"},
        {"name": "etcd2.example.org", "addresses": ["192.0.2.12"]},
        {"name": "etcd3.example.org"},
    ]
    routes = roles.rendered(
        "dnsmasq",
        "routes.j2",
        __dnsmasq_domains=[{"domain": "example.com", "service_name": "dev", "servers": servers}],
        dnsmasq_records=["cname=DB.example.com,db.example.net", "host-record=myexample.com,192.0.2.1"],
    )
    services = [f"_etcd-{kind}-dev._tcp.example.com" for kind in ("server", "server-ssl", "client", "client-ssl")]
    assert list(filter(None, routes)) == [*services, "etcd1.example.com", "etcd2.example.org", "db.example.com"]


def test_nothing_is_routed_without_domains() -> None:
    search_path = [roles.variables("dnsmasq")["role_path"]]
    assert roles.value_of("dnsmasq", "__dnsmasq_resolv_conf", ansible_search_path=search_path)["domains"] == []
