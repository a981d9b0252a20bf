# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the end of the snapshots that nobody has asked for, on one host."""

from __future__ import annotations

import dataclasses
import os
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup import unrequested
from ansible_collections.quorum.etcd.plugins.module_utils._backup.disk_usage import measure_backups
from ansible_collections.quorum.etcd.plugins.module_utils._backup.on_demand import BackupRequest, take_backup
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import stored_note
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.completion import read_completions
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.directory import lock_backup_directory
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    PARTIAL,
    BackupDiskFull,
    Snapshot,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic_entries import member_name
from ansible_collections.quorum.etcd.plugins.module_utils._backup.unrequested import UnrequestedSnapshots, record_clock
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.unrequested_snapshots import (
    AFTER,
    BEFORE,
    DEFAULT,
    Origin,
    SnapshotOwner,
    UnrequestedSnapshot,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.scheduled_host import (
    DAY,
    NOW,
    UNVERIFIED,
    VERIFIED,
    Host,
)
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock

UPGRADE, DAILY, REQUESTED = Origin(BEFORE, "3.7"), Origin(DEFAULT), Origin()
OWNER = SnapshotOwner("c1", "etcd")


class UpgradedHost(Host):
    """A member of the cluster c1 that runs etcd 3.6, and keeps its snapshots for a week."""

    @property
    def own(self) -> UnrequestedSnapshots:
        return UnrequestedSnapshots(self.directory, [OWNER])

    def add_with_origin(self, origin: Origin, age_in_days: float, **description: t.Any) -> Snapshot:
        (snapshot,) = self.add(age_in_days, **description)
        path = f"{Path(snapshot.path).with_suffix('')}{origin.suffix}.db"
        for suffix in ("", ".json"):
            os.rename(snapshot.path + suffix, path + suffix)
        return dataclasses.replace(snapshot, path=path)

    def attempt_upgrade(self, free_bytes: int = VERIFIED) -> str:
        """Take the snapshot before an upgrade an hour later, and return its path."""
        self.clock.now += 3600
        self.leave_free(free_bytes)
        request = BackupRequest(self.directory, "etcd", str(self.config_dir), origin=UPGRADE)
        return str(take_backup(request, self.etcd.binaries, pytest.fail)["snapshot"]["path"])

    def complete(self, minor_version: str = "3.7") -> None:
        self.own.record_completion(minor_version, check_mode=False)
        record_clock(self.config)

    def run_schedule(self, days: int) -> None:
        for _day in range(days):
            self.clock.now += DAY
            self.take()

    def observe(self) -> UnrequestedSnapshot:
        (snapshot,) = measure_backups(self.directory, "etcd", ["c1"], str(self.config_dir)).unrequested
        return snapshot

    @property
    def paths(self) -> set[str]:
        return {snapshot.path for snapshot in list_local_snapshots(self.directory)}


@pytest.fixture
def host(archived: ArchivedMember, etcd: FakeEtcd, clock: FakeClock, monkeypatch: pytest.MonkeyPatch) -> UpgradedHost:
    return UpgradedHost(archived, etcd, clock, monkeypatch)


@pytest.mark.parametrize(
    ("ending", "origin"),
    [
        ("n1-default", DAILY),
        ("n1-default-c1", DAILY),
        ("n1-before-3.7", UPGRADE),
        ("n1-before-3.7-c1", UPGRADE),
        ("n1-after-3.10", Origin(AFTER, "3.10")),
        ("n1", REQUESTED),
        ("default", REQUESTED),
        ("before-c1", REQUESTED),
        ("n1_before_3.7", REQUESTED),
        ("n1-before-3.7-keep", REQUESTED),
    ],
)
def test_the_name_shows_the_origin(ending: str, origin: Origin) -> None:
    assert Origin.parse(f"/srv/etcd-20270101T000000Z-{ending}.db") == origin


def test_the_repository_finds_the_member_in_the_name() -> None:
    assert member_name({"paths": [f"/srv/etcd-20270101T000000Z-n1{UPGRADE.suffix}.db"]}) == "n1"


# Attempts


def test_a_verified_snapshot_replaces_earlier_attempts(host: UpgradedHost) -> None:
    host.attempt_upgrade()
    host.attempt_upgrade(UNVERIFIED)
    last = host.attempt_upgrade()
    assert sorted(map(str, Path(host.directory).glob("*.db*"))) == [last, f"{last}.json"]


@pytest.mark.parametrize("first_free_bytes", [VERIFIED, UNVERIFIED], ids=["verified", "not verified"])
def test_unverified_snapshots_neither_replace_the_first_nor_pile_up(host: UpgradedHost, first_free_bytes: int) -> None:
    first = host.attempt_upgrade(first_free_bytes)
    for _attempt in range(3):
        last = host.attempt_upgrade(UNVERIFIED)
        assert host.paths == {first, last}


def test_a_snapshot_leaves_the_space_of_etcd_and_its_failure_deletes_nothing(host: UpgradedHost) -> None:
    first = host.attempt_upgrade()
    with pytest.raises(BackupDiskFull):
        host.attempt_upgrade(UNVERIFIED - 1)
    assert host.paths == {first}


@pytest.mark.parametrize(
    ("origin", "description"),
    [
        pytest.param(REQUESTED, {}, id="requested, or from release 2.0.0"),
        pytest.param(DAILY, {}, id="daily"),
        pytest.param(Origin(BEFORE, "3.6"), {"version": "3.5.35"}, id="earlier step"),
        pytest.param(UPGRADE, {"version": "3.8.0"}, id="downgrade to the same version"),
        pytest.param(UPGRADE, {"cluster_id": "c2"}, id="namesake"),
        pytest.param(UPGRADE, {"cluster": "clone"}, id="clone"),
    ],
)
def test_an_attempt_replaces_no_other_snapshot(host: UpgradedHost, origin: Origin, description: dict[str, str]) -> None:
    other = host.add_with_origin(origin, 30, **description)
    last = host.attempt_upgrade()
    assert host.paths == {other.path, last}


@pytest.mark.parametrize(("minor_version", "is_replaced"), [("3.6", True), ("3.7", False)])
def test_only_a_reverted_change_counts_as_an_attempt(host: UpgradedHost, minor_version: str, is_replaced: bool) -> None:
    first = host.attempt_upgrade()
    host.complete(minor_version)
    host.attempt_upgrade()
    assert [os.path.exists(path) for path in (first, f"{first}.completed")] == [not is_replaced] * 2


def test_a_new_attempt_ends_the_retention_of_a_reverted_change(host: UpgradedHost) -> None:
    host.attempt_upgrade()
    host.complete("3.6")
    host.attempt_upgrade(UNVERIFIED)
    assert (len(host.paths), read_completions(list_local_snapshots(host.directory))) == (2, {})


# Expiry

each_schedule = pytest.mark.parametrize("is_default", [True, False], ids=["default", "explicit"])


@each_schedule
def test_the_retention_begins_when_the_change_is_complete(host: UpgradedHost, is_default: bool) -> None:
    host.configure(is_default=is_default)
    snapshot = host.add_with_origin(UPGRADE, 0)
    host.run_schedule(10)
    host.complete()
    host.run_schedule(7)
    assert snapshot.path in host.paths
    host.clock.now += 1
    host.tidy()  # another member has the turn
    assert not list(Path(host.directory).glob("*-before-*"))


def test_a_requested_backup_does_not_expire_the_snapshot_of_an_unfinished_change(host: UpgradedHost) -> None:
    snapshot = host.add_with_origin(UPGRADE, 30)
    host.add(*range(1, 29))
    take_backup(BackupRequest(host.directory, "etcd", keep_seconds=7 * DAY), host.etcd.binaries, pytest.fail)
    assert (snapshot.path in host.paths, len(host.paths)) == (True, 9)


def test_the_default_schedule_expires_no_snapshot_of_unknown_origin_or_of_another_cluster(host: UpgradedHost) -> None:
    host.configure(is_default=True)
    final = host.add_with_origin(Origin(AFTER, "3.6"), 1)
    staying = {host.add_with_origin(REQUESTED, 2).path, host.add_with_origin(UPGRADE, 3, cluster_id="c2").path}
    UnrequestedSnapshots(host.directory, [SnapshotOwner("c2", "etcd")]).record_completion("3.7", check_mode=False)
    host.run_schedule(9)
    assert host.paths & {final.path, *staying} == staying


@each_schedule
def test_the_last_verified_snapshot_of_a_schedule_stays(host: UpgradedHost, is_default: bool) -> None:
    host.configure(is_default=is_default)
    snapshot = host.add_with_origin(UPGRADE, 0)
    host.complete()
    host.add_with_origin(DAILY, -1, proven=False)
    host.clock.now += 30 * DAY
    host.tidy()
    assert snapshot.path in host.paths


@pytest.mark.parametrize("errors_in_days", [(0, 30), (-30, 0)], ids=["ahead later", "behind at the completion"])
def test_a_wrong_clock_expires_nothing_early(host: UpgradedHost, errors_in_days: tuple[int, int]) -> None:
    host.configure(is_default=True)
    snapshot = host.add_with_origin(UPGRADE, -errors_in_days[0])
    host.clock_error_seconds = errors_in_days[0] * DAY
    host.complete()
    host.clock_error_seconds = errors_in_days[1] * DAY
    host.clock.now += DAY
    assert host.observe().retained_seconds == DAY
    host.run_schedule(6)
    assert snapshot.path in host.paths
    host.run_schedule(1)
    assert snapshot.path not in host.paths


@pytest.mark.parametrize("text", ["", "[]", "{}", '{"time": "soon", "minor_version": "3.7"}'])
def test_a_damaged_record_is_written_again(host: UpgradedHost, text: str) -> None:
    snapshot = host.add_with_origin(UPGRADE, 30)
    Path(f"{snapshot.path}.completed").write_text(text)
    assert host.observe().retained_seconds is None
    host.complete()
    assert host.observe().retained_seconds == 0


def test_a_repeated_completion_does_not_extend_the_retention(host: UpgradedHost) -> None:
    host.add_with_origin(UPGRADE, 0)
    assert host.own.record_completion("3.7", check_mode=True)
    assert host.observe().retained_seconds is None
    host.complete()
    host.clock.now += DAY
    assert host.own.record_completion("3.7", check_mode=False) == []
    assert host.observe().retained_seconds == DAY


def test_the_time_before_a_reboot_is_in_doubt_until_the_clock_is_recorded(
    host: UpgradedHost, monkeypatch: pytest.MonkeyPatch
) -> None:
    host.add_with_origin(UPGRADE, 0)
    host.complete()
    host.clock.now = NOW + 10 * DAY
    monkeypatch.setattr(stored_note, "boot_id", lambda: "next")
    monkeypatch.setattr(time, "monotonic", lambda: 2 * DAY)
    assert (host.observe().retained_seconds, host.observe().doubtful_seconds) == (2 * DAY, 8 * DAY)
    record_clock(host.config)
    assert (host.observe().retained_seconds, host.observe().doubtful_seconds) == (2 * DAY, 0)


# Deletion


def test_only_the_unrequested_snapshots_of_the_owners_are_deleted(host: UpgradedHost) -> None:
    staying = {
        host.add_with_origin(REQUESTED, 1).path,
        host.add_with_origin(DAILY, 2, cluster_id="c2").path,
        host.add_with_origin(DAILY, 3, cluster="clone").path,
        host.add_with_origin(DAILY, 4, cluster_id="", former_ids=["c1"]).path,
    }
    host.add_with_origin(UPGRADE, 5)
    host.complete()
    os.remove(host.add_with_origin(DAILY, 6).path)  # by an interrupted run
    os.truncate(host.add_with_origin(Origin(AFTER, "3.6"), 7).path, 10)
    before = set(Path(host.directory).iterdir())
    assert len(host.own.delete_all(check_mode=True)) == 3
    assert host.own.delete({os.path.basename(path) for path in staying}, check_mode=False) == []
    assert set(Path(host.directory).iterdir()) == before

    assert len(host.own.delete_all(check_mode=False)) == 3
    assert {str(path).replace(".db.json", ".db") for path in Path(host.directory).glob("*.db*")} == staying
    assert host.own.delete_all(check_mode=False) == []


def test_the_snapshot_of_a_running_backup_is_awaited_and_deleted(
    host: UpgradedHost, monkeypatch: pytest.MonkeyPatch
) -> None:
    Path(host.directory, f"{PARTIAL}running").mkdir()
    lock = lock_backup_directory

    def finish_backup_and_lock(*arguments: str) -> t.ContextManager[None]:
        host.add_with_origin(DAILY, 0)
        return lock(*arguments)

    monkeypatch.setattr(unrequested, "lock_backup_directory", finish_backup_and_lock)
    host.own.delete_all(check_mode=False)
    assert os.listdir(host.directory) == [".lock"]


def test_a_missing_directory_is_not_created(tmp_path: Path) -> None:
    snapshots = UnrequestedSnapshots(str(tmp_path / "missing"), [OWNER])
    snapshots.verify_change_is_possible()
    assert (snapshots.delete_all(check_mode=False), os.listdir(tmp_path)) == ([], [])


def test_an_untrusted_directory_is_only_refused_if_it_has_snapshots_to_delete(
    host: UpgradedHost, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(*_arguments: str) -> None:
        raise Refused("Another user can change the directory.")

    monkeypatch.setattr(unrequested, "verify_directory", refuse)
    host.add_with_origin(REQUESTED, 1)
    host.own.verify_change_is_possible()
    host.add_with_origin(DAILY, 2)
    with pytest.raises(Refused):
        host.own.verify_change_is_possible()
