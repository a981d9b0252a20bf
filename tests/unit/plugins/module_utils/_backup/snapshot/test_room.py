# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the space that scheduled backups leave for etcd, and which snapshots they delete to make room."""

from __future__ import annotations

import dataclasses
import json
import os
import shutil
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.disk_usage import measure_backups, measure_file
from ansible_collections.quorum.etcd.plugins.module_utils._backup.on_demand import BackupRequest, take_and_prune
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import reserve, room, scheduled
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.directory import lock_backup_directory
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    PARTIAL,
    SnapshotError,
    list_deleted_snapshots,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.stored_note import LastTurn, write_last_turn
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.unprivileged import Scratch
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import Cluster
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import pieces_to_replay
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import UnmanagedServer
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import COPY, Branch, Position
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedDisk
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.host_tool import launcher
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import FakeDisk
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.scheduled_host import (
    DATABASE,
    DAY,
    HOUR,
    MIB,
    NOW,
    RESERVE,
    UNVERIFIED,
    VERIFIED,
    Host,
)
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock
from ansible_collections.quorum.etcd.tests.unit.support.plain_restic import PlainRestic
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import FakePrograms


@pytest.fixture
def host(archived: ArchivedMember, etcd: FakeEtcd, clock: FakeClock, monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(archived, etcd, clock, monkeypatch)


@pytest.fixture
def repository(restic: PlainRestic, monkeypatch: pytest.MonkeyPatch) -> PlainRestic:
    monkeypatch.setenv("RESTIC_REPOSITORY", "plain")
    return restic


def use_devices(monkeypatch: pytest.MonkeyPatch, **devices: str) -> None:
    """Put each directory on the device that is given for its last component. Other directories are unknown."""

    def observe(paths: t.Iterable[str]) -> list[ObservedDisk]:
        named = {path: devices.get(os.path.basename(path)) for path in paths}
        return [ObservedDisk(path, "/", device, "ext4") for path, device in named.items() if device]

    monkeypatch.setattr(reserve, "observe_disks", observe)


# The space that stays free


@pytest.mark.parametrize(
    ("free_bytes", "is_verified"),
    [(UNVERIFIED - 1, None), (UNVERIFIED, False), (VERIFIED - 1, False), (VERIFIED, True)],
)
def test_a_snapshot_and_its_test_restore_leave_the_space_of_etcd(
    host: Host, free_bytes: int, is_verified: bool | None
) -> None:
    host.leave_free(free_bytes)
    snapshot = host.try_to_take()
    assert (snapshot and snapshot.proven, len(host.etcd.servers)) == (is_verified, bool(is_verified))


@pytest.mark.parametrize(("spare_bytes", "save_count"), [(-1, 1), (0, 2)])
def test_a_second_snapshot_leaves_the_space_of_etcd(host: Host, spare_bytes: int, save_count: int) -> None:
    host.etcd.database_bytes = size = 200 * MIB
    host.leave_free(3 * size + 160 * MIB + RESERVE - DATABASE + size + spare_bytes)
    save = host.etcd.binaries.save

    def save_and_fill(*arguments: str) -> None:
        save(*arguments)
        host.capacity_bytes -= size

    with mock.patch.object(host.etcd.binaries, "save", side_effect=save_and_fill) as saves:
        host.take()
    assert saves.call_count == save_count


def test_a_backup_that_a_user_starts_keeps_its_limits_and_deletes_nothing_early(
    host: Host, repository: PlainRestic
) -> None:
    host.add(3, 2, 1, is_stored=True)
    host.leave_free(DATABASE + 160 * MIB, less_snapshots=1)
    with pytest.raises(SnapshotError):
        take_and_prune(BackupRequest(host.directory, "etcd", keep_seconds=7 * DAY), host.etcd.binaries)
    host.leave_free(2 * DATABASE + 160 * MIB + 1)
    assert take_and_prune(BackupRequest(host.directory, "etcd", keep_seconds=7 * DAY), host.etcd.binaries)[0].proven
    assert host.ages == [0, 1, 2, 3]


@pytest.mark.parametrize(
    ("devices", "expected_bytes"),
    [
        ({"backups": "a", "data": "a", "wal": "a"}, RESERVE),
        ({"backups": "a", "data": "a", "wal": "b"}, DATABASE + 16 * MIB),
        ({"backups": "a", "data": "b", "wal": "a"}, 7 * 64_000_000),
        ({"backups": "a", "data": "b", "wal": "b"}, 0),
        ({"backups": "a"}, RESERVE),
        ({"data": "b", "wal": "b"}, RESERVE),
    ],
    ids=["one disk", "WAL elsewhere", "data elsewhere", "own disk", "member unknown", "backups unknown"],
)
def test_only_the_parts_of_the_member_on_the_same_file_system_are_reserved(
    host: Host, monkeypatch: pytest.MonkeyPatch, devices: dict[str, str], expected_bytes: int
) -> None:
    use_devices(monkeypatch, **devices)
    assert reserve.measure_reserve(host.config, host.directory, DATABASE) == expected_bytes


def test_a_disk_of_its_own_keeps_the_previous_limit(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    use_devices(monkeypatch, backups="a", data="b", wal="b")
    host.leave_free(DATABASE + 160 * MIB - 1)
    assert host.try_to_take() is None
    host.leave_free(DATABASE + 160 * MIB)
    assert host.try_to_take()


def test_the_reserve_follows_the_settings_and_the_files_of_the_member(host: Host) -> None:
    wal = host.config_dir / "elsewhere"
    wal.mkdir()
    (wal / "0.wal").write_bytes(os.urandom(MIB))
    with (host.config_dir / "etcd.env").open("a") as settings:
        settings.write(f'ETCD_WAL_DIR="{wal}"\nETCD_MAX_WALS="10"\n')
    expected_bytes = RESERVE + 5 * 64_000_000 - measure_file(str(wal / "0.wal"))
    assert reserve.measure_reserve(host.config, host.directory, DATABASE) == expected_bytes
    unmanaged = dataclasses.replace(host.config, server=UnmanagedServer("/nowhere", str(wal)))
    assert reserve.measure_reserve(unmanaged, host.directory, DATABASE) == expected_bytes - 5 * 64_000_000


@pytest.mark.parametrize(("device", "has_data", "member_count"), [("a", True, 2), ("b", True, 1), ("a", False, 1)])
def test_the_members_of_other_clusters_on_the_disk_keep_their_space_too(
    host: Host, monkeypatch: pytest.MonkeyPatch, device: str, has_data: bool, member_count: int
) -> None:
    other = host.config_dir / "other"
    for directory, has_database in ((host.config_dir / "data", True), (other / "keys", has_data)):
        (directory / "member/snap").mkdir(parents=True)
        if has_database:
            (directory / "member/snap/db").write_bytes(bytes(DATABASE))
    (other / "etcd.env").write_text(f'ETCD_DATA_DIR="{other}/keys"\nETCD_WAL_DIR="{other}/log"\n')
    monkeypatch.setattr(launcher, "LINK", str(host.config_dir / "etcd-away"))
    os.symlink(host.config_dir / "away", launcher.LINK)
    os.symlink(other / "away", f"{launcher.LINK}-other")
    use_devices(monkeypatch, backups="a", data="a", wal="a", keys=device, log=device)
    assert reserve.measure_reserve(host.config, host.directory) == member_count * RESERVE


def test_the_largest_database_of_the_cluster_counts_for_the_archiver_too(host: Host) -> None:
    statuses = [{"Status": {"dbSize": size}} for size in (DATABASE, 9 * MIB)]
    seen = Cluster(host.etcd.binaries)
    with mock.patch.object(host.etcd.binaries, "run_etcdctl", return_value=statuses):
        needs = room.make_room_for_snapshot(host.config, None, seen, mock.Mock())
    assert needs.unverified == UNVERIFIED + 16 * MIB
    assert reserve.measure_reserve(host.config, host.directory) == RESERVE + 8 * MIB


def test_a_database_that_has_grown_since_the_turn_counts_without_its_preallocated_end(host: Host) -> None:
    database = host.config_dir / "data/member/snap/db"
    database.parent.mkdir(parents=True)
    size = database.write_bytes(host.archived.store.encode())
    os.truncate(database, 16 * MIB)
    assert reserve.measure_demand(host.config, LastTurn(database_bytes=1)).database_bytes == size


def test_the_database_of_a_standby_member_does_not_count() -> None:
    programs = FakePrograms(1, {})
    seen = Cluster(programs)
    seen._members[-1]["clientURLs"] = ["standby"]
    with mock.patch.object(programs, "run_etcdctl", return_value=[]) as etcdctl:
        seen.find_largest_database_bytes()
    assert sorted(etcdctl.call_args.kwargs["endpoint"].split(",")) == ["u1", "u2", "u3"]


@pytest.mark.parametrize(("spare_bytes", "is_verified"), [(-1, False), (0, True)])
def test_a_test_restore_outside_a_share_leaves_the_space_of_etcd(
    host: Host, monkeypatch: pytest.MonkeyPatch, spare_bytes: int, is_verified: bool
) -> None:
    use_devices(monkeypatch, backups="share", scratch="a", data="a", wal="a")
    monkeypatch.setattr(reserve, "probe_scratch", lambda *_arguments: Scratch("/scratch", copies_snapshots=True))
    scratch = FakeDisk(2 * DATABASE + 160 * MIB + RESERVE + spare_bytes)
    monkeypatch.setattr(shutil, "disk_usage", lambda path: scratch if path == "/scratch" else FakeDisk())
    assert host.take().proven == is_verified


@pytest.mark.parametrize(("spare_bytes", "is_verified"), [(-1, False), (0, True)])
def test_the_copy_for_a_test_restore_without_acls_leaves_the_space_of_etcd(
    host: Host, monkeypatch: pytest.MonkeyPatch, spare_bytes: int, is_verified: bool
) -> None:
    monkeypatch.setattr(reserve, "probe_scratch", lambda *_arguments: Scratch(host.directory, copies_snapshots=True))
    host.leave_free(VERIFIED + DATABASE + spare_bytes)
    assert host.take().proven == is_verified


def test_a_repository_on_the_disk_of_the_member_leaves_the_space_of_etcd(
    host: Host, repository: PlainRestic, monkeypatch: pytest.MonkeyPatch
) -> None:
    use_devices(monkeypatch, backups="b", same="a", other="c", data="a", wal="a")
    (snapshot,) = host.add(1)

    def upload(name: str, free_bytes: int) -> None:
        (host.config_dir / name).mkdir(exist_ok=True)
        monkeypatch.setenv("RESTIC_REPOSITORY", f"local:{host.config_dir / name}")
        host.leave_free(free_bytes)
        scheduled.store(host.config, host.etcd.binaries, snapshot)

    tried(
        lambda: upload("same", RESERVE - DATABASE),
        lambda: upload("same", RESERVE),
        lambda: upload("other", MIB),
        mentions=["etcd_backup_restic"],
    )
    assert len(repository.entries) == 2


def test_the_configuration_of_an_earlier_release_works(host: Host) -> None:
    """The tool only relies on the settings that it has always needed."""
    released = {
        "cluster": "etcd",
        "directory": host.directory,
        "metrics": "",
        "every": DAY,
        "keep": 7 * DAY,
        "offset": 0,
    }
    (host.config_dir / "backup.json").write_text(json.dumps(released))
    host.add(9, 8, 1)
    host.leave_free(VERIFIED, less_snapshots=1)
    host.clock.now = NOW + 2 * DAY  # the turn of this member
    scheduled.main(str(host.config_dir / "backup.json"))
    assert host.ages == [-2, 1]  # with three members, each keeps two snapshots whatever their age


# The snapshots that are deleted


@pytest.mark.parametrize(("missing_count", "ages"), [(0, [0, 1, 2, 3, 4]), (1, [0, 1, 2, 3]), (3, [0, 1])])
def test_only_as_many_stored_snapshots_as_necessary_are_deleted(
    host: Host, repository: PlainRestic, missing_count: int, ages: list[int]
) -> None:
    host.add(4, 3, 2, 1, is_stored=True)
    host.leave_free(VERIFIED, less_snapshots=missing_count)
    repository.calls.clear()
    assert host.take().proven
    assert (host.ages, repository.calls.count("snapshots")) == (ages, bool(missing_count))


def test_expired_snapshots_are_deleted_without_a_repository(host: Host) -> None:
    host.add(9, 8, 7.5, 6, 5)
    host.leave_free(VERIFIED, less_snapshots=2)
    assert host.take().proven
    assert (host.ages, list_deleted_snapshots(host.directory)) == ([0, 5, 6, 7.5], ())


def test_stored_snapshots_are_deleted_before_any_snapshot_is_uploaded(host: Host, repository: PlainRestic) -> None:
    host.add(8, 5, 3)
    host.add(4, 2, 1, is_stored=True)
    host.leave_free(VERIFIED, less_snapshots=3)
    assert host.take().proven
    assert host.ages == [0, 1, 3, 5]


def test_nothing_is_deleted_unless_that_makes_enough_room(host: Host, repository: PlainRestic) -> None:
    host.add(8, 3, 2, 1, is_stored=True)
    host.leave_free(UNVERIFIED, less_snapshots=4)
    assert (host.try_to_take(), host.ages) == (None, [1, 2, 3, 8])
    host.leave_free(VERIFIED, less_snapshots=4)
    assert (host.take().proven, host.ages) == (False, [0, 1, 2, 3, 8])


def test_room_is_made_for_the_snapshot_alone_if_no_verification_can_fit(host: Host, repository: PlainRestic) -> None:
    host.add(3, 2, 1, is_stored=True)
    host.leave_free(UNVERIFIED, less_snapshots=1)
    assert (host.take().proven, host.ages) == (False, [0, 1, 2])


def test_room_is_left_for_the_wal_archive(host: Host, repository: PlainRestic, monkeypatch: pytest.MonkeyPatch) -> None:
    """On a disk of its own, a piece and a replay need more free space than the verification of a small snapshot."""
    use_devices(monkeypatch, backups="a", data="b", wal="b")
    host.configure(log_every_seconds=60)
    host.add(3, 2, 1, is_stored=True)
    host.leave_free(2 * DATABASE + 336 * MIB, less_snapshots=1)
    host.take()
    assert host.ages == [0, 1, 2]


def test_unverified_snapshots_do_not_take_the_room_of_the_wal_archive(host: Host, repository: PlainRestic) -> None:
    host.configure(log_every_seconds=60)
    host.add(3, 2, 1, is_stored=True)
    host.leave_free(UNVERIFIED + 16 * MIB, less_snapshots=1)
    assert (host.take().proven, host.ages) == (False, [0, 1, 2])


def test_snapshots_are_verified_again_after_a_late_upload(host: Host, repository: PlainRestic) -> None:
    """The forecast asks for this much room: two snapshots, and the next snapshot with its verification."""
    host.add(5, is_stored=True)
    host.add(4, 3, 2, 1, is_stored=True, proven=False)
    host.leave_free(VERIFIED, less_snapshots=3)
    assert (host.take().proven, host.ages) == (True, [0, 1, 5])


@pytest.mark.parametrize("future_ages", [(), (-50,)], ids=["steady clock", "clock was ahead"])
def test_the_newest_and_the_newest_verified_snapshot_stay(
    host: Host, repository: PlainRestic, future_ages: tuple[int, ...]
) -> None:
    host.add(*future_ages, 12, 11, is_stored=True)
    host.add(10, 9, is_stored=True, proven=False)
    host.leave_free(UNVERIFIED, less_snapshots=3)
    assert host.try_to_take() is None
    host.leave_free(UNVERIFIED, less_snapshots=2)
    host.take()
    assert host.ages == [*future_ages, 0, 9, 11]


def fail_to_list(repository: PlainRestic, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Restic, "_run", lambda *_arguments, **_options: (1, "", "Fatal: connection refused"))


def change_entries(**fields: t.Any) -> t.Callable[[PlainRestic, pytest.MonkeyPatch], None]:
    def change(repository: PlainRestic, _monkeypatch: pytest.MonkeyPatch) -> None:
        repository.entries = [{**entry, **fields} for entry in repository.entries]

    return change


def change_stored_files(repository: PlainRestic, change: t.Callable[[Path], None]) -> None:
    for path in repository._directory.rglob("*.db"):
        change(path)


def reject_uploads(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Restic, "_add_entry", mock.Mock(side_effect=SnapshotError("no space left on device")))


DOUBTS: dict[str, t.Callable[[PlainRestic, pytest.MonkeyPatch], None]] = {
    "no answer": fail_to_list,
    "unreadable entry": lambda restic, _patch: setattr(restic, "warnings", "could not load snapshot 0123abcd: damaged"),
    "unreadable list": lambda restic, _patch: setattr(restic, "warnings", "could not load snapshots: timeout"),
    "emptied since the upload": lambda restic, _patch: restic.entries.clear(),
    "no longer configured": lambda _restic, patch: patch.delenv("RESTIC_REPOSITORY"),
    "another cluster": change_entries(tags=["quorum.etcd", "cluster=c2"]),
    "a copy of the cluster": change_entries(tags=["quorum.etcd", "cluster=c2", "cluster=c1"]),
    "a clone with other data": change_entries(excludes=["quorum.etcd.state=99_0_99"]),
    "an early release": change_entries(tags=["quorum.etcd"]),
    "only the description": lambda restic, _patch: change_stored_files(restic, os.unlink),
    "shortened by a repair": lambda restic, _patch: change_stored_files(restic, lambda path: os.truncate(path, 0)),
}


@pytest.mark.parametrize("doubt", DOUBTS)
def test_nothing_is_deleted_early_without_proof_from_the_repository(
    host: Host, repository: PlainRestic, monkeypatch: pytest.MonkeyPatch, doubt: str
) -> None:
    host.add(3, 2, 1, is_stored=True)
    host.leave_free(UNVERIFIED, less_snapshots=1)
    DOUBTS[doubt](repository, monkeypatch)
    reject_uploads(monkeypatch)
    assert (host.try_to_take(), host.ages) == (None, [1, 2, 3])


@pytest.mark.parametrize("doubt", ["emptied since the upload", "only the description", "shortened by a repair"])
def test_a_snapshot_that_the_repository_lacks_is_uploaded_when_its_room_is_needed(
    host: Host, repository: PlainRestic, monkeypatch: pytest.MonkeyPatch, doubt: str
) -> None:
    oldest = host.add(4, 3, 2, 1, is_stored=True)[:2]
    contents = [Path(snapshot.path).read_bytes() for snapshot in oldest]
    DOUBTS[doubt](repository, monkeypatch)
    host.leave_free(VERIFIED, less_snapshots=2)
    assert (host.take().proven, host.ages) == (True, [0, 1, 2])
    stored = [repository._list_files(entry["id"])[entry["paths"][0]] for entry in repository.entries[-2:]]
    assert sorted(file.read_bytes() for file in stored) == sorted(contents)


def test_a_new_repository_is_created_although_no_snapshot_has_room(
    host: Host, repository: PlainRestic, monkeypatch: pytest.MonkeyPatch
) -> None:
    list_entries = Restic.list_entries

    def list_if_created(restic: Restic) -> object:
        if not repository.entries:
            raise SnapshotError("unable to open config file")
        return list_entries(restic)

    monkeypatch.setattr(Restic, "list_entries", list_if_created)
    host.add(3, 2, 1)
    host.leave_free(UNVERIFIED, less_snapshots=1)
    host.take()
    assert (host.ages, len(repository.entries)) == ([0, 1, 2], 1)


def test_no_restore_waits_for_an_upload(host: Host, repository: PlainRestic, monkeypatch: pytest.MonkeyPatch) -> None:
    add_entry = Restic._add_entry

    def add_during_restore(restic: Restic, *words: str) -> None:
        with lock_backup_directory(host.directory, waits=False):
            add_entry(restic, *words)

    monkeypatch.setattr(Restic, "_add_entry", add_during_restore)
    host.add(3, 2, 1)
    host.leave_free(VERIFIED, less_snapshots=1)
    assert (host.take().proven, len(repository.entries)) == (True, 1)


@pytest.mark.parametrize(("missing_count", "ages"), [(0, [1, 2, 3, 9]), (2, [1, 2]), (50, [1])])
def test_a_member_that_is_short_of_space_does_not_wait_for_its_turn(
    host: Host, repository: PlainRestic, missing_count: int, ages: list[int]
) -> None:
    host.add(9, 3, 2, 1, is_stored=True)
    host.leave_free(RESERVE, less_snapshots=missing_count)
    write_last_turn(host.config, LastTurn("c1", 1, DATABASE))
    Path(host.config.path).write_text(host.config.render())
    host.etcd.has_quorum = False
    with pytest.raises(SnapshotError):
        scheduled.main(host.config.path)
    assert host.ages == ages


def test_the_files_of_a_running_backup_cause_no_deletion(host: Host, repository: PlainRestic) -> None:
    host.add(3, 2, 1, is_stored=True)
    host.leave_free(0)
    with lock_backup_directory(host.directory):
        host.tidy()
    assert host.ages == [1, 2, 3]


@pytest.mark.parametrize(("wal_file_count", "surplus_bytes"), [(6, 0), (7, 64_000_000), (9, 64_000_000)])
def test_a_snapshot_leaves_room_for_a_restore_once_etcd_has_purged_its_wal(
    host: Host, monkeypatch: pytest.MonkeyPatch, wal_file_count: int, surplus_bytes: int
) -> None:
    disk = ObservedDisk("", "/", "a", "ext4", wal_size=wal_file_count * 64_000_000)
    monkeypatch.setattr(
        reserve, "observe_disks", lambda paths: [dataclasses.replace(disk, path=path) for path in paths]
    )
    host.leave_free(3 * DATABASE + 320 * MIB - surplus_bytes - 1)
    assert host.try_to_take() is None
    host.leave_free(3 * DATABASE + 320 * MIB - surplus_bytes)
    assert host.try_to_take()


@pytest.mark.parametrize(
    ("delay_seconds", "is_verified", "ages"),
    [(8, True, [0, 1, 2]), (DAY, False, [0, 1, 2, 3])],
    ids=["late", "never"],
)
def test_the_space_is_measured_after_each_deletion(
    host: Host,
    repository: PlainRestic,
    monkeypatch: pytest.MonkeyPatch,
    delay_seconds: int,
    is_verified: bool,
    ages: list[int],
) -> None:
    """ZFS shows free space late. A snapshot of the file system keeps the space of deleted files."""
    host.add(4, 3, 2, 1, is_stored=True)
    deleted_at: list[float] = []

    def measure(_path: str) -> FakeDisk:
        deleted_at.extend([host.clock.now] * (4 - len(deleted_at) - sum(age > 0.5 for age in host.ages)))
        freed_count = sum(host.clock.now - moment >= delay_seconds for moment in deleted_at)
        return FakeDisk(VERIFIED - (2 - freed_count) * host.snapshot_bytes)

    monkeypatch.setattr(shutil, "disk_usage", measure)
    assert (host.take().proven, [round(age) for age in host.ages]) == (is_verified, ages)


def test_a_deletion_that_refills_the_reserved_blocks_has_freed_space(
    host: Host, repository: PlainRestic, monkeypatch: pytest.MonkeyPatch
) -> None:
    host.add(4, 3, 2, 1, is_stored=True)
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: FakeDisk(0, used=host._count_used_bytes()))
    host.tidy()
    assert host.ages == [1]


def test_a_snapshot_with_another_hard_link_is_not_deleted_for_room_but_counts_as_used(
    host: Host, repository: PlainRestic
) -> None:
    os.link(host.add(3, 2, 1, is_stored=True)[0].path, host.config_dir / "link")
    assert measure_backups(host.directory, "etcd", ["c1"]).snapshot_bytes == 3 * host.snapshot_bytes
    host.leave_free(VERIFIED, less_snapshots=1)
    assert (host.take().proven, host.ages) == (True, [0, 1, 3])


@pytest.mark.parametrize("step", ["snapshot", "upload"])
def test_a_full_repository_on_the_disk_of_the_member_is_pruned(
    host: Host, repository: PlainRestic, monkeypatch: pytest.MonkeyPatch, step: str
) -> None:
    monkeypatch.setenv("RESTIC_REPOSITORY", str(host.config_dir))
    for snapshot in host.add(4.5, 3.5, 2.5, is_stored=True):
        os.unlink(snapshot.path)
    (newest,) = host.add(1.5 if step == "snapshot" else 0)
    host.configure(keep_seconds=DAY)
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: FakeDisk(0 if repository.entries[1:] else VERIFIED))
    if step == "snapshot":
        assert host.take().proven
    else:
        scheduled.store(host.config, host.etcd.binaries, newest)
        assert repository.entries[-1]["paths"][0] == newest.path


def test_expired_snapshots_make_room_while_the_repository_is_down(
    host: Host, repository: PlainRestic, monkeypatch: pytest.MonkeyPatch
) -> None:
    host.add(8, 3, 2, is_stored=True)
    host.leave_free(UNVERIFIED, less_snapshots=1)
    fail_to_list(repository, monkeypatch)
    host.take()
    assert host.ages == [0, 2, 3]


@pytest.mark.parametrize("jump_days", [5, 365])
def test_a_jump_of_the_clock_expires_no_snapshot_on_a_full_disk(host: Host, jump_days: int) -> None:
    host.add(4, 3, 2, 1)
    host.tidy()
    host.clock_error_seconds = jump_days * DAY
    host.leave_free(UNVERIFIED, less_snapshots=1)
    assert (host.try_to_take(), host.ages) == (None, [1, 2, 3, 4])
    host.clock.now += 3.5 * DAY
    host.take()
    assert host.ages[1:] == [1, 2, 3]


@pytest.mark.parametrize("jump_days", [-365, -3, 5, 365])
def test_a_snapshot_from_a_wrong_clock_expires_on_time(host: Host, jump_days: int) -> None:
    host.configure(every_seconds=7 * DAY)
    host.tidy()
    host.clock_error_seconds = jump_days * DAY
    wrong = host.take()
    host.clock_error_seconds, existed = 0, []
    for _turn in range(4):
        host.clock.now += 2 * DAY + 1000
        host.take()
        existed.append(os.path.exists(wrong.path))
    assert existed == [True, True, True, False]


def test_a_backup_on_request_does_not_trust_a_jump_of_the_clock(host: Host) -> None:
    host.add(6, 5, 4, 1)
    host.tidy()
    host.clock_error_seconds = 5 * DAY
    request = BackupRequest(host.directory, "etcd", str(host.config_dir), keep_seconds=7 * DAY)
    assert take_and_prune(request, host.etcd.binaries)[1] == []


def test_a_host_that_was_stuck_without_a_record_of_its_clock_recovers(host: Host) -> None:
    host.add(24, 23, 22, 21)
    host.leave_free(UNVERIFIED, less_snapshots=2)
    host.take()
    assert host.ages == [0, 21, 22]


@pytest.mark.parametrize("keep_days", [7, 1], ids=["same retention", "shortened retention"])
def test_snapshots_that_have_failed_for_long_are_no_jump_of_the_clock(host: Host, keep_days: int) -> None:
    host.configure(every_seconds=HOUR)
    host.add(0.4, 0.3, 0.2, 0.1)
    host.leave_free(RESERVE)
    for day in range(keep_days + 2):
        host.clock.now = NOW + day * DAY
        assert host.try_to_take() is None
    host.configure(keep_seconds=keep_days * DAY)
    host.leave_free(UNVERIFIED, less_snapshots=2)
    host.take()
    assert host.ages == [-keep_days - 1, 0.1, 0.2]


@pytest.mark.parametrize(
    "description",
    [
        {"cluster_id": "c2"},
        {"cluster": "clone"},
        {
            "cluster_id": "c2",
            "former_ids": ["c1"],
            "branches": [str(Branch("c2", "c1", COPY, NOW - 9 * DAY, Position()))],
        },
    ],
    ids=["same name", "same ID", "copy"],
)
def test_the_snapshots_of_other_clusters_stay(
    host: Host, repository: PlainRestic, description: dict[str, t.Any]
) -> None:
    host.add(8, 5, 4, is_stored=True, **description)
    host.add(2, 1, is_stored=True)
    host.leave_free(UNVERIFIED, less_snapshots=2)
    assert host.try_to_take() is None
    host.leave_free(UNVERIFIED, less_snapshots=1)
    host.take()
    assert host.ages == [0, 1, 4, 5, 8]


def test_a_copy_does_not_delete_the_snapshots_of_its_original(host: Host, repository: PlainRestic) -> None:
    host.add(8, 5, 4, is_stored=True, cluster_id="c0")
    host.add(
        2, 1, is_stored=True, former_ids=["c0"], branches=[str(Branch("c1", "c0", COPY, NOW - 3 * DAY, Position()))]
    )
    host.leave_free(UNVERIFIED, less_snapshots=2)
    assert (host.try_to_take(), host.ages) == (None, [1, 2, 4, 5, 8])


# The WAL archive


def archive_days(host: Host, day_count: int) -> None:
    """Archive a piece with a raft snapshot, and take a stored snapshot, on each of the last days."""
    host.configure(log_every_seconds=60)
    for age in range(day_count, 0, -1):
        for moment in (NOW - age * DAY - 20, NOW - age * DAY - 10):
            host.archived.put_times(moment - 1)
            host.archived.archive(moment, raft_snapshot=True)
        host.add(age, is_stored=True)


def list_replayable_ages(host: Host) -> list[int]:
    """Prune the WAL archive, and return the ages of the snapshots of ``archive_days`` on which it can be replayed."""
    host.tidy()
    last_index, pieces = len(host.archived.entries), host.archived.chain.pieces
    return [age for age in range(1, 20) if pieces_to_replay(pieces, last_index - 2 * (age - 1))]


def test_the_wal_archive_stays_for_the_whole_retention_without_local_snapshots(
    host: Host, repository: PlainRestic
) -> None:
    archive_days(host, 12)
    for snapshot in list_local_snapshots(host.directory)[1:]:
        os.unlink(snapshot.path)
        os.unlink(f"{snapshot.path}.json")
    assert list_replayable_ages(host) == [1, 2, 3, 4, 5, 6, 7, 8]


@pytest.mark.parametrize("jump_days", [0, 5, 365])
def test_a_jump_of_the_clock_shortens_neither_the_wal_archive_nor_the_repository(
    host: Host, repository: PlainRestic, jump_days: int
) -> None:
    archive_days(host, 6)
    host.leave_free(VERIFIED, less_snapshots=5)
    newest = host.take()
    assert host.ages == [0, 1]
    host.clock_error_seconds = jump_days * DAY
    host.leave_free(0)
    assert host.try_to_take() is None
    assert list_replayable_ages(host) == [1, 2, 3, 4, 5, 6]
    later = dataclasses.replace(newest, time=time.time())
    assert later.time - room.count_stored_seconds(host.config, later) == NOW - 7 * DAY


def test_a_snapshot_that_stays_only_because_it_is_verified_does_not_hold_the_wal_archive(
    host: Host, repository: PlainRestic
) -> None:
    archive_days(host, 12)
    for snapshot in list_local_snapshots(host.directory)[:-1]:
        os.unlink(snapshot.path)
    host.add(2, 1, proven=False)
    host.configure(keep_seconds=2 * DAY)
    assert (list_replayable_ages(host), host.ages) == ([1, 2, 3], [1, 2, 12])


def test_the_newest_snapshot_holds_the_wal_archive_until_the_next_snapshot_needs_the_room(
    host: Host, repository: PlainRestic
) -> None:
    archive_days(host, 12)
    for snapshot in list_local_snapshots(host.directory)[:-1]:
        os.unlink(snapshot.path)
    assert list_replayable_ages(host)[-1] == 12
    host.counted_files = "**/*.gz"
    host.leave_free(VERIFIED - 2)
    assert host.take().proven
    assert list_replayable_ages(host)[-1] == 8


def test_a_description_without_its_snapshot_expires(host: Host) -> None:
    for snapshot in host.add(8, 6):
        os.unlink(snapshot.path)
    host.take()
    assert [(NOW - each.time) / DAY for each in list_deleted_snapshots(host.directory)] == [6]


def test_a_wal_archive_that_fills_the_disk_still_expires(host: Host, repository: PlainRestic) -> None:
    archive_days(host, 6)
    host.leave_free(VERIFIED, less_snapshots=5)
    host.take()
    host.leave_free(0)
    host.clock.now += 4 * DAY
    assert host.try_to_take() is None
    assert list_replayable_ages(host) == [1, 2, 3, 4]


# The default schedule


@pytest.fixture
def default(host: Host, monkeypatch: pytest.MonkeyPatch) -> Host:
    """Return a host with the default schedule, whose member has the first turn in every third period."""
    host.configure(is_default=True)
    Path(host.config.path).write_text(host.config.render())
    monkeypatch.setattr(time, "sleep", lambda _seconds: None)
    return host


def test_each_voter_takes_a_first_snapshot_and_then_waits_for_its_turn(default: Host) -> None:
    default.add(0.5)
    for day in range(6):
        default.clock.now = NOW + day * DAY
        scheduled.main(default.config.path)
    assert default.ages == [-5, -2, 0, 0.5]


def test_the_default_schedule_expires_only_its_own_snapshots(default: Host) -> None:
    (taken,) = default.add(30)
    for suffix in ("", ".json"):  # etcd's default name for a member
        os.rename(taken.path + suffix, taken.path.replace("-n1.db", "-default.db") + suffix)
    default.add(20, 10)
    for day in range(10):
        default.clock.now = NOW + day * DAY
        default.take()
    assert default.ages == [-9, -8, -7, -6, -5, -4, -3, -2, 10, 20, 30]
    default.leave_free(0)
    default.clock.now += 30 * DAY
    default.tidy()
    assert default.ages == [-9, 10, 20, 30]


def test_the_default_schedule_never_uploads(default: Host, repository: PlainRestic) -> None:
    for day in range(0, 9, 2):
        default.clock.now = NOW + day * DAY
        scheduled.main(default.config.path)
    default.leave_free(0)
    default.tidy()
    assert (bool(default.ages), repository.calls) == (True, [])


@pytest.mark.parametrize(("size_gib", "margin_gib"), [(10, 2), (100, 5)])
def test_the_margin_of_the_default_schedule_prevents_a_snapshot_but_deletes_none(
    default: Host, monkeypatch: pytest.MonkeyPatch, size_gib: int, margin_gib: int
) -> None:
    for day in range(3):
        default.clock.now = NOW + day * DAY
        default.take()
    default.clock.now += 30 * DAY
    disk = FakeDisk(UNVERIFIED + (margin_gib << 30) - 1, total=size_gib << 30)
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: disk)
    assert (default.try_to_take(), default.ages) == (None, [-2, -1, 0])
    disk.free += 1
    assert default.try_to_take()


# Measurements


def test_the_usage_separates_clusters_and_includes_a_running_backup(host: Host) -> None:
    (own,) = host.add(1, member="n2")
    host.add(2, 3, cluster_id="c2")
    (host.archived.backups / f"{PARTIAL}x").mkdir()
    shutil.copy(own.path, host.archived.backups / f"{PARTIAL}x")
    usage = measure_backups(host.directory, "etcd", ["c1"])
    assert dataclasses.astuple(usage)[:3] == (2 * host.snapshot_bytes, 2 * host.snapshot_bytes, ("n2",))


@pytest.mark.parametrize(
    ("blocks_by_hour", "hourly_blocks"), [([9, 9, 9, 9], 0), ([1, 50, 2, 2, 1], 2), ([1, 50, 0, 0, 1], 0)]
)
def test_the_growth_of_the_wal_archive_ignores_a_single_import(
    host: Host, blocks_by_hour: list[int], hourly_blocks: int
) -> None:
    archive, block_bytes = host.archived.backups / "etcd.log", 65536
    archive.mkdir()
    for age, blocks in enumerate(reversed(blocks_by_hour), 1):
        (archive / f"{age}.gz").write_bytes(os.urandom(blocks * block_bytes))
        os.utime(archive / f"{age}.gz", (NOW - age * HOUR, NOW - age * HOUR))
    measured = dataclasses.astuple(measure_backups(host.directory, "etcd", []).archive)
    assert measured == (
        sum(blocks_by_hour) * block_bytes,
        (len(blocks_by_hour) - 1) * HOUR,
        hourly_blocks * block_bytes,
    )
