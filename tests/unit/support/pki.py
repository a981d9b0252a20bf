# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create keys and certificates for tests, independently of the collection's own code.

This module needs the package ``cryptography``. See ``openssl.py`` for the tests that cannot use that package.
"""

from __future__ import annotations

import datetime as dt
import ipaddress
import typing as t

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

HOUR = dt.timedelta(hours=1)
DAY = dt.timedelta(days=1)
SERVER_AND_CLIENT = (ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH)


class Issuer(t.NamedTuple):
    """The name and the private key of a CA."""

    name: x509.Name
    key: t.Any

    def sign(
        self,
        subject: x509.Name,
        public_key: t.Any,
        validity: tuple[dt.datetime, dt.datetime],
        *extensions: x509.ExtensionType,
        critical: t.Container[x509.ExtensionType] = (),
        serial_number: int | None = None,
    ) -> x509.Certificate:
        """Return a certificate with only the given extensions. ``critical`` is a subset of ``extensions``."""
        serial_number = serial_number or x509.random_serial_number()
        builder = x509.CertificateBuilder(self.name, subject, public_key, serial_number, *validity)
        for extension in extensions:
            builder = builder.add_extension(extension, critical=extension in critical)
        return builder.sign(self.key, None if isinstance(self.key, ed25519.Ed25519PrivateKey) else hashes.SHA256())

    def sign_ca(
        self, ca: Issuer, validity: tuple[dt.datetime, dt.datetime], path_length: int | None = None
    ) -> x509.Certificate:
        """Return the certificate of a CA, without the key usage extension."""
        constraints = x509.BasicConstraints(ca=True, path_length=path_length)
        return self.sign(ca.name, ca.key.public_key(), validity, constraints, critical=[constraints])


def make_key() -> ec.EllipticCurvePrivateKey:
    return ec.generate_private_key(ec.SECP256R1())


def make_issuer(common_name: str) -> Issuer:
    return Issuer(make_subject(common_name), make_key())


def make_subject(common_name: str) -> x509.Name:
    """Return a subject, which is empty if the common name is empty."""
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common_name)] if common_name else [])


def alternative_names(*names: str) -> x509.SubjectAlternativeName:
    """Return the extension that makes a certificate valid for host names and IP addresses."""
    return x509.SubjectAlternativeName([_alternative_name(name) for name in names])


def _alternative_name(name: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(name))
    except ValueError:
        return x509.DNSName(name)


def from_now(start: dt.timedelta, end: dt.timedelta) -> tuple[dt.datetime, dt.datetime]:
    """Return a validity period relative to the current time."""
    now = dt.datetime.now(dt.timezone.utc)
    return now + start, now + end


def with_validity(certificate: str, ca_key: bytes, validity: tuple[dt.datetime, dt.datetime]) -> str:
    """Return a copy of a PEM certificate with another validity period."""
    original = x509.load_pem_x509_certificate(certificate.encode())
    issuer = Issuer(original.issuer, serialization.load_pem_private_key(ca_key, None))
    extensions = [extension.value for extension in original.extensions]
    critical = [extension.value for extension in original.extensions if extension.critical]
    copy = issuer.sign(original.subject, original.public_key(), validity, *extensions, critical=critical)
    return encode_certificate(copy).decode()


def encode_certificate(certificate: x509.Certificate) -> bytes:
    return certificate.public_bytes(serialization.Encoding.PEM)


def encode_key(
    key: ec.EllipticCurvePrivateKey, key_format: serialization.PrivateFormat = serialization.PrivateFormat.PKCS8
) -> bytes:
    return key.private_bytes(serialization.Encoding.PEM, key_format, serialization.NoEncryption())
