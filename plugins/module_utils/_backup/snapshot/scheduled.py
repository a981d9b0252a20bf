# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implement the host tool's subcommand ``snapshot``, which a timer runs to take the current period's snapshot."""

# The host tool has no AnsibleModule.run_command.
# pylint: disable=ansible-bad-function

from __future__ import annotations

import functools
import os
import signal
import subprocess
import sys
import time

from ..._core.backup_config import BackupConfig
from ..._core.backup_schedule import LOGIN_PASSWORD, LOGIN_USER
from ..._machine.files import modification_time, read_text
from .binaries import Binaries, instance_binaries
from .files import Snapshot, SnapshotError, list_local_snapshots, prune
from .metrics import remove_metrics, write_certificate_metrics, write_gauges, write_metrics
from .repository import record_stored_snapshot, verify_and_record_store
from .reserve import require_room_for_upload
from .restic import Restic
from .restic_program import is_repository_configured
from .room import CLOCK_REMEDY, make_room
from .stored_note import note_path
from .unprivileged import set_user_and_parent_death_signal
from .verification import NO_SPACE_REMEDY, Cluster, MakeRoom, take_verified_snapshot

_LATE = "late"  # marks a snapshot that is stored after a newer snapshot
_WATCHED_FILES = (
    "backup.env",
    "backup.sum",
)  # next to the configuration; they change with the secrets and the host tool


def main(path: str, taken: str = "", mark: str = "") -> str:
    """Take and store the current period's snapshot if it is this member's turn, and return a message for the journal.

    With a repository, a child process uploads each snapshot, so that later snapshots do not wait for the upload. The
    child calls this function with the snapshot's path in ``taken``, and then only stores that snapshot.

    :param path: the path of ``backup.json``.
    :param mark: ``late`` if a newer snapshot than ``taken`` is already stored.
    """
    config = load_config(path)
    programs = scheduled_binaries(config)
    if taken:
        snapshot = next((file for file in list_local_snapshots(config.directory) if file.path == taken), None)
        if snapshot is None:
            return f"{taken} was removed before it could be stored in the repository"
        store(config, programs, snapshot, is_late=mark == _LATE)
        return f"{taken} is stored in the repository"
    write_certificate_metrics(config, os.path.dirname(path))
    snapshot = take_snapshot_if_own_turn(config, programs)
    if snapshot is None:
        return "another member takes this snapshot"
    if is_repository_configured(os.environ):
        _upload_and_keep_schedule(path, config, programs, snapshot)
    else:
        store(config, programs, snapshot)
    return _describe_snapshot(snapshot)


def load_config(path: str) -> BackupConfig:
    """Read the ``backup.json`` that the units name.

    :raises SnapshotError: the file is missing or damaged.
    """
    config = BackupConfig.parse(read_text(path), os.path.dirname(path))
    if not config.is_complete:
        raise SnapshotError(f"{path} is missing or damaged.", remedy="Install the backup schedule again.")
    return config


def scheduled_binaries(config: BackupConfig) -> Binaries:
    """Return the binaries of the schedule's server. The user and password come from this process's environment."""
    if config.server is None:
        return instance_binaries(config.config_dir)
    login = {name: os.environ[name] for name in (LOGIN_USER, LOGIN_PASSWORD) if name in os.environ}
    return Binaries(config.server.programs, {**config.server.connection, **login}, config.server.data_dir)


def _upload_and_keep_schedule(path: str, config: BackupConfig, programs: Binaries, first: Snapshot) -> None:
    """Upload a snapshot to the repository, and take and upload the snapshots that become due in the meantime.

    The timer cannot take those snapshots, because it cannot start a unit that is still running.

    Once ``backup.json`` at ``path`` or one of ``_WATCHED_FILES`` is modified, no more snapshots are taken, so that the
    unit ends and starts again with the new schedule.
    """
    files = [path, *(os.path.join(os.path.dirname(path), name) for name in _WATCHED_FILES)]
    written = [modification_time(file) for file in files]
    waiting, newest = [first], first
    while waiting:
        snapshot = waiting.pop()
        command = host_tool_command("snapshot", path, snapshot.path, *([] if snapshot is newest else [_LATE]))
        with subprocess.Popen(
            command,
            preexec_fn=lambda: set_user_and_parent_death_signal(by=signal.SIGINT),  # noqa: PLW1509
        ) as process:
            while not _wait_for_exit_in_period(process, config):
                try:
                    taken = (
                        take_snapshot_if_own_turn(config, programs)
                        if written == [modification_time(file) for file in files]
                        else None
                    )
                except (SnapshotError, OSError) as error:  # the next snapshot may succeed
                    sys.stderr.write(f"{error}\n")
                else:
                    if taken is not None:
                        waiting.append(taken)
                        newest = taken
        if process.returncode:
            others = f" Neither are {', '.join(each.path for each in waiting)}." if waiting else ""
            raise SnapshotError(f"{snapshot.path} is not stored in the repository.{others}")
        if len(waiting) > 1:
            sys.stderr.write(f"{len(waiting)} snapshots wait for the repository: uploads take longer than a period.\n")


def _wait_for_exit_in_period(process: subprocess.Popen[bytes], config: BackupConfig) -> bool:
    """Wait until a process ends or the next period begins. Return whether the process has ended."""
    try:
        process.wait(config.every_seconds - (time.time() - config.offset_seconds) % config.every_seconds)
    except subprocess.TimeoutExpired:
        return False
    return True


def host_tool_command(*words: str) -> list[str]:
    """Return the command that runs the current script, the host tool, in an isolated Python with these arguments."""
    return [sys.executable, "-I", "-B", "-X", "utf8", sys.argv[0], *words]


def take_snapshot_if_own_turn(config: BackupConfig, programs: Binaries) -> Snapshot | None:
    """Take the current period's snapshot and prune old snapshots. Return ``None`` if it is another member's turn.

    The snapshot is not stored in the repository or reported yet.

    :raises SnapshotError: the member does not answer or has no quorum, or the snapshot could not be taken.
    """
    seen = Cluster(programs)
    # Metrics with a cluster ID from before a restore would look overdue until it is this member's turn.
    remove_metrics(config, "backup", except_of=seen.ids[0])
    # The timer fires ``offset`` seconds after the start of a period. Rounding allows for clocks that differ a little.
    if not seen.is_own_turn(round((time.time() - config.offset_seconds) / config.every_seconds)):
        return None
    return take_with_retention(config, programs, seen.voters)


def back_up(config: BackupConfig, programs: Binaries, voters: int) -> str:
    """Take a snapshot, prune old snapshots, ``store`` the new snapshot with its metrics, and return a message.

    :param voters: the number of voters, which share the snapshots that must be kept whatever their age.
    :raises SnapshotError: the snapshot could not be taken or stored.
    """
    snapshot = take_with_retention(config, programs, voters)
    store(config, programs, snapshot)
    return _describe_snapshot(snapshot)


def store(config: BackupConfig, programs: Binaries, snapshot: Snapshot, *, is_late: bool = False) -> None:
    """Store a snapshot in the restic repository if there is one, and then report it in the metrics as a backup.

    The repository is configured by this process's environment.

    :param is_late: whether a newer snapshot was already reported. If so, pruning and the backup metrics are skipped.
    :raises SnapshotError: the snapshot could not be stored.
    """
    cluster, keep = config.cluster, 0 if is_late else config.keep_seconds
    if is_repository_configured(os.environ):
        repository = Restic(cluster, os.environ)
        note = note_path(config.directory, cluster, config.config_dir)
        with verify_and_record_store(repository, programs, note, metrics=config):
            require_room_for_upload(config, repository.place, snapshot.size)
            unpruned = repository.store(snapshot, keep, _retained_periods(config))
        if not is_late:
            record_stored_snapshot(repository, note, snapshot)
        if unpruned is not None:
            write_gauges(config, "repository_pruning", {"failed": bool(unpruned)}, snapshot.cluster_id)
        if unpruned:
            sys.stderr.write(f"{unpruned}\n")
    if not is_late:
        write_metrics(config, snapshot)


def take_with_retention(config: BackupConfig, programs: Binaries, voters: int) -> Snapshot:
    """Take a snapshot, and prune old snapshots by the schedule's retention.

    Whatever the clock shows, this member keeps at least its share, among ``voters`` members, of the snapshots that are
    due within the retention time, unless the new snapshot needs their room.
    """
    least = max(_retained_periods(config) // voters, 1)
    room = functools.partial(make_room, config, programs.owner)
    return take_and_prune(programs, config.directory, config.cluster, config.keep_seconds, least, room=room)[0]


def take_and_prune(
    programs: Binaries,
    directory: str,
    cluster: str,
    keep: float,
    least: int = 1,
    *,
    prove: bool = True,
    room: MakeRoom | None = None,
) -> tuple[Snapshot, list[str]]:
    """Take a snapshot, and ``prune`` old snapshots unless ``keep`` is 0. Return the snapshot and the removed paths.

    If the snapshot fails for lack of space, old snapshots are pruned before a second attempt. Otherwise a shorter
    ``keep`` would never free any space.

    :param keep: the retention time in seconds.
    :param least: how many snapshots are kept whatever their age.
    :param prove: whether to verify the snapshot against the members.
    :param room: see ``take_verified_snapshot``.
    :raises SnapshotError: the snapshot could not be taken.
    """
    removed: list[str] = []
    take = functools.partial(take_verified_snapshot, programs, directory, cluster, prove=prove, room=room)
    try:
        snapshot = take()
    except SnapshotError as error:
        if keep and error.remedy in (NO_SPACE_REMEDY, CLOCK_REMEDY):
            own_id = Cluster.known_ids(programs)[:1]
            previous = next((each for each in list_local_snapshots(directory, cluster) if each.ids[:1] == own_id), None)
            removed = prune(directory, previous, keep, time.time(), least) if previous else []
        if not removed:
            raise
        snapshot = take()
    return snapshot, removed + (prune(directory, snapshot, keep, time.time(), least) if keep else [])


def _retained_periods(config: BackupConfig) -> int:
    """Return how many snapshot periods fit into the retention time, at least 1."""
    return max(int(config.keep_seconds // config.every_seconds), 1)


def _describe_snapshot(snapshot: Snapshot) -> str:
    """Return a journal line such as ``PATH: revision 42, RESULT``, with the result of the snapshot's verification."""
    return f"{snapshot.path}: revision {snapshot.revision}, {snapshot.problem or 'the same content as the cluster'}"
