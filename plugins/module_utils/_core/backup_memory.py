# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Estimate the memory that a temporary etcd server needs. This module does no I/O.

etcd keeps an index of all keys, revisions and leases in memory. Values stay in the database file, whose pages the
kernel can evict. ``tests/integration/backups/test_memory_budget.py`` compares the estimate with real servers.
"""

from __future__ import annotations

import dataclasses

# The reason of a snapshot that is not verified for lack of memory begins with this text.
NO_MEMORY = "not verified for lack of memory"

# These sizes include the garbage that Go has not collected yet.
_BASE_BYTES = 32 << 20  # an empty server, and a margin for the member
_KEY_BYTES = 250
_REVISION_BYTES = 64
_LEASED_KEY_BYTES = 200
_LEASE_BYTES = 440
_BYTES_PER_NAME_BYTE = 2
_BYTES_PER_WAL_BYTE = 6
# etcd reads the revisions in batches, with their values. It frees a batch of large values before the batch is complete.
_BATCH_REVISIONS, _BYTES_PER_BATCH_BYTE, _MAX_BATCH_BYTES = 10_000, 3, 64 << 20
_MAX_BYTES_PER_DATABASE_BYTE = 16  # tiny keys with leases have the largest index for the size of their file


@dataclasses.dataclass(frozen=True)
class IndexSize:
    """What etcd indexes when it opens a database.

    :ivar name_bytes: the total length of the keys' names. The name of a key with a lease counts twice.
    :ivar stored_bytes: the total size of the revisions, with their values.
    """

    keys: int = 0
    revisions: int = 0
    leased_keys: int = 0
    name_bytes: int = 0
    stored_bytes: int = 0
    leases: int = 0


def estimate_server_bytes(index: IndexSize, wal_bytes: int = 0) -> int:
    """Return the memory with which a server builds this index, and replays ``wal_bytes`` of WAL."""
    batch_bytes = index.stored_bytes * _BATCH_REVISIONS // max(index.revisions, _BATCH_REVISIONS)
    return (
        _BASE_BYTES
        + min(_BYTES_PER_BATCH_BYTE * batch_bytes, _MAX_BATCH_BYTES)
        + _KEY_BYTES * index.keys
        + _REVISION_BYTES * index.revisions
        + _LEASED_KEY_BYTES * index.leased_keys
        + _LEASE_BYTES * index.leases
        + _BYTES_PER_NAME_BYTE * index.name_bytes
        + _BYTES_PER_WAL_BYTE * wal_bytes
    )


def estimate_max_server_bytes(database_bytes: int, wal_bytes: int = 0) -> int:
    """Return an upper bound of ``estimate_server_bytes`` for any database of this size."""
    return estimate_server_bytes(IndexSize(), wal_bytes) + _MAX_BYTES_PER_DATABASE_BYTE * database_bytes
