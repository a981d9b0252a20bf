# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the findings about backups, and what the status claims about the repository."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_memory import NO_MEMORY
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import (
    STOPPED,
    ObservedSchedule,
    RepositoryProof,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedBackup, ObservedHost, encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.field_marks import Needed
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.spec_fields import fields_with
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.collect import build_cluster_statuses
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import ClusterStatus
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.table import format_status
from ansible_collections.quorum.etcd.tests.unit.plugins.action.counted_play import HostVars
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import (
    OWN,
    SYSTEM,
    host,
    status_of,
    stopped,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

HOUR = 3600
NOW = 1000.0 * HOUR
SCHEDULE = ObservedSchedule("etcd", HOUR, 60, variables={"RESTIC_REPOSITORY": "s3:bucket"}, differences=())
PROOF = RepositoryProof("s3:bucket", "c1", checked=NOW - 30, snapshot_time=NOW - 600, restorable_until=NOW - 40)
EMPTY_PROOF = dataclasses.replace(PROOF, snapshot_time=0, restorable_until=0)
BACKUP = ObservedBackup(
    "/b/1.db", time=NOW - 600, count=1, moments=((1.0, NOW - 10),), scheduled=True, scheduled_at=1.0, identity=OWN
)
NO_BACKUP: dict[str, t.Any] = {"path": "", "time": 0.0, "count": 0, "moments": ()}


def member(
    number: int, proof: RepositoryProof | None = PROOF, schedule: ObservedSchedule | None = SCHEDULE, **backup: t.Any
) -> ObservedHost:
    changed = dataclasses.replace(BACKUP, **backup)
    return dataclasses.replace(host(number), clock=NOW, backup=changed, schedule=schedule, repository=proof)


def status(*members: ObservedHost) -> ClusterStatus:
    return status_of({f"etcd{number}": each for number, each in enumerate(members, 1)})


def codes(*members: ObservedHost) -> list[str]:
    return [finding.code for finding in status(*members).findings]


def stored_text(*members: ObservedHost) -> str:
    lines = format_status(status(*members), NOW).splitlines()
    return next(line for line in lines if "outside the hosts" in line).partition(": ")[2]


@pytest.mark.parametrize(
    ("members", "expected"),
    [
        ([member(1, unproven="no space", proven_at=NOW - 3 * HOUR - 1)], ["backup-unverified"]),
        ([member(1, unproven="no space", proven_at=NOW + 9 * HOUR)], ["backup-unverified"]),
        ([member(1, unproven="no space", proven_at=NOW - 3 * HOUR)], []),
        ([member(1, unproven="no space", scheduled_at=NOW - HOUR)], []),
        ([member(1, unproven="no space"), member(2, time=NOW - HOUR, proven=True, proven_at=NOW - HOUR)], []),
        ([member(1, unproven="no space", time=1.0)], ["backup-overdue"]),
    ],
    ids=["three intervals", "wrong clock", "two snapshots", "new schedule", "another member verifies", "no snapshots"],
)
def test_snapshots_that_stay_unverified_are_a_finding(members: list[ObservedHost], expected: list[str]) -> None:
    assert codes(*members) == expected


@pytest.mark.parametrize(("reason", "names_memory"), [(f"{NO_MEMORY}: killed", True), ("no space", False)])
def test_the_remedy_for_unverified_snapshots_fits_their_reason(reason: str, names_memory: bool) -> None:
    (found,) = status(member(1, unproven=reason, proven_at=0.0)).findings
    assert (found.code, reason in found.reason, "memory" in found.remedy) == ("backup-unverified", True, names_memory)


def test_the_turns_of_members_without_the_default_schedule_are_not_overdue() -> None:
    daily = ObservedSchedule("etcd", 24 * HOUR, default=True, differences=())
    scheduled = member(1, None, daily, time=NOW - 73 * HOUR, moments=())
    assert codes(scheduled) == ["backup-overdue"]
    assert codes(scheduled, member(2, None, None, scheduled=False, **NO_BACKUP)) == []


def test_an_unknown_revision_is_not_shown() -> None:
    assert "revision 0" not in format_status(status(member(1, revision=0)), NOW)


def test_a_proof_is_shown_with_its_location_and_age() -> None:
    members = [member(1), member(2, dataclasses.replace(PROOF, checked=NOW - 90)), member(3, None)]
    found = status(*members)
    assert (found.findings, found.not_checked, found.stored) == ((), (), NOW - 40)
    assert stored_text(*members) == "the state of 40 s ago, in s3:bucket, checked 30 s ago"


@pytest.mark.parametrize(
    "observed",
    [
        member(1, None, stored=NOW - 30),
        member(1, dataclasses.replace(PROOF, location="s3:previous"), scheduled_at=NOW - 20),
        member(1, dataclasses.replace(PROOF, cluster_id="c0"), stored=NOW - 30),
        member(1, schedule=dataclasses.replace(SCHEDULE, differences=("environment.RESTIC_REPOSITORY",))),
        member(1, None, scheduled_at=NOW - 800, **NO_BACKUP),
    ],
    ids=["earlier release", "other repository", "other cluster", "inventory has changed", "first backup is due"],
)
def test_without_a_proof_the_repository_is_not_checked(observed: ObservedHost) -> None:
    found = status(observed)
    assert (found.findings, found.stored) == ((), 0)
    assert "repository" in found.not_checked[-1].subject
    assert stored_text(observed) == "not checked"


def test_the_latest_proof_counts_even_if_it_is_bad_news() -> None:
    members = member(1), member(2, dataclasses.replace(EMPTY_PROOF, checked=NOW - 5))
    assert (codes(*members), status(*members).stored) == (["repository-no-snapshot"], 0)
    assert stored_text(*members).startswith("no snapshot")


@pytest.mark.parametrize(("failed_at", "stored"), [(NOW - 10, 0), (NOW - 100, NOW - 40)])
def test_a_failed_upload_voids_earlier_proofs(failed_at: float, stored: float) -> None:
    members = member(1), member(2, None, not_stored="wrong password", not_stored_at=failed_at, failed=True)
    assert (codes(*members), status(*members).stored) == (["backup-not-stored"], stored)


@pytest.mark.parametrize(("listed_at", "expected"), [(NOW - 10, ["repository-unreadable"]), (NOW - 100, [])])
def test_the_latest_listing_decides_whether_the_repository_is_readable(listed_at: float, expected: list[str]) -> None:
    members = member(1, listed_at=NOW - 30), member(2, listed_at=listed_at, unread="entry 0a1b2c3d")
    assert (codes(*members), bool(status(*members).stored)) == (expected, not expected)


def test_a_cluster_without_a_schedule_has_no_findings() -> None:
    old = dataclasses.replace(PROOF, checked=2.0, snapshot_time=1.0, restorable_until=1.0)
    assert codes(member(1, old, None, scheduled=False, time=1.0)) == []
    assert stored_text(member(1, None, None, scheduled=False)).startswith("never")
    assert "no share" in stored_text(member(1, old, None, scheduled=False, not_stored="no share", not_stored_at=NOW))


@pytest.mark.parametrize(
    ("other_time", "has_failed"), [(NOW - 55, False), (NOW - 70, False), (NOW - HOUR, True), (NOW + HOUR, True)]
)
def test_a_backup_that_another_member_has_taken_has_not_failed(other_time: float, has_failed: bool) -> None:
    found = status(member(1, failed=True, failed_at=NOW - 60), member(2, time=other_time))
    assert [finding.code for finding in found.findings] == ["backup-failed"] * has_failed
    assert found.backup_failed == ("etcd1",) * has_failed


@pytest.mark.parametrize(
    ("observed", "expected"),
    [
        (member(1, time=NOW - 3 * HOUR), []),
        (member(1, time=NOW - 3 * HOUR - 1), ["backup-overdue"]),
        (member(1, moments=((1.0, NOW - 901),)), ["backup-overdue"]),
        (member(1, dataclasses.replace(PROOF, restorable_until=NOW - 901)), ["repository-overdue"]),
        (member(1, None, **NO_BACKUP), ["backup-overdue", "repository-overdue"]),
        (dataclasses.replace(member(1, None, **NO_BACKUP), system=dataclasses.replace(SYSTEM, uid=1000)), []),
        (member(1, None, problem="/mnt did not answer.", **NO_BACKUP), []),
    ],
)
def test_backups_are_overdue_after_three_intervals(observed: ObservedHost, expected: list[str]) -> None:
    assert codes(observed) == expected


@pytest.mark.parametrize(
    ("first", "second", "every", "expected"),
    [
        (member(1), host(2), "1h", ["etcd2"]),
        (host(1), host(2), "1h", ["etcd1", "etcd2"]),
        (member(1), member(2), "1h", []),
        (member(1), host(2), "", []),
        (member(1), stopped(2, data="absent"), "1h", []),
        (member(1), host(2, learner=True), "1h", []),
    ],
    ids=["one timer", "no timer", "all timers", "no schedule in the inventory", "blank host", "learner"],
)
def test_a_voter_without_its_backup_timer_is_reported(
    first: ObservedHost, second: ObservedHost, every: str, expected: list[str]
) -> None:
    hostvars = HostVars()
    for name, observed in {"etcd1": first, "etcd2": second}.items():
        values = {"cluster": "etcd", "name": name, "backup_every": every}
        spec = {field: value for field, value in values.items() if field in fields_with(Needed.STATUS)}
        hostvars[name] = {"__etcd_observed": {"server": encode(observed), "spec": spec}}
    hosts = list(hostvars)
    variables = {"hostvars": hostvars, "ansible_play_hosts_all": hosts, "ansible_play_hosts": hosts}
    (found,) = build_cluster_statuses(hosts, variables)
    assert [finding.subject for finding in found.findings if finding.code == "backup-stopped"] == expected


def test_a_new_member_does_not_hide_overdue_backups() -> None:
    assert codes(member(1, time=1.0), member(2, None, scheduled_at=NOW, **NO_BACKUP)) == ["backup-overdue"]


@pytest.mark.parametrize(("age_hours", "is_overdue"), [(5, False), (7, True)])
def test_an_absent_host_may_have_a_later_backup(age_hours: int, is_overdue: bool) -> None:
    found = status_of({"etcd1": member(1, time=NOW - age_hours * HOUR)}, {"etcd2": "is unreachable"})
    assert bool(found.findings) is is_overdue
    assert "etcd2" in found.not_checked[0].subject


@pytest.mark.parametrize(
    ("broken", "code", "terms"),
    [
        (member(1, not_stored="denied", not_stored_at=NOW), "backup-not-stored", ["etcd_backup_restic"]),
        (member(1, EMPTY_PROOF), "repository-no-snapshot", ["quorum.etcd.backup"]),
        (member(1, schedule=dataclasses.replace(SCHEDULE, differences=(STOPPED,))), "backup-stopped", ["site"]),
        (member(1, listed_at=NOW, unread="entry 0a1b2c3d"), "repository-unreadable", ["snapshots/"]),
        (member(1, failed=True), "backup-failed", ["systemctl"]),
        (member(1, damaged=("/b/2.db",)), "backup-damaged", ["quorum.etcd.backup"]),
        (member(1, time=1.0), "backup-overdue", ["journalctl"]),
        (member(1, unproven="no space"), "backup-unverified", ["quorum.etcd.backup"]),
        (member(1, None), "repository-overdue", ["journalctl"]),
    ],
)
def test_the_state_after_the_remedy_has_no_finding(broken: ObservedHost, code: str, terms: list[str]) -> None:
    def check(observed: ObservedHost) -> None:
        for finding in status(observed).findings:
            raise QuorumError(finding.reason, remedy=finding.remedy)

    assert codes(broken) == [code]
    tried(lambda: check(broken), lambda: check(member(1)), mentions=terms)
