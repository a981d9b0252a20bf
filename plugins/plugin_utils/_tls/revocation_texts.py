# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Name revoked certificates in messages, and only count a long list. This module does no I/O."""

from __future__ import annotations

import typing as t

from .._planner.titles import name_hosts
from .record import Record

_MAX_NAMED_SERIAL_NUMBERS = 3


def name_certificates(serial_numbers: t.Collection[str]) -> str:
    """Return a few serial numbers, or a count such as ``1,000 certificates``."""
    if 0 < len(serial_numbers) <= _MAX_NAMED_SERIAL_NUMBERS:
        return ", ".join(sorted(serial_numbers))
    return f"{len(serial_numbers):,} certificates"


def note_new_revocations(
    added: t.AbstractSet[str], revoked: t.Container[str], record: Record, now: float
) -> t.Iterator[str]:
    """Yield whose certificates a plan revokes, because a mistyped serial number revokes nothing."""
    owners = {
        entry.serial_number: application.name
        for application in record.applications
        for entry in application.certificates
    }
    yield from _note_unknown_certificates(sorted(added - owners.keys()))

    known = sorted(added & owners.keys())
    if len(known) > _MAX_NAMED_SERIAL_NUMBERS:
        applications = name_hosts(sorted(owners[serial_number] for serial_number in known))
        warning = _warn_of_working_keys(known, revoked, record, now)
        yield f"{name_certificates(known)} of {applications} are revoked permanently{warning}"
        return
    for serial_number in known:
        warning = _warn_of_working_keys([serial_number], revoked, record, now)
        yield f"{serial_number} is a certificate of {owners[serial_number]}, and is revoked permanently{warning}"


def _note_unknown_certificates(serial_numbers: t.Sequence[str]) -> t.Iterator[str]:
    if len(serial_numbers) > _MAX_NAMED_SERIAL_NUMBERS:
        yield (
            f"{name_certificates(serial_numbers)}, such as {serial_numbers[0]}, are not in the record of issued "
            "certificates, so check their serial numbers"
        )
        return
    for serial_number in serial_numbers:
        yield f"{serial_number} is not in the record of issued certificates, so check that serial number"


def _warn_of_working_keys(
    serial_numbers: t.Collection[str], revoked: t.Container[str], record: Record, now: float
) -> str:
    """Return a further sentence if valid certificates have the keys of these certificates, or an empty string."""
    entries = [entry for application in record.applications for entry in application.certificates]
    keys = {entry.key for entry in entries if entry.serial_number in serial_numbers}
    valid = {
        entry.serial_number
        for entry in entries
        if entry.key in keys and entry.expires > now and entry.serial_number not in revoked
    }
    if not valid:
        return ""
    subject = "ITS KEY STILL WORKS" if len(serial_numbers) == 1 else "A KEY OF THESE CERTIFICATES STILL WORKS"
    source = ". quorum.etcd.status lists the valid certificates" if len(valid) > _MAX_NAMED_SERIAL_NUMBERS else ""
    return f". {subject} with {name_certificates(valid)}, which you have not revoked{source}"
