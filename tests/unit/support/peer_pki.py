# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The kinds of certificates that operators use between etcd members."""

from __future__ import annotations

import typing as t
from pathlib import Path

from cryptography import x509
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.quorum.etcd.tests.unit.support import pki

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
        self._issuer = pki.make_issuer(name)
        root = pki.make_issuer(f"{name} root") if kind == INTERMEDIATE else self._issuer
        certificate = root.sign_ca(self._issuer, pki.from_now(-60 * pki.DAY, 3650 * pki.DAY))
        self.path = self._write("ca.crt", pki.encode_certificate(certificate))

    def issue(self, name: str, address: str = "127.0.0.1", validity: tuple[int, int] = VALID) -> dict[str, str]:
        """Issue the certificates of a member. Return the paths by the names of etcd's settings."""
        usages = {"peer": [_SERVER, _CLIENT]}
        if self.kind == SEPARATE_CLIENT:
            usages = {"peer": [_SERVER], "peer-client": [_CLIENT]}
        settings = {"peer-trusted-ca-file": self.path}
        period = pki.from_now(*(days * pki.DAY for days in validity))
        for prefix, usage in usages.items():
            key = pki.make_key()
            extensions = (pki.alternative_names(address), x509.ExtendedKeyUsage(usage))
            certificate = self._issuer.sign(pki.make_subject(name), key.public_key(), period, *extensions)
            settings[f"{prefix}-cert-file"] = self._write(f"{name}-{prefix}.crt", pki.encode_certificate(certificate))
            settings[f"{prefix}-key-file"] = self._write(f"{name}-{prefix}.key", pki.encode_key(key))
        return settings

    def _write(self, name: str, content: bytes) -> str:
        path = self._directory / name
        path.write_bytes(content)
        return str(path)


def as_environment(settings: t.Mapping[str, str]) -> dict[str, str]:
    """Convert settings to etcd's environment variables."""
    return {f"ETCD_{name.upper().replace('-', '_')}": value for name, value in settings.items()}
