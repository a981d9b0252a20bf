# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize an outdated copy of the CA directory, which would bring a retired CA back. This module does no I/O.

Nothing records which CAs were retired. A member that trusts the current CA without the previous CA has finished the
rotation, because members get both CAs in the same file.
"""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import ObservedHost
from . import certificates
from .directory import CLIENTS, PEERS, Trust, Trusts
from .evidence import TrustedFile

if t.TYPE_CHECKING:
    from cryptography import x509


def has_retired_previous_ca(file: TrustedFile, trust: Trust, accepted: t.Sequence[x509.Certificate] = ()) -> bool:
    """Return whether the member with this CA file has stopped trusting the previous CA of ``trust``.

    :param accepted: the CAs in ``accepted/``, which the user has asked for.
    """
    trusted = certificates.readable_certificates(file.text) if file.is_intact else ()
    if not trust.previous or not certificates.is_among(trust.authority, trusted):
        return False
    return not certificates.is_among(trust.previous[0], (*trusted, *accepted))


def has_been_replaced(authority: x509.Certificate, chain: str) -> bool:
    """Return whether a PEM certificate chain proves that a rotation has replaced a CA.

    During a rotation, each new certificate is followed by the new CA, cross-signed by the previous CA.
    """
    return any(
        certificates.is_generated(issuer)
        and not certificates.has_same_subject_and_key(issuer, authority)
        and certificates.has_issued(authority, certificates.to_pem(issuer))
        for issuer in certificates.readable_certificates(chain)[1:]
    )


def is_from_before_rotation(trusts: Trusts, hosts: t.Iterable[ObservedHost]) -> bool:
    """Return whether a member's certificates prove that a rotation has replaced both CAs of a directory.

    A directory that has the successor as its previous CA is not outdated, because the user is going back on purpose.
    """

    def has_successor(trust: Trust, host: ObservedHost) -> bool:
        return any(
            has_been_replaced(trust.authority, file.text)
            and not any(certificates.has_issued(previous, file.text) for previous in trust.previous)
            for file in host.certificates
        )

    return any(has_successor(trusts[CLIENTS], host) and has_successor(trusts[PEERS], host) for host in hosts)


def without_retired_cas(
    trusted: t.Sequence[x509.Certificate], chain: str, ca_file: str
) -> tuple[x509.Certificate, ...]:
    """Return the CAs for an application's CA file, without the previous CAs that the application has already dropped.

    :param trusted: the CAs in the directory, with the current CA first.
    :param chain: the content of the application's certificate file.
    :param ca_file: the content of the application's CA file.
    """
    present = certificates.readable_certificates(ca_file)
    if not certificates.is_among(trusted[0], present):
        return tuple(trusted)
    return tuple(
        authority
        for authority in trusted
        if certificates.is_among(authority, present) or not has_been_replaced(authority, chain)
    )
