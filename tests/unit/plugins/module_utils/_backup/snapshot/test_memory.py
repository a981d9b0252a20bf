# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Temporary servers leave the members their memory. ``test_memory_budget.py`` uses real servers and limits."""

from __future__ import annotations

import contextlib
import dataclasses
import errno
import http.client
import itertools
import os
import subprocess
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.parts import choose_parts
from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.read import Reader, Wanted
from ansible_collections.quorum.etcd.plugins.module_utils._backup.on_demand import (
    BackupRequest,
    take_backup,
    verify_backup_is_possible,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.point_in_time import write_snapshot_from_archive
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.key_source import temporary_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import memory, server, verification
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    DamagedBackup,
    Snapshot,
    SnapshotError,
    is_intact,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.memory import (
    EvictionWatch,
    MemoryShortage,
    measure_index,
    require_server_memory,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.stored import find_cluster_backups
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_memory import (
    NO_MEMORY,
    IndexSize,
    estimate_max_server_bytes,
    estimate_server_bytes,
)
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import revisions
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import encode_message
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import compact, put
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import write_script
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._data_directory.bolt_pages import (
    SIZE,
    leaf,
    meta,
    pack,
    page,
)
from ansible_collections.quorum.etcd.tests.unit.support.packed_backups import bolt

MIB = 1 << 20
LARGE_BYTES = 33 * MIB
EMPTY_SERVER_BYTES = estimate_server_bytes(IndexSize())


def leave_spare(monkeypatch: pytest.MonkeyPatch, spare_bytes: int | None) -> None:
    monkeypatch.setattr(memory, "measure_spare_bytes", lambda *_arguments: spare_bytes)


def kill_server(monkeypatch: pytest.MonkeyPatch, etcd: FakeEtcd, number: int) -> None:
    """Kill a backup's temporary server with this number, counted from 1."""
    numbers = itertools.count(1)

    def start(*arguments: t.Any, **options: t.Any) -> object:
        if next(numbers) == number:
            raise MemoryShortage("killed")
        return etcd._start_server(*arguments, **options)

    monkeypatch.setattr(verification, "run_temporary_server", start)


def take(etcd: FakeEtcd, directory: Path) -> Snapshot:
    return verification.take_verified_snapshot(etcd.binaries, str(directory / "taken"), "etcd")


# --- The estimate ---


def test_a_key_is_counted_once_for_all_its_revisions(archived: ArchivedMember, tmp_path: Path) -> None:
    for operation in (put("old"), put("old"), compact(3), put("old"), put("new"), put("new"), put("leased", lease=5)):
        archived.append(110, operation)
    store = archived.store
    store.buckets[b"meta"][b"finishedCompactRev"] = (3).to_bytes(8, "big") + b"_" + bytes(8)
    (tmp_path / "db").write_bytes(store.encode())
    index = measure_index(str(tmp_path / "db"))
    assert (index.keys, index.revisions, index.leased_keys, index.name_bytes) == (3, 5, 1, 3 + 3 + 2 * 6)


@pytest.mark.parametrize(("name_bytes", "stored_bytes"), [(1, 28), (1000, 1027)])
@pytest.mark.parametrize("keys", [1, 10_000, 10_000_000])
def test_the_size_of_a_database_bounds_the_estimate(keys: int, name_bytes: int, stored_bytes: int) -> None:
    index = IndexSize(keys, keys, keys, 2 * name_bytes * keys, stored_bytes * keys, leases=keys)
    file_bytes = (stored_bytes + 16 + 28) * keys  # with the header of an entry, and the smallest entry of a lease
    assert estimate_server_bytes(index) <= estimate_max_server_bytes(file_bytes)


def test_each_lease_needs_memory(tmp_path: Path) -> None:
    (tmp_path / "db").write_bytes(bolt({b"lease": {bytes([number]): b"" for number in range(50)}}, 4096))
    index = measure_index(str(tmp_path / "db"))
    assert index.leases == 50
    assert estimate_server_bytes(index) >= estimate_server_bytes(dataclasses.replace(index, leases=0)) + 50 * 400


def write_database(path: Path, names: t.Sequence[bytes]) -> str:
    """Write a database with one leaf for each key."""
    first_leaf = 4 + 16 * (len(names) + 1) // SIZE
    leaves, children = bytearray(), bytearray()
    for revision, name in enumerate(names, 2):
        number = first_leaf + len(leaves) // SIZE
        content = page(number, 2, 1, leaf((revision.to_bytes(8, "big") + bytes(9), encode_message({1: name, 4: 1}))))
        leaves += content + bytes(SIZE - len(content) % SIZE)
        children += pack("IIQ", 0, 0, number)
    heads = [meta(0, 2, 1), meta(1, 2, 2), page(2, 2, 1, leaf((b"key", pack("QQ", 3, 0))))]
    tree = b"".join(head.ljust(SIZE, b"\0") for head in heads) + page(3, 1, len(names), bytes(children))
    path.write_bytes(tree.ljust(first_leaf * SIZE, b"\0") + leaves)
    return str(path)


@pytest.mark.parametrize(
    "names",
    [[b"a"] * 3200, [b"a" * 200, *[b"a"] * 31] * 400, [*[b"a"] * 3200, b"a" * 100_000]],
    ids=["even", "periodic", "one large key"],
)
def test_twice_a_sample_covers_the_whole_index(tmp_path: Path, names: list[bytes]) -> None:
    path = write_database(tmp_path / "db", names)
    whole, sample = measure_index(path), measure_index(path, 1 / 32)
    assert (whole.keys, whole.name_bytes) == (len(names), sum(map(len, names)))
    assert whole.keys / 2 < sample.keys < whole.keys * 2
    assert whole.name_bytes / 2 < sample.name_bytes < whole.name_bytes * 2


@pytest.mark.parametrize(
    ("spare_mib", "is_fully_read", "fits"), [(90, False, True), (40, True, True), (32, True, False)]
)
def test_only_a_close_decision_reads_all_keys(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, spare_mib: int, is_fully_read: bool, fits: bool
) -> None:
    path = write_database(tmp_path / "db", [b"a"] * 1000)
    os.truncate(path, 8 * MIB)
    leave_spare(monkeypatch, spare_mib * MIB)
    with mock.patch.object(revisions, "_decode_key_value", wraps=revisions._decode_key_value) as decode:
        with contextlib.nullcontext() if fits else pytest.raises(MemoryShortage):
            require_server_memory(path)
        assert (decode.call_count > 100) == is_fully_read


def test_a_large_file_with_few_keys_needs_little_memory(
    archived: ArchivedMember, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "db").write_bytes(archived.store.encode() + bytes(MIB))
    leave_spare(monkeypatch, EMPTY_SERVER_BYTES + MIB)
    require_server_memory(str(tmp_path / "db"))
    with pytest.raises(MemoryShortage):
        require_server_memory(str(tmp_path / "db"), wal_bytes=MIB)


def test_a_damaged_database_is_left_to_etcd(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "db").write_bytes(bytes(MIB))
    leave_spare(monkeypatch, EMPTY_SERVER_BYTES)
    require_server_memory(str(tmp_path / "db"))
    assert measure_index(str(tmp_path / "db")) == IndexSize()


# --- Backups ---


@pytest.mark.parametrize("spare_bytes", [None, 40 * MIB], ids=["unknown", "a small host"])
def test_a_small_snapshot_is_verified(
    etcd: FakeEtcd, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, spare_bytes: int | None
) -> None:
    leave_spare(monkeypatch, spare_bytes)
    assert take(etcd, tmp_path).proven
    assert [started.settings["budgeted"] for started in etcd.servers] == [True]


@pytest.mark.parametrize("database_bytes", [MIB, LARGE_BYTES])
def test_without_memory_a_snapshot_is_kept_and_nothing_else_is_started(
    etcd: FakeEtcd, archived: ArchivedMember, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, database_bytes: int
) -> None:
    archived.put_times(110)
    etcd.store, etcd.database_bytes = archived.store, database_bytes
    leave_spare(monkeypatch, 20 * MIB)
    snapshot = take(etcd, tmp_path)
    assert (snapshot.proven, snapshot.revision, snapshot.problem.startswith(NO_MEMORY)) == (False, 2, True)
    assert list_local_snapshots(str(tmp_path / "taken")) == (snapshot,)
    assert (etcd.servers, etcd.restore_options) == ([], [])
    assert [call[1] for call in etcd.calls].count("snapshot") == 1


@pytest.mark.parametrize(("database_bytes", "number"), [(MIB, 1), (LARGE_BYTES, 1), (LARGE_BYTES, 2)])
def test_a_snapshot_whose_test_is_killed_is_kept(
    etcd: FakeEtcd, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, database_bytes: int, number: int
) -> None:
    etcd.database_bytes = database_bytes
    kill_server(monkeypatch, etcd, number)
    snapshot = take(etcd, tmp_path)
    assert (snapshot.proven, snapshot.problem.startswith(NO_MEMORY), is_intact(snapshot.path)) == (False, True, True)


def test_a_wrong_checksum_rejects_a_snapshot_without_a_test(
    etcd: FakeEtcd, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    leave_spare(monkeypatch, 0)
    monkeypatch.setattr(Binaries, "save", lambda _self, path: Path(path).write_bytes(bytes(100)))
    with pytest.raises(DamagedBackup):
        take(etcd, tmp_path)
    assert list_local_snapshots(str(tmp_path / "taken")) == ()


def test_a_server_that_fails_with_the_data_rejects_the_snapshot(etcd: FakeEtcd, tmp_path: Path) -> None:
    etcd.server_failures = 1
    with pytest.raises(SnapshotError):
        take(etcd, tmp_path)
    assert list_local_snapshots(str(tmp_path / "taken")) == ()


def test_a_difference_rejects_the_snapshot_although_the_third_test_is_killed(
    etcd: FakeEtcd, archived: ArchivedMember, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    archived.put_times(110)
    etcd.database_bytes, etcd.other_stores = LARGE_BYTES, {"u1": archived.store}
    kill_server(monkeypatch, etcd, 3)
    with pytest.raises(SnapshotError, match="u2"):
        take(etcd, tmp_path)
    assert list_local_snapshots(str(tmp_path / "taken")) == ()


# --- Replays ---


@pytest.fixture
def member(etcd: FakeEtcd, archived: ArchivedMember) -> ArchivedMember:
    """Return a member with a snapshot, whose WAL archive covers the time 115."""
    archived.archive(100)
    archived.save_snapshot(101)
    archived.put_times(110)
    archived.archive(120)
    etcd.store = archived.store
    return archived


def read_history(etcd: FakeEtcd, member: ArchivedMember) -> None:
    kept = find_cluster_backups(str(member.backups), "etcd", ())
    (part,) = choose_parts(kept.chains, kept.snapshots, 105, 115)[0]
    Reader(lambda _version: etcd.binaries, str(member.backups), Wanted(105, 115)).read(part)


def build_point_in_time(etcd: FakeEtcd, member: ArchivedMember) -> None:
    take_backup(BackupRequest(str(member.backups), "etcd", moment="115"), etcd.binaries, mock.Mock())


def check_point_in_time(etcd: FakeEtcd, member: ArchivedMember) -> None:
    verify_backup_is_possible(BackupRequest(str(member.backups), "etcd", moment="115"), etcd.binaries)


@pytest.mark.parametrize(
    ("operation", "spare_bytes"),
    [
        (read_history, 0),
        (build_point_in_time, 0),
        (check_point_in_time, 0),
        pytest.param(read_history, EMPTY_SERVER_BYTES, id="the WAL of the history does not fit"),
        pytest.param(build_point_in_time, EMPTY_SERVER_BYTES, id="the WAL of the point in time does not fit"),
    ],
)
def test_a_replay_for_a_query_or_a_backup_is_refused_without_memory(
    etcd: FakeEtcd,
    member: ArchivedMember,
    monkeypatch: pytest.MonkeyPatch,
    operation: t.Callable[[FakeEtcd, ArchivedMember], None],
    spare_bytes: int,
) -> None:
    before = list_local_snapshots(str(member.backups))
    leave_spare(monkeypatch, spare_bytes)
    with pytest.raises(MemoryShortage) as raised:
        operation(etcd, member)
    assert [refusal["code"] for refusal in raised.value.details["refusals"]] == ["memory-short"]
    assert (etcd.servers, list_local_snapshots(str(member.backups))) == ([], before)

    leave_spare(monkeypatch, 40 * MIB)
    operation(etcd, member)
    assert all(started.settings["budgeted"] for started in etcd.servers)


def test_no_restore_depends_on_the_estimate(
    etcd: FakeEtcd, member: ArchivedMember, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    leave_spare(monkeypatch, 0)
    restored = write_snapshot_from_archive(etcd.binaries, str(member.backups), "etcd", str(tmp_path / "db"), 115)
    assert verification.hash_snapshot(etcd.binaries, restored.path, str(tmp_path)).revision == 2
    with temporary_snapshot(etcd.binaries, str(member.backups), "etcd", 115) as source_of_keys:
        assert is_intact(source_of_keys)
    assert [started.settings["budgeted"] for started in etcd.servers] == [False] * 3


# --- Processes that lack memory ---


@pytest.mark.parametrize("program", ["etcd", "etcdutl"])
@pytest.mark.parametrize(
    ("script", "error", "cause"),
    [
        ("echo unrecognized environment variable >&2; kill -KILL $$", MemoryShortage, "SIGKILL"),
        ("kill -TERM $$", MemoryShortage, "SIGTERM"),
        ("echo fatal error: runtime: out of memory >&2; exit 2", MemoryShortage, "allocate"),
        ("echo panic: invalid page type >&2; exit 2", SnapshotError, "invalid page"),
        ("kill -BUS $$", SnapshotError, "-7"),
    ],
)
def test_a_lack_of_memory_is_told_from_damaged_data(
    tmp_path: Path, program: str, script: str, error: type[Exception], cause: str
) -> None:
    write_script(tmp_path / "bin" / program, script)
    with pytest.raises(error, match=cause):
        run(program, tmp_path)


@pytest.mark.parametrize("program", ["etcd", "etcdutl"])
def test_a_process_that_the_kernel_cannot_create_lacks_memory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, program: str
) -> None:
    monkeypatch.setattr(subprocess, "Popen", mock.Mock(side_effect=OSError(errno.ENOMEM, "no memory")))
    with pytest.raises(MemoryShortage):
        run(program, tmp_path)


def test_the_oom_killer_ends_etcdutl_before_a_member(tmp_path: Path) -> None:
    write_script(tmp_path / "bin/etcdutl", "cat /proc/self/oom_score_adj >&2; exit 1")
    with pytest.raises(SnapshotError, match=r": 1000\.$"):
        run("etcdutl", tmp_path)


def run(program: str, directory: Path) -> None:
    """Start a temporary server, or restore a snapshot, with the binaries in the subdirectory ``bin``."""
    programs = Binaries(str(directory / "bin"))
    programs.owner = None
    if program == "etcd":
        with server.run_temporary_server(programs, str(directory)):
            pass
    else:
        programs.restore(str(directory / "snapshot.db"), str(directory / "data"))


def test_a_server_that_is_killed_during_a_request_lacks_memory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write_script(tmp_path / "etcd", "exec sleep 60")
    monkeypatch.setattr(server.TemporaryServer, "is_responding", lambda _self: True)

    def lose_connection(started: server.TemporaryServer) -> None:
        started._process.kill()
        raise http.client.RemoteDisconnected("closed")

    running = server.run_temporary_server(Binaries(str(tmp_path)), str(tmp_path), connected=True)
    with pytest.raises(MemoryShortage, match="SIGKILL"), running as started:
        lose_connection(started)


@pytest.mark.parametrize(
    ("resident_mib", "is_evicted"),
    [
        pytest.param([0, 5, 9, 7, 20, 500, 20], False, id="a start"),
        pytest.param([20, 0], False, id="an exit"),
        pytest.param([0, 0], False, id="unknown"),
        pytest.param([20, 10, 7], True, id="eviction"),
    ],
)
def test_a_server_that_loses_its_code_must_stop(
    monkeypatch: pytest.MonkeyPatch, resident_mib: list[int], is_evicted: bool
) -> None:
    monkeypatch.setattr(memory, "measure_file_page_bytes", mock.Mock(side_effect=[MIB * each for each in resident_mib]))
    watch = EvictionWatch(7)
    for _sample in resident_mib[:-1]:
        watch.verify()
    with pytest.raises(MemoryShortage) if is_evicted else contextlib.nullcontext():
        watch.verify()
