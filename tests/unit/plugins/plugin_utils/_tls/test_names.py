# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.certificates import SigningCA
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.names import Names, certificate_names
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import (
    CLIENT_CA,
    FOREIGN_CA,
    IS_CA,
    NOW,
    PUBLIC_KEY,
    blank_host,
    build_certificate,
    bundle,
    ca_texts,
    cluster_of,
    running_member,
    with_file,
    with_system,
)

COMPANY_CA = build_certificate(IS_CA)
LOOPBACK = {"localhost", "127.0.0.1", "::1"}


def names_of(host: ObservedHost, authority: SigningCA = COMPANY_CA, **variables: t.Any) -> Names:
    trusts = Directory("", texts=ca_texts(clients=authority)).trusts() or {}
    return certificate_names(*cluster_of(host, **variables), trusts)["etcd1"]


def presenting(authority: SigningCA, *names: str) -> ObservedHost:
    return with_file(running_member(), "server.crt", text=certificates.sign(authority, PUBLIC_KEY, names, NOW))


@pytest.mark.parametrize(
    ("variables", "required"),
    [
        ({}, {"10.0.0.1"}),
        ({"address": "kv.example.com"}, {"kv.example.com"}),
        ({"dns_domain": "example.com"}, {"10.0.0.1"}),
        ({"dns_domain": "example.com", "bootstrap": "dns"}, {"10.0.0.1", "example.com"}),
    ],
)
def test_the_names_of_the_inventory_are_required(variables: dict[str, t.Any], required: set[str]) -> None:
    assert names_of(blank_host(), **variables).required == required | LOOPBACK


@pytest.mark.parametrize(
    ("listen_address", "required"), [("", set()), ("0.0.0.0", {"10.9.0.1"}), ("::", {"10.9.0.1", "2001:db8::1"})]
)
def test_permanent_listen_addresses_are_required(listen_address: str, required: set[str]) -> None:
    addresses = ("10.9.0.1", "2001:db8::1", "2001:db8::feed")
    host = with_system(blank_host(), addresses=addresses, temporary=("2001:db8::feed",))
    assert names_of(host, listen_address=listen_address).required.intersection(addresses) == required


def test_the_address_in_the_member_list_is_required_after_a_move() -> None:
    host = running_member()
    data = dataclasses.replace(host.data, peer_urls={"etcd1": ("https://10.9.0.1:2380",)})
    assert "10.9.0.1" in names_of(dataclasses.replace(host, data=data)).required


@pytest.mark.parametrize(
    ("authority", "hostname", "is_signed"),
    [(COMPANY_CA, "kv", True), (COMPANY_CA, "bank", False), (CLIENT_CA, "bank", True)],
    ids=["the short form of the address", "another name", "another name with a generated CA"],
)
def test_a_companys_ca_only_signs_a_hostname_that_the_inventory_confirms(
    authority: SigningCA, hostname: str, is_signed: bool
) -> None:
    names = names_of(with_system(blank_host(), hostname=hostname), authority, address="kv.example.com")
    assert (hostname in names.signed, hostname in names.unconfirmed) == (is_signed, not is_signed)


@pytest.mark.parametrize(
    ("authority", "other_name", "is_kept"),
    [(COMPANY_CA, "10.0.0.1", True), (COMPANY_CA, "localhost", False), (CLIENT_CA, "localhost", True)],
    ids=["issued for this host", "issued for any host", "a generated CA"],
)
def test_a_companys_ca_only_keeps_names_that_it_issued_for_this_host(
    authority: SigningCA, other_name: str, is_kept: bool
) -> None:
    names = names_of(presenting(authority, "lb.example.com", other_name), authority, reached_at="localhost")
    assert ("lb.example.com" in names.signed) == is_kept


@pytest.mark.parametrize("is_for_clients_only", [True, False])
def test_names_from_a_ca_in_accepted_are_not_kept(is_for_clients_only: bool) -> None:
    """A CA that only the members still trust is a previous CA, whose names are kept."""
    first, second = (running_member(number, clients=[CLIENT_CA, FOREIGN_CA]) for number in (1, 2))
    first = with_file(first, "server.crt", text=certificates.sign(FOREIGN_CA, PUBLIC_KEY, ["lb.example.com"], NOW))
    texts = {**ca_texts(), "accepted": bundle(FOREIGN_CA) if is_for_clients_only else ""}
    names = certificate_names(*cluster_of(first, second), Directory("", texts=texts).trusts() or {})["etcd1"]
    assert ("lb.example.com" in names.signed) != is_for_clients_only
