# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What is restored if a log cannot be read, and with which release.

``tests/integration/test_moments.py`` restores moments of real clusters.
"""

from __future__ import annotations

import tempfile
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup import point_in_time as _moment
from ansible_collections.quorum.etcd.plugins.module_utils._backup.point_in_time import (
    choose_replay,
    find_compatible_binaries,
    write_snapshot_from_repository,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot, SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import Chain, Piece
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.tests.unit.remedies import tried


class Repository:
    """One with a snapshot, and a log that cannot be restored."""

    def fetch(self, directory: str, _before: float | None) -> Snapshot:
        path = Path(directory, "backups", "etcd.db")
        path.parent.mkdir()
        path.write_bytes(b"x")
        return Snapshot(str(path), "etcd", "c", "n1", "3.6.16", 7, 5.0, 1, proven=True)

    def fetch_logs(self, _directory: str, _ids: t.Sequence[str], _moment: float | None) -> t.Iterator[str]:
        raise SnapshotError("ENOSPC")


def test_the_newest_snapshot_is_restored_without_a_log_that_cannot_be_read(tmp_path: Path) -> None:
    repository: t.Any = Repository()
    file = tmp_path / "restore.db"
    restored = write_snapshot_from_repository(Binaries("/nowhere"), repository, "etcd", str(file))
    assert (file.read_bytes(), restored.time) == (b"x", 5.0)
    assert "ENOSPC" in restored.problem


def test_a_log_that_ends_before_the_newest_snapshot_does_not_replace_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """That of a new cluster needs no snapshot. If nothing archives it any more, it may be days older."""
    repository: t.Any = Repository()
    made = Snapshot("", "etcd", "c", "n1", "3.6.16", 3, 2.0, 1)
    monkeypatch.setattr(repository, "fetch_logs", lambda *_arguments: [tempfile.mkdtemp(dir=tmp_path)])
    monkeypatch.setattr(
        _moment, "_plan_replay_from_repository", lambda *_arguments: types.SimpleNamespace(index=4, base=made)
    )
    monkeypatch.setattr(_moment, "_write_snapshot", lambda *_arguments: made)
    restored = write_snapshot_from_repository(Binaries("/nowhere"), repository, "etcd", str(tmp_path / "restore.db"))
    assert (restored.revision, bool(restored.problem)) == (7, True)


def test_a_moment_that_cannot_be_read_is_an_error(tmp_path: Path) -> None:
    repository: t.Any = Repository()
    with pytest.raises(SnapshotError, match=r"00:00:06 UTC.*ENOSPC"):
        write_snapshot_from_repository(Binaries("/nowhere"), repository, "etcd", str(tmp_path / "restore.db"), 6.0)


def test_the_latest_state_is_not_that_before_a_restore(monkeypatch: pytest.MonkeyPatch) -> None:
    """Right after the first snapshot of the restored cluster, a repository has its log only until just before that."""
    former = Chain("m1", "c1", (Piece("", 0, 10.0, 5, 0), Piece("", 1, 20.0, 9)))
    present = Chain("m2", "c2", (Piece("", 0, 30.0, 5, 3), Piece("", 1, 40.0, 9)))

    monkeypatch.setattr(_moment, "read_applied_index", lambda path: 12 if path == "at 50.0" else 6)

    def chosen(*times: float) -> str | None:
        taken = [Snapshot(f"at {moment}", "etcd", "c2", "n1", "3.6.16", 7, moment, 1) for moment in times]
        replay = choose_replay([former, present], taken, None)
        return None if replay is None else replay.base.path

    assert chosen(50.0) is None, "the snapshot itself is newer"
    assert chosen(50.0, 35.0) == "at 35.0"


def release(directory: Path, version: str) -> Path:
    directory.mkdir(parents=True)
    (directory / "etcd").write_text(f"#!/bin/sh\necho etcd Version: {version}\n")
    (directory / "etcd").chmod(0o755)
    return directory


def test_a_moment_from_before_a_downgrade_is_read_by_the_release_of_its_time(tmp_path: Path) -> None:
    present = Binaries(str(release(tmp_path / "3.6.16", "3.6.16")))
    for readable in ("3.6.20", "3.5.35", ""):
        assert find_compatible_binaries(present, readable) is present
    with pytest.raises(Refused) as caught:
        find_compatible_binaries(present, "3.7.3")
    needs = caught.value.details["needs"]
    assert needs == {"release": str(tmp_path / "3.7.3"), "version": "3.7.3"}

    def install() -> None:
        release(Path(needs["release"]), "3.7.3")
        assert find_compatible_binaries(present, "3.7.3").directory == needs["release"]

    tried(
        "module_utils/_backup/point_in_time.py",
        "Install it.",
        lambda: find_compatible_binaries(present, "3.7.3"),
        install,
    )


@pytest.mark.parametrize(
    ("image", "former"),
    [
        ("registry.example:5000/etcd:v3.6.16@sha256:" + 64 * "0", "registry.example:5000/etcd:v3.7.3"),
        ("registry.example:5000/etcd:stable", "/opt/etcd/3.7.3"),
        ("", "/opt/etcd/3.7.3"),
    ],
)
def test_the_release_to_install_follows_from_the_image_or_the_default_directory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, image: str, former: str
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    present = Binaries(str(release(tmp_path / "etcd" / "programs" / "sha256-1", "3.6.16")), image=image)
    with pytest.raises(Refused, match=r"3\.7\.3.*3\.6\.16") as caught:
        find_compatible_binaries(present, "3.7.3")
    assert caught.value.details["needs"]["release"] == former
