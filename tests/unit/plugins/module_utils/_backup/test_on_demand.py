# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backups that a user requests with the module ``snapshot``."""

from __future__ import annotations

import dataclasses
import json
import os
import tempfile
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup import on_demand
from ansible_collections.quorum.etcd.plugins.module_utils._backup.on_demand import (
    BackupRequest,
    take_and_prune,
    take_backup,
    verify_backup_is_possible,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import directory
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.directory import NotMounted
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    BackupDiskFull,
    Snapshot,
    SnapshotError,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import NO_SPACE_REMEDY
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import FakeStore
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock
from ansible_collections.quorum.etcd.tests.unit.support.plain_restic import ENVIRONMENT, PlainRestic
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import DAY, FakePrograms, write


@pytest.fixture
def asked(tmp_path: Path, archived: ArchivedMember, etcd: FakeEtcd) -> BackupRequest:
    """Return a request for a cluster with a backup timer, whose archive has the keys 110 and 120."""
    archived.archive(101)
    archived.put_times(110, 120)
    archived.archive(200)
    etcd.store = archived.store
    config = {"cluster": "etcd", "service": "etcd", "metrics": str(tmp_path), "every": 60}
    (tmp_path / "backup.json").write_text(json.dumps(config))
    return BackupRequest(str(archived.backups), "etcd", str(tmp_path))


def take(etcd: FakeEtcd, request: BackupRequest, **options: t.Any) -> dict[str, t.Any]:
    warnings: list[str] = []
    return {
        **take_backup(dataclasses.replace(request, **options), etcd.binaries, warnings.append),
        "warnings": warnings,
    }


@pytest.mark.parametrize(("moment", "keys"), [("", ["110", "120"]), ("115", ["110"])])
def test_only_a_snapshot_of_the_present_counts_in_the_metrics(
    etcd: FakeEtcd, asked: BackupRequest, tmp_path: Path, moment: str, keys: list[str]
) -> None:
    result = take(etcd, asked, moment=moment)
    (snapshot,) = list_local_snapshots(asked.path)
    assert (result["snapshot"]["path"], snapshot.proven, list(FakeStore(snapshot.path).keys)) == (
        snapshot.path,
        True,
        keys,
    )
    assert (tmp_path / "etcd_backup_etcd.prom").exists() == (not moment)


def test_no_metrics_are_written_without_an_instance(
    etcd: FakeEtcd, asked: BackupRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    take(etcd, asked, config_dir="")
    assert not list(tmp_path.glob("*.prom"))


def test_metrics_that_cannot_be_written_are_a_warning(etcd: FakeEtcd, asked: BackupRequest, tmp_path: Path) -> None:
    (tmp_path / "etcd_backup_etcd.prom").mkdir()
    result = take(etcd, asked)
    assert (len(result["warnings"]), "failed" in result) == (1, False)


def test_a_snapshot_that_is_not_stored_fails_but_is_still_fetched(
    etcd: FakeEtcd, asked: BackupRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Restic, "_run", lambda *_arguments: (12, "", "Fatal: wrong password"))
    copies = tempfile.mkdtemp(dir=tmp_path)
    result = take(etcd, asked, restic=ENVIRONMENT, fetch=copies)
    assert (result["failed"], "wrong password" in result["msg"]) == (True, True)
    assert result["copied"] == sorted(os.listdir(copies)) != []
    assert not list(tmp_path.glob("*.prom"))


@pytest.mark.parametrize("removes", [True, False])
def test_old_snapshots_that_stay_in_the_repository_are_a_warning(
    etcd: FakeEtcd, asked: BackupRequest, archived: ArchivedMember, restic: PlainRestic, clock: FakeClock, removes: bool
) -> None:
    archived.upload_snapshot(150)
    clock.now, restic.removes = 10 * DAY, removes
    result = take(etcd, asked, restic=ENVIRONMENT, keep_seconds=int(DAY))
    assert (len(result["removed"]), len(restic.entries), len(result["warnings"])) == (1, 2 - removes, 1 - removes)


def test_check_mode_reports_what_prevents_a_backup(
    etcd: FakeEtcd, asked: BackupRequest, monkeypatch: pytest.MonkeyPatch
) -> None:
    def check(**options: t.Any) -> None:
        verify_backup_is_possible(dataclasses.replace(asked, **options), etcd.binaries)

    check()
    with pytest.raises(SnapshotError, match="00:15:00 UTC"):
        check(moment="900")
    monkeypatch.setattr(directory, "unmounted_parent", lambda path: path)
    check(moment="115")
    with pytest.raises(NotMounted):
        check()
    os.chmod(os.path.dirname(asked.path), 0o777)
    with pytest.raises(Refused, match="writable by all users"):
        check(moment="115")


def test_a_shorter_time_to_keep_frees_a_full_disk(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    now = time.time()
    for days in range(1, 6):
        write(tmp_path, now - days * DAY, cluster_id="ff")

    def take_snapshot(*_arguments: object, **_options: t.Any) -> Snapshot:
        if len(list_local_snapshots(str(tmp_path))) >= 5:
            raise BackupDiskFull("The disk is full.")
        return write(tmp_path, now, cluster_id="ff")

    monkeypatch.setattr(on_demand, "take_verified_snapshot", take_snapshot)
    with pytest.raises(BackupDiskFull):
        take_and_prune(BackupRequest(str(tmp_path), "etcd", keep_seconds=int(7 * DAY)), FakePrograms(1, {}))
    assert len(list_local_snapshots(str(tmp_path))) == 5
    take_and_prune(BackupRequest(str(tmp_path), "etcd", keep_seconds=int(2.5 * DAY)), FakePrograms(1, {}))
    assert [round((now - each.time) / DAY) for each in list_local_snapshots(str(tmp_path))] == [0, 1, 2]


@pytest.mark.parametrize(
    ("schedule", "kept_days"),
    [({}, [0, 1]), ({"schedule_every_seconds": 12 * 3600}, [0, 1, 2]), ({"has_default_schedule": True}, [0, 1, 3])],
    ids=["no schedule", "the share stays", "daily snapshots stay"],
)
def test_expired_snapshots_stay_if_the_schedule_keeps_them(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, schedule: dict[str, t.Any], kept_days: list[int]
) -> None:
    now = time.time()
    paths = {days: write(tmp_path, now - days * DAY, cluster_id="ff").path for days in range(1, 5)}
    for extension in ("", ".json"):
        os.rename(f"{paths[3]}{extension}", tmp_path / f"etcd-20270101T000000Z-n1-default.db{extension}")
    monkeypatch.setattr(
        on_demand, "take_verified_snapshot", mock.Mock(return_value=write(tmp_path, now, cluster_id="ff"))
    )
    take_and_prune(BackupRequest(str(tmp_path), "etcd", keep_seconds=int(1.5 * DAY), **schedule), FakePrograms(1, {}))
    assert [round((now - each.time) / DAY) for each in list_local_snapshots(str(tmp_path))] == kept_days


def test_the_repository_keeps_the_share_of_the_schedule(
    etcd: FakeEtcd, asked: BackupRequest, archived: ArchivedMember, restic: PlainRestic, clock: FakeClock
) -> None:
    archived.upload_snapshot(150)
    clock.now = 10 * DAY
    result = take(etcd, asked, restic=ENVIRONMENT, keep_seconds=int(DAY), schedule_every_seconds=3600)
    assert (result["removed"], len(restic.entries)) == ([], 2)


@pytest.mark.parametrize(
    ("keep", "kind"), [(0, BackupDiskFull), (60, SnapshotError)], ids=["no retention", "other failure"]
)
def test_a_failed_snapshot_removes_nothing_unless_pruning_can_help(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, keep: int, kind: type[SnapshotError]
) -> None:
    for day in range(3):
        write(tmp_path, day * DAY, cluster_id="ff")
    take_snapshot = mock.Mock(side_effect=kind("failure", remedy=NO_SPACE_REMEDY))
    monkeypatch.setattr(on_demand, "take_verified_snapshot", take_snapshot)
    with pytest.raises(SnapshotError):
        take_and_prune(BackupRequest(str(tmp_path), "etcd", keep_seconds=keep), FakePrograms(1, {}))
    assert (len(list_local_snapshots(str(tmp_path))), take_snapshot.call_count) == (3, 1)
