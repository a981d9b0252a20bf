# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import ClusterClient
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.health import (
    ClusterHealth,
    assess_health,
    choose_leader,
    switchover_obstacles,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, QuorumError, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm
from ansible_collections.quorum.etcd.tests.unit.fakes import FakeCluster, FakeMember
from ansible_collections.quorum.etcd.tests.unit.remedies import tried


def judged(cluster: FakeCluster, *names: str, whole: bool = True) -> ClusterHealth:
    urls = [cluster.members[name].url for name in names or ("n1",)]
    observed_cluster = ClusterClient(urls, cluster.connect, whole=whole).observe()
    return assess_health(*observed_cluster)


def roles(now: ClusterHealth) -> dict[str, str]:
    return {row.name: row.role for row in now.rows}


def test_healthy_cluster() -> None:
    cluster = FakeCluster()
    cluster.members["n3"].raft_index = 7
    now = judged(cluster)
    assert (now.cluster_id, now.version) == ("c1", "3.6.0")
    assert (now.has_quorum, now.healthy, now.complete, now.problems) == (True, True, True, ())
    assert roles(now) == {"n1": "leader", "n2": "follower", "n3": "follower"}
    assert [row.lag for row in now.rows] == [0, 0, 3]
    assert now.leader is not None
    assert now.leader.id == "a1"
    assert [row.endpoint for row in now.rows] == [member.url for member in cluster.members.values()]


def test_downgrade_in_progress() -> None:
    cluster = FakeCluster()
    assert judged(cluster).downgrade == ""
    cluster.downgrade = "3.5.0"
    assert judged(cluster).downgrade == "3.5.0"


def test_one_member_is_down() -> None:
    cluster = FakeCluster()
    cluster.members["n3"].up = False
    now = judged(cluster)
    assert (now.has_quorum, now.healthy, now.complete) == (True, True, False)
    assert roles(now)["n3"] == "unreachable"
    assert [problem for problem in now.problems if "n3.example" in problem] == list(now.problems)


def test_no_quorum() -> None:
    cluster = FakeCluster()
    cluster.members["n1"].up = cluster.members["n3"].up = False
    now = judged(cluster, "n2")
    assert (now.has_quorum, now.healthy, now.leader) == (False, False, None)
    assert roles(now) == {"n1": "unreachable", "n2": "follower", "n3": "unreachable"}
    assert now.problems[0] == "There is no quorum: 0 of 3 voters are healthy, 2 are needed."
    assert any("may be outdated" in problem for problem in now.problems)


def test_no_server_answers() -> None:
    cluster = FakeCluster(1)
    cluster.members["n1"].up = False
    now = judged(cluster)
    assert (now.rows, now.cluster_id, now.has_quorum, now.complete) == ((), "", False, False)
    assert now.problems[0] == "No endpoint is healthy."


def test_learners_and_members_that_never_started() -> None:
    cluster = FakeCluster(1)
    cluster.members["n2"] = FakeMember(0xA2, "n2", is_learner=True)
    cluster.members["n3"] = FakeMember(0xA3, "", up=False, published=False)
    now = judged(cluster)
    assert [row.role for row in now.rows] == ["follower", "learner", "unstarted"]
    assert now.has_quorum is False, "a voter that never started has a vote"
    del cluster.members["n3"]
    now = judged(cluster)
    assert roles(now) == {"n1": "leader", "n2": "learner"}
    assert (now.has_quorum, now.complete) == (True, True)


def test_unstarted_voter_counts_for_the_quorum() -> None:
    cluster = FakeCluster(2)
    cluster.members["n3"] = FakeMember(0xA3, "n3", up=False, published=False)
    now = judged(cluster)
    assert now.rows[-1].role == "unstarted"
    assert (now.healthy, now.complete, now.problems) == (True, False, ("a3 has never been started.",))


@pytest.mark.parametrize(
    ("alarm", "healthy"),
    [(Alarm("a2", "NOSPACE"), True), (Alarm("a2", "CORRUPT"), False), (Alarm("", "CORRUPT"), False)],
)
def test_alarms(alarm: Alarm, healthy: bool) -> None:
    observed = ClusterClient(["http://n1.example:2379"], FakeCluster().connect).observe()
    raised = [dataclasses.replace(one, alarms=(alarm,)) for one in observed.observed]
    now = assess_health(raised, observed.members)
    assert (now.has_quorum, now.healthy) == (True, healthy)
    assert now.alarms == (alarm,), "reported once"
    assert now.rows[1].alarms == ((alarm.kind,) if alarm.member_id else ())
    assert now.problems == (f"{'n2' if alarm.member_id else 'An unknown member'} has the alarm {alarm.kind}.",)


def test_two_clusters() -> None:
    one, other = FakeCluster(1), FakeCluster(1, cluster_id=0xC2)
    other.members = {"x1": FakeMember(0xB1, "x1")}
    other.leader = "x1"

    def connect(endpoint: str) -> t.Any:
        return (other if "x1" in endpoint else one).connect(endpoint)

    observed_cluster = ClusterClient(["http://n1.example:2379", "http://x1.example:2379"], connect).observe()
    now = assess_health(observed_cluster.observed, observed_cluster.members)
    assert (now.cluster_id, now.has_quorum, now.healthy, now.complete) == ("c1", True, False, False)
    assert now.problems == ("http://x1.example:2379 belongs to cluster c2, not to c1.",)
    assert roles(now) == {"n1": "leader"}


def test_without_credentials() -> None:
    cluster = FakeCluster()
    cluster.users = {"root": "p"}
    now = judged(cluster)
    assert (now.rows, now.has_quorum, now.healthy, now.version) == ((), True, True, "3.6.0")
    assert any("user name is empty" in problem for problem in now.problems)


def test_members_that_were_not_checked() -> None:
    now = judged(FakeCluster(), whole=False)
    assert [row.healthy for row in now.rows] == [True, False, False]
    assert (now.has_quorum, now.healthy, now.complete) == (True, True, False)
    assert "n2 was not checked." in now.problems


def test_leader_of_the_highest_term() -> None:
    cluster = FakeCluster()
    observed_cluster = ClusterClient([member.url for member in cluster.members.values()], cluster.connect).observe()
    cluster.leader, cluster.term = "n3", 3
    newer = ClusterClient([cluster.members["n3"].url], cluster.connect, whole=False).observe()
    now = assess_health([*observed_cluster.observed[:2], *newer.observed], observed_cluster.members)
    assert now.leader is not None
    assert now.leader.name == "n3"


# --- who should lead ----------------------------------------------------------------------------------------------


def chosen(cluster: FakeCluster, **desired: str) -> str:
    row = choose_leader(judged(cluster), **desired)
    return "" if row is None else row.name


@pytest.mark.parametrize(
    ("desired", "name"),
    [
        ({"to": "n2"}, "n2"),
        ({"to": "a3"}, "n3"),
        ({"to": "00A3"}, "n3"),
        ({"to": "n1"}, ""),
        ({"away_from": "n1"}, "n3"),
        ({"away_from": "a1"}, "n3"),
        ({"away_from": "n2"}, ""),
        ({"away_from": "n2", "to": "n3"}, ""),
        ({"away_from": "n1", "to": "n2"}, "n2"),
    ],
)
def test_successor(desired: dict[str, str], name: str) -> None:
    cluster = FakeCluster()
    cluster.members["n2"].raft_index = 5
    assert chosen(cluster, **desired) == name


def test_unsuitable_successors() -> None:
    cluster = FakeCluster()
    cluster.members["n2"].up = False
    cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    cases: list[tuple[dict[str, str], type[QuorumError], str]] = [
        ({"to": "n2"}, Refused, "not healthy"),
        ({"to": "n4"}, InvalidInput, "learner"),
        ({"to": "n9"}, InvalidInput, "No member of the cluster has the name or ID n9"),
        ({"away_from": "n9"}, InvalidInput, "n9"),
    ]
    for desired, kind, reported in cases:
        with pytest.raises(kind, match=reported):
            chosen(cluster, **desired)
    assert chosen(cluster, away_from="n1") == "n3"


def test_no_successor() -> None:
    with pytest.raises(Refused, match="No other voter is healthy"):
        chosen(FakeCluster(1), away_from="n1")
    cluster = FakeCluster()
    cluster.leader = None
    with pytest.raises(Refused, match="no known leader"):
        chosen(cluster, away_from="n1")

    def elected() -> None:
        cluster.leader = "n1"
        chosen(cluster, away_from="n1")

    learner = FakeCluster()
    learner.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    tried(
        "module_utils/_cluster/health.py",
        "Use client URLs of its voters as endpoints, and start those that are down.",
        lambda: chosen(cluster, away_from="n1"),
        elected,
    )
    tried(
        "module_utils/_cluster/health.py",
        "Use client URLs of its voters as endpoints, and start those that are down.",
        lambda: choose_leader(judged(learner, "n4"), away_from="n1"),
        lambda: choose_leader(judged(learner, "n2"), away_from="n1"),
    )


def test_ambiguous_member_name() -> None:
    cluster = FakeCluster()
    for member in cluster.members.values():
        member.name = "same"
    members = tuple(cluster.members.values())
    cluster.members = {"same": members[0], "n2": members[1], "n3": members[2]}
    cluster.leader = "same"
    observed_cluster = ClusterClient(["http://same.example:2379"], cluster.connect).observe()
    with pytest.raises(InvalidInput, match="More than one"):
        choose_leader(assess_health(observed_cluster.observed, observed_cluster.members), to="same")


def test_what_keeps_votes_from_members() -> None:
    cluster = FakeCluster()
    assert switchover_obstacles(judged(cluster), ["a2", "a3"]) == []
    cluster.members["n1"].raft_index = 5000
    cluster.members["n3"].up = False
    cluster.alarms = [Alarm("a9", "NOSPACE")]  # of a member that was removed: it still stops all writes
    found = switchover_obstacles(judged(cluster), ["a2", "a3", "a4"])
    assert found[0] == "a9 has the alarm NOSPACE"
    assert found[1].startswith("n2 is 4,9")
    assert found[2].startswith("n3 is not healthy (")
    assert found[3:] == ["a4 is not a member"]
