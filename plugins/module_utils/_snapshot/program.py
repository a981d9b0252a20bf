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

from .files import Snapshot, SnapshotError, prune, snapshots
from .metrics import remove_metrics, write_certificate_metrics, write_gauges, write_metrics
from .programs import Programs, scheduled_programs
from .proof import Cluster, take
from .repository import storing
from .restic import Restic, names_repository
from .stored_note import note_of
from .unprivileged import end_with_parent


def main(path: str, taken: str = "") -> str:
    """Take the snapshot of the present period, if this member is to take it. ``path`` is the configuration.

    Another process stores it in the repository, which gets ``taken``: the next snapshots do not wait for that.

    Returns what was done.
    """
    with open(path, encoding="utf-8") as stream:
        config = json.load(stream)
    programs = scheduled_programs(path, config)
    if taken:
        store(config, programs, next(file for file in snapshots(config["directory"]) if file.path == taken))
        return f"{taken} is stored in the repository"
    write_certificate_metrics(config, os.path.dirname(path))
    snapshot = take_turn(config, programs)
    if snapshot is None:
        return "another member takes this snapshot"
    if names_repository(os.environ):
        command = again("snapshot", path, snapshot.path)
        with subprocess.Popen(command, preexec_fn=lambda: end_with_parent(by=signal.SIGINT)) as process:  # noqa: PLW1509
            while process.poll() is None:
                try:
                    process.wait(config["every"] - (time.time() - config["offset"]) % config["every"])
                except subprocess.TimeoutExpired:
                    try:
                        take_turn(config, programs)
                    except (SnapshotError, OSError) as error:  # the next one may succeed
                        sys.stderr.write(f"{error}\n")
        if process.returncode:
            raise SnapshotError(f"{snapshot.path} is not stored in the repository.")
    else:
        store(config, programs, snapshot)
    return _text(snapshot)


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


def store(config: t.Mapping[str, t.Any], programs: Programs, snapshot: Snapshot) -> None:
    """Store a snapshot in the repository, if there is one, and report it: it counts as a backup then."""
    cluster, keep = config["cluster"], config["keep"]
    if names_repository(os.environ):
        repository = Restic(cluster, os.environ)
        with storing(repository, programs, note_of(config["directory"], cluster, config["config_dir"]), metrics=config):
            unpruned = repository.store(snapshot, keep, _periods(config))
        if unpruned is not None:
            write_gauges(config, "repository_pruning", {"failed": bool(unpruned)}, snapshot.cluster_id)
        if unpruned:
            sys.stderr.write(f"{unpruned}\n")
    write_metrics(config, snapshot)


def _take(config: t.Mapping[str, t.Any], programs: Programs, voters: int) -> Snapshot:
    """Take a snapshot, and remove old ones.

    As many as are taken in the time to keep always stay, whatever the clock shows. Members share them.
    """
    directory, cluster = config["directory"], config["cluster"]
    snapshot = take(programs, directory, cluster)
    prune(directory, snapshot, config["keep"], time.time(), max(_periods(config) // voters, 1))
    return snapshot


def _periods(config: t.Mapping[str, t.Any]) -> int:
    return max(int(config["keep"] // config["every"]), 1)


def _text(snapshot: Snapshot) -> str:
    return f"{snapshot.path}: revision {snapshot.revision}, {snapshot.problem or 'the same content as the cluster'}"
