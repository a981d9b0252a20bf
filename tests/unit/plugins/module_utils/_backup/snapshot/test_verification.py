# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Snapshots are verified against the members. ``tests/integration/backups/test_snapshot.py`` uses real servers."""

from __future__ import annotations

import hashlib
import os
import re
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import verification
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    DamagedBackup,
    Snapshot,
    SnapshotError,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.server import Hash
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import (
    Cluster,
    _compare,
    take_verified_snapshot,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import OtherCluster
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import FakeDisk
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import FakePrograms


def compare(members: dict[str, Hash]) -> str:
    """Compare a snapshot of the member at ``u1``, whose hash is 1 at revision 7, with the hashes of members."""
    return _compare(Cluster(FakePrograms(1, {})), Hash(7, 1, 0), members)


@pytest.mark.parametrize(
    ("members", "expected"),
    [
        ({"u1": (1, 0), "u2": (1, 0), "u3": (1, 0)}, "^$"),
        ({"u1": (1, 0), "u2": (1, 0), "u3": (2, 0)}, "^u3 .* 7"),
        ({"u1": (2, 5), "u2": (3, 5)}, verification.DISCARDED),
        ({"u1": (1, 0), "u2": (1, 0), "u3": (3, 5)}, "^$"),
        ({"u1": (1, 0), "u2": (3, 5)}, verification.DISCARDED),
        ({"u1": (1, 0)}, verification.NO_WITNESS),
        ({"u1": (1, 0), "shared": (1, 0)}, verification.NO_WITNESS),
        ({}, verification.NO_WITNESS),
    ],
    ids=[
        "equal",
        "a minority differs",
        "all have compacted",
        "a member has compacted",
        "all other members have compacted",
        "only the own member answers",
        "the other URL may lead to the own member",
        "no member answers",
    ],
)
def test_another_voter_with_the_same_compaction_must_confirm_a_hash(
    members: dict[str, tuple[int, int]], expected: str
) -> None:
    assert re.search(expected, compare({name: Hash(7, *values) for name, values in members.items()}))


def test_the_hash_of_a_later_revision_is_not_compared() -> None:
    assert compare({"u1": Hash(8, 2, 0), "u2": Hash(8, 2, 0)}) == verification.DISCARDED


@pytest.mark.parametrize(("hashes", "named"), [((1, 2, 2), "u2, u3"), ((1, 2), "u2")])
def test_a_snapshot_that_half_of_the_members_contradict_is_refused(hashes: tuple[int, ...], named: str) -> None:
    with pytest.raises(SnapshotError, match=f" {named} .* 7.*etcdctl endpoint hashkv --cluster"):
        compare({f"u{number}": Hash(7, value, 0) for number, value in enumerate(hashes, 1)})


@pytest.mark.parametrize(
    ("health", "voters"),
    [
        ({1: "", 2: "", 3: ""}, [1, 2, 3]),
        ({1: "", 2: "no leader", 3: ""}, [1, 3]),
        ({1: "", 2: "Active Alarm(s): NOSPACE", 3: ""}, [1, 2, 3]),
    ],
)
def test_healthy_members_take_turns(health: dict[int, str], voters: list[int]) -> None:
    for period in range(6):
        chosen = [own for own in voters if Cluster(FakePrograms(own, health)).is_own_turn(period)]
        assert chosen == [voters[period % len(voters)]]


@pytest.mark.parametrize(
    ("seconds", "compacted", "asked", "problem"),
    [
        (0.1, 0, 1, ""),
        (0.5, 0, 1, ""),
        (7.0, 0, 0, "7.0 s"),
        (0.1, 5, verification.MAX_ATTEMPTS, verification.DISCARDED),
        (0.3, 5, verification.MAX_ATTEMPTS, verification.DISCARDED),
        (0.4, 5, 1, verification.DISCARDED),
    ],
)
def test_members_are_compared_as_far_as_their_clients_can_wait(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, seconds: float, compacted: int, asked: int, problem: str
) -> None:
    """A member that hashes its keys does nothing else."""
    clock = [1000.0]

    def save(_self: Binaries, path: str) -> None:
        Path(path).write_bytes(b"data" + hashlib.sha256(b"data").digest())
        clock[0] += 200 * seconds

    monkeypatch.setattr(Binaries, "save", save)
    monkeypatch.setattr(verification, "hash_snapshot", lambda *_args, **_options: Hash(7, 1, 0, seconds=seconds))
    monkeypatch.setattr("time.time", lambda: clock[0])
    programs = FakePrograms(1, {})
    programs.compacted = compacted
    found = take_verified_snapshot(programs, str(tmp_path), "etcd")
    assert (found.revision, found.proven) == (7, not problem)
    assert problem in found.problem
    assert programs.hashed == asked
    assert [one.path for one in list_local_snapshots(str(tmp_path))] == [found.path]


@pytest.mark.parametrize(
    ("health", "free", "problem"),
    [
        ({1: "", 2: "", 3: ""}, 1 << 40, ""),
        ({1: "", 2: "no leader", 3: "no leader"}, 0, "healthy"),
        ({1: "", 2: "", 3: ""}, 0, "space"),
        ({1: "", 2: "", 3: ""}, -1, "return"),
    ],
)
def test_a_large_snapshot_is_kept_whatever_prevents_a_second_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, health: dict[int, str], free: int, problem: str
) -> None:
    def save(_self: Binaries, path: str, endpoint: str = "") -> None:
        if endpoint and free < 0:
            raise SnapshotError("it has stopped")
        Path(path).write_bytes(b"data" + hashlib.sha256(b"data").digest())
        if not free:
            monkeypatch.setattr("shutil.disk_usage", lambda _path: SimpleNamespace(free=0))

    def hash_of(_programs: Binaries, path: str, *_more: object, **_options: object) -> Hash:
        if not os.path.exists(path):
            raise SnapshotError(f"{path} cannot be restored")
        return Hash(7, 1, 0, seconds=9.0)

    monkeypatch.setattr(verification, "LARGE_DATABASE_BYTES", 0)
    monkeypatch.setattr(Binaries, "save", save)
    monkeypatch.setattr(verification, "hash_snapshot", hash_of)
    programs = FakePrograms(1, health)
    found = take_verified_snapshot(programs, str(tmp_path), "etcd")
    assert (found.proven, programs.hashed) == (not problem, 0)
    assert problem in found.problem


def take(etcd: FakeEtcd, directory: Path, *, prove: bool = True) -> Snapshot:
    return take_verified_snapshot(etcd.binaries, str(directory / "backups"), "etcd", prove=prove)


def test_a_snapshot_is_described_with_its_cluster(etcd: FakeEtcd, archived: ArchivedMember, tmp_path: Path) -> None:
    archived.put_times(110)
    etcd.store = archived.store
    snapshot = take(etcd, tmp_path)
    assert (snapshot.cluster_id, snapshot.member, snapshot.revision, snapshot.proven) == ("c1", "n1", 2, True)
    assert snapshot.members["n2"] == ["http://n2:2380"]
    assert Cluster(FakePrograms(1, {})).voters == 3, "a learner is no voter"


def test_a_member_that_does_not_answer_is_named(etcd: FakeEtcd, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(etcd, "_answer", lambda _words: None)
    with pytest.raises(SnapshotError, match=r"127\.0\.0\.1:2379"):
        Cluster(etcd.binaries)


@pytest.mark.parametrize(
    ("prove", "free_mib", "is_verified"), [(True, 163, True), (False, 163, False), (True, 162, False)]
)
def test_a_snapshot_is_restored_for_a_test_on_request_if_there_is_space(
    etcd: FakeEtcd, disk: FakeDisk, tmp_path: Path, prove: bool, free_mib: int, is_verified: bool
) -> None:
    disk.free = free_mib << 20
    assert take(etcd, tmp_path, prove=prove).proven == bool(etcd.servers) == is_verified


def test_a_full_disk_without_backups_has_a_remedy_besides_the_retention(
    etcd: FakeEtcd, disk: FakeDisk, tmp_path: Path
) -> None:
    disk.free = 1 << 20
    with pytest.raises(SnapshotError, match="etcd_backup_dir"):
        take(etcd, tmp_path)


def test_a_snapshot_without_a_test_restore_has_its_revision(
    etcd: FakeEtcd, archived: ArchivedMember, tmp_path: Path
) -> None:
    archived.put_times(110)
    etcd.store = archived.store
    assert take(etcd, tmp_path, prove=False).revision == 2


@pytest.mark.parametrize("database_bytes", [1 << 20, 33 << 20])
@pytest.mark.parametrize(("learners", "is_verified"), [({2, 3}, True), ({1, 3}, False)])
def test_a_test_restore_suffices_for_the_only_voter(
    etcd: FakeEtcd,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    database_bytes: int,
    learners: set[int],
    is_verified: bool,
) -> None:
    declare_learners(etcd, monkeypatch, learners)
    etcd.database_bytes, etcd.hash_seconds, etcd.unhealthy = database_bytes, 9.0, {"u2"}
    assert take(etcd, tmp_path).proven == is_verified
    assert len(etcd.servers) == 1
    assert not [call for call in etcd.calls if "hashkv" in call]


def test_the_checksum_is_verified_even_without_a_test_restore(
    etcd: FakeEtcd, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Binaries, "save", lambda _self, path: Path(path).write_bytes(bytes(100)))
    with pytest.raises(DamagedBackup):
        take(etcd, tmp_path, prove=False)
    assert list_local_snapshots(str(tmp_path / "backups")) == ()


@pytest.mark.parametrize(
    ("state", "second_source"),
    [
        pytest.param({"leader_id": 2}, "u3", id="a follower"),
        pytest.param({"leader_id": 2, "unhealthy": {"u3"}}, "u2", id="the leader"),
        pytest.param({"unhealthy": {"u2", "u3"}, "hash_seconds": 0.5}, None, id="no other member, but a quick hash"),
        pytest.param({"database_bytes": 32 << 20}, None, id="not large"),
        pytest.param({"prove": False}, None, id="no verification"),
    ],
)
def test_a_large_snapshot_is_compared_with_a_snapshot_of_another_member(
    etcd: FakeEtcd, tmp_path: Path, state: dict[str, t.Any], second_source: str | None
) -> None:
    vars(etcd).update({"database_bytes": 33 << 20, **state})
    assert take(etcd, tmp_path, prove="prove" not in state).proven == ("prove" not in state)
    assert [call[0] for call in etcd.calls if call[1] == "snapshot"][1:] == ([second_source] if second_source else [])


def test_a_backup_paces_all_its_copies_but_a_restore_does_not(
    etcd: FakeEtcd, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    removed: list[str] = []
    monkeypatch.setattr(verification, "remove_in_steps", lambda path: removed.append(Path(path).name.split(".")[-1]))
    etcd.database_bytes = 33 << 20
    snapshot = take(etcd, tmp_path)
    assert (etcd.paced, removed) == ([True] * 4, ["db", "db", "second"])

    verification.hash_snapshot(etcd.binaries, snapshot.path, str(tmp_path))
    etcd.binaries.restore(snapshot.path, str(tmp_path / "restored"))
    assert (etcd.paced[4:], removed[3:]) == ([False, False], [])


def test_a_large_snapshot_that_the_second_snapshot_contradicts_is_not_kept(
    etcd: FakeEtcd, archived: ArchivedMember, tmp_path: Path
) -> None:
    archived.put_times(110)
    etcd.database_bytes, etcd.other_stores = 33 << 20, {"u1": archived.store}
    with pytest.raises(SnapshotError, match="u2"):
        take(etcd, tmp_path)
    assert list_local_snapshots(str(tmp_path / "backups")) == ()


class OneMemberIsDown(FakePrograms):
    """Answers as etcdctl does with a login. Member 3 is down, and member 2 stops answering after its health check."""

    def run_etcdctl(self, *words: str, **options: str) -> t.Any:
        if words[1] != "hashkv":
            return super().run_etcdctl(*words)
        if "," in options["endpoint"]:
            raise SnapshotError("context deadline exceeded")
        return {"": [{"Endpoint": "own", "HashKV": {"hash": 5}}], "u2": None}[options["endpoint"]]


def test_healthy_members_are_asked_one_at_a_time_if_a_member_is_down() -> None:
    assert Cluster(OneMemberIsDown(1, {2: ""})).hashes(7) == {"own": Hash(7, 5, 0)}


def declare_learners(etcd: FakeEtcd, monkeypatch: pytest.MonkeyPatch, member_ids: t.Container[int]) -> None:
    answer = etcd._answer

    def with_learners(words: t.Sequence[str]) -> t.Any:
        result = answer(words)
        if words[0] == "member":
            for member in result["members"]:
                member["isLearner"] = member["ID"] in member_ids
        return result

    monkeypatch.setattr(etcd, "_answer", with_learners)


def test_a_learner_has_no_turn(etcd: FakeEtcd, monkeypatch: pytest.MonkeyPatch) -> None:
    declare_learners(etcd, monkeypatch, {1})
    assert not any(map(Cluster(etcd.binaries).is_own_turn, range(3)))


def test_no_hashes_are_returned_if_no_member_answers(etcd: FakeEtcd, monkeypatch: pytest.MonkeyPatch) -> None:
    seen = Cluster(etcd.binaries)
    monkeypatch.setattr(etcd, "_answer", lambda _words: None)
    assert seen.hashes(7) == {}


def test_the_cluster_that_etcdctl_reaches_must_be_the_expected_cluster() -> None:
    programs = FakePrograms(1, {})
    programs.expected_cluster_id = "ff"
    assert Cluster.known_ids(programs) == ("ff",)
    programs.expected_cluster_id = "abc"
    with pytest.raises(OtherCluster, match=r"ff.*abc"):
        Cluster.known_ids(programs)


def test_the_list_of_a_grpc_proxy_is_rejected(etcd: FakeEtcd, monkeypatch: pytest.MonkeyPatch) -> None:
    answer, listed = etcd._answer, {"members": [{"name": "proxy"}]}
    monkeypatch.setattr(etcd, "_answer", lambda words: listed if words[0] == "member" else answer(words))
    with pytest.raises(SnapshotError, match="gRPC proxy"):
        Cluster(etcd.binaries)


def test_the_second_snapshot_comes_from_a_url_that_this_host_can_reach() -> None:
    programs = FakePrograms(1, {2: "", 9: ""})
    programs.member_urls = {"1": "u1", "3": "u9"}
    assert Cluster(programs).find_other_voter_url() == "u9"
