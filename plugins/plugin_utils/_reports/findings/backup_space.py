# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Forecast whether a backup schedule fits on the members' disks, from the present sizes. This module does no I/O."""

from __future__ import annotations

import dataclasses
import math
import typing as t

from ....module_utils._core.backup_schedule import ArchiveUsage
from ....module_utils._core.backup_space import calculate_archive_need, calculate_snapshot_needs
from ....module_utils._core.duration import DAY_SECONDS, HOUR_SECONDS, format_duration
from ....module_utils._core.errors import Problem
from ....module_utils._core.finding import finding
from ....module_utils._core.model import ObservedHost, format_size
from ....module_utils._core.storage import count_needed_bytes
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


@dataclasses.dataclass(frozen=True)
class Forecast:
    """The demand of one host's schedule on the file system of its backup directory.

    :ivar available_bytes: the free space, and the space that the cluster's backups already take.
    :ivar turn_seconds: the time between two snapshots in the directory.
    :ivar working_bytes: the space for the next snapshot with its verification, and for etcd.
    """

    host: ScheduledHost
    directory: str
    available_bytes: int
    database_bytes: int
    turn_seconds: float
    working_bytes: int
    archive: ArchiveUsage

    def count_snapshots(self, keep_seconds: int) -> int:
        """Return how many snapshots the directory holds with this retention."""
        return math.ceil(keep_seconds / self.turn_seconds)

    def count_kept_snapshots(self, keep_seconds: int, *, has_repository: bool) -> int:
        """Return how many snapshots cannot be deleted to make room."""
        count = self.count_snapshots(keep_seconds)
        return min(count, _UNDELETABLE_SNAPSHOTS) if has_repository else count

    def predict_archive_bytes(self, keep_seconds: int) -> int:
        """Return the size of the WAL archive with this retention."""
        size_bytes, age_seconds = self.archive.size_bytes, self.archive.age_seconds
        if not self.host.archives_wal:  # only the archiver removes pieces
            return size_bytes
        if age_seconds > keep_seconds:
            return round(size_bytes * keep_seconds / age_seconds)
        return size_bytes + round(self.archive.hourly_bytes * (keep_seconds - age_seconds) / HOUR_SECONDS)

    def count_needed_bytes(self, keep_seconds: int, *, has_repository: bool) -> int:
        """Return the space that the schedule needs."""
        count = self.count_kept_snapshots(keep_seconds, has_repository=has_repository)
        return count * self.database_bytes + self.predict_archive_bytes(keep_seconds) + self.working_bytes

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
        reserved_bytes = count_needed_bytes(describe_present_storage(host.observed, database_bytes), disk.device)
        needs = calculate_snapshot_needs(database_bytes, reserved_bytes)
        with_archive_bytes = database_bytes + calculate_archive_need(reserved_bytes) if host.archives_wal else 0
        sharing_count = len(names.intersection(usage.members) | {host.name})
        forecasts.append(
            Forecast(
                host,
                disk.path,
                available_bytes=disk.free + usage.snapshot_bytes + usage.archive.size_bytes,
                database_bytes=database_bytes,
                turn_seconds=host.every_seconds * turn_count / sharing_count,
                working_bytes=max(needs.verified if turn_count > 1 else needs.restored, with_archive_bytes),
                archive=usage.archive,
            )
        )
    return forecasts


def diagnose_forecasts(forecasts: t.Sequence[Forecast]) -> t.Iterator[Problem]:
    """Yield a finding for each host on which backups will fail for lack of space."""
    for forecast in forecasts:
        host = forecast.host
        if not forecast.fits(host.keep_seconds, has_repository=host.has_repository):
            found = finding(CODE, host.name, _describe_demand(forecast))
            yield dataclasses.replace(found, remedy=f"{found.remedy}{_describe_alternatives(forecast, forecasts)}")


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
    archive_bytes = forecast.predict_archive_bytes(host.keep_seconds)
    needed_bytes = forecast.count_needed_bytes(host.keep_seconds, has_repository=host.has_repository)
    parts = [
        f"{count} snapshot{'' if count == 1 else 's'} of {format_size(forecast.database_bytes)}",
        *([f"{format_size(archive_bytes)} for the WAL archive"] if archive_bytes else []),
        f"and {format_size(forecast.working_bytes)} to stay free for etcd and the next backup",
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
        ways.append("set etcd_backup_restic, so that a repository keeps the older snapshots")
    return f" You can also {', or '.join(ways)}." if ways else ""
