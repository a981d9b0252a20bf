# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which host has which member, and the plans for machines that are replaced or come back."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.hosts.member_list import ListSource, MemberList
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.hosts.roster import (
    IS_EXCLUDED,
    InventoryHost,
    Relation,
    build_roster,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, Source, with_certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.titles import step_phrase
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    Scene,
    actions,
    blank,
    step_of,
    steps_of,
)


def list_hosts(scene: Scene) -> list[InventoryHost]:
    return [
        InventoryHost(own.host, own.name, scene.observed[own.host], peer_urls=own.peer_urls) for own in scene.desired
    ]


def with_returned_machine() -> Scene:
    """Return three members, and etcd4 with the data of a removed member."""
    return Scene(4).down(4).unlist(4)


@pytest.mark.parametrize(
    ("change", "relation", "has_member"),
    [
        (lambda scene: scene, Relation.SAME, True),
        (lambda scene: scene.set_desired(3, name="renamed"), Relation.SAME, True),
        (lambda scene: blank(scene, 3), Relation.BLANK, True),
        (lambda scene: scene.unlist(3), Relation.REMOVED, False),
        (lambda scene: scene.relist(3, id="abc", name="", client_urls=()), Relation.REMOVED, True),
        (lambda scene: scene.unlist(3).change(3, "data", cluster_id="f"), Relation.FOREIGN, False),
        (lambda scene: scene.unlist(3).change(3, data=scene.observed["etcd1"].data), Relation.FOREIGN, False),
        (lambda scene: scene.down(2).change(3, "data", member_id="abc"), Relation.SAME, True),
    ],
    ids=["stopped", "renamed", "reinstalled", "removed", "added again", "other cluster", "copy", "no quorum"],
)
def test_a_host_and_its_member_share_one_entry(
    change: t.Callable[[Scene], Scene], relation: Relation, has_member: bool
) -> None:
    _first, _second, third = build_roster(list_hosts(change(Scene().down(3)))).entries
    assert (third.relation, third.member is not None) == (relation, has_member)


def test_an_absent_host_is_matched_by_its_member_name() -> None:
    hosts = [list_hosts(Scene())[0], InventoryHost("etcd3", "etcd2", absence=IS_EXCLUDED)]
    _first, absent, without_host = build_roster(hosts).entries
    assert (absent.relation, absent.absence, absent.member and absent.member.name) == (
        Relation.ABSENT,
        IS_EXCLUDED,
        "etcd2",
    )
    assert (without_host.relation, without_host.name) == (Relation.WITHOUT_HOST, "etcd3")
    assert without_host.label != absent.label


@pytest.mark.parametrize("by_id", [False, True])
def test_a_new_machine_replaces_the_dead_member_at_its_address(by_id: bool) -> None:
    scene = blank(Scene().down(3), 3).set_desired(3, name="new")
    made = scene.plan(remove=(scene.ids[3] if by_id else "etcd3",))
    assert [(step.action, step.remove) for step in steps_of(made)] == [("remove", scene.ids[3]), ("join", "")]
    assert made.names == {}
    assert scene.refusal() == {"member-data-lost": ["etcd3"]}


@pytest.mark.parametrize("name", ["etcd4", "retired"])
@pytest.mark.parametrize("size", [0, 3])
def test_a_returned_machine_is_cleaned_up(size: int, name: str) -> None:
    scene = with_returned_machine().set_desired(4, name=name)
    assert scene.refusal_cases(size=size) == {"data-of-another-member/removed"}
    (step,) = steps_of(scene.plan(size=size, remove=(name,)))
    assert (step.host, step.decommission, step.remove, step.add) == ("etcd4", True, "", "")


@pytest.mark.parametrize(("size", "action", "proxies"), [(3, "remove", ("etcd4", "etcd5")), (4, "join", ("etcd5",))])
def test_a_returned_machine_only_joins_if_there_is_a_vacancy(size: int, action: str, proxies: tuple[str, ...]) -> None:
    scene = with_returned_machine().more(5)
    made = scene.plan(size=size, replace=("etcd4",))
    assert (made.kind, actions(made), made.proxies) == ("converge", [{"etcd4": action}], proxies)
    assert (step_of(made, "etcd4").decommission, step_of(made, "etcd4").data_id) == (True, scene.ids[4])
    assert actions(with_certificates(made, {"etcd4": "has expired"}))[0] == {"etcd4": "certify"}


def test_an_interrupted_cleanup_does_not_add_a_member_beyond_the_size() -> None:
    made = Scene(4).wipe(4).unlist(4).plan(size=3, replace=("etcd4",))
    assert (actions(made), made.proxies) == ([{"etcd4": "remove"}], ("etcd4",))


def test_a_machine_with_the_data_from_before_a_restore_joins() -> None:
    scene = with_returned_machine().change(4, "data", cluster_id="f")
    assert actions(scene.plan(size=3, replace=("etcd4",))) == [{"etcd4": "join"}]


def test_a_restore_reads_its_source_before_it_decommissions_a_host_beyond_the_size() -> None:
    source = Source("data", "the data of etcd4", host="etcd4", place="/var/lib/etcd")
    made = Scene(4).down(1, 2, 3, 4).plan(size=3, operation=RESTORE, source=source, allow_data_loss=True)
    assert actions(made)[0] == {"etcd4": "provide"}
    assert "backup" not in step_phrase(steps_of(made)[0])


@pytest.mark.parametrize("step", [1, -1])
def test_the_order_of_two_members_with_one_name_does_not_matter(step: int) -> None:
    members = tuple(Member(str(number), "b", (f"http://192.0.2.{number}:2380",)) for number in (2, 3))
    hosts = [InventoryHost("host2", "a", peer_urls=members[0].peer_urls), InventoryHost("host3", "b")]
    roster = build_roster(hosts, MemberList(members[::step], ListSource.QUORUM))
    assert [(entry.host, entry.member) for entry in roster.entries] == [("host2", members[0]), ("host3", members[1])]
