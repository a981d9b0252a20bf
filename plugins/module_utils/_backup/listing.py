# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List and verify the backups at a path, which is a backup directory or a single backup in any format."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import typing as t

from .._core.errors import DataError, InvalidInput
from .formats.convert import open_backup
from .formats.recognize import list_member_files
from .snapshot.files import DamagedBackup, SnapshotError, is_intact, list_local_snapshots
from .wal_archive.pieces import restorable_spans
from .wal_archive.stored import list_cluster_backups


def list_snapshots(path: str, cluster: str) -> list[dict[str, t.Any]]:
    """Return the metadata of the snapshots in the directory ``path``, newest first, or of the snapshot file ``path``.

    For a data directory or a single file without metadata, only the path, size and modification time are returned.
    """
    if is_backup_directory(path):
        return [dataclasses.asdict(snapshot) for snapshot in list_local_snapshots(path, cluster)]
    try:
        status = os.stat(path)
    except OSError as error:
        raise InvalidInput(f"{path} cannot be read: {error.strerror}.") from error
    described = [
        snapshot
        for snapshot in list_local_snapshots(os.path.dirname(path) or ".")
        if os.path.samefile(snapshot.path, path)
    ]
    return [dataclasses.asdict(snapshot) for snapshot in described] or [
        {"path": path, "size": status.st_size, "time": status.st_mtime}
    ]


def is_backup_directory(path: str) -> bool:
    """Return whether ``path`` is a directory for snapshots, as opposed to a single file or a data directory."""
    with contextlib.suppress(SnapshotError):  # an unreadable directory has no snapshots to list
        if os.path.isdir(path) and list_member_files(path):
            return bool(list_local_snapshots(path))
    return os.path.isdir(path)


def restorable_ranges(path: str, cluster: str) -> list[dict[str, t.Any]]:
    """Return the time ranges that point-in-time recovery can restore, for each cluster with this name.

    Each range has ``since`` and ``until`` in seconds since the epoch, and the ``cluster_id``.
    """
    return [
        {"since": since, "until": until, "cluster_id": kept.ids[0]}
        for kept in (list_cluster_backups(path, cluster) if cluster and os.path.isdir(path) else ())
        for since, until in restorable_spans(*kept)
    ]


def verify_backups(path: str, listed_snapshots: list[dict[str, t.Any]]) -> dict[str, str]:
    """Verify the backups that ``list_snapshots`` has found at ``path``, and return fields for the module's result.

    :raises DataError: a backup is damaged, or is in no supported format.
    """
    # A file with metadata was written as a snapshot, whatever it looks like now.
    if any("revision" not in snapshot for snapshot in listed_snapshots):
        return {"msg": verify_single_backup(path, listed_snapshots)}
    damaged = [snapshot["path"] for snapshot in listed_snapshots if not is_intact(snapshot["path"])]
    if damaged:
        raise DataError(
            f"These snapshots are damaged, because their checksums do not match: {', '.join(damaged)}.",
            remedy="Remove them, and take a new snapshot.",
            snapshots=listed_snapshots,
            damaged=damaged,
        )
    return {}


def verify_single_backup(path: str, listed_snapshots: list[dict[str, t.Any]]) -> str:
    """Verify a backup in any format, and return a note about what was verified."""
    try:
        with open_backup(path) as (_database, note):
            return note
    except SnapshotError as error:
        damaged = [path] if isinstance(error, DamagedBackup) else []
        raise DataError(error.message, remedy=error.remedy, snapshots=listed_snapshots, damaged=damaged) from None
