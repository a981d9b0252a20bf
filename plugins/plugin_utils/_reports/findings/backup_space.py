# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Forecast whether a backup schedule fits on the members' disks, from the present sizes. This module does no I/O.

The forecast counts the backups that the rules in ``module_utils._backup.retention`` do not let a host delete.
"""

from __future__ import annotations

import dataclasses
import math
import typing as t

from ....module_utils._core.backup_schedule import BackupUsage, KeptSnapshot
from ....module_utils._core.backup_space import Demand, count_margin_bytes
from ....module_utils._core.duration import DAY_SECONDS, HOUR_SECONDS, format_duration
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import ObservedHost, format_size
from ....module_utils._core.storage import count_needed_bytes, count_wal_growth_bytes, count_wal_surplus_bytes
from ..._planner.finding_kinds import finding
from .hosts import describe_present_storage

CODE = "backup-disk-too-small"
# The newest and the newest verified snapshot. With room for only one, no snapshot is verified after an unverified one.
_UNDELETABLE_SNAPSHOTS = 2


class ScheduledHost(t.NamedTuple):
    """A host with its member's name, and with the installed or the desired schedule."""

    name: str
    observed: ObservedHost
    every_seconds: int
    keep_seconds: int
    archives_wal: bool
    has_repository: bool
    is_default: bool = False


@dataclasses.dataclass(frozen=True)
class Forecast:
    """The demand of one host's schedule on the file system of its backup directory.

    :ivar free_bytes: the present free space.
    :ivar turn_seconds: the time between two snapshots in the directory.
    :ivar working_bytes: the space for the next snapshot with its verification, for etcd, and for a restore.
    """

    host: ScheduledHost
    directory: str
    free_bytes: int
    database_bytes: int
    turn_seconds: float
    working_bytes: int
    usage: BackupUsage

    @property
    def snapshots(self) -> list[KeptSnapshot]:
        """The present snapshots that the schedule will delete some day, newest first."""
        return [snapshot for snapshot in self.usage.snapshots if snapshot.is_default or not self.host.is_default]

    @property
    def available_bytes(self) -> int:
        """The free space, and the space that the schedule's backups already take."""
        others = (snapshot for snapshot in self.usage.snapshots if self.host.is_default and not snapshot.is_default)
        reusable_bytes = self.usage.snapshot_bytes - sum(snapshot.size_bytes for snapshot in others)
        return self.free_bytes + reusable_bytes + (self.usage.archive.size_bytes if self.host.archives_wal else 0)

    def count_snapshots(self, keep_seconds: int) -> int:
        """Return how many snapshots the directory holds with this retention."""
        return math.ceil(keep_seconds / self.turn_seconds)

    def count_kept_snapshots(self, keep_seconds: int, *, has_repository: bool) -> int:
        """Return how many snapshots cannot be deleted to make room, including a verified snapshot beyond its time."""
        return max(0 if has_repository else int(keep_seconds // self.turn_seconds) + 1, _UNDELETABLE_SNAPSHOTS)

    def predict_snapshot_bytes(self, keep_seconds: int, *, has_repository: bool) -> int:
        """Return the most space that undeletable snapshots will take at a turn.

        The present snapshots can need more than the usual number: they may be larger, or taken out of turn.
        """
        snapshots, full_count = self.snapshots, int(keep_seconds // self.turn_seconds)
        wait_seconds = max(self.turn_seconds - min((each.age_seconds for each in snapshots), default=0), 0)
        peaks = [self.count_kept_snapshots(keep_seconds, has_repository=has_repository) * self.database_bytes]
        unexpired_bytes = protected_bytes = 0
        for snapshot in snapshots:
            later_turns = int((keep_seconds - snapshot.age_seconds - wait_seconds) // self.turn_seconds)
            if later_turns >= 0 and not has_repository:
                unexpired_bytes += snapshot.size_bytes
                peaks.append(unexpired_bytes + min(later_turns, full_count) * self.database_bytes)
            elif snapshot.is_protected:
                protected_bytes += snapshot.size_bytes
        return max(*peaks, unexpired_bytes + protected_bytes)

    def predict_archive_bytes(self, keep_seconds: int) -> int:
        """Return the size of the WAL archive, which reaches back to the last snapshot before the retention."""
        archive, seconds = self.usage.archive, keep_seconds + self.host.every_seconds
        if not self.host.archives_wal:
            return 0
        if archive.age_seconds > seconds:
            return round(archive.size_bytes * seconds / archive.age_seconds)
        return archive.size_bytes + round(archive.hourly_bytes * (seconds - archive.age_seconds) / HOUR_SECONDS)

    def count_needed_bytes(self, keep_seconds: int, *, has_repository: bool) -> int:
        """Return the space that the schedule needs."""
        snapshot_bytes = self.predict_snapshot_bytes(keep_seconds, has_repository=has_repository)
        return snapshot_bytes + self.predict_archive_bytes(keep_seconds) + self.working_bytes

    def fits(self, keep_seconds: int, *, has_repository: bool) -> bool:
        """Return whether the schedule would fit with these settings."""
        return self.count_needed_bytes(keep_seconds, has_repository=has_repository) <= self.available_bytes


def forecast_schedules(hosts: t.Sequence[ScheduledHost], absent_count: int) -> list[Forecast]:
    """Return a forecast for each host whose backup disk is known.

    :param hosts: the observed hosts of a cluster that take turns with its snapshots.
    :param absent_count: the number of other hosts, which may take turns too.
    """
    database_bytes = max((host.observed.db_size for host in hosts), default=0)
    turn_count, names = len(hosts) + absent_count, {host.name for host in hosts}
    forecasts = []
    for host in hosts:
        disk, usage = host.observed.internal.backup_disk, host.observed.internal.backup_usage
        if disk is None or disk.free is None or not host.every_seconds or not host.keep_seconds:
            continue
        storage = describe_present_storage(host.observed, database_bytes)
        # A restore may use the member's free space, but not the part of it that the WAL is going to fill.
        growth_bytes = count_wal_growth_bytes(storage, disk.device)
        hourly_bytes = usage.archive.hourly_bytes if host.has_repository and host.archives_wal else 0
        demand = Demand(
            database_bytes,
            count_needed_bytes(storage, disk.device) - growth_bytes,
            holds_data=storage.data is not None and storage.data.device == disk.device,
            archives_wal=host.archives_wal,
            download_bytes=hourly_bytes * host.every_seconds // HOUR_SECONDS,
            surplus_bytes=count_wal_surplus_bytes(storage, disk.device),
            margin_bytes=count_margin_bytes(disk.size or 0) if host.is_default else 0,
            is_only_voter=turn_count == 1,
        )
        turn_seconds = host.every_seconds * turn_count / len(names.intersection(usage.members) | {host.name})
        working_bytes = demand.snapshot_needs.verified + growth_bytes
        forecasts.append(Forecast(host, disk.path, disk.free, database_bytes, turn_seconds, working_bytes, usage))
    return forecasts


def diagnose_forecasts(forecasts: t.Sequence[Forecast]) -> t.Iterator[Problem]:
    """Yield a finding for each host on which backups will fail for lack of space."""
    for forecast in forecasts:
        host = forecast.host
        if not forecast.fits(host.keep_seconds, has_repository=host.has_repository):
            alternatives, deletion = _describe_alternatives(forecast, forecasts), _advise_deletion(forecast)
            yield finding(CODE, host.name, _describe_demand(forecast), alternatives=alternatives, deletion=deletion)


def note_early_deletions(forecasts: t.Iterable[Forecast]) -> t.Iterator[str]:
    """Yield one note if the schedule only fits because the repository keeps the older snapshots."""
    crowded = [
        forecast
        for forecast in forecasts
        if forecast.host.has_repository
        and forecast.fits(forecast.host.keep_seconds, has_repository=True)
        and _count_fitting_snapshots(forecast) < forecast.count_snapshots(forecast.host.keep_seconds)
    ]
    if not crowded:
        return
    tightest = min(crowded, key=_count_fitting_snapshots)
    keep_seconds = tightest.host.keep_seconds
    yield (
        f"{', '.join(forecast.host.name for forecast in crowded)}: {tightest.directory} has room for "
        f"{_count_fitting_snapshots(tightest)} of {tightest.count_snapshots(keep_seconds)} snapshots of "
        f"{format_size(tightest.database_bytes)}, so only the repository will keep the older snapshots"
    )


def _count_fitting_snapshots(forecast: Forecast) -> int:
    """Return how many snapshots the directory holds after a backup, including the new snapshot."""
    spare_bytes = forecast.available_bytes - forecast.count_needed_bytes(
        forecast.host.keep_seconds, has_repository=True
    )
    return _UNDELETABLE_SNAPSHOTS + 1 + spare_bytes // max(forecast.database_bytes, 1)


def _describe_demand(forecast: Forecast) -> str:
    """Return the available and the needed space, with the parts of the needed space."""
    host = forecast.host
    count = forecast.count_kept_snapshots(host.keep_seconds, has_repository=host.has_repository)
    extra_bytes = forecast.predict_snapshot_bytes(host.keep_seconds, has_repository=host.has_repository)
    extra_bytes -= count * forecast.database_bytes
    archive_bytes = forecast.predict_archive_bytes(host.keep_seconds)
    needed_bytes = forecast.count_needed_bytes(host.keep_seconds, has_repository=host.has_repository)
    users = "etcd, other programs" if host.is_default else "etcd"
    parts = [
        f"{count} snapshots of {format_size(forecast.database_bytes)}",
        *([f"{format_size(extra_bytes)} more until the present snapshots expire"] if extra_bytes else []),
        *([f"{format_size(archive_bytes)} for the WAL archive"] if archive_bytes else []),
        f"and {format_size(forecast.working_bytes)} to stay free for {users}, the next backup and a restore",
    ]
    return (
        f"{forecast.directory} has room for {format_size(forecast.available_bytes)}, and needs "
        f"{format_size(needed_bytes)}: {', '.join(parts)}"
    )


def _describe_alternatives(forecast: Forecast, everyone: t.Sequence[Forecast]) -> str:
    """Return a sentence with the settings that make the schedule fit on all hosts, or an empty string."""
    keep_seconds = forecast.host.keep_seconds
    shorter = (
        *range(keep_seconds // DAY_SECONDS * DAY_SECONDS, DAY_SECONDS, -DAY_SECONDS),
        *range(2 * DAY_SECONDS - HOUR_SECONDS, forecast.host.every_seconds - 1, -HOUR_SECONDS),
    )
    fitting = (
        seconds
        for seconds in shorter
        if 0 < seconds < keep_seconds
        and all(each.fits(seconds, has_repository=each.host.has_repository) for each in everyone)
    )
    longest_seconds = next(fitting, 0)
    ways = [f"shorten etcd_backup_keep to {format_duration(longest_seconds)}"] if longest_seconds else []
    if all(each.fits(each.host.keep_seconds, has_repository=True) for each in everyone):
        variables = "etcd_backup_restic and etcd_backup_every" if forecast.host.is_default else "etcd_backup_restic"
        ways.append(f"set {variables}, so that a repository keeps the older snapshots")
    return f" You can also {', or '.join(ways)}." if ways else ""


def _advise_deletion(forecast: Forecast) -> str:
    """Return a sentence that names the files to delete if the next snapshot lacks room, or an empty string."""
    return forecast.usage.advise_deletion(forecast.directory, forecast.working_bytes - forecast.free_bytes)
