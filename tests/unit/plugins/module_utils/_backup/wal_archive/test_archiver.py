# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The WAL archiver. ``tests/integration/point_in_time/test_moments.py`` runs the archiver for real members."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import errno
import json
import os
import re
import shutil
import signal
import stat
import subprocess
import sys
import threading
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    RESTORED_FROM,
    BackupDiskFull,
    RepositoryLocked,
    Snapshot,
    SnapshotError,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.scheduled import tidy_directory
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.stored_note import (
    note_path,
    read_proof,
    read_upkeep,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import NO_SPACE_REMEDY
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive import archiver, log_pruning
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.archiver import (
    Archive,
    archive,
    archive_with_retries,
    find_wal_and_snap_directories,
    maintain_archive,
    next_period,
    read_applied,
    rotate_turn,
    write_archive_metrics,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.journal import Journal, Observation
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import (
    Chain,
    last_index_at,
    list_chains,
    read_content,
    read_piece,
    replaced_pieces,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig, UnmanagedServer
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import RepositoryProof
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import (
    STATE,
    crc32c,
    encode_message,
)
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_tail import Gap
from ansible_collections.quorum.etcd.plugins.module_utils._machine.waiting import poll_until
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import FakeDisk
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import (
    ArchivedMember,
    raft_snapshot_file,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._data_directory.wal_segments import (
    entry,
    records_in,
    segment,
    write,
)
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock
from ansible_collections.quorum.etcd.tests.unit.support.plain_restic import PlainRestic
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import DAY


class Member:
    """The data of a member, and its WAL archive. Each reading of the clock takes a millisecond."""

    def __init__(self, directory: Path) -> None:
        self.log, self.raft, self.backups = (directory / name for name in ("wal", "snap", "backups"))
        for path in (self.log, self.raft):
            path.mkdir()
        self._now = 1000.0
        self.last = 0
        self.grow(3)

    def clock(self) -> float:
        self.skip(0.001)
        return self._now

    def skip(self, seconds: float) -> None:
        self._now += seconds

    def grow(self, entries: int) -> None:
        self.last += entries
        write(self.log, 0, segment([entry(index) for index in range(1, self.last + 1)], 0)[0])

    def open(self) -> Archive:
        return Archive(str(self.backups), "etcd", str(self.log), str(self.raft), self.clock)

    def archive(self, own: Archive | None = None) -> None:
        """Read the new entries, and write a piece after ten idle seconds."""
        own = own or self.open()
        own.read()
        self.skip(10)
        own.read()
        own.write()

    def chains(self) -> tuple[Chain, ...]:
        return list_chains(str(self.backups), "etcd")


@pytest.fixture
def member(tmp_path: Path) -> Member:
    return Member(tmp_path)


def test_a_chain_goes_on_after_a_restart(member: Member) -> None:
    for _run in range(3):
        member.archive()
        member.grow(2)
    (chain,) = member.chains()
    assert [(piece.number, piece.last, piece.raft) for piece in chain.pieces] == [(0, 3, 0), (1, 5, None), (2, 7, None)]
    log = b"".join(read_piece(piece.path)[1] for piece in chain.pieces)
    assert [record for record in records_in(log, 0) if record[0] == 2] == [entry(index) for index in range(1, 8)]


def test_a_log_that_was_cut_off_begins_a_new_chain(member: Member) -> None:
    """A crash of the machine can shorten the WAL."""
    member.archive()
    member.last = 0
    member.grow(1)
    member.archive()
    assert [chain.pieces[0].number for chain in member.chains()] == [0, 0]


def test_a_chain_from_the_future_is_not_the_present_one(member: Member, tmp_path: Path) -> None:
    """The clock was ahead until a crash. Later chains go on after a restart, and the metrics report them."""
    member.skip(1e6)
    member.archive()
    member.skip(-1e6)
    member.last = 0
    member.grow(1)
    member.archive()
    own = member.open()
    member.archive(own)
    assert len(member.chains()) == 2
    assert write_archive_metrics(config(member, tmp_path), own)[-1].pieces[-1].until == int(own.until)


def test_what_was_written_while_nothing_read_the_log_has_no_time(member: Member) -> None:
    member.archive()
    member.archive()
    member.grow(1)
    own = member.open()
    for _piece in range(2):
        member.archive(own)
        member.grow(1)
    times = [read_content(piece.path).timed_from for piece in member.chains()[0].pieces]
    assert [bool(time) for time in times] == [False, False, True, False]


def test_no_moment_lacks_what_was_written_before_it(member: Member) -> None:
    """On a busy machine, a second may pass between two reads. A new entry may be as old as the first read."""
    own = member.open()
    member.archive(own)
    looked = own.until
    member.grow(2)
    member.skip(0.9)
    member.archive(own)
    (chain,) = member.chains()
    assert [last_index_at(chain.pieces, looked + later) for later in (-0.001, 0.1, 5.0)] == [3, 5, 5]


def test_only_the_times_during_a_stall_are_refused(member: Member) -> None:
    own = member.open()
    member.archive(own)
    member.grow(1)
    own.read()
    member.skip(3)
    own.read()
    stalled = own.until
    member.skip(6)
    member.grow(1)
    member.archive(own)
    (chain,) = member.chains()
    assert [last_index_at(chain.pieces, stalled + later) for later in (-4, -1, 5.5, 7)] == [3, 4, 5, 5]
    with pytest.raises(SnapshotError):
        last_index_at(chain.pieces, stalled + 3)


def test_a_stall_without_writes_can_be_restored(member: Member) -> None:
    own = member.open()
    member.archive(own)
    stalled = own.until
    member.skip(6)
    member.archive(own)
    assert last_index_at(member.chains()[0].pieces, stalled + 3) == 3


def read_until_power_cut(member: Member) -> list[float]:
    """Archive 3 entries, and only journal the entries 4 to 6. Return a time after each of these entries."""
    own = member.open()
    member.archive(own)
    times = []
    for _entry in range(3):
        member.grow(1)
        for _read in range(4):
            member.skip(0.5)
            own.read()
        times.append(own.until - 1)
        own.write_journal()
    member.skip(100)
    return times


def test_the_times_since_the_last_piece_survive_a_power_cut(member: Member) -> None:
    times = read_until_power_cut(member)
    member.grow(2)
    member.archive()
    (chain,) = member.chains()
    assert [last_index_at(chain.pieces, moment) for moment in times] == [4, 5, 6]
    with pytest.raises(SnapshotError):
        last_index_at(chain.pieces, times[-1] + 50)
    log = b"".join(read_piece(piece.path)[1] for piece in chain.pieces)
    assert [record for record in records_in(log, 0) if record[0] == 2] == [entry(index) for index in range(1, 9)]


def test_a_journal_that_was_cut_off_is_used_as_far_as_it_goes(member: Member) -> None:
    times = read_until_power_cut(member)
    (journal,) = member.backups.glob("etcd.log/times-*")
    journal.write_bytes(b"".join(journal.read_bytes().splitlines(keepends=True)[:2]) + b"[10\0\0\xff")
    member.archive()
    (chain,) = member.chains()
    assert last_index_at(chain.pieces, times[0]) == 4
    with pytest.raises(SnapshotError):
        last_index_at(chain.pieces, times[1])


def test_the_journal_does_not_date_entries_that_a_power_cut_has_removed(member: Member) -> None:
    times = read_until_power_cut(member)
    member.grow(-1)
    member.archive()
    (chain,) = member.chains()
    assert [last_index_at(chain.pieces, moment) for moment in times] == [4, 5, 5]


def test_a_piece_follows_the_first_snapshot_at_once(
    member: Member, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A chain cannot be restored before it reaches past its base snapshot."""
    now, stopping = [1030.0], threading.Event()
    ends: set[float] = set()
    monkeypatch.setattr(
        subprocess, "Popen", mock.Mock(return_value=mock.Mock(poll=lambda: 0 if now[0] > 1035 else None))
    )
    monkeypatch.setattr(archiver, "has_base", lambda *_arguments, **_options: now[0] > 1035)
    monkeypatch.setattr("time.time", lambda: now[0])

    def wait(_seconds: float) -> bool:
        ends.update(chain.pieces[-1].until for chain in member.chains())
        now[0] += 0.5
        return now[0] > 1050

    monkeypatch.setattr(stopping, "wait", wait)
    archive(config(member, tmp_path), stopping)
    assert ends == {1030, 1036}


def test_the_log_is_read_while_a_piece_is_written(member: Member) -> None:
    """Writing takes long on a busy machine, so a thread with a lower priority writes the piece."""
    own = member.open()
    member.archive(own)
    before, priority = own.until, os.nice(0)

    def work() -> int:
        poll_until(lambda: own.until != before, bool, 60, 0.01)
        return os.nice(0)

    assert own.read_during(work) > priority == os.nice(0)
    assert own.until > before


@pytest.mark.parametrize("lost", [0, 1])
def test_missing_pieces_begin_a_new_chain(member: Member, lost: int) -> None:
    own = member.open()
    for _piece in range(3):
        member.archive(own)
        member.grow(1)
    Path(member.chains()[0].pieces[lost].path).unlink()
    member.archive()
    assert [chain.pieces[0].number for chain in member.chains()][-1] == 0


def test_a_cluster_without_writes_has_few_pieces(member: Member) -> None:
    """Otherwise a small cluster would have half a million pieces after a year."""
    own = member.open()
    for _period in range(9):
        member.archive(own)
    (chain,) = member.chains()
    assert [(piece.number, piece.until) for piece in chain.pieces] == [(0, 1010.0), (1, int(own.until))]
    member.grow(1)
    member.archive(own)
    (chain,) = member.chains()
    assert [(piece.number, piece.last) for piece in chain.pieces] == [(0, 3), (1, 3), (2, 4)]
    former = replaced_pieces(str(member.backups), "etcd", 1100.0)
    assert {piece.number for piece in former} == {1}
    assert all(piece.until < 1100.0 for piece in former)
    for piece in former:
        os.unlink(piece.path)
    assert member.chains() == (chain,)


def test_the_log_of_a_cluster_whose_name_looks_the_same_is_kept(member: Member, tmp_path: Path) -> None:
    """A hyphen and an underscore are the same in the names of files."""
    member.archive()
    (chain,) = list_chains(str(member.backups), "etcd")
    os.rename(member.backups / "etcd.log", member.backups / "a_b.log")
    snapshot = Snapshot("", "a-b", chain.cluster_id, "n1", "3.6.16", 7, chain.pieces[0].until, 1)
    (member.backups / "a_b.db").write_bytes(b"x")
    (member.backups / "a_b.db.json").write_text(json.dumps(dataclasses.asdict(snapshot)))
    other = config(member, tmp_path)
    maintain_archive(dataclasses.replace(other, cluster="a_b"), "another member")
    assert len(list_chains(str(member.backups), "a-b")) == 1


def test_the_log_of_a_renamed_cluster_is_removed_with_its_snapshots(
    member: Member, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    member.archive()
    os.rename(member.backups / "etcd.log", member.backups / "former.log")
    member.skip(100_000)
    monkeypatch.setattr("time.time", member.clock)
    member.archive()
    maintain_archive(config(member, tmp_path), "another member")
    assert not list_chains(str(member.backups), "former")
    assert member.chains()


@pytest.mark.parametrize(
    ("problem", "repository", "taken"), [(RESTORED_FROM, "/r", 1), ("", "/r", 0), (RESTORED_FROM, "", 0)]
)
def test_a_repository_gets_a_snapshot_of_a_restored_cluster(
    member: Member, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, problem: str, repository: str, taken: int
) -> None:
    """Only the hosts have the restored snapshot, and the new WAL archive is of no use without a base."""
    member.archive()
    (chain,) = member.chains()
    snapshot = Snapshot("", "etcd", chain.cluster_id, "n1", "3.6.16", 7, chain.pieces[0].until, 1, problem=problem)
    (member.backups / "a.db").write_bytes(b"x")
    (member.backups / "a.db.json").write_text(json.dumps(dataclasses.asdict(snapshot)))
    configured = config(member, tmp_path)
    monkeypatch.setenv("RESTIC_REPOSITORY", repository)
    replaced_names = {
        name: mock.MagicMock()
        for name in ("Cluster", "Restic", "verify_and_record_store", "scheduled_binaries", "back_up")
    }
    for name, replacement in replaced_names.items():
        monkeypatch.setattr(f"{maintain_archive.__module__}.{name}", replacement)
    replaced_names["back_up"].return_value = "taken"
    replaced_names["Restic"].return_value.place = repository
    replaced_names["Cluster"].return_value.voters = 1
    maintain_archive(configured, chain.member_id)
    assert replaced_names["back_up"].call_count == taken
    assert replaced_names["Restic"].return_value.store_log.call_count == bool(repository)


def test_a_first_snapshot_does_not_wait_for_the_next_piece(
    member: Member, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Pieces may be written once an hour. Members take turns with their first snapshots."""
    configured = config(member, tmp_path, log_every=3600)
    helpers, now, stopping = mock.Mock(), [1000.0], threading.Event()
    monkeypatch.setattr(subprocess, "Popen", helpers)
    monkeypatch.setattr("time.time", lambda: now[0])

    def wait(_seconds: float) -> bool:
        now[0] += 10
        return now[0] > 1300

    monkeypatch.setattr(stopping, "wait", wait)
    archive(configured, stopping)
    assert helpers.call_count == 6


@pytest.mark.long
def test_old_pieces_are_looked_for_once_an_hour(
    member: Member, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """An archive may have a hundred thousand pieces."""
    helpers, now, stopping = mock.Mock(), [1000.0], threading.Event()
    monkeypatch.setattr(subprocess, "Popen", helpers)
    monkeypatch.setattr(f"{archive.__module__}.has_base", lambda *_arguments, **_options: True)
    monkeypatch.setattr("time.time", lambda: now[0])

    def wait(_seconds: float) -> bool:
        now[0] += 100
        return now[0] > 1000 + 3 * 3600

    monkeypatch.setattr(stopping, "wait", wait)
    archive(config(member, tmp_path, log_every=600), stopping)
    assert helpers.call_count == 3


def config(member: Member, directory: Path, log_every: int = 60) -> BackupConfig:
    (directory / "etcd.env").write_text(f'ETCD_DATA_DIR="{directory}"\nETCD_WAL_DIR="{member.log}"\n')
    (directory / "member").mkdir()
    (directory / "member" / "snap").symlink_to(member.raft)
    configured = BackupConfig("etcd", "", str(directory), str(member.backups), str(directory), 60, 3600, log_every, 7)
    Path(configured.path).write_text(configured.render())
    return configured


def test_space_is_left_for_etcd(member: Member, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    usage = collections.namedtuple("usage", "total used free")  # noqa: PYI024 - as in shutil
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: usage(1 << 30, 1 << 30, 100 << 20))
    with pytest.raises(SnapshotError, match=r" 100 MiB.* 459 MiB"):  # seven WAL files, the database and a piece
        archive(config(member, tmp_path), threading.Event())
    assert not member.chains()
    (metrics,) = tmp_path.glob("*.prom")
    assert 'log_archive_until_timestamp_seconds{cluster="etcd",cluster_id="f1"} 0\n' in metrics.read_text(), (
        "an alert fires"
    )


def test_old_pieces_are_removed_while_there_is_no_space(
    member: Member, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The remedy is a shorter etcd_backup_keep, which removes the snapshots that need these pieces."""
    member.archive()
    (old,) = member.chains()[0].pieces
    configured, stopping, added = config(member, tmp_path), threading.Event(), [0]
    monkeypatch.setattr(subprocess, "Popen", mock.Mock())

    def wait(_seconds: float) -> bool:
        stopping.set()
        return True

    def disk_usage(_path: str) -> FakeDisk:
        return FakeDisk(free=added[0] + ((100 if os.path.exists(old.path) else 500) << 20))

    def without_old_snapshots() -> None:
        stopping.clear()
        archive_with_retries(configured, stopping)
        archive(configured, stopping)

    def free_space() -> None:
        added[0] = 1 << 30
        archive(configured, stopping)

    monkeypatch.setattr(stopping, "wait", wait)
    monkeypatch.setattr(shutil, "disk_usage", disk_usage)
    tried(
        lambda: archive(configured, stopping),
        without_old_snapshots,
        free_space,
        mentions=["etcd_backup_keep"],
    )


def test_a_stop_leaves_no_traceback(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """systemd sends SIGINT to all processes of the unit."""
    monkeypatch.setattr(archiver, "maintain_archive", mock.Mock(side_effect=KeyboardInterrupt))
    (tmp_path / "backup.json").write_text(
        BackupConfig("etcd", directory="/nowhere", every_seconds=1, keep_seconds=1).render()
    )
    with pytest.raises(BaseException, match="keep") as caught:
        archiver.main(["keep", str(tmp_path / "backup.json"), "1f"])
    assert caught.type is SystemExit


def test_what_was_read_is_written_at_the_end(member: Member, tmp_path: Path) -> None:
    stopping = threading.Event()
    stopping.set()
    archive(config(member, tmp_path), stopping)
    assert [piece.last for chain in member.chains() for piece in chain.pieces] == [3]


def test_only_the_partial_files_of_the_same_member_are_removed(member: Member, tmp_path: Path) -> None:
    """Members on one machine have one directory for backups, and all start when the role has changed them."""
    partial = {}
    for member_id in ("1f", "2f"):
        partial[member_id] = member.backups / "etcd.log" / f"19700101T000000Z-{member_id}-f1" / ".partial-x"
        partial[member_id].parent.mkdir(parents=True)
        partial[member_id].touch()
    stopping = threading.Event()
    stopping.set()
    archive(config(member, tmp_path), stopping)
    assert [member_id for member_id, path in partial.items() if path.exists()] == ["2f"]


@pytest.mark.parametrize("stride", [1, 2, 3, 4, 6])
def test_a_member_that_misses_periods_has_its_turn(stride: int) -> None:
    """Every member also has a turn in each round."""
    assert {rotate_turn(turn, 3) % 3 for turn in range(0, 9 * stride, stride)} == {0, 1, 2}
    assert {rotate_turn(turn, 3) % 3 for turn in (300, 301, 302)} == {0, 1, 2}


def test_periods_begin_at_the_same_time_on_every_host() -> None:
    """The time at which an archiver has started does not matter."""
    assert {next_period(now, 60, 7) for now in (607.0, 610.0, 666.9)} == {667}


def test_the_metrics_show_what_the_archive_can_restore(member: Member, tmp_path: Path) -> None:
    own = member.open()
    member.archive(own)
    write_archive_metrics(config(member, tmp_path), own)
    (path,) = tmp_path.glob("*.prom")
    lines = [line.rpartition(" ") for line in path.read_text().splitlines() if not line.startswith("#")]
    assert {name.partition("{")[0]: float(value) for name, _space, value in lines} == {
        "etcd_log_archive_until_timestamp_seconds": 1010,
        "etcd_log_archive_since_timestamp_seconds": 1010,
        "etcd_log_archive_gap_timestamp_seconds": 0,
        "etcd_log_archive_interval_seconds": 60,
    }


def test_a_replaced_member_is_noticed(member: Member) -> None:
    own = member.open()
    member.archive(own)
    shutil.rmtree(member.log)
    member.log.mkdir()
    with pytest.raises(Gap):
        own.read()


def test_a_restored_member_is_noticed_although_its_log_has_the_same_name(member: Member) -> None:
    """The new WAL is shorter, so it has no records after the previous end yet."""
    own = member.open()
    member.archive(own)
    until = own.until
    member.last = 0
    member.grow(1)
    with pytest.raises(Gap):
        own.read()
    assert own.until == until


def restore(member: Member) -> None:
    (member.raft / f"{1:016x}-{3:016x}.snap").write_bytes(encode_message({1: crc32c(b"data", 0), 2: b"data"}))
    member.last = 0
    member.grow(1)


def lose(member: Member) -> None:
    shutil.rmtree(member.log)
    shutil.rmtree(member.raft)


@pytest.mark.parametrize("end", [restore, lose])
def test_what_was_read_before_the_data_is_replaced_or_lost_is_written(
    member: Member, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, end: t.Callable[[Member], None]
) -> None:
    """The raft snapshot of the restored member does not belong to that piece."""
    monkeypatch.setattr(subprocess, "Popen", mock.Mock())  # the subcommand keep
    configured = config(member, tmp_path)
    changes: t.Iterator[t.Callable[[], None]] = iter([lambda: None, lambda: member.grow(4), lambda: end(member)])
    stopping = threading.Event()

    def wait(_seconds: float) -> bool:
        next(changes)()
        return False

    monkeypatch.setattr(stopping, "wait", wait)
    with pytest.raises((Gap, FileNotFoundError)):
        archive(configured, stopping)
    (chain,) = member.chains()
    assert [(piece.last, piece.raft) for piece in chain.pieces] == [(3, 0), (7, None)]


def test_a_log_that_cannot_be_read_is_not_tried_all_the_time(
    member: Member, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The WAL directory is empty until the member has started."""
    configured = config(member, tmp_path)
    for path in member.log.iterdir():
        path.unlink()
    stopping = threading.Event()
    waits: list[float] = []

    def wait(seconds: float) -> bool:
        waits.append(seconds)
        if len(waits) > 9:
            stopping.set()
        return stopping.is_set()

    monkeypatch.setattr(stopping, "wait", wait)
    archive_with_retries(configured, stopping)
    assert waits[-2:] == [5.0, 5.0]
    assert waits[0] < 0.1, "a restored member has its first log already"


def test_sigint_stops_the_archiver_while_the_main_thread_holds_the_lock_of_the_event(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    stops: list[bool] = []

    def interrupted(_config: BackupConfig, stopping: threading.Event) -> None:
        with stopping._cond:  # type: ignore[attr-defined]
            signal.raise_signal(signal.SIGINT)
        stops.append(stopping.wait(30))

    def hangs(*_received: object) -> t.NoReturn:
        raise TimeoutError

    monkeypatch.setattr(archiver, "archive_with_retries", interrupted)
    (tmp_path / "backup.json").write_text(
        BackupConfig("etcd", directory="/nowhere", every_seconds=1, keep_seconds=1).render()
    )
    former = {number: signal.getsignal(number) for number in (signal.SIGINT, signal.SIGALRM)}
    signal.signal(signal.SIGALRM, hangs)
    signal.alarm(30)
    try:
        archiver.main(["log", str(tmp_path / "backup.json")])
    finally:
        signal.alarm(0)
        for number, handler in former.items():
            signal.signal(number, handler)
    assert stops == [True]


def add_raft_snapshot(member: Member, index: int, *, is_whole: bool = True) -> None:
    name, data = raft_snapshot_file(index, 1)
    (member.raft / name).write_bytes(data if is_whole else data[:-1])


def test_each_raft_snapshot_is_archived_once_it_is_complete_and_its_entries_are_read(member: Member) -> None:
    own = member.open()
    member.archive(own)
    for index, is_whole, new_entries in ((4, True, 0), (4, False, 1), (4, True, 0), (4, True, 1)):
        add_raft_snapshot(member, index, is_whole=is_whole)
        member.grow(new_entries)
        member.archive(own)
    member.archive()
    pieces = member.chains()[0].pieces
    assert [(piece.last, piece.raft) for piece in pieces] == [
        (3, 0),
        (3, None),
        (4, None),
        (4, 4),
        (5, None),
        (5, None),
    ]
    assert bytes.fromhex(read_content(pieces[3].path).raft_data) == raft_snapshot_file(4, 1)[1]


def test_a_piece_with_a_raft_snapshot_is_not_replaced_by_an_empty_piece(member: Member) -> None:
    own = member.open()
    member.archive(own)
    add_raft_snapshot(member, 3)
    for _period in range(3):
        member.archive(own)
    assert [piece.raft for piece in member.chains()[0].pieces] == [0, 3, None]


def test_a_piece_records_its_first_entry_and_the_applied_revision(member: Member, archived: ArchivedMember) -> None:
    archived.put_times(110, 120)
    (member.raft / "db").write_bytes(archived.store.encode())
    own = member.open()
    own.read()
    member.grow(2)
    member.archive(own)
    content = read_content(member.chains()[0].pieces[0].path)
    assert (content.first, content.applied) == (1, (3, 3))


def test_the_last_piece_does_not_record_the_revision_of_restored_data(member: Member, archived: ArchivedMember) -> None:
    own = member.open()
    own.read()
    shutil.rmtree(member.log)
    archived.put_times(110, 120)
    (member.raft / "db").write_bytes(archived.store.encode())
    own.write()
    assert read_content(member.chains()[0].pieces[0].path).applied == (0, 0)


def test_a_chain_of_another_cluster_is_not_continued(member: Member) -> None:
    member.archive()
    (directory,) = member.backups.glob("etcd.log/*-f1")
    directory.rename(str(directory).replace("-f1", "-e0"))
    member.archive()
    assert [chain.cluster_id for chain in member.chains()] == ["e0", "f1"]


def test_a_chain_that_begins_in_the_same_second_gets_its_own_directory(member: Member) -> None:
    member.open().write()
    for piece in member.chains()[0].pieces:
        Path(piece.path).write_bytes(b"damaged")
    member.archive()
    assert len(member.chains()) == 2


def test_a_stall_before_the_first_piece_does_not_split_that_piece(member: Member) -> None:
    own = member.open()
    own.read()
    member.skip(5)
    member.grow(1)
    member.archive(own)
    assert [(piece.last, piece.raft) for piece in member.chains()[0].pieces] == [(4, 0)]


def test_an_idle_time_before_a_stall_can_be_restored(member: Member) -> None:
    own = member.open()
    member.archive(own)
    member.skip(5)
    own.read()
    idle_until = own.until
    member.skip(5)
    member.grow(1)
    member.archive(own)
    assert last_index_at(member.chains()[0].pieces, idle_until - 2) == 3


def test_the_journal_is_emptied_with_each_piece_and_only_synced_for_new_entries(
    member: Member, monkeypatch: pytest.MonkeyPatch
) -> None:
    own = member.open()
    member.archive(own)
    synced: list[int] = []
    monkeypatch.setattr(os, "fsync", lambda descriptor: synced.append(os.fstat(descriptor).st_size))
    for new_entries in (1, 0, 0, 1):
        member.grow(new_entries)
        own.read()
        own.write_journal()
    own.write_journal()
    assert [size > 0 for size in synced] == [True, True]
    own.write()
    assert [path.stat().st_size for path in member.backups.glob("etcd.log/times-*")] == [0]


def run_archiver(configured: BackupConfig, clock: FakeClock, *steps: t.Callable[[], object]) -> None:
    """Run the archiver, and take one step in each of its pauses, which lasts a second. Stop it after the last step."""
    remaining = list(steps)

    def wait(_seconds: float) -> bool:
        clock.now += 1
        if not remaining:
            return True
        remaining.pop(0)()
        return False

    archive(configured, mock.Mock(wait=wait))


def idle() -> None:
    """Let the archiver run for a second."""


@pytest.fixture
def helpers(monkeypatch: pytest.MonkeyPatch) -> mock.Mock:
    """Replace the processes for the subcommand ``keep`` with a mock that never ends."""
    started = mock.Mock(return_value=mock.Mock(poll=lambda: None))
    monkeypatch.setattr(subprocess, "Popen", started)
    return started


@pytest.mark.usefixtures("helpers")
def test_times_are_journaled_each_second_and_a_stop_writes_the_rest(
    member: Member, tmp_path: Path, clock: FakeClock
) -> None:
    journaled: list[Observation] = []
    journal = Journal(str(member.backups / "etcd.log"), "1f")
    run_archiver(
        config(member, tmp_path), clock, idle, lambda: member.grow(1), lambda: journaled.extend(journal.read())
    )
    assert journaled[-1].time == 10_002
    assert [piece.last for piece in member.chains()[0].pieces] == [3, 4]


@pytest.mark.usefixtures("helpers")
def test_a_full_buffer_is_written_before_the_period_ends(
    member: Member, tmp_path: Path, clock: FakeClock, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(archiver, "PIECE_BYTES", 1000)
    run_archiver(config(member, tmp_path), clock, idle, lambda: member.grow(50), lambda: member.grow(1))
    assert [piece.last for piece in member.chains()[0].pieces] == [3, 53, 54]


@pytest.mark.usefixtures("helpers")
@pytest.mark.parametrize("full_seconds", [100, 200])
def test_a_short_lack_of_space_only_delays_a_piece(
    member: Member, tmp_path: Path, clock: FakeClock, disk: FakeDisk, full_seconds: int
) -> None:
    def fill() -> None:
        disk.free = 0
        member.grow(1)

    def skip() -> None:
        clock.now += 9

    def free() -> None:
        assert [piece.last for piece in member.chains()[0].pieces] == [3]
        disk.free = FakeDisk().free

    steps = (idle, fill, *(full_seconds // 10) * [skip], free, skip, lambda: member.grow(1))
    with pytest.raises(SnapshotError) if full_seconds > 120 else contextlib.nullcontext():
        run_archiver(config(member, tmp_path), clock, *steps)
    assert [piece.last for piece in member.chains()[0].pieces] == ([3] if full_seconds > 120 else [3, 4, 5])


def test_a_clock_that_is_set_back_ends_the_period_but_starts_no_second_helper(
    member: Member, tmp_path: Path, clock: FakeClock, helpers: mock.Mock
) -> None:
    def write_and_set_back() -> None:
        member.grow(1)
        clock.now -= 3600

    run_archiver(config(member, tmp_path), clock, idle, write_and_set_back, lambda: member.grow(1))
    assert ([piece.last for piece in member.chains()[0].pieces], helpers.call_count) == ([3, 4, 5], 1)


@pytest.mark.usefixtures("helpers")
def test_pieces_that_are_removed_while_the_archiver_runs_are_a_gap(
    member: Member, tmp_path: Path, clock: FakeClock
) -> None:
    def remove_pieces() -> None:
        for piece in member.chains()[0].pieces:
            os.unlink(piece.path)
        clock.now += 60

    with pytest.raises(Gap):
        run_archiver(config(member, tmp_path), clock, idle, remove_pieces)


@pytest.mark.usefixtures("helpers")
def test_the_last_entries_before_a_gap_do_not_fill_the_disk(
    member: Member, tmp_path: Path, clock: FakeClock, disk: FakeDisk
) -> None:
    def restore_and_fill_disk() -> None:
        restore(member)
        disk.free = 0

    with pytest.raises(SnapshotError, match=" 0 MiB free"):
        run_archiver(config(member, tmp_path), clock, idle, lambda: member.grow(1), restore_and_fill_disk)
    assert [piece.last for piece in member.chains()[0].pieces] == [3]


def test_the_directories_of_a_member_come_from_the_configuration_or_else_from_its_settings(tmp_path: Path) -> None:
    for name in ("set/member/wal", "configured/member/wal", "wal"):
        (tmp_path / name).mkdir(parents=True)
    (tmp_path / "etcd.env").write_text(f"ETCD_DATA_DIR={tmp_path}/set\n")

    def directories(data_dir: str = "", wal_dir: str = "") -> list[str]:
        server = UnmanagedServer(str(tmp_path / data_dir), wal_dir and str(tmp_path / wal_dir)) if data_dir else None
        configured = BackupConfig(config_dir=str(tmp_path), server=server)
        return [os.path.relpath(path, tmp_path) for path in find_wal_and_snap_directories(configured)]

    assert directories() == ["set/member/wal", "set/member/snap"]
    assert directories(data_dir="configured", wal_dir="wal") == ["wal", "configured/member/snap"]
    with pytest.raises(SnapshotError, match="missing/member/wal"):
        directories(data_dir="missing")


def read_metrics(directory: Path) -> dict[str, float]:
    """Return the values of the archive's metrics by the first word of their names, such as ``until``."""
    text = (directory / "etcd_log_archive_.prom").read_text()
    return {name: float(value) for name, value in re.findall(r"(?m)^etcd_log_archive_([a-z]+).* (\d+)$", text)}


def test_the_metrics_show_a_gap_and_that_a_new_chain_cannot_be_restored_yet(member: Member, tmp_path: Path) -> None:
    member.archive()
    shutil.rmtree(member.log)
    member.log.mkdir()
    member.last = 0
    member.grow(2)
    add_raft_snapshot(member, 2)
    own = member.open()
    member.archive(own)
    write_archive_metrics(config(member, tmp_path), own)
    assert read_metrics(tmp_path) == {"until": 1020, "since": 0, "gap": 1020, "interval": 60}


@pytest.fixture
def maintained(archived: ArchivedMember, etcd: FakeEtcd, tmp_path: Path, clock: FakeClock) -> BackupConfig:
    """Return the configuration of a member whose chain has no base snapshot, at a time when it has its turn."""
    archived.archive(110, raft_snapshot=True)
    clock.now = 0
    configured = BackupConfig("etcd", "", str(tmp_path), str(archived.backups), str(tmp_path), 3600, 3600, 60)
    Path(configured.path).write_text(configured.render())
    return configured


@pytest.mark.parametrize(("now", "is_own_turn"), [(300, True), (240, False)])
def test_the_member_whose_turn_it_is_takes_the_first_base_snapshot(
    maintained: BackupConfig,
    archived: ArchivedMember,
    clock: FakeClock,
    capsys: pytest.CaptureFixture[str],
    now: float,
    is_own_turn: bool,
) -> None:
    clock.now = now
    archiver.main(["keep", maintained.path, "1f"])
    taken = [snapshot.path for snapshot in list_local_snapshots(str(archived.backups))]
    assert [line.partition(":")[0] for line in capsys.readouterr().out.splitlines()] == taken
    assert len(taken) == is_own_turn


def test_without_a_repository_a_chain_with_a_base_needs_no_cluster(
    maintained: BackupConfig, archived: ArchivedMember, etcd: FakeEtcd
) -> None:
    archived.save_snapshot(110)
    assert (maintain_archive(maintained, "1f"), etcd.calls) == ("", [])


@pytest.fixture
def prunable(
    maintained: BackupConfig,
    archived: ArchivedMember,
    restic: PlainRestic,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> BackupConfig:
    """Return a member whose next upload prunes the replaced uploads of another member, but none of another cluster."""
    monkeypatch.setattr(log_pruning, "MAX_REPLACED_UPLOADS", 2)
    archived.upload_snapshot(110)
    for member_id, cluster_id in (("2f", "c1"), ("3f", "e1")):
        other = ArchivedMember(tmp_path / member_id, member_id, cluster_id)
        other.archive(110)
        for _upload in range(3):
            other.upload_archive()
    restic.index_files = 100
    return maintained


def list_uploaders(restic: PlainRestic) -> list[str]:
    return sorted(entry["tags"][1] for entry in restic.entries if "quorum.etcd.log" in entry["tags"])


def has_pruning_failed(config: BackupConfig) -> bool:
    return Path(config.metrics_dir, "etcd_repository_pruning_.prom").read_text().endswith(" 1\n")


def test_an_upload_prunes_for_all_members_once_enough_uploads_are_replaced(
    prunable: BackupConfig,
    archived: ArchivedMember,
    restic: PlainRestic,
    clock: FakeClock,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    upload(prunable, clock, monkeypatch)
    assert (list_uploaders(restic), restic.index_files) == (["1f", "2f", "3f", "3f", "3f"], 1)
    assert (archived.backups / "etcd.log/stored-1f").exists()
    upload(prunable, clock, monkeypatch)
    assert (restic.calls.count("forget"), restic.entries[-1]["parent"]) == (1, restic.entries[-2]["id"])


def test_an_append_only_repository_is_not_pruned_and_is_tried_once_a_day(
    prunable: BackupConfig, restic: PlainRestic, clock: FakeClock, monkeypatch: pytest.MonkeyPatch
) -> None:
    restic.removes = False
    upload(prunable, clock, monkeypatch)
    upload(prunable, clock, monkeypatch)
    assert (restic.calls.count("forget"), "prune" in restic.calls, has_pruning_failed(prunable)) == (1, False, True)
    restic.removes = True
    clock.now += 86400
    maintain_archive(prunable, "1f")
    assert ("prune" in restic.calls, has_pruning_failed(prunable)) == (True, False)


def test_pruning_that_meets_a_lock_is_tried_again_with_the_next_upload(
    prunable: BackupConfig, restic: PlainRestic, clock: FakeClock, monkeypatch: pytest.MonkeyPatch
) -> None:
    with mock.patch.object(Restic, "forget", side_effect=RepositoryLocked("already locked")):
        assert upload(prunable, clock, monkeypatch)
    upload(prunable, clock, monkeypatch)
    assert "prune" in restic.calls


def test_nothing_is_pruned_while_an_entry_is_unreadable(
    prunable: BackupConfig, restic: PlainRestic, clock: FakeClock, monkeypatch: pytest.MonkeyPatch
) -> None:
    note = note_path(prunable.directory, "etcd", prunable.config_dir)
    restic.warnings = "could not load snapshot 0a1b2c3d: 403 Forbidden\n"
    upload(prunable, clock, monkeypatch)
    assert ("1f" in list_uploaders(restic), "forget" in restic.calls, has_pruning_failed(prunable)) == (
        True,
        False,
        True,
    )
    assert "0a1b2c3d" in read_upkeep(note).unread
    restic.warnings = ""
    upload(prunable, clock, monkeypatch)
    assert ("forget" in restic.calls, has_pruning_failed(prunable), read_upkeep(note).unread) == (True, False, "")


def upload(config: BackupConfig, clock: FakeClock, monkeypatch: pytest.MonkeyPatch) -> RepositoryProof | None:
    """Run the member's turn to upload its archive, and return the proof that the host has afterwards."""
    monkeypatch.setenv("RESTIC_REPOSITORY", "plain")
    clock.now = 300
    maintain_archive(config, "1f")
    return read_recorded_proof(config)


def read_recorded_proof(config: BackupConfig) -> RepositoryProof | None:
    return read_proof(note_path(config.directory, "etcd", config.config_dir))


def list_stored_files(restic: PlainRestic) -> list[str]:
    return [os.path.basename(entry["paths"][0]) for entry in restic.entries]


@pytest.mark.parametrize("has_namesake", [False, True])
def test_a_new_repository_gets_a_snapshot_before_the_archive(
    maintained: BackupConfig,
    archived: ArchivedMember,
    restic: PlainRestic,
    clock: FakeClock,
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
    has_namesake: bool,
) -> None:
    if has_namesake:
        ArchivedMember(tmp_path / "other", cluster_id="c2").upload_snapshot(120)
    snapshot = archived.save_snapshot(110)
    archived.put_times(200)
    archived.archive(250)
    assert upload(maintained, clock, monkeypatch) == RepositoryProof("plain", "c1", 300, 110, 250)
    assert list_stored_files(restic)[-2:] == [os.path.basename(snapshot.path), "etcd.log"]


def test_the_proof_needs_no_further_call_of_restic(
    maintained: BackupConfig,
    archived: ArchivedMember,
    restic: PlainRestic,
    clock: FakeClock,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    archived.upload_snapshot(110)
    archived.archive(250)
    del restic.calls[1:]
    assert upload(maintained, clock, monkeypatch) == RepositoryProof("plain", "c1", 300, 110, 250)
    assert restic.calls[1:] == ["cat", "snapshots", "backup"]


def test_an_incomplete_listing_proves_nothing(
    maintained: BackupConfig,
    archived: ArchivedMember,
    restic: PlainRestic,
    clock: FakeClock,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    archived.upload_snapshot(110)
    restic.warnings = 'Ignoring "0a1b2c3d", could not load snapshot: 403 Forbidden\n'
    assert upload(maintained, clock, monkeypatch) is None
    assert list_stored_files(restic)[1:] == ["etcd.log"]


def test_a_repository_that_rejects_the_snapshot_is_recorded_as_empty(
    maintained: BackupConfig,
    archived: ArchivedMember,
    restic: PlainRestic,
    clock: FakeClock,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    snapshot = archived.save_snapshot(110)
    monkeypatch.setattr(Restic, "store", mock.Mock(side_effect=SnapshotError("Access Denied")))
    with pytest.raises(SnapshotError, match="Access Denied"):
        upload(maintained, clock, monkeypatch)
    assert read_recorded_proof(maintained) == RepositoryProof("plain", "c1", 300, 0, 0)
    assert [each.path for each in list_local_snapshots(str(archived.backups))] == [snapshot.path]
    assert not restic.entries


def test_a_stored_snapshot_from_before_the_archive_is_no_base(
    maintained: BackupConfig,
    archived: ArchivedMember,
    restic: PlainRestic,
    clock: FakeClock,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    archived.upload_snapshot(110)
    archived.put_times(120, 130)
    archived.archive(140, raft_snapshot=True)
    os.unlink(archived.chain.pieces[0].path)
    archived.put_times(145)
    archived.archive(150, raft_snapshot=True)
    archived.save_snapshot(150)
    proof = upload(maintained, clock, monkeypatch)
    assert (proof, len(restic.entries)) == (RepositoryProof("plain", "c1", 300, 150, 150), 3)


def test_maintenance_removes_outdated_and_replaced_pieces_with_their_directories(
    member: Member, clock: FakeClock
) -> None:
    own = member.open()
    for _period in range(4):
        member.archive(own)
    configured = BackupConfig(
        "etcd", directory=str(member.backups), every_seconds=60, keep_seconds=3600, log_every_seconds=60
    )
    clock.now = 5000
    tidy_directory(configured)
    assert len(list(member.backups.rglob("*.gz"))) == 2
    clock.now = 2 * DAY
    tidy_directory(configured)
    assert os.listdir(member.backups / "etcd.log") == []


def test_the_subcommand_snapshot_prints_its_result_or_exits_with_its_error(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(archiver, "take_snapshot", mock.Mock(side_effect=["taken", SnapshotError("no-quorum")]))
    archiver.main(["snapshot", "backup.json"])
    assert capsys.readouterr().out == "taken\n"
    with pytest.raises(SystemExit, match="no-quorum"):
        archiver.main(["snapshot", "backup.json"])


def retry(monkeypatch: pytest.MonkeyPatch, clock: FakeClock, *failures: tuple[float, Exception]) -> list[float]:
    """Let the archiver fail with each error after its number of seconds, and return the pauses between attempts."""
    remaining = list(failures)
    pauses: list[float] = []

    def fail(*_arguments: object) -> None:
        seconds, error = remaining.pop(0)
        clock.now += seconds
        raise error

    monkeypatch.setattr(archiver, "archive", fail)
    archive_with_retries(BackupConfig(), mock.Mock(is_set=lambda: not remaining, wait=pauses.append))
    return pauses


def test_a_repeated_error_is_only_printed_again_after_the_archiver_has_worked(
    monkeypatch: pytest.MonkeyPatch, clock: FakeClock, capsys: pytest.CaptureFixture[str]
) -> None:
    first, second = SnapshotError("first"), OSError("second")
    pauses = retry(monkeypatch, clock, (0, first), (5, first), (0, second), (6, second))
    assert (capsys.readouterr().out.split(), pauses) == (["first", "second", "second"], [0.05, 0.1, 0.2, 0.05])


def test_a_read_only_directory_ends_the_archiver_so_that_systemd_restarts_it(
    monkeypatch: pytest.MonkeyPatch, clock: FakeClock
) -> None:
    with pytest.raises(OSError, match="read-only"):
        retry(monkeypatch, clock, (0, OSError(errno.EROFS, "read-only")))


def test_only_a_full_disk_starts_a_cleanup_and_at_most_once_a_minute(
    monkeypatch: pytest.MonkeyPatch, clock: FakeClock
) -> None:
    cleanups: list[float] = []
    monkeypatch.setattr(archiver, "tidy_directory", lambda _config: cleanups.append(clock.now - 10_000))
    full, other = BackupDiskFull("full"), SnapshotError("other", remedy=NO_SPACE_REMEDY)
    retry(monkeypatch, clock, (1, Gap()), (1, other), (60, full), (1, full), (1, full))
    assert cleanups == [62, 64]


@pytest.mark.parametrize("clock_step", [0, -100], ids=["steady clock", "clock set back"])
def test_a_journal_from_before_the_last_piece_is_ignored(member: Member, clock_step: float) -> None:
    """The archiver was killed after it had written the piece, but before it had emptied the journal."""
    own = member.open()
    member.archive(own)
    own.read()
    own.write_journal()
    (journal,) = member.backups.glob("etcd.log/times-*")
    outdated = journal.read_bytes()
    member.skip(clock_step)
    member.grow(1 if clock_step else 0)
    member.archive(own)
    journal.write_bytes(outdated)
    assert member.open().until == own.until


@pytest.mark.parametrize(
    ("delay", "times", "is_timed"), [(0.1, [0], True), (0.5, [0, 0.5], True), (1.0, [0, 1.0], True), (1.5, [0], False)]
)
def test_entries_that_were_read_late_get_the_times_of_both_reads_up_to_a_second(
    member: Member, delay: float, times: list[float], is_timed: bool
) -> None:
    clock = FakeClock(0)
    own = Archive(str(member.backups), "etcd", str(member.log), str(member.raft), clock.time)
    own.read()
    own.write()
    clock.now += delay
    member.grow(1)
    own.read()
    own.write()
    content = read_content(member.chains()[0].pieces[1].path)
    assert ([moment for moment, _index in content.moments], not content.timed_from) == (times, is_timed)


def test_a_stall_in_which_only_the_raft_state_has_changed_can_be_restored(member: Member) -> None:
    own = member.open()
    member.archive(own)
    stalled = own.until
    member.skip(6)
    write(member.log, 0, segment([*map(entry, (1, 2, 3)), (STATE, encode_message({1: 2, 3: 3}))], 0)[0])
    member.archive(own)
    assert last_index_at(member.chains()[0].pieces, stalled + 3) == 3


def test_only_the_archiver_can_enter_its_directories_and_a_stop_starts_no_helper(
    member: Member, tmp_path: Path, clock: FakeClock, helpers: mock.Mock
) -> None:
    run_archiver(config(member, tmp_path), clock)
    assert {stat.S_IMODE(path.stat().st_mode) for path in (member.backups, *member.backups.glob("**/"))} == {0o700}
    assert not helpers.called


@pytest.mark.usefixtures("helpers")
def test_nothing_is_written_or_removed_once_all_users_share_the_backup_directory(
    member: Member, tmp_path: Path, clock: FakeClock
) -> None:
    configured = config(member, tmp_path)
    with pytest.raises(SnapshotError, match="writable by all users"):
        run_archiver(configured, clock, idle, lambda: member.backups.chmod(0o1777))
    with pytest.raises(SnapshotError, match="writable by all users"):
        maintain_archive(configured, "another member")


@pytest.mark.parametrize(("repository", "helper_count"), [("/srv", 2), ("", 0)])
def test_a_helper_runs_at_the_start_of_each_period_only_for_a_repository(
    member: Member,
    tmp_path: Path,
    clock: FakeClock,
    helpers: mock.Mock,
    monkeypatch: pytest.MonkeyPatch,
    repository: str,
    helper_count: int,
) -> None:
    monkeypatch.setenv("RESTIC_REPOSITORY", repository)
    monkeypatch.setattr(archiver, "has_base", lambda *_arguments, **_options: True)
    helpers.return_value.poll = lambda: 0
    clock.now = 3666  # the first read is at the start of a period, and the third at the start of the next period
    run_archiver(config(member, tmp_path), clock, idle, idle, lambda: clock.sleep(58))
    assert helpers.call_count == helper_count


def test_the_chain_that_is_being_written_gets_a_base_even_if_another_chain_ends_later(
    member: Member, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    member.skip(1e6)
    member.archive()
    member.skip(-1e6)
    member.grow(-2)
    member.archive()
    has_base = mock.Mock(return_value=True)
    monkeypatch.setattr(time, "time", member.clock)
    monkeypatch.setattr(archiver, "has_base", has_base)
    maintain_archive(config(member, tmp_path), "1f")
    assert has_base.call_args.args[1].pieces[-1].last == 1


def test_the_applied_index_only_counts_if_two_reads_agree(monkeypatch: pytest.MonkeyPatch) -> None:
    """etcd may reuse a page of its database while the page is being read."""
    database = mock.Mock()
    database.read_index_and_revision.side_effect = [(99, 99), DataError("torn page"), (3, 2), (3, 2)]
    monkeypatch.setattr(archiver, "Database", lambda _path: database)
    assert read_applied("db") == (3, 2)


def test_a_long_backlog_after_a_restart_is_one_piece(member: Member, monkeypatch: pytest.MonkeyPatch) -> None:
    member.archive()
    member.grow(30)
    monkeypatch.setattr(f"{Gap.__module__}._READ_BLOCK_BYTES", 100)
    member.archive()
    assert [piece.last for piece in member.chains()[0].pieces] == [3, 33]


def test_the_piece_that_ends_a_period_without_exact_times_is_not_replaced(
    member: Member, monkeypatch: pytest.MonkeyPatch
) -> None:
    member.archive()
    member.grow(1)
    monkeypatch.setattr(archiver, "PIECE_BYTES", 1)  # the buffer is full before the archiver has caught up
    own = member.open()
    for _piece in range(3):
        member.archive(own)
    assert [bool(read_content(piece.path).timed_from) for piece in member.chains()[0].pieces] == [
        False,
        True,
        True,
        False,
    ]


def test_a_message_reaches_the_journal_at_once(monkeypatch: pytest.MonkeyPatch, clock: FakeClock) -> None:
    stdout = mock.Mock()
    monkeypatch.setattr(sys, "stdout", stdout)
    retry(monkeypatch, clock, (0, SnapshotError("failure")))
    assert stdout.method_calls == [mock.call.write("failure\n"), mock.call.flush()]
