# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import member_id, parse_initial_cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    Scene,
    actions,
    discovering,
    interrupted,
    step_of,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name, peer_url


def test_only_a_bootstrap_needs_the_discovery_service() -> None:
    lost = {"bootstrap": "discovery", "discovery": "v3", "registry": False}
    assert discovering(3).set_desired(2, **lost).refusal() == {"registry-missing": ["etcd2"]}
    assert discovering(3, formed=True).set_desired(0, **lost).plan().kind == "nothing"
    assert Scene(formed=False).set_desired(0, registry=False).plan().kind == "bootstrap"


@pytest.mark.parametrize("discovery", ["v3", "v2", "public"])
def test_members_with_discovery_get_a_token_instead_of_a_list(discovery: str) -> None:
    made = discovering(3, discovery=discovery).plan()
    assert actions(made) == [dict.fromkeys(("etcd1", "etcd2", "etcd3"), "bootstrap")]
    steps = [step_of(made, host_name(number)) for number in (1, 2, 3)]
    assert {step.token for step in steps} == {made.notes[-1].partition(" ")[2]}
    for number, step in enumerate(steps, start=1):
        assert step.bootstrap == {"ETCD_INITIAL_CLUSTER": "", "ETCD_INITIAL_CLUSTER_STATE": "new"}
        # Of a token that is a part of a URL, the ID is not known yet.
        expected = member_id((peer_url(number),), step.token) if discovery == "v3" else ""
        assert step.member_id == expected


def test_the_first_hosts_are_members_and_the_others_proxies() -> None:
    made = discovering(5).plan(size=3)
    assert actions(made) == [dict.fromkeys(("etcd1", "etcd2", "etcd3"), "bootstrap")]
    assert made.proxies == ("etcd4", "etcd5")
    assert "proxies on etcd4, etcd5" in made.notes


@pytest.mark.parametrize("size", [0, 5, 7])
def test_no_proxies_if_all_hosts_are_members(size: int) -> None:
    made = discovering(5).plan(size=size)
    assert (made.proxies, len(actions(made)[0])) == ((), 5)


@pytest.mark.parametrize(
    ("size", "joins", "proxies"),
    [
        (1, [], ("etcd4", "etcd5")),
        (3, [], ("etcd4", "etcd5")),
        (4, ["etcd4"], ("etcd5",)),
        (5, ["etcd4", "etcd5"], ()),
        (0, ["etcd4", "etcd5"], ()),
    ],
)
def test_the_membership_decides_which_hosts_are_proxies(size: int, joins: list[str], proxies: tuple[str, ...]) -> None:
    made = discovering(3, formed=True).more(4, 5).plan(size=size)
    assert made.proxies == proxies
    assert [list(turn) for turn in actions(made)] == [[host] for host in joins]


def test_the_next_proxy_replaces_a_removed_member() -> None:
    scene = discovering(3, formed=True).more(4, 5)
    scene.members(*(one for one in scene.listed if one.name != "etcd3"))
    scene.desired = [desired for desired in scene.desired if desired.host != "etcd3"]
    made = scene.plan(size=3)
    assert (actions(made), made.proxies) == ([{"etcd4": "join"}], ("etcd5",))


@pytest.mark.parametrize("by_id", [False, True])
def test_the_run_that_removes_a_dead_member_fills_the_vacancy(by_id: bool) -> None:
    scene = discovering(3, formed=True).down(3).more(4, 5).leave_out(3)
    made = scene.plan(size=3, remove=(scene.ids[3] if by_id else "etcd3",))
    assert (actions(made), made.proxies) == ([{"etcd1": "remove"}, {"etcd4": "join"}], ("etcd5",))
    assert step_of(made, "etcd1").removed_label == "etcd3"


def test_a_healthy_member_leaves_after_its_successor_has_joined() -> None:
    scene = discovering(3, formed=True).more(4, 5)
    assert actions(scene.plan(size=3, remove=("etcd3",))) == [{"etcd4": "join"}, {"etcd3": "remove"}]
    assert actions(scene.plan(size=2, remove=("etcd3",))) == [{"etcd3": "remove"}]


@pytest.mark.parametrize("has_proxy", [False, True])
def test_a_blank_host_that_is_named_for_removal_stays_as_it_is(has_proxy: bool) -> None:
    scene = discovering(3, formed=True).more(4, 5).change(4, "files", proxy=has_proxy)
    made = scene.plan(size=4, remove=("etcd4",))
    assert (actions(made), made.proxies) == ([{"etcd5": "join"}], ("etcd4",) * has_proxy)


def test_a_new_cluster_gets_its_size_without_a_host_that_is_named_for_removal() -> None:
    assert list(actions(discovering(4).plan(size=3, remove=("etcd1",)))[0]) == ["etcd2", "etcd3", "etcd4"]


def test_no_proxy_takes_the_place_of_a_member_that_joins_again() -> None:
    """A run that replaced it was interrupted after its removal."""
    scene = discovering(3, formed=True).more(4, 5)
    scene.members(*(one for one in scene.listed if one.name != "etcd3")).wipe(3)
    scene.members(*(one for one in scene.listed if one.name != "etcd3"))
    made = scene.plan(size=3, replace=("etcd3",))
    assert (actions(made), made.proxies) == ([{"etcd3": "join"}], ("etcd4", "etcd5"))
    made = scene.plan(size=3, remove=("etcd3",))
    assert (actions(made)[0], made.proxies) == ({"etcd4": "join"}, ("etcd5",))


@pytest.mark.parametrize(
    ("discovery", "key", "used"),
    [
        ("v3", "ETCD_DISCOVERY_TOKEN", "mine"),
        ("v2", "ETCD_DISCOVERY", "http://10.0.0.9:2379/v2/keys/_etcd/registry/mine"),
        ("public", "ETCD_DISCOVERY", "http://service.example/mine"),
    ],
)
def test_an_interrupted_discovery_resumes_with_a_list(discovery: str, key: str, used: str) -> None:
    """With ``v3``, etcd derives IDs from the token, otherwise from the whole URL. Members do not register again."""
    scene = interrupted(2, token=used).set_desired(0, bootstrap="discovery", discovery=discovery)
    found = {"ETCD_INITIAL_CLUSTER": "", "ETCD_INITIAL_CLUSTER_STATE": "new", key: used}
    made = scene.change(2, "files", bootstrap=found).plan()
    assert (made.kind, made.notes) == ("resume", (f"token {used}",))
    for number in (1, 2, 3):
        step = step_of(made, host_name(number))
        assert (step.member_id, step.token) == (member_id([peer_url(number)], used), "")
        first = step.bootstrap or {}
        assert first["ETCD_INITIAL_CLUSTER_TOKEN"] == used
        assert len(parse_initial_cluster(first["ETCD_INITIAL_CLUSTER"])) == 3
        assert key not in first


def test_an_unreachable_proxy_does_not_count_in_a_cold_start() -> None:
    scene = discovering(3, formed=True).down(1, 2, 3).wipe(3).more(4).leave_out(4)
    assert actions(scene.plan(size=3)) == [{"etcd1": "start", "etcd2": "start"}]


def test_proxies_do_not_take_part_in_a_cold_start() -> None:
    made = discovering(3, formed=True).down(1, 2, 3).more(4, 5).plan(size=3)
    assert (made.kind, made.proxies) == ("cold-start", ("etcd4", "etcd5"))
    assert list(actions(made)[0]) == ["etcd1", "etcd2", "etcd3"]
