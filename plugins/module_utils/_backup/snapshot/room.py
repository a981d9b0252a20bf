# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List, measure and delete a host's backups for the rules in ``retention``.

A member checks its space before each snapshot, and in each interval of its WAL archive, or else of its schedule.
"""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import os
import shutil
import sys
import time
import typing as t

from ..._core.backup_config import BackupConfig
from ..._core.backup_space import SnapshotNeeds
from ..._core.identity import Identity, peer_addresses
from ..._core.lineage import Trace
from ..._machine.files import remove_file
from ..._machine.mounts import unmounted_parent
from ..disk_usage import FreedSpace, measure_archive, measure_file
from ..retention import Action, Decision, Occasion, Repository, Situation, count_share, decide, is_from_default_schedule
from ..wal_archive.pieces import Chain, Piece, chains_before_rename, list_chains, read_applied_index, replaced_pieces
from .completion import list_timestamps, read_completions
from .directory import DirectoryBusy, is_safe, lock_backup_directory
from .enforcement import apply_rules
from .files import Snapshot, SnapshotError, delete_snapshot, list_deleted_snapshots, list_local_snapshots
from .reserve import adapt_to_test_restore, is_on_same_file_system, measure_demand
from .restic import Restic
from .restic_program import is_repository_configured
from .stored_note import (
    LastTurn,
    read_clock,
    read_last_turn,
    read_store_outcome,
    schedule_note_path,
    update_clock,
    write_last_turn,
)
from .unprivileged import Ids
from .verification import Cluster

_STALL_SECONDS = 60.0  # a snapshot waits for the repository's answer
_KEEP_REPLACED_SECONDS = 3600.0  # how long a replaced piece stays, because a restore may still be reading it

Upload = t.Callable[[Snapshot], None]


def uses_repository(config: BackupConfig) -> bool:
    """Return whether the schedule uploads. The default schedule must ignore variables from ``/etc/environment``."""
    return not config.is_default and is_repository_configured(os.environ)


def make_room_for_snapshot(config: BackupConfig, owner: Ids | None, seen: Cluster, upload: Upload) -> SnapshotNeeds:
    """Apply the rules before a scheduled snapshot, and return the free space that the snapshot needs.

    :param owner: the user with which the test restore runs.
    """
    hourly_bytes = measure_archive(config, read_clock(config)).hourly_bytes if uses_repository(config) else 0
    turn = LastTurn(seen.ids[0], seen.voters, seen.find_largest_database_bytes(), hourly_bytes)
    with contextlib.suppress(OSError):  # the disk may be full
        write_last_turn(config, turn)
    demand = dataclasses.replace(measure_demand(config, turn), is_only_voter=seen.is_only_voter)
    with lock_backup_directory(config.directory):  # another process would remove the probe
        demand = adapt_to_test_restore(config, demand, owner)
    now, addresses = time.time(), peer_addresses(url for urls in seen.urls.values() for url in urls)
    own = Trace(Identity(seen.ids, addresses, tuple(seen.urls)), tuple(seen.branches), now, now, name=config.cluster)
    situation = _observe(config, Occasion.BEFORE_SNAPSHOT, own, turn)
    apply_rules(dataclasses.replace(situation, demand=demand), _LocalHost(config, upload))
    return demand.snapshot_needs


def make_room_between_turns(config: BackupConfig, upload: Upload) -> None:
    """Apply the rules without asking the member, which may be down because its disk is full."""
    directory = config.directory
    if not os.path.isdir(directory) or unmounted_parent(directory) or not is_safe(directory):
        return
    if config.log_every_seconds:
        _remove_pieces(replaced_pieces(directory, config.cluster, time.time() - _KEEP_REPLACED_SECONDS))
    turn = read_last_turn(config)
    situation = _observe(config, Occasion.BETWEEN_TURNS, Trace(Identity((turn.cluster_id,))), turn)
    situation = dataclasses.replace(situation, demand=measure_demand(config, turn))
    with contextlib.suppress(DirectoryBusy):  # a running backup or restore only takes its space for a while
        apply_rules(situation, _LocalHost(config, upload, waits=False))


def expire_snapshots(
    config: BackupConfig, newest: Snapshot, voter_count: int = 1, *, spares_default: bool = False
) -> list[str]:
    """Apply the rules after a snapshot, and return the paths of the deleted snapshots.

    :param spares_default: whether the snapshots of the default schedule are left to that schedule.
    """
    snapshots, descriptions = list_local_snapshots(config.directory), list_deleted_snapshots(config.directory)
    completions = read_completions(snapshots)
    clock = update_clock(config, list_timestamps(snapshots, completions))
    situation = Situation(config, Occasion.AFTER_SNAPSHOT, clock, newest.trace, snapshots, descriptions)
    decision = decide(dataclasses.replace(situation, voter_count=voter_count, completions=completions))
    if spares_default:
        others = tuple(snapshot for snapshot in decision.snapshots if not is_from_default_schedule(snapshot))
        decision = dataclasses.replace(decision, snapshots=others)
    _delete_files(decision)
    return [snapshot.path for snapshot in decision.snapshots if snapshot not in descriptions]


def count_stored_seconds(config: BackupConfig, newest: Snapshot) -> float:
    """Return how far before a snapshot the repository keeps entries: the retention, or more after a clock jump."""
    return max(config.keep_seconds, newest.time - read_clock(config).find_time_before(config.keep_seconds))


def _observe(config: BackupConfig, occasion: Occasion, own: Trace, turn: LastTurn) -> Situation:
    """List the directory of a schedule. Only a schedule with a WAL archive ever deletes pieces."""
    directory = config.directory
    snapshots = list_local_snapshots(directory)
    completions = read_completions(snapshots)
    chains: tuple[Chain, ...] = ()
    if config.log_every_seconds:
        chains = list_chains(directory, config.cluster)
        chains += chains_before_rename(directory, config.cluster, {chain.cluster_id for chain in chains})
    latest_starts = {
        chain.cluster_id: chain.pieces[0].until for chain in sorted(chains, key=lambda chain: chain.pieces[0].until)
    }
    return Situation(
        config,
        occasion,
        update_clock(config, list_timestamps(snapshots, completions)),
        own,
        snapshots,
        list_deleted_snapshots(directory),
        chains,
        {
            each.path: read_applied_index(each.path)
            for each in snapshots
            if each.time < latest_starts.get(each.cluster_id, 0)
        },
        turn.voter_count,
        free_bytes=shutil.disk_usage(directory).free,
        repository=_describe_repository(config),
        completions=completions,
    )


def _describe_repository(config: BackupConfig) -> Repository | None:
    """Return what is known about the repository without asking it."""
    if uses_repository(config):
        with contextlib.suppress(SnapshotError):  # the upload reports a location that cannot be read
            location = Restic(config.cluster, os.environ).place
            return Repository(may_free_space=is_on_same_file_system(config.directory, location))
    return None


class _LocalHost:
    """The real ``enforcement.Host``. It only logs the failures of the repository, so that a snapshot is still tried."""

    def __init__(self, config: BackupConfig, upload: Upload, *, waits: bool = True) -> None:
        self._config, self._upload, self._waits = config, upload, waits
        self._entries: list[dict[str, t.Any]] = []

    @functools.cached_property
    def _restic(self) -> Restic:
        return Restic(self._config.cluster, os.environ, silence=_STALL_SECONDS)

    def lock(self) -> t.ContextManager[None]:
        return lock_backup_directory(self._config.directory, waits=self._waits)

    def measure_free_bytes(self) -> int:
        return shutil.disk_usage(self._config.directory).free

    def measure_files(self, paths: t.Iterable[str]) -> dict[str, int]:
        return {path: measure_file(path) for path in paths}

    def delete(self, decision: Decision) -> bool:
        if not decision.is_short:
            _delete_files(decision)
            return True
        files: tuple[Snapshot | Piece, ...] = (*decision.snapshots, *decision.pieces)
        expected_bytes = sum(measure_file(file.path) for file in files)
        freed = FreedSpace(self._config.directory)
        _delete_files(decision)
        reason = "the repository holds it" if decision.action is Action.DELETE_HELD else "it has expired"
        for snapshot in decision.snapshots if decision.action is not Action.EXPIRE else ():
            _log(f"{snapshot.path} is deleted to make room, because {reason}.")
        if decision.pieces and decision.action is not Action.EXPIRE:
            _log("The expired part of the WAL archive is deleted to make room.")
        has_freed = freed.wait(expected_bytes)
        if not has_freed and decision.action is Action.DELETE_HELD:
            _log("The deletion has freed no space, so no further snapshot is deleted before its time.")
        return has_freed

    def list_stored(self, snapshots: t.Sequence[Snapshot]) -> frozenset[str] | None:
        try:
            self._list_entries()
        except SnapshotError as error:
            if not read_store_outcome(schedule_note_path(self._config)).time:
                return frozenset()  # the first upload creates a new repository
            _log(f"No snapshot is deleted before its time, because the repository is not listed: {error}")
            return None
        names = {os.path.basename(path) for entry in self._entries for path in entry["paths"]}
        return frozenset(snapshot.path for snapshot in snapshots if os.path.basename(snapshot.path) in names)

    def is_held(self, snapshot: Snapshot) -> bool:
        return any(self._restic.holds(entry, snapshot) for entry in self._entries)

    def upload(self, snapshot: Snapshot) -> bool:
        try:
            self._upload(snapshot)
            self._list_entries()
        except (SnapshotError, OSError) as error:
            _log(f"{snapshot.path} stays, because it cannot be stored in the repository: {error}")
            return False
        _log(f"{snapshot.path} is stored in the repository, because its room is needed.")
        return True

    def prune_repository(self, situation: Situation) -> None:
        newest = next((each for each in situation.snapshots if each.cluster_id == situation.own.cluster_id), None)
        if newest is not None:
            prune_repository(self._config, self._restic, dataclasses.replace(newest, time=situation.clock.now))

    def _list_entries(self) -> None:
        listing = self._restic.list_entries()
        if listing.unread:
            raise SnapshotError(f"{listing.unread}.")
        self._entries = listing.snapshots


def prune_repository(config: BackupConfig, repository: Restic, newest: Snapshot) -> None:
    """Remove the expired snapshots from a repository whose room is needed, even if pruning is not due."""
    try:
        repository.prune_snapshots(newest, count_stored_seconds(config, newest), count_share(config), is_urgent=True)
    except SnapshotError as error:
        _log(f"Old snapshots stay in the repository: {error}")


def _delete_files(decision: Decision) -> None:
    """Delete the files of a decision. Another process may have deleted them already."""
    for snapshot in decision.snapshots:
        delete_snapshot(snapshot)
    _remove_pieces(decision.pieces)


def _remove_pieces(pieces: t.Iterable[Piece]) -> None:
    """Delete the files of these pieces, and their directories if those become empty."""
    for piece in pieces:
        hour = os.path.dirname(piece.path)
        remove_file(piece.path)
        for directory in (hour, os.path.dirname(hour)):
            with contextlib.suppress(OSError):  # the directory is not empty
                os.rmdir(directory)


def _log(text: str) -> None:
    sys.stderr.write(f"{text}\n")
