# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which failed connections between members the status reports."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.links import (
    CLOSED,
    TLS,
    UNREACHABLE,
    UNRESOLVED,
    WRONG_SCHEME,
    ObservedLink,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedEndpoint, ObservedHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings import hosts as _hosts
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import ClusterStatus, cluster_status
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import (
    MEMBERS,
    host,
    status_of,
    stopped,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

CODES = {
    UNRESOLVED: "peer-name-unresolved",
    UNREACHABLE: "peer-unreachable",
    CLOSED: "peer-unreachable",
    TLS: "peer-tls-failed",
    WRONG_SCHEME: "peer-tls-failed",
}
URLS = {number: member.peer_urls[0] for number, member in enumerate(MEMBERS, start=1)}
ABSENT = {"etcd3": "is unreachable"}


def linked(observed: ObservedHost, faults: dict[int, str]) -> ObservedHost:
    """Return a host with a link to each numbered member. An empty fault stands for a link that works."""
    links = [ObservedLink(f"{number}a", URLS[number], fault, fault and "an error") for number, fault in faults.items()]
    return dataclasses.replace(observed, links=tuple(links))


def leader(*silent_peers: str) -> ObservedHost:
    local = host(1).local
    assert local is not None
    return dataclasses.replace(host(1), local=dataclasses.replace(local, silent_peers=silent_peers))


def silent(number: int, error: str = "") -> ObservedHost:
    """Return a host whose server runs, but answers no client."""
    service = dataclasses.replace(host(number).service, error=error)
    return dataclasses.replace(host(number), local=ObservedEndpoint("u", False, "timed out."), service=service)


def codes(status: ClusterStatus) -> list[tuple[str, str]]:
    return [(finding.code, finding.subject) for finding in status.findings]


@pytest.mark.parametrize("fault", CODES)
def test_a_failed_link_between_healthy_members_names_the_host_and_the_url(fault: str) -> None:
    status = status_of({"etcd1": host(1), "etcd2": linked(host(2), {1: "", 3: fault}), "etcd3": host(3)})
    assert codes(status) == [(CODES[fault], "etcd2")]
    assert [url in status.findings[0].reason for url in URLS.values()] == [False, False, True]
    assert all(row.healthy and not row.problem for row in status.rows)


def test_links_with_the_same_fault_share_a_finding() -> None:
    status = status_of({"etcd1": linked(host(1), {2: UNREACHABLE, 3: CLOSED}), "etcd2": host(2), "etcd3": host(3)})
    assert codes(status) == [("peer-unreachable", "etcd1")]
    assert all(URLS[number] in status.findings[0].reason for number in (2, 3))


@pytest.mark.parametrize("fault", [UNRESOLVED, UNREACHABLE, CLOSED])
@pytest.mark.parametrize("target", [stopped(3), silent(3, error="panic")], ids=["stopped", "exits"])
def test_no_link_is_blamed_for_a_member_that_is_down(fault: str, target: ObservedHost) -> None:
    assert codes(status_of({"etcd1": linked(host(1), {2: "", 3: fault}), "etcd2": host(2), "etcd3": target})) == []


def test_a_server_that_is_still_starting_may_refuse_connections() -> None:
    assert codes(status_of({"etcd1": linked(host(1), {3: CLOSED}), "etcd3": silent(3)})) == []


@pytest.mark.parametrize("fault", [UNRESOLVED, UNREACHABLE, CLOSED])
def test_a_link_to_an_absent_member_is_blamed_only_if_the_member_is_running(fault: str) -> None:
    source, expected = linked(host(2), {3: fault}), [(CODES[fault], "etcd2")]
    assert codes(status_of({"etcd1": leader("3a"), "etcd2": source}, ABSENT)) == []
    assert codes(status_of({"etcd1": linked(leader("3a"), {3: ""}), "etcd2": source}, ABSENT)) == expected


@pytest.mark.parametrize(
    ("fault", "is_learner", "is_reported"),
    [(UNRESOLVED, False, True), (UNRESOLVED, True, False), (UNREACHABLE, False, False), (TLS, True, True)],
)
def test_a_single_follower_reports_only_what_it_can_prove(fault: str, is_learner: bool, is_reported: bool) -> None:
    members = (*MEMBERS[:2], dataclasses.replace(MEMBERS[2], is_learner=is_learner))
    status = status_of({"etcd2": linked(host(2, members=members), {3: fault})}, ABSENT)
    assert bool(status.findings) is is_reported


@pytest.mark.parametrize("fault", [UNRESOLVED, UNREACHABLE, CLOSED])
def test_a_lost_standby_member_is_no_finding_even_if_the_leader_does_not_miss_it(fault: str) -> None:
    members = (*MEMBERS[:2], dataclasses.replace(MEMBERS[2], is_learner=True))
    observed = {f"etcd{number}": linked(host(number, members=members), {3: fault}) for number in (1, 2)}
    assert codes(status_of(observed, ABSENT)) == []


def test_a_link_to_a_removed_member_is_ignored() -> None:
    observed = {"etcd1": host(1, members=MEMBERS[:2]), "etcd2": linked(silent(2), {3: UNRESOLVED})}
    assert codes(status_of(observed)) == []


@pytest.mark.parametrize("others", [{"etcd1": silent(1), "etcd2": silent(2)}, {}], ids=["observed", "absent"])
def test_the_row_of_a_member_that_is_cut_off_names_the_cause(others: dict[str, ObservedHost]) -> None:
    status = status_of({**others, "etcd3": linked(silent(3), {1: UNRESOLVED, 2: UNRESOLVED})})
    assert codes(status) == [("peer-name-unresolved", "etcd3")]
    assert URLS[1] in status.rows[-1].problem


def test_a_member_with_a_working_link_or_with_stopped_peers_is_not_cut_off() -> None:
    for faults, first in (({1: UNREACHABLE, 2: ""}, host(1)), ({1: CLOSED, 2: CLOSED}, stopped(1))):
        status = status_of({"etcd1": first, "etcd2": stopped(2), "etcd3": linked(silent(3), faults)})
        assert status.rows[-1].problem == "timed out."


def test_a_missing_source_address_is_reported_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_hosts, "rejected_source_addresses", lambda host, _others: ["192.0.2.100"] * bool(host.links))
    observed = {"etcd1": linked(host(1), {2: TLS, 3: UNRESOLVED}), "etcd2": host(2), "etcd3": host(3)}
    status = cluster_status("etcd", observed, {}, {name: name for name in observed})
    assert codes(status) == [("peer-name-unresolved", "etcd1"), ("peer-address-missing", "etcd1")]


@pytest.mark.parametrize("fault", CODES)
def test_the_remedy_of_a_link_clears_its_finding(fault: str) -> None:
    def check(present_fault: str) -> None:
        for finding in status_of({"etcd1": linked(host(1), {2: present_fault}), "etcd2": host(2)}).findings:
            raise QuorumError(finding.reason, remedy=finding.remedy)

    mentions = ["/etc/resolv.conf", "--limit"] if fault == UNRESOLVED else []
    tried(lambda: check(fault), lambda: check(""), mentions=mentions)
