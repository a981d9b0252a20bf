# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write a CA and its certificates to a directory."""

from __future__ import annotations

import typing as t
from pathlib import Path

from cryptography import x509

from ansible_collections.quorum.etcd.tests.unit.support import pki

_VALIDITY = (-pki.HOUR, pki.DAY)


class Authority:
    """A certificate authority in a directory."""

    def __init__(self, directory: Path, name: str) -> None:
        self._directory = directory
        self._issuer = pki.make_issuer(name)
        certificate = self._issuer.sign_ca(self._issuer, pki.from_now(*_VALIDITY), path_length=0)
        self.path = self._write(f"{name}.crt", pki.encode_certificate(certificate))

    def write_key(self) -> None:
        """Write the key beside the certificate, where the collection expects it."""
        self._write(f"{Path(self.path).stem}.key", pki.encode_key(self._issuer.key))

    def issue(
        self,
        name: str,
        common_name: str = "",
        *,
        usages: t.Sequence[t.Any] = pki.SERVER_AND_CLIENT,
        address: str = "127.0.0.1",
    ) -> tuple[str, str]:
        """Issue a certificate, and return its path and the path of its key.

        ``address`` is one IP address, or several addresses separated by commas.
        """
        key = pki.make_key()
        names = pki.alternative_names(*address.split(","))
        certificate = self._issuer.sign(
            pki.make_subject(common_name),
            key.public_key(),
            pki.from_now(*_VALIDITY),
            names,
            x509.ExtendedKeyUsage(usages),
            critical=[] if common_name else [names],
        )
        return (
            self._write(f"{name}.crt", pki.encode_certificate(certificate)),
            self._write(f"{name}.key", pki.encode_key(key)),
        )

    def _write(self, name: str, data: bytes) -> str:
        path = self._directory / name
        path.write_bytes(data)
        path.chmod(0o600)
        return str(path)
