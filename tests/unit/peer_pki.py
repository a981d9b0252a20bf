# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The kinds of certificates that operators use between etcd members."""

from __future__ import annotations

import datetime as dt
import ipaddress
import typing as t
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

PLAIN = "plain"
"""A CA without the key usage extension, as from ``openssl req -x509``."""
INTERMEDIATE = "intermediate"
"""Members trust an intermediate CA, but not its root."""
SEPARATE_CLIENT = "separate-client"
"""Members have one certificate as a server, and another certificate as a client."""
KINDS = (PLAIN, INTERMEDIATE, SEPARATE_CLIENT)

# The first and last day of a certificate's validity, in days from today.
VALID, EXPIRED, NOT_YET_VALID = (-1, 365), (-30, -1), (1, 365)

_SERVER, _CLIENT = ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH


class PeerCa:
    """A CA of one of the kinds, which writes its files to a directory."""

    def __init__(self, directory: Path, name: str, kind: str = PLAIN) -> None:
        self.kind = kind
        self._directory = directory / name
        self._directory.mkdir(parents=True)
        self._key, self._name = _generate_key(), _name(name)
        issuer, issuer_key = (_name(f"{name} root"), _generate_key()) if kind == INTERMEDIATE else (None, None)
        builder = _builder(self._name, issuer or self._name, self._key, (-60, 3650))
        builder = builder.add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
        self.path = self._write("ca.crt", _sign(builder, issuer_key or self._key))

    def issue(self, name: str, address: str = "127.0.0.1", validity: tuple[int, int] = VALID) -> dict[str, str]:
        """Issue the certificates of a member. Return the paths by the names of etcd's settings."""
        usages = {"peer": [_SERVER, _CLIENT]}
        if self.kind == SEPARATE_CLIENT:
            usages = {"peer": [_SERVER], "peer-client": [_CLIENT]}
        settings = {"peer-trusted-ca-file": self.path}
        for prefix, usage in usages.items():
            key = _generate_key()
            names = x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address(address))])
            builder = _builder(_name(name), self._name, key, validity).add_extension(names, critical=False)
            builder = builder.add_extension(x509.ExtendedKeyUsage(usage), critical=False)
            form = (serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
            settings[f"{prefix}-cert-file"] = self._write(f"{name}-{prefix}.crt", _sign(builder, self._key))
            settings[f"{prefix}-key-file"] = self._write(f"{name}-{prefix}.key", key.private_bytes(*form))
        return settings

    def _write(self, name: str, content: bytes) -> str:
        path = self._directory / name
        path.write_bytes(content)
        return str(path)


def as_environment(settings: t.Mapping[str, str]) -> dict[str, str]:
    """Convert settings to etcd's environment variables."""
    return {f"ETCD_{name.upper().replace('-', '_')}": value for name, value in settings.items()}


def _generate_key() -> ec.EllipticCurvePrivateKey:
    return ec.generate_private_key(ec.SECP256R1())


def _name(common_name: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common_name)])


def _builder(
    subject: x509.Name, issuer: x509.Name, key: ec.EllipticCurvePrivateKey, validity: tuple[int, int]
) -> x509.CertificateBuilder:
    first, last = (dt.datetime.now(dt.timezone.utc) + dt.timedelta(days=days) for days in validity)
    return x509.CertificateBuilder(issuer, subject, key.public_key(), x509.random_serial_number(), first, last)


def _sign(builder: x509.CertificateBuilder, key: ec.EllipticCurvePrivateKey) -> bytes:
    return builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)
