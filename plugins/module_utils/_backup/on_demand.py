# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Take a backup on request or for a version change, as opposed to the scheduled backups."""

from __future__ import annotations

import dataclasses
import functools
import os
import tempfile
import typing as t

from .._core.backup_config import BackupConfig
from .._core.backup_space import SnapshotNeeds
from .._core.unrequested_snapshots import Origin
from .fetch import copy_for_fetch
from .point_in_time import plan_replay, write_snapshot_from_archive
from .retention import count_share, select_earlier_attempts, select_replaced_attempts
from .schedule import write_snapshot_metrics
from .snapshot.binaries import Binaries
from .snapshot.completion import read_completions, remove_completion
from .snapshot.directory import lock_backup_directory, require_mounted, service_user_name, verify_directory
from .snapshot.files import (
    PARTIAL,
    BackupDiskFull,
    Snapshot,
    SnapshotError,
    delete_snapshot,
    list_local_snapshots,
    move_snapshot_into,
    safe_file_name,
)
from .snapshot.memory import require_server_memory
from .snapshot.repository import record_stored_snapshot, verify_and_record_store
from .snapshot.reserve import measure_single_demand
from .snapshot.restic import Restic
from .snapshot.room import count_stored_seconds, expire_snapshots
from .snapshot.stored_note import note_path
from .snapshot.verification import Cluster, take_verified_snapshot
from .wal_archive.pieces import format_timestamp


@dataclasses.dataclass(frozen=True)
class BackupRequest:
    """The options of the module ``snapshot``, which documents them. With a ``keep_seconds`` of 0, nothing is pruned.

    :ivar origin: the step of a version change for which the role takes the snapshot.
    :ivar schedule_every_seconds: the interval of the inventory's schedule, whose share of snapshots stays at any age.
    :ivar has_default_schedule: whether the default schedule is installed, which expires its snapshots by itself.
    """

    path: str
    cluster: str
    config_dir: str = ""
    moment: str = ""
    keep_seconds: int = 0
    prove: bool = True
    restic: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict, repr=False)
    new_repository: bool = False
    fetch: str = ""
    origin: Origin = dataclasses.field(default_factory=Origin)
    schedule_every_seconds: int = 0
    has_default_schedule: bool = False

    @property
    def config(self) -> BackupConfig:
        """The request as a schedule, for the rules of retention."""
        return BackupConfig(
            self.cluster,
            config_dir=self.config_dir,
            directory=self.path,
            every_seconds=self.schedule_every_seconds,
            keep_seconds=self.keep_seconds,
        )


def build_point_in_time_snapshot(programs: Binaries, directory: str, cluster: str, moment: float) -> Snapshot:
    """Build a snapshot of the time ``moment`` from the WAL archive, store it in ``directory``, and return it.

    :param directory: the backup directory, which also contains the WAL archive. It is locked during the call.
    :param moment: the point in time, in seconds since the epoch.
    :raises SnapshotError: the point in time cannot be restored.
    """
    name = f"{safe_file_name(cluster)}-{format_timestamp(moment)}-moment.db"
    service_user = service_user_name(programs.owner)
    with lock_backup_directory(directory, service_user), tempfile.TemporaryDirectory(
        prefix=PARTIAL, dir=directory
    ) as temporary:
        file = os.path.join(temporary, name)
        ids = Cluster.known_ids(programs)
        snapshot = write_snapshot_from_archive(
            programs, directory, cluster, file, moment, lambda: Cluster(programs), ids, budgeted=True
        )
        return move_snapshot_into(snapshot, directory)


def take_backup(request: BackupRequest, programs: Binaries, warn: t.Callable[[str], None]) -> dict[str, t.Any]:
    """Take a snapshot or build it from the WAL archive, store and prune backups, and return the module's result.

    If restic fails, the result is marked as failed, but the snapshot is still copied for the controller.
    """
    if request.moment:
        snapshot = build_point_in_time_snapshot(programs, request.path, request.cluster, float(request.moment))
        removed = _expire(request, snapshot)
    elif request.origin.kind:
        snapshot, removed = take_for_version_change(request, programs)
    else:
        snapshot, removed = take_and_prune(request, programs)
    problem = _store_in_repository(request, programs, snapshot, warn) if request.restic else ""
    if request.config_dir and not request.moment and not problem:
        try:
            write_snapshot_metrics(snapshot, request.config_dir)
        except OSError as error:
            warn(f"The metrics of the snapshot cannot be written: {error}.")
    copied = copy_for_fetch([snapshot.path, f"{snapshot.path}.json"], request.fetch) if request.fetch else []
    result = {"changed": True, "snapshot": dataclasses.asdict(snapshot), "removed": removed, "copied": copied}
    if problem:
        return {**result, "failed": True, "msg": f"The snapshot was not stored in the repository. {problem}"}
    return result


def take_and_prune(request: BackupRequest, programs: Binaries) -> tuple[Snapshot, list[str]]:
    """Take a snapshot, and delete expired snapshots. Return the snapshot and the deleted paths.

    If the snapshot fails for lack of space, snapshots expire before a second attempt. Otherwise a shorter retention
    would never free any space.

    :raises SnapshotError: the snapshot could not be taken.
    """
    removed: list[str] = []
    take = functools.partial(take_verified_snapshot, programs, request.path, request.cluster, prove=request.prove)
    try:
        snapshot = take()
    except BackupDiskFull:
        if request.keep_seconds:
            own_id, present = Cluster.known_ids(programs)[:1], list_local_snapshots(request.path, request.cluster)
            previous = next((each for each in present if each.ids[:1] == own_id), None)
            removed = _expire(request, previous) if previous else []
        if not removed:
            raise
        snapshot = take()
    return snapshot, removed + _expire(request, snapshot)


def take_for_version_change(request: BackupRequest, programs: Binaries) -> tuple[Snapshot, list[str]]:
    """Take a snapshot, and delete the snapshots of earlier attempts. Return the snapshot and the deleted paths.

    :raises SnapshotError: the snapshot could not be taken, or would use the space that must stay free for etcd.
    """

    def measure_needs(seen: Cluster) -> SnapshotNeeds:
        demand = measure_single_demand(request.config, programs.owner, seen.size)
        return dataclasses.replace(demand, is_only_voter=seen.is_only_voter).snapshot_needs

    earlier = list_local_snapshots(request.path)  # listed first, so that two runs never replace each other's snapshot
    snapshot = take_verified_snapshot(
        programs, request.path, request.cluster, room=measure_needs, name_suffix=request.origin.suffix
    )
    with lock_backup_directory(request.path):
        attempts = select_earlier_attempts(snapshot, earlier, read_completions(earlier))
        replaced = select_replaced_attempts(snapshot, attempts)
        for attempt in attempts:
            if attempt in replaced:
                delete_snapshot(attempt)
            else:
                remove_completion(attempt)  # the change was reverted, and is now unfinished again
    return snapshot, [attempt.path for attempt in replaced]


def _expire(request: BackupRequest, newest: Snapshot) -> list[str]:
    if not request.keep_seconds:
        return []
    return expire_snapshots(request.config, newest, spares_default=request.has_default_schedule)


def _store_in_repository(
    request: BackupRequest, programs: Binaries, snapshot: Snapshot, warn: t.Callable[[str], None]
) -> str:
    """Store the snapshot in the restic repository, and return why that has failed, or an empty string."""
    repository = Restic(request.cluster, request.restic)
    try:
        note = note_path(request.path, request.cluster, request.config_dir)
        with verify_and_record_store(repository, programs, note, new=request.new_repository):
            keep_seconds = request.keep_seconds and count_stored_seconds(request.config, snapshot)
            unpruned = repository.store(snapshot, keep_seconds, count_share(request.config))
    except SnapshotError as error:
        return str(error)
    if not request.moment:
        record_stored_snapshot(repository, note, snapshot)
    if unpruned:
        warn(unpruned)
    return ""


def verify_backup_is_possible(request: BackupRequest, programs: Binaries) -> None:
    """Check the backup directory, the cluster ID, and that the point in time can be restored. Change nothing."""
    if not request.moment:
        require_mounted(request.path)
    verify_directory(request.path, service_user_name(programs.owner))
    if request.moment:
        replay = plan_replay(request.path, request.cluster, float(request.moment), Cluster.known_ids(programs))
        require_server_memory(replay.base.path)
    elif programs.expected_cluster_id:
        Cluster.known_ids(programs)  # raises OtherCluster
