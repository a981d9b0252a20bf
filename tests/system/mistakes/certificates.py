# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create the certificates of a user who runs a CA, and the faulty files that such a user might name by mistake."""

from __future__ import annotations

import datetime as dt
import typing as t

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from ansible_collections.quorum.etcd.tests.unit.support import pki

COMMON_NAME = "etcd-member"
SHARED_HOST_NAME = "etcd.lab.test"
"""A name that every certificate contains."""


def encode_key(key: ec.EllipticCurvePrivateKey) -> bytes:
    """Return a key in the traditional PEM format, ``EC PRIVATE KEY``."""
    return pki.encode_key(key, serialization.PrivateFormat.TraditionalOpenSSL)


class Authority:
    """A CA with its certificate and its private key in PEM format."""

    def __init__(self, common_name: str) -> None:
        self._issuer = pki.make_issuer(common_name)
        self._now = dt.datetime.now(dt.UTC)
        self.certificate = pki.encode_certificate(self._issuer.sign_ca(self._issuer, self._validity(days_left=3650)))
        self.key = encode_key(self._issuer.key)

    def _validity(self, days_left: int) -> tuple[dt.datetime, dt.datetime]:
        return self._now - 2 * pki.DAY, self._now + days_left * pki.DAY

    def issue(
        self,
        key: ec.EllipticCurvePrivateKey,
        address: str,
        usages: t.Sequence[x509.ObjectIdentifier] = pki.SERVER_AND_CLIENT,
        days_left: int = 365,
    ) -> bytes:
        """Return a certificate for an IP address, the loopback address and ``SHARED_HOST_NAME``."""
        subject = pki.make_subject(COMMON_NAME)
        extensions = (pki.alternative_names(address, "127.0.0.1", SHARED_HOST_NAME), x509.ExtendedKeyUsage(usages))
        certificate = self._issuer.sign(subject, key.public_key(), self._validity(days_left), *extensions)
        return pki.encode_certificate(certificate)

    def issue_without_common_name(self, key: ec.EllipticCurvePrivateKey, names: t.Sequence[str]) -> bytes:
        """Return a certificate for host names and IP addresses."""
        subject = x509.Name([x509.NameAttribute(NameOID.ORGANIZATION_NAME, "Lab")])
        extensions = (pki.alternative_names(*names), x509.ExtendedKeyUsage(pki.SERVER_AND_CLIENT))
        certificate = self._issuer.sign(subject, key.public_key(), self._validity(days_left=365), *extensions)
        return pki.encode_certificate(certificate)

    def revoke(self, certificates: t.Iterable[bytes]) -> bytes:
        """Return a certificate revocation list in DER format."""
        builder = x509.CertificateRevocationListBuilder(
            self._issuer.name, self._now - pki.DAY, self._now + 365 * pki.DAY
        )
        for certificate in certificates:
            serial_number = x509.load_pem_x509_certificate(certificate).serial_number
            builder = builder.add_revoked_certificate(x509.RevokedCertificateBuilder(serial_number, self._now).build())
        return builder.sign(self._issuer.key, hashes.SHA256()).public_bytes(serialization.Encoding.DER)


def make_files(addresses: t.Sequence[str]) -> dict[str, dict[str, bytes]]:
    """Return the files for the host at each address, by file name.

    All certificates have the same key, so that a row can change the path of a certificate without the path of its key.
    """
    authority, other_authority, key = Authority("Own CA"), Authority("Other CA"), pki.make_key()
    current = {address: authority.issue(key, address) for address in addresses}
    renewed = {address: authority.issue(key, address) for address in addresses}
    shared = {
        "ca.crt": authority.certificate,
        "other-ca.crt": other_authority.certificate,
        "both-cas.crt": authority.certificate + other_authority.certificate,
        "member.key": encode_key(key),
        "copied.key": encode_key(key),
        "root-only.key": encode_key(key),
        "other.key": encode_key(pki.make_key()),
        "first-host.crt": current[addresses[0]],
        "empty.crl": authority.revoke([]),
        "members.crl": authority.revoke([*current.values(), *renewed.values()]),
    }
    return {
        address: {
            **shared,
            "member.crt": current[address],
            "renewed.crt": renewed[address],
            "copied.crt": current[address],
            "expired.crt": authority.issue(key, address, days_left=-1),
            "server-only.crt": authority.issue(key, address, usages=[ExtendedKeyUsageOID.SERVER_AUTH]),
            "from-other-ca.crt": other_authority.issue(key, address),
        }
        for address in addresses
    }
