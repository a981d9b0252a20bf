# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether an application needs a new client certificate, and sign the certificate."""

from __future__ import annotations

import dataclasses
import datetime as dt
import functools
import typing as t

from ...module_utils._core.address import certificate_name, is_host
from ...module_utils._core.errors import InvalidInput
from . import certificates
from .directory import CLIENTS, Directory
from .record import Application, Record, read_record
from .retired import has_been_replaced, without_retired_cas

if t.TYPE_CHECKING:
    from cryptography import x509

_MAX_USER_BYTES = 64  # the X.509 limit for a common name


@dataclasses.dataclass(frozen=True)
class ClientCertificate:
    """The certificate that an application needs, and the names of its two files.

    :ivar user: the etcd user, or an empty string for a certificate without a common name.
    """

    user: str
    names: tuple[str, ...]
    file: str
    ca_file: str

    @classmethod
    def validated(cls, user: str, names: t.Sequence[str], file: str, ca_file: str) -> ClientCertificate:
        """Return the certificate with normalized names.

        :raises InvalidInput: see ``validate_names``.
        """
        validate_names(user, names, file, ca_file)
        return cls(user, tuple(map(certificate_name, names)), file, ca_file)


@dataclasses.dataclass(frozen=True)
class ApplicationFiles:
    """The files that an application should have.

    :ivar texts: the PEM content by file name.
    :ivar reason: why the certificate is new, or an empty string if the current certificate is kept.
    """

    texts: t.Mapping[str, str]
    reason: str = ""
    warnings: tuple[str, ...] = ()


def needs_new_key(wanted: ClientCertificate, present: t.Mapping[str, str], authority: x509.Certificate) -> bool:
    """Return whether the application's private key dates from the time of another CA.

    Certificates are public, so whoever has a copy of that key could use its new certificate. A key without a
    certificate and a CA file is kept, because the user has provided it for the first certificate.

    :param present: the content of the application's current files by name.
    """
    if wanted.file in present:
        return not certificates.has_issued(authority, present[wanted.file])
    trusted = certificates.readable_certificates(present.get(wanted.ca_file))
    return bool(trusted) and not certificates.has_same_subject_and_key(trusted[0], authority)


class Revocations(t.NamedTuple):
    """The serial numbers of the revoked certificates, and the digests of their recorded keys."""

    serial_numbers: frozenset[str]
    keys: frozenset[str]


def find_revoked_keys(directory: Directory, recorded: Application, text: str, revoked: frozenset[str]) -> Revocations:
    """Return the revocations that may concern an application with the PEM certificate ``text``.

    The whole record is slow to read. Only a host without a recorded certificate needs it, because its key may come
    from another application.
    """
    own = {certificates.serial_number_text(each) for each in certificates.readable_certificates(text)[:1]}
    is_recorded = any(entry.serial_number in own for entry in recorded.certificates)
    record = Record((recorded,)) if is_recorded or not revoked else read_record(directory)
    return Revocations(revoked, record.list_keys(revoked))


def is_revoked(
    wanted: ClientCertificate,
    present: t.Mapping[str, str],
    public_key: str | None,
    authority: x509.Certificate,
    recorded: Application,
    revoked: Revocations,
    now: dt.datetime,
) -> bool:
    """Return whether the application's certificate is revoked, or another certificate of its key.

    The record counts too, because a compromised host could delete its certificate to get a new certificate.
    """
    text = present.get(wanted.file)
    for own in certificates.readable_certificates(text)[:1]:
        if certificates.serial_number_text(own) in revoked.serial_numbers:
            return True
    if public_key and certificates.pem_key_digest(public_key) in revoked.keys:
        return True
    newest = recorded.list_newest()
    if not newest or not all(entry.key in revoked.keys for entry in newest):
        return False
    return bool(replacement_reason(text, public_key, wanted.user, wanted.names, authority, now))


def refuse_replaced_ca(
    wanted: ClientCertificate, present: t.Mapping[str, str], directory: Directory, authority: x509.Certificate
) -> None:
    """Raise ``InvalidInput`` if the application already has a certificate from the successor of the directory's CA."""
    if has_been_replaced(authority, present.get(wanted.file, "")):
        raise InvalidInput(
            f"{wanted.file} is from a CA that has replaced the CA in {directory.path}.",
            remedy="Update this copy of the project. To go back to the previous CA, first run the task with "
            "state: absent.",
        )


def issue_files(
    wanted: ClientCertificate,
    present: t.Mapping[str, str],
    public_key: str | None,
    directory: Directory,
    trusted: t.Sequence[x509.Certificate],
    now: dt.datetime,
) -> ApplicationFiles:
    """Return the application's files, with a newly signed certificate if the present certificate does not fit.

    A certificate that is still usable but cannot be renewed is kept, with a warning.

    :param present: the content of the application's current files by name.
    :param trusted: the result of ``directory.for_clients()``.
    :raises InvalidInput: a required certificate cannot be signed.
    """
    file, user, names = wanted.file, wanted.user, wanted.names
    trusted = without_retired_cas(trusted, present.get(file, ""), present.get(wanted.ca_file, ""))
    texts = {file: present.get(file, ""), wanted.ca_file: "".join(map(certificates.to_pem, trusted))}
    find_reason = functools.partial(replacement_reason, present.get(file), public_key, user, names, trusted[0], now)
    reason = find_reason(renews=True)
    if not reason:
        return ApplicationFiles(texts)
    public_key = public_key or certificates.make_key()[1]  # in check mode, the host creates no key
    try:
        authority = directory.authority(CLIENTS, now)
        signed = certificates.sign(authority, public_key, names, now, server=False, common_name=user)
    except InvalidInput as error:
        if find_reason(renews=False):
            raise
        return ApplicationFiles(texts, warnings=(f"{file} {reason}, and cannot be renewed now: {error}",))
    return ApplicationFiles({**texts, file: signed}, f"{file} {reason}")


def default_names(host: str) -> list[str]:
    """Return the default names for a certificate: the host name if it is valid, otherwise ``client``.

    A certificate without a user needs at least one name.
    """
    return [host if is_host(host) else "client"]


def validate_names(user: str, names: t.Iterable[str], file: str, ca_file: str) -> None:
    """Validate the user, the names and the file names of a client certificate."""
    if len(user.encode()) > _MAX_USER_BYTES:
        raise InvalidInput(f"user: the user name in a certificate is limited to {_MAX_USER_BYTES} bytes in UTF-8.")
    for name in names:
        if not certificate_name(name):
            raise InvalidInput(f"names: {name!r} is not a valid host name or IP address.")
    if file == ca_file:
        raise InvalidInput(f"{file} would be both the certificate and the CA file.", remedy="Set file or ca_file.")


def replacement_reason(
    text: str | None,
    public_key: str | None,
    user: str,
    names: t.Collection[str],
    authority: x509.Certificate,
    now: dt.datetime,
    *,
    renews: bool = True,
) -> str:
    """Return the first reason why the application needs a new certificate, or an empty string if there is none.

    The reason is a phrase that follows the file name, such as "does not fit its key".

    :param text: the current PEM certificate, or ``None`` if the file does not exist.
    :param public_key: the public half of the application's key, or ``None`` if there is no key.
    :param user: the etcd user, or an empty string for a certificate without a common name.
    :param renews: whether to replace a certificate that is past half of its lifetime.
    """
    reason = certificates.replacement_reason(text, names, authority, now, renews=renews)
    if reason or text is None:
        return reason
    if public_key is None or not certificates.has_key(text, public_key):
        return "does not fit its key"
    present_user = certificates.common_name(certificates.read_certificates(text)[0])
    if present_user != user:
        return f"is for {f'the user {present_user}' if present_user else 'no user'}"
    return ""
