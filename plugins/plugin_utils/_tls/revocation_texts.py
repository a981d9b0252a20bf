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


def note_new_revocations(added: t.AbstractSet[str], listed: t.AbstractSet[str], record: Record) -> t.Iterator[str]:
    """Yield whose certificates a plan revokes, because a mistyped serial number revokes nothing.

    :param listed: ``etcd_revoked_certificates``. The certificates that only share a key with these are all named.
    """
    owners = {
        entry.serial_number: application.name
        for application in record.applications
        for entry in application.certificates
    }
    yield from _note_unknown_certificates(sorted(added - owners.keys()))

    known = frozenset(added & owners.keys())
    implied = (known - listed) & record.add_certificates_of_same_keys(known.intersection(listed))
    named = sorted(known - implied)
    if len(named) > _MAX_NAMED_SERIAL_NUMBERS:
        applications = name_hosts(sorted(owners[serial_number] for serial_number in named))
        yield f"{name_certificates(named)} of {applications} are revoked permanently"
    else:
        for serial_number in named:
            yield f"{serial_number} is a certificate of {owners[serial_number]}, and is revoked permanently"
    for owner in sorted({owners[serial_number] for serial_number in implied}):
        serial_numbers = ", ".join(sorted(each for each in implied if owners[each] == owner))
        yield f"these certificates of {owner} have a revoked key, and are revoked too: {serial_numbers}"
    for path in record.unreadable:
        yield f"{path} cannot be read, so another certificate of a revoked key may stay valid: repair the record"


def _note_unknown_certificates(serial_numbers: t.Sequence[str]) -> t.Iterator[str]:
    if len(serial_numbers) > _MAX_NAMED_SERIAL_NUMBERS:
        yield (
            f"{name_certificates(serial_numbers)}, such as {serial_numbers[0]}, are not in the record of issued "
            "certificates, so check their serial numbers"
        )
        return
    for serial_number in serial_numbers:
        yield f"{serial_number} is not in the record of issued certificates, so check that serial number"
