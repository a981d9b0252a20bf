# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The snapshots that the backup timer takes and uploads."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import re
import subprocess
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import scheduled
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    Snapshot,
    SnapshotError,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import Cluster
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock
from ansible_collections.quorum.etcd.tests.unit.support.plain_restic import PlainRestic
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import FakePrograms, write

DAY = 86400


class Uploads:
    """Stands in for the child processes that upload snapshots. Each upload takes the next of ``seconds``."""

    def __init__(self, clock: FakeClock) -> None:
        self.seconds: list[float] = []
        self.arguments: list[list[str]] = []
        self.returncode = 0
        self._clock = clock
        self._end = 0.0

    def start(self, command: list[str], **_options: object) -> t.ContextManager[Uploads]:
        self.arguments.append(command[command.index("snapshot") + 2 :])
        self._end = self._clock.now + (self.seconds.pop(0) if self.seconds else 0)
        return contextlib.nullcontext(self)

    def wait(self, timeout: float) -> None:
        self._clock.now += min(timeout, self._end - self._clock.now)
        if self._clock.now < self._end:
            raise subprocess.TimeoutExpired("upload", timeout)


@pytest.fixture
def uploads(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, clock: FakeClock) -> Uploads:
    """Configure a snapshot every 100 seconds with a repository. The clock is at the start of a period."""
    config = BackupConfig(cluster="etcd", metrics_dir="", directory=str(tmp_path), every_seconds=100, keep_seconds=DAY)
    (tmp_path / "backup.json").write_text(config.render())
    fake = Uploads(clock)
    monkeypatch.setenv("RESTIC_REPOSITORY_FILE", "/etc/place")
    monkeypatch.setattr(subprocess, "Popen", fake.start)
    monkeypatch.setattr(scheduled, "scheduled_binaries", lambda *_arguments: FakePrograms(1, {}))
    return fake


def test_snapshots_are_taken_during_a_slow_upload_and_the_newest_is_stored_first(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], uploads: Uploads
) -> None:
    first, second, third = (write(tmp_path, moment) for moment in (1, 2, 3))
    turns = [first, SnapshotError("no-quorum"), second, None, third]
    monkeypatch.setattr(scheduled, "take_snapshot_if_own_turn", mock.Mock(side_effect=turns))
    uploads.seconds = [450]
    assert scheduled.main(str(tmp_path / "backup.json")).startswith(first.path)
    assert uploads.arguments == [[first.path], [third.path], [second.path, "late"]]
    failure, backlog = capsys.readouterr().err.splitlines()
    assert (failure, backlog.split()[0]) == ("no-quorum", "2")


def test_a_failed_upload_names_all_snapshots_that_are_not_stored(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, uploads: Uploads
) -> None:
    taken = [write(tmp_path, moment) for moment in (1, 2, 3)]
    monkeypatch.setattr(scheduled, "take_snapshot_if_own_turn", mock.Mock(side_effect=taken))
    uploads.seconds, uploads.returncode = [250], 1
    with pytest.raises(SnapshotError, match=".*".join(snapshot.path for snapshot in taken)):
        scheduled.main(str(tmp_path / "backup.json"))


def test_a_late_snapshot_does_not_set_the_metrics_back(tmp_path: Path) -> None:
    config = BackupConfig(cluster="etcd", metrics_dir=str(tmp_path), every_seconds=60, keep_seconds=DAY)
    scheduled.store(config, FakePrograms(1, {}), write(tmp_path, 900))
    scheduled.store(config, FakePrograms(1, {}), write(tmp_path, 500), is_late=True)
    assert '"c1"} 900' in (tmp_path / "etcd_backup_.prom").read_text()


def test_slow_uploads_do_not_keep_an_old_schedule_running(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, uploads: Uploads
) -> None:
    taken: list[Snapshot] = []

    def take_turn(*_arguments: object) -> Snapshot:
        taken.append(write(tmp_path, len(taken)))
        if len(taken) == 2:
            (tmp_path / "backup.env").write_text("RESTIC_PASSWORD=new")
        return taken[-1]

    uploads.seconds = [1000, 1000]
    monkeypatch.setattr(scheduled, "take_snapshot_if_own_turn", take_turn)
    scheduled.main(str(tmp_path / "backup.json"))
    assert len(taken) == 2


def test_an_upload_that_ends_within_the_next_period_is_no_backlog(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], uploads: Uploads
) -> None:
    monkeypatch.setattr(
        scheduled, "take_snapshot_if_own_turn", mock.Mock(side_effect=[write(tmp_path, 1), write(tmp_path, 2)])
    )
    uploads.seconds = [150]
    scheduled.main(str(tmp_path / "backup.json"))
    assert (len(uploads.arguments), capsys.readouterr().err) == (2, "")


@pytest.fixture
def config_path(tmp_path: Path, etcd: FakeEtcd) -> str:
    """Return the path of a configuration with a snapshot every 100 seconds, which are kept for a day."""
    config = BackupConfig("etcd", "etcd", str(tmp_path), str(tmp_path / "backups"), str(tmp_path), 100, DAY)
    Path(config.path).write_text(config.render())
    return config.path


@pytest.mark.parametrize(("now", "is_own_turn"), [(299, True), (301, True), (400, False)])
def test_only_the_member_whose_turn_it_is_takes_and_reports_a_snapshot(
    config_path: str, tmp_path: Path, clock: FakeClock, now: float, is_own_turn: bool
) -> None:
    clock.now = now
    message = scheduled.main(config_path)
    taken = list_local_snapshots(str(tmp_path / "backups"))
    assert [bool(re.fullmatch(f"{snapshot.path}: revision 1, .+", message)) for snapshot in taken] == [
        True
    ] * is_own_turn
    assert (tmp_path / "etcd_backup_etcd.prom").exists() == is_own_turn


def test_the_journal_says_why_a_snapshot_is_not_verified(config_path: str, etcd: FakeEtcd, clock: FakeClock) -> None:
    clock.now, etcd.hash_seconds = 300, 7.0
    assert "7.0 s" in scheduled.main(config_path)


@pytest.mark.parametrize(
    ("mark", "removes", "entries", "pruning_failed"), [("", True, 1, "0"), ("", False, 2, "1"), ("late", True, 2, None)]
)
def test_an_upload_stores_its_snapshot_and_reports_the_pruning(
    config_path: str,
    tmp_path: Path,
    archived: ArchivedMember,
    restic: PlainRestic,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    mark: str,
    removes: bool,
    entries: int,
    pruning_failed: str | None,
) -> None:
    config = Path(config_path)
    config.write_text(json.dumps({**json.loads(config.read_text()), "every": DAY}))
    monkeypatch.setenv("RESTIC_REPOSITORY", "plain")
    archived.upload_snapshot(150)
    restic.removes = removes
    scheduled.main(config_path, archived.save_snapshot(10 * DAY).path, mark)
    metrics = [path.read_text().split()[-1] for path in tmp_path.glob("etcd_repository_pruning_*")]
    assert (len(restic.entries), next(iter(metrics), None)) == (entries, pruning_failed)
    assert ("restic forget" in capsys.readouterr().err) != removes


def test_an_upload_ends_if_its_snapshot_was_removed(config_path: str, archived: ArchivedMember, tmp_path: Path) -> None:
    archived.save_snapshot(110)
    assert "/removed.db" in scheduled.main(config_path, "/removed.db")
    assert not list(tmp_path.glob("*.prom"))


def test_a_base_snapshot_is_stored_in_the_repository_at_once(
    config_path: str, etcd: FakeEtcd, restic: PlainRestic, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("RESTIC_REPOSITORY", "plain")
    scheduled.back_up(scheduled.load_config(config_path), etcd.binaries, Cluster(etcd.binaries))
    assert len(restic.entries) == 1


@pytest.mark.parametrize(
    ("error", "expected"),
    [(SnapshotError("failed"), [False, True, False]), (KeyboardInterrupt(), [True, True, False])],
    ids=["failed", "stopped by a reboot"],
)
def test_a_voter_only_waits_for_its_turn_if_its_first_snapshot_has_failed(
    config_path: str,
    etcd: FakeEtcd,
    clock: FakeClock,
    monkeypatch: pytest.MonkeyPatch,
    error: BaseException,
    expected: list[bool],
) -> None:
    config = dataclasses.replace(scheduled.load_config(config_path), is_default=True)
    monkeypatch.setattr("time.sleep", lambda _seconds: None)

    def takes_snapshot(now: float) -> bool:
        clock.now = now
        return scheduled.take_snapshot_if_own_turn(config, etcd.binaries) is not None

    with monkeypatch.context() as patch:
        patch.setattr(scheduled, "take_verified_snapshot", mock.Mock(side_effect=error))
        with pytest.raises(type(error)):
            takes_snapshot(100)
    assert [takes_snapshot(now) for now in (200, 300, 400)] == expected

    for path in Path(config.directory).glob("*.db*"):
        path.unlink()
    assert takes_snapshot(500), "the success has ended the wait"
