# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds certificates, CA directories and observed members in memory, for tests that look at a single decision."""

from __future__ import annotations

import dataclasses
import datetime as dt
import typing as t

from cryptography import x509

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedCertificate,
    ObservedData,
    ObservedFiles,
    ObservedHost,
    ObservedProcess,
    ObservedService,
    ObservedSystem,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.tls import next_change
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.certificates import SigningCA
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import (
    CLIENTS,
    PEERS,
    Directory,
    ca_file_digest,
)
from ansible_collections.quorum.etcd.tests.unit.support import pki
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

NOW = dt.datetime(2030, 1, 1, tzinfo=dt.timezone.utc)
DAY = dt.timedelta(days=1)
TLS_DIR = "/etc/etcd/tls"
IS_CA = x509.BasicConstraints(ca=True, path_length=None)
PUBLIC_KEY = certificates.make_key()[1]

CLIENT_CA, PEER_CA, OLD_CLIENT_CA, OLD_PEER_CA, FOREIGN_CA = (
    certificates.generate_ca(name, NOW - 10 * DAY) for name in ("clients", "peers", "old", "old peers", "foreign")
)


def build_certificate(
    *extensions: x509.ExtensionType,
    name: str = "company",
    key: t.Any = None,
    issuer: SigningCA | None = None,
    critical: bool = False,
) -> SigningCA:
    """Build a certificate with only the given extensions, valid for 1,000 days from ``NOW``, with its key."""
    key = key or pki.make_key()
    subject = pki.make_subject(name)
    signer = pki.Issuer(issuer.certificate.subject, issuer.key) if issuer else pki.Issuer(subject, key)
    validity = (NOW, NOW + 1000 * DAY)
    certificate = signer.sign(
        subject, key.public_key(), validity, *extensions, critical=extensions if critical else (), serial_number=1
    )
    return SigningCA(certificate, key)


def bundle(*authorities: SigningCA) -> str:
    """Return the certificates as they are in a member's CA file."""
    return "".join(sorted(certificates.to_pem(authority.certificate) for authority in authorities))


def ca_texts(clients: SigningCA = CLIENT_CA, peers: SigningCA = PEER_CA) -> dict[str, str]:
    """Return the files of a CA directory by name."""
    texts = {}
    for kind, authority in ((CLIENTS, clients), (PEERS, peers)):
        texts[f"{kind}.crt"], texts[f"{kind}.key"] = certificates.serialize_ca(authority)
    return texts


def rotating_directory(*, is_cross_signed: bool = True) -> Directory:
    """Return a directory in which ``CLIENT_CA`` and ``PEER_CA`` are replacing the old CAs."""
    texts = ca_texts()
    for kind, old, new in ((CLIENTS, OLD_CLIENT_CA, CLIENT_CA), (PEERS, OLD_PEER_CA, PEER_CA)):
        texts[f"previous-{kind}.crt"] = bundle(old)
        if is_cross_signed:
            texts[f"{kind}-cross.crt"] = certificates.to_pem(certificates.cross_sign(old, new, NOW))
    return Directory("/pki", texts=texts)


def blank_host(number: int = 1) -> ObservedHost:
    """Return a host without etcd that matches ``spec(number)``."""
    address = f"10.0.0.{number}"
    return ObservedHost(
        nonce="",
        system=ObservedSystem(f"etcd{number}", address, (address,), "amd64", "Debian", "Debian", "12", "systemd"),
        service=ObservedService("etcd", exists=False),
        files=ObservedFiles(),
        data=ObservedData("/var/lib/etcd", "", "absent"),
        clock=NOW.timestamp(),
    )


def tls_spec(number: int = 1, **changes: t.Any) -> MemberSpec:
    return spec(number, tls="true", tls_dir="/pki", **changes)


def running_member(
    number: int = 1,
    *,
    clients: t.Sequence[SigningCA] = (CLIENT_CA,),
    peers: t.Sequence[SigningCA] = (PEER_CA,),
) -> ObservedHost:
    """Return a member that trusts the given CAs, and has a certificate from the first CA of each kind."""
    host, member = blank_host(number), tls_spec(number)
    digests = [ca_file_digest(bundle(*authorities)) for authorities in (clients, peers)]
    connections = next_change([member], {member.host: host}).connections(*digests)
    environment = desired_member(dataclasses.replace(member, connections=connections)).environment
    names = [member.address, member.host, "localhost", "127.0.0.1", "::1"]
    server, peer = (
        certificates.sign(authorities[0], PUBLIC_KEY, names, NOW, lifetime=None) for authorities in (clients, peers)
    )
    return dataclasses.replace(
        host,
        files=ObservedFiles(environment=environment),
        data=ObservedData("/var/lib/etcd", "", "initialised", member_id=member.host),
        process=ObservedProcess(1, "/opt/etcd/3.6.16/etcd", environment, 0.0),
        certificates=(
            ObservedCertificate(f"{TLS_DIR}/server.crt", server, ("cert-file",)),
            ObservedCertificate(f"{TLS_DIR}/peer.crt", peer, ("peer-cert-file",)),
            ObservedCertificate(f"{TLS_DIR}/ca-{digests[0]}.crt", bundle(*clients)),
            ObservedCertificate(f"{TLS_DIR}/peer-ca-{digests[1]}.crt", bundle(*peers)),
        ),
    )


def without_server(host: ObservedHost) -> ObservedHost:
    """Return the host with its certificate files, as before its first start."""
    return dataclasses.replace(host, process=None, files=ObservedFiles())


def with_file(host: ObservedHost, prefix: str, **changes: t.Any) -> ObservedHost:
    """Change the observed certificate files whose names start with ``prefix``."""
    files = [
        dataclasses.replace(file, **changes) if file.path.startswith(f"{TLS_DIR}/{prefix}") else file
        for file in host.certificates
    ]
    return dataclasses.replace(host, certificates=tuple(files))


def with_extra_file(host: ObservedHost, path: str, text: str = "", **fields: t.Any) -> ObservedHost:
    return dataclasses.replace(host, certificates=(*host.certificates, ObservedCertificate(path, text, **fields)))


def with_system(host: ObservedHost, **changes: t.Any) -> ObservedHost:
    return dataclasses.replace(host, system=dataclasses.replace(host.system, **changes))


def cluster_of(*hosts: ObservedHost, **changes: t.Any) -> tuple[list[MemberSpec], dict[str, ObservedHost]]:
    """Return the specs and the observations of hosts that are numbered from 1."""
    specs = [tls_spec(number, **changes) for number, _host in enumerate(hosts, 1)]
    return specs, {member.host: host for member, host in zip(specs, hosts)}
