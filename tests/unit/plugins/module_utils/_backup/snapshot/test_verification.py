# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What surrounds a snapshot. ``tests/integration/test_snapshot.py`` takes real ones."""

from __future__ import annotations

import hashlib
import os
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import verification
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    SnapshotError,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.server import Hash
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import (
    Cluster,
    _compare,
    take_verified_snapshot,
)
from ansible_collections.quorum.etcd.tests.unit.stored_snapshots import FakePrograms


@pytest.mark.parametrize(
    ("members", "expected"),
    [
        ({"a": (1, 0), "b": (1, 0), "c": (1, 0)}, ""),
        ({"a": (1, 0), "b": (1, 0), "c": (2, 0)}, "c has other data"),
        ({"a": (2, 5), "b": (3, 5)}, "not compared with the members, which have discarded the history"),
        ({"a": (1, 0), "b": (3, 5)}, ""),
        ({}, "not compared"),
    ],
)
def test_content_is_compared_with_the_members(members: dict[str, tuple[int, int]], expected: str) -> None:
    found = _compare(Hash(7, 1, 0), {name: Hash(7, *one) for name, one in members.items()})
    assert found == expected or (expected and found.startswith(expected))


def test_a_snapshot_that_most_members_contradict_is_refused() -> None:
    with pytest.raises(SnapshotError, match=r"same content as b, c at revision 7"):
        _compare(Hash(7, 1, 0), {"a": Hash(7, 1, 0), "b": Hash(7, 2, 0), "c": Hash(7, 2, 0)})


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
        (7.0, 0, 0, "not compared with the members, whose clients would wait for 7.0 s or longer"),
        (0.1, 5, verification.MAX_ATTEMPTS, verification.DISCARDED),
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
    monkeypatch.setattr(verification, "hash_snapshot", lambda *_args: Hash(7, 1, 0, seconds=seconds))
    monkeypatch.setattr("time.time", lambda: clock[0])
    programs = FakePrograms(1, {})
    programs.compacted = compacted
    found = take_verified_snapshot(programs, str(tmp_path), "etcd")
    assert (found.revision, found.problem, found.proven) == (7, problem, not problem)
    assert programs.hashed == asked
    assert [one.path for one in list_local_snapshots(str(tmp_path))] == [found.path]


@pytest.mark.parametrize(
    ("health", "free", "problem"),
    [
        ({1: "", 2: "", 3: ""}, 1 << 40, ""),
        ({1: "", 2: "no leader", 3: "no leader"}, 1 << 40, "not compared, as there is no other healthy member"),
        ({1: "", 2: "", 3: ""}, 0, "not compared, as there is no space for the data of another member"),
        ({1: "", 2: "", 3: ""}, -1, "not compared with the members, which did not return their data"),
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

    def hash_of(_programs: Binaries, path: str, *_more: object) -> Hash:
        if not os.path.exists(path):
            raise SnapshotError(f"{path} cannot be restored")
        return Hash(7, 1, 0, seconds=9.0)

    monkeypatch.setattr(verification, "LARGE_DATABASE_BYTES", 0)
    monkeypatch.setattr(Binaries, "save", save)
    monkeypatch.setattr(verification, "hash_snapshot", hash_of)
    programs = FakePrograms(1, health)
    found = take_verified_snapshot(programs, str(tmp_path), "etcd")
    assert (found.problem, found.proven, programs.hashed) == (problem, not problem, 0)
