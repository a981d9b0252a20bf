# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Judged by openssl, which must accept what the collection signs."""

from __future__ import annotations

import datetime as dt
import subprocess
import typing as t
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import serialization

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.tls import certificates

NOW = dt.datetime.now(dt.timezone.utc)
CA, IDENTIFIER = "basicConstraints=critical,CA:TRUE", "subjectKeyIdentifier=hash"
NAMES = ("192.0.2.11", "::1", "etcd1.example.com")


def public_key() -> str:
    return certificates.make_key()[1]


def verify(tmp_path: Path, certificate: str, authority: certificates.SigningCA, *purpose: str) -> str:
    """What ``openssl verify`` says; empty if it accepts the certificate."""
    (tmp_path / "ca").write_text(certificates.to_pem(authority.certificate))
    (tmp_path / "leaf").write_text(certificate)
    command = ["openssl", "verify", "-x509_strict", "-CAfile", "ca", "-untrusted", "leaf", *purpose, "leaf"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    return "" if done.returncode == 0 else done.stderr


def authority_of_openssl(
    path: Path, *extensions: str, key: str = "P-256", strings: str = "utf8only", serial: int = 1, name: str = "/CN=ca"
) -> tuple[str, str]:
    """The texts of an authority's certificate and key, as people make them. A key that is there is used again."""
    lines = ["[req]", "distinguished_name=name", "x509_extensions=own", f"string_mask={strings}", "[name]", "[own]"]
    (path / "cnf").write_text("\n".join([*lines, *extensions, ""]))
    if not (path / "ca.key").exists():
        kind = [key] if key in ("ed448", "RSA-PSS") else ["EC", "-pkeyopt", f"ec_paramgen_curve:{key}"]
        kind = ["RSA", "-pkeyopt", f"rsa_keygen_bits:{key}"] if key.isdigit() else kind
        openssl(path, "genpkey", "-out", "ca.key", "-algorithm", *kind)
    command = ["req", "-x509", "-config", "cnf", "-key", "ca.key", "-days", "3000", "-subj", name]
    openssl(path, *command, "-set_serial", str(serial), "-out", "ca.crt")
    return (path / "ca.crt").read_text(), (path / "ca.key").read_text()


def openssl(path: Path, *command: str) -> None:
    subprocess.run(["openssl", *command], cwd=path, check=True, capture_output=True)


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


def test_clients_of_the_previous_authority_accept_the_new_one(tmp_path: Path) -> None:
    old, new = (certificates.generate_ca("etcd", NOW) for _number in range(2))
    crossed = certificates.SigningCA(new.certificate, new.key, (certificates.cross_sign(old, new, NOW),))
    signed = certificates.sign(crossed, public_key(), NAMES, NOW)
    assert verify(tmp_path, signed, old) == verify(tmp_path, signed, new) == ""


def test_a_renewed_authority_accepts_what_it_signed_before(tmp_path: Path) -> None:
    authority = certificates.generate_ca("etcd", NOW)
    signed = certificates.sign(authority, public_key(), NAMES, NOW)
    renewed = certificates.renew_ca(authority, NOW)
    assert verify(tmp_path, signed, renewed) == ""
    assert renewed.certificate != authority.certificate


def test_when_a_certificate_is_replaced() -> None:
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


def test_files_that_are_no_usable_authority() -> None:
    authority, other = (certificates.generate_ca("etcd", NOW) for _number in range(2))
    own, key = certificates.serialize_ca(authority)
    leaf = certificates.sign(authority, public_key(), NAMES, NOW)

    def problem(certificate: str, key: str, now: dt.datetime = NOW) -> str:
        with pytest.raises(InvalidInput) as caught:
            certificates.load_ca(certificate, key, now, path="ca.crt")
        return str(caught.value)

    assert certificates.load_ca(own, key, NOW, path="ca.crt").certificate == authority.certificate
    assert "is not a CA certificate" in problem(leaf, key)
    assert "belongs to another certificate" in problem(own, certificates.serialize_ca(other)[1])
    assert "expired on" in problem(own, key, NOW + dt.timedelta(days=8000))
    assert "there is no certificate" in problem("x", key)
    assert "cannot be read" in problem(own, "x")


@pytest.mark.parametrize("name", ["Кластер конфигурации СПб " * 2, "etcd " * 20, "ü" * 47 + "€"])
def test_a_common_name_of_any_cluster_is_short_enough(name: str) -> None:
    common = certificates.common_name(certificates.generate_ca(name, NOW).certificate)
    assert len(common.encode()) <= 64
    assert name.startswith(common.rpartition(" ")[0])


@pytest.mark.parametrize(
    ("extensions", "key", "reason"),
    [
        ("keyUsage=digitalSignature", "P-256", "key usage does not include"),
        ("extendedKeyUsage=serverAuth", "P-256", "both servers and clients"),
        ("nameConstraints=critical,permitted;dirName:name", "P-256", "its extension nameConstraints"),
        ("nameConstraints=critical,permitted;RID:1.2.3", "P-256", "its extension nameConstraints"),
        ("nameConstraints=permitted;URI:192.0.2.1", "P-256", "in place of a URI's domain"),
        ("subjectAltName=critical,dirName:name", "P-256", "its extension subjectAltName"),
        ("issuerAltName=critical,DNS:ca.example.com", "P-256", "its extension issuerAltName"),
        ("1.2.3.4.5=critical,ASN1:NULL", "P-256", r"its extension 1\.2\.3\.4\.5"),
        ("subjectKeyIdentifier=critical,hash", "P-256", "subjectKeyIdentifier is marked as critical"),
        ("authorityInfoAccess=critical,OCSP;URI:http://ca.example.com/", "P-256", "authorityInfoAccess is marked"),
        ("", "secp256k1", "only supports RSA keys"),
        ("", "ed448", "only supports RSA keys"),
        ("", "RSA-PSS", "only for RSA-PSS"),
        ("", "1024", "its RSA key has 1,024 bits"),
    ],
)
def test_an_authority_whose_certificates_members_reject_is_refused(
    tmp_path: Path, extensions: str, key: str, reason: str
) -> None:
    """Go's verifier, which etcd uses, or OpenSSL at level 2 has rejected the certificates of each of them."""
    texts = authority_of_openssl(tmp_path, CA, extensions, key=key)
    with pytest.raises(InvalidInput, match=reason):
        certificates.load_ca(*texts, dt.datetime.now(dt.timezone.utc), path="ca.crt")


@pytest.mark.filterwarnings("ignore:Parsed a negative serial number", "ignore:Parsed a serial number")
@pytest.mark.parametrize(
    ("options", "reason"), [({"serial": -5}, "its serial number is negative"), ({"name": "/"}, "it has no name")]
)
def test_an_authority_that_only_cryptography_accepts_is_refused(
    tmp_path: Path, options: dict[str, t.Any], reason: str
) -> None:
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
def test_an_authority_with_unusual_extensions_that_members_accept(tmp_path: Path, extensions: str) -> None:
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
def test_an_authority_signs_only_for_names_that_it_may(tmp_path: Path, constraints: str, rejected: str) -> None:
    texts = authority_of_openssl(tmp_path, CA, IDENTIFIER, f"nameConstraints=critical,{constraints}")
    now = dt.datetime.now(dt.timezone.utc)
    authority = certificates.load_ca(*texts, now, path="ca.crt")
    more = ["*.apps.example.com"] if "apps" in constraints else []
    if rejected:
        with pytest.raises(InvalidInput, match=f"may not sign certificates for {rejected} "):
            certificates.sign(authority, public_key(), [*NAMES, "localhost", *more], now)
    else:
        signed = certificates.sign(authority, public_key(), [*NAMES, "localhost", *more], now)
        (tmp_path / "leaf").write_text(signed)
        openssl(tmp_path, "verify", "-CAfile", "ca.crt", "leaf")


def test_a_renewed_authority_of_another_tool_may_sign_the_same(tmp_path: Path) -> None:
    """Applications keep its former certificate. Those of easy-rsa name its serial number, too."""
    texts = authority_of_openssl(tmp_path, f"{CA},pathlen:0", IDENTIFIER)
    now = dt.datetime.now(dt.timezone.utc)
    renewed = certificates.renew_ca(certificates.load_ca(*texts, now, path="ca.crt"), now)
    assert not certificates.can_cross_sign([renewed.certificate])

    (tmp_path / "extensions").write_text("authorityKeyIdentifier=keyid,issuer:always")
    openssl(tmp_path, "req", "-new", "-config", "cnf", "-key", "ca.key", "-subj", "/CN=app", "-out", "request")
    command = ["x509", "-req", "-in", "request", "-CA", "ca.crt", "-CAkey", "ca.key", "-CAcreateserial"]
    openssl(tmp_path, *command, "-extfile", "extensions", "-out", "app.crt")
    (tmp_path / "renewed.crt").write_text(certificates.to_pem(renewed.certificate))
    openssl(tmp_path, "verify", "-CAfile", "renewed.crt", "app.crt")


def test_an_authority_with_its_name_in_another_encoding_is_another_one(tmp_path: Path) -> None:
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
