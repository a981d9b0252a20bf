# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calculate the free space that snapshots and the WAL archive need. This module does no I/O.

In all functions, ``reserved_bytes`` is the space that must stay free for a member on the same file system, see
``storage.count_needed_bytes``.
"""

from __future__ import annotations

import dataclasses
import typing as t

from .restore_space import count_replay_bytes, count_restore_bytes

NEW_WAL_BYTES = 160 << 20  # what etcd preallocates for the WAL of a new member
LARGE_DATABASE_BYTES = 32 << 20  # etcd hashes a database of this size in 0.4 s, even with the shortest keys
PIECE_BYTES = 16 << 20  # a piece of the WAL archive is written early once this much is buffered
UNLIMITED_BYTES = 1 << 62  # more than any file system has
_MIN_FREE_FOR_ARCHIVE_BYTES = 256 << 20
_MARGIN_DIVISOR, _MAX_MARGIN_BYTES = 5, 5 << 30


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


def count_margin_bytes(file_system_bytes: int) -> int:
    """Return the space that the default schedule leaves for other programs on a file system of this size."""
    return min(file_system_bytes // _MARGIN_DIVISOR, _MAX_MARGIN_BYTES)


@dataclasses.dataclass(frozen=True)
class Demand:
    """What a schedule needs on the file system of its backup directory. The hosts and the forecast both use this.

    :ivar database_bytes: the size of the voters' largest database.
    :ivar holds_data: whether the file system has the member's data, next to which a restore works.
    :ivar download_bytes: the part of the WAL archive that a restore from the repository downloads.
    :ivar surplus_bytes: the space of an old WAL file, which will be free before a restore needs it.
    :ivar margin_bytes: see ``count_margin_bytes``.
    :ivar is_copied: whether a restore needs its own copy of the snapshot file.
    :ivar can_test: false if test restores run on another file system, which lacks room.
    """

    database_bytes: int = 0
    reserved_bytes: int = 0
    holds_data: bool = False
    archives_wal: bool = False
    download_bytes: int = 0
    surplus_bytes: int = 0
    margin_bytes: int = 0
    is_only_voter: bool = False
    is_copied: bool = False
    can_test: bool = True

    def count_restore_bytes(self, snapshot_bytes: int) -> int:
        """Return the free space that the restore of a snapshot of this size needs on this file system."""
        if self.holds_data:
            return (
                count_restore_bytes(snapshot_bytes, self.download_bytes, is_copied=self.is_copied) - self.surplus_bytes
            )
        return count_replay_bytes(snapshot_bytes) if self.archives_wal else 0

    @property
    def idle_bytes(self) -> int:
        """The free space for the member or a restore, which may use the member's space, and for the next piece."""
        left_bytes = max(self.reserved_bytes, self.count_restore_bytes(self.database_bytes))
        return left_bytes + PIECE_BYTES if self.archives_wal else left_bytes

    def count_piece_bytes(self, temporary_bytes: int = 0) -> int:
        """Return the free space that the next piece needs, while a running backup takes ``temporary_bytes``."""
        return max(self.idle_bytes - temporary_bytes, self.reserved_bytes + PIECE_BYTES, _MIN_FREE_FOR_ARCHIVE_BYTES)

    @property
    def snapshot_needs(self) -> SnapshotNeeds:
        """The free space for the next snapshot. The verification may use the space of a restore while it runs."""
        needs = calculate_snapshot_needs(self.database_bytes, self.reserved_bytes, is_copied=self.is_copied)
        if self.is_only_voter:  # there is no second snapshot to compare with
            needs = needs._replace(verified=needs.restored)
        needs = SnapshotNeeds(*(max(need, self.database_bytes + self.idle_bytes) + self.margin_bytes for need in needs))
        return needs if self.can_test else SnapshotNeeds(needs.unverified, UNLIMITED_BYTES, UNLIMITED_BYTES)
