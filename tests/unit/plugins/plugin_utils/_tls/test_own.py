# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import datetime as dt
import typing as t
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedCertificate,
    ObservedFiles,
    ObservedHost,
    ValidationError,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.certificates import diagnose_expiry
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.own import (
    check_user_certificates,
    first_expiry,
    matches_certificate_name,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.own_certificates import (
    AUTHORITY,
    NOW,
    OTHER,
    SETTINGS,
    SPEC,
    observed,
    signed,
)
from ansible_collections.quorum.etcd.tests.unit.support import pki
from ansible_collections.quorum.etcd.tests.unit.support.openssl import issue_certificate
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.mark.parametrize(
    ("text", "problem", "reason"),
    [
        (signed(), "", ""),
        (signed("*.example.com"), "", ""),
        (signed(), "does not fit its key /pki/server.key", "/pki/server.key"),
        (signed("b.example.com"), "", "etcd1.example.com"),
        (signed(server=False), "", "extended key usage"),
        (signed(authority=OTHER), "", "/pki/ca.crt"),
        ("", "cannot be read: No such file or directory", "No such file"),
    ],
)
def test_an_unusable_certificate_is_refused_before_a_server_starts(text: str, problem: str, reason: str) -> None:
    errors, notes = check_user_certificates([SPEC], {"etcd1": observed(text, problem)}, NOW)
    assert [reason in str(error) for error in errors] == ([True] if reason else [])
    assert not notes


def test_a_certificate_that_expires_soon_is_only_a_note() -> None:
    later = NOW + dt.timedelta(days=1080)
    host = observed(signed(), running=True)
    errors, (note,) = check_user_certificates([SPEC], {"etcd1": host}, later)
    assert not errors
    assert "expires soon" in note
    errors, (note,) = check_user_certificates([SPEC], {"etcd1": observed(signed())}, later)
    assert not errors, "a short life is no error"
    end = first_expiry(host)
    assert end is not None
    assert end - later < dt.timedelta(days=30)
    assert first_expiry(dataclasses.replace(host, certificates=())) is None


@pytest.mark.parametrize("prefix", ["client", "peer-client"])
def test_the_expiry_of_a_separate_client_certificate_counts(prefix: str) -> None:
    issued = NOW - certificates.CERTIFICATE_LIFETIME + dt.timedelta(days=2)
    text = certificates.sign(AUTHORITY, certificates.make_key()[1], (), issued, server=False)
    client = ObservedCertificate("/pki/client.crt", text, (f"{prefix}-cert-file",))
    host = observed(signed())
    host = dataclasses.replace(host, certificates=(*host.certificates, client), clock=NOW.timestamp())
    settings = {**SETTINGS, f"{prefix}-cert-file": client.path, f"{prefix}-key-file": "/pki/client.key"}
    spec = dataclasses.replace(SPEC, settings=settings)

    assert first_expiry(host) == certificates.not_after(certificates.read_certificates(text)[0])
    (finding,) = diagnose_expiry([("etcd1", host)])
    assert finding.code == "certificate-expiring"
    assert client.path in str(finding)
    errors, (note,) = check_user_certificates([spec], {"etcd1": host}, NOW)
    assert not errors
    assert client.path in note
    (error,), _notes = check_user_certificates([spec], {"etcd1": host}, NOW + dt.timedelta(days=3))
    assert error.subject.endswith(f" {prefix}-cert-file")


def test_cas_that_etcd_cannot_read_are_refused_with_their_file() -> None:
    host = observed(signed())
    leaf, authority = host.certificates
    host = dataclasses.replace(
        host, certificates=(leaf, dataclasses.replace(authority, problem="is not in PEM format"))
    )
    ((error,), notes) = check_user_certificates([SPEC], {"etcd1": host}, NOW)
    assert error.subject == "etcd1: etcd_settings: trusted-ca-file"
    assert mentions(error.problem, "/pki/ca.crt", "PEM")
    assert not notes


@pytest.mark.parametrize(("managed", "errors"), [(False, 1), (True, 0)])
def test_the_user_of_the_new_unit_must_be_able_to_read_the_files(managed: bool, errors: int) -> None:
    """The former unit may have run as root. Whatever runs as that user has read them."""
    host = observed(signed(), running=True)
    blocked = dataclasses.replace(host.certificates[0], obstacle="/pki (0700 of root:root)")
    files = ObservedFiles(environment={"ETCD_NAME": "etcd1"} if managed else None)
    host = dataclasses.replace(host, certificates=(blocked, host.certificates[1]), files=files)
    problems, _notes = check_user_certificates([dataclasses.replace(SPEC, user="etcd")], {"etcd1": host}, NOW)
    assert [mentions(error.problem, "etcd", blocked.path, blocked.obstacle) for error in problems] == [True] * errors


def test_a_certificate_for_servers_is_enough_beside_one_for_clients() -> None:
    """Public authorities issue no others."""
    authority = certificates.generate_ca("public", NOW)
    key = authority.key.public_key()
    names, usage = pki.alternative_names("etcd1.example.com"), x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH])
    issuer = pki.Issuer(authority.certificate.subject, authority.key)
    leaf = issuer.sign(x509.Name([]), key, (NOW, NOW + 90 * pki.DAY), names, usage, critical=[names])
    server = ObservedCertificate("/pki/server.crt", certificates.to_pem(leaf), ("cert-file",))
    host = dataclasses.replace(observed(""), certificates=(server,))
    (error,) = check(host)[0]
    assert "client-cert-file and client-key-file" in error.remedy
    client_settings = {"client-cert-file": "/pki/client.crt", "client-key-file": "/pki/client.key"}
    assert not check(host, settings={**SETTINGS, **client_settings})[0]
    assert not check(host, connect_client_cert="/pki/client.crt")[0]


@pytest.mark.parametrize(
    ("options", "reason"),
    [
        (["-sha256"], ""),
        (["-sha1"], "SHA1"),
        (["-sha256", "-set_serial", "-5"], "serial number"),
    ],
)
def test_a_certificate_that_only_openssl_accepts_is_refused(tmp_path: Path, options: list[str], reason: str) -> None:
    text, key = certificates.serialize_ca(AUTHORITY)
    (tmp_path / "ca.crt").write_text(text)
    (tmp_path / "ca.key").write_text(key)
    extensions = ["subjectAltName=DNS:etcd1.example.com", "authorityKeyIdentifier=keyid"]
    issue_certificate(tmp_path, "a", *options, extensions=extensions, key_type="rsa:2048")
    later = dt.datetime.now(dt.timezone.utc) + dt.timedelta(minutes=5)
    errors, _notes = check_user_certificates([SPEC], {"etcd1": observed((tmp_path / "a.crt").read_text())}, later)
    assert [reason in str(error) for error in errors] == ([True] if reason else [])


def test_remedy_for_unusable_files() -> None:
    def errors(leaf: str = "", authority: str = "") -> t.Any:
        """Return the errors for a host whose certificate and CA file have these problems."""
        host = observed(signed(), leaf)
        trusted = dataclasses.replace(host.certificates[1], problem=authority)
        host = dataclasses.replace(host, certificates=(host.certificates[0], trusted))
        return check_user_certificates([SPEC], {"etcd1": host}, NOW)[0]

    tried(lambda: errors(leaf="does not fit its key /pki/server.key"), errors)
    tried(lambda: errors(authority="is not in PEM format"), errors)


def test_a_new_member_may_have_a_server_certificate_of_a_separate_ca() -> None:
    host = {"etcd1": observed(signed(authority=OTHER))}
    (error,), _notes = check_user_certificates([SPEC], host, NOW)
    assert mentions(error.problem, "/pki/server.crt", "/pki/ca.crt")
    assert check_user_certificates([dataclasses.replace(SPEC, connect_ca_path="/pki/server-ca.crt")], host, NOW) == (
        [],
        [],
    )


def check(host: ObservedHost, **variables: t.Any) -> tuple[list[ValidationError], list[str]]:
    return check_user_certificates([dataclasses.replace(SPEC, **variables)], {"etcd1": host}, NOW)


def with_file(host: ObservedHost, setting: str, **changes: t.Any) -> ObservedHost:
    files = [dataclasses.replace(file, **changes) if setting in file.settings else file for file in host.certificates]
    return dataclasses.replace(host, certificates=tuple(files))


def test_a_problem_with_a_certificate_in_use_is_only_a_note() -> None:
    assert check(observed(signed(), "PROBLEM", running=True)) == ([], ["etcd1: /pki/server.crt PROBLEM"])


def test_a_problem_with_a_ca_file_in_use_is_no_error() -> None:
    assert check(with_file(observed(signed(), running=True), "trusted-ca-file", problem="PROBLEM")) == ([], [])


def test_a_certificate_that_the_run_replaces_is_not_checked() -> None:
    host = with_file(observed(signed(), "PROBLEM"), "cert-file", path="/pki/old.crt", obstacle="/pki")
    assert check(host) == ([], [])


@pytest.mark.parametrize("setting", ["cert-file", "trusted-ca-file"])
def test_a_file_that_is_too_long_to_be_observed_is_no_error(setting: str) -> None:
    assert check(with_file(observed(signed()), setting, text="")) == ([], [])


def test_an_unreadable_file_is_only_noted_if_its_check_is_skipped() -> None:
    blocked = with_file(observed(signed()), "cert-file", obstacle="/closed")
    spec = dataclasses.replace(SPEC, skip_start_checks=("tls-file-unusable",))
    errors, (note,) = check_user_certificates([spec], {"etcd1": blocked}, NOW)
    assert errors == []
    assert mentions(note, "/closed", "tls-file-unusable")


def test_a_stopped_server_needs_access_to_new_files_only() -> None:
    blocked = with_file(observed(signed()), "cert-file", obstacle="/pki")
    assert [error.subject for error in check(blocked)[0]] == ["etcd1: etcd_settings: cert-file"]
    configured = ObservedFiles(environment=desired_member(SPEC).environment)
    assert check(dataclasses.replace(blocked, files=configured)) == ([], [])


@pytest.mark.parametrize(
    ("name", "matches"),
    [("2001:DB8:0::1", True), ("10.0.0.1", False), ("Etcd1.Example.com", True), ("a.b.example.com", False)],
)
def test_addresses_match_exactly_and_wildcards_match_one_label(name: str, matches: bool) -> None:
    assert matches_certificate_name(name, {"2001:db8::1", "*.0.0.1", "*.example.com"}) == matches
