# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import ipaddress
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ed25519
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.acceptance import (
    member_certificate_problem,
    rejected_names,
    signing_problem,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import IS_CA, build_certificate
from ansible_collections.quorum.etcd.tests.unit.support.openssl import create_self_signed

SERVER, CLIENT = ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH
NETWORK = x509.IPAddress(ipaddress.ip_network("192.0.2.0/24"))


def test_a_ca_may_be_limited_to_servers_and_clients() -> None:
    assert not signing_problem(build_certificate(IS_CA, x509.ExtendedKeyUsage([SERVER, CLIENT])).certificate)


def test_cas_and_members_may_use_ed25519() -> None:
    authority = build_certificate(IS_CA, key=ed25519.Ed25519PrivateKey.generate())
    assert not signing_problem(authority.certificate)
    assert not member_certificate_problem(build_certificate(name="etcd1", issuer=authority).certificate, connects=True)


def test_a_critical_exclusion_that_etcd_does_not_support_is_a_problem() -> None:
    constraints = x509.NameConstraints(None, [x509.RegisteredID(x509.ObjectIdentifier("1.2.3"))])
    assert "nameConstraints" in signing_problem(build_certificate(IS_CA, constraints, critical=True).certificate)


def test_a_member_certificate_may_allow_any_usage() -> None:
    usage = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.ANY_EXTENDED_KEY_USAGE])
    assert not member_certificate_problem(build_certificate(usage).certificate, connects=True)


def test_a_self_signed_member_certificate_may_use_sha1(tmp_path: Path) -> None:
    """Go does not verify the signature of a certificate that is trusted directly."""
    create_self_signed(tmp_path, "etcd1", "-sha1")
    (certificate,) = certificates.read_certificates((tmp_path / "etcd1.crt").read_text())
    assert not member_certificate_problem(certificate, connects=True)


@pytest.mark.parametrize(
    ("excluded", "rejected"),
    [
        (NETWORK, ["192.0.2.1"]),
        (x509.DNSName(""), ["etcd1", "b.example.com", "*.example.com", "*.example.org"]),
        (x509.DNSName("a.example.com"), ["*.example.com"]),
        (x509.DNSName("localhost"), []),
    ],
    ids=["a network", "all host names", "a name that a wildcard covers", "a name without a domain"],
)
def test_an_exclusion_only_rejects_the_names_that_it_covers(excluded: x509.GeneralName, rejected: list[str]) -> None:
    authority = build_certificate(IS_CA, x509.NameConstraints(None, [excluded])).certificate
    names = ["192.0.2.1", "10.0.0.1", "etcd1", "b.example.com", "*.example.com", "*.example.org"]
    assert list(rejected_names(authority, names)) == rejected
