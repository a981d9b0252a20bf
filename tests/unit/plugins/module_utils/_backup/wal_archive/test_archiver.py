# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The program that archives a log. ``tests/integration/test_moments.py`` runs it for real members."""

from __future__ import annotations

import collections
import dataclasses
import json
import os
import shutil
import signal
import subprocess
import threading
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    RESTORED_FROM,
    Snapshot,
    SnapshotError,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive import archiver
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.archiver import (
    Archive,
    Config,
    archive,
    archive_with_retries,
    maintain_archive,
    next_period,
    remove,
    rotate_turn,
    write_archive_metrics,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import (
    Chain,
    last_index_at,
    list_chains,
    read_content,
    read_piece,
    replaced_pieces,
)
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import crc32c, encode_message
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_tail import Gap
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._data_directory.test_wal_tail import (
    entry,
    records_in,
    segment,
    write,
)
from ansible_collections.quorum.etcd.tests.unit.remedies import tried


class Member:
    """The data of a member, and the archive of its log. Each look at the clock takes a millisecond."""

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
    """As after a crash of the machine."""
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
    """On a busy machine, there may be a second between two looks. Each entry may be from their beginning."""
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
    """By a thread with a lower priority, as it takes long on a busy machine."""
    own = member.open()
    member.archive(own)
    before, priority = own.until, os.nice(0)

    def work() -> int:
        while own.until == before:
            time.sleep(0.01)
        return os.nice(0)

    assert own.read_during(work) > priority == os.nice(0)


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
    """Otherwise a small one would have half a million after a year."""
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
    remove(former)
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
    maintain_archive(other._replace(values={**other.values, "cluster": "a_b"}), "another member")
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
    """Hosts begin with what was restored. Elsewhere, the new log alone would be of no use."""
    member.archive()
    (chain,) = member.chains()
    snapshot = Snapshot("", "etcd", chain.cluster_id, "n1", "3.6.16", 7, chain.pieces[0].until, 1, problem=problem)
    (member.backups / "a.db").write_bytes(b"x")
    (member.backups / "a.db.json").write_text(json.dumps(dataclasses.asdict(snapshot)))
    configured = config(member, tmp_path)
    configured.values.update(config_dir=str(tmp_path), keep=3600)
    monkeypatch.setenv("RESTIC_REPOSITORY", repository)
    replaced_names = {
        name: mock.MagicMock()
        for name in ("Cluster", "Restic", "verify_and_record_store", "scheduled_binaries", "back_up")
    }
    for name, replacement in replaced_names.items():
        monkeypatch.setattr(f"{maintain_archive.__module__}.{name}", replacement)
    replaced_names["back_up"].return_value = "taken"
    replaced_names["Cluster"].return_value.voters = 1
    maintain_archive(configured, chain.member_id)
    assert replaced_names["back_up"].call_count == taken
    assert replaced_names["Restic"].return_value.store_log.call_count == bool(repository)


def test_a_first_snapshot_does_not_wait_for_the_next_piece(
    member: Member, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Pieces may be written once an hour. Members take turns with their first snapshots."""
    configured = config(member, tmp_path)
    configured.values["log_every"] = 3600
    helpers, now, stopping = mock.Mock(), [1000.0], threading.Event()
    monkeypatch.setattr(subprocess, "Popen", helpers)
    monkeypatch.setattr("time.time", lambda: now[0])

    def wait(_seconds: float) -> bool:
        now[0] += 10
        return now[0] > 4600

    monkeypatch.setattr(stopping, "wait", wait)
    archive(configured, stopping)
    assert 59 <= helpers.call_count <= 61


@pytest.mark.long
def test_old_pieces_are_looked_for_once_an_hour(
    member: Member, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """An archive may have a hundred thousand."""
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


def config(member: Member, directory: Path, log_every: int = 60) -> Config:
    (directory / "etcd.env").write_text(f'ETCD_DATA_DIR="{directory}"\nETCD_WAL_DIR="{member.log}"\n')
    (directory / "member").mkdir()
    (directory / "member" / "snap").symlink_to(member.raft)
    values = {"cluster": "etcd", "directory": str(member.backups), "log_every": log_every, "offset": 7}
    values["metrics"] = str(directory)
    (directory / "backup.json").write_text(json.dumps(values))
    return Config(str(directory / "backup.json"), values)


def test_space_is_left_for_etcd(member: Member, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    usage = collections.namedtuple("usage", "total used free")  # noqa: PYI024 - as in shutil
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: usage(1 << 30, 1 << 30, 100 << 20))
    with pytest.raises(SnapshotError, match=r" 100 MiB.* 256 MiB"):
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

    def disk_usage(_path: str) -> mock.Mock:
        return mock.Mock(free=added[0] + ((100 if os.path.exists(old.path) else 300) << 20))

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
        "module_utils/_backup/wal_archive/archiver.py",
        "Free space there, or shorten etcd_backup_keep.",
        lambda: archive(configured, stopping),
        without_old_snapshots,
        free_space,
    )


def test_a_stop_leaves_no_traceback(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """systemd sends SIGINT to all processes of the unit."""
    monkeypatch.setattr(archiver, "maintain_archive", mock.Mock(side_effect=KeyboardInterrupt))
    (tmp_path / "backup.json").write_text("{}")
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
    """And in each round, every member has one."""
    assert {rotate_turn(turn, 3) % 3 for turn in range(0, 9 * stride, stride)} == {0, 1, 2}
    assert {rotate_turn(turn, 3) % 3 for turn in (300, 301, 302)} == {0, 1, 2}


def test_periods_begin_at_the_same_time_on_every_host() -> None:
    """However long before that an archive began."""
    assert {next_period(now, 60, 7) for now in (607.0, 610.0, 666.9)} == {667}


def test_the_metrics_show_what_the_archive_can_restore(member: Member, tmp_path: Path) -> None:
    own = member.open()
    member.archive(own)
    write_archive_metrics(config(member, tmp_path), own)
    (path,) = tmp_path.glob("*.prom")
    lines = [line.rpartition(" ") for line in path.read_text().splitlines() if not line.startswith("#")]
    metrics = {name.partition("{")[0]: float(value) for name, _space, value in lines}
    assert metrics == {
        "etcd_log_archive_until_timestamp_seconds": member.chains()[0].pieces[0].until,
        "etcd_log_archive_since_timestamp_seconds": member.chains()[0].pieces[0].until,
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
    """Its new log is shorter, so there is nothing after the former end yet."""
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
    """And not the raft snapshot of the restored member."""
    monkeypatch.setattr(subprocess, "Popen", mock.Mock())  # what removes and stores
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
    """As in an empty directory for it, while the member has not started yet."""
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
    def interrupted(_config: Config, stopping: threading.Event) -> None:
        with stopping._cond:  # type: ignore[attr-defined]
            signal.raise_signal(signal.SIGINT)
        assert stopping.wait(30)

    def hangs(*_received: object) -> t.NoReturn:
        raise TimeoutError

    monkeypatch.setattr(archiver, "archive_with_retries", interrupted)
    (tmp_path / "backup.json").write_text("{}")
    former = {number: signal.getsignal(number) for number in (signal.SIGINT, signal.SIGALRM)}
    signal.signal(signal.SIGALRM, hangs)
    signal.alarm(30)
    try:
        archiver.main(["log", str(tmp_path / "backup.json")])
    finally:
        signal.alarm(0)
        for number, handler in former.items():
            signal.signal(number, handler)
