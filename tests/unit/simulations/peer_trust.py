# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check whether the running members of a simulated cluster accept each other's peer certificates.

etcd loads its trusted CAs when it starts, and reads its own certificate for each new connection. The check ignores
open connections, which only hide a lockout until the next restart.
"""

from __future__ import annotations

import functools
import itertools
import posixpath
import typing as t

from cryptography import x509
from cryptography.exceptions import InvalidSignature

from ansible_collections.quorum.etcd.tests.unit.decisions.simulated_hosts import SimulatedHosts
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import Host

Certificates = tuple[x509.Certificate, ...]


def find_lockouts(hosts: SimulatedHosts) -> t.Iterator[str]:
    """Yield a description for each running member that another running member rejects."""
    running = [host for host in hosts.world.hosts if host.process]
    for host, peer in itertools.permutations(running, 2):
        uses_tls = _has_https_peer_url(host) or _has_https_peer_url(peer)
        if uses_tls and not _is_trusted(_read_peer_chain(hosts, host), list_trusted_peer_cas(hosts, peer)):
            yield f"{peer.name} rejects {host.name}"


def list_trusted_peer_cas(hosts: SimulatedHosts, host: Host) -> Certificates:
    """Return the CAs for peers that the host's running server has loaded."""
    return _read_certificates(host, "ETCD_PEER_TRUSTED_CA_FILE", hosts.machines[host.name].tls_files_at_start)


def _read_peer_chain(hosts: SimulatedHosts, host: Host) -> Certificates:
    return _read_certificates(host, "ETCD_PEER_CERT_FILE", hosts.machines[host.name].tls_files)


def _has_https_peer_url(host: Host) -> bool:
    return host.process is not None and any(url.startswith("https:") for url in host.process.urls)


def _read_certificates(host: Host, setting: str, files: t.Mapping[str, str]) -> Certificates:
    assert host.process is not None
    text = files.get(posixpath.basename(host.process.environment.get(setting, "")))
    return tuple(x509.load_pem_x509_certificates(text.encode())) if text else ()


@functools.lru_cache(maxsize=1024)
def _is_trusted(chain: Certificates, cas: Certificates) -> bool:
    """Return whether signatures lead from the first certificate to a CA, if necessary through the rest of the chain."""
    if not chain:
        return False
    first, rest = chain[0], chain[1:]
    return any(_has_issued(ca, first) for ca in cas) or any(
        _has_issued(issuer, first) and _is_trusted(rest[index:], cas) for index, issuer in enumerate(rest)
    )


def _has_issued(issuer: x509.Certificate, certificate: x509.Certificate) -> bool:
    try:
        certificate.verify_directly_issued_by(issuer)
    except (ValueError, InvalidSignature):
        return False
    return True
