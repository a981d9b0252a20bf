# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe an installed backup schedule, and what the desired schedule would do to the backup directory."""

from __future__ import annotations

import contextlib
import dataclasses
import time
import typing as t

from .._backup.clock import Clock, Reading
from .._backup.installed_schedule import InstalledSchedule
from .._backup.retention import Occasion, Situation, list_expired
from .._backup.snapshot.completion import read_completions
from .._backup.snapshot.directory import verify_directory
from .._backup.snapshot.files import list_local_snapshots
from .._core.backup_config import BackupConfig
from .._core.backup_schedule import DIRECTORY_OWNER, ObservedSchedule
from .._core.errors import Refused
from .._machine.unresponsive import Unresponsive, read_in_child


class DesiredSchedule(t.NamedTuple):
    """What an observation knows about the desired schedule.

    :ivar digests: the result of ``compute_digests`` for the desired files.
    :ivar directory: the backup directory, or an empty string if it cannot be read.
    :ivar owner: the system user of the server.
    """

    digests: t.Mapping[str, str]
    keep_seconds: int
    directory: str
    owner: str


def compare_schedule(schedule: InstalledSchedule, desired: DesiredSchedule, cluster_id: str) -> ObservedSchedule:
    """Return the installed schedule with its differences from the desired schedule.

    :param cluster_id: the ID of the cluster whose snapshots are counted if the retention becomes shorter.
    """
    installed = schedule.describe()
    differences = schedule.compare(desired.digests)
    is_shorter = 0 < desired.keep_seconds < installed.keep

    def inspect_directory() -> tuple[bool, int | None]:
        """Return whether the directory must be given to root, and how many snapshots expire if that is of interest."""
        expiring = None
        if is_shorter and cluster_id:
            expiring = _count_expiring_snapshots(desired, cluster_id)
        with contextlib.suppress(Refused):  # the module backup_schedule and each backup report this
            return verify_directory(desired.directory, desired.owner), expiring
        return False, expiring

    has_wrong_owner, expiring = False, None
    if desired.directory:
        with contextlib.suppress(Unresponsive):
            has_wrong_owner, expiring = read_in_child(desired.directory, inspect_directory)
    differences += (DIRECTORY_OWNER,) if has_wrong_owner else ()
    return dataclasses.replace(installed, differences=differences, expiring=expiring)


def _count_expiring_snapshots(desired: DesiredSchedule, cluster_id: str) -> int:
    """Return how many of a cluster's snapshots are older than the desired retention."""
    snapshots = list_local_snapshots(desired.directory)
    newest = next((snapshot for snapshot in snapshots if snapshot.cluster_id == cluster_id), None)
    if newest is None:
        return 0
    config, clock = BackupConfig(newest.cluster, keep_seconds=desired.keep_seconds), Clock.begin(Reading(time.time()))
    situation = Situation(config, Occasion.AFTER_SNAPSHOT, clock, newest.trace, snapshots)
    return len(list_expired(dataclasses.replace(situation, completions=read_completions(snapshots))))
