# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import re
import shutil
import threading
import time
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import check_endpoints
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused, Unreachable
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm, Space
from ansible_collections.quorum.etcd.plugins.module_utils._machine.locks import file_lock
from ansible_collections.quorum.etcd.plugins.module_utils._rollout import defragment as _defragment
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.context import ClusterAccess
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.defragment import DefragmentRequest, defragment
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import FakeLock
from ansible_collections.quorum.etcd.tests.unit.support.fake_proxy import FakeProxy
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster, FakeMember, HeldLock
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

MIB = 1 << 20


@pytest.fixture(autouse=True)
def quick(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_defragment, "PAUSE_SECONDS", 0.001)


@pytest.fixture
def cluster() -> FakeCluster:
    made = FakeCluster()
    for member in made.members.values():
        member.size, member.used = 200 * MIB, 10 * MIB
    return made


def run(
    cluster: FakeCluster, database: Path, *, check_mode: bool = False, lock: t.Any = None, **changes: t.Any
) -> t.Any:
    database.parent.mkdir(exist_ok=True)
    database.touch()
    access = ClusterAccess(
        connect=cluster.connect,
        check_endpoints=lambda clients, timeout: check_endpoints(clients, timeout=timeout),
        reachable=lambda urls, _timeout: frozenset(urls),
        clock=time,
        lock=lock or t.cast("t.Any", HeldLock()),
    )
    options = {"min_size": 100 * MIB, "min_free": 45, "gate_timeout": 0.0, **changes}
    request = DefragmentRequest("", cluster.members["n1"].url, database=str(database), **options)
    return defragment(access, request, check_mode=check_mode)


def test_leader_transfers_leadership_before_it_is_defragmented(cluster: FakeCluster, tmp_path: Path) -> None:
    result = run(cluster, tmp_path / "db")
    assert cluster.defragmented == ["n1"]
    assert cluster.leader != "n1"
    assert result.actions[0] == "defragment n1 (200.0 MiB)"
    assert cluster.leader in result.actions[1].split()
    assert re.findall(r"[\d.]+ MiB", result.notes[0]) == ["200.0 MiB", "10.0 MiB"]
    assert not run(cluster, tmp_path / "db").changed


def test_only_the_owner_of_the_database_is_defragmented(cluster: FakeCluster, tmp_path: Path) -> None:
    peers = (cluster.members["n2"].url,)
    tried(
        lambda: run(cluster, tmp_path / "db", member_id="a2"),
        lambda: run(cluster, tmp_path / "db", member_id="a2", peers=peers),
        lambda: run(cluster, tmp_path / "db", member_id="a1", check_mode=True),
        mentions=["endpoints", "data_dir"],
    )
    cluster.members["n2"].up = False
    with pytest.raises(Unreachable):
        run(cluster, tmp_path / "db", member_id="a2", peers=peers)
    assert cluster.defragmented == ["n2"]


def test_a_grpc_proxy_does_not_count_as_a_healthy_voter(
    cluster: FakeCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    connect, proxied = cluster.connect, cluster.members["n3"].url
    monkeypatch.setattr(
        cluster, "connect", lambda url: Client(FakeProxy(cluster, url)) if url == proxied else connect(url)
    )
    with pytest.raises(Refused, match="n3"):
        run(cluster, tmp_path / "db")
    assert not cluster.defragmented


def test_check_mode_changes_nothing(cluster: FakeCluster, tmp_path: Path) -> None:
    assert run(cluster, tmp_path / "db", check_mode=True).changed
    assert (cluster.defragmented, cluster.leader) == ([], "n1")


def test_member_that_the_quorum_needs_is_not_defragmented(cluster: FakeCluster, tmp_path: Path) -> None:
    cluster.members["n3"].up = False
    with pytest.raises(Refused, match=r"n1.*n3"):
        run(cluster, tmp_path / "db")
    assert not cluster.defragmented


def test_defragmentation_needs_space_for_the_copy(
    cluster: FakeCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: types.SimpleNamespace(free=10 * MIB))
    with pytest.raises(Refused, match=r"10 MiB.*11 MiB"):
        run(cluster, tmp_path / "db")
    assert not cluster.defragmented

    def free() -> None:
        with monkeypatch.context() as patch:
            patch.setattr(shutil, "disk_usage", lambda _path: types.SimpleNamespace(free=11 * MIB))
            run(cluster, tmp_path / "db")
        cluster.members["n1"].size = 200 * MIB

    def raise_quota() -> None:
        cluster.alarms.clear()
        run(cluster, tmp_path / "db", min_size=1 << 40)

    tried(lambda: run(cluster, tmp_path / "db"), free)
    cluster.alarms.append(Alarm("a1", "NOSPACE"))
    tried(
        lambda: run(cluster, tmp_path / "db", min_size=1 << 40),
        free,
        raise_quota,
        mentions=["quota-backend-bytes", "etcd_settings", "quorum.etcd.site"],
    )


def test_copies_of_interrupted_attempts_are_removed(
    cluster: FakeCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    abandoned, in_use = tmp_path / "db.tmp.123", tmp_path / "db.tmp.456"
    abandoned.write_bytes(bytes(MIB))
    in_use.touch()
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: types.SimpleNamespace(free=10 * MIB))
    with file_lock(str(in_use)):
        assert run(cluster, tmp_path / "db", check_mode=True).changed, "without the copy, there is space"
        assert abandoned.exists()
        with pytest.raises(Refused):
            run(cluster, tmp_path / "db")
    assert not abandoned.exists()
    assert in_use.exists(), "etcd exits if the copy that it writes is missing"


def test_the_member_must_be_on_this_host(cluster: FakeCluster, tmp_path: Path) -> None:
    def defragment_at(path: Path) -> None:
        _defragment._ensure_space_for_copy(str(path / "db"), cluster.client("n1").status(), check_mode=False)

    (tmp_path / "db").touch()
    tried(
        lambda: defragment_at(tmp_path / "nowhere"),
        lambda: defragment_at(tmp_path),
        mentions=["data_dir"],
    )


def test_the_history_is_only_discarded_if_writes_are_refused(cluster: FakeCluster, tmp_path: Path) -> None:
    run(cluster, tmp_path / "db", compact=True)
    assert cluster.compacted == 0
    cluster.alarms.append(Alarm("a1", "NOSPACE"))
    cluster.revision = 50
    result = run(cluster, tmp_path / "db", compact=True, min_size=1 << 40)
    assert cluster.compacted == 50
    assert len(cluster.defragmented) == 2, "whatever its size"
    assert "50" in result.actions[0]


@pytest.mark.parametrize("obstacle", ["member down", "disk full"])
@pytest.mark.parametrize("compact", [False, True])
def test_refusal_after_the_history_was_discarded_is_a_failure_with_a_change(
    cluster: FakeCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, obstacle: str, compact: bool
) -> None:
    cluster.alarms.append(Alarm("a1", "NOSPACE"))
    cluster.revision = 50
    if obstacle == "member down":
        cluster.members["n3"].up = False
    else:
        monkeypatch.setattr(shutil, "disk_usage", lambda _path: types.SimpleNamespace(free=MIB))
    with pytest.raises(Refused) as caught:
        run(cluster, tmp_path / "db", compact=compact)
    details = caught.value.details
    assert details.get("changed", False) == compact == bool(cluster.compacted)
    assert details.get("actions") == (["discard the history up to revision 50"] if compact else None)
    assert not (compact and "refusals" in details)


def test_lock_is_renewed_until_the_defragmentation_ends(
    cluster: FakeCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    lock, renewed = FakeLock(), threading.Event()

    def wait_for_renewal(_client: Client, **_options: object) -> None:
        monkeypatch.setattr(lock, "renew", renewed.set)
        renewed.wait(10)

    monkeypatch.setattr(Client, "defragment", wait_for_renewal)
    run(cluster, tmp_path / "db", lock=lock, gate_timeout=60.0)
    assert renewed.is_set()
    assert lock.log[-1] == "release"


def test_no_defragmentation_after_the_lock_expired(cluster: FakeCluster, tmp_path: Path) -> None:
    lock = FakeLock()
    lock.renew = lambda: setattr(lock, "held", cluster.leader == "n1")  # type: ignore[method-assign]
    with pytest.raises(Refused) as caught:
        run(cluster, tmp_path / "db", lock=lock)
    assert [refusal["code"] for refusal in caught.value.details["refusals"]] == ["cluster-locked"]
    assert not cluster.defragmented


def test_failed_defragmentation_is_raised(cluster: FakeCluster, tmp_path: Path) -> None:
    cluster.hangs = ["Maintenance/Defragment"]
    with pytest.raises(Unreachable):
        run(cluster, tmp_path / "db")


def test_only_regular_temporary_files_are_removed(cluster: FakeCluster, tmp_path: Path) -> None:
    (tmp_path / "0001.snap").touch()
    (tmp_path / "db.tmp.link").symlink_to(tmp_path / "0001.snap")
    run(cluster, tmp_path / "db")
    assert sorted(path.name for path in tmp_path.iterdir()) == ["0001.snap", "db", "db.tmp.link"]


@pytest.fixture
def quotas(cluster: FakeCluster, monkeypatch: pytest.MonkeyPatch) -> dict[str, int]:
    """Raise NOSPACE, and return the quota of each member, which tests may change."""
    cluster.alarms.append(Alarm("a1", "NOSPACE"))
    cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    quotas = dict.fromkeys(cluster.members, 1000 * MIB)

    def space(client: Client, **_options: object) -> Space:
        (member,) = (member for member in cluster.members.values() if member.url == client.endpoint)
        return Space(member.size, quotas[member.name])

    monkeypatch.setattr(Client, "space", space)
    monkeypatch.setattr(Client, "disarm", lambda _client, alarm: cluster.alarms.remove(alarm))
    return quotas


@pytest.mark.usefixtures("quotas")
def test_alarm_is_disarmed_only_on_request_and_a_write_is_tested(cluster: FakeCluster, tmp_path: Path) -> None:
    assert not any("NOSPACE" in action for action in run(cluster, tmp_path / "db").actions)
    assert "NOSPACE" in run(cluster, tmp_path / "db", disarm=True, compact=True, check_mode=True).actions[-1]
    assert (len(cluster.alarms), cluster.compacted) == (1, 0)
    assert "NOSPACE" in run(cluster, tmp_path / "db", disarm=True).actions[-1]
    assert (cluster.alarms, cluster.leases, cluster.unrevoked_leases) == ([], 1, set())
    assert not run(cluster, tmp_path / "db", disarm=True, check_mode=True).changed


@pytest.mark.parametrize(("full", "stays"), [("n1", True), ("n3", True), ("n4", False)])
def test_alarm_stays_while_a_voter_is_full(
    cluster: FakeCluster, tmp_path: Path, quotas: dict[str, int], full: str, stays: bool
) -> None:
    quotas[full] = MIB
    result = run(cluster, tmp_path / "db", disarm=True)
    assert bool(cluster.alarms) is stays
    assert [full in warning for warning in result.warnings] == ([True] if stays else [])
