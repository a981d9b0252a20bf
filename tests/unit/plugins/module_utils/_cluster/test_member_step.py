# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The next step for one entry of the membership, case by case."""

from __future__ import annotations

import dataclasses
import re
import typing as t

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.health import ClusterHealth, MemberHealth
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.member_step import (
    DONE,
    DesiredMember,
    decide,
    explain_temporary_rejection,
    parse_desired_member,
)
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import quorum
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Refused
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

NEW = ("http://n9.example:2380",)


def url(name: str) -> str:
    return f"http://{name}.example:2380"


def row(number: int, role: str = "follower", **other: t.Any) -> MemberHealth:
    name = f"n{number}"
    healthy = role in {"leader", "follower", "learner"}
    fields: dict[str, t.Any] = {
        "name": name,
        "id": f"a{number}",
        "role": role,
        "healthy": healthy,
        "is_learner": role == "learner",
        "endpoint": f"http://{name}.example:2379" if healthy else "",
        "peer_urls": (url(name),),
        "client_urls": () if role == "unstarted" else (f"http://{name}.example:2379",),
        "version": "3.6.16" if healthy else "",
    }
    return MemberHealth(**{**fields, **other})


def cluster(*rows: MemberHealth) -> ClusterHealth:
    return ClusterHealth(
        cluster_id="c1",
        version="3.6.0",
        leader=next((one for one in rows if one.role == "leader"), None),
        rows=rows,
        alarms=(),
        has_quorum=True,
        healthy=True,
        complete=True,
        problems=(),
    )


LEADER, SECOND, THIRD, LEARNER = row(1, "leader"), row(2), row(3), row(4, "learner")
THREE = cluster(LEADER, SECOND, THIRD)
ONE_DEAD = cluster(LEADER, SECOND, row(3, "unreachable"))
OLD = cluster(*(dataclasses.replace(one, version="3.5.19") for one in (LEADER, SECOND, THIRD)))
OLD_LEARNER = cluster(dataclasses.replace(LEADER, version="3.5.19"), LEARNER)
WITH_LEARNER = cluster(LEADER, SECOND, THIRD, LEARNER)


@pytest.mark.parametrize(
    ("state", "named", "now", "kind", "about"),
    [
        ("learner", NEW, THREE, "add", ""),
        ("learner", NEW, ONE_DEAD, "add", ""),  # etcd itself may refuse
        ("learner", "a4", WITH_LEARNER, "done", ""),
        ("learner", (url("n4"),), WITH_LEARNER, "done", ""),
        ("learner", (url("n2"),), THREE, "done", ""),  # promoted since it was added
        ("voter", (url("n2"),), THREE, "done", ""),
        ("voter", NEW, OLD, "add", ""),
        ("voter", NEW, cluster(dataclasses.replace(LEADER, version="3.5.19"), row(2, "unreachable")), "wait", ""),
        ("absent", NEW, THREE, "done", ""),
        ("absent", "a9", THREE, "done", ""),
        ("absent", "a2", THREE, "remove", "a2"),
        ("absent", "a1", THREE, "lead", "a2"),
        ("absent", "a3", ONE_DEAD, "remove", "a3"),
        ("absent", "a2", ONE_DEAD, "wait", "a2"),
        ("absent", "a1", ONE_DEAD, "wait", "a1"),
        ("absent", "a4", WITH_LEARNER, "remove", "a4"),
        ("absent", "a2", cluster(LEADER, SECOND), "remove", "a2"),
        ("absent", "a2", cluster(LEADER, row(2, "unstarted")), "remove", "a2"),
    ],
)
def test_next_step_towards_the_desired_state(
    state: str, named: str | tuple[str, ...], now: ClusterHealth, kind: str, about: str
) -> None:
    desired = DesiredMember(state, id=named) if isinstance(named, str) else DesiredMember(state, peer_urls=named)
    step = decide(desired, now)
    assert (step.kind, step.member_id) == (kind, about)
    assert kind != "wait" or (step.reason.endswith(".") and step.remedy.endswith("."))


@pytest.mark.parametrize(
    ("state", "named", "now", "reported"),
    [
        ("learner", "a2", THREE, r"n2.*state voter"),
        ("learner", "a9", THREE, r"a9.*peer_urls"),
        ("voter", "a9", THREE, r"a9.*peer_urls"),
        ("voter", NEW, THREE, r"n9\.example.*state learner"),
        ("voter", "a4", OLD_LEARNER, "n1 with 3.5.19"),
        ("voter", NEW, cluster(dataclasses.replace(LEADER, version="3.5.19")), "allow_downtime"),
        ("absent", "a1", cluster(LEADER), "only voter"),
        ("absent", "a1", cluster(LEADER, LEARNER), "only voter"),
        ("learner", (url("n2"), url("n9")), THREE, r"n9\.example.*id to a2"),
        ("absent", (url("n2"), url("n9")), THREE, r"n9\.example.*id to a2"),
    ],
)
def test_impossible_states_are_refused(
    state: str, named: str | tuple[str, ...], now: ClusterHealth, reported: str
) -> None:
    desired = DesiredMember(state, id=named) if isinstance(named, str) else DesiredMember(state, peer_urls=named)
    with pytest.raises(Refused, match=reported) as refused:
        decide(desired, now)
    assert refused.value.remedy


def test_learner_must_be_confirmed_before_promotion() -> None:
    desired = DesiredMember("voter", id="a4")
    assert decide(desired, WITH_LEARNER, confirmed=True).kind == "promote"
    for learner, reported in (
        (LEARNER, "(a4)"),
        (row(4, "unstarted", is_learner=True), "n4"),
        (
            row(4, "unreachable", is_learner=True, endpoint=LEARNER.endpoint, problem="Connection refused."),
            "Connection refused",
        ),
    ):
        step = decide(desired, cluster(LEADER, SECOND, THIRD, learner))
        assert (step.kind, step.then) == ("wait", "promote")
        assert reported in step.reason
        assert ("http://n4" in step.reason) is (learner.role != "unstarted")


@pytest.mark.parametrize(("version", "promoted"), [("3.5.19", False), ("3.5.20", True), ("3.4.23", False), ("", True)])
def test_versions_that_promote_safely(version: str, promoted: bool) -> None:
    now = cluster(LEADER, dataclasses.replace(SECOND, version=version), LEARNER)
    if promoted:
        assert decide(DesiredMember("voter", id="a4"), now, confirmed=True).kind == "promote"
    else:
        with pytest.raises(Refused, match=f"n2.*{version}"):
            decide(DesiredMember("voter", id="a4"), now, confirmed=True)


@pytest.mark.parametrize(
    ("named", "now", "kind"),
    [
        ("a2", THREE, "update"),
        ("a1", cluster(LEADER), "update"),
        ("a3", ONE_DEAD, "update"),
        ("a2", ONE_DEAD, "wait"),
        ("a1", cluster(LEADER, SECOND), "wait"),
    ],
)
def test_peer_urls_change_only_if_the_quorum_is_safe_or_downtime_is_allowed(
    named: str, now: ClusterHealth, kind: str
) -> None:
    step = decide(DesiredMember("voter", NEW, named), now)
    assert (step.kind, step.member_id) == (kind, named)
    assert kind == "update" or "allow_downtime" in step.remedy
    assert decide(DesiredMember("voter", NEW, named, allow_downtime=True), now).kind == "update"
    same = DesiredMember("voter", (url(f"n{named[1]}"),), named)
    assert decide(same, now) == DONE


def test_peer_url_of_another_member_is_refused() -> None:
    with pytest.raises(Refused, match=f"n3.*{url('n3')}"):
        decide(DesiredMember("voter", (url("n3"),), "a2"), THREE)


@pytest.mark.parametrize(
    ("version", "updated"),
    [("3.5.30", False), ("3.5.31", True), ("3.6.0", False), ("3.6.11", False), ("3.6.12", True), ("3.7.0", True)],
)
def test_peer_urls_of_a_learner_change_only_without_the_promotion_bug(version: str, updated: bool) -> None:
    now = cluster(dataclasses.replace(LEADER, version=version), LEARNER)
    desired = DesiredMember("learner", NEW, "a4")
    if updated:
        assert decide(desired, now).kind == "update"
    else:
        with pytest.raises(Refused, match=f"n4.*{version}"):
            decide(desired, now)


def test_a_member_that_serves_is_not_removed_as_lost() -> None:
    lost = DesiredMember("absent", id="a3", unless_healthy=True)
    assert decide(lost, ONE_DEAD).kind == "remove"
    assert decide(lost, cluster(LEADER, SECOND)).kind == "done"
    with pytest.raises(Refused, match=r"a3.*http://n3.*etcd_replace_members"):
        decide(lost, THREE)


def test_unreachable_leader_is_removed_without_transfer() -> None:
    gone = row(1, "unreachable")
    now = dataclasses.replace(cluster(gone, SECOND, THIRD), leader=gone)
    assert decide(DesiredMember("absent", id="a1"), now).kind == "remove"


@given(
    healthy=st.lists(st.booleans(), min_size=1, max_size=7),
    learners=st.integers(0, 2),
    target=st.integers(1, 9),
)
def test_removal_never_costs_quorum(healthy: list[bool], learners: int, target: int) -> None:
    rows = [row(number, "follower" if up else "unreachable") for number, up in enumerate(healthy, start=1)]
    rows += [row(len(rows) + number + 1, "learner") for number in range(learners)]
    identity = f"a{target}"
    try:
        step = decide(DesiredMember("absent", id=identity), cluster(*rows))
    except Refused:
        assert len(healthy) == 1
        return
    if step.kind == "remove" and target <= len(healthy):
        left = healthy[: target - 1] + healthy[target:]
        assert sum(left) >= quorum(len(left))


@pytest.mark.parametrize(
    ("reason", "now", "reported"),
    [
        ("etcdserver: unhealthy cluster", ONE_DEAD, "n3 (unreachable)"),
        ("etcdserver: unhealthy cluster", THREE, "reach each other"),
        ("etcdserver: re-configuration failed due to not enough started members", THREE, "Run again"),
        ("etcdserver: too many learner members in cluster", WITH_LEARNER, "max-learners"),
        ("etcdserver: can only promote a learner member which is in sync with leader", WITH_LEARNER, "wait_timeout"),
        ("etcdserver: Peer URLs already exists", THREE, "Run again"),
        ("etcdserver: member ID already exist", THREE, "Run again"),
        ("etcdserver: not leader", THREE, "Run again"),
    ],
)
def test_explain_temporary_rejections(reason: str, now: ClusterHealth, reported: str) -> None:
    explained = explain_temporary_rejection(reason, DesiredMember("learner", NEW), now)
    assert explained is not None
    assert reported in explained[1]
    assert all(sentence.endswith((".", "?")) for sentence in explained)


@pytest.mark.parametrize("reason", ["etcdserver: given member URLs are invalid", "etcdserver: permission denied"])
def test_permanent_rejections_are_not_explained(reason: str) -> None:
    assert explain_temporary_rejection(reason, DesiredMember("learner", NEW), THREE) is None


def desired_by(state: str, **options: t.Any) -> DesiredMember:
    return parse_desired_member({"state": state, "peer_urls": None, "id": None, **options})


def test_ids_and_peer_urls_are_normalized() -> None:
    assert desired_by("absent", id="00AB") == DesiredMember("absent", id="ab")
    assert desired_by("learner", peer_urls=[" http://h:2380/", "http://h:2380"]).peer_urls == ("http://h:2380",)


def test_invalid_options() -> None:
    for number in ("n1", "10276657743932975437", "0"):
        with pytest.raises(InvalidInput, match=number):
            desired_by("voter", id=number)
    tried(
        lambda: desired_by("voter", peer_urls=[""]),
        lambda: desired_by("voter", peer_urls=["http://h:2380"]),
        lambda: desired_by("voter", peer_urls=[""], id="a1"),
        lambda: desired_by("voter", name="n1"),
        mentions=["peer_urls"],
    )
    tried(
        lambda: desired_by("voter", peer_urls=["h:2380"]),
        lambda: desired_by("voter", peer_urls=["http://h:2380"]),
        lambda: desired_by("voter", peer_urls=["https://h:2380"]),
        mentions=["http://HOST:PORT", "https://HOST:PORT"],
    )


@pytest.mark.parametrize(("state", "options"), [("learner", {}), ("absent", {"id": ""}), ("absent", {"peer_urls": []})])
def test_a_name_neither_adds_a_member_nor_replaces_an_empty_option(state: str, options: dict[str, t.Any]) -> None:
    with pytest.raises(InvalidInput):
        desired_by(state, name="n1", **options)


def test_member_keeps_one_of_its_own_peer_urls() -> None:
    assert decide(DesiredMember("voter", (url("n2"), *NEW), "a2"), THREE).kind == "update"


def test_promotion_bug_does_not_affect_voters_or_members_of_unknown_version() -> None:
    assert decide(DesiredMember("voter", NEW, "a2"), OLD).kind == "update"
    assert decide(DesiredMember("learner", NEW, "a4"), cluster(*ONE_DEAD.rows, LEARNER)).kind == "update"


def test_learner_is_removed_even_without_a_quorum_of_healthy_voters() -> None:
    now = cluster(LEADER, row(2, "unreachable"), row(3, "unreachable"), LEARNER)
    assert decide(DesiredMember("absent", id="a4"), now).kind == "remove"


def test_remedy_names_only_the_other_voters_that_are_down() -> None:
    now = cluster(LEADER, row(2, "unreachable"), row(3, "unreachable"), row(4, "unreachable", is_learner=True))
    assert re.findall(r"n\d", decide(DesiredMember("absent", id="a2"), now).remedy) == ["n3"]


def test_reason_says_whether_an_unconfirmed_learner_is_healthy() -> None:
    desired = DesiredMember("voter", id="a4")
    unhealthy = dataclasses.replace(LEARNER, healthy=False)
    assert "(a4)" not in decide(desired, cluster(LEADER, unhealthy)).reason, "its identity is not the problem"
