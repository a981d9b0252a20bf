# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fit writes into etcd's limits for transactions. This module does no I/O."""

from __future__ import annotations

import typing as t

from ..._client.client import Write
from ..._core.errors import NotFound, Rejected

# etcd's defaults allow transactions of 128 operations and 1.5 MiB.
_MAX_TRANSACTION_WRITES, _MAX_TRANSACTION_BYTES = 128, 1 << 20
_WRITE_OVERHEAD_BYTES = 64  # the overhead of a write in a transaction, in addition to its value and twice its key
_TOO_LARGE_ERRORS = ("too many operations", "request is too large", "larger than max")


def size_in_bytes(write: Write) -> int:
    """Estimate how much a write adds to the size of a transaction."""
    return 2 * len(write.key) + len(write.value or b"") + _WRITE_OVERHEAD_BYTES


def batches(writes: t.Iterable[Write]) -> t.Iterator[list[Write]]:
    """Group writes into batches that each fit into one transaction.

    An oversized write is a batch by itself.
    """
    batch: list[Write] = []
    size = 0
    for write in writes:
        own = size_in_bytes(write)
        if batch and (len(batch) == _MAX_TRANSACTION_WRITES or size + own > _MAX_TRANSACTION_BYTES):
            yield batch
            batch, size = [], 0
        batch.append(write)
        size += own
    if batch:
        yield batch


def is_too_large(error: Rejected) -> bool:
    """Return whether a request has exceeded the server's ``max-txn-ops`` or ``max-request-bytes``."""
    return any(text in str(error.details.get("reason")) for text in _TOO_LARGE_ERRORS)


def is_lease_missing(error: NotFound) -> bool:
    """Return whether a transaction has failed because the lease of one of its writes has ended."""
    return "lease not found" in str(error.details.get("reason"))
