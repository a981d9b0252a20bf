# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the forecast of the space that a backup schedule needs, in the status and in ``site``."""

from __future__ import annotations

import dataclasses
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.action import plan
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import (
    ArchiveUsage,
    BackupUsage,
    KeptSnapshot,
    ObservedSchedule,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.duration import parse_duration
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Problem, QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    InternalObservations,
    ObservedBackup,
    ObservedDisk,
    ObservedHost,
    encode,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.restore_space import count_restore_bytes
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.backup_space import (
    ScheduledHost,
    forecast_schedules,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.protection import describe_failure
from ansible_collections.quorum.etcd.tests.unit.plugins.action.counted_play import Play
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.checks.disks import (
    GIB,
    GROWTH,
    ROOT,
    SECOND,
    WAL_FILE,
    holding,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import (
    host,
    status_of,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

CODE, BACKUPS = "backup-disk-too-small", "/var/backups/etcd"
MIB, HOUR, DAY = 1 << 20, 3600, 86400
RESTIC = {"RESTIC_REPOSITORY": "s3:bucket", "RESTIC_PASSWORD": "secret"}
RESERVE = 7 * WAL_FILE + GIB + GROWTH
VERIFICATION = 3 * GIB + 160 * MIB
NEEDED = 57 * GIB + VERIFICATION + RESERVE


@dataclasses.dataclass(frozen=True)
class Case:
    """Three members with a database of 1 GiB and the tutorial's schedule, but without a repository."""

    free_bytes: int | None = NEEDED
    disk: ObservedDisk = ROOT
    keep_seconds: int = 7 * DAY
    variables: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    usage: BackupUsage = dataclasses.field(default_factory=BackupUsage)
    installed_directory: str = BACKUPS
    absent: tuple[str, ...] = ()

    def observe(self, number: int) -> ObservedHost:
        healthy = host(number)
        assert healthy.local is not None
        assert healthy.local.status is not None
        status = dataclasses.replace(healthy.local.status, db_size=GIB, db_size_in_use=GIB)
        backup_disk = dataclasses.replace(self.disk, path=BACKUPS, free=self.free_bytes)
        return dataclasses.replace(
            healthy,
            local=dataclasses.replace(healthy.local, status=status),
            disks=holding(ROOT, free=self.free_bytes if self.disk == ROOT else ROOT.free),
            backup=ObservedBackup(scheduled=True),
            schedule=ObservedSchedule(
                "etcd", HOUR, 60, self.keep_seconds, self.installed_directory, variables=dict(self.variables)
            ),
            internal=InternalObservations(backup_disk=backup_disk, backup_usage=self.usage),
        )

    def list_findings(self, code: str = CODE) -> list[Problem]:
        observed = {f"etcd{number}": self.observe(number) for number in (1, 2, 3) if f"etcd{number}" not in self.absent}
        status = status_of(observed, dict.fromkeys(self.absent, "is unreachable"))
        findings = [found for found in status.findings if found.code == code]
        assert (code in describe_failure([status])) == bool(findings)
        return findings

    def check(self, code: str = CODE) -> None:
        for found in self.list_findings(code):
            raise QuorumError(found.reason, remedy=found.remedy)


def with_archive(*values: t.Any) -> BackupUsage:
    return BackupUsage(archive=ArchiveUsage(*values))


def with_snapshots(*ages_in_hours: float, size_bytes: int = GIB) -> BackupUsage:
    """Return snapshots of which the newest is protected."""
    kept = tuple(
        KeptSnapshot(f"{age}.db", round(age * HOUR), size_bytes, age == ages_in_hours[0]) for age in ages_in_hours
    )
    return BackupUsage(len(kept) * size_bytes, snapshots=kept)


NEEDS = {
    "all regular snapshots": (Case(usage=with_snapshots(*range(0, 169, 3))), NEEDED - 57 * GIB),
    "snapshots out of turn": (Case(usage=with_snapshots(0, 0.1, 0.2, 0.3, 0.4)), NEEDED - 3 * GIB),
    "snapshots from before a defragmentation": (Case(usage=with_snapshots(0, 3, size_bytes=3 * GIB)), NEEDED - 3 * GIB),
    "a retention shorter than a turn": (Case(keep_seconds=HOUR), NEEDED - 55 * GIB),
    "the tutorial's schedule": (Case(), NEEDED),
    "a disk of its own": (Case(disk=SECOND), NEEDED - RESERVE),
    "a repository": (Case(variables=RESTIC), NEEDED - 55 * GIB),
    "present snapshots": (Case(usage=BackupUsage(snapshot_bytes=50 * GIB)), NEEDED - 50 * GIB),
    "snapshots of another cluster": (Case(usage=BackupUsage(other_snapshot_bytes=50 * GIB)), NEEDED),
    "a shared directory": (Case(usage=BackupUsage(members=("etcd1", "etcd2", "etcd3"))), NEEDED + 112 * GIB),
    "snapshots of a replaced member": (Case(usage=BackupUsage(members=("etcd0",))), NEEDED),
    "an unreachable host": (Case(absent=("etcd3",)), NEEDED),
    "a new archive": (Case(usage=with_archive(GIB, 60, 0)), NEEDED),
    "a growing archive": (Case(usage=with_archive(GIB, DAY, MIB)), NEEDED + 145 * MIB),
    "a complete archive": (Case(usage=with_archive(GIB, 7 * DAY + HOUR, MIB)), NEEDED),
    "an archive that will shrink": (Case(usage=with_archive(2 * GIB, 14 * DAY + 2 * HOUR, MIB)), NEEDED - GIB),
}


@pytest.mark.parametrize("name", NEEDS)
def test_the_finding_appears_exactly_when_the_schedule_does_not_fit(name: str) -> None:
    case, free_bytes = NEEDS[name]
    assert dataclasses.replace(case, free_bytes=free_bytes).list_findings() == []
    assert len(dataclasses.replace(case, free_bytes=free_bytes - 1).list_findings()) == 3 - len(case.absent)


@pytest.mark.parametrize("case", [Case(None), Case(10 * GIB, installed_directory="/srv/backups")])
def test_an_unknown_disk_is_no_finding(case: Case) -> None:
    assert case.list_findings() == []


@pytest.mark.parametrize(("free_gib", "keep"), [(30, "3d"), (8, "8h")])
def test_the_finding_has_the_numbers_and_each_remedy_works(free_gib: int, keep: str) -> None:
    case = Case(free_gib * GIB)
    assert re.findall(r"\d[\d.]*", case.list_findings()[0].reason) == [f"{free_gib}.0", "61.6", "57", "1.0", "4.6"]
    tried(
        case.check,
        Case(NEEDED).check,
        Case(NEEDED, SECOND).check,
        dataclasses.replace(case, keep_seconds=parse_duration(keep)).check,
        dataclasses.replace(case, variables=RESTIC).check,
        mentions=["etcd_backup_dir", f"etcd_backup_keep to {keep}", "etcd_backup_restic"],
    )


@pytest.mark.parametrize("variables", [{}, RESTIC])
def test_no_setting_is_advised_that_would_not_help(variables: dict[str, str]) -> None:
    assert not re.search("etcd_backup_(keep|restic)", Case(4 * GIB, variables=variables).list_findings()[0].remedy)


def test_a_wal_archive_that_does_not_fit_is_a_finding_despite_a_repository() -> None:
    case = Case(10 * GIB, variables=RESTIC, usage=with_archive(3 * GIB, DAY, 128 * MIB))
    shorter = dataclasses.replace(case, keep_seconds=2 * DAY)
    tried(case.check, shorter.check, mentions=["etcd_backup_keep to 2d"])


def test_a_large_standby_member_only_needs_more_space_itself() -> None:
    """Otherwise the backups, which leave the voters' space, would not stop before the finding."""
    voter, learner = Case(RESERVE).observe(1), host(2, learner=True)
    assert learner.local is not None
    assert learner.local.status is not None
    local = dataclasses.replace(learner.local, status=dataclasses.replace(learner.local.status, db_size=2 * GIB))
    findings = status_of(
        {"etcd1": voter, "etcd2": dataclasses.replace(learner, local=local, disks=voter.disks)}
    ).findings
    assert [found.subject for found in findings if found.code == "disk-space-low"] == ["etcd2"]


def test_low_disk_space_names_the_backups_on_that_disk() -> None:
    code, usage = "disk-space-low", BackupUsage(3 * GIB, GIB, archive=ArchiveUsage(GIB))
    full = Case(RESERVE - 1, usage=usage)
    assert re.search(f"{BACKUPS} .*5.0 GiB", full.list_findings(code)[0].reason)
    pruned = Case(RESERVE + GIB, usage=dataclasses.replace(usage, snapshot_bytes=2 * GIB))
    tried(lambda: full.check(code), lambda: pruned.check(code), mentions=["etcd_backup_keep"])
    elsewhere = dataclasses.replace(Case(disk=SECOND, usage=usage).observe(1), disks=holding(ROOT, free=0))
    (found,) = (found for found in status_of({"etcd1": elsewhere}).findings if found.code == code)
    assert "backup" not in str(found)


@pytest.mark.parametrize(("code", "needed_bytes"), [("disk-space-low", RESERVE), (CODE, RESERVE + VERIFICATION)])
def test_the_finding_names_the_oldest_snapshots_whose_deletion_is_enough(code: str, needed_bytes: int) -> None:
    def list_names(missing_bytes: int) -> list[str]:
        case = Case(needed_bytes - missing_bytes, usage=with_snapshots(1, 4, 7, 10, size_bytes=GIB // 4))
        return re.findall(r"\d+\.db", case.list_findings(code)[0].remedy)

    assert list_names(GIB // 4 + 1) == ["10.db", "7.db"]
    assert list_names(GIB) == ["10.db", "7.db", "4.db"]


def test_the_wal_cannot_grow_into_the_room_for_a_restore() -> None:
    host = ScheduledHost("etcd1", Case().observe(1), HOUR, DAY, archives_wal=False, has_repository=False)
    (forecast,) = forecast_schedules([host], 0)
    assert forecast.working_bytes == GIB + count_restore_bytes(GIB) + 6 * WAL_FILE


def test_the_default_schedule_needs_its_margin_and_cannot_reuse_the_space_of_other_snapshots() -> None:
    usage = with_snapshots(1, 2)
    usage = dataclasses.replace(
        usage, snapshots=(dataclasses.replace(usage.snapshots[0], is_default=True), usage.snapshots[1])
    )
    observed = Case(10 * GIB, dataclasses.replace(ROOT, size=20 * GIB), usage=usage).observe(1)
    explicit, default = (
        forecast_schedules([ScheduledHost("etcd1", observed, DAY, 7 * DAY, False, False, is_default)], 2)[0]
        for is_default in (False, True)
    )
    assert (explicit.available_bytes, default.available_bytes) == (12 * GIB, 11 * GIB)
    assert default.working_bytes - explicit.working_bytes == 4 * GIB


@pytest.mark.long
@pytest.mark.parametrize(
    ("is_installed", "variables", "codes", "has_note"),
    [
        (False, {}, [CODE], False),
        (False, {"etcd_backup_restic": RESTIC}, [], True),
        (False, {"etcd_accepted_findings": [CODE]}, [], False),
        (True, {}, [CODE], False),
        (True, {"etcd_backup_keep": "2h"}, [], False),
        (True, {"etcd_backup_every": ""}, [], False),
    ],
    ids=["new schedule", "repository", "accepted", "unchanged", "repaired", "ended"],
)
def test_site_judges_the_schedule_that_it_installs(
    is_installed: bool, variables: dict[str, t.Any], codes: list[str], has_note: bool
) -> None:
    play, observed = Play(1, **{"etcd_backup_every": "1h", **variables}), Case(10 * GIB).observe(1)
    server = play.answers["etcd1"]["server"]
    server["local"]["status"]["db_size"] = GIB
    server["internal"] = encode(observed.internal)
    if is_installed:
        server.update(backup=encode(observed.backup), schedule=encode(observed.schedule))
    planned = play.observe_all().run_once(plan)[0]
    assert [found["code"] for found in planned["findings"] if found["code"] == CODE] == codes
    assert (planned["msg"].count(f"[{CODE}]"), " 8 of 168 snapshots" in planned["msg"]) == (len(codes), has_note)
