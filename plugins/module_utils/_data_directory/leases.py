# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the leases that are a sign of life from a database or a snapshot."""

from __future__ import annotations

import contextlib

from .bolt import Database
from .wal_record import as_integer, decode_fields

MAX_SHORT_LEASE_SECONDS = 15 * 60
"""A longer lease holds data with an expiry, such as a Kubernetes event, rather than a lock or a registration."""

_ID_FIELD, _GRANTED_SECONDS_FIELD = 1, 2  # in etcd's message leasepb.Lease


def read_short_leases(path: str) -> list[int]:
    """Return the sorted IDs of the leases that were granted for at most ``MAX_SHORT_LEASE_SECONDS``.

    The IDs are unsigned, as protobuf encodes them. A damaged database raises one of ``bolt.READ_ERRORS``.
    """
    with contextlib.closing(Database(path)) as database:
        leases = (decode_fields(entry.value) for entry in database.entries(b"lease"))
        return sorted(
            as_integer(lease.get(_ID_FIELD))
            for lease in leases
            if as_integer(lease.get(_GRANTED_SECONDS_FIELD)) <= MAX_SHORT_LEASE_SECONDS
        )
