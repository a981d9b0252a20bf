# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which of the certificates and CA files that hosts report the controller can believe.

Any host may be compromised, so a report counts only if something else confirms it:

    a host reports           it is confirmed by
    a certificate            the signature of a known CA
    a file of trusted CAs    the digest in the file's name
    an unknown CA            the intact files of most members

This module does no I/O.
"""

from __future__ import annotations

import collections
import typing as t

from ...module_utils._core.address import certificate_name, is_loopback
from ...module_utils._core.model import ObservedHost
from .._desired.tls import inventory_address, is_managed, server_environment
from .._desired.variables import MemberSpec, ObservedHosts, Specs, certificate_directory
from . import certificates
from .directory import CLIENTS, PEERS, ca_file_digest

if t.TYPE_CHECKING:
    from cryptography import x509

TRUST_SETTINGS = {CLIENTS: "ETCD_TRUSTED_CA_FILE", PEERS: "ETCD_PEER_TRUSTED_CA_FILE"}


class TrustedFile(t.NamedTuple):
    """The file with the CAs that one member trusts for one kind of connection."""

    path: str
    text: str

    def has_digest(self, digest: str) -> bool:
        """Return whether the file's name ends in ``-DIGEST.crt``."""
        return self.path.endswith(f"-{digest}.crt")

    @property
    def is_intact(self) -> bool:
        """Whether the file's content still matches the digest in its name."""
        return self.has_digest(ca_file_digest(self.text))


def trusted_files(specs: Specs, observed: ObservedHosts) -> dict[str, list[TrustedFile]]:
    """Return the CA file of each member that uses the collection's certificates, grouped by kind of CA.

    The result is empty if there is no such member. A file that was not observed has an empty ``text``.
    """
    files: dict[str, list[TrustedFile]] = {}
    for spec in specs:
        environment = server_environment(observed[spec.host])
        if is_managed(spec, environment):
            texts = {certificate.path: certificate.text for certificate in observed[spec.host].certificates}
            for kind, setting in TRUST_SETTINGS.items():
                path = environment.get(setting, "")
                files.setdefault(kind, []).append(TrustedFile(path, texts.get(path, "")))
    return files


def majority_cas(files: t.Iterable[TrustedFile]) -> tuple[x509.Certificate, ...]:
    """Return the CAs that are in more than half of the intact files, and in at least two of them.

    The minimum of two ensures that no single host can add a CA.
    """
    intact = [certificates.readable_certificates(file.text) for file in files if file.is_intact]
    counts = collections.Counter(authority for authorities in intact for authority in dict.fromkeys(authorities))
    return tuple(authority for authority, count in counts.items() if count > max(len(intact) / 2, 1))


def verified_names(text: str, authorities: t.Iterable[x509.Certificate]) -> frozenset[str]:
    """Return the names in a PEM server certificate if any of the CAs has signed it, and otherwise an empty set.

    The set is also empty for a certificate that is only valid for clients.
    """
    if not any(certificates.has_issued(authority, text) for authority in authorities):
        return frozenset()
    certificate = certificates.read_certificates(text)[0]
    return frozenset(certificates.subject_alt_names(certificate) if certificates.is_for_servers(certificate) else ())


def is_certified(spec: MemberSpec, observed: ObservedHost, authorities: t.Iterable[x509.Certificate]) -> bool:
    """Return whether any of the CAs has signed the member's server certificate for the host's inventory address.

    Certificates are public, so a host could show the certificate of another cluster's member, but that certificate
    would not have this address. A loopback address never counts.
    """
    path = f"{certificate_directory(spec.config_dir)}/server.crt"
    text = observed.find_certificate_text(path)
    address = certificate_name(inventory_address(spec))
    return not is_loopback(address or "localhost") and address in verified_names(text, authorities)
