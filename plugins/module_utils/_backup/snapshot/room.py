# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make room for a scheduled snapshot, by deleting local snapshots that have expired or that the repository holds."""

from __future__ import annotations

import contextlib
import math
import os
import shutil
import sys
import time
import typing as t

from ..._core.backup_config import BackupConfig
from ..._core.backup_space import (
    SnapshotNeeds,
    calculate_archive_need,
    calculate_snapshot_needs,
    count_deletions,
    count_test_restore_bytes,
)
from ..._core.duration import HOUR_SECONDS
from ..disk_usage import measure_archive, measure_file
from .files import Snapshot, SnapshotError, list_deletable_snapshots, prune_descriptions, remove_snapshot
from .order import read_position
from .pacing import remove_in_steps
from .reserve import measure_reserve
from .restic import Restic
from .restic_entries import Entry, stored_numbers, tagged_cluster_ids
from .restic_program import is_repository_configured
from .stored_note import note_path, record_attempt, write_largest_database
from .unprivileged import Ids, probe_scratch
from .verification import Cluster

_LISTING_STALL_SECONDS = 60.0  # the backup directory is locked in the meantime
_MAX_MISSED_TURNS = 3
CLOCK_REMEDY = "Check the clock. If it is right, delete the oldest snapshots there, or wait for etcd_backup_keep."


def make_room(config: BackupConfig, owner: Ids | None, seen: Cluster) -> SnapshotNeeds:
    """Delete old snapshots if the next snapshot lacks room, and return the free space that the next snapshot needs.

    The caller must hold the lock of the backup directory.

    :param owner: the user with which the test restore runs.
    :raises SnapshotError: only the guard against jumps of the clock keeps the snapshot from getting room.
    """
    directory, database_bytes = config.directory, seen.find_largest_database_bytes()
    note, now = note_path(directory, config.cluster, config.config_dir), time.time()
    with contextlib.suppress(OSError):  # the disk may be full
        write_largest_database(note, database_bytes)
    steady_since = record_attempt(
        note, now, max(config.keep_seconds, _MAX_MISSED_TURNS * config.every_seconds * seen.voters)
    )
    reserved_bytes = measure_reserve(config, directory, database_bytes)
    needs = _calculate_needs(config, owner, database_bytes, reserved_bytes)
    if seen.voters == 1:  # there is no second snapshot to compare with
        needs = needs._replace(verified=needs.restored)
    # The archiver deletes no snapshots, so the room must last until this member's next turn.
    with_archive = database_bytes + _calculate_archive_room(config, reserved_bytes, seen.voters)
    goals = sorted({*needs, max(with_archive, needs.unverified)} - {sys.maxsize}, reverse=True)
    upcoming = Snapshot(
        path="",
        cluster=config.cluster,
        cluster_id=seen.ids[0],
        member=seen.member,
        version=seen.version,
        revision=0,
        time=now,
        size=seen.size,
        former_ids=seen.ids[1:],
        members=seen.urls,
        branches=seen.branches,
    )
    if not _delete_for_first_goal(config, upcoming, goals, steady_since):
        # Otherwise the WAL archive could never shrink, because only new snapshots make these descriptions expire.
        prune_descriptions(directory, upcoming, config.keep_seconds, now, steady_since=steady_since)
        _refuse_if_clock_is_in_doubt(config, upcoming, needs.unverified)
    return needs


def _refuse_if_clock_is_in_doubt(config: BackupConfig, upcoming: Snapshot, needed_bytes: int) -> None:
    """Raise ``SnapshotError`` if only the guard against jumps of the clock prevents deleting enough snapshots."""
    directory = config.directory
    old = list_deletable_snapshots(directory, upcoming, config.keep_seconds, upcoming.time, steady_since=-math.inf)[0]
    if shutil.disk_usage(directory).free + sum(measure_file(snapshot.path) for snapshot in old) >= needed_bytes:
        raise SnapshotError(
            f"{directory} has no room for a snapshot. Its old snapshots are not deleted yet, because the clock may "
            "have jumped: for longer than etcd_backup_keep, no snapshot was attempted.",
            remedy=CLOCK_REMEDY,
        )


def _calculate_needs(
    config: BackupConfig, owner: Ids | None, database_bytes: int, reserved_bytes: int
) -> SnapshotNeeds:
    """Return the needs of a snapshot. A test restore needs ``sys.maxsize`` if it lacks room on another file system."""
    scratch = probe_scratch(config.directory, owner)
    if scratch.parent == config.directory:
        return calculate_snapshot_needs(database_bytes, reserved_bytes, is_copied=scratch.copies_snapshots)
    needs = calculate_snapshot_needs(database_bytes, reserved_bytes)
    restore_bytes = count_test_restore_bytes(database_bytes, is_copied=scratch.copies_snapshots)
    reserved_there_bytes = measure_reserve(config, scratch.parent, database_bytes)
    if shutil.disk_usage(scratch.parent).free < restore_bytes + reserved_there_bytes:
        return needs._replace(restored=sys.maxsize, verified=sys.maxsize)
    return needs


def _calculate_archive_room(config: BackupConfig, reserved_bytes: int, voters: int) -> int:
    """Return the free bytes with which the WAL archive can grow as usual until this member's next snapshot."""
    if not config.log_every_seconds:
        return 0
    hours: float = config.every_seconds * voters / HOUR_SECONDS
    growth_bytes = math.ceil(hours * measure_archive(config.directory, config.cluster).hourly_bytes)
    return calculate_archive_need(reserved_bytes) + growth_bytes


def _delete_for_first_goal(
    config: BackupConfig, upcoming: Snapshot, goals: t.Sequence[int], steady_since: float
) -> bool:
    """Delete the fewest snapshots that reach the first reachable goal, and return whether any goal is reached.

    :param goals: amounts of free space in bytes, the largest first.
    """
    directory = config.directory
    if shutil.disk_usage(directory).free >= goals[0]:
        return True
    expired, unexpired = list_deletable_snapshots(directory, upcoming, config.keep_seconds, upcoming.time, steady_since)
    candidates = expired
    if sum(measure_file(snapshot.path) for snapshot in expired) < goals[0] - shutil.disk_usage(directory).free:
        candidates = [*expired, *_select_stored(config.cluster, unexpired)]
    sizes, free_bytes = [measure_file(snapshot.path) for snapshot in candidates], shutil.disk_usage(directory).free
    counts = (count_deletions(sizes, goal - free_bytes) for goal in goals)
    count = next((count for count in counts if count is not None), None)
    for snapshot, size in zip(candidates[: count or 0], sizes):
        if not size:
            continue
        if snapshot in expired:
            remove_snapshot(snapshot)
        else:
            remove_in_steps(snapshot.path)  # the description stays, see ``list_deleted_snapshots``
        reason = "it has expired" if snapshot in expired else "the repository holds it"
        sys.stderr.write(f"{snapshot.path} is deleted to make room, because {reason}.\n")
    return count is not None


def _select_stored(cluster: str, snapshots: t.Sequence[Snapshot]) -> list[Snapshot]:
    """Return the snapshots that a new, complete listing finds in the repository."""
    if not snapshots or not is_repository_configured(os.environ):
        return []
    try:
        listing = Restic(cluster, os.environ, silence=_LISTING_STALL_SECONDS).list_entries()
    except SnapshotError as error:
        sys.stderr.write(f"No snapshot is deleted before its time, because the repository is not listed: {error}\n")
        return []
    if listing.unread:
        sys.stderr.write(f"No snapshot is deleted before its time, because {listing.unread}.\n")
        return []
    entries_by_name: dict[str, list[Entry]] = {}
    for entry in listing.snapshots:
        for path in entry["paths"]:
            entries_by_name.setdefault(os.path.basename(path), []).append(entry)
    return [
        snapshot
        for snapshot in snapshots
        if any(_holds(entry, snapshot) for entry in entries_by_name.get(os.path.basename(snapshot.path), ()))
    ]


def _holds(entry: Entry, snapshot: Snapshot) -> bool:
    """Return whether an entry with the snapshot's file name is that snapshot, and not the snapshot of a namesake."""
    # restic also creates an entry if it cannot read a file. Since version 0.17, the listing shows that.
    stored_bytes = (entry.get("summary") or {}).get("total_bytes_processed", snapshot.size)
    return (
        tagged_cluster_ids(entry)[:1] == snapshot.ids[:1]
        and stored_bytes >= snapshot.size
        and stored_numbers(entry) in ((), tuple(read_position(snapshot).numbers))
    )
