# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that running members can switch from another tool's certificates to the collection's certificates.

During the switch, some members have their previous certificates and others have new certificates. All members and
applications must accept each other, which works if the previous CA issues the new certificates. This module does no
I/O.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.errors import Problem
from ...module_utils._core.settings.flags import variable_for_flag
from .._desired.tls import is_managed
from .._desired.variables import ObservedHosts, Specs, certificate_directory
from .._planner.refusals import make_refusal
from . import certificates
from .directory import CLIENTS, PEERS, Trust, Trusts

_PREFIXES = {CLIENTS: "", PEERS: "peer-"}
_LEAVES = ("server.crt", "peer.crt")  # the collection's file names
_LISTENERS = {CLIENTS: "ETCD_LISTEN_CLIENT_URLS", PEERS: "ETCD_LISTEN_PEER_URLS"}


@dataclasses.dataclass(frozen=True)
class UnmanagedCertificate:
    """Another tool's certificate that a running member presents on one port, and the CAs that it trusts there.

    :ivar kind: ``CLIENTS`` or ``PEERS``.
    :ivar path: the path of the certificate file.
    :ivar text: the content of the certificate file, or an empty string if it could not be read.
    :ivar trusted_path: the path of the CA file, or an empty string if no CA file is set.
    :ivar trusted: the content of the CA file, or an empty string if it could not be read.
    :ivar is_adopted: whether the collection manages the server.
    """

    host: str
    kind: str
    path: str
    key_path: str
    text: str
    trusted_path: str
    trusted: str
    is_adopted: bool = True


def unmanaged_certificates(specs: Specs, observed: ObservedHosts) -> t.Iterator[UnmanagedCertificate]:
    """Yield the certificates of running members that do not use the collection's certificates."""
    for spec in specs:
        host = observed[spec.host]
        if host.process is None or host.unused or is_managed(spec, host.process.environment):
            continue
        environment = host.process.environment
        # The files in use are listed first, so reversing the list lets them win.
        texts = {name: file.text for file in reversed(host.certificates) for name in file.settings}
        for kind, prefix in _PREFIXES.items():
            if "https:" in environment.get(_LISTENERS[kind], ""):
                names = (f"{prefix}cert-file", f"{prefix}trusted-ca-file")
                paths = [environment.get(variable_for_flag(name), "") for name in names]
                own, trusted = (texts.get(name, "") if path else "" for name, path in zip(names, paths))
                key_path = environment.get(variable_for_flag(f"{prefix}key-file"), "")
                is_adopted = host.files.environment is not None
                yield UnmanagedCertificate(spec.host, kind, paths[0], key_path, own, paths[1], trusted, is_adopted)


def check_certificates_keep_their_keys(specs: Specs, former: t.Sequence[UnmanagedCertificate]) -> t.Iterator[Problem]:
    """Yield a refusal for each certificate in use that the run would overwrite without the matching key.

    etcd reads both files for each connection, so the server would stop accepting connections.

    :param former: the members' current certificates, which come from another tool.
    """
    directories = {spec.host: certificate_directory(spec.config_dir) for spec in specs}
    for certificate in former:
        directory, _slash, name = certificate.path.rpartition("/")
        key = f"{certificate.path[: -len('.crt')]}.key"
        if directory == directories[certificate.host] and name in _LEAVES and certificate.key_path != key:
            yield make_refusal(
                "variable-invalid/tls-key",
                f"{certificate.host}: etcd_tls",
                host=certificate.host,
                path=certificate.path,
                key_path=certificate.key_path,
                key=key,
            )


def check_certificates_stay_accepted(
    former: t.Sequence[UnmanagedCertificate], trusts: Trusts, directory: str
) -> t.Iterator[Problem]:
    """Yield refusals if members or applications would be rejected while old and new certificates are mixed.

    :param former: the members' current certificates, which come from another tool.
    :param trusts: the CAs that the members will trust, and that sign the new certificates.
    """
    issued: dict[str, list[UnmanagedCertificate]] = {}
    accepted: dict[str, dict[str, None]] = {}
    unfounded: dict[str, dict[str, None]] = {}
    without = [certificate.host for certificate in former if certificate.kind == PEERS and not certificate.trusted_path]
    for certificate in former:
        if certificate.host in without or not certificate.path:
            continue
        if not certificates.has_issued(trusts[certificate.kind].authority, certificate.text):
            issued.setdefault(certificates.issuer_name(certificate.text), []).append(certificate)
        elif certificate.kind == CLIENTS and not _includes_all_cas(trusts[CLIENTS], certificate.trusted):
            accepted.setdefault(certificate.trusted_path, {})[certificate.host] = None
        elif certificate.kind == PEERS and not _accepts_current_ca(trusts[PEERS], certificate.trusted):
            unfounded.setdefault(certificate.trusted_path, {})[certificate.host] = None
    for path, rejecting in unfounded.items():
        yield make_refusal(
            "authority-missing/chain",
            directory,
            rejecting=", ".join(rejecting),
            path=path,
            clients=CLIENTS,
            peers=PEERS,
        )
    if without:
        are_adopted = all(certificate.is_adopted for certificate in former)
        code = "authority-missing/untrusted" if are_adopted else "authority-missing/untrusted-unmanaged"
        yield make_refusal(code, ", ".join(without))
    for issuer, by_issuer in issued.items():
        name = CLIENTS if any(certificate.kind == CLIENTS for certificate in by_issuer) else PEERS
        hosts = dict.fromkeys(certificate.host for certificate in by_issuer)
        yield make_refusal("authority-missing/issuer", directory, hosts=", ".join(hosts), issuer=issuer, name=name)
    for path, accepting in accepted.items():
        yield make_refusal("authority-missing/clients", directory, accepting=", ".join(accepting), path=path)


def _accepts_current_ca(trust: Trust, text: str) -> bool:
    """Return whether a member that trusts the CAs in a PEM string accepts certificates from the current CA.

    If the string has no parsable CA, the result is true.
    """
    before = certificates.readable_certificates(text)
    if not before:
        return True
    chain = certificates.intermediates((trust.authority, *certificates.read_certificates(trust.text)))
    return any(
        certificates.has_same_subject_and_key(accepted, authority)
        or certificates.is_named_as_issuer(accepted, authority)
        for accepted in before
        for authority in (trust.authority, *chain)
    )


def _includes_all_cas(trust: Trust, text: str) -> bool:
    """Return whether ``trust`` contains all CAs in a PEM string, compared by subject and key.

    An empty string counts as included: it stands for a file that was too long to be read.
    """
    before, after = map(certificates.readable_certificates, (text, trust.text))
    if not before:
        return not text
    return all(certificates.is_among(authority, after) for authority in before)
