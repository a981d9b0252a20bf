# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what the plays for DNS do in each stage."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member, ObservedEndpoint
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.usage import RetainedName
from ansible_collections.quorum.etcd.plugins.plugin_utils._dns.changes import read_previous_addresses
from ansible_collections.quorum.etcd.plugins.plugin_utils._dns.membership import DesiredNames
from ansible_collections.quorum.etcd.plugins.plugin_utils._dns.plan import (
    CLEANUP,
    DONE,
    READY,
    RECORDS,
    RESOLVERS,
    REVIEW,
    DnsPlan,
    DnsView,
    HostReport,
    Participant,
    ResolverPlan,
    collect_previous_addresses,
    plan_dns,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._dns.usage import DnsClient
from ansible_collections.quorum.etcd.plugins.plugin_utils._dns.view import read_report
from ansible_collections.quorum.etcd.tests.unit.plugins.lookup.blank_host import BLANK

DEAD = RetainedName("etcd1.one.test", ("192.0.2.1",), "_etcd-server._tcp.one.test", 2380)
DOMAIN = {"domain": "one.test", "servers": [{"name": "etcd2.one.test", "addresses": ["192.0.2.2"]}]}
MEMBER = Participant("etcd2", bootstraps_by_dns=True, manages_resolver=True)
OLD, NEW = Participant("old", is_dns_host=True), Participant("new", is_dns_host=True)
NAMESERVERS = ("192.0.2.53", "192.0.2.54")


def observe_member(peer_name: str = DEAD.name, remove: str = "", silent_id: str = "a1") -> tuple[DnsClient]:
    """Return the host of a leader whose peer etcd1 is not in the inventory."""
    members = tuple(
        Member(f"a{number}", f"etcd{number}", (f"http://{name}:2380",), (f"http://{name}:2379",))
        for number, name in enumerate((peer_name, "etcd2.one.test"), 1)
    )
    local = ObservedEndpoint("", True, members=members, silent_peers=(silent_id,))
    return (DnsClient("etcd2", observed=dataclasses.replace(BLANK, local=local), remove=(remove,)),)


def plan(stage: str, *participants: Participant, **changes: t.Any) -> DnsPlan:
    view = DnsView(participants or (MEMBER, OLD, NEW), observe_member(), ("old", "new"), NAMESERVERS, (DOMAIN,))
    return plan_dns(stage, dataclasses.replace(view, **changes))


def reporting(host: Participant, **report: t.Any) -> Participant:
    return dataclasses.replace(host, report=HostReport(**report))


def test_a_run_without_changes_visits_each_host_once() -> None:
    plans = [plan(stage) for stage in (RECORDS, RESOLVERS, READY, REVIEW)]
    assert [host for each in plans for host in (*each.servers, *each.clients)] == ["old", "new", "etcd2"]
    assert not plans[-1].needs_cleanup


@pytest.mark.parametrize(
    ("remove", "silent_id", "leaves"), [("etcd1", "a1", True), ("a1", "a1", True), ("", "a1", False), ("a1", "", False)]
)
def test_only_the_name_of_a_removed_member_that_is_down_may_be_missing(
    remove: str, silent_id: str, leaves: bool
) -> None:
    intent = plan(RESOLVERS, members=observe_member(remove=remove, silent_id=silent_id)).intent
    assert intent.leaving_names == ((DEAD.name,) if leaves else ())


def test_a_name_that_a_staying_member_also_has_does_not_leave() -> None:
    assert not plan(RESOLVERS, members=observe_member("etcd2.one.test", "etcd1")).intent.leaving_names


def test_a_retained_name_is_copied_to_the_dns_hosts_that_lack_it() -> None:
    assert plan(RECORDS).intent.awaited_names == (DEAD.name,)
    old, new = (reporting(host, retained_names=(DEAD,)) for host in (OLD, NEW))
    copying = plan(RESOLVERS, old, NEW)
    assert (list(copying.servers), copying.intent.retained_names) == (["new"], (DEAD,))
    assert not plan(RESOLVERS, old, new).servers


@pytest.mark.parametrize(
    ("changes", "is_copied"),
    [
        ({"name": "etcd2.previous.test", "addresses": ("192.0.2.2",)}, True),
        ({"name": "etcd2.previous.test"}, False),
        ({"name": "mirror.other.test"}, False),
        ({"addresses": ("fe80::1%x\nport=0",)}, False),
        ({"addresses": ("mirror.other.test",)}, False),
        ({"service": "_etcd-server\nport=0"}, False),
    ],
)
def test_a_report_must_fit_the_inventory(changes: dict[str, t.Any], is_copied: bool) -> None:
    retained = dataclasses.replace(DEAD, **changes)
    old = reporting(OLD, retained_names=(retained,))
    assert bool(plan(RESOLVERS, old, NEW, members=observe_member(retained.name)).servers) == is_copied


def test_a_member_without_a_remaining_dns_host_returns_to_its_previous_nameservers() -> None:
    assert plan(RESOLVERS, nameservers=()).clients == {"etcd2": ResolverPlan((), "absent")}


@pytest.mark.parametrize(
    ("stage", "participants", "failed", "is_recovery", "ends"),
    [
        pytest.param(RESOLVERS, [MEMBER], (), True, False, id="unreachable DNS hosts"),
        pytest.param(RESOLVERS, [MEMBER], ("old",), False, True, id="no DNS host is left"),
        pytest.param(RESOLVERS, [MEMBER, NEW], ("old",), False, False, id="a DNS host is left"),
        pytest.param(RESOLVERS, [MEMBER, NEW], ("old",), True, True, id="DNS host in a recovery"),
        pytest.param(READY, [OLD], ("etcd2",), False, True, id="no member is left"),
        pytest.param(READY, [MEMBER, OLD], ("etcd3",), False, False, id="a member is left"),
        pytest.param(READY, [MEMBER, OLD], ("etcd3",), True, True, id="member in a recovery"),
    ],
)
def test_which_failures_end_the_run(
    stage: str, participants: list[Participant], failed: tuple[str, ...], is_recovery: bool, ends: bool
) -> None:
    assert bool(plan(stage, *participants, failed_hosts=failed, is_recovery=is_recovery).blocking_hosts) == ends


def test_a_recovery_removes_no_dns_host_and_visits_none_without_need() -> None:
    leaving = dataclasses.replace(OLD, state="absent")
    assert list(plan(RECORDS, MEMBER, leaving, NEW, is_recovery=True).servers) == ["new"]
    assert not plan(RECORDS, Participant("etcd2"), NEW, is_recovery=True).servers


def test_a_changed_cluster_is_observed_before_its_records_are_updated() -> None:
    review, cleanup = (plan(stage, changed_hosts=("etcd2",)) for stage in (REVIEW, CLEANUP))
    assert (review.needs_cleanup, review.hosts_to_observe) == (True, ("etcd2",))
    assert (list(cleanup.servers), cleanup.can_defer, cleanup.resolvers_to_read) == (["old", "new"], False, ())
    assert plan(CLEANUP, changed_hosts=("etcd2",), check_mode=True).can_defer


def test_the_resolvers_are_read_before_a_dns_host_is_removed() -> None:
    leaving = dataclasses.replace(OLD, state="absent")
    cleanup = plan(CLEANUP, MEMBER, reporting(leaving, deferred=True), NEW)
    assert (list(cleanup.servers), cleanup.resolvers_to_read) == (["old"], ("etcd2",))
    assert plan(DONE, leaving, NEW).has_records == {"old": False, "new": True}


def test_a_dns_host_without_records_stays_in_the_run_until_the_cleanup() -> None:
    assert not plan(RESOLVERS, domains=()).has_records
    assert plan(REVIEW, domains=()).needs_cleanup


def test_a_refused_address_ends_the_run_although_a_dns_host_is_left() -> None:
    assert plan(RESOLVERS, MEMBER, NEW, failed_hosts=("old",), has_wrong_address=True).blocking_hosts == ("old",)


@pytest.mark.parametrize("stage", [RECORDS, RESOLVERS, CLEANUP])
def test_each_stage_withholds_a_host_that_is_not_a_member(stage: str) -> None:
    members = (*observe_member(), DnsClient("etcd3"))
    names = {host.name: DesiredNames(host.name, f"{host.name}.one.test") for host in members}
    assert plan(stage, members=members, desired_names=names).intent.membership.unlisted_peers == (
        "etcd3.one.test:2380",
    )


def test_a_recovery_visits_the_dns_hosts_again_only_after_a_replacement() -> None:
    assert not plan(REVIEW, is_recovery=True, changed_hosts=("etcd2",)).needs_cleanup
    urls = ("http://etcd2.one.test:2380",)
    review, cleanup = (plan(stage, is_recovery=True, restored_peer_urls=urls) for stage in (REVIEW, CLEANUP))
    assert review.needs_cleanup
    assert (list(cleanup.servers), cleanup.intent.restored_peer_urls) == (["old", "new"], urls)


def test_the_previous_addresses_of_all_dns_hosts_reach_the_planner() -> None:
    def report(host: Participant, *addresses: str) -> Participant:
        result = {"deferred": False, "previous_addresses": {DEAD.name: list(addresses)}}
        return dataclasses.replace(host, report=read_report({"__dnsmasq_result": result}))

    view = DnsView((report(OLD, "192.0.2.1", "invalid"), report(NEW, "192.0.2.1", "192.0.2.9")))
    registered = {"previous_addresses": collect_previous_addresses(view)}
    assert read_previous_addresses(registered) == {DEAD.name: ("192.0.2.1", "192.0.2.9")}
    assert read_previous_addresses(None) == {}


@pytest.mark.parametrize(
    ("removed", "state", "clients"),
    [
        ("etcd9", "present", ["etcd2"]),
        ("etcd9", "absent", ["etcd2", "etcd9"]),
        ("etcd2", "present", ["etcd2", "etcd9"]),
    ],
    ids=["only decommissioned", "restores its nameservers", "still a member, and a joining host"],
)
def test_a_host_that_is_only_decommissioned_gets_no_new_nameservers(
    removed: str, state: str, clients: list[str]
) -> None:
    members = (*observe_member(remove=removed), DnsClient("etcd9", observed=BLANK, remove=(removed,)))
    names = {host.name: DesiredNames(host.name, f"{host.name}.one.test") for host in members}
    without_member = dataclasses.replace(MEMBER, name="etcd9", state=state)
    assert list(plan(RESOLVERS, MEMBER, without_member, OLD, members=members, desired_names=names).clients) == clients
