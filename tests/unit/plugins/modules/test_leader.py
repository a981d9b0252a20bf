# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client import cluster as _cluster
from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import ClusterClient
from ansible_collections.quorum.etcd.plugins.module_utils._cluster import leadership
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, QuorumError, Refused
from ansible_collections.quorum.etcd.plugins.modules import leader
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeMonotonicClock
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster, FakeMember, FakeTransport
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

Result = t.Dict[str, t.Any]


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> FakeCluster:
    fake = FakeCluster()
    monkeypatch.setattr(_cluster, "connect", lambda endpoint, _connection, **_options: fake.connect(endpoint))
    return fake


def call(capfd: pytest.CaptureFixture[str], **options: t.Any) -> Result:
    options.setdefault("endpoints", ["http://n2.example:2379"])
    with patch_module_args(options), pytest.raises(SystemExit):
        leader.main()
    answer: Result = json.loads(capfd.readouterr().out)
    return answer


def moves(cluster: FakeCluster) -> list[str]:
    return [name for name, rpc in cluster.asked if rpc == "Maintenance/MoveLeader"]


def test_a_transfer_is_idempotent(cluster: FakeCluster, capfd: pytest.CaptureFixture[str]) -> None:
    first = call(capfd, to="n3", _ansible_diff=True)
    assert (first["changed"], first["leader"], first["previous"]["name"]) == (True, {"name": "n3", "id": "a3"}, "n1")
    assert first["diff"] == {"before": {"leader": "n1"}, "after": {"leader": "n3"}}
    assert cluster.leader == "n3"
    second = call(capfd, to="n3")
    assert (second["changed"], second["leader"], second["previous"]) == (False, first["leader"], first["leader"])
    assert moves(cluster) == ["n1"], "only the leader was asked, and once"


def test_a_transfer_works_without_a_wait(cluster: FakeCluster, capfd: pytest.CaptureFixture[str]) -> None:
    answer = call(capfd, to="n3", wait_timeout=0)
    assert (answer["changed"], answer["leader"]["name"], cluster.leader) == (True, "n3", "n3")


def test_away_from_only_moves_the_leadership_of_that_member(
    cluster: FakeCluster, capfd: pytest.CaptureFixture[str]
) -> None:
    assert call(capfd, away_from="n2")["changed"] is False
    assert call(capfd, away_from="n1")["changed"] is True
    assert cluster.leader == "n2"
    assert call(capfd, away_from="n1")["changed"] is False


def test_empty_names_leave_the_leader(cluster: FakeCluster, capfd: pytest.CaptureFixture[str]) -> None:
    assert call(capfd, to="", away_from="")["changed"] is False
    assert cluster.leader == "n1"


def test_check_mode_names_the_new_leader_and_transfers_nothing(
    cluster: FakeCluster, capfd: pytest.CaptureFixture[str]
) -> None:
    answer = call(capfd, to="n3", _ansible_check_mode=True)
    assert (answer["changed"], answer["leader"]["name"]) == (True, "n3")
    assert (cluster.leader, moves(cluster)) == ("n1", [])


def test_unknown_members_and_learners_are_refused(cluster: FakeCluster, capfd: pytest.CaptureFixture[str]) -> None:
    tried(
        lambda: call(capfd, to="n9"),
        lambda: call(capfd, to="n3"),
        lambda: call(capfd, to="a2"),
        mentions=["n1", "a1", "n2", "a2", "n3", "a3"],
    )
    cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    tried(lambda: call(capfd, to="n4"), lambda: call(capfd, to="n3"))
    assert call(capfd)["msg"].endswith(": to, away_from")


WANTED: dict[str, t.Any] = {"to": "", "away_from": "", "timeout": 3, "dry": False}


def transfer_leadership(cluster: FakeCluster, clock: FakeMonotonicClock, **desired: t.Any) -> tuple[str, str]:
    cluster_client = ClusterClient(["http://n2.example:2379"], cluster.connect)
    with mock.patch.object(leadership, "time", clock):
        previous, now = leadership.transfer_leadership(cluster_client, **{**WANTED, **desired})
    return previous.name, now.name


def test_waits_for_a_leader_and_a_healthy_member() -> None:
    cluster = FakeCluster()
    cluster.leader = None
    cluster.members["n3"].up = False

    def recover() -> None:
        cluster.leader = cluster.leader or "n1"
        cluster.members["n3"].up = clock.sleep_count > 2

    clock = FakeMonotonicClock(on_sleep=recover)
    assert transfer_leadership(cluster, clock, to="n3") == ("n1", "n3")
    assert clock.sleep_count >= 3


def test_the_wait_ends_at_the_timeout() -> None:
    cluster = FakeCluster()
    cluster.members["n3"].up = False
    clock = FakeMonotonicClock()
    with pytest.raises(Refused, match="not healthy"):
        transfer_leadership(cluster, clock, to="n3")
    assert 3 <= clock.now < 4


def test_a_permanent_error_is_not_waited_for() -> None:
    clock = FakeMonotonicClock()
    with pytest.raises(InvalidInput):
        transfer_leadership(FakeCluster(), clock, to="n9")
    cluster = FakeCluster()
    cluster.members["n3"].up = False
    with pytest.raises(Refused):
        transfer_leadership(cluster, clock, to="n3", dry=True)
    assert clock.sleep_count == 0


def test_a_transfer_without_effect_is_an_error() -> None:
    class Stubborn(FakeTransport):
        def call(self, rpc: str, request: t.Mapping[str, t.Any], *, timeout: float | None = None) -> Result:
            return {} if rpc == "Maintenance/MoveLeader" else super().call(rpc, request, timeout=timeout)

    cluster = FakeCluster()
    cluster_client = ClusterClient(["http://n1.example:2379"], lambda endpoint: Client(Stubborn(cluster, endpoint)))
    late = pytest.raises(QuorumError, match=r"^n1 .*leader")
    with late, mock.patch.object(leadership, "time", FakeMonotonicClock()):
        leadership.transfer_leadership(cluster_client, **{**WANTED, "to": "n2"})
