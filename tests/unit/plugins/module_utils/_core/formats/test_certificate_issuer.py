# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

pytest.importorskip("cryptography", reason="only the controller needs it, to make a certificate")

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from ansible_collections.quorum.etcd.plugins.module_utils._core.formats.certificate import names_as_issuer
from ansible_collections.quorum.etcd.tests.unit.support import pki


def issue(issuer_name: str, *extensions: x509.ExtensionType) -> bytes:
    issuer = pki.make_issuer(issuer_name)
    validity = pki.from_now(-pki.HOUR, pki.DAY)
    return issuer.sign(pki.make_subject("ca"), issuer.key.public_key(), validity, *extensions).public_bytes(
        Encoding.DER
    )


@pytest.mark.parametrize(
    ("issuer_name", "key_id", "expected"),
    [("ca", b"", True), ("ca", b"key", True), ("ca", b"previous key", False), ("other", b"key", False)],
)
def test_a_ca_is_recognized_by_its_name_and_its_key(issuer_name: str, key_id: bytes, expected: bool) -> None:
    extensions = [x509.AuthorityKeyIdentifier(key_id, None, None)] if key_id else []
    assert names_as_issuer(issue(issuer_name, *extensions), issue("ca", x509.SubjectKeyIdentifier(b"key"))) == expected


def test_a_missing_certificate_has_no_issuer() -> None:
    assert not names_as_issuer(b"", issue("ca"))
