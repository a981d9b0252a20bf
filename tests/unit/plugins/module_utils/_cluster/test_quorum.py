# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t
from unittest import mock

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._cluster import quorum as membership
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member, ObservedEndpoint


def voters(*names: str, learners: t.Sequence[str] = ()) -> list[Member]:
    return [
        Member(id=name, name=name.upper(), peer_urls=(f"http://{name}:2380",), is_learner=name in learners)
        for name in names
    ]


def test_lists_with_quorum_take_precedence_over_outdated_lists() -> None:
    """A server without a leader has an older list, which does not replace what others know."""

    def host(**lists: t.Any) -> t.Any:
        return mock.Mock(local=ObservedEndpoint("http://x:2379", healthy=False, **lists) if lists else None)

    (renamed,) = [dataclasses.replace(member, name="new") for member in voters("b")]
    hosts = [host(last_known=tuple(voters("a", "b"))), host(), host(members=(renamed, *voters("c")))]
    assert [member.name for member in membership.listed_members(hosts)] == ["A", "new", "C"]
    assert [member.name for member in membership.listed_members(hosts, with_quorum=True)] == ["new", "C"]
    assert membership.listed_members([host()]) == ()


@pytest.mark.parametrize(("count", "needed"), [(1, 1), (2, 2), (3, 2), (4, 3), (5, 3), (6, 4), (7, 4)])
def test_quorum_is_a_majority(count: int, needed: int) -> None:
    assert membership.quorum(count) == needed


def test_ids_match_those_of_a_default_etcd() -> None:
    member = membership.member_id(["http://localhost:2380"], "etcd-cluster")
    assert member == "8e9e05c52164694d"
    assert membership.cluster_id([member]) == "cdf818194e3a8c32"


def test_ids_do_not_depend_on_order_and_have_no_leading_zeros() -> None:
    urls = ["http://b:2380", "http://a:2380"]
    assert membership.member_id(urls, "x") == membership.member_id(reversed(urls), "x")
    assert membership.cluster_id(["a", "1b"]) == membership.cluster_id(["1b", "a"])
    every = [membership.member_id([f"http://h{number}:2380"], "x") for number in range(200)]
    assert not any(identifier.startswith("0") for identifier in every)
    assert any(len(identifier) < 16 for identifier in every)


@pytest.mark.parametrize(
    ("members", "healthy", "self_healthy", "allow", "passes", "downtime", "named"),
    [
        (voters("a", "b", "c"), "bc", True, False, True, False, "2"),
        (voters("a", "b", "c"), "abc", True, False, True, False, "2"),
        (voters("a", "b", "c"), "ab", True, False, False, False, ": C"),
        (voters("a", "b", "c"), "ab", True, True, True, True, ": C"),
        (voters("a", "b", "c"), "", False, False, True, False, ""),
        (voters("a", "b", "c"), "b", False, False, False, False, ": C"),
        (voters("a", "b"), "b", False, False, False, False, "two"),
        (voters("a", "b"), "ab", True, False, False, False, "two"),
        (voters("a", "b"), "ab", True, True, True, True, "two"),
        (voters("a", "b", "c", "d"), "abc", True, False, False, False, ": D"),
        (voters("a", "b", "c", "d", "e"), "abcd", True, False, True, False, "4"),
        (voters("a"), "a", True, False, True, True, ""),
        (voters("a", "b", learners="b"), "ab", True, False, True, True, ""),
        (voters("b", "a", learners="a"), "ab", True, False, True, False, "learner"),
        (voters("b", "c"), "b", True, False, True, False, ""),
        ([], "", True, False, True, False, ""),
    ],
)
def test_gate_passes_only_if_the_quorum_is_safe_or_downtime_is_allowed(
    *, members: list[Member], healthy: str, self_healthy: bool, allow: bool, passes: bool, downtime: bool, named: str
) -> None:
    verdict = membership.evaluate_quorum_gate(
        members, set(healthy), "a", self_healthy=self_healthy, allow_downtime=allow
    )
    assert (verdict.passes, verdict.downtime) == (passes, downtime)
    assert named in verdict.reason


def test_initial_cluster_lists_a_member_with_a_duplicate_name_by_id() -> None:
    """A member is to be renamed, and a new one gets its former name."""
    members = [Member("1", "etcd1", ("u1",)), Member("2", "etcd2", ("u2",)), Member("3", "", ("u3",))]
    assert membership.initial_cluster_for_join(members, "3", "etcd3") == "etcd1=u1,etcd2=u2,etcd3=u3"
    assert membership.initial_cluster_for_join(members, "3", "etcd2") == "etcd1=u1,2=u2,etcd2=u3"
    assert membership.initial_cluster_for_join(members, "", "") == "etcd1=u1,etcd2=u2,3=u3"


@given(
    size=st.integers(1, 9),
    learners=st.integers(0, 3),
    up=st.sets(st.integers(0, 12)),
    allow=st.booleans(),
)
def test_a_pass_without_downtime_never_takes_a_working_quorum_away(
    size: int, learners: int, up: set[int], allow: bool
) -> None:
    members = [
        Member(id=f"{number:x}", name=f"m{number}", peer_urls=(), is_learner=number >= size)
        for number in range(size + learners)
    ]
    healthy = {member.id for number, member in enumerate(members) if number in up}
    for member in members:
        self_healthy = member.id in healthy
        verdict = membership.evaluate_quorum_gate(
            members, healthy, member.id, self_healthy=self_healthy, allow_downtime=allow
        )
        left = {other.id for other in members if other.id in healthy and other.id != member.id and not other.is_learner}
        # A healthy voter shows that there is a quorum, though some of it may answer no clients.
        if verdict.passes and not verdict.downtime and (self_healthy or left) and not member.is_learner:
            assert len(left) >= membership.quorum(size)
        if len(left) >= membership.quorum(size):
            assert verdict.passes
            assert not verdict.downtime
        if not verdict.passes:
            assert not allow
            assert size > 1


@given(size=st.integers(1, 9))
def test_three_or_more_voters_tolerate_a_restart(size: int) -> None:
    members = [Member(id=f"{number:x}", name="", peer_urls=()) for number in range(size)]
    assert membership.tolerates_restart(members, "0") is (size >= 3)


@pytest.mark.parametrize(
    ("reachable", "passes"), [(None, True), ({"b", "c"}, True), ({"c"}, True), (set(), False), ({"a"}, False)]
)
def test_one_of_the_other_voters_must_accept_peer_connections(reachable: set[str] | None, passes: bool) -> None:
    members = [Member(name, name, (f"http://{name}:2380",)) for name in "abc"]
    verdict = membership.evaluate_quorum_gate(members, {"b", "c"}, "a", self_healthy=True, reachable=reachable)
    assert (verdict.passes, verdict.downtime) == (passes, False)
    if not passes:
        assert "b (http://b:2380), c (http://c:2380)" in verdict.reason
        assert membership.evaluate_quorum_gate(
            members, {"b", "c"}, "a", self_healthy=True, reachable=reachable, allow_downtime=True
        ).downtime


def test_unhealthy_learner_does_not_block_a_drain() -> None:
    """Those that stand by serve their own machines only, so others do not find them healthy."""
    members = [Member(name, name, (), (), is_learner=name == "d") for name in "abcd"]
    assert membership.evaluate_quorum_gate(members, {"b", "c"}, "a", self_healthy=True, everyone=True).passes
    assert membership.evaluate_quorum_gate(members, {"a", "b", "c"}, "d", self_healthy=True, everyone=True).passes
    assert not membership.evaluate_quorum_gate(members, {"b", "d"}, "a", self_healthy=True, everyone=True).passes


def test_initial_cluster_is_parsed_as_it_was_formatted() -> None:
    members = {"a": ("http://a:2380", "https://a:2381"), "b": ("http://b:2380",)}
    assert membership.parse_initial_cluster(membership.initial_cluster(members.items())) == members
    assert membership.parse_initial_cluster("") == {}


def test_drain_needs_all_other_voters_although_a_majority_is_healthy() -> None:
    members = voters("a", "b", "c", "d", "e")
    verdict = membership.evaluate_quorum_gate(members, set("bcd"), "a", self_healthy=True, everyone=True)
    assert not verdict.passes
    assert verdict.reason.endswith(" E")


def test_missing_majority_is_reported_before_unreachable_peer_ports() -> None:
    members = voters("a", "b", "c", "d", "e")
    verdict = membership.evaluate_quorum_gate(members, set("bc"), "a", self_healthy=True, reachable=set())
    assert verdict.reason.endswith(" D, E")
