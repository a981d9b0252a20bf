# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read and write the CA directory's record of the gRPC proxies in the user's own plays.

    proxies/PROXY/proxy.json    the proxy's host, service and inventory file
    proxies/PROXY/SERIAL        the proxy rejects that certificate

The members only see a proxy's own certificate, so the proxy must reject revoked certificates itself. No run of ``site``
observes such a proxy, so only this record tells which revocations the proxy lacks.
"""

from __future__ import annotations

import contextlib
import dataclasses
import json
import typing as t

from ...module_utils._core.errors import InvalidInput
from ...module_utils._core.model import decode, encode
from . import certificates
from .directory import CLIENTS, PROXIES, Directory
from .record import name_directory, read_revocations, read_serial_numbers

if t.TYPE_CHECKING:
    from cryptography import x509

_DESCRIPTION_FILE = "proxy.json"


@dataclasses.dataclass(frozen=True)
class Proxy:
    """The identity of a proxy. Hosts in two inventory files can have the same name."""

    host: str
    service: str
    inventory: str

    def __str__(self) -> str:
        return f"{self.service} on {self.host}" + (f" ({self.inventory})" if self.inventory else "")

    @property
    def directory(self) -> str:
        """The directory of the proxy's entries, relative to the CA directory."""
        return f"{PROXIES}/{name_directory(self.host, self.service, self.inventory)}"


@dataclasses.dataclass(frozen=True)
class RecordedProxy:
    """A proxy in the record, with the serial numbers that it rejects.

    :ivar directory: the directory of the entries, relative to the CA directory.
    """

    name: str
    directory: str
    rejected: frozenset[str]


def serves_cluster(directory: Directory, proxy_cas: t.Iterable[x509.Certificate]) -> bool:
    """Return whether a proxy that trusts these CAs, for members or for clients, belongs to a directory's cluster."""
    with contextlib.suppress(InvalidInput):  # the directory may have no CAs, or belong to another team
        own = directory.for_clients()
        return any(certificates.accepts_certificates_of(authority, own) for authority in proxy_cas)
    return False


def list_proxy_revocations(directory: Directory, listed: t.AbstractSet[str]) -> frozenset[str]:
    """Return the serial numbers that a proxy of a directory's cluster must reject.

    :param listed: ``etcd_revoked_certificates``, which ``site`` may not have checked. The serial number of a CA would
        lock out every client permanently.
    """
    cross_signed = certificates.readable_certificates(directory.read(f"{CLIENTS}-cross.crt"))
    authorities = (*directory.for_clients(), *directory.accepted(), *cross_signed)
    of_cas = {certificates.serial_number_text(authority) for authority in authorities}
    return read_revocations(directory).union(listed - of_cas)


def read_proxies(directory: Directory) -> tuple[RecordedProxy, ...]:
    """Return the recorded proxies.

    :raises InvalidInput: the record cannot be listed.
    """
    parents = [f"{PROXIES}/{name}" for name in directory.list_names(PROXIES)]
    return tuple(
        RecordedProxy(_read_name(directory, parent), parent, read_serial_numbers(directory, parent))
        for parent in parents
        if _DESCRIPTION_FILE in directory.list_names(parent)
    )


def _read_name(directory: Directory, parent: str) -> str:
    """Return the name of a recorded proxy. A proxy with a damaged description must still be reported."""
    with contextlib.suppress(InvalidInput, KeyError, TypeError, ValueError):
        return str(decode(Proxy, json.loads(directory.read(f"{parent}/{_DESCRIPTION_FILE}") or "")))
    return parent


def record_proxy(directory: Directory, proxy: Proxy, rejected: t.AbstractSet[str]) -> None:
    """Record that a proxy runs, and rejects exactly these serial numbers. Nothing is written if that is recorded.

    :raises QuorumError: the directory cannot be written, or its files would not outlast the run.
    """
    description = json.dumps(encode(proxy), indent=2, sort_keys=True) + "\n"
    directory.write(f"{proxy.directory}/{_DESCRIPTION_FILE}", description)
    for serial_number in read_serial_numbers(directory, proxy.directory) - rejected:
        directory.remove(f"{proxy.directory}/{serial_number}")
    directory.create_empty_files(proxy.directory, rejected)


def forget_proxy(directory: Directory, proxy: Proxy) -> None:
    """Remove a proxy from the record, if it is there.

    :raises QuorumError: the directory cannot be written, or its files would not outlast the run.
    """
    for name in directory.list_names(proxy.directory):
        directory.remove(f"{proxy.directory}/{name}")
