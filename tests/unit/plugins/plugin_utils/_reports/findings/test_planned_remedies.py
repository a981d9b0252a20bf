# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a run does not advise what its own plan does."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedFence, PeerProblem
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.finding_kinds import finding
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_changes import PlannedChange, encode_changes
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.diagnosis import NotChecked
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.planned_remedies import (
    PlannedMember,
    PlannedRemedies,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.releases import diagnose_releases
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.protection import Protection, format_protection
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene

OBSERVED = Scene().run_with({"ETCD_LISTEN_CLIENT_URLS": "http://0.0.0.0:2379"}, 1, 2, 3).observed


def is_printed(report: Protection, code: str, hosts: list[str], version: str = "", **environment: str) -> bool:
    """Return whether the report is printed after a plan that makes one change on each of the hosts."""
    members = [PlannedMember(host, host, observed, version, environment) for host, observed in OBSERVED.items()]
    changes = encode_changes("etcd", [PlannedChange(code, f"member {host}", (host,), "") for host in hosts])
    return bool(format_protection(report, PlannedRemedies(members, changes)))


@pytest.mark.parametrize(
    ("hosts", "version", "expected"),
    [([*OBSERVED], "3.7.5", False), (["etcd1"], "3.7.5", True), ([*OBSERVED], "3.6.16", True)],
    ids=["upgrade", "upgrade of one member", "restart"],
)
def test_a_release_is_reported_while_a_member_keeps_it(hosts: list[str], version: str, expected: bool) -> None:
    report = Protection("etcd", tuple(diagnose_releases("etcd", OBSERVED.values())))
    assert is_printed(report, "server-restart", hosts, version) is expected


@pytest.mark.parametrize(
    ("code", "subject", "change", "expected"),
    [
        ("proxy-down", "etcd1", "proxy-start", False),
        ("proxy-down", "etcd2", "proxy-start", True),
        ("certificate-expiring", "etcd1", "certificates", False),
        ("certificate-expiring", "etcd1", "server-restart", True),
        ("open-to-anyone", "etcd", "auth-enable", False),
        ("open-to-anyone", "etcd", "tls-on", True),
        ("host-unreachable", "etcd1", "member-remove", False),
        ("host-unreachable", "etcd2", "member-remove", True),
        ("data-in-memory", "etcd1", "server-restart", True),
    ],
)
def test_only_the_advised_change_hides_a_finding(code: str, subject: str, change: str, expected: bool) -> None:
    assert is_printed(Protection("etcd", (finding(code, subject, "evidence"),)), change, ["etcd1"]) is expected


@pytest.mark.parametrize(("names", "expected"), [(("etcd1",), False), (("etcd1", "etcd2"), True), ((), True)])
def test_a_removed_member_needs_no_check(names: tuple[str, ...], expected: bool) -> None:
    report = Protection("etcd", not_checked=(NotChecked("the crashes", "why", names),))
    assert is_printed(report, "member-remove", ["etcd1"]) is expected


@pytest.mark.parametrize(
    ("urls", "expected"), [("https://0.0.0.0:2379", False), ("https://0.0.0.0:2379,http://0.0.0.0:2379", True)]
)
def test_optional_tls_leaves_a_cluster_open(urls: str, expected: bool) -> None:
    report = Protection("etcd", (finding("open-to-anyone", "etcd", "evidence"),))
    settings = {"ETCD_LISTEN_CLIENT_URLS": urls, "ETCD_CLIENT_CERT_AUTH": "true", "ETCD_TRUSTED_CA_FILE": "/ca.crt"}
    assert is_printed(report, "server-restart", [*OBSERVED], **settings) is expected


@pytest.mark.parametrize(("subject", "expected"), [("etcd1", False), ("etcd2", True)])
def test_a_note_only_hides_the_finding_of_its_own_host(subject: str, expected: bool) -> None:
    members = [PlannedMember(f"host{number}", f"etcd{number}", None) for number in (1, 2)]
    remedies = PlannedRemedies(members, noted_findings=[finding("data-in-memory", "host1", "evidence")])
    report = Protection("etcd", (finding("data-in-memory", subject, "evidence"),))
    assert bool(format_protection(report, remedies)) is expected


@pytest.mark.parametrize(
    ("is_listed", "new_url", "expected"),
    [(False, "http://new:2380", False), (False, "http://old:2380", True), (True, "http://new:2380", True)],
    ids=["name of a left-behind member", "address of a left-behind member", "replaced member"],
)
def test_a_new_member_only_repairs_the_peer_that_it_replaces(is_listed: bool, new_url: str, expected: bool) -> None:
    problem = "the server of etcd4 (http://old:2380) cannot be identified"
    fence = ObservedFence(peer_problems=(PeerProblem(problem, "etcd4", "http://old:2380", is_listed),))
    members = [
        PlannedMember("etcd1", "etcd1", dataclasses.replace(OBSERVED["etcd1"], fence=fence)),
        PlannedMember("etcd4", "etcd4", None, environment={"ETCD_INITIAL_ADVERTISE_PEER_URLS": new_url}),
    ]
    changes = encode_changes("etcd", [PlannedChange("member-add", "member etcd4", ("etcd4",), "")])
    assert PlannedRemedies(members, changes).covers(finding("fencing-incomplete", "etcd1", problem)) is expected
