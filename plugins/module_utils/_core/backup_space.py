# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calculate the free space that snapshots and the WAL archive need. This module does no I/O.

In all functions, ``reserved_bytes`` is the space that must stay free for a member on the same file system, see
``storage.count_needed_bytes``.
"""

from __future__ import annotations

import itertools
import typing as t

NEW_WAL_BYTES = 160 << 20  # what etcd preallocates for the WAL of a new member
LARGE_DATABASE_BYTES = 32 << 20  # etcd hashes a database of this size in 0.4 s, even with the shortest keys
PIECE_BYTES = 16 << 20  # a piece of the WAL archive is written early once this much is buffered
_MIN_FREE_FOR_ARCHIVE_BYTES = 256 << 20


class SnapshotNeeds(t.NamedTuple):
    """The free bytes that a backup directory needs before a snapshot, for each degree of verification.

    :ivar unverified: for the snapshot alone.
    :ivar restored: for the snapshot and its test restore.
    :ivar verified: for the whole verification, which takes a second snapshot of a large database.
    """

    unverified: int
    restored: int
    verified: int


def calculate_snapshot_needs(database_bytes: int, reserved_bytes: int = 0, *, is_copied: bool = False) -> SnapshotNeeds:
    """Return the free space that a snapshot needs.

    :param is_copied: whether a test restore needs its own copy of the snapshot file.
    """
    restored = database_bytes + count_test_restore_bytes(database_bytes, is_copied=is_copied) + reserved_bytes
    return SnapshotNeeds(
        unverified=database_bytes + max(reserved_bytes, NEW_WAL_BYTES),
        restored=restored,
        verified=restored + (database_bytes if database_bytes > LARGE_DATABASE_BYTES else 0),
    )


def count_test_restore_bytes(database_bytes: int, *, is_copied: bool) -> int:
    """Return the space that a test restore takes while it runs."""
    return (2 if is_copied else 1) * database_bytes + NEW_WAL_BYTES


def calculate_archive_need(reserved_bytes: int) -> int:
    """Return the free bytes that a backup directory needs before a piece of the WAL archive is written."""
    return max(reserved_bytes + PIECE_BYTES, _MIN_FREE_FOR_ARCHIVE_BYTES)


def count_deletions(sizes: t.Iterable[int], missing_bytes: int) -> int | None:
    """Return how many of the leading files free ``missing_bytes``, or ``None`` if all files are not enough."""
    freed = itertools.accumulate(sizes, initial=0)
    return next((count for count, freed_bytes in enumerate(freed) if freed_bytes >= missing_bytes), None)
