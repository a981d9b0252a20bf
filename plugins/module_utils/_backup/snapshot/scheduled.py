# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The subcommand ``snapshot`` of the host tool, which a timer runs: it takes the snapshot of the present period."""

# As a program, it has no AnsibleModule.run_command.
# pylint: disable=ansible-bad-function

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
import typing as t

from ..._machine.files import written_at
from .binaries import Programs, scheduled_programs
from .files import Snapshot, SnapshotError, of_cluster, prune, snapshots
from .metrics import remove_metrics, write_certificate_metrics, write_gauges, write_metrics
from .repository import storing
from .restic import Restic, names_repository
from .stored_note import note_of
from .unprivileged import end_with_parent
from .verification import SHORTEN, Cluster, take

_LATE = "late"  # marks a snapshot that is stored after a newer one
_WATCHED = ("backup.env", "backup.sum")  # next to the configuration; they change with the secrets and the host tool


def main(path: str, taken: str = "", mark: str = "") -> str:
    """Take the snapshot of the present period, if this member is to take it. ``path`` is the configuration.

    Another process stores each snapshot in the repository, and gets its path as ``taken``. The next snapshots do not
    wait for that process.

    Returns what was done.
    """
    with open(path, encoding="utf-8") as stream:
        config = json.load(stream)
    programs = scheduled_programs(path, config)
    if taken:
        snapshot = next((file for file in snapshots(config["directory"]) if file.path == taken), None)
        if snapshot is None:
            return f"{taken} was removed before it could be stored in the repository"
        store(config, programs, snapshot, is_late=mark == _LATE)
        return f"{taken} is stored in the repository"
    write_certificate_metrics(config, os.path.dirname(path))
    snapshot = take_turn(config, programs)
    if snapshot is None:
        return "another member takes this snapshot"
    if names_repository(os.environ):
        _store_all(path, config, programs, snapshot)
    else:
        store(config, programs, snapshot)
    return _text(snapshot)


def _store_all(path: str, config: t.Mapping[str, t.Any], programs: Programs, first: Snapshot) -> None:
    """Store a snapshot and all snapshots that are due meanwhile, because the timer cannot start a unit that is running.

    The newest snapshot is always stored next. If the schedule is changed, no more snapshots are taken, so that the unit
    ends and starts with the new schedule.

    :raises SnapshotError: a snapshot could not be stored.
    """
    files = [path, *(os.path.join(os.path.dirname(path), name) for name in _WATCHED)]
    written = [written_at(file) for file in files]
    waiting, newest = [first], first
    while waiting:
        snapshot = waiting.pop()
        command = again("snapshot", path, snapshot.path, *([] if snapshot is newest else [_LATE]))
        with subprocess.Popen(command, preexec_fn=lambda: end_with_parent(by=signal.SIGINT)) as process:  # noqa: PLW1509
            while not _ends_in_this_period(process, config):
                try:
                    taken = take_turn(config, programs) if written == [written_at(file) for file in files] else None
                except (SnapshotError, OSError) as error:  # the next one may succeed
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


def _ends_in_this_period(process: subprocess.Popen[bytes], config: t.Mapping[str, t.Any]) -> bool:
    """Wait until a process ends or the next period begins. Return whether the process has ended."""
    try:
        process.wait(config["every"] - (time.time() - config["offset"]) % config["every"])
    except subprocess.TimeoutExpired:
        return False
    return True


def again(*words: str) -> list[str]:
    """The command that runs this program with other arguments."""
    return [sys.executable, "-I", "-B", "-X", "utf8", sys.argv[0], *words]


def take_turn(config: t.Mapping[str, t.Any], programs: Programs) -> Snapshot | None:
    """Take the snapshot of the present period; ``None`` if another member does."""
    seen = Cluster(programs)
    # Those from before a restore would grow old until this member has its turn.
    remove_metrics(config, "backup", except_of=seen.ids[0])
    # The timer fires ``offset`` seconds after the beginning of a period, by clocks that may be a little apart.
    if not seen.is_next(round((time.time() - config["offset"]) / config["every"])):
        return None
    return _take(config, programs, seen.voters)


def back_up(config: t.Mapping[str, t.Any], programs: Programs, voters: int) -> str:
    """Take a snapshot, store it, and remove old ones. Returns what was done.

    :raises SnapshotError: it failed.
    """
    snapshot = _take(config, programs, voters)
    store(config, programs, snapshot)
    return _text(snapshot)


def store(config: t.Mapping[str, t.Any], programs: Programs, snapshot: Snapshot, *, is_late: bool = False) -> None:
    """Store a snapshot in the repository, if there is one, and report it: it counts as a backup then.

    A snapshot that ``is_late`` is older than a snapshot that was reported. It is not reported, and prunes nothing.
    """
    cluster, keep = config["cluster"], 0 if is_late else config["keep"]
    if names_repository(os.environ):
        repository = Restic(cluster, os.environ)
        with storing(repository, programs, note_of(config["directory"], cluster, config["config_dir"]), metrics=config):
            unpruned = repository.store(snapshot, keep, _periods(config))
        if unpruned is not None:
            write_gauges(config, "repository_pruning", {"failed": bool(unpruned)}, snapshot.cluster_id)
        if unpruned:
            sys.stderr.write(f"{unpruned}\n")
    if not is_late:
        write_metrics(config, snapshot)


def _take(config: t.Mapping[str, t.Any], programs: Programs, voters: int) -> Snapshot:
    """Take a snapshot, and remove old ones.

    As many as are taken in the time to keep always stay, whatever the clock shows. Members share them.
    """
    least = max(_periods(config) // voters, 1)
    return take_and_prune(programs, config["directory"], config["cluster"], config["keep"], least)[0]


def take_and_prune(
    programs: Programs, directory: str, cluster: str, keep: float, least: int = 1, *, prove: bool = True
) -> tuple[Snapshot, list[str]]:
    """Take a snapshot, and remove old snapshots as ``prune`` does, unless ``keep`` is 0. Also return the removed paths.

    If the disk is full, old snapshots are removed first. Otherwise a shorter ``keep`` would never free any space.

    :raises SnapshotError: the snapshot could not be taken.
    """
    removed: list[str] = []
    try:
        snapshot = take(programs, directory, cluster, prove=prove)
    except SnapshotError as error:
        if keep and error.remedy == SHORTEN:
            previous = next(of_cluster(Cluster.known_ids(programs), snapshots(directory, cluster)), None)
            removed = prune(directory, previous, keep, time.time(), least) if previous else []
        if not removed:
            raise
        snapshot = take(programs, directory, cluster, prove=prove)
    return snapshot, removed + (prune(directory, snapshot, keep, time.time(), least) if keep else [])


def _periods(config: t.Mapping[str, t.Any]) -> int:
    return max(int(config["keep"] // config["every"]), 1)


def _text(snapshot: Snapshot) -> str:
    return f"{snapshot.path}: revision {snapshot.revision}, {snapshot.problem or 'the same content as the cluster'}"
