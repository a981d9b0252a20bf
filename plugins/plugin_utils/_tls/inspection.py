# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspect the CA directory of an existing cluster for a report, without choosing or creating a directory."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import typing as t

from ...module_utils._core.errors import QuorumError
from ...module_utils._core.model import ObservedHost
from ...module_utils._core.settings.certificate_names import is_ca_file
from .._controller_state.ownership import find_cluster_directory
from .._controller_state.ownership_evidence import NamedCluster
from .._desired.parse import to_strings
from .._desired.serial_numbers import parse_serial_numbers
from .._desired.tls import server_environment
from . import certificates
from .directory import CLIENTS, KINDS, PEERS, Directory, Trust, Trusts
from .evidence import TRUST_SETTINGS
from .proxies import RecordedProxy, read_proxies
from .record import Record, read_record, read_revocations
from .retired import is_from_before_rotation

if t.TYPE_CHECKING:
    from cryptography import x509


@dataclasses.dataclass(frozen=True)
class CaState:
    """The state of a cluster's CA directory.

    :ivar problem: why the state is unknown. All other fields are empty then.
    :ivar lasting_cas: the CAs that members are to trust once any rotation is finished, by kind.
    :ivar locked_keys: the paths of the encrypted keys that this run cannot decrypt.
    :ivar missing_keys: the paths of the keys that the directory lacks.
    :ivar revoked: the serial numbers that the directory has recorded, or that this run revokes.
    """

    problem: str = ""
    path: str = ""
    lasting_cas: t.Mapping[str, tuple[x509.Certificate, ...]] = dataclasses.field(default_factory=dict)
    locked_keys: tuple[str, ...] = ()
    missing_keys: tuple[str, ...] = ()
    has_vault_password: bool = False
    record: Record = dataclasses.field(default_factory=Record)
    revoked: frozenset[str] = frozenset()
    proxies: tuple[RecordedProxy, ...] = ()


def has_managed_certificates(host: ObservedHost) -> bool:
    """Return whether a host's server uses the certificates that the collection manages."""
    return is_ca_file(server_environment(host).get(TRUST_SETTINGS[PEERS], ""))


def read_trusted_cas(host: ObservedHost, kind: str) -> tuple[x509.Certificate, ...]:
    """Return the CAs that a server trusts for clients or for peers, if they are in a file of the collection."""
    path = server_environment(host).get(TRUST_SETTINGS[kind], "")
    text = host.find_certificate_text(path) if is_ca_file(path) else ""
    return certificates.readable_certificates(text)


def inspect_cas(
    path: str, cluster: NamedCluster, hosts: t.Collection[ObservedHost], open_directory: t.Callable[[str], Directory]
) -> CaState:
    """Return the state of the directory whose CAs the members trust: ``path``, or one of its siblings."""
    trusted = {authority for host in hosts for kind in KINDS for authority in read_trusted_cas(host, kind)}

    def is_trusted(directory: str) -> bool:
        trust = (open_directory(directory).trusts() or {}).get(CLIENTS)
        own = (trust.authority, *trust.previous) if trust is not None else ()
        return any(certificates.is_among(authority, trusted) for authority in own)

    try:
        if not open_directory(path).is_named:
            return CaState("etcd_tls_dir is empty")
        own_path = find_cluster_directory(path, cluster, is_trusted, asks=False)[0]
        trusts = open_directory(own_path).trusts()
        if trusts and _is_outdated(trusts, hosts):
            return CaState(f"{own_path or 'etcd_tls_authorities'} is from before a CA rotation: update this copy")
        if not is_trusted(own_path):
            return CaState(f"{path or 'etcd_tls_authorities'} lacks the CA that the members trust")
        return _read_state(open_directory(own_path))
    except QuorumError as error:
        return CaState(error.message.rstrip("."))


def with_requested_revocations(
    state: CaState, specs: t.Iterable[t.Mapping[str, t.Any]], on_hosts: frozenset[str]
) -> CaState:
    """Return the state with what evaluated specs revoke, which a run only records after its findings.

    :param on_hosts: the serial numbers in the hosts' lists.
    """
    revoked = state.revoked
    for spec in specs:
        with contextlib.suppress(ValueError):  # the plan reports an invalid value
            revoked |= parse_serial_numbers(to_strings(spec.get("revoked_certificates")))
    added = state.record.add_certificates_of_same_keys(revoked - state.revoked - on_hosts)
    return dataclasses.replace(state, revoked=revoked | added)


def _is_outdated(trusts: Trusts, hosts: t.Collection[ObservedHost]) -> bool:
    """Return whether the members have newer CAs than a directory.

    Without a cross-signature, the sign is that members trust its client CA next to an unknown CA, but not its peer CA.
    """
    known = certificates.read_certificates(trusts[CLIENTS].text + trusts[PEERS].text)
    is_known = {
        kind: {certificates.is_among(authority, known) for host in hosts for authority in read_trusted_cas(host, kind)}
        for kind in KINDS
    }
    return is_known == {CLIENTS: {True, False}, PEERS: {False}} or is_from_before_rotation(trusts, hosts)


def _read_state(directory: Directory) -> CaState:
    keys = [f"{kind}.key" for kind in KINDS]
    # A job that only checks a cluster need not get the keys in etcd_tls_authorities.
    missing = [] if directory.is_given else [name for name in keys if not directory.has_file(name)]
    return CaState(
        path="etcd_tls_authorities" if directory.is_given else directory.path,
        lasting_cas={kind: _list_lasting_cas(trust) for kind, trust in (directory.trusts() or {}).items()},
        locked_keys=tuple(os.path.join(directory.path, name) for name in keys if directory.is_locked(name)),
        missing_keys=tuple(os.path.join(directory.path, name) for name in missing),
        has_vault_password=directory.encrypts,
        record=read_record(directory),
        revoked=read_revocations(directory),
        proxies=read_proxies(directory),
    )


def _list_lasting_cas(trust: Trust) -> tuple[x509.Certificate, ...]:
    """Return the current CA and the further accepted CAs, without the CAs that a rotation retires."""
    listed = certificates.read_certificates(trust.text)
    return (trust.authority, *(authority for authority in listed if authority not in trust.previous))
