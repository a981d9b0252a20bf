# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Issues and installs the certificates of an operator who runs a CA."""

from __future__ import annotations

import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.tests.unit.support.pki import make_key

from ..harness import Host
from ..mistakes.certificates import Authority, encode_key

HOST_DIRECTORY = "/etc/pki/etcd"

SETTINGS = {
    "cert-file": f"{HOST_DIRECTORY}/member.crt",
    "key-file": f"{HOST_DIRECTORY}/member.key",
    "trusted-ca-file": f"{HOST_DIRECTORY}/ca.crt",
    "client-cert-auth": True,
    "peer-cert-file": f"{HOST_DIRECTORY}/member.crt",
    "peer-key-file": f"{HOST_DIRECTORY}/member.key",
    "peer-trusted-ca-file": f"{HOST_DIRECTORY}/ca.crt",
    "peer-client-cert-auth": True,
}


class OwnCertificates:
    """The operator's CAs. ``directory`` has the same files for clients as a CA directory of the collection.

    Certificates have no common name, because etcd's HTTP gateway rejects one if authentication is enabled. Like
    the certificates of most organizations, they are not valid for loopback addresses.
    """

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self._key = make_key()
        self._trusted = [Authority("Own CA 1")]
        self._issuer = self._trusted[0]
        self._generation = 1
        self._names: dict[Host, t.Sequence[str]] = {}
        directory.mkdir()
        self._write_client_files()

    def install(self, host: Host, names: t.Sequence[str]) -> None:
        """Give a host the trusted CAs, and a certificate for the given host names and IP addresses."""
        self._names[host] = names
        host.run(f"id etcd || useradd --system --user-group etcd; mkdir -p {HOST_DIRECTORY}")
        for name, content in self._files("member", names).items():
            path = f"{HOST_DIRECTORY}/{name}"
            command = f"install --group=etcd --mode=640 /dev/stdin {path}.new && mv {path}.new {path}"
            host.run(command, given=content.decode())

    def rotate_ca(self, hosts: t.Sequence[Host], run_site: t.Callable[[], object]) -> None:
        """Replace the CA in the three steps of docs/guides/own-certificates.md."""
        self._generation += 1
        previous, new = self._issuer, Authority(f"Own CA {self._generation}")
        for self._trusted, self._issuer in (([previous, new], previous), ([previous, new], new), ([new], new)):
            self._write_client_files()
            for host in hosts:
                self.install(host, self._names[host])
            run_site()

    def _write_client_files(self) -> None:
        for name, content in self._files("operator", ["operator.test"]).items():
            (self.directory / name).write_bytes(content)

    def _files(self, stem: str, names: t.Sequence[str]) -> dict[str, bytes]:
        return {
            "ca.crt": b"".join(authority.certificate for authority in self._trusted),
            f"{stem}.key": encode_key(self._key),
            f"{stem}.crt": self._issuer.issue_without_common_name(self._key, names),
        }
