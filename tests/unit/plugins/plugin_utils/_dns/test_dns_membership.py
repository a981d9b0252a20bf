# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how the plays for DNS compare the inventory with the member lists."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member, ObservedEndpoint, Status
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.usage import Membership
from ansible_collections.quorum.etcd.plugins.plugin_utils._dns.membership import (
    DesiredNames,
    compare_membership,
    list_removed_missing_ids,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._dns.usage import DnsClient, find_leaving_names
from ansible_collections.quorum.etcd.tests.unit.plugins.lookup.blank_host import BLANK


def observe(member_ids: str, *, is_running: bool = True, silent_id: str = "", **data: t.Any) -> DnsClient:
    """Return the host of the first member in a member list. The first letter of an ID is the member's name."""
    members = tuple(
        Member(each, each[0], (f"http://{each[0]}.test:2380",), (f"http://{each[0]}.test:2379",))
        for each in member_ids.split()
    )
    stored = dataclasses.replace(
        BLANK.data,
        state="initialised",
        member_id=members[0].id,
        peer_urls={member.id: member.peer_urls for member in members},
        **{"cluster_id": "1", "last_index": 10, **data},
    )
    local = ObservedEndpoint("", True, members=members, silent_peers=(silent_id,)) if is_running else None
    return DnsClient(members[0].name, observed=dataclasses.replace(BLANK, data=stored, local=local))


def compare(*hosts: DnsClient, domain: str = "test", joining: t.Container[str] = ()) -> Membership:
    names = {host.name: DesiredNames(host.name, f"{host.name}.{domain}") for host in hosts}
    return compare_membership(hosts, names, joining)


LEADER, STOPPED = observe("a1 b1"), observe("a1 b1", is_running=False)
RESTORED = observe("a2 b2", cluster_id="f000000000000000", former_ids=("1",), restored=1)
REMOVED = observe("c1 a1", is_running=False, last_index=5)
NEW = DnsClient("c", observed=BLANK)


@pytest.mark.parametrize(
    ("member", "other"),
    [
        pytest.param(LEADER, REMOVED, id="removed"),
        pytest.param(LEADER, DnsClient("c"), id="absent"),
        pytest.param(LEADER, NEW, id="blank"),
        pytest.param(RESTORED, observe("c1 d1 a1"), id="previous cluster has a quorum"),
    ],
)
def test_the_member_list_overrules_an_outdated_inventory(member: DnsClient, other: DnsClient) -> None:
    assert compare(member, other) == compare(other, member) == Membership(("c.test:2380",), ("b.test",), ("b.test",))


def test_a_member_that_was_replaced_under_its_name_is_not_on_its_previous_host() -> None:
    assert compare(LEADER, observe("b0 a1", is_running=False)) == Membership(unconfirmed_names=("b.test",))


@pytest.mark.parametrize("consent", [{"replace": ("b",)}, {"remove": ("b1",)}])
def test_the_name_of_a_member_that_all_hosts_name_is_free(consent: dict[str, t.Any]) -> None:
    assert compare(dataclasses.replace(LEADER, **consent)) == Membership()
    assert compare(dataclasses.replace(LEADER, **consent), NEW).unconfirmed_names == ("b.test",)


def test_a_dead_member_outside_the_inventory_loses_its_srv_records() -> None:
    assert not compare(observe("a1 b1", silent_id="b1")).extra_names


def test_members_that_get_new_names_are_published() -> None:
    assert compare(LEADER, observe("b1 a1"), domain="new.test") == Membership()
    assert not compare(LEADER, DnsClient("b"), domain="new.test").unlisted_peers


def test_without_a_quorum_only_a_longer_log_proves_a_removal() -> None:
    assert compare(STOPPED, REMOVED) == Membership(("c.test:2380",), (), ("a.test", "b.test"))
    assert not compare(STOPPED, observe("c1 a1 b1", is_running=False, last_index=20)).unlisted_peers
    assert not compare(STOPPED, NEW).unlisted_peers
    assert compare(NEW) == Membership()


def test_a_stopped_host_with_a_longer_log_overrules_a_running_server() -> None:
    assert LEADER.observed is not None
    assert LEADER.observed.local is not None
    local = ObservedEndpoint("", False, status=Status("a1", "1", "3.6.18"), last_known=LEADER.observed.local.members)
    lagging = DnsClient("a", observed=dataclasses.replace(LEADER.observed, local=local))
    assert not compare(lagging, observe("c1 a1 b1", is_running=False, last_index=20)).unlisted_peers


def test_a_host_with_a_copy_of_the_data_is_not_published() -> None:
    copy = DnsClient("c", observed=STOPPED.observed)
    assert compare(LEADER, observe("b1 a1"), copy) == Membership(("c.test:2380",))


def test_a_listed_target_stays_published_while_it_passes_to_another_host() -> None:
    names = {"a": DesiredNames("a", "new.test"), "c": DesiredNames("c", "a.test")}
    assert compare_membership([observe("a1"), NEW], names) == Membership()


def test_a_dry_run_publishes_a_host_that_would_join() -> None:
    assert not compare(LEADER, NEW, joining=["c"]).unlisted_peers
    assert compare(LEADER, dataclasses.replace(NEW, remove=("c",)), joining=["c"]).unlisted_peers


def test_a_returned_machine_does_not_need_the_names_of_its_previous_cluster() -> None:
    assert find_leaving_names([RESTORED, observe("c1 d1 a1")]) == {"c.test", "d.test"}


@pytest.mark.parametrize("objector", ["", "c"])
def test_a_missing_member_leaves_like_a_named_member_if_all_hosts_consent(objector: str) -> None:
    empty = dataclasses.replace(BLANK, data=dataclasses.replace(BLANK.data, missing_mounts=()))
    hosts = [observe("a1 b1 c1", silent_id="b1"), observe("c1 a1 b1"), DnsClient("d", observed=empty)]
    consenting = [dataclasses.replace(host, removes_missing_members=host.name != objector) for host in hosts]
    named = [dataclasses.replace(host, remove=() if objector else ("b",)) for host in hosts]
    names = {host.name: DesiredNames(host.name, f"{host.name}.test") for host in hosts}
    leaving = find_leaving_names(consenting, list_removed_missing_ids(consenting, names))
    assert leaving == find_leaving_names(named) == (set() if objector else {"b.test"})
    assert compare(*consenting) == compare(*named)
