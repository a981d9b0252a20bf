# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test membership changes against a fake cluster that rejects changes as etcd does."""

from __future__ import annotations

import itertools
import re
import typing as t
from unittest import mock

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import ClusterClient
from ansible_collections.quorum.etcd.plugins.module_utils._cluster import member as _member
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.lock import LOCK_HELD_REMEDY
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.member import MemberResult, reconcile
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.member_step import DesiredMember
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    PermissionDenied,
    Refused,
    Rejected,
    Unauthenticated,
    Unreachable,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import FakeLock
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster, FakeMember, FakeTransport
from ansible_collections.quorum.etcd.tests.unit.support.remedies import printed_by, tried

NEW = ("http://new.example:2380",)


def run(cluster: FakeCluster, desired: DesiredMember, *events: t.Callable[[], t.Any], **options: t.Any) -> MemberResult:
    endpoints = options.pop("endpoints", [member.url for member in cluster.members.values()])
    to = options.pop("to", cluster.connect)
    pending = list(events)

    def trigger_next_event() -> None:
        if pending:
            pending.pop(0)()

    cluster.on_sleep = trigger_next_event
    with mock.patch.object(_member, "time", cluster):
        return reconcile(ClusterClient(endpoints, to), desired, timeout=options.pop("timeout", 60.0), **options)


def changes(cluster: FakeCluster) -> list[tuple[str, str]]:
    words = ("MemberAdd", "MemberPromote", "MemberRemove", "MemberUpdate", "MoveLeader")
    return [(name, rpc.partition("/")[2]) for name, rpc in cluster.asked if rpc.endswith(words)]


def test_add_start_and_promote() -> None:
    cluster = FakeCluster(1)
    added = run(cluster, DesiredMember("learner", NEW))
    assert added.changed
    assert added.member is not None
    assert (added.member.is_learner, added.member.started, len(added.before), len(added.after)) == (True, False, 1, 2)
    assert not run(cluster, DesiredMember("learner", NEW)).changed

    cluster.members["n2"].in_sync = False

    def caught_up() -> None:
        cluster.members["n2"].in_sync = True

    promoted = run(cluster, DesiredMember("voter", NEW), lambda: cluster.start("n2"), lambda: None, caught_up)
    assert promoted.changed
    assert promoted.member is not None
    assert (promoted.member.is_learner, promoted.member.started) == (False, True)
    assert promoted.waited > 0
    assert promoted.warnings == ()
    again = run(cluster, DesiredMember("voter", NEW))
    assert (again.changed, again.waited) == (False, 0.0)


def test_addition_is_retried_until_the_servers_have_been_connected_for_five_seconds() -> None:
    cluster = FakeCluster()
    cluster.settles = 5.0
    outcome = run(cluster, DesiredMember("learner", NEW))
    assert outcome.changed
    assert 4.0 <= outcome.waited < 6.0
    cluster.settles = cluster.now + 5.0
    with pytest.raises(Refused, match=r"2 s.*5 s") as refused:
        run(cluster, DesiredMember("learner", ("http://other.example:2380",)), timeout=2.0)
    assert refused.value.details["reason"].endswith("unhealthy cluster")


@pytest.mark.parametrize("how", ["loses", "hangs"])
@pytest.mark.parametrize(
    ("rpc", "state", "identity"),
    [
        ("Cluster/MemberAdd", "learner", ""),
        ("Cluster/MemberPromote", "voter", "a4"),
        ("Cluster/MemberRemove", "absent", "a2"),
        ("Maintenance/MoveLeader", "absent", "a1"),
    ],
)
def test_change_without_a_response_is_applied_once(how: str, rpc: str, state: str, identity: str) -> None:
    cluster = FakeCluster()
    if identity == "a4":
        cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    getattr(cluster, how).append(rpc)
    outcome = run(cluster, DesiredMember(state, () if identity else NEW, identity))
    assert outcome.changed
    done = [change for _name, change in changes(cluster)].count(rpc.partition("/")[2])
    assert done == (1 if how == "loses" else 2)


def test_no_member_changes_while_another_run_restarts_one() -> None:
    cluster = FakeCluster()
    lock = FakeLock(others=2)
    outcome = run(cluster, DesiredMember("absent", id="a2"), lock=t.cast("t.Any", lock))
    assert outcome.changed
    assert outcome.waited > 0
    assert lock.log == ["take 3", "take 3", "take 3", "release"]

    cluster = FakeCluster()
    refused = FakeLock(others=1000)
    with pytest.raises(Refused, match=r"3 s.*etcd1 on elsewhere") as timed_out:
        run(cluster, DesiredMember("absent", id="a2"), lock=t.cast("t.Any", refused), timeout=3.0)
    assert timed_out.value.remedy == LOCK_HELD_REMEDY
    assert [refusal["code"] for refusal in timed_out.value.details["refusals"]] == ["cluster-locked"]
    assert not changes(cluster)


def test_nothing_to_change_needs_no_lock() -> None:
    lock = FakeLock()
    assert not run(FakeCluster(), DesiredMember("absent", id="ff"), lock=t.cast("t.Any", lock)).changed
    run(FakeCluster(), DesiredMember("absent", id="a2"), lock=t.cast("t.Any", lock), dry=True)
    assert lock.log == ["release", "release"]


def test_user_who_may_not_write_the_lock_changes_members_without_it() -> None:
    lock = FakeLock(error=PermissionDenied("no"))
    assert run(FakeCluster(), DesiredMember("absent", id="a2"), lock=t.cast("t.Any", lock)).changed


def test_failed_change_is_sent_to_another_server() -> None:
    cluster = FakeCluster(5)
    cluster.hangs = ["Cluster/MemberRemove"] * 3
    run(cluster, DesiredMember("absent", id="a2"))
    assert [name for name, _rpc in changes(cluster)] == ["n1", "n3", "n4", "n5"]


def test_leader_transfers_leadership_before_removal() -> None:
    cluster = FakeCluster()
    outcome = run(cluster, DesiredMember("absent", id="a1"))
    assert (outcome.changed, outcome.member, len(outcome.after)) == (True, None, 2)
    assert changes(cluster) == [("n1", "MoveLeader"), ("n2", "MemberRemove")]
    assert not run(cluster, DesiredMember("absent", id="a1")).changed


@pytest.mark.parametrize(
    "desired",
    [
        DesiredMember("absent", id="a1"),  # the leader
        DesiredMember("voter", id="a4"),
        DesiredMember("voter", NEW, id="a3"),
    ],
)
def test_a_change_that_is_possible_at_once_needs_no_time(desired: DesiredMember) -> None:
    cluster = FakeCluster()
    cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    assert run(cluster, desired, timeout=0.0).changed
    assert not run(cluster, desired, timeout=0.0).changed


def test_remove_the_member_of_the_only_endpoint() -> None:
    cluster = FakeCluster(2)
    outcome = run(cluster, DesiredMember("absent", id="a1"), endpoints=["http://n1.example:2379"])
    assert [member.id for member in outcome.after] == ["a2"]
    assert cluster.now == pytest.approx(2 * _member.FIRST_PAUSE_SECONDS), "accepted changes cause no back-off"


def test_removal_keeps_the_quorum() -> None:
    cluster = FakeCluster()
    cluster.members["n3"].up = False
    with pytest.raises(Refused, match=r"^n2 .*n3") as refused:
        run(cluster, DesiredMember("absent", id="a2"), timeout=3.0)
    assert "n3 (unreachable)" in refused.value.remedy
    assert cluster.now >= 3.0
    assert changes(cluster) == []
    assert run(cluster, DesiredMember("absent", id="a3")).changed
    assert run(cluster, DesiredMember("absent", id="a2")).changed, "both that are left are healthy"
    with pytest.raises(Refused, match="only voter"):
        run(cluster, DesiredMember("absent", id="a1"))


def test_wait_for_a_member_to_return() -> None:
    cluster = FakeCluster()
    cluster.members["n3"].up = False
    assert run(cluster, DesiredMember("absent", id="a2"), lambda: None, lambda: cluster.start("n3")).changed


def test_learner_that_is_down_is_not_promoted() -> None:
    cluster = FakeCluster()
    cluster.members["n4"] = FakeMember(0xA4, "n4", up=False, is_learner=True)
    with pytest.raises(Refused, match="http://n4"):
        run(cluster, DesiredMember("voter", id="a4"), timeout=3.0)
    assert changes(cluster) == []


def test_learner_is_not_promoted_if_another_server_has_its_address() -> None:
    cluster = FakeCluster()
    cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)

    class Impostor(FakeTransport):
        def call(self, rpc: str, request: t.Any, *, timeout: float | None = None) -> dict[str, t.Any]:
            answer = super().call(rpc, request, timeout=timeout)
            answer["header"]["member_id"] = str(0xBAD)
            return answer

    def to(endpoint: str) -> Client:
        kind = Impostor if endpoint == "http://n4.example:2379" else FakeTransport
        return Client(kind(cluster, endpoint))

    with pytest.raises(Refused, match="http://n4"):
        run(cluster, DesiredMember("voter", id="a4"), timeout=3.0, to=to)
    assert changes(cluster) == []


def test_learner_is_identified_without_credentials() -> None:
    cluster = FakeCluster()
    cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    cluster.users = {"root": "p"}

    def to(endpoint: str) -> Client:
        return cluster.connect(endpoint, user="root", password="p")

    assert run(cluster, DesiredMember("voter", id="a4"), to=to).changed


def test_other_server_at_the_address_of_a_learner_is_detected_with_authentication() -> None:
    cluster = FakeCluster()
    cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    cluster.users = {"root": "p"}

    class Impostor(FakeTransport):
        def get(self, path: str, *, timeout: float | None = None) -> tuple[int, str]:
            status, text = super().get(path, timeout=timeout)
            return status, text.replace('server_id="a4"', 'server_id="bad"')

    def to(endpoint: str) -> Client:
        return Client(Impostor(cluster, endpoint, user="root", password="p"))

    with pytest.raises(Refused, match=r"http://n4.*\(a4\)"):
        run(cluster, DesiredMember("voter", id="a4"), timeout=3.0, to=to)
    assert changes(cluster) == []


def test_change_by_another_run_is_not_reported_as_changed() -> None:
    cluster = FakeCluster()
    cluster.members["n4"] = FakeMember(0xA4, "n4", up=False, published=False, is_learner=True)

    def promoted() -> None:
        cluster.start("n4")
        cluster.members["n4"].is_learner = False

    outcome = run(cluster, DesiredMember("voter", id="a4"), promoted)
    assert outcome.member is not None
    assert (outcome.changed, outcome.member.is_learner) == (False, False)


def test_addition_is_refused_at_the_limit_of_learners() -> None:
    cluster = FakeCluster()
    run(cluster, DesiredMember("learner", NEW))
    with pytest.raises(Refused, match=rf"a4 \(at {NEW[0]}\)") as refused:
        run(cluster, DesiredMember("learner", ("http://other.example:2380",)), timeout=1.0)
    assert "max-learners" in refused.value.remedy
    cluster.max_learners = 2
    assert run(cluster, DesiredMember("learner", ("http://other.example:2380",))).changed


def test_add_voter_if_learners_cannot_be_promoted() -> None:
    cluster = FakeCluster(1)
    cluster.members["n1"].version = "3.5.16"
    outcome = run(cluster, DesiredMember("voter", NEW, allow_downtime=True))
    assert outcome.member is not None
    assert not outcome.member.is_learner
    assert [NEW[0] in warning for warning in outcome.warnings] == [True]


@pytest.mark.parametrize("dry", [False, True])
def test_a_second_voter_needs_consent_to_the_downtime(dry: bool) -> None:
    cluster = cluster_with("3.5.16", size=1)
    tried(
        lambda: run(cluster, DesiredMember("voter", NEW), dry=dry),
        lambda: run(cluster_with("3.5.20", size=1), DesiredMember("learner", NEW), dry=dry),
        lambda: run(cluster_with("3.5.16", size=1), DesiredMember("voter", NEW, allow_downtime=True), dry=dry),
        mentions=["3.5.20", "allow_downtime"],
    )
    assert changes(cluster) == []


def test_warning_if_learner_cannot_be_promoted() -> None:
    cluster = FakeCluster()
    cluster.members["n2"].version = "3.5.16"
    (warning,) = run(cluster, DesiredMember("learner", NEW)).warnings
    assert re.search(r"n2.*3\.5\.16", warning)


def test_no_change_without_a_linearizable_member_list() -> None:
    cluster = FakeCluster()
    cluster.members["n2"].up = cluster.members["n3"].up = False
    cluster.leader = None
    with pytest.raises(Refused, match=r"n2\.example.*n3\.example"):
        run(cluster, DesiredMember("absent", id="a2"), timeout=2.0)
    assert changes(cluster) == []

    def back() -> None:
        cluster.start("n3")
        cluster.leader = "n1"

    assert run(cluster, DesiredMember("absent", id="a2"), back).changed


def test_missing_credentials_fail_at_once() -> None:
    cluster = FakeCluster()
    cluster.users = {"root": "p"}
    with pytest.raises(Unauthenticated):
        run(cluster, DesiredMember("learner", NEW))
    assert cluster.now == 0.0


def test_missing_permission_is_raised() -> None:
    cluster = FakeCluster()

    class Reader(FakeTransport):
        def call(self, rpc: str, request: t.Any, *, timeout: float | None = None) -> dict[str, t.Any]:
            if rpc == "Cluster/MemberAdd":
                raise self._error(rpc, 403, 7, "permission denied")
            return super().call(rpc, request, timeout=timeout)

    with pytest.raises(PermissionDenied):
        run(cluster, DesiredMember("learner", NEW), to=lambda endpoint: Client(Reader(cluster, endpoint)))


def test_change_is_refused_if_the_only_endpoint_is_a_learner() -> None:
    cluster = FakeCluster()
    cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    with pytest.raises(Refused, match="learner"):
        run(cluster, DesiredMember("absent", id="a2"), timeout=1.0, endpoints=["http://n4.example:2379"])


def test_change_peer_urls() -> None:
    cluster = FakeCluster()
    outcome = run(cluster, DesiredMember("voter", NEW, "a2"))
    assert outcome.changed
    assert outcome.member is not None
    assert outcome.member.peer_urls == NEW
    assert not run(cluster, DesiredMember("voter", NEW, "a2")).changed


def test_voter_stays_a_voter_if_its_peer_urls_change_with_state_learner() -> None:
    outcome = run(FakeCluster(), DesiredMember("learner", NEW, "a2"))
    assert outcome.changed
    assert outcome.member is not None
    assert not outcome.member.is_learner


def test_endpoints_of_two_clusters_are_refused() -> None:
    one, other = FakeCluster(), FakeCluster(cluster_id=0xC2)
    other.members = {"m1": FakeMember(0xB1, "m1")}
    other.leader = "m1"

    def to(endpoint: str) -> Client:
        return (other if "m1" in endpoint else one).connect(endpoint)

    with pytest.raises(Refused, match="c1, c2"):
        run(one, DesiredMember("learner", NEW), endpoints=["http://n1.example:2379", "http://m1.example:2379"], to=to)
    tried(
        lambda: reconcile_each(
            one, ("learner", NEW), endpoints=["http://n1.example:2379", "http://m1.example:2379"], to=to
        ),
        lambda: reconcile_each(one, ("learner", NEW), endpoints=["http://n1.example:2379"], to=to),
    )


@pytest.mark.parametrize(
    ("desired", "after"),
    [
        (DesiredMember("learner", NEW), {"a1": False, "a2": False, "a3": False, "a4": True, "": True}),
        (DesiredMember("voter", id="a4"), {"a1": False, "a2": False, "a3": False, "a4": False}),
        (DesiredMember("absent", id="a1"), {"a2": False, "a3": False, "a4": True}),
        (DesiredMember("absent", id="a4"), {"a1": False, "a2": False, "a3": False}),
        (DesiredMember("voter", NEW, "a2"), {"a1": False, "a2": False, "a3": False, "a4": True}),
    ],
)
def test_check_mode_predicts_the_member_list(desired: DesiredMember, after: dict[str, bool]) -> None:
    cluster = FakeCluster()
    cluster.members["n4"] = FakeMember(0xA4, "n4", up=False, published=False, is_learner=True)
    outcome = run(cluster, desired, dry=True)
    assert outcome.changed
    assert {member.id: member.is_learner for member in outcome.after} == after
    assert len(outcome.before) == 4
    assert (changes(cluster), cluster.now) == ([], 0.0)


def test_check_mode_refuses_impossible_changes() -> None:
    cluster = FakeCluster()
    cluster.members["n3"].up = False
    with pytest.raises(Refused, match=r"n3 \(unreachable\)"):
        run(cluster, DesiredMember("absent", id="a2"), dry=True)
    cluster.members["n2"].up = False
    with pytest.raises(Refused, match=r"n2\.example.*n3\.example"):
        run(cluster, DesiredMember("absent", id="a2"), dry=True)
    assert cluster.now == 0.0


def _desired_states(size: int) -> st.SearchStrategy[DesiredMember]:
    known = st.integers(1, size + 2).map(lambda number: f"a{number}")
    return st.one_of(
        st.just(DesiredMember("learner", NEW)),
        st.just(DesiredMember("voter", NEW)),
        st.builds(DesiredMember, st.just("absent"), id=known),
        st.builds(DesiredMember, st.sampled_from(("voter", "learner")), st.just(NEW), known),
    )


@pytest.mark.long
@given(data=st.data(), size=st.integers(1, 5))
def test_no_history_costs_quorum(data: st.DataObject, size: int) -> None:
    """Whatever is desired, whichever members are down and responses are lost: a quorum is kept."""
    cluster = FakeCluster(size)
    for member in list(cluster.members.values())[1:]:
        member.up = data.draw(st.booleans())
    rpcs = st.sampled_from(
        ["Cluster/MemberAdd", "Cluster/MemberPromote", "Cluster/MemberRemove", "Maintenance/MoveLeader"]
    )
    for _step in range(data.draw(st.integers(2, 6))):
        before = cluster.has_quorum
        learners = {name for name, member in cluster.members.items() if member.is_learner}
        cluster.loses, cluster.hangs = data.draw(st.lists(rpcs, max_size=2)), data.draw(st.lists(rpcs, max_size=2))
        desired = data.draw(_desired_states(size))
        try:
            outcome = run(cluster, desired, timeout=data.draw(st.sampled_from([0.0, 3.0])))
        except (Refused, Unreachable):
            outcome = None
        assert cluster.has_quorum == before
        for name in learners & cluster.members.keys():
            assert cluster.members[name].is_learner or cluster.members[name].up, "a dead learner was promoted"
        if outcome is not None:
            cluster.loses, cluster.hangs = [], []
            again = run(cluster, desired, timeout=0.0)
            assert not again.changed
            assert set(again.after) == set(outcome.after)
        joined = [name for name, member in cluster.members.items() if not member.published]
        for name in joined:
            if data.draw(st.booleans()):
                cluster.start(name)


# --- remedies -----------------------------------------------------------------------------------------------------

SECOND = ("http://n2.example:2380",)


def cluster_with(version: str = "3.6.16", *, size: int = 3, learner: bool = False, down: str = "") -> FakeCluster:
    """Return a cluster of this version, optionally with a learner ``n4`` or a member that is down."""
    cluster = FakeCluster(size)
    if learner:
        cluster.members["n4"] = FakeMember(0xA4, "n4", is_learner=True)
    for member in cluster.members.values():
        member.version, member.up = version, member.name != down
    return cluster


def reconcile_each(cluster: FakeCluster, *states: tuple[str, tuple[str, ...] | str], **options: t.Any) -> None:
    """Reconcile members, given by their peer URLs or IDs, one after the other. Start the members that join."""
    for state, named in states:
        desired = DesiredMember(state, id=named) if isinstance(named, str) else DesiredMember(state, named)
        member = run(cluster, desired, timeout=3.0, **options).member
        if member is not None and not member.started:
            cluster.start(f"n{int(member.id, 16) - 0xA0}")


def move(cluster: FakeCluster, named: str, urls: tuple[str, ...] = NEW, **options: t.Any) -> None:
    run(cluster, DesiredMember("learner", urls, named, **options), timeout=3.0)


def test_remedies_for_impossible_states() -> None:
    tried(
        lambda: reconcile_each(cluster_with(), ("learner", "a2")),
        lambda: reconcile_each(cluster_with(), ("voter", "a2")),
        lambda: reconcile_each(cluster_with(), ("absent", "a2"), ("learner", SECOND)),
    )
    tried(
        lambda: reconcile_each(cluster_with(), ("voter", "a9")),
        lambda: reconcile_each(cluster_with(), ("voter", "a3")),
        lambda: reconcile_each(cluster_with(), ("learner", NEW)),
        mentions=["n1", "a1", "n2", "a2", "n3", "a3", "peer_urls"],
    )
    assert "learner" not in str(printed_by(lambda: reconcile_each(cluster_with("3.5.16"), ("voter", "a9"))))
    reconcile_each(cluster_with("3.5.16"), ("voter", NEW))
    tried(
        lambda: reconcile_each(cluster_with(), ("voter", NEW)),
        lambda: reconcile_each(cluster_with(), ("learner", NEW), ("voter", NEW)),
    )
    tried(
        lambda: reconcile_each(cluster_with("3.5.19", learner=True), ("voter", "a4")),
        lambda: reconcile_each(cluster_with("3.5.20", learner=True), ("voter", "a4")),
        lambda: reconcile_each(
            cluster_with("3.5.19", learner=True), ("absent", "a4"), ("voter", ("http://n4.example:2380",))
        ),
        mentions=["3.5.20", "n4"],
    )
    tried(
        lambda: reconcile_each(cluster_with(size=1), ("absent", "a1")),
        lambda: reconcile_each(cluster_with(size=1), ("learner", NEW), ("voter", NEW), ("absent", "a1")),
    )


def test_remedies_for_peer_urls() -> None:
    tried(
        lambda: reconcile_each(cluster_with(), ("learner", (*SECOND, *NEW))),
        lambda: move(cluster_with(), "a2", (*SECOND, *NEW)),
        mentions=["a2"],
    )
    tried(
        lambda: move(cluster_with(), "a3", SECOND),
        lambda: move(cluster_with(), "a3"),
    )

    def promoted() -> None:
        cluster = cluster_with("3.6.11", learner=True)
        reconcile_each(cluster, ("voter", "a4"))
        move(cluster, "a4")

    tried(
        lambda: move(cluster_with("3.6.11", learner=True), "a4"),
        promoted,
        lambda: move(cluster_with("3.5.31", learner=True), "a4"),
        lambda: move(cluster_with("3.6.12", learner=True), "a4"),
        mentions=["3.5.31", "3.6.12"],
    )


def test_remedies_for_members_that_are_down() -> None:
    tried(
        lambda: reconcile_each(cluster_with(down="n3"), ("absent", "a2")),
        lambda: reconcile_each(cluster_with(), ("absent", "a2")),
        lambda: reconcile_each(cluster_with(down="n3"), ("absent", "a3"), ("absent", "a2")),
        mentions=["n3"],
    )
    tried(
        lambda: reconcile_each(cluster_with("3.5.16", down="n3"), ("voter", NEW)),
        lambda: reconcile_each(cluster_with("3.5.16"), ("voter", NEW)),
        lambda: reconcile_each(cluster_with("3.5.16", down="n3"), ("absent", "a3"), ("voter", NEW)),
        mentions=["n3"],
    )
    pair = cluster_with(size=2)
    tried(
        lambda: move(pair, "a2"),
        lambda: move(pair, "a2", allow_downtime=True),
        mentions=["allow_downtime"],
    )
    learner = cluster_with(learner=True, down="n4")

    def started() -> None:
        learner.start("n4")
        reconcile_each(learner, ("voter", "a4"))

    tried(lambda: reconcile_each(learner, ("voter", "a4")), started)
    healthy = DesiredMember("absent", id="a3", unless_healthy=True)
    tried(
        lambda: run(cluster_with(), healthy),
        lambda: run(cluster_with(down="n3"), healthy),
        lambda: reconcile_each(cluster_with(), ("absent", "a3")),  # then the role does not ask for one that is down
        mentions=["etcd_replace_members"],
    )


def test_remedies_for_what_etcd_rejects() -> None:
    settling = cluster_with()
    settling.settles = 5.0
    tried(
        lambda: reconcile_each(settling, ("learner", NEW)),
        lambda: reconcile_each(settling, ("learner", NEW)),  # they do since a few seconds ago
    )

    larger = cluster_with(learner=True)
    larger.max_learners = 2
    tried(
        lambda: reconcile_each(cluster_with(learner=True), ("learner", NEW)),
        lambda: reconcile_each(cluster_with(learner=True), ("voter", "a4"), ("learner", NEW)),
        lambda: reconcile_each(cluster_with(learner=True), ("absent", "a4"), ("learner", NEW)),
        lambda: reconcile_each(larger, ("learner", NEW)),
        mentions=["max-learners", "3.6"],
    )

    def overtaken() -> FakeCluster:
        """Add a voter while another client adds a voter too, and return the cluster."""
        cluster = cluster_with("3.5.16", size=2)

        class Overtaken(FakeTransport):
            def call(self, rpc: str, request: t.Any, *, timeout: float | None = None) -> dict[str, t.Any]:
                if rpc == "Cluster/MemberAdd":
                    cluster.members.setdefault("n3", FakeMember(0xA3, "n3", up=False, published=False))
                return super().call(rpc, request, timeout=timeout)

        run(cluster, DesiredMember("voter", NEW), timeout=0.0, to=lambda url: Client(Overtaken(cluster, url)))
        return cluster

    tried(
        overtaken,
        lambda: reconcile_each(cluster_with("3.5.16"), ("voter", NEW)),
    )
    behind = cluster_with(learner=True)
    behind.members["n4"].in_sync = False

    def caught_up() -> None:
        behind.members["n4"].in_sync = True

    tried(
        lambda: reconcile_each(behind, ("voter", "a4")),
        lambda: run(behind, DesiredMember("voter", id="a4"), *[lambda: None] * 15, caught_up, timeout=60.0),
        mentions=["wait_timeout"],
    )


def test_remedies_for_a_cluster_that_does_not_change() -> None:
    cluster = cluster_with()
    lost = cluster_with()
    lost.leader, lost.members["n2"].up, lost.members["n3"].up = None, False, False

    def restored() -> None:
        lost.leader, lost.members["n2"].up, lost.members["n3"].up = "n1", True, True
        reconcile_each(lost, ("learner", NEW))

    tried(lambda: reconcile_each(lost, ("learner", NEW)), restored)
    tried(
        lambda: reconcile_each(cluster, ("absent", "a3"), lock=FakeLock(others=1000)),
        lambda: reconcile_each(cluster, ("absent", "a3"), lock=FakeLock()),
        mentions=["10"],
    )

    corrupt = cluster_with(size=1)
    corrupt.alarms = [Alarm("a1", "CORRUPT")]

    def mended() -> None:
        corrupt.alarms = []
        reconcile_each(corrupt, ("learner", NEW), lock=FakeLock())

    tried(lambda: reconcile_each(corrupt, ("learner", NEW), lock=FakeLock()), mended)
    disputed = cluster_with()

    def changed_back() -> None:
        disputed.members["n2"].peer_urls = SECOND

    tried(
        lambda: run(disputed, DesiredMember("voter", NEW, "a2"), *[changed_back] * 99, timeout=3.0),
        lambda: run(disputed, DesiredMember("voter", NEW, "a2"), timeout=3.0),
    )


def test_change_waits_while_no_server_grants_the_lock() -> None:
    cluster, lock = FakeCluster(), FakeLock(error=Unreachable("n1 timed out."))
    with pytest.raises(Refused, match="n1 timed out"):
        run(cluster, DesiredMember("absent", id="a2"), lock=lock, timeout=1.0)
    assert changes(cluster) == []


def test_quorum_is_checked_again_once_the_lock_is_held() -> None:
    cluster = FakeCluster()

    class LateLock(FakeLock):
        def try_acquire(self, clients: t.Sequence[t.Any]) -> str:
            cluster.members["n3"].up = False
            return super().try_acquire(clients)

    with pytest.raises(Refused, match="n3"):
        run(cluster, DesiredMember("absent", id="a2"), lock=LateLock(), timeout=1.0)
    assert changes(cluster) == []


def test_permanent_rejection_is_not_retried(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = FakeCluster()
    monkeypatch.setattr(Client, "member_add", mock.Mock(side_effect=Rejected("no", reason="URLs are invalid")))
    with pytest.raises(Rejected):
        run(cluster, DesiredMember("learner", NEW))
    assert cluster.now == 0.0


def test_change_goes_to_the_leader_first_and_then_to_healthy_voters_only() -> None:
    cluster = cluster_with(size=5, learner=True, down="n1")
    cluster.leader, cluster.hangs = "n5", ["Cluster/MemberUpdate"] * 3
    run(cluster, DesiredMember("learner", NEW, "a4"))
    assert [name for name, _rpc in changes(cluster)] == ["n5", "n2", "n3", "n5"]


def test_only_member_changes_its_own_peer_urls() -> None:
    assert run(FakeCluster(1), DesiredMember("voter", NEW, "a1")).changed


def test_learner_whose_identity_cannot_be_read_is_not_promoted(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = cluster_with(learner=True)
    cluster.users = {"root": "p"}
    monkeypatch.setattr(Client, "server_id", mock.Mock(side_effect=Unreachable("no metrics")))
    with pytest.raises(Refused):
        run(
            cluster,
            DesiredMember("voter", id="a4"),
            timeout=1.0,
            to=lambda endpoint: cluster.connect(endpoint, user="root", password="p"),
        )
    assert changes(cluster) == []


def test_unhealthy_learner_is_not_promoted(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = cluster_with(learner=True)
    monkeypatch.setattr(Client, "healthy", lambda client, **_options: ("n4" not in client.endpoint, "behind"))
    with pytest.raises(Refused):
        run(cluster, DesiredMember("voter", id="a4"), timeout=1.0)
    assert changes(cluster) == []


@pytest.mark.parametrize(
    ("desired", "peer_urls", "is_learner"),
    [
        (DesiredMember("learner", NEW, "a4"), NEW, True),
        (DesiredMember("learner", NEW, "a2"), NEW, False),
        (DesiredMember("voter", id="a4"), ("http://n4.example:2380",), False),
    ],
)
def test_check_mode_predicts_the_member(desired: DesiredMember, peer_urls: tuple[str, ...], is_learner: bool) -> None:
    outcome = run(cluster_with(learner=True), desired, dry=True)
    assert outcome.member is not None
    assert (outcome.member.peer_urls, outcome.member.is_learner, outcome.warnings) == (peer_urls, is_learner, ())


def test_new_learner_of_a_current_version_causes_no_warning() -> None:
    assert run(FakeCluster(), DesiredMember("learner", NEW)).warnings == ()


def test_member_list_is_read_once_per_attempt() -> None:
    cluster = FakeCluster(1)
    run(cluster, DesiredMember("absent", id="ff"))
    assert cluster.asked.count(("n1", "Cluster/MemberList")) == 1


def test_server_of_another_cluster_at_the_address_of_a_dead_member_does_not_prevent_its_removal() -> None:
    cluster, other = cluster_with(down="n3"), FakeCluster(cluster_id=0xC2)
    other.members["n1"].up = other.members["n2"].up = False
    other.members["n3"].id = 0xB3

    def connect(endpoint: str) -> Client:
        return (other if "n3" in endpoint else cluster).connect(endpoint)

    assert run(cluster, DesiredMember("absent", id="a3"), to=connect).changed


def test_promote_and_remove_by_name() -> None:
    cluster = FakeCluster()
    voter, absent = DesiredMember("voter", name="n4"), DesiredMember("absent", name="n4")

    def add_and_promote() -> None:
        run(cluster, DesiredMember("learner", NEW, name="n4"))
        (warning,) = run(cluster, absent).warnings
        assert NEW[0] in warning, "a member that has not started cannot be found by its name"
        assert run(cluster, voter, lambda: cluster.start("n4")).changed

    tried(lambda: run(cluster, voter), lambda: run(cluster, DesiredMember("voter", name="n3")), add_and_promote)
    assert not cluster.members["n4"].is_learner
    assert not run(cluster, voter).changed
    outcomes = [run(cluster, absent, dry=dry) for dry in (True, False, False)]
    assert [(outcome.changed, outcome.warnings) for outcome in outcomes] == [(True, ()), (True, ()), (False, ())]
    assert list(cluster.members) == ["n1", "n2", "n3"]


def test_a_promotion_by_name_points_to_the_learner_that_has_never_started() -> None:
    cluster = FakeCluster()
    run(cluster, DesiredMember("learner", NEW, name="n4"))
    voter = DesiredMember("voter", name="n4")
    with pytest.raises(Refused, match=rf"learner a4 \(at {NEW[0]}\) has never started"):
        run(cluster, voter)
    tried(
        lambda: run(cluster, voter),
        lambda: run(cluster, DesiredMember("voter", name="n3")),
        lambda: run(cluster, voter, lambda: cluster.start("n4")),
    )


def test_a_removal_by_name_spares_a_replacement_that_joins_meanwhile() -> None:
    cluster = FakeCluster()
    run(cluster, DesiredMember("absent", name="n3"), lambda: cluster.members.update(n3=FakeMember(0xB3, "n3")))
    assert cluster.members["n3"].id == 0xB3


def test_a_shared_name_selects_no_member() -> None:
    cluster = FakeCluster()
    cluster.members["twin"] = FakeMember(0xB3, "n3", is_learner=True, peer_urls=NEW)
    tried(
        lambda: run(cluster, DesiredMember("absent", name="n3")),
        lambda: run(cluster, DesiredMember("absent", id="b3", name="n3"), dry=True),
        mentions=["a3", "b3"],
    )
    assert changes(cluster) == []


@pytest.mark.parametrize(
    "desired",
    [
        DesiredMember("absent", id="a2", name="n3"),
        DesiredMember("absent", SECOND, name="n3"),
        DesiredMember("absent", SECOND, id="a3"),
        DesiredMember("absent", ("https://n3.example:2380",), name="n3"),
        DesiredMember("absent", ("http://n3.example",), name="n3"),
    ],
)
def test_a_removal_with_contradicting_identifiers_is_refused(desired: DesiredMember) -> None:
    cluster = FakeCluster()
    tried(lambda: run(cluster, desired), lambda: run(FakeCluster(), DesiredMember("absent", name="n3")))
    assert changes(cluster) == []


@pytest.mark.parametrize(
    ("desired", "changed"),
    [
        (DesiredMember("absent", SECOND, id="ff", name="n2"), False),  # replaced at the same address
        (DesiredMember("absent", NEW, name="n2"), False),  # replaced at another address
        (DesiredMember("absent", ("http://[",), name="n2"), False),
        (DesiredMember("absent", id="a2", name="inventory-name"), True),
        (DesiredMember("voter", SECOND, name="n3"), False),
    ],
)
def test_an_unexpected_name_that_can_be_right_causes_a_warning(desired: DesiredMember, changed: bool) -> None:
    outcome = run(FakeCluster(), desired)
    assert (outcome.changed, ["n2" in warning for warning in outcome.warnings]) == (changed, [True])


def test_check_mode_warns_about_an_addition_while_a_voter_is_down() -> None:
    (warning,) = run(cluster_with(down="n3"), DesiredMember("learner", NEW), dry=True).warnings
    assert "n3" in warning


def test_the_addition_of_a_second_voter_can_be_repeated_without_a_quorum() -> None:
    cluster = cluster_with("3.4.23", size=1)
    added, repeated = (run(cluster, DesiredMember("voter", NEW, allow_downtime=first)) for first in (True, False))
    assert (repeated.changed, repeated.after) == (False, added.after)
    for other in (DesiredMember("absent", NEW), DesiredMember("voter", SECOND)):
        with pytest.raises(Refused):
            run(cluster, other, timeout=0.0)
    assert changes(cluster) == [("n1", "MemberAdd")]


def watched_removal(cluster: FakeCluster, name: str) -> DesiredMember:
    return DesiredMember("absent", id=f"{cluster.members[name].id:x}", unless_healthy=True, unreachable_for=15)


def test_a_watched_member_is_removed_after_the_whole_time() -> None:
    cluster = FakeCluster(3)
    cluster.members["n3"].up = False
    assert run(cluster, watched_removal(cluster, "n3"), dry=True).changed
    removed = run(cluster, watched_removal(cluster, "n3"), timeout=0)
    assert (removed.changed, 15 <= removed.waited < 16) == (True, True)


def test_a_watched_member_that_returns_stays() -> None:
    cluster = FakeCluster(3)
    member = cluster.members["n3"]
    member.up = False
    with pytest.raises(Refused):
        run(cluster, watched_removal(cluster, "n3"), lambda: None, lambda: setattr(member, "up", True))
    assert not changes(cluster)


def test_a_watched_member_stays_if_only_its_peers_reach_it() -> None:
    cluster = FakeCluster(3)
    cluster.members["n3"].up = False
    desired = watched_removal(cluster, "n3")
    traffic = ({desired.id: count} for count in itertools.count())
    with mock.patch.object(Client, "peer_traffic", side_effect=traffic), pytest.raises(Refused):
        run(cluster, desired)
    assert not changes(cluster)


def test_a_watched_member_stays_while_another_voter_is_down_or_hides_its_connections() -> None:
    cluster = FakeCluster(5)
    cluster.members["n5"].up = False
    with mock.patch.object(Client, "peer_traffic", side_effect=Unreachable("No metrics.")), pytest.raises(Refused):
        run(cluster, watched_removal(cluster, "n5"), timeout=1)
    cluster.members["n4"].up = False
    with pytest.raises(Refused, match="n4"):
        run(cluster, watched_removal(cluster, "n5"), timeout=1)
    assert not changes(cluster)
