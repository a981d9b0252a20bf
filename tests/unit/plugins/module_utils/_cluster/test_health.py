# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import re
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
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm, Member
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster, FakeMember
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def health_of(cluster: FakeCluster, *names: str, whole: bool = True) -> ClusterHealth:
    urls = [cluster.members[name].url for name in names or ("n1",)]
    observed_cluster = ClusterClient(urls, cluster.connect, whole=whole).observe()
    return assess_health(*observed_cluster)


def roles(now: ClusterHealth) -> dict[str, str]:
    return {row.name: row.role for row in now.rows}


def subjects(sentences: t.Iterable[str]) -> list[str]:
    """Return the first word of each sentence, which is the member or endpoint that it is about."""
    return [sentence.split()[0] for sentence in sentences]


def test_healthy_cluster() -> None:
    cluster = FakeCluster()
    cluster.members["n3"].raft_index = 7
    now = health_of(cluster)
    assert (now.cluster_id, now.version) == ("c1", "3.6.0")
    assert (now.has_quorum, now.healthy, now.complete, now.problems) == (True, True, True, ())
    assert roles(now) == {"n1": "leader", "n2": "follower", "n3": "follower"}
    assert [row.lag for row in now.rows] == [0, 0, 3]
    assert now.leader is not None
    assert now.leader.id == "a1"
    assert [row.endpoint for row in now.rows] == [member.url for member in cluster.members.values()]


def test_downgrade_in_progress() -> None:
    cluster = FakeCluster()
    assert health_of(cluster).downgrade == ""
    cluster.downgrade = "3.5.0"
    assert health_of(cluster).downgrade == "3.5.0"


def test_cluster_with_one_member_down_is_healthy_but_not_complete() -> None:
    cluster = FakeCluster()
    cluster.members["n3"].up = False
    now = health_of(cluster)
    assert (now.has_quorum, now.healthy, now.complete) == (True, True, False)
    assert roles(now)["n3"] == "unreachable"
    assert [problem for problem in now.problems if "n3.example" in problem] == list(now.problems)


def test_no_quorum() -> None:
    cluster = FakeCluster()
    cluster.members["n1"].up = cluster.members["n3"].up = False
    now = health_of(cluster, "n2")
    assert (now.has_quorum, now.healthy, now.leader) == (False, False, None)
    assert roles(now) == {"n1": "unreachable", "n2": "follower", "n3": "unreachable"}
    assert now.problems[:2] == (
        "There is no quorum: 0 of 3 voters are healthy, 2 are needed.",
        "The member list is one server's own copy and may be outdated.",
    )


def test_no_server_answers() -> None:
    cluster = FakeCluster(1)
    cluster.members["n1"].up = False
    now = health_of(cluster)
    assert (now.rows, now.cluster_id, now.version, now.has_quorum, now.complete) == ((), "", "", False, False)
    assert ["n1.example" in problem for problem in now.problems] == [False, True], "a summary comes first"
    assert "endpoint" in now.problems[0], "the number of voters is unknown"


def test_learners_and_members_that_never_started() -> None:
    cluster = FakeCluster(1)
    cluster.members["n2"] = FakeMember(0xA2, "n2", is_learner=True)
    cluster.members["n3"] = FakeMember(0xA3, "", up=False, published=False)
    now = health_of(cluster)
    assert [row.role for row in now.rows] == ["follower", "learner", "unstarted"]
    assert now.has_quorum is False, "a voter that never started has a vote"
    del cluster.members["n3"]
    now = health_of(cluster)
    assert roles(now) == {"n1": "leader", "n2": "learner"}
    assert (now.has_quorum, now.complete) == (True, True)


def test_unstarted_voter_counts_for_the_quorum() -> None:
    cluster = FakeCluster(2)
    cluster.members["n3"] = FakeMember(0xA3, "n3", up=False, published=False)
    now = health_of(cluster)
    assert now.rows[-1].role == "unstarted"
    assert (now.healthy, now.complete) == (True, False)
    assert subjects(now.problems) == ["a3"]


@pytest.mark.parametrize(
    ("alarm", "healthy"),
    [(Alarm("a2", "NOSPACE"), True), (Alarm("a2", "CORRUPT"), False), (Alarm("", "CORRUPT"), False)],
)
def test_only_a_corrupt_alarm_makes_the_cluster_unhealthy(alarm: Alarm, healthy: bool) -> None:
    observed = ClusterClient(["http://n1.example:2379"], FakeCluster().connect).observe()
    raised = [dataclasses.replace(one, alarms=(alarm,)) for one in observed.observed]
    now = assess_health(raised, observed.members)
    assert (now.has_quorum, now.healthy) == (True, healthy)
    assert now.alarms == (alarm,), "reported once"
    assert now.rows[1].alarms == ((alarm.kind,) if alarm.member_id else ())
    (problem,) = now.problems
    assert alarm.kind in problem
    assert ("n2" if alarm.member_id else "unknown") in problem


def test_endpoint_of_another_cluster_makes_the_cluster_unhealthy() -> None:
    one, other = FakeCluster(1), FakeCluster(1, cluster_id=0xC2)
    other.members = {"x1": FakeMember(0xB1, "x1")}
    other.leader = "x1"

    def connect(endpoint: str) -> t.Any:
        return (other if "x1" in endpoint else one).connect(endpoint)

    observed_cluster = ClusterClient(["http://n1.example:2379", "http://x1.example:2379"], connect).observe()
    now = assess_health(observed_cluster.observed, observed_cluster.members)
    assert (now.cluster_id, now.has_quorum, now.healthy, now.complete) == ("c1", True, False, False)
    (problem,) = now.problems
    assert re.search(r"http://x1\.example:2379.*c2.*c1", problem)
    assert roles(now) == {"n1": "leader"}


def test_health_is_known_without_credentials() -> None:
    cluster = FakeCluster()
    cluster.users = {"root": "p"}
    now = health_of(cluster)
    assert (now.rows, now.has_quorum, now.healthy, now.version) == ((), True, True, "3.6.0")
    assert ["user name is empty" in problem for problem in now.problems] == [False, True]
    assert not now.complete


def test_one_healthy_voter_proves_a_quorum_if_the_others_were_not_checked() -> None:
    now = health_of(FakeCluster(), whole=False)
    assert [row.healthy for row in now.rows] == [True, False, False]
    assert (now.has_quorum, now.healthy, now.complete) == (True, True, False)
    assert subjects(now.problems) == ["n2", "n3"]


def test_leader_of_the_highest_term_counts() -> None:
    cluster = FakeCluster()
    observed_cluster = ClusterClient([member.url for member in cluster.members.values()], cluster.connect).observe()
    cluster.leader, cluster.term = "n3", 3
    newer = ClusterClient([cluster.members["n3"].url], cluster.connect, whole=False).observe()
    now = assess_health([*observed_cluster.observed[:2], *newer.observed], observed_cluster.members)
    assert now.leader is not None
    assert now.leader.name == "n3"


# --- who should lead ----------------------------------------------------------------------------------------------


def chosen(cluster: FakeCluster, **desired: str) -> str:
    row = choose_leader(health_of(cluster), **desired)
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
def test_next_leader_follows_to_and_away_from(desired: dict[str, str], name: str) -> None:
    cluster = FakeCluster()
    cluster.members["n2"].raft_index = 5
    assert chosen(cluster, **desired) == name


def test_next_leader_must_be_a_healthy_voter() -> None:
    cluster = FakeCluster()
    cluster.members["n2"].up = False
    cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    cases: list[tuple[dict[str, str], type[QuorumError], str]] = [
        ({"to": "n2"}, Refused, r"n2.*Connection refused"),
        ({"to": "n4"}, InvalidInput, "n4"),
        ({"to": "n9"}, InvalidInput, r"n9.*n1 \(a1\)"),
        ({"away_from": "n9"}, InvalidInput, "n9"),
    ]
    for desired, kind, reported in cases:
        with pytest.raises(kind, match=reported):
            chosen(cluster, **desired)
    assert chosen(cluster, away_from="n1") == "n3"


def test_transfer_needs_a_leader_and_another_healthy_voter() -> None:
    with pytest.raises(Refused, match="n1"):
        chosen(FakeCluster(1), away_from="n1")
    cluster = FakeCluster()
    cluster.leader = None

    def elected() -> None:
        cluster.leader = "n1"
        chosen(cluster, away_from="n1")

    learner = FakeCluster()
    learner.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    tried(lambda: chosen(cluster, away_from="n1"), elected)
    tried(
        lambda: choose_leader(health_of(learner, "n4"), away_from="n1"),
        lambda: choose_leader(health_of(learner, "n2"), away_from="n1"),
    )


def test_ambiguous_member_name_is_invalid() -> None:
    cluster = FakeCluster()
    for member in cluster.members.values():
        member.name = "same"
    members = tuple(cluster.members.values())
    cluster.members = {"same": members[0], "n2": members[1], "n3": members[2]}
    cluster.leader = "same"
    observed_cluster = ClusterClient(["http://same.example:2379"], cluster.connect).observe()
    with pytest.raises(InvalidInput, match=r"same.*a1.*a2.*a3"):
        choose_leader(assess_health(observed_cluster.observed, observed_cluster.members), to="same")


def test_switchover_needs_healthy_members_that_have_caught_up_and_no_alarm() -> None:
    cluster = FakeCluster()
    assert switchover_obstacles(health_of(cluster), ["a2", "a3"]) == []
    cluster.members["n1"].raft_index = 5000
    cluster.members["n3"].up = False
    cluster.alarms = [Alarm("a9", "NOSPACE")]  # of a member that was removed: it still stops all writes
    found = switchover_obstacles(health_of(cluster), ["a2", "a3", "a4"])
    assert subjects(found) == ["a9", "n2", "n3", "a4"]
    assert "NOSPACE" in found[0]
    assert "4,990" in found[1]
    assert "n3.example" in found[2]


def test_learner_is_never_chosen_as_the_leader() -> None:
    cluster = FakeCluster(1)
    cluster.members["n2"] = FakeMember(0xA2, "n2", is_learner=True)
    with pytest.raises(Refused):
        chosen(cluster, away_from="n1")


@pytest.mark.parametrize(("lag", "is_obstacle"), [(1000, False), (1001, True)])
def test_switchover_tolerates_a_small_lag(lag: int, is_obstacle: bool) -> None:
    cluster = FakeCluster()
    cluster.members["n1"].raft_index += lag
    assert bool(switchover_obstacles(health_of(cluster), ["a2"])) is is_obstacle


def test_member_that_denies_access_has_an_unknown_role_and_lag() -> None:
    observed, members, _linearizable = ClusterClient(["http://n1.example:2379"], FakeCluster().connect).observe()
    now = assess_health([observed[0], dataclasses.replace(observed[1], status=None)], members)
    assert roles(now) == {"n1": "leader", "n2": "unknown", "n3": "unreachable"}
    assert switchover_obstacles(now, ["a2"]) == []
    assert choose_leader(now, away_from="n1") == now.rows[1]


def test_member_with_two_endpoints_is_healthy_if_either_is_but_the_cluster_is_not_complete() -> None:
    observed, members, _linearizable = ClusterClient(["http://n1.example:2379"], FakeCluster(1).connect).observe()
    failing = dataclasses.replace(observed[0], endpoint="http://other:2379", healthy=False)
    now = assess_health([failing, *observed], members)
    assert (now.rows[0].healthy, now.healthy, now.complete) == (True, True, False)


def test_alarm_of_a_removed_member_is_reported_with_its_id() -> None:
    cluster = FakeCluster()
    cluster.alarms = [Alarm("a9", "NOSPACE")]
    assert subjects(health_of(cluster).problems) == ["a9"]


def test_member_that_has_never_started_does_not_count_as_unchecked() -> None:
    """Otherwise, one healthy voter would be taken as proof of a quorum."""
    observed, members, _linearizable = ClusterClient(["http://n1.example:2379"], FakeCluster(1).connect).observe()
    assert members is not None
    assert not assess_health(observed, [*members, Member("a2", "", ("http://n2.example:2380",))]).has_quorum


def test_other_member_at_the_same_address_does_not_make_a_member_healthy() -> None:
    observed, members, _linearizable = ClusterClient(["http://n1.example:2379"], FakeCluster(1).connect).observe()
    assert members is not None
    replaced = dataclasses.replace(members[0], id="a9", name="old")
    assert [row.healthy for row in assess_health(observed, [*members, replaced]).rows] == [True, False]


def test_role_explains_why_a_member_without_an_error_cannot_take_over() -> None:
    now = health_of(FakeCluster(), whole=False)
    with pytest.raises(Refused, match=r"n2.*unreachable"):
        choose_leader(now, to="n2")
    assert "unreachable" in switchover_obstacles(now, ["a2"])[0]


def test_next_leader_is_chosen_although_the_lag_of_a_voter_is_unknown() -> None:
    cluster = FakeCluster()
    cluster.members["n2"].raft_index = 5
    observed, members, _linearizable = ClusterClient(["http://n1.example:2379"], cluster.connect).observe()
    now = assess_health([*observed[:2], dataclasses.replace(observed[2], status=None)], members)
    assert choose_leader(now, away_from="n1") == now.rows[2]
