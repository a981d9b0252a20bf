# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implement the host tool's subcommand ``snapshot``, which a timer runs to take the current period's snapshot."""

# The host tool has no AnsibleModule.run_command.
# pylint: disable=ansible-bad-function

from __future__ import annotations

import contextlib
import functools
import os
import signal
import subprocess
import sys
import time

from ..._core.backup_config import BackupConfig
from ..._core.backup_schedule import LOGIN_PASSWORD, LOGIN_USER
from ..._machine.files import modification_time, read_text, remove_file, write_atomically
from ..retention import DEFAULT_SUFFIX, count_share, is_from_default_schedule
from .binaries import Binaries, instance_binaries
from .directory import make_directory, require_mounted, service_user_name
from .files import Snapshot, SnapshotError, list_local_snapshots, safe_file_name
from .metrics import remove_metrics, write_certificate_metrics, write_gauges, write_metrics
from .repository import record_stored_snapshot, verify_and_record_store
from .reserve import require_room_for_upload
from .restic import Restic
from .room import (
    count_stored_seconds,
    expire_snapshots,
    make_room_between_turns,
    make_room_for_snapshot,
    prune_repository,
    uses_repository,
)
from .stored_note import schedule_note_path
from .unprivileged import set_user_and_parent_death_signal
from .verification import Cluster, take_verified_snapshot

_SLOW_BACKUP_BYTES_PER_SECOND = 32 << 20  # half the speed of a verified snapshot in the benchmark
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
    if not taken:
        tidy_directory(config)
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
    if uses_repository(config):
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
    period = round((time.time() - config.offset_seconds) / config.every_seconds)
    attempt_path = _first_attempt_path(config, seen)
    if _lacks_first_snapshot(config, seen) and not os.path.exists(attempt_path):
        # All voters start at once, and must not all load their disks at the same time.
        time.sleep(seen.turn_position() * seen.size / _SLOW_BACKUP_BYTES_PER_SECOND)
        _prepare_directory(config, programs)
        with contextlib.suppress(OSError):  # on a full disk, the attempt must still make room
            write_atomically(attempt_path, "", 0o600)
    elif not seen.is_own_turn(period):
        return None
    try:
        snapshot = take_with_retention(config, programs, seen)
    except KeyboardInterrupt:  # systemd has stopped the unit, as for a reboot, so the snapshot has not failed
        remove_file(attempt_path)
        raise
    remove_file(attempt_path)
    return snapshot


def _first_attempt_path(config: BackupConfig, seen: Cluster) -> str:
    """Return the file that marks a voter's first snapshot as attempted, but not taken.

    Such a voter waits for its turns. Voters are alike, so all voters would otherwise repeat the failure together.
    """
    return os.path.join(config.directory, f".{seen.ids[0]}-{safe_file_name(seen.member)}.attempted")


def _prepare_directory(config: BackupConfig, programs: Binaries) -> None:
    require_mounted(config.directory)
    make_directory(config.directory, service_user_name(programs.owner))


def _lacks_first_snapshot(config: BackupConfig, seen: Cluster) -> bool:
    """Return whether a voter has no snapshot of the default schedule yet. Its first turn may be days away."""
    return (
        config.is_default
        and seen.is_voter
        and not any(
            is_from_default_schedule(snapshot) and (snapshot.cluster_id, snapshot.member) == (seen.ids[0], seen.member)
            for snapshot in list_local_snapshots(config.directory)
        )
    )


def back_up(config: BackupConfig, programs: Binaries, seen: Cluster) -> str:
    """Take a snapshot, prune old snapshots, ``store`` the new snapshot with its metrics, and return a message.

    :raises SnapshotError: the snapshot could not be taken or stored.
    """
    snapshot = take_with_retention(config, programs, seen)
    store(config, programs, snapshot)
    return _describe_snapshot(snapshot)


def store(config: BackupConfig, programs: Binaries, snapshot: Snapshot, *, is_late: bool = False) -> None:
    """Store a snapshot in the restic repository if there is one, and then report it in the metrics as a backup.

    The repository is configured by this process's environment.

    :param is_late: whether a newer snapshot was already reported. If so, pruning and the backup metrics are skipped.
    :raises SnapshotError: the snapshot could not be stored.
    """
    if uses_repository(config):
        repository, note = Restic(config.cluster, os.environ), schedule_note_path(config)
        with verify_and_record_store(repository, programs, note, metrics=config):
            _require_room_after_pruning(config, repository, snapshot)
            keep_seconds = 0 if is_late else count_stored_seconds(config, snapshot)
            unpruned = repository.store(snapshot, keep_seconds, count_share(config))
        if not is_late:
            record_stored_snapshot(repository, note, snapshot)
        if unpruned is not None:
            write_gauges(config, "repository_pruning", {"failed": bool(unpruned)}, snapshot.cluster_id)
        if unpruned:
            sys.stderr.write(f"{unpruned}\n")
    if not is_late:
        write_metrics(config, snapshot)


def take_with_retention(config: BackupConfig, programs: Binaries, seen: Cluster) -> Snapshot:
    """Take a snapshot, and apply the rules of retention before and after that."""
    _prepare_directory(config, programs)
    needs = make_room_for_snapshot(config, programs.owner, seen, functools.partial(_store_late, config))
    suffix = DEFAULT_SUFFIX if config.is_default else ""
    snapshot = take_verified_snapshot(
        programs, config.directory, config.cluster, room=lambda _seen: needs, name_suffix=suffix
    )
    expire_snapshots(config, snapshot, seen.voters)
    return snapshot


def tidy_directory(config: BackupConfig) -> None:
    """Apply the rules of retention between two turns."""
    make_room_between_turns(config, functools.partial(_store_late, config))


def _store_late(config: BackupConfig, snapshot: Snapshot) -> None:
    store(config, scheduled_binaries(config), snapshot, is_late=True)


def _require_room_after_pruning(config: BackupConfig, repository: Restic, snapshot: Snapshot) -> None:
    """Verify that an upload has room. Usually only an upload prunes, so a full repository is pruned first."""
    try:
        require_room_for_upload(config, repository.place, snapshot.size)
    except SnapshotError:
        prune_repository(config, repository, snapshot)
        require_room_for_upload(config, repository.place, snapshot.size)


def _describe_snapshot(snapshot: Snapshot) -> str:
    """Return a journal line such as ``PATH: revision 42, RESULT``, with the result of the snapshot's verification."""
    return f"{snapshot.path}: revision {snapshot.revision}, {snapshot.problem or 'verified'}"
