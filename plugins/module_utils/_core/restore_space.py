# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calculate the free space that a restore needs. This module does no I/O."""

from __future__ import annotations

REPLAY_RESERVE_BYTES = 192 << 20  # a replay leaves room for three WAL files of a member on the same disk
_REPLAY_WAL_BYTES = 128 << 20  # the portion that is being replayed, and the WAL file that etcd preallocates


def count_restore_bytes(snapshot_bytes: int, archive_bytes: int = 0, *, is_copied: bool = False) -> int:
    """Return the free space that any restore of a backup needs on the file system of the member's data.

    The peak is a replay next to its downloaded base snapshot. The later steps, the test start and the new data
    directory, run one after the other next to the resulting snapshot, and need less.

    :param snapshot_bytes: the size of the largest snapshot or database that may be restored.
    :param archive_bytes: the part of the WAL archive that is downloaded, at most the writes between two snapshots.
    :param is_copied: whether etcd's user needs its own copy of the snapshot, because the file system has no ACLs.
    """
    return (2 if is_copied else 1) * snapshot_bytes + archive_bytes + count_replay_bytes(snapshot_bytes)


def count_replay_bytes(snapshot_bytes: int) -> int:
    """Return the free space that a replay of the WAL archive on a base snapshot needs."""
    return snapshot_bytes + _REPLAY_WAL_BYTES + REPLAY_RESERVE_BYTES
