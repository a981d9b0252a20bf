# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import scheduled
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    Snapshot,
    SnapshotError,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import NO_SPACE_REMEDY
from ansible_collections.quorum.etcd.tests.unit.stored_snapshots import DAY, FakePrograms, write

STORE = """
import os, sys, time
with open("{enough}.stored", "a") as stream:
    print(*sys.argv[3:], file=stream)
for _look in range(600):
    if os.path.exists("{enough}"):
        break
    time.sleep(0.1)
sys.exit({code})
"""


@pytest.mark.long
@pytest.mark.parametrize("stores", [True, False])
def test_snapshots_do_not_wait_for_a_repository(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, stores: bool) -> None:
    """Those of the next periods are taken while the first one is stored, also after one that fails. They are stored
    afterwards, the newest first. The unit fails if a snapshot is not stored.
    """
    config = {"cluster": "etcd", "metrics": "", "directory": str(tmp_path), "every": 1, "offset": 0}
    (tmp_path / "backup.json").write_text(json.dumps(config))
    storing, enough = tmp_path / "storing.py", tmp_path / "enough"
    storing.write_text(STORE.format(enough=enough, code=int(not stores)))
    taken: list[Snapshot] = []
    problems = [SnapshotError("no quorum")]

    def take_turn(*_arguments: object) -> Snapshot | None:
        if enough.exists():
            return None
        if taken and problems:
            raise problems.pop()
        taken.append(write(tmp_path, len(taken)))
        if len(taken) > 2:
            enough.touch()
        return taken[-1]

    monkeypatch.setenv("RESTIC_REPOSITORY_FILE", "/etc/place")
    monkeypatch.setattr("sys.argv", [str(storing)])
    monkeypatch.setattr(scheduled, "scheduled_binaries", lambda *_arguments: FakePrograms(1, {}))
    monkeypatch.setattr(scheduled, "take_snapshot_if_own_turn", take_turn)
    if stores:
        assert scheduled.main(str(tmp_path / "backup.json")).startswith(taken[0].path)
        stored = Path(f"{enough}.stored").read_text().splitlines()
        assert stored == [taken[0].path, taken[2].path, f"{taken[1].path} late"]
    else:
        with pytest.raises(SnapshotError, match=r"0.db is not stored in the repository. Neither are .*1.db, .*2.db"):
            scheduled.main(str(tmp_path / "backup.json"))
    assert enough.exists()


def test_a_late_snapshot_does_not_set_the_metrics_back(tmp_path: Path) -> None:
    config = {"cluster": "etcd", "metrics": str(tmp_path), "every": 60, "keep": DAY}
    scheduled.store(config, FakePrograms(1, {}), write(tmp_path, 900))
    scheduled.store(config, FakePrograms(1, {}), write(tmp_path, 500), is_late=True)
    assert '"c1"} 900' in (tmp_path / "etcd_backup_.prom").read_text()


def test_slow_uploads_do_not_keep_an_old_schedule_running(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    config = {"cluster": "etcd", "metrics": "", "directory": str(tmp_path), "every": 0.02, "offset": 0}
    (tmp_path / "backup.json").write_text(json.dumps(config))
    taken: list[Snapshot] = []

    def take_turn(*_arguments: object) -> Snapshot:
        taken.append(write(tmp_path, len(taken)))
        if len(taken) == 2:
            (tmp_path / "backup.env").write_text("RESTIC_PASSWORD=new")
        return taken[-1]

    monkeypatch.setenv("RESTIC_REPOSITORY", "/srv/etcd")
    monkeypatch.setattr(scheduled, "host_tool_command", lambda *_words: ["sleep", "0.2"])
    monkeypatch.setattr(scheduled, "scheduled_binaries", lambda *_arguments: FakePrograms(1, {}))
    monkeypatch.setattr(scheduled, "take_snapshot_if_own_turn", take_turn)
    scheduled.main(str(tmp_path / "backup.json"))
    assert len(taken) == 2


def test_a_shorter_time_to_keep_frees_a_full_disk(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    now = time.time()
    for days in range(1, 6):
        write(tmp_path, now - days * DAY, cluster_id="ff")

    def take(*_arguments: object, **_options: t.Any) -> Snapshot:
        if len(list_local_snapshots(str(tmp_path))) >= 5:
            raise SnapshotError("The disk is full.", remedy=NO_SPACE_REMEDY)
        return write(tmp_path, now, cluster_id="ff")

    monkeypatch.setattr(scheduled, "take_verified_snapshot", take)
    config = {"cluster": "etcd", "metrics": "", "directory": str(tmp_path), "every": DAY}
    with pytest.raises(SnapshotError, match="shorten etcd_backup_keep"):
        scheduled.back_up({**config, "keep": 7 * DAY}, FakePrograms(1, {}), 1)
    assert len(list_local_snapshots(str(tmp_path))) == 5
    scheduled.back_up({**config, "keep": 2.5 * DAY}, FakePrograms(1, {}), 1)
    assert [round((now - each.time) / DAY) for each in list_local_snapshots(str(tmp_path))] == [0, 1, 2]
