# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import itertools
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import ClusterClient, ObservedCluster
from ansible_collections.quorum.etcd.plugins.module_utils._cluster import switchover as _switchover
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.lock import LOCK_HELD_REMEDY
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import quorum
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.switchover import Switchover, VoteChange, next_change
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused, Unreachable
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm, Member
from ansible_collections.quorum.etcd.plugins.module_utils._machine import waiting
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import FakeLock
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster, FakeMember
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def side(name: str, size: int, *, is_learner: bool) -> dict[str, Member]:
    names = [f"{name}{number}" for number in range(1, size + 1)]
    return {one: Member(one, one, (f"http://{one}:2380",), is_learner=is_learner) for one in names}


def apply(change: VoteChange, members: dict[str, Member], leader: str) -> str:
    """Apply a change to ``members``, and return the next leader."""
    member = change.member
    if change.kind == "promote":
        assert member.is_learner
        members[member.id] = dataclasses.replace(member, is_learner=False)
    elif change.kind == "remove":
        assert member.id != leader, "the leader hands over first"
        del members[member.id]
    else:
        assert not member.is_learner
        return member.id
    return leader


@pytest.mark.parametrize(("old", "new"), list(itertools.product((1, 2, 3, 5), repeat=2)))
def test_one_data_center_has_a_majority_after_all_steps_but_one(old: int, new: int) -> None:
    leaving, coming = side("a", old, is_learner=False), side("b", new, is_learner=True)
    members, leader, majorities = {**leaving, **coming}, "a1", []
    while True:
        change = next_change(list(members.values()), leader, coming, leaving)
        if change is None:
            break
        leader = apply(change, members, leader)
        voters = [one for one in members.values() if not one.is_learner]
        alone = [name for name in "ab" if sum(one.id[0] == name for one in voters) >= quorum(len(voters))]
        majorities.append("".join(alone))
    assert set(members) == set(coming)
    assert not any(one.is_learner for one in members.values())
    assert leader in coming
    # With one member on each side, the leader has to hand over in between.
    assert majorities.count("") <= 1 + (1 in (old, new)), majorities
    assert [name for name, _same in itertools.groupby(filter(None, majorities))][-1:] == ["b"]


def test_switchover_continues_under_a_leader_of_the_coming_data_center() -> None:
    """The leader was killed, and a member of the other data center leads before its turn."""
    leaving, coming = side("a", 3, is_learner=False), side("b", 3, is_learner=False)
    change = next_change([*leaving.values(), *coming.values()], "b2", coming, leaving)
    assert change is not None
    assert (change.kind, change.member.id) == ("remove", "a1")


COMING, LEAVING = ("a4", "a5", "a6"), ("a1", "a2", "a3")
ALL = ["promote n4", "promote n5", "promote n6", "remove n2", "remove n3", "n4 leads", "remove n1"]


def two_sides(*, is_learner: bool = True) -> FakeCluster:
    """Return a cluster that ``n1`` leads, with ``n4`` to ``n6`` as the members that will take over."""
    cluster = FakeCluster()
    for number in (4, 5, 6):
        cluster.members[f"n{number}"] = FakeMember(0xA0 + number, f"n{number}", is_learner=is_learner)
    return cluster


def change(
    cluster: FakeCluster, lock: FakeLock | None = None, coming: t.Sequence[str] = COMING, *, dry: bool = False
) -> list[str]:
    """Run a switchover with a timeout of two seconds on the cluster's clock."""
    client = ClusterClient(["http://n1.example:2379"], cluster.connect)
    with mock.patch.object(_switchover, "time", cluster), mock.patch.object(waiting, "time", cluster):
        return Switchover(client, coming, LEAVING, t.cast("t.Any", lock or FakeLock())).run(timeout=2.0, dry=dry)


def test_first_change_waits_until_etcd_accepts_removals() -> None:
    """etcd removes no voter until the servers have been connected for five seconds."""
    cluster = two_sides()
    cluster.settles = 5.0
    assert change(cluster) == ALL
    requests = [rpc for _member, rpc in cluster.asked if rpc in ("Cluster/MemberPromote", "Cluster/MemberRemove")]
    assert requests == [*["Cluster/MemberPromote"] * 3, *["Cluster/MemberRemove"] * 3], "none was refused"


@pytest.mark.parametrize("rpc", ["Cluster/MemberPromote", "Cluster/MemberRemove", "Maintenance/MoveLeader"])
def test_change_without_a_response_is_reported(rpc: str) -> None:
    cluster = two_sides()
    cluster.loses = [rpc] * 2
    assert change(cluster) == ALL
    assert list(cluster.members) == ["n4", "n5", "n6"]


def test_another_member_leads_if_the_first_one_cannot() -> None:
    cluster = two_sides(is_learner=False)
    cluster.members["n4"].up = False
    assert change(cluster) == ["remove n2", "remove n3", "n5 leads", "remove n1"]


@pytest.mark.parametrize("coming", [(), ("b4", "b5", "b6")], ids=["none", "mistyped"])
def test_no_voter_is_removed_without_a_successor(coming: tuple[str, ...]) -> None:
    cluster = two_sides(is_learner=False)
    with pytest.raises(Refused):
        change(cluster, coming=coming)
    assert len(cluster.members) == 6


def test_a_member_that_is_down_does_not_get_the_last_vote() -> None:
    """The run was killed before. Those that leave can still go on alone."""
    cluster = two_sides()
    cluster.members["n4"].is_learner = False
    cluster.members["n6"].up = False
    with pytest.raises(Refused, match="n6"):
        change(cluster)
    assert cluster.members["n5"].is_learner


def test_switchover_stops_when_the_lock_is_lost() -> None:
    """The link was cut for so long that another run has taken it."""

    class LostLock(FakeLock):
        def try_acquire(self, clients: t.Sequence[t.Any]) -> str:
            holder = super().try_acquire(clients)
            self.others = 1000
            return holder

    cluster = two_sides()
    with pytest.raises(Refused, match="etcd1 on elsewhere"):
        change(cluster, LostLock())
    assert all(cluster.members[name].is_learner for name in ("n4", "n5", "n6"))


def test_remedies_for_a_switchover_that_cannot_start_or_finish() -> None:
    def of(**options: t.Any) -> FakeCluster:
        cluster = FakeCluster()
        cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True, **options)
        return cluster

    tried(
        lambda: change(of(up=False), coming=["a4"]),
        lambda: change(of(), coming=["a4"]),
    )
    tried(
        lambda: change(of(), FakeLock(others=1000), ["a4"]),
        lambda: change(of(), FakeLock(), ["a4"]),
        mentions=["10"],
    )
    stuck = of(in_sync=False)

    def again() -> None:
        stuck.members["n4"].in_sync = True
        change(stuck, coming=["a4"])

    tried(lambda: change(stuck, coming=["a4"]), again)
    assert list(stuck.members) == ["n4"]


def test_check_mode_returns_the_first_change_without_waiting_or_locking() -> None:
    cluster, lock = two_sides(), FakeLock(others=1000)
    assert change(cluster, lock, dry=True) == ALL[:1]
    assert (cluster.now, cluster.members["n4"].is_learner) == (0.0, True)
    cluster.members["n6"].up = False
    with pytest.raises(Refused, match="n6"):
        change(cluster, lock, dry=True)
    assert cluster.now == 0.0


def test_switchover_waits_while_no_server_grants_the_lock() -> None:
    with pytest.raises(Refused, match="n1 timed out"):
        change(two_sides(), FakeLock(error=Unreachable("n1 timed out.")))


def test_switchover_that_has_passed_the_majority_finishes_at_once_despite_an_alarm() -> None:
    cluster = two_sides(is_learner=False)
    cluster.alarms = [Alarm("a1", "NOSPACE")]
    assert change(cluster) == ALL[3:]
    assert cluster.now == 0.0


def test_member_that_fails_during_the_first_wait_prevents_the_switchover(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = two_sides()

    def fail_meanwhile(seconds: float) -> None:
        cluster.now += seconds
        cluster.members["n6"].up = False

    monkeypatch.setattr(cluster, "sleep", fail_meanwhile)
    with pytest.raises(Refused, match="n6"):
        change(cluster)
    assert cluster.members["n4"].is_learner


def test_changes_go_to_the_leader_and_then_to_the_coming_members() -> None:
    cluster = two_sides(is_learner=False)
    cluster.leader, cluster.hangs = "n3", ["Cluster/MemberRemove"]
    change(cluster)
    assert [name for name, rpc in cluster.asked if rpc == "Cluster/MemberRemove"][:2] == ["n3", "n4"]


def test_lock_is_requested_through_all_members() -> None:
    lock = FakeLock()
    change(two_sides(), lock)
    assert (lock.log[0], lock.log[-1]) == ("take 6", "release")


def test_obstacle_is_reported_within_the_timeout() -> None:
    cluster = two_sides()
    cluster.members["n6"].up = False
    with pytest.raises(Refused, match="n6"):
        change(cluster)
    assert cluster.now < _switchover.MIN_CONNECTED_SECONDS


def test_switchover_is_refused_if_no_server_answers() -> None:
    cluster = two_sides()
    cluster.members["n1"].up = False
    with pytest.raises(Refused, match="a4"):
        change(cluster)


def test_coming_learners_must_be_healthy_even_if_the_leaving_members_have_no_majority() -> None:
    cluster = two_sides()
    cluster.members.update({f"n{number}": FakeMember(0xA0 + number, f"n{number}") for number in (7, 8, 9)})
    cluster.members["n6"].up = False
    with pytest.raises(Refused, match="n6"):
        change(cluster)
    assert cluster.members["n4"].is_learner


@pytest.mark.parametrize("is_linearizable", [False, True], ids=["outdated member list", "unknown leader"])
def test_switchover_needs_a_current_member_list_and_a_leader(
    monkeypatch: pytest.MonkeyPatch, is_linearizable: bool
) -> None:
    cluster, observe = two_sides(is_learner=False), ClusterClient.observe

    def observe_partly(client: ClusterClient, **options: t.Any) -> ObservedCluster:
        endpoints, members, _linearizable = observe(client, **options)
        if is_linearizable:
            endpoints = tuple(dataclasses.replace(endpoint, status=None) for endpoint in endpoints)
        return ObservedCluster(endpoints, members, is_linearizable)

    monkeypatch.setattr(ClusterClient, "observe", observe_partly)
    with pytest.raises(Refused, match="leader"):
        change(cluster)
    assert len(cluster.members) == 6


@pytest.mark.parametrize("error", [None, Unreachable("another run timed out.")], ids=["held", "unreachable"])
def test_only_a_held_lock_has_the_remedy_for_locks(error: Exception | None) -> None:
    with pytest.raises(Refused) as caught:
        change(two_sides(), FakeLock(others=1000, error=error))
    assert (caught.value.remedy == LOCK_HELD_REMEDY) is (error is None)
