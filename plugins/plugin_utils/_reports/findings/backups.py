# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Diagnose a cluster's scheduled backups, and judge what its restic repository is proven to hold.

All evidence comes from records on the hosts, so no run waits for the repository. This module does no I/O.
"""

from __future__ import annotations

import dataclasses
import posixpath
import typing as t

from ....module_utils._core.backup_memory import NO_MEMORY
from ....module_utils._core.backup_schedule import (
    STOPPED,
    ObservedSchedule,
    RepositoryProof,
    repository_location,
    variable_difference,
)
from ....module_utils._core.duration import duration_text
from ....module_utils._core.errors import Problem
from ....module_utils._core.lineage import is_in_future
from ....module_utils._core.model import ObservedBackup, ObservedHost
from ..._inputs.cluster_history import OwnBackups
from ..._planner.finding_kinds import finding
from .backup_space import ScheduledHost, diagnose_forecasts, forecast_schedules
from .diagnosis import NotChecked, Results

_OVERDUE_INTERVALS = 3  # as in the alert etcdBackupOverdue
_MIN_OVERDUE_SECONDS = 900  # an upload may wait ten minutes for the lock of the repository
_TIMER_SKEW_SECONDS = 30  # how much earlier the timer of another member may fire


class Member(t.NamedTuple):
    """An observed host, with its inventory name and the name of its member."""

    host: str
    name: str
    observed: ObservedHost

    @property
    def backup(self) -> ObservedBackup:
        """The host's backups, which are empty if the host has reported none."""
        return self.observed.backup or ObservedBackup()

    @property
    def schedule(self) -> ObservedSchedule:
        """The host's schedule, which is empty if the host has none."""
        return self.observed.schedule or ObservedSchedule()


@dataclasses.dataclass(frozen=True)
class Repository:
    """What is known about a cluster's restic repository.

    :ivar proof: the latest record of any host for this cluster and for the repository that the hosts use now.
    :ivar doubt: why the content of the repository counts as not checked, or an empty string.
    :ivar unread: what restic could not read in the latest listing of any host, or an empty string.
    """

    proof: RepositoryProof | None = None
    doubt: str = ""
    unread: str = ""

    @property
    def restorable_until(self) -> float:
        """The time of the latest state that is proven to be restorable from the repository alone, or 0."""
        return self.proof.restorable_until if self.proof is not None and not self.doubt else 0.0


@dataclasses.dataclass(frozen=True)
class BackupEvidence:
    """What the hosts of a cluster show about its backups.

    :ivar cluster_id: the cluster's present ID, or an empty string if the ID is unknown.
    :ivar absent: the hosts that were not observed.
    :ivar expected: the hosts that should have a schedule.
    """

    cluster_id: str
    members: tuple[Member, ...]
    absent: tuple[str, ...]
    own: OwnBackups
    expected: tuple[str, ...] = ()

    @property
    def now(self) -> float:
        """The time on the hosts, whose clocks have also dated the backups."""
        return max((member.observed.clock for member in self.members), default=0.0)

    @property
    def scheduled(self) -> list[Member]:
        """The members that have a backup timer."""
        return [member for member in self.members if member.backup.scheduled]

    @property
    def unreadable(self) -> list[str]:
        """The observed hosts whose backup directory could not be read. Only root can read scheduled backups."""
        return [
            member.host
            for member in self.members
            if member.backup.problem or (member.backup.scheduled and member.observed.system.uid)
        ]


def assess_repository(evidence: BackupEvidence) -> Repository | None:
    """Return what is known about the repository, or ``None`` if nothing shows that the cluster has a repository."""
    members = evidence.scheduled or evidence.members
    locations = {repository_location(member.schedule.variables) for member in evidence.scheduled} - {""}
    proofs = [
        proof
        for member in members
        for proof in filter(None, [member.observed.repository])
        if evidence.cluster_id in ("", proof.cluster_id) and (proof.location in locations or not locations)
    ]
    failures = [member for member in members if member.backup.not_stored]
    if not (locations or proofs or failures or any(member.backup.stored for member in members)):
        return None
    proof = max(proofs, key=lambda each: (not is_in_future(each.checked, evidence.now), each.checked), default=None)
    failure = max(failures, key=lambda member: member.backup.not_stored_at, default=None)
    if failure is not None and (proof is None or failure.backup.not_stored_at >= proof.checked):
        # Without a schedule, no finding names the cause.
        cause = "" if locations else f": {failure.backup.not_stored.rstrip('.')}"
        return Repository(proof, f"the last upload failed on {failure.host}{cause}")
    differences = (difference for member in members for difference in member.schedule.differences or ())
    if any(difference.startswith(variable_difference("RESTIC_")) for difference in differences):
        return Repository(proof, "etcd_backup_restic differs from the values on the hosts")
    listings = (member.backup for member in members if member.backup.listed_at >= member.backup.scheduled_at)
    listed = max(listings, key=lambda each: _latest([each.listed_at], evidence.now), default=ObservedBackup())
    if listed.unread:
        return Repository(proof, "restic cannot read all of its entries", listed.unread)
    if proof is None:
        unseen = ", ".join([*evidence.absent, *evidence.unreadable])
        return Repository(None, f"the records on {unseen} are unknown" if unseen else "no upload has verified it yet")
    return Repository(proof)


def list_failed_members(evidence: BackupEvidence) -> list[Member]:
    """Return the members whose last scheduled backup failed, unless another member has taken that snapshot."""

    def is_taken_by_other(member: Member) -> bool:
        started = member.backup.failed_at
        others = (backup.time for host, backup in evidence.own.backups if host != member.host)
        return bool(started) and _latest(others, evidence.now) >= started - _TIMER_SKEW_SECONDS

    return [member for member in evidence.members if member.backup.failed and not is_taken_by_other(member)]


def diagnose_backups(cluster: str, evidence: BackupEvidence, repository: Repository | None) -> Results:
    """Yield the findings about the backups of a cluster."""
    names = {member.host: member.name for member in evidence.members}
    for host, backup in evidence.own.backups:
        yield from (finding("backup-damaged", names[host], path) for path in backup.damaged)
    # No other member takes over the turns of a healthy voter without a schedule.
    for member in evidence.members:
        if member.host in evidence.expected and not member.backup.scheduled:
            yield finding("backup-stopped", member.name, "etcd_backup_every is set, but the host has no backup timer")
    if not evidence.scheduled:
        return
    yield from _diagnose_units(evidence)
    yield from _diagnose_local_age(cluster, evidence)
    yield from _diagnose_verification(cluster, evidence)
    yield from _diagnose_space(evidence)
    if evidence.unreadable:
        yield NotChecked(f"the backups on {', '.join(evidence.unreadable)}", "their directory cannot be read")
    if repository is not None and any(repository_location(each.schedule.variables) for each in evidence.scheduled):
        yield from _diagnose_repository(cluster, evidence, repository)


def _diagnose_units(evidence: BackupEvidence) -> t.Iterator[Problem]:
    """Yield the findings about the backup units of single members."""
    for member in evidence.scheduled:
        if member.backup.not_stored:
            yield finding("backup-not-stored", member.name, member.backup.not_stored.rstrip("."))
        if STOPPED in (member.schedule.differences or ()):
            cause = "the timer or the WAL archiver is stopped or disabled, or waits for etcd to start"
            yield finding("backup-stopped", member.name, cause)
    for member in list_failed_members(evidence):
        if not member.backup.not_stored:  # a failed upload also fails the unit
            yield finding("backup-failed", member.name, f"see journalctl --unit={member.observed.service.name}-backup")


def _diagnose_space(evidence: BackupEvidence) -> t.Iterator[Problem]:
    """Yield a finding for each member whose installed schedule does not fit on its disk."""
    hosts = [
        ScheduledHost(
            member.name,
            member.observed,
            member.schedule.every,
            member.schedule.keep,
            archives_wal=bool(member.schedule.log_every),
            has_repository=bool(repository_location(member.schedule.variables)),
            is_default=member.schedule.default,
        )
        for member in evidence.scheduled
    ]
    # The observed directory is the inventory's, which the installed schedule may not use yet.
    forecasts = [
        forecast
        for forecast in forecast_schedules(hosts, len(evidence.absent))
        if forecast.directory == posixpath.normpath((forecast.host.observed.schedule or ObservedSchedule()).directory)
    ]
    return diagnose_forecasts(forecasts)


def _diagnose_local_age(cluster: str, evidence: BackupEvidence) -> t.Iterator[Problem]:
    """Yield a finding if the latest snapshot on the hosts, or else the end of their WAL archives, is too old."""
    snapshot_time = _latest((backup.time for _host, backup in evidence.own.backups), evidence.now)
    archive_end = _latest((until for _since, until in evidence.own.spans), evidence.now)
    schedules = [member.schedule for member in evidence.scheduled]
    if _is_overdue(evidence, snapshot_time, max(schedule.every for schedule in schedules)):
        age = f"the latest snapshot is {_age(evidence, snapshot_time)} old" if snapshot_time else "there is no snapshot"
        yield finding("backup-overdue", cluster, age)
    elif _is_overdue(evidence, archive_end, max(schedule.log_every for schedule in schedules)):
        age = f"the WAL archive ends {_age(evidence, archive_end)} ago" if archive_end else "there is no WAL archive"
        yield finding("backup-overdue", cluster, age)


def _diagnose_verification(cluster: str, evidence: BackupEvidence) -> t.Iterator[Problem]:
    """Yield a finding if snapshots are taken on time, but the latest verified snapshot is overdue."""
    backups = [backup for _host, backup in evidence.own.backups]
    latest = max(backups, key=lambda backup: _latest([backup.time], evidence.now), default=ObservedBackup())
    verified_time = _latest((backup.proven_at for backup in backups), evidence.now)
    interval_seconds = max(member.schedule.every for member in evidence.scheduled)
    is_on_time = not _is_overdue(evidence, latest.time, interval_seconds)
    if latest.unproven and is_on_time and _is_overdue(evidence, verified_time, interval_seconds):
        age = f"the latest verified snapshot is {_age(evidence, verified_time)} old; " if verified_time else ""
        case = "memory" if latest.unproven.startswith(NO_MEMORY) else ""
        yield finding(
            "backup-unverified", cluster, f"{age}the snapshot of {latest.member}: {latest.unproven}", case=case
        )


def _diagnose_repository(cluster: str, evidence: BackupEvidence, repository: Repository) -> Results:
    """Yield what is wrong with the repository of a schedule, or why its content is not known."""
    proof = repository.proof
    interval_seconds = max(member.schedule.log_every or member.schedule.every for member in evidence.scheduled)
    if repository.doubt:
        yield NotChecked("what can be restored from the repository", repository.doubt)
    if repository.unread:
        yield finding("repository-unreadable", cluster, repository.unread)
    elif proof is None:
        # The host tool of an earlier release uploads backups, but records no proof.
        uploaded = _latest((member.backup.stored for member in evidence.scheduled), evidence.now)
        if _is_overdue(evidence, uploaded, interval_seconds):
            yield finding("repository-overdue", cluster, "no upload has verified the repository")
    elif not proof.snapshot_time:
        yield finding("repository-no-snapshot", cluster, f"{proof.location} has no snapshot of this cluster")
    elif _is_overdue(evidence, proof.restorable_until, interval_seconds):
        age = _age(evidence, proof.restorable_until)
        yield finding("repository-overdue", cluster, f"the latest state that is known to be restorable is {age} old")


def _is_overdue(evidence: BackupEvidence, latest: float, interval_seconds: float) -> bool:
    """Return whether several intervals have passed since ``latest``, and since the last restore or new schedule.

    Members take turns, so the limit grows with the number of hosts that may have a later backup, and with the number
    of members whose turns pass because the default schedule has yielded on their hosts.
    """
    readable = [member for member in evidence.scheduled if member.host not in evidence.unreadable]
    if not readable or not interval_seconds:
        return False
    # A member that has joined later must not make the backups of the other members look recent.
    begun = min(max(member.backup.scheduled_at, member.observed.data.restored) for member in readable)
    unseen_count = len(evidence.absent) + len(evidence.unreadable)
    if any(member.schedule.default for member in readable):
        unseen_count += sum(not member.backup.scheduled for member in evidence.members)
    limit_seconds = max(_OVERDUE_INTERVALS * interval_seconds * (1 + unseen_count), _MIN_OVERDUE_SECONDS)
    return evidence.now - max(latest, begun) > limit_seconds


def _latest(times: t.Iterable[float], now: float) -> float:
    """Return the latest time that is not in the future, or 0."""
    return max((time for time in times if not is_in_future(time, now)), default=0.0)


def _age(evidence: BackupEvidence, time: float) -> str:
    return duration_text(max(evidence.now - time, 0))
