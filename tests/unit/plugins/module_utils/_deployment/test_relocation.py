# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test moving data within a file system, and between file systems, where hard links fail with ``EXDEV``."""

from __future__ import annotations

import errno
import fcntl
import os
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import data_locations
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import relocation as _relocation
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.data_locations import find_manual_move
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.relocation import (
    clean_up_moves,
    database_lock,
    describe_progress,
    mirror_data,
    plan_moves,
)
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

_LINK = os.link
_NOW = 1763964000.0  # 2025-11-24T06:00:00Z
_ASIDE = ".aside-20251124T060000Z"
_SEGMENT = "0000000000000000-0000000000000000.wal"
FILES = {
    "member/snap/db": b"keys",
    "member/snap/0000000000000001-0000000000000002.snap": b"members",
    "restored": b"1",
    "fencing.json": b"{}",
}
EVERYTHING = {**FILES, "log": b"entries"}


class Killed(BaseException):
    """Raised to simulate SIGKILL."""


class Machine:
    """A machine with a member's data in ``old``. With ``apart``, each top-level directory is its own file system."""

    def __init__(self, root: Path, *, apart: bool) -> None:
        self.root = root
        self.apart = apart
        self.before = self.places("old")
        (root / "previous").mkdir()
        for name, content in FILES.items():
            self.write(root / "old" / name, content)
        self.write(Path(self.before.log) / _SEGMENT, EVERYTHING["log"])
        self.write(Path(self.before.log) / "0.tmp", b"made in advance")

    @staticmethod
    def write(path: Path, content: bytes) -> None:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)

    def places(self, data: str, wal: str = "") -> DataDirectories:
        return DataDirectories.of(f"{self.root}/{data}", f"{self.root}/{wal}" if wal else None)

    def mount_of(self, path: str) -> str:
        return os.path.relpath(path, self.root).partition("/")[0] if self.apart else "/"

    def link(self, source: str, target: str, **_options: t.Any) -> None:
        if self.mount_of(os.path.realpath(source)) != self.mount_of(os.path.realpath(target)):
            raise OSError(errno.EXDEV, "Invalid cross-device link")
        _LINK(source, target)

    def problems(self, after: DataDirectories) -> list[str]:
        return [move.problem for move in plan_moves(self.before, after, f"{self.root}/previous")]

    def carry(self, after: DataDirectories, before: DataDirectories | None = None) -> None:
        mirror_data(before or self.before, after, f"{self.root}/previous", Owner.current(), now=_NOW, keep=lambda: None)

    def let_go(self, present: DataDirectories) -> list[str]:
        done = clean_up_moves(present, f"{self.root}/previous", _NOW)
        assert not (self.root / "previous" / "moves.json").exists()
        return done

    @staticmethod
    def found(places: DataDirectories) -> dict[str, bytes]:
        """Return the content of the data files and the WAL in these directories."""
        data = {name: (Path(places.data) / name).read_bytes() for name in FILES}
        return {**data, "log": (Path(places.log) / _SEGMENT).read_bytes()}


TARGETS = [("new", "", 2), ("old", "ssd/wal", 1), ("new", "ssd/wal", 2), ("new", "new/wal", 2)]


@pytest.fixture(params=[False, True], ids=["same file system", "others"])
def machine(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Machine:
    made = Machine(tmp_path, apart=request.param)
    monkeypatch.setattr(_relocation, "_mount_point", made.mount_of)
    monkeypatch.setattr(os, "link", made.link)
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)  # slow, and no test cuts the power
    return made


@pytest.mark.parametrize(("data", "wal", "directories"), TARGETS)
def test_the_data_is_in_both_places_until_the_move_is_finished(
    machine: Machine, data: str, wal: str, directories: int
) -> None:
    after = machine.places(data, wal)
    assert machine.problems(after) == [""] * directories
    machine.carry(after)
    assert machine.found(machine.before) == machine.found(after) == EVERYTHING
    done = machine.let_go(after)
    assert machine.found(after) == EVERYTHING
    assert not list(machine.root.glob("**/*.tmp"))[1:], "only the former log has files that etcd made in advance"
    assert plan_moves(after, after, f"{machine.root}/previous") == ()
    if machine.apart:
        assert len(done) == directories
        assert all(line.endswith(_ASIDE) for line in done)
        assert Path(f"{machine.before.log}{_ASIDE}", _SEGMENT).read_bytes() == EVERYTHING["log"]
    else:
        assert done == []
        assert not Path(machine.before.log).exists()
    machine.carry(machine.before, after)  # and back
    machine.let_go(machine.before)
    assert machine.found(machine.before) == EVERYTHING


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can change the owner of a file")
@pytest.mark.parametrize(("data", "wal"), [(data, wal) for data, wal, _directories in TARGETS])
def test_a_move_gives_the_data_of_a_previous_user_to_the_new_user(machine: Machine, data: str, wal: str) -> None:
    for path in (machine.root / "old", *(machine.root / "old").rglob("*")):
        os.chown(path, 12345, 12345)
    after = machine.places(data, wal)
    machine.carry(after)
    assert {path.stat().st_uid for directory in after.directories for path in Path(directory).iterdir()} == {0}


@pytest.mark.long
@pytest.mark.parametrize(("data", "wal", "_directories"), TARGETS)
def test_a_move_that_is_killed_at_any_step_can_be_repeated(
    machine: Machine, monkeypatch: pytest.MonkeyPatch, data: str, wal: str, _directories: int
) -> None:
    """The present places always have everything, although the server goes on writing there. The next run continues."""
    after = machine.places(data, wal)
    count = fatal = 0

    def stepping(original: t.Callable[..., t.Any]) -> t.Callable[..., t.Any]:
        def call(*args: t.Any, **options: t.Any) -> t.Any:
            nonlocal count
            count += 1
            if count == fatal:
                raise Killed
            return original(*args, **options)

        return call

    for name in ("mkdir", "link", "unlink", "rmdir", "rename", "replace", "fchown"):
        monkeypatch.setattr(os, name, stepping(getattr(os, name)))
    expected = dict(EVERYTHING)
    reached = 0
    for attempt in range(1, 200):
        present = machine.before
        # The first run is killed, and the second run completes. The user may change the target in between.
        for goal, killed_at in ((after, attempt), (after if attempt % 2 else machine.before, 0)):
            count, fatal = 0, killed_at
            try:
                if present != goal:
                    machine.carry(goal, present)
                    present = goal  # etcd.env is written
                machine.let_go(present)
            except Killed:
                reached = attempt
            fatal = 0
            assert machine.found(present) == expected, attempt
            expected["log"] += b"+"
            machine.write(Path(present.log) / _SEGMENT, expected["log"])
        assert present == goal
        if reached != attempt:
            break
        if present != machine.before:
            machine.carry(machine.before, present)
            machine.let_go(machine.before)
        for aside in machine.root.glob(f"**/*{_ASIDE}*"):
            shutil.rmtree(aside)
    assert reached > 5


@pytest.mark.parametrize(
    ("data", "wal", "made", "problem"),
    [
        ("old", "ssd/wal", "ssd/wal/mine.txt", "ssd/wal/mine.txt is already there"),
        ("new", "", "new/mine.txt", "new/mine.txt is already there"),
        ("new", "", "new/.profile", ""),
        ("new", "", "new/0.wal", "new/0.wal is already there"),
        ("new", "", "new/member/snap/db", "new/member/snap/db is already there"),
        ("old", "old/member/wal/new", "", "old/member/wal/new is inside"),
        ("old", "ssd/wal", "ssd/wal/lost+found/file", ""),
        ("old", "ssd/wal", "ssd/wal/.aside-20250101T000000Z/x.wal", ""),
    ],
)
def test_obstacles_prevent_a_move(machine: Machine, data: str, wal: str, made: str, problem: str) -> None:
    if made:
        machine.write(machine.root / made, b"")
    after = machine.places(data, wal)
    found = "".join(machine.problems(after))
    assert problem in found
    assert bool(problem) == bool(found)
    if problem:
        with pytest.raises(DataError, match="cannot move"):
            machine.carry(after)
        assert not list((machine.root / "previous").iterdir())

        def correct() -> None:
            (machine.root / made).unlink()
            machine.carry(after)

        tried(
            lambda: machine.carry(after),
            lambda: machine.carry(machine.before),
            *[correct] * bool(made),
            mentions=["etcd_data_dir", "wal-dir", "etcd_settings"],
        )


def test_a_missing_mount_prevents_a_move(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_relocation, "missing_mounts", lambda _paths: (f"{machine.root}/ssd", f"{machine.root}/x"))
    (problem,) = machine.problems(machine.places("old", "ssd/wal"))
    assert mentions(problem, "mounted", f"{machine.root}/ssd")
    monkeypatch.setattr(_relocation, "missing_mounts", lambda _paths: None)
    assert machine.problems(machine.places("old", "ssd/wal")) == [data_locations.MOUNTS_UNREADABLE], "it may be missing"


def test_too_little_space_prevents_a_copy(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    """Only a copy needs some."""
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: shutil._ntuple_diskusage(1 << 30, 1 << 30, 64 << 20))
    (problem,) = machine.problems(machine.places("old", "ssd/wal"))
    assert problem == (f"{machine.root} has 64.0 MiB free, and 128.0 MiB are needed" if machine.apart else "")


def test_a_copy_that_differs_from_the_original_is_rejected(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    """A disk that returns something else."""
    machine.apart = True
    monkeypatch.setattr(os, "posix_fadvise", lambda descriptor, *_rest: os.pwrite(descriptor, b"X", 0))
    with pytest.raises(DataError, match="differs from"):
        machine.carry(machine.places("old", "ssd/wal"))
    assert machine.found(machine.before) == EVERYTHING

    def mend() -> None:
        monkeypatch.setattr(os, "posix_fadvise", lambda *_arguments: None)
        machine.carry(machine.places("old", "ssd/wal"))

    tried(lambda: machine.carry(machine.places("old", "ssd/wal")), mend)


def test_data_in_use_is_not_moved(machine: Machine) -> None:
    with open(machine.root / "old/member/snap/db", "rb") as database:
        fcntl.flock(database, fcntl.LOCK_EX)

        def lock() -> None:
            with database_lock(machine.before.data):
                pass

        def stop() -> None:
            database.close()
            lock()

        tried(lock, stop)


# --- data that a person has moved -----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("moves", "data", "wal", "found"),
    [
        ({"old": "new"}, "new", "", ("new", "")),
        ({"old/member/wal": "ssd/wal"}, "old", "ssd/wal", ("old", "ssd/wal")),
        ({"old/member/wal": "ssd/wal", "old": "new"}, "new", "ssd/wal", ("new", "ssd/wal")),
        ({"old": "new"}, "new", "ssd/wal", ("new", "")),  # the log is yet to move
        ({"old/member/snap": "new/member/snap"}, "new", "", ("new", "old/member/wal")),
        ({}, "new", "", None),
        ({"old": "elsewhere"}, "new", "", None),
        ({"old/member/snap": "elsewhere"}, "new", "ssd/wal", None),
    ],
)
def test_data_is_found_where_it_was_moved(
    machine: Machine, moves: dict[str, str], data: str, wal: str, found: tuple[str, str] | None
) -> None:
    for source, target in moves.items():
        (machine.root / target).parent.mkdir(parents=True, exist_ok=True)
        (machine.root / source).rename(machine.root / target)
    where = find_manual_move(machine.before, machine.places(data, wal), running=False)
    assert where == (data_locations.ManualMove(machine.places(*found)) if found else None)


@pytest.mark.parametrize("missing", [("/old",), None])
def test_an_unmounted_disk_may_have_newer_data(
    machine: Machine, monkeypatch: pytest.MonkeyPatch, missing: tuple[str, ...] | None
) -> None:
    monkeypatch.setattr(data_locations, "missing_mounts", lambda _paths: missing)
    (machine.root / "old").rename(machine.root / "new")
    found = find_manual_move(machine.before, machine.places("new"), running=False)
    assert found is not None
    assert found.doubt


def test_a_copy_of_what_a_running_server_has_open_is_older(machine: Machine) -> None:
    """Its files were deleted after they were copied. Moved ones are still open."""
    (machine.root / "old").rename(machine.root / "new")
    after = machine.places("new")

    def doubt(*, running: bool) -> str:
        found = find_manual_move(machine.before, after, running=running)
        assert found is not None
        return found.doubt

    assert "deleted" in doubt(running=True)
    server = "import fcntl, sys; files = [open(name, 'r+b') for name in sys.argv[1:]]; fcntl.flock(files[0], 2); "
    server += "fcntl.lockf(files[1], 2); print(flush=True); sys.stdin.read()"
    files = [f"{after.data}/member/snap/db", f"{after.log}/{_SEGMENT}"]
    arguments = [sys.executable, "-c", server, *files]
    with subprocess.Popen(arguments, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        process.stdout.readline()
        assert (doubt(running=True), bool(doubt(running=False))) == ("", True)
        process.communicate()


@pytest.mark.parametrize(("ends", "text"), [((5, 5), "remove"), ((5, 9), "newer")])
def test_existing_data_at_the_target_prevents_a_move(
    machine: Machine, monkeypatch: pytest.MonkeyPatch, ends: tuple[int, int], text: str
) -> None:
    after = machine.places("new")
    shutil.copytree(machine.before.data, after.data)
    monkeypatch.setattr(_relocation, "read_member_and_cluster_id", lambda _log: ("a1", "cc"))
    lasts = {machine.before.log: (2, ends[0]), after.log: (2, ends[1])}
    monkeypatch.setattr(_relocation, "last_entry", lambda log: lasts[log])
    assert {text in problem for problem in machine.problems(after)} == {True}
    monkeypatch.setattr(_relocation, "read_member_and_cluster_id", lambda log: (log, "cc"))
    assert {text in problem for problem in machine.problems(after)} == {False}


def test_the_progress_of_a_copy_is_reported(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    """Also with a file that is not whole yet, and no more than once the former directories are let go."""
    previous, after = f"{machine.root}/previous", machine.places("new")
    seen: list[str] = []
    monkeypatch.setattr(_relocation, "_BLOCK_BYTES", 1)
    assert describe_progress(previous) == ""
    mirror_data(
        machine.before,
        after,
        previous,
        Owner.current(),
        now=_NOW,
        keep=lambda: seen.append(describe_progress(previous)),
    )
    size = len(EVERYTHING["log"]) + sum(len(FILES[name]) for name in FILES if name.startswith("member"))
    assert describe_progress(previous) == (f"{size} B of {size} B" if machine.apart else "")
    assert len(set(seen)) > 3 if machine.apart else not seen
    machine.let_go(after)
    assert describe_progress(previous) == ""
