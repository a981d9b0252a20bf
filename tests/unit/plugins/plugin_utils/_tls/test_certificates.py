# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that openssl accepts the certificates that the collection signs."""

from __future__ import annotations

import datetime as dt
import ssl
import types
import typing as t
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ed448
from cryptography.x509.oid import ExtensionOID

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls import builders
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import (
    DAY,
    IS_CA,
    PUBLIC_KEY,
    build_certificate,
    bundle,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.foreign_certificates import (
    CA,
    IDENTIFIER,
    authority_of_openssl,
    verify,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils.catalog import error_pattern, is_error
from ansible_collections.quorum.etcd.tests.unit.support.openssl import issue_certificate, openssl

NOW = dt.datetime.now(dt.timezone.utc)
NAMES = ("192.0.2.11", "::1", "etcd1.example.com")


def public_key() -> str:
    return certificates.make_key()[1]


@pytest.mark.parametrize("purpose", ["sslserver", "sslclient"])
def test_strict_clients_accept_a_member(tmp_path: Path, purpose: str) -> None:
    authority = certificates.generate_ca("etcd", NOW)
    signed = certificates.sign(authority, public_key(), NAMES, NOW)
    assert verify(tmp_path, signed, authority, "-purpose", purpose, "-verify_ip", "192.0.2.11") == ""
    assert "IP address mismatch" in verify(tmp_path, signed, authority, "-verify_ip", "192.0.2.12")
    assert "verification failed" in verify(tmp_path, signed, certificates.generate_ca("etcd", NOW))


def test_a_client_is_not_a_server(tmp_path: Path) -> None:
    authority = certificates.generate_ca("etcd", NOW)
    signed = certificates.sign(authority, public_key(), ["app"], NOW, server=False, common_name="app")
    assert verify(tmp_path, signed, authority, "-purpose", "sslclient") == ""
    assert "purpose" in verify(tmp_path, signed, authority, "-purpose", "sslserver")


def test_clients_of_the_previous_ca_accept_the_new_one(tmp_path: Path) -> None:
    old, new = (certificates.generate_ca("etcd", NOW) for _number in range(2))
    crossed = certificates.SigningCA(new.certificate, new.key, (certificates.cross_sign(old, new, NOW),))
    signed = certificates.sign(crossed, public_key(), NAMES, NOW)
    assert verify(tmp_path, signed, old) == verify(tmp_path, signed, new) == ""


def test_a_renewed_ca_accepts_what_it_signed_before(tmp_path: Path) -> None:
    authority = certificates.generate_ca("etcd", NOW)
    signed = certificates.sign(authority, public_key(), NAMES, NOW)
    renewed = certificates.renew_ca(authority, NOW)
    assert verify(tmp_path, signed, renewed) == ""
    assert renewed.certificate != authority.certificate


def test_each_reason_to_replace_a_certificate_is_detected() -> None:
    authority, other = (certificates.generate_ca("etcd", NOW - dt.timedelta(days=10)) for _number in range(2))
    signed = certificates.sign(authority, public_key(), NAMES, NOW)
    day = dt.timedelta(days=1)

    def reason(text: str | None = signed, names: t.Sequence[str] = NAMES, days: int = 0, **more: t.Any) -> str:
        return certificates.replacement_reason(text, names, authority.certificate, NOW + days * day, **more)

    assert reason() == reason(names=["0:0::1"]) == reason(days=500) == ""
    assert reason(None) == "is missing"
    assert reason("x").startswith("cannot be read")
    assert reason(names=["10.0.0.1", "b"]) == "is not valid for 10.0.0.1, b"
    assert reason(days=600).startswith("expires on ")
    assert reason(days=1100).startswith("expired on ")
    assert reason(days=-3).startswith("is not valid until ")
    foreign = certificates.sign(other, public_key(), NAMES, NOW)
    assert reason(foreign) == "is from another CA"
    assert reason(foreign, keeps=[other.certificate]) == reason(foreign, days=600, keeps=[other.certificate]) == ""
    assert reason(foreign, days=1100, keeps=[other.certificate]).startswith("expired on ")
    assert certificates.is_broken(signed, NOW + 1100 * day)
    assert not certificates.is_broken(signed, NOW)


def test_files_that_are_not_a_usable_ca_are_refused() -> None:
    authority, other = (certificates.generate_ca("etcd", NOW) for _number in range(2))
    own, key = certificates.serialize_ca(authority)
    leaf = certificates.sign(authority, public_key(), NAMES, NOW)

    def problem(certificate: str, key: str, now: dt.datetime = NOW) -> str:
        with pytest.raises(InvalidInput) as caught:
            certificates.load_ca(certificate, key, now, path="ca.crt")
        return str(caught.value)

    assert certificates.load_ca(own, key, NOW, path="ca.crt").certificate == authority.certificate
    assert is_error(problem(leaf, key), "authority/none")
    assert is_error(problem(own, certificates.serialize_ca(other)[1]), "authority/other-key")
    assert is_error(problem(own, key, NOW + dt.timedelta(days=8000)), "authority/expired")
    assert is_error(problem("x", key), "authority/no-certificate")
    assert is_error(problem(own, "x"), "authority/unreadable-key")


@pytest.mark.parametrize("name", ["Кластер конфигурации СПб " * 2, "etcd " * 20, "ü" * 47 + "€"])
def test_a_common_name_of_any_cluster_is_short_enough(name: str) -> None:
    common = certificates.common_name(certificates.generate_ca(name, NOW).certificate)
    assert len(common.encode()) <= 64
    assert name.startswith(common.rpartition(" ")[0])


@pytest.mark.parametrize(
    ("extensions", "key", "reason"),
    [
        ("keyUsage=digitalSignature", "P-256", "its key usage"),
        ("extendedKeyUsage=serverAuth", "P-256", "extended key usage"),
        ("nameConstraints=critical,permitted;dirName:name", "P-256", "nameConstraints"),
        ("nameConstraints=critical,permitted;RID:1.2.3", "P-256", "nameConstraints"),
        ("nameConstraints=permitted;URI:192.0.2.1", "P-256", "URI"),
        ("subjectAltName=critical,dirName:name", "P-256", "subjectAltName"),
        ("issuerAltName=critical,DNS:ca.example.com", "P-256", "issuerAltName"),
        ("1.2.3.4.5=critical,ASN1:NULL", "P-256", r"1\.2\.3\.4\.5"),
        ("subjectKeyIdentifier=critical,hash", "P-256", "subjectKeyIdentifier"),
        ("authorityInfoAccess=critical,OCSP;URI:http://ca.example.com/", "P-256", "authorityInfoAccess"),
        ("", "secp256k1", "NIST"),
        ("", "ed448", "Ed25519"),
        ("", "RSA-PSS", "RSA-PSS"),
        ("", "1024", "1,024.*2,048"),
    ],
)
def test_a_ca_whose_certificates_members_reject_is_refused(
    tmp_path: Path, extensions: str, key: str, reason: str
) -> None:
    """Go's verifier, which etcd uses, or OpenSSL at level 2 has rejected the certificates of each of them."""
    texts = authority_of_openssl(tmp_path, CA, extensions, key=key)
    with pytest.raises(InvalidInput, match=reason):
        certificates.load_ca(*texts, dt.datetime.now(dt.timezone.utc), path="ca.crt")


@pytest.mark.parametrize(("options", "reason"), [({"serial": -5}, "serial number"), ({"name": "/"}, "name")])
def test_a_ca_that_only_cryptography_accepts_is_refused(tmp_path: Path, options: dict[str, t.Any], reason: str) -> None:
    texts = authority_of_openssl(tmp_path, CA, IDENTIFIER, **options)
    with pytest.raises(InvalidInput, match=reason):
        certificates.load_ca(*texts, dt.datetime.now(dt.timezone.utc), path="ca.crt")


@pytest.mark.parametrize(
    "extensions",
    [
        "policyConstraints=critical,requireExplicitPolicy:0",
        "certificatePolicies=critical,1.2.3.4",
        "crlDistributionPoints=critical,URI:http://ca.example.com/",
        "nameConstraints=permitted;RID:1.2.3",
    ],
)
def test_a_ca_may_have_unusual_extensions_that_members_accept(tmp_path: Path, extensions: str) -> None:
    texts = authority_of_openssl(tmp_path, CA, IDENTIFIER, extensions)
    now = dt.datetime.now(dt.timezone.utc)
    authority = certificates.load_ca(*texts, now, path="ca.crt")
    (tmp_path / "leaf").write_text(certificates.sign(authority, public_key(), NAMES, now))
    openssl(tmp_path, "verify", "-auth_level", "2", "-CAfile", "ca.crt", "leaf")


@pytest.mark.parametrize(
    ("constraints", "rejected"),
    [
        ("permitted;DNS:example.com", "localhost"),
        ("permitted;IP:192.0.2.0/255.255.255.0", "::1"),
        ("excluded;DNS:.example.com", "etcd1.example.com"),
        ("permitted;email:example.com", ""),
        ("permitted;DNS:.etcd1.example.com,permitted;DNS:localhost", "etcd1.example.com"),
        ("excluded;DNS:.etcd1.example.com", ""),
        ("excluded;DNS:a.apps.example.com", r"\*\.apps\.example\.com"),
        ("permitted;DNS:example.com,permitted;DNS:localhost", ""),
    ],
)
def test_a_ca_signs_only_names_that_its_constraints_allow(tmp_path: Path, constraints: str, rejected: str) -> None:
    texts = authority_of_openssl(tmp_path, CA, IDENTIFIER, f"nameConstraints=critical,{constraints}")
    now = dt.datetime.now(dt.timezone.utc)
    authority = certificates.load_ca(*texts, now, path="ca.crt")
    more = ["*.apps.example.com"] if "apps" in constraints else []
    if rejected:
        with pytest.raises(InvalidInput, match=rf" {rejected} \(name constraints\)"):
            certificates.sign(authority, public_key(), [*NAMES, "localhost", *more], now)
    else:
        signed = certificates.sign(authority, public_key(), [*NAMES, "localhost", *more], now)
        (tmp_path / "leaf").write_text(signed)
        openssl(tmp_path, "verify", "-CAfile", "ca.crt", "leaf")


def test_a_renewed_ca_of_another_tool_may_sign_the_same(tmp_path: Path) -> None:
    """Applications keep its former certificate. Those of easy-rsa name its serial number, too."""
    texts = authority_of_openssl(tmp_path, f"{CA},pathlen:0", IDENTIFIER)
    now = dt.datetime.now(dt.timezone.utc)
    renewed = certificates.renew_ca(certificates.load_ca(*texts, now, path="ca.crt"), now)
    assert not certificates.can_cross_sign([renewed.certificate])

    issue_certificate(tmp_path, "app", extensions=["authorityKeyIdentifier=keyid,issuer:always"])
    (tmp_path / "renewed.crt").write_text(certificates.to_pem(renewed.certificate))
    openssl(tmp_path, "verify", "-CAfile", "renewed.crt", "app.crt")


def test_a_ca_with_its_name_in_another_encoding_is_another_ca(tmp_path: Path) -> None:
    """Tools in Go write PrintableString, and openssl UTF8String: etcd does not find the issuer then."""
    former, renewed, printable = (
        certificates.read_certificates(authority_of_openssl(tmp_path, CA, IDENTIFIER, strings=strings)[0])[0]
        for strings in ("pkix", "utf8only", "pkix")
    )
    assert former.subject == renewed.subject
    assert not certificates.has_same_subject_and_key(former, renewed)
    assert certificates.has_same_subject_and_key(former, printable)


def test_clients_that_only_trust_the_root_accept_members(tmp_path: Path) -> None:
    """With two authorities in between, as Active Directory often has them, and the file in any order."""
    root, policy, issuing = (certificates.generate_ca(name, NOW) for name in ("root", "policy", "issuing"))
    of_policy, of_issuing = certificates.cross_sign(root, policy, NOW), certificates.cross_sign(policy, issuing, NOW)
    key = certificates.serialize_ca(issuing)[1]
    for others in ((of_policy, root.certificate), (root.certificate, of_policy)):
        text = "".join(map(certificates.to_pem, (of_issuing, *others)))
        authority = certificates.load_ca(text, key, NOW, path="ca.crt")
        assert verify(tmp_path, certificates.sign(authority, public_key(), NAMES, NOW), root) == ""


def test_a_renewed_ca_keeps_its_limits(tmp_path: Path) -> None:
    limits = ("nameConstraints=critical,permitted;DNS:.example.com", "extendedKeyUsage=serverAuth,clientAuth")
    text, key = authority_of_openssl(tmp_path, CA, IDENTIFIER, *limits)
    (former,) = certificates.read_certificates(text)
    authority = certificates.SigningCA(former, serialization.load_pem_private_key(key.encode(), None))
    renewed = certificates.renew_ca(authority, NOW).certificate
    for kind in (x509.NameConstraints, x509.ExtendedKeyUsage):
        assert renewed.extensions.get_extension_for_class(kind) == former.extensions.get_extension_for_class(kind)


@pytest.mark.parametrize(
    ("own_limit", "issuer_limit", "may_cross_sign"), [(None, None, True), (0, None, False), (1, 1, False), (1, 2, True)]
)
def test_a_ca_only_cross_signs_within_the_path_lengths_of_its_chain(
    own_limit: int | None, issuer_limit: int | None, may_cross_sign: bool
) -> None:
    root = build_certificate(x509.BasicConstraints(ca=True, path_length=issuer_limit), name="root")
    issuing = build_certificate(x509.BasicConstraints(ca=True, path_length=own_limit), issuer=root)
    assert certificates.can_cross_sign([issuing.certificate, root.certificate]) == may_cross_sign


def test_a_chain_ends_although_two_cas_have_signed_each_other() -> None:
    first, second, issuing = (certificates.generate_ca(name, NOW) for name in ("first", "second", "issuing"))
    pairs = ((first, issuing), (second, first), (first, second))
    chain = tuple(certificates.cross_sign(issuer, subject, NOW) for issuer, subject in pairs)
    assert certificates.intermediates(chain) == chain


@pytest.mark.parametrize(
    ("extensions", "days", "code"),
    [
        ([], 0, "authority/none"),
        ([x509.UnrecognizedExtension(ExtensionOID.BASIC_CONSTRAINTS, b"damaged")], 0, "authority/no-certificate"),
        ([IS_CA], -1, "authority/early"),
        ([IS_CA], 1000, "authority/expired"),
    ],
)
def test_a_ca_needs_basic_constraints_and_a_current_validity_period(
    extensions: list[x509.ExtensionType], days: int, code: str
) -> None:
    with pytest.raises(InvalidInput, match=error_pattern(code)):
        certificates.check_ca(build_certificate(*extensions).certificate, builders.NOW + days * DAY, path="ca.crt")


def test_a_validity_period_includes_its_start_and_excludes_its_end() -> None:
    authority = build_certificate(IS_CA)
    certificates.check_ca(authority.certificate, builders.NOW, path="ca.crt")
    is_broken = [certificates.is_broken(bundle(authority), builders.NOW + days * DAY) for days in (-1, 0, 999, 1000)]
    assert is_broken == [True, False, False, True]


def test_missing_and_damaged_files_have_no_certificates() -> None:
    der = ssl.PEM_cert_to_DER_cert(bundle(builders.CLIENT_CA))
    with_unknown_version = ssl.DER_cert_to_PEM_cert(der.replace(b"\xa0\x03\x02\x01\x02", b"\xa0\x03\x02\x01\x07", 1))
    for text in (None, "damaged", with_unknown_version):
        assert certificates.readable_certificates(text) == ()
        assert certificates.is_broken(text, NOW)
        assert not certificates.is_pair(text, certificates.key_text(builders.CLIENT_CA.key))


def test_a_certificate_is_renewed_after_half_of_its_lifetime_unless_that_is_postponed() -> None:
    authority = builders.CLIENT_CA
    signed = certificates.sign(authority, PUBLIC_KEY, NAMES, builders.NOW)

    def is_replaced(days: int, *, renews: bool = True) -> bool:
        now = builders.NOW + days * DAY
        return bool(certificates.replacement_reason(signed, NAMES, authority.certificate, now, renews=renews))

    assert (is_replaced(547), is_replaced(548), is_replaced(548, renews=False)) == (False, True, False)


def test_a_certificate_needs_the_signature_and_the_key_identifier_of_the_ca() -> None:
    authority = build_certificate(IS_CA, x509.SubjectKeyIdentifier(b"one"))
    with_other_key = certificates.SigningCA(authority.certificate, builders.FOREIGN_CA.key)
    with_other_identifier = build_certificate(IS_CA, x509.SubjectKeyIdentifier(b"two"), key=authority.key)
    for signer, is_kept in ((authority, True), (with_other_key, False), (with_other_identifier, False)):
        signed = certificates.sign(signer, PUBLIC_KEY, NAMES, builders.NOW)
        assert (certificates.replacement_reason(signed, NAMES, authority.certificate, builders.NOW) == "") == is_kept


@pytest.mark.parametrize("extensions", [[], [x509.AuthorityKeyIdentifier(None, [x509.DNSName("ca")], 1)]])
def test_the_issuer_is_found_by_name_without_a_key_identifier(extensions: list[x509.ExtensionType]) -> None:
    authority = build_certificate(IS_CA)
    leaf = build_certificate(*extensions, name="etcd1", issuer=authority).certificate
    assert certificates.is_named_as_issuer(authority.certificate, leaf)
    assert not certificates.is_named_as_issuer(builders.FOREIGN_CA.certificate, leaf)


def test_a_ca_with_the_same_name_and_another_key_is_another_ca() -> None:
    assert not certificates.has_same_subject_and_key(build_certificate().certificate, build_certificate().certificate)


def test_a_certificate_without_an_extended_key_usage_is_valid_for_servers() -> None:
    assert certificates.is_for_servers(build_certificate().certificate)


def test_certificates_are_described_by_subject_names_issuer_and_expiry() -> None:
    authority = build_certificate(IS_CA)
    text = certificates.sign(authority, PUBLIC_KEY, ["etcd1", "10.0.0.1"], builders.NOW) + bundle(authority)
    assert certificates.describe_certificates(text).splitlines() == [
        "no subject, 10.0.0.1, etcd1, signed by CN=company, until 2032-09-27",
        "CN=company, signed by CN=company, until 2032-09-27",
    ]


def test_old_versions_of_cryptography_give_validity_periods_in_utc() -> None:
    naive = builders.NOW.replace(tzinfo=None)
    certificate: t.Any = types.SimpleNamespace(not_valid_before=naive, not_valid_after=naive + DAY)
    assert certificates.not_before(certificate) == builders.NOW
    assert certificates.not_after(certificate) == builders.NOW + DAY


def test_old_versions_of_cryptography_reject_other_issuers(monkeypatch: pytest.MonkeyPatch) -> None:
    authority = build_certificate(IS_CA)
    leaf = build_certificate(name="etcd1", issuer=authority).certificate
    attributes = ("issuer", "signature", "signature_hash_algorithm", "tbs_certificate_bytes")
    old_leaf = types.SimpleNamespace(**{name: getattr(leaf, name) for name in attributes})
    monkeypatch.setattr(certificates, "read_certificates", lambda _text: (old_leaf,))
    with_other_name = build_certificate(IS_CA, name="other", key=authority.key)
    with_unsupported_key = build_certificate(IS_CA, key=ed448.Ed448PrivateKey.generate(), issuer=authority)
    assert certificates.has_issued(authority.certificate, "")
    for other in (with_other_name, with_unsupported_key, build_certificate(IS_CA)):
        assert not certificates.has_issued(other.certificate, "")
