# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read and write the CA directory's record of issued and revoked certificates.

    issued/APPLICATION/SERIAL.json       a certificate of one host and path
    issued/APPLICATION/SERIAL.removed    a task has removed that certificate from the host
    revoked/SERIAL                       a run has revoked that certificate

Each fact has its own file, whose content does not depend on who writes it or when. Clones therefore merge without a
conflict.
"""

from __future__ import annotations

import contextlib
import dataclasses
import hashlib
import json
import re
import typing as t

from ...module_utils._core.errors import InvalidInput
from ...module_utils._core.model import decode, encode
from .._desired.serial_numbers import parse_serial_number
from . import certificates
from .directory import ISSUED, REVOKED, Directory

if t.TYPE_CHECKING:
    from cryptography import x509

_MAX_READABLE_NAME_CHARACTERS = 100


@dataclasses.dataclass(frozen=True)
class IssuedCertificate:
    """The certificate of an application. Times are in seconds since the epoch.

    :ivar key: the digest of the certificate's public key.
    :ivar ca_key: the digest of the CA's public key, which a renewal of the CA keeps.
    """

    host: str
    path: str
    user: str
    serial_number: str
    valid_from: int
    expires: int
    key: str
    ca: str
    ca_key: str


@dataclasses.dataclass(frozen=True)
class Application:
    """The recorded certificates of one host and path, the oldest first.

    :ivar directory: the entries' directory, relative to the CA directory.
    :ivar removed: the serial numbers of the certificates that a task has removed from the host.
    """

    directory: str
    certificates: tuple[IssuedCertificate, ...] = ()
    removed: frozenset[str] = frozenset()

    @property
    def name(self) -> str:
        """The application as ``HOST:PATH``."""
        return f"{self.certificates[0].host}:{self.certificates[0].path}"

    def list_newest(self, ignored: t.Container[str] = ()) -> list[IssuedCertificate]:
        """Return the newest certificate that was not removed, or several if they were issued in the same second.

        :param ignored: the serial numbers of further certificates to leave out.
        """
        installed = [
            entry
            for entry in self.certificates
            if entry.serial_number not in self.removed and entry.serial_number not in ignored
        ]
        return [entry for entry in installed if entry.valid_from == installed[-1].valid_from]


@dataclasses.dataclass(frozen=True)
class Record:
    """The recorded applications, and the paths that could not be read."""

    applications: tuple[Application, ...] = ()
    unreadable: tuple[str, ...] = ()

    def list_keys(self, serial_numbers: t.Container[str]) -> frozenset[str]:
        """Return the key digests of the recorded certificates with these serial numbers."""
        return frozenset(entry.key for entry in self._list_entries() if entry.serial_number in serial_numbers)

    def add_certificates_of_same_keys(self, serial_numbers: frozenset[str]) -> frozenset[str]:
        """Return the serial numbers together with those of all recorded certificates that have the same keys.

        A renewal keeps the key, and certificates are public, so a leaked key works with each of its certificates.
        """
        keys = self.list_keys(serial_numbers)
        return serial_numbers | {entry.serial_number for entry in self._list_entries() if entry.key in keys}

    def _list_entries(self) -> list[IssuedCertificate]:
        return [entry for application in self.applications for entry in application.certificates]


def describe_certificate(
    host: str, path: str, text: str, authorities: t.Iterable[x509.Certificate]
) -> IssuedCertificate | None:
    """Return the entry for a PEM certificate, or ``None`` unless one of these CAs has issued it for a client."""
    authority = next((authority for authority in authorities if certificates.has_issued(authority, text)), None)
    if authority is None:
        return None
    certificate = certificates.read_certificates(text)[0]
    if certificates.is_for_servers(certificate):
        return None
    return IssuedCertificate(
        host=host,
        path=path,
        user=certificates.common_name(certificate),
        serial_number=certificates.serial_number_text(certificate),
        valid_from=int(certificates.not_before(certificate).timestamp()),
        expires=int(certificates.not_after(certificate).timestamp()),
        key=certificates.key_digest(certificate),
        ca=certificates.common_name(authority) or authority.subject.rfc4514_string(),
        ca_key=certificates.key_digest(authority),
    )


def name_directory(*parts: str) -> str:
    """Return a directory name that a user recognizes, and that no other parts have."""
    readable = "-".join(re.findall(r"[A-Za-z0-9_]+", " ".join(parts)))[:_MAX_READABLE_NAME_CHARACTERS]
    digest = hashlib.sha256(json.dumps(parts).encode()).hexdigest()[:12]
    return f"{readable}-{digest}"


def _application_directory(host: str, path: str) -> str:
    return f"{ISSUED}/{name_directory(host, path)}"


def read_record(directory: Directory) -> Record:
    """Return all recorded applications."""
    try:
        names = directory.list_names(ISSUED)
    except InvalidInput:
        return Record(unreadable=(f"{directory.path}/{ISSUED}",))
    found = [_read_application(directory, f"{ISSUED}/{name}") for name in names]
    return Record(
        tuple(application for application, _unreadable in found if application.certificates),
        tuple(f"{directory.path}/{name}" for _application, unreadable in found for name in unreadable),
    )


def read_application(directory: Directory, host: str, path: str) -> Application:
    """Return the readable entries of one application."""
    return _read_application(directory, _application_directory(host, path))[0]


def _read_application(directory: Directory, parent: str) -> tuple[Application, list[str]]:
    """Return an application, and the names of its unreadable files."""
    try:
        names = directory.list_names(parent)
    except InvalidInput:
        return Application(parent), [parent]
    entries, unreadable = [], []
    for name in (f"{parent}/{name}" for name in names if name.endswith(".json")):
        try:
            entries.append(_parse_entry(directory.read(name) or ""))
        except (InvalidInput, KeyError, TypeError, ValueError):
            unreadable.append(name)
    entries.sort(key=lambda entry: entry.valid_from)
    removed = frozenset(name.removesuffix(".removed") for name in names if name.endswith(".removed"))
    return Application(parent, tuple(entries), removed), unreadable


def _parse_entry(text: str) -> IssuedCertificate:
    entry = decode(IssuedCertificate, json.loads(text))
    return dataclasses.replace(entry, valid_from=int(entry.valid_from), expires=int(entry.expires))


def record_certificate(directory: Directory, entry: IssuedCertificate) -> None:
    """Record a certificate that was found or installed on its host. Nothing is written if it is already recorded.

    :raises QuorumError: the directory cannot be written, or its files would not outlast the run.
    """
    stem = f"{_application_directory(entry.host, entry.path)}/{entry.serial_number}"
    directory.write(f"{stem}.json", json.dumps(encode(entry), indent=2, sort_keys=True) + "\n")
    directory.remove(f"{stem}.removed")


def record_removal(directory: Directory, application: Application) -> None:
    """Record that the host no longer has an application's certificates. Copies of them stay valid.

    :raises QuorumError: the directory cannot be written, or its files would not outlast the run.
    """
    names = [f"{entry.serial_number}.removed" for entry in application.certificates]
    directory.create_empty_files(application.directory, names)


def read_revocations(directory: Directory) -> frozenset[str]:
    """Return the serial numbers that runs with this directory have revoked.

    :raises InvalidInput: the record cannot be read.
    """
    return read_serial_numbers(directory, REVOKED)


def read_serial_numbers(directory: Directory, subdirectory: str) -> frozenset[str]:
    """Return the serial numbers that are names of files in a subdirectory.

    :raises InvalidInput: the subdirectory cannot be read.
    """
    serial_numbers = set()
    for name in directory.list_names(subdirectory):
        with contextlib.suppress(ValueError):  # another file, such as a README
            serial_numbers.add(parse_serial_number(name))
    return frozenset(serial_numbers)


def record_revocations(directory: Directory, serial_numbers: t.Iterable[str]) -> None:
    """Record revoked certificates, so that a restore on empty machines revokes them too.

    :raises QuorumError: the directory cannot be written, or its files would not outlast the run.
    """
    directory.create_empty_files(REVOKED, serial_numbers)
