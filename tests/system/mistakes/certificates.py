# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create the certificates of a user who runs a CA, and the faulty files that such a user might name by mistake."""

from __future__ import annotations

import datetime as dt
import ipaddress
import typing as t

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

COMMON_NAME = "etcd-member"
SHARED_HOST_NAME = "etcd.lab.test"
"""A name that every certificate contains."""

_BOTH_USAGES = (ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH)
_DAY = dt.timedelta(days=1)


def make_key() -> ec.EllipticCurvePrivateKey:
    return ec.generate_private_key(ec.SECP256R1())


def encode_key(key: ec.EllipticCurvePrivateKey) -> bytes:
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.TraditionalOpenSSL, serialization.NoEncryption()
    )


def _encode(certificate: x509.Certificate) -> bytes:
    return certificate.public_bytes(serialization.Encoding.PEM)


def _name(common_name: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common_name)])


def _alternative_name(name: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(name))
    except ValueError:
        return x509.DNSName(name)


class Authority:
    """A CA with its certificate and its private key in PEM format."""

    def __init__(self, common_name: str) -> None:
        self._name = _name(common_name)
        self._key = make_key()
        self._now = dt.datetime.now(dt.timezone.utc)
        builder = self._begin_certificate(self._name, self._key, days_left=3650)
        builder = builder.add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
        self.certificate = _encode(builder.sign(self._key, hashes.SHA256()))
        self.key = encode_key(self._key)

    def _begin_certificate(
        self, subject: x509.Name, key: ec.EllipticCurvePrivateKey, days_left: int
    ) -> x509.CertificateBuilder:
        builder = x509.CertificateBuilder(self._name, subject, key.public_key(), x509.random_serial_number())
        return builder.not_valid_before(self._now - 2 * _DAY).not_valid_after(self._now + days_left * _DAY)

    def issue(
        self,
        key: ec.EllipticCurvePrivateKey,
        address: str,
        usages: t.Sequence[x509.ObjectIdentifier] = _BOTH_USAGES,
        days_left: int = 365,
    ) -> bytes:
        """Return a certificate for an IP address, the loopback address and ``SHARED_HOST_NAME``."""
        addresses = [x509.IPAddress(ipaddress.ip_address(text)) for text in (address, "127.0.0.1")]
        names = x509.SubjectAlternativeName([*addresses, x509.DNSName(SHARED_HOST_NAME)])
        builder = self._begin_certificate(_name(COMMON_NAME), key, days_left)
        builder = builder.add_extension(names, critical=False)
        builder = builder.add_extension(x509.ExtendedKeyUsage(usages), critical=False)
        return _encode(builder.sign(self._key, hashes.SHA256()))

    def issue_without_common_name(self, key: ec.EllipticCurvePrivateKey, names: t.Sequence[str]) -> bytes:
        """Return a certificate for host names and IP addresses."""
        subject = x509.Name([x509.NameAttribute(NameOID.ORGANIZATION_NAME, "Lab")])
        builder = self._begin_certificate(subject, key, days_left=365)
        builder = builder.add_extension(x509.SubjectAlternativeName(map(_alternative_name, names)), critical=False)
        builder = builder.add_extension(x509.ExtendedKeyUsage(_BOTH_USAGES), critical=False)
        return _encode(builder.sign(self._key, hashes.SHA256()))

    def revoke(self, certificates: t.Iterable[bytes]) -> bytes:
        """Return a certificate revocation list in DER format."""
        builder = x509.CertificateRevocationListBuilder(self._name, self._now - _DAY, self._now + 365 * _DAY)
        for certificate in certificates:
            serial_number = x509.load_pem_x509_certificate(certificate).serial_number
            builder = builder.add_revoked_certificate(x509.RevokedCertificateBuilder(serial_number, self._now).build())
        return builder.sign(self._key, hashes.SHA256()).public_bytes(serialization.Encoding.DER)


def make_files(addresses: t.Sequence[str]) -> dict[str, dict[str, bytes]]:
    """Return the files for the host at each address, by file name.

    All certificates have the same key, so that a row can change the path of a certificate without the path of its key.
    """
    authority, other_authority, key = Authority("Own CA"), Authority("Other CA"), make_key()
    current = {address: authority.issue(key, address) for address in addresses}
    renewed = {address: authority.issue(key, address) for address in addresses}
    shared = {
        "ca.crt": authority.certificate,
        "other-ca.crt": other_authority.certificate,
        "both-cas.crt": authority.certificate + other_authority.certificate,
        "member.key": encode_key(key),
        "copied.key": encode_key(key),
        "root-only.key": encode_key(key),
        "other.key": encode_key(make_key()),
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
