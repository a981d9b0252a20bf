# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedData,
    ObservedFiles,
    ObservedHost,
    ObservedService,
    ObservedSystem,
    encode,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.dns_records import build_domain_records

DNS: dict[str, t.Any] = {"etcd_bootstrap": "dns", "etcd_dns_domain": "example.com"}

SYSTEM = ObservedSystem("etcd1", "192.0.2.1", ("192.0.2.1",), "amd64", "Debian", "debian", "12", "systemd")
DATA = ObservedData("/var/lib/etcd", "/var/lib/etcd/member/wal", "initialised")


def server(name: str, *addresses: str, peer_port: int = 2380, client_port: int = 2379) -> dict[str, t.Any]:
    return {"name": name, "addresses": list(addresses), "peer_port": peer_port, "client_port": client_port}


def test_records_are_grouped_by_domain() -> None:
    hosts = [
        ("Etcd1", {**DNS, "ansible_host": "192.0.2.1"}),
        ("static", {"ansible_host": "192.0.2.9"}),
        ("dev1", {**DNS, "etcd_dns_service_name": "dev", "etcd_name": "d1", "etcd_peer_port": "2390"}),
        ("192.0.2.2", {**DNS, "etcd_address": "two.example.org.", "etcd_client_port": 2389}),
        ("etcd3", {**DNS, "ansible_host": "192.0.2.3", "etcd_dns_addresses": ["2001:db8::3", "192.0.2.33"]}),
        ("etcd4", {**DNS, "ansible_host": "127.0.0.1"}),
    ]
    assert build_domain_records(hosts) == [
        {
            "domain": "example.com",
            "service_name": "",
            "tls": True,
            "client_tls": True,
            "servers": [
                server("etcd1.example.com", "192.0.2.1"),
                server("two.example.org", "192.0.2.2", client_port=2389),
                server("etcd3.example.com", "2001:db8::3", "192.0.2.33"),
                server("etcd4.example.com"),
            ],
        },
        {
            "domain": "example.com",
            "service_name": "dev",
            "tls": True,
            "client_tls": True,
            "servers": [server("d1.example.com", peer_port=2390)],
        },
    ]


@pytest.mark.parametrize(
    ("variables", "tls", "client_tls"),
    [
        ({"etcd_tls": None}, True, True),
        ({"etcd_tls": "optional"}, True, False),
        ({"etcd_tls": "no"}, False, False),
        ({"etcd_settings": {"snapshot-count": 5}}, True, True),
        ({"etcd_settings": {"auto-tls": False, "peer-auto-tls": False}}, True, True),
        ({"etcd_settings": {"cert-file": "/own.pem"}}, False, False),
        ({"etcd_settings": "{listen-peer-urls: 'https://192.0.2.1:2380', peer-auto-tls: true}"}, True, False),
        ({"etcd_settings": {"client-cert-auth": True}}, True, True),
        ({"etcd_tls": False, "etcd_settings": {"advertise-client-urls": ["https://a:2379"]}}, False, True),
        ({"etcd_settings": {"advertise-client-urls": ["https://a:2379", "http://a:2379"]}}, False, False),
    ],
)
def test_records_have_the_schemes_of_the_members(variables: dict[str, t.Any], tls: bool, client_tls: bool) -> None:
    (found,) = build_domain_records([("etcd1", {**DNS, **variables}), ("etcd2", {**DNS, **variables})])
    assert (found["tls"], found["client_tls"]) == (tls, client_tls)


def observed(peers: str, clients: str) -> dict[str, t.Any]:
    """Return the variables of a member that serves at these URLs."""
    environment = {"ETCD_LISTEN_PEER_URLS": peers, "ETCD_ADVERTISE_CLIENT_URLS": clients}
    files = ObservedFiles(environment=environment)
    host = ObservedHost("0", SYSTEM, ObservedService("etcd", exists=True), files, DATA)
    return {**DNS, "__etcd_observed": {"server": encode(host)}}


HTTP = observed("http://etcd1:2380", "http://etcd1:2379")
OPTIONAL = observed("https://etcd1:2380", "https://etcd1:2379,http://etcd1:2379")
HTTPS = observed("https://etcd1:2380", "https://etcd1:2379")


@pytest.mark.parametrize(
    ("etcd_tls", "members", "tls", "client_tls"),
    [
        # a cluster keeps what it has
        (None, [HTTP, HTTP, HTTP], False, False),
        (None, [OPTIONAL, OPTIONAL, OPTIONAL], True, False),
        (None, [HTTPS, HTTPS, HTTPS], True, True),
        # to https: the records change once all members serve it, and before the first one only serves that
        (True, [HTTP, HTTP, HTTP], False, False),
        ("optional", [HTTP, OPTIONAL, HTTP], False, False),
        (True, [OPTIONAL, OPTIONAL, OPTIONAL], True, True),
        # and back
        ("optional", [HTTPS, HTTPS, HTTPS], True, True),
        ("optional", [OPTIONAL, OPTIONAL, OPTIONAL], True, False),
        (False, [OPTIONAL, OPTIONAL, OPTIONAL], True, False),
        (False, [HTTP, HTTP, HTTP], False, False),
        # hosts without a server, or outside the run's limit, do not count
        (None, [DNS, HTTP, DNS], False, False),
        (None, [DNS, {**DNS, "__etcd_observed": {"skipped": True}}], True, True),
    ],
)
def test_records_follow_what_the_members_serve(
    etcd_tls: t.Any, members: list[dict[str, t.Any]], tls: bool, client_tls: bool
) -> None:
    (domain,) = build_domain_records(
        [(f"etcd{number}", {**member, "etcd_tls": etcd_tls}) for number, member in enumerate(members)]
    )
    assert (domain["tls"], domain["client_tls"]) == (tls, client_tls)


def test_clusters_without_dns_have_no_records() -> None:
    assert build_domain_records([("etcd1", {})]) == []


def test_empty_variables_count_as_not_given() -> None:
    names = ("dns_service_name", "address", "name", "dns_addresses", "peer_port", "client_port")
    empty = {f"etcd_{name}": None for name in names}
    assert build_domain_records([("etcd1", {**DNS, **empty})]) == build_domain_records([("etcd1", DNS)])


def test_all_errors_are_reported_at_once() -> None:
    hosts = [
        ("etcd1", {"etcd_bootstrap": "dns"}),
        ("etcd2", {**DNS, "etcd_address": "192.0.2.2", "etcd_peer_port": "x"}),
        ("etcd3", {**DNS, "etcd_dns_addresses": "here", "etcd_dns_service_name": "a,b"}),
        ("etcd4", {**DNS, "etcd_address": "http://etcd4.example.com", "etcd_client_port": 70000}),
        ("etcd5", {**DNS, "etcd_name": "a b", "etcd_dns_addresses": 5}),
        ("etcd6", {**DNS, "etcd_tls": "maybe", "etcd_settings": "none"}),
        ("etcd7", {**DNS, "etcd_dns_addresses": "[10.0.0.1"}),
    ]
    with pytest.raises(InvalidInput) as caught:
        build_domain_records(hosts)
    assert re.findall(r"\* (\w+): (\w+):", str(caught.value)) == [
        ("etcd1", "etcd_dns_domain"),
        ("etcd2", "etcd_address"),
        ("etcd2", "etcd_peer_port"),
        ("etcd3", "etcd_dns_service_name"),
        ("etcd3", "etcd_dns_addresses"),
        ("etcd4", "etcd_address"),
        ("etcd4", "etcd_client_port"),
        ("etcd5", "etcd_address"),
        ("etcd5", "etcd_dns_addresses"),
        ("etcd6", "etcd_tls"),
        ("etcd6", "etcd_settings"),
        ("etcd7", "etcd_dns_addresses"),
    ]


def test_an_invalid_port_is_refused() -> None:
    with pytest.raises(InvalidInput, match="65535"):
        build_domain_records([("etcd1", {**DNS, "etcd_peer_port": "x"})])
    for port in (1, "65535"):
        assert build_domain_records([("etcd1", {**DNS, "etcd_peer_port": port})])
