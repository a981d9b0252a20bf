# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Write the client certificate and the environment file with which an operator runs etcdctl on the controller."""

from __future__ import annotations

import contextlib
import datetime as dt
import os
import shlex
import typing as t

from ...module_utils._core.address import bracketed, split_http_url
from ...module_utils._core.errors import InvalidInput
from ...module_utils._core.model import Desired
from .._controller_state.ownership import parse_etcdctl_environment
from .._desired.variables import MemberSpec
from . import certificates
from .directory import CLIENTS, STAGING_PATTERN, Directory
from .gitignore import GITIGNORE, edit_patterns
from .record import read_revocations

ENVIRONMENT = "etcdctl.env"
OPERATOR_NAME = "operator"
_IGNORED_IN_GIT = (f"{OPERATOR_NAME}.*", ENVIRONMENT, STAGING_PATTERN)


def write_operator_files(directory: Directory, urls: t.Iterable[str], now: dt.datetime) -> None:
    """Write a client certificate and ``etcdctl.env`` next to the CAs.

    The certificate is skipped silently if this run cannot sign. The key is not encrypted, because etcdctl must read it,
    so ``.gitignore`` keeps it out of the repository. Each clone of the repository gets its own certificate in the first
    run that can sign.

    ``ca.crt`` is rewritten as plain PEM if etcdctl cannot read it.

    :param directory: a directory that already has both CAs.
    :param urls: the members' client URLs. Only the https URLs are written.
    :raises Refused: a file must change, but the directory cannot be written or its files would not outlast the run.
    """
    trust = (directory.trusts() or {})[CLIENTS]
    with contextlib.suppress(InvalidInput):
        present, key = directory.read(f"{OPERATOR_NAME}.crt"), directory.read(f"{OPERATOR_NAME}.key")
        reason = certificates.replacement_reason(present, (), trust.authority, now, keeps=trust.uncrossed)
        if reason or not certificates.is_pair(present, key) or _is_revoked(present or "", directory):
            private, public = certificates.make_key()
            signed = certificates.sign(directory.authority(CLIENTS, now), public, [OPERATOR_NAME], now, server=False)
            directory.write(GITIGNORE, edit_patterns(directory.read(GITIGNORE) or "", present=_IGNORED_IN_GIT))
            directory.write(f"{OPERATOR_NAME}.key", private)
            directory.write(f"{OPERATOR_NAME}.crt", signed)
    directory.rewrite_as_pem(f"{CLIENTS}.crt")
    authorities = f"{CLIENTS}.crt"
    if trust.uncrossed:  # the servers still have certificates from the previous CA
        authorities = f"{OPERATOR_NAME}.ca.crt"
        directory.write(authorities, "".join(map(certificates.to_pem, directory.for_clients())))
    parent = os.path.abspath(directory.path)
    environment = {
        "ETCDCTL_ENDPOINTS": ",".join(url for url in urls if url.startswith("https:")),
        "ETCDCTL_CACERT": f"{parent}/{authorities}",
        "ETCDCTL_CERT": f"{parent}/{OPERATOR_NAME}.crt",
        "ETCDCTL_KEY": f"{parent}/{OPERATOR_NAME}.key",
    }
    directory.write(ENVIRONMENT, "".join(f"export {name}={shlex.quote(text)}\n" for name, text in environment.items()))


def read_operator_urls(directory: Directory) -> list[str]:
    """Return the endpoints in a directory's ``etcdctl.env``."""
    endpoints = parse_etcdctl_environment(directory.read(ENVIRONMENT) or "").get("ETCDCTL_ENDPOINTS", "")
    return [url for url in endpoints.split(",") if url]


def _is_revoked(text: str, directory: Directory) -> bool:
    return certificates.serial_number_text(certificates.read_certificates(text)[0]) in read_revocations(directory)


def controller_client_urls(specs: t.Iterable[MemberSpec], desired: t.Iterable[Desired]) -> t.Iterator[str]:
    """Yield the members' client URLs in a form that the controller can use.

    If a member bootstraps by DNS and the collection manages the DNS servers (``dns_hosts``), the host in its URLs is
    replaced by the first IP address of its DNS records, if there is one, because only these servers can resolve the
    name.
    """
    served = {spec.host: spec.dns_record_addresses for spec in specs if uses_managed_dns(spec)}
    for member in desired:
        address = next(iter(served.get(member.host, ())), "")
        yield from (_replace_host(url, address) if address else url for url in member.client_urls)


def uses_managed_dns(spec: MemberSpec) -> bool:
    """Return whether only the collection's DNS servers can resolve the names in a member's URLs."""
    return spec.bootstrap == "dns" and bool(spec.dns_hosts)


def _replace_host(url: str, address: str) -> str:
    """Return an http or https URL with an IP address instead of its host."""
    parts = split_http_url(url)
    if parts is None:
        return url
    port = f":{parts.port}" if parts.port else ""
    return parts._replace(netloc=f"{bracketed(address)}{port}").geturl()


def with_etcdctl_environment(directory: Directory, command: str) -> str:
    """Return a shell command line that sources the directory's ``etcdctl.env`` and then runs ``command``."""
    return f". {shlex.quote(os.path.join(directory.path, ENVIRONMENT))}; {command}"
