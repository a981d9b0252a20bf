# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import typing as t

import pytest
import yaml

from ansible_collections.quorum.etcd.plugins.module_utils._client import cluster as _cluster
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import ClusterClient
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm
from ansible_collections.quorum.etcd.plugins.module_utils._machine import waiting
from ansible_collections.quorum.etcd.plugins.modules import cluster_info
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeMonotonicClock
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

Result = t.Dict[str, t.Any]


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> FakeCluster:
    fake = FakeCluster()
    monkeypatch.setattr(_cluster, "connect", lambda endpoint, _connection, **_options: fake.connect(endpoint))
    return fake


def call(capfd: pytest.CaptureFixture[str], **options: t.Any) -> Result:
    options.setdefault("endpoints", ["http://n1.example:2379"])
    with patch_module_args(options), pytest.raises(SystemExit):
        cluster_info.main()
    answer: Result = json.loads(capfd.readouterr().out)
    return answer


def test_a_healthy_cluster_is_reported_with_its_leader_and_members(
    cluster: FakeCluster, capfd: pytest.CaptureFixture[str]
) -> None:
    answer = call(capfd, _ansible_check_mode=True)
    assert answer["changed"] is False
    assert (answer["quorum"], answer["healthy"], answer["complete"], answer["problems"]) == (True, True, True, [])
    assert answer["leader"] == {"name": "n1", "id": "a1"}
    assert [row["role"] for row in answer["members"]] == ["leader", "follower", "follower"]
    assert [row["endpoint"] for row in answer["endpoints"]] == [member.url for member in cluster.members.values()]


def test_a_dead_endpoint_is_a_row(cluster: FakeCluster, capfd: pytest.CaptureFixture[str]) -> None:
    cluster.members["n3"].up = False
    answer = call(capfd, endpoints=["http://n3.example:2379", "http://n1.example:2379"])
    assert "failed" not in answer
    assert [row["healthy"] for row in answer["endpoints"]] == [False, True, True]
    assert {row["name"]: row["role"] for row in answer["members"]}["n3"] == "unreachable"


def test_everything_returned_is_documented(cluster: FakeCluster, capfd: pytest.CaptureFixture[str]) -> None:
    cluster.alarms = [Alarm("a1", "NOSPACE")]
    documented = yaml.safe_load(cluster_info.RETURN)
    answer = call(capfd)
    assert set(answer) - {"changed", "invocation"} == set(documented) - {"remedy"}
    for key in ("members", "endpoints", "alarms"):
        assert set(answer[key][0]) == set(documented[key]["contains"])
    assert set(answer["leader"]) == set(documented["leader"]["contains"])


def test_a_wait_ends_when_the_cluster_is_ready(cluster: FakeCluster, monkeypatch: pytest.MonkeyPatch) -> None:
    cluster.members["n3"].up = False

    def start() -> None:
        cluster.members["n3"].up = clock.now == 3 * cluster_info.POLL_INTERVAL_SECONDS

    clock = FakeMonotonicClock(on_sleep=start)
    monkeypatch.setattr(waiting, "time", clock)
    cluster_client = ClusterClient(["http://n1.example:2379"], cluster.connect)
    assert cluster_info.observe_and_wait(cluster_client, "complete", 60)["complete"]
    assert clock.now == 3 * cluster_info.POLL_INTERVAL_SECONDS


@pytest.mark.parametrize(
    ("wait_for", "reported"), [("quorum", "had no quorum"), ("healthy", "not healthy"), ("complete", "not complete")]
)
def test_a_wait_fails_at_its_timeout(
    cluster: FakeCluster, monkeypatch: pytest.MonkeyPatch, wait_for: str, reported: str
) -> None:
    for name in ("n2", "n3"):
        cluster.members[name].up = False
    clock = FakeMonotonicClock()
    monkeypatch.setattr(waiting, "time", clock)
    cluster_client = ClusterClient(["http://n1.example:2379"], cluster.connect)
    with pytest.raises(QuorumError, match=reported) as failed:
        cluster_info.observe_and_wait(cluster_client, wait_for, 2)
    assert 2 <= clock.now < 3
    assert "There is no quorum" in str(failed.value)
    assert failed.value.details["members"], "what was seen last comes with it"


def test_remedies_for_a_wrong_cluster_id_and_a_missing_password(
    cluster: FakeCluster, capfd: pytest.CaptureFixture[str]
) -> None:
    tried(
        lambda: call(capfd, cluster_id="etcd"),
        lambda: call(capfd, cluster_id=call(capfd)["cluster_id"]),
        mentions=["quorum.etcd.cluster_info"],
    )
    assert call(capfd, user="root")["remedy"] == "Set password."
